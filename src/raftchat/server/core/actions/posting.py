"""Posting a message. Each driver makes a `NewPost`, which then takes these steps:

    settle    catches up with the leader, if the post or its room may depend on something new
    prepare   resolves its attachments, and calls
    check     the right to the room, the body's form, the parent, the text and the author's name; encodes the record
    commit    proposes the value, and waits for a majority

`post` does all after the first. The fast path and WebSockets cannot afford a task for each post, so they call `check`
and `propose_post` themselves, unless the post has to wait.

A repeated post usually gets the first answer. If somebody has removed the room since, or the log refused it, the
message is posted again. Its new key is derived from the old key and the old ID. So it is reposted only once, whichever
nodes are asked and whatever version leads.

Cython twin: `server/drivers/fast_path/_fast_posts.pyx`.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from contextlib import AbstractAsyncContextManager, suppress
from functools import partial

import orjson
from msgspec.structs import replace

from raftchat.chat import principals
from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.errors import Refused
from raftchat.chat.messages.keys import digest_of, forms_of, key_after, meta_of
from raftchat.chat.messages.message import Members, post_value, repeatable
from raftchat.chat.rooms.merging import merged_into
from raftchat.ipc.outcome import Failure, Outcome, Posted
from raftchat.server.core.access.commits import outcome_of
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.access.rights import (
    lacks_recipient,
    login_required,
    may_be_refused,
    require_login,
    require_name,
    require_room,
    require_unarchived,
    require_visible,
    settle_if_refused,
)
from raftchat.server.core.actions.auto_join import Joining
from raftchat.server.core.actions.confirmations import Confirmations, is_accepted
from raftchat.server.core.actions.message_fields import mention_members, present_draft, reply_members, with_attachments
from raftchat.server.core.actions.new_post import WITHOUT_PARENT, NewPost
from raftchat.server.core.actions.read_access import message_not_found, thread_of
from raftchat.server.core.actions.urgent import urgent_refusal
from raftchat.server.core.actions.writers import Writer, failed, key_owner, principal_of, propose
from raftchat.server.core.files.receiving import IncomingFile
from raftchat.server.core.files.storing import require_file_limits, store_on_majority
from raftchat.server.core.http.problems import Kind, Problem, declare, refused_body
from raftchat.server.core.services.room_addresses import refuse_account, refuse_new_room
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services

Upload = AbstractAsyncContextManager[tuple[NewPost, Sequence[IncomingFile]]]
"""A context manager that receives a post and its files. On exit, it drops the files that were not stored."""


REPLY_THERE = "This thread was moved. Reply at its new place."
_NO_RIGHT = ("room_forbidden", "room_private", "room_archived", "room_in_trash", "account_disabled")


class RefusedUnlessRepeated(Problem):
    """Refuses a post, unless it repeats one from before its parent was gone or a limit was reached (`first_answer`)."""

    def __init__(self, problem: Problem, room: bytes, value: bytes) -> None:
        """`value` is the post as idempotency keys compare it. It must never be proposed."""
        super().__init__(problem.code, problem.detail)
        self.values, self.room, self.value = problem.values, room, value


class ThreadMoved(RefusedUnlessRepeated):
    """Raised for a reply to a moved thread that is allowed at the new place. `first_answer` posts it there."""

    def __init__(self, room: bytes, target: bytes, value: bytes) -> None:
        super().__init__(Problem("thread_moved", REPLY_THERE), room, repeatable(value))
        self.target, self.value_at_target = target, value


declare("thread_moved", Kind(409, False, "This thread was moved to a room in which you may not write."))


async def post(services: Services, writer: Writer, room: bytes, new: NewPost, key: bytes | None = None) -> Posted:
    """Post for a driver that has caught up with the leader. On return a majority has it. Raises Problem."""
    try:
        value = await prepare(services, writer, room, new)
    except RefusedUnlessRepeated as refused:
        return await first_answer(services, writer.session, refused, key)
    return await commit(services, writer.session, room, value, key)


async def post_as_hook(
    services: Services, hook: int, room: bytes, new: NewPost, key: bytes | None, files: Sequence[IncomingFile] = ()
) -> Posted:
    """Post for an incoming hook, whose secret is its right to the room. Raises Problem.

    `files`: those that the post's `Files` name. They are stored only if it passes the checks.
    """
    refuse_account(services.replica.state, room)
    try:
        value = _value_for_hook(services, hook, room, new)
    except RefusedUnlessRepeated as refused:
        if isinstance(refused, ThreadMoved):
            await store_on_majority(services, files)
        return await first_answer(services, None, refused, key, hook)
    await store_on_majority(services, files)
    return await commit(services, None, room, value, key, hook)


def room_of_posted(services: Services, room: bytes, posted: Posted) -> bytes:
    """Return the room that has a new post. For a reply to a moved thread, that is not the one which was asked for."""
    entry = services.replica.post(posted.id) if services.replica.state.moves.targets else None
    return room if entry is None else entry.key


def _value_for_hook(services: Services, hook: int, room: bytes, new: NewPost) -> bytes:
    def at_target(target: bytes, reply: NewPost) -> bytes:
        if code := principals.hook_refusal(services.replica.state, hook, target):
            raise Problem(code)
        return _admitted_value(services, None, target, reply, {})

    _follow_move(services, room, new, at_target)
    return _admitted_value(services, None, room, new, {})


# Waiting


def must_wait(services: Services, writer: Writer, room: bytes, new: NewPost) -> bool:
    """Whether what the post refers to, or the writer's right to the room, may be new to this worker."""
    return new.has_references or may_be_refused(services, writer.session, room)


async def settle(services: Services, writer: Writer, room: bytes, new: NewPost) -> None:
    """Catch up with the leader if the post `must_wait`. Raises Problem."""
    if must_wait(services, writer, room, new):
        await services.wait_current()


async def prepare(services: Services, writer: Writer, room: bytes, new: NewPost) -> bytes:
    """Wait for the post's attachments, if it has any, and then return its record's value as `check` does."""
    if new.has_attachments:
        require_current(services, writer.session)
        _require_right(services, writer.session, room)  # A post that is refused must keep no files.
        new = await with_attachments(services, writer.session, room, new)
    return check(services, writer, room, new)


async def receive(services: Services, writer: Writer, room: bytes, upload: Upload) -> NewPost:
    """Receive a post with its files, and return it once a majority stores them. Raises as `check` does.

    It catches up with the leader where that is needed, in place of `settle`.
    """
    await settle_if_refused(services, writer.session, room)
    _require_right(services, writer.session, room)  # Before any file is received.
    async with upload as (new, files):
        attached = [file.attachment() for file in files]
        new = replace(new, draft=replace(new.draft, members={**new.draft.members, "Files": attached}), preview=None)
        await services.wait_current()
        require_file_limits(services, room, attached)
        if files:
            with suppress(ThreadMoved):
                check(services, writer, room, new)  # A post that is refused must store nothing.
            await store_on_majority(services, files)
    return new


# The checks


def check(services: Services, writer: Writer, room: bytes, new: NewPost) -> bytes:
    """Return the record's value of a post without attachments. The writer's account joins the room.

    Raises Problem. A caller with an idempotency key passes `RefusedUnlessRepeated` to `first_answer`.
    """
    require_current(services, session := writer.session)
    value = _checked_value(services, session, room, new)
    if session is not None:
        Joining.of(services).join_to_post(session, room)
    return value


def check_as(services: Services, account: Account, room: bytes, new: NewPost) -> bytes:
    """`check` for a post that the cluster makes in an account's name, whether or not that is logged in."""
    return _checked_value(services, Session(0, account, b"", SessionKind.API, "", None, 0, 0), room, new)


def _checked_value(services: Services, session: Session | None, room: bytes, new: NewPost) -> bytes:
    assert not new.has_attachments, "`prepare` resolves them"
    if new.reply is not None and (session is None or session.rooms is None or room in session.rooms):
        _follow_move(services, room, new, partial(_checked_value, services, session))
    _require_right(services, session, room)
    if new.fault is not None:
        raise new.fault
    if session is None:
        marks = {"Guest": True} if services.watches_guests else {}
    else:
        marks = {"Bot": True} if session.account.is_bot else {}
    return _admitted_value(services, session, room, new, marks)


def _follow_move(services: Services, room: bytes, new: NewPost, check_at: Callable[[bytes, NewPost], bytes]) -> None:
    """If the post answers a moved message, check it at the new place. Raises ThreadMoved, or Problem `thread_moved`.

    While its thread is still moving, it stays in the old room. The order takes it along, after the earlier replies.
    """
    moves = services.replica.state.moves
    if new.reply is None or not moves.targets:
        return
    moved = moves.redirect(room, new.reply.parent)
    if moved is None and (moved := moves.redirect(room, thread_of(services, room, new.reply.parent))) is None:
        return
    try:
        value = check_at(moved.target, replace(new, reply=replace(new.reply, parent=moved.copy)))
    except Problem as problem:
        if problem.code in _NO_RIGHT:
            raise Problem("thread_moved") from None  # It names no room, because the writer may not know that one.
        raise
    if moved.thread not in moves.orders:
        raise ThreadMoved(room, moved.target, value)


def _admitted_value(services: Services, session: Session | None, room: bytes, new: NewPost, marks: Members) -> bytes:
    """Encode a post, and check its name and the room's settings. `marks`: the members that tell its kind of author."""
    state, user = services.replica.state, _author(session, new)
    if state.renames:
        new = replace(new, draft=present_draft(services, session, new.draft))
    members = {**mention_members(services, session, room, new.draft), **new.draft.members, **marks}
    if new.reply is not None:
        if not (thread := reply_members(services, session, room, new.reply)):
            gone = Problem("message_not_found", f"{message_not_found(room, new.reply.parent).detail} {WITHOUT_PARENT}")
            raise RefusedUnlessRepeated(gone, room, repeatable(_encoded(services, user, new, members)))
        members |= thread
    value = _encoded(services, user, new, members)
    require_name(services, user, session)
    if members.get("Urgent") and (problem := urgent_refusal(services, session, room, members)):
        raise RefusedUnlessRepeated(problem, room, repeatable(value))
    if room not in state.room_settings.restricted:
        return value
    # With `--auth open` anybody may use an administrator's name.
    own_name = user if session is not None and session.account.name == user else ""
    _require_admitted(services, room, own_name, members)
    # Who may not begin a message must not get into the room by a reply.
    as_first = {name: member for name, member in members.items() if name != "Thread"}
    if state.room_settings.post_refusal(state, room, own_name, as_first) is None:
        return value
    return _encoded(services, user, new, members | {"ThreadOnly": True})


def _author(session: Session | None, new: NewPost) -> str:
    # A program may still send its account's former name.
    if new.user is not None and not (session and new.user in session.account.former):
        return new.user
    if session is None:
        raise login_required()
    return session.account.name


def _encoded(services: Services, user: str, new: NewPost, members: Members) -> bytes:
    try:
        return post_value(user, new.draft.text, services.config, members)
    except Refused as refused:
        raise refused_body(refused) from None


def require_may_post(services: Services, session: Session, room: bytes, thread: int) -> None:
    """For what takes the right to post, and posts nothing. `thread`: 0 for the room itself. Raises Problem."""
    _require_right(services, session, room)
    _require_admitted(services, room, session.account.name, {"Thread": thread} if thread else {})


def _require_right(services: Services, session: Session | None, room: bytes) -> None:
    """Raises Problem `login_required`, `room_forbidden`, `room_private`, `room_archived`, and as `refuse_new_room`."""
    if session is None:
        require_login(services, session)
    else:
        require_room(session, room)
    if services.replica.state.access.rooms or services.replica.state.externals.rooms:
        require_visible(services, session, room)
        if lacks_recipient(services, session, room):
            raise Problem("recipient_disabled")
    if room not in services.replica.state.rooms:
        refuse_new_room(services, session, room)
    if room in services.replica.state.room_settings.restricted:
        _refuse_merged(services, session, room)
        require_unarchived(services, room)


def _refuse_merged(services: Services, session: Session | None, room: bytes) -> None:
    """Raise Problem `room_archived` if the room was merged. It names the target only if the session sees that."""
    if services.replica.state.room_settings.is_archived(room):
        with reading():
            into = merged_into(services.replica.state, room)
        if into is not None:
            where = f"{into.decode()!r}" if services.visibility.sees(session, into) else "another room"
            raise Problem("room_archived", f"This room was merged into {where}, and is archived. Post there.")


def _require_admitted(services: Services, room: bytes, user: str, members: Members) -> None:
    """Raises Problem `room_archived`, `announcements_only`."""
    state = services.replica.state
    if (refusal := state.room_settings.post_refusal(state, room, user, members)) is not None:
        raise Problem(refusal)


# The outcome


async def commit(
    services: Services, session: Session | None, room: bytes, value: bytes, key: bytes | None, hook: int = 0
) -> Posted:
    """Commit the `value` of a checked post. `hook`: the ID of the incoming hook that posts, if any. Raises Problem."""
    outcome = await _propose(services, session, room, value, key, hook)
    if key is not None:
        outcome = await final_outcome(services, session, room, value, key, outcome, hook)
    if isinstance(outcome, Failure):
        raise failed(services, outcome, keyed=key is not None)
    return outcome


async def first_answer(
    services: Services, session: Session | None, refused: RefusedUnlessRepeated, key: bytes | None, hook: int = 0
) -> Posted:
    """The answer that a post got before it was refused. Raises `refused` if it was not posted, or Problem.

    A reply to a moved thread that was not posted before is now posted at the new place.
    """
    try:
        return await _earlier_answer(services, session, refused, key, hook)
    except Problem as problem:
        # An earlier request may have used the key at the new place.
        if not isinstance(refused, ThreadMoved) or not (problem is refused or problem.code == "key_reused"):
            raise
    return await commit(services, session, refused.target, refused.value_at_target, key, hook)


async def _earlier_answer(
    services: Services, session: Session | None, refused: RefusedUnlessRepeated, key: bytes | None, hook: int
) -> Posted:
    if key is None:
        raise refused
    stored, other = forms_of(key_owner(services, session, refused.value, hook), key)
    outcome = await services.link.find_post(meta_of(stored, refused.room, refused.value), digest_of(other))
    if outcome is None:
        raise refused
    if isinstance(outcome, Failure):
        raise failed(services, outcome, keyed=True)
    await services.wait_applied(outcome.id)
    if not is_accepted(services.replica.state, refused.room, outcome.id):
        # Then a retry may have posted it under the next key, as in `final_outcome`.
        return await _earlier_answer(services, session, refused, key_after(key, outcome.id), hook)
    return outcome


def propose_post(
    services: Services,
    session: Session | None,
    room: bytes,
    value: bytes,
    key: bytes | None,
    decided: Callable[[Outcome], None],
    hook: int = 0,
) -> None:
    """Add a checked post to the next batch. Call it right after `check`, before anything is awaited."""
    principal = principals.encode(principals.Kind.HOOK, hook) if hook else principal_of(services, session)
    owner = key_owner(services, session, value, hook) if key else b""
    propose(services, principal, key, Command(KIND_POST, room, value), decided, owner)


def _propose(
    services: Services, session: Session | None, room: bytes, value: bytes, key: bytes | None, hook: int
) -> Awaitable[Outcome]:
    return outcome_of(partial(propose_post, services, session, room, value, hook=hook), key)


def is_final(services: Services, room: bytes, outcome: Outcome) -> bool:
    """Whether the outcome of a keyed post to this room is final. If not, call `final_outcome`."""
    if not isinstance(outcome, Posted):
        return outcome is not Failure.TOKEN_INVALID
    return not outcome.before and not services.replica.state.removed_rooms.had(room, outcome.id)


async def final_outcome(
    services: Services, session: Session | None, room: bytes, value: bytes, key: bytes, outcome: Outcome, hook: int = 0
) -> Outcome:
    """The final outcome of a keyed post. Posts the record's `value` again if it was refused, or removed with its room.

    On return this worker has applied the message, unless the node is behind. Raises Problem if the client may no longer
    post it.
    """
    if outcome is Failure.TOKEN_INVALID:
        # The refused entry may be that of an earlier request with this key, whose token has ended.
        require_current(services, session)
        outcome = await _propose(services, session, room, value, key, hook)
    while isinstance(outcome, Posted) and not is_final(services, room, outcome):
        with suppress(Problem):
            # The post, or the removal of its room, may just have happened through another node.
            await services.wait_readable(local=False, min_index=outcome.id)
        state = services.replica.state
        if state.applied_index < outcome.id:
            # The entry is committed, but the log may have refused it.
            return outcome if await Confirmations.of(services).confirms(room, outcome.id) else Failure.UNKNOWN
        if is_accepted(state, room, outcome.id):
            break
        if not hook:
            require_current(services, session)
            _require_right(services, session, room)
            require_name(services, orjson.loads(b"{%b}" % value)["User"], session)
        elif hook not in state.hooks.by_id:
            raise Problem("hook_not_found")
        key = key_after(key, outcome.id)
        outcome = await _propose(services, session, room, value, key, hook)
    return outcome
