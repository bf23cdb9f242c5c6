"""What a message keeps of a call: blocks, attachments, metadata and linked files; and Slack's limits."""

from __future__ import annotations

import json
import time
from pathlib import Path
from typing import Any

import pytest

from raftchat.chat.schedule.clock import Tick
from raftchat.chat.team.groups import set_group
from raftchat.server.core.services.services import Services
from tests.support.blocks import actions, button, field, options, plain, section
from tests.support.bots import make_bot
from tests.support.server.slack_workspace import Workspace, error_of, running_workspace
from tests.support.server.upgrades import before_upgrade
from tests.support.waiting import wait_for

CARD = {"color": "danger", "text": "down"}
METADATA = {"event_type": "deploy", "event_payload": {"id": 7}}


def newest(space: Workspace, **arguments: Any) -> dict[str, Any]:
    return space.bot.conversations_history(channel=space.hall, **arguments)["messages"][0]


def test_blocks_attachments_and_metadata_come_back_as_they_were_given(space: Workspace) -> None:
    blocks = [section("*Ready*", block_id="top", accessory=button("go", value="7"))]
    space.bot.chat_postMessage(channel=space.hall, text="Ready?", blocks=blocks, attachments=[CARD], metadata=METADATA)
    read = newest(space)
    assert (read["text"], read["blocks"], read["metadata"]) == ("Ready?", blocks, METADATA)
    assert read["attachments"] == [{"id": 1, **CARD}]
    stored = space.latest()
    assert stored["Message"] == "**Ready**\n[Go]\n> 🔴 down"
    go = {"Type": "button", "Name": "go", "Label": "Go", "Value": "7"}
    assert stored["Layout"] == [
        {"Type": "text", "Name": "top", "Text": "**Ready**", "Controls": [go]},
        {"Type": "text", "Text": "> 🔴 down"},
    ]


@pytest.mark.slow
def test_an_update_keeps_the_attachments_and_metadata_that_it_does_not_name(space: Workspace) -> None:
    given = {"text": "a", "blocks": [actions(button("go"))], "attachments": [CARD], "metadata": METADATA}
    place = {"channel": space.hall, "ts": space.bot.chat_postMessage(channel=space.hall, **given)["ts"]}
    space.bot.chat_update(**place, attachments=[CARD | {"text": "up"}])
    assert (space.latest()["Message"], "Layout" in space.latest()) == ("a\n[Go]\n> 🔴 up", True)
    space.bot.chat_update(**place, attachments=[CARD])
    space.bot.chat_update(**place, text="b")
    assert (space.latest()["Message"], "Layout" in space.latest()) == ("b\n> 🔴 down", False)
    assert newest(space)["metadata"] == METADATA
    space.bot.chat_update(**place, attachments=[])
    assert space.latest()["Message"] == "b"
    space.bot.chat_update(**place, metadata={"event_type": "undone", "event_payload": {}})
    assert (space.latest()["Message"], newest(space)["metadata"]["event_type"]) == ("b", "undone")


def test_a_message_that_is_sent_back_with_its_blocks_stays_as_it_is(space: Workspace) -> None:
    """Bolt's assistant does that to store its context."""
    text = f"# Hi\n| a | b |\n|---|---|\n| <@{space.user('zoe')}> | 2 |"
    read = space.bot.chat_postMessage(channel=space.hall, markdown_text=text)["message"]
    before = space.latest()["Message"]
    assert {"type": "user", "user_id": space.user("zoe")} in read["blocks"][0]["elements"][0]["elements"]
    space.bot.chat_update(
        channel=space.hall, ts=read["ts"], text=read["text"], blocks=read["blocks"], metadata=METADATA
    )
    assert (space.latest()["Message"], newest(space)["metadata"]) == (before, METADATA)


@pytest.mark.parametrize("is_streamed", [False, True])
def test_a_text_keeps_its_form_when_its_bot_changes_only_what_is_beside_it(space: Workspace, is_streamed: bool) -> None:
    text, place = "# Hi\n```py\nx < 1\n```\n" + "a" * 12_000, {"channel": space.hall}
    if is_streamed:
        place["ts"] = space.bot.chat_startStream(**place, thread_ts=None, markdown_text=text)["ts"]
        read = space.bot.chat_stopStream(**place, blocks=[actions(button("go"))])["message"]
    else:
        read = space.bot.chat_postMessage(**place, markdown_text=text)["message"]
        place["ts"] = read["ts"]
    assert "warning" not in space.bot.chat_update(**place, metadata=METADATA).data
    assert (space.latest()["Message"].startswith(text), "Layout" in space.latest()) == (True, is_streamed)
    space.bot.chat_update(**place, text=read["text"], blocks=[newest(space)["blocks"][0], section("Thanks")])
    assert space.latest()["Message"] == f"{text}\nThanks"


@pytest.mark.slow
def test_only_the_text_that_a_message_has_may_exceed_the_limit_of_a_block(space: Workspace) -> None:
    text, controls = "a" * 12_001, actions(button("go"))
    read = space.bot.chat_postMessage(channel=space.hall, markdown_text=text)["message"]
    place = {"channel": space.hall, "ts": read["ts"]}
    for _ in range(2):
        assert "warning" not in space.bot.chat_update(**place, text="x", blocks=[read["blocks"][0], controls]).data
        read = newest(space)
    blocks = [{"type": "markdown", "block_id": "=text", "text": f"{text}b"}, controls]
    assert space.bot.chat_update(**place, text="x", blocks=blocks).get("warning") == "invalid_blocks"
    assert space.bot.chat_postMessage(channel=space.hall, text="x", blocks=blocks).get("warning") == "invalid_blocks"


@pytest.mark.parametrize("fallback", [None, "Thanks"])
@pytest.mark.parametrize("before", [{}, {"metadata": METADATA}, {"attachments": [CARD]}])
def test_an_answer_keeps_its_form_when_its_buttons_are_removed(
    space: Workspace, before: dict[str, Any], fallback: str | None
) -> None:
    place = {"channel": space.hall, "ts": space.bot.chat_startStream(channel=space.hall, thread_ts=None)["ts"]}
    first = space.bot.chat_stopStream(**place, markdown_text="# Hi", blocks=[actions(button("go"))])["message"]
    if before:
        space.bot.chat_update(**place, **before)
    read = newest(space)
    assert (read["text"], read["blocks"]) == (first["text"], first["blocks"])
    space.bot.chat_update(**place, text=fallback or read["text"], blocks=read["blocks"][:-1])
    text = "# Hi\n> 🔴 down" if "attachments" in before else "# Hi"
    assert (space.latest()["Message"], "Layout" in space.latest()) == (text, False)


@pytest.mark.parametrize("names", [("text",), ("blocks",), ("text", "blocks")])
def test_a_text_beside_attachments_keeps_its_form_when_it_is_sent_back(space: Workspace, names: tuple[str]) -> None:
    place = {"channel": space.hall, "ts": space.bot.chat_startStream(channel=space.hall, thread_ts=None)["ts"]}
    space.bot.chat_stopStream(**place, markdown_text="# Hi")
    space.bot.chat_update(**place, attachments=[CARD])
    for _ in range(2):
        space.bot.chat_update(**place, **{name: newest(space)[name] for name in names})
        assert space.latest()["Message"] == "# Hi\n> 🔴 down"


def test_a_new_text_counts_if_its_bot_only_passes_on_the_block_of_the_old_one(space: Workspace) -> None:
    """Releases served no blocks, so a program that passes them on changed the text."""
    read = space.bot.chat_postMessage(channel=space.hall, text="old")["message"]
    space.bot.chat_update(channel=space.hall, ts=read["ts"], text="edited", blocks=read["blocks"])
    assert space.latest()["Message"] == "edited"
    space.bot.chat_postMessage(channel=space.hall, text="new", blocks=read["blocks"])
    assert space.latest()["Message"] == "new"


def test_a_new_markdown_text_replaces_the_old_text_and_its_block(space: Workspace) -> None:
    read = space.bot.chat_postMessage(channel=space.hall, text="old")["message"]
    space.bot.chat_update(channel=space.hall, ts=read["ts"], markdown_text="new", blocks=read["blocks"])
    assert (space.latest()["Message"], newest(space)["text"]) == ("new", "new")


def test_an_answer_outlasts_repeated_edits_of_its_fallback_text(space: Workspace) -> None:
    place = {"channel": space.hall, "ts": space.bot.chat_startStream(channel=space.hall, thread_ts=None)["ts"]}
    read = space.bot.chat_stopStream(**place, markdown_text="# Hi", blocks=[actions(button("go"))])["message"]
    for fallback in ("Thanks", "Thanks", "Done"):
        space.bot.chat_update(**place, text=fallback, blocks=read["blocks"][:1])
        assert (space.latest()["Message"], newest(space)["text"]) == ("# Hi", fallback)


@pytest.mark.parametrize("is_streamed", [False, True])
@pytest.mark.parametrize("attachments", ["none", "old", "new"])
def test_no_blocks_remove_the_buttons_and_keep_the_text(space: Workspace, is_streamed: bool, attachments: str) -> None:
    place, blocks = {"channel": space.hall}, [actions(button("go"))]
    if is_streamed:
        place["ts"] = space.bot.chat_startStream(**place, thread_ts=None, markdown_text="# Hi")["ts"]
        space.bot.chat_stopStream(**place, blocks=blocks)
    else:
        place["ts"] = space.bot.chat_postMessage(**place, text="Hi", blocks=blocks)["ts"]
    if attachments == "old":
        space.bot.chat_update(**place, attachments=[CARD])
    text = ("# Hi" if is_streamed else "Hi") + ("" if attachments == "none" else "\n> 🔴 down")
    space.bot.chat_update(**place, blocks=[], attachments=[CARD] if attachments == "new" else None)
    assert (space.latest()["Message"], "Layout" in space.latest()) == (text, False)
    space.bot.chat_update(**place, blocks=[])
    assert space.latest()["Message"] == text
    if attachments != "none":
        space.bot.chat_update(**place, text="", blocks=[])
        assert space.latest()["Message"] == "> 🔴 down"


@pytest.mark.parametrize(("old", "new", "more"), [("Hi", "Hi", []), (None, "Hi", [section("b")]), (None, "new", [])])
def test_the_fallback_text_of_an_edit_stays_when_the_blocks_are_removed(
    space: Workspace, old: str | None, new: str, more: list[Any]
) -> None:
    read = space.bot.chat_postMessage(channel=space.hall, text=old, blocks=[section("Hi")])["message"]
    space.bot.chat_update(channel=space.hall, ts=read["ts"], text=new, blocks=read["blocks"] + more)
    space.bot.chat_update(channel=space.hall, ts=read["ts"], blocks=[])
    assert space.latest()["Message"] == new


def test_a_text_with_control_characters_is_served_as_before_an_edit(space: Workspace) -> None:
    read = space.bot.chat_postMessage(channel=space.hall, markdown_text="a\r\nb", attachments=[CARD])["message"]
    blocks = [*read["blocks"], {"type": "markdown", "block_id": "own", "text": "c"}]
    space.bot.chat_update(channel=space.hall, ts=read["ts"], blocks=blocks)
    assert (newest(space)["text"], newest(space)["blocks"]) == (read["text"], blocks)


@pytest.mark.slow
def test_the_longest_answer_can_be_sent_back_with_its_blocks(space: Workspace) -> None:
    place = {"channel": space.hall, "ts": space.bot.chat_startStream(channel=space.hall, thread_ts=None)["ts"]}
    read = space.bot.chat_stopStream(**place, markdown_text="a" * 32_700, blocks=[actions(button("go"))])["message"]
    assert "warning" not in space.bot.chat_update(**place, text=read["text"], blocks=read["blocks"]).data
    assert (newest(space)["text"], "Layout" in space.latest()) == (read["text"], True)


def test_the_block_of_a_text_can_be_posted_again(space: Workspace) -> None:
    read = space.bot.chat_postMessage(
        channel=space.hall, text=f"*v7* `a &lt; b` <@{space.user('zoe')}> <https://a.example|log> <!here>"
    )["message"]
    first = space.latest()
    space.bot.chat_postMessage(channel=space.hall, text="x", blocks=[*read["blocks"], actions(button("go"))])
    assert space.latest()["Layout"][0]["Text"] == first["Message"]
    read["blocks"][0]["elements"][0]["elements"] = [{"type": "text", "text": "changed", "style": {"bold": True}}]
    space.bot.chat_postMessage(channel=space.hall, text="x", blocks=[*read["blocks"], section("end")])
    assert space.latest()["Message"] == "**changed**\nend"


def test_blocks_without_controls_join_the_text_of_an_answer_once(space: Workspace) -> None:
    place = {"channel": space.hall, "ts": space.bot.chat_startStream(channel=space.hall, thread_ts=None)["ts"]}
    read = space.bot.chat_stopStream(**place, markdown_text="a", blocks=[section("Sources")])["message"]
    assert json.dumps(read["blocks"]).count("Sources") == 1
    space.bot.chat_update(**place, metadata=METADATA)
    assert space.latest()["Message"] == "a\n\nSources"


def test_a_file_without_a_comment_can_get_one_in_markdown(space: Workspace) -> None:
    space.bot.files_upload_v2(channel=space.hall, filename="a.txt", content="abc")
    space.bot.chat_update(channel=space.hall, ts=newest(space)["ts"], markdown_text="caption")
    assert space.latest()["Message"] == "caption"


@pytest.mark.parametrize("as_block", [False, True])
def test_markdown_has_names_for_ids_and_emoji_but_not_in_code(space: Workspace, as_block: bool) -> None:
    space.commit(set_group("ops", [space.account("yan")]).command())
    zoe, ops = space.user("zoe"), space.bot.usergroups_list()["usergroups"][0]["id"]
    text = f"<@{zoe}> <#{space.hall}> <!subteam^{ops}> :tada: <https://a.example|a> `<@{zoe}> :tada:`\n```\n:tada:\n```"
    given = {"blocks": [{"type": "markdown", "text": text}]} if as_block else {"markdown_text": text}
    space.bot.api_call("chat.postMessage", json={"channel": space.hall, **given})
    stored = space.latest()
    assert stored["Message"] == f"@zoe #hall @ops 🎉 [a](https://a.example) `<@{zoe}> :tada:`\n```\n:tada:\n```"
    assert sorted(stored["Mentions"]) == ["yan", "zoe"]


@pytest.mark.parametrize("nudge", [0.000001, 0.00001, 0.001])
def test_a_bound_just_beside_a_message_leaves_it_out(space: Workspace, nudge: float) -> None:
    ts = float(space.bot.chat_postMessage(channel=space.hall, text="once")["ts"])

    def texts(**bounds: Any) -> list[str]:
        return [each["text"] for each in space.bot.conversations_history(channel=space.hall, **bounds)["messages"]]

    assert texts(oldest=ts + nudge) == texts(oldest=ts + nudge, inclusive=True) == texts(latest=ts - nudge) == []
    assert texts(oldest=ts - nudge) == texts(latest=ts + nudge) == ["once"]


def test_a_poller_that_adds_a_microsecond_misses_no_neighbour_and_older_messages_keep_their_ts(tmp_path: Path) -> None:
    def post(text: str) -> str:
        return space.bot.chat_postMessage(channel=space.hall, text=text)["ts"]

    with running_workspace(tmp_path) as space:
        with before_upgrade(space.worker, 3):
            old = post("old")
        space.worker.raft.time_ms += 100
        times = [old, *map(post, "abc")]
        for at, ts in enumerate(times):
            for oldest in (ts, float(ts) + 0.000001):
                later = space.bot.conversations_history(channel=space.hall, oldest=oldest)["messages"]
                assert [each["ts"] for each in later] == times[:at:-1]
        assert [each["ts"] for each in space.bot.conversations_history(channel=space.hall)["messages"]] == times[::-1]


def test_a_post_that_links_to_an_upload_is_safe_to_repeat(space: Workspace) -> None:
    link = space.bot.files_upload_v2(filename="a.txt", content="abc")["file"]["permalink"]
    space.worker.call(space.worker.raft.know_keys)
    space.bot.headers["Idempotency-Key"] = "once"
    assert len({space.bot.chat_postMessage(channel=space.hall, text=link)["ts"] for _ in range(2)}) == 1


@pytest.mark.parametrize("way", ["text", "image", "update"])
def test_a_link_to_an_upload_shares_the_file(space: Workspace, way: str) -> None:
    file = space.bot.files_upload_v2(filename="a b.txt", content="abc")["file"]
    path = file["permalink"].removeprefix(space.url)
    assert space.ask("GET", path, space.zoe).status_code == 404
    image = {"type": "image", "alt_text": "chart", "slack_file": {"id": file["id"]}}
    ts = space.bot.chat_postMessage(
        channel=space.hall,
        text=f"<{file['permalink']}| >" if way == "text" else "soon",
        blocks=[image] * (way == "image"),
    )["ts"]
    if way == "update":
        space.bot.chat_update(channel=space.hall, ts=ts, text=f"see {file['permalink']}.")
    assert [each["Name"] for each in space.latest()["Files"]] == ["a b.txt"]
    assert space.ask("GET", path, space.zoe).content == b"abc"
    space.bot.chat_postMessage(channel=space.hall, text=file["permalink"])
    assert "Files" not in space.latest()


def test_a_link_to_somebody_elses_upload_shares_nothing(space: Workspace) -> None:
    file = space.client(space.zoe).files_upload_v2(filename="a.txt", content="abc", channel=space.vault)["file"]
    space.let_in("robot")
    space.bot.chat_postMessage(channel=space.hall, text=file["permalink"])
    assert "Files" not in space.latest()


TOO_MUCH = {
    "blocks": [section("a")] * 50,
    "text": [section("a" * 3001)],
    "empty text": [section("")],
    "fields": [{"type": "section", "fields": [plain("a")] * 11}],
    "header": [{"type": "header", "text": plain("a" * 151)}],
    "label": [actions(button("a", "a" * 76), name="x")],
    "value": [actions(button("a", value="a" * 2001), name="x")],
    "elements": [actions(*(button(f"a{n}") for n in range(26)), name="x")],
    "options": [field("a", "static_select", options=options(*map(str, range(101))))],
    "option": [field("a", "checkboxes", options=options("a" * 151))],
    "same block": [actions(button("a"))],
    "same action": [actions(button("a"), button("a"), name="x")],
    "no type": [{"text": "a"}],
}


def test_blocks_past_slacks_limits_get_its_error(space: Workspace) -> None:
    space.set_options(InvitedOnly=True)
    space.bot.conversations_join(channel=space.hall)
    index = space.state.applied_index
    for name, blocks in TOO_MUCH.items():
        arguments = {"channel": space.hall, "text": "x", "blocks": [actions(button("go")), *blocks]}
        assert error_of(space.bot.api_call, api_method="chat.postMessage", json=arguments) == "invalid_blocks", name
    assert space.state.applied_index == index
    most = [actions(button("go", "a" * 75, value="a" * 2000)), section("a" * 3000), *[section("a")] * 48]
    assert "warning" not in space.bot.chat_postMessage(channel=space.hall, text="x", blocks=most).data


@pytest.mark.slow
def test_an_alert_past_the_limits_is_still_posted_unless_its_bot_must_be_invited(space: Workspace) -> None:
    for blocks, error in (
        ([section("a" * 3001)], "invalid_blocks"),
        ([section("a" * 3001), actions(button("go"))], "invalid_blocks"),
        ([actions({"type": "multi_button"})], "invalid_blocks"),
        ([section("a" * 3000)] * 30, "msg_blocks_too_long"),
    ):
        space.set_options(InvitedOnly=False)
        assert space.bot.chat_postMessage(channel=space.hall, text="x", blocks=blocks)["warning"] == error
        assert "Layout" not in space.latest()
        space.set_options(InvitedOnly=True)
        space.bot.conversations_join(channel=space.hall)
        assert error_of(space.bot.chat_postMessage, channel=space.hall, text="x", blocks=blocks) == error


def test_what_cannot_be_shown_is_named_and_only_web_addresses_are_opened(space: Workspace) -> None:
    elements = {"type": "external_select", "action_id": "a"}, button("b", url="javascript:alert(1)")
    answer = space.bot.chat_postMessage(channel=space.hall, text="x", blocks=[actions(*elements), {"type": "hologram"}])
    assert answer["response_metadata"]["messages"][0].endswith("cannot be shown: external_select, hologram")
    controls, other = space.latest()["Layout"]
    assert controls["Controls"] == [
        {"Type": "unsupported", "Name": "a", "Label": "external_select"},
        {"Type": "button", "Name": "b", "Label": "Go"},
    ]
    assert (other["Type"], other["Text"]) == ("unsupported", "hologram")


def test_only_a_bot_has_controls(space: Workspace) -> None:
    space.client(space.zoe).chat_postMessage(channel=space.hall, text="x", blocks=[actions(button("go"))])
    assert "Layout" not in space.latest()
    layout = [{"Type": "controls", "Controls": [{"Type": "button", "Name": "go"}]}]
    assert space.ask("POST", "/rooms/hall", space.zoe, {"Message": "x", "Layout": layout}).is_success
    assert "Layout" not in space.latest()
    assert space.ask("POST", "/rooms/hall", space.made.token, {"Message": "x", "Layout": layout}).is_success
    assert space.latest()["Layout"] == layout
    refused = space.ask("POST", "/rooms/hall", space.made.token, {"Message": "x", "Layout": layout * 2})
    assert refused.json()["code"] == "layout_invalid"


def test_a_scheduled_message_keeps_its_buttons(space: Workspace, monkeypatch: pytest.MonkeyPatch) -> None:
    arguments = {"channel": space.hall, "text": "x", "blocks": [actions(button("go"))]}
    assert error_of(space.bot.chat_scheduleMessage, **arguments, post_at=1) == "time_in_past"
    at_s = int(time.time()) + 60
    space.bot.chat_scheduleMessage(**arguments, post_at=at_s)
    monkeypatch.setattr(Services, "time_ms", lambda _: at_s * 1000)
    space.worker.raft.time_ms = at_s * 1000
    space.commit(Tick().command())
    wait_for("it is posted", lambda: space.texts(space.made.token, "hall"))
    assert newest(space)["blocks"] == arguments["blocks"]
    assert "Layout" in space.ask("GET", "/rooms/hall", space.made.token).json()[0]


def test_a_persons_token_reads_attachments_as_text_only_if_it_is_from_before_level_4(tmp_path: Path) -> None:
    with running_workspace(tmp_path) as space:
        with before_upgrade(space.worker, 3):
            older = space.token()
            space.worker.raft.time_ms += 100
        newer = space.token()
        space.bot.chat_postMessage(channel=space.hall, attachments=[CARD])
        texts = [each.conversations_history(channel=space.hall)["messages"][0]["text"] for each in (older, newer)]
        assert texts == ["&gt; 🔴 down", ""]


def test_bots_from_before_level_4_read_a_message_of_only_attachments_as_text(tmp_path: Path) -> None:
    with running_workspace(tmp_path) as space:
        with before_upgrade(space.worker, 3):
            space.bot.chat_postMessage(channel=space.hall, attachments=[CARD])
            released = newest(space)["text"]
            assert "down" in released
            space.worker.raft.time_ms += 100
        newer = space.client(space.as_operator(lambda: make_bot(space.worker.client, "newer")).token)
        posted = space.bot.chat_postMessage(channel=space.hall, attachments=[CARD])
        assert posted["message"]["text"] == newest(space)["text"] == released
        assert newer.conversations_history(channel=space.hall)["messages"][0]["text"] == ""

        stored = space.latest()["Message"]
        for echo in ({"text": released}, {"text": released, "attachments": newest(space)["attachments"]}):
            space.bot.chat_update(channel=space.hall, ts=posted["ts"], **echo)
            assert (space.latest()["Message"], newest(space)["text"]) == (stored, released)
        space.bot.chat_postMessage(channel=space.hall, text="given", attachments=[CARD])
        assert newest(space)["text"] == "given"
