"""Tells the sockets that ask for it the team's name and whether it is closed."""

from __future__ import annotations

import orjson

from raftchat.chat.team.team import TeamChanged
from raftchat.server.services.applying.applied import Slice, Stage
from raftchat.server.services.applying.replica import Replica
from raftchat.server.services.fanout.hub import Sink, text_frame


class TeamFrames:
    def __init__(self, replica: Replica) -> None:
        self._replica = replica
        self._sockets: set[Sink] = set()
        # A guest learns that the team is closed before that closes the guest's socket.
        replica.subscribe(self._send_changed, Stage.FIRST)

    def watch(self, socket: Sink) -> None:
        """Send the frame now and after each change."""
        team = self._replica.state.team
        self._sockets.add(socket)
        socket.write(_frame(team.name, closed=team.closed))

    def unwatch(self, socket: Sink) -> None:
        self._sockets.discard(socket)

    def _send_changed(self, applied: Slice) -> None:
        for team in applied.events(TeamChanged):
            frame = _frame(team.name, closed=team.closed)
            for socket in list(self._sockets):
                socket.write(frame)


def _frame(name: str, *, closed: bool) -> bytes:
    return text_frame(orjson.dumps({"Team": {"Name": name, **({"Closed": True} if closed else {})}}))
