"""Mentions, threads, reactions and pins on one worker: REST, the page cache, frames and `since`."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote

import httpx2
import pytest
from websockets.sync.client import ClientConnection, connect

from raftchat.chat.accounts import account_commands
from raftchat.chat.commands import KIND_POST, Command, RoomTrim, trim_json, trim_rooms
from raftchat.chat.conversation import store
from raftchat.chat.conversation.commands import react
from raftchat.chat.messages.message import encode_post
from raftchat.server.core.services.fanout import conversation_frames
from raftchat.server.core.views.pages import Pages
from tests.support.server.people import FAST, member
from tests.support.server.team import ADMIN, Team
from tests.support.server.worker import running


class Talk(Team):
    def send(self, text: str, room: str = "hall", **members: Any) -> int:
        return self.ask("POST", f"/rooms/{room}", self.zoe, {"Message": text, **members}).json()["ID"]

    def get(self, path: str) -> Any:
        return self.ask("GET", f"/rooms/{path}", self.zoe).json()

    def ids(self, path: str) -> list[int]:
        return [message["ID"] for message in self.get(path)]

    def react(self, token: str, number: int, emoji: str, method: str = "PUT", room: str = "hall") -> httpx2.Response:
        return self.ask(method, f"/rooms/{room}/messages/{number}/reactions/{quote(emoji)}", token)

    def listen(self, query: str) -> ClientConnection:
        return connect(f"ws://127.0.0.1:{self.worker.port}/ws?{query}", proxy=None, max_queue=None)


def frames_before(socket: ClientConnection, number: int) -> list[Any]:
    frames = []
    while (frame := json.loads(socket.recv(10))).get("Post", {}).get("ID") != number:
        frames += [frame] if "RoomName" in frame else []
    return frames


@pytest.fixture
def talk(tmp_path: Path) -> Iterator[Talk]:
    with running(tmp_path, config=FAST) as worker:
        talk = Talk(worker)
        yield talk


def test_mentions_are_readers_and_cannot_be_forged(talk: Talk) -> None:
    for _ in range(3):  # A repeated head takes the way in C.
        number = talk.send("@YAN @bob @here", "vault")
        assert talk.get("vault")[-1]["Mentions"] == ["yan", "here"]
    talk.ask("PATCH", f"/rooms/vault/messages/{number}", talk.zoe, {"Message": "nobody"})
    assert "Mentions" not in talk.get("vault")[-1]
    for parent in (number, "1", True, -1, 2**64 - 1):
        assert talk.ask("POST", "/rooms/hall", talk.zoe, {"Message": "x", "ReplyTo": parent}).status_code == 404
    talk.send("x", ReplyTo=None, Mentions=["all"], Hook={"ID": 1}, Pinned=True)
    assert list(talk.get("hall")[-1]) == ["ID", "PostedAt", "User", "Message"]


@pytest.mark.parametrize(
    ("text", "names"), [("_@yan_", ["yan"]), ("é @channel", ["all"]), ("> @all", None), ("lib/@all", None)]
)
def test_posts_and_edits_mention_by_the_same_rules(talk: Talk, text: str, names: list[str] | None) -> None:
    for _ in range(3):  # A repeated head takes the way in C.
        talk.send(text)
    edited = talk.send("@here")
    talk.ask("PATCH", f"/rooms/hall/messages/{edited}", talk.zoe, {"Message": text})
    assert [message.get("Mentions") for message in talk.get("hall")[-4:]] == [names] * 4


@pytest.mark.slow
def test_a_retry_has_the_same_digest_although_it_resolves_differently(talk: Talk) -> None:
    root = talk.send("root")
    body, url = {"User": "guest", "Message": "@new", "ReplyTo": root}, f"http://127.0.0.1:{talk.worker.port}/rooms/hall"

    def meta() -> bytes:
        number = httpx2.post(url, json=body, headers={"Idempotency-Key": "k"}, trust_env=False).json()["ID"]
        return talk.worker.call(lambda: talk.worker.server._replica.reader.entries(number, number)[0].meta)

    talk.worker.call(talk.worker.raft.know_keys)
    first = meta()
    member(talk.worker, "new")
    assert meta() == first
    talk.ask("DELETE", f"/rooms/hall/messages/{root}", talk.zoe)
    assert meta() == first


def test_threads(talk: Talk) -> None:
    root, other = talk.send("root"), talk.send("other")
    first = talk.send("first", ReplyTo=root)
    second = talk.send("second", ReplyTo=first)
    talk.ask("PATCH", f"/rooms/hall/messages/{second}", talk.zoe, {"Message": "edited"})
    top, _, last = talk.get(f"hall?thread={first}")
    assert (top["Replies"], top["LastReplyID"], last["ReplyTo"], last["Thread"]) == (2, second, first, root)
    newest = talk.ask("GET", f"/rooms/hall?thread={root}&limit=2")
    assert talk.ids(newest.links["prev"]["url"].removeprefix("/rooms/")) == [root]
    assert [talk.ids(f"hall?thread={number}") for number in (other, 0, root + 2**48)] == [[other], [], []]
    talk.ask("DELETE", f"/rooms/hall/messages/{second}", talk.zoe)
    assert talk.get(f"hall/messages/{root}") == top | {"Replies": 1, "LastReplyID": first}
    talk.ask("DELETE", f"/rooms/hall/messages/{root}", talk.zoe)
    assert talk.ids(f"hall?thread={root}") == [first]


def expire_first(talk: Talk, next_id: int) -> None:
    floor = talk.state.rooms[b"hall"].floor
    talk.commit(trim_rooms([trim_json(RoomTrim(b"hall", floor, next_id, 1, 8, next_id))]))
    assert talk.ids("hall")[0] == next_id


def test_a_thread_lists_its_replies_after_retention_removed_its_first_message(talk: Talk) -> None:
    root, other = talk.send("root"), talk.send("other")
    first, deleted, aside, last = (talk.send("reply", ReplyTo=parent) for parent in (root, root, other, root))
    talk.send("reply", "vault", ReplyTo=talk.send("root", "vault"))
    expire_first(talk, other)
    assert talk.ids(f"hall?thread={root}") == talk.ids(f"hall?thread={last}") == [first, deleted, last]
    talk.ask("DELETE", f"/rooms/hall/messages/{deleted}", talk.zoe)
    assert talk.ids(f"hall?thread={root}") == [first, last]
    newest = talk.ask("GET", f"/rooms/hall?thread={root}&limit=1")
    assert talk.ids(newest.links["prev"]["url"].removeprefix("/rooms/")) == [first]
    assert talk.ids(f"vault?thread={root}") == talk.ids("hall?thread=0") == []
    expire_first(talk, first)
    expire_first(talk, aside)
    assert [talk.ids(f"hall?thread={number}") for number in (root, other, first)] == [[last], [aside], []]


def test_expired_thread_takes_replies_and_so_does_one_that_level_2_split_from_it(talk: Talk) -> None:
    root = talk.send("root")
    first, second = talk.send("first", ReplyTo=root), talk.send("second", ReplyTo=root)
    expire_first(talk, first)
    talk.commit(Command(KIND_POST, b"hall", encode_post("zoe", "at level 2", {"ReplyTo": first, "Thread": first})))
    branch = talk.ids("hall")[-1]
    in_branch, late = talk.send("goes on", ReplyTo=first), talk.send("late", ReplyTo=second)
    assert talk.ids(f"hall?thread={first}") == [first, branch, in_branch]
    assert talk.ids(f"hall?thread={root}") == talk.ids(f"hall?thread={late}") == [first, second, late]
    assert talk.get(f"hall/messages/{late}")["Thread"] == root


def test_reactions_and_pins(talk: Talk, monkeypatch: pytest.MonkeyPatch) -> None:
    number, secret, other = talk.send('},{"ID":1}'), talk.send("secret", "vault"), talk.send("other")
    for token, emoji in ((talk.yan, "#️⃣"), (talk.yan, "👍"), (talk.zoe, "👍"), (talk.zoe, "👍")):
        assert talk.react(token, number, emoji).status_code == 204
    assert talk.state.applied_index == other + 3
    assert talk.get("hall")[0]["Reactions"] == [
        {"Emoji": "#️⃣", "Count": 1, "Users": ["yan"]},
        {"Emoji": "👍", "Count": 2, "Users": ["zoe", "yan"]},
    ]
    monkeypatch.setattr(store, "PINS_MAX", 1)
    for path in (f"hall/pins/{number}", f"hall/pins/{number}", f"vault/pins/{secret}"):
        assert talk.ask("PUT", f"/rooms/{path}", talk.yan).status_code == 204
    assert talk.get("hall/pins") == [talk.get("hall")[0] | {"Pinned": True}]
    for path in ("vault/pins", f"vault?thread={secret}"):
        assert talk.ask("GET", f"/rooms/{path}", talk.bob).json() == []
    for answer, code in (
        (talk.ask("PUT", f"/rooms/hall/pins/{other}", talk.yan), "too_many_pins"),
        (talk.react("", number, "👍"), "login_required"),
        (talk.react(talk.bob, number, "+1"), "emoji_invalid"),
        (talk.react(talk.bob, secret, "👍"), "message_not_found"),
        (talk.react(talk.bob, secret, "👍", room="vault"), "message_not_found"),
    ):
        assert answer.json()["code"] == code
    talk.ask("DELETE", f"/rooms/hall/messages/{number}", talk.zoe)
    assert talk.get("hall/pins") == []
    assert talk.react(talk.yan, number, "👍", "DELETE").status_code == 204


def test_a_change_outdates_only_the_pages_that_show_it(talk: Talk, monkeypatch: pytest.MonkeyPatch) -> None:
    old, new = talk.send("old"), talk.send("new")
    rendered, render = [], Pages._render
    monkeypatch.setattr(Pages, "_render", lambda *given: (rendered.append(given[1].limit), render(*given))[1])
    for _ in range(2):
        assert (talk.ids("hall?limit=1"), talk.ids("hall?limit=2")) == ([new], [old, new])
        talk.react(talk.yan, old, "👍")
        talk.ask("PATCH", f"/rooms/hall/messages/{old}", talk.zoe, {"Message": "edited"})
    assert rendered == [1, 2, 2]


@pytest.mark.parametrize("rooms", ["", "room=hall&room=vault&"])
def test_frames_are_opt_in_and_resume_with_each_message_once(talk: Talk, rooms: str) -> None:
    first, second, secret = talk.send("first"), talk.send("second"), talk.send("secret", "vault")
    query = f"{rooms}since={secret}"
    with talk.listen(f"{query}&conversation=true") as live, talk.listen(query) as old:
        talk.react(talk.yan, secret, "👍", room="vault")
        talk.react(talk.yan, first, "👍")
        talk.react(talk.yan, first, "👍", "DELETE")
        reply, end = talk.send("reply", ReplyTo=second), talk.send("end")
        added, removed, root, post = frames_before(live, end)
        assert frames_before(old, end) == [post]
    assert added["Changed"]["Reactions"][0]["Users"] == ["yan"]
    assert [removed["Changed"], root["Changed"], post["Post"]] == talk.get("hall")[:3]
    assert (removed["Index"], root["Index"]) == (reply - 2, reply - 1), "one entry begins the thread"
    with talk.listen(f"{query}&conversation=true") as resumed, talk.listen(query) as old:
        assert frames_before(resumed, end) == [removed, root, post]
        assert frames_before(old, end) == [post]


def test_a_deleted_account_changes_many_messages_in_one_entry(talk: Talk, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(conversation_frames, "_LOOK_AHEAD", 7)
    talk.say("hall", *["x"] * 90)
    plain, bob = talk.get("hall"), talk.account("bob")
    talk.commit(*(react(b"hall", message["ID"], bob, "👍") for message in plain))
    since = talk.state.applied_index
    assert talk.get("hall") != plain
    talk.commit(account_commands.delete(bob, ADMIN))
    assert talk.get("hall") == plain
    end = talk.send("end")
    with talk.listen(f"room=hall&since={since}&conversation=true") as resumed:
        assert frames_before(resumed, end) == [{"RoomName": "hall", "Changed": m, "Index": since} for m in plain]


def test_socket_posts_stay_in_order(talk: Talk) -> None:
    root = talk.send("root")
    posts = [{"Message": "a", "ReplyTo": root}, {"Message": "b"}, {"Message": "@yan"}, {"Message": "c"}]
    with talk.listen("") as socket:
        for post in posts:
            socket.send(json.dumps({"RoomName": "hall", "User": "guest"} | post))
        frames_before(socket, root + 4)
    said = [(m["Message"], m.get("Thread"), m.get("Mentions")) for m in talk.get("hall")[1:]]
    assert said == [("a", root, None), ("b", None, None), ("@yan", None, ["yan"]), ("c", None, None)]


def test_a_damaged_message_does_not_cost_the_list_of_rooms(talk: Talk, tmp_path: Path) -> None:
    talk.say("hall", "will rot")
    talk.say("other", "a", "b")
    (segment,) = tmp_path.rglob("*.log")
    with segment.open("r+b") as file:
        file.seek(file.read().index(b"will rot"))
        file.write(b"W")
    assert talk.get("hall")["code"] == "unreadable"
    assert talk.mine("Unread").items() >= {("hall", 1), ("other", 2)}


@pytest.mark.parametrize(("usual", "other"), [("❤\ufe0f", "❤"), ("👍", "👍\ufe0f"), ("1\ufe0f\u20e3", "1\u20e3")])
def test_both_forms_of_an_emoji_are_one_reaction(talk: Talk, usual: str, other: str) -> None:
    number = talk.send("hello")
    talk.react(talk.zoe, number, other)
    talk.react(talk.yan, number, usual)
    assert [(each["Emoji"], each["Count"]) for each in talk.get("hall")[-1]["Reactions"]] == [(usual, 2)]
    talk.react(talk.yan, number, other, "DELETE")
    assert talk.get("hall")[-1]["Reactions"][0]["Users"] == ["zoe"]
