"""What the process that reads a mail (`__main__.py`) is asked, and what it answers."""

from __future__ import annotations

from typing import Literal

from msgspec import Struct

ORIGINAL_NAME = "original.eml"
"""The file with the mail as it arrived. Through it, whatever is not shown stays reachable."""
SHORTENED = f"… (shortened, see {ORIGINAL_NAME})"
OWN_ID_PREFIX = "raft-chat."
"""The `Message-ID` of each mail that the chat sends begins with it, so that `own_mails.py` knows their answers."""

Extent = Literal["whole", "beginning", "header"]
"""How much of a mail is read. Each is tried when the one before it has failed. Only the first gives files."""


class Order(Struct, frozen=True):
    """The limits within which a mail must become a message, and how much of the mail to read."""

    text_max_bytes: int
    files_max: int
    files_max_bytes: int
    extent: Extent = "whole"


class FileHead(Struct, frozen=True):
    name: str
    media_type: str
    size_bytes: int


class Identity(Struct, frozen=True):
    """The digests by which a mail is recognised (`chat/hooks/mail_threads.py`)."""

    fingerprint: str
    """The same in each delivery of this mail, and in no other mail."""
    keys: list[str]
    """Later mails find this one by them."""
    related: list[str]
    """The keys of the mails whose thread this one joins, the best first."""


class ReadMail(Struct, frozen=True):
    """A mail as a message. The bytes of its `files` follow it, in their order."""

    markdown: str
    quoted_lines: int
    """So many lines at the end of `markdown` quote earlier mails."""
    sender: str
    """The address in `From`, in lower case. Empty if there is none."""
    is_automatic: bool
    identity: Identity
    files: list[FileHead]
    keeps_original: bool = True
    """False if it may have one of the chat's own mails in it (`own_mails.py`)."""
