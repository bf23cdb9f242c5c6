"""`GET /me/start` gives exactly what its parts would give if they were requested one by one."""

import dataclasses

import pytest

from tests.support.rest import bearer
from tests.support.server.people import FAST, member
from tests.support.server.worker import running

MY_ROOMS, ROOMS = "me/rooms?consistency=local", "rooms?details=true&consistency=local"


def page(room, around=""):
    return f"rooms/{room}?limit=60{around and f'&around={around}'}&consistency=local&placeholders=true"


def start(worker, token="", **query):
    """Return the parts, after comparing each with the response to its own address."""
    response = worker.client.get("/me/start", params=query, headers=bearer(token))
    assert (response.status_code, response.headers["cache-control"]) == (200, "no-store")
    for address, part in response.json().items():
        alone = worker.client.get(f"/{address}", headers=bearer(token))
        assert (part["status"], part["body"]) == (alone.status_code, alone.json())
        assert part["headers"] == {key: alone.headers[key] for key in ("link", "x-raft-index") if key in alone.headers}
    return response.json()


@pytest.mark.slow
def test_the_first_unread_messages_are_added_if_the_newest_page_lacks_them(worker):
    ada = member(worker, "ada")
    ids = [worker.post("ops", str(n)).json()["ID"] for n in range(65)]
    for read, added in ((1, [page("ops", ids[1] + 1)]), (30, [])):
        change = {"ReadID": ids[read], "Joined": True}
        worker.client.put("/me/rooms/ops", json=change, headers=bearer(ada)).raise_for_status()
        parts = start(worker, ada, room="ops")
        assert list(parts) == ["me", MY_ROOMS, page("ops"), *added]
        assert parts[MY_ROOMS]["body"][0]["ReadID"] == ids[read]
        assert list(start(worker, ada, room="ops", around=9)) == ["me", MY_ROOMS, page("ops", 9)]
    assert list(start(worker, ada)) == ["me", MY_ROOMS]


def test_only_members_get_a_private_room(worker):
    ada, bob = member(worker, "ada"), member(worker, "bob")
    worker.client.put("/rooms/board", json={"Private": True}, headers=bearer(ada)).raise_for_status()
    worker.client.post("/rooms/board", json={"Message": "secret"}, headers=bearer(ada)).raise_for_status()
    assert ["secret" in str(start(worker, token, room="board")) for token in (ada, bob, "")] == [True, False, False]


def test_a_closed_team_refuses_each_part_to_a_guest(tmp_path):
    with running(tmp_path, config=dataclasses.replace(FAST, auth="required")) as worker:
        assert [part["status"] for part in start(worker, room="ops").values()] == [401] * 3


def test_an_ended_login_gets_its_refusal_and_loses_its_cookie(worker):
    ada = member(worker, "ada")
    worker.client.post("/logout", headers=bearer(ada)).raise_for_status()
    cookie = {"Cookie": f"raftchat={ada}"}
    together, alone = (worker.client.get(path, headers=cookie) for path in ("/me/start?room=ops", "/me"))
    assert [part["body"]["code"] for part in together.json().values()] == ["token_invalid"]
    assert together.headers["set-cookie"] == alone.headers["set-cookie"]


def test_a_rooms_name_cannot_lead_to_another_route(shared):
    assert list(start(shared, room="a/pins?(é)")) == ["me", ROOMS, page("a%2Fpins%3F(%C3%A9)")]


def test_another_sites_request_is_not_compressed(shared):
    for site, encoding in (("same-origin", "gzip"), ("same-site", None)):
        response = shared.client.get("/me/start", headers={"Sec-Fetch-Site": site})
        assert response.headers.get("content-encoding") == encoding


def pages(worker, token="", **query):
    return worker.client.get("/me/pages", params=query, headers=bearer(token)).raise_for_status().json()


def test_pages_leave_out_the_rooms_that_are_unchanged(worker):
    ada = bearer(member(worker, "ada"))
    posts = {
        room: worker.client.post(f"/rooms/{room}", json={"Message": "a"}, headers=ada) for room in ("edited", "quiet")
    }
    ids = {room: post.json()["ID"] for room, post in posts.items()}
    first = pages(worker, room=list(ids))
    assert first["quiet"]["body"] == worker.client.get("/rooms/quiet").json()
    worker.client.patch(f"/rooms/edited/messages/{ids['edited']}", json={"Message": "hi"}, headers=ada)
    again = pages(worker, room=list(ids), known=[part["headers"]["etag"] for part in first.values()])
    assert [again["edited"]["status"], again["edited"]["body"][0]["Message"]] == [200, "hi"]
    assert [again["quiet"]["status"], again["quiet"]["body"]] == [304, None]
    assert int(again["quiet"]["headers"]["x-raft-index"]) > ids["quiet"]


def test_a_known_fingerprint_confirms_a_private_room_only_to_its_members(worker):
    ada, bob = member(worker, "ada"), member(worker, "bob")
    worker.client.put("/rooms/board", json={"Private": True}, headers=bearer(ada)).raise_for_status()
    worker.client.post("/rooms/board", json={"Message": "secret"}, headers=bearer(ada)).raise_for_status()
    known = pages(worker, ada, room="board")["board"]["headers"]["etag"]
    parts = [pages(worker, token, room="board", known=known)["board"] for token in (ada, bob)]
    assert [(part["status"], part["body"]) for part in parts] == [(304, None), (200, [])]


def test_pages_end_at_the_size_of_one_page_and_at_forty_rooms(tmp_path):
    with running(tmp_path, config=dataclasses.replace(FAST, page_size_max_bytes=1500)) as worker:
        for room in "abc":
            worker.post(room, "x" * 1000)
        assert list(pages(worker, room=list("abc"))) == ["a", "b"]
        assert pages(worker) == {}
        assert worker.client.get("/me/pages", params={"room": list(range(41))}).json()["code"] == "invalid_query"
