"""Finds the parts of Python and OpenSSL that this process still runs although an update has replaced their files."""

from __future__ import annotations

import re
from pathlib import Path

_REPLACED = re.compile(rb"(?m)/(libssl|libcrypto|libpython3[.0-9]*[0-9]|python3[.0-9]*)(?:\.so[.0-9]*)? \(deleted\)$")


def replaced_code(maps: Path = Path("/proc/self/maps")) -> list[str]:
    """Return the names of the loaded parts of Python and OpenSSL whose files were replaced. Empty if unknown."""
    try:
        return sorted({name.decode() for name in _REPLACED.findall(maps.read_bytes())})
    except OSError:
        return []
