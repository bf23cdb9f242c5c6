"""What a member reports about itself for the cluster's health (`server/jobs/health/`).

A thread reads the files, so that a disk that hangs delays no iteration of the Raft process.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import shutil
import threading
import time
from collections.abc import Mapping, Sequence
from typing import Any

import msgspec
import xxhash

from raftchat import __version__
from raftchat.common.watched_threads import WatchedThread
from raftchat.config import FLAGS, Config
from raftchat.datadir import crashes, failing_disk, last_backup, last_offsite, pings, saved_options, upgrade_note
from raftchat.maintenance.interfaces import Counters
from raftchat.net import dns_command
from raftchat.net.certificates import expiries
from raftchat.node.clock_sync import ClockSync
from raftchat.node.disk_trend import DiskTrend
from raftchat.node.replaced_code import replaced_code

INTERVAL_S = 1.0
_REPLACED_INTERVAL_S = 600
"""How often to look for replaced code. Rarely, because a node may have tens of thousands of mappings."""
_INODES_MIN = 256
_LOCAL_SIGN_ON_OPTIONS = ("oidc_client_secret_file", "oidc_timeout_ms", "oidc_label")
"""These may differ between members."""


class Vitals:
    def __init__(
        self, config: Config, data_dir: str, cluster: Sequence[str], certificates: Mapping[str, str], store: Counters
    ) -> None:
        """`certificates`: option → path of the copy in use."""
        self._config = config
        self._data_dir = data_dir
        self._certificates = certificates
        self._store = store
        self._threads: list[WatchedThread] = []
        self._options = {
            "Auth": config.auth,
            "Cluster": ",".join(cluster),
            "SignOn": _sign_on_digest(config),
            "Domain": config.domain and f"{config.domain} {config.acme_directory}",
            "Shared": _shared_digests(config),
        }
        self._replaced: list[str] = []
        self._replaced_due_s = 0.0
        self._clock_sync = ClockSync(config.clock_sync_interval_ms)
        self._trend = DiskTrend(data_dir, config.disk_sample_interval_ms)
        self._from_files = self._read()

    def start(self, stopping: threading.Event, watched: Sequence[WatchedThread]) -> None:
        """Read the files each second until `stopping` is set, and report on the `watched` threads from now on."""
        own = WatchedThread(target=self._run, args=[stopping], name="disk monitor", daemon=True)
        self._threads = [*watched, own]
        own.start()

    def _run(self, stopping: threading.Event) -> None:
        while not stopping.wait(INTERVAL_S):
            self._from_files = self._read()

    def fields(self) -> dict[str, Any]:
        """Of this node's member in `GET /raft`."""
        stall_s = self._config.thread_stall_ms / 1000
        return {
            "Version": __version__,
            "TimeMs": _wall_ms(),
            "Options": self._options,
            "Stuck": self._store.stuck or next((each.failure for each in self._threads if each.failure), ""),
            "StalledThread": next((each.name for each in self._threads if each.has_stalled(stall_s)), ""),
            **self._from_files,
        }

    def _read(self) -> dict[str, Any]:
        last = last_backup.read(self._data_dir)
        fields: dict[str, Any] = {
            # Taken before the failed read, so that damage is never reported without that cause.
            "Damage": {"Files": self._store.damaged_files, "Reason": self._store.unrepaired},
            "Backup": self._backup(last),
            "Offsite": self._offsite(),
            "Certificates": {option: int(end.timestamp() * 1000) for option, end in expiries(self._certificates)},
        }
        if recent := crashes.recent(self._data_dir, self._config.crash_window_ms):
            fields["Crashes"] = {"Count": len(recent), "Last": recent[-1].summary}
        if (upgrade := upgrade_note.read(self._data_dir)) and upgrade.stage != "restarted":
            fields["Upgrade"] = msgspec.to_builtins(upgrade)
        if missed := saved_options.missed(self._data_dir):
            fields["MissedOptions"] = missed
        if self._config.acme_dns_command:
            fields["DnsCommand"] = {"Fault": dns_command.fault(self._config)}
        if time.monotonic() >= self._replaced_due_s:
            self._replaced, self._replaced_due_s = replaced_code(), time.monotonic() + _REPLACED_INTERVAL_S
        if self._replaced:
            fields["ReplacedCode"] = ", ".join(self._replaced)
        if self._clock_sync.is_unsynchronized():
            fields["ClockUnsynchronized"] = True
        if old := last.remaining_upgrade_backups():
            fields["OldUpgradeBackups"] = ", ".join(path.decode(errors="replace") for path in old)
        fields["Ping"] = {
            "Configured": bool(self._config.ping_url),
            "Paused": pings.is_paused(self._data_dir),
            "Error": pings.last_error(self._data_dir) if self._config.ping_url else "",
        }
        with contextlib.suppress(OSError):
            failed = failing_disk.last_failed_read(self._data_dir)
            if failed is not None and _wall_ms() < (until_ms := failed.time_ms + self._config.disk_failing_ms):
                fields["FailedRead"] = {"TimeMs": failed.time_ms, "File": failed.file, "UntilMs": until_ms}
        with contextlib.suppress(OSError):
            disk = shutil.disk_usage(self._data_dir)
            self._trend.add(_wall_ms(), disk.free)
            fields["Disk"] = {
                "FreeBytes": disk.free,
                "SizeBytes": disk.used + disk.free,
                "BytesPerDay": self._trend.bytes_per_day,
                "ReserveBytes": self._config.file_reserve_bytes,
                "UploadMaxBytes": self._config.upload_max_bytes,
            }
            inodes = os.statvfs(self._data_dir)
            if inodes.f_files and inodes.f_favail < _INODES_MIN:
                fields["Disk"]["LacksInodes"] = True
        return fields

    def _backup(self, last: last_backup.BackupOutcome) -> dict[str, Any]:
        """Report the last backup. One that was deleted, as to free a full disk, counts only if it was copied away."""
        fields: dict[str, Any] = msgspec.to_builtins(last)
        del fields["Folder"], fields["OldUpgradeBackups"]
        if last.is_deleted() and last_offsite.read(self._data_dir).time_ms < last.time_ms:
            fields |= {"Index": 0, "SameDisk": False}
        return fields

    def _offsite(self) -> dict[str, Any]:
        fields: dict[str, Any] = msgspec.to_builtins(last_offsite.read(self._data_dir))
        del fields["Origin"], fields["IsRepeat"], fields["IsOutsideFile"]
        return fields


def _sign_on_digest(config: Config) -> str:
    """Equal on members that admit the same people. Empty: there is no single sign-on."""
    if not config.oidc_issuer:
        return ""
    options = {
        name: sorted(value) if isinstance(value, list | tuple) else value
        for name, value in dataclasses.asdict(config).items()
        if name.startswith("oidc_") and name not in _LOCAL_SIGN_ON_OPTIONS
    }
    for name in ("oidc_disable_leavers", "oidc_allow_everybody", "oidc_token_age_ms"):
        if options[name] == getattr(Config(), name):
            del options[name]  # An earlier release lacks it, and must get the same digest.
    return xxhash.xxh32_hexdigest(msgspec.json.encode(options))


def _shared_digests(config: Config) -> str:
    """Return `flag=digest` for more options that all nodes should share, as one string: reports nest only once."""
    values = {flag.name: getattr(config, flag.field) for flag in FLAGS} | {
        "--max-upload": config.upload_max_bytes,
        "--allow-origins": sorted(config.allow_origins),
        "--public-urls": sorted(config.public_urls),
        "--ca-file": bool(config.ca_file),
        "--backup-overdue": config.backup_overdue_ms,
        "--election-timeout": config.election_timeout_ms,
        "--heartbeat-interval": config.heartbeat_interval_ms,
        "--request-timeout": config.request_timeout_ms,
        "--delete-grace": config.delete_grace_ms,
    }
    return " ".join(f"{flag}={xxhash.xxh32_hexdigest(msgspec.json.encode(value))}" for flag, value in values.items())


def _wall_ms() -> int:
    return time.time_ns() // 1_000_000
