"""The files' part of the chat state. It decides which bytes every node has to keep.

`MaxFileBytes` needs no clock, so every node enforces it while it applies a post or a policy.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from math import inf
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec
import orjson

from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    AccountExported,
    AccountRenamed,
    Budget,
    MessageDeleted,
    MessageExported,
    MessageMoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TeamExported,
    TimeSetBack,
    VacuumMessages,
)
from raftchat.chat.files.attachments import EXPORTED_PATHS, sizes_of
from raftchat.chat.files.commands import KIND_PICTURE, KIND_UPLOAD, LOGO, NoteUpload, SetPicture
from raftchat.chat.files.objects import BucketObject, Objects
from raftchat.chat.files.references import LINK_POSITION, References
from raftchat.chat.files.text_rows import FileText, TextRows
from raftchat.chat.files.uploads import GUESTS, WAITING_MAX, Upload, Uploads
from raftchat.chat.journal import Journal
from raftchat.chat.keyspaces import Space
from raftchat.chat.messages.orphans import Forgetting
from raftchat.chat.migrations import old_limits
from raftchat.chat.part import TablePart, command, on
from raftchat.chat.retention.policies import PolicyChanged
from raftchat.chat.rooms.rooms import RichPost
from raftchat.chat.salvage import SalvageSource
from raftchat.chat.values import Natural
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

_CHANGED_MAX = 20_000
_CLUSTER = b""
"""In place of a room's key."""


class PictureChanged(NamedTuple):
    """An event: an avatar or the logo was set or removed, or the avatar's account was renamed."""

    owner: int


def _looks_like_upload(key_size: int, body: bytes) -> bool:
    return body.startswith(b'{"Hash":"') or b',"AgeMs":' in body


class Files(TablePart):
    member = "Files"
    spaces = range(16, 24)
    unaffected_by = (ReadersChanged, RoomRemoved)

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        super().__init__(journal, table, dead)
        self.changed: set[str] | None = None
        """If set, collects the files whose `kept_until_ms` may have changed. Too many of them unset it."""
        self.objects = Objects(table, self._on_change)
        self.texts = TextRows(table)
        self.references = References(table, self._on_change, self.objects.release, self.texts.forget)
        self.uploads = Uploads(self._on_change)
        self.pictures: dict[int, tuple[str, int]] = {}
        """Account ID or LOGO → digest and size."""
        self.pictures_revision = 0
        self._kept: Counter[str] = Counter()
        """The files of pictures and scheduled messages. Their parts store them, and `keep` them when they load."""
        self._pictured: Counter[str] = Counter()
        self._picture_sizes: dict[str, int] = {}

    def __bool__(self) -> bool:
        return bool(self.references or self.uploads or self._kept or self.objects or self.texts.unlisted_below)

    def _on_change(self, digest: str) -> None:
        if self.changed is not None:
            self.changed.add(digest)
            if len(self.changed) > _CHANGED_MAX:
                self.changed = None

    @property
    def logo(self) -> str | None:
        return self.pictures[LOGO][0] if LOGO in self.pictures else None

    def picture_size(self, digest: str) -> int | None:
        """None unless the file is an avatar, an emoji or the logo."""
        return self._picture_sizes.get(digest)

    def size_of(self, digest: str) -> int | None:
        """Return the size in bytes of an avatar, an emoji, the logo or a message's file. None for any other file."""
        return self.picture_size(digest) or self.references.size_of(digest)

    def shown(self) -> Iterator[str]:
        """The files of messages, scheduled messages and pictures, each once."""
        yield from self.references.digests()
        yield from sorted(digest for digest in self._kept if digest not in self.references)

    def on_disks(self) -> Iterator[str]:
        """The shown files that every node and every backup must have."""
        return (digest for digest in self.shown() if not self.is_offloaded(digest))

    def is_offloaded(self, digest: str) -> bool:
        """Whether the bucket has the file, and nodes may drop it. They keep what is also needed outside messages."""
        is_stored = self.objects.get(digest) is not None
        return is_stored and digest not in self._kept and not self.uploads.kept_until_ms(digest)

    @property
    def waiting_for_bucket(self) -> tuple[int, int]:
        """The number and size of the files that are yet to be copied into the bucket."""
        if not self.objects:
            return 0, 0
        return self.references.files - self.objects.count, max(0, self.references.size_bytes - self.objects.size_bytes)

    def outside_messages(self) -> Iterator[str]:
        """The files of pictures, scheduled messages and unposted uploads."""
        yield from self._kept
        yield from (digest for digest, _ in self.uploads.waiting)

    def kept_until_ms(self, digest: str) -> float:
        """The log time until which the bytes are needed: inf while they are shown, 0 if nothing refers to them."""
        return inf if digest in self._kept or digest in self.references else self.uploads.kept_until_ms(digest)

    def keep(self, digest: str) -> None:
        """Keep a file outside messages, until as many calls of `release`."""
        self._kept[digest] += 1
        self._on_change(digest)

    def release(self, digest: str) -> None:
        self._kept[digest] -= 1
        if not self._kept[digest]:
            del self._kept[digest]
        self._on_change(digest)

    def keep_picture(self, digest: str, size_bytes: int) -> None:
        """Like `keep`, for a file that every reader may download."""
        self._pictured[digest] += 1
        self._picture_sizes[digest] = size_bytes
        self.keep(digest)

    def release_picture(self, digest: str) -> None:
        self._pictured[digest] -= 1
        if not self._pictured[digest]:
            del self._pictured[digest], self._picture_sizes[digest]
        self.release(digest)

    def end_upload(self, digest: str, account: int | None) -> None:
        """The account has used the file. From now on its message keeps the bytes, so that they go with it."""
        self.uploads.posted(digest, account if account and (digest, account) in self.uploads.waiting else GUESTS)

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        before, period = len(self.references), self.objects.period
        self.objects = Objects(state.table, self._on_change)
        self.references = References(state.table, self._on_change, self.objects.release, self.texts.forget)
        for key, message_id, position, digest, size_bytes in source.rows(Space.FILES_IN_ROOM):
            self.references.add(key, message_id, digest.hex(), size_bytes, is_of_link=position == LINK_POSITION)
        # A restored cluster deletes nothing in the bucket until its deleted files have expired, so those need no rows.
        self.objects.period = period
        for digest, *row in source.rows(Space.OBJECT_OF_FILE):
            if digest.hex() in self.references:
                self.objects.add(BucketObject(digest.hex(), *row))
        for message_id, digest, key, entry in source.rows(Space.TEXT_OF_FILE):
            if self.references.shows(key, message_id, digest.hex()):
                self.texts.put(FileText(key, message_id, digest.hex(), entry))
        if source.has_lost(Space.TEXT_OF_FILE, Space.TEXT_OF_FILE):
            state.file_texts.start_over(state)
        lost = before - len(self.references)
        return f"{lost} files and previews of messages" if lost else ""

    @on(RichPost)
    def _add_references(self, state: ChatState, post: RichPost) -> None:
        if "Files" not in post.members:
            return
        entry, accounts = post.entry, state.accounts
        try:
            sizes = sizes_of(post.members["Files"])
        except ValueError:
            return  # No version halts at a malformed post.
        author = accounts.named(str(orjson.loads(b"{%b}" % entry.value).get("User")))
        for digest, size_bytes in sizes.items():
            self.references.add(entry.key, entry.index, digest, size_bytes)
            self.end_upload(digest, None if author is None else author.id)
        self.enforce(state, entry.key, state.vacuum.first_budget(state))

    @on(AccountRenamed)
    def _outdate_avatars(self, state: ChatState, renamed: AccountRenamed) -> None:
        """Make clients reload the avatars if the renamed account has one, because they look avatars up by name."""
        if renamed.account in self.pictures:
            self._note_picture(renamed.account)

    def _note_picture(self, owner: int) -> None:
        self.pictures_revision += 1
        self._journal.note(PictureChanged(owner))

    @on(PolicyChanged)
    def _follow_policy(self, state: ChatState, changed: PolicyChanged) -> None:
        self.enforce(state, changed.key, state.vacuum.first_budget(state))

    def enforce(self, state: ChatState, key: bytes, budget: Budget) -> None:
        """Apply the `MaxFileBytes` of a room, then the cluster's. What exceeds the budget is left to the vacuum."""
        dead, references, cluster = self._dead, self.references, state.policies.cluster
        dead.over_file_limit.discard(key)
        if state.policies.are_paused:
            return
        if (own := state.policies.rooms.get(key)) is not None and own.max_file_bytes is not None:
            references.limit_room(key, own.max_file_bytes, budget)
        if cluster is not None and cluster.max_file_bytes is not None:
            # Files that are about to go anyway still count, and others must not go in their place.
            if not dead.messages and dead.over_file_limit <= {_CLUSTER}:
                references.limit_all(cluster.max_file_bytes, budget)
            elif references.size_bytes > cluster.max_file_bytes:
                dead.over_file_limit.add(_CLUSTER)
        if not budget:
            dead.over_file_limit.add(key)

    @command(KIND_UPLOAD, may_change_rights=False, dispensable_if=_looks_like_upload)
    def _apply_upload(self, state: ChatState, entry: Entry) -> str | None:
        given = NoteUpload.parse(entry)
        self.uploads.expire(entry.time_ms)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if len(self.uploads.waiting) >= WAITING_MAX:
            return "too_many_uploads"
        owner, expires_ms = given.session or (GUESTS, GUESTS), entry.time_ms + given.age_ms
        self.uploads.add(Upload(given.hash, *owner, given.name, given.type, given.size, expires_ms))
        return None

    @command(KIND_PICTURE)
    def _apply_picture(self, state: ChatState, entry: Entry) -> str | None:
        given = SetPicture.parse(entry)
        owner, picture = given.of, given.file
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if owner != LOGO and owner not in state.accounts.by_id:
            return "account_not_found"
        is_new = picture and owner != LOGO and owner not in self.pictures
        if is_new and self.has_old_limits and len(self.pictures) >= old_limits.AVATARS_MAX:
            return "too_many_files"
        self._set_picture(owner, picture)
        return None

    def unshown_uploads(self) -> list[Upload]:
        """The uploads that were posted, and whose messages are gone."""
        return [upload for upload in self.uploads.all_posted() if upload.digest not in self.references]

    @on(Forgetting)
    def _forget_orphans(self, state: ChatState, forgetting: Forgetting) -> None:
        self.uploads.expire(forgetting.time_ms)
        for upload in self.unshown_uploads():
            if upload.expires_ms <= forgetting.expires_by_ms:
                self.uploads.forget_posted(upload)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self.uploads.forget(deleted.account)
        self._set_picture(deleted.account, None)

    @on(MessageMoved)
    def _carry(self, state: ChatState, moved: MessageMoved) -> None:
        self.references.copy(moved.key, moved.id, moved.target, moved.copy)
        if moved.target != moved.key and self.references.digests_of(moved.target, moved.copy):
            self.enforce(state, moved.target, state.vacuum.first_budget(state))

    @on(MessageDeleted)
    def _forget_message(self, state: ChatState, deleted: MessageDeleted) -> None:
        self.references.forget_message(deleted.key, deleted.id)

    @on(VacuumMessages)
    def _vacuum(self, state: ChatState, vacuum: VacuumMessages) -> None:
        self.references.forget(*vacuum)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        self.uploads.expire(back.from_ms)
        self.uploads.move_ends(back.shifted)

    @on(Restored)
    def _forget_uploads(self, state: ChatState, restored: Restored) -> None:
        self.uploads.forget()

    def messages(self) -> Iterable[tuple[int, bytes]]:
        return self.references.messages()

    @on(TeamExported)
    def _export_logo(self, state: ChatState, exported: TeamExported) -> None:
        if LOGO in self.pictures:
            exported.line["Logo"] = {"Path": exported.copy_file(self.pictures[LOGO][0], "the logo")}

    @on(AccountExported)
    def _export_avatar(self, state: ChatState, exported: AccountExported) -> None:
        if exported.account in self.pictures:
            what = f"the avatar of {state.accounts.by_id[exported.account].name}"
            exported.line["Avatar"] = {"Path": exported.copy_file(self.pictures[exported.account][0], what)}

    @on(MessageExported)
    def _export_files(self, state: ChatState, exported: MessageExported) -> None:
        for file in exported.line.get("Files", ()):
            what = f"{file['Name']} in {exported.key.decode()}, message {exported.id}"
            for digest, path in EXPORTED_PATHS.items():
                if digest in file and self.references.shows(exported.key, exported.id, file[digest]):
                    file[path] = exported.copy_file(file[digest], what)

    def _set_picture(self, owner: int, picture: tuple[str, int] | None) -> None:
        if picture != self.pictures.get(owner):
            self._note_picture(owner)
        if (old := self.pictures.pop(owner, None)) is not None:
            self.release_picture(old[0])
        if picture is not None:
            self.pictures[owner] = picture
            self.keep_picture(*picture)

    def summary(self) -> dict[str, Any]:
        return {
            "References": self.references.summary(),
            "Uploads": self.uploads.to_json(),
            "Pictures": [(owner, *picture) for owner, picture in sorted(self.pictures.items())],
            **({"Objects": self.objects.summary()} if self.objects else {}),
            **({"UnlistedBelow": self.texts.unlisted_below} if self.texts.unlisted_below else {}),
        }

    def load_summary(self, value: Any, state: ChatState) -> None:
        self.references.load_summary(value["References"])
        self.objects.load_summary(value.get("Objects", (0, 0, 0)))
        self.texts.unlisted_below = msgspec.convert(value.get("UnlistedBelow", 0), Natural)
        self.uploads.load(value["Uploads"])
        for owner, digest, size_bytes in value["Pictures"]:
            self._set_picture(owner, (digest, size_bytes))
