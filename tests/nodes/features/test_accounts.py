"""Accounts on three real nodes, through curl: logins and logouts apply on every node, also when the leader fails.

No secret appears in any file or output of the nodes.
"""

from __future__ import annotations

import json
import re
import subprocess
import time
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

import httpx2
import pytest

from tests.nodes.timed import PASSWORD, REVOKED_WITHIN_S, revoke_tokens
from tests.support.nodes.cluster import Cluster, Node, raft_chat
from tests.support.plain import NO_TLS
from tests.support.timing import longest_s, on_a_slow_machine


class Answer(NamedTuple):
    status: int
    value: Any


def curl(node: Node, path: str, body: dict[str, Any] | None = None, token: str = "", *, once: bool = False) -> Answer:
    """What a node answers; tried again as long as it says that this may help, or nobody is there. `once`: not tried
    again."""
    command = ["curl", "-sS", "-L", "-m", "15", "-w", "\n%{http_code}", f"{node.url}{path}"]
    if body is not None:
        # A post whose outcome is not known is tried again, and must not be there twice.
        command += ["-d", json.dumps(body), "-H", f"Idempotency-Key: {uuid.uuid4()}"]
    if token:
        command += ["-H", f"Authorization: Bearer {token}"]
    deadline = time.monotonic() + 30
    while True:
        done = subprocess.run(command, capture_output=True, text=True, timeout=20)
        text, _, status = done.stdout.rpartition("\n")
        if done.returncode == 0:
            answer = Answer(int(status), json.loads(text) if text else None)
            if once or answer.status != 503:
                return answer
        assert time.monotonic() < deadline, f"{path}: {done.stdout}{done.stderr}"
        time.sleep(0.1)


def steps(cluster: Cluster, name: str) -> Iterator[str]:
    """The transcript. Each yield is a moment at which the leader may die; each step is told to a node that runs."""

    def node(which: int) -> Node:
        running = [node for node in cluster if node.running()]
        return running[which % len(running)]

    answer = curl(node(0), "/users", {"User": name, "Password": PASSWORD})
    # An outcome that was not known may have been that it was done.
    assert answer.status == 201 or answer.value["code"] == "name_taken", answer
    yield "register"
    answer = curl(node(1), "/login", {"User": name, "Password": PASSWORD})
    assert answer.status == 200, answer
    token = answer.value["Token"]
    yield "log in on another node"
    answer = curl(node(2), "/me", token=token)
    assert (answer.status, answer.value["User"]) == (200, name)
    yield "be known on a third"
    answer = curl(node(0), "/rooms/general", {"Message": "as myself"}, token)
    assert answer.status == 201, answer
    yield "post as oneself"
    assert curl(node(1), "/rooms/general", {"Message": "m", "User": "another"}, token).status == 403
    assert curl(node(1), "/rooms/general", {"Message": "m", "User": name}).status == 401
    yield "be refused as another, and another as oneself"
    assert curl(node(2), "/logout", {}, token).status == 204
    since_s, before = time.monotonic(), [node for node in cluster if node.running()]
    yield "log out"
    alive = [node for node in cluster if node.running()]
    time.sleep(max(0.0, since_s + REVOKED_WITHIN_S - time.monotonic()))
    for each in alive:
        # Without a leader a node cannot ask whether a token that it does not know is a new one, and one that has not
        # heard of the end by then answers local reads until it does.
        if alive == before:
            assert curl(each, "/rooms/general?consistency=local", token=token, once=True).status in (401, 503)
        assert curl(each, "/rooms/general", {"Message": "too late"}, token, once=True).status in (401, 503)
    for each in alive:
        answer = curl(each, "/rooms/general", {"Message": "too late"}, token)
        assert (answer.status, answer.value["code"]) == (401, "token_invalid")
        assert curl(each, "/rooms/general?consistency=local", token=token).status == 401
    texts = [m["Message"] for m in curl(node(0), "/rooms/general").value if m["User"] == name]
    assert texts == ["as myself"]


def test_an_accounts_steps_work_by_curl(shared_cluster: Cluster) -> None:
    assert len(list(steps(shared_cluster, "zoe"))) == 6


@pytest.mark.sampled(2)
@pytest.mark.parametrize("moment", range(6))
def test_the_leader_may_die_between_any_two_steps(shared_cluster: Cluster, moment: int) -> None:
    for number, _ in enumerate(steps(shared_cluster, f"user{moment}x")):
        if number == moment:
            (dead := shared_cluster.leader()).kill()
    dead.start()
    dead.wait_ready()


def test_a_revoked_token_is_soon_refused_by_every_node(shared_cluster: Cluster) -> None:
    assert longest_s(revoke_tokens(shared_cluster)) < on_a_slow_machine(REVOKED_WITHIN_S)


def test_ten_wrong_passwords_a_minute_whichever_nodes_are_asked_and_whoever_leads(three_nodes: Cluster) -> None:
    """And nobody is kept out who is elsewhere, or has another name."""
    cluster, right = three_nodes, "correct horse battery"
    here, elsewhere = (
        httpx2.Client(transport=httpx2.HTTPTransport(local_address=f"127.0.0.{n}", verify=NO_TLS)) for n in (1, 2)
    )

    def login(node: Node, name: str, password: str, client: httpx2.Client = here) -> httpx2.Response:
        response = client.post(f"{node.url}/login", json={"User": name, "Password": password}, timeout=15)
        client.cookies.clear()
        return response

    for name in ("zoe", "max"):
        assert here.post(f"{cluster[1].url}/users", json={"User": name, "Password": right}, timeout=15).is_success
    for name in ("zoe", "nobody"):
        answers = [login(cluster[1 + number % 3], name, f"guess {number}") for number in range(14)]
        assert [answer.status_code for answer in answers] == [401] * 10 + [429] * 4
        assert 50 <= int(answers[-1].headers["retry-after"]) <= 60
    dead = cluster.leader()
    dead.kill()
    alive = [node for node in cluster if node.running()]
    cluster.leader()
    for node in alive:
        assert login(node, "ZOE", right).status_code == 429
        assert login(node, "nobody", right).status_code == 429
        assert login(node, "max", right).status_code == 200
        assert login(node, "zoe", right, elsewhere).status_code == 200
    dead.start()
    dead.wait_ready()


def secrets_in(data: bytes, secrets: list[str]) -> list[str]:
    return [secret for secret in secrets if secret.encode() in data]


def test_no_secret_is_in_any_file_line_metric_or_process_list(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, "--log-level", "debug").start()
    password_file = cluster.directory.parent / f"{cluster.directory.name}-password"
    password_file.write_text("password-of-root-4711\n")
    found: list[str] = []
    try:
        url = cluster[1].url
        command = [*raft_chat(), "user", "add", "root", "--admin", "--url", url, "--password-file", str(password_file)]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            while process.poll() is None:
                found += secrets_in(_process_list(), ["password-of-root-4711"])
                time.sleep(0.05)
            assert process.stdout is not None
            said = process.stdout.read()
            assert process.returncode == 0, said
    finally:
        password_file.unlink()
    secrets = ["password-of-root-4711", "password-of-zoe-4712", "wrong-password-4713", "password-of-zoe-4714"]
    client = httpx2.Client(timeout=15, verify=NO_TLS)
    client.post(f"{cluster[2].url}/users", json={"User": "zoe", "Password": secrets[1]})
    for node, name, password in ((cluster[1], "zoe", secrets[1]), (cluster[3], "root", secrets[0])):
        secrets.append(client.post(f"{node.url}/login", json={"User": name, "Password": password}).json()["Token"])
        client.cookies.clear()
    zoe, root = ({"Authorization": f"Bearer {token}"} for token in secrets[-2:])
    made = client.post(f"{cluster[1].url}/me/tokens", json={"Label": "bot"}, headers=zoe).json()
    secrets.append(made["Token"])
    answers = [
        client.post(f"{cluster[1].url}/login", json={"User": "zoe", "Password": secrets[2]}),
        client.post(f"{cluster[1].url}/login", content=f'{{"User":"zoe","Password":"{secrets[2]}"'),
        client.get(f"{cluster[1].url}/me", headers={"Authorization": f"Bearer {secrets[-1]}x"}),
        client.put(
            f"{cluster[2].url}/me/password", json={"Password": secrets[1], "NewPassword": secrets[3]}, headers=zoe
        ),
        client.post(f"{cluster[2].url}/rooms/general", json={"Message": "m"}, headers=zoe),
        client.get(f"{cluster[2].url}/users", headers=root),
        client.get(f"{cluster[2].url}/users/zoe/sessions", headers=root),
        *(client.get(f"{node.url}/metrics") for node in cluster),
    ]
    assert [answer.status_code for answer in answers[:7]] == [401, 400, 401, 204, 201, 200, 200]
    for answer in answers:
        found += secrets_in(answer.content, secrets)
    found += secrets_in(_process_list(), secrets)
    for node in cluster:
        assert node.stop() == 0
    # The hash of a password is to be found, so what is searched is what there is.
    everything = b"".join(path.read_bytes() for path in Path(cluster.directory).rglob("*") if path.is_file())
    assert everything.count(b"$argon2id$v=19$m=19456,t=2,p=1$") >= 3 * 3
    assert len(re.findall(b'"Digest":"[0-9a-f]{64}"', everything)) >= 3 * 3
    found += secrets_in(everything, secrets)
    assert not found


def _process_list() -> bytes:
    return subprocess.run(["ps", "axeww", "-o", "args"], capture_output=True, check=True).stdout
