"""Encodes and parses the commands about hooks. `registry.py` applies them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

import orjson

from raftchat.chat.account_commands import take_session
from raftchat.chat.commands import Command, typed_row

KIND_HOOK = 39
KIND_DELIVERIES = 40
LEVEL = 2
"""The feature level of both kinds."""

OFF = -1
"""In place of the epoch in which outgoing hooks send."""

_MEMBERS: dict[str, dict[str, type]] = {
    "create": {"By": int, "Label": str, "Secret": str, "URL": str, "Word": str},
    "remove": {"ID": int},
    "retry": {"ID": int},
    "allow": {"By": int, "Allowed": list},
    "switch": {"By": int, "Epoch": int},
}


class Delivery(NamedTuple):
    """The last attempt to send one message."""

    message: int
    time_ms: int
    attempts: int
    status: int
    """Of the receiver's answer. 0: there was none."""
    error: str
    """Empty if the receiver took the message."""


class Progress(NamedTuple):
    """The leader's report about one outgoing hook."""

    hook: int
    started_at: int
    """`Hook.started_at` as the leader knew it. A report from before a restart cannot stop the hook."""
    cursor: int
    stopped: bool
    deliveries: Sequence[Delivery]


def _command(act: str, key: bytes, *values: Any) -> Command:
    return Command(KIND_HOOK, key, orjson.dumps({"Act": act, **dict(zip(_MEMBERS[act], values, strict=True))}))


def create_hook(key: bytes, by: int, label: str, secret: str, url: str = "", word: str = "") -> Command:
    """The arguments are the fields of `Hook`."""
    return _command("create", key, by, label, secret, url, word)


def remove_hook(key: bytes, hook: int) -> Command:
    return _command("remove", key, hook)


def retry_hook(key: bytes, hook: int) -> Command:
    return _command("retry", key, hook)


def allow_targets(by: int, allowed: list[str]) -> Command:
    return _command("allow", b"", by, allowed)


def switch_outgoing(by: int, epoch: int) -> Command:
    """Let outgoing hooks send in this epoch, or turn them OFF."""
    return _command("switch", b"", by, epoch)


def parse_hook(key: bytes, value: bytes) -> tuple[str, tuple[int, int] | None, dict[str, Any]]:
    """The act, the result of `take_session`, and the other members. Raises ValueError if malformed."""
    given = orjson.loads(value)
    if type(given) is not dict or type(act := given.pop("Act", None)) is not str or act not in _MEMBERS:
        raise ValueError("a command about hooks is a JSON object with a known Act")
    session = take_session(given)
    if {name: type(member) for name, member in given.items()} != _MEMBERS[act]:
        raise ValueError(f"{act} has the members {', '.join(_MEMBERS[act])}")
    if bool(key.decode()) == (act in ("allow", "switch")) or any(type(e) is not str for e in given.get("Allowed", ())):
        raise ValueError(f"{act} has a wrong key or allow list")
    return act, session, given


def report_progress(reports: Iterable[Progress]) -> Command:
    return Command(KIND_DELIVERIES, b"", orjson.dumps(list(reports), default=list))


def parse_progress(key: bytes, value: bytes) -> list[Progress]:
    """Raises ValueError unless it is what `report_progress` makes."""
    rows = orjson.loads(value)
    if key or type(rows) is not list:
        raise ValueError("deliveries are a JSON array without a key")
    reports = [Progress(*typed_row(row, int, int, int, bool, list)) for row in rows]
    return [report._replace(deliveries=deliveries_of(report.deliveries)) for report in reports]


def deliveries_of(rows: Iterable[Any]) -> list[Delivery]:
    """Raises ValueError if malformed."""
    return [Delivery(*typed_row(row, int, int, int, int, str)) for row in rows]
