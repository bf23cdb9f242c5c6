"""Finds the accounts that have a mail address. Callers must not show strangers whether there are any."""

from __future__ import annotations

from functools import lru_cache

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.profile_texts import EMAIL_MAX
from raftchat.chat.state import ChatState
from raftchat.net.mail_addresses import on_the_wire


def is_same_address(one: str, other: str) -> bool:
    """Whether two addresses differ only in case, or in the encoding of an international domain."""
    return _folded(one) == _folded(other)


def confirmed_owners(state: ChatState, address: str) -> list[Account]:
    """Return the accounts that have confirmed this address, oldest first."""
    wanted, boxes = _folded(address), state.mailboxes.by_account.items()
    ids = (id for id, each in boxes if each.address and _folded(each.address) == wanted)
    return [state.accounts.by_id[id] for id in sorted(ids)]


def owners(state: ChatState, address: str) -> list[Account]:
    """Return the people who have confirmed this address, then those with it in their profile. Disabled ones are last.

    An address that waits for its confirmation does not count, because anybody can ask for that.
    """
    wanted = _folded(address)
    ids = sorted(id for id, each in state.profiles.items() if each.email and _folded(each.email) == wanted)
    found = {each.id: each for each in (*confirmed_owners(state, address), *(state.accounts.by_id[id] for id in ids))}
    return sorted((each for each in found.values() if not each.is_bot), key=lambda each: each.disabled)


def _folded(address: str) -> str:
    if not address.isascii():
        local, _, domain = address.rpartition("@")
        address = f"{local}@{_ascii_domain(domain)}" if len(address) <= EMAIL_MAX else address
    return address.casefold()


@lru_cache(maxsize=1024)
def _ascii_domain(domain: str) -> str:
    """Return a domain as SMTP takes it. Cached, because IDNA is slow and a whole team may share the domain."""
    return on_the_wire(f"a@{domain}").removeprefix("a@") or domain
