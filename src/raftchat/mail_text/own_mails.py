"""Recognises a mail that answers, bounces or contains one of the chat's own, which are for their recipient alone.

A team may send from the address that leads into a room. The signs are the chat's `Message-ID`, and its secret links for
programs that drop that. Neither depends on the chat's address, which may have changed since.
"""

from __future__ import annotations

import binascii
import re
from email.message import Message
from itertools import pairwise
from typing import BinaryIO

from raftchat.mail_text.quotes import split_history
from raftchat.mail_text.result import OWN_ID_PREFIX

_PIECE_BYTES = 1024 * 1024
_OVERLAP_BYTES = 4096
_BASE64_DEPTH_MAX = 3
_OWN_ID = re.compile(re.escape(OWN_ID_PREFIX.encode()) + rb"[0-9a-f]{32}@")
_SECRET_LINK = re.compile(rb"/(?:/(?:reset|invite|confirm-mail)/|login/unsubscribe/\d+-)[a-z0-9]{32}")
_FILLING = b"\0\t\r\n >="
"""What UTF-16, wrapping and quoting put into a word."""
_BASE64 = re.compile(rb"\n([A-Za-z0-9+/]{40}[A-Za-z0-9+/\r\n]*)")
_FIELD = re.compile(r"\W*\w[\w -]{0,30}[:：]")
_MAY_BE_QUOTED = re.compile(
    r"""^\s*[>|]
    | :// | /\#/ | [A-Za-z0-9+/]{32}  # A link, which a scanner may have rewritten; a code, an ID or base64.
    | · | \d{4}-\d\d-\d\d\ \d\d:\d\d  # The subject of a mail about missed messages, and the line above each.
    | \d:\d\d.*[:：]\s*$  # "At 10:00, Acme wrote:" in any language.
    """,
    re.VERBOSE,
)


def has_own_mail(source: BinaryIO) -> bool:
    """Whether a sign is anywhere in the mail. It needs no parser, so it also works for a mail that is beyond that."""
    source.seek(0)
    overlap = b""
    while more := source.read(_PIECE_BYTES) + source.readline(_OVERLAP_BYTES):
        if _has_sign(piece := overlap + more, _BASE64_DEPTH_MAX):
            return True
        overlap = piece[-_OVERLAP_BYTES:]
    return False


def _has_sign(data: bytes, depth: int) -> bool:
    text = binascii.a2b_qp(data).translate(None, _FILLING).lower()
    text = text.replace(b"%25", b"%").replace(b"%2f", b"/")  # Scanners put a link into one of their own.
    if _OWN_ID.search(text) or _SECRET_LINK.search(text):
        return True
    runs = _BASE64.findall(data) if depth else []
    return bool(runs) and _has_sign(b"\n".join(map(_from_base64, runs)), depth - 1)


def _from_base64(run: bytes) -> bytes:
    letters = run.translate(None, b"\r\n")
    return binascii.a2b_base64(letters + b"A" * (-len(letters) % 4))


def words_above_quote(mail: Message, lines: list[str]) -> list[str]:
    """Return the lines before the first that may be of the chat's mail. Not every program marks what it quotes."""
    if _OWN_ID.search(mail.get("message-id", "").encode(errors="replace")):
        return []
    lines = split_history(lines)[0]
    filled = [(at, line) for at, line in enumerate(lines) if line.strip()]
    for (at, line), (_, following) in pairwise([*filled, (0, "")]):
        if _MAY_BE_QUOTED.search(line) or (_FIELD.match(line) and _FIELD.match(following)):
            return lines[:at]
    return lines
