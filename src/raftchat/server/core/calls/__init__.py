"""Calls in the page. Browsers connect to each other by WebRTC, and nodes only do the signalling.

`participants.py` says who may take part, `rosters.py` who does, and `ice_servers.py` how they reach each other. None of
them needs a leader. The frames are in `server/drivers/websocket/calls.py`, and `server/jobs/call_lines.py` writes each
call's line in its room.
"""
