"""Which sockets are told who is in a call. The work must not grow with the team's size times its calls."""

from __future__ import annotations

import pytest

from tests.support.server.calls import Tab, office, quick_looks
from tests.unit.server.social_team import team

__all__ = ["office", "quick_looks", "team"]


def focused(office, name="bob"):
    return Tab(office, getattr(office.team, name), "&focus=true")


def set_joined(office, is_joined):
    assert office.team.ask("PUT", "/me/rooms/hall", office.team.bob, {"Joined": is_joined}).is_success


@pytest.fixture
def zoe(office):
    """She calls in a public room that bob has left."""
    assert office.team.ask("POST", "/rooms/hall", office.team.zoe, {"Message": "hello"}).is_success
    set_joined(office, False)
    return office.tab("zoe").join("hall")


def test_a_socket_with_focus_gets_no_list_of_a_room_that_it_does_not_read(office, zoe):
    bob, unfocused = focused(office), office.tab("bob")
    office.tab("yan").join("hall")
    assert (bob.lists(), unfocused.lists()) == ([], [["zoe"], ["zoe", "yan"]])


def test_showing_the_room_brings_its_list_and_the_changes_until_the_call_ends(office, zoe):
    bob = focused(office)
    bob.send("Show", Rooms=["hall"])
    assert bob.lists() == [["zoe"]]
    bob.send("Show", Rooms=[])
    zoe.leave()
    zoe.join("hall")
    assert bob.lists() == [[]]


def test_joining_the_room_brings_its_list_once(office, zoe):
    bob = focused(office)
    set_joined(office, True)
    assert office.team.ask("PUT", "/me/rooms/hall", office.team.bob, {"Starred": True}).is_success
    assert bob.lists() == [["zoe"]]


def test_a_participant_gets_the_list_on_a_new_socket_after_leaving_the_room(office, zoe):
    office.tab("bob").join("hall")
    office.noted(2)
    set_joined(office, False)
    assert focused(office).lists() == [["zoe", "bob"]]


def test_only_the_new_member_of_a_room_is_sent_its_list_each_time(office):
    zoe, bob = office.tab("zoe").join(), focused(office)
    office.team.let_in("bob")
    office.team.take_out("bob")
    office.team.let_in("bob")
    assert (zoe.lists(), bob.lists()) == ([["zoe"]], [["zoe"], ["zoe"]])
