"""Writes the mail server and people's mailboxes. Mail stays off: an export has no password, and may be a trial's."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Annotated, Any

import msgspec

from raftchat.chat.accounts.account_commands import IMPORT_ADDRESS, LOCAL_ADMIN
from raftchat.chat.accounts.accounts import Account
from raftchat.chat.errors import Refused
from raftchat.chat.mail.mailboxes import NO_MAILBOX, ImportMailbox
from raftchat.chat.mail.settings import DEFAULT_PER_MINUTE, PER_MINUTE_MAX, SetMail
from raftchat.import_export.model import Lose
from raftchat.import_export.new_log import NewLog
from raftchat.net.mail_addresses import WEB_ADDRESS, checked_address, parse_url


class _Settings(msgspec.Struct, rename="pascal"):
    url: str = msgspec.field(name="URL")
    sender: str = msgspec.field(name="From")
    address: str
    address_chosen: bool = True
    on: bool = False
    texts: bool = True
    per_minute: Annotated[int, msgspec.Meta(ge=1, le=PER_MINUTE_MAX)] = DEFAULT_PER_MINUTE


class _Mailbox(msgspec.Struct, rename="pascal"):
    confirmed: str = ""
    missed: bool = True
    removed: bool = False


def add_mail_settings(log: NewLog, given: Iterable[Any], lose: Lose) -> None:
    """Write the first export's mail server. If any export keeps the texts of messages out of mails, they stay out."""
    try:
        if not (found := [msgspec.convert(each, _Settings) for each in given if each]):
            return
        first, *others = found
        url, sender = parse_url(first.url)[0].url, checked_address(first.sender)
        if not re.fullmatch(WEB_ADDRESS, first.address):
            raise ValueError("Address is no URL of a web client")
    except (ValueError, Refused) as error:
        lose("mail server: invalid, so set it again with `raft-chat mail set`", str(error))
        return
    command = SetMail(
        salt="",
        url=url,
        sender=sender,
        chat_url=first.address.rstrip("/"),
        is_chat_url_chosen=first.address_chosen,
        has_texts=all(each.texts for each in found),
        per_minute=first.per_minute,
        by=LOCAL_ADMIN,
        address=IMPORT_ADDRESS,
    )
    log.append(command.command(), "mail server", url)
    if any(each.on for each in found):
        lose("mail: turned off", f"turn it on with `raft-chat mail set --on`; its links lead to {first.address}")
    for other in others:
        if (other.url, other.sender) != (first.url, first.sender):
            lose("mail server of a further team", other.sender)


def add_mailbox(log: NewLog, account: Account, given: Any, lose: Lose, *, is_merged: bool) -> None:
    """Write a person's confirmed address and choices. If any export has them get no mail, they get none.

    `is_merged`: the account comes from another export. This one's address could then reset a namesake's password.
    """
    try:
        wanted = msgspec.convert(given, _Mailbox)
        address = wanted.confirmed and checked_address(wanted.confirmed)
    except ValueError, Refused:
        lose("mail settings of a person: invalid, so the person gets no mail", account.name)
        wanted, address = _Mailbox(missed=False, removed=True), ""
    known = log.state.mailboxes.of(account.id)
    kept = known.address if is_merged else address
    if address not in ("", kept):
        lose("confirmed mail address of a merged account: confirm it again", f"{account.name}: {address}")
    is_removed = not kept and (wanted.removed or known.is_removed)
    wants_missed = wanted.missed and known.wants_missed and not (kept and wanted.removed)
    if NO_MAILBOX._replace(address=kept, wants_missed=wants_missed, is_removed=is_removed) != known:
        log.commit(ImportMailbox(account.id, kept, wants_missed, is_removed).command(), "mail settings", account.name)
