"""The OAuth 2.1 authorization server by which assistants connect to `/mcp`, as MCP's revision 2026-07-28 has it.

A worker keeps nothing between the steps, and the first entry in the log is a person's consent.

| module | knows |
|---|---|
| `protocol` | errors, parameters, and the chat's address |
| `clients` | registration, client IDs and redirect URIs |
| `authorization` | the request that a person is asked to consent to |
| `tokens` | codes, access tokens and refresh tokens |
| `endpoints` | HTTP: metadata and the endpoints for clients. The page's requests are in `routes/assistants.py` |

No OAuth library is used: the work is in spending a code once across nodes, which a library leaves to its user.
"""
