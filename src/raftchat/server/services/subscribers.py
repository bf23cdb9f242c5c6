"""Lets a feature's module follow what is applied, as `@api.Route` lets it serve a path: without a line elsewhere.

    _STARRED = AccountFrame("stars", "Starred", "the account starred a room.")

    @subscriber
    def _tell_sockets(services: Services, applied: Slice) -> None:
        for event in applied.events(RoomStarred):
            services.account_sockets.send(_STARRED, event.account, {"RoomName": event.key.decode()}, room=event.key)

That is all in any module of `server/routes/`. A service with state calls `Replica.subscribe` in its constructor.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from raftchat.server.services.applying.applied import Slice
from raftchat.server.services.services import Services

_Declared = Callable[[Services, Slice], None]
_DECLARED: list[_Declared] = []


def subscriber(function: _Declared) -> _Declared:
    """Every worker calls `function` with each applied slice that has a command or an event, at `Stage.FEATURES`."""
    _DECLARED.append(function)
    return function


def subscribe_declared(services: Services) -> None:
    """Call once the modules of the routes are imported."""
    for function in _DECLARED:
        services.replica.subscribe(partial(function, services))
