"""Proposes a request's command to the Raft process, and waits for the outcome. Does not know who may send it."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from raftchat.chat import values
from raftchat.chat.accounts.account_commands import bind_to_session
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.commands import Command
from raftchat.chat.state import COMMANDS
from raftchat.ipc.outcome import Failure, Outcome, Posted
from raftchat.server.core.access.rights import require_writable
from raftchat.server.core.http.problems import failed_change, refused_command
from raftchat.server.core.services.services import Services

_OnCommit = Callable[[Posted], None] | None


def outcome_of[R](
    propose: Callable[[R, Callable[[Outcome], None]], None], record: R, on_commit: _OnCommit = None
) -> asyncio.Future[Outcome]:
    """Call a `propose` method of `RaftLink`. `on_commit` runs at once on success, before the waiting task resumes."""
    decided: asyncio.Future[Outcome] = asyncio.get_running_loop().create_future()

    def resolve(outcome: Outcome) -> None:
        if on_commit is not None and isinstance(outcome, Posted):
            on_commit(outcome)
        if not decided.done():
            decided.set_result(outcome)

    propose(record, resolve)
    return decided


async def commit_change(
    services: Services, command: Command, on_commit: _OnCommit = None, *, principal: bytes = b""
) -> Posted:
    """Commit a command. On return this worker has applied it. Raises Problem as a post does, or `upgrade_pending`.

    `principal`: for a command that does not itself check the right of who sent it (`chat/principals.py`).
    """
    # If a route has missed a check, its request fails. Once committed, the command would halt every node.
    values.check(command)
    await services.require_level(COMMANDS[command.kind].since_level)
    outcome = await outcome_of(services.link.propose_alone, services.pack(*command, principal), on_commit)
    if isinstance(outcome, Failure):
        raise failed_change(outcome)
    return outcome


async def commit_account_change(
    services: Services, session: Session | None, command: Command, *, principal: bytes = b""
) -> int:
    """Commit and apply a command about accounts or private rooms, and return its index.

    The command has no effect if `session` has ended when it is applied. Raises Problem as a post does, or with the
    reason why the state refused it: `token_invalid`, `name_taken`, `last_admin`, `admin_only`, …
    """
    require_writable(session)
    if session is not None:
        command = bind_to_session(command, session.account.id, session.id)
    refusal: str | None = None

    def read_refusal(posted: Posted) -> None:
        # This cannot wait: the state keeps only the latest refusals.
        nonlocal refusal
        refusal = services.replica.state.refusal(posted.id)

    posted = await commit_change(services, command, read_refusal, principal=principal)
    if refusal is not None:
        raise refused_command(refusal)
    return posted.id
