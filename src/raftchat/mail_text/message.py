"""Makes a message of a mail: its subject and sender, its text, notes on what is not shown, and the quoted history."""

from __future__ import annotations

import hashlib
import textwrap
from collections.abc import Iterator
from email.message import Message
from email.parser import BytesFeedParser, BytesHeaderParser
from itertools import groupby
from typing import BinaryIO

from raftchat.mail_text import header
from raftchat.mail_text.decoding import POLICY, field
from raftchat.mail_text.markdown import line_as_markdown, words_as_markdown
from raftchat.mail_text.own_mails import has_own_mail, words_above_quote
from raftchat.mail_text.parts import Contents, File
from raftchat.mail_text.quotes import split_history
from raftchat.mail_text.result import ORIGINAL_NAME, SHORTENED, FileHead, Order, ReadMail

_HEAD_MAX_BYTES = 256 * 1024
_BEGINNING_BYTES = 256 * 1024
"""The text usually stands before the attachments."""
_PIECE_BYTES = 64 * 1024
_TEXT_MAX = 500_000
"""The characters in which an answer's own words are looked for."""
_LINE_MAX = 2000
_HISTORY_MAX_BYTES = 8 * 1024
_SUBJECT_MAX, _NAME_MAX, _NAMES_MAX = 300, 100, 5
_UNREADABLE = f"(This mail is too large, too complex or malformed, so it is not shown whole. See {ORIGINAL_NAME}.)"
_OWN_SUBJECT = "About a mail from this chat"
_WITHHELD = (
    "(This mail may quote a secret link or private messages. So its subject, its text from the first quote or link on,"
    " its files and its original are left out.)"
)


def read_mail(source: BinaryIO, order: Order) -> tuple[ReadMail, list[bytes]]:
    """Return a mail as a message, and the contents of its files.

    Its time and memory have no bound, and a malformed mail may raise anything. So only `__main__.py` calls it.
    """
    head, body_digest = _head_of(source)
    mail, is_automatic = head, header.is_automatic(head)
    own: list[str] = []
    history: list[str] = []
    files: list[File] = []
    is_withheld = has_own_mail(source)
    notes = [_WITHHELD if is_withheld else _UNREADABLE]
    if order.extent != "header":
        mail = _parsed(source, is_whole=order.extent == "whole")
        contents = Contents(mail, mail)
        if is_withheld:
            own = words_above_quote(head, _lines_of("".join(contents.texts[:1])))
        else:
            own = _lines_of(contents.text)
            own, history = split_history(own) if header.is_answer(head) else (own, [])
            own += _lines_of("\n\n".join(contents.forwarded), after=own)
        if order.extent == "whole" and not is_withheld:
            files, left_out = _fitting_files(contents.files, order)
            names = _listed([words_as_markdown(_cut(file.name, _NAME_MAX)) for file in left_out])
            notes = [f"(Only in {ORIGINAL_NAME}: {names})"] if names else []

    heading = _heading(mail, _OWN_SUBJECT if is_withheld else field(mail, "subject"), is_automatic=is_automatic)
    left_bytes = order.text_max_bytes - len("\n\n".join([heading, *notes, "", "", SHORTENED * 2]).encode()) - 8
    text = _fitting_lines(own, left_bytes, "…" if is_withheld else SHORTENED)
    quote = _fitting_lines(history, min(left_bytes - len(text.encode()), _HISTORY_MAX_BYTES), f"> {SHORTENED}")
    return ReadMail(
        markdown="\n\n".join(filter(None, (heading, text, *notes, quote))),
        quoted_lines=quote.count("\n") + 1 if quote else 0,
        sender=header.sender_of(head),
        is_automatic=is_automatic,
        identity=header.identity_of(head, body_digest),
        files=[FileHead(file.name, file.media_type, len(file.content)) for file in files],
        keeps_original=not is_withheld,
    ), [file.content for file in files]


def _head_of(source: BinaryIO) -> tuple[Message, str]:
    """Return the mail's header, and a digest of its body that does not depend on the line ends."""
    source.seek(0)
    lines: list[bytes] = []
    while (line := source.readline(_HEAD_MAX_BYTES - source.tell())).strip(b"\r\n"):
        lines.append(line)
    digest = hashlib.blake2b()
    while piece := source.read(_PIECE_BYTES):
        digest.update(piece.translate(None, b"\r\n"))
    head = BytesHeaderParser(policy=POLICY).parsebytes(b"".join(lines))
    digest.update(str(head.get_payload()).encode(errors="replace"))  # The text, if no empty line comes before it.
    return head, digest.hexdigest()


def _parsed(source: BinaryIO, *, is_whole: bool) -> Message:
    source.seek(0)
    parser = BytesFeedParser(policy=POLICY)
    while (is_whole or source.tell() < _BEGINNING_BYTES) and (piece := source.read(_PIECE_BYTES)):
        parser.feed(piece)
    return parser.close()


def _heading(mail: Message, subject: str, *, is_automatic: bool) -> str:
    def people(name: str) -> str:
        return _listed([_person(each) for each in header.mailboxes(mail, name)])

    subject = words_as_markdown(_cut(subject, _SUBJECT_MAX)) or "(no subject)"
    lines = [f"**{subject}**", f"From: {people('from') or '(unknown)'}{' · automatic mail' * is_automatic}"]
    if any(each.address.lower() != header.sender_of(mail) for each in header.mailboxes(mail, "reply-to")):
        lines.append(f"Reply-To: {people('reply-to')}")
    if len(header.mailboxes(mail, "to")) > 1:
        lines.append(f"To: {people('to')}")
    if copied := people("cc"):
        lines.append(f"Cc: {copied}")
    return "\n".join(lines)


def _person(mailbox: header.Mailbox) -> str:
    name, address = _cut(mailbox.name, _NAME_MAX), _cut(mailbox.address, _NAME_MAX)
    if not address or name.lower() in ("", address.lower()):
        return words_as_markdown(address or name)
    # A name that has an address in it must not pass for the address.
    return words_as_markdown(f"“{name}” <{address}>" if "@" in name else f"{name} <{address}>")


def _listed(names: list[str]) -> str:
    more = len(names) - _NAMES_MAX
    return ", ".join(names[:_NAMES_MAX]) + (f" and {more} more" if more > 0 else "")


def _cut(text: str, characters_max: int) -> str:
    return text if len(text) <= characters_max else text[:characters_max] + " …"


def _lines_of(text: str, after: list[str] | None = None) -> list[str]:
    """Split a text into lines of a bounded length. `after`: the lines from which an empty one shall part it."""
    lines = [""] if after else []
    for line in text[:_TEXT_MAX].split("\n"):
        lines += textwrap.wrap(line, _LINE_MAX) if len(line) > _LINE_MAX else [line]
    return lines + ["", SHORTENED] * (len(text) > _TEXT_MAX)


def _fitting_lines(lines: list[str], size_max_bytes: int, note: str) -> str:
    """Return the first lines as Markdown, and `note` if there are more."""
    kept: list[str] = []
    for line in _tidy(lines):
        size_max_bytes -= len(line.encode()) + 1
        if size_max_bytes < 0:
            return "\n".join([*kept, note])
        kept.append(line)
    return "\n".join(kept)


def _tidy(lines: list[str]) -> Iterator[str]:
    """Yield the lines as Markdown. Several empty lines become one, and those at both ends go."""
    gap: list[str] | None = None
    for is_empty, group in groupby(map(line_as_markdown, lines), lambda line: not line.strip("> ")):
        if not is_empty:
            yield from gap or ()
            yield from group
            gap = []
        elif gap is not None:
            gap = [min(group, key=len)]


def _fitting_files(files: list[File], order: Order) -> tuple[list[File], list[File]]:
    """Split the files into those that the message has room for, and the rest. Attachments go before inline pictures."""
    taken: list[File] = []
    left_out, left_bytes = [], order.files_max_bytes
    for file in sorted(dict.fromkeys(files), key=lambda file: file.is_inline):
        if len(taken) < order.files_max and len(file.content) <= left_bytes:
            taken.append(file)
            left_bytes -= len(file.content)
        else:
            left_out.append(file)
    return taken, left_out
