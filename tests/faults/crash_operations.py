"""The table of crash-test operations by name: one for each durable write that a node makes."""

from __future__ import annotations

from tests.faults.crash_directory import Backup, Bootstrap, Receive, Restore, Vote
from tests.faults.crash_files import AddFile, Fetch, FetchMissing, KeepUnflushed, Upload, UploadBesidePosts
from tests.faults.crash_kit import Operation
from tests.faults.crash_log import Append, Cut, Mend, Roll
from tests.faults.crash_maintenance import Compact, CompactAgain, Drop, Index, Snapshot
from tests.faults.crash_tables import BackupTables, FlushAndMerge, ReceiveTables, RestoreTables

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
