"""`Link` headers and contents of pages that end before their limit or next to deleted messages.

A page holds what was requested, and its links lead only to messages that exist.
"""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from raftchat import _log
from raftchat.chat.commands import delete_message
from raftchat.config import Config
from tests.support.rest import links, texts
from tests.support.server.fake_raft import FakeRaft, record
from tests.support.server.worker import Worker, running


def of_room(room: str, count: int, size: int = 0) -> list[bytes]:
    """Messages 0, 1, … of at least `size` digits."""
    return [record(room, f"{number:0{size}}") for number in range(count)]


@pytest.fixture(scope="module")
def large(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Worker]:
    """500 messages, IDs from 2 on, of which a page takes some 250 only."""

    def before(raft: FakeRaft) -> None:
        raft.append(b"".join(of_room("large", 500, 1000)))

    config = Config(page_size_max_bytes=250_000)
    with running(tmp_path_factory.mktemp("large"), config=config, prepare=before) as worker:
        yield worker


@pytest.mark.parametrize("cursor", [2, 60, 251, 440, 501, 600])
def test_a_page_around_a_message_holds_it_however_large_the_others_are(large: Worker, cursor: int) -> None:
    response = large.client.get("/rooms/large", params={"around": cursor, "limit": 1000})
    found, beside = texts(response), links(response)
    assert min(cursor - 2, 499) in found
    assert found == list(range(found[0], found[-1] + 1))
    assert len(found) < 400
    assert ("prev" in beside, "next" in beside) == (found[0] > 0, found[-1] < 499)
    if "prev" in beside:
        assert texts(large.client.get(beside["prev"]))[-1] == found[0] - 1
    if "next" in beside:
        assert texts(large.client.get(beside["next"]))[0] == found[-1] + 1


@pytest.fixture(scope="module")
def ends_deleted(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Worker]:
    """150 messages, of which the first and the last are deleted."""

    def before(raft: FakeRaft) -> None:
        raft.append(b"".join(of_room("r", 150)))
        raft.append(b"".join(_log.pack(*delete_message(b"r", number, 0)) for number in (2, 151)))

    with running(tmp_path_factory.mktemp("deleted"), prepare=before) as worker:
        yield worker


@pytest.mark.parametrize("limit", [1000, 148, 100])
@pytest.mark.parametrize("query", ["", "around=80", "after=0", "before=999"])
def test_no_link_leads_to_where_everything_was_deleted(ends_deleted: Worker, query: str, limit: int) -> None:
    response = ends_deleted.client.get(f"/rooms/r?{query}&limit={limit}")
    assert texts(response)
    for url in links(response).values():
        assert texts(ends_deleted.client.get(url))
    assert limit == 100 or not links(response)


def test_the_link_of_the_last_number_there_is_can_be_followed(shared: Worker) -> None:
    posted = shared.post("r", "7").json()["ID"]
    response = shared.client.get(f"/rooms/r?after={2**63 - 1}")
    assert response.json() == []
    assert [message["ID"] for message in shared.client.get(links(response)["prev"]).json()] == [posted]
