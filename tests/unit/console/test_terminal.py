"""Terminal output: control codes in other people's text are escaped for terminals, and programs get the
text unchanged.
"""

from __future__ import annotations

import json

import pytest

from raftchat.console.terminal import all_as_text, as_json, as_text

CODES = ["\x1b", "\x07", "\r", "\n", "\t", "\x7f", "\u009b", "\u0085", "\u061c", "\u200f", "\u2028", "\u202e", "\u2066"]


@pytest.mark.parametrize("code", [*CODES, "\ud800"])
def test_a_code_is_shown_and_read_back_from_json(code: str) -> None:
    text = f"a{code}[2Jb"
    assert as_text(text) == f"a\\u{ord(code):04x}[2Jb"
    document = as_json({"Name": text}, indent=2)
    assert json.loads(document) == {"Name": text}
    assert code not in document.replace("\n", "")


@pytest.mark.parametrize("text", ["größe", "שלום", "مرحبا می‌خواهم", "👩‍💻🏴󠁧󠁢󠁥󠁮󠁧󠁿", "日本語", "a\u00a0b", r"c:\new"])
def test_text_stays_text(text: str) -> None:
    assert as_text(text) == text
    assert text in as_json([text]).replace("\\\\", "\\")


def test_of_an_answer_each_text_is_shown() -> None:
    assert all_as_text({"A": ["\x1b", {"B": "\n", "C": 7}], "D": None}) == {
        "A": ["\\u001b", {"B": "\\u000a", "C": 7}],
        "D": None,
    }
