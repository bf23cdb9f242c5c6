"""Writes the second factors of raft-chat's own export, and its team's rule about them."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Annotated, Any

import msgspec

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.factor_commands import Credential, ImportFactor, Required, RequireFactor
from raftchat.chat.values import Digest
from raftchat.import_export.model import BadExport
from raftchat.import_export.new_log import NewLog


class Factors(msgspec.Struct, forbid_unknown_fields=True):
    secret: Annotated[str, msgspec.Meta(pattern=r"\A([A-Z2-7]{32})?\Z")] = msgspec.field(default="", name="TOTP")
    passkeys: list[Credential] = msgspec.field(default_factory=list, name="Passkeys")
    recovery: list[Digest] = msgspec.field(default_factory=list, name="RecoveryHashes")


def checked_factors(account: Account, given: dict[str, Any]) -> Factors:
    """Parse an account's exported second factors. Raises BadExport, since skipping them would weaken the login."""
    try:
        return msgspec.convert(given, Factors)
    except msgspec.ValidationError as error:
        raise BadExport(f"the second factors of {account.name} cannot be read: {error}") from None


def add_factors(log: NewLog, account: Account, factors: Factors) -> str | None:
    """Write an account's second factors, and return why some were lost, or None.

    Afterwards the import can no longer log in to the account.
    """
    if log.state.factors.is_on(account.id):
        return "the person has others"
    commands = [ImportFactor(account.id, "import", factors.recovery, credential=each) for each in factors.passkeys]
    commands += [ImportFactor(account.id, "import", factors.recovery, factors.secret)] if factors.secret else []
    return next(filter(None, [log.refusal_of(each.command()) for each in commands]), None)


def add_rule(log: NewLog, rules: Iterable[str]) -> None:
    """Of several exports, the strictest rule holds. An unknown one counts as the strictest."""
    if given := set(rules) - {"", Required.NOBODY}:
        required = Required.ADMINISTRATORS if given == {Required.ADMINISTRATORS} else Required.EVERYBODY
        log.append(RequireFactor(required, LOCAL_ADMIN, "import").command(), "rule about second factors")
