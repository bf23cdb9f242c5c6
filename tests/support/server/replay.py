"""Sets up a worker from the log entries that the same requests gave an earlier worker in this process.

Registering and logging in a few accounts takes longer than most of the tests that need them.
"""

from dataclasses import fields

from raftchat import _log
from tests.support.server.people import FAST, member

_UNRELATED = ("health_interval_ms", "leader_wait_max_ms", "unposted_max_bytes", "upload_max_bytes")
"""Settings that may differ from `FAST`. With any other, a test may depend on what the requests do besides writing."""
_RELATED = [field.name for field in fields(FAST) if field.name not in _UNRELATED]
_recorded = {}


def replayed(worker, name, entries, requests):
    """Call `requests()`, which writes `entries` log entries, and return its result.

    If an earlier worker made the same call on the same log, append its entries and return its result instead.
    """
    raft = worker.raft
    if any(getattr(worker.config, each) != getattr(FAST, each) for each in _RELATED):
        return requests()
    before = worker.call(lambda: _records(raft))
    key = name, raft.term, raft.time_ms, *worker.client.headers.raw, *before
    if key in _recorded:
        records, result = _recorded[key]
        worker.call(lambda: (raft.append(records, raft.time_ms), raft.commit()))
        worker.client.get("/rooms")  # It waits until the worker has applied them.
        return result
    result = requests()
    new = worker.call(lambda: _records(raft))[len(before) :]
    if len(new) == entries:  # Else one of the worker's jobs has written in between.
        _recorded[key] = b"".join(new), result
    return result


def administrator(worker, name):
    """Return the token of a new administrator."""
    return replayed(worker, f"administrator {name}", 2, lambda: member(worker, name, Role="admin"))


def _records(raft):
    return [_log.pack(each.kind, each.key, each.value, each.meta) for each in raft.log.entries(1, raft.log.last_index)]
