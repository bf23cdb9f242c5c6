"""Keeps external people from getting a second account, as members, by a first sign-on.

Nothing links a person at the provider to an external account with a password. So a likeness of name or address refuses
the new account, and administrators are told of each one that may belong to an external person all the same. One
use of an invite for members overrules the refusal.
"""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.state import ChatState
from raftchat.server.drivers.oidc.claims import Person
from raftchat.server.drivers.oidc.failures import Failed, quoted


def refusal_for_likeness(state: ChatState, person: Person) -> Failed | None:
    """The refusal of a person who has the name or the address of an unlinked external account, or None."""
    named = set(map(state.accounts.resolve, person.wanted_names()))
    for account in _unlinked(state):
        has_address = person.email and person.email.casefold() == state.profiles.of(account.id).email.casefold()
        if has_address or account in named:
            return Failed(
                "sign_on_external",
                f"{quoted(person.email or person.name)} (sub {quoted(person.subject)}) gets no account: the external"
                f" account {quoted(account.name)} has that {'address' if has_address else 'name'}. If this is another"
                " person, send them an invite link",
            )
    return None


def may_be_external(state: ChatState, person: Person) -> bool:
    """Whether administrators are to be told of the person's new account. A group at the provider vouches for it."""
    return not person.is_in_allowed_group and any(_unlinked(state))


def _unlinked(state: ChatState) -> Iterator[Account]:
    """The external accounts without single sign-on. Also disabled ones, whose people must not return as members."""
    return (state.accounts.by_id[id] for id in state.externals.rooms if id not in state.sign_on.identities)
