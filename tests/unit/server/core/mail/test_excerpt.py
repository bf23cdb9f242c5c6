"""A message as the text and the HTML of a mail show it."""

import random
import re

import pytest
from lxml import etree

from raftchat.server.core.mail.excerpt import CHARACTERS_MAX, LINES_MAX, excerpt

URL = "https://a.example/list?kind=pear&size=2"


def shown(message: str, *files: str) -> tuple[str, str]:
    """Return the text, and the HTML without its styles, directions and plain lines."""
    text, html = excerpt(message, files, "left")
    return text, re.sub(r' (style|dir|role|cellspacing|valign)="[^"]*"|</?div[^>]*>', "", html)


@pytest.mark.parametrize(
    ("message", "text"),
    [
        ("on ~~Friday~~ **Monday**\nat `9`\n\nbring \\*pears\\*", "on ~~Friday~~ Monday\nat `9`\n\nbring *pears*"),
        ("> cancel?\n> > why\nno", "> cancel?\n> > why\n\nno"),
        ("- [x] pears\n- [ ] plums\n  1. red\n     ripe\nthanks", "☑ pears\n☐ plums\n  1. red\n     ripe\n\nthanks"),
        ("run\n```sh\nif a:\n\tls *b*\n```\nthen", "run\n    if a:\n        ls *b*\n\nthen"),
        ("# Plan\nwho|kg\n-|-\n|1,5\nann||\n\n---\nend", "Plan\nwho | kg\n1,5 | \nann | \n———\nend"),
        (f"sign [this **form**]({URL}), see {URL}.", f"sign this form <{URL}>, see {URL}."),
    ],
)
def test_text_keeps_lines_blocks_and_links(message: str, text: str) -> None:
    assert shown(message)[0] == text


@pytest.mark.parametrize(
    ("message", "html"),
    [
        ("~~a~~ ***b*** `<i>`\nc", "<s>a</s> <i><b>b</b></i> <code>&lt;i&gt;</code><br>c"),
        ("> cancel?\n\nno", "<blockquote>cancel?</blockquote>no"),
        ("```\na\n  <b>\n```", "<pre>a<br>  &lt;b&gt;</pre>"),
        ("<img src=x> [a](javascript:b)", "&lt;img src=x&gt; [a](javascript:b)"),
        ("https://a.example/?b&c", '<a href="https://a.example/?b&amp;c">https://a.example/?b&amp;c</a>'),
    ],
)
def test_html_has_the_marks_of_a_message_and_none_of_its_tags(message: str, html: str) -> None:
    assert shown(message)[1] == html


@pytest.mark.parametrize(
    "url", ["https://b.example/a.example", "https://a.example@b.example/", "https://b.example\\@a.example/"]
)
def test_link_with_a_label_names_the_host_that_it_leads_to(url: str) -> None:
    assert shown(f"[https://a.example]({url})")[1].endswith(">https://a.example</a> <span>(b.example)</span>")


def test_files_are_named_beside_a_text_and_do_not_become_links() -> None:
    assert shown("here", "a.zip", "<b>")[0] == "here\n📎 a\u2060.zip\n📎 <b>"
    assert shown("", "<b>") == ("📎 <b>", "📎 &lt;b&gt;")


@pytest.mark.parametrize(
    "message",
    ["word " * 6000, "字" * 9000, "a\n" * 99, "- a\n" * 99, "a|b\n-|-\n" + "1|2\n" * 99, "```\n" + "a\n" * 99 + "```"],
    ids=["words", "no spaces", "lines", "items", "rows", "code"],
)
def test_long_message_is_cut_and_says_so(message: str) -> None:
    *lines, end, file = shown(message, "plan")[0].replace("\n\n", "\n").split("\n")
    assert (end, file) == ("…", "📎 plan")
    assert len(lines) == LINES_MAX or CHARACTERS_MAX - 10 < len(lines[0]) <= CHARACTERS_MAX


@pytest.mark.parametrize("before", range(CHARACTERS_MAX - 50, CHARACTERS_MAX + 10, 7))
@pytest.mark.parametrize("link", [URL, f"[form]({URL})", URL + "x" * 3000], ids=["bare", "labelled", "endless"])
def test_cut_leaves_no_part_of_a_url(before: int, link: str) -> None:
    text, _ = shown(f"{'a' * before} {link} {'more ' * 20}")
    assert re.findall(r"http[^\s>]*", text) in ([], [URL])


def test_long_text_without_spaces_keeps_its_beginning_and_its_link() -> None:
    assert shown(f"見て\u3002{URL}\u3002{'字' * 9000}")[0].startswith(f"見て\u3002{URL}\u3002字")


def test_any_mix_of_marks_gives_well_formed_html_and_lines_without_controls() -> None:
    pieces = [*'*_~`>|-#<&"\\a \n\n\r\x1b\u2028', "**", "~~", "```", "\n- ", "\n> ", "\n  ", URL, "[", f"]({URL})"]
    chance = random.Random(1)
    for _ in range(300):
        text, html = excerpt("".join(chance.choices(pieces, k=40)), [], "left")
        root = etree.fromstring(f"<p>{html}</p>".replace("<br>", "<br/>").replace("&nbsp;", " "))
        assert all(link.attrib["href"].startswith("https://") for link in root.iter("a"))
        assert text.replace("\n", "").isprintable()
