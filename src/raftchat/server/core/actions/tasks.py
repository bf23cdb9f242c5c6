"""Making, changing and removing a message's task. The state judges each change again, so of two takers one wins."""

from __future__ import annotations

from msgspec import UNSET, UnsetType

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.attention.threads import accounts_in
from raftchat.chat.tasks.commands import RemoveTask, SetTask, State
from raftchat.chat.tasks.rows import Task
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.actions.read_access import find_message, message_not_found, reach_message
from raftchat.server.core.actions.writers import Writer, logged_in
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.services import Services

declare("task_on_reply", Kind(409, False, "A reply cannot be a task. Use the first message of its thread."))
declare("task_taken", Kind(409, False, "Somebody else has this task. To take it from them, name them in `Replaces`."))
declare("assignee_unfit", Kind(409, False, "This account is disabled, or cannot read the task's room."))


async def set_task(
    services: Services,
    writer: Writer,
    room: bytes,
    message_id: int,
    *,
    state: State | None = None,
    assignee: str | UnsetType | None = UNSET,
    replaces: str | None = None,
) -> Task:
    """Change a message's task, or make one, and return it. An `assignee` of None is nobody. Raises Problem."""
    session, chat = logged_in(writer), services.replica.state
    found = await reach_message(services, writer, room, message_id)
    if "Thread" in found.members:
        raise Problem("task_on_reply")
    author, _ = accounts_in(chat, message_id, {**found.members, "User": found.user})
    holder = chat.accounts.resolve(replaces) if replaces else None
    given = SetTask(message_id, session.account.id, author or 0, state, replaces=holder.id if holder else 0)
    if assignee is not UNSET:
        given.assignee = _assignee_named(services, session, room, message_id, assignee) if assignee else 0
    await _commit(services, session, room, given)
    if (task := chat.tasks.rows.get(room, message_id)) is None or not services.visibility.sees(session, room):
        raise message_not_found(room, message_id)
    return task


async def remove_task(services: Services, writer: Writer, room: bytes, message_id: int) -> None:
    """Make a task a plain message again. It succeeds also if there is no such task. Raises Problem."""
    session = logged_in(writer)
    if await find_message(services, writer, room, message_id) and services.replica.state.tasks.rows.get(
        room, message_id
    ):
        await _commit(services, session, room, RemoveTask(message_id, session.account.id))


def _assignee_named(services: Services, session: Session, room: bytes, message_id: int, name: str) -> int:
    """The ID of an account that the session sees, or that has the task already. Raises Problem."""
    state = services.replica.state
    account, task = state.accounts.resolve(name), state.tasks.rows.get(room, message_id) or Task()
    if account is None or not (account.id == task.assignee or services.visibility.sees_person(session, account)):
        raise Problem("account_not_found")
    return account.id


async def _commit(services: Services, session: Session, room: bytes, given: SetTask | RemoveTask) -> None:
    """Commit a change, unless it is refused or changes nothing. Raises Problem."""
    state, tasks = services.replica.state, services.replica.state.tasks
    try:
        if refusal := tasks.refusal(state, room, given):
            raise Problem(refusal)
        if tasks.result_of(state, room, given) != tasks.rows.get(room, given.id):
            await commit_account_change(services, session, given.command(room))
    except Problem as problem:
        raise _explained(services, room, given, problem) from None


def _explained(services: Services, room: bytes, given: SetTask | RemoveTask, problem: Problem) -> Problem:
    """Add to a refusal whom it is about."""
    state, accounts = services.replica.state, services.replica.state.accounts.by_id
    if problem.code == "announcements_only":
        return Problem(problem.code, "Only owners, administrators and its assignee change a task in this room.")
    task = state.tasks.rows.get(room, given.id)
    if problem.code == "task_taken" and task and task.assignee:
        detail = "{assignee} has this task. To take it from them, send their name as Replaces."
        return Problem(problem.code, detail, assignee=accounts[task.assignee].name)
    if problem.code == "assignee_unfit" and isinstance(given, SetTask) and (unfit := accounts.get(given.assignee or 0)):
        return Problem(problem.code, "{name} is disabled, or cannot read this room.", name=unfit.name)
    return problem
