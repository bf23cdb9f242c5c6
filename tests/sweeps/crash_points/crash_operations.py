"""The table of crash-test operations by name: one for each durable write that a node makes."""

from __future__ import annotations

from tests.sweeps.crash_points.crash_directory import Backup, Bootstrap, Receive, Restore, Vote
from tests.sweeps.crash_points.crash_files import AddFile, Fetch, FetchMissing, KeepUnflushed, Upload, UploadBesidePosts
from tests.sweeps.crash_points.crash_kit import Operation
from tests.sweeps.crash_points.crash_log import Append, Cut, Mend, Roll
from tests.sweeps.crash_points.crash_maintenance import Compact, CompactAgain, Drop, Index, Snapshot
from tests.sweeps.crash_points.crash_tables import BackupTables, FlushAndMerge, ReceiveTables, RestoreTables

ALL: dict[str, Operation] = {
    kind.name: kind()
    for kind in (
        Append,
        Roll,
        Cut,
        Mend,
        Index,
        Snapshot,
        Compact,
        CompactAgain,
        Drop,
        Vote,
        Bootstrap,
        Receive,
        Restore,
        Backup,
        FlushAndMerge,
        ReceiveTables,
        RestoreTables,
        BackupTables,
        Upload,
        UploadBesidePosts,
        Fetch,
        FetchMissing,
        KeepUnflushed,
        AddFile,
    )
}
