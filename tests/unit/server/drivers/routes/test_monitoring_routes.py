"""Routes for monitoring and tools: health, metrics, the OpenAPI document and members. Also the web client's files."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from raftchat.common.steps import at_once
from raftchat.config import Config
from raftchat.server.core.http.problems import KINDS
from raftchat.server.core.monitoring import counters
from raftchat.server.drivers.openapi import document
from raftchat.server.drivers.openapi_portable import with_wide_numbers
from raftchat.server.drivers.routes import static
from tests.support.rest import problem
from tests.support.server.metrics import samples
from tests.support.server.worker import Worker, running
from tests.support.waiting import wait_for

DOCUMENT = document(Config())


def test_readiness_needs_a_leader_and_liveness_does_not(worker: Worker) -> None:
    assert worker.client.get("/readyz").json() == {
        "Ready": True,
        "Leader": 1,
        "Term": 1,
        "CommitIndex": 1,
        "AppliedIndex": 1,
        "DiskFull": False,
    }
    worker.call(lambda: worker.raft.lead(0))
    wait_for("not ready", lambda: worker.client.get("/readyz").status_code == 503)
    problem(worker.client.get("/readyz"), 503, "not_ready", retryable=True)
    assert worker.client.get("/livez").json() == {"Live": True}
    worker.call(lambda: worker.raft.lead(2, ready=False))
    wait_for("not ready", lambda: "Catching up" in worker.client.get("/readyz").text)
    worker.call(lambda: worker.raft.lead(2, ready=False, behind=True))
    wait_for("behind", lambda: "its disk is full" in worker.client.get("/readyz").text)
    worker.call(lambda: worker.raft.lead(2))
    wait_for("ready", lambda: worker.client.get("/readyz").status_code == 200)


def test_a_leader_whose_disk_is_full_is_ready_and_says_so(worker: Worker) -> None:
    """No other node has room, or it would not lead: a load balancer that took it out would end reads, too."""
    worker.raft.disk_full = True
    response = worker.client.get("/readyz")
    assert (response.status_code, response.json()["DiskFull"]) == (200, True)


def test_members(worker: Worker) -> None:
    status = worker.client.get("/raft").json()
    assert status["Role"] == "leader"
    assert "Counters" not in status
    assert worker.client.get("/raft/1").json() == status["Members"][0]
    problem(worker.client.get("/raft/2"), 404, "member_not_found", retryable=False)


def test_when_the_raft_process_does_not_answer_status_is_503(tmp_path: Path) -> None:
    """Long before a post would be given up: who is asked what it knows answers at once, or hangs."""
    with running(
        tmp_path, config=Config(status_timeout_ms=200, view_timeout_ms=100, request_timeout_ms=60_000)
    ) as worker:
        worker.raft.answer_status = False
        for path in ("/raft", "/raft/1"):
            problem(worker.client.get(path), 503, "raft_process_silent", retryable=True)
        worker.raft.answer_status = True
        wait_for("an answer in time", lambda: worker.client.get("/raft").status_code == 200)


def test_a_raft_process_that_hangs_is_not_ready_after_an_election_timeout(tmp_path: Path) -> None:
    """It said last that there is a leader, and says nothing since."""
    with running(tmp_path, config=Config(election_timeout_ms=300, request_timeout_ms=60_000)) as worker:
        worker.raft.answer_status = False
        response = worker.client.get("/readyz")
        problem(response, 503, "not_ready", retryable=True)
        assert response.json()["detail"] == "The Raft process of this node does not answer."
        assert worker.client.get("/livez").status_code == 200
        worker.raft.answer_status = True
        wait_for("an answer in time", lambda: worker.client.get("/readyz").status_code == 200)


def test_metrics_come_from_the_worker_alone_when_the_raft_process_hangs(tmp_path: Path) -> None:
    with running(tmp_path, config=Config(election_timeout_ms=300, request_timeout_ms=60_000)) as worker:
        worker.post("general", "hello")
        wait_for("an answer in time", lambda: samples(worker)["raftchat_raft_up"] == 1)
        worker.raft.answer_status = False
        found = samples(worker)
        assert found["raftchat_raft_up"] == 0
        assert found["raftchat_posts_committed_total"] == found["raftchat_post_seconds_count"] == 1
        # What is not known is left out: a counter that falls to 0 would be taken for a restart.
        assert not {"raftchat_raft_term", "raftchat_turns_total", "raftchat_log_bytes"} & set(found)


def test_the_raft_process_and_the_worker_process_are_counted_too(worker: Worker) -> None:
    found = samples(worker)
    names = ("turns", "batches", "syncs", "peer_bytes_sent", "peer_frames_dropped")
    assert [found[f"raftchat_{name}_total"] for name in names] == [11, 12, 13, 14, 15]
    assert found["process_resident_memory_bytes"] > 1 << 20
    assert found["process_open_fds"] > 2


def test_metrics_count_what_happened_and_name_nobody(worker: Worker) -> None:
    for n in range(5):
        worker.post("secret-room", str(n), user="secret-user")
    worker.post("secret-room", "")
    worker.texts("secret-room")
    wait_for("counters", lambda: worker.raft.counters.get("pages"))
    found = samples(worker)
    assert found["raftchat_messages"] == found["raftchat_posts_committed_total"] == 5
    assert found["raftchat_post_seconds_count"] == found["raftchat_post_seconds_bucket,+Inf"] == 5
    assert 0 < found["raftchat_post_seconds_sum"] < 60
    assert found["raftchat_rooms"] == found["raftchat_requests_refused_total"] == found["raftchat_pages_total"] == 1
    # The page's, and that of the first post since the worker began.
    assert found["raftchat_read_rounds_total"] == 2
    assert found["raftchat_raft_is_leader"] == found["raftchat_raft_term"] == 1
    assert found["raftchat_raft_commit_index"] == found["raftchat_applied_index"] == 6
    assert found["raftchat_raft_member_match_index,1"] == 6
    assert "secret" not in worker.client.get("/metrics").text


def test_counters_are_sent_only_when_they_changed(worker: Worker) -> None:
    wait_for("first", lambda: worker.raft.counters)
    sent: list[dict[str, Any]] = []
    worker.call(lambda: setattr(worker.server._link, "send_counters", sent.append))
    for _ in range(3):
        worker.call(worker.server._send_counters)
    assert sent == []
    worker.post("r", "1")
    worker.call(worker.server._send_counters)
    assert [one["posts_committed"] for one in sent] == [1]


def test_every_counter_is_shown_and_explained(worker: Worker) -> None:
    snapshot = worker.server._services.counted()
    explained = {*counters.COUNTERS, *counters.GAUGES}
    assert {name for name in snapshot if not name.startswith("post_seconds")} == explained
    found = samples(worker)
    assert all(f"raftchat_{name}_total" in found for name in counters.COUNTERS)
    assert all(f"raftchat_{name}" in found for name in counters.GAUGES)


# OpenAPI


def operations() -> Iterator[tuple[str, str, dict[str, Any]]]:
    for path, item in DOCUMENT["paths"].items():
        for method in ("get", "post", "put", "patch", "delete"):
            if method in item:
                yield path, method, item[method]


@pytest.mark.slow
def test_the_document_is_served_and_its_references_lead_somewhere(shared: Worker) -> None:
    assert shared.client.get("/openapi.json").json() == at_once(with_wide_numbers(DOCUMENT))

    def walk(value: Any) -> Iterator[str]:
        if isinstance(value, dict):
            if "$ref" in value:
                yield value["$ref"]
            for child in value.values():
                yield from walk(child)
        elif isinstance(value, list):
            for child in value:
                yield from walk(child)

    for reference in walk(DOCUMENT):
        target: Any = DOCUMENT
        for part in reference.removeprefix("#/").split("/"):
            target = target[part]
    ids = [operation["operationId"] for _, _, operation in operations()]
    assert len(ids) == len(set(ids))


def test_every_route_is_in_the_document(shared: Worker) -> None:
    app = shared.server._server.config.loaded_app
    routed = {resource.path for resource in app.router.others} | {"/rooms/{room}"}
    # Slack's documentation describes these.
    routed = {path for path in routed if not path.startswith(("/slack/", "/api/"))}
    only_for_the_page = {"/web/{path:path}", "/web/libraries/{path:path}", "/me/start", "/me/pages"}
    only_for_mails = {"/login/unsubscribe/{code}"}
    assert routed - only_for_the_page - only_for_mails == set(DOCUMENT["paths"])


@pytest.mark.slow
def test_every_documented_method_is_routed_and_others_are_not(shared: Worker) -> None:
    for path, item in DOCUMENT["paths"].items():
        url = path.replace("{room}", "openapi").replace("{user}", "openapi").replace("{id}", "1")
        url += "?name=.." * (path == "/files")  # Refused at once: nothing here stores files.
        for method in ("GET", "POST", "PUT", "PATCH", "DELETE"):
            if (method, path) in (("GET", "/direct"), ("GET", "/files")):
                continue  # They lead to the rooms of these names.
            status = shared.client.request(method, url).status_code
            assert (status == 405) == (method.lower() not in item), (method, path, status)


@pytest.mark.slow
def test_what_routes_answer_is_documented(shared: Worker) -> None:
    """Some requests for each operation; the statuses they get are in the document, with the shape they have."""
    number = shared.post("a", "m").json()["ID"]
    requests = {
        ("/rooms/{room}", "post"): [
            ("/rooms/a", b'{"Message":"m","User":"u"}', 201),
            ("/rooms/a", b"{", 400),
            ("/rooms/a", b"{}", 422),
            ("/rooms/a", b"x" * 200_000, 413),
        ],
        ("/rooms/{room}", "get"): [("/rooms/a", b"", 200), ("/rooms/a?limit=x", b"", 400), ("/rooms/a%2Fb", b"", 422)],
        ("/rooms/{room}", "delete"): [("/rooms/gone", b"", 204), ("/rooms/a%2Fb", b"", 422), ("/rooms/%ff", b"", 400)],
        ("/rooms/{room}", "put"): [("/rooms/a", b'{"Private":true}', 401), ("/rooms/a", b'{"Private":1}', 422)],
        ("/rooms/{room}/trash", "post"): [("/rooms/a%2Fb/trash", b"", 422)],
        ("/rooms/{room}/restore", "post"): [("/rooms/a/restore", b"", 204), ("/rooms/gone/restore", b"", 404)],
        ("/team/trash", "get"): [("/team/trash", b"", 200)],
        ("/team/setup", "post"): [("/team/setup", b'{"Setup":"a"}', 401)],
        ("/team/check", "get"): [("/team/check", b"", 200)],
        ("/team/nodes", "get"): [("/team/nodes", b"", 200)],
        ("/team/dns", "get"): [("/team/dns", b"", 200)],
        ("/team/former-domains", "get"): [("/team/former-domains", b"", 200)],
        ("/team/former-domains/{domain}", "delete"): [("/team/former-domains/old.example", b"", 404)],
        ("/team/certificates", "get"): [("/team/certificates", b"", 200)],
        ("/team/certificates/order", "post"): [("/team/certificates/order", b"", 409)],
        ("/team/certificates/replace", "post"): [("/team/certificates/replace", b"{}", 409)],
        ("/raft/turn", "post"): [("/raft/turn", b"{}", 422)],
        ("/raft/turn/release", "post"): [("/raft/turn/release", b'{"Ticket":"a"}', 204)],
        ("/raft/turn/retry", "post"): [("/raft/turn/retry", b"", 204)],
        ("/raft/join-tokens", "post"): [("/raft/join-tokens", b"", 503)],
        ("/login/share", "post"): [("/login/share", b"", 401)],
        ("/login/shared", "post"): [("/login/shared", b"", 403)],
        ("/team/health", "get"): [("/team/health", b"", 200)],
        ("/rooms/{room}/members", "get"): [("/rooms/a/members", b"", 200), ("/rooms/none/members", b"", 404)],
        ("/rooms/{room}/members/{user}", "get"): [("/rooms/a/members/zoe", b"", 404)],
        ("/rooms/{room}/members/{user}", "put"): [
            ("/rooms/a/members/zoe", b"{}", 404),
            ("/rooms/a/members/zoe", b'{"Role":"king"}', 422),
        ],
        ("/rooms/{room}/members/{user}", "delete"): [("/rooms/a/members/zoe", b"", 404)],
        ("/rooms/{room}/messages/{id}", "get"): [
            (f"/rooms/a/messages/{number}", b"", 200),
            ("/rooms/a/messages/99999", b"", 404),
            ("/rooms/a/messages/x", b"", 400),
            ("/rooms/a%2Fb/messages/2", b"", 422),
        ],
        ("/rooms/{room}/messages/{id}", "patch"): [
            (f"/rooms/a/messages/{number}", b'{"Message":"m"}', 401),
            ("/rooms/a/messages/x", b'{"Message":"m"}', 400),
        ],
        ("/rooms/{room}/messages/{id}", "delete"): [
            ("/rooms/a/messages/99999", b"", 204),
            ("/rooms/a/messages/x", b"", 400),
        ],
        ("/retention", "get"): [("/retention", b"", 200), ("/retention?consistency=x", b"", 400)],
        ("/retention", "put"): [
            ("/retention", b'{"MaxAge":"1d"}', 200),
            ("/retention?dry_run=true", b'{"MaxAge":"1d"}', 200),
            ("/retention?dry_run=x", b"{}", 400),
            ("/retention", b"{", 400),
            ("/retention", b"[]", 422),
            ("/retention", b"x" * 200_000, 413),
        ],
        ("/retention", "delete"): [("/retention", b"", 204)],
        ("/rooms/{room}/retention", "get"): [
            ("/rooms/a/retention", b"", 200),
            ("/rooms/a%2Fb/retention", b"", 422),
            ("/rooms/%ff/retention", b"", 400),
        ],
        ("/rooms/{room}/retention", "put"): [
            ("/rooms/a/retention", b'{"MaxMessages":10}', 200),
            ("/rooms/a/retention?dry_run=true", b'{"MaxMessages":10}', 200),
            ("/rooms/a/retention", b'{"MaxRooms":10}', 422),
        ],
        ("/rooms/{room}/retention", "delete"): [("/rooms/a/retention", b"", 204), ("/rooms/%2E/retention", b"", 422)],
        ("/rooms", "get"): [("/rooms", b"", 200), ("/rooms?details=true", b"", 200), ("/rooms?limit=x", b"", 400)],
        ("/{room}", "get"): [("/a", b"", 307), ("/zzz", b"", 404), ("/a%2Fb", b"", 422), ("/%ff", b"", 400)],
        ("/raft", "get"): [("/raft", b"", 200)],
        ("/raft/{id}", "get"): [("/raft/1", b"", 200), ("/raft/9", b"", 404)],
        ("/raft/{id}", "post"): [
            ("/raft/4", b"http://127.0.0.1:42379", 204),
            ("/raft/x", b"http://127.0.0.1:42379", 404),
            ("/raft/4", b"", 422),
            ("/raft/4?role=x", b"http://127.0.0.1:42379", 400),
            ("/raft/4", b"x" * 200_000, 413),
        ],
        ("/raft/{id}", "delete"): [("/raft/3", b"", 204), ("/raft/0", b"", 404)],
        ("/raft/{id}/promote", "post"): [("/raft/3/promote", b"", 204), ("/raft/x/promote", b"", 404)],
        ("/raft/{id}/demote", "post"): [("/raft/3/demote", b"", 204), ("/raft/x/demote", b"", 404)],
        ("/raft/transfer", "post"): [
            ("/raft/transfer", b"", 204),
            ("/raft/transfer", b'{"To":2}', 204),
            ("/raft/transfer", b"{", 400),
            ("/raft/transfer", b'{"To":"2"}', 422),
        ],
        ("/users", "get"): [("/users", b"", 200), ("/users?limit=0", b"", 400)],
        ("/users", "post"): [
            ("/users", b'{"User":"zoe","Password":"12345678"}', 201),
            ("/users", b'{"User":"ZOE","Password":"12345678"}', 409),
            ("/users", b'{"User":"zoe","Password":"1"}', 422),
            ("/users", b"x" * 200_000, 413),
        ],
        ("/login", "post"): [
            ("/login", b'{"User":"zoe","Password":"12345678"}', 200),
            ("/login", b'{"User":"zoe","Password":"1"}', 401),
            ("/login", b"{}", 422),
        ],
        ("/logout", "post"): [("/logout", b"", 401)],
        ("/me", "get"): [("/me", b"", 401)],
        ("/me/people", "get"): [("/me/people", b"", 401)],
        ("/me/rooms", "get"): [("/me/rooms", b"", 401)],
        ("/me/rooms/{room}", "put"): [("/me/rooms/a", b"{}", 401)],
        ("/me/password", "put"): [("/me/password", b"{}", 401)],
        ("/me/renew", "post"): [("/me/renew", b"", 401)],
        ("/me/page-token", "post"): [("/me/page-token", b"", 401)],
        ("/me/sessions", "get"): [("/me/sessions", b"", 401)],
        ("/me/sessions", "delete"): [("/me/sessions", b"", 401)],
        ("/me/sessions/{id}", "delete"): [("/me/sessions/1", b"", 401)],
        ("/me/tokens", "post"): [("/me/tokens", b"{}", 401)],
        ("/users/{user}", "get"): [("/users/zoe", b"", 200), ("/users/eve", b"", 404), ("/users/%ff", b"", 400)],
        ("/users/{user}", "delete"): [("/users/eve", b"", 404)],
        ("/users/{user}/disable", "post"): [("/users/zoe/disable", b"", 204), ("/users/eve/disable", b"", 404)],
        ("/users/{user}/enable", "post"): [("/users/zoe/enable", b"", 204), ("/users/eve/enable", b"", 404)],
        ("/users/{user}/role", "put"): [
            ("/users/zoe/role", b'{"Role":"member"}', 204),
            ("/users/zoe/role", b"{", 400),
            ("/users/zoe/role", b'{"Role":"king"}', 422),
        ],
        ("/users/{user}/password", "put"): [
            ("/users/zoe/password", b'{"Password":"12345678"}', 204),
            ("/users/zoe/password", b'{"Password":""}', 422),
        ],
        ("/users/{user}/sessions", "get"): [("/users/zoe/sessions", b"", 200)],
        ("/users/{user}/tokens", "post"): [
            ("/users/zoe/tokens", b"{}", 201),
            ("/users/zoe/tokens", b'{"ExpiresIn":"never"}', 422),
        ],
        ("/users/{user}/sessions", "delete"): [("/users/zoe/sessions", b"", 204)],
        ("/users/{user}/sessions/{id}", "delete"): [("/users/zoe/sessions/1", b"", 404)],
        ("/audit", "get"): [("/audit", b"", 200), ("/audit?limit=0", b"", 400)],
        ("/search", "get"): [("/search?q=m", b"", 200), ("/search?q=*", b"", 400)],
        ("/me/mentions", "get"): [("/me/mentions", b"", 401)],
        ("/rooms/{room}/at", "get"): [("/rooms/a/at?time=2026-12-01T00:00:00Z", b"", 200), ("/rooms/a/at", b"", 400)],
        ("/users/{user}/reset-link", "post"): [("/users/eve/reset-link", b"", 404)],
        ("/users/{user}/sign-on", "delete"): [("/users/eve/sign-on", b"", 404)],
        ("/login/reset", "post"): [("/login/reset", b'{"Code":"x","Password":"long enough"}', 403)],
        ("/login/reset/check", "post"): [("/login/reset/check", b'{"Code":"x"}', 403)],
        ("/login/oidc", "get"): [("/login/oidc", b"", 404)],
        ("/login/oidc", "post"): [("/login/oidc", b"{}", 404)],
        ("/login/oidc/callback", "get"): [("/login/oidc/callback", b"", 404)],
        ("/me/sign-on", "get"): [("/me/sign-on", b"", 401)],
        ("/team/check", "post"): [("/team/check", b"{", 400)],
        ("/invites", "get"): [("/invites", b"", 200)],
        ("/invites", "post"): [("/invites", b"{", 400)],
        ("/invites/{id}", "delete"): [("/invites/1", b"", 404)],
        ("/team/bots", "get"): [("/team/bots", b"", 200)],
        ("/team/bots", "post"): [("/team/bots", b"{", 400)],
        ("/team/bots/{user}", "patch"): [("/team/bots/a", b"{", 400)],
        ("/team/bots/{user}", "delete"): [("/team/bots/a", b"", 404)],
        ("/team/bots/{user}/tokens", "post"): [("/team/bots/a/tokens", b"", 404)],
        ("/team/profile", "get"): [("/team/profile", b"", 200)],
        ("/team/profile", "put"): [("/team/profile", b"{", 400)],
        ("/rooms/{room}/messages/{id}/reactions/{emoji}", "put"): [("/rooms/a/messages/1/reactions/x", b"", 401)],
        ("/rooms/{room}/messages/{id}/reactions/{emoji}", "delete"): [("/rooms/a/messages/1/reactions/x", b"", 401)],
        ("/rooms/{room}/messages/{id}/task", "put"): [("/rooms/a/messages/1/task", b"", 401)],
        ("/rooms/{room}/messages/{id}/task", "delete"): [("/rooms/a/messages/1/task", b"", 401)],
        ("/rooms/{room}/messages/{id}/move", "post"): [("/rooms/a/messages/1/move", b"", 401)],
        ("/rooms/{room}/messages/{id}/moved", "get"): [("/rooms/a/messages/1/moved", b"", 404)],
        ("/rooms/{room}/tasks", "get"): [("/rooms/a/tasks", b"", 200)],
        ("/me/tasks", "get"): [("/me/tasks", b"", 401)],
        ("/rooms/{room}/pins/{id}", "put"): [("/rooms/a/pins/1", b"", 401)],
        ("/rooms/{room}/pins/{id}", "delete"): [("/rooms/a/pins/1", b"", 401)],
        ("/rooms/{room}/files", "get"): [("/rooms/a/files", b"", 200)],
        ("/rooms/{room}/pins", "get"): [("/rooms/a/pins", b"", 200)],
        ("/direct", "post"): [("/direct", b"{", 401)],
        ("/rooms/{room}/settings", "get"): [("/rooms/a/settings", b"", 200)],
        ("/rooms/{room}/settings", "put"): [("/rooms/a/settings", b"{", 400)],
        ("/rooms/{room}/people/{user}", "put"): [("/rooms/a/people/zoe", b"", 401)],
        ("/rooms/{room}/people", "get"): [("/rooms/a/people", b"", 401)],
        ("/rooms/{room}/topic", "get"): [("/rooms/a/topic", b"", 200)],
        ("/rooms/{room}/topic", "put"): [("/rooms/a/topic", b"{", 401)],
        ("/me/presence", "get"): [("/me/presence", b"", 401)],
        ("/me/notifications", "post"): [("/me/notifications", b"{", 401)],
        ("/rooms/{room}/typing", "post"): [("/rooms/a/typing", b"", 401)],
        ("/rooms/{room}/hooks", "get"): [("/rooms/a/hooks", b"", 200)],
        ("/rooms/{room}/hooks", "post"): [("/rooms/a/hooks", b"{", 400)],
        ("/rooms/{room}/hooks/{id}", "delete"): [("/rooms/a/hooks/1", b"", 404)],
        ("/rooms/{room}/hooks/{id}/retry", "post"): [("/rooms/a/hooks/1/retry", b"", 404)],
        ("/me/inbox", "get"): [("/me/inbox", b"", 401)],
        ("/me/inbox/rooms", "get"): [("/me/inbox/rooms", b"", 401)],
        ("/me/inbox/count", "get"): [("/me/inbox/count", b"", 401)],
        ("/me/rooms/{room}/done", "put"): [("/me/rooms/a/done", b"{", 401)],
        ("/me/read", "post"): [("/me/read", b"", 401)],
        ("/me/threads/{room}", "get"): [("/me/threads/a?ids=1", b"", 401)],
        ("/me/threads/{room}/{id}", "put"): [("/me/threads/a/1", b"{", 401)],
        ("/me/devices", "get"): [("/me/devices", b"", 401)],
        ("/me/devices", "post"): [("/me/devices", b"{", 401)],
        ("/me/devices/{id}", "delete"): [("/me/devices/1", b"", 401)],
        ("/me/devices/{id}/test", "post"): [("/me/devices/1/test", b"", 401)],
        ("/me/activity", "put"): [("/me/activity", b"{", 401)],
        ("/team/push", "get"): [("/team/push?consistency=x", b"", 400)],
        ("/team/push", "put"): [("/team/push", b"{", 400)],
        ("/team/bots/{user}/status", "get"): [("/team/bots/a/status", b"", 404)],
        **{
            (path, "post"): [(path.format(room="a", id=1, user="a"), b"{}", 401)]
            for path in (
                *(f"/rooms/{{room}}/{end}" for end in ("answers", "answers/{id}", "hints", "messages/{id}/clicks")),
                "/rooms/{room}/ephemeral",
                *(
                    f"/me/{end}"
                    for end in ("offers", "bots/{user}/shortcuts", "bots/{user}/home", "bots/{user}/threads")
                ),
            )
        },
        ("/rooms/{room}/commands", "get"): [("/rooms/a/commands", b"", 401)],
        ("/rooms/{room}/commands", "post"): [("/rooms/a/commands", b"", 401)],
        ("/me/saved", "get"): [("/me/saved", b"", 401)],
        ("/me/saved/{room}", "get"): [("/me/saved/a", b"", 401)],
        ("/me/saved/{room}/{id}", "put"): [("/me/saved/a/1", b"", 401)],
        ("/me/saved/{room}/{id}", "delete"): [("/me/saved/a/1", b"", 401)],
        ("/hooks/outgoing", "get"): [("/hooks/outgoing", b"", 200)],
        ("/hooks/outgoing", "put"): [("/hooks/outgoing", b"{", 400)],
        ("/hooks/{id}/{secret}", "post"): [("/hooks/1/x", b"{", 404)],
        ("/hooks/{id}/{secret}/{format}", "post"): [("/hooks/1/x/github", b"{", 404)],
        ("/files/{hash}/{name}", "get"): [(f"/files/{0:064}/a", b"", 404)],
        ("/team/people", "get"): [("/team/people", b"", 401)],
        ("/me/profile", "get"): [("/me/profile", b"", 401)],
        ("/me/profile", "put"): [("/me/profile", b"{", 401)],
        ("/me/settings", "get"): [("/me/settings", b"", 401)],
        ("/me/settings", "put"): [("/me/settings", b"{", 401)],
        ("/users/{user}/profile", "put"): [("/users/eve/profile", b"{", 400)],
        ("/me/factors", "get"): [("/me/factors", b"", 401)],
        **{("/me/totp", method): [("/me/totp", b"{}", 401)] for method in ("post", "put", "delete")},
        **{
            (path, "post"): [(path, b"{}", 401)]
            for path in ("/me/recovery-codes", "/me/login-code", "/me/passkeys", "/me/passkeys/options")
        },
        ("/me/passkeys/{id}", "delete"): [("/me/passkeys/1", b"{}", 401)],
        ("/login/passkey/options", "post"): [("/login/passkey/options", b"", 503)],
        ("/login/passkey", "post"): [("/login/passkey", b"{}", 422)],
        ("/team/factors", "get"): [("/team/factors", b"", 200)],
        ("/team/factors", "put"): [("/team/factors", b"{", 400)],
        ("/users/{user}/factors", "delete"): [("/users/eve/factors", b"", 404)],
        ("/rooms/{room}/people/{user}", "delete"): [("/rooms/a/people/eve", b"", 401)],
        ("/me/grants", "get"): [("/me/grants", b"", 401)],
        ("/team/grants/{id}", "delete"): [("/team/grants/hook-1", b"", 404)],
        ("/team/grants/{id}/confirm", "post"): [("/team/grants/hook-1/confirm", b"", 404)],
        ("/users/{user}/grants", "get"): [("/users/eve/grants", b"", 404)],
        ("/users/{user}/holdings", "get"): [("/users/eve/holdings", b"", 404)],
        ("/users/{user}/handover", "post"): [("/users/eve/handover", b"{", 400)],
        ("/users/{user}/sole-rooms", "get"): [("/users/eve/sole-rooms", b"", 404)],
        ("/users/{user}/hooks", "get"): [("/users/eve/hooks", b"", 404)],
        ("/users/{user}/hooks/{id}/take-over", "post"): [("/users/eve/hooks/1/take-over", b"", 404)],
        ("/users/{user}/messages", "delete"): [("/users/eve/messages", b"", 404)],
        ("/me/avatar", "put"): [("/me/avatar", b"{", 401)],
        ("/me/avatar", "delete"): [("/me/avatar", b"", 401)],
        ("/me/sections", "get"): [("/me/sections", b"", 401)],
        ("/me/section-order", "put"): [("/me/section-order", b"", 401)],
        ("/me/sections/{id}", "patch"): [("/me/sections/1", b"", 401)],
        ("/me/sections/{id}", "delete"): [("/me/sections/1", b"", 401)],
        ("/users/{user}/avatar", "delete"): [("/users/eve/avatar", b"", 404)],
        ("/me/scheduled", "get"): [("/me/scheduled", b"", 401)],
        ("/me/scheduled", "post"): [("/me/scheduled", b"", 401)],
        ("/me/reminders", "post"): [("/me/reminders", b"", 401)],
        ("/rooms/{room}/reminders", "get"): [("/rooms/a/reminders", b"", 401)],
        ("/rooms/{room}/reminders", "post"): [("/rooms/a/reminders", b"", 401)],
        ("/rooms/{room}/reminders/{id}", "delete"): [("/rooms/a/reminders/1", b"", 401)],
        ("/me/scheduled/{id}", "patch"): [("/me/scheduled/1", b"", 401)],
        ("/me/scheduled/{id}", "delete"): [("/me/scheduled/1", b"", 401)],
        ("/team/groups", "get"): [("/team/groups", b"", 401)],
        ("/team/groups/{name}", "put"): [("/team/groups/A", b"{", 400)],
        ("/team/groups/{name}", "delete"): [("/team/groups/A", b"", 204)],
        ("/team/emoji", "get"): [("/team/emoji", b"", 200)],
        ("/team/emoji/{name}", "put"): [("/team/emoji/A", b"", 422)],
        ("/team/emoji/{name}", "delete"): [("/team/emoji/a", b"", 204), ("/team/emoji/A", b"", 422)],
        ("/team/link-previews", "get"): [("/team/link-previews", b"", 200)],
        ("/team/link-previews", "put"): [("/team/link-previews", b"{", 400)],
        ("/me/link-previews", "post"): [("/me/link-previews", b"", 401)],
        ("/rooms/{room}/messages/{id}/link-preview", "delete"): [("/rooms/a/messages/1/link-preview", b"", 401)],
        ("/team/member-rights", "get"): [("/team/member-rights", b"", 200)],
        ("/team/member-rights", "put"): [("/team/member-rights", b"{", 400)],
        ("/me/rights", "get"): [("/me/rights", b"", 401)],
        ("/me/writing", "get"): [("/me/writing", b"", 401)],
        ("/me/writing", "put"): [("/me/writing", b"", 401)],
        ("/team/health/dismiss", "post"): [("/team/health/dismiss", b"{", 400)],
        ("/team/assistants", "get"): [("/team/assistants", b"", 200)],
        ("/team/assistants", "put"): [("/team/assistants", b"{", 400)],
        ("/me/assistants", "post"): [("/me/assistants", b"", 401)],
        ("/me/assistants/check", "post"): [("/me/assistants/check", b"", 401)],
        ("/team/file-texts", "get"): [("/team/file-texts", b"", 200)],
        ("/team/audit-limit", "get"): [("/team/audit-limit", b"", 200)],
        ("/team/audit-limit", "put"): [("/team/audit-limit", b"{", 400)],
        ("/me/downloads", "post"): [("/me/downloads", b"", 401)],
        ("/me/downloads/{id}", "get"): [("/me/downloads/1", b"", 401)],
        ("/team/devices", "put"): [("/team/devices", b"{", 400)],
        ("/team/settings", "get"): [("/team/settings", b"", 200)],
        ("/team/settings", "put"): [("/team/settings", b"{", 400)],
        ("/team/default-rooms", "get"): [("/team/default-rooms", b"", 200)],
        ("/team/default-rooms", "put"): [("/team/default-rooms", b"{", 400)],
        ("/team/rooms", "get"): [("/team/rooms", b"", 200)],
        ("/me/lines", "get"): [("/me/lines", b"", 401)],
        ("/rooms/{room}/lines", "get"): [("/rooms/a/lines", b"", 200)],
        ("/users/{user}/rename", "post"): [("/users/eve/rename", b"{", 400)],
        ("/team/usage", "get"): [("/team/usage", b"", 200)],
        ("/rooms/{room}/people", "post"): [("/rooms/a/people", b"{", 400)],
        ("/team/mail", "get"): [("/team/mail", b"", 200)],
        ("/team/mail", "put"): [("/team/mail", b"{", 400)],
        ("/team/mail", "delete"): [("/team/mail", b"", 204)],
        ("/team/mail/test", "post"): [("/team/mail/test", b"", 409)],
        ("/team/mail/links", "post"): [("/team/mail/links", b"", 409)],
        **{("/me/mail", method): [("/me/mail", b"", 401)] for method in ("get", "put")},
        **{("/me/mail/address", method): [("/me/mail/address", b"", 401)] for method in ("post", "put", "delete")},
        ("/login/forgot", "post"): [("/login/forgot", b'{"User":"zoe"}', 409)],
        ("/team/time/set-back", "post"): [("/team/time/set-back", b"", 409)],
        ("/team/bucket", "get"): [("/team/bucket", b"", 200)],
        ("/team/bucket/claim", "post"): [("/team/bucket/claim", b"{", 400)],
        ("/team/bucket/move-out", "post"): [("/team/bucket/move-out", b"", 409)],
        ("/team/calls", "get"): [("/team/calls", b"", 200)],
        ("/team/calls", "put"): [("/team/calls", b"{", 400)],
        ("/team/calls/credentials", "post"): [("/team/calls/credentials", b"", 200)],
        ("/rooms/{room}/call", "get"): [("/rooms/a/call", b"", 401)],
        ("/rooms/{room}/polls", "post"): [("/rooms/a/polls", b"", 401)],
        ("/rooms/{room}/polls/{id}", "put"): [("/rooms/a/polls/1", b"", 401)],
        ("/rooms/{room}/messages/{id}/missing", "get"): [("/rooms/a/messages/1/missing", b"", 401)],
        ("/rooms/{room}/messages/{id}/missing/remind", "post"): [("/rooms/a/messages/1/missing/remind", b"", 401)],
        ("/rooms/{room}/messages/{id}/urgent", "get"): [("/rooms/a/messages/1/urgent", b"", 401)],
        ("/rooms/{room}/hooks/{id}/urgent", "put"): [("/rooms/a/hooks/1/urgent", b"{", 400)],
        ("/users/{user}/availability", "get"): [("/users/eve/availability", b"", 401)],
        ("/rooms/{room}/transcript", "get"): [("/rooms/a/transcript", b"", 401)],
        ("/rooms/{room}/aliases/{title}", "delete"): [("/rooms/a/aliases/x", b"", 204)],
        ("/rooms/{room}/merge", "post"): [("/rooms/a/merge", b"{", 400)],
        ("/rooms/{room}/note", "get"): [("/rooms/a/note", b"", 200)],
        ("/rooms/{room}/note", "put"): [("/rooms/a/note", b"{", 401)],
        ("/rooms/{room}/calls", "post"): [("/rooms/a/calls", b"", 401)],
        ("/team/logo", "get"): [("/team/logo", b"", 404)],
        ("/team/logo", "put"): [("/team/logo", b"{", 422)],
        ("/team/logo", "delete"): [("/team/logo", b"", 204)],
        ("/team/manifest", "get"): [("/team/manifest", b"", 200)],
        ("/team/pictures", "get"): [("/team/pictures", b"", 200)],
        ("/files", "post"): [("/files?name=..", b"x", 422)],
        ("/livez", "get"): [("/livez", b"", 200)],
        ("/readyz", "get"): [("/readyz", b"", 200)],
        ("/metrics", "get"): [("/metrics", b"", 200)],
        ("/openapi.json", "get"): [("/openapi.json", b"", 200)],
        ("/mcp", "get"): [("/mcp", b"", 404)],
        ("/mcp", "post"): [("/mcp", b"{}", 401)],
        ("/ws", "get"): [("/ws", b"", 426)],
        ("/", "get"): [("/", b"", 200)],
    }
    assert set(requests) == {(path, method) for path, method, _ in operations()}
    for (path, method), cases in requests.items():  # In this order: later ones need the account zoe.
        operation = DOCUMENT["paths"][path][method]
        for url, body, expected in cases:
            answer = shared.exchange(
                b"%b %b HTTP/1.1\r\nHost: localhost\r\n%b\r\n%b"
                % (method.upper().encode(), url.encode(), b"Content-Length: %d\r\n" % len(body) if body else b"", body)
            )
            head = answer.partition(b"\r\n\r\n")[0].decode().lower()
            status = int(answer[9:12])
            assert status == expected, (url, answer[:300])
            documented = operation["responses"][str(status)]
            if "$ref" in documented:
                documented = DOCUMENT["components"]["responses"][documented["$ref"].rsplit("/", 1)[1]]
            for header in documented.get("headers", {}):
                sometimes = header in ("Link", "Idempotent-Replayed", "X-Link-Preview", "X-Layout", "X-Not-Rung")
                assert header.lower() in head or sometimes, (url, header)
            if "content" in documented:
                assert re.search(r"content-type: ([^;\r]+)", head)[1] in documented["content"]  # type: ignore[index]


def test_every_status_of_a_problem_is_documented_somewhere() -> None:
    documented = {int(status) for _, _, operation in operations() for status in operation["responses"]}
    # Those that any request can get, whatever its path: from the HTTP parser, wrong methods, or a fault of ours.
    anywhere = {405, 431, 500}
    assert {kind.status for kind in KINDS.values()} <= documented | anywhere


# The web client's files


@pytest.mark.slow
def test_the_page_is_served_with_a_strict_policy(shared: Worker) -> None:
    response = shared.client.get("/")
    assert response.headers["content-type"] == "text/html; charset=utf-8"
    policy = response.headers["content-security-policy"]
    assert "default-src 'none'" in policy
    assert "unsafe" not in policy
    assert response.headers["x-content-type-options"] == "nosniff"
    assert not re.search(r"<script(?![^>]*\bsrc=)|\son\w+=|style=|javascript:", response.text)
    for reference in re.findall(r'(?:src|href)="([^"#]+)"', response.text):
        assert not reference.startswith(("/", "http")), "relative, so that a prefix in front does no harm"
        assert shared.client.get("/" + reference).status_code == 200


@pytest.mark.parametrize(
    ("path", "kind"),
    [
        ("/web/main.js", "text/javascript; charset=utf-8"),
        ("/web/ui/element.js", "text/javascript; charset=utf-8"),
        ("/web/style.css", "text/css; charset=utf-8"),
        ("/web/icon.svg", "image/svg+xml"),
        ("/web/index.html", "text/html; charset=utf-8"),
    ],
)
def test_files_have_types_and_validators(shared: Worker, path: str, kind: str) -> None:
    response = shared.client.get(path)
    assert (response.status_code, response.headers["content-type"]) == (200, kind)
    assert response.headers["cache-control"] == "no-cache"
    etag = response.headers["etag"]
    for given in (etag, f"W/{etag}", f'"other", {etag}', "*"):
        again = shared.client.get(path, headers={"If-None-Match": given})
        assert (again.status_code, again.content, again.headers["etag"]) == (304, b"", etag)
    assert shared.client.get(path, headers={"If-None-Match": '"other"'}).status_code == 200


@pytest.mark.slow
def test_the_clients_modules_import_only_each_other_and_never_parse_markup() -> None:
    directory = Path(str(static.web_directory()))
    modules = {path.resolve(): path.read_text() for path in directory.rglob("*.js")}
    reached, todo = set(), [path.resolve() for path in (directory / "main.js", *directory.glob("loading/*.js"))]
    while todo:
        path = todo.pop()
        reached.add(path)
        for name in re.findall(r'(?:from |\bimport\()"([^"]+)"', modules[path]):
            assert name.startswith("."), f"{path.name} imports {name}"
            is_type = not (path.parent / name).exists() and (path.parent / name).with_suffix(".d.ts").exists()
            if not is_type and (path.parent / name).resolve() not in reached:
                todo.append((path.parent / name).resolve())
    # The page only names the worker and its library. Prism can write HTML, but a worker has no document.
    named = {(directory / name).resolve() for path in reached for name in re.findall(r'"web/(.+\.js)"', modules[path])}
    prism = (directory / "vendor/prism.js").resolve()
    assert reached | named == set(modules), "a module that nobody imports"
    assert prism not in reached
    del modules[prism]
    for path, text in modules.items():
        if path.name == "render.js":  # It parses our own template literals, in one place.
            text = text.replace("template.innerHTML =", "", 1)
        assert not re.search(r"innerHTML|outerHTML|insertAdjacentHTML|document\.write|eval\(|new Function", text), path
        text = re.sub(r'"(?:https)?://"|https://…|{scheme}://', "", text)  # A scheme alone is no address.
        text = text.replace('address: "http://10.0.0.1:12379"', "")  # An example address is shown, not loaded.
        text = text.replace('DEFAULT_PAGE = new URL("http://127.0.0.1:9121")', "")  # Links are only compared with it.
        text = re.sub(r'https://[a-z]+\.example\.org|xmlns="http://www\.w3\.org/2000/svg"', "", text)
        assert "//" not in re.sub(r"^\s*//.*$|[^:]//.*$", "", text, flags=re.M).replace("https?:\\/\\/", ""), path
