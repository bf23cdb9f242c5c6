"""A feed declares a flag of `/ws`, its frames, and who gets them. Any module of this package is found by itself.

    class StarredFrame(Frame):
        meaning = "somebody starred the room."
        room_name: str
        starred: bool

    class Stars(RoomFeed):
        flag, frames = "stars", (StarredFrame,)
        events = (RoomStarred,)

        def applied(self, applied: Slice) -> None:
            for event in applied.events(RoomStarred):
                self.send(event.key, StarredFrame(event.key.decode(), event.on))

`make reference` then writes its row of the reference and its type in `web/protocol.d.ts`. The page listens with
`chat.onFrame("stars", "Starred", listener)`. Add its flag and one use to `tests/unit/server/test_recorded_day.py`.

| base class | who gets a frame |
|---|---|
| `RoomFeed` | the sockets that watch a room and may read it |
| `ShownRoomFeed` | the same, but a socket with `focus` only while it shows the room |
| `RoomValueFeed` | as `RoomFeed`, for one value of a room. A resumed socket gets those that changed meanwhile |
| `AccountFeed` | the sockets of one account |
| `AccountEventFeed` | the same, for events that name their account |
| `DirectoryFeed` | all sockets, but external people only what is about those in their rooms |
| `Feed` | whoever the feed chooses, such as all sockets |

If a feed raises, the sockets that may have missed a frame are closed, and their clients connect again. That means all
sockets with its flag, unless the work for one socket, account or room stands inside `serving`. The base classes do that
wherever they call the feed for one of these.
"""

from __future__ import annotations

import asyncio
import pkgutil
from collections.abc import Coroutine, Iterable, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from importlib import import_module
from typing import Any, ClassVar, Protocol

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.externals import ExternalChanged
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http import api
from raftchat.server.core.services.applying.applied import Slice, Stage
from raftchat.server.core.services.fanout.hub import Rooms, Sink
from raftchat.server.core.services.faults import Faults
from raftchat.server.core.services.feature import FEATURES, Feature
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.visibility import Login, is_external

_NAMES = {"room", "since", "epoch", "login", "compact", "heartbeat"}
"""The parameters of `/ws` and the fields of frames that are taken."""
_SHARED_NAMES = {"RoomName", "Index", "AsOf", "Settings", "conversation", "settings", "presence", "tasks"}
"""No client tells a frame by the first three. The others have two uses each."""


class Socket(Sink, Protocol):
    async def drained(self) -> None: ...
    async def is_reading(self, timeout_s: float) -> bool: ...
    def end(self, code: int, reason: str) -> None: ...


@dataclass(eq=False, slots=True)
class Subscription:
    """One socket, as its feeds see it."""

    socket: Socket
    login: Login
    rooms: Rooms
    since: int
    """The index after which it gets everything."""
    is_compact: bool
    history: asyncio.Task[None] | None
    """Sends the messages after `since`."""
    faults: Faults
    _tasks: list[asyncio.Task[None]] = field(default_factory=list)

    @property
    def may_list_people(self) -> bool:
        """A guest may not, nor a token that is limited to rooms."""
        return self.login.session is not None and self.login.session.rooms is None

    def watches(self, key: bytes) -> bool:
        return self.rooms is None or key in self.rooms

    def send(self, frame: Frame) -> None:
        self.socket.write(frame.encoded())

    async def history_sent(self) -> None:
        """A frame with an index that clients resume from must wait for this."""
        if self.history is not None:
            await asyncio.wait([self.history])

    def start(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Run `work` until the socket closes. If it raises, the socket is closed."""
        self._tasks = [*(task for task in self._tasks if not task.done()), asyncio.create_task(work)]
        self.faults.watch(self._tasks[-1], "sending a socket its frames", self.socket.fail)
        return self._tasks[-1]

    def close(self) -> None:
        for task in self._tasks:
            task.cancel()


def declare(frames: Sequence[type[Frame]], *flags: str) -> None:
    """Add frames of the node to the API. Raises ValueError if a field or a flag is taken.

    Clients tell frames apart by the fields that they have, so a second use would mislead them.
    """
    for names in (flags, *(frame.__struct_encode_fields__ for frame in frames)):
        if taken := _NAMES.intersection(names) - _SHARED_NAMES:
            raise ValueError(f"/ws already has {taken.pop()}")
        _NAMES.update(names)
    for frame in frames:
        api.ref(frame)


def _fail(subscriptions: Iterable[Subscription]) -> None:
    for each in list(subscriptions):
        each.socket.fail()


class Feed(Feature, abstract=True):
    """Sends frames to the WebSockets that set its `flag`. Work that has to wait belongs in `Subscription.start`."""

    flag: ClassVar[str]
    needs_flag: ClassVar[bool] = True
    """Whether only sockets with its flag get the frames. If all do, the frames must be rare, and none at the start."""
    frames: ClassVar[tuple[type[Frame], ...]]
    takes: ClassVar[tuple[type[Frame], ...]] = ()
    """The frames that clients with the flag may send."""
    note: ClassVar[str] = ""
    """More about the flag, for the reference."""
    stage: ClassVar[Stage] = Stage.FEATURES
    """When `applied` is called."""
    events: ClassVar[tuple[type[Any], ...]] = ()
    """The event classes that the feed follows. Unless this is empty, `applied` gets only slices with such an event."""

    def __init_subclass__(cls, *, abstract: bool = False) -> None:
        if not abstract:
            declare(cls.frames, cls.flag)
        if "events" not in (own := vars(cls)):
            if "applied" in own:
                cls.events = ()  # An overriding `applied` may need more events than the base class lists.
            elif "event" in own:
                cls.events = (own["event"],)
        super().__init_subclass__(abstract=abstract)

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._subscriptions: dict[Subscription, None] = {}
        self._attached: dict[Subscription, None] = {}
        """All sockets with the flag. A subclass may keep fewer in `_subscriptions`."""
        if type(self).applied is not Feed.applied:
            services.replica.subscribe(self._pass_on, self.stage, only=self.events)

    @property
    def doing(self) -> str:
        """This feed's work, as the report of an internal error names it."""
        return f"sending the frames of {self.flag}=true"

    def attach(self, subscription: Subscription) -> None:
        self._attached[subscription] = None
        self.opened(subscription)

    def detach(self, subscription: Subscription) -> None:
        del self._attached[subscription]
        self.closed(subscription)

    def serving(self, concerned: Iterable[Subscription]) -> AbstractContextManager[None]:
        """A context in which an error closes only these sockets. They are listed only then, so pass a lazy iterable."""
        return self._services.faults.contained(self.doing, lambda: _fail(concerned))

    def serving_room(self, key: bytes) -> AbstractContextManager[None]:
        """A context in which an error closes only the sockets that watch the room and may see it."""
        sees = self._services.visibility.would_see
        return self.serving(each for each in self._attached if each.watches(key) and sees(each.login.session, key))

    def recover(self) -> None:
        _fail(self._attached)

    def _pass_on(self, applied: Slice) -> None:
        with self._services.faults.contained(self.doing, self.recover):
            self.applied(applied)

    def applied(self, applied: Slice) -> None:
        """Called with each slice that has a command or an event, before its messages go to the sockets."""

    def opened(self, subscription: Subscription) -> None:
        self._subscriptions[subscription] = None

    def logged_in(self, subscription: Subscription, session: Session) -> None:
        """Called after `opened` if the socket has a login, and after each later `Token` frame."""

    def received(self, subscription: Subscription, frame: Any) -> None:
        """Called with each frame of a class in `takes`."""

    def closed(self, subscription: Subscription) -> None:
        self._subscriptions.pop(subscription, None)

    def _broadcast(self, frame: Frame) -> None:
        data = frame.encoded()
        for each in list(self._subscriptions):
            each.socket.write(data)


class DirectoryFeed(Feed, abstract=True):
    """A feed that names people. An external person's socket gets its own view instead of the shared frames."""

    stage = Stage.LOGINS
    events = (ExternalChanged,)

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._views: dict[Subscription, Any] = {}
        """The sockets of external people, with the last result of `tell_external`."""
        self._shared: dict[Subscription, None] = {}
        """The sockets for which `share` was called."""

    def share(self, subscription: Subscription) -> None:
        """Start the frames that name everybody. It is called again after each login."""
        raise NotImplementedError

    def stop_sharing(self, subscription: Subscription) -> None:
        self._subscriptions.pop(subscription, None)

    def tell_external(self, subscription: Subscription, people: frozenset[int], told: Any) -> Any:
        """Send what has changed among `people`. `told`: its last result, at first None. Called once a second."""
        raise NotImplementedError

    def opened(self, subscription: Subscription) -> None:
        if subscription.login.session is None:
            self._follow_role(subscription)

    def logged_in(self, subscription: Subscription, session: Session) -> None:
        self._follow_role(subscription)

    def closed(self, subscription: Subscription) -> None:
        self.stop_sharing(subscription)
        self._views.pop(subscription, None)
        self._shared.pop(subscription, None)

    def applied(self, applied: Slice) -> None:
        if applied.events(ExternalChanged):
            for each in [*self._shared, *self._views]:
                if is_external(each.login.session) != (each in self._views):
                    with self.serving([each]):
                        self._follow_role(each)

    def tick(self) -> None:
        for each in list(self._views):
            with self.serving([each]):
                self._tell(each)

    def _follow_role(self, subscription: Subscription) -> None:
        if is_external(subscription.login.session):
            self.stop_sharing(subscription)
            self._shared.pop(subscription, None)
            self._views[subscription] = None
            self._tell(subscription)
        else:
            self._views.pop(subscription, None)
            self._shared[subscription] = None
            self.share(subscription)

    def _tell(self, subscription: Subscription) -> None:
        if (people := self._services.visibility.people(subscription.login.session)) is not None:
            self._views[subscription] = self.tell_external(subscription, people, self._views[subscription])


class RoomFeed(Feed, abstract=True):
    def send(self, key: bytes, frame: Frame, only: Sequence[Subscription] | None = None) -> None:
        """Send to the sockets that watch the room and may see it now."""
        data, sees = frame.encoded(), self._services.visibility.sees
        for each in list(self._subscriptions) if only is None else only:
            if each.watches(key) and sees(each.login.session, key):
                each.socket.write(data)


class ShownRoomFeed(RoomFeed, abstract=True):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._focused: dict[Sink, Subscription] = {}

    def opened(self, subscription: Subscription) -> None:
        if subscription.socket in self._services.focuses.of:
            self._focused[subscription.socket] = subscription
        else:
            super().opened(subscription)

    def closed(self, subscription: Subscription) -> None:
        super().closed(subscription)
        self._focused.pop(subscription.socket, None)

    def _showing(self, key: bytes) -> list[Subscription]:
        """For `send`: the sockets with `focus` that show the room, and all without."""
        showing = self._services.focuses.showing.get(key, ())
        return [*self._subscriptions, *filter(None, map(self._focused.get, showing))]


class RoomValueFeed(RoomFeed, abstract=True):
    event: ClassVar[type[Any]]
    """The journal's event for a change. Its `key` is the room's."""

    def frame_of(self, key: bytes) -> Frame:
        """The room's present value."""
        raise NotImplementedError

    def changed_after(self, index: int) -> Iterable[bytes]:
        raise NotImplementedError

    def applied(self, applied: Slice) -> None:
        for key in dict.fromkeys(event.key for event in applied.events(self.event)):
            with self.serving_room(key):
                self.send(key, self.frame_of(key))

    def opened(self, subscription: Subscription) -> None:
        super().opened(subscription)
        if subscription.since < self._services.replica.applied_index:
            subscription.start(self._send_missed(subscription, list(self.changed_after(subscription.since))))

    async def _send_missed(self, subscription: Subscription, keys: list[bytes]) -> None:
        for key in keys:
            await subscription.socket.drained()
            # Read after the wait, or an old value could follow a newer one.
            if subscription.watches(key) and self._services.visibility.sees(subscription.login.session, key):
                self.send(key, self.frame_of(key), [subscription])


class AccountFeed(Feed, abstract=True):
    note = "It needs a login, and nothing is repeated after `since`."

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._account_of: dict[Subscription, int] = {}
        self._by_account: dict[int, dict[Subscription, Session]] = {}

    def opened(self, subscription: Subscription) -> None:
        """A guest gets nothing."""

    def logged_in(self, subscription: Subscription, session: Session) -> None:
        self.closed(subscription)
        self._account_of[subscription] = session.account.id
        self._by_account.setdefault(session.account.id, {})[subscription] = session

    def closed(self, subscription: Subscription) -> None:
        if (account := self._account_of.pop(subscription, None)) is not None:
            del self._by_account[account][subscription]
            if not self._by_account[account]:
                del self._by_account[account]

    def serving_account(self, account: int) -> AbstractContextManager[None]:
        """A context in which an error closes only this account's sockets."""
        return self.serving(self._by_account.get(account, ()))

    def send(self, account: int, frame: Frame, *, room: bytes | None) -> None:
        """`room`: the key of the room that the frame is about. Only sockets that watch it and may see it get the frame.

        None: it is about no single room. Then tokens that are limited to rooms do not get it.
        """
        sees = self._services.visibility.sees
        for each, session in list(self._by_account.get(account, {}).items()):
            if session.rooms is None if room is None else each.watches(room) and sees(session, room):
                each.send(frame)


class AccountEventFeed(AccountFeed, abstract=True):
    events: ClassVar[tuple[type[Any], ...]]
    """The journal's events that cause frames. Each has an `account`."""

    def tell(self, account: int, events: list[Any]) -> None:
        """Send the frames for an account's events of one slice. It is called only if the account has a socket here."""
        raise NotImplementedError

    def applied(self, applied: Slice) -> None:
        by_account: dict[int, list[Any]] = {}
        for kind in self.events if self._by_account else ():
            for event in applied.events(kind):
                if event.account in self._by_account:
                    by_account.setdefault(event.account, []).append(event)
        for account, events in by_account.items():
            with self.serving_account(account):
                self.tell(account, events)


def declared_feeds() -> list[type[Feed]]:
    """All feeds, in the order in which they are told of a socket or a slice."""
    package = import_module(__name__.rpartition(".")[0])
    for module in pkgutil.iter_modules(package.__path__, f"{package.__name__}."):
        import_module(module.name)
    feeds = [feature for feature in FEATURES if issubclass(feature, Feed)]
    return sorted(feeds, key=lambda feed: feed.__name__)
