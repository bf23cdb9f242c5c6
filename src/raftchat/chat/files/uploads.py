"""Recent uploads. Each lets its account name the file in a post, and keeps the bytes until it is posted or expires."""

from __future__ import annotations

from collections.abc import Callable
from itertools import takewhile
from typing import Any, NamedTuple

GUESTS = 0
"""Stands for the account and session of all guests."""
WAITING_MAX = 20_000
"""Unposted uploads in the cluster."""
POSTED_MAX = 5_000
"""Posted uploads that are remembered, for posts that are repeated after their message has gone."""


class Upload(NamedTuple):
    digest: str
    account: int
    session: int
    name: str
    media_type: str
    size_bytes: int
    expires_ms: int
    """By log time."""


class Uploads:
    def __init__(self, on_change: Callable[[str], None]) -> None:
        self.waiting: dict[tuple[str, int], Upload] = {}
        """The unposted ones by digest and account, the oldest first."""
        self._posted: dict[tuple[str, int], Upload] = {}
        self._accounts: dict[str, set[int]] = {}
        """The keys of `waiting`, by digest."""
        self._on_change = on_change

    def __bool__(self) -> bool:
        return bool(self.waiting or self._posted)

    def find(self, digest: str, account: int, now_ms: float, *, posted_too: bool) -> Upload | None:
        upload = self.waiting.get((digest, account)) or (self._posted.get((digest, account)) if posted_too else None)
        return upload if upload is not None and upload.expires_ms > now_ms else None

    def kept_until_ms(self, digest: str) -> int:
        """When the last unposted upload of a file expires; 0 if there is none."""
        return max((self.waiting[digest, account].expires_ms for account in self._accounts.get(digest, ())), default=0)

    def add(self, upload: Upload) -> None:
        self._remove(upload.digest, upload.account)
        self.waiting[upload.digest, upload.account] = upload
        self._accounts.setdefault(upload.digest, set()).add(upload.account)
        self._on_change(upload.digest)

    def posted(self, digest: str, account: int) -> None:
        """From now on the message keeps the bytes, so that they go with it."""
        if (upload := self.waiting.get((digest, account))) is not None:
            self._remove(digest, account)
            self._posted[digest, account] = upload
            if len(self._posted) > POSTED_MAX:
                del self._posted[next(iter(self._posted))]

    def expire(self, now_ms: int) -> None:
        for uploads in (self.waiting, self._posted):
            for upload in list(takewhile(lambda upload: upload.expires_ms <= now_ms, uploads.values())):
                self._remove(upload.digest, upload.account)

    def move_ends(self, moved: Callable[[int], int]) -> None:
        for uploads in (self.waiting, self._posted):
            for key, upload in uploads.items():
                uploads[key] = upload._replace(expires_ms=moved(upload.expires_ms))
                self._on_change(upload.digest)

    def has_expired(self, now_ms: int) -> bool:
        """Whether `expire` would drop anything."""
        oldest = (next(iter(uploads.values()), None) for uploads in (self.waiting, self._posted))
        return any(upload is not None and upload.expires_ms <= now_ms for upload in oldest)

    def all_posted(self) -> list[Upload]:
        return list(self._posted.values())

    def forget_posted(self, upload: Upload) -> None:
        del self._posted[upload.digest, upload.account]

    def forget(self, account: int | None = None) -> None:
        """Drop the uploads of one account; None: of all."""
        for digest, owner in [*self.waiting, *self._posted]:
            if account in (None, owner):
                self._remove(digest, owner)

    def _remove(self, digest: str, account: int) -> None:
        self._posted.pop((digest, account), None)
        if self.waiting.pop((digest, account), None) is not None:
            self._accounts[digest].remove(account)
            if not self._accounts[digest]:
                del self._accounts[digest]
            self._on_change(digest)

    def to_json(self) -> list[Any]:
        return [[tuple(upload) for upload in uploads.values()] for uploads in (self.waiting, self._posted)]

    def load(self, value: Any) -> None:
        """The inverse of `to_json`. Raises ValueError or TypeError on malformed input."""
        waiting, posted = ([Upload(*row) for row in rows] for rows in value)
        for upload in waiting:
            self.add(upload)
        self._posted = {(upload.digest, upload.account): upload for upload in posted}
