"""A chat state whose team uses a bucket, and the entries that concern its files."""

from __future__ import annotations

from raftchat.chat.apply import advance
from raftchat.chat.cluster.feature_level import KNOWN, raise_level
from raftchat.chat.commands import KIND_POST, Command, delete_message
from raftchat.chat.files.attachments import attachment
from raftchat.chat.files.bucket import PERIODS_PER_KEEP, BeginPeriod, Claim, NoteObjects
from raftchat.chat.files.objects import BucketObject
from raftchat.chat.messages.message import encode_post
from raftchat.chat.state import ChatState
from tests.support.chat.memory_log import MemoryLog

PERIOD_MS = 3_600_000
KEEP_MS = PERIODS_PER_KEEP * PERIOD_MS
ROOM, SIZE_BYTES = b"hall", 10


def file_of(digest: str):
    return attachment(digest, "a.txt", SIZE_BYTES)


class BucketStory:
    def __init__(self) -> None:
        self.log, self.state, self.now_ms = MemoryLog(), ChatState(), 100 * KEEP_MS
        self.commit(raise_level(KNOWN, "setup"))

    def commit(self, command) -> int:
        """Takes a `Command` or a `Value`, and returns its index."""
        index = self.log.command(command if isinstance(command, Command) else command.command(), self.now_ms)
        advance(self.state, self.log, index, index)
        return index

    def claim(self, **fields) -> str | None:
        """Returns the refusal."""
        usual = {"url": "", "team": "team", "epoch": 0, "claim": "first", "found": "", "found_period": 0}
        return self.state.refusal(self.commit(Claim(**usual | fields, keep_ms=KEEP_MS)))

    def post(self, *digests: str, key: bytes = ROOM, **members) -> int:
        value = encode_post("ada", "", {"Files": [*map(file_of, digests)]} | members)
        return self.commit(Command(KIND_POST, key, value))

    def delete(self, message: int) -> None:
        self.commit(delete_message(ROOM, message, 1))

    def store(self, digest: str) -> BucketObject:
        stored = BucketObject(digest, self.state.bucket.period, SIZE_BYTES)
        self.commit(NoteObjects([stored]))
        return stored

    def next_period(self) -> BeginPeriod:
        bucket = self.state.bucket
        return BeginPeriod(bucket.period + 1, f"c{bucket.period}", bucket.expired_at(self.now_ms, KEEP_MS), "", KEEP_MS)

    def pass_periods(self, count: int = PERIODS_PER_KEEP + 1) -> None:
        """By default, just as many that the present one expires."""
        for _ in range(count):
            self.now_ms += PERIOD_MS
            self.commit(self.next_period())

    def surplus(self, *copies: BucketObject) -> list[BucketObject]:
        return self.state.bucket.surplus(self.state, copies)
