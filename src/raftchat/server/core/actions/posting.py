"""Posting a message. `check` has the order of a post's checks; every driver's posts pass through it or its parts.

`post` does everything. The fast path and WebSockets cannot afford a task for each post. Unless a post must wait,
they call `check` and propose its result at once.

A repeated post usually gets the first answer. If somebody has removed the room since, or the log refused it, the
message is posted again. Its new key is derived from the old key and the old ID. So it is reposted only once, whichever
nodes are asked and whatever version leads.

Cython twin: `server/drivers/fast_path/_fast_posts.pyx`.
"""

from __future__ import annotations

from collections.abc import Awaitable, Sequence
from contextlib import AbstractAsyncContextManager, suppress
from functools import partial
from typing import Any

import orjson

from raftchat.chat import principals
from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.errors import Refused
from raftchat.chat.messages.keys import digest_of, forms_of, key_after, meta_of
from raftchat.chat.messages.message import Members, post_value, repeatable
from raftchat.ipc.outcome import Failure, Outcome, Posted
from raftchat.server.core.access.commits import outcome_of
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.access.rights import (
    lacks_recipient,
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
from raftchat.server.core.actions.message_fields import (
    Draft,
    ParentGone,
    conversation_members,
    has_awaited_members,
    needs_preparing,
    prepare_members,
    refuse_dropped_restriction,
)
from raftchat.server.core.actions.writers import Writer, failed, key_owner, principal_of, propose
from raftchat.server.core.files.receiving import IncomingFile
from raftchat.server.core.files.storing import require_file_limits, store_on_majority
from raftchat.server.core.http.problems import Problem, refused_body
from raftchat.server.core.services.room_addresses import refuse_account, refuse_new_room
from raftchat.server.core.services.services import Services

Upload = AbstractAsyncContextManager[tuple[dict[str, Any], Sequence[IncomingFile]]]
"""Entering it receives a post's body and its files. Leaving it drops the files that were not stored."""


async def post(services: Services, writer: Writer, room: bytes, body: Any, key: bytes | None = None) -> Posted:
    """Post a decoded `NewMessage`. On return a majority has it. Raises Problem."""
    try:
        value = await prepare(services, writer, room, body)
    except ParentGone as gone:
        return await first_answer(services, writer.session, gone, key)
    return await commit(services, writer.session, room, value, key)


async def post_draft(
    services: Services, writer: Writer, room: bytes, draft: Draft, body: dict[str, Any], key: bytes | None = None
) -> Posted:
    """`post` for a driver that has caught up. `body`: a `NewMessage` without its text."""
    try:
        value = await prepare_draft(services, writer, room, draft, body)
    except ParentGone as gone:
        return await first_answer(services, writer.session, gone, key)
    return await commit(services, writer.session, room, value, key)


async def prepare_draft(services: Services, writer: Writer, room: bytes, draft: Draft, body: dict[str, Any]) -> bytes:
    _require_right(services, writer.session, room)  # A post that is refused must keep no files.
    members = await prepare_members(services, writer.session, room, body)
    require_current(services, writer.session)
    return check(services, writer, room, body | {"Message": draft.text}, {**members, **draft.members}, draft.mentioning)


async def post_as_hook(
    services: Services, room: bytes, body: dict[str, Any], mentioning: str, hook: Members, key: bytes | None
) -> Posted:
    """Post for an incoming hook, whose secret is its right to the room and to any name. Raises Problem.

    `mentioning`: the part of the text that may mention somebody. `hook`: the message's member `Hook`.
    """
    refuse_account(services.replica.state, room)
    try:
        members = _with_conversation(services, None, room, body, {"Hook": hook}, mentioning)
    except ParentGone as gone:
        return await first_answer(services, None, gone, key, hook["ID"])
    try:
        value = post_value(body, services.config, members)
    except Refused as refused:
        raise refused_body(refused) from None
    value = _admitted_value(services, room, body, body["User"], members) or value
    return await commit(services, None, room, value, key, hook["ID"])


# The checks


def check(
    services: Services,
    writer: Writer,
    room: bytes,
    body: Any,
    members: Members | None = None,
    mentioning: str | None = None,
) -> bytes:
    """Check the right to the room, then the body, then the name. Returns the record's value. Raises Problem.

    The writer's account joins the room. `members`: the result of `prepare_members`, if the body needs that.
    """
    value = _checked_value(services, writer.session, room, body, members, mentioning)
    if writer.session is not None:
        Joining.of(services).join_to_post(writer.session, room)
    return value


def check_as(services: Services, account: Account, room: bytes, body: dict[str, Any], members: Members) -> bytes:
    """`check` for a post that the cluster makes in an account's name, whether or not that is logged in."""
    unlimited = Session(0, account, b"", SessionKind.API, "", None, 0, 0)
    return _checked_value(services, unlimited, room, body, members, None)


def _checked_value(
    services: Services, session: Session | None, room: bytes, body: Any, members: Members | None, mentioning: str | None
) -> bytes:
    _require_right(services, session, room)
    refuse_dropped_restriction(room, body)
    if session is not None and type(body) is dict and "User" not in body:
        body["User"] = session.account.name
    if members is not None:
        members = _with_conversation(services, session, room, body, members, mentioning)
    if session is None:
        if services.watches_guests:
            members = {**(members or {}), "Guest": True}
    elif session.account.is_bot:
        members = {**(members or {}), "Bot": True}
    try:
        value = post_value(body, services.config, members)
    except Refused as refused:
        raise refused_body(refused) from None
    require_name(services, body["User"], session)
    if room in services.replica.state.room_settings.restricted:
        # With `--auth open` anybody may use an administrator's name.
        is_own_name = session is not None and session.account.name == body["User"]
        return _admitted_value(services, room, body, body["User"] if is_own_name else "", members or {}) or value
    return value


def _with_conversation(
    services: Services, session: Session | None, room: bytes, body: Any, members: Members, mentioning: str | None
) -> Members:
    """Add `conversation_members`. Raises Problem, such as ParentGone with its `value`."""
    try:
        return {**conversation_members(services, session, room, body, mentioning), **members}
    except ParentGone as gone:
        with suppress(Refused):
            gone.value = repeatable(post_value(body, services.config, members))
        raise


def _admitted_value(services: Services, room: bytes, body: Any, user: str, members: Members) -> bytes | None:
    """Return the value of a reply that must stay in its thread, else None. Raises as `_require_admitted`."""
    _require_admitted(services, room, user, members)
    # Who may not begin a message must not get into the room by a reply.
    state, as_first = services.replica.state, {name: member for name, member in members.items() if name != "Thread"}
    if state.room_settings.post_refusal(state, room, user, as_first) is None:
        return None
    return post_value(body, services.config, {**members, "ThreadOnly": True})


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
        require_unarchived(services, room)


def _require_admitted(services: Services, room: bytes, user: str, members: Members) -> None:
    """Raises Problem `room_archived`, `announcements_only`."""
    state = services.replica.state
    if (refusal := state.room_settings.post_refusal(state, room, user, members)) is not None:
        raise Problem(refusal)


# What a post may have to wait for


def must_wait(services: Services, writer: Writer, room: bytes, body: Any) -> bool:
    """Whether the post needs `prepare`: what it refers to, or its right to the room, may be new to this worker."""
    return needs_preparing(body) or may_be_refused(services, writer.session, room)


async def prepare(services: Services, writer: Writer, room: bytes, body: Any) -> bytes:
    """Like `check`, but first waits for all that the post depends on."""
    if needs_preparing(body):
        await services.wait_current()
    else:
        await settle_if_refused(services, writer.session, room)
    return await prepare_caught_up(services, writer, room, body)


async def prepare_caught_up(services: Services, writer: Writer, room: bytes, body: Any) -> bytes:
    """`prepare` for a driver that catches up with the leader itself, once for many posts."""
    members = None
    if needs_preparing(body):
        _require_right(services, writer.session, room)  # A post that is refused must keep no files.
        members = await prepare_members(services, writer.session, room, body)
        require_current(services, writer.session)
    return check(services, writer, room, body, members)


def check_caught_up(services: Services, writer: Writer, room: bytes, body: Any) -> bytes | None:
    """`prepare_caught_up` without a task. None: the post must also wait for its files."""
    members: Members | None = None
    if needs_preparing(body):
        if has_awaited_members(body):
            return None
        _require_right(services, writer.session, room)
        members = {}
    require_current(services, writer.session)
    return check(services, writer, room, body, members)


async def prepare_upload(services: Services, writer: Writer, room: bytes, upload: Upload) -> bytes:
    """`prepare` for a post that brings its files along. On return a majority stores them."""
    await settle_if_refused(services, writer.session, room)
    _require_right(services, writer.session, room)  # Before any file is received.
    async with upload as (body, files):
        members = {"Files": [file.attachment() for file in files]}
        await services.wait_current()
        require_file_limits(services, room, members["Files"])
        if files:
            check(services, writer, room, body, members)  # A post that is refused must store nothing.
            await store_on_majority(services, files)
    require_current(services, writer.session)
    return check(services, writer, room, body, members)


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
    services: Services, session: Session | None, gone: ParentGone, key: bytes | None, hook: int = 0
) -> Posted:
    """The answer that a reply got while its parent was there. Raises `gone` if it was not posted, or Problem."""
    if key is None or not gone.value:
        raise gone
    stored, other = forms_of(key_owner(services, session, gone.value, hook), key)
    outcome = await services.link.find_post(meta_of(stored, gone.room, gone.value), digest_of(other))
    if outcome is None:
        raise gone
    if isinstance(outcome, Failure):
        raise failed(services, outcome, keyed=True)
    await services.wait_applied(outcome.id)
    if not is_accepted(services.replica.state, gone.room, outcome.id):
        # Then a retry may have posted it under the next key, as in `final_outcome`.
        return await first_answer(services, session, gone, key_after(key, outcome.id), hook)
    return outcome


def _propose(
    services: Services, session: Session | None, room: bytes, value: bytes, key: bytes | None, hook: int
) -> Awaitable[Outcome]:
    state = services.replica.state
    principal = principals.encode(state, principals.Kind.HOOK, hook) if hook else principal_of(services, session)
    owner = key_owner(services, session, value, hook) if key else b""
    return outcome_of(partial(propose, services, principal, key, owner=owner), Command(KIND_POST, room, value))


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
