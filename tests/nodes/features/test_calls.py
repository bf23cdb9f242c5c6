"""The signalling of built-in calls across three real nodes, which are all killed. `tests/browser` has the media."""

from __future__ import annotations

import json
from contextlib import ExitStack, suppress

import pytest
from websockets.exceptions import ConnectionClosed, InvalidMessage
from websockets.sync.client import connect

from tests.support.nodes.people import account, asked, register, token_of
from tests.support.rest import bearer
from tests.support.waiting import wait_for


class Caller:
    def __init__(self, sockets, token):
        self.sockets, self.token, self.id = sockets, token, ""

    def at(self, node):
        def connected():
            # A killed worker may hold the port a moment longer.
            with suppress(OSError, InvalidMessage, ConnectionClosed):
                url = f"{node.url.replace('http', 'ws')}/ws?built_in_calls=true"
                return connect(url, additional_headers=bearer(self.token))

        self.stream = self.sockets.enter_context(wait_for("a socket", connected))
        return self

    def send(self, name, **members):
        self.stream.send(json.dumps({name: members}))

    def next(self, name):
        while name not in (frame := json.loads(self.stream.recv(30))):
            assert "CallLeft" not in frame
        return frame[name]

    def join(self):
        self.send("JoinCall", RoomName="hall")
        self.admission = self.next("CallJoined")
        self.id = self.admission["ID"]
        return self


def reach(sender, receiver):
    """Signals may be lost, so both repeat themselves."""

    def has_arrived():
        for each in (sender, receiver):
            each.send("InCall", ID=each.id, Peers=[sender.id, receiver.id])
        sender.send("CallSignal", To=receiver.id, Data="offer")
        with suppress(TimeoutError):
            while "CallSignalled" not in (frame := json.loads(receiver.stream.recv(0.2))):
                assert frame.keys().isdisjoint(("CallLeft", "CallDropped"))
            return frame["CallSignalled"]["From"] == sender.id

    wait_for("a signal", has_arrived)


@pytest.mark.sampled(3, group="features in a failover")
def test_a_call_is_joined_at_one_node_without_a_majority_and_keeps_its_line(new_cluster):
    cluster = new_cluster(3, "--workers", "2").start()
    first, second, third = cluster
    register(first, "zoe", Role="admin")
    root = token_of(first, "zoe")
    settings = {"BuiltIn": True, "Servers": ["turn:turn.example.org"], "Secret": "a-secret-of-coturn"}
    asked(first, "PUT", "/team/calls", root, settings).raise_for_status()
    with ExitStack() as sockets:
        zoe, yan, bob = (Caller(sockets, each) for each in (root, account(first, "yan"), account(first, "bob")))
        asked(first, "POST", "/rooms/hall", root, {"Message": "five minutes?"}).raise_for_status()
        for node in cluster:
            asked(node, "GET", "/rooms/hall/call", root).raise_for_status()
            wait_for("the secret is on its disk", lambda node=node: any(node.data_dir.glob("*secret*/*")))
        reach(zoe.at(first).join(), yan.at(second).join())
        wait_for("the line", lambda: len(asked(third, "GET", "/rooms/hall", root).json()) == 2)

        for node in cluster:
            node.kill()
        third.start()
        reach(bob.at(third).join(), zoe.at(third))
        reach(yan.at(third), bob)
        assert bob.admission["IceServers"][0]["Credential"]

        first.start()
        first.wait_ready()
        reach(yan.at(first), zoe)
        reach(bob, yan)
        for each in (zoe, yan, bob):
            each.send("LeaveCall", ID=each.id)

        def ended():
            lines = [each["BuiltInCall"] for each in asked(first, "GET", "/rooms/hall", root).json()[1:]]
            return lines if lines[-1]["State"] != "open" else None

        (line,) = wait_for("the line's last text", ended, 60)
        assert (line["State"], sorted(line["People"])) == ("ended", ["bob", "yan", "zoe"])
