"""`make demo`: a chat with a made-up team, for looking around in."""
