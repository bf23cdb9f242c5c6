"""Urgent messages, which ring through quiet times until they are seen.

`messages.py` keeps whom each is for, and who is due to be rung. `limits.py` bounds what writers may send and what one
person gets. `alerts.py` remembers the alerts of hooks that have rung. The leader orders each ring
(`server/jobs/urgent.py`), and pushes and open pages follow that entry.
"""
