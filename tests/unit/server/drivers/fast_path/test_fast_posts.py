"""Which posts the C fast path takes, and how they wait. `tests/sweeps/differential/` compares its results with
Python's."""

from __future__ import annotations

import asyncio
import json
from hashlib import sha256
from itertools import count

import pytest

from raftchat import _log
from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, Role, SessionKind
from raftchat.chat.accounts.externals import AddToRoom
from raftchat.chat.attention.threads import KIND_THREAD
from raftchat.chat.commands import KIND_POST, delete_message, remove_room
from raftchat.chat.conversation.commands import react
from raftchat.chat.moves.moves import BeginMove
from raftchat.chat.rooms.my_rooms import KIND_MARKS, Mark, set_marks
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.team.commands import set_closed
from raftchat.ipc.frames import Refusal
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.actions import message_fields, moving
from raftchat.server.core.actions.thread_followers import Following
from raftchat.server.drivers.fast_path import permits
from tests.support.server.posting_team import COOKIE, GUEST, ROOT, TOKEN, Team, answer, request, with_team


@with_team
async def test_the_posts_of_our_clients_are_taken_in_c_and_share_a_batch(team: Team) -> None:
    texts = ["hello", 'two\nlines, "quoted" \\', "Grüße 👋", "ann@example.org"]
    connections = await team.send(*(request(login, text, "b") for login in (TOKEN, COOKIE) for text in texts))
    assert all(connection.is_in_c for connection in connections)
    await team.worker.settle()
    assert [json.loads(b"{%b}" % value) for value in team.values()] == [
        {"User": "ann", "Message": t} for t in texts
    ] * 2
    assert (team.raft.proposals, team.raft.reads) == ([8], 0)
    head, _, body = connections[-1].take().partition(b"\r\n\r\n")
    last = team.raft.log.last_index
    assert head.split(b"\r\n") == [
        *(b"HTTP/1.1 201 Created", b"content-type: application/json", b"x-content-type-options: nosniff"),
        *(b"vary: Origin", b"location: /rooms/b?around=%d&limit=1" % last, b"x-raft-index: %d" % last),
        b"content-length: %d" % len(body),
    ]
    assert json.loads(body) == {"ID": last, "PostedAt": "2023-11-14T22:13:20.123Z"}


@with_team
async def test_a_body_that_is_written_after_its_head_is_taken_in_c(team: Team) -> None:
    head, blank, body = request().partition(b"\r\n\r\n")
    (connection,) = await team.send(head + blank)
    connection.send(body)
    assert connection.is_in_c
    await team.worker.settle()
    assert "ID" in answer(connection)


@with_team
async def test_a_head_whose_body_never_comes_is_refused(team: Team) -> None:
    head = request().partition(b"{")[0]
    ended, silent = await team.send(head, head)
    ended.protocol.eof_received()
    silent.protocol.expire(asyncio.get_running_loop().time() + 3600)
    assert (answer(ended)["code"], answer(silent)["code"]) == ("incomplete_request", "request_timeout")


@with_team
async def test_a_worker_that_stops_still_answers_a_post_whose_head_has_come(team: Team) -> None:
    head, blank, body = request().partition(b"\r\n\r\n")
    (connection,) = await team.send(head + blank)
    connection.protocol.shutdown()
    connection.send(body)
    await team.worker.settle()
    assert "ID" in answer(connection)
    assert connection.transport.closing


@with_team
async def test_rights_are_checked_once_until_a_command_is_applied(team: Team) -> None:
    with pytest.MonkeyPatch.context() as patch:
        checks, check = count(), permits.check
        patch.setattr(permits, "check", lambda *arguments: (next(checks), check(*arguments))[1])
        await team.answers(request(), request(), request(text="other"))
        assert next(checks) == 1
    await team.worker.commit(accounts.revoke(team.ann, None))
    assert (await team.answers(request()))[0]["code"] == "token_invalid"


@with_team
async def test_replies_to_several_threads_share_one_check_one_round_and_one_batch(team: Team) -> None:
    (first, reply), (second, _) = await team.begin_thread(), await team.begin_thread()
    team.raft.reads = 0
    with pytest.MonkeyPatch.context() as patch:
        checks, check = count(), permits.check
        patch.setattr(permits, "check", lambda *arguments: (next(checks), check(*arguments))[1])
        replies = (request(COOKIE, "@ann", ReplyTo=parent, ThreadOnly=True) for parent in (first, reply, second))
        connections = await team.send(*replies)
        await team.worker.settle()
    assert all(connection.is_in_c for connection in connections)
    assert (next(checks), team.raft.reads, team.raft.proposals[-1]) == (1, 1, 3)
    assert team.values() == [
        b'"ReplyTo":%d,"Thread":%d,"ThreadOnly":true,"KeepUnread":true,"Mentions":["ann"],"User":"ann","Message":"@ann"'
        % ids
        for ids in ((first, first), (reply, first), (second, second))
    ]


@with_team
async def test_replies_reactions_and_read_marks_leave_permits_valid(team: Team) -> None:
    root, reply = await team.begin_thread()
    await team.worker.commit(set_marks([Mark(team.ann, team.session, "a", joined=True)]))
    await team.answers(request(), request(ReplyTo=root))
    with pytest.MonkeyPatch.context() as patch:
        patch.delattr(permits, "admit")
        await team.worker.commit(react(b"a", root, team.ann, "👍", True))
        await team.worker.commit(set_marks([Mark(team.ann, team.session, "a", read_id=reply)]))
        assert all("ID" in each for each in await team.answers(request(), request(ReplyTo=root)))


@with_team
async def test_a_reply_sees_what_its_worker_had_not_applied_when_it_arrived(team: Team) -> None:
    root, reply = await team.begin_thread()
    for change, parent, code in (
        (delete_message(b"a", reply, 0), reply, "message_not_found"),
        (ChangeSettings(archived=True).command(b"a"), root, "room_archived"),
        (accounts.revoke(team.ann, None), root, "token_invalid"),
    ):
        await team.worker.commit(ChangeSettings(archived=False).command(b"a"))
        await team.answers(request(COOKIE, ReplyTo=parent))
        team.worker.new_entries()
        team.worker.append(change)
        (connection,) = await team.send(request(COOKIE, ReplyTo=parent))
        assert connection.is_in_c
        team.raft.commit()
        await team.worker.settle()
        assert answer(connection).get("code") == code
        assert team.values() == []


@with_team
async def test_a_lone_reply_at_the_leader_needs_a_round_only_after_an_entry_that_it_has_not_seen(team: Team) -> None:
    root, _ = await team.begin_thread()
    value = b'"ReplyTo":%d,"Thread":%d,"Mentions":["ann"],"User":"ann","Message":"@ann"' % (root, root)
    for unseen, code in (
        (None, None),
        (react(b"a", root, team.ann, "👍", True), None),
        (ChangeSettings(archived=True).command(b"a"), "room_archived"),
        (accounts.revoke(team.ann, None), "token_invalid"),
    ):
        await team.worker.commit(ChangeSettings(archived=False).command(b"a"))
        await team.post_one_at_a_time()
        if unseen:
            team.worker.append(unseen)
        (connection,) = await team.send(request(text="@ann", ReplyTo=root))
        if unseen:
            team.raft.commit()
        await team.worker.settle()
        assert (answer(connection).get("code"), team.raft.reads) == (code, bool(unseen))
        assert team.values() == ([] if code else [value])


@with_team
async def test_a_lone_reply_that_is_repeated_under_its_key_is_posted_once(team: Team) -> None:
    root, _ = await team.begin_thread()
    team.raft.know_keys()
    await team.post_one_at_a_time()
    first, second = [await team.answers(request(key="same", ReplyTo=root)) for _ in range(2)]
    assert (first, len(team.values())) == (second, 1)


@with_team
async def test_a_lone_reply_to_a_message_that_was_just_deleted_is_refused(team: Team) -> None:
    _, reply = await team.begin_thread()
    await team.post_one_at_a_time()
    team.worker.append(delete_message(b"a", reply, 0))
    (connection,) = await team.send(request(ReplyTo=reply))
    team.raft.commit()
    await team.worker.settle()
    assert (answer(connection)["code"], team.values()) == ("message_not_found", [])


@with_team
async def test_require_thread_keeps_the_fast_path_and_refuses_a_reply_whose_parent_is_gone(
    team: Team,
) -> None:
    _, reply = await team.begin_thread()
    await team.post_one_at_a_time()
    strict = request(ReplyTo=reply, ThreadOnly=True, RequireThread=True)
    (connection,) = await team.send(strict)
    assert connection.is_in_c
    await team.worker.settle()
    assert ("ID" in answer(connection), len(team.values())) == (True, 1)
    team.worker.append(delete_message(b"a", reply, 0))
    (refused,) = await team.send(request(ReplyTo=reply, ThreadOnly=True, RequireThread=True))
    team.raft.commit()
    await team.worker.settle()
    assert answer(refused)["code"] == "message_not_found"


@with_team
async def test_a_lone_reply_that_a_new_leader_overwrites_is_not_confirmed(team: Team) -> None:
    root, _ = await team.begin_thread()
    await team.post_one_at_a_time()
    team.raft.commit_at_once, last_index = False, team.raft.log.last_index
    (connection,) = await team.send(request(ReplyTo=root))
    await team.worker.settle()
    assert (team.raft.log.last_index, team.raft.reads, connection.take()) == (last_index + 1, 0, b"")
    team.raft.overwrite(last_index, _log.pack(*accounts.revoke(team.ann, None)))
    team.raft.commit()
    await team.worker.settle()
    assert (answer(connection)["code"], team.values()) == ("not_committed", [])


@with_team
async def test_a_lone_reply_at_a_follower_waits_for_a_read_round(team: Team) -> None:
    root, _ = await team.begin_thread()
    team.raft.lead(2)
    await team.post_one_at_a_time()
    await team.answers(request(ReplyTo=root))
    assert (team.raft.reads, len(team.values())) == (1, 1)


@with_team
async def test_a_lone_reply_repeats_the_first_of_its_thread_under_either_form_of_the_key(team: Team) -> None:
    team.raft.know_keys()
    (root,) = await team.answers(request())
    first = await team.answers(request(key='"same"', ReplyTo=root["ID"]))
    for key in ('"same"', "same"):
        await team.post_one_at_a_time()
        assert (await team.answers(request(key=key, ReplyTo=root["ID"])), team.values()) == (first, [])


@with_team
async def test_a_permit_for_replies_does_not_open_an_announcement_room(team: Team) -> None:
    (root, _), (foreign, _) = await team.begin_thread(), await team.begin_thread("b")
    await team.worker.commit(ChangeSettings(announcements=True).command(b"a"))
    replies = request(GUEST, room="b", ReplyTo=foreign), request(GUEST, ReplyTo=root), request(GUEST, ReplyTo=foreign)
    assert [each.get("code") for each in await team.answers(*replies)] == [None, None, "message_not_found"]
    assert [b'"ThreadOnly":true' in value for value in team.values()] == [False, True]


@with_team
async def test_an_external_person_who_leaves_a_room_loses_the_permits_for_it(team: Team) -> None:
    commit, login, (root, _) = team.worker.commit, "Authorization: Bearer xia", await team.begin_thread()
    await commit(set_closed(ROOT, closed=True))
    xia = await commit(accounts.register("xia", "hash", Role.EXTERNAL, ROOT))
    session = await commit(accounts.begin_session(xia, sha256(b"xia").digest(), SessionKind.LOGIN, lifetime_ms=60_000))
    await commit(AddToRoom(xia, LOCAL_ADMIN, "").command(b"a"))
    await team.answers(request(login))
    assert all(each.is_in_c for each in await team.send(request(login), request(login, ReplyTo=root)))
    await team.worker.settle()
    await commit(set_marks([Mark(xia, session, "a", joined=False)]))
    answers = await team.answers(request(login), request(login, ReplyTo=root))
    assert [each["code"] for each in answers] == ["room_private"] * 2


@with_team
async def test_a_permit_ends_with_its_session(team: Team) -> None:
    team.raft.time_ms += 60_000
    assert "ID" in (await team.answers(request(GUEST)))[0]
    assert (await team.answers(request()))[0]["code"] == "token_invalid"
    assert team.raft.proposals == [1]


@with_team
async def test_a_mention_in_a_room_that_one_has_left_joins_it_once(team: Team) -> None:
    await team.answers(request())
    await team.worker.commit(set_marks([Mark(team.ann, team.session, "a", joined=False)]))
    team.worker.new_entries()
    await team.answers(request(text="@ann"))
    assert [entry.kind for entry in team.worker.new_entries()] == [KIND_MARKS, KIND_POST]


@with_team
async def test_mentions_replies_and_guests_catch_up_by_the_batch_of_others(team: Team) -> None:
    team.worker.append(accounts.register("bob", "hash", Role.MEMBER, ROOT))
    parent = team.raft.log.last_index + 1
    waiting = request(text="@bob"), request(GUEST, "@bob"), request(ReplyTo=parent)
    connections = await team.send(*waiting, request(), request())
    assert [connection.is_in_c for connection in connections] == [True, True, False, True, True]
    await team.worker.settle()
    assert team.values()[2:] == [
        b'"Mentions":["bob"],"User":"ann","Message":"@bob"',
        b'"Mentions":["bob"],"Guest":true,"User":"eve","Message":"@bob"',
        b'"ReplyTo":%d,"Thread":%d,"User":"ann","Message":"m"' % (parent, parent),
    ]
    assert (team.raft.proposals[0], team.raft.proposals[-1], team.raft.reads) == (2, 3, 0)


@with_team
async def test_a_guest_who_catches_up_by_a_batch_does_not_get_into_a_closed_team(team: Team) -> None:
    team.worker.append(set_closed(ROOT, closed=True))
    refused, *_ = await team.answers(request(GUEST), request(), request())
    assert (refused["code"], len(team.values()), team.raft.reads) == ("login_required", 2, 0)


@with_team
async def test_a_sockets_post_catches_up_by_a_batch_too(team: Team) -> None:
    services, closing = team.worker.services, team.worker.append(set_closed(ROOT, closed=True))
    connections = [await team.worker.connect() for _ in range(2)]
    for connection in connections:
        connection.send(request())
    await services.catch_up_to_post()
    assert (services.replica.applied_index, team.raft.reads) == (closing + 2, 0)


@with_team
async def test_a_batch_that_is_refused_or_repeats_a_post_proves_nothing(team: Team) -> None:
    """Only a new entry follows all that was committed before."""
    await team.answers(request(key="k"))
    team.raft.leaderless_reads = True
    for others in ([request(key="k")], [request(), request(key="k")]):
        assert (await team.answers(request(GUEST), *others))[0]["code"] == "no_leader"
    team.raft.refuse = Refusal.LOST
    assert (await team.answers(request(GUEST), request(), request()))[0]["code"] == "no_leader"


@with_team
async def test_a_repeated_post_does_not_repeat_the_others_of_its_batch(team: Team) -> None:
    (first,) = await team.answers(request(key="k"))
    before, again, after = await team.answers(request(), request(key='"k"'), request())
    assert (again, before["ID"], after["ID"]) == (first, first["ID"] + 1, first["ID"] + 2)


@with_team
async def test_a_repeated_post_does_not_delay_posts_without_a_key(team: Team) -> None:
    """A socket's later posts could overtake them."""
    await team.answers(request(key="k"))
    keyless = request(key="none").replace(b"Idempotency-Key: none\r\n", b"")
    await team.answers(keyless, request(key="k"), keyless, request())
    assert team.raft.proposals == [1, 2, 2, 1, 1]


@with_team
async def test_first_replies_share_one_batch_for_the_commands_that_begin_their_threads(team: Team) -> None:
    roots = await team.answers(request(), request(), request())
    team.worker.new_entries()
    team.raft.proposals.clear()
    await team.answers(*(request(ReplyTo=root["ID"]) for root in roots))
    assert team.raft.proposals == [3, 3]
    assert [entry.kind for entry in team.worker.new_entries()] == [KIND_THREAD] * 3 + [KIND_POST] * 3


@with_team
async def test_a_move_does_not_overtake_the_waiting_command_that_begins_its_thread(team: Team) -> None:
    root, moved = (each["ID"] for each in await team.answers(request(), request(room="b")))
    services = team.worker.services
    team.worker.new_entries()
    Following.of(services).begin_to_reply(b"a", root)  # As for a first reply, which waits for its batch.
    moving._begin_threads(services, b"b", moved, b"a", root)
    await commit_change(services, BeginMove(moved, team.ann, "a", root, True, False).command(b"b"))
    assert team.worker.new_entries()[0].kind == KIND_THREAD


@with_team
async def test_a_keyed_post_that_is_removed_with_its_room_before_its_answer_is_posted_again(team: Team) -> None:
    team.raft.commit_at_once = False
    (connection,) = await team.send(request())
    assert connection.is_in_c
    await team.worker.settle()
    team.raft.commit_at_once = True
    removal = await team.worker.commit(remove_room(b"a"))
    assert answer(connection)["ID"] > removal


@with_team
async def test_a_fault_in_finding_mentions_fails_only_its_post(team: Team) -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(message_fields, "mentions_in", lambda *arguments, **keywords: 1 / 0)
        failed, posted, _ = await team.answers(request(text="@ann"), request(), request())
    assert (failed["code"], "ID" in posted, team.worker.server.error) == ("internal_error", True, None)


@with_team
async def test_a_client_that_is_gone_gets_nothing_and_one_that_stopped_writing_its_answer(team: Team) -> None:
    gone, half_closed, piped = await team.send(request(), request(), request())
    gone.close()
    half_closed.protocol.eof_received()
    piped.send(request())
    await team.worker.settle()
    assert gone.take() == b""
    assert b"connection: close" in half_closed.take()
    assert half_closed.transport.closing
    assert piped.take().count(b"201 Created") == 2


@with_team
async def test_what_is_not_one_request_between_two_others_is_left_to_the_parser(team: Team) -> None:
    whole = request()
    arriving, clogged, waiting, idle = [await team.worker.connect() for _ in range(4)]
    arriving.send(whole[:5])
    clogged.protocol.flow.pause_writing()
    waiting.send(whole)
    for connection in (arriving, clogged, waiting):
        assert not connection.protocol.begin_fast(connection.protocol, whole)
    for data in (b"", whole[:-1], whole + b" ", b"x" + whole, b"\r\n\r\n" + whole, request(key="k" * 256)):
        assert not idle.protocol.begin_fast(idle.protocol, data), data


@with_team
async def test_posts_beyond_the_limit_of_uncommitted_bytes_are_refused(team: Team) -> None:
    services = team.worker.services
    services.link.pending.size_bytes = services.config.uncommitted_max_bytes - 1500
    answers = await team.answers(*(request(text="m" * 1000) for _ in range(3)))
    assert [each.get("code") for each in answers] == [None, None, "overloaded"]
