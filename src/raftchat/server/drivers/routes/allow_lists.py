"""Checks and audits the lists of addresses that nodes may call: for outgoing hooks, pushes and link previews."""

from __future__ import annotations

from collections.abc import Iterable

from raftchat.chat.addresses import allow_list
from raftchat.chat.audit.record import list_value
from raftchat.server.core.access.administration import Manager
from raftchat.server.core.http.shape import Rule
from raftchat.server.core.services.services import Services

_AUDITED_MAX_CHARACTERS = 500


def allow_list_rule(description: str, *, wildcards: bool = False) -> Rule:
    """Return the rule for a field that lists origins and networks. With `wildcards`, a host may begin with `*.`."""
    return Rule(
        description,
        check=lambda entries, config: allow_list(entries, wildcards=wildcards),
        code="allowed_invalid",
    )


async def audit_allow_list(services: Services, manager: Manager, what: str, old: Iterable[str], new: list[str]) -> None:
    """Record in the audit log which entries are added (+) and removed (-), if any. Raises as `Manager.audit` does."""
    if changes := [("+" if entry in new else "-") + entry for entry in sorted({*new} ^ {*old})]:
        await manager.audit(services, what, " ".join(changes)[:_AUDITED_MAX_CHARACTERS], {"Allowed": list_value(new)})
