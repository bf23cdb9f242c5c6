"""Input of `examples/import_jsonl.py` as editors, Windows and spreadsheets save it.

Each file is read correctly, or refused with the reason and the line number.
"""

from __future__ import annotations

import runpy
from pathlib import Path
from typing import Any

import pytest

from tests.support.repository import ROOT

EXAMPLES = ROOT / "examples"
LINES = ['{"RoomName":"größe","User":"Zoë","Message":"a, \\"b\\"\\tc ✓"}', '{"RoomName":"r","User":"u","Message":"2"}']
MEANT = [(1, "größe", "Zoë", 'a, "b"\tc ✓'), (2, "r", "u", "2")]


@pytest.fixture
def example(monkeypatch: pytest.MonkeyPatch) -> dict[str, Any]:
    """What `import_jsonl.py` defines."""
    monkeypatch.syspath_prepend(str(EXAMPLES))
    return runpy.run_path(str(EXAMPLES / "import_jsonl.py"))


def read(example: dict[str, Any], path: Path, data: bytes) -> list[tuple[object, ...]]:
    """Number, room, user and text of each line; or number and what is wrong."""
    path.write_bytes(data)
    found: list[tuple[object, ...]] = []
    for number, text in example["numbered"](path, example["Progress"](1)):
        try:
            line = example["parse"](text)
            found.append((number, line["RoomName"], line.get("User"), line["Message"]))
        except ValueError as error:
            found.append((number, str(error)))
    return found


def spreadsheet(line: str) -> str:
    """A cell with quotes in it."""
    return '"' + line.replace('"', '""') + '"'


@pytest.mark.parametrize(
    "data",
    [
        "\n".join(LINES).encode(),
        "\r\n".join([*LINES, "", "", ""]).encode("utf-8-sig"),
        "\r".join(LINES).encode(),
        "\r\n".join([*LINES, ""]).encode("utf-16"),
        "\r\n".join([*LINES, ""]).encode("utf-16-le"),
        "\n".join([*LINES, ""]).encode("utf-16-be"),
        "\n".join(f" {line}\t " for line in LINES).encode(),
        "\n\ufeff".join(LINES).encode("utf-8-sig"),
        "\n".join(LINES).replace("RoomName", "roomname").replace('"User"', '" USER "').encode(),
        "\n".join(LINES).replace('":"', '" : "').encode(),
        "\r\n".join(map(spreadsheet, LINES)).encode("utf-16"),
        "\r\n".join(spreadsheet(line) + ",," for line in LINES).encode("utf-8-sig"),
    ],
)
def test_however_it_was_saved_it_says_the_same(example: dict[str, Any], tmp_path: Path, data: bytes) -> None:
    assert read(example, tmp_path / "file", data) == MEANT


@pytest.mark.parametrize(
    ("line", "reason"),
    [
        ('{"RoomName":"r","User":"Zoë","Message":"x"}'.encode("cp1252"), "Windows-1252"),
        ("{“RoomName”:“r”}".encode(), "typographic quotes"),
        (b"no JSON", "it is not JSON"),
        (b'"text"', "no object"),
        (b'{"RoomName":"r","User":"u"}', "no object with a text Message"),
        (b'{"RoomName":"r","User":7,"Message":"m"}', "no object with a text User"),
        (b'"{""RoomName"":""r""","""User"":""u""}"', "split into columns"),
    ],
)
def test_what_is_wrong_with_a_line_is_told(example: dict[str, Any], tmp_path: Path, line: bytes, reason: str) -> None:
    good = LINES[1].encode()
    first, (number, said), last = read(example, tmp_path / "file", b"\n".join([good, line, good]))
    assert (number, first[0], last[0]) == (2, 1, 3)
    assert reason in str(said)


@pytest.mark.parametrize("data", [b'[\n{"RoomName":"r"}]', b'[{"RoomName":"r"}]', b'{\n  "RoomName": "r"\n}'])
def test_one_document_is_told_from_lines_at_once(example: dict[str, Any], tmp_path: Path, data: bytes) -> None:
    with pytest.raises(ValueError, match="one object in each line"):
        read(example, tmp_path / "file", data)


def test_a_file_that_was_cut_off_is_told_behind_its_last_line(example: dict[str, Any], tmp_path: Path) -> None:
    with pytest.raises(ValueError, match=r"no UTF-16"):
        read(example, tmp_path / "file", "\n".join(LINES).encode("utf-16")[:-1])


def test_a_line_may_leave_out_who_says_it(example: dict[str, Any], tmp_path: Path) -> None:
    """It is the account's then."""
    assert read(example, tmp_path / "file", b'{"RoomName":"r","Message":"m"}') == [(1, "r", None, "m")]
