"""Declares the flag for cards that come after their message. `fanout/edited_frames.py` renders them, in log order."""

from __future__ import annotations

from raftchat.server.core.feeds.feed import Feed


class LatePreviewsFeed(Feed):
    flag, frames = "late_previews", ()
    note = (
        "`true`: also `Changed`, when a message gets its `LinkPreview` after it was posted. That is no edit, so other"
        " sockets get no frame."
    )
