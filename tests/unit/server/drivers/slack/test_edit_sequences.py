"""What holds after any edits of a message through `chat.update`."""

from __future__ import annotations

from itertools import product
from typing import Any

import pytest
from slack_sdk.errors import SlackApiError

from tests.support.blocks import actions, button, section
from tests.support.server.slack_workspace import Workspace

TEXT, BUTTONS, CARDS = "# Hi\r\n*there* <", [actions(button("go"))], [{"text": "card"}]
POSTS = {
    "text": {"text": TEXT},
    "markdown": {"markdown_text": TEXT},
    "text and card": {"text": TEXT, "attachments": CARDS},
    "markdown and card": {"markdown_text": TEXT, "attachments": CARDS},
    "blocks": {"text": "fallback", "blocks": [section(TEXT), *BUTTONS]},
    "stream": {"markdown_text": TEXT},
    "stream and buttons": {"markdown_text": TEXT, "blocks": BUTTONS},
}
EDITS = {
    "text": lambda _: {"text": "new"},
    "no blocks": lambda _: {"blocks": []},
    "first block": lambda read: {"blocks": read.get("blocks", [])[:1]},
    "first block and text": lambda read: {"text": "new", "blocks": read.get("blocks", [])[:1]},
    "buttons": lambda read: {"blocks": [*read.get("blocks", [])[:1], *BUTTONS]},
    "card": lambda _: {"attachments": CARDS},
    "no card": lambda _: {"attachments": []},
}


def edit_twice_and_send_back(space: Workspace, place: dict[str, str], edit: Any) -> None:
    def state() -> tuple[dict[str, Any], str, bool]:
        (read,) = space.bot.conversations_history(channel=space.hall, limit=1)["messages"]
        parts = {name: read[name] for name in ("text", "blocks") if name in read}
        return parts, space.latest()["Message"], "Layout" in space.latest()

    def update(arguments: dict[str, Any]) -> None:
        try:
            space.bot.chat_update(**place, **arguments)
        except SlackApiError as error:
            if error.response["error"] != "no_text":
                raise

    update(arguments := edit(state()[0]))
    read, *shown = edited = state()
    assert not any(block["type"] == "markdown" for block in read.get("blocks", ()))
    update(arguments)
    assert state() == edited
    space.bot.chat_update(**place, **read, metadata={"event_type": "seen", "event_payload": {}})
    assert state() == (read, *shown)


@pytest.mark.deep
@pytest.mark.parametrize("post", POSTS)
def test_an_edit_can_be_repeated_and_its_result_sent_back(space: Workspace, post: str) -> None:
    for names in product(EDITS, repeat=2):
        place = {"channel": space.hall}
        if post.startswith("stream"):
            place["ts"] = space.bot.chat_startStream(**place, thread_ts=None)["ts"]
            space.bot.chat_stopStream(**place, **POSTS[post])
        else:
            place["ts"] = space.bot.chat_postMessage(**place, **POSTS[post])["ts"]
        for name in names:
            edit_twice_and_send_back(space, place, EDITS[name])


def test_buttons_without_a_text_can_be_sent_back(space: Workspace) -> None:
    place = {"channel": space.hall, "ts": space.bot.chat_postMessage(channel=space.hall, attachments=CARDS)["ts"]}
    edit_twice_and_send_back(space, place, EDITS["buttons"])
