"""What a bot's program is sent, whatever the transport.

| module | does |
|---|---|
| `events` | finds a bot's events in the log, and renders them |
| `requests` | hands over slash commands and interactions, and carries out the acknowledgements |
| `payloads` | renders these |
"""
