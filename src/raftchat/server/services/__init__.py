"""Services that all requests of a worker share. They are created once at start, and collected in `services.py`.

| modules | do |
|---|---|
| `link/` | send posts and reads to the Raft process, and await them |
| `applying/`, `subscribers` | apply committed entries to this worker's chat state, and tell the subscribers |
| `fanout/` | send the applied messages to WebSockets |
| `sockets/` | keep each socket's login and rooms current, and send the frames about other changes |
| `ephemeral/` | presence, typing and notifications, which are never in the log |
| `visibility`, `web_sessions` | decide which rooms a session sees, and whether it is alive |
| `page_cache`, `search`, `unread`, `tails` | read the log for routes |
| `read_queue` | runs expensive reads one after the other, and refuses too many |
| `own_rooms`, `files`, `file_checksums` | keep what one feature needs between requests |
| `audit_log` | logs the actions of administrators and owners |

They do not know routes.
"""
