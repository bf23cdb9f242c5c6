"""Stores a team's files as S3 objects. A file that is read whole is verified by its SHA-256."""

from __future__ import annotations

import hashlib
import re
import secrets
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import IO

import xxhash

from raftchat.bucket.faults import BucketFailed, NoSuchObject
from raftchat.bucket.markers import Markers
from raftchat.bucket.s3 import S3
from raftchat.chat.files.objects import FOLDER, BucketObject, object_name
from raftchat.config import Config

_NAME = re.compile(rf"{FOLDER}([0-9a-f]{{64}})\.([1-9][0-9]{{0,14}})")
_PAGE = 1000
_NOT_RETURNED = "the store does not return the bytes that it was just given"


class DamagedObject(Exception):
    """The store has sent a whole object that is not the file."""


class BucketObjects:
    """For any thread. All methods block, and raise BucketFailed."""

    def __init__(self, config: Config) -> None:
        self._s3 = S3(config)
        self.url = str(self._s3.address)
        self.markers = Markers(self._s3)

    def check_rights(self) -> None:
        """Make each kind of request that a node needs, with a small object of its own."""
        self._s3.list(FOLDER, "", 1)  # First: without this right, AWS also forbids to read a missing object.
        name = f"check-{secrets.token_hex(8)}"
        self._s3.put_bytes(name, name.encode())
        try:
            with self._s3.get(name) as body:
                body.whole()
        except NoSuchObject:
            raise BucketFailed("wrong_bytes", _NOT_RETURNED) from None
        finally:
            self._s3.delete(name)
        self.markers.latest()

    def put(self, digest: str, generation: int, file: IO[bytes], size_bytes: int) -> BucketObject:
        """Write a file, and read it back."""
        self._s3.put(object_name(digest, generation), file, size_bytes, digest)
        try:
            return self.read(BucketObject(digest, generation, size_bytes))
        except NoSuchObject, DamagedObject:
            raise BucketFailed("wrong_bytes", _NOT_RETURNED) from None

    def read(self, wanted: BucketObject, write: Callable[[bytes], object] = len) -> BucketObject:
        """Pass an object's bytes to `write`, and return it with its tag. Also raises NoSuchObject, DamagedObject."""
        found, left_bytes = hashlib.sha256(), wanted.size_bytes
        with self._s3.get(object_name(wanted.digest, wanted.generation)) as body:
            for piece in body.pieces():
                if (left_bytes := left_bytes - len(piece)) < 0:
                    raise DamagedObject
                found.update(piece)
                write(piece)
        if found.hexdigest() != wanted.digest:
            raise DamagedObject
        return wanted._replace(tag=_tag(body.etag))

    def read_part(self, wanted: BucketObject, part: range) -> bytes:
        """Read a byte range, which the caller has to verify. Also raises NoSuchObject."""
        with self._s3.get(object_name(wanted.digest, wanted.generation), part) as body:
            if not body.is_partial and len(part) < wanted.size_bytes:
                raise BucketFailed("not_s3", "the store does not serve ranges")
            return body.whole(len(part))

    def copies(self, digest: str, known: BucketObject | None) -> Iterator[BucketObject]:
        """Yield the objects that may hold a file, `known` first. A restored state may not know the present one."""
        if known is not None:
            yield known
        for each in self._page(f"{FOLDER}{digest}.", "")[0]:
            if known is None or each.generation != known.generation:
                yield each

    def download(
        self, digest: str, known: BucketObject | None, target: IO[bytes], on_bytes: Callable[[int], object] = int
    ) -> bool:
        """Write a file to `target`. False if the bucket has no intact copy, and `target` then holds anything."""
        for each in self.copies(digest, known):
            target.seek(0)
            target.truncate()
            with suppress(NoSuchObject, DamagedObject):
                self.read(each, lambda piece: on_bytes(target.write(piece)))
                return True
        return False

    def page(self, after: str) -> tuple[list[BucketObject], str]:
        """Return some objects in the order of their digests, and the cursor for the next ones, or "" at the end."""
        return self._page(FOLDER, after)

    def _page(self, name_prefix: str, after: str) -> tuple[list[BucketObject], str]:
        rows, has_more = self._s3.list(name_prefix, after, _PAGE)
        if has_more and not (rows and rows[-1].name > after):
            raise BucketFailed("not_s3", "the store's list of objects does not advance")
        named = ((_NAME.fullmatch(row.name), row) for row in rows)
        found = [BucketObject(name[1], int(name[2]), row.size_bytes, _tag(row.etag)) for name, row in named if name]
        return found, rows[-1].name if has_more else ""

    def delete(self, digest: str, generation: int) -> None:
        self._s3.delete(object_name(digest, generation))


def _tag(etag: str) -> int:
    return xxhash.xxh32_intdigest(etag.encode(errors="replace"))
