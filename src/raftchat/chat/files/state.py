"""The files' part of the chat state. It decides which bytes every node has to keep.

`MaxFileBytes` needs no clock, so every node enforces it while it applies a post or a policy.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from math import inf
from typing import Any

import orjson

from raftchat.chat.accounts import Accounts
from raftchat.chat.entries import Entry
from raftchat.chat.files.attachments import sizes_of
from raftchat.chat.files.commands import LOGO, parse
from raftchat.chat.files.references import References
from raftchat.chat.files.uploads import GUESTS, WAITING_MAX, Upload, Uploads
from raftchat.chat.policy import Policies

AVATARS_MAX = 3_000
"""The list of all avatars has to fit into the queue of a WebSocket."""


class Files:
    def __init__(self) -> None:
        self.changed: set[str] | None = None
        """If set, collects the files whose `kept_until_ms` may have changed."""
        self.references = References(self._on_change)
        self.uploads = Uploads(self._on_change)
        self.pictures: dict[int, tuple[str, int]] = {}
        """Account ID or LOGO → digest and size."""
        self.pictures_revision = 0
        self._pictured: Counter[str] = Counter()

    def __bool__(self) -> bool:
        return bool(self.references or self.uploads or self.pictures)

    def _on_change(self, digest: str) -> None:
        if self.changed is not None:
            self.changed.add(digest)

    @property
    def logo(self) -> str | None:
        return self.pictures[LOGO][0] if LOGO in self.pictures else None

    def picture_size(self, digest: str) -> int | None:
        """None unless the file is an avatar or the logo."""
        return dict(self.pictures.values())[digest] if digest in self._pictured else None

    def shown(self) -> Iterator[str]:
        """The files of messages and pictures. One may come several times."""
        yield from self.references.digests()
        yield from self._pictured

    def kept_until_ms(self, digest: str) -> float:
        """The log time until which the bytes are needed: inf while they are shown, 0 if nothing refers to them."""
        return inf if digest in self._pictured or digest in self.references else self.uploads.kept_until_ms(digest)

    def apply_post(self, entry: Entry, files: list[Any], accounts: Accounts, policies: Policies) -> None:
        try:
            sizes = sizes_of(files)
        except ValueError:
            return  # No version halts at a malformed post.
        author = accounts.named(str(orjson.loads(b"{%b}" % entry.value).get("User")))
        for digest, size_bytes in sizes.items():
            self.references.add(entry.key, entry.index, digest, size_bytes)
            owner = author.id if author is not None and (digest, author.id) in self.uploads.waiting else GUESTS
            self.uploads.posted(digest, owner)
        self.enforce(entry.key, policies)

    def enforce(self, key: bytes, policies: Policies) -> None:
        """Apply the `MaxFileBytes` of a room, then the cluster's."""
        if (own := policies.rooms.get(key)) is not None and own.max_file_bytes is not None:
            self.references.limit_room(key, own.max_file_bytes)
        if policies.cluster is not None and policies.cluster.max_file_bytes is not None:
            self.references.limit_all(policies.cluster.max_file_bytes)

    def apply_upload(self, entry: Entry, accounts: Accounts) -> str | None:
        """Returns why the command has no effect, or None. A malformed command raises ValueError."""
        given, session = parse(entry.kind, entry.key, entry.value)
        self.uploads.expire(entry.time_ms)
        if accounts.session_ended(session, entry.time_ms):
            return "token_invalid"
        if len(self.uploads.waiting) >= WAITING_MAX:
            return "too_many_uploads"
        owner, expires_ms = session or (GUESTS, GUESTS), entry.time_ms + given["AgeMs"]
        self.uploads.add(Upload(given["Hash"], *owner, given["Name"], given["Type"], given["Size"], expires_ms))
        return None

    def apply_picture(self, entry: Entry, accounts: Accounts) -> str | None:
        """Returns and raises like `apply_upload`."""
        given, session = parse(entry.kind, entry.key, entry.value)
        owner, picture = given["Of"], (given["Hash"], given["Size"]) if "Hash" in given else None
        if accounts.session_ended(session, entry.time_ms):
            return "token_invalid"
        if owner != LOGO and owner not in accounts.by_id:
            return "account_not_found"
        if picture and owner != LOGO and owner not in self.pictures and len(self.pictures) >= AVATARS_MAX:
            return "too_many_files"
        self._set_picture(owner, picture)
        return None

    def unshown_uploads(self) -> list[Upload]:
        """The uploads that were posted, and whose messages are gone."""
        return [upload for upload in self.uploads.all_posted() if upload.digest not in self.references]

    def forget_leftovers(self, now_ms: int, expires_by_ms: int) -> None:
        """See `leftovers.forget_leftovers`."""
        self.uploads.expire(now_ms)
        for upload in self.unshown_uploads():
            if upload.expires_ms <= expires_by_ms:
                self.uploads.forget_posted(upload)

    def forget_account(self, account: int) -> None:
        self.uploads.forget(account)
        self._set_picture(account, None)

    def _set_picture(self, owner: int, picture: tuple[str, int] | None) -> None:
        self.pictures_revision += picture != self.pictures.get(owner)
        if (old := self.pictures.pop(owner, None)) is not None:
            self._pictured -= Counter([old[0]])
            self._on_change(old[0])
        if picture is not None:
            self.pictures[owner] = picture
            self._pictured[picture[0]] += 1
            self._on_change(picture[0])

    def to_json(self) -> dict[str, Any]:
        return {
            "References": self.references.to_json(),
            "Uploads": self.uploads.to_json(),
            "Pictures": [(owner, *picture) for owner, picture in sorted(self.pictures.items())],
        }

    @classmethod
    def from_json(cls, document: dict[str, Any]) -> Files:
        """The inverse of `to_json`. Raises ValueError, KeyError, TypeError or AttributeError on malformed input."""
        files = cls()
        files.references.load(document["References"])
        files.uploads.load(document["Uploads"])
        for owner, digest, size_bytes in document["Pictures"]:
            files._set_picture(owner, (digest, size_bytes))
        return files
