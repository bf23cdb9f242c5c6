"""The leader reads the text of new, older and fetched documents, and administrators see its progress."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from hashlib import sha256
from pathlib import Path
from unittest.mock import AsyncMock

import pytest
from click.testing import CliRunner

from raftchat._log import CorruptLog
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role, set_role
from raftchat.cli.search import search
from raftchat.client import SyncClient
from raftchat.file_text.output import Text
from raftchat.server.core.files import text_reading
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.applying.replica import Replica
from raftchat.server.core.services.faults import Faults
from raftchat.server.jobs import file_texts
from tests.support.rest import bearer
from tests.support.sample_files import docx, pdf
from tests.support.server.files import Archive, running_archive
from tests.support.server.mcp import request
from tests.support.server.people import FAST
from tests.support.server.team import NAME
from tests.support.server.upgrades import before_upgrade
from tests.support.server.worker import running
from tests.support.waiting import wait_for


@pytest.fixture
def archive(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Archive]:
    for name in ("_LOOK_S", "_RETRY_S"):
        monkeypatch.setattr(file_texts, name, 0.02)
    monkeypatch.setattr(file_texts, "_LISTED_MESSAGES", 2)
    with running_archive(tmp_path) as archive:
        archive.commit(set_role(archive.account("zoe"), Role.ADMIN, By(LOCAL_ADMIN, "::1")))
        yield archive


@pytest.fixture
def parsed(monkeypatch: pytest.MonkeyPatch) -> list[bytes]:
    """Replace the child by a reader that takes a file's bytes for its text. Return the list of what it has read."""
    found = []

    async def read(config, source) -> Text:
        found.append(source.read())
        return Text(found[-1].decode().strip())

    monkeypatch.setattr(text_reading, "read_in_child", read)
    return found


def share(archive: Archive, name: str, data: bytes, room: str = "hall") -> int:
    answer = archive.worker.client.post(f"/rooms/{room}", files={"file": (name, data)}, headers=bearer(archive.zoe))
    return answer.raise_for_status().json()["ID"]


def progress(archive: Archive) -> dict[str, int]:
    return archive.ask("GET", "/team/file-texts", archive.zoe).raise_for_status().json()


def wait_until_read(archive: Archive, searchable: int, without_text: int = 0) -> None:
    wanted = {"Searchable": searchable, "Waiting": 0, "WithoutText": without_text, "IsListing": False}
    wait_for(f"the progress is {wanted}", lambda: progress(archive) == wanted)


def found(archive: Archive, words: str, token: str = "") -> list[int]:
    return [row["Post"]["ID"] for row in archive.ask("GET", f"/search?q={words}", token or archive.zoe).json()]


def turn(archive: Archive, *, on: bool) -> None:
    archive.ask("PUT", "/team/settings", archive.zoe, {"SearchInFiles": on}).raise_for_status()


@pytest.mark.slow
def test_document_is_found_and_quoted_for_those_who_may_read_it(archive: Archive) -> None:
    public, private = (
        share(archive, "offer.pdf", offer := pdf("Acme pays")),
        share(archive, "a.docx", docx("Acme"), NAME),
    )
    share(archive, "damaged.xlsx", docx("Acme")[:50])
    share(archive, "picture.png", b"Acme")
    wait_until_read(archive, 2, without_text=1)

    assert (found(archive, "acme"), found(archive, "acme", archive.bob)) == ([private, public], [public])
    (row,) = archive.ask("GET", "/search?q=pays&order=oldest", archive.bob).json()
    digest = sha256(offer).hexdigest()
    assert row["InFiles"] == [{"Hash": digest, "Name": "offer.pdf", "Passage": "Acme pays", "Marks": [[5, 9]]}]


@pytest.mark.parametrize("order", ["newest", "relevance"])
def test_python_client_command_line_and_mcp_get_the_passage(
    archive: Archive, parsed: list[bytes], order: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    share(archive, "offer.txt", b"Acme pays")
    wait_until_read(archive, 1)
    url = f"http://127.0.0.1:{archive.worker.port}"

    with SyncClient(url, token=archive.bob) as chat:
        ((file,),) = (each.in_files for each in chat.search("pays", by_relevance=order == "relevance"))
    assert (file.name, [file.passage[mark] for mark in file.marks]) == ("offer.txt", ["pays"])

    monkeypatch.setenv("RAFTCHAT_TOKEN", archive.bob)
    printed = CliRunner().invoke(search, ["--url", url, "--order", order, "pays"]).output
    assert printed.endswith("[offer.txt]\n    in offer.txt: Acme pays\n")

    call = request("tools/call", name="search", arguments={"Query": "pays", "Order": order})
    (row,) = archive.ask("POST", "/mcp", archive.bob, call).json()["result"]["structuredContent"]["Messages"]
    assert row["InFiles"] == [{"Name": "offer.txt", "Passage": "Acme pays"}]


@pytest.mark.parametrize("order", ["newest", "relevance"])
def test_typo_is_corrected_by_a_word_inside_a_file(archive: Archive, parsed: list[bytes], order: str) -> None:
    share(archive, "stock.csv", b"one Zeppelin")
    wait_until_read(archive, 1)
    (row,) = archive.ask("GET", f"/search?q=zepelin&match=fuzzy&order={order}", archive.bob).json()
    assert row["Corrections"] == {"zepelin": "Zeppelin"}


def test_log_names_the_message_of_a_file_that_was_not_read_whole(archive: Archive, monkeypatch, caplog) -> None:
    texts = {b"whole": Text("whole"), b"cut": Text("cut", is_cut=True), b"scan": Text()}
    monkeypatch.setattr(text_reading, "read_in_child", AsyncMock(side_effect=lambda _, source: texts[source.read()]))
    caplog.set_level("INFO", file_texts.__name__)
    _, cut, scan = (share(archive, "plan.txt", data) for data in texts)
    wait_until_read(archive, 2, without_text=1)
    said = {each.id: each.message for each in caplog.records if each.name == file_texts.__name__}
    assert said == {cut: "Search knows a part of a file's text", scan: "Search knows none of a file's text"}


def test_only_administrators_see_the_progress(archive: Archive) -> None:
    assert archive.ask("GET", "/team/file-texts", archive.bob).status_code == 403


def test_progress_says_that_reading_waits_for_the_upgrade(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, leader_wait_max_ms=50), level=6) as worker:
        assert worker.client.get("/team/file-texts").json().get("code") == "upgrade_pending"


def test_same_bytes_are_parsed_once_and_their_text_outlasts_its_first_message(
    archive: Archive, parsed: list[bytes]
) -> None:
    ids = [share(archive, "plan.txt", b"acme", room) for room in ("hall", NAME)]
    wait_until_read(archive, 2)
    archive.ask("DELETE", f"/rooms/hall/messages/{ids[0]}", archive.zoe).raise_for_status()
    assert (parsed, found(archive, "acme")) == ([b"acme"], ids[1:])


def test_lost_file_is_read_when_it_is_uploaded_again(
    archive: Archive, parsed: list[bytes], monkeypatch: pytest.MonkeyPatch
) -> None:
    with monkeypatch.context() as patch:
        patch.setattr(file_texts, "text_of", AsyncMock(side_effect=Problem("file_gone")))
        share(archive, "plan.txt", b"acme")
        wait_until_read(archive, 0, without_text=1)
    id = share(archive, "plan.txt", b"acme")
    wait_until_read(archive, 1, without_text=1)
    assert found(archive, "acme") == [id]


def test_damaged_message_does_not_keep_older_files_from_being_read(
    archive: Archive, parsed: list[bytes], monkeypatch: pytest.MonkeyPatch
) -> None:
    turn(archive, on=False)
    older, damaged = share(archive, "older.txt", b"acme older"), share(archive, "newer.txt", b"acme newer")
    intact = Replica.stored_fields

    def stored_fields(replica: Replica, key: bytes, id: int) -> object:
        if id == damaged:
            raise CorruptLog("segment", 0, "the checksum is wrong")
        return intact(replica, key, id)

    with monkeypatch.context() as patch:
        patch.setattr(Replica, "stored_fields", stored_fields)
        turn(archive, on=True)
        wait_for("the older file is read", lambda: found(archive, "acme") == [older])
    wait_until_read(archive, 2)


def test_reader_that_keeps_failing_to_start_is_reported_to_the_health_check(
    archive: Archive, monkeypatch: pytest.MonkeyPatch
) -> None:
    noted = []
    monkeypatch.setattr(Faults, "note", lambda _, doing, error, **__: noted.append(f"{doing}: {error}"))
    monkeypatch.setattr(text_reading, "read_in_child", AsyncMock(side_effect=text_reading.ReaderNotStarted("why")))
    share(archive, "plan.txt", b"acme")
    wait_for("the failure is noted", lambda: "reading the text of files: why" in noted)
    assert progress(archive)["Waiting"] == 1


def test_files_from_before_the_upgrade_are_read(archive: Archive, parsed: list[bytes]) -> None:
    with before_upgrade(archive.worker, 6):
        ids = [share(archive, f"{number}.txt", b"acme %d" % number) for number in range(5)]
        share(archive, "picture.png", b"acme")
        assert (progress(archive)["Waiting"], parsed) == (0, [])
    wait_until_read(archive, 5)
    assert found(archive, "acme") == ids[::-1]


def test_setting_forgets_all_texts_when_off_and_reads_all_files_when_on(archive: Archive, parsed: list[bytes]) -> None:
    first = share(archive, "first.txt", b"acme first")
    wait_until_read(archive, 1)
    turn(archive, on=False)
    second = share(archive, "second.txt", b"acme second")
    wait_until_read(archive, 0)
    assert (found(archive, "acme"), parsed) == ([], [b"acme first"])
    turn(archive, on=True)
    wait_until_read(archive, 2)
    assert found(archive, "acme") == [second, first]


@pytest.mark.parametrize("own_copy", [None, b"rust away"])
def test_file_that_no_peer_sends_waits_without_holding_up_others(
    archive: Archive, parsed: list[bytes], own_copy: bytes | None
) -> None:
    turn(archive, on=False)
    here, away = share(archive, "here.txt", b"acme here"), share(archive, "away.txt", data := b"acme away")
    path = Path(archive.store.path(digest := sha256(data).hexdigest()))
    path.unlink()
    if own_copy:
        path.write_bytes(own_copy)
    turn(archive, on=True)
    wait_for("the other file is read", lambda: found(archive, "acme") == [here])
    assert progress(archive)["Waiting"] == 1
    archive.at_peer[digest] = data
    wait_until_read(archive, 2)
    assert found(archive, "acme") == [away, here]


@pytest.mark.parametrize(("kills", "word"), [(3, "whole"), (99, "part")])
def test_file_whose_reader_is_killed_is_tried_a_few_times(
    archive: Archive, monkeypatch: pytest.MonkeyPatch, kills: int, word: str
) -> None:
    calls = []

    async def read(config, source) -> Text:
        calls.append(source)
        if len(calls) <= kills:
            raise text_reading.Interrupted(Text("part"))
        return Text("whole")

    monkeypatch.setattr(text_reading, "read_in_child", read)
    id = share(archive, "plan.pdf", b"%PDF-")
    wait_until_read(archive, 1)
    assert (found(archive, word), len(calls)) == ([id], 4)


def test_text_that_json_makes_too_long_for_a_record_is_shortened(archive: Archive, parsed: list[bytes]) -> None:
    id = share(archive, "quotes.csv", b"acme " + b'"' * 200_000)
    wait_until_read(archive, 1)
    assert found(archive, "acme") == [id]
