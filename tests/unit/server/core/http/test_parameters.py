"""Routes that change or delete something refuse unknown query parameters, above all a misspelt `dry_run`."""

from __future__ import annotations

import httpx2
import pytest

from tests.support.rest import problem
from tests.support.server.worker import Worker


def refused(response: httpx2.Response) -> str:
    """What people are told."""
    problem(response, 400, "invalid_query", retryable=False)
    return str(response.json()["detail"])


@pytest.mark.parametrize(
    ("method", "path"), [("DELETE", "/rooms/kept"), ("PUT", "/retention"), ("DELETE", "/rooms/kept/retention")]
)
@pytest.mark.parametrize("misspelt", ["dryrun=true", "dry-run=true", "dry_run=true&force=", "Dry_Run"])
def test_a_misspelt_dry_run_changes_nothing(shared: Worker, method: str, path: str, misspelt: str) -> None:
    assert shared.client.post("/rooms/kept", json={"User": "a", "Message": "m"}).status_code == 201
    before = shared.raft.log.last_index
    response = shared.client.request(method, f"{path}?{misspelt}", content=b'{"MaxMessages":1}')
    told = refused(response)
    assert repr(misspelt.split("&")[-1].split("=")[0]) in told
    assert "dry_run" in told.partition(". ")[2]
    assert shared.raft.log.last_index == before


def test_a_misspelt_role_adds_no_voter(shared: Worker) -> None:
    response = shared.client.post("/raft/4?rol=learner", content=b"http://10.0.0.4:12379")
    assert "Did you mean role?" in refused(response)
    assert not shared.raft.changes


def test_what_is_not_there_is_not_there_whatever_is_asked(shared: Worker) -> None:
    problem(shared.client.put("/no/such/path?x=1", content=b"{}"), 404, "not_found", retryable=False)
    problem(shared.client.put("/rooms?x=1", content=b"{}"), 405, "method_not_allowed", retryable=False)


def test_names_of_accounts_and_rooms_are_no_paths(shared: Worker) -> None:
    for path in ("/users/retention/messages", "/rooms/retention/members/zoe"):
        response = shared.client.delete(f"{path}?dry_run=true")
        assert "It takes none." in refused(response)
    assert shared.client.delete("/rooms/retention?dry_run=true").status_code == 200


def test_reads_ignore_what_they_do_not_know(shared: Worker) -> None:
    assert shared.client.get("/rooms/kept?utm_source=x").status_code == 200
