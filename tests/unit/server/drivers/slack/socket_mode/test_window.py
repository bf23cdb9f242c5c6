"""When a bot's place may pass an event, and when a socket may send more."""

from __future__ import annotations

from raftchat.chat.bots.bot_places import UNACKNOWLEDGED_MAX, Place, Progress
from raftchat.server.drivers.slack.socket_mode.window import PATIENCE_S, UNRECEIVED_MAX_BYTES, Window


def test_a_frozen_bot_is_sent_a_bounded_amount_and_keeps_its_place() -> None:
    window, number = Window(place := Place(0), 0), 0
    while window.make_room(1e6):
        window.sent(number := number + 1, 1024, 0)
    assert window.sent_bytes == UNRECEIVED_MAX_BYTES
    assert window.progress(7, place) is None
    window.acknowledged(3, 1, was_sent_here=True)
    assert window.progress(7, place) == Progress(7, 3, (1, 2))


def test_an_acknowledgement_from_an_earlier_socket_proves_nothing_about_this_one() -> None:
    window = Window(place := Place(0), 0)
    for number in (1, 2):
        window.sent(number, 10, 0)
    window.acknowledged(2, 0, was_sent_here=False)
    assert window.progress(7, place) is None
    window.received(20)
    assert window.progress(7, place) == Progress(7, 2, (1,))


def test_a_slow_bot_is_waited_for_but_an_event_that_it_passed_over_is_given_up() -> None:
    window = Window(Place(0), 0)
    for number in range(1, UNACKNOWLEDGED_MAX + 3):
        window.sent(number, 10, 0)
    window.received(window.sent_bytes)
    window.acknowledged(1, 100, was_sent_here=True)
    assert not window.make_room(100 + PATIENCE_S - 1)
    window.acknowledged(3, 100, was_sent_here=True)
    assert window.make_room(100)
    assert window.overdue(100)[0] == 4
