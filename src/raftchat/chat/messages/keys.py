"""Idempotency keys: which message was posted under which key, for as long as a client may retry.

A keyed post's record carries digests of its key and its content (`meta`), so the table follows from the log alone. The
leader checks the table before it appends; applying an entry decides nothing. A leader has every committed entry (Leader
Completeness, dissertation 3.6), so it knows every committed key.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from struct import Struct
from typing import NamedTuple

import xxhash

from raftchat.chat.messages._keys import KeyRows
from raftchat.config import Config

OWNERS_LEVEL = 7
"""From this feature level on, each account, hook and guest's name has keys of its own."""
KEY_SIZE_BYTES = 16
"""Of a key's digest."""
META_SIZE_BYTES = 24
"""XXH3-128 of the key, then XXH3-64 of what is posted, little-endian."""

_U64 = Struct("<Q")
_QUOTED = re.compile(rb'"((?:[^"\\]|\\["\\])+)"')
_ESCAPED = re.compile(rb'\\(["\\])')
_TO_ESCAPE = re.compile(rb'(["\\])')
_FORGET_MAX = 64
"""Keys evicted per new key. After a quiet day, old keys expire gradually and do not block the event loop."""

Keyed = tuple[int, int, bytes]
"""A post with a key, as `_log.keyed` lists it: index, time in ms, and `meta`."""


def meta_of(key: bytes, room: bytes, value: bytes) -> bytes:
    """The `meta` of a post's record. `room`: the record's key; `value`: its value."""
    return digest_of(key) + _U64.pack(xxhash.xxh3_64_intdigest(content_of(room, value)))


def content_of(room: bytes, value: bytes) -> bytes:
    """What the second digest of `meta` is made from."""
    return _U64.pack(len(room)) + room + value


digest_of = xxhash.xxh3_128_digest


def forms_of(owner: bytes, key: bytes) -> tuple[bytes, bytes]:
    """Return the key to store, and another form under which an earlier attempt may have stored it.

    `owner`: whose key it is; empty for the cluster's own keys, and below `OWNERS_LEVEL`. The other form then lets a
    retry cross the upgrade. Cython twin: `server/drivers/fast_path/_fast_posts.pyx`.
    """
    return (owner + bare(key), key) if owner else (key, other_form(key))


def bare(key: bytes) -> bytes:
    """Unquote a structured-field string (RFC 9651, section 3.3.3): `"abc"` gives `abc`. Other keys are unchanged."""
    quoted = _QUOTED.fullmatch(key)
    return key if quoted is None else _ESCAPED.sub(rb"\1", quoted[1])


def other_form(key: bytes) -> bytes:
    """The other spelling of a key: quoted as a structured-field string, or unquoted."""
    if not key.startswith(b'"') and b'"' not in key and b"\\" not in key:
        return b'"%b"' % key  # The common case.
    unquoted = bare(key)
    return unquoted if bare(unquoted) == unquoted != key else b'"%b"' % _TO_ESCAPE.sub(rb"\\\1", key)


def key_after(key: bytes, post_id: int) -> bytes:
    """The key for a post that is repeated under `key` after the original, `post_id`, was removed with its room.

    It is the same on every node. It cannot collide with a client's key, which has no line feed.
    """
    return b"%b\n%d" % (bare(key), post_id)


class Known(NamedTuple):
    """The post that used a key."""

    post_id: int
    time_ms: int
    same: bool
    """The same message in the same room."""


class Keys:
    """The keys of one log. They expire after `key_age_ms`; beyond `keys_max`, the oldest after `key_age_min_ms`."""

    def __init__(self, config: Config) -> None:
        self._age_ms = config.key_age_ms
        self._age_min_ms = config.key_age_min_ms
        self._count_max = config.keys_max
        self._rows = KeyRows()
        self.forgotten_early = 0
        """Keys evicted before `key_age_ms` since this process started."""

    def __len__(self) -> int:
        """May include expired keys."""
        return len(self._rows)

    def add(self, index: int, time_ms: int, meta: bytes) -> None:
        """Record a post's `meta` and evict expired keys. `index` must be above all earlier ones."""
        self.add_all([(index, time_ms, meta)])

    def add_all(self, posts: list[Keyed]) -> None:
        """`add` each."""
        self.forgotten_early += self._rows.add_all(posts, self._age_ms, self._age_min_ms, self._count_max, _FORGET_MAX)

    def find(self, meta: bytes, time_ms: int) -> Known | None:
        """The post that used the key in `meta`, unless the key has expired by `time_ms` (log time)."""
        found = self._rows.find(meta)
        return None if found is None or found[1] + self._age_ms < time_ms else Known(*found)

    def are_new(self, posts: list[Keyed], others: bytes = b"") -> bool:
        """Whether the keys of these posts and the `others` (concatenated `digest_of`) all differ, and none is present,
        not even expired. Only then is it certain without `find` that no post repeats another."""
        return self._rows.are_new(posts, others)

    def cut(self, last_index: int) -> None:
        """Drop the keys above `last_index`, after the log was truncated."""
        self._rows.cut(last_index)

    def encode(self, last_index: int) -> list[memoryview]:
        """The keys up to the committed index `last_index`, in pieces that any thread may read at any time."""
        return self._rows.views(last_index)

    @classmethod
    def decode(cls, pieces: Iterable[bytes | memoryview], config: Config) -> Keys:
        """The inverse of `encode`. Raises ValueError on malformed input."""
        keys = cls(config)
        for piece in pieces:
            keys._rows.extend(piece)
        return keys
