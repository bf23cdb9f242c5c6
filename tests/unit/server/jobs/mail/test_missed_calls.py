"""Who is mailed the line of a built-in call."""

from __future__ import annotations

import pytest

from raftchat.server.core.calls.rosters import Rosters
from tests.support.server.calls import calling
from tests.support.server.mail import BOB, MINUTE_S, mailed

__all__ = ["mailed"]

DELAY_S = 15 * MINUTE_S + 1


@pytest.fixture
def office(mailed, monkeypatch):
    monkeypatch.setattr(Rosters, "tick", lambda self: None)  # So a call outlasts the delay without heartbeats.
    mailed.confirm("bob", BOB)
    with calling(mailed) as office:
        yield office


@pytest.mark.slow
@pytest.mark.parametrize(
    ("of_yan", "of_bob", "has_ended", "line_for_bob"),
    [
        ("DeclineCall", None, True, "Missed call"),
        ("JoinCall", None, True, "Started a call"),
        ("JoinCall", None, False, "Started a call"),
        ("JoinCall", "DeclineCall", True, None),
        ("JoinCall", "DeclineCall", False, None),
        ("DeclineCall", "DeclineCall", True, None),
    ],
)
def test_only_who_neither_joined_nor_declined_is_mailed(mailed, office, of_yan, of_bob, has_ended, line_for_bob):
    room = mailed.ask("POST", "/direct", mailed.zoe, {"Users": ["yan", "bob"]}).json()["Name"]
    joined = [office.tab("zoe").join(room)]
    for name, answer in (("yan", of_yan), ("bob", of_bob)):
        if answer == "JoinCall":
            joined.append(office.tab(name).join(room))
        elif answer:
            office.tab(name).send(answer, RoomName=room)
    office.noted(len(joined))
    if has_ended:
        for tab in joined:
            tab.leave()
        office.last_line(room)
    mailed.wait(DELAY_S)
    if line_for_bob:
        assert f"> 📞 {line_for_bob}" in mailed.server.take(BOB).text.splitlines()
    mailed.settle()
    assert not mailed.server.mails
