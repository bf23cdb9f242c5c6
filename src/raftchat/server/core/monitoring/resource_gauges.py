"""Gauges for `/metrics` that the Raft process does not report: disk space, certificates, and the cluster's health."""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Mapping
from typing import Any, NamedTuple

from raftchat.net.certificates import expiries


class HealthGauges(NamedTuple):
    """The figures of `GET /team/health`."""

    verdict: str
    survives: int
    problems: Mapping[str, int]
    """How many there are of each code."""
    backups_ms: Mapping[int, int]
    """By member: the time of its last good backup."""


def read_vitals(data_dir: str, certificates: Mapping[str, str]) -> dict[str, Any]:
    """Blocks. What cannot be read is left out.

    `certificates`: option → the supervisor's copy of its file. So a renewed certificate counts only once it is in use.
    """
    vitals: dict[str, Any] = {"Expiry": {option: end.timestamp() for option, end in expiries(certificates)}}
    with contextlib.suppress(OSError):
        disk = shutil.disk_usage(data_dir)
        vitals |= {"DiskFree": disk.free, "DiskSize": disk.used + disk.free}
    return vitals
