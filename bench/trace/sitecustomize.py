"""Records the time of each step of a post or a removal in a node's process. Python imports this module at startup.

The traced program is not edited: its methods are wrapped as soon as their module is imported. Each line holds the
monotonic time in ns, the step, and two numbers that identify the entries or the batch. For a step of a removal, the
second number is its duration in ns.
"""

from __future__ import annotations

import functools
import importlib.machinery
import os
import time
from collections.abc import Callable
from typing import Any

_OUTPUT = open(os.path.join(os.environ["RAFTCHAT_TRACE"], str(os.getpid())), "a", buffering=1 << 16)  # noqa: SIM115
_FLUSH_EVERY = 64
_lines = 0


def _note(step: str, first: int, last: int) -> None:
    global _lines
    _OUTPUT.write(f"{time.monotonic_ns()} {step} {first} {last}\n")
    _lines += 1
    if not _lines % _FLUSH_EVERY:
        _OUTPUT.flush()  # The process ends without telling anybody.


def _before(owner: Any, name: str, step: str, numbers: Callable[..., tuple[int, int] | None]) -> None:
    original = getattr(owner, name)

    @functools.wraps(original)
    def traced(self: Any, *arguments: Any, **keywords: Any) -> Any:
        if (found := numbers(self, *arguments)) is not None:
            _note(step, *found)
        return original(self, *arguments, **keywords)

    setattr(owner, name, traced)


def _after(owner: Any, name: str, step: str, numbers: Callable[..., tuple[int, int] | None]) -> None:
    original = getattr(owner, name)

    @functools.wraps(original)
    def traced(self: Any, *arguments: Any, **keywords: Any) -> Any:
        result = original(self, *arguments, **keywords)
        if (found := numbers(self, result)) is not None:
            _note(step, *found)
        return result

    setattr(owner, name, traced)


def _timed(owner: Any, name: str, step: str, counts: Callable[..., bool] = lambda *_: True) -> None:
    original = getattr(owner, name)

    @functools.wraps(original)
    def traced(*arguments: Any, **keywords: Any) -> Any:
        began_ns = time.monotonic_ns()
        result = original(*arguments, **keywords)
        if counts(result, *arguments):
            _OUTPUT.write(f"{began_ns} {step} 0 {time.monotonic_ns() - began_ns}\n")
            _OUTPUT.flush()
        return result

    setattr(owner, name, traced)


def _entries(message: Any) -> tuple[int, int] | None:
    batch = getattr(message, "batch", None)
    return None if batch is None else (batch.first_index, batch.last_index)


def _match(message: Any) -> tuple[int, int] | None:
    return (0, message.match_index) if getattr(message, "success", False) else None


def _received(frame: memoryview, message: Any) -> None:
    if (found := _entries(message)) is not None:
        _note("follower-receives", *found)
    elif (match := _match(message)) is not None:
        _note("leader-receives", *match)


def _trace_link(module: Any) -> None:
    link = module.RaftLink
    _before(link, "_begin_batch", "worker-sends", lambda self, records, *_: (self._batch + 1, len(records)))

    def accepted(self: Any, body: memoryview) -> tuple[int, int]:
        found = module.frames.decode_accepted(body)
        return found.batch, found.first_index

    _before(link, "_on_accepted", "worker-is-told-where", accepted)


def _trace_replica(module: Any) -> None:
    _before(module.Replica, "commit", "worker-is-told", lambda self, index: (0, index))
    _after(module.Replica, "_apply_and_publish", "worker-answered", lambda self, _: (0, self.applied_index))


def _trace_connection(module: Any) -> None:
    _after(module, "decode", "", _received)


def _trace_appends(module: Any) -> None:
    _before(module.GroupCommit, "appended", "appended", lambda self, sender, first, last: (first, last))


def _trace_transport(module: Any) -> None:
    def sent(self: Any, to: int, message: Any) -> None:
        if (found := _entries(message)) is not None:
            _note("sent", *found)
        elif (match := _match(message)) is not None:
            _note("follower-answers", *match)

    _before(module.Peers, "send", "", sent)


def _trace_disk(module: Any) -> None:
    _before(module.Disk, "_done", "flushed", lambda self, hard_state, point: (0, point.last_index))


def _trace_workers(module: Any) -> None:
    _before(module.Worker, "_propose", "raft-receives", lambda self, batch, *_: (batch, 0))
    _before(module.Workers, "commit", "committed", lambda self, index: (0, index))


def _trace_apply(module: Any) -> None:
    from raftchat.chat.commands import KIND_REMOVE_ROOM, KIND_TRIM

    removes = (KIND_REMOVE_ROOM, KIND_TRIM)
    _timed(module, "apply_command", "removal-applied", lambda _, state, entry: entry.kind in removes)


def _trace_files(module: Any) -> None:
    _timed(module.StoreFiles, "write_snapshot", "snapshot-written")
    _timed(module.StoreFiles, "live_bytes", "counted")


def _trace_reclaim(module: Any) -> None:
    _timed(module.Reclaim, "_drop", "dropped")
    _timed(module.Reclaim, "_rewrite", "rewritten")


_MODULES = {
    "raftchat.chat.retention.retention": lambda module: _timed(
        module, "plan", "planned", lambda plan, *_: bool(plan.commands)
    ),
    "raftchat.chat.apply": _trace_apply,
    "raftchat.maintenance.files": _trace_files,
    "raftchat.maintenance.reclaim": _trace_reclaim,
    "raftchat.node.maintenance_thread": lambda module: _timed(module.LogOwnerProxy, "unlink", "unlinked"),
    "raftchat.raft.append": lambda module: _timed(module, "_truncate", "truncated"),
    "raftchat.server.core.services.link.raft_link": _trace_link,
    "raftchat.server.core.services.applying.replica": _trace_replica,
    "raftchat.peers.connection": _trace_connection,
    "raftchat.node.group_commit": _trace_appends,
    "raftchat.peers.transport": _trace_transport,
    "raftchat.node.disk": _trace_disk,
    "raftchat.node.workers": _trace_workers,
}
_execute = importlib.machinery.SourceFileLoader.exec_module


def _exec_module(self: Any, module: Any) -> None:
    _execute(self, module)
    if module.__name__ in _MODULES:
        _MODULES[module.__name__](module)


importlib.machinery.SourceFileLoader.exec_module = _exec_module  # type: ignore[method-assign]
