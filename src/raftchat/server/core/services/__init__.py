"""What nearly all requests of a worker need. It is created once at start, and collected in `services.py`.

| modules | do |
|---|---|
| `link/` | send posts and reads to the Raft process, and await them |
| `applying/` | apply committed entries to this worker's chat state, and tell the subscribers |
| `fanout/` | send the applied messages to WebSockets |
| `signals` | reach the workers of all nodes, past the log |
| `feature` | lets any module keep state of its own in the worker |
| `visibility`, `web_sessions` | decide which rooms a session sees, and whether it is alive |
| `read_queue`, `time_slices`, `search` | run expensive reads one after the other, in slices, and refuse too many |
| `audit_log` | logs the actions of administrators and owners |

They do not know routes.
"""
