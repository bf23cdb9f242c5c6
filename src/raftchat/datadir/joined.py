"""The file `joined.json`: the options that a node got with its join token, or the state of a join that is under way."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import msgspec

from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.datadir.files import write_durably

FILE_NAME = "joined.json"
KEY_NAME = "cluster.key"
COPIES = {
    "cluster-key-file": KEY_NAME,
    "ca-file": "ca.pem",
    "oidc-client-secret-file": "oidc-client-secret",
    "outgoing-proxy-login-file": "proxy-login",
}
"""The shared options that name a file, and what a newcomer calls its copy, which lies beside this file."""


def _is_command(option: str) -> bool:
    """Whether this names a command to run, or its variables, in any spelling that a node's TOML file accepts."""
    return re.sub("[^a-z]", "", option.lower()) in ("afterbackup", "acmednscommand", "acmednsenvfile")


class JoinState(msgspec.Struct, rename="pascal"):
    token: str
    """Its digest."""
    claim: bytes = b""
    url: str = ""
    options: dict[str, Any] = {}
    """Empty until the join is complete. An option of `COPIES` has its file's name."""

    def options_in(self, directory: Path) -> dict[str, Any]:
        """With whole paths, so that the directory may have moved."""
        # Whoever made the token must not get to run commands on this server.
        options = {name: value for name, value in self.options.items() if not _is_command(name)}
        return {name: str(directory / value) if name in COPIES else value for name, value in options.items()}

    def store(self, directory: Path) -> None:
        """Durable on return. Raises OSError."""
        write_durably(str(directory / FILE_NAME), msgspec.json.encode(self))


def load(directory: Path) -> JoinState | None:
    """Raises NodeFailed, OSError."""
    try:
        return msgspec.json.decode((directory / FILE_NAME).read_bytes(), type=JoinState)
    except FileNotFoundError:
        return None
    except ValueError as error:
        remedy = "remove it, and give this node its --id, --cluster and the options of the others"
        raise NodeFailed(CANNOT_START, f"{directory / FILE_NAME} is damaged ({error}): {remedy}") from None
