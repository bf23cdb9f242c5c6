"""Private rooms are visible only to their members, on every way to read, post or subscribe."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote

import pytest

from raftchat import _log
from raftchat.chat.accounts.account_commands import By
from raftchat.chat.commands import RoomTrim, remove_room, trim_json, trim_rooms
from raftchat.chat.rooms import access_commands
from raftchat.config import Config
from raftchat.server.drivers.openapi import document
from tests.support.rest import problem
from tests.support.server.declared_writes import fields_of
from tests.support.server.fake_raft import record
from tests.support.server.people import FAST, member
from tests.support.server.sockets import frames, heard
from tests.support.server.team import NAME, PROXY, TEXT, House
from tests.support.server.worker import running

DAY_S = 86_400


@pytest.fixture
def house(tmp_path: Path) -> Iterator[House]:
    with running(tmp_path, config=FAST) as worker:
        yield House(worker)


def test_members_read_and_post_and_nobody_else(house: House) -> None:
    for way in ({}, {"Expect": "100-continue"}, {"Idempotency-Key": "k"}):
        for token in (house.zoe, house.yan):
            assert house.texts(token, **way)[0] == TEXT
        for token in (house.bob, ""):
            assert house.texts(token, **way) == []
            assert house.texts(token, query="?consistency=local", **way) == []
            problem(house.post(token, **way), 403, "room_private", retryable=False)
    assert house.post(house.yan, "me too").status_code == 201
    assert house.post(house.yan, "and me", **{"Idempotency-Key": "k"}).status_code == 201
    assert house.texts(house.zoe) == [TEXT, "me too", "and me"]


@pytest.mark.slow
def test_a_private_room_is_as_one_that_is_not_there(house: House) -> None:
    """The same answers, word for word, to a stranger who asks for it and who asks for nothing."""
    house.post(room="hall", text="all")

    def answer(method: str, path: str, token: str, name: str, body: Any) -> tuple[int, str, list[str]]:
        response = house.ask(method, path.replace("{room}", name), token, body)
        headers = [key for key in response.headers if key not in ("date", "content-length")]
        return response.status_code, response.text.replace(name, "{room}"), headers

    number = house.message
    for token in (house.bob, ""):
        for method, path, body in (
            ("GET", "/{room}", None),
            ("GET", "/rooms/{room}", None),
            ("GET", f"/rooms/{{room}}?around={number}", None),
            ("GET", f"/rooms/{{room}}?after={number - 1}&consistency=local", None),
            ("GET", f"/rooms/{{room}}?min_index={number}", None),
            ("GET", "/rooms?prefix={room}", None),
            ("GET", "/rooms?prefix={room}&details=true", None),
            ("GET", f"/rooms/{{room}}/messages/{number}", None),
            ("PATCH", f"/rooms/{{room}}/messages/{number}", {"Message": "x"}),
            ("DELETE", f"/rooms/{{room}}/messages/{number}", None),
            ("GET", "/rooms/{room}/members", None),
            ("GET", "/rooms/{room}/members/zoe", None),
            ("PUT", "/rooms/{room}/members/bob", {"Role": "owner"}),
            ("DELETE", "/rooms/{room}/members/zoe", None),
            ("GET", "/rooms/{room}/retention", None),
            ("PUT", "/rooms/{room}/retention?dry_run=true", {"MaxMessages": 0}),
            ("PUT", "/rooms/{room}/retention", {"MaxMessages": 0}),
            ("DELETE", "/rooms/{room}/retention", None),
            ("DELETE", "/rooms/{room}", None),
        ):
            found, nothing = (answer(method, path, token, name, body) for name in (NAME, "nowhere"))
            assert found == nothing, (method, path)
    assert house.texts(house.zoe) == [TEXT]


@pytest.mark.slow
def test_no_route_shows_a_stranger_its_name_or_its_text(house: House) -> None:
    """Every operation of the document, with what a stranger could know filled in: an ID, or an ID that is near."""
    ask = {"since": 0, "epoch": 0, "limit": 1000, "details": "true", "prefix": NAME[:2], "around": house.message}
    ask |= {"q": TEXT.partition("-")[0], "time": "2020-01-01T00:00:00Z", "name": ".."}
    assert house.ask("PUT", f"/rooms/{NAME}/topic", house.zoe, {"Topic": TEXT}).is_success
    assert house.ask("PUT", f"/rooms/{NAME}/pins/{house.message}", house.zoe).is_success
    asked = 0
    for path, item in document(Config())["paths"].items():
        for method, operation in item.items():
            if method not in ("get", "post", "put", "patch", "delete") or path == "/login":
                continue
            names = {parameter["name"] for parameter in operation.get("parameters", ()) if "name" in parameter}
            query = "&".join(f"{name}={value}" for name, value in ask.items() if name in names)
            for room in (NAME, "hall"):
                url = path.replace("{room}", room).replace("{user}", "zoe").replace("{id}", str(house.message))
                for token in (house.bob, ""):
                    if path == "/logout" and token:
                        continue
                    body = None if method == "get" else {"Message": "x", "User": "bob" if token else "guest"}
                    body = body and {name: body[name] for name in body.keys() & fields_of(f"{method.upper()} {path}")}
                    response = house.ask(method.upper(), f"{url}?{query}", token, body)
                    told = response.text + "".join(response.headers.values())
                    asked += 1
                    assert TEXT not in told, (method, url)
                    # What was asked for may be said back.
                    assert room == NAME or NAME not in told, (method, url)
    assert asked > 100
    assert house.texts(house.zoe) == [TEXT]


@pytest.mark.parametrize("query", ["", f"?room={NAME}", f"?room={NAME}&room=hall", "?since=0", f"?since=0&room={NAME}"])
def test_sockets_hear_what_their_account_may(house: House, query: str) -> None:
    house.post(room="hall", text="before")
    sockets = {name: house.socket(token, query) for name, token in (("yan", house.yan), ("bob", house.bob), ("", ""))}
    house.wait_subscribed(3)
    edited = house.post(house.yan, "live").json()["ID"]
    assert house.ask("PATCH", f"/rooms/{NAME}/messages/{edited}", house.yan, {"Message": "changed"}).status_code == 200
    assert house.ask("DELETE", f"/rooms/{NAME}/messages/{edited}", house.yan).status_code == 204
    house.post(room="hall", text="end")
    for name, stream in sockets.items():
        with stream:
            found = frames(stream)
            about = [frame for frame in found if frame.get("RoomName") == NAME]
            public = [frame["Post"]["Message"] for frame in found if frame.get("RoomName") == "hall"]
            assert (name != "yan") == (not about), (name, about)
            if name == "yan":
                assert any("Post" in frame for frame in about)
                assert "Edited" in about[-2] or "since" in query
                assert about[-1]["Deleted"]["ID"] == edited
            elif "room" not in query:
                assert public == (["before", "end"] if "since" in query else ["end"])
            assert TEXT not in json.dumps(found) or name == "yan"


def test_who_is_taken_out_hears_nothing_after_that_and_is_told(house: House) -> None:
    with house.socket(house.yan) as everything, house.socket(house.yan, f"?room={NAME}") as named:
        house.post(house.zoe, "one")
        assert heard(everything, "one") == heard(named, "one") == ["one"]
        assert house.take_out("yan").status_code == 204
        house.post(house.zoe, "two")
        house.post(room="hall", text="end")
        assert heard(everything, "end") == ["end"]
        gone = {"RoomName": NAME, "Role": None}
        assert frames(named) == [gone]
        named.send(json.dumps({"RoomName": NAME, "Message": "still there?"}))
        assert frames(named)[0]["Error"]["code"] == "room_private"
        assert house.texts(house.yan) == []
        # And back again: from then on, without another connection.
        assert house.let_in("yan", "owner").status_code == 200
        house.post(house.zoe, "three")
        for stream in (everything, named):
            found = frames(stream)
            assert {"RoomName": NAME, "Role": "owner"} in found
            assert [frame["Post"]["Message"] for frame in found if "Post" in frame] == ["three"]


def test_what_comes_in_one_slice_goes_to_those_who_were_in_it_then(house: House) -> None:
    """Members come and go between two messages that are applied at once; and a room is opened right after."""
    zoe, yan = By(house.account("zoe"), ""), house.account("yan")
    with house.socket(house.yan) as insider, house.socket(house.bob) as stranger, house.socket() as guest:
        house.wait_subscribed(3)
        raft, pack = house.worker.raft, house.worker.server._services.pack
        key = NAME.encode()

        def at_once() -> None:
            for entry in (
                record(NAME, "with yan"),
                pack(*access_commands.remove_member(key, yan, zoe)),
                record(NAME, "without"),
                record("hall", "all"),
                pack(*remove_room(key)),
                record(NAME, "to nobody"),
                pack(*remove_room(key)),
                pack(*access_commands.make_private(key, zoe)),
                record(NAME, "new life"),
                pack(*remove_room(key)),
                pack(*access_commands.make_private(key, zoe)),
                pack(*access_commands.open_to_all(key, zoe)),
                record(NAME, "public now"),
            ):
                raft.append(entry)
            raft.commit()

        house.worker.call(at_once)
        assert heard(insider, "public now") == ["with yan", "all", "public now"]
        assert heard(stranger, "public now") == heard(guest, "public now") == ["all", "public now"]


def test_a_public_room_that_becomes_private_falls_silent_for_all_who_watched_it(house: House) -> None:
    house.worker.client.headers.pop("X-Forwarded-For")
    root = member(house.worker, "root", Role="admin")
    house.post(room="hall", text="open talk")
    problem(house.put(house.bob, "hall"), 409, "room_in_use", retryable=False)
    with house.socket() as everything, house.socket(house.bob, "?room=hall") as named, house.socket(root) as owner:
        house.wait_subscribed(3)
        assert house.ask("PUT", "/rooms/hall", root, {"Private": True, "Keep": []}).status_code == 201
        house.post(root, "closed talk", room="hall")
        gone = {"RoomName": "hall", "Role": None}
        assert frames(everything) == frames(named) == [gone]
        assert [frame.get("Role", "said") for frame in frames(owner)] == ["owner", "said"]
    assert house.texts(room="hall") == []
    # A name that nobody used is told to nobody.
    with house.socket() as everything, house.socket(house.bob, "?room=quiet") as named:
        house.wait_subscribed(2)
        assert house.put(house.zoe, "quiet").status_code == 201
        assert frames(everything) == frames(named) == []


def test_a_private_room_that_is_opened_is_told_to_all_who_may_hear_of_it(house: House) -> None:
    assert house.put(house.zoe, "quiet").status_code == 201
    assert house.let_in("yan", room="quiet").status_code == 200
    answer = house.ask("POST", "/me/tokens", house.zoe, {"Label": "bot", "Rooms": ["hall"]})
    with (
        house.socket(house.zoe) as owner,
        house.socket(house.yan, "?room=quiet") as insider,
        house.socket(house.bob, "?room=quiet&room=hall") as named,
        house.socket() as everything,
        house.socket(house.bob, "?room=hall") as elsewhere,
        house.socket(answer.json()["Token"], "?room=hall") as bot,
    ):
        house.wait_subscribed(6)
        assert house.put(house.zoe, "quiet", private=False).status_code == 200
        house.post(text="for all", room="quiet")
        house.post(text="end", room="hall")
        opened = {"RoomName": "quiet", "Private": False}
        for stream in (owner, insider, named, everything):
            first, second = frames(stream)[:2]
            assert first == opened
            assert second["Post"]["Message"] == "for all"
        for stream in (elsewhere, bot):
            assert [frame["Post"]["Message"] for frame in frames(stream)] == ["end"]
        # Asked for once more, it is nothing new.
        assert house.put(house.zoe, "quiet", private=False).status_code == 200
        assert frames(everything) == []


def test_a_login_by_a_frame_counts_from_then_on_or_is_waited_for(house: House) -> None:
    with house.socket("", f"?since={house.message - 1}&login=true") as stream:
        stream.send(json.dumps({"Token": house.yan}))
        assert heard(stream, TEXT) == [TEXT]
    with house.socket("", f"?since={house.message - 1}&room={NAME}") as stream:
        assert "Hello" in json.loads(stream.recv(timeout=10))
        stream.send(json.dumps({"Token": house.yan}))
        assert "Login" in json.loads(stream.recv(timeout=10))
        house.post(house.zoe, "later")
        assert heard(stream, "later")[-1] == "later"
    with house.socket("", "?login=true") as stream:
        stream.send(json.dumps({"RoomName": "hall", "Message": "no token"}))
        with pytest.raises(Exception, match="1008"):
            stream.recv(timeout=10)


def test_tokens_for_some_rooms_are_bounded_by_rooms_and_members(house: House) -> None:
    def bot(token: str, *rooms: str) -> str:
        answer = house.ask("POST", "/me/tokens", token, {"Label": "bot", "Rooms": list(rooms)})
        made: str = answer.json()["Token"]
        return made

    inside, outside, stranger = bot(house.yan, NAME), bot(house.yan, "hall"), bot(house.bob, NAME)
    assert house.texts(inside) == [TEXT]
    assert house.post(inside, "beep").status_code == 201
    assert house.ask("GET", f"/rooms/{NAME}", outside).json()["code"] == "room_forbidden"
    assert house.texts(stranger) == []
    problem(house.post(stranger), 403, "room_private", retryable=False)
    owners = bot(house.zoe, NAME)
    for response in (
        house.let_in("bob", token=owners),
        house.take_out("yan", inside),
        house.put(owners, private=False),
        house.ask("DELETE", f"/rooms/{NAME}", owners),
        house.ask("PUT", f"/rooms/{NAME}/retention", owners, {"MaxMessages": 1}),
    ):
        assert response.status_code == 403, response.text
    # A guest's socket to which a token for other rooms comes hears nothing of this one.
    with house.socket() as stream:
        stream.send(json.dumps({"Token": outside}))
        assert "Login" in json.loads(stream.recv(timeout=10))
        house.post(house.zoe, "not for the bot")
        assert frames(stream) == []
    # Nor does one that named it, live or from the past.
    for query in (f"?room={NAME}", f"?room={NAME}&since={house.message - 1}"):
        with house.socket(query=query) as stream:
            stream.send(json.dumps({"Token": outside}))
            while "Login" not in json.loads(stream.recv(timeout=10)):
                pass
            house.post(house.zoe, "nor for this one")
            assert [frame for frame in frames(stream) if "RoomName" in frame] == []


def test_owners_keep_their_room(house: House) -> None:
    mine = f"/rooms/{NAME}"
    said = house.post(house.yan, "delete me").json()["ID"]
    for method, path, body in (
        ("PUT", "/retention", {"MaxMessages": 1}),
        ("DELETE", "/retention", None),
        ("DELETE", "", None),
        ("PUT", "/members/bob", {}),
        ("DELETE", "/members/zoe", None),
    ):
        problem(house.ask(method, mine + path, house.yan, body), 403, "owner_only", retryable=False)
    problem(house.ask("DELETE", f"{mine}/messages/{house.message}", house.yan), 403, "not_author", retryable=False)
    assert house.ask("DELETE", f"{mine}/messages/{said}", house.zoe).status_code == 204
    assert house.ask("GET", f"{mine}/retention", house.zoe).status_code == 200
    told = house.ask("PUT", f"{mine}/retention?dry_run=true", house.zoe, {"MaxMessages": 1}).json()
    assert [(room["Name"], room["Messages"]) for room in told["Rooms"]] == [(NAME, 1)]
    assert house.ask("PUT", f"{mine}/retention", house.zoe, {"MaxMessages": 5}).json()["MaxMessages"] == 5
    problem(house.take_out("zoe"), 409, "last_owner", retryable=False)
    assert house.take_out("yan", house.yan).status_code == 204
    assert house.take_out("yan").status_code == 204
    assert house.ask("DELETE", mine, house.zoe).status_code == 204
    assert house.texts(house.zoe) == []
    problem(house.post(house.zoe), 403, "room_private", retryable=False)
    assert house.put(house.bob).status_code == 201
    problem(house.put(house.zoe), 403, "room_private", retryable=False)
    assert house.put(house.bob, private=False).json() == {"Name": NAME, "Private": False}
    assert house.post(house.zoe).status_code == 201


def test_an_owner_plans_for_the_own_room_alone_and_keeps_nothing_longer_than_the_cluster(house: House) -> None:
    house.worker.client.headers.pop("X-Forwarded-For")
    root = member(house.worker, "root", Role="admin")
    house.post(room="hall", text="all")
    assert house.ask("PUT", "/retention", root, {"MaxAge": "10d", "MaxMessages": 1}).status_code == 200
    told = house.ask("PUT", f"/rooms/{NAME}/retention?dry_run=true", house.zoe, {"MaxAge": "9d"}).json()
    assert {room["Name"] for room in told["Rooms"]} <= {NAME}
    longer = house.ask("PUT", f"/rooms/{NAME}/retention", house.zoe, {"MaxAge": "11d"})
    problem(longer, 403, "admin_only", retryable=False)
    assert longer.json()["values"] == {"cause": "longer_than_cluster"}
    mine = f"/rooms/{NAME}/retention"
    assert house.ask("PUT", mine, house.zoe, {"MaxAge": "9d"}).json()["Effective"]["MaxAge"] == 9 * DAY_S
    # What the cluster keeps later holds for it as well,
    assert house.ask("PUT", "/retention", root, {"MaxAge": "2d"}).status_code == 200
    told = house.ask("GET", mine, house.zoe).json()
    assert (told["MaxAge"], told["Effective"]["MaxAge"]) == (9 * DAY_S, 2 * DAY_S)
    # but not for what an administrator set.
    assert house.ask("PUT", mine, root, {"MaxAge": "11d"}).json()["Effective"]["MaxAge"] == 11 * DAY_S


def test_administrators_see_that_it_is_there_and_let_themselves_in(house: House) -> None:
    house.worker.client.headers.pop("X-Forwarded-For")
    root = member(house.worker, "root", Role="admin")
    assert house.texts(root) == []
    assert house.ask("GET", f"/rooms/{NAME}/messages/{house.message}", root).status_code == 404
    assert house.ask("GET", "/rooms", root).json() == []
    listed = house.ask("GET", "/rooms?all=true&details=true", root).json()
    assert [(room["Name"], room["Private"], room["Role"]) for room in listed] == [(NAME, True, None)]
    problem(house.ask("GET", "/rooms?all=true", house.bob), 403, "admin_only", retryable=False)
    assert [one["User"] for one in house.ask("GET", f"/rooms/{NAME}/members", root).json()] == ["yan", "zoe"]
    assert house.let_in("root", "member", root).status_code == 200
    assert house.texts(root) == [TEXT]
    audit = house.ask("GET", "/audit", root).json()
    assert [(act["By"], act["What"], act["Of"]) for act in audit if NAME in act["Of"]] == [
        ("zoe", "make private", NAME),
        ("zoe", "room member", f"{NAME} yan"),
        ("root", "room member", f"{NAME} root"),
    ]


def test_the_list_has_ones_own_private_rooms_also_while_they_are_empty(house: House) -> None:
    for name in ("attic", "zoo", "\N{LATIN SMALL LETTER E WITH ACUTE}"):
        assert house.put(house.zoe, quote(name)).status_code == 201
    house.post(room="hall", text="all")
    house.post(room="west", text="all")
    everything = ["attic", "hall", NAME, "west", "zoo", "\N{LATIN SMALL LETTER E WITH ACUTE}"]
    assert house.ask("GET", "/rooms", house.zoe).json() == everything
    assert house.ask("GET", "/rooms").json() == ["hall", "west"]
    for limit in range(1, 7):
        found: list[str] = []
        url: str | None = f"/rooms?limit={limit}"
        while url:
            response = house.ask("GET", url, house.zoe)
            found += response.json()
            url = response.links.get("next", {}).get("url")
        assert found == everything
    (attic,) = house.ask("GET", "/rooms?prefix=att&details=true", house.zoe).json()
    short = house.ask("GET", "/attic", house.zoe)
    assert (short.status_code, short.headers["location"]) == (307, "rooms/attic")
    assert house.ask("GET", "/attic", house.bob).status_code == 404
    assert (attic["Messages"], attic["LastID"], attic["Private"], attic["Role"]) == (0, 0, True, "owner")
    assert "Private" not in house.ask("GET", "/rooms?prefix=hall&details=true", house.zoe).json()[0]


def test_who_was_let_in_elsewhere_a_moment_ago_is_waited_for(house: House) -> None:
    """This worker has not applied it yet: it catches up with the leader before it refuses."""
    raft = house.worker.raft
    command = access_commands.set_member(
        NAME.encode(), house.account("bob"), access_commands.RoomRole.MEMBER, By(house.account("zoe"), "")
    )
    ask = {"fast": {}, "long": {"Idempotency-Key": "once"}}
    for way, headers in ask.items():
        house.entries(access_commands.remove_member(NAME.encode(), house.account("bob"), By(house.account("zoe"), "")))
        raft.append(house.worker.server._services.pack(*command))
        raft.committed = raft.log.last_index  # what the leader says; this worker hears of it with the next post
        before = raft.reads
        house.worker.call(lambda: house.worker.server._loop.call_later(0.1, raft.commit))
        assert house.post(house.bob, way, **headers).status_code == 201
        assert raft.reads > before


@pytest.mark.slow
def test_where_nobody_is_anybody_private_rooms_stay_closed(tmp_path: Path) -> None:
    with running(tmp_path, config=FAST) as worker:
        house = House(worker)
    with running(tmp_path, config=Config(password_memory_kib=64, password_passes=1, auth="open")) as worker:
        house.worker = worker
        worker.client.headers.update(PROXY)
        for token in (house.zoe, ""):
            assert house.texts(token) == []
            assert house.ask("GET", "/rooms", token).json() == []
            problem(house.post(token), 403, "room_private", retryable=False)
            for response in (house.put(token), house.put(token, "other"), house.let_in("bob", token=token)):
                problem(response, 403, "auth_open", retryable=False)
            with house.socket(token, "?since=0") as stream:
                assert TEXT not in json.dumps(frames(stream))
        problem(house.ask("DELETE", f"/rooms/{NAME}", house.zoe), 403, "loopback_only", retryable=False)
        worker.client.headers.pop("X-Forwarded-For")
        assert house.ask("DELETE", f"/rooms/{NAME}").status_code == 204


def test_metrics_and_health_name_no_room(house: House) -> None:
    for path in ("/metrics", "/readyz", "/livez", "/raft"):
        assert NAME not in house.ask("GET", path).text


@pytest.mark.slow
def test_what_was_changed_in_it_is_not_told_to_strangers_who_resume(house: House) -> None:
    first, second = (house.post(house.yan, text).json()["ID"] for text in ("one", "two"))
    mine = f"/rooms/{NAME}/messages"
    assert house.ask("PATCH", f"{mine}/{first}", house.yan, {"Message": "another"}).status_code == 200
    assert house.ask("DELETE", f"{mine}/{second}", house.yan).status_code == 204
    for query in ("?since=0", f"?since=0&room={NAME}", f"?since={second}", f"?since={second}&room={NAME}"):
        for token, kinds in ((house.yan, {"Edited", "Deleted"}), (house.bob, set()), ("", set())):
            with house.socket(token, query) as stream:
                about = [frame for frame in frames(stream) if "RoomName" in frame]
                assert {kind for frame in about for kind in frame} & {"Edited", "Deleted"} == kinds, (query, about)
                assert token == house.yan or not about


def test_what_retention_took_from_it_is_not_told_to_strangers_who_resume(house: House) -> None:
    """Of a room that is not there, nothing that was removed is told either."""
    last = house.post(house.zoe, "stays").json()["ID"]
    room = house.worker.server._replica.state.room(NAME.encode())
    assert room is not None
    size_bytes = _log.pack(_log.KIND_POST, NAME.encode(), b'"User":"zoe","Message":"%b"' % TEXT.encode())
    trim = RoomTrim(NAME.encode(), room.floor, last, 1, len(size_bytes), last)
    house.entries(trim_rooms([trim_json(trim)]))
    house.post(room="hall", text="all")
    assert house.texts(house.zoe) == ["stays"]

    def told(token: str, name: str) -> list[str]:
        with house.socket(token, f"?room={name}&since={house.message - 1}") as stream:
            return [next(iter(frame)) for frame in frames(stream)]

    assert told(house.yan, NAME) == ["Hello", "Reset", "RoomName"]
    for token in (house.bob, ""):
        assert told(token, NAME) == told(token, "nowhere") == ["Hello"]


COCO = "\u0441\u043e\u0441\u043e"
"""In Cyrillic letters."""


def test_an_account_that_only_looks_like_the_one_that_is_named_is_another(house: House) -> None:
    """Nobody has the name in Latin letters: whoever names it means no account, least of all that of an impostor."""
    member(house.worker, COCO)
    problem(house.let_in("coco"), 404, "account_not_found", retryable=False)
    assert house.let_in(COCO.upper()).json()["User"] == COCO
    problem(house.ask("GET", f"/rooms/{NAME}/members/coco", house.zoe), 404, "account_not_found", retryable=False)
    problem(house.take_out("coco"), 404, "account_not_found", retryable=False)
    assert house.take_out(COCO).status_code == 204
