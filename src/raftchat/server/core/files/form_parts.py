"""Splits `multipart/form-data` (RFC 7578) into its parts, and reads their names."""

from __future__ import annotations

import re
from collections import deque
from contextlib import suppress
from email.message import Message
from typing import NamedTuple

from python_multipart.multipart import MultipartParser, parse_options_header

_PARTS_MAX = 100
_HEADER_MAX_BYTES = 8192
_ESCAPED = re.compile(r"%(22|0D|0A)")
"""How browsers and curl write quotation marks and line ends in a name (HTML standard, form submission)."""

PartHeaders = dict[bytes, bytes]


class Disposition(NamedTuple):
    field: str
    file_name: str | None
    """None: the part has no such parameter."""


class Parts:
    """Turns the parser's callbacks into a queue: a part's headers, then its data, then None."""

    def __init__(self, boundary: bytes) -> None:
        self.events: deque[PartHeaders | bytes | None] = deque()
        self.is_complete = False
        self._count = 0
        self._headers: PartHeaders = {}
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
        if len(self._value) > _HEADER_MAX_BYTES:  # Older versions of the parser have no limit.
            raise ValueError("a header of a part is too long")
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


def whole_form(body: bytes, boundary: bytes) -> list[tuple[Disposition, bytearray]]:
    """The parts of a form that is in memory. Raises ValueError."""
    parts = Parts(boundary)
    parts.parser.write(body)
    found: list[tuple[Disposition, bytearray]] = []
    for event in parts.events:
        if isinstance(event, dict):
            found.append((disposition_of(event), bytearray()))
        elif event:
            found[-1][1].extend(event)
    return found


def disposition_of(headers: PartHeaders) -> Disposition:
    """Read a part's `Content-Disposition`. Bytes that are not UTF-8 become U+FFFD, so no file is lost for its name."""
    header = headers.get(b"content-disposition", b"")
    options = {name: value.decode(errors="replace") for name, value in parse_options_header(header)[1].items()}
    name = _extended_name(header)
    if not name and b"filename" in options:
        name = _ESCAPED.sub(lambda found: chr(int(found[1], 16)), options[b"filename"])
    return Disposition(options.get(b"name", ""), name)


def _extended_name(header: bytes) -> str | None:
    """Return the name in `filename*`, which .NET and old versions of requests send.

    RFC 7578 forbids that parameter, so python-multipart skips it.
    """
    if b"filename*" not in header.lower():
        return None
    message = Message()
    message["content-disposition"] = header.decode("latin-1")
    with suppress(TypeError, ValueError):  # Continuations that are numbered wrongly.
        for key, value in message.get_params([], "content-disposition"):
            if key.lower() == "filename" and isinstance(value, tuple):
                return value[2].encode("latin-1").decode(errors="replace")
    return None
