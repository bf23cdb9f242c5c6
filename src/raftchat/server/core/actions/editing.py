"""Editing and deleting a message.

A post records only its author's name. The name proves authorship only if nobody else could have used it: `--auth` is
optional or required, and the post is newer than the account. Does not know how an edited message is rendered
(`chat/messages/rendering.py`).
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from functools import partial

from msgspec.structs import replace

from raftchat.chat.accounts.account_commands import LOOPBACK
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.commands import Command, delete_message, edit_message, parse_change
from raftchat.chat.conversation import polls
from raftchat.chat.errors import Refused
from raftchat.chat.links.preview import if_linked
from raftchat.chat.links.requests import EndPreviewRequest
from raftchat.chat.messages.keys import key_after
from raftchat.ipc.outcome import Failure, Posted
from raftchat.server.core.access.administration import Manager, room_manager
from raftchat.server.core.access.commits import commit_change, outcome_of
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.access.rights import auth_open, login_required, require_room, require_unarchived
from raftchat.server.core.actions.link_previews import requested_link
from raftchat.server.core.actions.message_fields import mention_members, present_draft
from raftchat.server.core.actions.new_post import Draft
from raftchat.server.core.actions.read_access import (
    Message,
    find_message,
    message_not_found,
    reach_message,
    stored_message,
)
from raftchat.server.core.actions.writers import Writer, failed, key_owner, logged_in, principal_of, propose
from raftchat.server.core.http.problems import Kind, Problem, declare, refused_body, refused_command
from raftchat.server.core.services.services import Services

_OF_CONTENT = ("Mentions", "EditedAt", "Call", "Layout", "Fallback", "Source", "Streaming")
"""The members that an edit does not keep."""

declare("answer_open", Kind(409, False, "This answer is still being streamed. End it before you edit it."))
declare("call_not_editable", Kind(409, False, "The line of a call cannot be edited."))
declare(
    "confirm_not_editable",
    Kind(409, False, "A message that asks for confirmation cannot be edited. Delete it, and post a new one."),
)
declare("poll_not_editable", Kind(409, False, "A poll cannot be edited. Delete it, and post a new one."))


async def edit(
    services: Services,
    writer: Writer,
    room: bytes,
    message_id: int,
    read_draft: Callable[[], Awaitable[Draft]],
    key: bytes | None = None,
) -> Posted:
    """Give the writer's own message new content. `read_draft` is called only for an account. Raises Problem."""
    session = _editor(services, writer, room)
    draft = await read_draft()
    found = await reach_message(services, writer, room, message_id)
    _require_editable(services, session, room, found)
    if "Confirm" in found.members:  # Also one that nobody has confirmed: somebody may be reading it.
        raise Problem("confirm_not_editable")
    command = edit_command(services, session, room, found, session.account.id, draft)
    if (posted := await _commit(services, session, command, key)) is None:
        raise message_not_found(room, message_id)
    return posted


async def remove_link_preview(services: Services, writer: Writer, room: bytes, message_id: int) -> None:
    """Edit the writer's own message so that it has no preview, and is otherwise the same. Raises Problem.

    A message that still waits for its preview just stops waiting.
    """
    session = _editor(services, writer, room)
    found = await reach_message(services, writer, room, message_id)
    _require_editable(services, session, room, found)
    if message_id in services.replica.state.preview_requests.waiting:
        await commit_change(services, EndPreviewRequest(message_id).command())
        found = await reach_message(services, writer, room, message_id)  # The card may have come first.
    if "LinkPreview" in found.members:
        kept = found.members | dict.fromkeys(("LinkPreview", "EditedAt", "Streaming"))
        command = edit_command(services, session, room, found, session.account.id, Draft(found.text, "", kept))
        await _commit(services, session, command, None)


async def close_poll(services: Services, writer: Writer, room: bytes, message_id: int, *, closed: bool) -> None:
    """Close or reopen a poll as its author, an owner of its room, or an administrator. Raises Problem."""
    session = logged_in(writer)
    found = await find_message(services, writer, room, message_id)
    if found is None or (poll := polls.poll_in(found.members)) is None:
        raise Problem("message_not_found", "This room has no poll with this ID.")
    require_unarchived(services, room)
    manager = None if is_author(services, session, found) else await _poll_manager(services, writer, room)
    if poll.closed == closed:
        return
    if manager:
        await manager.audit(services, "close poll" if closed else "reopen poll", f"{room.decode()} {message_id}")
    draft = Draft(found.text, "", {"Poll": replace(poll, closed=closed).to_member()})
    command = edit_command(services, session, room, found, session.account.id, draft)
    if await _commit(services, session, command, None, manager.principal() if manager else None) is None:
        raise message_not_found(room, message_id)


async def _poll_manager(services: Services, writer: Writer, room: bytes) -> Manager:
    try:
        return await room_manager(services, writer, room)
    except Problem as problem:
        if problem.code not in ("admin_only", "owner_only", "loopback_only"):
            raise
        raise Problem(
            "not_author", "Only its author, an owner of its room, or an administrator may close a poll."
        ) from None


def _editor(services: Services, writer: Writer, room: bytes) -> Session:
    """Return the session of a writer who can have own messages in this room. Raises Problem."""
    require_room(writer.session, room)
    if services.auth == "open":
        raise auth_open()
    return logged_in(writer)


def _require_editable(services: Services, session: Session, room: bytes, found: Message) -> None:
    require_unarchived(services, room)
    if not is_author(services, session, found):
        raise Problem("not_author", "Only the account that posted a message may edit it.")
    if found.id in services.replica.state.answers.open:
        raise Problem("answer_open")
    if "Poll" in found.members:  # Also one without votes: the first may be on its way.
        raise Problem("poll_not_editable")
    if "BuiltInCall" in found.members:
        raise Problem("call_not_editable")


def edit_command(
    services: Services, session: Session | None, room: bytes, found: Message, by: int, draft: Draft
) -> Command:
    """Checks no rights. Raises Problem."""
    draft = present_draft(services, session, draft)
    state, text = services.replica.state, draft.text
    members = {name: member for name, member in found.members.items() if name not in _OF_CONTENT}
    members |= {**mention_members(services, session, room, draft), **draft.members}
    members["LinkPreview"] = if_linked(members.get("LinkPreview"), text, services.config.message_size_max_bytes)
    requested = members.get("PreviewRequested", "") if found.id in state.preview_requests.waiting else ""
    members["PreviewRequested"] = requested_link(services, requested, text)
    added = set(members.get("Mentions", ())).difference(found.members.get("Mentions", ()))
    new_bots = [id for id, bot in state.bots.by_id.items() if bot.account.name in added]
    try:
        return edit_message(room, found.id, by, found.user, text, services.config, members, sorted(new_bots))
    except Refused as refused:
        raise refused_body(refused) from None


async def delete(services: Services, writer: Writer, room: bytes, message_id: int, key: bytes | None = None) -> None:
    """Delete a message as its author, an owner of its private room, or an administrator. Raises Problem.

    A message that does not exist is no fault: it is gone either way.
    """
    session = writer.session
    found = await find_message(services, writer, room, message_id)
    if session is not None and found is not None and is_author(services, session, found):
        by, principal = session.account.id, None
    else:
        try:
            manager = await room_manager(services, writer, room, erases=True)
        except Problem as problem:
            if problem.code in ("admin_only", "owner_only") and found is None:
                return
            if problem.code in ("admin_only", "owner_only", "login_required"):
                raise _not_author(services, session) from None
            raise
        by = max(manager.by.account, LOOPBACK)  # All loopback clients count as one account.
        # Administrators may delete messages in rooms that they cannot read.
        if stored_message(services, room, message_id) is None:
            return
        await manager.audit(services, "delete message", f"{room.decode()} {message_id}")
        principal = manager.principal()
    await _commit(services, session, delete_message(room, message_id, by), key, principal)


def is_author(services: Services, session: Session, found: Message) -> bool:
    """Whether the session's account provably posted the message."""
    return services.auth != "open" and found.is_by(session.account)


def _not_author(services: Services, session: Session | None) -> Problem:
    is_open = services.auth == "open"
    if session is None:
        return login_required("of an administrator: with --auth open nobody else may delete" if is_open else "")
    if is_open:
        return Problem("not_author", "With --auth open, only an administrator may delete a message.")
    return Problem("not_author", "Only its author, an owner of its room, or an administrator may delete a message.")


async def _commit(
    services: Services, session: Session | None, command: Command, key: bytes | None, principal: bytes | None = None
) -> Posted | None:
    """Commit an edit or deletion; None if the message is gone. Raises Problem as a post does, and `token_invalid`.

    `principal`: by default the session's.
    """
    change = parse_change(*command)
    require_current(services, session)
    if principal is None:
        principal = principal_of(services, session)
    took_effect = False

    def check_effect(posted: Posted) -> None:
        # Called as the entry is applied: a moment later the message may be gone.
        nonlocal took_effect
        last = services.replica.state.changes.of(change.id)
        # Only the last change is known. An edit that another one has followed is as good as done.
        took_effect = last is not None and (last.entry >= posted.id if change.text else last.entry == posted.id)

    owner = key_owner(services, session)
    outcome = await outcome_of(partial(propose, services, principal, key, owner=owner), command, check_effect)
    if outcome is Failure.MESSAGE_NOT_FOUND:
        return None
    if isinstance(outcome, Failure):
        raise failed(services, outcome, keyed=key is not None)
    if key is not None and not took_effect:
        # This may repeat an earlier request, whose entry this worker has not applied yet.
        await services.wait_applied(outcome.id)
        check_effect(outcome)
    state = services.replica.state
    if took_effect and outcome.id not in state.refused_writes:
        return outcome
    if stored_message(services, command.key, change.id) is None:
        return None
    refusal = state.changes.change_refusal(state, command.key, change)
    if refusal is None and key is not None and outcome.before:
        # The log refused the earlier request with this key, but this one has passed the checks.
        return await _commit(services, session, command, key_after(key, outcome.id), principal)
    raise refused_command(refusal or "room_archived")  # The only refusal whose cause can have ended since.
