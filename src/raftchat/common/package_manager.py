"""The commands that messages name for handling this server's package, which is a .deb or an .rpm."""

from __future__ import annotations

import os
from typing import NamedTuple

_RPM_RESUME = "/usr/lib/raft-chat/configure"
"""The script that resumes an upgrade. Only the .rpm has it, so it also tells which package is installed."""


class PackageCommands(NamedTuple):
    resume: str
    """Tries the installed package's upgrade again."""
    go_back: str
    remove: str


def package_commands() -> PackageCommands:
    """Return those of RPM if that package is installed, and otherwise Debian's."""
    if os.path.exists(_RPM_RESUME):
        return PackageCommands(_RPM_RESUME, "dnf downgrade ./PREVIOUS-PACKAGE.rpm", "dnf remove raft-chat")
    go_back = "apt install --reinstall --allow-downgrades ./PREVIOUS-PACKAGE.deb"
    return PackageCommands("dpkg-reconfigure raft-chat", go_back, "apt remove raft-chat")
