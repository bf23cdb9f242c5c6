"""The commands about hooks. `registry.py` applies them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from msgspec import field

from raftchat.chat.addresses import target_of
from raftchat.chat.audit.record import Values
from raftchat.chat.commands import Command
from raftchat.chat.values import Omittable, Requested, decode, encode

KIND_HOOK = 39
KIND_DELIVERIES = 40

OFF = -1
"""In place of the epoch in which outgoing hooks send."""


class HookAct(Requested, tag_field="Act", kw_only=True):
    kind = KIND_HOOK
    address: str = field(name="From", default="")
    """The requester's network address, for the audit log. From level 7 on."""


class CreateHook(HookAct, tag="create"):
    in_room = True
    by: int
    label: str
    secret: str
    url: str
    word: str
    urgent_for: str = ""
    """From level 7 on."""


class SetUrgentGroup(HookAct, tag="urgent"):
    """From level 7 on."""

    in_room = True
    id: int
    group: str
    """Empty: none."""


class RemoveHook(HookAct, tag="remove"):
    in_room = True
    id: int


class RetryHook(HookAct, tag="retry"):
    in_room = True
    id: int


class TakeHook(HookAct, tag="take"):
    in_room = True
    id: int
    by: int


class AllowTargets(HookAct, tag="allow"):
    by: int
    allowed: Omittable[list[str]] = None
    allow: tuple[str, ...] = ()
    deny: tuple[str, ...] = ()
    """Entries to remove from the allow list. Like `allow`, which adds some, it needs `EDITS_LEVEL`."""


class SwitchOutgoing(HookAct, tag="switch"):
    by: int
    epoch: int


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


def audited_values(url: str) -> Values:
    """What the audit log keeps of a new hook. The path of a receiver's URL is often its password."""
    return {"Outgoing": True, "Receiver": target_of(url).origin} if url else {"Outgoing": False}


def create_hook(
    key: bytes,
    by: int,
    label: str,
    secret: str,
    url: str = "",
    word: str = "",
    urgent_for: str = "",
    *,
    address: str = "",
) -> Command:
    """The positional arguments are the fields of `Hook`."""
    return CreateHook(by, label, secret, url, word, urgent_for, address=address).command(key)


def remove_hook(key: bytes, hook: int, *, address: str = "") -> Command:
    return RemoveHook(hook, address=address).command(key)


def retry_hook(key: bytes, hook: int, *, address: str = "") -> Command:
    return RetryHook(hook, address=address).command(key)


def take_hook(key: bytes, hook: int, by: int) -> Command:
    """Return the command that makes the administrator `by` the hook's creator."""
    return TakeHook(hook, by).command(key)


def switch_outgoing(by: int, epoch: int) -> Command:
    """Let outgoing hooks send in this epoch, or turn them OFF."""
    return SwitchOutgoing(by, epoch).command()


def report_progress(reports: Iterable[Progress]) -> Command:
    return Command(KIND_DELIVERIES, b"", encode(list(reports)))


def parse_progress(key: bytes, value: bytes) -> list[Progress]:
    """Raises ValueError unless it is what `report_progress` makes."""
    if key:
        raise ValueError("deliveries have no key")
    return decode(list[Progress], value)
