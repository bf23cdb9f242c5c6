"""Finds the accounts that an audit record names. A record keeps the names of its time, and is read with today's."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from raftchat.chat.audit.record import AuditRecord

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

ABOUT_ACCOUNT = re.compile(
    r"(register|role|move sign-on from) .+|password|disable( at end of access| by sign-on)?"
    r"|enable( by sign-on)?|delete( messages)?|session|revoke|change profile|remove avatar|(un)?link sign-on"
    r"|(create|mail|revoke|log in by) reset link|remove second factors|guess codes|remove mail address"
    r"|get reset link by mail|rename account|hand over"
    r"|(add|remove) (TOTP|passkey)|replace recovery codes|use recovery code|confirm mail address|download own data"
    r"|confirm grant .+|create bot|set (commands|options|request URLs)|allow e-mail addresses|new tokens"
)
"""The actions whose `of` is an account. That of any other may be a room or a group with the same name."""
_NAMING = ("User", "Users", "Added", "Removed", "Owners", "Successor", "CreatedBy")
"""The values that are an account's name, or a list of them."""
_MOVED_FROM = "move sign-on from "


def with_present_names(state: ChatState, record: AuditRecord) -> AuditRecord:
    """Return the record with the present name of each account. A rename's record keeps its old and new name."""
    if not state.renames:
        return record

    def present(name: str) -> str:
        account = state.accounts.named(name) if name else None
        return account.name if account and state.renames.meant(account, name, record.id) else name

    what, of, values = record.what, record.of, dict(record.values)
    for name in values.keys() & _NAMING:
        if isinstance(value := values[name], list):
            values[name] = list(map(present, value))
        elif isinstance(value, str):
            values[name] = present(value)
    if what.startswith(_MOVED_FROM):
        what = _MOVED_FROM + present(what.removeprefix(_MOVED_FROM))
    if of == f"{values.get('RoomName')} {record.values.get('User')}":
        of = f"{values['RoomName']} {values['User']}"
    elif what != "rename account" and ABOUT_ACCOUNT.fullmatch(what.partition(" and ")[0]):
        of = present(of)
    return record._replace(by=present(record.by), what=what, of=of, values=values)
