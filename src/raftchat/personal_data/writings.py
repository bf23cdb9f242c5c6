"""What an account wrote and uploaded: messages, scheduled items, reminders, notes, reactions and files."""

from __future__ import annotations

from contextlib import closing
from itertools import islice, product

import orjson

from raftchat.chat.accounts.present_names import present_content, present_note, with_present_names
from raftchat.chat.commands import KIND_POST
from raftchat.chat.conversation.confirmations import CONFIRMED
from raftchat.chat.conversation.polls import OPTION_EMOJI, option_emoji, poll_in
from raftchat.chat.messages.rendering import render_edited
from raftchat.chat.schedule.commands import REMINDER_SIGN
from raftchat.chat.schedule.schedule import described
from raftchat.chat.tasks.rows import Role
from raftchat.personal_data.subject import Row, Rows, Subject, time_text
from raftchat.search import query
from raftchat.search.every_match import EveryMatch

_NOT_WRITTEN = ("Mentions", "KeepUnread", "PreviewRequested", "Scheduled", "Streaming")
"""Members of a message that the cluster added. `Mentions` would tell who is in a group."""
_BATCH = 100
_REACTION_ROWS = 2_000
"""How many rows of all people's reactions one step reads."""


def messages(subject: Subject) -> Rows:
    """Yield the account's messages with their present text, the oldest first, in every room that still stores them."""
    state, account = subject.state, subject.account
    # Messages below the account's ID are a guest's or a deleted namesake's.
    search = EveryMatch(subject.reader, state, query.written_by([account.name, *account.former], account.id))
    with closing(search.steps()) as steps:
        yield from steps
    for id in search.ids():
        key, post = _live_message(subject, id)
        # The index folds names, so it finds Zoé for Zoe. Guests and hooks choose the name that they post under.
        if not account.wrote(id, post):
            yield None
            continue
        for file in post.get("Files", ()):
            if not state.files.references.shows(key, id, file["Hash"]):
                file["Removed"] = True
        yield subject.room(key) | {name: value for name, value in post.items() if name not in _NOT_WRITTEN}


def _live_message(subject: Subject, id: int) -> tuple[bytes, Row]:
    """Return a message's room and its fields, without reactions and replies. Both are empty if it is gone."""
    state, reader = subject.state, subject.reader
    try:
        posts = reader.entries(id, id)
    except IndexError:  # Retention has dropped its segment.
        return b"", {}
    if not posts or posts[0].kind != KIND_POST or not state.may_be_live(posts[0].key, id):
        return b"", {}
    if (change := state.changes.of(id)) is not None:
        fields = orjson.loads(render_edited(reader, id, change))
    else:
        fields = {"ID": id, "PostedAt": time_text(posts[0].time_ms), **orjson.loads(b"{%b}" % posts[0].value)}
    return posts[0].key, with_present_names(state, id, fields)


def scheduled(subject: Subject) -> Rows:
    """Yield the scheduled messages and reminders that are still to come, or have failed."""
    rows, after = subject.state.schedule.rows, 0
    while (item := next(rows.of_account(subject.account.id, after), None)) is not None:
        after = item.id
        yield described(item, present_content(subject.state, item)) | (subject.room(item.key) if item.key else {})


def notes(subject: Subject) -> Rows:
    """Yield the notes that the account has changed last. Others wrote in them too, so only a reader gets the text."""
    state = subject.state
    for key, note in sorted(state.notes.changed_last_by(subject.account.id)):
        row = subject.room(key) | {"At": time_text(note.changed_ms)}
        yield row | {"Message": present_note(state, key)} if subject.may_read(key) else row


def past_reminders(subject: Subject) -> Rows:
    """Yield the reminders that have come. The cluster's own account posted them, with the person's note."""
    state, after = subject.state, 0
    if (sender := state.health.sender) is None or not (key := state.directs.key_of((subject.account.id, sender.id))):
        return
    while key in state.rooms:
        if not (ids := subject.reader.above(key, max(after, state.rooms[key].floor - 1), _BATCH, state.applied_index)):
            return
        for after in ids:
            _, post = _live_message(subject, after)
            is_reminder = post.get("User") == sender.name and post["Message"].startswith(REMINDER_SIGN)
            yield {name: post[name] for name in ("ID", "PostedAt", "Message")} if is_reminder else None


def reactions(subject: Subject) -> Rows:
    """Yield the account's reactions, votes and confirmations. Each names somebody else's message only by its ID."""
    state = subject.state
    cursor: tuple[int, int] | None = (0, 0)
    while cursor is not None:
        found, cursor = state.conversation.reactions_of(subject.account.id, cursor, _REACTION_ROWS)
        yield None
        for key, id, emoji in found:
            if state.may_be_live(key, id):
                row = subject.room(key) | {"ID": id, "Emoji": emoji}
                if emoji == CONFIRMED and "Confirm" in _live_message(subject, id)[1]:
                    row["Confirmed"] = True
                is_vote = emoji in OPTION_EMOJI and emoji in option_emoji(poll_in(_live_message(subject, id)[1]))
                yield row | {"Vote": OPTION_EMOJI.index(emoji) + 1} if is_vote else row


def other_files(subject: Subject) -> Rows:
    """Yield the files that belong to no message: the avatar, emoji that a member added, and unposted uploads."""
    state, account = subject.state, subject.account.id
    if picture := state.files.pictures.get(account):
        yield _file("avatar", "avatar", *picture)
    for name in [name for name, owner in state.member_rights.emoji_owners.items() if owner == account]:
        if picture := state.emoji.by_name.get(name):
            yield _file("emoji", name, *picture)
    for upload in [each for each in state.files.uploads.waiting.values() if each.account == account]:
        if upload.expires_ms > state.applied_time_ms:
            yield _file("upload", upload.name, upload.digest, upload.size_bytes)


def _file(kind: str, name: str, digest: str, size_bytes: int) -> Row:
    return {"Kind": kind, "Files": [{"Hash": digest, "Name": name, "Size": size_bytes}]}


def saved(subject: Subject) -> Rows:
    """Yield the IDs of the messages that the account has saved, the newest first."""
    state = subject.state
    below = state.applied_index + 1
    while found := list(islice(state.saved.below(subject.account.id, below), _BATCH)):
        below = found[-1][0]
        yield from (subject.room(key) | {"ID": id} for id, key in found)


def tasks(subject: Subject) -> Rows:
    """Yield the IDs of the tasks that are assigned to the account, or that it waits for."""
    state = subject.state
    for role, is_done in product(Role, (False, True)):
        below = state.applied_index + 1
        shown = {"State": "done" if is_done else "open", "Role": role.name.lower()}
        while found := list(
            islice(state.tasks.rows.of_account(subject.account.id, role, below, is_done=is_done), _BATCH)
        ):
            below = found[-1][0]
            yield from (subject.room(key) | {"ID": id} | shown for id, key in found)
