"""Slash commands and ephemeral messages, from a person's request to the bot and back, on one worker."""

from __future__ import annotations

import asyncio
import json
from typing import Any

import httpx2
import pytest
from websockets.sync.client import ClientConnection

from raftchat.chat.bots.bot_passes import REPLY_MS, IssuePass
from raftchat.chat.bots.bot_places import Connect
from raftchat.client import Client, Ephemeral
from raftchat.server.core.services import bot_calls
from raftchat.server.drivers.slack import ids
from tests.support.rest import problem
from tests.support.server import changes
from tests.support.server.socket_mode import Office, Socket
from tests.support.server.sockets import frames
from tests.support.server.team import NAME
from tests.support.server.waits import Wait, during


def use(office: Office, room: str = "hall", token: str = "", **members: Any) -> httpx2.Response:
    return office.ask("POST", f"/rooms/{room}/commands", token or office.zoe, {"Command": "/deploy", **members})


def shown(page: ClientConnection) -> dict[str, Any]:
    while "Ephemeral" not in (frame := json.loads(page.recv(20))):
        pass
    return frame["Ephemeral"]


def test_a_room_offers_the_commands_of_the_bots_that_can_read_it(office: Office) -> None:
    def offered(room: str, token: str) -> list[dict[str, str]]:
        return office.ask("GET", f"/rooms/{room}/commands", token).json()

    deploy = [{"Command": "/deploy", "Bot": "robot"}]
    assert (offered("hall", office.bob), offered(NAME, office.zoe), offered("none", office.zoe)) == (deploy, [], [])
    problem(use(office, NAME), 404, "command_not_found", retryable=False)
    office.let_in("robot")
    assert (offered(NAME, office.zoe), offered(NAME, office.bob)) == (deploy, [])
    problem(use(office, NAME, office.bob), 404, "room_not_found", retryable=False)
    problem(use(office, Command="/other"), 404, "command_not_found", retryable=False)
    problem(use(office, Text="a" * 33_000), 422, "message_too_long", retryable=False)


def test_a_command_is_refused_if_its_bot_is_not_connected(office: Office) -> None:
    problem(use(office), 409, "bot_offline", retryable=False)
    office.begin()
    problem(use(office), 409, "bot_offline", retryable=False)
    office.commit(IssuePass("a" * 64, office.bot.id).command(), Connect(office.bot.id, "a" * 64).command())
    problem(use(office), 409, "bot_offline", retryable=False)


@pytest.mark.slow
def test_answers_reach_the_person_alone_or_the_room(office: Office) -> None:
    root = office.write("a thread")
    with (
        office.connect() as bot,
        office.socket(office.zoe, "?ephemeral=true") as page,
        office.socket(office.zoe) as released,
        office.socket(office.yan, "?ephemeral=true") as other,
    ):
        office.wait_subscribed(3)
        assert use(office, Text=" to mars ").status_code == 202
        payload = (envelope := bot.next())["payload"]
        asked = {"command": "/deploy", "text": "to mars", "channel_id": office.hall, "user_name": "zoe"}
        assert (envelope["type"], asked.items() <= payload.items()) == ("slash_commands", True)
        bot.ack(envelope, text="*soon*")
        assert shown(page).items() >= {"RoomName": "hall", "User": "robot", "Text": "**soon**"}.items()
        answer = office.worker.client.post(payload["response_url"], json={"text": "later"})
        assert (answer.text, answer.headers["content-type"]) == ("ok", "text/html; charset=utf-8")
        assert shown(page)["Text"] == "later"
        assert not frames(released, 0.1) + frames(other, 0.1)

        assert use(office, Thread=root).status_code == 202
        bot.ack(bot.next(), text="for all", response_type="in_channel")
        posted = json.loads(other.recv(20))["Post"]
        assert (posted["User"], posted["Message"], posted["Thread"]) == ("robot", "for all", root)
    stored = b"".join(path.read_bytes() for path in (office.worker.directory / "log").glob("*.log"))
    assert b"for all" in stored
    assert not [
        text for text in ("mars", "soon", payload["response_url"].rpartition("/")[2]) if text.encode() in stored
    ]


def test_a_response_url_has_the_address_of_the_api_whatever_the_handshakes_host(office: Office) -> None:
    """Slack's client for Python leaves the port out of that header."""
    port = office.worker.port
    with Socket(office.url().replace(f"127.0.0.1:{port}", f"localhost:{port}")) as bot:
        assert use(office).status_code == 202
        assert bot.next()["payload"]["response_url"].startswith(f"http://127.0.0.1:{port}/slack/commands/")


def test_the_person_is_told_if_the_bot_does_not_acknowledge(office: Office, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(bot_calls, "ANSWER_S", 0.05)
    with office.connect(), office.socket(office.zoe, "?ephemeral=true") as page:
        office.wait_subscribed(1)
        assert use(office).status_code == 202
        assert shown(page)["Text"].startswith("`/deploy` got no answer")


def test_a_response_url_has_the_bots_rights_for_half_an_hour(office: Office) -> None:
    def respond(url: str, body: Any) -> tuple[int, str]:
        answer = office.worker.client.post(url, json=body)
        return answer.status_code, answer.text if answer.is_success else answer.json()["error"]

    office.let_in("robot")
    with office.connect() as bot:
        assert use(office, NAME).status_code == 202
        url, public = bot.next()["payload"]["response_url"], {"text": "hi", "response_type": "in_channel"}
    assert (respond(url, public), office.texts(office.zoe)[-1]) == ((200, "ok"), "hi")
    assert (respond(url, {}), respond(url, [])) == ((400, "no_text"), (400, "invalid_payload"))
    assert respond(f"/slack/commands/{office.url().rpartition('=')[2]}", public) == (404, "expired_url")
    office.take_out("robot")
    assert respond(url, public) == respond(url, {"text": "hi"}) == (404, "channel_not_found")
    office.worker.raft.time_ms += REPLY_MS
    office.let_in("robot")
    assert respond(url, public) == (404, "expired_url")


def test_post_ephemeral_reaches_only_a_reader_of_a_room_that_the_bot_reads(office: Office) -> None:
    def post(channel: str, name: str, **more: str) -> str:
        user = ids.user_id(office.account(name))
        return office.slack("chat.postEphemeral", channel=channel, user=user, text="psst", **more).get("error", "")

    private = ids.channel_id(office.state, NAME.encode())
    assert post(private, "zoe") == "channel_not_found"
    office.let_in("robot")
    assert post(private, "bob") == "user_not_in_channel"
    assert post(private, "yan", token=office.zoe) == "not_allowed_token_type", "REST has no unstored messages"
    ts = office.slack("chat.postMessage", channel=private, text="a thread")["ts"]
    with office.socket(office.zoe, "?ephemeral=true") as page:
        office.wait_subscribed(1)
        assert not post(private, "zoe", thread_ts=ts)
        thread = office.state.rooms[NAME.encode()].last_id
        assert shown(page) == {"RoomName": NAME, "User": "robot", "Text": "psst", "Thread": thread}


def test_the_python_client_uses_a_command_and_gets_the_answer(office: Office) -> None:
    async def ask() -> object:
        chat = Client(f"http://127.0.0.1:{office.worker.port}", token=office.zoe)
        async with asyncio.timeout(20), chat, chat.stream(ephemeral=True) as stream:
            assert await chat.commands("hall") == {"/deploy": "robot"}
            await chat.run_command("hall", "/deploy", "now")
            bot.ack(envelope := bot.next(), text=envelope["payload"]["text"])
            return await anext(stream)

    with office.connect() as bot:
        assert asyncio.run(ask()) == Ephemeral("hall", "robot", "now", None)


def test_an_answer_that_also_deletes_the_original_is_posted(office: Office) -> None:
    with office.connect() as socket:
        use(office)
        socket.ack(envelope := socket.next())
        for answer in ({}, {"text": "Done", "response_type": "in_channel"}):
            url = envelope["payload"]["response_url"]
            assert office.worker.client.post(url, json=answer | {"delete_original": True}).text == "ok"
    assert office.texts(office.zoe, "hall") == ["Done"]


def test_the_person_is_told_if_the_room_refuses_the_bots_answer(office: Office) -> None:
    assert office.ask("PUT", "/rooms/hall/settings", office.admin, {"Announcements": True}).is_success
    with office.connect() as socket, office.socket(office.zoe, "?ephemeral=true") as page:
        office.wait_subscribed(1)
        assert use(office).status_code == 202
        socket.ack(socket.next(), text="6", response_type="in_channel")
        assert shown(page)["Text"].startswith("The answer to `/deploy` was refused: `restricted_action")


def test_a_response_url_that_expires_while_the_body_arrives_posts_nothing(office: Office) -> None:
    with office.connect() as bot:
        assert use(office).status_code == 202
        url = bot.next()["payload"]["response_url"]
    office.wait_closed()
    office.worker.raft.time_ms += REPLY_MS
    with during(office.worker, Wait.BODY, changes.archiving(NAME)):  # Any entry brings the later time.
        answer = office.worker.client.post(url, json={"text": "late", "response_type": "in_channel"})
    assert answer.json()["error"] == "expired_url"


def test_no_ephemeral_message_reaches_a_reader_who_was_just_removed(office: Office) -> None:
    office.let_in("robot")
    channel, yan = ids.channel_id(office.state, NAME.encode()), office.account("yan")
    with during(office.worker, Wait.READ_ROUND, changes.removal(yan), skip=1):  # The first round finds the channel.
        answer = office.slack("chat.postEphemeral", channel=channel, user=ids.user_id(yan), text="psst")
    assert answer["error"] == "user_not_in_channel"


@pytest.mark.parametrize("is_gone", [False, True])
def test_response_url_refuses_an_answer_whose_thread_is_gone(office, is_gone):
    root = office.write("a thread")
    with office.connect() as bot:
        assert use(office, Thread=root).status_code == 202
        url = bot.next()["payload"]["response_url"]
    if is_gone:
        assert office.ask("DELETE", f"/rooms/hall/messages/{root}", office.zoe).is_success
    answer = office.worker.client.post(url, json={"text": "for the thread", "response_type": "in_channel"})
    assert answer.text == ('{"ok":false,"error":"message_not_found"}' if is_gone else "ok")
