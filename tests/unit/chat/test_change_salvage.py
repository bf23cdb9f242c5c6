"""Finding a message's last change in the log, after the table has lost its rows."""

from types import SimpleNamespace

import pytest

from raftchat.chat.commands import KIND_POST, Command, edit_message
from raftchat.chat.messages.change_rows import Change
from raftchat.chat.messages.change_salvage import lost_changes
from raftchat.chat.state import ChatState
from raftchat.config import Config


@pytest.mark.parametrize(("amends", "last"), [(1, 2), (2, 3)], ids=["of the post", "of the edit"])
def test_salvage_ignores_a_late_preview_that_was_made_for_the_text_before_an_edit(amends: int, last: int) -> None:
    log = {
        1: Command(KIND_POST, b"a", b'"User":"u","Message":"old"'),
        2: edit_message(b"a", 1, 9, "u", "new", Config()),
        3: edit_message(b"a", 1, 9, "u", "its text", Config(), amends=amends),
    }
    source = SimpleNamespace(
        entries=lambda: [(index, each.kind, each.key) for index, each in log.items()],
        value_of=lambda index: log[index].value,
        has_text=lambda index: True,
        is_lost=lambda key: True,
        has_gaps=False,
    )
    found = lost_changes(source, ChatState().changes, {b"a": (1, 0)}, {}, lambda key, index: True)
    assert list(found) == [(1, Change(b"a", last, False), False)]
