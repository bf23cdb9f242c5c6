"""A data directory with a worker on it, which can be compacted, restored from a backup, or exported and imported."""

import itertools
from contextlib import ExitStack, closing

from raftchat import _log
from raftchat.backup.backup import backup
from raftchat.chat.messages.keys import Keys
from raftchat.chat.snapshot_references import references_of
from raftchat.config import Config
from raftchat.datadir import hard_state, identity, snapshot
from tests.support.rest import bearer
from tests.support.server.people import FAST
from tests.support.server.worker import running
from tests.support.storage.data_dir import DataDir, new_segment_id, restored
from tests.support.storage.exports import exported, imported


class _Stopped(DataDir):
    """The existing directory of a worker that has ended."""

    def __init__(self, path):
        self.path, self.identity, self.keys = path, identity.load(str(path)), Keys(Config())
        self.log = _log.Log(str(path / "log"), new_segment_id=new_segment_id, segment_size_bytes=1 << 20)
        self.term = self.log.last_term

    def compact_all(self):
        """Erase the texts that were edited, deleted or moved, and take a snapshot."""
        self.seal()
        state, sealed = self.state(), self.log.segments()[:-1]
        span = sealed[0].base_index, sealed[-1].last_index
        texts = {"blanked": state.changes.ids_between(*span), "edits": references_of(state).texts_between(*span)}
        made = _log.compact(
            str(self.path / "log"), sealed, state.rooms.floors(), new_segment_id=new_segment_id, **texts
        )
        self.log.unlink(self.log.install(made))
        self.seal()


class Site:
    def __init__(self, folder):
        self._paths = (folder / f"data{number}" for number in itertools.count())
        self._path, self._running = next(self._paths), ExitStack()
        DataDir(self._path).log.close()
        self._start()

    @property
    def state(self):
        return self.worker.server._replica.state

    def ask(self, method, path, token="", body=None):
        answer = self.worker.client.request(method, path, json=body, headers=bearer(token))
        self.worker.client.cookies.clear()
        assert answer.status_code < 500, (method, path, answer.text)
        return answer

    def _start(self):
        def prepare(raft):
            raft.snapshot = next(iter(snapshot.paths(str(self._path / "snapshots"))), None)

        self.worker = self._running.enter_context(running(self._path, config=FAST, prepare=prepare))

    def close(self):
        self._running.close()
        assert (self.worker.error, self.worker.raft.faults) == (None, [])

    def _stop(self):
        self.close()
        (self._path / hard_state.FILE_NAME).write_bytes(hard_state.initial(1, self.worker.raft.committed))

    def compact(self):
        self._stop()
        with closing((stopped := _Stopped(self._path)).log):
            stopped.compact_all()
        self._start()

    def restore(self):
        self._stop()
        backup(str(self._path), str(copy := next(self._paths)))
        restored(copy, path := next(self._paths), epoch=identity.load(str(self._path)).epoch + 1)
        self._path = path
        self._start()

    def export_and_import(self):
        self._stop()
        export, self._path = exported(self._path), next(self._paths)
        imported(self._path, ("jsonl", str(export)))
        self._start()
