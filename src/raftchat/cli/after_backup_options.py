"""The options `--after-backup` and `--after-backup-timeout`, of a node and of `raft-chat backup`."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import click

from raftchat.cli.param_types import Age
from raftchat.cli.settings import option
from raftchat.common import shell_command
from raftchat.common.units import format_duration
from raftchat.config import Config

_TIMEOUT_MAX_MS = 20 * 3_600_000
"""The longest time limit. Two runs of the installed timer may be only 22 hours apart."""


class ShellCommand(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    """A well-formed command for /bin/sh, or an empty text for none."""

    name = "command"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        if not isinstance(value, str):
            self.fail("write the command as one text", param, ctx)
        try:
            if value:
                shell_command.check(value)
        except (ValueError, OSError) as error:
            self.fail(str(error), param, ctx)
        return value


class CommandTimeout(Age):
    """A time limit in milliseconds that ends before the next night's backup."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        if not 0 < (timeout_ms := super().convert(value, param, ctx)) <= _TIMEOUT_MAX_MS:
            self.fail(f"must be more than 0, and at most {format_duration(_TIMEOUT_MAX_MS)}", param, ctx)
        return timeout_ms


def after_backup_options[F: Callable[..., Any]](function: F) -> F:
    """Add both options. The command receives them under the field names of `Config`."""
    function = option(
        "--after-backup-timeout",
        "after_backup_timeout_ms",
        type=CommandTimeout(),
        default=format_duration(Config().after_backup_timeout_ms),
        help=f"Kill the command of --after-backup after this time. At most {format_duration(_TIMEOUT_MAX_MS)}.",
    )(function)
    return option(
        "--after-backup",
        type=ShellCommand(),
        default="",
        show_default=False,
        help="Run this shell command after each good backup, to copy it off the machine. The backup's path is in "
        "$RAFTCHAT_BACKUP. Administrators are told if it fails or hangs. An empty text turns it off.",
    )(function)
