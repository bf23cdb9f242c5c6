"""Who may download a room or a thread, and within which limits. `tests/unit/transcript/` tests the content."""

from __future__ import annotations

import io
import zipfile

import httpx2
import pytest

from raftchat.client import SyncClient
from raftchat.server.drivers.routes import transcripts
from raftchat.transcript.messages import Messages
from tests.support.rest import bearer
from tests.support.server.files import running_archive
from tests.support.server.team import NAME, TEXT
from tests.support.storage.talk import texts_in

PATH = f"/rooms/{NAME}/transcript"


@pytest.fixture
def team(tmp_path):
    with running_archive(tmp_path) as team:
        yield team


def index_of(content):
    return zipfile.ZipFile(io.BytesIO(content)).read("index.html").decode()


def test_only_a_reader_of_the_room_gets_its_transcript(team):
    def token(*rooms):
        return team.ask("POST", "/me/tokens", team.yan, {"Rooms": rooms, "ReadOnly": True}).json()["Token"]

    for reader in (team.yan, token(NAME)):
        assert texts_in(index_of(team.ask("GET", PATH, reader).content)) == [TEXT]
    refused = [team.ask("GET", PATH, each).json()["code"] for each in ("", team.bob, token("other"))]
    assert refused == ["login_required", "room_not_found", "room_forbidden"]


@pytest.mark.slow
def test_transcript_of_a_thread_has_only_that_thread_in_the_chosen_language_and_zone(team):
    team.post(team.yan, "aside")
    reply = team.ask("POST", f"/rooms/{NAME}", team.yan, {"Message": "reply", "ReplyTo": team.message}).json()["ID"]
    with SyncClient(f"http://127.0.0.1:{team.worker.port}", token=team.yan) as yan:
        yan.download_transcript(NAME, file := io.BytesIO(), thread=reply, time_zone="Asia/Tokyo", language="ar")
    page = index_of(file.getvalue())
    assert (texts_in(page), 'lang="ar" dir="rtl"' in page, "Asia/Tokyo" in page) == ([TEXT, "reply"], True, True)


def test_transcript_is_refused_with_its_cause_before_it_begins(team, monkeypatch):
    team.post(team.yan)
    monkeypatch.setattr(transcripts, "MESSAGES_MAX", 1)
    for query, code in (
        ("", "transcript_too_large"),
        ("to=1999", "transcript_empty"),
        ("from=1/2/2030", "invalid_query"),
        ("time_zone=Mars", "invalid_query"),
        ("thread=1", "message_not_found"),
    ):
        assert team.ask("GET", f"{PATH}?{query}", team.yan).json()["code"] == code


@pytest.mark.slow
def test_files_beyond_the_limit_are_named_on_the_first_page(team, monkeypatch):
    monkeypatch.setattr(transcripts, "FILES_MAX_BYTES", 5)
    for name, content in (("big.txt", b"too large"), ("small.txt", b"fits")):
        sent = team.worker.client.post(f"/rooms/{NAME}", files={"file": (name, content)}, headers=bearer(team.yan))
        assert sent.status_code == 201, sent.text
    content = team.ask("GET", PATH, team.yan).content
    assert zipfile.ZipFile(io.BytesIO(content)).namelist() == ["files/1-small.txt", "index.html"]
    assert "Files that did not fit into the download: 1." in index_of(content)


@pytest.mark.slow
def test_transcript_breaks_off_when_its_reader_loses_the_room(team, monkeypatch):
    render = Messages.html

    async def remove_reader(*arguments):
        monkeypatch.setattr(team.worker.server._services.visibility, "role", lambda session, key: None)
        return await render(*arguments)

    monkeypatch.setattr(Messages, "html", remove_reader)
    with pytest.raises(httpx2.TransportError):
        team.ask("GET", PATH, team.yan)


@pytest.mark.slow
def test_line_of_a_move_names_its_target_only_to_those_who_may_read_that(team):
    assert team.put(team.zoe, "board").status_code == 201
    assert team.ask("POST", f"/rooms/{NAME}/messages/{team.message}/move", team.zoe, {"Room": "board"}).is_success
    of_zoe, of_yan = (index_of(team.ask("GET", PATH, token).content) for token in (team.zoe, team.yan))
    assert ("#board" in of_zoe, "board" in of_yan, TEXT in of_yan) == (True, False, False)
    assert "moved 1 message to another room" in of_yan
    assert texts_in(index_of(team.ask("GET", "/rooms/board/transcript", team.zoe).content)) == [TEXT]
