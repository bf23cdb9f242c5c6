"""The file `options.toml`, in which a node records its options, so that its backups have them.

Only `service install --options-from` takes options from there, because a backup must not decide by itself what a server
calls or runs. A restore keeps the file as `former-options.toml`, and health names what the new node lacks of it, until
the administrator deletes it.
"""

from __future__ import annotations

import json
import os
import shlex
import tomllib
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

from raftchat.datadir.files import write_durably

FILE_NAME = "options.toml"
FORMER = "former-options.toml"
SECRET = ("after-backup", "ping-url")
"""The options that may hold a secret, and are recorded as `HIDDEN`. Other secrets are in files that options name."""
HIDDEN = "…"
_HEADING = "# The options of a node's last start, for `raft-chat service install --options-from`. No node reads them.\n"
_MISSED = (
    *("oidc-", "outgoing-proxy", "domain", "allow-origins", "public-urls", "trusted-proxies", "ping-url"),
    *("auth", "tls-cert", "ca-file", "acme-dns-command"),
)
"""Prefixes of the options that `missed` reports: without them, a feature or a protection ends unnoticed."""


def store(data_dir: str, options: Mapping[str, Any]) -> None:
    """Record the options, unless the file has them already. Durable on return. Raises OSError."""
    shown = {name: HIDDEN if name in SECRET else value for name, value in sorted(options.items()) if value != ""}
    lines = [f"{name} = {json.dumps(value, ensure_ascii=False, default=str)}\n" for name, value in shown.items()]
    content, path = "".join([_HEADING, *lines]).encode(errors="replace"), Path(data_dir, FILE_NAME)
    if not path.exists() or path.read_bytes() != content:
        write_durably(str(path), content)


def load(data_dir: str, name: str = FILE_NAME) -> dict[str, Any]:
    """Return the recorded options. A file that is missing or damaged has none."""
    try:
        return tomllib.loads(Path(data_dir, name).read_text("utf-8"))
    except OSError, ValueError:
        return {}


def copy(source: str, destination: str, name: str = FILE_NAME) -> None:
    """Copy the recorded options, if readable, to `name` in `destination`. Durable on return. Raises OSError."""
    if load(source):
        write_durably(os.path.join(destination, name), Path(source, FILE_NAME).read_bytes())


def note_after_backup(backup: str) -> None:
    """Record in a backup that the node has `--after-backup`, which a service gets without a restart. Raises OSError."""
    if options := load(backup):
        store(backup, options | {"after-backup": HIDDEN})


def missed(data_dir: str) -> list[str]:
    """Return the names of the options in `_MISSED` that the node had before its restore and lacks now."""
    former = load(data_dir, FORMER)
    present: Collection[str] = load(data_dir) if former else ()
    return [name for name in former if name.startswith(_MISSED) and name not in present] if present else []


def as_flags(options: Mapping[str, Any]) -> list[str]:
    """Return the options as command-line flags, with their values quoted for a shell."""
    flags = []
    for name, value in options.items():
        if value is True:
            flags.append(f"--{name}")
        elif value is not False:
            text = ",".join(map(str, value)) if isinstance(value, list) else str(value)
            flags.append(f"--{name} {text if text == HIDDEN else shlex.quote(text)}")
    return flags
