"""Editing and deleting a message: who may, and how pages and WebSockets show the result."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import httpx2
import pytest
from websockets.sync.client import connect

from raftchat import _log
from raftchat.chat.commands import edit_message
from raftchat.config import Config
from raftchat.ipc.frames import Accepted
from tests.support.rest import bearer, problem
from tests.support.server.fake_raft import TIME_MS
from tests.support.server.manual_maintenance import compact_all
from tests.support.server.people import FAST, member, who
from tests.support.server.worker import Worker, running
from tests.support.waiting import later, wait_for
from tests.unit.server.posting import delete, edit, page, posted

LATER = "2023-11-14T22:13:20.123Z"


def ws(worker: Worker) -> str:
    return f"ws://127.0.0.1:{worker.port}"


def refused(response: httpx2.Response, status: int, code: str) -> None:
    problem(response, status, code, retryable=False)


PROXY = {"X-Forwarded-For": "192.0.2.7"}
"""Who is behind one is no administrator by being on this machine."""


# What it does


def test_an_edited_message_is_shown_with_its_new_text_at_its_old_place(worker: Worker) -> None:
    token = member(worker, "anna")
    ids = [posted(worker, token, text=text) for text in ("one", "two", "three")]
    before = page(worker)
    response = edit(worker, ids[1], "zwei\U0001f600", token)
    assert response.status_code == 200, response.text
    assert response.json() == {"ID": ids[1], "EditedAt": LATER}
    assert int(response.headers["x-raft-index"]) > ids[2]
    shown = {**before[1], "Message": "zwei\U0001f600", "EditedAt": LATER}
    assert page(worker) == [before[0], shown, before[2]]
    assert page(worker, query=f"?around={ids[1]}&limit=1") == [shown]
    assert worker.client.get(f"/rooms/r/messages/{ids[1]}").json() == shown
    assert worker.client.get(f"/rooms/r/messages/{ids[0]}").json() == before[0]
    assert edit(worker, ids[1], "two and a half", token).status_code == 200
    assert [message["Message"] for message in page(worker)] == ["one", "two and a half", "three"]


def test_a_deleted_message_is_gone_and_paging_goes_on_around_it(worker: Worker) -> None:
    token = member(worker, "anna")
    ids = [posted(worker, token, text=str(number)) for number in range(12)]
    gone = [ids[0], ids[4], ids[5], ids[6], ids[11]]
    for number in gone:
        assert delete(worker, number, token).status_code == 204
    left = [number for number in ids if number not in gone]

    def shown(query: str) -> list[int]:
        return [message["ID"] for message in page(worker, query=query)]

    assert shown("") == left
    assert shown("?limit=3") == left[-3:]
    assert shown(f"?before={ids[7]}&limit=3") == [ids[1], ids[2], ids[3]], "full, as long as there are more"
    assert shown(f"?after={ids[3]}&limit=2") == [ids[7], ids[8]]
    assert shown(f"?around={ids[5]}&limit=4") == [ids[2], ids[3], ids[7], ids[8]]
    # Through the links, from the newest to the oldest and back.
    seen, url = [], "/rooms/r?limit=2"
    while url:
        response = worker.client.get(url)
        seen = [message["ID"] for message in response.json()] + seen
        url = response.links.get("prev", {}).get("url", "")
    assert seen == left
    seen, url = [], "/rooms/r?after=0&limit=3"
    while url:
        response = worker.client.get(url)
        seen += [message["ID"] for message in response.json()]
        url = response.links.get("next", {}).get("url", "")
    assert seen == left
    assert "next" not in worker.client.get("/rooms/r").links, "the newest of all is deleted; there is nothing newer"
    refused(worker.client.get(f"/rooms/r/messages/{ids[4]}"), 404, "message_not_found")
    (details,) = worker.client.get("/rooms?details=true").json()
    assert details["Messages"] == len(left)
    for number in left:
        assert delete(worker, number, token).status_code == 204
    assert page(worker) == []
    assert worker.client.get("/rooms").json() == ["r"]
    assert posted(worker, token) > ids[-1]
    assert len(page(worker)) == 1


def test_a_page_of_blocks_shows_what_was_changed(worker: Worker) -> None:
    token = member(worker, "anna")
    first = posted(worker, token, text="0")
    worker.call(lambda: worker.raft.post("r", *map(str, range(1, 350)), user="anna"))
    ids = [message["ID"] for message in page(worker, query="?limit=1000")]
    assert ids[0] == first
    assert len(ids) == 350
    assert edit(worker, first, "null", token).status_code == 200
    assert edit(worker, ids[-1], "last", token).status_code == 200
    assert delete(worker, ids[150], token).status_code == 204
    shown = page(worker, query="?limit=1000")
    assert [message["ID"] for message in shown] == [*ids[:150], *ids[151:]]
    assert [message["Message"] for message in shown] == ["null", *map(str, [*range(1, 150), *range(151, 349)]), "last"]


def test_other_rooms_and_messages_are_rendered_as_ever(worker: Worker) -> None:
    """Byte for byte: what was changed elsewhere costs them nothing and changes nothing."""
    token = member(worker, "anna")
    for room in ("r", "other"):
        for text in "abc":
            posted(worker, token, room, text)
    before = {room: worker.client.get(f"/rooms/{room}").content for room in ("r", "other")}
    number = page(worker)[1]["ID"]
    assert edit(worker, number, "B", token).status_code == 200
    assert worker.client.get("/rooms/other").content == before["other"]
    after = worker.client.get("/rooms/r").content
    assert after == before["r"].replace(b'"Message":"b"', b'"Message":"B","EditedAt":"%b"' % LATER.encode())


# Whose it is


def test_only_the_author_edits_and_only_the_author_or_an_administrator_deletes(worker: Worker) -> None:
    admin, anna, ben = member(worker, "root", Role="admin"), member(worker, "anna"), member(worker, "ben")
    number = posted(worker, anna)
    for token, status, code in (("", 401, "login_required"), (ben, 403, "not_author"), (admin, 403, "not_author")):
        refused(edit(worker, number, "mine", token), status, code)
    refused(delete(worker, number), 401, "login_required")
    refused(delete(worker, number, ben), 403, "not_author")
    assert [message["Message"] for message in page(worker)] == ["hello"]
    assert delete(worker, number, admin).status_code == 204
    assert page(worker) == []
    assert f"r {number}" in worker.client.get("/audit", headers=bearer(admin)).text


def test_without_an_administrator_clients_of_the_nodes_own_machine_delete(worker: Worker) -> None:
    number, kept = posted(worker, User="guest"), posted(worker, User="guest")
    refused(delete(worker, number, **PROXY), 403, "loopback_only")
    refused(edit(worker, number, "mine"), 401, "login_required")
    assert delete(worker, number).status_code == 204
    assert [message["ID"] for message in page(worker)] == [kept]


def test_what_a_guest_said_before_there_was_the_account_is_not_the_accounts(worker: Worker) -> None:
    number = posted(worker, User="anna")
    token = member(worker, "anna")
    refused(edit(worker, number, "not what was said", token), 403, "not_author")
    refused(delete(worker, number, token, **PROXY), 403, "loopback_only")
    own = posted(worker, token)
    assert edit(worker, own, "better", token).status_code == 200


def test_where_names_are_free_they_prove_nothing(tmp_path: Path) -> None:
    config = Config(password_memory_kib=64, password_passes=1, auth="open")
    with running(tmp_path, config=config) as worker:
        token = member(worker, "anna")
        number = posted(worker, token, User="anna")
        for given in (token, ""):
            refused(edit(worker, number, "x", given), 403, "auth_open")
        refused(delete(worker, number, token, **PROXY), 403, "loopback_only")
        assert delete(worker, number).status_code == 204


def test_a_token_for_other_rooms_changes_nothing_here(worker: Worker) -> None:
    token = member(worker, "anna")
    number = posted(worker, token)
    answer = worker.client.post("/me/tokens", json={"Label": "bot", "Rooms": ["s"]}, headers=bearer(token))
    assert answer.status_code == 201, answer.text
    bot = answer.json()["Token"]
    for response in (
        edit(worker, number, "x", bot),
        delete(worker, number, bot),
        worker.client.get(f"/rooms/r/messages/{number}", headers=bearer(bot)),
    ):
        refused(response, 403, "room_forbidden")


# What is refused, and what is repeated


def test_what_is_not_there_is_not_changed(worker: Worker) -> None:
    token = member(worker, "anna")
    number, other = posted(worker, token), posted(worker, token, "other")
    for wrong in (other, 1, number + 100, 2**53):
        refused(edit(worker, wrong, "x", token), 404, "message_not_found")
        refused(worker.client.get(f"/rooms/r/messages/{wrong}"), 404, "message_not_found")
        assert delete(worker, wrong, token).status_code == 204, "what is asked for is so"
    for wrong_path in ("x", "-1", "0", "1" * 20, "1.5", "%31", str(2**63)):
        refused(delete(worker, wrong_path, token), 400, "invalid_path")
    assert delete(worker, number, token).status_code == 204
    assert delete(worker, number, token).status_code == 204
    refused(edit(worker, number, "x", token), 404, "message_not_found")
    assert [message["ID"] for message in page(worker, "other")] == [other]


@pytest.mark.parametrize(
    ("text", "code"), [("", "message_empty"), (5, "message_wrong_type"), (None, "message_wrong_type")]
)
def test_a_text_that_could_not_be_posted_is_refused(worker: Worker, text: Any, code: str) -> None:
    token = member(worker, "anna")
    number = posted(worker, token)
    refused(edit(worker, number, text, token), 422, code)
    assert page(worker)[0]["Message"] == "hello"


def test_other_methods_are_told_which_there_are(worker: Worker) -> None:
    number = posted(worker, User="guest")
    for method in ("POST", "PUT"):
        response = worker.client.request(method, f"/rooms/r/messages/{number}", json={})
        refused(response, 405, "method_not_allowed")
        assert response.headers["allow"] == "DELETE, GET, HEAD, PATCH"


def test_an_edit_that_is_repeated_under_its_key_is_made_once(worker: Worker) -> None:
    """The leader knows the key, and answers with the entry it was used for."""
    token = member(worker, "anna")
    number = posted(worker, token)
    assert edit(worker, number, "first", token, key="k1").status_code == 200
    entry = worker.raft.log.last_index
    assert edit(worker, number, "second", token, key="k2").status_code == 200
    worker.raft.known = Accepted(0, entry, 0, TIME_MS)
    response = edit(worker, number, "first", token, key="k1")
    assert response.status_code == 200, response.text
    assert response.json() == {"ID": number, "EditedAt": LATER}
    assert page(worker)[0]["Message"] == "second"


def test_one_that_was_made_a_moment_ago_elsewhere_is_answered_as_made(worker: Worker) -> None:
    """The leader knows its key and that it is committed before this worker is told."""
    zoe = member(worker, "zoe")
    first = posted(worker, zoe)
    account = who(worker, zoe).json()["ID"]

    def elsewhere() -> int:
        command = edit_message(b"r", first, account, "zoe", "better", worker.config)
        return worker.raft.append(_log.pack(*command))[0]

    worker.raft.known = Accepted(0, worker.call(elsewhere), 0, TIME_MS)
    before = len(worker.raft.proposals)
    answer = later(lambda: edit(worker, first, "better", zoe, key="k"))
    wait_for("it is proposed", lambda: len(worker.raft.proposals) > before)
    worker.call(worker.raft.commit)
    assert answer.result(20).status_code == 200
    assert page(worker)[0]["Message"] == "better"


def test_a_key_that_cannot_be_one_is_refused_whatever_there_is_to_do(worker: Worker) -> None:
    token = member(worker, "anna")
    for number in (posted(worker, token), 99):
        refused(edit(worker, number, "x", token, key="a b"), 400, "invalid_key")
        refused(delete(worker, number, token, **{"Idempotency-Key": "a b"}), 400, "invalid_key")


# Sockets


def frames(socket: Any, count: int) -> list[dict[str, Any]]:
    found: list[dict[str, Any]] = []
    while len(found) < count:
        frame = json.loads(socket.recv(timeout=10))
        if "Heartbeat" not in frame and "Hello" not in frame:
            found.append(frame)
    return found


def test_sockets_see_what_was_changed_live_and_when_they_resume(worker: Worker) -> None:
    token = member(worker, "anna")
    with connect(f"{ws(worker)}/ws") as everything, connect(f"{ws(worker)}/ws?room=r") as one:
        first, second, third = (posted(worker, token, text=text) for text in ("one", "two", "three"))
        other = posted(worker, token, "other", "elsewhere")
        edited_at = int(edit(worker, second, "zwei", token).headers["x-raft-index"])
        deleted_at = int(delete(worker, first, token).headers["x-raft-index"])
        last = posted(worker, token, text="four")
        live = frames(one, 6)
        assert [frame["Post"]["ID"] for frame in frames(everything, 4)] == [first, second, third, other]
        assert frames(everything, 3) == live[3:]
    message = {**live[1]["Post"], "Message": "zwei", "EditedAt": LATER}
    edited = {"RoomName": "r", "Edited": message, "Index": edited_at}
    deleted = {"RoomName": "r", "Deleted": {"ID": first}, "Index": deleted_at}
    assert live[3:5] == [edited, deleted]
    with connect(f"{ws(worker)}/ws?room=r&since=0") as socket:
        resumed = frames(socket, 5)
    assert resumed == [{"RoomName": "r", "Post": message}, live[2], edited, deleted, live[5]]
    with connect(f"{ws(worker)}/ws?since={third}") as socket:
        assert [frame.get("Post", {}).get("ID", frame.get("Index")) for frame in frames(socket, 4)] == [
            other, edited_at, deleted_at, last,
        ]  # fmt: skip
    with connect(f"{ws(worker)}/ws?room=r&since={edited_at}") as socket:
        assert frames(socket, 2) == [deleted, live[5]]
    with connect(f"{ws(worker)}/ws?room=other&since={other}") as socket:
        posted(worker, token, "other", "more")
        assert frames(socket, 1)[0]["Post"]["Message"] == "more", "nothing of the other room's"


def test_a_change_long_after_the_last_post_of_a_quiet_room_is_not_skipped(worker: Worker) -> None:
    token = member(worker, "anna")
    number = posted(worker, token, "quiet")
    worker.call(lambda: worker.raft.post("busy", *map(str, range(600))))
    edited_at = int(edit(worker, number, "better", token, "quiet").headers["x-raft-index"])
    worker.call(lambda: worker.raft.post("busy", *map(str, range(600))))
    with connect(f"{ws(worker)}/ws?room=quiet&since={number}") as socket:
        (frame,) = frames(socket, 1)
    assert (frame["Edited"]["Message"], frame["Index"]) == ("better", edited_at)


# What compaction has rewritten


def test_all_is_shown_alike_after_compaction_and_by_a_worker_that_begins_from_a_snapshot(
    worker: Worker, tmp_path: Path
) -> None:
    token = member(worker, "anna")
    ids = [posted(worker, token, text=f"text-{number}") for number in range(6)]
    assert edit(worker, ids[1], "draft", token).status_code == 200
    assert edit(worker, ids[1], "final", token).status_code == 200
    assert edit(worker, ids[2], "to be deleted", token).status_code == 200
    assert delete(worker, ids[2], token).status_code == 204
    assert delete(worker, ids[5], token).status_code == 204
    before = page(worker), worker.client.get("/rooms/r?limit=2").headers["link"]
    with connect(f"{ws(worker)}/ws?since=0") as socket:
        stream = frames(socket, 6)

    def check(worker: Worker) -> None:
        assert (page(worker), worker.client.get("/rooms/r?limit=2").headers["link"]) == before
        with connect(f"{ws(worker)}/ws?since=0") as socket:
            assert frames(socket, 6) == stream

    compact_all(worker)
    disk = b"".join(path.read_bytes() for path in worker.raft.directory.glob("*.log"))
    assert b"text-0" in disk
    assert b"final" in disk
    for gone in (b"text-1", b"text-2", b"text-5", b"draft", b"to be deleted"):
        assert gone not in disk
    check(worker)
    snapshot = worker.raft.snapshot
    worker.stop()
    with running(tmp_path, config=FAST, prepare=lambda raft: setattr(raft, "snapshot", snapshot)) as later:
        check(later)
