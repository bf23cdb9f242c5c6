"""Parses a mail, and decodes its texts and header fields, also where their character set is missing or wrong."""

from __future__ import annotations

import re
from contextlib import suppress
from email.errors import HeaderParseError
from email.header import decode_header
from email.message import Message
from email.policy import Compat32

import webencodings

FIELD_MAX = 16_000
"""The characters that are read of one header field."""
_ENCODED_WORD = r"=\?[\w.:*-]{1,40}\?[bBqQ]\?[\t ->@-~]*\?="
_ENCODED_WORDS = re.compile(rf"{_ENCODED_WORD}(?:\s*{_ENCODED_WORD})*", re.ASCII)
_LINE_END = re.compile("\r\n?|[\x0b\x0c\x85\u2028\u2029]")
_UNSEEN = re.compile("[\x00-\x08\x0e-\x1f\x7f-\x9f\xad\u034f\u200b\u202a-\u202e\u2066-\u2069\ufeff\ud800-\udfff]")
"""Control characters, padding, and what would reverse the text that follows."""
_META_CHARSET = re.compile(rb"""<meta[^>]{1,200}charset=["']?([\w-]{1,40})""", re.IGNORECASE)


class _RawFields(Compat32):
    """Returns header fields as they were sent. The newer policies raise on some real mails, and lose 8-bit text."""

    def header_fetch_parse(self, name: str, value: str) -> str:
        return value[:FIELD_MAX].replace("\r", "").replace("\n", "")


POLICY = _RawFields()


def decoded(data: bytes, charset: str | None) -> str:
    """Decode text by its label, as browsers read that. Valid UTF-8 wins, because programs mislabel it."""
    label = charset.partition("*")[0] if charset and charset.isascii() else ""
    if not data.isascii():
        with suppress(UnicodeDecodeError):
            return data.decode()
    encoding = webencodings.lookup(label)
    if encoding is None or encoding.name == "replacement":
        # Browsers refuse some that mails use, such as UTF-7 and ISO-2022-KR.
        with suppress(LookupError, ValueError):
            return data.decode(label, "replace")
        encoding = "iso-2022-jp" if b"\x1b$B" in data else "windows-1252"
    text: str = webencodings.decode(data, encoding, "replace")[0]
    return text


def cleaned(text: str) -> str:
    """Return the text with line feeds as its line ends, and without control characters."""
    return _UNSEEN.sub("", _LINE_END.sub("\n", text))


def content_of(part: Message) -> bytes:
    """Return the bytes of a part that has no parts, without their transfer encoding."""
    if encoding := part.get("content-transfer-encoding"):
        part.replace_header("content-transfer-encoding", encoding.strip(' \t;"'))
    content = part.get_payload(decode=True)
    return content if isinstance(content, bytes) else b""


def text_of(part: Message) -> str:
    """Return the content of a text part."""
    return cleaned(decoded(content_of(part), _charset_of(part)))


def _charset_of(part: Message) -> str | None:
    if (charset := part.get_content_charset()) or part.get_content_subtype() != "html":
        return charset
    return meta[1].decode() if (meta := _META_CHARSET.search(content_of(part), 0, 4096)) else None


def with_8_bits(value: str, mail: Message) -> str:
    """Decode a header's bytes above 127, and ISO 2022's escapes. Old programs use the character set of the text."""
    if value.isascii() and "\x1b" not in value:
        return value
    charset = next(filter(None, map(_charset_of, mail.walk())), None)
    return decoded(value.encode(errors="surrogateescape"), charset)


def words_of(value: str) -> str:
    """Return a header's value as one line, with its encoded words (RFC 2047) decoded."""

    def plain(words: re.Match[str]) -> str:
        try:
            pieces = decode_header(words[0])
        except HeaderParseError, ValueError:
            return words[0]
        return "".join(piece if isinstance(piece, str) else decoded(piece, charset) for piece, charset in pieces)

    return " ".join(cleaned(_ENCODED_WORDS.sub(plain, value)).split())


def field(mail: Message, name: str) -> str:
    """Return a header field as people read it. Empty if it is missing."""
    return words_of(with_8_bits(mail.get(name, ""), mail))
