"""Built-in calls on one worker: who is in them, their signals, and their line in the room."""

from __future__ import annotations

import base64
import hmac
import json
from dataclasses import replace

import pytest

from raftchat._log import LogError
from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.externals import ExternalChanged
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.events import Restored
from raftchat.chat.rooms.trash import RestoreRoom, TrashRoom
from raftchat.chat.team.built_in_calls import USERNAME_LEVEL, CallSummary, SetBuiltInCalls
from raftchat.datadir.signing_secrets import digest_of
from raftchat.ipc.frames import Refusal
from raftchat.server.core.actions.new_post import Draft, NewPost
from raftchat.server.core.actions.posting import check_as
from raftchat.server.core.calls import rosters
from raftchat.server.core.calls.participants import Participant
from raftchat.server.core.calls.rosters import EXPIRY_S, RETURN_S, RING_S, Rosters
from raftchat.server.core.services.sealing import seal
from raftchat.server.drivers.websocket import call_frames
from raftchat.server.drivers.websocket import calls as calls_feed
from tests.support.server.calls import SECRET, STUN, TURN, Tab, calling, office, quick_looks
from tests.support.server.people import FAST, login, member
from tests.support.server.team import ADMIN, Team
from tests.support.server.worker import running
from tests.support.waiting import wait_for
from tests.unit.server.social_team import team

__all__ = ["office", "quick_looks", "team"]


def test_two_who_call_at_once_get_one_call_and_one_line(office):
    zoe, yan, room = office.tab("zoe"), office.tab("yan"), office.direct()
    for tab in (zoe, yan):
        tab.stream.send(json.dumps({"JoinCall": {"RoomName": room}}))
    for tab in (zoe, yan):
        tab.id = tab.got("CallJoined")[0]["ID"]
    call = yan.got("Call")[-1]
    assert ({each["ID"] for each in call["Participants"]}, call["Ringing"]) == ({zoe.id, yan.id}, [])
    assert office.team.ask("GET", f"/rooms/{room}/call", office.team.yan).json() == call
    office.noted(2)
    assert [line["BuiltInCall"] for line in office.lines(room)] == [{"State": "open"}]


def test_a_long_call_adds_a_few_entries_and_its_line_says_who_and_how_long(office):
    before = office.team.state.applied_index
    zoe, yan = office.tab("zoe").join(), office.tab("yan").join()
    office.noted(2)
    office.wait(63, zoe, yan)
    zoe.leave()
    yan.leave()
    line = office.last_line()
    assert line["BuiltInCall"] == {"State": "ended", "People": ["zoe", "yan"], "Seconds": 63}
    assert (line["User"], line["Message"], "EditedAt" in line) == ("zoe", "📞 Call: zoe, yan · 1 min", False)
    assert office.team.state.applied_index - before <= 5
    answer = office.team.ask("PATCH", f"/rooms/vault/messages/{line['ID']}", office.team.zoe, {"Message": "no"})
    assert answer.json()["code"] == "call_not_editable"


def test_signals_pass_only_between_the_participants_of_one_call(office):
    zoe, yan, bob = office.tab("zoe").join(), office.tab("yan").join(), office.tab("bob").join("hall")
    idle = office.tab("yan")
    for sender, receiver in ((zoe, yan), (zoe, bob), (bob, zoe), (idle, zoe)):
        sender.send("CallSignal", To=receiver.id, Data="offer")
    assert yan.got("CallSignalled") == [{"From": zoe.id, "User": "zoe", "Data": "offer"}]
    assert zoe.got("CallSignalled") == bob.got("CallSignalled") == idle.got("CallSignalled") == []


def test_somebody_outside_the_room_gets_no_list_no_credentials_and_no_use_of_an_id(office):
    office.set(Servers=[TURN], Secret=SECRET)
    early, zoe = office.tab("bob"), office.tab("zoe").join()
    bob, guest = office.tab("bob"), Tab(office, "")
    assert bob.refusal() == bob.refusal("nowhere") == ["room_not_found"]
    assert guest.refusal("hall") == ["login_required"]
    bob.id = zoe.id
    bob.stay()
    bob.leave()
    assert (bob.ends(), bob.got("CallJoined")) == (["token_invalid"], [])
    office.tab("yan").join("hall")
    assert early.lists() == bob.lists() == [["yan"]]
    assert guest.lists() == []
    assert zoe.lists() == [["zoe"], ["yan"]]
    for token, path, code in ((office.team.bob, "vault", "room_not_found"), ("", "hall", "login_required")):
        assert office.team.ask("GET", f"/rooms/{path}/call", token).json()["code"] == code
    assert office.team.ask("POST", "/team/calls/credentials", office.team.bob).json()["code"] == "admin_only"
    office.team.let_in("bob")
    assert bob.lists() == [["zoe"]]


@pytest.mark.parametrize("is_heard", [True, False])
@pytest.mark.parametrize("loss", ["room", "login", "account"])
def test_whoever_loses_a_right_is_dropped_by_the_others_even_if_its_node_is_down(office, loss, is_heard):
    team = office.team
    zoe, yan = office.tab("zoe").join(), office.tab("yan").join()
    if not is_heard:
        office.wait(EXPIRY_S, zoe)
        assert len(team.ask("GET", "/rooms/vault/call", team.zoe).json()["Participants"]) == 1
    zoe.stay(yan)
    assert zoe.dropped() == []
    if loss == "room":
        team.take_out("yan")
    elif loss == "login":
        assert team.ask("POST", "/logout", team.yan).is_success
    else:
        team.commit(account_commands.delete(team.account("yan"), ADMIN))
    zoe.send("CallSignal", To=yan.id, Data="late")
    office.wait(1)
    assert (zoe.dropped(), zoe.lists()[-1]) == ([yan.id], ["zoe"])
    if loss == "room":
        assert (yan.ends(), yan.got("CallSignalled")) == (["room_not_found"], [])


def test_no_signal_of_somebody_who_was_removed_arrives_while_they_are_still_listed(office, monkeypatch):
    for feature in (Rosters, calls_feed.BuiltInCallsFeed):
        monkeypatch.setattr(feature.of(office.services), "tick", lambda: None)
    zoe, yan = office.tab("zoe").join(), office.tab("yan").join()
    office.team.take_out("yan")
    office.team.signal("call signal", yan.id, zoe.id, "offer")
    assert zoe.got("CallSignalled") == []
    assert yan.id in Rosters.of(office.services).participants


def test_a_read_only_token_neither_joins_nor_declines_a_call(office):
    token = office.team.ask("POST", "/me/tokens", office.team.yan, {"ReadOnly": True}).json()["Token"]
    reader, room = office.tab(token), office.direct()
    zoe = office.tab("zoe").join(room)
    assert reader.refusal(room) == ["token_read_only"]
    reader.send("DeclineCall", RoomName=room)
    assert zoe.got("Call")[-1]["Ringing"] == ["yan"]


def test_a_participant_resumes_at_a_worker_that_never_heard_of_it(office):
    zoe, yan = office.tab("zoe").join(), office.tab("yan").join()
    office.noted(2)
    office.restart()
    again = office.tab("zoe")
    again.id = zoe.id
    again.stay(yan)
    assert ([each["ID"] for each in again.got("CallJoined")], again.dropped()) == ([zoe.id], [])
    yan.stay(zoe)
    assert again.lists() == [["zoe"], ["zoe", "yan"]]
    assert len(office.lines()) == 1


def test_a_worker_that_is_behind_drops_nobody_whose_right_it_does_not_know_yet(office):
    zoe, state = office.tab("zoe").join(), office.team.state
    bob = state.accounts.named("bob")

    def bobs_id(applied_index):
        participant = Participant("vault", bob.id, max(bob.sessions), 1, office.services.replica.epoch, applied_index)
        key = bytes.fromhex(state.built_in_calls.key)
        return seal(participant, key, "participant of a call", office.services.random_bytes)

    ahead, known = bobs_id(state.applied_index + 100), bobs_id(state.applied_index)
    office.team.signal("in call", ahead)
    zoe.send("InCall", ID=zoe.id, Peers=[ahead, known, "made up"])
    assert (zoe.dropped(), zoe.lists()) == ([known, "made up"], [["zoe"]])


def test_a_second_device_replaces_the_first_which_cannot_come_back(office):
    zoe, laptop = office.tab("zoe").join(), office.tab("yan").join()
    phone = office.tab(login(office.team.worker, "yan")).join()
    zoe.stay(laptop, phone)
    assert (laptop.ends(), zoe.dropped(), zoe.lists()[-1]) == (["moved"], [laptop.id], ["zoe", "yan"])
    phone.leave()
    laptop.stay()
    assert (laptop.ends(), zoe.lists()) == (["moved"], [["zoe"]])


def test_joining_in_another_room_leaves_the_first_call(office):
    zoe = office.tab("zoe").join()
    office.noted(1)
    zoe.join("hall")
    assert (zoe.ends(), zoe.lists()) == (["moved"], [["zoe"], [], ["zoe"]])
    wait_for("the first line ends", lambda: office.lines()[0]["BuiltInCall"]["State"] == "ended")


def test_a_full_call_refuses_a_newcomer_and_gives_a_returning_participant_their_seat_back(office, monkeypatch):
    monkeypatch.setattr(rosters, "PARTICIPANTS_MAX", 2)
    zoe, yan, bob = office.tab("zoe").join("hall"), office.tab("yan").join("hall"), office.tab("bob")
    assert bob.refusal("hall") == ["call_full"]
    office.wait(EXPIRY_S, zoe)
    bob.join("hall")
    yan.stay()
    assert (bob.ends(), bob.lists()[-1]) == (["call_full"], ["zoe", "yan"])


@pytest.mark.slow
def test_eight_people_join_a_call_and_the_ninth_is_refused(office):
    *eight, ninth = "zoe", "yan", "bob", *(member(office.team.worker, f"guest{number}") for number in range(6))
    for each in eight:
        office.tab(each).join("hall")
    assert office.tab(ninth).refusal("hall") == ["call_full"]


def test_a_direct_call_rings_until_it_is_answered_on_any_device(office):
    room, laptop, phone = office.direct(), office.tab("yan"), office.tab("yan")
    office.tab("zoe").join(room)
    phone.join(room)
    phone.leave()
    assert [call["Ringing"] for call in laptop.got("Call")] == [["yan"], [], []]


def test_an_unanswered_call_stops_ringing_and_is_posted_anew_as_missed(office):
    room, yan = office.direct(), office.tab("yan")
    zoe = office.tab("zoe").join(room)
    office.noted(1)
    (ringing,) = office.lines(room)
    office.wait(RING_S, zoe)
    assert [call["Ringing"] for call in yan.got("Call")] == [["yan"], []]
    zoe.leave()
    line = office.last_line(room)
    assert (line["BuiltInCall"], line["Message"]) == ({"State": "missed"}, "📞 Missed call")
    assert line["ID"] > ringing["ID"]


def test_a_declined_call_says_so_and_the_next_one_rings_again(office):
    room, yan = office.direct(), office.tab("yan")
    zoe = office.tab("zoe").join(room)
    office.noted(1)
    office.tab("bob").send("DeclineCall", RoomName=room)
    yan.send("DeclineCall", RoomName=room)
    assert [(call["Ringing"], call["Declined"]) for call in zoe.got("Call")] == [(["yan"], []), ([], ["yan"])]
    zoe.leave()
    assert office.last_line(room)["BuiltInCall"] == {"State": "declined"}
    assert zoe.join(room).got("Call")[-1]["Ringing"] == ["yan"]


def test_a_new_call_rings_while_the_last_one_waits_for_a_silent_participant(office):
    room = office.direct()
    zoe, yan = office.tab("zoe").join(room), office.tab("yan").join(room)
    office.noted(2)
    office.wait(EXPIRY_S, zoe)
    zoe.leave()
    office.wait(1)
    zoe.join(room)
    assert yan.got("Call")[-1]["Ringing"] == ["yan"]
    wait_for("two lines", lambda: [each["BuiltInCall"]["State"] for each in office.lines(room)] == ["ended", "open"])


def test_the_line_outlasts_silent_participants_and_then_ends_at_their_last_sign(office):
    zoe = office.tab("zoe").join()
    office.noted(1)
    office.wait(RETURN_S)
    zoe.stay()
    assert zoe.lists() == [["zoe"], [], ["zoe"]]
    office.wait(EXPIRY_S + RETURN_S + EXPIRY_S)
    assert office.last_line()["BuiltInCall"]["Seconds"] == RETURN_S


def test_a_line_whose_call_ended_while_the_cluster_was_down_gets_no_length_and_a_duplicate_goes(office):
    team, room = office.team, office.direct()
    zoe = team.state.accounts.named("zoe")
    new = NewPost(Draft("Call", members=CallSummary("open").to_members()))
    value = check_as(office.services, zoe, room.encode(), new)
    team.commit(*[Command(KIND_POST, room.encode(), value)] * 2)
    wait_for("one is left", lambda: len(team.state.built_in_calls.lines) == len(office.lines(room)) == 1)
    wait_for("it ends", lambda: office.wait(RETURN_S) or not team.state.built_in_calls.lines)
    assert office.last_line(room)["BuiltInCall"] == {"State": "ended", "People": []}


def test_a_deleted_line_is_not_posted_again(office):
    zoe = office.tab("zoe").join()
    office.noted(1)
    office.team.ask("DELETE", f"/rooms/vault/messages/{office.lines()[0]['ID']}", office.team.zoe)
    yan = office.tab("yan").join()
    office.noted(2)
    zoe.leave()
    yan.leave()
    wait_for("it is closed", lambda: not office.team.state.built_in_calls.lines)
    assert office.lines() == []


@pytest.mark.parametrize("code", ["room_archived", "calls_off"])
def test_archiving_the_room_or_turning_calls_off_ends_the_call_and_its_line(office, code):
    yan = office.tab("yan").join()
    office.noted(1)
    archive = "PUT", "/rooms/vault/settings", office.team.zoe, {"Archived": True}
    assert (office.team.ask(*archive) if code == "room_archived" else office.set(BuiltIn=False)).is_success
    office.wait(1)
    assert yan.ends() == yan.refusal() == [code]
    assert office.last_line()["BuiltInCall"]["State"] == "ended"


def test_signals_and_joins_are_limited_in_size_and_rate(office):
    zoe, yan = office.tab("zoe").join(), office.tab("yan").join()
    largest = "x" * call_frames.SIGNAL_MAX_BYTES
    for data in (largest + "x", *[largest] * 32):
        zoe.stream.send(json.dumps({"CallSignal": {"To": yan.id, "Data": data}}))
        yan.catch_up()
    zoe.stay()
    assert [each["Code"] for each in zoe.got("CallRefused")] == ["signal_too_long", "too_many_signals"]
    assert len(yan.got("CallSignalled")) == 31
    for _ in range(10):
        yan.stream.send('{"JoinCall":{"RoomName":"vault"}}')
    assert "too_many_posts" in yan.ends()


def test_the_size_of_a_signal_is_counted_in_bytes(office):
    zoe = office.tab("zoe").join()
    zoe.stream.send(json.dumps({"CallSignal": {"To": zoe.id, "Data": "é" * (16 * 1024 + 1)}}, ensure_ascii=False))
    assert [each["Code"] for each in zoe.got("CallRefused")] == ["signal_too_long"]


def test_empty_signals_count_towards_the_rate_limit(office):
    zoe = office.tab("zoe").join()
    for _ in range(call_frames.SIGNALS_BURST + 1):
        zoe.stream.send('{"CallSignal":{"To":"","Data":""}}')
    assert [each["Code"] for each in zoe.got("CallRefused")] == ["too_many_signals"]


def test_credentials_are_coturns_and_follow_the_settings_and_the_secret_stays_out_of_sight(office):
    zoe = office.tab("zoe").join()
    assert (zoe.admission["IceServers"], zoe.admission["RelayOnly"]) == ([], False)
    answer = office.set(Servers=[STUN, f" {TURN.upper()}"], Secret=f"{SECRET}\n")
    assert answer.json() == {"URL": "", "BuiltIn": True, "Servers": [STUN, TURN], "HasSecret": True}
    office.wait(1)
    stun, turn = zoe.got("CallJoined")[-1]["IceServers"]
    signature = base64.b64encode(hmac.digest(SECRET.encode(), turn["Username"].encode(), "sha1")).decode()
    assert (stun, turn["URLs"], turn["Credential"]) == ({"URLs": [STUN]}, [TURN], signature)
    assert int(turn["Username"].split(":")[0]) == office.services.time_ms() // 1000 + 3600
    office.set(RelayOnly=True)
    office.wait(1)
    (admission,) = zoe.got("CallJoined")
    assert ([each["URLs"] for each in admission["IceServers"]], admission["RelayOnly"]) == ([[TURN]], True)
    stored = b"".join(path.read_bytes() for path in (office.team.worker.directory / "log").iterdir())
    assert SECRET.encode() not in stored + office.team.state.encode()


def test_the_secret_may_be_pasted_as_its_whole_line_in_coturns_file(office):
    office.set(Servers=[TURN], Secret=f"static-auth-secret={SECRET}")
    (turn,) = office.tab("zoe").join().admission["IceServers"]
    assert base64.b64decode(turn["Credential"]) == hmac.digest(SECRET.encode(), turn["Username"].encode(), "sha1")


def test_participants_get_a_fixed_login_whose_password_is_in_no_log_or_setting(office):
    zoe = office.tab("zoe").join()
    answer = office.set(Servers=[TURN], Username=" acme:1 ", Password="pears & plums\n")
    assert answer.json() == {"URL": "", "BuiltIn": True, "Servers": [TURN], "HasSecret": True, "Username": "acme:1"}
    assert office.set(**answer.json()).json() == answer.json()
    office.wait(1)
    (turn,) = zoe.got("CallJoined")[-1]["IceServers"]
    assert turn == {"URLs": [TURN], "Username": "acme:1", "Credential": "pears & plums"}
    stored = b"".join(path.read_bytes() for path in (office.team.worker.directory / "log").iterdir())
    assert b"pears & plums" not in stored + office.team.state.encode()
    assert office.team.state.built_in_calls.settings.secret != digest_of("pears & plums")  # It is salted.
    assert office.set(Password="figs").json()["Username"] == "acme:1"
    assert office.set(Servers=[STUN], Username="").json() == {"URL": "", "BuiltIn": True, "Servers": [STUN]}


def test_shared_secret_never_reaches_a_participant_as_a_password(office):
    office.set(Servers=[TURN], Secret=SECRET)
    assert office.set(Username="acme").json()["code"] == "call_secret_missing"
    office.set(Username="acme", Password="pears")
    assert office.set(Username="").json()["code"] == "call_secret_missing"
    assert "Username" not in office.set(Secret=SECRET).json()
    assert SECRET not in str(office.tab("zoe").join().admission)
    office.team.commit(SetBuiltInCalls(username="acme").command())
    assert office.tab("yan").join().admission["IceServers"] == []


def test_fixed_login_waits_until_all_nodes_know_it(tmp_path):
    config = replace(FAST, leader_wait_max_ms=1)
    with running(tmp_path, config=config, level=USERNAME_LEVEL - 1) as worker, calling(Team(worker)) as office:
        assert office.set(Servers=[TURN], Username="acme", Password="pears").json()["code"] == "upgrade_pending"
        assert office.set(Servers=[TURN], Username="", Secret=SECRET).is_success
        assert len(office.team.state.built_in_calls.to_json()[0]) == 4


def test_without_the_relays_secret_relay_only_lets_nobody_join(office):
    office.set(Servers=[TURN], Secret=SECRET, RelayOnly=True)
    state = office.team.state
    office.team.worker.call(
        lambda: state.built_in_calls.handlers[Restored](state.built_in_calls, state, Restored(True))
    )
    office.team.commit(SetBuiltInCalls().command())
    wait_for("the leader has made a key", lambda: state.built_in_calls.key)
    assert office.tab("zoe").refusal() == ["call_relay_missing"]
    assert office.set(BuiltIn=False).json() == {"URL": "", "Servers": [TURN], "RelayOnly": True}


@pytest.mark.parametrize(
    ("change", "code"),
    [
        ({}, "url_missing"),
        ({"Servers": ["turn://turn.example.org"]}, "call_servers_invalid"),
        ({"Servers": ["stun:a?transport=udp"]}, "call_servers_invalid"),
        ({"Servers": ["stun:a:70000"]}, "call_servers_invalid"),
        ({"Servers": [f"stun:a{n}" for n in range(5)]}, "call_servers_invalid"),
        ({"Servers": [TURN]}, "call_secret_missing"),
        ({"Servers": [TURN], "Secret": "short"}, "call_secret_invalid"),
        ({"Servers": [TURN], "Username": "acme"}, "call_secret_missing"),
        ({"Servers": [TURN], "Password": "pears"}, "call_login_invalid"),
        ({"Servers": [TURN], "Username": "acme", "Password": " "}, "call_login_invalid"),
        ({"Servers": [TURN], "Username": "a" * 257, "Password": "pears"}, "call_login_invalid"),
        ({"Servers": [TURN], "Username": "acme", "Secret": SECRET}, "call_login_invalid"),
        ({"Servers": [STUN], "Username": "acme", "Password": "pears"}, "call_servers_invalid"),
        ({"Servers": [STUN], "RelayOnly": True}, "call_relay_missing"),
        ({"URL": "http://meet/{id}", "BuiltIn": False}, "call_url_invalid"),
        ({"URL": "https://meet.example.org/{id}", "RelayOnly": True}, "call_relay_missing"),
    ],
)
def test_settings_that_cannot_work_are_refused_whole(office, change, code):
    assert office.set(**change).json()["code"] == code
    assert office.team.ask("GET", "/team/calls", office.team.zoe).json() == {"URL": "", "BuiltIn": True}


def test_a_call_does_not_bring_its_removed_room_back(office):
    zoe = office.tab("zoe").join("hall")
    office.noted(1)
    assert office.team.ask("DELETE", "/rooms/hall", office.team.zoe).is_success
    office.tab("yan").join()
    wait_for("the leader has looked since", lambda: office.lines())
    office.wait(1)
    assert (office.team.state.is_listed(b"hall"), zoe.ends()) == (False, ["room_not_found"])


def test_the_call_of_a_new_room_has_nobody_from_the_removed_room_of_that_name(office):
    team = office.team
    office.tab("yan").join()
    office.noted(1)
    office.wait(EXPIRY_S)
    assert team.ask("DELETE", "/rooms/vault", team.zoe).is_success
    office.wait(1)
    assert team.put(team.zoe).is_success
    office.tab("zoe").join().leave()
    assert b"vault" not in Rosters.of(office.services).calls


def test_the_line_of_a_room_in_the_trash_has_ended_when_the_room_is_back(office):
    team, yan = office.team, office.tab("yan").join()
    office.noted(1)
    team.commit(TrashRoom(team.account("zoe")).command(b"vault"))
    office.wait(1)
    assert yan.ends() == ["room_not_found"]
    wait_for("it is closed", lambda: not team.state.built_in_calls.lines)
    team.commit(RestoreRoom().command(b"vault"))
    assert office.last_line()["BuiltInCall"]["State"] == "ended"


def test_a_call_that_is_given_up_during_an_election_is_missed_and_the_next_has_its_own_line(office):
    room = office.direct()
    zoe = office.tab("zoe").join(room)
    office.noted(1)
    office.lead(2)
    zoe.leave()
    office.wait(1)
    zoe.join(room)
    office.lead(1)
    wait_for("two lines", lambda: office.states(room) == ["missed", "open"])


def test_a_new_leader_that_was_cut_off_does_not_end_a_call_that_goes_on(office):
    zoe = office.tab("zoe").join()
    office.noted(1)
    office.lead(2)
    office.wait(EXPIRY_S + RETURN_S + EXPIRY_S)
    office.lead(1)
    zoe.stay()
    zoe.leave()
    assert office.last_line()["BuiltInCall"]["Seconds"] == EXPIRY_S + RETURN_S + EXPIRY_S


def test_a_leader_that_was_down_does_not_say_that_nobody_answered(office):
    room = office.direct()
    zoe = office.tab("zoe").join(room)
    office.noted(1)
    office.wait(1)
    office.restart()
    zoe.stay()
    office.looked()
    zoe.leave()
    assert office.last_line(room)["BuiltInCall"]["State"] == "ended"


@pytest.mark.parametrize("is_direct", [True, False])
def test_the_first_call_after_an_outage_does_not_take_over_the_line_that_was_left_open(office, is_direct):
    room = office.direct() if is_direct else "vault"
    office.tab("zoe").join(room)
    office.noted(1)
    office.restart(after_s=3600)
    yan = office.tab("yan").join(room)
    office.looked()
    if not is_direct:  # Those of the last call may still come back.
        office.wait(RETURN_S, yan)
    wait_for("two lines", lambda: office.states(room) == ["ended", "open"])
    assert office.lines(room)[0]["BuiltInCall"] == {"State": "ended", "People": ["zoe"]}


def test_a_line_that_cannot_be_read_holds_up_no_other(office, monkeypatch):
    zoe, replica = office.tab("zoe").join(), office.services.replica
    office.noted(1)
    read = replica.stored_fields

    def damaged(key, id):
        if key == b"vault":
            raise LogError("segment", 0, "a wrong checksum")
        return read(key, id)

    monkeypatch.setattr(replica, "stored_fields", damaged)
    zoe.leave()
    office.tab("yan").join("hall")
    wait_for("the other line", lambda: office.states("hall") == ["open"])
    monkeypatch.setattr(replica, "stored_fields", read)
    wait_for("it ends after the repair", lambda: office.wait(RETURN_S) or office.states() == ["ended"])


def test_calls_that_end_while_the_disk_is_full_get_their_last_text_afterwards(office):
    raft, zoe = office.team.worker.raft, office.tab("zoe").join()
    office.noted(1)
    raft.refuse = Refusal.DISK_FULL
    yan = office.tab("yan").join()
    office.wait(5, zoe, yan)
    zoe.leave()
    yan.leave()
    office.looked()
    raft.refuse = None
    assert office.last_line()["BuiltInCall"] == {"State": "ended", "People": ["zoe", "yan"], "Seconds": 5}


def test_an_id_has_one_spelling_so_that_whoever_has_left_stays_out(office):
    zoe = office.tab("zoe").join()
    zoe.leave()
    zoe.id += "="
    zoe.stay()
    assert (zoe.ends(), zoe.lists()) == (["token_invalid"], [["zoe"], []])


def test_old_ids_begin_no_more_calls_than_joining_could(office):
    zoe, ids = office.tab("zoe"), []
    for _ in range(2):
        ids += [zoe.join("hall").id for _ in range(6)]
        zoe.leave()
        office.wait(61)
    for zoe.id in ids:
        zoe.stay()
    assert len(zoe.got("CallJoined")) == 10
    office.wait(5)
    zoe.stay()
    assert [each["ID"] for each in zoe.got("CallJoined")] == ids[-1:]


def test_a_worker_that_is_behind_does_not_lift_relay_only(office, monkeypatch):
    office.set(Servers=[TURN], Secret=SECRET, RelayOnly=True)
    id, part = office.tab("zoe").join().id, office.team.state.built_in_calls
    again = office.tab("zoe")
    with monkeypatch.context() as behind:
        behind.setattr(part, "settings", part.settings._replace(is_relay_only=False))
        behind.setattr(calls_feed, "is_ahead", lambda *_: True)
        again.send("InCall", ID=id)
        assert again.got("CallJoined") == []
    office.wait(1)
    assert [each["RelayOnly"] for each in again.got("CallJoined")] == [True]


def test_participants_who_fall_silent_together_leave_the_list_in_one_frame(office):
    bob = office.tab("bob")
    for name in ("zoe", "yan"):
        office.tab(name).join("hall")
    bob.lists()
    office.wait(EXPIRY_S)
    assert bob.lists() == [[]]


def test_only_the_external_person_who_gains_a_room_is_told_of_its_call(office):
    zoe, bob = office.tab("zoe").join("hall"), office.tab("bob")
    zoe.lists(), bob.lists()
    team = office.team
    team.worker.call(lambda: team.state.journal.note(ExternalChanged(team.account("bob"))))
    team.commit(SetBuiltInCalls().command())
    assert (zoe.lists(), bob.lists()) == ([], [["zoe"]])


def test_an_external_person_whose_rooms_change_is_not_told_of_a_call_in_another_room(office):
    team, bob = office.team, office.tab("bob")
    office.tab("zoe").join()
    team.worker.call(lambda: team.state.journal.note(ExternalChanged(team.account("bob"))))
    team.commit(SetBuiltInCalls().command())
    assert bob.lists() == []
