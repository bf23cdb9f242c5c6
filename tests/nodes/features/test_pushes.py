"""Pushes and inboxes on three real nodes: through kills of the leader, failing services, and a restore."""

from __future__ import annotations

import contextlib
import itertools
import math
import os
import random
import time
import uuid
from collections.abc import Callable, Sequence
from datetime import UTC, datetime, timedelta
from typing import Any

import httpx2
import pytest

from raftchat.client import SyncClient
from raftchat.server.jobs.push.backlog import UNREAD_FOR_S
from tests.support.nodes.aged import also_aged
from tests.support.nodes.cluster import Cluster, Node, command
from tests.support.nodes.people import PASSWORD, account
from tests.support.server.plain_inbox import Person, Said, act_at_random, require_plain_scan
from tests.support.server.team import Office
from tests.support.stand_ins.push_service import Phone, PushService
from tests.support.waiting import wait_for

pytestmark = pytest.mark.deep

SECONDS = int(os.environ.get("PUSH_SECONDS", "35"))
SEED = int(os.environ.get("PUSH_SEED", random.randrange(1 << 30) if os.environ.get("FRESH") else 1))
KILL_EVERY_S, STEP_S = 10, 0.1


class Failover(Office):
    """Asks the nodes in turn, until one has carried the request out."""

    def __init__(self, http: httpx2.Client, nodes: Sequence[Node]) -> None:
        self._http, self._nodes = http, itertools.cycle(nodes)

    def ask(self, method: str, path: str, token: str = "", body: Any = None, **headers: str) -> httpx2.Response:
        headers |= {"Authorization": f"Bearer {token}", "Idempotency-Key": uuid.uuid4().hex}

        def attempt() -> httpx2.Response | None:
            with contextlib.suppress(httpx2.TransportError):
                answer = self._http.request(method, next(self._nodes).url + path, json=body, headers=headers)
                return None if answer.status_code in (429, 503) else answer
            return None

        answer = wait_for(f"{method} {path}", attempt, 90)
        assert answer.is_success, (method, path, answer.text)
        return answer


class Ringing:
    """Which messages were worth a push to whom, over time. A pair is a person's name and a message's ID."""

    def __init__(self, people: list[Person]) -> None:
        self._people = people
        self.posted_s: dict[int, float] = {}
        self.now: set[tuple[str, int]] = set()
        self.always: set[tuple[str, int]] = set()
        """From their post until now."""
        self.until_s: dict[tuple[str, int], float] = {}
        """When they last ceased to be."""

    def note(self, talk: list[Said], began_s: float) -> None:
        """After each step, which began at that time."""
        now = {(one.name, s.id) for one in self._people for s in talk if not one.has_read(s) and one.reason(s)}
        self.always = {pair for pair in now if pair in self.always or pair[1] not in self.posted_s}
        self.until_s |= dict.fromkeys(self.now - now, time.monotonic())
        self.now = now
        if talk:
            self.posted_s.setdefault(talk[-1].id, began_s)

    def was_after(self, pair: tuple[str, int], time_s: float) -> bool:
        return pair in self.now or self.until_s.get(pair, -math.inf) >= time_s


def pushed_to(phones: dict[str, Phone]) -> list[tuple[str, int]]:
    tags = ((name, push["notification"]["tag"]) for name, phone in phones.items() for push in phone.pushes)
    return [(name, int(tag.removeprefix("message-"))) for name, tag in tags]


def make_rooms(office: Office, people: list[Person]) -> list[str]:
    """Two public rooms, a private one of six, and two direct ones."""
    first, closed = people[0].token, {"board": people[:6]}
    for room in "ab":  # `@all` reaches those who have joined.
        office.ask("PUT", f"/rooms/{room}", first, {"Create": True})
        for one in people:
            assert office.ask("PUT", f"/me/rooms/{room}", one.token, {"Joined": True}).is_success
    office.ask("PUT", "/rooms/board", first, {"Private": True})
    for one in people[1:6]:
        office.ask("PUT", f"/rooms/board/members/{one.name}", first, {})
    for group in people[:2], people[4:7]:
        direct = office.ask("POST", "/direct", group[0].token, {"Users": [one.name for one in group[1:]]})
        closed[direct.json()["Name"]] = group
    for one in people:
        one.lost = {room for room, members in closed.items() if one not in members}
    return ["a", "b", *closed]


@pytest.mark.timeout(SECONDS + 400)
@also_aged
def test_what_is_meant_is_pushed_and_nothing_else_while_leaders_are_killed(three_nodes: Cluster) -> None:
    print(f"Repeat with PUSH_SEED={SEED}")
    cluster, choose = three_nodes, random.Random(SEED)
    people = [Person(name, account(cluster[1], name)) for name in (f"person{letter}" for letter in "abcdefghij")]
    # Pushes to somebody at a page wait. So what happens to a message meanwhile surely comes before its push.
    at_page, asleep, leavers = people[1:5], people[9], people[4:6]
    with PushService() as service, httpx2.Client(timeout=15) as http, SyncClient(cluster[1].url) as operator:
        operator.set_push_settings(allowed=[service.url])
        office, phones = Failover(http, cluster.nodes), {one.name: Phone(service) for one in people}
        for one in people:
            office.ask("POST", "/me/devices", one.token, phones[one.name].subscription)
        begin, end = (f"{datetime.now(UTC) + timedelta(hours=hours):%H:%M}" for hours in (-1, 6))
        office.ask("PUT", "/me/settings", asleep.token, {"QuietFrom": begin, "QuietTo": end})
        rooms, talk, ringing = make_rooms(office, people), list[Said](), Ringing(people[:9])

        def set_active(active: bool) -> None:
            for one in at_page:
                office.ask("PUT", "/me/activity", one.token, {"Active": active})

        def talk_while(goes_on: Callable[[], bool]) -> None:
            while goes_on():
                began_s = time.monotonic()
                act_at_random(office, choose, people, talk, rooms)
                ringing.note(talk, began_s)
                time.sleep(max(0, began_s + STEP_S - time.monotonic()))

        def talk_for(seconds: float) -> None:
            until_s = time.monotonic() + seconds
            talk_while(lambda: time.monotonic() < until_s)

        set_active(True)
        talk_for(SECONDS % KILL_EVERY_S)
        for left in range(SECONDS // KILL_EVERY_S, 0, -1):
            next_s, leader = time.monotonic() + KILL_EVERY_S, cluster.leader()
            leader.kill()
            talk_for(2)
            leader.start()
            talk_while(lambda leader=leader: not leader.ready())
            if left == 1:
                for one in leavers:
                    office.ask("DELETE", f"/rooms/board/members/{one.name}", people[0].token)
                    one.lost.add("board")
                    ringing.note(talk, time.monotonic())
            for _ in range(2):  # As pages repeat it. The node that was started knows of nobody.
                set_active(True)
                talk_for(max(0.5, (next_s - time.monotonic()) / 2))
            talk_for(next_s - time.monotonic())
        left_s = time.monotonic()
        set_active(False)

        with contextlib.suppress(AssertionError, TimeoutError):  # The assertion below tells what is missing.
            wait_for("all pushes", lambda: ringing.always <= set(pushed_to(phones)), 60, 1)
        for node, one in itertools.product(cluster, people):
            require_plain_scan(Failover(http, [node]), one, talk)
        pushed = pushed_to(phones)

    def earliest_s(name: str, message: int) -> float:
        waits = any(one.name == name for one in at_page)
        return min(left_s, ringing.posted_s[message] + (UNREAD_FOR_S - 1) * waits)

    assert ringing.always - set(pushed) == set()
    assert [pair for pair in pushed if not ringing.was_after(pair, earliest_s(*pair))] == []
    withheld = [pair for pair in ringing.until_s if not ringing.was_after(pair, earliest_s(*pair))]
    print(
        f"{len(talk)} messages, {len(pushed)} pushes, {len(pushed) - len(set(pushed))} twice, {len(withheld)} withheld"
    )
    assert ringing.always, "the talk must have had something to push"
    assert withheld, "and something to take back"


def test_failing_services_cost_the_others_nothing_and_are_told_and_a_restore_is_silent(
    new_cluster: Callable[..., Cluster],
) -> None:
    cluster = new_cluster(3, "--workers", "1").start()
    urls, leader = [node.url for node in cluster], cluster.leader()
    with contextlib.ExitStack() as stack:
        kinds = "good", "hangs", "forbidden", 400, 410, 429, 500
        services = {kind: stack.enter_context(PushService()) for kind in kinds}
        phones = {kind: Phone(service) for kind, service in services.items()}
        zoe, yan = (stack.enter_context(SyncClient(urls, token=account(leader, name))) for name in ("zoe", "yan"))
        operator = stack.enter_context(SyncClient(cluster.followers()[0].url))
        key = operator.set_push_settings(allowed=[service.url for service in services.values()]).key
        for phone in phones.values():
            yan.add_device(phone.subscription)
        operator.set_push_settings(allowed=[each.url for kind, each in services.items() if kind != "forbidden"])
        services["hangs"].answers.clear()
        for status in 400, 410, 429, 500:
            services[status].refuse(status, f"reason {status} for {phones[status].path}")

        texts = [f"@yan {number}" for number in range(5)]
        for text in texts:
            zoe.post("a", text)
        wait_for("the good service has all", lambda: phones["good"].texts == texts, 30)
        assert len(services["hangs"].got) <= 1, "before the first push to the other service has timed out"

        def errors() -> dict[Any, str]:
            told = {each.origin: each.error for each in operator.push_settings().services}
            return {kind: told[service.url] for kind, service in services.items() if service.url in told}

        wait_for("the time-out is told", lambda: errors()["hangs"], 60, 0.5)
        assert errors() == {
            "good": "",
            "hangs": "The receiver did not answer in time.",
            "forbidden": "This service is no longer allowed.",
            400: "The receiver answered 400 Bad Request. It said: reason 400 for /push/…",
            429: "The receiver answered 429 Too Many Requests. It said: reason 429 for /push/…",
            500: "The receiver answered 500 Internal Server Error. It said: reason 500 for /push/…",
        }
        assert (phones[400].texts, phones[410].texts, services["forbidden"].got) == (texts, texts[:1], [])
        assert all(set(phones[status].texts[1:]) == {texts[0]} for status in (429, 500)), "repeated, and in order"

        for status in 429, 500:
            services[status].status = 201
        services["hangs"].answers.set()
        wait_for("all is made up for", lambda: all(texts[-1] in phones[k].texts for k in ("hangs", 429, 500)), 90, 0.5)

        def counted(what: str) -> float:
            return sum(node.metrics()[f"raftchat_pushes_{what}_total"] for node in cluster)

        attempts = sum(len(service.got) for kind, service in services.items() if kind != 410)
        wait_for("the metrics", lambda: (counted("sent"), counted("failed")) == (20, attempts - 20), 10, 0.2)
        logs = "".join(node.output.read_text() for node in cluster)
        assert "reason 400" in logs
        assert not any(phone.path[-20:] in logs for phone in phones.values())

        for node in cluster:
            node.kill()
        (single,) = again = new_cluster(1, "--workers", "1")
        command("restore", leader.data_dir, "--cluster", again.peers[0], "--data-dir", single.data_dir)
        again.start()
        zoe, yan, operator = (stack.enter_context(SyncClient(single.url)) for _ in range(3))
        for chat, name in (zoe, "zoe"), (yan, "yan"):
            chat.login(name, PASSWORD)
        assert (operator.push_settings().key, operator.push_settings().on, yan.devices()) == (key, False, ())
        yan.add_device(phones["good"].subscription)
        zoe.post("a", "@yan while it is silent")
        operator.set_push_settings(on=True)
        zoe.post("a", "@yan again")
        wait_for("pushes go on", lambda: len(phones["good"].pushes) > len(texts), 30)
        assert phones["good"].texts == [*texts, "@yan again"]
