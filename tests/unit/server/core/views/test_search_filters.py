"""The filters of `GET /search` that depend on who asks, on one worker."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from urllib.parse import quote

import httpx2
import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.externals import AddToRoom
from raftchat.chat.conversation.commands import react
from raftchat.chat.team.commands import set_closed
from raftchat.chat.team.emoji import SetEmoji
from tests.support.rest import problem
from tests.support.server.tasks import ROOM, Helpdesk, running_helpdesk
from tests.support.server.team import ADMIN


@pytest.fixture
def desk(tmp_path: Path) -> Iterator[Helpdesk]:
    with running_helpdesk(tmp_path) as desk:
        yield desk


def search(desk: Helpdesk, token: str, query: str, more: str = "") -> httpx2.Response:
    return desk.ask("GET", f"/search?q={quote(query)}{more}", token)


def found(desk: Helpdesk, token: str, query: str, more: str = "") -> list[int]:
    return [row["Post"]["ID"] for row in search(desk, token, query, more).json()]


def test_tasks_are_found_by_state_and_assignee_and_pages_follow(desk: Helpdesk) -> None:
    bobs, yans, free = (desk.question() for _ in range(3))
    desk.task(desk.bob, bobs, Assignee="bob", State="done")
    desk.task(desk.yan, yans, Assignee="yan")
    expected = {
        "assignee:me": [bobs],
        "assignee:@Yan assignee: bob": [yans, bobs],
        "is:open -assignee:yan print": [free],
        "is:done is:open": [],
    }
    assert {query: found(desk, desk.bob, query) for query in expected} == expected
    first = search(desk, desk.bob, "is:open", "&order=oldest&limit=1")
    second = desk.ask("GET", first.links["next"]["url"], desk.bob)
    assert [[row["Post"]["ID"] for row in page.json()] for page in (first, second)] == [[yans], [free]]


def test_external_person_learns_nothing_of_other_rooms_and_people(desk: Helpdesk) -> None:
    own, hidden, bob = desk.question(), desk.write(desk.zoe, "elsewhere", "hall"), desk.account("bob")
    desk.task(desk.yan, hidden, "hall", Assignee="yan")
    desk.commit(set_closed(ADMIN, closed=True), accounts.set_role(bob, accounts.Role.EXTERNAL, ADMIN))
    desk.commit(AddToRoom(bob, *ADMIN).command(ROOM.encode()))
    assert (found(desk, desk.zoe, "is:open"), found(desk, desk.bob, "is:open")) == ([hidden, own], [own])
    for query in ("assignee:{}", "print -assignee:{}"):
        unseen, missing = (search(desk, desk.bob, query.format(name)) for name in ("yan", "xan"))
        problem(missing, 400, "invalid_search", retryable=False)
        assert unseen.text.replace("yan", "xan") == missing.text


def test_reaction_with_the_teams_own_emoji_is_found_until_its_account_is_deleted(desk: Helpdesk) -> None:
    id, yan = desk.question(), desk.account("yan")
    desk.commit(SetEmoji("shipit", ("ab" * 32, 10)).command(), react(ROOM.encode(), id, yan, ":shipit:"))
    assert found(desk, desk.bob, "has::ShipIt:") == [id]
    desk.commit(accounts.delete(yan, ADMIN))
    assert found(desk, desk.bob, "has::shipit:") == []
