"""Web Push: the leader tells people's devices of what is meant for them. Knows nothing of routes.

`backlog.py` reads the log and finds who should hear of a message. `devices.py` hands that to the leader's sender
(`server/jobs/outgoing/`). `notification.py` writes the text, and `protocol.py` encrypts and signs it.
`logins.py` warns the devices whose login is about to expire, and removes them afterwards.

Each device has a cursor of its own, beside that of the scan. So while one push service fails, a new leader repeats
nothing to the devices of the others.
"""
