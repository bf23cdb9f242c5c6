"""The team's use of a bucket (kind 115): who may change it, which files it has, and when an object may be deleted.

Time is divided into *periods*, which the leader begins. An object's name has the period in which it was written. A
period *expires* `--files-keep` after its end. Only objects of expired periods are deleted, and none of these is
recorded any more. So a deletion that arrives late never hits a file that was posted again.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Annotated, Any

import msgspec

from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, TimeSetBack
from raftchat.chat.files.marker import Marker
from raftchat.chat.files.objects import BucketObject
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Digest, Filled, Natural, Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_BUCKET = 115
PERIODS_PER_KEEP = 16
RENEWALS_LEVEL = 7
"""From this feature level on, the log records renewals. Before, the leader rewrites `owner.json` at each heartbeat."""

_Number = Annotated[int, msgspec.Meta(ge=0, lt=1 << 53)]
_Period = Annotated[int, msgspec.Meta(ge=1, lt=1 << 53)]


class BucketAct(Value, tag_field="Act"):
    kind = KIND_BUCKET


class Claim(BucketAct, tag="claim"):
    """From now on this cluster writes to the bucket, and files move into it."""

    url: str
    team: Filled
    epoch: Natural
    claim: Filled
    found: str
    """The claim in the marker, which the leader will replace."""
    found_period: _Number
    keep_ms: Natural
    is_first: bool = False
    """Whether the leader claims unasked, for `--files-bucket`. That is refused if the team has used a bucket."""


class NoteMarked(BucketAct, tag="marked"):
    """The marker has this cluster's claim."""

    claim: Filled


class NoteRenewed(BucketAct, tag="renewed"):
    """The leader has renewed the marker. From `RENEWALS_LEVEL` on."""

    time_ms: _Number


class NoteSwept(BucketAct, tag="swept"):
    """The leader has compared all records with the bucket, beginning in this period."""

    period: _Period


class BeginPeriod(BucketAct, tag="period"):
    period: _Period
    claim: Filled
    expired: _Number
    url: str
    keep_ms: Natural


class NoteObjects(BucketAct, tag="stored"):
    objects: list[tuple[Digest, _Period, _Number, _Number]]
    """Each is a `BucketObject` that was read back."""


class NoteLost(BucketAct, tag="lost"):
    objects: list[tuple[Digest, _Period]]
    """The digest and generation of objects that are missing or damaged. The nodes keep these files again."""


class MoveOut(BucketAct, tag="out"):
    """All nodes keep all files again."""


class GiveUp(BucketAct, tag="give_up"):
    """Makes the bucket read-only until the next `Claim`: the cluster may be a copy with its original's epoch."""


class _Stored(msgspec.Struct, array_like=True):
    url: str = ""
    """The leader's last `--files-bucket`. Only for display: each node uses its own option."""
    keep_ms: Natural = 0
    team: str = ""
    epoch: Natural = 0
    """The epoch of the claiming cluster. A restore, `recover` and the start of a copy all begin another."""
    claim: str = ""
    replaces: str | None = None
    """The previous claim in the marker. None once the marker has this cluster's claim."""
    starts_ms: list[tuple[Positive, Natural]] = []
    """The number and start of each period that has not expired, ascending."""
    expired: Natural = 0
    """The last period that has expired."""
    spared: Natural = 0
    """Nothing is deleted until this period has expired, since backups may need objects that the state lacks."""
    left_index: Natural = 0
    """The log index of the last `MoveOut`. A member that has all files up to it no longer needs the bucket."""
    is_in_doubt: bool = False
    """After a claim or a loss, the bucket may lack recorded objects. No node evicts a file until a sweep ends."""
    is_given_up: bool = False
    renewed_ms: Natural = 0
    """The time in the last marker that the leader has written since the claim. 0: not recorded."""


class Bucket(Part):
    member = "Bucket"
    # `Files` holds the rows. An export leaves the bucket out, so an imported team needs a prefix of its own.
    unaffected_by = OF_EVERY_PART

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.use = _Stored()

    def __bool__(self) -> bool:
        return bool(self.use.team)

    @property
    def period(self) -> int:
        return self.use.starts_ms[-1][0] if self else 0

    def is_claimed_in(self, epoch: int) -> bool:
        return bool(self) and self.use.epoch == epoch and not self.use.is_given_up

    def owns(self, epoch: int, marker: Marker) -> bool:
        """Whether the cluster of this epoch may change the bucket that has this marker."""
        use = self.use
        # A request that has timed out may still put an earlier marker there, however much later.
        is_own = marker.claim in (use.claim, use.replaces) or (
            marker.epoch == epoch and 0 < marker.period < self.period
        )
        return self.is_claimed_in(epoch) and marker.team in ("", use.team) and is_own

    def expired_at(self, now_ms: int, keep_ms: int) -> int:
        """Return the last period that ended at least `keep_ms` ago."""
        begun = [period for period, start_ms in self.use.starts_ms if start_ms + keep_ms <= now_ms]
        return max(self.use.expired, max(begun, default=0) - 1)

    def surplus(self, state: ChatState, copies: Sequence[BucketObject]) -> list[BucketObject]:
        """Return those objects of one file that may be deleted. `copies`: all that the bucket lists."""
        use, files, digest = self.use, state.files, copies[0].digest
        if (stored := files.objects.get(digest)) is not None:
            is_needed = stored not in copies  # Then another of them may be the only intact copy.
        else:
            periods = (period for period, _ in use.starts_ms)
            is_needed = files.kept_until_ms(digest) > 0 or files.objects.was_released_in(periods, digest)
        if is_needed or use.spared > use.expired:
            return []
        return [each for each in copies if each != stored and each.generation <= use.expired]

    @command(KIND_BUCKET, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given, use, objects = BucketAct.parse(entry), self.use, state.files.objects
        if isinstance(given, Claim):
            return self._claim(state, given, entry.time_ms)
        if not self:
            return "bucket_unused"
        match given:
            case NoteMarked() if given.claim == use.claim:
                use.replaces = None
            case NoteRenewed():
                use.renewed_ms = given.time_ms
            case NoteSwept() if given.period >= use.spared:
                use.is_in_doubt = False
            case BeginPeriod() if given.period == self.period + 1 and given.expired < self.period:
                use.url, use.keep_ms, use.expired = given.url, given.keep_ms, max(use.expired, given.expired)
                use.claim = given.claim
                use.starts_ms = [each for each in use.starts_ms if each[0] > use.expired]
                use.starts_ms.append((given.period, entry.time_ms))
                objects.forget_released(use.expired)
                objects.period = objects.period and given.period
            case NoteObjects() if objects:
                for each in map(BucketObject._make, given.objects):
                    self._note(state, each)
            case NoteLost():
                for digest, generation in given.objects:
                    if (stored := objects.get(digest)) is not None and stored.generation == generation:
                        objects.remove(digest)
                        # A store that has lost one object may have lost others.
                        use.is_in_doubt |= rules.LOST_OBJECT_DOUBTS_BUCKET.holds(state)
            case GiveUp():
                use.is_given_up = True
            case MoveOut() if objects:
                objects.clear()
                use.spared, use.left_index, state.files.changed = self.period, entry.index, None
        return None

    def _claim(self, state: ChatState, given: Claim, time_ms: int) -> str | None:
        use = self.use
        if self and (given.is_first or given.team != use.team):
            return "bucket_foreign"
        period = max(self.period, given.found_period) + 1
        use.url, use.keep_ms, use.team, use.epoch = given.url, given.keep_ms, given.team, given.epoch
        use.claim, use.replaces, use.spared, use.is_given_up = given.claim, given.found, period, False
        use.starts_ms.append((period, time_ms))
        use.renewed_ms = 0
        state.files.objects.period, use.is_in_doubt = period, state.files.objects.count > 0
        return None

    def _note(self, state: ChatState, new: BucketObject) -> None:
        files = state.files
        if (stored := files.objects.get(new.digest)) is not None:
            if stored.generation == new.generation:  # The object was moved to another store, and has a new ETag.
                files.objects.add(new)
        elif new.generation > self.use.expired and new.digest in files.references:
            files.objects.add(new)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        if back.is_certain:  # Else the clocks may return, and all periods would expire at once.
            self.use.starts_ms = [(period, back.past(start_ms)) for period, start_ms in self.use.starts_ms]

    def to_json(self) -> Any:
        fields = msgspec.to_builtins(self.use)
        return fields if self.use.renewed_ms else fields[:-1]  # At level 6, all versions must get the same hash.

    def load(self, value: Any, state: ChatState) -> None:
        self.use = msgspec.convert(value, _Stored)
        if self and not self.use.starts_ms:
            raise ValueError("not a chat state: its bucket has no period")
