"""The tools of `/mcp`: what they show, how much of it, and that no token gets more than through REST."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from raftchat.server.drivers.mcp import read_tools
from raftchat.server.drivers.mcp.bounds import ROWS_MAX_BYTES, TEXT_MAX
from tests.support.bots import make_bot
from tests.support.server.people import FAST
from tests.support.server.team import NAME, TEXT
from tests.unit.server.drivers.assistants import Office, office_in


@pytest.fixture
def office(tmp_path: Path) -> Iterator[Office]:
    with office_in(tmp_path) as office:
        office.post(office.zoe, "welcome", "hall")
        yield office


@pytest.mark.slow
def test_a_reply_and_a_reaction_appear_in_room_thread_search_and_inbox(office: Office) -> None:
    root = office.call(office.zoe, "post", RoomName="hall", Message="Lunch, @yan?")["ID"]
    reply = office.call(office.yan, "post", RoomName="hall", Message="Gladly", ReplyTo=root, Key=None)["ID"]
    assert office.call(office.yan, "react", RoomName="hall", ID=root, Emoji=":+1:")["Emoji"] == "👍"
    first, second = office.call(office.bob, "read_thread", RoomName="hall", ID=reply)["Messages"]
    assert (first["Replies"], first["Reactions"]) == (1, [{"Emoji": "👍", "Count": 1, "Users": ["yan"]}])
    assert (second["User"], second["Thread"]) == ("yan", root)
    assert office.ask("GET", f"/rooms/hall/messages/{reply}").json()["ThreadOnly"]
    assert office.found(office.bob, "read_room", RoomName="hall") == ["welcome", "Lunch, @yan?", "Gladly"]
    assert office.found(office.yan, "search", Query="glad* from:me") == ["Gladly"]
    assert office.found(office.yan, "search", Query="glad from:me", Match="similar") == ["Gladly"]
    assert office.found(office.zoe, "inbox", "Reason", Unread=True) == ["reply"]
    office.call(office.yan, "react", RoomName="hall", ID=root, Emoji="👍", On=False)
    assert "Reactions" not in office.ask("GET", f"/rooms/hall/messages/{root}").json()


@pytest.mark.parametrize(("more", "unread"), [({"KeepUnread": False}, []), ({}, ["What now, @yan?"])])
def test_a_reply_leaves_its_thread_unread_unless_keep_unread_is_false(office: Office, more, unread) -> None:
    root = office.call(office.zoe, "post", RoomName="hall", Message="Lunch?")["ID"]
    asked = office.call(office.zoe, "post", RoomName="hall", Message="What now, @yan?", ReplyTo=root)["ID"]
    office.call(office.yan, "post", RoomName="hall", Message="Soup", ReplyTo=asked, **more)
    assert office.found(office.yan, "inbox", Unread=True) == unread


def test_a_thread_is_read_and_answered_by_the_id_of_its_deleted_first_message(office: Office) -> None:
    root = office.call(office.zoe, "post", RoomName="hall", Message="Lunch?")["ID"]
    office.call(office.yan, "post", RoomName="hall", Message="Gladly", ReplyTo=root)
    office.ask("DELETE", f"/rooms/hall/messages/{root}", office.zoe).raise_for_status()
    assert office.call(office.bob, "read_room", RoomName="hall")["Messages"][-1]["Thread"] == root
    office.call(office.bob, "post", RoomName="hall", Message="Me too", ReplyTo=root)
    assert office.found(office.bob, "read_thread", RoomName="hall", ID=root) == ["Gladly", "Me too"]


def test_an_assistant_makes_takes_and_lists_tasks(office: Office) -> None:
    id = office.call(office.zoe, "post", RoomName="hall", Message="Printer?")["ID"]
    task = {"State": "open", "Assignee": "yan", "By": "yan"}
    assert office.call(office.yan, "set_task", RoomName="hall", ID=id, Assignee="yan") == task
    assert (
        office.found(office.yan, "tasks", "Task") == office.found(office.zoe, "tasks", "Task", Waiting=True) == [task]
    )
    office.call(office.yan, "set_task", RoomName="hall", ID=id, State="done", Assignee="")
    assert office.found(office.bob, "tasks", "Task", RoomName="hall", State="done") == [{"State": "done", "By": "yan"}]
    assert office.found(office.bob, "tasks", RoomName="hall") == []


def test_an_assistant_moves_a_thread_within_its_rooms_and_shows_it_to_nobody_new(office: Office) -> None:
    office.post(office.zoe, "welcome", "help")
    assert office.ask("PUT", "/rooms/help/settings", office.root, {"Title": "Help Desk"}).is_success
    id = office.call(office.yan, "post", RoomName="hall", Message="Printer?")["ID"]
    wish = {"RoomName": "hall", "ID": id, "ToRoom": "Help Desk"}
    assert "room_forbidden" in office.refusal(office.token(office.yan, Rooms=["hall"]), "move", **wish)
    assert "move_forbidden" in office.refusal(office.bob, "move", **wish)
    assert "move_forbidden" in office.refusal(office.root, "move", **wish)
    moved = office.call(office.yan, "move", **wish)
    assert office.call(office.yan, "move", **wish) == moved
    assert office.found(office.bob, "read_thread", RoomName=moved["RoomName"], ID=moved["ID"]) == ["Printer?"]
    refusal = office.refusal(office.zoe, "move", RoomName=NAME, ID=office.message, ToRoom="hall")
    assert "move_shows_more" in refusal
    assert "ShowToMore" not in refusal


def test_messages_of_guests_and_hooks_are_marked(office: Office) -> None:
    office.post("", "trust me", "hall")
    hook = office.ask("POST", "/rooms/hall/hooks", office.root, {}).json()["URL"]
    office.worker.client.post(hook, json={"text": "alert"}).raise_for_status()
    _, guest, hooked = office.call(office.bob, "read_room", RoomName="hall")["Messages"]
    assert (guest["Guest"], hooked["Hook"]) == (True, True)


def test_dates_of_a_search_are_in_the_accounts_time_zone(office: Office) -> None:
    (posted_at,) = office.found(office.yan, "read_room", "PostedAt", RoomName="hall")
    query, found = f"welcome on:{posted_at[:10]}", []
    # At any hour, one of these has another date than UTC.
    for zone in ("UTC", "Etc/GMT-14", "Etc/GMT+12"):
        office.ask("PUT", "/me/settings", office.yan, {"TimeZone": zone}).raise_for_status()
        found.append(len(office.found(office.yan, "search", Query=query)))
    assert (found[0], min(found)) == (1, 0)


def test_mistakes_are_results_that_a_model_can_act_on(office: Office) -> None:
    before = office.worker.raft.log.last_index
    for tool, arguments, told in [
        ("read_room", {"room": "hall"}, "It takes RoomName, Before, After, Around, Limit."),
        ("read_room", {}, "room_missing"),
        ("read_room", {"RoomName": "a/b"}, "room_"),
        ("read_room", {"RoomName": "hall", "Limit": 0}, "Limit must be a whole number (1 or more)"),
        ("read_room", {"RoomName": "hall", "Before": 2**63}, "before_invalid"),
        ("read_room", {"RoomName": "hall", "Before": 9, "After": 0}, "only one of"),
        ("read_thread", {"RoomName": "hall", "ID": 9999}, "message_not_found"),
        ("search", {"Query": "on:never"}, "invalid_search"),
        ("search", {"Query": "x" * 5000}, "invalid_search"),
        ("post", {"RoomName": "Hall", "Message": "hello"}, "room_not_found"),
        ("post", {"RoomName": "hall", "Message": "hello", "ReplyTo": 9999}, "message_not_found"),
        ("post", {"RoomName": "hall", "Message": "hello", "User": "zoe"}, "'User' is no argument"),
        ("post", {"RoomName": "hall", "Message": "x" * 40_000}, "message_too_long"),
        ("react", {"RoomName": "hall", "ID": 9999, "Emoji": "👍"}, "message_not_found"),
        ("react", {"RoomName": "hall", "ID": 1, "Emoji": "no such"}, "emoji_invalid"),
    ]:
        assert told in office.refusal(office.yan, tool, **arguments), (tool, arguments)
    assert office.worker.raft.log.last_index == before


def pages(office: Office, tool: str, cursor: str, **arguments: Any) -> list[list[dict[str, Any]]]:
    found = []
    while True:
        result = office.call(office.yan, tool, Limit=1000, **arguments)
        found.append(result.get("Messages", result.get("Rooms")))
        assert len(json.dumps(result, separators=(",", ":"), ensure_ascii=False).encode()) < ROWS_MAX_BYTES + 100
        assert len(found[-1]) <= read_tools.LIMIT_MAX
        if cursor not in result:
            return found
        arguments[cursor] = result[cursor]


def test_search_gives_conversations_by_relevance_and_its_cursor_leads_to_each_once(office: Office) -> None:
    ids = [office.post(office.zoe, "long " * 1000, "big").json()["ID"] for _ in range(20)]
    office.ask("POST", "/rooms/big", office.zoe, {"Message": "a short answer", "ReplyTo": ids[3]})

    found = pages(office, "search", "Cursor", Query="long answer")

    (best, second, *_), _ = found
    assert sorted(row.get("Thread", row["ID"]) for page in found for row in page) == ids
    assert (best["Message"], [each["ID"] for each in best["Context"]]) == ("a short answer", [ids[3]])
    assert ("Lacks" in best, second["Lacks"]) == (False, ["answer"])
    assert office.refusal(office.yan, "search", Query="long", Order="newest", Cursor="1-1").startswith("invalid_query")


@pytest.mark.slow
def test_answers_are_bounded_and_their_cursors_lead_to_every_message_once(office: Office) -> None:
    text = "@yan " + "long " * 1000
    root = office.post(office.zoe, text, "big").json()["ID"]
    body = {"Message": text, "ReplyTo": root}
    ids = [root, *(office.ask("POST", "/rooms/big", office.zoe, body).json()["ID"] for _ in range(35))]
    for tool, cursor, arguments in [
        ("read_room", "Before", {"RoomName": "big"}),
        ("read_room", "After", {"RoomName": "big", "After": 0}),
        ("read_thread", "After", {"RoomName": "big", "ID": ids[9]}),
        ("search", "Before", {"Query": "long", "Order": "newest"}),
        ("inbox", "Before", {}),
    ]:
        found = pages(office, tool, cursor, **arguments)
        assert (len(found), sorted(row["ID"] for page in found for row in page)) == (3, ids), (tool, cursor)
        assert {(len(row["Message"]), row["Shortened"]) for row in found[0]} == {(TEXT_MAX + 1, True)}
    around = office.call(office.yan, "read_room", RoomName="big", Around=ids[18])
    assert around["Before"] == around["Messages"][0]["ID"] < ids[18] < around["After"] == around["Messages"][-1]["ID"]
    assert office.found(office.yan, "read_room", RoomName="big", Around=ids[18], Limit=1) == [text]


def test_the_list_of_rooms_has_pages(office: Office) -> None:
    names = [f"r{number:03}" + "x" * 50 for number in range(120)]
    office.worker.call(lambda: [office.worker.raft.post(name, "hello") for name in names])
    found = pages(office, "list_rooms", "After", Prefix="r")
    assert (len(found), [room["Name"] for page in found for room in page]) == (2, names)


# Rights


def rooms(office: Office, token: str) -> list[str]:
    return [room["Name"] for room in office.call(token, "list_rooms")["Rooms"]]


@pytest.mark.slow
def test_each_token_finds_what_it_finds_through_rest(office: Office) -> None:
    for room in (NAME, "hall"):
        office.post(office.zoe, "plans for @all", room)
    tokens = {
        office.yan: 2,
        office.token(office.yan, ReadOnly=True): 2,
        office.token(office.yan, Rooms=["hall"]): 1,
        office.token(office.bob, Rooms=[NAME]): 0,
        office.bob: 1,
        office.root: 1,
    }
    for token, count in tokens.items():
        assert rooms(office, token) == list(office.mine("Name", token))
        assert len(rooms(office, token)) == count
        for tool, arguments, path in (("search", {"Query": "plans"}, "/search?q=plans"), ("inbox", {}, "/me/inbox")):
            by_rest = [row["Post"]["ID"] for row in office.ask("GET", path, token).json()]
            assert (office.found(token, tool, "ID", **arguments), len(by_rest)) == (by_rest, count)


@pytest.mark.slow
def test_a_private_room_looks_missing_to_others_and_is_forbidden_to_a_token_for_other_rooms(office: Office) -> None:
    limited, before = office.token(office.yan, Rooms=["hall"]), office.worker.raft.log.last_index
    for tool, arguments in {
        "read_room": {},
        "read_thread": {"ID": office.message},
        "read_note": {},
        "edit_note": {"Base": "", "Text": "hello"},
        "post": {"Message": "hello"},
        "react": {"ID": office.message, "Emoji": "👍"},
    }.items():
        for outsider in (office.bob, office.root):
            hidden = office.refusal(outsider, tool, RoomName=NAME, **arguments)
            assert hidden == office.refusal(outsider, tool, RoomName="nowhere", **arguments)
        assert office.refusal(limited, tool, RoomName=NAME, **arguments).startswith("room_forbidden")
    assert "not_found" in office.refusal(office.bob, "read_thread", RoomName="hall", ID=office.message)
    assert office.worker.raft.log.last_index == before
    assert office.found(office.yan, "read_room", RoomName=NAME) == [TEXT]
    office.take_out("yan")
    assert office.refusal(office.yan, "read_room", RoomName=NAME).startswith("room_not_found")


def test_note_is_found_read_and_edited_without_overwriting_anybody(office: Office) -> None:
    office.call(office.zoe, "edit_note", RoomName="hall", Base="", Text="status\nowner")
    (hit,) = office.call(office.yan, "search", Query="status", Notes=True)["Messages"]
    base = office.call(office.yan, "read_note", RoomName=hit["RoomName"])["Text"]
    office.call(office.zoe, "edit_note", RoomName="hall", Base=base, Text="status: down\nowner")
    edited = office.call(office.yan, "edit_note", RoomName="#hall", Base=base, Text="status\nowner: yan")
    assert (hit["IsNote"], edited["Text"], edited["User"]) == (True, "status: down\nowner: yan", "yan")
    assert "Call read_note" in office.refusal(office.yan, "edit_note", RoomName="hall", Base=base, Text="up\nowner")


def test_a_read_only_token_is_offered_no_tool_that_writes_and_cannot_call_one(office: Office) -> None:
    token = office.token(office.yan, ReadOnly=True)
    before = office.worker.raft.log.last_index
    offered = [tool["name"] for tool in office.rpc(token, "tools/list").json()["result"]["tools"]]
    assert offered == [
        "list_rooms",
        "read_room",
        "read_thread",
        "search",
        "inbox",
        "unread_rooms",
        "tasks",
        "read_file",
        "list_missing",
        "read_note",
    ]
    assert office.found(token, "read_room", RoomName=NAME) == [TEXT]
    assert office.refusal(token, "post", RoomName=NAME, Message="hello").startswith("token_read_only")
    assert office.refusal(token, "react", RoomName=NAME, ID=office.message, Emoji="👍").startswith("token_read_only")
    assert office.worker.raft.log.last_index == before


def test_a_rooms_settings_and_the_rate_of_posts_hold(tmp_path: Path) -> None:
    with office_in(tmp_path, replace(FAST, post_rate_per_s=0.01, post_burst_ms=400_000)) as office:
        office.ask("PUT", f"/rooms/{NAME}/settings", office.zoe, {"Announcements": True}).raise_for_status()
        codes = [office.refusal(office.yan, "post", RoomName=NAME, Message="hi").partition(":")[0] for _ in range(5)]
        assert codes == ["announcements_only"] * 4 + ["too_many_posts"]


def test_a_bot_works_in_a_closed_team_until_it_is_disabled(office: Office) -> None:
    bot = make_bot(office.worker.client, token=office.root)
    office.ask("PUT", "/team/profile", office.root, {"Closed": True}).raise_for_status()
    assert office.rpc("", "tools/list").status_code == 401
    office.call(bot.token, "post", RoomName="hall", Message="beep")
    assert office.found(bot.token, "read_room", "User", RoomName="hall") == ["zoe", bot.name]
    assert rooms(office, bot.token) == ["hall"]
    assert office.rpc(bot.app_token, "tools/list").status_code == 401
    office.ask("POST", f"/users/{bot.name}/disable", office.root).raise_for_status()
    assert office.rpc(bot.token, "tools/call", name="list_rooms").status_code == 401


def test_a_token_that_ends_during_a_search_gets_no_results(office: Office, monkeypatch: pytest.MonkeyPatch) -> None:
    ranked_page = read_tools.ranked_page

    async def search_and_expire(services: Any, session: Any, *arguments: Any, **options: Any) -> Any:
        page = await ranked_page(services, session, *arguments, **options)
        session.expires_ms = 0
        return page

    monkeypatch.setattr(read_tools, "ranked_page", search_and_expire)
    assert office.rpc(office.yan, "tools/call", name="search", arguments={"Query": "welcome"}).status_code == 401


def test_assistant_gets_personal_items_with_questions_and_then_the_unread_rooms(office: Office) -> None:
    root = office.call(office.zoe, "post", RoomName="hall", Message="@all Lunch? " + "x" * 400)["ID"]
    office.call(office.zoe, "post", RoomName="hall", Message="You too, @yan?", ReplyTo=root)
    (item,) = office.call(office.yan, "inbox", Unread=True, Personal=True)["Messages"]
    assert (item["Message"], item["Question"]) == ("You too, @yan?", "@all Lunch? " + "x" * 288 + "…")

    first = office.call(office.yan, "unread_rooms", Limit=1)
    ((thread,),) = (room["Threads"] for room in first["Rooms"])
    assert (thread["Question"]["Message"], thread["NewReplies"]) == (item["Question"], 1)
    rest = office.call(office.yan, "unread_rooms", Before=first["Before"])
    assert ([room["Latest"][0]["Message"] for room in rest["Rooms"]], "Before" in rest) == ([TEXT], False)
