"""Reaching other machines, and being reached by them: addresses, TLS, ports, DNS and join tokens.

The client's wheel has this file, `net/dialling.py` and `net/retry_after.py`, so those import nothing else of raft-chat.
"""
