"""Slack's Socket Mode: a bot's events, slash commands and interactions over a WebSocket.

| module | does |
|---|---|
| `sockets` | the handshake, and what all sockets of a worker share |
| `connection` | one socket: sends events while it is the bot's holder, and reports its progress |
| `window` | what was sent and not acknowledged; no I/O |
| `transport` | writes slash commands and interactions, and waits for their acknowledgements |

`methods/apps.py` hands out the URL. What the cluster keeps is in `chat/bots/bot_places.py` and
`chat/bots/bot_passes.py`.
"""
