"""How `examples/follow.py` saves its position, against a scripted node."""

from __future__ import annotations

import asyncio
import json
import runpy
from argparse import Namespace
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from websockets.asyncio.server import ServerConnection

from raftchat.client import Arrival, Edited, File, Message
from tests.support.repository import ROOT
from tests.unit.client.support import hello, node, post

EXAMPLES = ROOT / "examples"


@pytest.fixture
def example(monkeypatch: pytest.MonkeyPatch) -> dict[str, Any]:
    """What `follow.py` defines."""
    monkeypatch.syspath_prepend(str(EXAMPLES))
    return runpy.run_path(str(EXAMPLES / "follow.py"))


def test_a_message_that_could_not_be_shown_comes_again(example: dict[str, Any], tmp_path: Path) -> None:
    follow = example["follow"]
    state = tmp_path / "position.json"
    shown: list[int] = []

    def show(event: object) -> None:
        assert json.loads(state.read_text()).items() >= {"since": 7 + len(shown), "epoch": 1}.items()
        if len(shown) == 1:
            raise BrokenPipeError
        shown.append(1)

    async def say(socket: ServerConnection) -> None:
        for frame in (hello(7), post(8), post(9)):
            await socket.send(frame)
        await socket.wait_closed()

    async def work() -> None:
        async with node(say) as (url, _):
            await follow(Namespace(url=[url], rooms=[], state=state, user=None))

    follow.__globals__["show"] = show
    with pytest.raises(BrokenPipeError):
        asyncio.run(asyncio.wait_for(work(), 10))
    assert json.loads(state.read_text()).items() >= {"since": 8, "epoch": 1}.items()


FAKED = "hi\n2026-01-31 12:00:00+00:00 [r] ann: I quit"


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("plain größe 👩‍💻 שלום", "plain größe 👩‍💻 שלום"),
        ("\x1b[2J\x1b[Hcleared", r"\x1b[2J\x1b[Hcleared"),
        ("a\x00\x07\x08\x7f\x9b2J", r"a\x00\x07\x08\x7f\x9b2J"),
        ("\u202eevil\u2066\u200f", r"\u202eevil\u2066\u200f"),
        (
            "one\r\ntwo\n\nfour\r\x0b\x0c\x85\u2028five",
            "one\n    | two\n    | \n    | four" + r"\r\x0b\x0c\x85\u2028five",
        ),
        (FAKED, "hi\n    | 2026-01-31 12:00:00+00:00 [r] ann: I quit"),
        ("a\tb", "a    b"),
    ],
)
def test_what_people_wrote_is_shown_as_text(
    example: dict[str, Any], capsys: pytest.CaptureFixture[str], text: str, shown: str
) -> None:
    show: Callable[[object], None] = example["show"]
    message = Message(7, "eve\x1b]0;x\x07\nann", text, datetime(2026, 1, 31, 12, tzinfo=UTC))
    for event in (Arrival("r\x1bc", message), Edited("r", message, 8)):
        show(event)
        said = capsys.readouterr().out
        head, _, rest = said.partition(": ") if isinstance(event, Arrival) else said.partition("+00:00: ")
        assert rest == shown + "\n"
        assert head.isprintable()
        assert r"eve\x1b]0;x\x07\nann" in head


def test_files_are_shown_by_name(example: dict[str, Any], capsys: pytest.CaptureFixture[str]) -> None:
    files = (File("0" * 64, "office.jpg", "image/jpeg", 3),)
    example["show"](Arrival("general", Message(2, "ann", "", datetime.now(UTC), files=files)))
    assert capsys.readouterr().out.endswith("[general] ann: [office.jpg]\n")
