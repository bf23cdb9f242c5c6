"""Gives each line for systemd's journal its priority, by which `journalctl -p warning` finds it.

The journal takes `<4>` at the start of a line as the priority, and removes it (sd-daemon(3)). Any other line is `info`.
"""

from __future__ import annotations

import logging
import os
from typing import TextIO

_PRIORITIES = {logging.CRITICAL: 2, logging.ERROR: 3, logging.WARNING: 4, logging.INFO: 6}
_DEBUG = 7


def is_connected(stream: TextIO) -> bool:
    """Whether the stream goes to the journal. A child inherits the variable also if its output goes elsewhere."""
    try:
        status = os.fstat(stream.fileno())
    except OSError, ValueError, AttributeError:  # It is closed, or no file.
        return False
    return os.environ.get("JOURNAL_STREAM") == f"{status.st_dev}:{status.st_ino}"


def with_priority(text: str, level: int) -> str:
    """Put the priority of a level of `logging` before each line."""
    priority = next((priority for lowest, priority in _PRIORITIES.items() if level >= lowest), _DEBUG)
    return "\n".join(f"<{priority}>{line}" for line in text.split("\n"))
