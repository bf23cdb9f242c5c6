"""Failures that end the maintenance thread."""

from __future__ import annotations

import asyncio
import threading
from pathlib import Path
from typing import Any, cast

import pytest

from raftchat._log import CorruptLog
from raftchat.datadir.ownership import log_directory, snapshots_directory
from raftchat.ipc.cluster_time import ClusterTime
from raftchat.maintenance.io_throttle import FlushTimes
from raftchat.node.maintenance_thread import LogOwnerProxy, MaintenanceThread
from raftchat.search.indexer import Extent
from tests.support.storage.store import Store, open_store


def flip(path: Path, content: bytes) -> None:
    with path.open("r+b") as file:
        offset = file.read().index(content)
        file.seek(offset)
        file.write(bytes([content[0] ^ 4]))


async def error_of(store: Store) -> Exception:
    """The error that ends a maintenance thread on this store."""
    loop = asyncio.get_running_loop()
    failed: asyncio.Future[Exception] = loop.create_future()
    owner = cast("Any", store.owner)
    owner.stopping, owner.keys = threading.Event(), lambda last_index: ()
    owner.segments = store.opened.log.segments
    owner.extent = lambda: Extent(owner.segments(), 0, 0)
    directory = str(store.path)
    maintenance = MaintenanceThread(
        store.config,
        store.opened.identity,
        store.opened.start,
        log_directory(directory),
        snapshots_directory(directory),
        cast("LogOwnerProxy", owner),
        failed.set_result,
        FlushTimes(),
        ClusterTime(),
    )
    maintenance.start()
    try:
        return await asyncio.wait_for(failed, 10)
    finally:
        await maintenance.close()


def test_a_bad_record_is_handed_on_without_a_traceback(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    """Whoever ends the node names file and offset; maintenance may find it before the leader sends it."""
    store = open_store(tmp_path)
    store.post("room", 3)
    (segment,) = (tmp_path / "log").glob("*.log")
    flip(segment, b'"Message"')
    error = asyncio.run(error_of(store))
    store.abandon()
    assert isinstance(error, CorruptLog)
    assert str(segment) in str(error)
    assert not [record for record in caplog.records if record.exc_info]
