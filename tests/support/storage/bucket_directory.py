"""The data directory of a team with a bucket, made in this process."""

from __future__ import annotations

import io
import time
from hashlib import sha256
from pathlib import Path

from raftchat import _log
from raftchat.bucket.objects import BucketObjects
from raftchat.chat.accounts.account_commands import register
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.files.attachments import attachment
from raftchat.chat.files.bucket import Claim, NoteObjects
from raftchat.chat.files.marker import Marker
from raftchat.chat.messages.message import encode_post
from raftchat.datadir import saved_options
from raftchat.datadir.file_store import FileStore
from tests.support.stand_ins.object_store import ObjectStore
from tests.support.storage.data_dir import DataDir

DAY_MS = 86_400_000
URL = "https://s3.example.invalid/chat/team"
CACHED, EVICTED, NEW = b"cached", b"evicted" * 1000, b"not copied yet"


def digest_of(data: bytes) -> str:
    return sha256(data).hexdigest()


class BucketTeam(DataDir):
    """Ann has posted `EVICTED` and `CACHED`, which the bucket has, and Bob `NEW`. It keeps deleted files for 8 days."""

    def __init__(self, path: Path, store: ObjectStore | None = None, age_days: int = 0) -> None:
        super().__init__(path, segment_size_bytes=1 << 16)
        self.files, self.time_ms = FileStore(path), int(time.time() * 1000) - age_days * DAY_MS
        self._objects = store and BucketObjects(store.config())
        if self._objects:
            self._objects.markers.claim(Marker("team", "claim", 1, 0))
        saved_options.store(str(path), {"port": 1, "files-bucket": store.url if store else URL})
        self.say(raise_level(6))
        self.say(register("ann", "x"))
        self.say(register("bob", "x"))
        self.seal()
        self.say(Claim(store.url if store else URL, "team", self.identity.epoch, "claim", "", 0, 8 * DAY_MS).command())
        self.share(EVICTED, is_here=False)
        self.last_offloaded = self.share(CACHED)
        self.offload(EVICTED, CACHED)
        self.share(NEW, "bob")

    def say(self, command: Command) -> int:
        self.time_ms += 1
        self.log.append(_log.pack(*command), self.term, self.time_ms)
        self.sync()
        return self.log.last_index

    def share(self, data: bytes, user: str = "ann", *, is_here: bool = True) -> int:
        if is_here:
            self.files.add(io.BytesIO(data))
        file = attachment(digest_of(data), "a.txt", len(data))
        return self.say(Command(KIND_POST, b"a", encode_post(user, "", {"Files": [file]})))

    def offload(self, *files: bytes) -> None:
        for data in files if self._objects else ():
            self._objects.put(digest_of(data), 1, io.BytesIO(data), len(data))
        self.say(NoteObjects([(digest_of(data), 1, len(data), 0) for data in files]).command())
