"""The commands about uploads and pictures. A message's files stand in its post."""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta

from raftchat.chat.commands import Command
from raftchat.chat.files.attachments import SIZE_LIMIT_BYTES, Attachment
from raftchat.chat.values import Digest, Omittable, Requested

KIND_UPLOAD = 32
KIND_PICTURE = 33
LOGO = 0
"""Stands for the team where an account's ID names the owner of a picture."""

_Size = Annotated[int, Meta(ge=0, lt=SIZE_LIMIT_BYTES)]


class NoteUpload(Requested):
    kind = KIND_UPLOAD
    hash: Digest
    name: str
    type: str
    size: _Size
    age_ms: _Size


class SetPicture(Requested):
    """Without a file, it removes the picture."""

    kind = KIND_PICTURE
    of: int
    hash: Omittable[Digest] = None
    size: Omittable[_Size] = None

    def __post_init__(self) -> None:
        if (self.hash is None) != (self.size is None):
            raise ValueError("a picture must have both Hash and Size, or neither")

    @property
    def file(self) -> tuple[str, int] | None:
        return None if self.hash is None or self.size is None else (self.hash, self.size)


def note_upload(file: Attachment, age_ms: int) -> Command:
    """The session's account may post this file for `age_ms`. Without a session (`bind_to_session`), guests may."""
    return NoteUpload(file["Hash"], file["Name"], file["Type"], file["Size"], age_ms).command()


def set_picture(owner: int, digest: str, size_bytes: int) -> Command:
    """`owner`: an account's ID, or LOGO."""
    return SetPicture(owner, digest, size_bytes).command()


def remove_picture(owner: int) -> Command:
    return SetPicture(owner).command()
