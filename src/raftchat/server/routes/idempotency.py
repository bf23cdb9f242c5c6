"""Idempotency keys of posts and edits, and the handling of a repeated post.

A repeated post usually gets the first answer. If somebody has removed the room since, the message is posted again. Its
new key is derived from the old key and the old ID. So it is reposted only once, whichever nodes are asked and whatever
version leads. Does not know frames, requests, or how keys are stored (`chat/keys.py`).
"""

from __future__ import annotations

from contextlib import suppress

import orjson

from raftchat.chat.accounts import Session
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.keys import digest_of, key_after, meta_of, other_form
from raftchat.chat.message import repeatable
from raftchat.config import Config
from raftchat.ipc.outcome import Outcome, Posted
from raftchat.server.access.commits import outcome_of
from raftchat.server.access.identity import require_current
from raftchat.server.access.rights import require_login, require_name, require_visible
from raftchat.server.http.api import Json
from raftchat.server.http.problems import Problem
from raftchat.server.services.raft_link import KeyedRecord
from raftchat.server.services.services import Services


def key_parameter(config: Config) -> Json:
    return {
        "name": "Idempotency-Key",
        "in": "header",
        "description": (
            f"1 to {config.key_size_max_bytes} visible ASCII characters, with or without the quotes of a structured"
            " field; a new key for each message. All requests with one key and message are one post, on any node,"
            " across leader changes, restarts and restores. Every answer is the first one; later ones have"
            " `Idempotent-Replayed: true`. The same key with another message or room: 409 `key_reused`. A key is known"
            f" for {config.key_age_ms // 3_600_000} h after its post, also when the message was deleted or removed by"
            f" retention. If somebody removed its room, the message is posted again. Beyond {config.keys_max:,} keyed"
            f" posts in that time, the oldest keys go earlier, but not within {config.key_age_min_ms // 60_000}"
            " minutes; `raftchat_keys_forgotten_early_total` counts them."
        ),
        "schema": {"type": "string", "minLength": 1, "maxLength": config.key_size_max_bytes, "pattern": "^[!-~]+$"},
    }


def check_key(key: bytes, size_max_bytes: int) -> None:
    """Raises Problem `invalid_key`."""
    if not (1 <= len(key) <= size_max_bytes and all(0x21 <= byte <= 0x7E for byte in key)):
        raise Problem("invalid_key", f"An idempotency key is 1 to {size_max_bytes} visible characters of ASCII.")


def keyed_record(services: Services, command: Command, key: bytes) -> KeyedRecord:
    """`key`: the idempotency key as the client sent it."""
    meta = meta_of(key, command.key, repeatable(command.value))
    return KeyedRecord(services.pack(*command, meta), digest_of(other_form(key)))


def is_final(services: Services, room: bytes, outcome: Outcome) -> bool:
    """Whether the outcome of a keyed post to this room (key) is final. If not, call `final_outcome`."""
    if not isinstance(outcome, Posted):
        return True
    return not outcome.before and not services.replica.state.removed_rooms.had(room, outcome.id)


async def final_outcome(
    services: Services, session: Session | None, room: bytes, value: bytes, key: bytes, outcome: Outcome
) -> Outcome:
    """The final outcome of a keyed post. Posts the record's `value` again if the message was removed with its room.

    On return this worker has applied the message, unless the node is behind. Raises Problem if the client may no longer
    post it.
    """
    while isinstance(outcome, Posted) and not is_final(services, room, outcome):
        with suppress(Problem):
            # The post, or the removal of its room, may just have happened through another node.
            await services.wait_readable(local=False, min_index=outcome.id)
        if not services.replica.state.removed_rooms.had(room, outcome.id):
            break
        require_current(services, session)
        require_login(services, session)
        require_visible(services, session, room)
        require_name(services, orjson.loads(b"{%b}" % value)["User"], session)
        key = key_after(key, outcome.id)
        record = keyed_record(services, Command(KIND_POST, room, value), key)
        outcome = await outcome_of(services.link.propose_keyed, record)
    return outcome
