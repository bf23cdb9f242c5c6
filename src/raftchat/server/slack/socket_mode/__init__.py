"""Slack's Socket Mode: a bot's events, slash commands and interactions over a WebSocket.

| module | does |
|---|---|
| `sockets` | the handshake, and what all sockets of a worker share |
| `connection` | one socket: sends events while it is the bot's holder, and reports its progress |
| `events` | finds a bot's events in the log, and renders them |
| `window` | what was sent and not acknowledged; no I/O |
| `requests` | hands over slash commands and interactions, and carries out the acknowledgements |
| `payloads` | renders these |

`methods/apps.py` hands out the URL. What the cluster keeps is in `chat/bots/bot_places.py` and
`chat/bots/bot_passes.py`.
"""
