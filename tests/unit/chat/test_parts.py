"""A part must say what each event does to it, and the state knows its parts only from one list."""

from __future__ import annotations

import gc
import weakref

import pytest

from raftchat.chat.events import OF_EVERY_PART, AccountDeleted, Exported, MessageDeleted, RoomExported
from raftchat.chat.part import Part, on
from raftchat.chat.state import ChatState


def others(event: type) -> tuple[type, ...]:
    return tuple(each for each in OF_EVERY_PART if each is not event)


@pytest.mark.parametrize("event", OF_EVERY_PART)
def test_a_part_that_says_nothing_about_an_event_does_not_load(event: type) -> None:
    with pytest.raises(TypeError, match=f"Forgetful must either handle {event.__name__} or"):
        type("Forgetful", (Part,), {"unaffected_by": others(event)})


def test_a_part_cannot_both_handle_an_event_and_be_unaffected() -> None:
    with pytest.raises(TypeError, match="AccountDeleted"):
        type("Torn", (Part,), {"unaffected_by": OF_EVERY_PART, "forget": on(AccountDeleted)(lambda *_: None)})


def test_one_line_of_an_export_counts_as_a_share_of_it() -> None:
    type("Titles", (Part,), {"unaffected_by": others(Exported), "export": on(RoomExported)(lambda *_: None)})
    with pytest.raises(TypeError, match="subclasses"):
        on(Exported)


def test_a_part_that_keeps_something_about_messages_lists_them() -> None:
    with pytest.raises(TypeError, match="must list its messages"):
        type("Stars", (Part,), {"unaffected_by": others(MessageDeleted), "forget": on(MessageDeleted)(lambda *_: None)})


def test_a_state_is_freed_without_the_garbage_collector() -> None:
    gc.disable()
    try:
        reference = weakref.ref(ChatState())
        assert reference() is None
    finally:
        gc.enable()
