"""An index from a key to several values."""

from __future__ import annotations


class MultiDict[K, V](dict[K, dict[V, None]]):
    """Maps each key to a set of values, in insertion order. A key is removed together with its last value."""

    def add(self, key: K, value: V) -> None:
        self.setdefault(key, {})[value] = None

    def discard(self, key: K, value: V) -> None:
        if value in (values := self.get(key, {})):
            del values[value]
            if not values:
                del self[key]
