"""Random faults of every kind, one member at a time, under load: no loss, one leader a term, one history.

`ROUNDS` sets the number of rounds and `ROUNDS_SEED` the seed. The next round begins when the cluster is healthy again.
A failure reports the seed and the steps taken.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import random
import shutil
import time
from collections import Counter, defaultdict
from collections.abc import Awaitable, Callable, Iterable
from typing import Any

import httpx2
import pytest

from tests.support.fresh import FRESH
from tests.support.nodes.checker import check
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.load import Load
from tests.support.plain import NO_TLS

ROUNDS = int(os.environ.get("ROUNDS", "10"))
SEED = int(os.environ.get("ROUNDS_SEED", random.SystemRandom().randrange(1_000_000) if FRESH else 1))
VOTERS_MIN, MEMBERS_MAX = 3, 5
SETTLED_S = 60.0
FLAGS = ("--segment-size", "512KiB")


class Rounds:
    """What is done to the cluster, and how it is seen that all is well. `story` tells what was done."""

    def __init__(self, cluster: Cluster, load: Load, random: random.Random) -> None:
        self.cluster = cluster
        self.load = load
        self.story: list[str] = []
        self.leaders: defaultdict[int, set[int]] = defaultdict(set)
        """Term → who was seen to lead it."""
        self._random = random
        self._copies: dict[int, int] = {}
        """Node → member's life (number of its directory) that there is a copy of."""
        self._incarnations: Counter[int] = Counter()

    @property
    def members(self) -> list[Node]:
        return self.load.nodes

    async def ask(self, method: str, path: str, **arguments: Any) -> httpx2.Response:
        """Of any member, until it is done. What may be repeated, is; everything else fails the test."""
        deadline_s = time.monotonic() + SETTLED_S
        while True:
            node = self._random.choice([node for node in self.members if node.running()])
            with contextlib.suppress(httpx2.TransportError):
                async with httpx2.AsyncClient(timeout=30, verify=NO_TLS) as client:
                    answer = await client.request(method, f"{node.url}{path}", **arguments)
                if answer.status_code < 300:
                    return answer
                assert answer.json()["retryable"], answer.text
            assert time.monotonic() < deadline_s, f"{method} {path} was not done"
            await asyncio.sleep(0.1)

    async def roles(self) -> dict[int, str]:
        said = (await self.ask("GET", "/raft")).json()
        return {member["ID"]: member["Role"] for member in said["Members"]}

    async def settle(self) -> int:
        """Until all members are up and ready, count, and follow one leader. The term."""
        deadline_s = time.monotonic() + SETTLED_S
        said: list[dict[str, Any]] = []
        while True:
            with contextlib.suppress(httpx2.TransportError, ValueError):
                async with httpx2.AsyncClient(timeout=5, verify=NO_TLS) as client:
                    answers = [await client.get(f"{node.url}/raft") for node in self.members]
                    ready = [(await client.get(f"{node.url}/readyz")).status_code for node in self.members]
                said = [answer.json() for answer in answers if answer.status_code == 200]
                for one in said:
                    if one["Role"] == "leader":
                        self.leaders[one["Term"]].add(one["ID"])
                agree = len({(one["Leader"], one["Term"]) for one in said}) == 1 and len(said) == len(self.members)
                leads = next((one for one in said if one["Role"] == "leader"), None)
                if agree and leads is not None and set(ready) == {200} and not any(map(troubled, said)):
                    return int(leads["Term"])
            assert time.monotonic() < deadline_s, f"it does not settle: {said}"
            await asyncio.sleep(0.1)

    # What happens

    async def kill(self, node: Node) -> None:
        node.kill()
        await asyncio.sleep(self._random.uniform(0, 1.5))
        node.start()

    async def stop(self, node: Node) -> None:
        assert await asyncio.to_thread(node.stop) == 0
        node.start()

    async def wipe(self, node: Node) -> None:
        node.kill()
        shutil.rmtree(node.data_dir)
        self._incarnations[node.id] += 1
        node.start()

    async def copy(self, node: Node) -> None:
        """Kept for `put_back`; of a running node, as `cp -a` would."""
        copy = self._copy(node)
        shutil.rmtree(copy, ignore_errors=True)
        await asyncio.to_thread(shutil.copytree, node.data_dir, copy)
        self._copies[node.id] = self._incarnations[node.id]

    async def put_back(self, node: Node) -> None:
        if self._copies.get(node.id) != self._incarnations[node.id]:
            await self.copy(node)
            await self.load.acknowledges(50)
        node.kill()
        shutil.rmtree(node.data_dir)
        shutil.copytree(self._copy(node), node.data_dir)
        node.start()

    def _copy(self, node: Node) -> str:
        return str(node.directory / f"copy-{node.id}")

    async def remove(self, node: Node) -> None:
        self.members.remove(node)
        await self.ask("DELETE", f"/raft/{node.id}")
        await self._ends(node, 0)

    async def remove_one_that_is_down(self, node: Node) -> None:
        """It does not hear of it, and comes as an outsider: it moves no term, finds out, and ends."""
        node.kill()
        self.members.remove(node)
        await self.ask("DELETE", f"/raft/{node.id}")
        term = await self.settle()
        node.start()
        await self._ends(node, 0)
        assert await self.settle() == term, "an outsider moved the term"

    @staticmethod
    async def _ends(node: Node, code: int) -> None:
        assert node.process is not None
        assert await asyncio.to_thread(node.process.wait, 30) == code, node.tail()

    async def add(self, node: Node | None, role: str) -> None:
        """A new one, or one that was removed: with its old directory it is refused, with an empty one it is not."""
        returns, node = node is not None, node or self.cluster.new_node(*FLAGS)
        query = "" if role == "voter" else "?role=learner"
        await self.ask("POST", f"/raft/{node.id}{query}", content=self.cluster.peers[node.id - 1])
        if returns:
            node.start()
            await self._ends(node, 3)
            assert "raft-chat member invite" in node.tail()
        shutil.rmtree(node.data_dir, ignore_errors=True)
        self._incarnations[node.id] += 1
        # Whom it knew first may all be gone by now.
        command = [*node.command]
        command[command.index("--cluster") + 1] = ",".join(self.cluster.peers)
        node.command = command if "--join" in command else [*command, "--join"]
        node.start()
        self.members.append(node)
        await self._until_role(node, role)

    async def promote(self, node: Node) -> None:
        await self.ask("POST", f"/raft/{node.id}/promote")
        await self._until_role(node, "voter")

    async def demote(self, node: Node) -> None:
        await self.ask("POST", f"/raft/{node.id}/demote")

    async def transfer(self, node: Node) -> None:
        await self.ask("POST", "/raft/transfer", json={"To": node.id})

    async def _until_role(self, node: Node, role: str) -> None:
        deadline_s = time.monotonic() + SETTLED_S
        while (await self.roles()).get(node.id) != role:
            assert time.monotonic() < deadline_s, f"node {node.id} is no {role}"
            await asyncio.sleep(0.1)

    async def round(self) -> None:
        """One thing, drawn from what is possible now."""
        roles = await self.roles()
        voters = [node for node in self.members if roles[node.id] == "voter"]
        learners = [node for node in self.members if roles[node.id] == "learner"]
        away = [node for node in self.cluster.nodes if node not in self.members]
        pick = self._random.choice
        possible: list[tuple[str, Callable[[], Awaitable[None]]]] = [
            ("kill", lambda: self.kill(pick(self.members))),
            ("stop", lambda: self.stop(pick(self.members))),
            ("copy", lambda: self.copy(pick(self.members))),
            ("wipe", lambda: self.wipe(pick(self.members))),
            ("put back", lambda: self.put_back(pick(self.members))),
        ]
        if len(voters) > VOTERS_MIN:
            possible += [
                ("remove", lambda: self.remove(pick(voters))),
                ("remove one that is down", lambda: self.remove_one_that_is_down(pick(voters))),
                ("demote", lambda: self.demote(pick(voters))),
            ]
        if learners:
            possible += [
                ("promote", lambda: self.promote(pick(learners))),
                ("remove a learner", lambda: self.remove(pick(learners))),
            ]
        if len(self.members) < MEMBERS_MAX:
            possible += [
                ("add a voter", lambda: self.add(pick([*away, None]), "voter")),
                ("add a learner", lambda: self.add(pick([*away, None]), "learner")),
            ]
        if len(voters) > 1:
            possible.append(("transfer", lambda: self.transfer(pick(voters))))
        name, do = pick(possible)
        before = await self.settle()
        self.story.append(
            f"{name} (term {before}, voters {[n.id for n in voters]}, learners {[n.id for n in learners]})"
        )
        await do()
        after = await self.settle()
        # Whoever led may have gone, and have been made to once more; nobody else moves a term.
        assert after - before <= 4, f"{self.story[-1]}: the term went from {before} to {after}"
        await self.load.acknowledges(10)


def elections(nodes: Iterable[Node]) -> defaultdict[int, list[int]]:
    """Term → who became its leader, by all that the nodes wrote, and more exact than asking now and then."""
    leaders: defaultdict[int, list[int]] = defaultdict(list)
    for node in nodes:
        for line in node.output.read_text().splitlines():
            if '"Became leader"' in line:
                leaders[json.loads(line)["term"]].append(node.id)
    return leaders


def troubled(said: dict[str, Any]) -> bool:
    """Whether this node, or one that it leads, does not count yet."""
    return said.get("Recovery") is not None or any(member.get("Recovering") for member in said["Members"])


@pytest.mark.deep
@pytest.mark.timeout(60 + 60 * ROUNDS)
def test_whatever_happens_to_members_one_at_a_time(
    new_cluster: Callable[..., Cluster], figure: Callable[[str], None]
) -> None:
    cluster = new_cluster(3, *FLAGS).start()
    load = Load(cluster.nodes, ["general", "other"], seed=SEED)
    rounds = Rounds(cluster, load, random.Random(SEED))

    async def story() -> None:
        async with load.running(posters=3, pause_s=0.01):
            await load.acknowledges(20)
            for _ in range(ROUNDS):
                await rounds.round()
        await load.finish()

    try:
        asyncio.run(story())
    except BaseException as error:
        error.add_note(f"ROUNDS_SEED={SEED} ROUNDS={ROUNDS}\n" + "\n".join(rounds.story))
        raise
    assert check(load.history) == [], f"ROUNDS_SEED={SEED}"
    assert all(len(who) == 1 for who in rounds.leaders.values()), rounds.leaders
    elected = elections(cluster)
    assert rounds.leaders.keys() <= elected.keys()
    assert all(len(who) == 1 for who in elected.values()), elected
    done = Counter(line.partition(" (")[0] for line in rounds.story)
    figure(f"{ROUNDS} rounds (seed {SEED}), {load.acknowledged} posts, term {max(rounds.leaders)}: {dict(done)}")
