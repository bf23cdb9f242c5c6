"""Log output: text and JSON formats, and no data from a peer can forge a log line."""

from __future__ import annotations

import io
import json
import logging
from collections.abc import Iterator

import pytest

from raftchat.console import logs


class Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


@pytest.fixture(autouse=True)
def root() -> Iterator[None]:
    """The root logger as it was, afterwards."""
    root = logging.getLogger()
    handlers, level = list(root.handlers), root.level
    yield
    root.handlers[:], root.level = handlers, level


def written(stream: io.StringIO, log_format: str, level: str = "info") -> str:
    logs.setup("worker 1", log_format=log_format, level=level, stream=stream)
    log = logging.getLogger("raftchat.some.module")
    log.debug("Hidden")
    log.warning("A peer said %s", "no", extra={"peer": 2, "text": "evil\n12:00:00 ERROR fake"})
    try:
        raise ValueError("broken")
    except ValueError:
        log.exception("Failed")
    return stream.getvalue()


def test_the_format_suits_the_stream_unless_told() -> None:
    assert logs.choose_format(None, Terminal()) == "text"
    assert logs.choose_format(None, io.StringIO()) == "json"
    assert logs.choose_format("json", Terminal()) == "json"


def test_json_lines_are_one_object_each() -> None:
    first, second = map(json.loads, written(io.StringIO(), "json").splitlines())
    assert first["Time"].endswith("Z")
    assert (first["Level"], first["Process"], first["Message"]) == ("WARNING", "worker 1", "A peer said no")
    assert (first["peer"], first["text"]) == (2, "evil\n12:00:00 ERROR fake")
    assert "ValueError: broken" in second["Exception"]


def test_json_lines_carry_the_node_once_it_is_known(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(logs, "_node_id", 0)
    assert "Node" not in json.loads(written(io.StringIO(), "json").splitlines()[0])
    logs.set_node_id(3)
    assert [json.loads(line)["Node"] for line in written(io.StringIO(), "json").splitlines()] == [3, 3]


def test_text_has_the_details_behind_and_quotes_what_is_not_one_word() -> None:
    lines = written(io.StringIO(), "text").splitlines()
    assert lines[0].endswith(r"A peer said no peer=2 text='evil\n12:00:00 ERROR fake'")
    assert "\x1b" not in lines[0]
    assert lines[-1] == "  ValueError: broken"


def test_a_line_takes_the_place_of_a_bar(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("NO_COLOR", raising=False)
    assert written(Terminal(), "text").startswith("\x1b[K")


def test_colours_are_for_terminals_that_want_them(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("NO_COLOR", raising=False)
    assert "\x1b[33m" in written(Terminal(), "text")
    monkeypatch.setenv("NO_COLOR", "1")
    assert "\x1b" not in written(Terminal(), "text")


HOSTILE = "\x1b[2J\u009b2J\u202etxt\u2028\n12:00:00.000 ERROR   node       fake"


@pytest.mark.parametrize("log_format", ["text", "json"])
def test_what_others_wrote_is_never_obeyed_by_a_terminal(log_format: str) -> None:
    """In the sentence, a detail, or an exception; the latter two may have names of files and rooms in them."""
    stream = io.StringIO()
    logs.setup("node", log_format=log_format, level="info", stream=stream)
    log = logging.getLogger("raftchat.some.module")
    log.error("No room %s", HOSTILE, extra={"room": HOSTILE})
    try:
        raise ValueError(HOSTILE)
    except ValueError:
        log.exception("Failed")
    said = stream.getvalue()
    assert not set(said) & {"\x1b", "\u009b", "\u202e", "\u2028"}
    assert not [line for line in said.splitlines() if line.startswith("12:00:00.000")]
    if log_format == "json":
        first = json.loads(said.splitlines()[0])
        assert (first["Message"], first["room"]) == (f"No room {HOSTILE}", HOSTILE)
