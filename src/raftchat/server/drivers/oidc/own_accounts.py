"""Keeps people who had an account before single sign-on from getting a second one.

A name or an address never links an account, because it proves nothing. But where it is likely the same person, the
first sign-on is refused, and its page says how to connect the account. An administrator's invite overrules that.
"""

from __future__ import annotations

from raftchat.chat.state import ChatState
from raftchat.server.drivers.oidc.claims import Person
from raftchat.server.drivers.oidc.failures import Failed, quoted


def refusal_for_own_account(state: ChatState, person: Person) -> Failed | None:
    """Return the refusal of a person who has the name of an unlinked account that is likely theirs.

    That is an administrator's, one with the person's address, or one with a password and no address to tell them apart.
    An address alone does not count, since a member could enter a colleague's to keep them out.
    """
    account = state.accounts.resolve(next(person.account_names()))
    if account is None or account.id in state.sign_on.identities:
        return None
    if account.disabled or account.is_bot or account.is_external:
        return None
    address = state.profiles.of(account.id).email
    is_likely_own = address.casefold() == person.email.casefold() if address else bool(account.password_hash)
    if not (is_likely_own or account.is_admin):
        return None
    return Failed(
        "sign_on_has_account",
        f"{quoted(person.email or person.name)} (sub {quoted(person.subject)}) gets no second account beside"
        f" {quoted(account.name)}. Its owner connects it under Settings, or by a link from `raft-chat user reset-link`."
        " If this is another person, send them an invite link",
    )
