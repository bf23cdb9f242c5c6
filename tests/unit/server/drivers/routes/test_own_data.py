"""Who may download an account's data, how often, and what a failure looks like. `personal_data/` tests the content."""

from __future__ import annotations

import io
import zipfile

import httpx2
import pytest

from raftchat.client import SyncClient, Unreachable
from raftchat.personal_data import account
from raftchat.server.drivers.routes import own_data
from tests.support.server.clock import time_passes
from tests.support.server.people import FAST
from tests.support.server.team import TEXT, Team
from tests.support.server.worker import running


class Desk(Team):
    def path(self, token):
        return f"/me/downloads/{self.ask('POST', '/me/downloads', token).json()['ID']}"

    def code(self, method, path, token):
        return self.ask(method, path, token).json()["code"]


@pytest.fixture
def desk(tmp_path):
    with running(tmp_path, config=FAST) as worker:
        desk = Desk(worker)
        yield desk


def test_only_a_login_of_the_same_account_gets_the_download_and_only_for_minutes(desk):
    path = desk.path(desk.zoe)
    token = desk.ask("POST", "/me/tokens", desk.zoe, {}).json()["Token"]
    assert desk.code("POST", "/me/downloads", token) == desk.code("GET", path, token) == "api_token"
    assert desk.code("GET", path, "") == "login_required"
    assert desk.code("GET", path, desk.yan) == "download_not_found"
    for id in (0, "x", desk.message, desk.state.audit.records(limit=1)[0].id, 10**30):
        assert desk.code("GET", f"/me/downloads/{id}", desk.zoe) == "download_not_found"
    record = desk.state.audit.records()[-1]
    assert (record.what, record.by, f"/me/downloads/{record.id}") == ("download own data", "zoe", path)
    time_passes(desk.worker, own_data.VALID_MS / 1000)
    assert desk.code("GET", path, desk.zoe) == "download_not_found"


@pytest.mark.slow
def test_asking_and_fetching_are_each_limited_in_rate(desk):
    paths = [desk.path(desk.zoe) for _ in range(own_data.PER_HOUR)]
    assert desk.code("POST", "/me/downloads", desk.zoe) == "too_many_downloads"
    assert all(desk.ask("GET", path, desk.zoe).is_success for path in paths)
    refused = desk.ask("GET", paths[0], desk.zoe)
    assert (refused.status_code, int(refused.headers["retry-after"]) > 600) == (429, True)
    with SyncClient(f"http://127.0.0.1:{desk.worker.port}", token=desk.yan) as yan:
        yan.download_own_data(file := io.BytesIO())
    assert "json/messages-1.jsonl" not in zipfile.ZipFile(file).namelist(), "yan only reads the room"
    assert desk.ask("HEAD", desk.path(desk.yan), desk.yan).headers["content-type"] == "application/zip"


@pytest.mark.slow
def test_download_breaks_off_visibly_when_its_login_ends(desk, monkeypatch):
    whole = desk.ask("GET", desk.path(desk.zoe), desk.zoe).content
    assert TEXT.encode() in zipfile.ZipFile(io.BytesIO(whole)).read("pages/messages-1.html")

    def log_out(subject):
        subject.state.accounts.end_sessions(subject.account)
        yield None

    monkeypatch.setattr(account, "rooms", log_out)
    url = f"http://127.0.0.1:{desk.worker.port}"
    with SyncClient(url, token=desk.zoe) as zoe, pytest.raises(Unreachable, match="broke off"):
        zoe.download_own_data(part := io.BytesIO())
    assert not zipfile.is_zipfile(part)
    with pytest.raises(httpx2.TransportError):
        desk.ask("GET", desk.path(desk.yan), desk.yan)
