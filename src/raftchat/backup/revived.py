"""Lists the accounts to which a restore gives back a right that was taken away after the backup."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.backup.copies import Copy
from raftchat.backup.failed_entries import state_in
from raftchat.chat.state import ChatState


def revived(backup: str, later: str) -> list[str] | None:
    """Return a line for each account that lost a right between the directories `backup` and `later`.

    None: one is unreadable, they belong to different chats, or `later` is the older one.
    """
    before, after = state_in(backup), state_in(later)
    if before is None or after is None or after.applied_index < before.applied_index:
        return None
    return (
        list(_changes(before, after)) if Copy(backup).identity.cluster_id == Copy(later).identity.cluster_id else None
    )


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
