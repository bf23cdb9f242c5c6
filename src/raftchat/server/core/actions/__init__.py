"""The uses of the chat, each with its checks in one order. REST, WebSockets, hooks and the fast path are its drivers.

A driver authenticates, parses, calls and encodes:

    writer = admit(services, Caller(session, address))        # counts for --post-rate, before anything is parsed
    posted = await post(services, writer, room, body, key)    # or raises Problem, with a code such as `room_private`

| module | actions |
|---|---|
| `read_access` | `reach_room`, `reach_message`: what the caller may see, once this worker knows enough to tell |
| `posting` | `post`, and its steps for the drivers that cannot afford a task for each post |
| `editing` | `edit`, `delete` |
| `reacting` | `react`, `pin` |
| `rooms` | `open_direct`, `leave_private`, `set_topic` |
| `uploading` | `upload` |
| `read_marks` | `change_record`, `prepare_mark`: a read mark, or another change of an account's record of a room |
| `login` | `log_in` |
| `writing` | `admit`, which every write begins with |

`room` is a room's key, and `key` an idempotency key. Actions do not know requests, frames or status codes.
"""
