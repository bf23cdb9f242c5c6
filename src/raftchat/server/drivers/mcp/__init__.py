"""The Model Context Protocol, for assistants: a driver over `server/core/actions/` and `server/core/views/`.

It keeps no state, so any node answers any request. `server/drivers/routes/mcp.py` imports it at the first one.

| module | knows |
|---|---|
| `transport` | HTTP: origin, token, body, headers and statuses |
| `protocol` | JSON-RPC and the revisions of MCP |
| `methods` | the handshakes, and how tools are listed and called |
| `tool` | how a tool is declared |
| `read_tools`, `files`, `write_tools` | the tools |
| `room_names` | what `@name` and `#name` mean |
| `bounds` | what a model is shown of messages, and how much |

The official SDK would add 13 packages for five methods, so only the tests use it, as a client.
"""
