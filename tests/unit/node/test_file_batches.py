"""A node that catches up fetches small files in batches. The real sender is at the other end of a socket pair."""

from __future__ import annotations

import errno
import io
import os
import socket
import threading
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

import pytest

from raftchat.config import Config
from raftchat.datadir.file_store import FileStore
from raftchat.ipc.file_requests import Holding
from raftchat.node.files import puller
from raftchat.node.files.local import LocalFiles
from raftchat.peers import file_transfer
from raftchat.peers.blocking_connection import PeerStream
from raftchat.peers.file_transfer import Answer, FileServer
from raftchat.peers.handshake import Welcome
from raftchat.peers.key_proof import ClusterKey

CONTENTS = [b"the file with the number %d" % number for number in range(5)] + [b""]


class Team:
    """Three nodes' file stores: node 1 lacks the files that nodes 2 and 3 have. This class is node 1's `Sources`."""

    def __init__(self, root: Path) -> None:
        self.nodes = {id: LocalFiles(Config(), str(root / str(id)), self, lambda: 1, lambda: None) for id in (1, 2, 3)}
        for id in self.nodes:
            (root / str(id)).mkdir()
        for id in (2, 3):
            self.digests = [self.nodes[id].store.add(io.BytesIO(content))[0] for content in CONTENTS]
        self.new = self.nodes[1]
        self.missing = self.new.inventory.missing
        for digest in self.digests:
            self.missing.add(digest, 0)
        self.asked: list[tuple[int, str]] = []
        self.on_its_way: Callable[[int, bytes], bytes] = lambda peer, answer: answer
        self.understood: Callable[[dict[str, Any]], dict[str, Any]] = lambda request: request

    def others(self) -> list[int]:
        return [2, 3]

    def are_current(self) -> bool:
        return True

    @contextmanager
    def ask(self, peer: int, request: dict[str, Any]) -> Iterator[Answer]:
        self.asked.append((peer, request["Want"]))
        ours, theirs = (Welcome(1, b"", b"", session=ClusterKey(bytes(32)).session(b"")) for _ in range(2))
        near, far = socket.socketpair()

        class Link(PeerStream):
            def send(link, data: bytes) -> None:
                super().send(data)
                FileServer(self.nodes[peer], 10)._run(theirs, far, None)
                with near.makefile("rb") as answer:
                    link._early = self.on_its_way(peer, answer.read())

        with closing(Link(near, ours)) as link:
            yield Answer(link, self.understood(request))

    def catch_up(self) -> None:
        self.new.puller._running.add(name := threading.current_thread().name)
        self.new.puller._fetch_all(name, self.missing.wanted, 0)

    def require_all(self) -> None:
        assert [Path(self.new.store.path(digest)).read_bytes() for digest in self.digests] == CONTENTS
        assert (os.listdir(self.new.store.incoming), len(self.missing.gone)) == ([], 0)
        assert self.new.puller.fetched_bytes == sum(map(len, CONTENTS))


@pytest.fixture
def team(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Team:
    monkeypatch.setattr(os, "fsync", lambda fd: None)
    monkeypatch.setattr(puller, "_FAILURE_PAUSE_S", 0)
    return Team(tmp_path)


@pytest.mark.parametrize(("batch_files", "batches"), [(6, 1), (4, 2)])
def test_a_batch_takes_one_connection_and_one_flush_of_the_directory(team: Team, monkeypatch, batch_files, batches):
    flushes = []
    monkeypatch.setattr(puller, "BATCH_FILES", batch_files)
    monkeypatch.setattr(FileStore, "sync", lambda store: flushes.append(len(team.missing.wanted)))
    team.catch_up()
    team.require_all()
    assert team.asked == [(2, "file")] * batches
    assert flushes == [6, 2][:batches], "a file counts as missing until its name is flushed"


@pytest.mark.parametrize(("limit_bytes", "requests"), [(2 * len(CONTENTS[0]), 3), (1, 6)])
def test_only_the_first_file_may_exceed_the_size_of_a_batch(team: Team, monkeypatch, limit_bytes, requests) -> None:
    monkeypatch.setattr(file_transfer, "MORE_MAX_BYTES", limit_bytes)
    team.catch_up()
    team.require_all()
    assert len(team.asked) == requests


def test_a_peer_without_support_for_batches_sends_the_files_one_by_one(team: Team) -> None:
    team.understood = lambda request: {name: value for name, value in request.items() if name != "More"}
    team.catch_up()
    team.require_all()
    assert (team.asked, team.new.puller.failure) == ([(2, "file")] * 6, "")


def test_a_file_that_one_peer_lacks_comes_from_the_other(team: Team) -> None:
    team.nodes[2].store.remove(team.digests[2])
    team.catch_up()
    team.require_all()
    assert team.asked == [(2, "file"), (2, "file"), (3, "file")]


def test_a_file_that_all_peers_lack_is_gone_and_the_files_after_it_arrive(team: Team) -> None:
    team.new.puller.catch_up = lambda: None
    for id in (2, 3):
        team.nodes[id].store.remove(team.digests[2])
    team.catch_up()
    assert list(team.missing.gone) == [team.digests[2]]
    assert set(team.new.store.hashes()) == set(team.digests) - {team.digests[2]}


@pytest.mark.parametrize("number", [0, 2, 5])
@pytest.mark.parametrize("rotten", [b"short", b"x" * len(CONTENTS[0])])
def test_a_damaged_file_is_reported_to_its_peer_and_comes_from_the_other(team: Team, number, rotten) -> None:
    Path(team.nodes[2].store.path(team.digests[number])).write_bytes(rotten)
    team.catch_up()
    team.require_all()
    assert team.nodes[2].inventory.damaged == {team.digests[number]}


@pytest.mark.parametrize("at", [0, 3, 20, 40, 57, 60, 100, 130, 290])
@pytest.mark.parametrize("fault", ["dies", "flips a bit"])
def test_a_peer_that_fails_in_the_middle_of_a_batch_causes_no_loss_of_a_file(team: Team, fault: str, at: int) -> None:
    def spoil(peer: int, answer: bytes) -> bytes:
        if peer == 3:
            return answer
        if len(team.asked) > 1:
            raise ConnectionRefusedError
        return answer[:at] if fault == "dies" else answer[:at] + bytes([answer[at] ^ 1]) + answer[at + 1 :]

    team.on_its_way = spoil
    team.catch_up()
    team.require_all()
    assert team.asked[-1] == (3, "file")


def test_a_disk_that_fills_up_within_a_batch_is_reported_and_the_earlier_files_stay(team: Team) -> None:
    team.new.store.has_space = lambda size_bytes: len(os.listdir(team.new.store.incoming)) < 3
    team.new.store.create()
    assert team.new.puller.fetch(team.digests[0], more=team.digests[1:]).result() is Holding.DISK_FULL
    assert (list(team.missing.wanted), os.listdir(team.new.store.incoming)) == (team.digests[2:], [])


def test_a_file_whose_batch_could_not_be_flushed_stays_missing_until_a_flush_succeeds(team: Team, monkeypatch) -> None:
    def refuse(store: FileStore) -> None:
        raise OSError(errno.EMFILE, "too many open files")

    first, second, third = team.digests[:3]
    with monkeypatch.context() as patch:
        patch.setattr(FileStore, "sync", refuse)
        assert team.new.puller.fetch(first, more=[second, third]).result() is Holding.FAILED
        assert team.new.puller.fetch(second).result() is Holding.FAILED
    assert len(team.missing.wanted) == len(CONTENTS)
    assert team.new.puller.fetch(third).result() is Holding.STORED
    assert third not in team.missing


@pytest.mark.parametrize("more", ["a", ["../identity"], [1], None])
def test_a_request_whose_further_files_are_not_a_list_of_digests_gets_no_answer(team: Team, more: object) -> None:
    with pytest.raises(ConnectionError), team.ask(2, {"Want": "file", "Hash": team.digests[0], "More": more}):
        pass
