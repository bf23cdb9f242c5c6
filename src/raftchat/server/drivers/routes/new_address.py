"""Mails a link to the address that an administrator has put into a profile. Only its use confirms the address."""

from __future__ import annotations

from typing import Literal

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.mail.commands import QueueConfirmation
from raftchat.net.mail_addresses import on_the_wire
from raftchat.server.core.access.address_owners import is_same_address
from raftchat.server.core.access.administration import administrator, require_password_login
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.mail.secret import new_link
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import language_of
from raftchat.server.drivers.routes.team.mailed_links import lacks_login, queue_personal_link


async def mail_new_address(
    services: Services, caller: Caller, account: Account, former: str, *, had_link: bool
) -> Literal["confirmation", "personal link", "not yet", "failed"] | None:
    """Queue the mail that the profile's new address needs, and return which it is. None: it needs none.

    `had_link`: a valid link had been mailed to `former`. Without one, an imported team may not be meant to know yet.
    """
    state = services.replica.state
    to = state.profiles.of(account.id).email
    is_known = any(is_same_address(to, each) for each in ("", former, state.mailboxes.of(account.id).address))
    is_waiting = lacks_login(state, account)
    is_off = not (state.mail_settings.is_on or state.mail_settings.is_suspended(state))
    if is_known or account.is_bot or account.disabled or is_off:
        return None
    if is_waiting and not had_link:
        return "not yet"
    if not on_the_wire(to):
        return "failed"
    try:
        if is_waiting:
            require_password_login(by := administrator(services, caller), caller)
            is_queued = await queue_personal_link(services, caller, by, account, language_of(state, by.account))
            return "personal link" if is_queued else "failed"
        command = QueueConfirmation(account.id, on_the_wire(to), *new_link(services)).command()
        await commit_account_change(services, caller.session, command)
    except Problem:
        return "failed"  # The profile has changed all the same.
    return "confirmation"
