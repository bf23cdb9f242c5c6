"""Lists the accounts to which a restore gives back a right that was taken away after the backup."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.backup.failed_entries import state_in
from raftchat.chat.state import ChatState


def revived(restored: str, last_index: int, replaced: str) -> list[str]:
    """Return a line for each account to which the restore gives back a right that it had lost in `replaced`.

    `last_index`: the last entry that was restored. Empty if `replaced` ends before that, or cannot be read.
    """
    before, after = state_in(restored), state_in(replaced)
    return [] if before is None or after is None or after.applied_index <= last_index else [*_changes(before, after)]


def _changes(before: ChatState, after: ChatState) -> Iterator[str]:
    for id, account in before.accounts.by_id.items():
        if account.disabled:
            continue
        if (now := after.accounts.by_id.get(id)) is None:
            yield f"{account.name} was deleted"
        elif now.disabled:
            yield f"{account.name} was disabled"
        elif now.role is not account.role and (account.is_admin or now.is_external):
            yield f"{account.name} got the role {now.role.value}"
        elif now.password_id != account.password_id:
            yield f"{account.name} got another password"
