"""Saved messages over REST and sockets, on one worker."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import httpx2
import pytest

from raftchat.chat.state import ChatState
from tests.support.rest import problem
from tests.support.server.people import FAST
from tests.support.server.team import NAME, Team
from tests.support.server.worker import running


class Shelf(Team):
    def save(self, room: str, message: int, token: str = "", method: str = "PUT") -> httpx2.Response:
        return self.ask(method, f"/me/saved/{room}/{message}", token or self.yan)

    def saved(self, token: str = "") -> list[int]:
        return [each["Post"]["ID"] for each in self.ask("GET", "/me/saved", token or self.yan).json()]


@pytest.fixture
def shelf(tmp_path: Path) -> Iterator[Shelf]:
    with running(tmp_path, config=FAST) as worker:
        shelf = Shelf(worker)
        yield shelf
        assert ChatState.decode(encoded := shelf.worker.call(shelf.state.encode)).encode() == encoded


def test_saved_messages_are_listed_like_search_results_for_their_account_alone(shelf: Shelf) -> None:
    ids = [shelf.post(shelf.zoe, "hello", room).json()["ID"] for room in ("a", "b", "a")]
    for room, message in zip("aba", ids, strict=True):
        assert shelf.save(room, message).status_code == 204
    entries = shelf.state.applied_index
    assert shelf.save("a", ids[0]).status_code == shelf.save("a", 9999, method="DELETE").status_code == 204
    assert shelf.state.applied_index == entries, "a repeat writes nothing"
    assert shelf.ask("PATCH", f"/rooms/a/messages/{ids[2]}", shelf.zoe, {"Message": "edited"}).is_success

    first = shelf.ask("GET", "/me/saved?limit=2", shelf.yan)
    post = shelf.ask("GET", f"/rooms/a/messages/{ids[2]}").json()
    assert (first.json()[0], post["Message"]) == ({"RoomName": "a", "Post": post, "Marks": []}, "edited")
    rest = shelf.ask("GET", first.links["next"]["url"], shelf.yan)
    assert [each["Post"]["ID"] for each in (*first.json(), *rest.json())] == ids[::-1]
    assert "link" not in rest.headers
    assert shelf.ask("GET", "/me/saved/a", shelf.yan).json() == [ids[0], ids[2]]
    assert shelf.saved(shelf.zoe) == []

    assert shelf.save("b", ids[1], method="DELETE").status_code == 204
    assert shelf.saved() == [ids[2], ids[0]]


def test_only_a_live_message_that_the_account_may_read_can_be_saved(shelf: Shelf) -> None:
    first, deleted, last = (shelf.post(shelf.zoe, "hello", room).json()["ID"] for room in ("a", "a", "a"))
    elsewhere = shelf.post(shelf.zoe, "hello", "b").json()["ID"]
    shelf.post(shelf.zoe, "hello", "a")
    shelf.ask("DELETE", f"/rooms/a/messages/{deleted}", shelf.zoe)
    for room, message in (("a", deleted), ("a", elsewhere), ("nowhere", first), (NAME, shelf.message)):
        problem(shelf.save(room, message, shelf.bob), 404, "message_not_found", retryable=False)
    for method, path in (("PUT", f"/me/saved/a/{last}"), ("GET", "/me/saved"), ("GET", "/me/saved/a")):
        problem(shelf.ask(method, path), 401, "login_required", retryable=False)


def test_a_token_for_some_rooms_sees_only_their_saved_messages(shelf: Shelf) -> None:
    public = shelf.post(shelf.zoe, "hello", "a").json()["ID"]
    shelf.save("a", public)
    shelf.save(NAME, shelf.message)
    token = shelf.ask("POST", "/me/tokens", shelf.yan, {"Rooms": ["a"]}).json()["Token"]
    assert (shelf.saved(), shelf.saved(token)) == ([public, shelf.message], [public])
    for answer in (shelf.save(NAME, shelf.message, token, "DELETE"), shelf.ask("GET", f"/me/saved/{NAME}", token)):
        problem(answer, 403, "room_forbidden", retryable=False)


def test_only_the_accounts_sockets_that_asked_are_told(shelf: Shelf) -> None:
    asks = (shelf.yan, "?saved=true"), (shelf.yan, ""), (shelf.zoe, "?saved=true")
    with shelf.socket(*asks[0]) as own, shelf.socket(*asks[1]) as released, shelf.socket(*asks[2]) as other:
        shelf.wait_subscribed(3)
        for method in ("PUT", "DELETE"):
            shelf.save(NAME, shelf.message, method=method)
        shelf.post(shelf.zoe)
        for on in (True, False):
            assert json.loads(own.recv(10)) == {"Saved": {"RoomName": NAME, "ID": shelf.message, "On": on}}
        assert all("Post" in json.loads(socket.recv(10)) for socket in (own, released, other))
