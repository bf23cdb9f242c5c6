"""Reactions, pins and replies. Only declared here: they are sent in the order of the log, with the messages."""

from __future__ import annotations

from raftchat.server.core.feeds.feed import Feed
from raftchat.server.core.feeds.frame import Frame, Message
from raftchat.server.core.http.shape import Shape
from raftchat.server.core.services.fanout.conversation_frames import CROWD
from raftchat.server.core.services.fanout.reaction_frames import HOLD_MAX_S, UNSHOWN_MAX_S


class ChangedFrame(Frame):
    meaning = (
        "a message as it is now, because its reactions, pin, replies or task changed. After `since` it comes once"
        " for each such message. `Index` is where to resume; it can equal that of the frame before. Every socket gets"
        " it for a message that gets its `LinkPreview` after it was posted, or names a renamed account."
        f" From {CROWD} reactions on, a message's further ones are merged as for `Reacted`."
    )
    room_name: str
    changed: Message
    index: int


class ReactionChange(Shape):
    id: int
    emoji: str
    added: list[str]
    removed: list[str]


class ReactedFrame(Frame):
    meaning = (
        "these people now have this reaction, and those no longer. Reactions of others are merged for up to"
        f" {HOLD_MAX_S} s, or {UNSHOWN_MAX_S} s in a room that a socket with `focus` does not show, but come before any"
        " frame of a later entry. It has no `Index`: after `since`, the message"
        " comes as `Changed`. Some reactions come as `Changed` anyway. A page whose `X-Raft-Index` is at least `AsOf`"
        " has the change already. Do not resume from `AsOf`."
    )
    is_compact = True
    room_name: str
    reacted: ReactionChange
    as_of: int


class ConversationFeed(Feed):
    flag, frames = "conversation", (ChangedFrame, ReactedFrame)
