"""A set of SHA-256 digests at 32 bytes each, a fifth of what a `set` of their texts takes."""

from __future__ import annotations

from collections.abc import Iterator

_SIZE_BYTES = 32


class DigestSet:
    """One thread at a time changes it. Others may read and iterate meanwhile."""

    def __init__(self) -> None:
        self._buckets: dict[str, bytes] = {}
        self._count = 0

    def __len__(self) -> int:
        return self._count

    def __contains__(self, digest: object) -> bool:
        return isinstance(digest, str) and self._offset(digest) >= 0

    def __iter__(self) -> Iterator[str]:
        for name in list(self._buckets):
            bucket = self._buckets[name]
            yield from (bucket[at : at + _SIZE_BYTES].hex() for at in range(0, len(bucket), _SIZE_BYTES))

    def add(self, digest: str) -> None:
        if digest not in self:
            self._buckets[digest[:3]] = self._buckets.get(digest[:3], b"") + bytes.fromhex(digest)
            self._count += 1

    def discard(self, digest: str) -> None:
        if (at := self._offset(digest)) >= 0:
            bucket = self._buckets[digest[:3]]
            self._buckets[digest[:3]] = bucket[:at] + bucket[at + _SIZE_BYTES :]
            self._count -= 1

    def _offset(self, digest: str) -> int:
        if not (bucket := self._buckets.get(digest[:3])):
            return -1
        raw = bytes.fromhex(digest)
        at = bucket.find(raw)
        while at > 0 and at % _SIZE_BYTES:
            at = bucket.find(raw, at + 1)
        return at
