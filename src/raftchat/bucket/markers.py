"""Stores the marker (`chat/files/marker.py`) so that no object gets many versions: some stores allow only 1,000.

A claim writes `owner.json`. Renewals go to `owner/CLAIM/NUMBER`, where CLAIM is that in `owner.json`, so a new claim
ends them all. An object takes `_WRITES_PER_OBJECT` renewals. The numbers count down, so a list begins with the latest.

0.6.0 reads only `owner.json`, so a copy that runs it would stay an owner while its claim is there. The first renewal
with another claim therefore replaces `owner.json`, and *seals* it.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Annotated

import msgspec

from raftchat.bucket.faults import BucketFailed, NoSuchObject
from raftchat.bucket.s3 import S3
from raftchat.chat.files.marker import ABSENT, ABSENT_BESIDE_FILES, Inquiry, Marker
from raftchat.chat.files.objects import FOLDER

MARKER = "owner.json"
INQUIRY = "inquiry.json"

_WRITES_PER_OBJECT = 500
_FIRST_NUMBER = 10**12 - 1
_LISTED_MAX = 10
_UNREADABLE = msgspec.DecodeError, UnicodeDecodeError, RecursionError


class _Renewal(msgspec.Struct, rename="pascal"):
    count: Annotated[int, msgspec.Meta(ge=0, lt=_FIRST_NUMBER)]
    """How many renewals this claim has had. It decides the object's name."""
    marker: Marker


class _Seal(msgspec.Struct, rename="pascal"):
    is_sealed: bool = False


class Markers:
    """Reads and writes the marker and the inquiry, in any thread. All methods block, and raise BucketFailed."""

    def __init__(self, s3: S3) -> None:
        self._s3 = s3

    def claimed(self) -> Marker:
        """Return the marker as it is in `owner.json`, which is enough to tell the team."""
        try:
            return self._read(MARKER, Marker)
        except NoSuchObject:
            # Some stores report a missing bucket only when it is listed.
            return ABSENT_BESIDE_FILES if self._s3.list(FOLDER, "", 1)[0] else ABSENT
        except _UNREADABLE:
            self._s3.list(FOLDER, "", 1)  # This tells a damaged marker from a web server that answers everything.
            raise _damaged(MARKER) from None

    def latest(self) -> Marker:
        claimed = self.claimed()
        return self._last_renewal(claimed)[0].marker if claimed.team else claimed

    def claim(self, marker: Marker) -> bool:
        """Write `owner.json`. Returns whether the store has given it a version ID."""
        return self._s3.put_bytes(MARKER, msgspec.json.encode(marker))

    def renew(self, marker: Marker) -> bool:
        """Write a renewal. Returns whether the store has given it a version ID."""
        claimed = self.claimed()
        if (claimed.team, claimed.epoch) != (marker.team, marker.epoch) or claimed.period > marker.period:
            raise BucketFailed("wrong_bytes", f"{MARKER} has changed since it was read")
        if marker.claim != claimed.claim and not self._is_sealed():
            return self._s3.put_bytes(MARKER, msgspec.json.encode(msgspec.to_builtins(marker) | {"IsSealed": True}))
        last, names = self._last_renewal(claimed)
        name = f"{_folder(claimed)}{_FIRST_NUMBER - (last.count + 1) // _WRITES_PER_OBJECT:012}"
        has_version = self._s3.put_bytes(name, msgspec.json.encode(_Renewal(last.count + 1, marker)))
        # The one before stays, for a node that has just listed it. What is left now goes with the next renewal.
        with suppress(BucketFailed):
            for former in [each for each in names if each > name][1:]:
                self._s3.delete(former)
        return has_version

    def _is_sealed(self) -> bool:
        try:
            return self._read(MARKER, _Seal).is_sealed
        except (NoSuchObject, *_UNREADABLE):
            raise _damaged(MARKER) from None

    def _last_renewal(self, claimed: Marker) -> tuple[_Renewal, list[str]]:
        """Return the last renewal of this claim, and the names of its latest objects."""
        if not (names := [row.name for row in self._s3.list(_folder(claimed), "", _LISTED_MAX)[0]]):
            return _Renewal(0, claimed), names
        try:
            return self._read(names[0], _Renewal), names
        except (NoSuchObject, *_UNREADABLE):
            raise _damaged(names[0]) from None

    def has_versions(self) -> bool:
        """Whether the bucket keeps former versions. The marker is renewed with each change, so it has them too."""
        return self._s3.has_versions("owner")

    def inquiry(self) -> Inquiry | None:
        """Return another cluster's inquiry, or None if there is none or it is damaged."""
        with suppress(NoSuchObject, *_UNREADABLE):
            return self._read(INQUIRY, Inquiry)
        return None

    def inquire(self, inquiry: Inquiry) -> None:
        self._s3.put_bytes(INQUIRY, msgspec.json.encode(inquiry))

    def _read[T](self, name: str, kind: type[T]) -> T:
        with self._s3.get(name) as body:
            return msgspec.json.decode(next(body.pieces(), b""), type=kind)


def _folder(claimed: Marker) -> str:
    return f"owner/{claimed.claim}/"


def _damaged(name: str) -> BucketFailed:
    reason = f"the store returns a damaged {name}. If that lasts, delete {MARKER}, and run raft-chat bucket claim"
    return BucketFailed("wrong_bytes", reason)
