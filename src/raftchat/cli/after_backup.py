"""Runs the command of `--after-backup`, which copies a backup off the machine, and tells the node how it went."""

from __future__ import annotations

import os
import re
import tomllib
from dataclasses import dataclass, field

import click

from raftchat.cli.after_backup_options import CommandTimeout, ShellCommand
from raftchat.cli.settings import PREFIX, normalized_name
from raftchat.common import shell_command, text_files
from raftchat.common.units import format_duration
from raftchat.console.exits import RUNTIME, NodeFailed
from raftchat.datadir import last_offsite

_OUTPUT_MAX_CHARACTERS = 500
_SECRET_NAME = r"(?:password|passphrase|pass|secret|token|key)"
_SECRET_IN_COMMAND = re.compile(rf"""(?:{_SECRET_NAME}=|bearer )(?:'([^']+)|"([^"]+)|([^\s'";&]+))""", re.IGNORECASE)
_SECRET_MIN_CHARACTERS = 4


@dataclass(frozen=True, slots=True)
class AfterBackup:
    """What to do with a good backup."""

    command: str = field(repr=False)
    """The shell command. Empty: there is none."""
    timeout_ms: int
    origin: str = last_offsite.OF_NODE
    """Where the command is set, as `OffsiteOutcome.origin` names it."""
    fault: str = ""
    """Why the node's command cannot be read. That is reported after the backup, which it must not prevent."""

    @classmethod
    def of_node(cls, path: str, default_timeout_ms: int) -> AfterBackup:
        """Read the command and its time limit from a node's TOML file."""
        try:
            values = {normalized_name(name): value for name, value in tomllib.loads(text_files.read(path)).items()}
            timeout = values.get("afterbackuptimeout", format_duration(default_timeout_ms))
            return cls(ShellCommand()(values.get("afterbackup", "")), CommandTimeout()(timeout))
        except (text_files.Unreadable, tomllib.TOMLDecodeError, click.BadParameter) as error:
            return cls("", 0, fault=f"cannot be read from the node's options in {_printable(f'{path} ({error})')}")

    def run(self, data_dir: str, backup: str) -> None:
        """Run the command for the backup at that path, or forget the outcome of a removed one. Raises NodeFailed."""
        if not (self.command or self.fault):
            last_offsite.forget(data_dir, self.origin)
            return
        try:
            with last_offsite.running(data_dir, self.origin):
                error, output = (self.fault, "") if self.fault else self._outcome(backup)
                if not error:
                    last_offsite.note_success(data_dir, self.origin)
                    return
                last_offsite.note_failure(data_dir, self.origin, error, output)
        except BlockingIOError:
            error, output = "is still running for an earlier backup", ""  # That run reports its own outcome.
        said = f". Its output ends with: {output}" if output else ""
        raise NodeFailed(RUNTIME, f"The backup is kept, but the command of --after-backup {error}{said}")

    def _outcome(self, backup: str) -> tuple[str, str]:
        """Run the command. Return how it failed, which is empty if it did not, and the end of its output."""
        # The node's own variables may hold a token, or the URL of its pings.
        kept = {name: value for name, value in os.environ.items() if not name.startswith((PREFIX, "NOTIFY_SOCKET"))}
        environment = kept | {"RAFTCHAT_BACKUP": os.path.abspath(backup)}
        try:
            ended = shell_command.run(self.command, environment, self.timeout_ms / 1000)
        except OSError as error:
            return f"could not be started ({error.strerror})", ""
        output = _printable(self._without_secrets(ended.output))
        if len(output) > _OUTPUT_MAX_CHARACTERS:
            output = f"…{output[-_OUTPUT_MAX_CHARACTERS:]}"
        if ended.code is None:
            return f"did not end within {format_duration(self.timeout_ms)} (--after-backup-timeout)", output
        if ended.code < 0:
            return f"was killed by signal {-ended.code}", output
        if ended.code:
            return f"ended with exit code {ended.code}", output
        return "left processes in the background, which were killed" if ended.left_processes else "", output

    def _without_secrets(self, output: str) -> str:
        """Hide the passwords that can be recognised. The output becomes a message, and so stays in every backup."""
        secrets = ["".join(groups) for groups in _SECRET_IN_COMMAND.findall(self.command)]
        secrets += [value for name, value in os.environ.items() if re.search(f"{_SECRET_NAME}$", name.lower())]
        for secret in sorted(secrets, key=len, reverse=True):
            if len(secret) >= _SECRET_MIN_CHARACTERS:
                output = output.replace(secret, "[hidden]")
        return re.sub(r"(://[^\s/:@]*:)[^\s/]+@", r"\1[hidden]@", output)


def _printable(text: str) -> str:
    """Return the text as one line, without a terminal's colours and control characters."""
    plain = re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", text)
    return " ".join("".join(each if each.isprintable() else " " for each in plain).split())
