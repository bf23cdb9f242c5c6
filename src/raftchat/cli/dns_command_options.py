"""The options for certificates by DNS-01, and what `raft-chat service install` does with them."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import click

from raftchat.cli.param_types import Age, OptionalPath
from raftchat.cli.settings import option
from raftchat.common import text_files
from raftchat.common.units import format_duration
from raftchat.config import Config
from raftchat.net import dns_command

COMMAND, ENV_FILE, TIMEOUT = "acme-dns-command", "acme-dns-env-file", "acme-dns-timeout"
_TIMEOUT_MIN_MS, _TIMEOUT_MAX_MS = 1_000, 3_600_000
_PRIVATE_FOLDERS = ("/tmp", "/var/tmp")
"""The service has its own, by `PrivateTmp`."""


class _BarePath(OptionalPath):
    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        if isinstance(value, str) and {"=", " "} & set(value):
            # It is not quoted, because it may have a token.
            self.fail(f"give only a path. Arguments belong into a script, and NAME=value into --{ENV_FILE}", param, ctx)
        return super().convert(value, param, ctx)


class _Timeout(Age):
    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        if not _TIMEOUT_MIN_MS <= (timeout_ms := super().convert(value, param, ctx)) <= _TIMEOUT_MAX_MS:
            self.fail(f"must be from {format_duration(_TIMEOUT_MIN_MS)} to {format_duration(_TIMEOUT_MAX_MS)}")
        return timeout_ms


def dns_command_options[F: Callable[..., Any]](function: F) -> F:
    command = option(
        f"--{COMMAND}",
        type=_BarePath(),
        metavar="PROGRAM",
        default="",
        show_default=False,
        help="Get the certificates of --domain by DNS-01, so that the authority need not reach port 80. The leader "
        "runs `PROGRAM present FQDN VALUE` to add a TXT record, and `PROGRAM cleanup FQDN VALUE` to remove it, as "
        "lego's exec provider does. Each node needs it. An empty text turns it off.",
    )
    env_file = option(
        f"--{ENV_FILE}",
        type=_BarePath(),
        metavar="FILE",
        default="",
        show_default=False,
        help="File with lines NAME=value, such as the DNS provider's token. Only that program gets these variables.",
    )
    timeout = option(
        f"--{TIMEOUT}",
        "acme_dns_timeout_ms",
        type=_Timeout(),
        default=format_duration(Config().acme_dns_timeout_ms),
        help="Kill that program after this time. It is also the longest wait for its record to appear in DNS.",
    )
    return command(env_file(timeout(function)))


def env_file_content(path: str) -> bytes:
    """Return the content of an environment file, once it is known to be usable. Raises UsageError."""
    try:
        dns_command.parse_variables(text := text_files.read(path), path)
    except (text_files.Unreadable, dns_command.CommandFailed) as error:
        raise click.UsageError(f"--{ENV_FILE}: {error}") from None
    return text.encode()


def require_program(path: str) -> None:
    """Raise UsageError unless the file is a program, and in a folder that the service sees."""
    try:
        dns_command.check_program(path)
    except dns_command.CommandFailed as error:
        raise click.UsageError(f"--{COMMAND}: {error}") from None
    for folder in _PRIVATE_FOLDERS:
        if Path(path).is_relative_to(folder) or Path(path).resolve().is_relative_to(folder):
            raise click.UsageError(f"--{COMMAND}: the service cannot see {folder}. Put the program into /usr/local/bin")


def require_runnable_by(path: str, name: str, uid: int, gid: int) -> None:
    """Raise UsageError unless that account may run the program. Only root can ask this for another account."""
    groups = os.getgrouplist(name, gid)
    as_user: dict[str, Any] = {} if uid == os.getuid() else {"user": uid, "group": gid, "extra_groups": groups}
    if subprocess.run(["test", "-r", path, "-a", "-x", path], **as_user).returncode:
        raise click.UsageError(
            f"--{COMMAND}: the account {name} cannot run {path}. Put the program into /usr/local/bin, with mode 755"
        )
