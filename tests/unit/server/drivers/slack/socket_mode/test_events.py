"""Which events a bot gets over Socket Mode, and that it misses none, on one worker."""

from __future__ import annotations

import time
from unittest.mock import Mock

import pytest
from websockets.exceptions import ConnectionClosed, InvalidStatus

from raftchat.chat.bots import bot_places
from raftchat.chat.bots.bot_passes import TICKET_MS, IssuePass
from raftchat.chat.bots.bot_places import KEPT_MS, Connect
from raftchat.chat.conversation.store import Conversation
from raftchat.chat.events import Restored
from raftchat.chat.retention.policy import Policy
from raftchat.chat.state import ChatState
from raftchat.ipc.frames import encode_dropped
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.delivery import events
from raftchat.server.drivers.slack.socket_mode import connection, window
from tests.support.server.faults import plant
from tests.support.server.late_previews import LINK, previews_after
from tests.support.server.manual_maintenance import ManualMaintenance, compact_all
from tests.support.server.socket_mode import Office, Socket, event_of, gists
from tests.support.server.team import NAME
from tests.support.waiting import wait_for


def test_each_kind_of_event_has_slacks_shape(office: Office) -> None:
    zoe, robot = ids.user_id(office.account("zoe")), ids.user_id(office.bot.id)
    with office.connect() as socket:
        assert socket.hello["type"] == "hello"
        first = office.write("**hi** @robot")
        message, mention = socket.next(), socket.next()
        ts, payload = event_of(message)["ts"], message["payload"]
        assert (message["type"], message["retry_attempt"], payload["type"]) == ("events_api", 0, "event_callback")
        assert payload["authorizations"][0]["user_id"] == robot
        assert payload["event_id"] != mention["payload"]["event_id"]
        said = {"user": zoe, "text": f"*hi* <@{robot}>", "channel": office.hall, "ts": ts, "event_ts": ts}
        assert event_of(message).items() >= (said | {"type": "message", "channel_type": "channel"}).items()
        assert event_of(mention).items() >= (said | {"type": "app_mention"}).items()

        office.write("reply", ReplyTo=first)
        assert event_of(socket.next())["thread_ts"] == ts
        office.change("PATCH", f"{first}", {"Message": "new"})
        changed = event_of(socket.next())
        assert (changed["subtype"], changed["message"]["text"], changed["message"]["ts"]) == (
            "message_changed",
            "new",
            ts,
        )
        assert changed["previous_message"]["text"] == ""
        item = {"type": "message", "channel": office.hall, "ts": ts}
        for method, kind in (("PUT", "reaction_added"), ("DELETE", "reaction_removed")):
            office.change(method, f"{first}/reactions/👍")
            assert (
                event_of(socket.next()).items() >= {"type": kind, "reaction": "+1", "item": item, "user": zoe}.items()
            )
        office.change("DELETE", f"{first}")
        assert event_of(socket.next()).items() >= {"subtype": "message_deleted", "deleted_ts": ts}.items()

        for joined in (False, True):
            office.set("hall", Joined=joined)
        joined = {"type": "member_joined_channel", "user": ids.user_id(office.account("yan")), "channel": office.hall}
        assert event_of(socket.next()).items() >= joined.items()
        office.slack("chat.postMessage", channel=office.hall, text="own")
        assert event_of(socket.next())["bot_id"] == ids.bot_id(office.bot.id)


def test_reaction_event_names_the_author_without_rendering_all_reactions(
    office: Office, monkeypatch: pytest.MonkeyPatch
) -> None:
    with office.connect() as socket:
        message = office.write("hi")
        socket.next()
        monkeypatch.setattr(Conversation, "decorated", rendering := Mock(side_effect=lambda key, page, name_of: page))
        office.change("PUT", f"{message}/reactions/👍")
        assert event_of(socket.next())["item_user"] == ids.user_id(office.account("zoe"))
    rendering.assert_not_called()


def test_what_happens_while_it_is_away_comes_in_order_also_after_compaction(office: Office) -> None:
    office.write("before its first socket")
    office.begin()
    kept, gone = office.write("secret 1"), office.write("secret 2 @robot")
    office.change("PATCH", f"{kept}", {"Message": "secret 3"})
    office.change("PATCH", f"{kept}", {"Message": "now @robot"})
    office.change("PUT", f"{gone}/reactions/👀")
    office.change("PUT", f"{kept}/reactions/🎉")
    office.change("DELETE", f"{gone}")
    office.let_in("robot")
    office.let_in("robot", "owner")
    entries = office.state.applied_index
    compact_all(office.worker)
    office.write("end")
    assert not office.worker.call(lambda: office.worker.server._replica.reader.entries(entries - 4, entries))
    with office.connect() as socket:
        envelopes = socket.until("end")
    now = f"now <@{ids.user_id(office.bot.id)}>"
    assert gists(envelopes) == [
        f"message {now}",
        f"message_changed {now}",
        f"app_mention {now}",
        "reaction_added tada",
        "message_deleted",
        "member_joined_channel",
    ]
    assert "secret" not in str(envelopes)
    office.wait_closed()
    assert not office.state.bot_places.notes(0, 2**64), "what is acknowledged is not kept"


@pytest.mark.parametrize("is_compacted", [False, True])
def test_late_preview_is_no_event_and_hides_no_edit(office: Office, is_compacted: bool) -> None:
    office.begin()
    with previews_after(office):
        office.write(f"@robot {LINK}", LinkPreview=LINK)
        office.change("PATCH", f"{office.write(LINK, LinkPreview=LINK)}", {"Message": f"edited {LINK}"})
    if is_compacted:
        compact_all(office.worker)
    office.write("end")
    with office.connect() as socket:
        kinds = [gist.split()[0] for gist in gists(socket.until("end"))]
    assert kinds == ["message", "app_mention", "message", "message_changed"]


def test_what_retention_removed_does_not_come_and_a_dropped_segment_is_passed(office: Office) -> None:
    raft = office.worker.raft
    with office.connect() as socket:
        office.change("PUT", f"{office.write('expires')}/reactions/🎉")
        office.write("end")
        socket.until("end", ack=False)
    office.wait_closed()
    office.write("expires too")
    maintenance = office.worker.call(lambda: ManualMaintenance(raft))
    office.worker.call(maintenance.seal)
    first = office.write("stays")
    office.write("end")
    office.worker.call(lambda: maintenance.retain(raft.time_ms, rooms={b"hall": Policy(max_messages=2)}))
    office.worker.call(lambda: raft.send(encode_dropped(first)))
    with office.connect() as socket:
        assert gists(socket.until("end")) == ["message stays"]
    office.wait_closed()
    assert not office.place.unacknowledged
    assert not office.state.bot_places.notes(0, 2**64)


def test_only_what_is_not_acknowledged_comes_again_with_the_same_event_id(office: Office) -> None:
    with office.connect() as socket:
        message = office.write("one @robot")
        office.change("PUT", f"{message}/reactions/🎉")
        office.write("two")
        office.write("end")
        first = socket.until("end", ack=False)
        socket.ack(first[1])
        socket.ack(first[3])
    office.wait_closed()
    office.write("three")
    office.write("end")
    with office.connect() as socket:
        again = socket.until("end")
    assert [each["payload"] for each in again[:2]] == [first[0]["payload"], first[2]["payload"]]
    assert ([each["retry_attempt"] for each in again], gists(again[2:])) == ([1, 1, 0], ["message three"])
    office.wait_closed()
    assert not office.place.unacknowledged


def test_an_open_socket_gets_an_unacknowledged_event_twice_more(
    office: Office, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(window, "RETRY_AFTER_S", (0.01, 0.01))
    with office.connect() as socket:
        office.write("ignored")
        copies = [socket.next() for _ in range(3)]
        assert [each["retry_attempt"] for each in copies] == [0, 1, 2]
        assert len({each["payload"]["event_id"] for each in copies}) == 1
        with pytest.raises(TimeoutError):
            socket.next(0.3)


@pytest.mark.slow
def test_a_bot_that_never_acknowledges_keeps_getting_events_and_costs_a_bounded_list(
    office: Office, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(window, "PATIENCE_S", 0.0)
    with office.connect() as socket:
        last = office.say("hall", *map(str, range(1200)))
        assert [event_of(socket.next())["text"] for _ in range(1200)] == list(map(str, range(1200)))
        wait_for("the report", lambda: office.place.up_to >= last * bot_places.SLOTS)
    office.wait_closed()
    assert sorted(office.place.unacknowledged) == [index * bot_places.SLOTS for index in range(last - 999, last + 1)]


def test_nothing_is_committed_while_a_bot_is_idle(office: Office) -> None:
    with office.connect() as socket:
        office.write("end")
        socket.until("end")
        wait_for("the report", lambda: office.place.up_to % bot_places.SLOTS == 0 and not office.place.unacknowledged)
        last = office.write("not for the bot", NAME)
        time.sleep(6 * connection.TICK_S)
        assert office.state.applied_index == last


def test_events_older_than_a_day_do_not_come(office: Office) -> None:
    office.begin()
    office.change("PUT", f"{office.write('old')}/reactions/🎉")
    office.worker.raft.time_ms += KEPT_MS // 2
    office.write("recent")
    office.worker.raft.time_ms += KEPT_MS // 2 + 60_000
    office.write("end")
    with office.connect() as socket:
        assert gists(socket.until("end")) == ["message recent"]


def test_a_bot_gets_only_the_rooms_that_it_is_in_when_the_event_is_sent(office: Office) -> None:
    office.create("other", office.zoe)
    assert office.slack("conversations.leave", channel=ids.channel_id(office.state, b"other"))["ok"]
    office.begin()
    office.write("before it was added", NAME)
    office.let_in("robot")
    office.write("inside", NAME)
    office.write("unjoined", "other")
    office.write("@robot!", "other")
    office.write("end")
    with office.connect() as socket:
        got = socket.until("end", ack=False)
        assert [event_of(each)["type"] for each in got] == ["member_joined_channel", "message", "app_mention"]
        assert (event_of(got[1])["text"], event_of(got[1])["channel_type"]) == ("inside", "group")
    office.wait_closed()
    office.change("PUT", f"{office.write('@robot, while a member', NAME)}/reactions/🎉", room=NAME)
    office.take_out("robot")
    office.write("end")
    with office.connect() as socket:
        assert [event_of(each)["channel"] for each in socket.until("end")] == [ids.channel_id(office.state, b"other")]


def test_the_newest_socket_gets_the_events_and_another_takes_over_when_it_closes(office: Office) -> None:
    with office.connect() as older:
        with office.connect() as newer:
            office.write("left open")
            office.write("end")
            assert gists(newer.until("end", ack=False)) == ["message left open"]
            with pytest.raises(TimeoutError):
                older.next(0.3)
        office.write("end")
        assert gists(older.until("end")) == ["message left open"]


def test_a_waiting_socket_takes_over_from_one_whose_node_is_silent(office: Office) -> None:
    with office.connect() as socket:
        office.commit(IssuePass("a" * 64, office.bot.id).command(), Connect(office.bot.id, "a" * 64).command())
        office.write("end")
        assert socket.until("end") == []


def test_a_node_without_a_leader_closes_the_socket(office: Office, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(connection, "LEADER_CHECK_S", 0.05)
    with office.connect() as socket:
        office.worker.raft.leaderless_reads = True
        with pytest.raises(ConnectionClosed, match="1013"):
            socket.next()


def test_a_url_opens_one_socket_within_a_minute(office: Office) -> None:
    used, late = office.url(), office.url()
    assert office.bot.app_token not in used
    assert used.rpartition("=")[2].encode() not in office.state.encode()
    Socket(used).raw.close()
    for url in (used, used.partition("?")[0], f"{used}0"):
        with pytest.raises(InvalidStatus, match="401"):
            Socket(url)
    office.worker.raft.time_ms += TICKET_MS
    office.write("time passes")
    with pytest.raises(InvalidStatus, match="401"):
        Socket(late)
    assert office.slack("apps.connections.open")["error"] == "not_allowed_token_type"
    assert office.slack("apps.connections.open", "xapp-unknown")["error"] == "invalid_auth"


@pytest.mark.parametrize(("method", "path"), [("POST", "/users/robot/disable"), ("DELETE", "/users/robot")])
def test_a_bot_that_is_ended_loses_its_socket_and_its_urls(office: Office, method: str, path: str) -> None:
    with office.connect() as socket:
        url = office.url()
        assert office.ask(method, path, office.admin).is_success
        office.write("too late")
        with pytest.raises(ConnectionClosed, match="1008"):
            socket.next()
    with pytest.raises(InvalidStatus, match="401"):
        Socket(url)
    assert office.slack("apps.connections.open", office.bot.app_token)["error"] == "invalid_auth"


def test_frames_that_are_no_acknowledgement_are_ignored(office: Office) -> None:
    with office.connect() as socket:
        for frame in ("", "[]", "{", b"\xff", '{"envelope_id":7}', '{"envelope_id":"1-2-3","payload":[]}'):
            socket.raw.send(frame)
        office.write("end")
        assert socket.until("end") == []


def test_notes_for_an_absent_bot_are_bounded_and_go_with_their_room_or_a_restore(
    office: Office, monkeypatch: pytest.MonkeyPatch
) -> None:
    def emoji() -> str:
        return "".join(note.emoji for note in office.state.bot_places.notes(0, 2**64))

    monkeypatch.setattr(bot_places, "NOTES_MAX", 3)
    office.begin()
    message = office.write("popular")
    for each in "🍎🍐🍊🍋":
        office.change("PUT", f"{message}/reactions/{each}")
    assert emoji() == "🍐🍊🍋"
    office.worker.raft.time_ms += KEPT_MS + 1
    office.change("PUT", f"{message}/reactions/🍌")
    assert emoji() == "🍋🍌", "only the next note tells the age of one"
    copy = ChatState.decode(office.worker.call(office.state.encode))
    copy.tell(Restored(keeps_retention=True))
    assert not copy.bot_places.members() | copy.bot_passes.members()
    assert office.ask("DELETE", "/rooms/hall", office.admin).is_success
    assert not emoji()


def test_a_bot_that_has_joined_or_left_a_room_is_still_in_later_public_rooms(office: Office) -> None:
    office.create("noisy", office.zoe)
    assert office.slack("conversations.leave", channel=ids.channel_id(office.state, b"noisy"))["ok"]
    office.begin()
    office.write("unwanted", "noisy")
    office.write("wanted", "later")
    office.write("end")
    with office.connect() as socket:
        assert gists(socket.until("end")) == ["message wanted", "channel_created"]


def test_joining_by_a_request_to_create_the_room_is_an_event_and_brings_nothing_older(office: Office) -> None:
    assert office.slack("conversations.leave", channel=office.hall)["ok"]
    office.begin()
    office.write("before")
    assert office.create("hall", office.bot.token).is_success
    office.write("end")
    with office.connect() as socket:
        assert gists(socket.until("end")) == ["member_joined_channel"]


def test_a_bot_that_greets_a_guest_by_id_mentions_nobody(office: Office) -> None:
    with office.connect() as socket:
        for name, shown in (("all", "all"), ("ada x", "ada x"), ("x @zoe", "`x @zoe`")):
            assert office.ask("POST", "/rooms/hall", "", {"User": name, "Message": "hi"}).is_success
            office.slack("chat.postMessage", channel=office.hall, text=f"Hello, <@{event_of(socket.next())['user']}>")
            assert event_of(socket.next())["text"] == f"Hello, @{shown}"
            (greeting,) = office.ask("GET", "/rooms/hall?limit=1", office.zoe).json()
            assert (greeting["Message"], greeting.get("Mentions")) == (f"Hello, \\@{shown}", None)


def test_error_in_one_bot_event_skips_it_and_does_not_block_later_ones(office: Office, monkeypatch) -> None:
    plant(monkeypatch, events.Events, "_new_message", lambda _, room, served: served["Message"] == "poison")
    with office.connect() as socket:
        for text in ("poison", "next"):
            office.write(text)
        assert socket.until("next") == []
    wait_for("the report", lambda: office.worker.raft.faults == ["Planted while rendering a bot's event"])
