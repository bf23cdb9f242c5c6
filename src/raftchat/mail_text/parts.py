"""Walks over a mail's MIME parts, and sorts them into its text and its files."""

from __future__ import annotations

import mimetypes
import re
from email import message_from_bytes
from email.message import Message
from email.utils import collapse_rfc2231_value
from typing import NamedTuple

from raftchat.mail_text.decoding import POLICY, cleaned, content_of, decoded, field, text_of, with_8_bits, words_of
from raftchat.mail_text.html_text import text_of_html
from raftchat.mail_text.result import ORIGINAL_NAME

_SIGNATURES = frozenset(("application/pgp-signature", "application/pkcs7-signature", "application/x-pkcs7-signature"))
"""They can be checked only in the original."""
_MAILS = frozenset(("message/rfc822", "message/global"))
_TEXTS = frozenset(("text/plain", "text/html", "text/enriched", "text/rfc822-headers"))
_STUB_MAX = 300
"""A plain text of at most so many characters may only say that the mail needs HTML."""
_URL = re.compile(r"\(https?://\S+|\[picture[^\]]*\]|\s")


class File(NamedTuple):
    name: str
    media_type: str
    content: bytes
    is_inline: bool
    """It is a picture within the text, such as a signature's logo."""


class Contents:
    """The texts and the files of a part and of all parts in it."""

    def __init__(self, part: Message, mail: Message) -> None:
        """`mail` is the part itself, or the mail that it is in."""
        self._mail = mail
        self.texts: list[str] = []
        self.forwarded: list[str] = []
        """The texts of the mails that are attached to it."""
        self.files: list[File] = []
        self._add(part)

    @property
    def text(self) -> str:
        return "\n\n".join(self.texts)

    def _add(self, part: Message) -> None:
        kind = part.get_content_type()
        if not part.is_multipart():
            self._add_leaf(part)
            return
        children = [child for child in part.get_payload() if isinstance(child, Message)]
        if kind == "multipart/alternative" and children:
            self._add_best([Contents(child, self._mail) for child in children])
        elif kind in _MAILS and children:
            self._add_mail(_unwrapped(part, children[0]))
        elif part.get_content_maintype() == "message":  # A report, which consists of header fields.
            self.texts += ("\n".join(f"{name}: {field(child, name)}" for name in child) for child in children)
        else:
            for child in children:
                self._add(child)

    def _add_leaf(self, part: Message) -> None:
        kind, name = cleaned(part.get_content_type()), _name_of(part, self._mail)
        is_attached = part.get_content_disposition() == "attachment"
        # A multipart whose boundary is missing has all of its content as text.
        is_text = kind in _TEXTS or part.get_content_maintype() == "multipart"
        is_body = not name or (not self.texts and part.get_content_disposition() == "inline")
        if is_text and is_body and not is_attached:
            text = text_of(part)
            text = text_of_html(text) if kind == "text/html" else _unflowed(text, part)
            self.texts += [text] if text.strip() else []
        elif kind not in _SIGNATURES:
            stem = "picture" if kind.startswith("image/") else "attachment"
            name = name or stem + (mimetypes.guess_extension(kind) or "")
            name = f"attached {name}" if name.lower() == ORIGINAL_NAME else name
            self.files.append(File(name, kind, content_of(part), "content-id" in part and not is_attached))

    def _add_best(self, versions: list[Contents]) -> None:
        """Add the plainest version that has the whole text, and the files of all."""
        best, *richer = [each for each in versions if each.texts] or versions
        if richer and len(best.text) <= _STUB_MAX and _letters(richer[-1].text) > 2 * _letters(best.text):
            best = richer[-1]
        self.texts += best.texts
        for version in versions:
            self.forwarded += version.forwarded
            self.files += version.files

    def _add_mail(self, mail: Message) -> None:
        inner = Contents(mail, mail)
        fields = (f"{name}: {value}" for name in ("From", "Date", "Subject", "To") if (value := field(mail, name)))
        self.forwarded += ["\n".join(("---", "Attached mail", *fields, "", inner.text)), *inner.forwarded]
        self.files += inner.files


def _unwrapped(part: Message, mail: Message) -> Message:
    """Return an attached mail. Some programs send it in base64, which the standard forbids and the parser ignores."""
    if field(part, "content-transfer-encoding").lower() != "base64" or mail.keys():
        return mail
    mail["content-transfer-encoding"] = "base64"
    return message_from_bytes(content_of(mail), policy=POLICY)


def _letters(text: str) -> int:
    return len(_URL.sub("", text))


def _name_of(part: Message, mail: Message) -> str:
    """Return a part's file name without its folders. Empty if it has none."""
    value = part.get_param("filename", "", "content-disposition") or part.get_param("name", "")
    if isinstance(value, tuple):  # RFC 2231
        name = decoded(value[2].encode("latin-1", "surrogateescape"), value[0])
    else:
        name = with_8_bits(collapse_rfc2231_value(value), mail)
    return re.split(r"[/\\]", words_of(name))[-1].strip(". ")


def _unflowed(text: str, part: Message) -> str:
    """Join the lines that the writer's program has wrapped (`format=flowed`, RFC 3676)."""
    if str(part.get_param("format", "")).lower() != "flowed":
        return text
    drops_space = str(part.get_param("delsp", "")).lower() == "yes"
    pieces, open_depth = [], None
    for line in cleaned(text).split("\n"):
        depth = len(line) - len(line.lstrip(">"))
        words = line[depth:].removeprefix(" ")
        is_flowed = words.endswith(" ") and words != "-- "
        if depth != open_depth:
            pieces.append("\n" + "> " * depth)
        pieces.append(words[:-1] if is_flowed and drops_space else words)
        open_depth = depth if is_flowed else None
    return "".join(pieces)
