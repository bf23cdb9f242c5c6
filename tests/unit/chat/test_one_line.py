"""A message as one line without its marks, for pushes. `test_mentions.py` compares it with the page's excerpts."""

from __future__ import annotations

import pytest

from raftchat.chat.conversation.markdown import one_line


@pytest.mark.parametrize(
    ("message", "line"),
    [
        ("1. März\n1. April\n07) Mai", "1. März 1. April 07) Mai"),
        (">= 2**10 and it`s ok", ">= 2**10 and it`s ok"),
        ("`` echo `date` ** 2 `` \\*a\\* \\@all", "echo `date` ** 2 *a* @all"),
        ("```ls -l```\n```sh\n# **a**\n```", "ls -l # **a**"),
        ("# At ~~10~~ _11_\n> [the **plan**](https://a.example/)", "At ~~10~~ 11 the plan"),
        ("- a\n- [x] b\n\nc|d\n-|-\n1|2", "• a ☑ b c, d 1, 2"),
    ],
)
def test_one_line_removes_markdown_syntax_and_keeps_all_other_characters(message: str, line: str) -> None:
    assert one_line(message) == line
