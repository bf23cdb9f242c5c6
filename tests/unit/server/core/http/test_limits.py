"""A worker's limits for each client address: connections, and posts over any transport."""

from __future__ import annotations

import contextlib
import json
import socket
import ssl
from collections.abc import Callable
from functools import partial
from pathlib import Path

import pytest
from websockets.sync.client import connect

from raftchat.chat.accounts.account_commands import Role, SessionKind
from raftchat.chat.accounts.accounts import Account, Session
from raftchat.config import Config
from raftchat.ipc.frames import Refusal
from raftchat.server import http_server, server
from raftchat.server.core.http import rate_limits
from raftchat.server.core.http.rate_limits import (
    Connections,
    PostLimit,
    RegistrationLimit,
    address_key,
    is_local_address,
)
from raftchat.server.drivers.routes import own_account
from tests.support.certificates import Authority
from tests.support.rest import bearer, problem
from tests.support.server.people import login, member, register
from tests.support.server.worker import Worker, read_answer, running
from tests.support.waiting import wait_for


@pytest.mark.parametrize(
    ("one", "other", "same"),
    [
        ("10.0.0.1", "10.0.0.1", True),
        ("10.0.0.1", "10.0.0.2", False),
        ("2001:db8:1:2::1", "2001:db8:1:2:ffff::9", True),
        ("2001:db8:1:2::1", "2001:db8:1:3::1", False),
        ("::ffff:10.0.0.1", "10.0.0.1", True),
        ("fe80::1%eth0", "fe80::1%eth1", True),
    ],
)
def test_who_counts_as_one(one: str, other: str, same: bool) -> None:
    assert (address_key(one) == address_key(other)) is same


def test_only_this_machine_is_near() -> None:
    near = ["127.0.0.1", "127.9.9.9", "::1", "::ffff:127.0.0.1", ""]
    assert [host for host in (*near, "10.0.0.1", "::ffff:10.0.0.1", "2001:db8::1") if is_local_address(host)] == near


def test_counts_go_up_and_down_and_nothing_is_left() -> None:
    connections = Connections(Config(connections_per_address_max=2))
    assert [connections.enter("10.0.0.1") for _ in range(3)] == [True, True, False]
    assert connections.enter("10.0.0.2")
    assert all(connections.enter("127.0.0.1") for _ in range(5))
    connections.leave("10.0.0.1")
    assert not connections.enter("10.0.0.1"), "the one that was refused still leaves"
    for _ in range(3):
        connections.leave("10.0.0.1")
    assert connections.enter("10.0.0.1")
    connections.leave("10.0.0.1")
    connections.leave("10.0.0.2")
    for _ in range(5):
        connections.leave("127.0.0.1")
    assert len(connections) == 0
    unlimited = Connections(Config(connections_per_address_max=0))
    assert all(unlimited.enter("10.0.0.1") for _ in range(10_000))


def test_one_address_does_not_get_all_connections_and_sockets_count_until_they_end(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    made: list[Connections] = []

    def for_all(config: Config) -> Connections:
        made.append(Connections(config, lambda host: False))
        return made[0]

    monkeypatch.setattr(http_server, "Connections", for_all)
    with running(tmp_path, config=Config(connections_per_address_max=4)) as worker:
        assert worker.post("general", "one").status_code == 201  # the client keeps its connection
        with connect(f"ws://127.0.0.1:{worker.port}/ws"), connect(f"ws://127.0.0.1:{worker.port}/ws") as stream:
            held = socket.create_connection(("127.0.0.1", worker.port))
            wait_for("four", lambda: made[0]._counts.get("127.0.0.1") == 4)
            with socket.create_connection(("127.0.0.1", worker.port)) as surplus:
                answer = read_answer(surplus)
                assert answer.startswith(b"HTTP/1.1 429 ")
                assert b"retry-after: 60\r\n" in answer.lower()
                assert b'"too_many_connections"' in answer
            assert made[0].refused == 1
            stream.send(json.dumps({"RoomName": "general", "Message": "two", "User": "u"}))
            assert worker.post("general", "three").status_code == 201
            held.close()
            wait_for("left", lambda: made[0]._counts.get("127.0.0.1") == 3)
            with socket.create_connection(("127.0.0.1", worker.port)) as again:
                again.sendall(b"GET /livez HTTP/1.1\r\nHost: x\r\n\r\n")
                assert read_answer(again).startswith(b"HTTP/1.1 200 ")
        worker.client.close()
        wait_for("nobody", lambda: len(made[0]) == 0)


def test_posts_above_the_rate_are_answered_429_by_every_way_and_are_not_posted(tmp_path: Path) -> None:
    now_s = [1000.0]
    config = Config(post_rate_per_s=1, post_burst_ms=3_000)
    with running(tmp_path, config=config, clock_s=lambda: now_s[0]) as worker:
        assert [worker.post("general", f"{number}").status_code for number in range(4)] == [201, 201, 201, 429]
        short = worker.post("general", "short")
        long = worker.client.post(
            "/rooms/general", json={"Message": "l", "User": "u"}, headers={"Idempotency-Key": "k"}
        )
        for answer in (short, long):
            assert answer.status_code == 429
            assert answer.headers["retry-after"] == "1"
            assert answer.json()["code"] == "too_many_posts"
            assert answer.json()["retryable"] is True
        with connect(f"ws://127.0.0.1:{worker.port}/ws") as stream:
            stream.send(json.dumps({"RoomName": "general", "Message": "socket", "User": "u", "Key": "k2"}))
            while "Key" not in (said := json.loads(stream.recv(30))):
                continue
            assert said["Error"]["code"] == "too_many_posts"
            assert said["Key"] == "k2"
        assert worker.client.get("/rooms/general").status_code == 200, "reads are not limited"
        now_s[0] += 1
        assert worker.post("general", "later").status_code == 201
        assert worker.post("general", "too early").status_code == 429
        assert worker.texts("general", consistency="local") == ["0", "1", "2", "later"]


def test_whoever_may_not_post_more_may_not_register_more_either(tmp_path: Path) -> None:
    """An account is an entry in the log as a post is. Administrators have no limit."""
    now_s = [1000.0]
    config = Config(post_rate_per_s=1, post_burst_ms=3_000, password_memory_kib=64, password_passes=1)
    with running(tmp_path, config=config, clock_s=lambda: now_s[0]) as worker:

        def register(number: int, **more: str) -> int:
            account = {"User": f"user{number}", "Password": "correct horse", **more}
            return worker.client.post("/users", json=account).status_code

        assert register(0, Role="admin") == 201
        assert [register(number) for number in range(1, 5)] == [201, 201, 201, 429]
        now_s[0] += 1
        assert worker.post("general", "one").status_code == 201
        assert register(5) == 429
        entries = worker.raft.log.last_index
        login = worker.client.post("/login", json={"User": "user0", "Password": "correct horse"})
        worker.client.headers["Authorization"] = f"Bearer {login.json()['Token']}"
        worker.client.cookies.clear()
        assert [register(number) for number in range(6, 12)] == [201] * 6
        assert worker.raft.log.last_index == entries + 7


HERE, AWAY, ELSEWHERE = ("127.0.0.1", 1), ("10.0.0.1", 1), ("10.0.0.2", 1)


def a_session(account: int) -> Session:
    owner = Account(account, f"user{account}", (f"user{account}",), Role.MEMBER, 0)
    return Session(account + 1, owner, b"%032d" % account, SessionKind.LOGIN, "", None, 0, 1)


def is_taken(limit: PostLimit, client: tuple[str, int] | None, session: Session | None = None) -> bool:
    try:
        limit.check(client, session)
    except rate_limits.Problem as refused:
        return (refused.status, refused.code, refused.retryable) != (429, "too_many_posts", True)
    return True


def two_at_once(now_s: Callable[[], float] = lambda: 5.0) -> PostLimit:
    return PostLimit(Config(post_rate_per_s=1, post_burst_ms=2_000), now_s)


def test_the_rate_is_that_of_each_address() -> None:
    limit = two_at_once()
    for client in (AWAY, ELSEWHERE, HERE):
        assert [is_taken(limit, client) for _ in range(3)] == [True, True, False]
    assert is_taken(limit, None)
    unlimited = PostLimit(Config(), lambda: 5.0)
    assert all(is_taken(unlimited, AWAY, a_session(1)) for _ in range(100))


def test_the_rate_is_that_of_each_account_too_wherever_it_posts_from() -> None:
    limit = two_at_once()
    alice = a_session(1)
    assert [is_taken(limit, (f"10.0.0.{n}", 1), alice) for n in range(3)] == [True, True, False]
    assert is_taken(limit, ("10.0.0.2", 1), a_session(2)), "what was refused counts for no address"
    assert not is_taken(limit, None, alice)


def test_many_accounts_do_not_give_one_address_more() -> None:
    limit = two_at_once()
    assert [is_taken(limit, AWAY, a_session(n)) for n in range(3)] == [True, True, False]
    assert not is_taken(limit, AWAY), "guests have no more of that address"
    assert [is_taken(limit, ELSEWHERE, a_session(2)) for _ in range(2)] == [True] * 2, "what was refused did not count"


def test_who_is_logged_in_on_this_machine_counts_for_the_account_alone() -> None:
    """A proxy there has the clients of many accounts, and its address says nothing."""
    limit = two_at_once()
    for account in range(10):
        assert [is_taken(limit, HERE, a_session(account)) for _ in range(3)] == [True, True, False]
    assert [is_taken(limit, HERE) for _ in range(3)] == [True, True, False], "guests count for the address"
    assert is_taken(limit, HERE, a_session(10)), "and leave what is the account's"


def test_who_posts_too_much_is_told_when_both_may_go_on_and_whose_limit_it_is() -> None:
    alice = a_session(1)
    for client, session, whose in ((AWAY, None, "this address"), (HERE, alice, "this account")):
        limit = two_at_once()
        assert [is_taken(limit, client, session) for _ in range(2)] == [True] * 2
        with pytest.raises(rate_limits.Problem, match=f"{whose}; try again in 1 s") as refused:
            limit.check(client, session)
        assert (b"retry-after", b"1") in refused.value.headers()
    now_s = [1000.0]
    limit = PostLimit(Config(post_rate_per_s=0.25, post_burst_ms=8_000), lambda: now_s[0])
    assert [is_taken(limit, AWAY) for _ in range(2)] == [True] * 2
    now_s[0] += 3
    assert [is_taken(limit, HERE, alice) for _ in range(2)] == [True] * 2
    # The address may go on in 1 s.
    with pytest.raises(rate_limits.Problem, match="this account; try again in 4 s"):
        limit.check(AWAY, alice)


def test_accounts_and_addresses_that_post_no_more_are_forgotten() -> None:
    now_s = [1000.0]
    limit = two_at_once(lambda: now_s[0])
    for n in range(1_000):
        now_s[0] += 1
        assert is_taken(limit, (f"10.0.{n // 250}.{n % 250}", 1), a_session(n))
        assert len(limit) <= 4


def test_one_address_makes_so_many_accounts_an_hour(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(own_account, "RegistrationLimit", partial(RegistrationLimit, near=lambda host: False))
    now_s = [1000.0]
    config = Config(registrations_per_hour=2, password_memory_kib=64, password_passes=1)
    with running(tmp_path, config=config, clock_s=lambda: now_s[0]) as worker:
        root = member(worker, "root", Role="admin")
        assert register(worker, "one").status_code == 201
        problem(register(worker, "one"), 409, "name_taken", retryable=False)
        worker.raft.refuse = Refusal.NO_LEADER
        assert register(worker, "two").status_code == 503
        worker.raft.refuse = None
        assert register(worker, "two").status_code == 201, "what failed did not count"
        answer = register(worker, "three")
        problem(answer, 429, "too_many_registrations", retryable=True)
        assert answer.headers["retry-after"] == "1800"
        assert register(worker, "three", token=root).status_code == 201, "administrators have no limit"
        now_s[0] += 1800
        assert [register(worker, name).status_code for name in ("four", "five")] == [201, 429]


def test_this_machine_makes_any_number_of_accounts_and_so_does_everybody_without_a_limit() -> None:
    one, none = Config(registrations_per_hour=1), Config(registrations_per_hour=0)
    for config, client in ((one, HERE), (one, None), (none, AWAY)):
        limit = RegistrationLimit(config, lambda: 5.0)
        for _ in range(50):
            with limit.one(client):
                pass
    limit = RegistrationLimit(one, lambda: 5.0)
    for client in (AWAY, ELSEWHERE):
        with limit.one(client):
            pass
        with pytest.raises(rate_limits.Problem, match="in 3600 s"), limit.one(client):
            pass


@pytest.fixture
def everybody_is_far(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(server, "PostLimit", partial(PostLimit, near=lambda host: False))


LIMITED = Config(post_rate_per_s=1, post_burst_ms=3_000, password_memory_kib=64, password_passes=1)


def by_all_ways(worker: Worker, token: str) -> list[str | None]:
    """Codes of what is answered to four posts: by the short way, by the long one, and over sockets that know who it is
    from the handshake and from a frame."""
    body = {"Message": "m"} if token else {"Message": "m", "User": "guest"}
    codes: list[str | None] = []
    for headers in ({}, {"Idempotency-Key": str(worker.raft.log.last_index)}):
        answer = worker.client.post("/rooms/a", json=body, headers={**headers, **bearer(token)})
        codes.append(answer.json().get("code"))
    for handshake in (bearer(token), {}):
        with connect(f"ws://127.0.0.1:{worker.port}/ws", additional_headers=handshake) as stream:
            if token and not handshake:
                stream.send(json.dumps({"Token": token}))
            stream.send(json.dumps({"RoomName": "a", "Key": f"{worker.raft.log.last_index}", **body}))
            while "Key" not in (said := json.loads(stream.recv(30))) and "Ack" not in said:
                continue
            codes.append(said.get("Error", {}).get("code"))
    return codes


def test_logins_and_api_tokens_of_an_account_have_one_limit_by_whichever_way_they_post(tmp_path: Path) -> None:
    now_s = [1000.0]
    with running(tmp_path, config=LIMITED, clock_s=lambda: now_s[0]) as worker:
        alice, bob = member(worker, "alice"), member(worker, "bob")
        again = login(worker, "alice")
        api = worker.client.post("/me/tokens", json={}, headers=bearer(alice)).json()["Token"]
        now_s[0] += 60
        assert by_all_ways(worker, alice) == [None, None, None, "too_many_posts"]
        for token in (alice, again, api):
            assert by_all_ways(worker, token) == ["too_many_posts"] * 4
        # This is the node's own machine: neither others nor guests have less for it.
        assert by_all_ways(worker, bob) == [None, None, None, "too_many_posts"]
        assert by_all_ways(worker, "") == [None, None, None, "too_many_posts"]
        now_s[0] += 1
        refused = [("PUT", "/rooms/b", {"Private": True}), ("PATCH", "/rooms/a/messages/1", {"Message": "m"})]
        refused += [("PUT", "/rooms/b/members/bob", {}), ("DELETE", "/rooms/b/members/bob", {})]
        assert worker.client.post("/rooms/a", json={"Message": "m"}, headers=bearer(api)).status_code == 201
        for method, path, body in [*refused, ("POST", "/users", {"User": "carol", "Password": "correct horse"})]:
            answer = worker.client.request(method, path, json=body, headers=bearer(again))
            problem(answer, 429, "too_many_posts", retryable=True)
            assert answer.headers["retry-after"] == "1"


@pytest.mark.usefixtures("everybody_is_far")
def test_from_elsewhere_an_account_counts_for_its_address_as_well(tmp_path: Path) -> None:
    now_s = [1000.0]
    with running(tmp_path, config=LIMITED, clock_s=lambda: now_s[0]) as worker:
        alice, bob = member(worker, "alice"), member(worker, "bob")
        now_s[0] += 60
        assert by_all_ways(worker, alice) == [None, None, None, "too_many_posts"]
        assert by_all_ways(worker, bob) == ["too_many_posts"] * 4
        assert by_all_ways(worker, "") == ["too_many_posts"] * 4


def test_a_tls_handshake_that_is_not_finished_is_broken_off_and_others_are_served(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    own = authority.issue()
    trust = ssl.create_default_context(cafile=str(authority.path))
    with running(tmp_path, config=Config(tls_handshake_timeout_ms=3000), tls=(own.cert, own.key)) as worker:
        silent = [socket.create_connection(("127.0.0.1", worker.port), timeout=10) for _ in range(20)]
        for number, sock in enumerate(silent):
            sock.sendall(b"\x16\x03\x01\x02\x00"[: number % 6])
        with (
            socket.create_connection(("127.0.0.1", worker.port), timeout=10) as sock,
            trust.wrap_socket(sock, server_hostname="127.0.0.1") as tls,
        ):
            tls.sendall(b"GET /livez HTTP/1.1\r\nHost: x\r\n\r\n")
            assert read_answer(tls).startswith(b"HTTP/1.1 200 ")
            for one in silent:
                with contextlib.suppress(ConnectionError):
                    assert one.recv(4096) == b""
                one.close()
            tls.sendall(b"GET /livez HTTP/1.1\r\nHost: x\r\n\r\n")
            assert read_answer(tls).startswith(b"HTTP/1.1 200 ")
