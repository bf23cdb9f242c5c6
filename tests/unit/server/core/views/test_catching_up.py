"""After an absence, over REST on one worker: personal items of the inbox, threads' questions, and the unread rooms."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from raftchat.chat.team.groups import set_group
from raftchat.server.core.views import unread_rooms
from raftchat.server.core.views.inbox import Inbox
from raftchat.server.core.views.unread import UNREAD_MAX
from raftchat.server.core.views.unread_rooms import PERSONAL_MAX, THREADS_MAX
from tests.support.server.people import FAST
from tests.support.server.team import NAME, Office
from tests.support.server.worker import running


@pytest.fixture
def office(tmp_path: Path) -> Iterator[Office]:
    with running(tmp_path, config=FAST) as worker:
        office = Office(worker)
        for room in "abc":  # Everybody joins the rooms that are older than their first mark.
            office.create(room)
        yield office


def rooms(office: Office, token: str = "", query: str = "") -> dict[str, Any]:
    """Return all pages of bob's unread rooms, or of those of a token, by name."""
    found, path = {}, f"/me/inbox/rooms?{query}"
    while path:
        page = office.ask("GET", path, token or office.bob).raise_for_status()
        found |= {room["RoomName"]: room for room in page.json()}
        path = page.links.get("next", {}).get("url")
    return found


def ids(posts: list[Any]) -> list[int]:
    return [post["ID"] for post in posts]


def choose(office: Office, room: str, **change: Any) -> None:
    office.ask("PUT", f"/me/rooms/{room}", office.bob, change).raise_for_status()


@pytest.mark.parametrize("unread", ["true", "false"])
def test_only_own_name_and_direct_messages_are_personal(office: Office, unread: str) -> None:
    office.commit(set_group("design", [office.account("bob")]).command())
    direct = office.ask("POST", "/direct", office.zoe, {"Users": ["bob"]}).json()["Name"]
    personal = [office.write(office.zoe, text, direct) for text in ("psst", "lunch?")]
    personal += [office.write(office.zoe, text) for text in ("@bob sign?", "@design, above all @Bob", "@all and @bob")]
    personal.append(office.reply(office.zoe, personal[2], "@bob well?"))
    crowd = [office.write(office.zoe, text) for text in ("@design review", "@design `@bob`", "@all cake")]
    crowd.append(office.reply(office.zoe, personal[2]))

    listed = office.ask("GET", f"/me/inbox?unread={unread}", office.bob).json()
    expected = dict.fromkeys(personal, True) | dict.fromkeys(crowd, False)
    assert {item["Post"]["ID"]: item["Personal"] for item in listed} == expected
    query = f"unread={unread}&personal=true"
    assert [item[0] for item in office.inbox(office.bob, f"{query}&limit=2")] == personal[::-1]
    assert [item[0] for item in office.inbox(office.bob, f"{query}&collapse=true")] == personal[:0:-1]


def test_newest_item_of_a_thread_has_its_question_until_that_is_deleted(office: Office) -> None:
    root = office.write(office.bob, "who knows?")
    office.reply(office.zoe, root), office.reply(office.zoe, root)

    def questions(query: str = "questions=true") -> list[str | None]:
        items = office.ask("GET", f"/me/inbox?{query}", office.bob).json()
        return [item.get("Question", {}).get("Message") for item in items]

    assert (questions(), questions("")) == (["who knows?", None], [None, None])
    office.ask("DELETE", f"/rooms/a/messages/{root}", office.bob).raise_for_status()
    assert questions() == [None, None]


def test_room_shows_its_busiest_threads_and_newest_messages(office: Office) -> None:
    roots = [office.write(office.zoe, f"question {n}") for n in range(THREADS_MAX + 1)]
    last = {root: [office.reply(office.yan, root) for _ in range(3 if root == roots[0] else 1)][-1] for root in roots}
    plain = [office.write(office.zoe, f"remark {n}") for n in range(4)]
    office.ask("DELETE", f"/rooms/a/messages/{plain.pop()}", office.zoe).raise_for_status()
    own = office.write(office.bob, "mine")

    room = rooms(office)["a"]
    shown = [(each["Question"]["ID"], each["NewReplies"], each["LastReply"]["ID"]) for each in room["Threads"]]
    assert shown == [(roots[0], 3, last[roots[0]]), *((root, 1, last[root]) for root in roots[:1:-1])]
    assert (room["MoreThreads"], ids(room["Latest"]), room["Unread"], room["UpTo"]) == (1, plain[1:], 8, own)
    assert office.inbox(office.bob) == [], "bob follows none of them"


def test_new_replies_to_an_old_question_bring_back_a_room_that_is_read(office: Office) -> None:
    root = office.write(office.zoe, "which vendor?")
    choose(office, "a", ReadID=office.reply(office.yan, root))
    assert rooms(office) == {}
    seen, _, decision = (office.reply(office.zoe, root) for _ in range(3))
    office.thread(office.bob, root, ReadID=seen)
    room = rooms(office)["a"]
    (thread,) = room["Threads"]
    assert (room["Unread"], thread["ReadID"], thread["NewReplies"], thread["Question"]["ID"]) == (0, seen, 2, root)

    office.ask("DELETE", f"/rooms/a/messages/{root}", office.zoe).raise_for_status()
    (thread,) = rooms(office)["a"]["Threads"]
    assert (thread["ID"], thread["LastReply"]["ID"], "Question" in thread) == (root, decision, False)
    office.thread(office.bob, decision, ReadID=decision)
    office.write(office.bob, "agreed", ReplyTo=decision)
    assert rooms(office) == {}, "one's own reply is no news"


def test_clearing_a_room_leaves_what_came_later(office: Office) -> None:
    root = office.write(office.zoe, "which vendor?")
    shown = rooms(office)["a"]
    reply, later = office.reply(office.yan, root), office.write(office.zoe, "one more thing")
    choose(office, "a", ReadID=shown["UpTo"])
    room = rooms(office)["a"]
    assert (ids(room["Latest"]), room["Threads"][0]["LastReply"]["ID"]) == ([later], reply)


def test_summary_ends_before_a_personal_message_that_it_does_not_show(office: Office) -> None:
    done = office.write(office.zoe, "@bob settled")
    office.ask("PUT", "/me/rooms/a/done", office.bob, {"DoneID": done}).raise_for_status()
    office.write(office.zoe, "@all cake")
    asked = [office.write(office.zoe, f"@bob sign {n}") for n in range(PERSONAL_MAX + 1)]
    office.reply(office.yan, done)
    room = rooms(office)["a"]
    assert (ids(room["Personal"]), room["UpTo"], room["DoneID"], room["Threads"]) == (asked[:-1], asked[-2], done, [])
    choose(office, "a", ReadID=room["UpTo"])
    assert ids(rooms(office)["a"]["Personal"]) == asked[-1:]


def bury(office: Office, room: str = "a") -> None:
    """Post so much that the unread count no longer reaches what came before."""
    office.say(room, *["chatter"] * 3 * UNREAD_MAX)


def test_request_to_confirm_reaches_the_inbox_as_a_mention_of_everybody(office: Office) -> None:
    direct = office.ask("POST", "/direct", office.zoe, {"Users": ["bob"]}).json()["Name"]
    asked = [office.write(office.zoe, text, Confirm=True) for text in ("Lock up", "@yan too", "@all twice")]
    asked.append(office.write(office.zoe, "Sign", direct, Confirm=True))
    chatter = [office.write(office.zoe, text, direct) for text in ("thanks", "bye")]
    items = office.ask("GET", "/me/inbox?unread=true", office.bob).json()[:1:-1]
    assert [item["Post"].get("Mentions") for item in items] == [["all"], ["yan", "all"], ["all"], None]
    assert [item[0] for item in office.inbox(office.bob, "personal=true&collapse=true")] == [chatter[-1], asked[-1]]


@pytest.mark.parametrize("is_buried", [False, True])
def test_summary_passes_no_request_to_confirm_and_no_mention_of_a_group(office: Office, is_buried: bool) -> None:
    office.commit(set_group("design", [office.account("bob")]).command())
    confirmed, unconfirmed = (office.write(office.zoe, text, Confirm=True) for text in ("Lock up", "Read this"))
    office.ask("PUT", f"/rooms/a/messages/{confirmed}/reactions/✅", office.bob).raise_for_status()
    office.ask("PUT", "/me/rooms/a/done", office.bob, {"DoneID": office.write(office.zoe, "@design settled")})
    office.write(office.bob, "my own", Confirm=True), office.write(office.zoe, "@all cake")
    named = office.write(office.zoe, "@bob sign?")
    groups = [office.write(office.zoe, f"@design review {n}") for n in range(PERSONAL_MAX - 2)]
    last = office.write(office.zoe, "One more", Confirm=True)
    if is_buried:
        bury(office)
    room = rooms(office)["a"]
    assert (ids(room["Personal"]), room["ByName"], room["UpTo"]) == ([unconfirmed, named, *groups], [named], last - 1)
    choose(office, "a", ReadID=room["UpTo"])
    assert ids(rooms(office)["a"]["Personal"]) == [last]


def test_request_behind_more_messages_than_are_counted_is_shown_in_both_lists(office: Office) -> None:
    office.ask("PUT", "/me/rooms/a/done", office.bob, {"DoneID": office.write(office.zoe, "@bob settled")})
    asked = office.write(office.zoe, "@bob sign?")
    office.ask("DELETE", f"/rooms/a/messages/{office.write(office.zoe, '@bob never mind')}", office.zoe)
    bury(office)
    assert ids(rooms(office)["a"]["Personal"]) == [asked]
    assert [item[0] for item in office.inbox(office.bob, "unread=true&personal=true")] == [asked]
    cake = office.write(office.zoe, "@all cake")
    assert [item[0] for item in office.inbox(office.bob, "unread=true&limit=1")] == [cake, asked]


def test_old_request_in_a_busy_room_that_was_left_stays_out_of_the_inbox(office: Office) -> None:
    office.write(office.zoe, "@bob sign?")
    choose(office, "a", Joined=False)
    bury(office)
    assert (office.inbox(office.bob, "unread=true"), rooms(office)) == ([], {})


def test_summary_ends_where_the_search_for_requests_has_ended(office: Office, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(unread_rooms, "SEARCHED_MAX", 2)
    office.commit(set_group("design", [office.account("bob")]).command())
    _, last, asked = (office.write(office.zoe, text) for text in ("@design one", "@design two", "@bob sign?"))
    bury(office)
    assert rooms(office)["a"]["UpTo"] == last
    choose(office, "a", ReadID=last)
    office.reply(office.zoe, asked, "@bob in a thread, which has a read mark of its own")
    assert ids(rooms(office)["a"]["Personal"]) == [asked]


def test_search_for_requests_that_runs_out_of_time_passes_none(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, search_time_max_ms=0)) as worker:
        office = Office(worker)
        office.create("a")
        choose(office, "a", Joined=True)
        bury(office)
        asked = office.write(office.zoe, "@bob sign?")
        bury(office)
        assert [item[0] for item in office.inbox(office.bob, "unread=true")] == [asked]
        shown = []
        while room := rooms(office).get("a"):
            shown += ids(room["Personal"])
            choose(office, "a", ReadID=room["UpTo"])
        assert shown == [asked]


def test_starred_rooms_come_first_and_only_those_of_the_sidebar_count(office: Office) -> None:
    direct = office.ask("POST", "/direct", office.zoe, {"Users": ["bob"]}).json()["Name"]
    for room in ("muted", "left"):
        office.create(room)
    choose(office, "muted", Notify="nothing")
    choose(office, "left", Joined=False)
    choose(office, "a", Starred=True)
    for room in ("a", "c", "b", "muted", "left", "never-joined", direct):
        office.write(office.zoe, "hello", room)
    office.write(office.zoe, "@bob come in", "invited")
    assert list(rooms(office)) == list(rooms(office, query="limit=1")) == ["a", "invited", "b", "c"]


def test_unread_rooms_are_only_those_that_the_token_may_read(office: Office) -> None:
    office.write(office.zoe, "hello")
    assert (list(rooms(office, office.yan)), list(rooms(office))) == (["a", NAME], ["a"])
    for room in ("a", NAME):
        limited = office.ask("POST", "/me/tokens", office.yan, {"Rooms": [room]}).json()["Token"]
        assert list(rooms(office, limited)) == [room]
    office.take_out("yan")
    assert list(rooms(office, office.yan)) == ["a"]


def test_room_that_is_lost_while_the_page_is_made_is_left_out(office: Office, monkeypatch: pytest.MonkeyPatch) -> None:
    summary, services = unread_rooms._UnreadRooms.summary, office.worker.server._services

    async def lose_afterwards(self: Any, key: bytes) -> Any:
        found = await summary(self, key)
        monkeypatch.setattr(services.visibility, "sees", lambda *_: False)
        return found

    assert list(rooms(office, office.yan)) == [NAME]
    monkeypatch.setattr(unread_rooms._UnreadRooms, "summary", lose_afterwards)
    assert rooms(office, office.yan) == {}


def test_page_looks_only_into_its_own_rooms_and_their_newest_posts(
    office: Office, monkeypatch: pytest.MonkeyPatch
) -> None:
    for room in "abc":
        last = office.say(room, *["chatter"] * 30)
    looked_at, conversation = [], type(office.state.conversation)
    root_of = conversation.root_of
    monkeypatch.setattr(conversation, "root_of", lambda self, key, id: looked_at.append(id) or root_of(self, key, id))
    monkeypatch.setattr(unread_rooms, "SEARCHED_MAX", 10)
    (room,) = office.ask("GET", "/me/inbox/rooms?limit=1", office.bob).json()
    assert (room["Unread"], looked_at) == (30, list(range(last, last - 10, -1)))


@pytest.mark.parametrize("path", ["/me/inbox/rooms", "/me/inbox?unread=true&personal=true"])
def test_search_for_personal_messages_judges_no_mention_of_everybody(
    office: Office, monkeypatch: pytest.MonkeyPatch, path: str
) -> None:
    _, asked, _ = (office.write(office.zoe, text) for text in ("@all cake", "@bob sign?", "@here more cake"))
    read, item = [], Inbox.item
    monkeypatch.setattr(Inbox, "item", lambda self, key, id: read.append(id) or item(self, key, id))
    office.ask("GET", path, office.bob).raise_for_status()
    assert set(read) == {asked}


def test_page_of_long_messages_ends_early(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, page_size_max_bytes=FAST.record_size_max_bytes)) as worker:
        office = Office(worker)
        for room in "abcdefgh":
            office.say(room, *["long " * 6000] * 2)
        assert len(office.ask("GET", "/me/inbox/rooms", office.bob).json()) == 5
        assert "".join(rooms(office)) == "hgfedcba"
