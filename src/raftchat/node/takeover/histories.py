"""Finds the nodes of other histories of this cluster, exchanges what only each side holds, and carries out
`fork_resolution.py`.

Former members find a survivor, because they keep dialling it. Two survivors do not dial each other, so each asks the
members that it has left behind. Once met, both sides exchange their `History` every second by `GET /raft/cluster`.
What a node has learnt is in its status, from which `server/jobs/health/checks/histories.py` tells the administrators.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import time
from collections.abc import Callable, Coroutine, Iterable
from functools import partial
from math import inf
from typing import Any, NoReturn

import msgspec

from raftchat import _log
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.console.exits import NodeFailed
from raftchat.datadir import histories, notes, removed
from raftchat.datadir.cluster_view import ClusterView
from raftchat.datadir.files import write_durably
from raftchat.datadir.histories import Fork, History, Holdings, OtherNode, Others, Presence, what_only_it_holds
from raftchat.datadir.identity import Identity
from raftchat.ipc.cluster_time import boot_ms, wall_ms
from raftchat.node.takeover import fork_resolution
from raftchat.node.takeover.diverged_writes import Tally, last_shared
from raftchat.node.takeover.fork_resolution import Fate
from raftchat.peers import cluster_info
from raftchat.peers.handshake_messages import is_peer_url
from raftchat.peers.security import PeerSecurity
from raftchat.raft import Raft

log = logging.getLogger(__name__)

ROUND_S = 1.0
_PAUSE_S = 0.05
_SEARCH_S = 10.0
"""How often to poll the nodes that are not known to run."""
_SEARCH_FOR_MS = 30 * 86_400_000
"""How long to poll former members. Later, a stranger may have the address. A survivor that starts still calls here."""
_SILENT_S = 15.0
_GAP_ELECTIONS = 10
"""A node that has had no leader for this many election timeouts has stopped serving."""


class Host(msgspec.Struct):
    """What `Histories` needs of the Raft process."""

    log: _log.Log
    raft: Raft
    state: Callable[[], ChatState]
    """The maintenance thread's state. Only single values are read from it."""
    refuse_writes: Callable[[], None]
    fail: Callable[[NodeFailed], NoReturn]
    now_ms: Callable[[], int]
    """The cluster's time, by which entries are dated."""


class Histories:
    def __init__(self, config: Config, own: Identity, data_dir: str, security: PeerSecurity, host: Host) -> None:
        self._own, self._data_dir, self._security, self._host = own, data_dir, security, host
        self._epochs = (*own.ended_epochs, own.epoch)
        self._gap_ms = max(_GAP_ELECTIONS * config.election_timeout_ms, 5000 * ROUND_S)
        self._led_since_ms = self._led_ms = -inf
        stored = notes.read(data_dir, histories.OTHERS, Others)
        stored = stored if stored is not None and stored.epoch == own.epoch else Others(own.epoch)
        self._nodes = {(each.epoch, each.node): each for each in stored.nodes}
        self._goes_on = stored.goes_on
        self._stored = self._note()
        self._heard_s = dict.fromkeys(self._nodes, time.monotonic())
        self._former = notes.read(data_dir, histories.FORMER, histories.FormerMembers) if own.ended_epochs else None
        self._tallies: dict[int, Tally] = {}
        self._holds: dict[int, Holdings] = {}
        self._presence: Presence = "running"
        self._to_ask: set[str] = set()
        self._asking: dict[str, asyncio.Task[None]] = {}
        self._deciding, self._storing = asyncio.Lock(), asyncio.Lock()
        self._wake = asyncio.Event()

    # What the Raft process asks and reports

    def history(self) -> History:
        own, forks = self._own, self._forks()
        return History(
            own.cluster_id,
            own.member_id,
            own.own_url,
            self._epochs,
            forks,
            self._served_ms(),
            os.path.abspath(self._data_dir),
            self._holds,
            self._goes_on,
            self._presence,
        )

    def as_member(self) -> dict[str, Any]:
        """Return the field `OtherHistories` of `GET /raft`, or an empty dict if no other history is known."""
        # Leave out a running history until its fate is decided: one of the two is likely to end within a moment.
        nodes = [each for each in self._nodes.values() if each.presence != "running" or each.epoch in self._goes_on]
        return {"OtherHistories": msgspec.to_builtins(nodes)} if nodes else {}

    def note_leader(self) -> None:
        """Count this history as serving now, if it has a leader. Call it when the leader changes."""
        if self._host.raft.leader:
            if (now_ms := boot_ms()) > self._led_ms + self._gap_ms:
                self._led_since_ms = now_ms
            self._led_ms = now_ms

    def refused_by(self, url: str) -> None:
        """Schedule a query of the node at `url`, which says that it has ended this node's epoch."""
        if not any(each.url == url and each.presence == "running" for each in self._nodes.values()):
            self._to_ask.add(url)
            self._wake.set()

    def told(self, theirs: History) -> None:
        """Record the history that another node has sent with its request, and start comparing it with this node's."""
        if self._is_other(theirs.cluster_id, theirs.epochs) and is_peer_url(theirs.url):
            self._record(self._node_of(theirs))
            if theirs.presence == "running":
                self._spawn(f"told by {theirs.url}", partial(self._compare, theirs, [theirs.url]))

    async def run(self) -> None:
        search_s = round_s = -inf
        while True:
            self.note_leader()
            urls, self._to_ask = self._to_ask, set()
            if (now_s := time.monotonic()) >= round_s + ROUND_S:
                round_s = now_s
                urls |= set(self._urls("running"))
                if now_s >= search_s + _SEARCH_S:
                    search_s = now_s
                    urls |= {*self._urls("silent", "stopped"), *self._left_behind()}
            for url in urls:
                self._spawn(url, partial(self._visit, url))
            if self._nodes:
                self._tidy(now_s)
                await self._store()
            for name in [name for name, task in self._asking.items() if task.done()]:
                self._asking.pop(name).result()
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(self._wake.wait(), ROUND_S)
                self._wake.clear()
                await asyncio.sleep(_PAUSE_S)

    async def stop(self) -> None:
        """Log what only this history holds, and tell the running nodes of other histories. Call it after writes end."""
        if urls := self._urls("running"):
            async with self._deciding:
                self._presence = "stopped"
                for epoch in list(self._tallies):
                    held = await self._count(epoch)
                    words = what_only_it_holds(self._data_dir, self._in_words(held), self._own.epoch, held.after)
                    log.warning("This node stops beside another history of its chat. %s", words)
                await self._ask_all(urls, self.history())
        await self._store()

    # This node's history

    def _served_ms(self) -> int:
        self.note_leader()
        return max(1, round(self._led_ms - self._led_since_ms)) if self._host.raft.leader else 0

    def _forks(self) -> dict[int, Fork]:
        entries, takeovers, forks = self._host.log, self._host.state().takeovers, {}
        for epoch in self._own.ended_epochs:
            if (index := takeovers.kept.get(epoch)) is not None:
                try:
                    # A takeover by version 0.5.0 has left its term and time only in the log.
                    term, time_ms = takeovers.ends.get(epoch) or (
                        entries.term_at(index),
                        entries.entries(index + 1, index + 1)[0].time_ms,
                    )
                    age_ms = self._host.now_ms() - time_ms
                    forks[epoch] = Fork(index, term, age_ms if age_ms >= 0 else None)
                except IndexError, _log.LogError:
                    forks[epoch] = Fork(index, 0, None)
        return forks

    async def _count(self, epoch: int) -> Holdings:
        sender = self._host.state().health.sender
        name = "raft-chat" if sender is None else sender.name
        held = self._holds[epoch] = await self._tallies[epoch].holdings(self._host.raft.commit_index, name)
        return held

    def _in_words(self, held: Holdings) -> str:
        accounts = self._host.state().accounts.by_id
        return held.in_words(lambda id: account.name if (account := accounts.get(id)) else "")

    # Meeting another history

    def _is_other(self, cluster_id: str, epochs: tuple[int, ...]) -> bool:
        is_related = cluster_id == self._own.cluster_id and fork_resolution.last_common(self._epochs, epochs)
        return bool(is_related) and epochs[-1] != self._own.epoch and not self._host.raft.is_new

    def _urls(self, *presences: Presence) -> list[str]:
        return [each.url for each in self._nodes.values() if each.presence in presences]

    def _left_behind(self) -> set[str]:
        if self._former is None or wall_ms() > self._former.time_ms + _SEARCH_FOR_MS:
            return set()
        return {*self._former.urls} - {*self._host.raft.membership.members.values(), *self._urls("ended")}

    def _spawn(self, name: str, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Start `work` unless a task of this name runs. With a task per node, a silent node delays no other."""
        if name in self._asking and self._asking[name].done():
            self._asking.pop(name).result()
        if name not in self._asking:
            self._asking[name] = asyncio.create_task(work())

    async def _ask(self, url: str, telling: History | None = None) -> ClusterView | None:
        try:
            return await asyncio.to_thread(cluster_info.fetch, url, self._own.member_id, self._security, telling)
        except (OSError, ValueError) as error:
            if isinstance(error, ConnectionRefusedError):
                self._has_left(url)
            return None

    def _has_left(self, url: str) -> None:
        """Mark the nodes at this URL as stopped: the machine answers, but no node of another history does."""
        for key, node in self._nodes.items():
            # A node that still calls is only behind a firewall.
            if node.url == url and node.presence != "ended" and time.monotonic() > self._heard_s[key] + 3 * ROUND_S:
                node.is_count_stale |= node.presence != "stopped"
                node.presence = "stopped"

    async def _ask_all(self, urls: Iterable[str], telling: History | None = None) -> list[ClusterView]:
        return [view for view in await asyncio.gather(*(self._ask(url, telling) for url in urls)) if view]

    async def _visit(self, url: str) -> None:
        # The URL may have a new owner, so send this history only to a node that has proved to be of this cluster.
        view = await self._ask(url, self.history() if url in self._urls("running") else None)
        if view is None:
            return
        if view.is_new or not self._is_other(view.cluster_id, (*view.ended_epochs, view.epoch)):
            self._has_left(url)
        else:
            self._record(self._node_of(view.history))
            await self._compare(view.history, [url, *view.members.values()])

    async def _compare(self, theirs: History, urls: list[str]) -> None:
        """Count what only this history holds, and decide once whether it goes on beside the other."""
        epoch, common = theirs.epochs[-1], fork_resolution.last_common(self._epochs, theirs.epochs)
        async with self._deciding:
            forks = [each.forks.get(common) for each in (self.history(), theirs) if common != each.epochs[-1]]
            if None in forks or self._presence != "running":
                return
            after = last_shared(self._host.log, filter(None, forks))
            if epoch not in self._tallies or self._tallies[epoch].after != after:
                self._tallies[epoch] = Tally(self._host.log, after)
            await self._count(epoch)
            if epoch in self._goes_on or theirs.presence != "running":
                return
            if common == self._own.epoch:
                fellows = await self._fellows()
                await self._count(epoch)
                decided = fork_resolution.of_former_member(self.history(), fellows, theirs, self._host.now_ms())
            elif common == epoch:
                decided = fork_resolution.of_survivor(
                    self.history(), theirs, is_alone=len(self._host.raft.membership.members) == 1
                )
            else:
                decided = Fate.GOES_ON
            await self._carry_out(decided, epoch, urls)

    async def _fellows(self) -> list[ClusterView]:
        own = self._own
        views = await self._ask_all({*self._host.raft.membership.members.values()} - {own.own_url})
        return [view for view in views if (view.cluster_id, view.epoch) == (own.cluster_id, own.epoch)]

    async def _carry_out(self, decided: Fate, epoch: int, urls: list[str]) -> None:
        if decided is Fate.ENDS:
            await self._end(epoch, urls)
        elif decided is not Fate.UNDECIDED and epoch not in self._goes_on:
            log.error("Another history of this chat runs at %s. `raft-chat status` says what to do", urls[0])
            self._goes_on[epoch] = decided is Fate.NEVER_STOPPED
            await self._store()

    async def _end(self, epoch: int, urls: list[str]) -> NoReturn:
        """Tell the other history what only this one holds, and exit. A graceful stop would acknowledge more posts."""
        self._host.refuse_writes()
        ended = removed.Ended(urls[0], epoch=self._own.epoch, was_survivor=epoch in self._own.ended_epochs)
        if epoch in self._tallies:
            held = await self._count(epoch)
            ended.holds, ended.after, self._presence = self._in_words(held), held.after, "ended"
            if not await self._ask_all({*urls} - {self._own.own_url}, self.history()):
                await asyncio.sleep(3 * ROUND_S)  # Only the other side can connect, and it asks every round.
        try:
            removed.store_ended(self._data_dir, ended)
        except OSError as error:  # After another start, the node decides again.
            log.error("This node is no longer a member, but cannot record that on disk", extra={"error": str(error)})
        self._host.fail(removed.left_behind(self._data_dir, ended))

    # The notes

    def _node_of(self, theirs: History) -> OtherNode:
        node = OtherNode(theirs.epochs[-1], theirs.node, theirs.url, theirs.presence, data_dir=theirs.data_dir)
        if (held := theirs.holds.get(self._own.epoch)) is not None:
            node.holds, node.posts, node.after = self._in_words(held), fork_resolution.posts(held), held.after
        return node

    def _record(self, node: OtherNode) -> None:
        key = node.epoch, node.node
        before = self._nodes.get(key)
        if before is not None and before.presence == "ended" and time.monotonic() < self._heard_s[key] + _SILENT_S:
            return  # Ignore an answer that was sent before the node ended.
        if before is not None and node.holds is None and node.data_dir:  # The node has restarted, and not counted yet.
            node = msgspec.structs.replace(before, presence=node.presence)
        if (held := self._holds.get(node.epoch)) is not None:
            node.own_holds = self._in_words(held)
        self._nodes[key], self._heard_s[key] = node, time.monotonic()

    def _tidy(self, now_s: float) -> None:
        for key, node in list(self._nodes.items()):
            if now_s <= self._heard_s[key] + _SILENT_S:
                continue
            if node.presence == "running":
                node.presence = "silent"
            elif node.presence == "ended" and node.holds == "":
                del self._nodes[key]
        with contextlib.suppress(OSError):
            os.unlink(os.path.join(self._data_dir, histories.DISMISSED))
            self._nodes = {key: node for key, node in self._nodes.items() if node.presence == "running"}

    def _note(self) -> bytes:
        return msgspec.json.encode(Others(self._own.epoch, [*self._nodes.values()], self._goes_on))

    async def _store(self) -> None:
        async with self._storing:
            if (note := self._note()) != self._stored:
                with contextlib.suppress(OSError):  # A full disk is a problem of its own. The next round tries again.
                    await asyncio.to_thread(write_durably, os.path.join(self._data_dir, histories.OTHERS), note)
                    self._stored = note
