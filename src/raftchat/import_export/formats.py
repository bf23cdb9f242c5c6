"""Recognises what a file is, so that an import of the wrong one says so at once, and says what to do.

It looks at the names of the files and at the beginning of a few. What it does not recognise is left to the reader.
"""

from __future__ import annotations

import json
import os
import re
import shlex
from collections.abc import Iterator
from contextlib import closing, suppress
from itertools import chain
from typing import NamedTuple

from raftchat.console.terminal import as_text
from raftchat.datadir import identity
from raftchat.import_export.archive import DAMAGED, IMPORTABLE, Archive
from raftchat.import_export.mattermost import LINE_TYPES
from raftchat.import_export.model import BadExport
from raftchat.import_export.slack_export import list_names

_BEGINNING_BYTES = 64 << 10
_FILES_MAX = 20
"""How many files of a folder or a ZIP are opened, those nearest to its top first."""
_EXPORTS = {"slack": "an export of Slack", "mattermost": "an export of Mattermost", "jsonl": "an export of raft-chat"}
_OWN_FIELDS = frozenset(("Export", "Account", "Room", "RoomName"))
_UNPACK = "Unpack it, and import the folder."
_WHOLE = "Import the whole ZIP or folder, with `raft-chat import slack`."

_CHATS_BY_PATH = {
    "Discord": r"(?i:messages)/(?:c?\d{15,}/|index\.json$)",
    "Google Chat": r"Google Chat/|group_info\.json$",
    "Rocket.Chat": r"rocketchat_\w+\.bson",
    "Telegram": r"(?:Chat|Data)Export_\d{4}-",
    "WhatsApp": r"_chat\.txt$|WhatsApp[ -]Chat",
    "Zulip": r"realm\.json$|zulip-export-",
}
_CHATS_BY_FIELDS = (
    ("Discord", ("guild", "channel", "messages")),
    ("Discord", ("channel_id", "author", "mention_everyone")),
    ("Element (Matrix)", ("room_name", "exported_by")),
    ("Element (Matrix)", ("origin_server_ts", "sender")),
    ("Facebook Messenger or Instagram", ("sender_name", "timestamp_ms")),
    ("Google Chat", ("creator", "created_date")),
    ("Microsoft Teams", ("createdDateTime", "messageType")),
    ("Microsoft Teams or Skype", ("conversations", "exportDate")),
    ("Rocket.Chat", ("rid", "msg")),
    ("Rocket.Chat", ("msg", "username", "ts")),
    ("Telegram", ("messages", "from_id")),
    ("Telegram", ("about", "personal_information")),
    ("Zulip", ("zerver_message",)),
    ("Zulip", ("zerver_realm",)),
    ("Zulip", ("sender_full_name", "display_recipient")),
)
_CHATS_BY_TEXT = {
    "Discord": r'\A"?AuthorID"?,"?Author"?,|class="?chatlog|\A=+\s+Guild: ',
    "Element (Matrix)": r'class="mx_',
    "Telegram": r'<title>Exported Data</title>(?s:.*)class="page_wrap"',
    "WhatsApp": r"\A\W{0,2}\d{1,4}[./-]\d\d?[./-]\d{1,4},? "
    r"\d\d?[:.]\d\d(?:[:.]\d\d)?(?:\s[APap]\.?\s?[Mm]\.?)?(?:\]| -) ",
}
_FILES_BY_BYTES = (
    (rb"%PDF-", "a PDF document", IMPORTABLE),
    (
        rb"\x1f\x8b|BZh\d|\xfd7zXZ|\x28\xb5\x2f\xfd|7z\xbc\xaf|Rar!|(?s:.{257})ustar",
        "an archive, but not a ZIP",
        _UNPACK,
    ),
    (rb"!BDN", "a mailbox of Outlook, as Microsoft Teams exports it", IMPORTABLE),
    (rb"SQLite format 3\0", "an SQLite database", IMPORTABLE),
    (rb"PGDMP|(?:--\s+)+(?:PostgreSQL database|MySQL|MariaDB) dump", "a dump of a database", IMPORTABLE),
    (rb"\x89PNG|\xff\xd8\xff|GIF8", "a picture", IMPORTABLE),
    (rb"\xd0\xcf\x11\xe0", "an Office document", IMPORTABLE),
)


class Found(NamedTuple):
    what: str
    """Such as "an export of Discord"."""
    advice: str


def require_format(archive: Archive, kind: str) -> None:
    """Raise BadExport if the file is recognised as something other than an export in this format."""
    kinds = _importable_formats(archive)
    if kind not in kinds and (what_it_is := _described(archive, kinds)):
        raise BadExport(what_it_is)


def description(path: str) -> str:
    """Say what a file is, and what to do with it. Empty if it cannot be read, or is not recognised."""
    with suppress(BadExport, OSError, *DAMAGED), closing(Archive(path)) as archive:
        return _described(archive, _importable_formats(archive))
    return ""


def _described(archive: Archive, kinds: list[str]) -> str:
    path = shlex.quote(archive.path)
    exports = (Found(_EXPORTS[kind], f"Import it with: raft-chat import {kind} {path}") for kind in kinds)
    found = next(chain(exports, _guesses(archive)), None)
    return f"{archive.path} is {found.what}. {found.advice}" if found else ""


def _importable_formats(archive: Archive) -> list[str]:
    """Return the formats in which the archive can be imported. A folder may hold exports in several."""
    lists, of_lines = list_names(archive) if len(archive.names) > 1 else [], None
    with suppress(BadExport):
        name = archive.lines_name()
        of_lines = _format_of_lines(_text(archive.beginning(name, _BEGINNING_BYTES)))
        if of_lines == "mattermost":  # Somebody may have attached a file with the name of one of Slack's lists.
            lists = [each for each in lists if not each.startswith(os.path.join(os.path.dirname(name), "data/"))]
    return [*(["slack"] if lists else []), *filter(None, [of_lines])]


def _format_of_lines(beginning: str) -> str | None:
    for line in beginning.split("\n"):
        with suppress(ValueError, RecursionError):
            if type(value := json.loads(line)) is dict and line.startswith("{"):
                if value.get("type") in LINE_TYPES and value["type"] in value:
                    return "mattermost"
                if not _OWN_FIELDS.isdisjoint(value):
                    return "jsonl"
    return None


def _guesses(archive: Archive) -> Iterator[Found]:
    """What a file that cannot be imported may be, the most certain first."""
    names = sorted(archive.names, key=lambda name: name.count("/"))
    for name in (name for name in names if os.path.basename(name) == identity.FILE_NAME):
        if archive.beginning(name, _BEGINNING_BYTES).startswith(b"raft-chat identity "):
            advice = "`raft-chat restore` makes a cluster from it, and `raft-chat export` a file for an import."
            yield Found("a backup or a data directory of raft-chat", advice)
    if "[Content_Types].xml" in archive or "META-INF/manifest.xml" in archive:
        yield Found("an Office document", IMPORTABLE)
    beginnings = {name: archive.beginning(name, _BEGINNING_BYTES) for name in names[:_FILES_MAX]}
    texts = {name: _text(beginning) for name, beginning in beginnings.items()}
    for name in (name for name in texts if name.endswith(".jsonl")):
        is_cut = len(beginnings[name]) == _BEGINNING_BYTES and "\n" not in texts[name]
        if is_cut or _format_of_lines(texts[name]):
            return  # Only the reader sees a whole long line. Of several exports, it asks which one is meant.
    for name, text in texts.items():
        if _format_of_lines(text):
            yield Found(f"not an export itself, but holds {as_text(name)}", "Import that file.")
    paths = "\n".join((os.path.basename(archive.path.rstrip("/")), *names))
    chats = [chat for text in texts.values() for chat in _chats_in(text)]
    chats += [chat for chat, path in _CHATS_BY_PATH.items() if re.search(f"(?:^|/)(?:{path})", paths, re.MULTILINE)]
    yield from (Found(f"an export of {chat}, which cannot be imported", IMPORTABLE) for chat in chats)
    if any(_is_of_slack(text) for text in texts.values()):
        yield Found("only a part of an export of Slack", _WHOLE)
    if len(names) == 1:
        yield from _kinds_of_file(beginnings[names[0]], texts[names[0]])
    for name in (name for name in beginnings if name.lower().endswith(".zip")):
        yield Found(f"not an export itself, but holds {as_text(name)}", "Import that file.")


def _chats_in(text: str) -> Iterator[str]:
    fields = _fields(text)
    yield from (chat for chat, wanted in _CHATS_BY_FIELDS if fields.issuperset(wanted))
    if not fields:
        yield from (chat for chat, pattern in _CHATS_BY_TEXT.items() if re.search(pattern, text))


def _is_of_slack(text: str) -> bool:
    """Whether the text begins like a file of a Slack export: a JSON list of messages, people or channels."""
    lists = ({"type", "ts"}, {"id", "name", "profile"}, {"id", "name", "members"})
    return text.lstrip().startswith("[") and any(map(_fields(text).issuperset, lists))


def _kinds_of_file(beginning: bytes, text: str) -> Iterator[Found]:
    yield from (Found(what, advice) for pattern, what, advice in _FILES_BY_BYTES if re.match(pattern, beginning))
    lines = [line.strip() for line in text.split("\n") if line.strip()][:10]
    if not lines or "\0" in text or any(line.startswith('{"') and line.endswith("}") for line in lines):
        return
    if lines[0].startswith("<"):
        yield Found("an HTML page" if re.search("(?i)<(?:!doctype )?html", text) else "an XML file", IMPORTABLE)
    elif lines[0] == "{" or (lines[0].startswith("[") and _fields(text)):
        command = "jq -c ." if lines[0] == "{" else "jq -c '.[]'"
        yield Found("JSON, but not with one object on each line", f"`{command}` writes such lines. {IMPORTABLE}")
    elif not _fields(text) and len(lines) > 1 and any(all(mark in line for line in lines[:2]) for mark in ",;\t"):
        yield Found("a table, such as CSV", IMPORTABLE)


def _fields(text: str) -> set[str]:
    """The names of all fields in the beginning of a JSON file, which need not be valid. Empty for other texts."""
    return set(re.findall(r'(?<!\\)"(\w+)"\s*:', text)) if re.match(r'\s*(?:\[\s*)?\{\s*"', text) else set()


def _text(beginning: bytes) -> str:
    return beginning.decode(json.detect_encoding(beginning), errors="replace")
