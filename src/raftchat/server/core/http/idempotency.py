"""The `Idempotency-Key` header: its description and its form. `node/idempotency_keys.py` gives it its effect."""

from __future__ import annotations

import re
from collections.abc import Iterable

from raftchat.config import Config
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.problems import Problem

_KEY_HEADER = b"idempotency-key"
_VISIBLE = re.compile(rb"[!-~]+")


def key_parameter(config: Config) -> Json:
    return {
        "name": "Idempotency-Key",
        "in": "header",
        "description": (
            "Makes it safe to repeat the request. Use a new key for each message. Each account, hook and guest's name"
            " has its own keys.\n\n"
            f"A key has 1 to {config.key_size_max_bytes} visible ASCII characters, with or without the quotes of a"
            " structured field. All requests with the same key and message make one post, on any node, and across"
            " leader changes, restarts and restores. A repeated request gets the same answer as the first, with the"
            " header `Idempotent-Replayed: true`. The same key with another message or room gets 409 `key_reused`."
            " Another `ReplyTo` alone does not make it another message.\n\n"
            f"The cluster remembers a key for {config.key_age_ms // 3_600_000} h after its post, also if the message"
            " was deleted or removed by retention. But if somebody removed its room, a repeated request posts the"
            f" message again. Beyond {config.keys_max:,} posts with keys in that time, the oldest keys are forgotten"
            f" earlier, though never within {config.key_age_min_ms // 60_000} minutes. The metric"
            " `raftchat_keys_forgotten_early_total` counts such keys."
        ),
        "schema": {"type": "string", "minLength": 1, "maxLength": config.key_size_max_bytes, "pattern": "^[!-~]+$"},
    }


def is_key(key: bytes, size_max_bytes: int) -> bool:
    """Cython twin: `server/drivers/fast_path/_post_parser.pyx::_take_value`."""
    return len(key) <= size_max_bytes and _VISIBLE.fullmatch(key) is not None


def check_key(key: bytes, size_max_bytes: int) -> None:
    """Raises Problem `invalid_key`."""
    if not is_key(key, size_max_bytes):
        raise Problem("invalid_key", f"An idempotency key is 1 to {size_max_bytes} visible characters of ASCII.")


def idempotency_key(headers: Iterable[tuple[bytes, bytes]], size_max_bytes: int) -> bytes | None:
    """The request's Idempotency-Key as it is, None if there is none. Raises Problem `invalid_key`."""
    keys = [value for name, value in headers if name == _KEY_HEADER]
    if not keys:
        return None
    check_key(keys[0], size_max_bytes)
    if len(keys) > 1:
        raise Problem("invalid_key", f"Idempotency-Key is given {len(keys)} times.")
    return keys[0]
