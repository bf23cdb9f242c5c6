"""The parts of the Raft process's status that the checks read. `node/status.py` and `node/vitals.py` write them."""

from __future__ import annotations

from typing import Annotated

from msgspec import field

from raftchat.chat.files.marker import Marker
from raftchat.ipc.bucket_requests import REMEDIES
from raftchat.server.core.http.shape import Rule, Shape

_AFTER_FAILED_READ_MS = 3_600_000
"""For how long after a failed read a failed backup is blamed on the disk."""
_SILENT_ELECTIONS = 3
"""The number of election timeouts without an answer after which a connected member counts as down."""


class MemberDisk(Shape):
    free_bytes: int
    size_bytes: Annotated[int, Rule("Without what is reserved for root.")]
    bytes_per_day: Annotated[int, Rule("How fast the free space shrinks; 0: not at all, or it is too early to tell.")]
    reserve_bytes: Annotated[int, Rule("Free space that uploads must leave for messages; 0: not reported.")] = 0
    upload_max_bytes: Annotated[int, Rule("The member's `--max-upload`; 0: not reported.")] = 0
    lacks_inodes: Annotated[bool, Rule("Hardly any more files can be made, whatever space is free.")] = False


class MemberDamage(Shape):
    files: Annotated[int, Rule("Files of the log, snapshots and table that are not repaired yet.")] = 0
    reason: Annotated[str, Rule("Why the repair of one of them has failed.")] = ""


class FailedRead(Shape):
    time_ms: Annotated[int, Rule("When the member's disk last failed to read a file.")]
    file: Annotated[str, Rule("The path of that file within the data directory.")]
    until_ms: Annotated[int, Rule("When the disk stops counting as failing, unless another read fails.")]


class MemberBackup(Shape):
    time_ms: Annotated[int, Rule("When its last good backup ended; 0: there was none.")] = 0
    index: Annotated[int, Rule("The last entry of that backup; 0: the backup was deleted.")] = 0
    failed_ms: Annotated[int, Rule("When a later attempt failed; 0: none did.")] = 0
    error: str = ""
    stale: Annotated[bool, Rule("That attempt made a backup that may lack messages.")] = False
    incomplete: Annotated[bool, Rule("That attempt made a backup that lacks uploaded files.")] = False
    same_disk: Annotated[bool, Rule("The last good backup is known to share a disk with the data directory.")] = False
    other_disk_ms: Annotated[int, Rule("When the last good backup without `SameDisk` ended; 0: never.")] = 0
    oldest_ms: Annotated[int, Rule("With a bucket: when the oldest backup of `--keep` was made.")] = 0
    kept_ms: Annotated[int, Rule("With a bucket: how old these backups usually get; 0: not known yet.")] = 0


class MemberOffsite(Shape):
    expected_ms: Annotated[int, Rule("Since when the node has had the option `--after-backup`; 0: it has none.")] = 0
    started_ms: Annotated[int, Rule("Since when that command has been running; 0: it is not.")] = 0
    time_ms: Annotated[int, Rule("When it last succeeded; 0: never.")] = 0
    failed_ms: Annotated[int, Rule("When a later run failed; 0: none did.")] = 0
    error: str = ""
    output: Annotated[str, Rule("The end of what that run printed. Empty until there is an administrator.")] = ""
    turned_off: Annotated[bool, Rule("The member had such a command, and it was removed.")] = False


class MemberPing(Shape):
    configured: Annotated[bool, Rule("It has a `--ping-url`.")] = False
    paused: Annotated[bool, Rule("It was restored, and nobody has allowed pings since.")] = False
    error: Annotated[str, Rule("Why its last ping failed; empty: it did not.")] = ""


class MemberUpgrade(Shape):
    version: Annotated[str, Rule("The version that is installed on the member's server, and does not run yet.")]
    since_ms: Annotated[int, Rule("When the upgrade began.")]
    stage: Annotated[str, Rule("`waiting` or `abandoned`.")]
    reason: Annotated[str, Rule("What the upgrade waits for, or why it was abandoned.")]


class OtherHistory(Shape):
    epoch: int
    node: Annotated[int, Rule("The id that the node has in its own history.")]
    url: Annotated[str, Rule("Its peer URL.")]
    presence: Annotated[str, Rule("`running`, `silent`, `stopped`, or `ended`: it refuses to start.")]
    holds: Annotated[str | None, Rule("What only its history has, in words. null: that is not known.")] = None
    posts: Annotated[int, Rule("The number of posts among that.")] = 0
    after: Annotated[int, Rule("The last entry that both histories share; 0: that is not known.")] = 0
    data_dir: Annotated[str, Rule("Its data directory. Empty: that is not known.")] = ""
    is_count_stale: Annotated[bool, Rule("It has vanished without a last count, and may hold more.")] = False
    own_holds: Annotated[str | None, Rule("What only this cluster's history has.")] = None


class MemberBucket(Shape):
    url: Annotated[str, Rule("Its `--files-bucket`.")]
    keep_ms: Annotated[int, Rule("Its `--files-keep`.")] = 0
    cache_bytes: Annotated[int, Rule("The size of the bucket's files that are on its disk.")] = 0
    cache_max_bytes: Annotated[int, Rule("Its `--files-cache`.")] = 0
    fetched_bytes: Annotated[int, Rule("Read from the bucket since the start.")] = 0
    copied_bytes: Annotated[int, Rule("Written to the bucket since the start.")] = 0
    failures: Annotated[int, Rule("Failed requests since the start.")] = 0
    fault: Annotated[str, Rule(f"Why requests fail now; empty: they do not. So far one of {', '.join(REMEDIES)}.")] = ""
    error: Annotated[str, Rule("The same in words.")] = ""
    team: Annotated[str | None, Rule("In the marker `owner.json`. Empty: there is none. null: it was not read.")] = None
    claim: Annotated[str, Rule("In the marker. It stands for the cluster that may write.")] = ""
    period: Annotated[int, Rule("In the marker.")] = 0
    time_ms: Annotated[int, Rule("When the marker was renewed.")] = 0
    epoch: Annotated[int, Rule("In the marker.")] = 0
    is_versioned: Annotated[bool, Rule("In the marker: the store may keep former versions of objects.")] = False
    is_unrenewed: Annotated[bool, Rule("It reads an old marker, which has not changed for three minutes.")] = False

    @property
    def marker(self) -> Marker | None:
        return None if self.team is None else Marker(self.team, self.claim, self.period, self.time_ms, self.epoch)


class LastError(Shape):
    summary: str
    ago_ms: int


class Crashes(Shape):
    count: int = 0
    last: str = ""


class Options(Shape):
    auth: str
    sign_on: str = ""
    domain: str = ""
    shared: str = ""

    @property
    def shared_digests(self) -> dict[str, str]:
        return dict(each.partition("=")[::2] for each in self.shared.split())


class DnsCommand(Shape):
    fault: str = ""


class Files(Shape):
    missing: int | None = None
    gone: int = 0
    gone_of_messages: int = 0
    complete_index: int = 0
    error: str = ""


class Member(Shape):
    id: int
    role: str
    url: str = ""
    connected: bool = True
    feature_level: int | None = None
    contradicts: str = ""
    promoting: bool = False
    differs_in: str = ""
    called_by: str = ""

    # Known to the leader.
    match_index: int | None = None
    last_contact_ms: int | None = 0
    """None: never."""
    snapshot: dict[str, int] | None = None
    disk_full: bool = False
    recovering: bool = False
    waiting: str = ""

    # Reported by the member itself. `version` is empty if it did not answer.
    version: str = ""
    time_ms: int = 0
    options: Options | None = None
    missed_options: tuple[str, ...] = ()
    dns_command: DnsCommand | None = None
    rejects_leader: str = ""
    replaced_code: str = ""
    clock_unsynchronized: bool = False
    round_trips_ms: dict[str, int] = field(default_factory=dict)
    old_upgrade_backups: str = ""
    disk: MemberDisk | None = None
    flushing_ms: int = 0
    ping: MemberPing = field(default_factory=MemberPing)
    damage: MemberDamage = field(default_factory=MemberDamage)
    failed_read: FailedRead | None = None
    stuck: str = ""
    stalled_thread: str = ""
    crashes: Crashes = field(default_factory=Crashes)
    internal_error: LastError | None = None
    files: Files = field(default_factory=Files)
    bucket: MemberBucket | None = None
    backup: MemberBackup = field(default_factory=MemberBackup)
    offsite: MemberOffsite = field(default_factory=MemberOffsite)
    upgrade: MemberUpgrade | None = None
    other_histories: list[OtherHistory] = field(default_factory=list)
    certificates: dict[str, int] = field(default_factory=dict)

    @property
    def backup_met_bad_sector(self) -> bool:
        """Whether the member's last backup failed while its disk failed reads. A later failure has another cause."""
        read = self.failed_read
        return read is not None and 0 < self.backup.failed_ms < read.time_ms + _AFTER_FAILED_READ_MS

    def is_silent(self, election_timeout_ms: int) -> bool:
        """Whether the member answers neither the leader nor this node."""
        silent_ms = self.last_contact_ms
        return not self.version and (silent_ms is None or silent_ms > _SILENT_ELECTIONS * election_timeout_ms)

    def is_down(self, election_timeout_ms: int) -> bool:
        return not self.connected or self.is_silent(election_timeout_ms)


class ClusterStatus(Shape):
    id: int
    leader: int
    members: list[Member]
    epoch: int = 0

    @property
    def voters(self) -> list[Member]:
        return [member for member in self.members if member.role == "voter"]

    @property
    def reporting(self) -> list[Member]:
        return [member for member in self.members if member.version]
