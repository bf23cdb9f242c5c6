"""Reads what runs out in time, for `/metrics`: the space on the node's disk, and the validity of its certificates."""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Mapping
from typing import Any

from raftchat.certificates import BadCertificate, expiry, latest_expiry


def read_vitals(data_dir: str, certificates: Mapping[str, str]) -> dict[str, Any]:
    """Blocks. What cannot be read is left out.

    `certificates`: option → the supervisor's copy of its file. So a renewed certificate counts only once it is in use.
    """
    vitals: dict[str, Any] = {"Expiry": {}}
    with contextlib.suppress(OSError):
        disk = shutil.disk_usage(data_dir)
        vitals |= {"DiskFree": disk.free, "DiskSize": disk.used + disk.free}
    for option, path in certificates.items():
        with contextlib.suppress(BadCertificate):
            vitals["Expiry"][option] = (latest_expiry if option == "peer-ca" else expiry)(path).timestamp()
    return vitals
