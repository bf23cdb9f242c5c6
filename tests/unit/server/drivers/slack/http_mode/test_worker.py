"""Bots with request URLs, and the status of all bots, on one worker."""

from __future__ import annotations

import os
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import httpx2
import pytest

from raftchat.backup.restore_effects import ended_by_restore
from raftchat.chat.bots.bot_places import TakeOver
from raftchat.chat.events import AccountExported
from raftchat.chat.state import ChatState
from raftchat.datadir import signing_secrets
from raftchat.server.core.bot_endpoints.status import failing_bots
from raftchat.server.core.services import bot_calls
from raftchat.server.drivers.slack.http_mode import retries, sending, transport
from raftchat.server.jobs.domain.former_users import users_of
from raftchat.server.jobs.outgoing import request, sender
from tests.support.blocks import Json, actions, button, next_frame
from tests.support.server.people import FAST, member
from tests.support.server.socket_mode import Office
from tests.support.server.worker import running
from tests.support.stand_ins.http_bot import HttpBot, Reply, Request
from tests.support.waiting import wait_for

NO_LISTENER = Reply(404, '{"error": "unhandled request"}')


class HttpOffice(Office):
    def patch(self, token: str = "", **body: Any) -> httpx2.Response:
        return self.ask("PATCH", "/team/bots/robot", token or self.admin, body)

    def policy(self, **body: Any) -> None:
        assert self.ask("PUT", "/hooks/outgoing", self.admin, body).is_success

    def status(self) -> Json:
        return self.ask("GET", "/team/bots/robot/status", self.admin).json()

    def wait_state(self, state: str, words: str = "") -> None:
        wait_for(state, lambda: (http := self.status()["HTTP"])["State"] == state and words in http["Detail"])

    def failing(self) -> dict[str, str]:
        return self.worker.call(lambda: failing_bots(self.worker.server._services))

    def click(self) -> httpx2.Response:
        assert self.slack("chat.postMessage", channel="hall", text="Choose", blocks=[actions(button("go"))])["ok"]
        path = f"/rooms/hall/messages/{self.state.rooms[b'hall'].last_id}/clicks"
        return self.ask("POST", path, self.zoe, {"Block": "row", "Control": "go"})

    def deploy(self) -> str:
        """Use the command, and return what the person is shown."""
        with self.socket(self.zoe, "?ephemeral=true") as page:
            self.wait_subscribed(1)
            assert self.ask(
                "POST", "/rooms/hall/commands", self.zoe, {"Command": "/deploy", "Text": "a&b=ü"}
            ).is_success
            return next_frame(page, "Ephemeral")["Text"]


@pytest.fixture
def office(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[HttpOffice]:
    monkeypatch.setattr(sender, "pause_s", lambda attempts, retry_after_s: 0.02)
    monkeypatch.setattr(sender, "_REPORT_INTERVAL_S", 0.05)
    monkeypatch.setattr(retries, "RETRY_AFTER_S", (0, 0, 0, 0))
    monkeypatch.setattr(sending, "SOCKET_CHECK_S", 0.1)
    monkeypatch.setattr(bot_calls, "REPEAT_S", 0.1)
    with running(tmp_path, config=FAST) as worker:
        yield (office := HttpOffice(worker))
        encoded = worker.call(office.state.encode)
        assert ChatState.decode(encoded).encode() == encoded


@pytest.fixture
def program(office: HttpOffice) -> Iterator[HttpBot]:
    with HttpBot() as program:
        urls = {"Events": f"{program.url}/events", "Interactivity": f"{program.url}/clicks"}
        program.secret = office.patch(RequestURLs=urls).json()["SigningSecret"]
        office.policy(Allowed=[program.url])
        office.wait_state("active")
        yield program


def manifest(url: str, **settings: Any) -> Json:
    settings |= {"event_subscriptions": {"request_url": f"{url}/e"}, "interactivity": {"request_url": f"{url}/i"}}
    features = {"slash_commands": [{"command": "/deploy", "url": f"{url}/d"}]}
    return {"display_information": {}, "features": features, "settings": settings}


@pytest.mark.slow
def test_a_manifests_urls_are_called_once_they_are_allowed_and_the_program_has_its_secret(office: HttpOffice) -> None:
    with HttpBot() as program:
        secret = office.patch(Manifest=manifest(program.url), Address="https://chat.example/a/").json()["SigningSecret"]
        office.write("early")
        assert (office.status()["HTTP"]["NotAllowed"], program.calls) == ([program.url], 0)
        program.proxy_reply = Reply(200, "It works!")
        office.policy(Allowed=[program.url])
        office.wait_state("unverified", "lacks the challenge")
        program.proxy_reply = None
        office.wait_state("unverified", "SLACK_SIGNING_SECRET")
        assert (office.status()["Connected"], office.status()["Waiting"]) == (False, 1)
        program.secret, program.reply = secret, lambda request: Reply(200, "On *it*")
        assert program.texts_until("early") == ["early"]
        assert (office.deploy(), office.click().status_code) == ("On **it**", 204)
    event, command, *later = program.got
    assert (event.path, command.path, command.payload["text"]) == ("/e", "/d", "a&b=ü")
    assert [each.payload["type"] for each in later if each.path == "/i"] == ["block_actions"]
    assert command.payload["response_url"].startswith("https://chat.example/a/slack/commands/")
    assert "X-Slack-Retry-Num" not in event.headers
    assert secret not in office.ask("GET", "/team/bots", office.admin).text


def test_a_manifest_for_socket_mode_or_with_placeholders_sets_no_urls(office: HttpOffice) -> None:
    leftover = office.patch(Manifest=manifest("https://bot.example", socket_mode_enabled=True)).json()
    assert not {"RequestURLs", "SigningSecret", "Warning"} & leftover.keys()
    placeholder = office.patch(Manifest=manifest("https://<your host>")).json()
    assert ("RequestURLs" in placeholder, "were not set" in placeholder["Warning"]) == (False, True)


def test_wrong_urls_and_api_tokens_are_refused(office: HttpOffice) -> None:
    many = {f"/c{number}": "https://bot.example/" + "a" * 1900 for number in range(9)}
    for urls in ({"Events": "ftp://a"}, {"Event": "https://a"}, {"Commands": {"x": "https://a"}}, {"Commands": many}):
        assert office.patch(RequestURLs=urls).status_code == 422
    token = office.ask("POST", "/me/tokens", office.admin, {"Label": "script"}).json()["Token"]
    assert office.patch(token, RequestURLs={"Events": "https://bot.example"}).json()["code"] == "api_token"
    assert "Warning" in office.patch(token, Manifest=manifest("https://bot.example")).json()
    assert not office.state.bot_endpoints


def retry_numbers(program: HttpBot, text: str) -> list[str | None]:
    return [each.headers.get("X-Slack-Retry-Num") for each in program.got if each.text == text]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("reply", "numbers", "noted"),
    [
        (NO_LISTENER, [None], []),
        (Reply(500), [None, "1", "2", "3", "3"], ["given_up"]),
        (Reply(503), [None] * 5, ["given_up"]),
        (Reply(500, "", "X-Slack-No-Retry: 1\r\n"), [None], ["given_up"]),
    ],
)
def test_an_event_that_a_running_program_keeps_refusing_is_given_up(
    office: HttpOffice, program: HttpBot, reply: Reply, numbers: list[str | None], noted: list[str]
) -> None:
    program.reply = lambda request: reply if request.text == "bad" else Reply()
    office.write("bad")
    office.write("good")
    wait_for("all attempts", lambda: len(program.got) > len(numbers))
    wait_for("the report", lambda: not (found := office.status())["Waiting"] and not found["Unacknowledged"])
    office.wait_state("active")
    assert (retry_numbers(program, "bad"), retry_numbers(program, "good")) == (numbers, [None])
    assert len({each.payload["event_id"] for each in program.got}) == 2
    assert [each["Error"] for each in office.status()["Refused"]] == noted


@pytest.mark.slow
def test_the_status_counts_given_up_events_across_deploys_and_snapshots(office: HttpOffice, program: HttpBot) -> None:
    program.reply = lambda request: Reply(500, "", "X-Slack-No-Retry: 1\r\n")
    for total, texts in ((2, "ab"), (3, "c")):
        office.patch(RequestURLs={"Events": f"{program.url}/{texts}"})
        for text in texts:
            office.write(text)
        wait_for("the warning", lambda total=total: f"given up: {total}, " in "".join(office.status()["Warnings"]))
    assert office.status()["Warnings"][0].endswith("answered 500 Internal Server Error.")
    assert ChatState.decode(office.worker.call(office.state.encode)).bot_endpoints.total_given_up(office.bot.id) == 3
    assert office.ask("DELETE", "/team/bots/robot", office.admin).is_success
    assert not office.state.bot_endpoints.given_up


@pytest.mark.slow
def test_refused_events_hold_up_no_mention_and_the_log_keeps_them_for_the_next_sender(
    office: HttpOffice, program: HttpBot, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(retries, "RETRY_AFTER_S", (3600, 3600))
    program.reply = lambda request: Reply(200 if request.payload["event"]["type"] == "app_mention" else 400)
    office.change("PUT", f"{office.write('first')}/reactions/👍")
    deleted = office.write("deleted")
    office.write("@robot")
    wait_for("the report", lambda: office.status()["Unacknowledged"] == 4 and not office.status()["Waiting"])
    assert [each.payload["event"]["type"] for each in program.got][3:] == ["message", "app_mention"]
    office.change("DELETE", str(deleted))
    wait_for("the deletion", lambda: len(program.got) == 6 and not office.status()["Waiting"])
    office.wait_state("failing", "400")
    assert "If it does not want message.channels, remove" in office.failing()["robot"]
    program.reply, program.got = lambda request: Reply(), []
    office.patch(RequestURLs={"Events": program.url})  # The sender begins again from the log, as a new leader does.
    wait_for("the retries", lambda: not office.place.unacknowledged)
    types = [each.payload["event"].get("subtype") or each.payload["event"]["type"] for each in program.got]
    assert types == ["message", "reaction_added", "message", "message_deleted"]
    assert not any("X-Slack-Retry-Num" in each.headers for each in program.got)


@pytest.mark.slow
def test_a_running_program_is_not_failing_while_an_event_waits_for_its_last_retry(
    office: HttpOffice, program: HttpBot, monkeypatch: pytest.MonkeyPatch
) -> None:
    """That pause is long enough for a notice to all administrators."""
    monkeypatch.setattr(retries, "RETRY_AFTER_S", (0, 3600))
    program.reply = lambda request: Reply(400)
    office.write("unwanted")
    wait_for("the retry", lambda: len(program.got) == 2 and office.status()["Unacknowledged"])
    office.wait_state("active")
    assert (office.failing(), office.status()["Unacknowledged"]) == ({}, 1)


@pytest.mark.slow
@pytest.mark.parametrize(("status", "sent", "given_up"), [(400, 5, 2), (500, 3, 0)])
def test_past_the_limit_of_retries_the_oldest_is_given_up_unless_the_program_fails_at_everything(
    office: HttpOffice, program: HttpBot, monkeypatch: pytest.MonkeyPatch, status: int, sent: int, given_up: int
) -> None:
    monkeypatch.setattr(retries, "RETRY_AFTER_S", (0.3,) * 100)
    for module in (retries, sending):
        monkeypatch.setattr(module, "UNACKNOWLEDGED_MAX", 3)
    program.reply = lambda request: Reply(status)
    for text in "01234":
        office.write(text)
    wait_for("retries", lambda: len(program.got) > 8)
    assert len({each.text for each in program.got}) == sent
    assert (len(office.place.unacknowledged), len(office.status()["Refused"])) == (3, given_up)
    taken: list[str | None] = []
    program.reply = lambda request: taken.append(request.text) or Reply()
    wait_for("all that was kept", lambda: set(taken) == set("01234"[given_up:]))


@pytest.mark.slow
def test_only_the_event_that_a_frozen_program_got_comes_as_a_retry(
    office: HttpOffice, program: HttpBot, monkeypatch: pytest.MonkeyPatch
) -> None:
    def freeze(_: Request) -> Reply:
        monkeypatch.setattr(request, "TIMEOUT_S", 15)  # Only this request is to time out.
        program.reply, program.proxy_reply = lambda request: Reply(), Reply(504)
        thawed.wait()
        return Reply()

    thawed, program.reply = threading.Event(), freeze
    monkeypatch.setattr(request, "TIMEOUT_S", 0.3)
    office.write("first")
    office.write("second")
    office.wait_state("failing", "504")
    thawed.set()
    program.proxy_reply = None
    wait_for("both events", lambda: len(program.got) == 3)
    assert (retry_numbers(program, "first"), retry_numbers(program, "second")) == ([None, "1"], [None])
    assert program.got[-1].headers["X-Slack-Retry-Reason"] == "http_timeout"


@pytest.mark.slow
def test_an_event_that_crashes_the_program_after_each_restart_lets_the_next_one_pass(
    office: HttpOffice, program: HttpBot
) -> None:
    def crash(request: Request) -> Reply:
        program.proxy_reply = Reply(502) if request.text == "poison" else None
        crashed_at[:] = [program.calls]
        return program.proxy_reply or Reply()

    def restart() -> list[str | None]:
        if program.calls > crashed_at[0] + 1:
            program.proxy_reply = None
        return retry_numbers(program, "next")

    crashed_at, program.reply = [program.calls], crash
    office.write("poison")
    office.write("next")
    assert wait_for("the next event", restart) == [None]


@pytest.mark.slow
@pytest.mark.parametrize("reply", [Reply(401), Reply(200, "your installation with this app is no longer available.")])
def test_events_wait_for_a_program_without_an_installation_and_the_status_says_so(
    office: HttpOffice, program: HttpBot, reply: Reply
) -> None:
    program.reply = lambda request: reply
    office.write("first")
    office.write("second")
    office.wait_state("failing", "has no installation")
    assert "SECRET" not in office.status()["HTTP"]["Detail"]
    program.reply = lambda request: Reply()
    program.texts_until("second")
    wait_for("the report", lambda: not (found := office.status())["Waiting"] and not found["Unacknowledged"])
    assert (set(retry_numbers(program, "first")), office.status()["Refused"]) == ({None}, [])


@pytest.mark.slow
@pytest.mark.parametrize("status", [401, 429])
def test_a_401_or_429_for_some_events_holds_up_no_other(office: HttpOffice, program: HttpBot, status: int) -> None:
    program.reply = lambda request: Reply(200 if request.text == "good" else status)
    for text in ("bad", "worse", "good"):
        office.write(text)
    wait_for("both to be given up", lambda: len(office.status()["Refused"]) == 2)
    assert (retry_numbers(program, "good"), retry_numbers(program, "worse")) == ([None], [None] * 5)
    assert "installation" not in str(office.status()["Refused"])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("reply", "later_requests"), [(Reply(401), 2), (Reply(429), 2), (Reply(429, "", "Retry-After: 1\r\n"), 0)]
)
def test_events_wait_in_order_while_all_get_401_or_429(
    office: HttpOffice, program: HttpBot, reply: Reply, later_requests: int
) -> None:
    def recover(request: Request) -> Reply:
        if not taken and request.text != "0":
            return reply
        taken.append(request.text)
        return Reply()

    taken: list[str | None] = []
    program.reply = lambda request: reply
    for text in "012":
        office.write(text)
    attempts = len(program.got) + 8
    wait_for("more attempts than an event has retries", lambda: len(retry_numbers(program, "0")) > attempts)
    assert len([each for each in program.got if each.text != "0"]) == later_requests
    program.reply = recover
    wait_for("all events", lambda: len(taken) == 3)
    assert taken == list("012")


@pytest.mark.slow
def test_a_401_uses_up_no_retries_while_the_program_has_taken_no_event(office: HttpOffice, program: HttpBot) -> None:
    program.reply = lambda request: Reply(500 if len(program.got) == 1 else 401)
    office.write("kept")
    wait_for("more attempts than an event has retries", lambda: len(program.got) > 6)
    assert office.status()["Refused"] == []


@pytest.mark.slow
def test_the_hanging_retry_of_an_event_gives_way_to_a_new_event(
    office: HttpOffice, program: HttpBot, monkeypatch: pytest.MonkeyPatch
) -> None:
    def hang(request: Request) -> Reply:
        if request.text == "slow" and "X-Slack-Retry-Num" in request.headers:
            released.wait()
        return Reply(504 if request.text == "slow" and not released.is_set() else 200)

    released, program.reply = threading.Event(), hang
    monkeypatch.setattr(request, "TIMEOUT_S", 3600)
    monkeypatch.setattr(sending, "_GIVE_WAY_S", 0.05)
    office.write("slow")
    wait_for("the retry", lambda: len(program.got) == 2)
    office.write("new")
    wait_for("the next retry", lambda: len(program.got) == 4)
    released.set()
    assert [each.text for each in program.got] == ["slow", "slow", "new", "slow"]


@pytest.mark.slow
def test_a_401_blames_the_signing_secret_only_if_the_url_check_gets_one_too(
    office: HttpOffice, program: HttpBot
) -> None:
    program.reply = lambda request: Reply(401)
    office.deploy()
    office.wait_state("failing", "has no installation")
    program.secret = "another"
    office.deploy()
    office.wait_state("failing", "SLACK_SIGNING_SECRET")
    office.write("hello")
    office.wait_state("failing", "events. The receiver answered 401 Unauthorized. Does the program have the present")


@pytest.mark.slow
@pytest.mark.parametrize("status", [404, 500, 502, 503])
def test_events_wait_while_only_a_proxy_answers(office: HttpOffice, program: HttpBot, status: int) -> None:
    program.proxy_reply = Reply(status)
    office.change("PUT", f"{office.write('first')}/reactions/👍")
    office.write("second")
    wait_for("more attempts than an event has retries", lambda: program.calls > 12)
    office.wait_state("failing", str(status))
    assert (list(office.failing()), office.status()["Waiting"]) == (["robot"], 3)
    program.proxy_reply = None
    program.texts_until("second")
    assert [each.text or each.payload["event"]["type"] for each in program.got] == ["first", "reaction_added", "second"]
    assert retry_numbers(program, "first") == [None]
    wait_for("the report", lambda: not office.failing() and not office.state.bot_places.notes(0, 2**64))


@pytest.mark.slow
def test_a_failure_ends_without_a_further_event_when_the_program_is_back(office: HttpOffice, program: HttpBot) -> None:
    program.proxy_reply = Reply(502)
    office.write("for members")
    office.wait_state("failing")
    assert office.ask("PUT", "/me/rooms/hall", office.bot.token, {"Joined": False}).is_success
    calls = program.calls
    wait_for("a later attempt", lambda: program.calls > calls + 2)
    program.proxy_reply = None
    office.wait_state("active")
    assert program.got == []


@pytest.mark.slow
def test_a_person_is_told_what_came_of_a_click_or_a_command(office: HttpOffice, program: HttpBot) -> None:
    def told(reply: Reply) -> tuple[str, str]:
        program.reply = lambda request: reply if request.path == "/clicks" else Reply()
        found = office.click().json()
        return found["code"], found["detail"]

    assert told(Reply(500)) == ("bot_failed", "robot answered with the error 500. It may or may not have acted.")
    office.wait_state("failing", "click failed")
    assert told(NO_LISTENER)[0] == "bot_silent"
    office.wait_state("active")
    program.stop()
    assert told(Reply()) == ("bot_offline", "robot cannot be reached, and did not get this.")
    assert office.deploy() == "`/deploy` did not run: the bot cannot be reached."
    assert "Connection refused" in office.status()["Refused"][0]["Detail"]
    office.patch(RequestURLs={"Interactivity": ""})
    assert "has no request URL for this" in told(Reply())[1]


@pytest.mark.slow
def test_a_hanging_program_gets_a_limited_number_of_clicks(
    office: HttpOffice, program: HttpBot, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(transport, "OPEN_MAX", 1)
    program.answers.clear()
    with ThreadPoolExecutor(1) as pool:
        first = pool.submit(office.click)
        wait_for("the click", lambda: any(each.path == "/clicks" for each in program.got))
        assert office.click().json()["detail"] == "robot is busy, and did not get this."
        program.answers.set()
        assert first.result().status_code == 204
    monkeypatch.setattr(bot_calls, "ANSWER_S", 0.5)
    program.answers.clear()
    assert office.click().json()["detail"] == "robot gave no answer. It may or may not have acted."


@pytest.mark.parametrize(("change", "state"), [({"Allowed": []}, "not_allowed"), ({"Enabled": False}, "off")])
def test_the_policy_of_hooks_stops_all_requests(office: HttpOffice, program: HttpBot, change: Json, state: str) -> None:
    office.policy(**change)
    assert office.click().json()["code"] == "bot_offline"
    assert (office.status()["HTTP"]["State"], program.got, office.failing()) == (state, [], {})
    office.policy(Allowed=[program.url], Enabled=True)
    assert program.texts_until("Choose") == ["Choose"]


@pytest.mark.slow
def test_new_tokens_replace_the_secret_and_new_urls_do_not(office: HttpOffice, program: HttpBot) -> None:
    assert "SigningSecret" not in office.patch(RequestURLs={"Events": program.url}).json()
    office.wait_state("active")
    renewed = office.ask("POST", "/team/bots/robot/tokens", office.admin).json()
    office.write("meanwhile")
    office.wait_state("unverified", "401")
    program.secret = renewed["SigningSecret"]
    assert program.texts_until("meanwhile") == ["meanwhile"]
    assert "RequestURLs" not in office.patch(RequestURLs={}).json()


@pytest.mark.slow
def test_a_socket_goes_first_and_its_unacknowledged_events_follow_by_http(office: HttpOffice, program: HttpBot) -> None:
    with office.connect() as socket:
        office.write("unacknowledged")
        office.write("acknowledged")
        socket.until("acknowledged", ack=False)
        assert (office.status()["HTTP"]["State"], program.got) == ("socket", [])
    office.wait_closed()
    wait_for("the report", lambda: not office.place.unacknowledged)
    office.commit(TakeOver(office.bot.id, 0).command())  # As a socket whose node has failed.
    office.write("end")
    assert program.texts_until("end") == ["unacknowledged", "end"]


@pytest.mark.slow
def test_the_status_counts_sockets_of_each_kind_and_warns_of_two(office: HttpOffice) -> None:
    def shows(counts: list[int], warning: str) -> None:
        status = wait_for(warning, lambda: [*(found := office.status())["Sockets"].values()] == counts and found)
        assert (status["Connected"], warning in "".join(status["Warnings"])) == (any(counts), True)

    own = office.bot.token, "?interactions=true"
    with office.socket(office.bot.token, ""):
        shows([0, 0, 1], "has not opened /ws with commands=true")
    with office.socket(office.bot.token, "?commands=true"):
        wait_for("no warning", lambda: (found := office.status())["Connected"] and not found["Warnings"])
    with office.socket(*own), office.socket(*own):
        shows([0, 2, 0], "2 sockets with interactions=true")
    with office.connect(), office.connect():
        shows([2, 0, 0], "The newest gets every")
    shows([0, 0, 0], "")


def test_only_old_and_unused_secrets_are_removed_and_a_damaged_one_counts_as_missing(tmp_path: Path) -> None:
    digests = {secret: signing_secrets.digest_of(secret) for secret in ("used", "unused", "new", "damaged")}
    for secret, digest in digests.items():
        signing_secrets.write(str(tmp_path), secret)
        if secret.endswith("used"):
            os.utime(tmp_path / signing_secrets.FOLDER / digest, (0, 0))
    (tmp_path / signing_secrets.FOLDER / digests["damaged"]).write_text("other")
    signing_secrets.remove_unused(str(tmp_path), {digests["used"]}, 600)
    assert [signing_secrets.read(str(tmp_path), each) for each in digests.values()] == ["used", None, "new", None]


def test_request_urls_stay_among_their_makers_grants_until_they_are_revoked(office: HttpOffice) -> None:
    def listed(token: str) -> list[Json]:
        return [each for each in office.ask("GET", "/me/grants", token).json() if each["Kind"] == "request-urls"]

    leaver = member(office.worker, "leaver", token=office.admin, Role="admin")
    assert office.patch(leaver, RequestURLs={"Events": "https://leaver.example/secret"}).is_success
    assert office.ask("POST", "/team/bots/robot/tokens", office.admin).is_success
    (grant,) = listed(leaver)
    assert (grant["Description"], grant["StoppedBy"]) == (
        "Request URLs of the bot robot at https://leaver.example",
        ["reset", "disable", "delete"],
    )
    assert listed(office.admin) == []
    assert office.ask("DELETE", "/users/leaver", office.admin).is_success
    assert [each["Orphaned"] for each in listed(office.admin)] == [True]
    assert office.ask("DELETE", f"/team/grants/{grant['ID']}", office.admin).is_success
    assert "HTTP" not in office.status()
    assert office.patch(RequestURLs={"Events": "https://team.example/"}).is_success
    assert [each["Orphaned"] for each in listed(office.admin)] == [False]


@pytest.mark.parametrize("is_whole", [True, False])
def test_only_a_whole_export_has_request_urls(office: HttpOffice, is_whole: bool) -> None:
    assert office.patch(RequestURLs={"Events": "https://bot.example/secret"}).is_success
    exported = AccountExported({}, is_whole, None, office.account("robot"))
    office.worker.call(lambda: office.state.tell(exported))
    assert ("bot.example" in str(exported.line)) is is_whole


def test_a_change_of_domain_and_a_restore_name_the_bots_that_they_affect(office: HttpOffice) -> None:
    assert office.patch(RequestURLs={"Events": "https://bot.example/"}, Address="https://old.example").is_success
    assert [user.text for user in users_of(office.state, "old.example")] == ["the bot robot"]
    assert office.patch(Address="https://new.example").is_success
    assert users_of(office.state, "old.example") == []
    assert any("raft-chat hook outgoing --on" in line for line in ended_by_restore(office.state))
