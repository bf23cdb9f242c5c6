"""The numbers of open tasks, of rooms and of one's own lists. A task itself comes with its message."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import chain
from typing import Annotated

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.externals import ExternalChanged
from raftchat.chat.rooms.access import AccessChanged
from raftchat.chat.rooms.settings import SettingsChanged
from raftchat.chat.tasks.rows import Role
from raftchat.chat.tasks.tasks import TaskChanged
from raftchat.server.core.feeds.feed import AccountFeed, RoomValueFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.applying.applied import Slice
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.tasks import COUNT_MAX, count_own


class OpenTasksFrame(Frame):
    meaning = "a task of the room changed (also after `since`), and this many are open."
    room_name: str
    open_tasks: int


class TaskCounts(Shape):
    for_me: Annotated[int, Rule(f"The open tasks of `/me/tasks`, at most {COUNT_MAX}.")]
    waiting: Annotated[int, Rule(f"The open tasks of `/me/tasks?by=me`, at most {COUNT_MAX}.")]


class MyTasksFrame(Frame):
    meaning = "at a login, and whenever one of the account's lists of tasks changes."
    my_tasks: TaskCounts


class OpenTasksFeed(RoomValueFeed):
    flag, frames, event = "tasks", (OpenTasksFrame,), TaskChanged

    def frame_of(self, key: bytes) -> Frame:
        return OpenTasksFrame(key.decode(), self._services.replica.state.tasks.open_in(key))

    def changed_after(self, index: int) -> Iterable[bytes]:
        return self._services.replica.state.tasks.changed_after(index)


class MyTasksFeed(AccountFeed):
    flag, frames = "tasks", (MyTasksFrame,)
    events = (TaskChanged, AccessChanged, SettingsChanged, ExternalChanged)

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._sent: dict[Subscription, TaskCounts] = {}

    def logged_in(self, subscription: Subscription, session: Session) -> None:
        super().logged_in(subscription, session)
        self._send_counts(subscription, session, is_changed=True)

    def closed(self, subscription: Subscription) -> None:
        super().closed(subscription)
        self._sent.pop(subscription, None)

    def applied(self, applied: Slice) -> None:
        changed_in: dict[int, set[bytes]] = {}
        for key, accounts in applied.events(TaskChanged):
            for account in accounts:
                changed_in.setdefault(account, set()).add(key)
        for account in self._by_account.keys() & {*changed_in, *self._with_other_rooms(applied)}:
            with self.serving_account(account):
                for each, session in list(self._by_account.get(account, {}).items()):
                    keys = changed_in.get(account, ())
                    is_changed = any(self._services.visibility.sees(session, key) for key in keys)
                    self._send_counts(each, session, is_changed=is_changed)

    def _with_other_rooms(self, applied: Slice) -> Iterable[int]:
        """The accounts whose lists may have gained or lost a whole room, by its archive, the trash or their rights."""
        state = self._services.replica.state
        changes = [each for each in applied.events(AccessChanged) if each.key in state.tasks.rooms]
        is_or_was_public = any(each.was_public or each.key not in state.access.rooms for each in changes)
        if is_or_was_public or any(key in state.tasks.rooms for (key,) in applied.events(SettingsChanged)):
            return self._by_account
        externals = (each.account for each in applied.events(ExternalChanged))
        return chain(externals, *(each.accounts for each in changes))

    def _send_counts(self, subscription: Subscription, session: Session, *, is_changed: bool) -> None:
        counts = TaskCounts(*(count_own(self._services, session, role) for role in (Role.ASSIGNEE, Role.WAITING)))
        if is_changed or counts != self._sent.get(subscription):
            self._sent[subscription] = counts
            subscription.send(MyTasksFrame(counts))
