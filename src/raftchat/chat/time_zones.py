"""IANA time zones, from the newer of two databases: the system's, and that of the package `tzdata`.

`zoneinfo` alone prefers the system's, however old that is.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from datetime import UTC, tzinfo
from functools import cache
from pathlib import Path


def zone_named(name: str) -> tzinfo:
    """Return the named time zone. Return UTC if the name is empty or unknown to this machine."""
    try:
        return _zone_class()(name) if name else UTC
    except KeyError, ValueError, OSError:
        return UTC


@cache
def _zone_class() -> Callable[[str], tzinfo]:
    # Imported late: they are rarely needed, and would delay every start.
    import zoneinfo
    from importlib.resources import files

    zoneinfo.reset_tzpath(newest_first([str(files("tzdata") / "zoneinfo"), *zoneinfo.TZPATH]))
    zoneinfo.ZoneInfo.clear_cache()
    return zoneinfo.ZoneInfo


def newest_first(folders: Sequence[str]) -> list[str]:
    """Sort time zone databases by release (such as 2026b), newest first. Those without a release come last."""
    return sorted(folders, key=_release, reverse=True)


def _release(folder: str) -> str:
    try:
        with Path(folder, "tzdata.zi").open("rb") as file:
            found = re.match(rb"# version (\d{4}[a-z]+)", file.read(64))
    except OSError:
        return ""
    return found[1].decode() if found else ""
