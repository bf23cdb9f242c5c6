"""Runs the program of `--acme-dns-command` as lego's `exec` provider does: `PROGRAM present|cleanup FQDN VALUE`.

The program has a token for the DNS provider, and may print it in a form that no filter knows. So its output goes only
to a private file on this server, and never into an error, which the cluster would replicate.
"""

from __future__ import annotations

import os
import re
import shlex
import stat
from collections.abc import Callable
from typing import Literal

from raftchat.common import permissions, shell_command, text_files
from raftchat.common.units import format_duration
from raftchat.config import Config

OUTPUT_NAME = "dns-command-output"
"""With `.present` or `.cleanup`, the file in the data directory that has what the last failed run printed."""
Action = Literal["present", "cleanup"]
_ASSIGNMENT = re.compile(r"(?:export\s+)?([A-Za-z_]\w*)\s*=\s*([^\0]*)", re.ASCII)
_INTERPRETER = re.compile(rb"#![ \t]*(/[^\s\0]+)")
_FIRST_LINE_MAX_BYTES = 256
"""Linux reads no more of a script's `#!` line."""
_OF_THE_NODE = ("RAFTCHAT_", "NOTIFY_SOCKET", "CREDENTIALS_DIRECTORY")
"""The node's own variables, which may hold its secrets."""
_SECRET_MIN_CHARACTERS = 4


class CommandFailed(Exception):
    """The message has no secret, and none of the program's output."""


def parse_variables(text: str, path: str) -> dict[str, str]:
    """Return the `NAME=value` lines of an environment file. Raises CommandFailed."""
    variables = {}
    for number, line in enumerate(map(str.strip, text.split("\n")), 1):
        if found := _ASSIGNMENT.fullmatch(line):
            variables[found[1]] = re.sub(r"""^(["'])(.*)\1$""", r"\2", found[2])
        elif line and not line.startswith("#"):
            raise CommandFailed(f"line {number} of {path} is not of the form NAME=value")
    if variables.get("EXEC_MODE") == "RAW":
        raise CommandFailed(f"{path} has EXEC_MODE=RAW, but the program is called only in lego's default mode")
    return variables


def check_program(path: str) -> None:
    """Raise CommandFailed unless this user may run the file."""
    try:
        is_file = stat.S_ISREG(os.stat(path).st_mode)
    except OSError as error:
        raise CommandFailed(text_files.explain(path, error)) from None
    if not is_file:
        raise CommandFailed(f"{path} is not a regular file")
    if not os.access(path, os.X_OK):
        raise CommandFailed(f"user {permissions.user_name(os.geteuid())} may not run {path}: run `chmod 755 {path}`")
    _check_interpreter(path)


def _check_interpreter(path: str) -> None:
    """Raise CommandFailed if a script's `#!` line cannot work. The shell would say that the script is "not found"."""
    try:
        with open(path, "rb") as file:
            line = file.readline(_FIRST_LINE_MAX_BYTES)
    except OSError:
        return  # A binary runs without being readable.
    if not (found := _INTERPRETER.match(line)):
        return
    if line.endswith(b"\r\n"):
        raise CommandFailed(f"{path} has the line ends of Windows: run `sed -i 's/\\r$//' {path}`")
    if not os.path.exists(found[1]):
        raise CommandFailed(f"{path} needs {found[1].decode(errors='replace')}, which is not installed")


def fault(config: Config) -> str:
    """Say why the program cannot be run now. Empty if no reason is known."""
    try:
        check_program(config.acme_dns_command)
        _variables(config.acme_dns_env_file)
    except CommandFailed as failure:
        return str(failure)
    return ""


def run(config: Config, data_dir: str, action: Action, fqdn: str, value: str, is_cancelled: Callable[[], bool]) -> None:
    """Run the program, and wait for its end. Raises CommandFailed."""
    check_program(config.acme_dns_command)
    variables = _variables(config.acme_dns_env_file)
    environment = {name: each for name, each in os.environ.items() if not name.startswith(_OF_THE_NODE)} | variables
    command, timeout_ms = shlex.join([config.acme_dns_command, action, fqdn, value]), config.acme_dns_timeout_ms
    try:
        ended = shell_command.run(f"exec {command}", environment, timeout_ms / 1000, is_cancelled)
    except OSError as error:
        raise CommandFailed(f"`{action}` could not be started ({error.strerror})") from None
    if ended.code == 0 or is_cancelled():
        return
    if ended.code is None:
        how = f"did not end within {format_duration(timeout_ms)} (--acme-dns-timeout)"
    else:
        how = f"was killed by signal {-ended.code}" if ended.code < 0 else f"ended with exit code {ended.code}"
    output, path = ended.output, os.path.join(data_dir, OUTPUT_NAME)
    # A value may be a key's name and its secret, of which a program prints only one.
    secrets = {part for each in variables.values() for part in (each, *each.split())}
    for secret in sorted(secrets, key=len, reverse=True):
        if len(secret) >= _SECRET_MIN_CHARACTERS:
            output = output.replace(secret, "[hidden]")
    path += f".{action}"  # A failed `present` is followed by `cleanup`, which must not replace its output.
    try:
        text_files.write_private(path, f"$ {command}\n{output}")
    except OSError as error:
        raise CommandFailed(f"`{action}` {how}, and its output cannot be kept ({error.strerror})") from None
    raise CommandFailed(f"`{action}` {how}. Its output is in {path} there")


def _variables(path: str) -> dict[str, str]:
    """Read the file anew, so that a new token needs no restart. Raises CommandFailed."""
    if not path:
        return {}
    try:
        if not stat.S_ISREG(mode := os.stat(path).st_mode):
            raise CommandFailed(f"{path} is not a regular file")
        if mode & stat.S_IRWXO:
            raise CommandFailed(f"{path} is open to all users: {permissions.to_close(path)}")
        return parse_variables(text_files.read(path), path)
    except OSError as error:
        raise CommandFailed(text_files.explain(path, error)) from None
    except text_files.Unreadable as error:
        raise CommandFailed(str(error)) from None
