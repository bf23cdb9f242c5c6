"""Slack's Socket Mode: a bot's events and slash commands over a WebSocket.

| module | does |
|---|---|
| `sockets` | the handshake, and what all sockets of a worker share |
| `connection` | one socket: sends events while it is the bot's holder, and reports its progress |
| `events` | finds a bot's events in the log, and renders them |
| `window` | what was sent and not acknowledged; no I/O |
| `commands` | a slash command's envelope, and the bot's answers to it |

`methods/apps.py` hands out the URL. What the cluster keeps is in `chat/bots/bot_places.py` and
`chat/bots/bot_passes.py`.
"""
