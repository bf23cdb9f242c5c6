"""Resolves what a `NewPost` names into the members (fields) of its message: attachments, its thread, and mentions."""

from __future__ import annotations

from collections.abc import Container
from typing import Any

from msgspec.structs import replace

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.present_names import present_layout, with_present_mentions
from raftchat.chat.bots.layout import checked_layout
from raftchat.chat.conversation.mentions import EVERYBODY, fitting, may_mention, mentions_in
from raftchat.chat.errors import Refused
from raftchat.chat.messages.message import Members
from raftchat.chat.state import ChatState
from raftchat.chat.team.groups import Group
from raftchat.chat.text import check_text
from raftchat.server.core.actions.link_previews import preview_members
from raftchat.server.core.actions.new_post import Draft, Layout, NewPost, Reply
from raftchat.server.core.actions.read_access import thread_of
from raftchat.server.core.actions.thread_followers import Following
from raftchat.server.core.files.storing import named_files
from raftchat.server.core.http.problems import refused_body
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services


def require_text(services: Services, text: str) -> None:
    """Raises Problem unless it could be the text of a message."""
    try:
        check_text(text, services.config)
    except Refused as refused:
        raise refused_body(refused) from None


async def with_attachments(services: Services, session: Session | None, room: bytes, new: NewPost) -> NewPost:
    """Return the post with its layout, files and preview as members, once a majority has the files. Raises Problem."""
    members = {**layout_members(session, new.layout), **new.draft.members}
    if new.files:
        members["Files"] = await named_files(services, session, room, new.files)
    if new.preview is not None:
        members |= await preview_members(services, session, room, new.preview, new.draft.text, members.get("Files", []))
    return NewPost(replace(new.draft, members=members), new.reply, new.user)


def layout_members(session: Session | None, layout: Layout | None) -> Members:
    """Return `Layout` and `Fallback` of a bot's message, and nothing for other writers. Raises Problem."""
    if layout is None or session is None or not session.account.is_bot:
        return {}
    try:
        return {"Layout": checked_layout(layout.blocks), "Fallback": layout.is_text_fallback}
    except Refused as refused:
        raise refused_body(refused) from None


def reply_members(services: Services, session: Session | None, room: bytes, reply: Reply) -> dict[str, Any]:
    """Return the members that put a reply into its thread, and begin that thread. Empty if the parent is gone."""
    state = services.replica.state
    moved = state.moves.redirect(room, reply.parent)
    # `posting._follow_move` leaves a reply to a moved message here only while its thread is still moving.
    if not (root := moved.thread if moved else thread_of(services, room, reply.parent)):
        return {}
    if root < state.rooms[room].floor and state.conversation.replies(room, reply.parent):
        root = reply.parent  # Before feature level 3, a reply to an expired thread began a new one. That one goes on.
    with reading():
        Following.of(services).begin_to_reply(room, root)
    keep_unread = _keeps_unread(state, session, room, reply)
    return {"ReplyTo": reply.parent, "Thread": root, "ThreadOnly": reply.thread_only, "KeepUnread": keep_unread}


def _keeps_unread(state: ChatState, session: Session | None, room: bytes, reply: Reply) -> bool:
    """Whether a reply gets `KeepUnread`. A program's does by default: it is no sign that the thread was seen."""
    if reply.keep_unread is not None:
        return reply.keep_unread
    # Only a reply that stays in its thread moves the mark, and a restricted room can make it stay. A scheduled
    # message, whose session has no ID, never moves it.
    may_mark = reply.thread_only or room in state.room_settings.restricted
    return may_mark and session is not None and session.kind is SessionKind.API and session.id > 0


def present_draft(services: Services, session: Session | None, draft: Draft) -> Draft:
    """Return the draft with each mention of a former name replaced by the present one."""
    state, writer = services.replica.state, session.account.id if session else 0
    if not state.renames or len(draft.text) > (size_max_bytes := services.config.message_size_max_bytes):
        return draft
    if len((text := with_present_mentions(state, draft.text, writer)).encode(errors="replace")) <= size_max_bytes:
        draft = replace(draft, text=text)
    if layout := draft.members.get("Layout"):
        draft = replace(draft, members={**draft.members, "Layout": present_layout(state, layout, writer)})
    return draft


def mention_members(services: Services, session: Session | None, room: bytes, draft: Draft) -> Members:
    """Return `Mentions`, if the draft can have any. A request to confirm asks everybody, and so mentions `all`."""
    members = _mentions_in_text(services, session, room, draft)
    if draft.members.get("Confirm") and room not in services.replica.state.directs.people:
        return {"Mentions": list(dict.fromkeys([*members.get("Mentions", ()), "all"]))}
    return members


def _mentions_in_text(services: Services, session: Session | None, room: bytes, draft: Draft) -> Members:
    text = draft.text if draft.mentioning is None else draft.mentioning
    # A longer text is about to be refused.
    if not may_mention(text) or len(text) > services.config.message_size_max_bytes:
        return {}
    state, people = services.replica.state, services.visibility.people(session)
    return {"Mentions": mentions_of(state, room, text, quotes_too=draft.mentioning is not None, only=people)}


def mentions_of(
    state: ChatState, room: bytes, text: str, *, quotes_too: bool = False, only: Container[int] | None = None
) -> list[str]:
    """The `Mentions` of a text in this room. A group stands for its people.

    `only`: the accounts that an external writer sees. Then other names and groups are plain text.
    """
    accounts, groups = state.accounts, state.groups
    readers: set[str] = set(EVERYBODY)
    named_groups: dict[str, Group] = {}

    def name_of(typed: str) -> str | None:
        if (account := accounts.resolve(typed)) is not None and (only is None or account.id in only):
            if state.may_read(account.id, room):
                readers.add(account.name)
            return account.name
        if groups and only is None and (group := groups.resolve(typed)) is not None:
            named_groups[group.name] = group
            return group.name
        return None

    def begins_name(typed: str) -> bool:
        return accounts.begins_name(typed) or groups.begins_name(typed)

    found = mentions_in(text, name_of, begins_name if groups else accounts.begins_name, quotes_too=quotes_too)
    names = [name for name in found if name in readers]
    if not named_groups:
        return names
    return _with_people(state, room, names, [named_groups[name] for name in found if name in named_groups])


def _with_people(state: ChatState, room: bytes, names: list[str], groups: list[Group]) -> list[str]:
    people = map(state.accounts.by_id.__getitem__, dict.fromkeys(id for group in groups for id in group.accounts))
    return fitting([*names, *(each.name for each in people if not each.disabled and state.may_read(each.id, room))])
