"""Services that all requests of a worker share. They are created once at start, and collected in `services.py`.

| modules | do |
|---|---|
| `raft_link`, `batch_timer`, `pending`, `read_rounds` | send posts and reads to the Raft process, and await them |
| `_fast_*.pyx` | the same in C, for `server/fast_path/` |
| `replica` | applies committed entries to this worker's chat state |
| `hub`, `edited_frames`, `conversation_frames` | send the applied messages to WebSockets |
| `visibility`, `audience`, `socket_login`, `web_sessions` | decide which rooms a session or socket sees |
| `page_cache`, `search`, `unread` | read the log for routes |
| `own_rooms`, `files`, `audit_log`, `social/` | follow the state, each for one feature |

They do not know routes.
"""
