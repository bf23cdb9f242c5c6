"""Suspends again what a reset had suspended before raft-chat's own export. It may be a thief's."""

from __future__ import annotations

from typing import Any

import msgspec

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.accounts.suspensions import ImportSuspension, exists
from raftchat.import_export.model import BadExport
from raftchat.import_export.new_log import NewLog


class _Suspended(msgspec.Struct, rename="pascal"):
    mail: bool = False
    sign_on: bool = False
    passkeys: list[str] = []
    """The IDs of their credentials."""


def add_suspensions(log: NewLog, account: Account, given: Any) -> None:
    """Call it after the account's factors. Raises BadExport, since skipping them would let a thief in."""
    try:
        wanted = msgspec.convert(given, _Suspended)
    except msgspec.ValidationError as error:
        raise BadExport(f"the suspended grants of {account.name} cannot be read: {error}") from None
    passkeys = log.state.factors.of(account.id).passkeys
    grants = [(GrantKind.PASSKEY, each.id) for each in passkeys if each.credential.id in wanted.passkeys]
    grants += [(GrantKind.MAIL, account.id)] * wanted.mail + [(GrantKind.SIGN_ON, account.id)] * wanted.sign_on
    for grant in grants:
        if exists(log.state, *grant):
            log.append(ImportSuspension(grant, account.id).command(), "suspended grant", account.name)
