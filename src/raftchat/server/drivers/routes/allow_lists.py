"""Checks and audits the lists of addresses that nodes may call: for outgoing hooks, pushes and link previews."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Annotated, NamedTuple

from msgspec import UNSET, Meta, UnsetType

from raftchat.chat.addresses import ALLOWED_MAX, EDITS_LEVEL, allow_list, edited
from raftchat.chat.audit.record import list_value
from raftchat.server.core.access.administration import Manager
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, given
from raftchat.server.core.services.services import Services

_AUDITED_MAX_CHARACTERS = 500


def allow_list_rule(description: str, *, wildcards: bool = False) -> Rule:
    """Return the rule for a field that lists origins and networks. With `wildcards`, a host may begin with `*.`."""
    return Rule(
        description,
        check=lambda entries, config: allow_list(entries, wildcards=wildcards),
        code="allowed_invalid",
    )


_Entries = Annotated[list[str], Meta(max_length=ALLOWED_MAX)]
Allow = Annotated[
    _Entries, allow_list_rule("Entries to add to `Allowed`. Unlike a whole list, this undoes no other request.")
]
Deny = Annotated[
    _Entries, allow_list_rule("Entries to remove from `Allowed`. Unlike a whole list, this undoes no other request.")
]


class ListChange(NamedTuple):
    """A change of an allow list, as commands have it."""

    allowed: list[str] | None
    allow: tuple[str, ...] = ()
    deny: tuple[str, ...] = ()


def list_change(
    services: Services,
    old: list[str],
    allowed: list[str] | UnsetType,
    allow: list[str] | UnsetType,
    deny: list[str] | UnsetType,
) -> tuple[list[str], ListChange]:
    """Return the list that a request makes of `old`, and the change to commit. Raises Problem `allowed_invalid`."""
    added, removed = tuple(given(allow) or ()), tuple(given(deny) or ())
    new = edited(old if allowed is UNSET else allowed, added, removed)
    if len(new) > max(ALLOWED_MAX, len(old)):
        raise Problem(
            "allowed_invalid", "The list can have at most {max} entries.", kind="invalid_body", max=ALLOWED_MAX
        )
    if allowed is not UNSET or (new != old and services.replica.state.level < EDITS_LEVEL):
        return new, ListChange(new)
    return new, ListChange(None) if new == old else ListChange(None, added, removed)


async def audit_allow_list(services: Services, manager: Manager, what: str, old: Iterable[str], new: list[str]) -> None:
    """Record in the audit log which entries are added (+) and removed (-), if any. Raises as `Manager.audit` does."""
    if changes := [("+" if entry in new else "-") + entry for entry in sorted({*new} ^ {*old})]:
        await manager.audit(services, what, " ".join(changes)[:_AUDITED_MAX_CHARACTERS], {"Allowed": list_value(new)})
