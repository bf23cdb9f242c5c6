"""No word of a block is lost. The shapes are those of slack_sdk 3.53, and some that it does not have."""

from __future__ import annotations

import json
import re
from typing import Any
from unittest import mock

import pytest

from raftchat.chat.conversation.mentions import mentions_in
from raftchat.slack_text import message
from raftchat.slack_text.message import converted, markdown_of
from tests.support.stand_ins.slack_senders import mrkdwn, plain


def rich(*spans: dict[str, Any]) -> dict[str, Any]:
    return {"type": "rich_text", "elements": [{"type": "rich_text_section", "elements": list(spans)}]}


def nested(block: Any, depth: int) -> Any:
    for _ in range(depth):
        block = {"type": "container", "child_blocks": [block]}
    return block


# Each WORD is for people, each HIDDEN for programs.
PLAIN, MARKED, RICH = plain("WORD"), mrkdwn("WORD"), rich({"type": "text", "text": "WORD"})
BUTTON = {"type": "button", "text": PLAIN, "value": "HIDDEN", "action_id": "HIDDEN", "confirm": {"text": "HIDDEN"}}
OPTION = {"text": PLAIN, "description": PLAIN, "value": "HIDDEN"}
CARD = {"type": "card", "title": MARKED, "subtitle": MARKED, "body": MARKED, "subtext": MARKED, "actions": [BUTTON]}
TASK = {"type": "task_card", "task_id": "HIDDEN", "title": "WORD", "details": RICH, "output": RICH, "status": "WORD"}
SERIES = {"name": "WORD", "data": [{"label": "WORD", "value": 3}]}
SPANS = ("tag", "citation", "file", "canvas", "list_record", "attachment_mention", "workflow_mention", "of_next_year")
BLOCKS = [
    CARD | {"slack_icon": {"type": "icon", "name": "HIDDEN"}, "hero_image": {"type": "image", "alt_text": "WORD"}},
    {"type": "carousel", "elements": [CARD, CARD]},
    {"type": "alert", "text": MARKED, "level": "WORD"},
    {"type": "container", "rich_text_title": RICH, "subtitle": PLAIN, "child_blocks": [RICH], "width": "HIDDEN"},
    {"type": "layout", "label": "WORD", "rows": [{"items": [{"block": CARD, "horizontal_alignment": "HIDDEN"}]}]},
    {"type": "plan", "title": "WORD", "tasks": [TASK, TASK]},
    {"type": "data_table", "caption": "WORD", "rows": [[{"type": "raw_number", "value": 1, "text": "WORD"}, RICH]]},
    {"type": "table", "rows": [[{"type": "action_cell", "element": BUTTON}]], "column_settings": [{"align": "HIDDEN"}]},
    {"type": "data_visualization", "title": "WORD", "chart": {"type": "pie", "segments": SERIES["data"]}},
    {
        "type": "data_visualization",
        "chart": {"series": [SERIES], "axis_config": {"x_label": "WORD", "y_label": "WORD"}},
    },
    {"type": "video", "title": PLAIN, "description": PLAIN, "author_name": "WORD", "alt_text": "WORD"},
    {"type": "image", "title": PLAIN, "alt_text": "WORD", "image_url": "https://a.example"},
    {"type": "input", "label": PLAIN, "hint": PLAIN, "element": {"type": "plain_text_input", "initial_value": "WORD"}},
    {"type": "section", "text": MARKED, "accessory": {"type": "checkboxes", "options": [OPTION, OPTION]}},
    {"type": "actions", "elements": [BUTTON, {"type": "static_select", "option_groups": [{"options": [OPTION]}]}]},
    {"type": "auth_provider", "name": PLAIN, "description": PLAIN, "value": "HIDDEN"},
    {"type": "rich_text", "elements": [{"type": "rich_text_list", "elements": RICH["elements"] + [RICH]}]},
    rich(*({"type": kind, "text": "WORD", "file_id": "HIDDEN"} for kind in SPANS), {"type": "canvas", "label": "WORD"}),
    rich({"type": "of_next_year", "caption": PLAIN, "elements": [{"type": "text", "text": "WORD"}]}),
    {"type": "of_next_year", "headline": "WORD", "panes": [{"front": MARKED, "notes": [["WORD"]]}], "fallback": "WORD"},
    {"type": "section", "text": MARKED, "member_of_next_year": PLAIN, "block_id": "HIDDEN"},
    {"type": "header", "text": PLAIN, "member_of_next_year": PLAIN},
    {"type": "context", "elements": ["WORD", MARKED], "member_of_next_year": PLAIN},
    BUTTON | {"member_of_next_year": PLAIN, "error_type": PLAIN},
    {"type": "divider", "label": PLAIN},
    nested({"type": "card", "title": MARKED, "body": RICH, "block_id": "HIDDEN"}, 200),
]


@pytest.mark.parametrize("block", BLOCKS, ids=lambda block: block["type"])
def test_every_word_is_shown_once_and_nothing_that_is_for_programs(block: dict[str, Any]) -> None:
    numbers = iter(range(100))
    sent = re.sub("WORD", lambda _: f"word{next(numbers)}", json.dumps([mrkdwn("beside"), block]))
    for payload in ({"blocks": json.loads(sent)}, {"attachments": [{"blocks": json.loads(sent)}]}):
        markdown = markdown_of(payload)
        assert sorted(re.findall(r"word\d+", markdown)) == sorted(re.findall(r"word\d+", sent))
        assert "HIDDEN" not in markdown


@pytest.mark.parametrize(
    ("block", "markdown"),
    [
        ({"body": mrkdwn("disk full"), "title": mrkdwn("Deploy 81"), "type": "card"}, "**Deploy 81**\ndisk full"),
        ({"type": "task_card", "status": "error", "title": "Backup"}, "**Backup**\nStatus: error"),
        (
            {"type": "chart", "segments": [{"label": "used", "value": 97.5}, {"label": "free", "value": 0}]},
            "used: 97.5\nfree: 0",
        ),
        ({"type": "gauge", "label": "Disk", "percent_used": 97, "is_round": True}, "Disk\nPercent used: 97"),
        (rich({"type": "date", "timestamp": 1790000000, "format": "{date}"}), "2026-09-21 14:13 UTC"),
        (rich({"type": "text", "text": "see "}, {"type": "file", "file_id": "F1"}), "see (file)"),
    ],
)
def test_the_form_of_newer_blocks(block: dict[str, Any], markdown: str) -> None:
    assert markdown_of({"blocks": [block]}) == markdown


@pytest.mark.parametrize(
    "block", [{"type": "file", "external_id": "F1", "source": "remote"}, {"type": "of_next_year", "item_id": "1"}]
)
def test_the_text_speaks_for_a_block_without_words(block: dict[str, Any]) -> None:
    assert markdown_of({"text": "disk full", "blocks": [mrkdwn("Alert"), block]}) == "disk full\nAlert"


@pytest.mark.parametrize("depth", [0, 1])
def test_the_fallback_is_shown_beside_an_unknown_block(depth: int) -> None:
    blocks = [mrkdwn("Alert"), nested({"type": "of_next_year", "ref": "x1"}, depth)]
    assert markdown_of({"text": "disk full", "blocks": blocks}) == "disk full\nAlert\nx1"
    assert markdown_of({"text": "Alert", "blocks": blocks}) == "Alert\nx1"
    assert markdown_of({"attachments": [{"fallback": "disk full", "blocks": blocks}]}) == "> disk full\n> Alert\n> x1"


def test_buttons_alone_do_not_hide_the_text() -> None:
    blocks = [{"type": "actions", "elements": [{"type": "button", "text": plain("Approve")}]}]
    assert markdown_of({"text": "Deploy?", "blocks": blocks}) == "Deploy?\n[Approve]"
    assert markdown_of({"attachments": [{"fallback": "Deploy?", "blocks": blocks}]}) == "> Deploy?\n> [Approve]"


def test_markdown_text_is_posted_as_it_is() -> None:
    assert markdown_of({"markdown_text": "# Disk *full*"}) == "# Disk *full*"


def test_what_apprise_sends_as_json() -> None:
    file = {"filename": "df.txt", "base64": "ZnVsbA==", "mimetype": "text/plain"}
    payload = {"version": "1.0", "title": "Disk", "message": "full", "attachments": [file], "type": "failure"}
    assert markdown_of(payload) == "🔴 **Disk**\nfull\n> (file not posted: df.txt)"


@pytest.mark.parametrize(
    ("payload", "names"),
    [
        ({"text": "@channel @zoe", "link_names": True}, ["all", "zoe"]),
        ({"text": "*@everyone*, _to @here now_", "link_names": 1}, ["all", "here"]),
        ({"text": "@channel", "link_names": "1", "mrkdwn": False}, ["all"]),
        ({"attachments": [{"text": "@channel"}], "parse": "full"}, ["all"]),
        ({"attachments": [{"fields": [{"value": "<!here> <@zoe>"}]}]}, ["here", "zoe"]),
        ({"text": "@zoe, look at @all of it", "link_names": False}, ["zoe"]),
        ({"text": "@here disk full"}, ["here"]),
        ({"text": "@all", "link_names": None}, ["all"]),
        ({"text": "@here @zoe", "mrkdwn": False}, ["here", "zoe"]),
        ({"text": "@here", "blocks": [mrkdwn("down")]}, ["here"]),
        ({"fallback": "@here"}, ["here"]),
        ({"text": "请@zoe看"}, ["zoe"]),
        ({"text": "_to @zoe_"}, ["zoe"]),
        ({"text": "@zoe/@here"}, ["here", "zoe"]),
        ({"text": "@zoe@a.example"}, ["zoe@a.example"]),
        ({"text": "a\n``` @a\nplease, @zoe"}, ["zoe"]),
        ({"attachments": [{"text": "@zoe"}]}, ["zoe"]),
        ({"text": "cc<!channel>s"}, ["all"]),
        ({"text": "<!channel>", "blocks": [mrkdwn("down")]}, ["all"]),
        ({"blocks": [mrkdwn("@here, @zoe, but not @all")]}, ["here", "zoe"]),
        ({"blocks": [rich({"type": "broadcast", "range": "channel"})]}, ["all"]),
        ({"blocks": [{"type": "markdown", "text": "ask @zoe"}]}, ["zoe"]),
    ],
)
def test_who_is_meant_is_mentioned(payload: dict[str, Any], names: list[str]) -> None:
    accounts = {name: name for name in ("zoe", "zoe@a.example")}
    assert sorted(mentions_in(converted(payload).mentions, accounts.get)) == names


@pytest.mark.parametrize(
    "payload",
    [
        {"text": "Fwd: @all @Channel _@here_ @everyone 请@all一下", "link_names": False},
        {"text": "@all", "link_names": "false"},
        {"text": "@all", "mrkdwn": False, "link_names": 0},
        {"text": "&lt;@zoe&gt;", "mrkdwn": False},
        {"text": "&lt;@zoe&gt; &lt;!channel&gt; <https://a.example|@all> <!date^1^{date}|@all>"},
        {"text": "`@all` ```@here``` https://a.example/@zoe a@zoe", "link_names": True},
        {"attachments": [{"pretext": "@all", "title": "@here"}]},
        {"blocks": [plain("@all <!channel>"), mrkdwn("@here") | {"verbatim": True}, mrkdwn("@all")]},
        {"blocks": [rich({"type": "text", "text": "@all @zoe"})]},
    ],
)
def test_forwarded_text_mentions_nobody(payload: dict[str, Any]) -> None:
    assert [mentions_in(text, {"zoe": "zoe"}.get) for text in converted(payload)] == [[], []]


def test_an_at_sign_is_escaped_only_where_it_could_mention() -> None:
    text = "@all z@a.example a @ b `@all` https://a.example/@all"
    assert markdown_of({"text": text}) == "\\" + text


def typed(*spans: Any, **members: Any) -> dict[str, Any]:
    """Return a message in the form of Slack's export."""
    return {"type": "message", "text": "notice", "blocks": [rich(*spans) | {"block_id": "x"} | members]}


WORDS = {"type": "text", "text": " a *b* @c\n"}


@pytest.mark.parametrize(
    ("payload", "is_one_paragraph"),
    [
        (typed(WORDS), True),
        (typed(WORDS | {"style": {"bold": True}}, {"type": "user", "user_id": "U1"}, 7), True),
        (typed({"type": "link", "url": "https://a.example/"}, {"type": "text", "text": "b"}), True),
        (typed(WORDS | {"text": "---"}), False),
        (typed(WORDS | {"text": " "}), False),
        (typed(WORDS, {"type": "tag", "block": {"type": "of_next_year"}}), False),
        (typed(WORDS, block_id="=text"), False),
        (typed(WORDS, title="more"), False),
        (typed(elements=[{"type": "rich_text_section", "elements": [WORDS], "title": "more"}]), False),
        (typed(WORDS) | {"type": "failure"}, False),
        (typed(WORDS) | {"attachments": ["more"]}, False),
    ],
)
def test_one_typed_paragraph_skips_the_general_conversion_and_gives_the_same_text(
    monkeypatch: pytest.MonkeyPatch, payload: dict[str, Any], is_one_paragraph: bool
) -> None:
    monkeypatch.setattr(message, "converted", general := mock.Mock(wraps=converted))
    assert markdown_of(payload, {"U1": "zoe"}) == converted({"link_names": False, **payload}, {"U1": "zoe"}).markdown
    assert general.called != is_one_paragraph
