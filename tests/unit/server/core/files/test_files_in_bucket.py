"""What people get of a file that only the bucket has, while that fails."""

import io
import json
import zipfile
from hashlib import sha256

import pytest

from raftchat.datadir.file_store import FileStore
from raftchat.ipc.file_requests import Holding
from raftchat.server.core.services.link.raft_link import RaftLink
from tests.support.server.bucket import team

__all__ = ["team"]

DIGEST = sha256(b"abc").hexdigest()


@pytest.fixture
def offloaded(team):
    team.move_in()
    team.commit(team.share(b"abc"))
    FileStore(team.worker.directory).remove(DIGEST)
    return team


def nodes_answer(holding, monkeypatch):
    async def files(*_):
        return holding, b""

    monkeypatch.setattr(RaftLink, "files", files)


@pytest.mark.slow
def test_a_download_of_ones_data_says_to_try_again_while_the_bucket_is_down(offloaded):
    team = offloaded
    with pytest.MonkeyPatch.context() as monkeypatch:
        nodes_answer(Holding.FAILED, monkeypatch)
        id = team.ask("POST", "/me/downloads", team.ada).json()["ID"]
        archive = zipfile.ZipFile(io.BytesIO(team.ask("GET", f"/me/downloads/{id}", team.ada).content))
    assert b"<strong>Files that the server could not read: 1. Try again later." in archive.read("index.html")
    assert len(json.loads(archive.read("json/index.json"))["MissingFiles"]) == 1


def test_a_file_is_posted_again_without_the_bucket_and_can_wait_during_a_move_out(offloaded):
    team = offloaded
    with pytest.MonkeyPatch.context() as monkeypatch:
        nodes_answer(Holding.NOWHERE, monkeypatch)
        assert team.ask("POST", "/rooms/hall", team.ada, {"Files": [DIGEST]}).status_code == 201
        team.change("move-out", Force=True)
        refusal = team.ask("POST", "/rooms/hall", team.ada, {"Files": [DIGEST]}).json()
    assert (refusal["code"], "not back from the bucket" in refusal["detail"]) == ("file_not_stored", True)


@pytest.mark.parametrize(("second", "status"), [(b"abc", 200), (b"abd", 503)])
def test_wrong_bytes_from_the_bucket_are_not_served_and_are_asked_for_once_more(offloaded, second, status):
    asked, pieces = [], [b"abd", second, b"abc"]

    async def files(_, request):
        asked.append(request["Want"])
        return Holding.STORED, pieces.pop(0) if request["Want"] == "piece" else b""

    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setattr(RaftLink, "files", files)
        answer = offloaded.ask("GET", f"/files/{DIGEST}/a.txt", offloaded.ada)
    assert (answer.status_code, answer.content == b"abc") == (status, status == 200)
    assert asked == ["piece", "check", "piece"]
