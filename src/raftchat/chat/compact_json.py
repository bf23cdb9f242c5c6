"""Encodes JSON for caches and long lists, without the spare capacity of orjson's buffers."""

from __future__ import annotations

import orjson


def compact_json(value: object) -> bytes:
    """Encode a value as JSON in a buffer of its own size. A result of `orjson.dumps` occupies at least 4 KiB."""
    return memoryview(orjson.dumps(value)).tobytes()
