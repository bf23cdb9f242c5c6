"""Brings the units of `raft-chat service install` to another version, and keeps what an administrator has written."""

from __future__ import annotations

import json
import re
from pathlib import Path

import click

from raftchat.cli import output, systemd

_HEAD = "# Written by `raft-chat service install`."
_PYTHON = re.compile(r"^ExecStart=(/\S+) -P -m raftchat ", re.MULTILINE)
_PRINT_UNITS = (
    "import json, sys, raftchat.cli.serve, raftchat.cli.status; from raftchat.cli.systemd import units; "
    "print(json.dumps({path.name: text for path, text in units(sys.argv[1]).items()}))"
)
"""A program that every version must be able to run. It also fails if `serve` or `status` cannot be imported."""


def _text(name: str) -> str:
    path = systemd.UNIT_DIRECTORY / name
    return path.read_text(errors="surrogateescape") if path.exists() else ""


def hand_written(name: str) -> Path | None:
    """Return the administrator's own file that decides which program this unit starts, if there is one."""
    path, text = systemd.UNIT_DIRECTORY / name, _text(name)
    for drop_in in sorted(systemd.UNIT_DIRECTORY.glob(f"{name}.d/*.conf"), reverse=True):
        if commands := re.findall(r"^\s*ExecStart\s*=(.*)", drop_in.read_text(errors="replace"), re.MULTILINE):
            if not re.search("/usr/(lib|bin)/raft-chat", commands[-1]):
                return drop_in
            break
    is_generated = text.startswith(_HEAD) and (name == systemd.TIMER or _PYTHON.search(text))
    return path if path.exists() and not is_generated else None


def node_python() -> str | None:
    """Return the Python that the node's unit starts, or None if the unit is missing or hand-written."""
    found = _PYTHON.search(_text(systemd.NODE))
    return found[1] if found and not hand_written(systemd.NODE) else None


def written_by(python: str, data_dir: str) -> dict[str, str]:
    """Return the units of the version that `python` runs, by name. Raises ClickException if it is broken."""
    try:
        return dict(json.loads(systemd.run(python, "-I", "-c", _PRINT_UNITS, data_dir)))
    except click.ClickException as error:
        raise click.ClickException(f"This version cannot be loaded: {error.message.splitlines()[-1]}") from None


def updated(old: dict[str, str], new: dict[str, str]) -> dict[Path, str]:
    """Return the installed units that must change, given the standard units of the old and the new version."""
    changed = {}
    for name, wanted in new.items():
        path, text = systemd.UNIT_DIRECTORY / name, _text(name)
        if own := hand_written(name):
            output.echo(f"Left alone, because it is hand-written: {own}")
        elif text and text != wanted:
            if _PYTHON.sub("", text) == _PYTHON.sub("", old.get(name, "")):
                changed[path] = wanted
            else:
                output.echo(f"Kept the settings of {path}.")
                output.echo("They are not the standard ones, which `raft-chat service install` writes.")
                started = _PYTHON.sub(f"ExecStart={systemd.package_python()} -P -m raftchat ", text)
                changed[path] = systemd.only_with_package(started)
    return changed
