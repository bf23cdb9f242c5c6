"""Stars that are wildcards, or that their sender has escaped, are shown as typed. The web client's parser judges."""

from __future__ import annotations

import re

import pytest

from raftchat.slack_text.message import markdown_of
from tests.support.shown_markdown import shown

CRON = ["*/5 * * * *", "* * * * *", "* 5 * * *", "0 */2 * JAN *", "*/5,*/7 * * * MON-FRI", "15 10 * * 1#3"]
SYSTEMD = ["*-*-* 00:00:00", "Mon *-*-01 *:0/15", "*-*-* *:*:00", "*-12-* 6:*", "*:*:*"]
ESCAPES = ["*", "\u034f*", "\u200b*", "*\u200b", "\u200b*\u200b", "\u00ad*", "\u2060*"]
"""mrkdwn has no escape, so senders put an invisible character beside a star. Healthchecks takes U+034F."""


def visible(text: str) -> str:
    return re.sub("[\u034f\u200b\u00ad\u2060]", "", text)


@pytest.mark.slow
def test_a_schedule_is_shown_as_typed() -> None:
    schedules = [schedule.replace("*", escape) for schedule in (*CRON, *SYSTEMD) for escape in ESCAPES]
    texts = [around.format(each) for each in schedules for around in ("{}", "Runs at {} daily", "Schedule:\n{}\nUTC")]
    pages = shown([markdown_of({"text": text}) for text in texts])
    assert [(text, page.text) for text, page in zip(texts, pages, strict=True) if page.text != text] == []


def test_the_schedule_of_healthchecks_stays_as_it_was_sent() -> None:
    schedule = "*/5 * * * *".replace("*", "\u034f*")
    payload = {"attachments": [{"fields": [{"title": "Schedule", "value": schedule}]}]}
    assert visible(markdown_of(payload)) == "> **Schedule:** */5 * * * *"


@pytest.mark.parametrize("text", ["\u034f*a\u034f*", "\u034f~a\u034f~"])
def test_marks_after_a_grapheme_joiner_are_text(text: str) -> None:
    assert markdown_of({"text": text}) == text


@pytest.mark.parametrize(
    "text", ["*5*", "*12:30*", "*2027-01-03*", "*-*", "*/deploy*", "in\u200b*side*\u200bword", "*\u200b_both_\u200b*"]
)
def test_bold_that_resembles_a_schedule_or_an_escape_stays_bold(text: str) -> None:
    assert markdown_of({"text": text}) == text.replace("*", "**")


@pytest.mark.parametrize(
    "text", ["これは*重要*です", "まず*「保存」*を押し、*API*を呼ぶ", "这是*重要*的", "*중요*합니다"]
)
def test_bold_needs_no_spaces_in_a_script_without_them(text: str) -> None:
    assert markdown_of({"text": text}) == text.replace("*", "**")


@pytest.mark.parametrize(
    "text",
    [
        "10時~12時と午後~夕方",
        "3個*4箱*5",
        "注*1と注*2",
        "対象は*.txtと*.mdです",
        "縦*横*高さ",
        "高さ*幅*奥行きです",
        "长*宽*高",
        "가로*세로*높이",
        "张*三和李*四",
        "(縦+1)*横*高さ",
        "必須は*で、任意も*です",
    ],
)
def test_ranges_products_footnotes_and_masked_names_without_spaces_stay_as_typed(text: str) -> None:
    assert markdown_of({"text": text}) == text
