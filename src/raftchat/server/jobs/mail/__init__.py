"""The leader's work for mail. `chat/mail/` has the queue, and `server/core/mail/` the texts and SMTP.

`missed.py` finds who has missed something, and queues their mail. `schedule.py` says which mail goes next, and
`composing.py` writes it. `mails.py` hands them to the leader's sender (`server/jobs/outgoing/`). `failures.py` tells
people of the mails that were given up, and `alarm.py` mails administrators while the log takes nothing.
"""
