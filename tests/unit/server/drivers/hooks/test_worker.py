"""Hooks on one worker: routes, rights, sending, the command line and the Python client."""

from __future__ import annotations

import asyncio
import json
import re
import threading
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from standardwebhooks import Webhook

from raftchat.chat.events import Restored
from raftchat.chat.hooks import registry
from raftchat.chat.hooks.commands import Progress, create_hook, report_progress
from raftchat.chat.rooms.direct import open_direct
from raftchat.chat.state import ChatState
from raftchat.client import Client, SyncClient
from raftchat.server.core.views.slack_ts import ts_of
from raftchat.server.drivers.slack.shapes import time_ms_of
from raftchat.server.jobs.outgoing import request, sender
from tests.support.bots import bot_client, make_bot
from tests.support.server.hooks import Office
from tests.support.server.late_previews import LINK, previews_after
from tests.support.server.operator import Operator
from tests.support.server.people import FAST, member
from tests.support.server.team import NAME
from tests.support.server.worker import running
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.waiting import wait_for


@pytest.fixture
def office(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Office]:
    monkeypatch.setattr(sender, "PAUSE_MAX_S", 0.02)
    monkeypatch.setattr(sender, "_REPORT_INTERVAL_S", 0.02)
    with Receiver() as receiver, running(tmp_path, config=FAST) as worker:
        root = member(worker, "root", Role="admin")
        office = Office(worker)
        office.root, office.receiver = root, receiver
        yield office
        encoded = worker.call(office.state.encode)
        assert ChatState.decode(encoded).encode() == encoded


def test_json_and_forms_are_posted(office: Office) -> None:
    hook, text = office.hook(Label="CI"), "1+1 & 100%25 ü"
    first = office.send(hook, text=text, icon_emoji=":fire:", channel="#elsewhere")
    assert (first["User"], first["Hook"]) == ("CI", {"ID": hook["ID"], "Icon": "🔥"})
    payload, post = json.dumps({"text": text}), office.worker.client.post
    post(hook["URL"], data={"a": "b", "payload": payload, "c": "d"})
    post(hook["URL"], content=f"payload={payload}", headers={"Authorization": "Bearer for-slack"})
    assert office.texts(room="ops") == [text] * 3
    reply = office.send(hook, text="<@zoe>", thread_ts=f"{first['ID']}.000000")
    assert (reply["ReplyTo"], reply["Mentions"]) == (first["ID"], ["zoe"])
    assert office.send(hook, text="ü" * 20_000)["Message"].endswith("ü\n… (shortened)")
    refused = [post(hook["URL"], content=body).json()["code"] for body in ("{}", "[]", "payload=")]
    assert refused == ["message_empty", "body_wrong_type", "invalid_json"]


def test_thread_ts_may_be_the_ts_that_slacks_api_gives_a_message(office: Office) -> None:
    def ts(post: dict[str, Any]) -> str:
        return ts_of(post["ID"], time_ms_of(post["PostedAt"]), office.state)

    hook = office.hook()
    first = office.send(hook, text="alert")
    assert office.send(hook, text="more", thread_ts=ts(first))["Thread"] == first["ID"]
    assert office.ask("DELETE", f"/rooms/ops/messages/{first['ID']}", office.root).is_success
    assert office.send(hook, text="resolved", thread_ts=ts(first))["Thread"] == first["ID"]


def test_a_hooks_log_tells_of_a_reply_whose_parent_is_gone(office: Office) -> None:
    assert office.ask("POST", office.hook()["URL"], body={"text": "more", "thread_ts": "999"}).status_code == 404
    (row,) = wait_for("the log", lambda: office.hooks()[0]["Requests"])
    assert row["Detail"].startswith("404 message_not_found: `thread_ts`")


def test_a_mention_in_an_attachment_counts_although_it_is_shown_as_a_quote(office: Office) -> None:
    posted = office.send(office.hook(), attachments=[{"text": "<!channel> disk full"}])
    assert (posted["Message"], posted["Mentions"]) == ("> @all disk full", ["all"])


@pytest.mark.slow
def test_a_large_group_of_alerts_is_shortened_and_still_mentions(office: Office) -> None:
    hook = office.hook()
    alert = "Labels:\n - instance = db{0}\nSilence: https://g.example/silence/new?{1}&last={0}\n"
    text = "".join(alert.format(number, "matcher=a%3Db&" * 70) for number in range(200))
    post = office.send(hook, attachments=[{"title": "[FIRING:200]", "text": text, "footer": "<!here>"}])
    assert post["Message"].startswith("> **[FIRING:200]**\n> Labels:")
    assert post["Message"].endswith("\n… (shortened)")
    assert post["Mentions"] == ["here"]
    blocks = [{"type": "section", "text": f"alert {number}"} for number in range(20_000)]
    post = office.send(hook, blocks=blocks, text="<!channel>", username="Monitor")
    assert re.fullmatch(r"(alert \d+\n){3000,}… \(shortened\)", post["Message"])
    assert (post["User"], post["Mentions"]) == ("Monitor", ["all"])
    log = office.send(hook, text="Log:```" + "*line*\n" * 100_000 + "```")["Message"]
    assert re.fullmatch(r"Log:\n```\n(\*line\*\n)+```\n… \(shortened\)", log)
    too_large = b" " * (FAST.hook_body_size_max_bytes + 1)
    answers = [office.worker.client.post(url, content=too_large) for url in (hook["URL"], hook["URL"] + "0")]
    assert [answer.json()["code"] for answer in answers] == ["body_too_large", "hook_not_found"]


def test_a_typed_all_mentions_unless_link_names_is_false(office: Office) -> None:
    hook = office.hook()
    assert sorted(office.send(hook, text="@channel, @zoe")["Mentions"]) == ["all", "zoe"]
    assert office.send(hook, text="Fwd: @all, @zoe", link_names=False)["Mentions"] == ["zoe"]


def test_a_hook_never_has_an_accounts_name(office: Office) -> None:
    member(office.worker, "bob (hook)")
    hook = office.hook(Label="yan")
    names = [office.send(hook, text="hi", username=name)["User"] for name in ("ZOE", "bob", "zo\u200be", 7)]
    assert names == ["ZOE (hook)", "bob (hook 2)", "yan (hook)", "7"]


def test_secrets_are_shown_once(office: Office) -> None:
    incoming, _ = office.hook(), office.outgoing()
    assert not any({"URL", "Secret"} & hook.keys() for hook in office.hooks())
    assert incoming["URL"].rpartition("/")[2].encode() not in office.state.encode()
    assert office.hooks(token=office.bob)[1]["Target"] == office.receiver.url
    assert office.ask("POST", incoming["URL"] + "0", body={"text": "x"}).status_code == 404


def test_rights_and_limits(office: Office, monkeypatch: pytest.MonkeyPatch) -> None:
    assert office.ask("POST", "/rooms/ops/hooks", body={}).status_code == 401
    assert office.hook(NAME, office.root)["code"] == "room_private"
    assert office.hook(token=office.ask("POST", "/me/tokens", office.yan, {}).json()["Token"])["code"] == "api_token"
    assert office.hook(Target=office.receiver.url)["code"] == "address_not_allowed"
    assert office.hook(URL=office.receiver.url)["code"] == "body_unknown_member"
    assert office.ask("PUT", "/hooks/outgoing", office.yan, {"Allowed": []}).status_code == 403
    public, private = (f"/rooms/{room}/hooks/{office.hook(room)['ID']}" for room in ("ops", NAME))
    assert office.hooks(NAME, office.bob) == []
    monkeypatch.setattr(registry, "ROOM_HOOKS_MAX", 1)
    assert office.hook()["code"] == "too_many_hooks"
    tries = [(public, office.bob), (private, office.bob), (public, office.root), (private, office.zoe)]
    assert [office.ask("DELETE", *each).status_code for each in tries] == [403, 404, 204, 204]
    # As if bob had lost the room while his command was on its way.
    office.commit(create_hook(NAME.encode(), office.account("bob"), "", ""))
    assert not office.state.hooks.by_id


@pytest.mark.slow
def test_a_hook_ends_with_its_creators_rights(office: Office) -> None:
    hooks = [office.hook(NAME), office.hook("hall"), office.hook("ops"), office.hook("yard", office.bob)]

    def statuses() -> list[int]:
        return [office.ask("POST", hook["URL"], body={"text": "x"}).status_code for hook in hooks]

    assert statuses() == [200] * 4
    office.take_out("yan")
    office.ask("PUT", "/rooms/hall", office.root, {"Private": True, "Keep": []})
    office.ask("DELETE", "/rooms/ops", office.root)
    assert office.ask("POST", "/users/bob/disable", office.root).is_success
    assert statuses() == [404, 404, 404, 403]
    office.ask("DELETE", "/users/bob", office.root)
    assert not office.state.hooks.by_id


def test_hooks_need_no_login(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, auth="required")) as worker:
        root = {"Authorization": f"Bearer {member(worker, 'root', Role='admin')}"}
        worker.create_rooms("ops")
        url = worker.client.post("/rooms/ops/hooks", json={}, headers=root).json()["URL"]
        assert worker.client.post(url, json={"text": "x"}).text == "ok"


def test_matching_messages_are_sent_signed_and_in_order(office: Office) -> None:
    office.say("ops", "!go before")
    hook = office.outgoing(Word="!go")
    office.say("hall", "!go elsewhere")
    office.say("ops", "!GO 1", "!gone", *["chatter"] * 250, "!go 2")
    office.arrives("!go 2")
    assert office.receiver.texts == ["!GO 1", "!go 2"]
    path, headers, body = office.receiver.got[-1]
    assert path == "/secret?a=b"
    served = office.ask("GET", "/rooms/ops").json()[-1]
    assert Webhook(hook["Secret"]).verify(body, headers) == {"RoomName": "ops", "Post": served}


def test_message_that_is_deleted_or_edited_while_the_receiver_is_connected_to_is_not_sent_as_it_was(
    office: Office, monkeypatch: pytest.MonkeyPatch
) -> None:
    connect, waiting, may_connect = request.connect, [], threading.Event()

    async def slow_connect(*given: Any) -> Any:
        waiting.append(1)
        await asyncio.to_thread(may_connect.wait, 30)
        return await connect(*given)

    monkeypatch.setattr(request, "connect", slow_connect)
    office.outgoing()
    deleted, edited = (office.post(office.yan, "a secret", "ops").json()["ID"] for _ in range(2))
    wait_for("the leader connects", lambda: waiting)
    office.ask("DELETE", f"/rooms/ops/messages/{deleted}", office.yan).raise_for_status()
    office.ask("PATCH", f"/rooms/ops/messages/{edited}", office.yan, {"Message": "kept"}).raise_for_status()
    may_connect.set()
    assert wait_for("a request", lambda: office.receiver.texts) == ["kept"]
    assert len(waiting) == 1, "the connection is used all the same"


@pytest.mark.slow
@pytest.mark.parametrize(("status", "attempts"), [(410, 1), (500, 3)])
def test_a_stopped_hook_continues_with_the_same_id(
    office: Office, monkeypatch: pytest.MonkeyPatch, status: int, attempts: int
) -> None:
    monkeypatch.setattr(sender, "ATTEMPTS_MAX", 3)
    hook, office.receiver.status = office.outgoing(), status
    office.say("ops", "first")
    deleted, edited = (office.post(office.yan, text, "ops").json()["ID"] for text in ("regretted", "tpyo"))
    wait_for("the stop", lambda: office.hooks()[0]["Status"] == "stopped")
    (delivery,) = office.hooks()[0]["Deliveries"]
    assert (delivery["Status"], delivery["Attempts"]) == (status, attempts)
    office.ask("DELETE", f"/rooms/ops/messages/{deleted}", office.yan)
    assert office.ask("PATCH", f"/rooms/ops/messages/{edited}", office.yan, {"Message": "typo"}).is_success
    office.receiver.status = 204
    office.ask("POST", f"/rooms/ops/hooks/{hook['ID']}/retry", office.yan)
    office.commit(report_progress([Progress(hook["ID"], hook["ID"], hook["ID"], True, [])]))  # A former leader's.
    office.arrives("typo")
    assert office.receiver.texts == ["first"] * (attempts + 1) + ["typo"]
    assert len({each.headers["webhook-id"] for each in office.receiver.got}) == 2


@pytest.mark.parametrize("status", [500, 429, 404, 0])
def test_a_new_leader_begins_with_the_message_that_was_refused(office: Office, status: int) -> None:
    worker, receiver = office.worker, office.receiver
    office.outgoing()
    office.say("ops", "taken")
    office.arrives("taken")
    receiver.status = status
    refused = office.say("ops", "refused")
    office.say("ops", "later")
    wait_for("the failure in the log", lambda: refused in [row["MessageID"] for row in office.hooks()[0]["Deliveries"]])
    # A node that stops leading forgets its progress. Elected again, it knows only the log, like any other.
    worker.call(lambda: worker.raft.lead(2))
    wait_for("the end of sending", lambda: not worker.server._sender._lanes[0]._runs)
    before, receiver.status = len(receiver.got), 200
    worker.call(worker.raft.lead)
    wait_for("the rest", lambda: "later" in receiver.texts[before:])
    assert list(dict.fromkeys(receiver.texts[before:])) == ["refused", "later"]


@pytest.mark.slow
def test_a_streamed_answer_is_sent_whole_and_in_its_place(office: Office, tmp_path: Path) -> None:
    office.outgoing()
    token = make_bot(office.worker.client, token=office.root).token
    office.say("ops", "before")
    id = office.ask("POST", "/rooms/ops/answers", token, {"Text": "It"}).json()["ID"]
    office.say("ops", "after")
    office.arrives("before")
    hook, operator = office.hooks()[0], Operator(office.worker, tmp_path)
    with SyncClient(f"http://127.0.0.1:{office.worker.port}", token=office.root) as client:
        assert [each.waits_for for each in client.list_hooks("ops")] == [hook["WaitsFor"]] == [id]
    operator.login("root")
    assert "waiting" in operator.done("hook", "list", "ops")
    assert f"end of message {id}" in operator.done("hook", "log", "ops", str(hook["ID"]))
    assert office.ask("POST", f"/rooms/ops/answers/{id}", token, {"Text": " is done.", "End": True}).is_success
    office.arrives("after")
    assert office.receiver.texts == ["before", "It is done.", "after"]
    assert "WaitsFor" not in office.hooks()[0]


def test_a_hook_with_a_word_waits_only_for_an_answer_that_may_begin_with_it(office: Office) -> None:
    office.outgoing(Word="!go")
    token = make_bot(office.worker.client, token=office.root).token
    office.say("ops", "a question")
    other, undecided = (office.ask("POST", "/rooms/ops/answers", token, {"Text": "!go"}).json()["ID"] for _ in range(2))
    assert office.ask("POST", f"/rooms/ops/answers/{other}", token, {"Text": "ne"}).is_success
    office.say("ops", "!go later")
    assert office.hooks()[0]["WaitsFor"] == undecided
    assert office.ask("POST", f"/rooms/ops/answers/{undecided}", token, {"Text": " on", "End": True}).is_success
    office.arrives("!go later")
    assert office.receiver.texts == ["!go on", "!go later"]


def test_a_hook_gets_an_answer_whose_word_is_converted_at_the_end(office: Office) -> None:
    office.outgoing(Word="🚨")
    bot = bot_client(f"http://127.0.0.1:{office.worker.port}", make_bot(office.worker.client, token=office.root).token)
    office.say("ops", "a question")
    begun = bot.chat_startStream(channel="ops", thread_ts=None, markdown_text=":rotating_light: down")
    assert "WaitsFor" in office.hooks()[0]
    bot.chat_stopStream(channel=begun["channel"], ts=begun["ts"])
    office.arrives("🚨 down")


def test_the_allow_list_and_the_switch_hold_for_existing_hooks(office: Office) -> None:
    office.outgoing()
    office.policy(Allowed=[])
    assert office.hooks()[0]["Status"] == "not_allowed"
    office.say("ops", "not allowed")
    office.policy(Allowed=[office.receiver.url], Enabled=False)
    office.say("ops", "off")
    office.policy(Enabled=True)
    office.say("ops", "on")
    office.arrives("on")
    assert office.receiver.texts == ["on"]


def test_a_direct_room_begins_without_the_hooks_of_others(office: Office) -> None:
    office.hook("dm-1")
    state = office.state
    (hook,) = state.hooks.of_room(b"dm-1")
    office.commit(open_direct(b"dm-1", state.accounts.by_id.keys() - {hook.by}))
    wait_for("the end of the hook", lambda: not state.hooks)


@pytest.mark.slow
def test_the_command_line(office: Office, tmp_path: Path) -> None:
    operator, url, office.receiver.status = Operator(office.worker, tmp_path), office.receiver.url, 503
    operator.login("root")
    assert url in operator.done("hook", "outgoing", "--allow", f"{url}/")
    assert operator.done("hook", "create", "ops", "--to", url).startswith("whsec_")
    office.send({"URL": operator.done("hook", "create", "ops").strip()}, text="hi")
    wait_for("a failure", lambda: "failing" in operator.done("hook", "list", "ops"))
    number = str(json.loads(operator.done("hook", "list", "ops", "--json"))[0]["ID"])
    assert "answered 503 Service Unavailable" in operator.done("hook", "log", "ops", number)
    operator.done("hook", "retry", "ops", number)
    operator.done("hook", "remove", "ops", number)
    assert operator.run("hook", "log", "ops", number).exit_code == 1
    assert operator.done("hook", "outgoing", "--deny", url, "--off") == "Outgoing hooks are off. Allowed:\n  nothing\n"


def test_the_python_client(office: Office) -> None:
    async def program() -> None:
        async with Client([f"http://127.0.0.1:{office.worker.port}"], token=office.root) as chat:
            await chat.set_hook_policy(allowed=[office.receiver.url])
            assert (await chat.hook_policy()).allowed == (office.receiver.url,)
            made = await chat.create_hook("ops", "bot", target=office.receiver.url)
            assert made.secret not in repr(made)
            message = office.say("ops", "hi")
            wait_for("a delivery", lambda: office.hooks()[0]["Deliveries"])
            (hook,) = await chat.list_hooks("ops")
            assert [(each.message_id, each.error) for each in hook.deliveries] == [(message, None)]
            await chat.retry_hook("ops", hook.id)
            await chat.delete_hook("ops", hook.id)
            assert await chat.list_hooks("ops") == ()

    asyncio.run(program())


def test_only_an_administrator_resumes_a_restored_incoming_hook(office: Office) -> None:
    hook = office.hook()
    office.worker.call(lambda: office.state.hooks._stop_incoming(office.state, Restored(keeps_retention=True)))
    office.ask("POST", f"/rooms/ops/hooks/{hook['ID']}/retry", office.yan)
    office.policy(Allowed=[office.receiver.url])
    assert office.ask("POST", hook["URL"], body={"text": "x"}).json()["code"] == "hook_off"
    office.hook()
    assert [each["Status"] for each in office.hooks()] == ["off", "active"]
    for enabled in (True, False):
        office.policy(Enabled=enabled)
        assert office.send(hook, text=str(enabled))["Message"] == str(enabled)


def test_renaming_a_hooks_creator_keeps_the_hook_and_does_not_fire_it(office: Office) -> None:
    office.ask("POST", "/rooms/ops", office.yan, {"Message": "before the hook"}).raise_for_status()
    incoming = office.hook()
    office.outgoing()
    office.ask("POST", "/users/yan/rename", office.root, {"Name": "noor"}).raise_for_status()
    wait_for("the messages are amended", lambda: not office.state.renames.pending)
    alert = office.send(incoming, text="<@yan> and @yan: disk full")
    assert (alert["Message"], alert["Mentions"]) == ("@noor and @noor: disk full", ["noor"])
    office.ask("POST", "/rooms/ops", office.yan, {"Message": "end", "User": "yan"}).raise_for_status()
    office.arrives("end")
    assert b"noor" in office.receiver.got[-1].body
    assert [each.body for each in office.receiver.got if b"yan" in each.body or b"before" in each.body] == []


def test_late_preview_calls_no_outgoing_hook_again(office: Office) -> None:
    office.say("ops", "before the hook")
    office.outgoing()
    with previews_after(office):
        office.ask("POST", "/rooms/ops", office.yan, {"Message": LINK, "LinkPreview": LINK}).raise_for_status()
        wait_for("the call", lambda: office.receiver.got)
    office.say("ops", "end")
    office.arrives("end")
    assert len(office.receiver.got) == 2
