"""Reads `multipart/form-data` (RFC 7578) as it arrives: files go to the disk, the other fields to memory."""

from __future__ import annotations

import re
from collections import deque

from python_multipart.multipart import MultipartParser, parse_options_header
from starlette.types import Scope

from raftchat.chat.errors import Refused
from raftchat.server.access.origins import header_of
from raftchat.server.files.receiving import IncomingFile, IncomingFiles
from raftchat.server.http.problems import Problem

_PARTS_MAX = 100
_ESCAPED = re.compile(rb"%(22|0D|0A)")
"""How browsers and curl write quotation marks and line ends in a name (HTML standard, form submission)."""

_PartHeaders = dict[bytes, bytes]


def form_boundary(scope: Scope) -> bytes | None:
    """None unless the body is a form."""
    content_type = header_of(scope, b"content-type") or b""
    if not content_type.lower().startswith(b"multipart/form-data"):
        return None
    return parse_options_header(content_type)[1].get(b"boundary") or None


class _Parts:
    """Turns the parser's callbacks into a queue: a part's headers, then its data, then None."""

    def __init__(self, boundary: bytes) -> None:
        self.events: deque[_PartHeaders | bytes | None] = deque()
        self.is_complete = False
        self._count = 0
        self._headers: _PartHeaders = {}
        self._name, self._value = bytearray(), bytearray()
        self.parser = MultipartParser(
            boundary,
            {
                "on_header_field": lambda data, start, end: self._name.extend(data[start:end]),
                "on_header_value": lambda data, start, end: self._value.extend(data[start:end]),
                "on_header_end": self._header_ends,
                "on_headers_finished": self._headers_end,
                "on_part_data": lambda data, start, end: self.events.append(data[start:end]),
                "on_part_end": lambda: self.events.append(None),
                "on_end": self._ends,
            },
        )

    def _header_ends(self) -> None:
        self._headers[bytes(self._name).lower()] = bytes(self._value)
        self._name, self._value = bytearray(), bytearray()

    def _headers_end(self) -> None:
        self._count += 1
        if self._count > _PARTS_MAX:
            raise ValueError(f"it has more than {_PARTS_MAX} parts")
        self.events.append(self._headers)
        self._headers = {}

    def _ends(self) -> None:
        self.is_complete = True


async def read_form(upload: IncomingFiles, boundary: bytes, files_max: int, text_max_bytes: int) -> dict[str, str]:
    """The fields that are not files. The files are in `reception.files`. Raises Problem, Refused, OSError."""
    try:
        return await _read(upload, _Parts(boundary), files_max, text_max_bytes)
    except Refused:
        raise
    except ValueError as error:
        raise Problem("invalid_form", f"The form cannot be read: {str(error)[:200]}.") from None


async def _read(upload: IncomingFiles, parts: _Parts, files_max: int, text_max_bytes: int) -> dict[str, str]:
    fields: dict[bytes, bytearray] = {}
    part: IncomingFile | bytearray = bytearray()
    size_bytes = 0
    async for data in upload.body(text_max_bytes):
        parts.parser.write(data)
        while parts.events:
            event = parts.events.popleft()
            if isinstance(event, dict):
                _, options = parse_options_header(event.get(b"content-disposition"))
                if not (escaped := options.get(b"filename")):
                    part = fields[options.get(b"name", b"")] = bytearray()
                elif len(upload.files) < files_max:
                    name = _ESCAPED.sub(lambda found: bytes([int(found[1], 16)]), escaped).decode(errors="replace")
                    part = upload.begin_file(name, event.get(b"content-type", b"").decode("latin-1"))
                else:
                    raise Refused("files_too_many", f"The form has too many files; the limit is {files_max}.")
            elif isinstance(part, bytearray):
                part.extend(event or b"")
            else:
                await (part.finish() if event is None else part.add(event))
        size_bytes += len(data)
        if size_bytes - sum(file.size_bytes for file in upload.files) > text_max_bytes:
            raise Problem("body_too_large", f"Without its files, a form has at most {text_max_bytes} bytes.")
    if not parts.is_complete:
        raise ValueError("it ends before its last boundary")
    return {name.decode(): value.decode() for name, value in fields.items()}
