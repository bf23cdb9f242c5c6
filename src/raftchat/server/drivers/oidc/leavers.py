"""Tells a leaver from an outage, and tells the administrators of one who still has a password or an API token."""

from __future__ import annotations

from collections.abc import Mapping

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.renewals import Renewal
from raftchat.chat.conversation.escaping import as_text
from raftchat.server.core.actions.system_account import encode_notice, post_once, sender_account
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import Markdown, load_catalog_for


class Refusals:
    """Whom the provider has refused since it last confirmed them. A new leader begins anew, which only delays.

    One refusal proves nothing: while its directory is down, LemonLDAP::NG refuses everybody as it does a leaver.
    """

    def __init__(self, login_age_ms: int) -> None:
        self._login_age_ms = login_age_ms
        self._confirmations = 0
        self._newest_until_ms = 0
        self._first: dict[int, tuple[int, int]] = {}
        """By account: `Renewal.until_ms` and the number of confirmations at the first refusal."""

    def note_confirmation(self, until_ms: int) -> None:
        self._confirmations += 1
        self._newest_until_ms = until_ms

    def note_refusal(self, account: int, renewal: Renewal) -> None:
        if not self.has(account, renewal):
            self._first[account] = renewal.until_ms, self._confirmations

    def has(self, account: int, renewal: Renewal) -> bool:
        return account in self._first and self._first[account][0] == renewal.until_ms

    def is_singled_out(self, account: int, renewal: Renewal) -> bool:
        """Whether somebody else was confirmed after the person's first refusal, and long after their last confirmation.

        An outage may reach one person before the others, so an early confirmation proves nothing.
        """
        is_late = self._newest_until_ms - renewal.until_ms >= self._login_age_ms // 2
        return self.has(account, renewal) and self._first[account][1] < self._confirmations and is_late

    def has_everybody(self, renewals: Mapping[int, Renewal]) -> bool:
        return len(renewals) > 1 and all(self.has(account, renewal) for account, renewal in renewals.items())

    def prune(self, renewals: Mapping[int, Renewal]) -> None:
        self._first = {account: first for account, first in self._first.items() if account in renewals}


async def tell_of_leaver(services: Services, account_id: int, revision: int) -> None:
    """Notify the administrators if the account still has a password or an API token. Raises Problem.

    `revision`: the revision of the refused renewal, so that each refusal is reported once.
    """
    state = services.replica.state
    account = state.accounts.by_id.get(account_id)
    if account is None or account.disabled:
        return
    if not (account.password_hash or any(each.kind is SessionKind.API for each in account.sessions.values())):
        return
    sender = await sender_account(services)
    for admin in [each.id for each in state.accounts.by_id.values() if each.is_admin and not each.disabled]:
        text = "🔐 " + Markdown(await load_catalog_for(state, admin)).t(
            "Single sign-on no longer admits {name}, whose password or API tokens still work. If this person has left,"
            " disable the account.",
            name=as_text(account.name),
        )
        await post_once(services, {sender.id, admin}, encode_notice(services, sender, text), f"leaver {revision}")
