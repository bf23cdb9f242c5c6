"""Encodes and parses the commands about rooms, retention and message edits."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Annotated, Any, NamedTuple

import orjson
from msgspec import Meta, convert

from raftchat.chat.errors import Refused
from raftchat.chat.messages.message import MEMBERS, Members, checked_text, fields_of, fitting_record, members_of
from raftchat.chat.retention.policy import Policy, limit_names
from raftchat.config import Config

KIND_NOOP = 1
KIND_MEMBERSHIP = 2
KIND_POST = 16
KIND_TRIM = 17
KIND_REMOVE_ROOM = 18
KIND_RETENTION = 19
KIND_EDIT = 21
KIND_DELETE = 22
KIND_FILE_TEXT = 150
KINDS_IN_RUNS = (KIND_POST, KIND_NOOP, KIND_MEMBERSHIP)
"""Applied in runs. Every other kind is a command, and is applied alone."""
_Index = Annotated[int, Meta(ge=1)]


class Command(NamedTuple):
    """The input of `_log.pack`, which builds a record from it."""

    kind: int
    key: bytes
    value: bytes


class RoomTrim(NamedTuple):
    """The leader's decision to remove a room's oldest messages, with their number and size."""

    key: bytes
    from_floor: int
    """The trim applies only if this is still the room's floor."""
    floor: int
    messages: int
    bytes: int
    first_id: int
    """First message that stays. 0: none."""


class RetentionChange(NamedTuple):
    policy: Policy | None
    """None removes the policy."""
    if_unset: bool
    """Only if the cluster has never had one (flags at bootstrap)."""
    keep: Sequence[str] = ()
    """The limits that stay as they are stored."""
    keeps_pause: bool = False
    """No administrator has confirmed the policy, so it does not resume retention."""


class MessageChange(NamedTuple):
    id: int
    """Of the message."""
    by: int
    """The requester's account ID; 0: an administrating client on a node's own machine."""
    user: str
    """The name of the message's author."""
    text: str | None
    """None: it is deleted."""
    ends_answer: bool = False
    """It is the whole text of a streamed answer."""
    new_bots: tuple[int, ...] = ()
    """The bots that it mentions, and the text before did not. From feature level 4 on."""
    amends: int = 0
    """Of an *amendment*, which adds a link's preview or renames accounts: the entry it repeats. From level 6 on."""
    is_call_line: bool = False
    """The message is the line of a built-in call, which only the cluster edits."""
    renamed: int = 0
    """Of an amendment that only renames accounts: the index of the last rename that it knows. From level 7 on."""


def edit_message(
    key: bytes,
    message_id: int,
    by: int,
    user: str,
    text: str,
    config: Config,
    members: Members | None = None,
    new_bots: Sequence[int] = (),
    amends: int = 0,
) -> Command:
    """`key`: the room; `by`, `user`: see `MessageChange`. Has no effect if the message is gone or a quota is used up.
    `members`: all that the message keeps. Raises Refused, as `check_text` does."""
    fields = {**members_of(members or {}), "User": user, "Message": checked_text(text, config, members)}
    head = {"ID": message_id, "By": by, **({"NewBots": new_bots} if new_bots else {})}
    head |= {"Amends": amends} if amends else {}
    return Command(KIND_EDIT, key, fitting_record(orjson.dumps(head | fields), config))


def rename_in_message(
    key: bytes, message_id: int, by: int, amends: int, renamed: int, fields: Members, config: Config
) -> Command:
    """Return the edit that writes present account names into a message. Raises Refused if it becomes too long.

    `by` is the ID of the pending rename. `MessageChange` describes `amends` and `renamed`.
    """
    if len(fields["Message"].encode()) > config.message_size_max_bytes:
        raise Refused("message_too_long", "The new names make the message too long.")
    head = {"ID": message_id, "By": by, "Amends": amends, "Renamed": renamed}
    return Command(KIND_EDIT, key, fitting_record(orjson.dumps(head | fields_of(fields)), config))


def delete_message(key: bytes, message_id: int, by: int) -> Command:
    """Has no effect if the message is gone or a quota is used up."""
    return Command(KIND_DELETE, key, orjson.dumps({"ID": message_id, "By": by}))


def parse_change(kind: int, key: bytes, value: bytes) -> MessageChange:
    """Raises ValueError unless it is what `edit_message` or `delete_message` makes."""
    key.decode()
    given = _object(value)
    members: dict[str, type] = {"ID": int, "By": int}
    new_bots: tuple[int, ...] = ()
    amends = renamed = 0
    if kind != KIND_DELETE:
        amends = convert(given.pop("Amends"), _Index) if "Amends" in given else 0
        renamed = convert(given.pop("Renamed"), _Index) if amends and "Renamed" in given else 0
        new_bots = convert(given.pop("NewBots", ()), tuple[int, ...])
        members |= {name: MEMBERS[name] for name in members_of(given)} | {"User": str, "Message": str}
    if {name: type(member) for name, member in given.items()} != members or given["ID"] < 1 or given["By"] < 0:
        raise ValueError(f"a change of a message must have the fields {', '.join(members)}")
    about = given["ID"], given["By"], given.get("User", ""), given.get("Message")
    return MessageChange(
        *about, "Streaming" in given and not renamed, new_bots, amends, "BuiltInCall" in given, renamed
    )


def trim_json(trim: RoomTrim) -> bytes:
    """One element of a trim command's value."""
    return orjson.dumps([trim.key.decode(), *trim[1:]])


def trim_rooms(trims: Iterable[bytes]) -> Command:
    """A command from elements made by `trim_json`. They are applied in this order."""
    return Command(KIND_TRIM, b"", b"[%s]" % b",".join(trims))


def remove_room(key: bytes, if_last_id: int | None = None) -> Command:
    """Remove a room with its messages and its policy. Retention passes `if_last_id`: then the policy stays, and the
    command applies only if that is still the room's `last_id`."""
    return Command(KIND_REMOVE_ROOM, key, b"" if if_last_id is None else orjson.dumps({"IfLastID": if_last_id}))


def set_retention(
    key: bytes, policy: Policy | None, *, if_unset: bool = False, keep: Sequence[str] = (), keeps_pause: bool = False
) -> Command:
    """Set or remove (None) a room's policy, or the cluster's if `key` is empty. `if_unset` is for the cluster only.

    `keep`: the names of the limits that stay as they are stored. It and `keeps_pause` need `KEEP_LEVEL`.
    """
    assert not (key and if_unset)
    if policy is None:
        return Command(KIND_RETENTION, key, b"null")
    value: dict[str, Any] = {**policy.to_json(cluster=not key)}
    if if_unset:
        value["IfUnset"] = True
    if policy.by_owner:
        value["ByOwner"] = True
    if keep:
        value["Keep"] = list(keep)
    if keeps_pause:
        value["KeepPause"] = True
    return Command(KIND_RETENTION, key, orjson.dumps(value))


def parse_trims(key: bytes, value: bytes) -> list[RoomTrim]:
    """Raises ValueError unless it is what `trim_rooms` makes."""
    if key:
        raise ValueError("a trim has no key")
    rows = convert(orjson.loads(value), list[tuple[str, int, int, int, int, int]])
    trims = [RoomTrim(name.encode(), *numbers) for name, *numbers in rows]
    for trim in trims:
        if not (
            0 <= trim.from_floor < trim.floor
            and min(trim.messages, trim.bytes) > 0
            and trim.first_id in (0, trim.floor)
        ):
            raise ValueError("a trim must raise the floor to the first message that stays")
    return trims


def parse_remove(key: bytes, value: bytes) -> int | None:
    """`if_last_id`. Raises ValueError unless it is what `remove_room` makes."""
    key.decode()
    if not value:
        return None
    given = _object(value)
    if given.keys() != {"IfLastID"} or type(last_id := given["IfLastID"]) is not int or last_id < 1:
        raise ValueError("a conditional removal must have only the field IfLastID, with an ID")
    return last_id


def parse_retention(key: bytes, value: bytes) -> RetentionChange:
    """Raises ValueError (Refused is one) unless it is what `set_retention` makes."""
    key.decode()
    if value == b"null":
        return RetentionChange(None, False)
    given = _object(value)
    if_unset, by_owner = given.pop("IfUnset", False), given.pop("ByOwner", False)
    if type(if_unset) is not bool or (key and if_unset):
        raise ValueError("IfUnset must be true or false, and is only for the cluster's policy")
    if type(by_owner) is not bool or (by_owner and not key):
        raise ValueError("ByOwner must be true or false, and is only for a room's policy")
    if not set(keep := convert(given.pop("Keep", []), list[str])) <= set(limit_names(cluster=not key)):
        raise ValueError("Keep must name limits of this policy")
    keeps_pause = convert(given.pop("KeepPause", False), bool)
    policy = replace(Policy.from_json(given, cluster=not key), by_owner=by_owner)
    return RetentionChange(policy, if_unset, keep, keeps_pause)


def _object(value: bytes) -> dict[str, Any]:
    decoded = orjson.loads(value)
    if type(decoded) is not dict:
        raise ValueError("the value is not a JSON object")
    return decoded
