"""Crash-test operations on uploaded files: a client's upload, a fetch from a peer, a promise to keep, an import.

Each is a `crash_kit.Operation`, and says the digest of each file that it acknowledges. They run the node's own code,
but without its threads: calls that are counted must come in one order.
"""

from __future__ import annotations

import asyncio
import hashlib
import io
import itertools
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Executor, Future
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from random import Random
from types import SimpleNamespace
from typing import Any, cast
from unittest import mock

from raftchat.datadir import file_store
from raftchat.datadir.file_store import FileStore, NewFile
from raftchat.ipc.file_requests import Holding
from raftchat.node.files import puller
from raftchat.node.files.local import LocalFiles
from raftchat.node.files.service import FileService
from raftchat.server.core.files import receiving
from raftchat.server.core.files.storing import store_on_majority
from raftchat.server.core.files.worker_files import WorkerFiles
from raftchat.server.core.http.problems import Problem
from tests.support.storage.data_dir import DataDir
from tests.support.storage.store import small_config
from tests.sweeps.crash_points.crash_inspect import Found
from tests.sweeps.crash_points.crash_kit import Operation, Say

STEP_BYTES = 1024
"""In place of the store's, so that a file of several steps is small."""
SMALL = Random(1).randbytes(STEP_BYTES - 100)
LARGE = Random(2).randbytes(2 * STEP_BYTES + 600)
"""Its tail is less than a step: only the last flush covers it, even if each step was flushed."""
PEER = 2


def digest_of(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def require_stored(holding: Holding) -> None:
    if holding is not Holding.STORED:
        raise OSError(f"the answer is {holding.name}")


class _InTurn(Executor):
    def submit(self, function: Callable[..., Any], /, *arguments: Any, **keywords: Any) -> Future[Any]:
        future: Future[Any] = Future()
        try:
            future.set_result(function(*arguments, **keywords))
        except OSError as error:
            future.set_exception(error)
        return future


class _FileOperation(Operation):
    contents: tuple[bytes, ...] = (SMALL, LARGE)

    @property
    def says(self) -> int:
        return len(self.contents)

    def prepare(self, root: Path) -> None:
        """Without `files/`: the first file also depends on the name of that directory."""
        data = DataDir(root / "data")
        data.post("a")
        data.close()

    def perform(self, root: Path, say: Say, ids: Iterator[int]) -> None:
        with ExitStack() as stack:
            # Every run must make the same calls, on the same names.
            stack.enter_context(mock.patch("tempfile._get_candidate_names", return_value=map(str, ids)))
            stack.enter_context(mock.patch.object(file_store, "_PAUSE_MAX_S", 0))
            for module in (file_store, puller, receiving):
                stack.enter_context(mock.patch.object(module, "STEP_BYTES", STEP_BYTES))
            self.store(str(root / "data"), say)

    def store(self, data_dir: str, say: Say) -> None:
        raise NotImplementedError

    def permitted(self, found: Found | None, before: Found | None, after: Found, said: Sequence[str]) -> bool:
        assert found is not None
        assert before is not None
        lost = [digest for digest in said if digest not in found.files]
        assert not lost, f"acknowledged files are lost: {lost}"
        return set(found.files.values()) <= set(self.contents) and found.entries == before.entries


class _OnlyMember(FileService):
    """Its own answer is that of the majority."""

    def __init__(self, data_dir: str) -> None:
        unused = cast("Any", None)
        raft = cast("Any", SimpleNamespace(node_id=1))
        super().__init__(small_config(), data_dir, 1, raft, unused, unused, lambda: None)
        self._threads[1] = cast("Any", _InTurn())

    async def _on_majority(self, digests: Sequence[str]) -> Holding:
        return self._keep(1, digests)

    async def files(self, request: dict[str, Any]) -> tuple[Holding, bytes]:
        """As a worker's link to the Raft process."""
        answer: asyncio.Future[tuple[Holding, bytes]] = self._loop.create_future()
        self.ask(request, lambda holding, data: answer.set_result((holding, data)))
        return await answer


class Upload(_FileOperation):
    """A worker writes what a client sends, and the Raft process names it."""

    name = "upload"
    commits_per_piece = 0

    def store(self, data_dir: str, say: Say) -> None:
        try:
            asyncio.run(self._upload(data_dir, say))
        except Problem as problem:
            raise OSError("the client is told that it failed") from problem

    async def _upload(self, data_dir: str, say: Say) -> None:
        files = SimpleNamespace(store=FileStore(data_dir), writers=_InTurn())
        replica = SimpleNamespace(committed_index=1)
        services = SimpleNamespace(features={WorkerFiles: files}, replica=replica, link=_OnlyMember(data_dir))
        for content in self.contents:
            file = receiving.IncomingFile(services, "name", "")
            try:
                for start in range(0, len(content), STEP_BYTES):
                    await file.add(content[start : start + STEP_BYTES])
                    replica.committed_index += self.commits_per_piece
                await file.finish()
                await store_on_majority(services, [file])
                say(file.digest)
            finally:
                await file.close()


class UploadBesidePosts(Upload):
    """While the log grows, a file is flushed step by step."""

    name = "upload beside posts"
    contents = (LARGE,)
    commits_per_piece = 1


class _Peer:
    """The one other member, which has all files; and its answer."""

    def others(self) -> list[int]:
        return [PEER]

    def are_current(self) -> bool:
        return True

    @contextmanager
    def ask(self, peer: int, request: dict[str, Any]) -> Iterator[Any]:
        self._digests = iter([request["Hash"], *request["More"]])
        self.read_head()
        yield self

    def read_head(self) -> None:
        digest = next(self._digests)
        self._left = next(content for content in (SMALL, LARGE) if digest_of(content) == digest)

    def number(self, name: str) -> int:
        return len(self._left)

    def fill(self, view: memoryview) -> memoryview:
        view[:], self._left = self._left[: len(view)], self._left[len(view) :]
        return view


def _local_files(data_dir: str, commit_index: Callable[[], int] = lambda: 1) -> LocalFiles:
    local = LocalFiles(small_config(), data_dir, _Peer(), commit_index, lambda: None)

    def fetch(digest: str, source: int = 0, more: Sequence[str] = ()) -> Future[Holding]:
        local.puller.fetching[digest] = Future()
        return _InTurn().submit(local.puller._fetch, digest, source, more)

    local.puller.fetch = fetch  # type: ignore[method-assign]
    return local


class Fetch(_FileOperation):
    """A peer has got an upload, and counts this node's answer for its majority."""

    name = "fetch"

    def store(self, data_dir: str, say: Say) -> None:
        local = _local_files(data_dir, itertools.count().__next__)
        for digest in map(digest_of, self.contents):
            require_stored(local.keep([digest], PEER))
            say(digest)


class FetchMissing(_FileOperation):
    """A node catches up. No request flushes after it, yet once it lacks nothing, another member may be removed."""

    name = "fetch missing"

    def store(self, data_dir: str, say: Say) -> None:
        def arrived(digest: str) -> None:
            missing.remove(digest)
            say(digest)

        local, missing = _local_files(data_dir), list(map(digest_of, self.contents))
        local.inventory.arrived = arrived  # type: ignore[method-assign]
        while missing:
            require_stored(local.puller.fetch(missing[0], more=missing[1:]).result())


class KeepUnflushed(_FileOperation):
    """A node promises to keep a file whose name another thread, or a killed process, has not flushed."""

    name = "keep unflushed"
    contents = (SMALL,)

    def store(self, data_dir: str, say: Say) -> None:
        store = FileStore(data_dir)
        Path(store.incoming).mkdir(parents=True, exist_ok=True)  # As a process that was killed before its flush.
        with closing(NewFile(store)) as new:
            new.write(SMALL)
            store.place(new.path, digest := new.finish())
        require_stored(_local_files(data_dir).keep([digest], PEER))
        say(digest)


class AddFile(_FileOperation):
    """As an import and a restore store files."""

    name = "add file"

    def store(self, data_dir: str, say: Say) -> None:
        store = FileStore(data_dir)
        for content in self.contents:
            say(store.add(io.BytesIO(content))[0])
