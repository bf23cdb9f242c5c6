"""Starts the process of `--backup-dir` every hour. It makes a backup if one is due (`cli/daily_backup.py`)."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import time
from collections.abc import Awaitable, Callable

from raftchat.config import Config
from raftchat.datadir import last_backup, last_offsite

log = logging.getLogger(__name__)

BACKUP_MODULE = "raftchat.cli.daily_backup"
CHECKS_PER_INTERVAL = 24
"""So a backup that failed is tried again after an hour."""

Start = Callable[[], Awaitable[asyncio.subprocess.Process]]


async def run_daily_backups(config: Config, data_dir: str, start: Start) -> None:
    """Until it is cancelled."""
    while config.backup_dir:
        began_ms = time.time() * 1000
        if error := await _run_once(start):
            log.error("The daily backup has failed: %s", error)
            # If it was killed during --after-backup, the backup is good, and health tells of the interruption.
            if last_offsite.read(data_dir).failed_ms < began_ms:
                last_backup.note_failure(data_dir, error)
        await asyncio.sleep(config.backup_interval_ms / 1000 / CHECKS_PER_INTERVAL)


async def _run_once(start: Start) -> str:
    """Returns a failure that the process could not report itself, or an empty string."""
    try:
        process = await start()
    except OSError as error:
        return f"its process could not be started: {error}"
    try:
        code = await process.wait()
    finally:
        with contextlib.suppress(ProcessLookupError):
            process.kill()
    return f"its process was killed by signal {-code}" if code < 0 else f"its process ended with {code}" if code else ""
