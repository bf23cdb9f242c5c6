"""`/search`, `/me/mentions` and a room's message at a time on one worker; the client and the command that use them."""

from __future__ import annotations

import asyncio
import itertools
import json
from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import pytest
from click.testing import CliRunner

from raftchat.chat.commands import RoomTrim, delete_message, trim_json, trim_rooms
from raftchat.cli import main
from raftchat.client import Client, SyncClient
from raftchat.server.core.views import search as view
from tests.support.server.fake_raft import TIME_MS, record
from tests.support.server.people import FAST, member
from tests.support.server.team import NAME, TEXT, Team
from tests.support.server.worker import Worker, running


@pytest.fixture
def team(tmp_path: Path) -> Iterator[Team]:
    with running(tmp_path, config=FAST) as worker:
        team = Team(worker)
        yield team


def pages(team: Team, token: str = "", path: str = "/search", **query: Any) -> list[list[int]]:
    found, url = [], f"{path}?{urlencode(query)}"
    while url:
        answer = team.ask("GET", url, token).raise_for_status()
        found.append([row["Post"]["ID"] for row in answer.json()])
        url = answer.links.get("next", {}).get("url", "")
    return found


def test_a_private_room_shows_in_nobody_elses_results_or_pages(team: Team) -> None:
    public = team.say("hall", TEXT)
    private = team.post(team.zoe).json()["ID"]
    assert pages(team, team.yan, q=TEXT, limit=2) == [[private, public], [team.message]]
    team.take_out("yan").raise_for_status()
    limited = team.ask("POST", "/me/tokens", team.zoe, {"Label": "bot", "Rooms": ["hall"]}).json()["Token"]
    for token in ("", team.bob, team.yan, limited):
        assert pages(team, token, q=TEXT, limit=1) == [[public]]
        assert pages(team, token, q=f"in:{NAME}") == [[]]
    assert team.ask("GET", f"/rooms/{NAME}/at?time=2000-01-01T00:00:00Z", team.bob).json() == {"ID": None}


def test_a_result_is_the_message_as_it_is_now(team: Team) -> None:
    old, deleted, edited = (team.post(team.zoe, "typo", "hall").json()["ID"] for _ in range(3))
    team.ask("DELETE", f"/rooms/hall/messages/{deleted}", team.zoe).raise_for_status()
    team.ask("PATCH", f"/rooms/hall/messages/{edited}", team.zoe, {"Message": "🎉 Fixed"}).raise_for_status()
    assert pages(team, q="typo") == [[old]]
    size = len(record("hall", "typo", "zoe"))
    team.commit(trim_rooms([trim_json(RoomTrim(b"hall", team.state.rooms[b"hall"].floor, deleted, 1, size, deleted))]))
    assert pages(team, q="typo") == [[]]
    (post,) = team.ask("GET", "/rooms/hall").json()
    assert team.ask("GET", "/search?q=fix*").json() == [{"RoomName": "hall", "Post": post, "Marks": [[2, 7]]}]


def test_a_search_that_meets_a_damaged_record_answers_like_a_page(team: Team, tmp_path: Path) -> None:
    team.say("hall", "needle spoiled")
    team.say("hall", "needle")
    (path,) = tmp_path.rglob("*.log")
    with path.open("r+b") as file:
        file.seek(file.read().index(b"spoiled"))
        file.write(b"S")
    for url in ("/rooms/hall", "/search?q=needle", "/search?q=spoiled", "/me/mentions"):
        answer = team.ask("GET", url, team.zoe)
        assert (answer.status_code, answer.json()["code"]) == (503, "unreadable"), url


def test_a_row_that_is_deleted_while_the_page_is_made_is_left_out(team: Team, monkeypatch: pytest.MonkeyPatch) -> None:
    older, newer = team.say("hall", "needle"), team.say("hall", "needle")
    render, replica = view._Page._row, team.worker.server._replica

    def render_and_delete(page: Any, found: Any) -> bytes:
        if found.id == older:
            team.entries(delete_message(b"hall", newer, 0))
            replica.commit(team.worker.raft.committed)
            replica.advance()
        return render(page, found)

    monkeypatch.setattr(view._Page, "_row", render_and_delete)
    assert pages(team, q="needle") == [[older]]


def test_mentions(team: Team) -> None:
    named, everybody, *_ = (
        team.post(token, text, room).json()["ID"]
        for token, text, room in (
            (team.zoe, "hi @Bob", "hall"),
            (team.zoe, "@all lunch", "hall"),
            (team.bob, "@all mine", "hall"),
            (team.zoe, "bob `@bob` @yan", "hall"),
            (team.zoe, "@bob @all", NAME),
        )
    )
    assert pages(team, team.bob, "/me/mentions", limit=1) == [[everybody], [named]]
    assert pages(team, team.bob, q="mentions:me hi") == [[named]]
    team.ask("PATCH", f"/rooms/hall/messages/{named}", team.zoe, {"Message": "hi"}).raise_for_status()
    assert pages(team, team.bob, "/me/mentions") == [[everybody]]
    assert team.ask("GET", "/me/mentions").status_code == 401


def test_dates_are_days_in_the_accounts_time_zone_unless_the_request_names_one(team: Team) -> None:
    id = team.say("hall", "2023-11-14, 22:13 UTC")
    team.ask("PUT", "/me/settings", team.bob, {"TimeZone": "Asia/Tokyo"}).raise_for_status()
    for query in ("on:2023-11-15", "after:2023-11-14"):
        assert pages(team, team.bob, q=query) == [[id]]
        assert pages(team, team.bob, q=query, utc_offset=0) == pages(team, q=query) == [[]]
    with SyncClient(f"http://127.0.0.1:{team.worker.port}", token=team.bob) as chat:
        assert [found.message.id for found in chat.search("on:2023-11-15")] == [id]


def test_dates(team: Team) -> None:
    first = team.say("hall", "2023-11-14, 22:13 UTC")
    team.worker.raft.time_ms = TIME_MS + 86_400_000
    second, deleted = (team.post(team.zoe, "next day", "hall").json()["ID"] for _ in range(2))
    team.commit(delete_message(b"hall", deleted, 0))
    assert pages(team, q="on:2023-11-15", utc_offset=-300) == [[second]]
    assert pages(team, q="on:2023-11-15", utc_offset=120) == [[first]]
    assert pages(team, q="on:2023-11-15", time_zone="America/New_York", utc_offset=120) == [[second]]
    assert pages(team, q="on:2023-11-15", time_zone="Mars/Olympus", utc_offset=120) == [[first]]
    assert pages(team, q="on:2023-11-16", utc_offset=1440) == [[second]]
    assert "time_zone=Asia%2FTokyo" in team.ask("GET", "/search?q=in:hall&time_zone=Asia/Tokyo&limit=1").headers["link"]
    for zone in ("Mars/Olympus", "Europe", "../UTC", "zone.tab", "%00", "a" * 300, "a/" * 400 + "a"):
        assert team.ask("GET", f"/search?q=a&time_zone={zone}").json()["code"] == "invalid_search"
    times = {"2023-11-15T00:00:00+02:00": first, "2023-11-15T00:00:00Z": second, "9999-12-31T00:00:00Z": second}
    assert {time: team.ask("GET", f"/rooms/hall/at?time={time}").json()["ID"] for time in times} == times
    for wrong in ("/rooms/hall/at", "/rooms/hall/at?time=2023-11-15", "/search?q=a&utc_offset=1441"):
        assert team.ask("GET", wrong).json()["code"] == "invalid_query"


def test_without_a_query_the_path_leads_to_a_room_of_its_name(worker: Worker) -> None:
    assert worker.client.get("/search").json()["code"] == "invalid_search"
    worker.post("search", "hello")
    assert worker.client.get("/search?limit=1").headers["location"] == "rooms/search?limit=1"
    assert worker.client.get("/search?q=").json()["code"] == "invalid_search"


def test_a_search_that_runs_out_of_time_links_to_the_rest(tmp_path: Path) -> None:
    ticks = itertools.count(step=0.001)
    with running(tmp_path, config=replace(FAST, search_time_max_ms=1), clock_s=ticks.__next__) as worker:
        team = Team(worker)
        ids = [team.say("hall", "needle" + " hay" * 5000) for _ in range(9)]
        found = pages(team, q="needle")
        assert len(found) > 2
        assert list(itertools.chain(*found)) == ids[::-1]


def test_marking_similar_words_ends_at_the_time_limit_and_links_to_the_rest(tmp_path: Path) -> None:
    ticks = itertools.count(step=0.002)
    with running(tmp_path, config=replace(FAST, search_time_max_ms=1), clock_s=ticks.__next__) as worker:
        team = Team(worker)
        each_alone = [[team.say("hall", "needles")] for _ in range(3)]
        for order, expected in (("oldest", each_alone), ("newest", each_alone[::-1])):
            assert list(filter(None, pages(team, q="needle", match="similar", order=order))) == expected


@pytest.mark.slow
def test_client_and_command_follow_pages(team: Team) -> None:
    last = team.say("hall", *[f"Café & {number}\x1b" for number in range(130)])
    mention = team.post(team.zoe, "@bob", "hall").json()["ID"]
    url = f"http://127.0.0.1:{team.worker.port}"

    async def ask() -> None:
        async with Client([url], token=team.bob) as chat:
            found = [one async for one in chat.search("cafe & in:#hall", before=last)]
            assert [one.message.id for one in found] == list(range(last - 1, last - 130, -1))
            assert (found[0].room, found[0].message.text[found[0].marks[0]]) == ("hall", "Café")
            assert [one.message.id async for one in chat.mentions()] == [mention]
            assert await chat.message_at("hall", datetime(2000, 1, 1, tzinfo=UTC)) == last - 129

    def command(*words: str) -> Any:
        return CliRunner().invoke(main, ["search", "--url", url, *words])

    asyncio.run(ask())
    assert len(json.loads(command("cafe", "--limit", "120", "--json").stdout)) == 120
    assert command("cafe", "-129", "-has:file", "--limit", "1").stdout.endswith("#hall  guest: Café & 128\\u001b\n")
    assert command("absent").stderr == "No message matches.\n"
    assert command("--order", "relevance", "absent", "too").stderr == "No message matches.\n"
    assert "--order relevance" in command("cafe", "absent").stderr
    assert (command("has:hat").exit_code, command("cafe", "--jsno").exit_code) == (1, 2)


def test_the_command_shows_a_long_text_around_its_first_mark(team: Team) -> None:
    team.say("hall", "hay " * 500 + "needle " + "hay " * 500 + "needle")
    line = CliRunner().invoke(main, ["search", "--url", f"http://127.0.0.1:{team.worker.port}", "needle"]).stdout
    assert line.partition("guest: ")[2] == "…" + "hay " * 10 + "needle " + ("hay " * 40)[:153] + "…\n"


def test_in_with_a_name_means_the_direct_room_with_that_person(team: Team) -> None:
    room = team.ask("POST", "/direct", team.zoe, {"Users": ["yan"]}).json()["Name"]
    direct, public = (team.post(team.zoe, "mango", name).json()["ID"] for name in (room, "hall"))
    assert pages(team, team.zoe, q="mango in:@Yan") == pages(team, team.yan, q="in:@zoe") == [[direct]]
    assert pages(team, team.zoe, q="mango -in:@yan") == [[public]]
    for token, name in ((team.bob, "zoe"), ("", "zoe"), (team.zoe, "bob"), (team.zoe, "zoe"), (team.zoe, "nobody")):
        assert pages(team, token, q=f"in:@{name}") == [[]]


def test_a_mention_by_somebody_whose_name_differs_in_an_accent(team: Team) -> None:
    other, own = (team.post(token, "@zoe", "hall").json()["ID"] for token in (member(team.worker, "zoé"), team.zoe))
    team.ask("PATCH", f"/rooms/hall/messages/{own}", team.zoe, {"Message": "@all"}).raise_for_status()
    assert pages(team, team.zoe, "/me/mentions") == pages(team, team.zoe, q="mentions:me") == [[other]]
