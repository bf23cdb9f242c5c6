"""Encodes JSON values of which a process keeps many."""

from __future__ import annotations

import orjson


def kept_json(value: object) -> bytes:
    """Like `orjson.dumps`, whose result occupies its whole buffer of at least 4 KiB. This copy has no spare room."""
    return memoryview(orjson.dumps(value)).tobytes()
