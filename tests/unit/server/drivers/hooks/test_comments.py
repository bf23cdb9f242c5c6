"""What a card quotes of a comment on a forge."""

from __future__ import annotations

import pytest

from raftchat.server.drivers.hooks.formats.comments import words_of


@pytest.mark.parametrize(
    ("source", "words"),
    [
        ("<!-- marker -->\r\n<!-- state:\n" + "0" * 50_000 + " -->\n\nTwo have failed.", "Two have failed."),
        ("\n" * 5000 + "Late.", "Late."),
        ("Seen.\n<!-- never closed\nsecret", "Seen. …"),
        ('[//]: # (marker)\n[bot]: #c3RhdGU=\nReady.\n\n[1]: https://a.example "A"', "Ready."),
        ("The log says\n[error]: full", "The log says [error]: full"),
        ("Write `<!-- a -->` or\n```html\n<b>&amp;\n```", "Write <!-- a --> or <b>&amp;"),
        ("## Report\n**Two** [checks](https://a.example) failed :tada:", "Report Two checks failed 🎉"),
        ("<details><summary>2 <b>fail</b>ed</summary>\n\nA log\n</details>\nSorry.", "2 failed … Sorry."),
        ("> Shall we merge?\n> Today?\n\nNo.", "(quote) No."),
        ("> [!WARNING]\n> <!-- marker -->\n> Too large.", "[!WARNING] Too large."),
        ('![Plot](https://a.example/p.png) <img width="9" src="https://a.example">', "(image: Plot) (image)"),
        ("A List<String> &lt; 5<br>?a=1&copy=2", "A List<String> < 5 ?a=1&copy=2"),
        ("Seen.<!--" + "0" * 200_000 + "-->Not read.", "Seen. ……"),
    ],
    ids=lambda value: value[:20],
)
def test_comment_is_quoted_as_its_readers_see_it(source: str, words: str) -> None:
    assert words_of(source) == words


def test_comment_that_is_long_only_by_its_links_says_that_it_goes_on() -> None:
    assert words_of(f"[a](https://a.example/{'x' * 1980}) " * 2 + "FAILED").endswith("…")
