"""What the leader sends to other servers. `sender.py` decides when, `request.py` sends, and a `Kind` says what."""
