"""The `Show` frames, by which a client with `focus=true` says which rooms and people are on its screen."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Annotated

from msgspec import Meta, field

from raftchat.config import Config
from raftchat.server.core.feeds.feed import Feed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.feeds.me import MeFeed
from raftchat.server.core.feeds.presence import PresenceFeed
from raftchat.server.core.http.shape import Shape
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.visibility import is_external

ROOMS_MAX, PEOPLE_MAX = 200, 1_000


class Screen(Shape):
    rooms: Annotated[list[str], Meta(max_length=ROOMS_MAX)] = field(default_factory=list)
    people: Annotated[list[str], Meta(max_length=PEOPLE_MAX)] = field(default_factory=list)


class ShowRequest(Frame):
    meaning = (
        f"replaces what the client shows: at most {ROOMS_MAX} rooms and {PEOPLE_MAX:,} people. The socket gets these"
        " rooms too, `Typing` only of them, and `Present` only of these people, at once for those who are new."
        " Send it again after a login."
    )
    show: Screen


class Missed(Shape):
    rooms: list[str]
    as_of: int


class MissedFrame(Frame):
    meaning = (
        "after a `Show`, the rooms that the socket did not get until then. It gets them after `AsOf`, so read a page"
        " again that is older. With `me`, their records follow."
    )
    missed: Missed


def shown_keys(names: Iterable[str], config: Config) -> frozenset[bytes]:
    """The keys of the rooms that a client shows, without names that are too long for a room."""
    return frozenset(key for name in names if len(key := name.encode()) <= config.name_size_max_bytes)


class FocusFeed(Feed):
    flag, frames, takes = "focus", (MissedFrame,), (ShowRequest,)
    note = (
        "Without `room`, an account then gets only these of the public rooms: those that it has joined or starred,"
        " those of `Show`, the first message of a new room, and a room from the moment that a message in it names the"
        " account or replies in a thread that it follows. The last lasts only as long as the socket, so the next one"
        " needs `show` for such a room."
    )

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.on_missed: list[Callable[[Subscription, bytes], None]] = []
        """Called with each room that a socket begins to get because it shows it."""

    def received(self, subscription: Subscription, frame: ShowRequest) -> None:
        services = self._services
        rooms = shown_keys(frame.show.rooms, services.config)
        named = services.replica.state.accounts.named
        people = frozenset(account.name if (account := named(name)) else name for name in frame.show.people)
        subscription.socket.write(b"")  # It sends the reactions that were held because their room was not shown.
        PresenceFeed.of(services).show(subscription, people)
        missed = services.focuses.show(subscription.socket, rooms)
        # An external person gets all their rooms, and the answer would tell which other names are private.
        if missed := [] if is_external(subscription.login.session) else missed:
            subscription.send(MissedFrame(Missed([key.decode() for key in missed], services.replica.applied_index)))
        for key in missed:
            MeFeed.of(services).send_record(subscription, key)
            for listener in self.on_missed:
                listener(subscription, key)
