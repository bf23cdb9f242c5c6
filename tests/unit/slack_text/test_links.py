"""A link leads where it led in Slack, ends where it ended, and never vanishes. The web client's parser is the judge."""

from __future__ import annotations

from itertools import product
from random import Random
from typing import Any

import pytest

from raftchat.slack_text.markdown import shortened
from raftchat.slack_text.message import markdown_of
from tests.support.shown_markdown import shown
from tests.support.stand_ins.slack_senders import mrkdwn, plain

URL = "https://a.example/x"
URLS = [
    URL,
    "https://shop.example/item?size=9&colour=red&copy=1",
    "https://a.example/wiki/Moore's_law",
    "https://a.example/wiki/Raft_(algorithm)",
    "https://a.example/#/view?_g=(time:(from:'now-1h'))",
    "https://a.example/smile:)",
    "https://a.example/Acme_Inc.",
    "https://a.example/model.html#object.__repr__",
    "https://a.example/?q=*up*&r=~a~&s=:smile:&t=a[]",
    "https://a.example/@all/post?",
    "http://[::1]:8080/größe",
    "http://_dmarc.a.example",
]
BEFORE = ["", "see ", "see:", "(", "[", "!", "\\", "'", "_", "<", "1. ", "> ", "日本"]
AFTER = ["", " and", "s", ".", "...more", ")", "]", "(x)", "'s", "/y", "?a", "_", "*", ">", "。次", "…", "\nnext"]


def escaped(text: str) -> str:
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")


def rich(*spans: Any, kind: str = "section") -> dict[str, Any]:
    elements = [{"type": "text", "text": span} if isinstance(span, str) else span for span in spans]
    return {"blocks": [{"type": "rich_text", "elements": [{"type": f"rich_text_{kind}", "elements": elements}]}]}


def span(url: str, text: str = "", **style: bool) -> dict[str, Any]:
    return {"type": "link", "url": url, "text": text, "style": style}


def assert_links(cases: list[tuple[dict[str, Any], list[str]]]) -> None:
    texts = [markdown_of(payload) for payload, _ in cases]
    results = zip(texts, shown(texts), cases, strict=True)
    assert [(text, page.links) for text, page, (_, links) in results if page.links != links] == []


def test_a_bare_url_ends_at_the_stop_of_any_script_and_an_enclosed_one_keeps_it() -> None:
    texts = ["見て https://a.example/x。次は @all です", "<https://a.example/一。二>", "<https://a.example中>"]
    converted = [markdown_of({"text": text}) for text in texts]
    assert [each.links for each in shown(converted)] == [
        ["https://a.example/x"],
        ["https://a.example/一。二"],
        ["https://a.example中"],
    ]
    assert markdown_of({"text": "https://a.example/x。@all"}) == "https://a.example/x。\\@all"


@pytest.mark.slow
def test_a_link_keeps_its_url_beside_any_neighbours() -> None:
    cases = []
    neighbours = [*product(BEFORE, ["", "s"]), *product([""], AFTER)]
    for url, (before, after), label in product(URLS, neighbours, ("", "here")):
        text = f"{escaped(before)}<{escaped(url)}{label and '|'}{label}>{escaped(after)}"
        cases += [({"text": text}, [url]), (rich(before, span(url, label), after), [url])]
    assert_links(cases)


@pytest.mark.slow
def test_links_in_a_row_stay_apart_in_any_style() -> None:
    random, cases = Random(1), []
    labels = ["", "", " ", "a", "[1]", "a]", "[a", "a`b", "*", "a\\", "a\nb", "@all", "long " * 70]
    words = ["", "", " ", "a", "`", "``", "\\`", "\\", "**", "_", "\n", "~~~\n", "|"]
    for _ in range(500):
        urls, spans = random.choices(URLS, k=3), []
        for url in urls:
            one, other = ({name: random.random() < 0.2 for name in ("bold", "italic", "code")} for _ in range(2))
            spans += [{"type": "text", "text": random.choice(words), "style": one}]
            spans += [span(url, random.choice(labels), **other)]
        cases.append((rich(*spans, kind=random.choice(["section", "quote"])), urls))
    assert_links(cases)


@pytest.mark.slow
def test_every_place_for_a_url_gives_a_link() -> None:
    def places(url: str) -> list[dict[str, Any]]:
        attachments = [
            {"title": "a", "title_link": url},
            {"title_link": url},
            {"author_link": url, "text": "a"},
            {"image_url": url},
            {"actions": [{"type": "button", "text": "a", "url": url}]},
            {"fields": [{"title": "a", "value": f"<{url}|b>"}]},
        ]
        blocks = [
            {"type": "image", "slack_file": {"url": url}, "alt_text": "a"},
            {"type": "context", "elements": [{"type": "image", "image_url": url}]},
            {"type": "video", "title": plain("a"), "video_url": url},
            {"type": "overflow", "options": [{"text": plain("a"), "url": url}]},
            {"type": "task_card", "sources": [{"type": "url", "text": "a", "url": url}]},
            {"type": "table", "rows": [rich(span(url, "a|b"))["blocks"]]},
            {"type": "of_next_year", "report_url": url},
        ]
        kinds = ("date", "citation", "canvas", "file", "message_mention", "work_object_mention", "of_next_year")
        texts = [
            f"<!date^1790000000^{{date}}^{url}|today>",
            f"`<{url}|a>`",
            f"`get <{url}|this>`",
            f"```get <{url}|this>```",
            f"<{url}|latency < 5 ms>",
            f"<{url}|{'long ' * 70}>",
            f"~~~\n<{url}>\n~~~",
            f"<{url.replace('http', 'HTTP', 1)}|a>",
        ]
        return [
            *({"attachments": [each]} for each in attachments),
            *({"blocks": [each]} for each in blocks),
            *(rich({"type": kind, "url": url, "text": "a"}) for kind in kinds),
            *({"text": each} for each in texts),
            {"text": f"<{url}|a>", "mrkdwn": False},
            {"blocks": [mrkdwn("open ```"), mrkdwn(f"<{url}>"), mrkdwn("```code```")]},
            rich("get ", span(url, "this"), kind="preformatted"),
        ]

    assert_links([(payload, [url]) for url in URLS for sent in {url, escaped(url)} for payload in places(sent)])


def test_a_url_without_brackets_is_no_markup() -> None:
    urls = ["https://a.example/?q=*up*&r=1", "https://a.example/Moore's_law", "https://a.example/a_(b)"]
    forms = ["{}", "*{}*, then", "({}).", "'{}'", "&lt;{}&gt;", "[as in Markdown]({})"]
    assert_links([({"text": form.format(escaped(url))}, [url]) for url in urls for form in forms])


def test_what_the_page_cannot_link_stays_readable() -> None:
    payloads = [
        {"text": "<ftp://a.example/x|the file>, <mailto:z@a.example|Zoe>, <slack://open>"},
        {"text": "```<http://logger.info|logger.info>(<https://a.example>)```"},
        rich("read", span(URL, " this "), "now"),
        rich(span("s3://bucket/_a_", "data")),
    ]
    assert [page.text for page in shown([markdown_of(payload) for payload in payloads])] == [
        "the file (ftp://a.example/x), Zoe (z@a.example), slack://open",
        "logger.info(https://a.example)",
        "read this now",
        "data (s3://bucket/_a_)",
    ]


@pytest.mark.slow
def test_shortening_cuts_no_link_and_leaves_no_code_open() -> None:
    sources = [between.join([form] * 40) for form in (URL, f"[a b]({URL})", f"<{URL}>") for between in (" ", "\n")]
    cuts = [(shortened(text, size), size) for text in sources for size in range(300, 340)]
    assert all(len(text.encode()) <= size and text.endswith("\n… (shortened)") for text, size in cuts)
    assert {link for page in shown([text for text, _ in cuts]) for link in page.links} == {URL}
    log = markdown_of({"attachments": [{"text": "```" + "*line*\n" * 100 + "```"}]})
    assert shortened(log, 300).endswith("> *line*\n> ```\n… (shortened)")
