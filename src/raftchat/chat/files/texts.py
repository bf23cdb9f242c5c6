"""Tracks the text inside files, for search (kinds 150 and 151).

A post puts its readable files on the waiting list. The leader reads each one (`server/jobs/file_texts.py`), and appends
its text to the log, in the message's room. So the text is replicated, indexed, backed up and erased like a message.
The state does not know the names of older files, so the leader lists those. `text_rows.py` has the rows.
"""

from __future__ import annotations

import os
from typing import TYPE_CHECKING, Any, NamedTuple

from raftchat.chat.commands import KIND_FILE_TEXT
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, MessageMoved
from raftchat.chat.files.attachments import is_digest
from raftchat.chat.files.text_rows import WAITING, WITHOUT_TEXT, FileText
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.rooms import RichPost
from raftchat.chat.team.settings import TeamSettingsChanged
from raftchat.chat.values import Digest, Natural, Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_LIST_FILES = 151

# These decide the effect of a post, so a change of them needs a feature level.
_ENDINGS = frozenset(
    ending
    for endings in (
        ".pdf .docx .docm .dotx .xlsx .xlsm .xltx .pptx .pptm .ppsx .potx .odt .ods .odp .odg .ott .ots .otp",
        ".txt .csv .tsv .md .rst .log .json .xml .yaml .yml .toml .ini .conf .sql",
    )
    for ending in endings.split()
)
_TYPES = (
    "text/",
    "application/pdf",
    "application/vnd.openxmlformats-officedocument.",
    "application/vnd.oasis.opendocument.",
)


class NoteFileText(Value):
    """Stores the text of a waiting file. An empty `Text` says that the file has none that can be read."""

    kind, in_room = KIND_FILE_TEXT, True
    id: Positive
    hash: Digest
    thread: Natural = 0
    """The thread, if the message is a reply."""
    name: str = ""
    text: str = ""
    words: tuple[str, ...] = ()
    """If `Text` is only the beginning: the other words of the file, each once."""


class ListFiles(Value):
    """Puts the readable files of the messages from `Start` to below `Stop` on the waiting list."""

    kind = KIND_LIST_FILES
    start: Natural
    stop: Positive
    files: tuple[tuple[str, Positive, Digest], ...] = ()
    """Each is a room, the ID of a message, and a SHA-256."""


class FilesWait(NamedTuple):
    """An event: there are new files to read or to list."""


def readable_digests(files: Any) -> list[str]:
    """Return the digests of those of a message's `Files` whose name or type promises text."""
    return [
        file["Hash"]
        for file in (files if type(files) is list else ())
        if type(file) is dict and is_digest(file.get("Hash")) and _is_readable(file)
    ]


def _is_readable(file: dict[str, Any]) -> bool:
    return os.path.splitext(str(file.get("Name")))[1].lower() in _ENDINGS or str(file.get("Type")).startswith(_TYPES)


def _looks_like_text(key_size: int, body: bytes) -> bool:
    return b',"Hash":"' in body[key_size:][:64]


class FileTexts(Part):
    """Puts files on the waiting list, and notes their texts. `Files` owns the rows, and removes them with the files."""

    unaffected_by = OF_EVERY_PART

    def is_on(self, state: ChatState) -> bool:
        return rules.FILE_TEXTS.holds(state) and state.team_settings.current.search_in_files

    def start_over(self, state: ChatState) -> None:
        """Forget all texts, and have the files read again if the team wants that."""
        is_due = self.is_on(state) and state.files.references
        state.files.texts.start_over(state.applied_index + 1 if is_due else 0)
        if is_due:
            self._journal.note(FilesWait())

    def _enqueue(self, state: ChatState, key: bytes, id: int, digest: str) -> None:
        texts = state.files.texts
        if state.files.references.shows(key, id, digest) and texts.get(id, digest) is None:
            texts.put(FileText(key, id, digest, WAITING))
            self._journal.note(FilesWait())

    @on(RichPost)
    def _enqueue_posted(self, state: ChatState, post: RichPost) -> None:
        self._enqueue_all(state, post.entry, post.members.get("Files"))

    @on(MessageMoved)
    def _enqueue_moved(self, state: ChatState, moved: MessageMoved) -> None:
        """Queue a moved message's files for text extraction again, because extracted text is stored in the old room."""
        self._enqueue_all(state, moved.entry, moved.fields.get("Files"))

    def _enqueue_all(self, state: ChatState, post: Entry, files: Any) -> None:
        for digest in readable_digests(files) if files and self.is_on(state) else ():
            self._enqueue(state, post.key, post.index, digest)

    @on(TeamSettingsChanged)
    def _follow_setting(self, state: ChatState, changed: TeamSettingsChanged) -> None:
        if changed.old.search_in_files != state.team_settings.current.search_in_files:
            self.start_over(state)

    @command(KIND_LIST_FILES, since_level=7, may_change_rights=False)
    def _list(self, state: ChatState, entry: Entry) -> None:
        given, texts = ListFiles.parse(entry), state.files.texts
        if given.start < given.stop == texts.unlisted_below:
            texts.unlisted_below = given.start
            for room, id, digest in given.files:
                self._enqueue(state, room.encode(), id, digest)

    @command(KIND_FILE_TEXT, since_level=7, may_change_rights=False, needs_space=True, dispensable_if=_looks_like_text)
    def _note(self, state: ChatState, entry: Entry) -> None:
        given, texts = NoteFileText.parse(entry), state.files.texts
        file = FileText(entry.key, given.id, given.hash, entry.index if given.text else WITHOUT_TEXT)
        if texts.is_waiting(file):
            texts.put(file)
