"""Urgent messages: whom they ring and how often, what their writer learns, and their limits."""

from __future__ import annotations

import json
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from raftchat.chat import principals
from raftchat.chat.accounts.account_commands import Role, SessionKind, delete, set_role
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.events import Restored
from raftchat.chat.messages.message import encode_post
from raftchat.chat.urgent.limits import PEOPLE_MAX, PER_HOUR_MAX, REACH_MAX
from raftchat.chat.urgent.messages import Ring
from raftchat.client import SyncClient
from raftchat.server.core.feeds import urgent as urgent_feed
from tests.support.server import changes
from tests.support.server.mcp import request
from tests.support.server.nights import Night, night
from tests.support.server.people import FAST
from tests.support.server.pushes import away
from tests.support.server.team import ADMIN, NAME, Office
from tests.support.server.worker import running
from tests.support.waiting import wait_for

__all__ = ["away", "night"]


def names(count: int, first: int = 0) -> list[str]:
    return [f"person{number}" for number in range(first, first + count)]


def external(night: Night, name: str) -> str:
    """Return the token of an external person in the private room."""
    token = night.session(name)
    night.let_in(name)
    night.commit(changes.closing(), set_role(night.account(name), Role.EXTERNAL, ADMIN))
    assert night.state.accounts.named(name).is_external
    return token


def test_urgent_message_is_pushed_through_a_pause_and_again_by_a_new_leader(night: Night) -> None:
    night.write(night.zoe, "@yan this can wait")
    night.set("a", Notify="nothing")
    message = night.urgent(night.zoe)
    assert night.ring_after() == message
    wait_for("the log has the push", lambda: night.devices()[0]["TriedAt"])
    with night.following():
        pass
    assert night.ring_after(5) == message
    wait_for("a second push", lambda: len(night.phone.pushes) == 2)
    for push in night.phone.pushes:
        shown = push["notification"]
        assert (shown["title"], shown["body"]) == ("Urgent: zoe in #a", "@yan wake up")
        assert (shown["tag"], shown["renotify"], shown["requireInteraction"]) == (f"message-{message}", True, True)
    assert {each.headers["TTL"] for each in night.service.got} == {"300"}


def test_first_ring_replaces_the_usual_notification_of_somebody_who_is_awake(night: Night) -> None:
    night.settings(night.yan, PausedUntil=None)
    message = night.urgent(night.zoe)
    claim = {"RoomName": "a", "ID": message, "IfMeant": True}
    assert night.ask("POST", "/me/notifications", night.yan, claim).json() == {"Show": False}
    night.ring_after()
    assert night.texts_until_last() == ["@yan wake up"]
    assert night.phone.pushes[0]["notification"]["title"].startswith("Urgent")


def test_unseen_message_rings_every_five_minutes_for_half_an_hour(night: Night) -> None:
    message = night.urgent(night.zoe)
    assert [minute for minute in range(41) if night.ring_after(bool(minute))] == [0, 5, 10, 15, 20, 25]
    assert night.states(message) == {"yan": "unseen"}


@pytest.mark.parametrize("is_reply", [False, True])
def test_reading_ends_the_rings_even_if_it_is_marked_as_unread_again(night: Night, is_reply: bool) -> None:
    root = night.write(night.zoe, "hello")
    message = night.urgent(night.zoe, **({"ReplyTo": root, "ThreadOnly": True} if is_reply else {}))

    def mark(read_id: int, query: str = "") -> None:
        path = f"/me/threads/a/{root}" if is_reply else "/me/rooms/a"
        night.ask("PUT", path + query, night.yan, {"ReadID": read_id}).raise_for_status()

    assert (night.ring_after(), night.states(message)) == (message, {"yan": "ringing"})
    mark(message)
    assert (night.ring_after(5), night.states(message)) == (None, {"yan": "seen"})
    mark(root, "?back=true")
    assert (night.ring_after(5), night.states(message)) == (None, {"yan": "seen"})


def test_open_page_gets_each_ring_and_counts_as_a_device_while_it_can_make_a_sound(night: Night, monkeypatch) -> None:
    monkeypatch.setattr(urgent_feed, "EXPIRY_S", 2)
    monkeypatch.setattr(urgent_feed, "REPEAT_S", 0)
    with night.socket(night.bob, "?urgent=true&presence=true") as stream:
        night.wait_subscribed(1)
        message = night.urgent(night.zoe, "@bob wake up")
        night.ring_after(user="bob")
        ring = next(frame["UrgentRing"] for frame in map(json.loads, stream) if "UrgentRing" in frame)
        assert (ring["RoomName"], ring["Post"]["ID"], ring["Post"]["Urgent"]) == ("a", message, True)
        wait_for("bob is online", lambda: "bob" in night.ask("GET", "/me/presence", night.zoe).text)
        assert night.states(message) == {"bob": "no_device"}
        stream.send('{"Audible":{"On":true}}')
        wait_for("the page counts", lambda: night.states(message) == {"bob": "ringing"})
    wait_for("the closed page no longer counts", lambda: night.states(message) == {"bob": "no_device"})


def test_direct_message_rings_without_a_mention(night: Night) -> None:
    room = night.ask("POST", "/direct", night.zoe, {"Users": ["yan"]}).json()["Name"]
    assert night.urgent(night.zoe, "wake up", room) == night.ring_after()


def test_writer_is_told_who_refuses_and_who_has_no_device(night: Night) -> None:
    night.settings(night.yan, UrgentFrom="nobody")
    with SyncClient(f"http://127.0.0.1:{night.worker.port}", token=night.zoe) as chat:
        posted = chat.post("a", "@yan @bob wake up", urgent=True)
    assert posted.not_rung == night.states(posted.id) == {"yan": "refuses", "bob": "no_device"}
    assert night.ring_after() is None
    night.settings(night.yan, PausedUntil=None)
    night.urgent(night.zoe, "@yan it is day")
    assert night.texts_until_last()[-1] == "@yan it is day", "a refused message notifies as a usual one"


def test_refusing_programs_covers_api_tokens_and_assistants_but_not_people(night: Night) -> None:
    night.settings(night.yan, UrgentFrom="people")
    night.urgent(night.session("zoe", SessionKind.API))
    call = request("tools/call", name="post", arguments={"RoomName": "a", "Message": "@yan up", "Urgent": True})
    result = night.ask("POST", "/mcp", night.zoe, call).json()["result"]["structuredContent"]
    assert result["NotRung"] == ["yan refuses urgent messages from this writer"]
    assert night.ring_after() is None
    assert night.urgent(night.zoe) == night.ring_after()


def test_urgent_post_that_could_ring_nobody_or_a_crowd_is_refused(night: Night) -> None:
    night.group("team", "yan", *names(PEOPLE_MAX))
    for text in ("wake up", "@all wake up", "@here wake up", "@zoe wake up"):
        assert night.refusal(night.zoe, text) == "urgent_for_nobody"
    assert night.refusal(night.zoe, "@bob cannot read this", NAME) == "urgent_for_nobody"
    assert night.refusal(night.zoe, "@team wake up") == "urgent_for_too_many"
    tomorrow = (datetime.now(UTC) + timedelta(days=1)).isoformat()
    later = {"RoomName": "a", "At": tomorrow, "Message": "@yan wake up", "Urgent": True}
    assert night.ask("POST", "/me/scheduled", night.zoe, later).json()["code"] == "urgent_not_scheduled"
    assert night.states(night.urgent(night.zoe, "@all and @yan")) == {"yan": "ringing"}


def test_guests_and_external_people_ring_nobody_and_learn_little(night: Night) -> None:
    assert night.refusal("", User="guest") == "urgent_forbidden"
    assert night.ask("GET", "/users/yan/availability").status_code == 401
    eve = external(night, "eve")
    assert night.refusal(eve, room=NAME) == "urgent_forbidden"
    assert night.ask("GET", "/users/zoe/availability", eve).json() == {"Paused": False}
    assert night.ask("GET", "/users/bob/availability", eve).status_code == 404
    assert night.urgent(night.zoe, "@eve wake up", NAME) == night.ring_after(user="eve")
    night.group("oncall", "yan")
    url = night.ask("POST", f"/rooms/{NAME}/hooks", night.zoe, {"UrgentFor": "oncall"}).json()["URL"]
    night.ask("POST", url, body={"text": "The site is down", "Urgent": True}).raise_for_status()
    path = f"/rooms/{NAME}/messages/{max(night.state.urgent.by_id)}/urgent"
    assert [night.ask("GET", path, token).status_code for token in (night.yan, eve)] == [200, 403]


def test_availability_tells_a_pause_without_its_end(night: Night) -> None:
    assert night.ask("GET", "/users/yan/availability", night.zoe).json() == {"Paused": True}
    assert night.ask("GET", "/users/bob/availability", night.zoe).json() == {"Paused": False, "NotRung": "no_device"}


def test_only_the_writer_sees_who_has_seen_a_message(night: Night) -> None:
    path = f"/rooms/{NAME}/messages/{night.urgent(night.zoe, room=NAME)}/urgent"
    assert [night.ask("GET", path, token).status_code for token in (night.zoe, night.yan, night.bob)] == [200, 403, 404]


def test_edit_rings_nobody_new_and_ends_the_rings_of_those_it_drops(night: Night) -> None:
    plain, message = night.write(night.zoe, "@yan hello"), night.urgent(night.zoe)
    night.ask("PATCH", f"/rooms/a/messages/{plain}", night.zoe, {"Message": "@yan now", "Urgent": True})
    night.ask("PATCH", f"/rooms/a/messages/{message}", night.zoe, {"Message": "@bob wake up"}).raise_for_status()
    assert (night.ring_after(), night.ring_after(user="bob"), night.states(message)) == (None, None, {})


@pytest.mark.parametrize("cause", ["message", "room", "membership", "disabling", "writer", "restore"])
def test_rings_end_with_what_they_depend_on(night: Night, cause: str) -> None:
    message = night.urgent(night.zoe, room=NAME)
    assert night.ring_after() == message
    {
        "message": lambda: night.ask("DELETE", f"/rooms/{NAME}/messages/{message}", night.zoe).raise_for_status(),
        "room": lambda: night.ask("DELETE", f"/rooms/{NAME}", night.zoe).raise_for_status(),
        "membership": lambda: night.take_out("yan").raise_for_status(),
        "disabling": lambda: night.commit(changes.disabling(night.account("yan"))),
        "writer": lambda: night.commit(delete(night.account("zoe"), ADMIN)),
        "restore": lambda: night.worker.call(lambda: night.state.tell(Restored(keeps_retention=True))),
    }[cause]()
    assert night.ring_after(5) is None


def test_deleted_account_leaves_no_trace_among_urgent_messages(night: Night) -> None:
    message, yan = night.urgent(night.zoe), night.account("yan")
    night.ring_after()
    night.commit(delete(yan, ADMIN))
    urgent = night.state.urgent
    assert (urgent.by_id[message].people, urgent.rung, [each.people for each in urgent.sent]) == ([], {}, [()])


def test_post_without_a_principal_as_an_import_writes_it_rings_nobody(night: Night) -> None:
    night.commit(Command(KIND_POST, b"a", encode_post("zoe", "@yan", {"Mentions": ["yan"], "Urgent": True})))
    assert night.ring_after() is None
    assert not night.state.urgent


def test_ring_that_two_leaders_order_counts_once(night: Night) -> None:
    message = night.urgent(night.zoe)
    night.commit(*[Ring([(night.account("yan"), True)]).command()] * 2)
    assert night.state.urgent.by_id[message].people[0].rings == 1


def test_many_unseen_messages_take_turns_and_ring_no_more_often_than_one(night: Night) -> None:
    first, second = night.urgent(night.zoe), night.urgent(night.bob)
    assert [night.ring_after(minutes) for minutes in (0, 1, 4, 1, 4)] == [first, None, second, None, first]


def test_nobody_is_rung_all_night_by_many_messages_or_several_accounts(night: Night) -> None:
    def rings(token: str) -> bool:
        night.ring_after(31)
        message = night.urgent(token)
        has_rung, state = night.ring_after() == message, night.states(message, token)
        assert state == {"yan": "ringing" if has_rung else "limit"}
        night.ask("DELETE", f"/rooms/a/messages/{message}", token).raise_for_status()
        return has_rung

    assert [rings(night.zoe) for _ in range(4)] == [True, True, True, False]
    assert [rings(night.bob), rings(night.bob), rings(night.session("eve"))] == [True, False, False]
    night.ring_after(9 * 60)
    assert rings(night.zoe), "the first ring is twelve hours ago"


def test_api_token_shares_its_owners_limit_and_a_busy_day_leaves_the_night_its_own(night: Night) -> None:
    programs = [night.session("zoe", SessionKind.API), night.zoe] * 2

    def ringing() -> list[bool]:
        return [night.ring_after(31) is None and night.urgent(each) == night.ring_after() for each in programs]

    night.settings(night.yan, PausedUntil=None)
    assert ringing() == [True, True, True, False]
    night.settings(night.yan, PausedUntil="2999-01-01T00:00:00Z")
    assert ringing() == [True, True, True, False]


def test_nobody_rings_a_large_room_in_pieces_or_with_several_accounts(night: Night) -> None:
    for first in range(0, REACH_MAX, PEOPLE_MAX):
        night.group(f"group{first}", *names(PEOPLE_MAX, first))
        message = night.urgent(night.zoe, f"@group{first}")
        night.ask("DELETE", f"/rooms/a/messages/{message}", night.zoe)
    assert night.refusal(night.zoe, room="b") == night.refusal(night.bob, room="a") == "urgent_too_wide"
    night.urgent(night.zoe, "@person0 again")
    night.urgent(night.bob, room="b")


def test_rate_limit_holds_for_replies_and_in_the_log(night: Night) -> None:
    # A reply without a mention is what the fast path would take without asking Python again.
    room = night.ask("POST", "/direct", night.zoe, {"Users": ["yan"]}).json()["Name"]
    root = night.write(night.zoe, "hello", room)
    for _ in range(PER_HOUR_MAX):
        night.urgent(night.zoe, "wake up", room, ReplyTo=root)
    assert night.refusal(night.zoe, "wake up", room, ReplyTo=root) == "urgent_too_often"
    # As another node would propose it, which had not applied the others yet.
    session = next(iter(night.state.accounts.named("zoe").sessions))
    value = encode_post("zoe", "@bob", {"Mentions": ["bob"], "Urgent": True})
    night.commit((KIND_POST, b"a", value, principals.encode(principals.Kind.SESSION, session)))
    assert (night.ring_after(user="bob"), night.states(max(night.state.urgent.by_id))) == (None, {"bob": "limit"})
    night.ring_after(60)
    night.urgent(night.zoe)


def test_urgent_posts_and_their_settings_wait_for_the_upgrade(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, leader_wait_max_ms=50), level=6) as worker:
        office = Office(worker)
        asked = [
            ("POST", f"/rooms/{NAME}", {"Message": "@yan wake up", "Urgent": True}),
            ("PUT", "/me/settings", {"UrgentFrom": "nobody"}),
            ("POST", f"/rooms/{NAME}/hooks", {"UrgentFor": "oncall"}),
        ]
        assert {office.ask(*each[:2], office.zoe, each[2]).json()["code"] for each in asked} == {"upgrade_pending"}


def inbox(night: Night, query: str = "unread=true") -> list[int]:
    return [item["Post"]["ID"] for item in night.ask("GET", f"/me/inbox?{query}", night.yan).json()]


def test_urgent_message_in_a_muted_room_is_in_the_inbox_unless_it_is_refused(night: Night) -> None:
    night.write(night.zoe, "@yan this can wait")
    night.set("a", Notify="nothing")
    night.urgent(night.zoe, "@all and @bob")
    message = night.urgent(night.zoe)
    assert inbox(night) == inbox(night, "") == inbox(night, "unread=true&personal=true") == [message]
    night.settings(night.yan, UrgentFrom="nobody")
    assert inbox(night) == []
    night.settings(night.yan, UrgentFrom="people")
    night.set("a", ReadID=message)
    assert (inbox(night), inbox(night, "")) == ([], [message])


def test_urgent_reply_in_a_muted_direct_room_is_in_the_inbox_until_its_thread_is_read(night: Night) -> None:
    room = night.ask("POST", "/direct", night.zoe, {"Users": ["yan", "bob"]}).json()["Name"]
    root = night.write(night.zoe, "hello", room)
    night.set(room, Notify="nothing")
    reply = night.urgent(night.zoe, "wake up", room, ReplyTo=root, ThreadOnly=True)
    assert inbox(night) == [reply]
    night.ask("PUT", f"/me/threads/{room}/{root}", night.yan, {"ReadID": reply}).raise_for_status()
    assert inbox(night) == []


def test_later_direct_message_does_not_hide_an_urgent_one_among_the_personal_items(night: Night) -> None:
    room = night.ask("POST", "/direct", night.zoe, {"Users": ["yan"]}).json()["Name"]
    message, _, last = night.urgent(night.zoe, "wake up", room), *(night.write(night.zoe, "hello?", room) for _ in "ab")
    assert inbox(night, "unread=true&personal=true&collapse=true") == [last, message]


@pytest.mark.parametrize("is_reply", [False, True])
def test_post_of_the_sleepers_script_is_no_sign_that_they_have_seen_it(night: Night, is_reply: bool) -> None:
    message = night.urgent(night.zoe)
    night.write(night.session("yan", SessionKind.API), "backup done", **({"ReplyTo": message} if is_reply else {}))
    assert (night.ring_after(), night.states(message)) == (message, {"yan": "ringing"})


def test_new_message_rings_a_minute_after_one_that_was_seen(night: Night) -> None:
    first = night.urgent(night.zoe)
    night.ring_after()
    night.set("a", ReadID=first)
    second = night.urgent(night.zoe)
    assert [night.ring_after(minutes) for minutes in (0, 1)] == [None, second]
