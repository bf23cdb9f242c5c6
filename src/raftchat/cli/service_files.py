"""Makes sure that the installed service can read each file that its options name, before `service install` writes."""

from __future__ import annotations

import os
import ssl
from collections.abc import Collection
from pathlib import Path
from typing import Any

import click

from raftchat.cli import output, systemd
from raftchat.cli.installed import NODE_OPTIONS
from raftchat.cli.param_types import GivenPath, OptionalPath
from raftchat.common import text_files
from raftchat.datadir import joined
from raftchat.net import certificates

_HIDDEN = ("/tmp", "/var/tmp", "/dev", "/proc")
"""The unit has folders of its own there."""
_CREDENTIALS = "/run/credentials"
"""systemd puts files there only while the unit runs."""


def make_readable(options: dict[str, Any], written: Collection[Path]) -> dict[Path, bytes]:
    """Return copies of the files that the service cannot read, and point `options` to them. Raises UsageError.

    `written`: the files that the installation writes anyway.
    """
    copies = {}
    for name, value in options.items():
        kind, path = NODE_OPTIONS[name].type, Path(str(value))
        if not (isinstance(kind, GivenPath) and kind.file_okay and value) or name == "acme-dns-command":
            continue
        if path in written or path.is_relative_to(_CREDENTIALS):
            continue
        if not path.exists() and isinstance(kind, OptionalPath):  # A node starts without it, and health tells.
            continue
        is_hidden = _is_hidden(path, options["data-dir"])
        if path.is_file() and not is_hidden and systemd.may_read(path):
            continue
        data = _content(name, path)
        copy = _place_of_copy(name, path, is_hidden=is_hidden)
        if copy != path:
            output.say(f"The service cannot read {path}, so it gets a copy. Make later changes in {copy}.", err=True)
        copies[copy], options[name] = data, str(copy)
    _check_certificates(options)
    return copies


def _is_hidden(path: Path, data_dir: str) -> bool:
    def is_in(*folders: str | Path) -> bool:
        return any(each.is_relative_to(folder) for each in (path, path.resolve()) for folder in folders)

    return is_in(*_HIDDEN) and not is_in(systemd.CONFIG.parent, data_dir)


def _content(name: str, path: Path) -> bytes:
    try:
        return path.read_bytes()
    except OSError as error:
        raise click.UsageError(f"--{name}: {text_files.explain(str(path), error)}") from None


def _place_of_copy(name: str, path: Path, *, is_hidden: bool) -> Path:
    """A file in the service's own folder only gets a new owner. A copy of a certificate would miss its renewals."""
    folder = systemd.CONFIG.parent
    if path.parent == folder and not path.is_symlink():
        return path
    if name in joined.COPIES:
        return folder / joined.COPIES[name]
    why = "has a /tmp and a /dev of its own" if is_hidden else f"runs as the user {systemd.USER}"
    raise click.UsageError(
        f"--{name}: the service {why}, and cannot read {path}. Nothing was changed. Copy the file to {folder}, and "
        f"name it there. Whatever renews it must do that too, and make {systemd.USER} its owner"
    )


def _check_certificates(options: dict[str, Any]) -> None:
    """Refuse a certificate and key with which the node would not start."""
    for cert, key in (("tls-cert", "tls-key"), ("peer-cert", "peer-key")):
        if all(os.path.isfile(options.get(name, "")) for name in (cert, key)):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            try:
                certificates.load_chain(context, options[cert], options[key], f"--{cert}", f"--{key}")
            except certificates.BadCertificate as error:
                raise click.UsageError(str(error)) from None
