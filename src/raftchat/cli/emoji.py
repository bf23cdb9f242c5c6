"""`raft-chat emoji …`: the team's own emoji, over REST."""

from __future__ import annotations

import re
import stat
from hashlib import sha256
from pathlib import Path
from urllib.parse import quote

import click

from raftchat.chat.files.attachments import picture_type
from raftchat.chat.team.emoji import normal_name
from raftchat.cli import api, output
from raftchat.cli.api import example
from raftchat.cli.param_types import GivenPath
from raftchat.common.units import format_size
from raftchat.config import Config

EPILOG = f"""
\b
Examples:
  raft-chat emoji add ./emoji
  raft-chat emoji list
  raft-chat emoji remove party-parrot

`add` and `remove` are for administrators. {api.WHO_ADMINISTERS}

Exit codes: 0 done, 1 something was refused, or no node answered, 2 wrong usage.
"""
_OF_ONE_FILE = ("emoji_name_invalid", "file_too_large", "name_taken", "picture_invalid")


@click.group(epilog=EPILOG)
def emoji() -> None:
    """Add, list and remove the team's own emoji."""


@emoji.command(epilog=example("raft-chat emoji add ./emoji ship-it.png"))
@api.url_option
@click.argument("paths", metavar="PATH...", nargs=-1, required=True, type=GivenPath(exists=True, path_type=Path))
@click.option("--replace", is_flag=True, help="Replace the pictures of names that exist.")
def add(url: str, paths: tuple[Path, ...], replace: bool) -> None:
    """Add pictures, or the files in folders. "Ship It.png" becomes :ship-it:."""
    files = [file for path in paths for file in (_files_in(path) if path.is_dir() else [path])]
    if not files:
        raise click.UsageError("there are no files in that folder")
    failed, taken = 0, set[str]()
    with api.exit_on_error():
        known = _hashes(url)
        for file in files:
            name = re.sub(r"[\s.]+", "-", normal_name(file.stem).strip().lower())
            why = "another file has this name" if name in taken else _add(url, name, file, known.get(name), replace)
            if why:
                failed += 1
                output.echo(f"{file}: {why}", err=True)
            else:
                taken.add(name)
                output.echo(f":{name}:")
        if failed:
            raise api.RequestFailed(f"{failed} of {len(files)} files were not added")


def _hashes(url: str) -> dict[str, str]:
    listed = api.require_objects(url, api.ask(url, "/team/emoji"), "Name", "Hash")
    return {str(each["Name"]): str(each["Hash"]) for each in listed}


def _path(name: str) -> str:
    return f"/team/emoji/{quote(name or '?', safe='', errors='replace')}"


def _files_in(folder: Path) -> list[Path]:
    return sorted(file for file in folder.iterdir() if not file.name.startswith("."))


def _add(url: str, name: str, file: Path, known_hash: str | None, replace: bool) -> str:
    """Returns why the file was not added. A picture that is there already counts as added, so a run can be repeated."""
    size_max_bytes = Config().picture_max_bytes
    try:
        status = file.stat()
        if not stat.S_ISREG(status.st_mode):
            return "it is a folder; name it to add its files" if file.is_dir() else "it is no ordinary file"
        if status.st_size > size_max_bytes:
            return f"it is larger than {format_size(size_max_bytes)}"
        picture = file.read_bytes()
    except OSError as error:
        return str(error.strerror)
    if picture_type(picture) is None:
        return "it is not a PNG, JPEG, GIF or WebP"
    if known_hash == sha256(picture).hexdigest():
        return ""
    if known_hash and not replace:
        return f":{name}: has another picture; --replace replaces it"
    try:
        api.ask(url, _path(name), "PUT", picture)
    except api.RequestFailed as failed:
        if failed.code not in _OF_ONE_FILE:
            raise
        return failed.detail
    return ""


@emoji.command("list", epilog=example("raft-chat emoji list"))
@api.url_option
def list_emoji(url: str) -> None:
    """Print their names."""
    with api.exit_on_error():
        for name in _hashes(url):
            output.echo(f":{name}:")


@emoji.command(epilog=example("raft-chat emoji remove party-parrot"))
@api.url_option
@click.argument("name")
def remove(url: str, name: str) -> None:
    """Remove the emoji NAME. Messages and reactions then show its name."""
    name = normal_name(name).strip(":")
    with api.exit_on_error():
        if name not in _hashes(url):
            raise api.RequestFailed(f"the team has no emoji :{name}:")
        api.ask(url, _path(name), "DELETE")
    output.echo(f":{name}: is removed.")
