"""Merging a room into another: what comes along, who may, and what must be confirmed."""

from __future__ import annotations

from typing import Any

import httpx2
import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.externals import AddToRoom
from raftchat.chat.accounts.purges import begin_purge
from raftchat.chat.rooms import access_commands
from raftchat.chat.rooms.lines import LineKind
from raftchat.chat.rooms.merging import FinishMerge
from raftchat.chat.rooms.visibility import is_in_room
from raftchat.chat.team.commands import set_closed
from tests.support.server.club import Club
from tests.support.server.people import FAST
from tests.support.server.team import ADMIN, NAME, TEXT
from tests.support.server.waits import Wait, during
from tests.support.server.worker import running
from tests.support.waiting import wait_for
from tests.unit.server.social_team import People
from tests.unit.server.social_team import team as team


@pytest.fixture
def office(team: People) -> People:
    """bob is an administrator. He and yan are in the public room `annex`, and only he and zoe in `hall`."""
    team.commit(accounts.set_role(team.account("bob"), accounts.Role.ADMIN, ADMIN))
    team.set("hall", Joined=False)
    team.ask("PUT", "/me/rooms/hall", team.zoe, {"Joined": True})
    team.create("annex", team.bob)
    team.post(team.yan, "old news", "annex").raise_for_status()
    return team


def merge(team: People, token: str, room: str, into: str, query: str = "", **more: Any) -> httpx2.Response:
    return team.ask("POST", f"/rooms/{room}/merge{query}", token, {"Into": into, **more})


def new_hook(team: People, token: str, room: str) -> str:
    return httpx2.URL(team.ask("POST", f"/rooms/{room}/hooks", token, {}).json()["URL"]).path


def lines(team: People, room: str) -> list[tuple[LineKind, int, list[int]]]:
    def read() -> list[tuple[LineKind, int, list[int]]]:
        stored = team.state.lines.within(key := room.encode(), range(2**62))
        return [(line.kind, line.by, team.state.lines.people(key, line)) for line in stored]

    return team.worker.call(read)


def test_merge_brings_people_marks_and_hooks_and_archives_the_room_with_one_line(office):
    office.set("annex", Starred=True, Notify="all", Section="Work").raise_for_status()
    office.ask("PUT", "/team/default-rooms", office.bob, {"Rooms": ["annex"]}).raise_for_status()
    hook = new_hook(office, office.yan, "annex")
    token = office.ask("POST", "/me/tokens", office.yan, {"Rooms": ["annex"]}).json()["Token"]
    plan = merge(office, office.bob, "annex", "hall", "?dry_run=true").json()
    assert (plan["People"], plan["NewReaders"], plan["Hooks"], plan["TokensLeft"]) == (1, 0, 1, 1)
    assert not office.mine("Joined")["hall"]

    assert merge(office, office.bob, "annex", "hall").json() == plan
    assert merge(office, office.bob, "annex", "hall").json()["People"] == 0
    hall = office.ask("GET", "/me/rooms?prefix=hall", office.yan).json()[0]
    assert [hall[name] for name in ("Joined", "Starred", "Notify", "Section", "Unread")] == [
        True,
        True,
        "all",
        "Work",
        0,
    ]
    assert office.ask("POST", hook, body={"text": "built"}).is_success
    assert (office.texts(room="hall"), office.texts(room="annex")) == (["hello", "built"], ["old news"])
    assert office.state.default_rooms.names == ["hall"]
    assert lines(office, "annex") == [(LineKind.MERGED, office.account("bob"), [])]
    assert "merged into 'hall'" in office.post(office.yan, "late", "annex").json()["detail"]
    assert "merged into another room" in office.post(token, "late", "annex").json()["detail"]
    assert office.post(token, "late", "hall").json()["code"] == "room_forbidden"


def test_merge_into_a_private_room_needs_consent_and_records_who_enters(office):
    office.take_out("yan").raise_for_status()
    before = lines(office, NAME)
    refused = merge(office, office.bob, "annex", NAME)
    assert (refused.status_code, refused.json()["code"]) == (409, "merge_shows_more")
    assert office.texts(office.bob) == []

    assert merge(office, office.bob, "annex", NAME, ShowToMore=True).json()["NewReaders"] == 2
    bob, yan = office.account("bob"), office.account("yan")
    assert lines(office, NAME) == [*before, (LineKind.ENTERED, bob, []), (LineKind.ADDED, bob, [yan])]
    assert office.texts(office.yan) == [TEXT]


def test_merge_asks_before_a_private_rooms_hook_posts_to_more_people(office):
    office.put(office.zoe, "wider").raise_for_status()
    for name in ("yan", "bob"):
        office.let_in(name, room="wider")
    hook = new_hook(office, office.zoe, NAME)
    assert merge(office, office.zoe, NAME, "wider").json()["code"] == "merge_shows_more"
    assert merge(office, office.zoe, NAME, "wider", ShowToMore=True).is_success
    assert office.ask("POST", hook, body={"text": "built", "channel": f"#{NAME}"}).is_success
    assert (office.texts(office.bob, "wider"), office.texts(office.bob, NAME)) == (["built"], [])


def test_merge_needs_a_manager_of_both_rooms_who_can_read_the_source(office):
    direct = office.direct(office.bob, "zoe").json()["Name"]
    office.put(office.yan, "den")
    office.ask("PUT", "/rooms/annex/settings", office.bob, {"Archived": True})
    tries = {
        (office.yan, NAME, "den"): "owner_only",
        (office.yan, "den", NAME): "owner_only",
        (office.zoe, NAME, "den"): "room_not_found",
        (office.zoe, NAME, "nowhere"): "room_not_found",
        (office.bob, NAME, "hall"): "merge_from_outside",
        (office.bob, "hall", "hall"): "merge_into_itself",
        (office.bob, "hall", direct): "room_direct",
        (office.bob, "hall", "annex"): "room_archived",
    }
    assert {each: merge(office, *each, ShowToMore=True).json()["code"] for each in tries} == tries


def test_log_refuses_a_merge_whose_owner_has_lost_the_other_room(office):
    office.put(office.zoe, "den")
    office.let_in("bob", "owner", room="den")
    with during(office.worker, Wait.COMMIT, access_commands.remove_member(b"den", office.account("zoe"), ADMIN)):
        assert merge(office, office.zoe, NAME, "den", ShowToMore=True).json()["code"] == "room_not_found"
    assert not office.state.room_settings.is_archived(NAME.encode())


def test_external_person_counts_as_a_new_reader_of_a_public_room(office):
    yan = office.account("yan")
    office.commit(set_closed(ADMIN, closed=True), accounts.set_role(yan, accounts.Role.EXTERNAL, ADMIN))
    office.commit(AddToRoom(yan, *ADMIN).command(b"annex"))
    assert merge(office, office.bob, "annex", "hall").json()["code"] == "merge_shows_more"
    assert merge(office, office.bob, "annex", "hall", ShowToMore=True).is_success
    assert office.texts(office.yan, "hall") == ["hello"]


def test_merge_leaves_a_hook_behind_if_its_creator_cannot_read_the_target(office):
    office.put(office.zoe, "den")
    new_hook(office, office.yan, "annex")
    office.commit(FinishMerge(into="den", by=office.account("bob"), address="").command(b"annex"))
    assert [hook.room for hook in office.state.hooks.by_id.values()] == ["annex"]


def test_purge_covers_what_a_hook_posted_before_its_room_was_merged(office):
    office.ask("POST", new_hook(office, office.yan, "annex"), body={"text": "built"}).raise_for_status()
    merge(office, office.bob, "annex", "hall").raise_for_status()
    office.commit(begin_purge(office.account("yan"), ADMIN))
    wait_for("the purge has ended", lambda: not office.state.purges)
    assert office.texts(room="annex") == []


def test_merge_counts_the_hooks_that_may_not_post_in_an_announcement_room(office):
    hooks = [new_hook(office, token, "annex") for token in (office.yan, office.bob)]
    office.ask("PUT", "/rooms/hall/settings", office.bob, {"Announcements": True}).raise_for_status()
    assert merge(office, office.bob, "annex", "hall").json()["HooksRefused"] == 1
    assert [office.ask("POST", hook, body={"text": "built"}).is_success for hook in hooks] == [False, True]


@pytest.mark.parametrize(
    ("inviter", "source", "target", "leads_to"),
    [
        ("cat", "public", "public", "new"),
        ("ada", "private", "private", "new"),
        ("bob", "private", "private", "new"),
        ("cat", "private", "private", "old"),  # She does not own the new room.
        ("ada", "public", "private", "old"),  # Such a link may have been given to anybody.
    ],
)
def test_invite_leads_to_the_remaining_room_as_far_as_its_creator_may_grant_that(
    tmp_path, inviter, source, target, leads_to
):
    with running(tmp_path, config=FAST) as worker:
        club = Club(worker)
        club.switch(Invites=True)
        (club.put(club.bob, "old") if source == "private" else club.create("old", club.bob)).raise_for_status()
        club.let_in("cat", "owner", club.bob, "old").raise_for_status()
        code = club.code(getattr(club, inviter), Rooms=["old"])
        worker.raft.time_ms += 1000
        (club.put(club.bob, "new") if target == "private" else club.create("new", club.bob)).raise_for_status()
        club.ask("POST", "/rooms/old/merge", club.bob, {"Into": "new", "ShowToMore": True}).raise_for_status()
        assert club.ask("POST", "/team/check", body={"Invite": code}).json()["Rooms"] == [leads_to]
        club.join("dan", code)
        joined = worker.call(lambda: is_in_room(club.state, club.account("dan"), b"new"))
        assert joined == (leads_to == "new")
