"""The cards that hooks make of messages for Microsoft Teams. The payloads are made up, after its manuals."""

from __future__ import annotations

from typing import Any

import pytest

from raftchat.server.drivers.hooks.formats import teams
from raftchat.server.drivers.hooks.formats.cards import Rendered

URL = "https://a.example"


def block(text: str, **members: Any) -> dict[str, Any]:
    return {"type": "TextBlock", "text": text} | members


def adaptive(*body: Any, **members: Any) -> dict[str, Any]:
    card = {"type": "AdaptiveCard", "body": list(body)} | members
    return {"attachments": [{"contentType": "application/vnd.microsoft.card.adaptive", "content": card}]}


@pytest.mark.parametrize(
    ("payload", "lines"),
    [
        (
            {
                **{"@type": "MessageCard", "summary": "B", "title": "Backup", "text": "Ended.", "themeColor": "D70000"},
                "sections": [{"activityTitle": "db1", "facts": [{"name": "Result", "value": "FAILED"}]}],
                "potentialAction": [
                    {"@type": "OpenUri", "name": "Log", "targets": [{"os": "default", "uri": URL}]},
                    {"@type": "HttpPOST", "name": "Retry", "target": f"{URL}/secret"},
                ],
            },
            ["🔴 **Backup**", "Ended.", "**db1**", "**Result:** FAILED", f"[Log]({URL}) · [Retry]"],
        ),
        ({"@type": "MessageCard", "summary": "Only this"}, ["Only this"]),
        (
            {"summary": "Deploy FAILED", "sections": [{"facts": [{"name": "Stage", "value": "prod"}]}]},
            ["**Deploy FAILED**", "**Stage:** prod"],
        ),
        ({"@type": "MessageCard", "summary": "Deploy failed", "text": "Deploy failed."}, ["Deploy failed."]),
        (
            adaptive({"type": "RichTextBlock", "inlines": ["Tests: ", {"text": "3", "color": "Attention"}]}),
            ["Tests: 🔴 3"],
        ),
        (
            {"@type": "MessageCard", "text": f'<b>1 &lt; 2</b><br><a href="{URL}">Log</a> `<b>` <at>Zoe</at> @all'},
            ["1 < 2", f"[Log]({URL}) `<b>` Zoe \\@all"],
        ),
        (
            adaptive(
                block("Backup", weight="Bolder", color="Attention"),
                {"type": "ColumnSet", "columns": [{"items": [{"facts": [{"title": "Result", "value": "FAILED"}]}]}]},
                {"type": "RichTextBlock", "inlines": ["No ", {"type": "TextRun", "text": "space"}]},
                {"type": "Table", "rows": [{"cells": [{"items": [block("db1")]}, {"items": [block("2 %")]}]}]},
                actions=[{"type": "Action.OpenUrl", "title": "Log", "url": URL}],
            ),
            ["🔴 **Backup**", "**Result:** FAILED", "No space", "db1 · 2 %", f"[Log]({URL})"],
        ),
        ({"type": "AdaptiveCard", "body": [{"type": "Image", "url": URL, "altText": "Plot"}]}, [f"[Plot]({URL})"]),
        (
            adaptive(
                block("Approved", isVisible=False), {"type": "Chart.Pie"}, {"type": "New", "fallback": block("Old")}
            ),
            ["(hidden part)", "(not shown: Chart.Pie)", "Old"],
        ),
        (
            adaptive(block("12 passed", color="good"), block("3 failed", color="attention")),
            ["**🟢** 12 passed", "🔴 3 failed"],
        ),
    ],
)
def test_message_for_teams_becomes_a_card(payload: dict[str, Any], lines: list[str]) -> None:
    assert teams.matches({}, payload)
    assert teams.render({}, payload) == Rendered("\n".join(f"> {line}" for line in lines))


@pytest.mark.parametrize(
    "payload", [{"title": "a", "text": "b"}, {"themeColor": "f00", "attachments": [{"text": "a"}]}, {"type": "message"}]
)
def test_message_for_slack_is_not_taken_for_teams(payload: dict[str, Any]) -> None:
    assert not teams.matches({}, payload)


def test_card_that_is_nested_too_deeply_is_marked_as_cut() -> None:
    element = block("FAILED")
    for _ in range(400):
        element = {"type": "Container", "items": [element]}
    card = teams.render({}, adaptive(block("Backup"), element))
    assert (card.markdown, card.is_cut) == ("> Backup", True)
