"""Encodes and parses the entries about uploads and pictures. A message's files stand in its post."""

from __future__ import annotations

from typing import Any

import orjson

from raftchat.chat.account_commands import take_session
from raftchat.chat.commands import Command
from raftchat.chat.files.attachments import Attachment, is_digest, is_size

KIND_UPLOAD = 32
KIND_PICTURE = 33
LEVEL = 2
LOGO = 0
"""Stands for the team where an account's ID names the owner of a picture."""

_FILE = {"Hash": str, "Size": int}
_SHAPES: dict[int, list[dict[str, type]]] = {
    KIND_UPLOAD: [{**_FILE, "Name": str, "Type": str, "AgeMs": int}],
    KIND_PICTURE: [{"Of": int, **_FILE}, {"Of": int}],
}


def note_upload(file: Attachment, age_ms: int) -> Command:
    """The session's account may post this file for `age_ms`. Without a session (`bind_to_session`), guests may."""
    return Command(KIND_UPLOAD, b"", orjson.dumps({**file, "AgeMs": age_ms}))


def set_picture(owner: int, digest: str, size_bytes: int) -> Command:
    """`owner`: an account's ID, or LOGO."""
    return Command(KIND_PICTURE, b"", orjson.dumps({"Of": owner, "Hash": digest, "Size": size_bytes}))


def remove_picture(owner: int) -> Command:
    return Command(KIND_PICTURE, b"", orjson.dumps({"Of": owner}))


def parse(kind: int, key: bytes, value: bytes) -> tuple[dict[str, Any], tuple[int, int] | None]:
    """The members and the session. Raises ValueError unless it is what this module makes."""
    given = orjson.loads(value)
    if key or type(given) is not dict:
        raise ValueError("a command about a file is an object, and has no key")
    session = take_session(given)
    if {name: type(member) for name, member in given.items()} not in _SHAPES[kind]:
        raise ValueError(f"this command has the members {', '.join(_SHAPES[kind][0])}")
    if "Hash" in given and not (is_digest(given["Hash"]) and is_size(given["Size"]) and is_size(given.get("AgeMs", 0))):
        raise ValueError("a file's hash, size or age is out of range")
    return given, session
