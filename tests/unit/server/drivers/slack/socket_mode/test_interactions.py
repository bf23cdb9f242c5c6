"""Clicks, forms, shortcuts, homes and assistants, from a person's request to the bot and back, on one worker."""

from __future__ import annotations

import asyncio
import json
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import httpx2
import pytest

from raftchat.client import Click, Client
from raftchat.server.core.services import bot_calls
from raftchat.server.core.services.shown_views import ShownViews
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.delivery.requests import Requests
from tests.support.blocks import Json, actions, button, field, modal, next_frame, options, plain, section
from tests.support.rest import problem
from tests.support.server.people import member
from tests.support.server.socket_mode import Office, Socket, event_of, gists
from tests.support.server.team import NAME
from tests.support.slack_types import assert_typed

MENU = {"type": "static_select", "action_id": "size", "options": options("small", "large")}
SHORTCUTS = [{"Label": "Order", "Name": "order"}, {"Label": "Quote", "Name": "quote", "OnMessage": True}]
FIELDS = {
    "note": (field("note", "plain_text_input", max_length=5), ["hi"], {"value": "hi"}),
    "count": (field("count", "number_input", min_value="1", is_decimal_allowed=False), ["2"], {"value": "2"}),
    "day": (field("day", "datepicker"), ["2027-01-02"], {"selected_date": "2027-01-02"}),
    "moment": (field("moment", "datetimepicker"), ["1970-01-01T00:01:00Z"], {"selected_date_time": 60}),
    "extras": (field("extras", "checkboxes", options=options("a", "b")), ["b"], {"selected_options": options("b")}),
    "mail": (field("mail", "email_text_input", optional=True), [], {"value": None}),
}
"""The block, what the person enters, and what the bot gets."""


class Desk:
    """zoe's page, and the bot's socket."""

    def __init__(self, office: Office, bot: Socket, page: Any) -> None:
        self.office, self.bot, self.page = office, bot, page

    def post(self, room: str = "hall", **arguments: Any) -> str:
        """The path for clicks on the bot's new message."""
        answer = self.office.slack("chat.postMessage", channel=room, text="Choose", **arguments)
        assert answer["ok"], answer
        return f"/rooms/{room}/messages/{self.office.state.rooms[room.encode()].last_id}/clicks"

    def use(self, path: str, body: Json, ack: Json | None = None, token: str = "") -> tuple[Json, httpx2.Response]:
        """What the bot gets, and what the person gets once the bot has acknowledged it."""
        body = body if path.endswith(("/home", "/threads")) else {"Trigger": "tab"} | body
        with ThreadPoolExecutor(1) as pool:
            answer = pool.submit(self.office.ask, "POST", path, token or self.office.zoe, body)
            while not (envelope := self.bot.next())["envelope_id"].startswith("interaction"):
                self.bot.ack(envelope)
            self.bot.ack(envelope, **(ack or {}))
            return envelope["payload"], answer.result()

    def open(self, view: Json) -> Json:
        trigger = self.use("/me/bots/robot/shortcuts", {"Name": "order"})[0]["trigger_id"]
        assert (answer := self.office.slack("views.open", trigger_id=trigger, view=view))["ok"], answer
        return next_frame(self.page, "View")

    def submit(self, view: Json, ack: Json | None = None, **values: list[str]) -> tuple[Json, Json]:
        state = {name: {name: each} for name, each in values.items()}
        payload, answer = self.use("/me/offers", {"Offer": view["Offer"], "Operation": "submit", "State": state}, ack)
        return payload, answer.json()

    def respond(self, payload: Json, **reply: Any) -> None:
        assert self.office.worker.client.post(payload["response_url"], json=reply).text == "ok"

    def assert_nothing_came(self) -> None:
        self.office.write("end")
        while event_of(envelope := self.bot.next()).get("text") != "end":
            assert envelope["type"] == "events_api"


@pytest.fixture
def desk(office: Office) -> Iterator[Desk]:
    office.set_options(Shortcuts=SHORTCUTS, Home=True, Assistant=True)
    with office.connect() as bot, office.socket(office.zoe, "?ephemeral=true&interactions=true&answers=true") as page:
        office.wait_subscribed(1)
        yield Desk(office, bot, page)


@pytest.mark.slow
def test_a_click_reaches_the_bot_and_its_answer_replaces_or_deletes_the_message(desk: Desk) -> None:
    path = desk.post(blocks=[actions(button("go", value="<7>"), MENU)])
    payload, answer = desk.use(path, {"Block": "row", "Control": "go", "State": {"row": {"size": ["large"]}}})
    assert (answer.status_code, payload["type"], payload["user"]["username"]) == (204, "block_actions", "zoe")
    assert (payload["actions"][0]["action_id"], payload["actions"][0]["value"]) == ("go", "<7>")
    assert payload["state"]["values"]["row"]["size"] == {
        "type": "static_select",
        "selected_option": options("large")[0],
    }
    assert payload["message"]["ts"] == payload["container"]["message_ts"]
    for forged in (payload["response_url"] + "0", payload["response_url"].rpartition(".")[0]):
        assert desk.office.worker.client.post(forged, json={"text": "x"}).json()["error"] == "expired_url"
    desk.respond(payload, text="only you", replace_original=False)
    assert next_frame(desk.page, "Ephemeral")["Text"] == "only you"
    desk.respond(payload, text="Done")
    edited = next_frame(desk.page, "Edited")
    assert (edited["Message"], {"Layout", "Source"} & edited.keys()) == ("Done", set())
    problem(
        desk.office.ask("POST", path, desk.office.zoe, {"Block": "row", "Control": "go"}),
        409,
        "not_offered",
        retryable=False,
    )
    desk.respond(payload, delete_original=True)
    assert desk.office.texts(desk.office.zoe, "hall") == []


def test_what_a_message_does_not_offer_reaches_no_bot(desk: Desk) -> None:
    office, people = desk.office, {"type": "users_select", "action_id": "who"}
    path = desk.post(
        blocks=[actions(button("go", value="7"), MENU, people, {"type": "channels_select", "action_id": "where"})]
    )
    uses = (
        ("go", ["8"]),
        ("size", ["huge"]),
        ("size", ["small", "large"]),
        ("who", ["nobody"]),
        ("where", [NAME]),
        ("stop", []),
    )
    for control, values in uses:
        body = {"Block": "row", "Control": control, "Values": values}
        problem(office.ask("POST", path, office.bob, body), 409, "not_offered", retryable=False)
    desk.assert_nothing_came()
    payload, _ = desk.use(
        path, {"Block": "row", "Control": "go", "State": {"row": {"size": ["huge"]}, "x": {"y": ["z"]}}}
    )
    assert "huge" not in json.dumps(payload)
    assert payload["state"]["values"].keys() == {"row"}


def test_only_who_may_post_there_clicks(desk: Desk) -> None:
    office, go = desk.office, {"Block": "row", "Control": "go"}
    office.let_in("robot")
    public, private = (desk.post(room, blocks=[actions(button("go"))]) for room in ("hall", NAME))
    reader = office.ask("POST", "/me/tokens", office.zoe, {"ReadOnly": True}).json()["Token"]

    def refusal(path: str, token: str) -> str:
        return office.ask("POST", path, token, go).json()["code"]

    assert (refusal(public, ""), refusal(public, reader)) == ("login_required", "token_read_only")
    assert refusal(private, office.bob) == "message_not_found"
    office.take_out("robot")
    assert refusal(private, office.zoe) == "bot_offline"
    office.ask("PUT", "/rooms/hall/settings", office.admin, {"Announcements": True})
    assert refusal(public, office.bob) == "announcements_only"
    office.ask("PUT", "/rooms/hall/settings", office.admin, {"Announcements": False, "Archived": True})
    assert refusal(public, office.admin) == "room_archived"
    office.ask("PUT", "/rooms/hall/settings", office.admin, {"Archived": False})
    desk.assert_nothing_came()


@pytest.mark.slow
def test_a_bot_that_is_away_frozen_or_silent_says_so_and_gets_no_click_later(
    desk: Desk, monkeypatch: pytest.MonkeyPatch
) -> None:
    office, go = desk.office, {"Block": "row", "Control": "go"}
    path = desk.post(blocks=[actions(button("go"))])
    with monkeypatch.context() as frozen:
        frozen.setattr(bot_calls, "READING_S", 0.1)
        frozen.setattr(desk.bot.raw.protocol, "send_frame", lambda frame: None)  # No pong.
        problem(office.ask("POST", path, office.zoe, go), 409, "bot_offline", retryable=False)
        assert (
            office.ask("GET", "/team/bots/robot/status", office.admin).json()["Refused"][0]["Error"] == "not_responding"
        )
        assert office.ask("POST", "/rooms/hall/commands", office.zoe, {"Command": "/deploy"}).status_code == 202
        assert "did not run" in next_frame(desk.page, "Ephemeral")["Text"]
    desk.assert_nothing_came()
    monkeypatch.setattr(bot_calls, "ANSWER_S", 0.1)
    problem(office.ask("POST", path, office.zoe, go), 409, "bot_silent", retryable=False)
    desk.bot.raw.close()
    office.wait_closed()
    problem(office.ask("POST", path, office.zoe, go), 409, "bot_offline", retryable=False)
    with office.connect() as desk.bot:
        desk.assert_nothing_came()


@pytest.mark.slow
def test_an_answer_keeps_its_form_when_the_reply_to_a_click_replaces_its_buttons(desk: Desk) -> None:
    started = desk.office.slack("chat.startStream", channel="hall", markdown_text="# Hi")
    path = f"/rooms/hall/messages/{desk.office.state.rooms[b'hall'].last_id}/clicks"
    desk.office.slack("chat.stopStream", channel=started["channel"], ts=started["ts"], blocks=[actions(button("go"))])
    assert "Layout" in next_frame(desk.page, "Edited")
    payload, _ = desk.use(path, {"Block": "row", "Control": "go"})
    desk.respond(payload, blocks=[payload["message"]["blocks"][0], section("Thanks")])
    assert next_frame(desk.page, "Edited")["Message"] == "# Hi\nThanks"


@pytest.mark.slow
def test_a_click_whose_person_has_given_up_is_dropped(desk: Desk, monkeypatch: pytest.MonkeyPatch) -> None:
    """As when a frozen node wakes up, and finds the signal."""
    office = desk.office
    late = {"operation": "shortcut", "index": 1, "person": office.account("zoe"), "name": "order", "asker": 1 << 52}
    calls = bot_calls.BotCalls.of(office.worker.server._services)
    desk.use("/me/bots/robot/shortcuts", {"Name": "order"})
    ended, interact = threading.Event(), Requests._interact

    async def watched(*arguments: Any) -> None:
        await interact(*arguments)
        ended.set()

    monkeypatch.setattr(Requests, "_interact", watched)
    monkeypatch.setattr(bot_calls, "REPEAT_S", 0.01)
    office.worker.call(lambda: calls.holders[office.place.holder](late))
    assert ended.wait(20)
    desk.assert_nothing_came()


def test_a_form_is_checked_submitted_and_shows_the_bots_errors(desk: Desk) -> None:
    office, entered = desk.office, {name: values for name, (_, values, _) in FIELDS.items()}
    view = desk.open(modal(*(block for block, _, _ in FIELDS.values()), callback_id="order", private_metadata="hidden"))
    assert (view["Operation"], view["Trigger"], "hidden" in json.dumps(view)) == ("open", "tab", False)
    wrong = {"note": ["too long"], "count": ["0"], "day": ["tomorrow"], "extras": [], "mail": ["nobody"]}
    state = {name: {name: values} for name, values in (entered | wrong).items()}
    refused = office.ask(
        "POST", "/me/offers", office.zoe, {"Offer": view["Offer"], "Operation": "submit", "State": state}
    )
    assert refused.json()["Mistakes"].keys() == wrong.keys()
    desk.assert_nothing_came()

    payload, result = desk.submit(view, {"response_action": "errors", "errors": {"note": "Say more."}}, **entered)
    assert result == {"Mistakes": {"note": "Say more."}, "Closes": ""}
    assert (payload["view"]["callback_id"], payload["view"]["private_metadata"]) == ("order", "hidden")
    for name, (block, _, got) in FIELDS.items():
        assert payload["view"]["state"]["values"][name][name] == {"type": block["element"]["type"], **got}
    assert desk.submit(view, **entered)[1] == {"Mistakes": {}, "Closes": "form"}


def test_an_offer_is_for_one_person_and_ends_with_its_bots_tokens(desk: Desk) -> None:
    office, offer = desk.office, desk.open(modal())["Offer"]

    def submit(token: str, offer: str) -> None:
        answer = office.ask("POST", "/me/offers", token, {"Offer": offer, "Operation": "submit"})
        problem(answer, 409, "offer_ended", retryable=False)

    submit(office.yan, offer)
    for broken in ("", ".", offer[:-9], "²." + offer, "9" * 5000):
        submit(office.zoe, broken)
    office.ask("POST", "/team/bots/robot/tokens", office.admin)
    submit(office.zoe, offer)


@pytest.mark.slow
def test_forms_are_pushed_and_updated_within_slacks_limits(desk: Desk) -> None:
    office, first = desk.office, desk.open(modal(external_id="mine"))
    desk.submit(first, {"response_action": "push", "view": modal(actions(button("more")), title="Second")})
    second = next_frame(desk.page, "View")
    payload, _ = desk.use("/me/offers", {"Offer": second["Offer"], "Block": "row", "Control": "more"})
    assert payload["view"]["root_view_id"] == payload["view"]["previous_view_id"] == first["ID"]
    assert office.slack("views.push", trigger_id=payload["trigger_id"], view=modal())["ok"]
    third = next_frame(desk.page, "View")
    _, refused = desk.submit(third, {"response_action": "push", "view": modal()})
    assert (refused["code"], "push_limit_reached" in refused["detail"]) == ("bot_failed", True)

    update = {"view_id": second["ID"], "hash": payload["view"]["hash"], "view": modal(title="New")}
    assert [office.slack("views.update", **update).get("error") for _ in range(2)] == [None, "hash_conflict"]
    assert office.slack("views.update", external_id="mine", view=modal(title="First"))["ok"]
    updates = [next_frame(desk.page, "View") for _ in range(2)]
    assert [(each["ID"], each["Title"]) for each in updates] == [(second["ID"], "New"), (first["ID"], "First")]
    for view in (modal(title="a" * 25), modal(*[section("a")] * 101), modal(field("a", "datepicker"), submit=None)):
        assert office.slack("views.update", view_id=first["ID"], view=view)["error"] == "invalid_arguments"
    assert office.slack("views.open", trigger_id="6.1.tab.", view=modal())["error"] == "expired_trigger_id"


@pytest.mark.parametrize(("hold_s", "shown"), [(60, ["Ack", "Call"]), (0, ["Call", "Ack"])])
def test_views_update_follows_the_ack_of_a_submission_unless_the_bot_awaits_the_update(
    desk: Desk, monkeypatch: pytest.MonkeyPatch, hold_s: int, shown: list[str]
) -> None:
    """Bolt starts a lazy listener before it sends the acknowledgement, so the listener's result can arrive first."""
    office, form, arrived, named = desk.office, desk.open(modal()), threading.Event(), ShownViews.named
    monkeypatch.setattr("raftchat.server.core.services.shown_views.HOLD_S", hold_s)
    monkeypatch.setattr(ShownViews, "named", lambda *given: arrived.set() or named(*given))
    with ThreadPoolExecutor(2) as pool:
        pool.submit(office.ask, "POST", "/me/offers", office.zoe, {"Offer": form["Offer"], "Operation": "submit"})
        envelope = desk.bot.next()
        update = pool.submit(office.slack, "views.update", view_id=form["ID"], view=modal(title="Call"))
        assert arrived.wait(20) if hold_s else update.result()["ok"]
        desk.bot.ack(envelope, response_action="update", view=modal(title="Ack"))
        assert [next_frame(desk.page, "View")["Title"] for _ in shown] == shown


def test_an_ephemeral_message_has_buttons_and_is_replaced_and_withdrawn(desk: Desk) -> None:
    office, index = desk.office, desk.office.state.applied_index
    user = ids.user_id(office.account("zoe"))
    assert office.slack("chat.postEphemeral", channel="hall", user=user, blocks=[actions(button("yes"))])["ok"]
    shown = next_frame(desk.page, "Ephemeral")
    assert office.state.applied_index == index
    payload, _ = desk.use("/me/offers", {"Offer": shown["Offer"], "Block": "row", "Control": "yes"})
    assert (payload["container"]["is_ephemeral"], "message" in payload) == (True, False)
    desk.respond(payload, text="Thanks")
    assert {"ID": shown["ID"], "Replaces": True, "Text": "Thanks"}.items() <= next_frame(desk.page, "Ephemeral").items()
    desk.respond(payload, delete_original=True)
    assert next_frame(desk.page, "Withdrawn") == shown["ID"]


def test_the_buttons_of_an_attachment_work_as_they_did_before_blocks(desk: Desk) -> None:
    choices = [{"type": "button", "name": "game", "text": name, "value": name} for name in ("chess", "go")]
    path = desk.post(attachments=[{"text": "Play?", "callback_id": "games", "actions": choices}])
    payload, _ = desk.use(path, {"Block": "attachment 1", "Control": "1"}, {"text": "Go it is"})
    assert (payload["callback_id"], payload["actions"]) == (
        "games",
        [{"name": "game", "type": "button", "value": "go"}],
    )
    assert desk.office.texts(desk.office.zoe, "hall") == ["Go it is"]


@pytest.mark.slow
def test_an_assistants_thread_begins_with_its_context_and_gets_a_title(desk: Desk) -> None:
    office = desk.office
    for context, known in ((NAME, None), ("hall", office.hall)):
        made = office.ask("POST", "/me/bots/robot/threads", office.zoe, {"Context": context}).json()
        thread = event_of(desk.bot.next())["assistant_thread"]
        assert (thread["user_id"], thread["context"].get("channel_id")) == (ids.user_id(office.account("zoe")), known)
    place = {"channel_id": thread["channel_id"], "thread_ts": thread["thread_ts"]}
    assert office.slack("assistant.threads.setTitle", **place, title="@all *sums*")["ok"]
    first = next_frame(desk.page, "Edited")
    assert (first["ID"], first["Message"], {"EditedAt", "Mentions"} & first.keys()) == (
        made["ID"],
        r"\@all \*sums\*",
        set(),
    )
    office.write("outside a thread", made["RoomName"])
    while (event := event_of(desk.bot.next())).get("text") != "outside a thread":
        pass
    assert event["thread_ts"] == event["ts"]


def test_an_agents_session_shows_its_status_and_keeps_its_first_title_until_renamed(desk: Desk) -> None:
    office = desk.office
    room = office.ask("POST", "/me/bots/robot/threads", office.zoe, {}).json()["RoomName"]
    thread = event_of(desk.bot.next())["assistant_thread"]
    place = {"channel_id": thread["channel_id"], "thread_ts": thread["thread_ts"]}
    for status, title, shown in (("processing", "First", "is working…"), ("active", "Second", "")):
        assert office.slack("agents.sessions.setStatus", **place, status=status, title=title)["status"] == status
        assert (next_frame(desk.page, "Hint")["Status"], office.texts(office.zoe, room)) == (shown, ["First"])
    assert office.slack("agents.sessions.setStatus", **place, status="busy")["error"] == "invalid_arguments"
    assert office.slack("agents.sessions.rename", **place, title="Third")["ok"]
    assert office.texts(office.zoe, room) == ["Third"]


def test_a_bot_of_our_own_api_gets_its_clicks_on_its_socket(office: Office) -> None:
    layout = [{"Type": "controls", "Controls": [{"Type": "button", "Name": "yes", "Label": "Yes", "Value": "1"}]}]
    url = f"http://127.0.0.1:{office.worker.port}"

    async def run() -> None:
        async with Client(url, token=office.bot.token) as bot, Client(url, token=office.zoe) as zoe:
            id = (await bot.post("hall", "Deploy?", layout=layout)).id
            async with bot.stream(clicks=True) as stream, asyncio.timeout(20):
                await zoe.click("hall", id, "yes")
                assert await anext(stream) == Click("hall", id, "zoe", "", "yes", ("1",), {})
            await bot.edit("hall", id, "Deployed")
            assert not (await zoe.message("hall", id)).layout

    asyncio.run(run())


def test_a_mention_that_an_edit_adds_comes_once_whenever_the_bot_connects(office: Office) -> None:
    office.begin()
    away = office.write("hello")
    office.change("PATCH", str(away), {"Message": "hello @robot"})
    office.write("end")
    with office.connect() as socket:
        assert gists(socket.until("end")).count(f"app_mention hello <@{ids.user_id(office.bot.id)}>") == 1
        there = office.write("again")
        socket.until("again")
        for text in ("again @robot", "again, @robot"):
            office.change("PATCH", str(there), {"Message": text})
        office.write("end")
        assert [event_of(each)["type"] for each in socket.until("end")].count("app_mention") == 1


def test_a_bot_that_must_be_invited_has_only_its_rooms(office: Office) -> None:
    office.set_options(InvitedOnly=True)
    office.create("lobby", office.zoe)
    lobby = ids.channel_id(office.state, b"lobby")
    with office.connect() as socket:
        office.write("@robot unheard", "lobby")
        for method in ("chat.postMessage", "conversations.history"):
            assert office.slack(method, channel=lobby, text="x")["error"] == "not_in_channel"
        assert office.ask("PUT", "/rooms/lobby/people/robot", office.zoe).is_success
        office.write("heard", "lobby")
        assert gists(socket.until("heard")) == ["member_joined_channel"]
        assert office.ask("DELETE", "/rooms/lobby/people/robot", office.zoe).json()["code"] == "admin_only"
        assert office.ask("DELETE", "/rooms/lobby/people/robot", office.admin).is_success
        office.write("@robot unheard", "lobby")
        office.write("end")
        assert gists(socket.until("end")) == []


def test_the_status_tells_of_the_socket_the_waiting_events_and_the_refused_calls(office: Office) -> None:
    def status() -> Json:
        return office.ask("GET", "/team/bots/robot/status", office.admin).json()

    with office.connect() as socket:
        office.write("seen")
        socket.until("seen")
        assert status()["Connected"]
    office.wait_closed()
    office.write("one")
    office.write("two", NAME)
    office.write("@robot three")
    office.slack("rtm.connect")
    office.slack("users.lookupByEmail", email="a@example.org")
    office.ask("POST", f"/rooms/{NAME}", office.bot.token, {"Message": "x"})
    office.slack("chat.delete", office.zoe)
    found = status()
    assert (found["Connected"], found["Waiting"]) == (False, 3)
    assert [(each["Call"], each["Error"]) for each in found["Refused"]] == [
        (f"POST /rooms/{NAME}", "room_private"),
        ("users.lookupByEmail", "missing_scope"),
        ("rtm.connect", "unknown_method"),
    ]
    assert office.ask("GET", "/team/bots/robot/status", office.zoe).status_code == 403


def test_a_manifest_sets_what_a_bot_offers_and_pages_are_told(desk: Desk) -> None:
    office, shortcut = desk.office, {"name": "Vote", "type": "message", "callback_id": "vote"}
    assert next_frame(desk.page, "Bots")[0]["Home"]
    features = {"slash_commands": [{"command": "/poll"}], "shortcuts": [shortcut]}
    office.set_options(Manifest={"display_information": {"name": "Polls"}, "features": features}, Assistant=True)
    offers = {"Home": False, "Assistant": True, "Shortcuts": [{"Label": "Vote", "Name": "vote", "OnMessage": True}]}
    assert next_frame(desk.page, "Bots") == [{"User": "robot", "InvitedOnly": False, **offers}]
    assert office.state.bots.by_id[office.bot.id].commands == ("/poll",)
    refused = office.ask("PATCH", "/team/bots/robot", office.admin, {"Manifest": {"name": "a package"}})
    problem(refused, 422, "manifest_invalid", retryable=False)
    assert office.slack("views.publish", user_id=ids.user_id(office.account("zoe")), view={})["error"] == "not_enabled"


@pytest.mark.deep
def test_every_payload_and_event_passes_the_types_of_slacks_sdks(desk: Desk, tmp_path: Path) -> None:
    office, typed = desk.office, []
    good, bad = ({"text": plain(each), "value": each} for each in ("good", "bad"))
    uses = {
        "Button": (button("x", value="1"), []),
        "StaticSelect": (MENU, ["small"]),
        "MultiStaticSelect": (MENU | {"type": "multi_static_select"}, ["small"]),
        "Overflow": (MENU | {"type": "overflow"}, ["small"]),
        "RadioButtons": (MENU | {"type": "radio_buttons"}, ["small"]),
        "Checkboxes": (MENU | {"type": "checkboxes"}, ["small"]),
        "UsersSelect": ({"type": "users_select"}, ["yan"]),
        "MultiUsersSelect": ({"type": "multi_users_select"}, ["yan"]),
        "ConversationsSelect": ({"type": "conversations_select"}, ["hall"]),
        "MultiChannelsSelect": ({"type": "multi_channels_select"}, ["hall"]),
        "Datepicker": ({"type": "datepicker"}, ["2027-01-02"]),
        "Timepicker": ({"type": "timepicker"}, ["09:30"]),
        "FeedbackButtons": ({"type": "feedback_buttons", "positive_button": good, "negative_button": bad}, ["bad"]),
        "IconButton": (button("x", value="1") | {"type": "icon_button", "icon": "trash"}, []),
    }
    path = desk.post(blocks=[actions(*(element | {"action_id": name} for name, (element, _) in uses.items()))])
    for name, (_, values) in uses.items():
        payload, _ = desk.use(path, {"Block": "row", "Control": name, "Values": values})
        typed.append((f"bolt.BlockAction<bolt.{name}Action>", payload))
    quote = {"Name": "quote", "RoomName": "hall", "ID": office.write("wise words")}
    typed.append(("bolt.MessageShortcut", desk.use("/me/bots/robot/shortcuts", quote)[0]))
    typed.append(("bolt.GlobalShortcut", desk.use("/me/bots/robot/shortcuts", {"Name": "order"})[0]))
    where = field("where", "conversations_select", response_url_enabled=True)
    view = desk.open(modal(where, *(block for block, _, _ in FIELDS.values()), notify_on_close=True))
    submitted, _ = desk.submit(view, where=["hall"], **{name: values for name, (_, values, _) in FIELDS.items()})
    desk.respond(submitted["response_urls"][0], text="Ordered", response_type="in_channel")
    typed.append(("bolt.ViewSubmitAction", submitted))
    typed.append(("bolt.ViewClosedAction", desk.use("/me/offers", {"Offer": view["Offer"], "Operation": "close"})[0]))
    typed.append(("bolt.EnvelopedEvent<types.AppHomeOpenedEvent>", desk.use("/me/bots/robot/home", {})[0]))

    thread = office.ask("POST", "/me/bots/robot/threads", office.zoe, {"Context": "hall"}).json()["ID"]
    office.create("new", office.zoe)
    office.write("first", "newer")
    office.worker.client.headers.pop("X-Forwarded-For")
    member(office.worker, "kim")
    office.change("PATCH", str(quote["ID"]), {"Message": "@robot wise words"})
    office.write("end")
    names = {"assistant_thread_started", "channel_created", "team_join", "app_mention"}
    events = [each["payload"] for each in desk.bot.until("end") if event_of(each)["type"] in names]
    assert {each["event"]["type"] for each in events} == names
    events.append(desk.use("/me/bots/robot/threads", {"Context": "new", "Thread": thread})[0])
    typed += [
        (f"bolt.EnvelopedEvent<types.{each['event']['type'].title().replace('_', '')}Event>", each) for each in events
    ]
    office.ask("POST", "/rooms/hall/commands", office.zoe, {"Command": "/deploy"})
    typed.append(("bolt.SlashCommand", desk.bot.next()["payload"]))
    assert_typed(typed, tmp_path)
