"""Pushes from one worker that leads, to stand-ins for push services."""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from contextlib import nullcontext
from functools import partial

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By
from raftchat.chat.accounts.lapses import Lapse
from raftchat.chat.accounts.sign_on import Identity
from raftchat.chat.addresses import allow_list, is_allowed, target_of
from raftchat.chat.attention.push import SERVICES, SetPolicy
from raftchat.chat.bots.bots import Tokens, create_bot
from raftchat.chat.commands import KIND_POST, Command, edit_message
from raftchat.chat.events import Restored
from raftchat.chat.state import ChatState
from raftchat.chat.team.built_in_calls import CallSummary, SetBuiltInCalls
from raftchat.chat.team.calls import set_calls
from raftchat.server.core.access.identity import digest_of, new_token
from raftchat.server.core.actions.new_post import Draft, NewPost
from raftchat.server.core.actions.posting import check_as
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.outgoing import sender
from raftchat.server.jobs.push import backlog, devices, keyword_rooms
from raftchat.server.jobs.timer import tasks
from tests.support.rest import problem
from tests.support.server import changes
from tests.support.server.faults import plant
from tests.support.server.late_previews import LINK, previews_after
from tests.support.server.manual_maintenance import compact_all
from tests.support.server.mcp import request
from tests.support.server.people import FAST
from tests.support.server.pushes import BACKLOGS, DAY_S, Away, away
from tests.support.server.team import NAME
from tests.support.server.waits import Wait, during
from tests.support.stand_ins.push_service import Phone
from tests.support.waiting import wait_for

__all__ = ["away"]

WARNING = "Your login to raft-chat is about to expire here. Open the chat to renew it."


def test_a_mention_is_pushed_with_its_link_and_the_number_of_the_inbox(away: Away) -> None:
    away.write(away.zoe, "for nobody")
    message = away.write(away.zoe, "**@yan** see [the plan](https://example.org/plan)", "a b")
    (push,) = wait_for("a push", lambda: away.phone.pushes)
    link = f"https://chat.example.org/team/#/a%20b/{message}"
    shown = {"title": "zoe in #a b", "body": "@yan see the plan", "navigate": link, "tag": f"message-{message}"}
    shown["data"] = {"fragment": f"#/a%20b/{message}"}  # Safari shows the push without the service worker.
    assert push == {"web_push": 8030, "notification": shown | {"app_badge": 1}, "app_badge": 1}
    wait_for("the log has it", lambda: away.devices()[0]["TriedAt"])
    assert away.phone.path not in away.ask("GET", "/me/devices", away.yan).text


def test_direct_messages_replies_and_loud_rooms_are_pushed(away: Away) -> None:
    away.write(away.zoe, "direct", away.ask("POST", "/direct", away.zoe, {"Users": ["yan"]}).json()["Name"])
    away.reply(away.zoe, away.write(away.yan, "who knows?"), "I do")
    away.write(away.zoe, "too early", "b")
    assert away.texts_until_last() == ["direct", "I do"]
    away.set("b", Notify="all")
    away.write(away.zoe, "x" * 20_000, "b")
    wait_for("a plain message", lambda: away.phone.texts[-1] == "x" * 300 + "…")


def test_a_notice_about_a_task_is_pushed_without_the_tasks_text(away: Away, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tasks, "UNDO_S", 0)
    away.worker.call(away.worker.raft.know_keys)
    id = away.write(away.zoe, "the printer is on fire")
    away.ask("PUT", f"/rooms/a/messages/{id}/task", away.zoe, {"Assignee": "yan"}).raise_for_status()
    wait_for("a push", lambda: away.phone.pushes)
    assert away.texts_until_last() == ["📋 zoe assigned a task in #a to you."]


def test_a_direct_call_stays_on_the_screen_and_keeps_its_link_out_of_the_push(away: Away) -> None:
    away.commit(set_calls("https://meet.example.org/{id}").command())
    room = away.ask("POST", "/direct", away.zoe, {"Users": ["yan"]}).json()["Name"]
    link = away.ask("POST", f"/rooms/{room}/calls", away.zoe).json()["URL"]
    (push,) = wait_for("a push", lambda: away.phone.pushes)
    assert (push["notification"]["title"], push["notification"]["requireInteraction"]) == ("zoe is calling", True)
    assert link not in str(push)


def test_a_built_in_call_rings_a_phone_at_once_and_is_replaced_by_a_missed_call(away: Away) -> None:
    away.commit(SetBuiltInCalls("a" * 64, is_on=True).command())
    room = away.ask("POST", "/direct", away.zoe, {"Users": ["yan"]}).json()["Name"]
    assert away.ask("PUT", "/me/activity", away.yan, {"Active": True}).status_code == 204
    with away.socket(away.zoe, "?built_in_calls=true") as stream:
        stream.send(json.dumps({"JoinCall": {"RoomName": room}}))
        own = next(frame["CallJoined"]["ID"] for frame in map(json.loads, stream) if "CallJoined" in frame)
        wait_for("a push", lambda: away.phone.pushes)
        assert away.ask("PUT", "/me/activity", away.yan, {"Active": False}).status_code == 204
        stream.send(json.dumps({"LeaveCall": {"ID": own}}))
        wait_for("a second push", lambda: len(away.phone.pushes) == 2)
    ringing, missed = (push["notification"] for push in away.phone.pushes)
    assert (ringing["title"], ringing["data"]["ring"], ringing["renotify"]) == ("zoe is calling", True, True)
    assert (missed["title"], missed["body"], missed["tag"]) == ("zoe", "📞 Missed call", ringing["tag"])
    assert "ring" not in missed["data"]


@pytest.mark.parametrize(
    "summary",
    [
        CallSummary("declined"),
        CallSummary("ended", ["zoe", "yan"], 5),
        CallSummary("missed", declined=["yan"]),
        CallSummary("ended", ["zoe", "bob"], 5, declined=["yan"]),
    ],
)
def test_a_call_that_was_answered_or_declined_before_its_push_is_not_pushed(away: Away, summary: CallSummary) -> None:
    room, services = (
        away.ask("POST", "/direct", away.zoe, {"Users": ["yan"]}).json()["Name"],
        away.worker.server._services,
    )
    new = NewPost(Draft("Call", members=summary.to_members()))
    value = check_as(services, away.state.accounts.named("zoe"), room.encode(), new)
    away.commit(Command(KIND_POST, room.encode(), value))
    away.write(away.zoe, "later", room)
    wait_for("a push", lambda: away.phone.pushes)
    assert away.phone.pushes[0]["notification"]["body"] == "later"


def test_the_push_of_an_assistants_post_says_so_beside_the_author(away: Away) -> None:
    away.write(away.zoe, "for nobody")
    call = request("tools/call", name="post", arguments={"RoomName": "a", "Message": "@yan a summary"})
    away.ask("POST", "/mcp", away.zoe, call).raise_for_status()
    (push,) = wait_for("a push", lambda: away.phone.pushes)
    assert push["notification"]["title"] == "zoe (via assistant) in #a"


def test_a_streamed_answer_is_pushed_once_with_its_whole_text(away: Away) -> None:
    token = new_token(bytes(32))
    away.commit(create_bot("robot", [], Tokens(digest_of(token.encode()).hex(), "a" * 64), By(LOCAL_ADMIN, "")))
    room = away.ask("POST", "/direct", token, {"Users": ["yan"]}).json()["Name"]
    id = away.ask("POST", f"/rooms/{room}/answers", token, {"Text": "It"}).json()["ID"]
    wait_for("it is queued", lambda: away.worker.call(lambda: any(each.queues for each in BACKLOGS)))
    for piece in ({"Text": " is"}, {"Text": " done.", "End": True}):
        assert away.ask("POST", f"/rooms/{room}/answers/{id}", token, piece).is_success
    assert away.texts_until_last() == ["It is done."]


def test_what_is_read_deleted_muted_or_lost_while_it_waits_is_not_pushed(away: Away) -> None:
    assert away.ask("PUT", "/me/activity", away.yan, {"Active": True}).status_code == 204
    say = partial(away.write, away.zoe)
    read, deleted, *_ = (say(f"@yan {room}", room) for room in ("read", "deleted", "muted", NAME, "unread"))
    wait_for("they are queued", lambda: away.worker.call(lambda: any(each.queues for each in BACKLOGS)))
    away.set("read", ReadID=read)
    away.ask("DELETE", f"/rooms/deleted/messages/{deleted}", away.zoe)
    away.set("muted", Notify="nothing")
    away.take_out("yan")
    assert not away.service.got, "somebody who uses a page is given time to see a message there"
    away.ask("PUT", "/me/activity", away.yan, {"Active": False})
    assert away.texts_until_last() == ["@yan unread"]


@pytest.mark.parametrize("change", ["time", "settings"])
def test_a_push_that_waited_is_judged_by_the_time_and_settings_of_its_sending(
    away: Away, monkeypatch: pytest.MonkeyPatch, change: str
) -> None:
    def queued() -> bool:
        return away.worker.call(lambda: any(each.queues for each in BACKLOGS))

    def in_hours(hours: int) -> str:
        return time.strftime("%H:%M", time.gmtime(time.time() + hours * 3600))

    away.ask("PUT", "/me/settings", away.yan, {"QuietFrom": in_hours(1), "QuietTo": in_hours(3)})
    away.ask("PUT", "/me/activity", away.yan, {"Active": True})
    away.write(away.zoe, "@yan before the quiet hours")
    wait_for("it waits", queued)
    if change == "time":
        monkeypatch.setattr(Services, "time_ms", lambda _: int(time.time() + 2 * 3600) * 1000)
    else:
        away.ask("PUT", "/me/settings", away.yan, {"QuietFrom": in_hours(-1)})
    away.ask("PUT", "/me/activity", away.yan, {"Active": False})
    wait_for("it is judged", lambda: not queued())
    assert not away.service.got


@pytest.mark.slow
def test_pushes_follow_keywords_names_in_muted_rooms_the_default_and_the_sound(away: Away) -> None:
    for room in "abc":
        away.say(room, "an old outage")
    away.set("b", Notify="nothing")
    away.ask("PUT", "/me/settings", away.yan, {"Keywords": ["outage"], "NameInMuted": True, "Sound": "none"})
    for room, text in ("a", "outages"), ("a", "an\nOutage"), ("b", "@all outage"), ("b", "@yan look"):
        away.write(away.zoe, text, room)
    assert away.texts_until_last() == ["outages", "an Outage", "@yan look"]
    assert away.phone.pushes[-1]["notification"].items() >= {"silent": True, "app_badge": 4}.items()
    away.ask("PUT", "/me/settings", away.yan, {"Notify": "all"})
    away.set("a", Notify="mentions")
    for room in "abc":
        away.write(away.zoe, room, room)
    assert wait_for("a plain message", lambda: away.phone.texts[4:]) == ["c"]


@pytest.mark.slow
def test_a_new_leader_pushes_keywords_of_a_compacted_segment_by_their_last_edit(away: Away) -> None:
    away.ask("PUT", "/me/settings", away.yan, {"Keywords": ["outage"]})
    with away.following():
        _, gained, lost = (away.write(away.zoe, text) for text in ("outage one", "outgae two", "outage three"))
        for id, text in (gained, "outage two"), (lost, "all is well"):
            away.ask("PATCH", f"/rooms/a/messages/{id}", away.zoe, {"Message": text})
        compact_all(away.worker)
    assert away.texts_until_last() == ["outage one", "outage two"]


def test_late_preview_does_not_ring_again(away: Away) -> None:
    with previews_after(away):
        id = away.write(away.zoe, f"@yan {LINK}", LinkPreview=LINK)
        wait_for("the log knows of its push", lambda: away.state.push.cursor >= id)
    assert len(away.texts_until_last()) == 1


def begin_answer(away: Away, text: str) -> tuple[int, Callable[[str], object]]:
    """Give yan the keyword "outage" and begin a bot's answer. Return its ID and a function that ends it."""
    token = new_token(bytes(32))
    tokens = Tokens(digest_of(token.encode()).hex(), "a" * 64)
    away.commit(create_bot("robot", [], tokens, By(LOCAL_ADMIN, "")))
    away.ask("PUT", "/me/settings", away.yan, {"Keywords": ["outage"]})
    away.say("a", "hello")
    id = away.ask("POST", "/rooms/a/answers", token, {"Text": text}).json()["ID"]
    return id, lambda rest: away.ask("POST", f"/rooms/a/answers/{id}", token, {"Text": rest, "End": True})


@pytest.mark.parametrize("word", ["outage", "@yan"])
@pytest.mark.parametrize("fails_over", [False, True])
def test_keyword_or_mention_late_in_an_answer_is_pushed_after_a_newer_push(
    away: Away, monkeypatch: pytest.MonkeyPatch, word: str, fails_over: bool
) -> None:
    monkeypatch.setattr(devices, "_REPORT_S", 0.02)
    id, end = begin_answer(away, "See")
    newer = away.write(away.zoe, "@yan newer")
    wait_for("the log knows of the newer push", lambda: away.state.push.cursor >= newer)
    with away.following() if fails_over else nullcontext():
        end(f" {word}")
    assert away.texts_until_last() == ["@yan newer", f"See {word}"]
    assert away.phone.pushes[1]["notification"]["tag"] == f"message-{id}"


@pytest.mark.parametrize("first", ["See", "@yan"])
@pytest.mark.parametrize("is_compacted", [False, True])
def test_new_leader_pushes_a_finished_answer_once(away: Away, first: str, is_compacted: bool) -> None:
    with away.following():
        id, end = begin_answer(away, first)
        end(" the outage")
        repeated_end = edit_message(b"a", id, away.account("robot"), "robot", "outage", FAST, {"Streaming": "ended"})
        away.commit(repeated_end)
        if is_compacted:
            compact_all(away.worker)
    assert away.texts_until_last() == [f"{first} the outage"]


@pytest.mark.parametrize("hits_max", [0, 100])
def test_badge_counts_keywords_from_before_a_failover_and_from_edits_which_do_not_ring(
    away: Away, monkeypatch: pytest.MonkeyPatch, hits_max: int
) -> None:
    monkeypatch.setattr(devices, "_REPORT_S", 0.02)
    monkeypatch.setattr(keyword_rooms, "_HITS_MAX", hits_max)
    away.ask("PUT", "/me/settings", away.yan, {"Keywords": ["outage"]})
    old = away.write(away.zoe, "an old outage")
    wait_for("the log knows of its push", lambda: away.state.push.cursor >= old)
    with away.following():
        away.set("b", ReadID=away.say("b", "hello"))
    typo = away.write(away.zoe, "an outgae", "b")
    wait_for("the leader has passed the typo", lambda: away.state.push.cursor >= typo)
    away.ask("PATCH", f"/rooms/b/messages/{typo}", away.zoe, {"Message": "an outage"})
    assert (away.texts_until_last(), away.phone.pushes[-1]["app_badge"]) == (["an old outage"], 3)


def test_a_message_that_stays_unread_is_pushed_to_somebody_at_a_page(
    away: Away, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(backlog, "UNREAD_FOR_S", 0.1)
    away.ask("PUT", "/me/activity", away.yan, {"Active": True})
    assert away.texts_until_last() == []


def test_nothing_of_a_quiet_time_is_pushed_afterwards(away: Away) -> None:
    witness = away.subscribe(away.bob, away.other)
    away.ask("PUT", "/me/settings", away.yan, {"PausedUntil": "2999-01-01T00:00:00Z"})
    away.write(away.zoe, "@all at night")
    wait_for("it is handled", lambda: witness.texts)
    away.ask("PUT", "/me/settings", away.yan, {"PausedUntil": None})
    assert away.texts_until_last() == []


def test_a_new_leader_does_not_judge_again_a_message_that_was_for_nobody(
    away: Away, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It would push all unread messages of a room whose `Notify` has since become `all`."""
    monkeypatch.setattr(devices, "_REPORT_S", 0.02)
    plain = away.write(away.zoe, "for nobody", "b")
    wait_for("a new leader would begin behind it", lambda: away.state.push.cursor >= plain)
    entries = away.state.applied_index
    time.sleep(0.2)
    assert away.state.applied_index == entries, "an idle cluster writes nothing"


@pytest.mark.slow
def test_a_new_leader_pushes_what_lies_in_and_after_a_compacted_segment(away: Away) -> None:
    direct = away.ask("POST", "/direct", away.zoe, {"Users": ["yan"]}).json()["Name"]
    with away.following():
        away.write(away.zoe, "direct", direct)
        _, edited, deleted, _ = (away.write(away.zoe, text) for text in ("@yan old", "@yan tpyo", "@yan no", "plain"))
        away.ask("PATCH", f"/rooms/a/messages/{edited}", away.zoe, {"Message": "@yan edited"})
        away.ask("DELETE", f"/rooms/a/messages/{deleted}", away.zoe)
        compact_all(away.worker)
        away.write(away.zoe, "@yan fresh")
    assert away.texts_until_last() == ["direct", "@yan old", "@yan edited", "@yan fresh"]


@pytest.mark.slow
@pytest.mark.parametrize(("status", "is_repeated"), [(400, False), (406, True), (429, True), (500, True)])
def test_a_refusal_is_told_by_its_reason_without_the_endpoint(
    away: Away, status: int, is_repeated: bool, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(sender, "pause_s", lambda attempts, retry_after_s: 0.1)
    away.service.refuse(status, f'{{"reason":"BadJwtToken","url":"{away.phone.path}"}}')
    away.write(away.zoe, "@yan refused")
    error = wait_for("the failure", lambda: away.devices()[0]["Error"])
    assert (str(status) in error, "BadJwtToken" in error, "BadJwtToken" in caplog.text) == (True, True, True)
    assert away.phone.path[-20:] not in error + caplog.text
    refused, away.service.status = len(away.service.got), 201
    assert (len(away.texts_until_last()) > refused) == is_repeated


def test_microsofts_reason_is_read_from_its_header(away: Away) -> None:
    reason = f"Throttled for {away.phone.path}".encode()
    away.service.status, away.service.header_lines = 406, b"X-WNS-Error-Description: %b\r\n" % reason
    away.write(away.zoe, "@yan refused")
    assert wait_for("the failure", lambda: away.devices()[0]["Error"]).endswith("It said: Throttled for /push/…")


def test_a_service_that_hangs_delays_no_other_and_a_gone_device_is_removed(away: Away) -> None:
    other = away.subscribe(away.yan, away.other)
    away.service.refuse(410)
    away.service.answers.clear()
    for text in "@yan one", "@yan two":
        away.write(away.zoe, text)
    wait_for("the other service has both", lambda: len(other.texts) == 2)
    away.service.answers.set()
    wait_for("the device is removed", lambda: [each["Service"] for each in away.devices()] == [away.other.url])


def test_a_service_that_is_not_allowed_is_never_connected_to(away: Away) -> None:
    other = away.subscribe(away.yan, away.other)
    away.commit(SetPolicy(LOCAL_ADMIN, allowed=[away.service.url]).command())
    refused = away.ask("POST", "/me/devices", away.bob, Phone(away.other).subscription)
    problem(refused, 403, "push_not_allowed", retryable=False)
    tested = away.ask("POST", f"/me/devices/{away.devices()[1]['ID']}/test", away.yan)
    problem(tested, 403, "push_not_allowed", retryable=False)
    assert (away.texts_until_last(), other.pushes) == ([], [])


def test_a_test_tells_what_the_service_answered(away: Away) -> None:
    path = f"/me/devices/{away.devices()[0]['ID']}/test"
    problem(away.ask("POST", path, away.bob), 404, "device_not_found", retryable=False)
    assert away.ask("POST", path, away.yan).json() == {"Status": 201, "Error": ""}
    assert away.phone.texts == ["Notifications work on this device."]
    problem(away.ask("POST", path, away.yan), 429, "too_many_tests", retryable=True)


def test_an_endpoint_has_one_account_and_ends_with_its_login(away: Away) -> None:
    body, entries = away.phone.subscription | {"Page": "https://chat.example.org/team/"}, away.state.applied_index
    assert away.ask("POST", "/me/devices", away.yan, body).json()["ID"] == away.devices()[0]["ID"]
    assert away.state.applied_index == entries, "a page repeats its subscription at each start"
    assert away.ask("POST", "/me/devices", away.bob, body).status_code == 201
    assert (away.devices(), len(away.devices(away.bob))) == ([], 1)
    away.phone = away.subscribe(away.yan, away.other)
    assert away.ask("POST", "/logout", away.bob).is_success
    away.write(away.zoe, "@bob are you there?")
    assert (away.texts_until_last(), away.service.got) == ([], [])
    wrong = away.ask("POST", "/me/devices", away.yan, body | {"keys": body["keys"] | {"p256dh": "B" + "A" * 86}})
    assert wrong.json()["code"] == "keys_invalid"


def test_a_logged_out_device_leaves_the_state_while_pushes_are_off(away: Away) -> None:
    away.commit(SetPolicy(LOCAL_ADMIN, on=False).command())
    assert away.ask("POST", "/logout", away.yan).is_success
    wait_for("its endpoint is gone", lambda: away.phone.path.encode() not in away.worker.call(away.state.encode))


def test_a_page_at_another_node_leaves_its_device_with_the_login(away: Away) -> None:
    """Its token for that node ends within hours."""
    page = {"Cookie": f"raftchat={away.yan}", "Sec-Fetch-Site": "same-origin"}
    token = away.worker.client.post("/me/page-token", headers=page).json()["Token"]
    assert away.ask("POST", "/me/devices", token, away.phone.subscription).status_code == 201
    assert [device["Current"] for device in away.devices() + away.devices(token)] == [True, True]


@pytest.mark.slow
def test_a_device_is_warned_once_of_each_expiry_also_by_a_new_leader(away: Away) -> None:
    away.expire("yan", 2)
    (warning,) = wait_for("it is ordered", lambda: list(away.state.push.warnings.values()))
    wait_for("the log knows that it was sent", lambda: away.state.push.of[away.account("yan")][0].cursor == warning.id)
    assert DAY_S < int(away.service.got[0].headers["TTL"]) <= 2 * DAY_S, "a laptop that sleeps for a day still gets it"
    with away.following():
        compact_all(away.worker)
    assert away.texts_until_last() == [WARNING]
    away.ask("PUT", "/me/settings", away.yan, {"PausedUntil": "2999-01-01T00:00:00Z"})
    away.expire("yan", 2.5)
    wait_for("a warning of the new expiry", lambda: away.phone.texts[-1] == WARNING)
    assert [push["notification"].get("silent") for push in away.phone.pushes] == [None, None, True]


@pytest.mark.slow
@pytest.mark.parametrize("is_renewed", [False, True])
def test_a_warning_that_failed_is_repeated_unless_the_login_was_renewed(away: Away, is_renewed: bool) -> None:
    away.service.refuse(503)
    away.expire("yan", 2)
    wait_for("an attempt", lambda: away.service.got)
    with away.following():
        compact_all(away.worker)
        if is_renewed:
            away.expire("yan", 30)
        away.service.status, away.service.got = 201, []
    assert away.texts_until_last() == ([] if is_renewed else [WARNING])


def test_a_sign_on_whose_renewal_is_due_is_not_warned_yet(away: Away) -> None:
    witness, (device,) = away.subscribe(away.bob, away.other), away.state.push.of[away.account("yan")]
    away.state.sign_on.identities[device.account] = Identity("https://example.org", "yan", logins=(device.session,))
    for user in "yan", "bob":
        away.expire(user, 0.4)
    wait_for("a login by password is warned", lambda: witness.texts)
    assert away.texts_until_last() == []
    away.expire("yan", 0.2)
    wait_for("the warning", lambda: "about to expire" in away.phone.texts[-1])
    assert away.phone.texts[-1].endswith("Log out and in again."), "this node no longer has that provider"


def test_a_restored_cluster_keeps_its_key_and_is_silent(away: Away) -> None:
    state = ChatState.decode(away.worker.call(away.state.encode))
    state.tell(Restored(keeps_retention=True))
    assert (state.push.key, state.push.is_on, state.push.devices) == (away.state.push.key, False, {})


@pytest.mark.parametrize(
    ("url", "allowed"),
    [
        ("https://web.push.apple.com/a", True),
        ("https://wns2-par02p.notify.windows.com/w/?token=a", True),
        ("https://fcm.googleapis.com/fcm/send/a", True),
        ("https://updates.push.services.mozilla.com/wpush/v2/a", True),
        ("http://web.push.apple.com/a", False),
        ("https://web.push.apple.com:8443/a", False),
        ("https://web.push.apple.com.example.org/a", False),
        ("https://notpush.apple.com/a", False),
    ],
)
def test_the_browsers_own_services_are_allowed_from_the_start(url: str, allowed: bool) -> None:
    assert is_allowed(allow_list(list(SERVICES), wildcards=True), target_of(url)) == allowed


def test_a_subscription_whose_login_ends_behind_its_entry_is_refused(away: Away) -> None:
    with during(away.worker, Wait.ANSWER, changes.revocation(away.worker, away.bob)):
        answer = away.ask("POST", "/me/devices", away.bob, Phone(away.service).subscription)
    problem(answer, 401, "token_invalid", retryable=False)


@pytest.mark.parametrize(("owner", "name"), [(backlog.rule, "should_ring"), (devices.notification, "of_message")])
def test_error_in_one_push_skips_it_and_does_not_block_later_ones(away: Away, monkeypatch, owner, name) -> None:
    plant(monkeypatch, owner, name, lambda *arguments: b"poison" in arguments)
    away.write(away.zoe, "@yan first", "poison")
    assert away.texts_until_last() == []
    assert away.worker.raft.faults == ["Planted while finding what to push"]


def test_push_reads_only_the_beginning_of_a_long_message(away: Away) -> None:
    away.write(away.zoe, "@yan" + " " * 5000 + "far below")
    assert away.texts_until_last() == ["@yan…"]


def test_keyword_in_a_room_that_one_has_left_is_not_pushed(away: Away) -> None:
    away.say("b", "hello")
    away.set("b", Joined=False)
    away.ask("PUT", "/me/settings", away.yan, {"Keywords": ["outage"]})
    away.write(away.zoe, "an outage", "b")
    assert away.texts_until_last() == []


def test_device_of_a_suspended_api_token_gets_no_push_until_the_token_works_again(away: Away):
    yan = away.account("yan")
    of_token = away.subscribe(away.ask("POST", "/me/tokens", away.yan, {}).json()["Token"], away.other)
    away.state.lapses.vouched_ms[yan] = 1
    away.commit(Lapse(yan, 1).command())
    away.write(away.zoe, "@yan a secret")
    assert away.texts_until_last() == ["@yan a secret"], "a login has its pushes for as long as it can read"
    wait_for("nothing waits", lambda: not any(queue.messages for each in BACKLOGS for queue in each.queues.values()))
    away.worker.call(lambda: away.state.lapses.note_vouched(away.state, yan, 2))
    away.write(away.zoe, "@yan welcome back")
    wait_for("the push", lambda: "@yan welcome back" in of_token.texts)
    assert of_token.texts == ["@yan welcome back"]
