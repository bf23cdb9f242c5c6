"""On the leader: tells people by a direct message that a task is theirs, is done, or was removed by retention.

Such a message reaches the inbox, rings and is mailed like any other. It points to the task and copies none of its text,
which may be deleted later.
"""

from __future__ import annotations

import asyncio
import logging
from collections import deque
from collections.abc import Callable
from enum import Enum, auto
from functools import partial
from http import HTTPStatus

from raftchat._log import LogError
from raftchat.chat.attention import rule
from raftchat.chat.conversation.escaping import as_room, as_text
from raftchat.chat.messages.message import Members
from raftchat.chat.state import ChatState
from raftchat.chat.tasks.commands import ExpiryNotified, TaskNotified
from raftchat.chat.tasks.expired import Expired
from raftchat.chat.tasks.tasks import News, may_be_assigned
from raftchat.languages.catalog import Catalog
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.actions.system_account import encode_notice, post_once, sender_account
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.faults import Postponed
from raftchat.server.core.services.services import Services, leads
from raftchat.server.core.services.translation import Markdown, load_catalog_for
from raftchat.server.core.views.directory import shown_name

log = logging.getLogger(__name__)

UNDO_S = 5.0
"""A change notifies nobody for so long, because it may have been a wrong click."""
EXPIRY_PAUSE_S = 86_400.0
"""Between a room's notices of expired tasks. A notice is a message too, and so may make the next task expire."""
_LOOK_S = 1.0


class Notice(Enum):
    ASSIGNED = auto()
    REOPENED = auto()
    DONE = auto()


def notices_of(state: ChatState, key: bytes, id: int, news: News) -> dict[int, Notice]:
    """By account, what it is told of a task's changes. Nobody is told of their own, and no bot of any."""
    if (task := state.tasks.rows.get(key, id)) is None:
        return {}
    if task.is_done:
        notices = {} if news.was_done else dict.fromkeys(sorted(task.askers), Notice.DONE)
    elif task.assignee != news.old_assignee:
        notices = {task.assignee: Notice.ASSIGNED}
    elif news.was_done and (news.by or not _hears_reply(state, task.assignee, key, id, news.changed_at)):
        notices = {task.assignee: Notice.REOPENED}
    else:
        notices = {}
    return {
        account: notice
        for account, notice in notices.items()
        if account != news.by and may_be_assigned(state, account, key) and not state.accounts.by_id[account].is_bot
    }


def _hears_reply(state: ChatState, account: int, key: bytes, root: int, reply: int) -> bool:
    return state.threads.place(account, key, root).follows(reply) and not rule.is_muted(state, account, key)


def notice_text(services: Services, key: bytes, notice: Notice, by: int, catalog: Catalog) -> str:
    state, words = services.replica.state, Markdown(catalog)
    if (account := state.accounts.by_id.get(by)) is None:
        name = words.t("Somebody")
    else:
        name = words.isolated(as_text(shown_name(services, catalog, account)))
    if key in state.directs.people:
        texts = {
            Notice.ASSIGNED: words.t("{name} assigned a task to you.", name=name),
            Notice.REOPENED: words.t("Your task is open again."),
            Notice.DONE: words.t("{name} marked a task that you waited for as done.", name=name),
        }
    else:
        room = as_room(key.decode())
        texts = {
            Notice.ASSIGNED: words.t("{name} assigned a task in {room} to you.", name=name, room=room),
            Notice.REOPENED: words.t("Your task in {room} is open again.", room=room),
            Notice.DONE: words.t("{name} marked a task in {room} that you waited for as done.", name=name, room=room),
        }
    return f"{'✅' if notice is Notice.DONE else '📋'} {texts[notice]}"


def expiry_text(state: ChatState, key: bytes, count: int, catalog: Catalog) -> str:
    words = Markdown(catalog)
    if key in state.directs.people:
        text = words.tn(
            "The retention policy removed {count} task that was still open.",
            "The retention policy removed {count} tasks that were still open.",
            count,
        )
    else:
        text = words.tn(
            "The retention policy removed {count} task in {room} that was still open.",
            "The retention policy removed {count} tasks in {room} that were still open.",
            count,
            room=as_room(key.decode()),
        )
    return f"📋 {text}"


class TaskNotices:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._postponed = Postponed(services.faults, services.clock_s, "posting a notice about a task")
        self._looks: deque[tuple[float, int]] = deque()
        """The time and the applied index of each look within the last `UNDO_S`. The log's time may be wrong."""
        self._settled_index = 0
        """The changes up to this entry are older than `UNDO_S`."""
        self._paused_until_s: dict[bytes, float] = {}
        """By room key, the end of its `EXPIRY_PAUSE_S`."""

    async def run(self) -> None:
        """For one worker of each node."""
        failure = ""
        while True:
            await asyncio.sleep(_LOOK_S)
            try:
                await self.serve(self._services.clock_s())
                failure = ""
            except (Problem, LogError) as error:
                if (why := error.code if isinstance(error, Problem) else str(error)) != failure:
                    log.warning("Notices about tasks wait: %s", why)
                failure = why

    async def serve(self, now_s: float) -> None:
        """Post the notices that are due. Raises Problem, and the log's read errors."""
        services, tasks = self._services, self._services.replica.state.tasks
        if not ((tasks.news or tasks.expired) and leads(services)):
            return
        self._looks.append((now_s, services.replica.applied_index))
        while self._looks and self._looks[0][0] <= now_s - UNDO_S:
            _, self._settled_index = self._looks.popleft()
        for place, news in list(tasks.news.items()):
            if (
                news.changed_at <= self._settled_index
                and tasks.news.get(place) == news
                and place not in self._postponed
            ):
                with self._postponed.on_error(place):
                    await self._notify(*place, news)
        self._paused_until_s = {key: end_s for key, end_s in self._paused_until_s.items() if end_s > now_s}
        for key, expired in list(tasks.expired.items()):
            if expired.changed_at <= self._settled_index and not (
                key in self._paused_until_s or key in self._postponed
            ):
                with self._postponed.on_error(key):
                    await self._notify_of_expiry(key, expired)
                    self._paused_until_s[key] = now_s + EXPIRY_PAUSE_S

    async def _notify(self, key: bytes, id: int, news: News) -> None:
        services, link = self._services, {"Reminder": {"RoomName": key.decode(), "ID": id}}
        for account, notice in notices_of(services.replica.state, key, id, news).items():
            text_in = partial(notice_text, services, key, notice, news.by)
            await self._post(account, text_in, f"task {news.changed_at}", link)
        await commit_change(services, TaskNotified(id, news.changed_at).command(key))

    async def _notify_of_expiry(self, key: bytes, expired: Expired) -> None:
        state = self._services.replica.state
        for id, count in expired.counts:
            if (account := state.accounts.by_id.get(id)) and not (account.disabled or account.is_bot):
                await self._post(id, partial(expiry_text, state, key, count), f"expired task {expired.last_id}")
        await commit_change(self._services, ExpiryNotified(expired.last_id).command(key))

    async def _post(
        self, account: int, text_in: Callable[[Catalog], str], label: str, members: Members | None = None
    ) -> None:
        services = self._services
        sender, catalog = await sender_account(services), await load_catalog_for(services.replica.state, account)
        try:
            await post_once(services, {sender.id, account}, encode_notice(sender, text_in(catalog), members), label)
        except Problem as problem:
            if problem.retryable or problem.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
                raise
            # It would be refused again, and hold up everybody else's notices.
            log.warning("A notice about a task was refused: %s", problem.code, extra={"account": account})
