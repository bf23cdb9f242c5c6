"""What readers are told of a room's retention limits, and what a dry run counts apart."""

import json

from raftchat.chat.commands import KIND_POST, Command, remove_room, set_retention
from raftchat.chat.messages.message import encode_post
from raftchat.chat.retention.policy import Policy
from raftchat.server.core.views.retention import NOTABLE
from tests.support.server.team import NAME
from tests.unit.server.forum import forum

__all__ = ["forum"]

DAY_MS = 86_400_000


def limits(forum, token):
    return {room["Name"]: room.get("Retention") for room in forum.ask("GET", "/rooms?details=true", token).json()}


def test_readers_see_a_rooms_retention_limits_but_no_cluster_wide_totals(forum):
    forum.write(forum.zoe, "hello")
    forum.commit(set_retention(b"", Policy(empty_room_age_ms=5)))
    assert limits(forum, forum.yan) == {"a": None, NAME: None}
    cluster = Policy(max_age_ms=30 * DAY_MS, max_bytes=10**9, max_rooms=77)
    forum.commit(set_retention(b"", cluster), set_retention(NAME.encode(), Policy(max_age_ms=DAY_MS, max_messages=9)))
    public = {"MaxAge": 30 * 86_400, "Shared": ["messages", "rooms"]}
    assert limits(forum, forum.yan) == {"a": public, NAME: public | {"MaxAge": 86_400, "MaxMessages": 9}}
    assert forum.mine("Retention") == limits(forum, forum.yan)
    assert limits(forum, forum.bob) == {"a": public}


def test_sockets_that_ask_hear_of_policies_and_removals_in_the_rooms_that_they_may_read(forum):
    _, kept = forum.write(forum.zoe, "old"), forum.write(forum.zoe, "new")

    def heard(socket):
        frames = []
        while "Post" not in (frame := json.loads(socket.recv(10))):
            frames += [frame] if "Expired" in frame or "RetentionChanged" in frame else []
        return frames

    with (
        forum.socket(forum.yan, "?retention=true") as inside,
        forum.socket(forum.bob, "?retention=true") as outside,
        forum.socket(forum.yan) as plain,
    ):
        forum.wait_subscribed(3)
        forum.commit(set_retention(b"", Policy(max_messages=5)), set_retention(NAME.encode(), Policy(max_messages=5)))
        forum.expire_before(kept)
        forum.commit(remove_room(NAME.encode(), forum.message))
        forum.say("a", "the end")
        cluster, trimmed = {"RetentionChanged": True}, {"RoomName": "a", "Expired": kept - 1}
        removed = {"RoomName": NAME, "Expired": forum.message}
        assert heard(inside) == [cluster, cluster | {"RoomName": NAME}, trimmed, removed]
        assert heard(outside) == [cluster, trimmed]
        assert heard(plain) == []


def test_dry_run_counts_pins_files_threads_and_only_the_askers_saved_messages(forum):
    file = {"Hash": "a" * 64, "Name": "a.txt", "Type": "text/plain", "Size": 4}
    ended, living = (forum.write(forum.zoe, "root", NAME) for _ in range(2))
    forum.commit(Command(KIND_POST, NAME.encode(), encode_post("zoe", "", {"Files": [file]})))
    with_file = forum.state.rooms[NAME.encode()].last_id
    forum.reply(forum.zoe, ended, room=NAME)
    kept = forum.reply(forum.zoe, living, room=NAME)
    for number in (ended, with_file, kept):
        assert forum.ask("PUT", f"/rooms/{NAME}/pins/{number}", forum.yan).status_code == 204
    for token, number in ((forum.zoe, ended), (forum.zoe, kept), (forum.yan, living), (forum.yan, with_file)):
        assert forum.ask("PUT", f"/me/saved/{NAME}/{number}", token).is_success
    for number, state in ((ended, "done"), (living, "open")):
        assert forum.ask("PUT", f"/rooms/{NAME}/messages/{number}/task", forum.yan, {"State": state}).is_success

    def counted(method, path, body=None):
        answer = forum.ask(method, f"/rooms/{NAME}{path}?dry_run=true", forum.zoe, body).json()
        counts = {name: answer[name] for name in NOTABLE if name in answer}
        of_rooms = [{name: room[name] for name in NOTABLE if name in room} for room in answer["Rooms"]]
        assert of_rooms == ([counts] if answer["Messages"] else [])
        return counts

    assert counted("PUT", "/retention", {"MaxMessages": 5}) == {}
    some = {"Pinned": 2, "WithFiles": 1, "SavedByYou": 1, "ThreadStarts": 1, "OpenTasks": 1}
    assert counted("PUT", "/retention", {"MaxMessages": 1}) == some
    assert counted("DELETE", "") == {"Pinned": 3, "WithFiles": 1, "SavedByYou": 2, "OpenTasks": 1}
