"""Tells a leaver from an outage, suspends a leaver's API tokens, and tells the administrators what is left."""

from __future__ import annotations

from collections.abc import Mapping

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.lapses import Lapse
from raftchat.chat.accounts.renewals import Renewal
from raftchat.chat.conversation.escaping import as_mention
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.access.login_methods import has_password_login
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


async def lapse(services: Services, account: int) -> None:
    """Suspend the account's API tokens, assistants and outgoing hooks until its next sign-on. Raises Problem."""
    if (vouched_ms := services.replica.state.lapses.vouched_ms.get(account)) is not None:
        await commit_change(services, Lapse(account, vouched_ms).command())


def next_unvouched(services: Services) -> int | None:
    """Return an account that has only single sign-on, and that the provider has not confirmed for too long."""
    state, config = services.replica.state, services.config
    # While a login lasts, no page asks its person to sign on again.
    before_ms = services.replica.log_time_ms - max(config.oidc_token_age_ms, config.oidc_login_age_ms)
    overdue = (id for id, vouched_ms in state.lapses.vouched_ms.items() if vouched_ms <= before_ms)
    return next((id for id in overdue if not has_password_login(services, state.accounts.by_id[id])), None)


async def tell_of_leaver(services: Services, account_id: int, revision: int) -> None:
    """Notify the administrators if the account still has a password or an API token. Raises Problem.

    `revision`: the revision of the refused renewal, so that each refusal is reported once.
    """
    state = services.replica.state
    account = state.accounts.by_id.get(account_id)
    if account is None or account.disabled:
        return
    has_token = any(each.kind is SessionKind.API for each in account.sessions.values())
    if not (account.password_hash or (has_token and account_id not in state.lapses.lapsed)):
        return
    sender = await sender_account(services)
    for admin in [each.id for each in state.accounts.by_id.values() if each.is_admin and not each.disabled]:
        text = "🔐 " + Markdown(await load_catalog_for(state, admin)).t(
            "Single sign-on no longer admits {name}, whose password or API tokens still work. If this person has left,"
            " disable the account.",
            name=as_mention(account.name),
        )
        await post_once(services, {sender.id, admin}, encode_notice(sender, text), f"leaver {revision}")
