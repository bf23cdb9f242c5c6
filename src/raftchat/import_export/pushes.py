"""Writes what an administrator has set about pushes, from raft-chat's own export."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Annotated, Any

import msgspec

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.addresses import ALLOWED_MAX, URL_SIZE_MAX, allow_list
from raftchat.chat.attention.push import SetPolicy
from raftchat.import_export.model import Lose
from raftchat.import_export.new_log import NewLog


class _Policy(msgspec.Struct, rename="pascal", forbid_unknown_fields=True):
    on: bool
    contact: Annotated[str, msgspec.Meta(max_length=URL_SIZE_MAX)] = ""
    allowed: Annotated[list[str], msgspec.Meta(max_length=ALLOWED_MAX)] | None = None


def add_push_policy(log: NewLog, given: Iterable[Any], lose: Lose) -> None:
    """Write the push settings. The first export gives contact and services. If any has pushes off, they stay off."""
    try:
        if not (policies := [msgspec.convert(each, _Policy) for each in given if each]):
            return
        allowed = policies[0].allowed and allow_list(policies[0].allowed, wildcards=True)
        policy = SetPolicy(LOCAL_ADMIN, all(each.on for each in policies), policies[0].contact, allowed)
    except ValueError as error:
        lose("settings of pushes: invalid, so pushes are off", str(error))
        policy = SetPolicy(LOCAL_ADMIN, on=False)
    log.append(policy.command(), "settings of pushes")
