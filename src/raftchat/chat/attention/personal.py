"""Which of an inbox's messages ask one person, and so come before those that address a crowd."""

from __future__ import annotations

from typing import TYPE_CHECKING

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.attention.rule import Fields, Reason
from raftchat.chat.conversation.mentions import mentions_in

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState


def is_personal(state: ChatState, account: Account, reason: Reason, fields: Fields) -> bool:
    """Whether a message of the inbox is a direct one, has the account's own name, or is urgent for the account."""
    if reason is not Reason.MENTION or account.name not in fields["Mentions"]:
        return reason is Reason.DIRECT
    return "Urgent" in fields or not _names_only_groups(state, account, fields)


def _names_only_groups(state: ChatState, account: Account, fields: Fields) -> bool:
    """Whether the text mentions a group, and not the account. `Mentions` cannot tell, since it lists a group's people.

    A group that has been removed since is not found. Its mention then counts as personal, which hides nothing.
    """
    accounts, groups = state.accounts, state.groups
    if not groups:
        return False

    def name_of(typed: str) -> str | None:
        found = accounts.resolve(typed) or groups.resolve(typed)
        return None if found is None else found.name

    def begins_name(typed: str) -> bool:
        return accounts.begins_name(typed) or groups.begins_name(typed)

    names = mentions_in(fields["Message"], name_of, begins_name, quotes_too="Hook" in fields)
    return account.name not in names and any(map(groups.resolve, names))
