"""Reads `multipart/form-data` (RFC 7578) as it arrives: files go to the disk, the other fields to memory."""

from __future__ import annotations

import re
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import NamedTuple

from python_multipart.multipart import parse_options_header
from starlette.types import Receive, Scope

from raftchat.chat.errors import Refused
from raftchat.chat.files.attachments import UNNAMED, checked_name
from raftchat.server.core.access.origins import header_of
from raftchat.server.core.files.form_parts import PartHeaders, Parts, disposition_of
from raftchat.server.core.files.receiving import IncomingFile, IncomingFiles, receiving
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.unknown_names import dropped_restriction, unknown_member
from raftchat.server.core.services.services import Services

_TEXT_FIELDS = frozenset(("Message", "User", "ReplyTo", "ThreadOnly"))
_FILE_FIELD = re.compile(r"|(file|attachment)s?[0-9]*(\[[0-9]*\])?", re.IGNORECASE)
"""A part without a file name is a file all the same if it has such a name, or none."""
_FIELD_TYPES = frozenset((b"", b"text/plain", b"application/json"))
"""Or if it has another type than these. The remaining parts are ignored, like unknown members of JSON."""


def form_boundary(scope: Scope) -> bytes | None:
    """None unless the body is a form."""
    content_type = header_of(scope, b"content-type") or b""
    if not content_type.lower().startswith(b"multipart/form-data"):
        return None
    return parse_options_header(content_type)[1].get(b"boundary") or None


async def read_form(upload: IncomingFiles, boundary: bytes, files_max: int, text_max_bytes: int) -> dict[str, str]:
    """The fields that are not files. The files are in `upload.files`. Raises Problem, Refused, OSError."""
    try:
        form, size_bytes = _Form(upload, boundary, files_max), 0
        async for data in upload.body(text_max_bytes):
            await form.add(data)
            size_bytes += len(data)
            if size_bytes - sum(file.size_bytes for file in upload.files) > text_max_bytes:
                raise Problem(
                    "body_too_large",
                    "Without its files, a form has at most {max_bytes} bytes.",
                    max_bytes=text_max_bytes,
                )
        await form.finish()
        return {name: _field_text(name, value) for name, value in form.fields.items()}
    except Refused:
        raise
    except ValueError as error:
        raise Problem("invalid_form", f"The form cannot be read: {str(error)[:200]}.") from None


@asynccontextmanager
async def one_file(services: Services, scope: Scope, receive: Receive, name: str | None) -> AsyncIterator[IncomingFile]:
    """Receives a body that is a file, or a form with one file. `name` replaces the form's. Ends as `receiving` does."""
    config = services.config
    async with receiving(services, scope, receive, config.upload_max_bytes) as upload:
        if (boundary := form_boundary(scope)) is None:
            await upload.whole_body(name or UNNAMED)
        else:
            fields = await read_form(upload, boundary, 1, config.body_size_max_bytes)
            if (written := dropped_restriction(fields, ())) is not None:
                raise unknown_member(written, ())
        if not upload.files:
            raise Problem("invalid_form", "The form has no file.")
        (incoming,) = upload.files
        incoming.name = checked_name(name or incoming.name)
        yield incoming


def _field_text(name: str, value: bytearray) -> str:
    try:
        return value.decode()
    except UnicodeDecodeError:
        raise ValueError(f"the field {name[:40]!r} is not UTF-8; if it is a file, give it a filename") from None


class _Form:
    """A form, or the list of files that one of its parts holds (`multipart/mixed`, as of `curl -F file=@a,b`)."""

    def __init__(self, upload: IncomingFiles, boundary: bytes, files_max: int, *, is_list: bool = False) -> None:
        self.fields: dict[str, bytearray] = {}
        self._upload = upload
        self._parts = Parts(boundary)
        self._files_max = files_max
        self._is_list = is_list
        self._part: IncomingFile | _Form | _UnnamedFile | bytearray = bytearray()

    async def add(self, data: bytes) -> None:
        self._parts.parser.write(data)
        while self._parts.events:
            event = self._parts.events.popleft()
            if isinstance(event, dict):
                self._part = self._begin_part(event)
                continue
            if event and isinstance(self._part, _UnnamedFile):
                self._part = self._begin_file(UNNAMED, self._part.content_type)
            if isinstance(self._part, bytearray):
                self._part.extend(event or b"")
            elif not isinstance(self._part, _UnnamedFile):
                await (self._part.finish() if event is None else self._part.add(event))

    async def finish(self) -> None:
        if not self._parts.is_complete:
            raise ValueError("it ends before its last boundary")

    def _begin_part(self, headers: PartHeaders) -> IncomingFile | _Form | _UnnamedFile | bytearray:
        field, file_name = disposition_of(headers)
        content_type = headers.get(b"content-type", b"")
        if file_name:
            return self._begin_file(file_name, content_type)
        kind, options = parse_options_header(content_type)
        if kind == b"multipart/mixed" and options.get(b"boundary") and not self._is_list:
            return _Form(self._upload, options[b"boundary"], self._files_max, is_list=True)
        is_file = file_name is not None or _FILE_FIELD.fullmatch(field) or kind not in _FIELD_TYPES
        if self._is_list or (is_file and field not in _TEXT_FIELDS):
            return _UnnamedFile(content_type)
        self.fields[field] = bytearray()
        return self.fields[field]

    def _begin_file(self, name: str, content_type: bytes) -> IncomingFile:
        if len(self._upload.files) >= self._files_max:
            raise Refused("files_too_many", "The form has too many files; the limit is {max}.", max=self._files_max)
        return self._upload.begin_file(name, content_type.decode("latin-1"))


class _UnnamedFile(NamedTuple):
    """It begins with its first byte, because browsers send an empty one for an input in which nothing was chosen."""

    content_type: bytes
