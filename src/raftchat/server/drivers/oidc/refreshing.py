"""On the leader, uses each refresh token periodically, so the provider confirms its person (`renewals.py`).

A failure ends no login. It only leaves the login to expire, so a mistake at the provider logs nobody out at once.
A token is used also without a login. If its person is no longer admitted, the account lapses (`lapses.py`), and if
that lasts until the last confirmation has run out, it is disabled. A refused token may merely have expired, so that
disables the account only with `--oidc-disable-leavers`.

The leader renews logins because the page is closed when a phone needs its pushes. A provider may replace a token at
each use, so the new one is committed first. If the leader dies in between, that person has to sign on again.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from raftchat.chat.accounts.renewals import Confirm, Drop, OfRenewal, Renewal, Rotate, Suspend
from raftchat.chat.rate_limit import RateLimit
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.mail.queueing import note_verified
from raftchat.server.core.services.faults import Postponed
from raftchat.server.core.services.job_failures import JobFailures, Work
from raftchat.server.core.services.services import Services, leads
from raftchat.server.drivers.oidc.claims import Person
from raftchat.server.drivers.oidc.failures import Failed, invalid, unavailable
from raftchat.server.drivers.oidc.leavers import Refusals, lapse, next_unvouched, tell_of_leaver
from raftchat.server.drivers.oidc.provider import Claims, Provider, refresh_token_in
from raftchat.server.drivers.oidc.vault import Secret, Vault

log = logging.getLogger(__name__)

_POLL_S = 2.0
_RETRY_S = 60
_AT_ONCE = 4
"""Few, because a leader that dies loses the tokens that are being replaced at that moment."""
_WARNINGS_PER_S, _WARNINGS_BURST = 1 / 60, 20
_FINAL = ("sign_on_refused", "sign_on_not_admitted")


class Refreshing:
    def __init__(self, services: Services) -> None:
        self._services = services
        config = services.config
        self._provider = Provider(config, services.clock_s, services.time_ms) if config.oidc_issuer else None
        self._warnings = RateLimit(_WARNINGS_PER_S, _WARNINGS_BURST)
        self._retry_s: dict[int, float] = {}
        """By account: when an attempt that failed may be repeated."""
        self._postponed = Postponed(services.faults, services.clock_s, "renewing a sign-on")
        self._refusals = Refusals(config.oidc_login_age_ms)

    async def run(self) -> None:
        """For one worker of each node."""
        while True:
            await asyncio.sleep(_POLL_S)
            await self.round()

    async def round(self) -> None:
        if not leads(self._services):
            return
        replica, now_s = self._services.replica, self._services.clock_s()
        self._retry_s = {account: at_s for account, at_s in self._retry_s.items() if at_s > now_s}
        renewals, now_ms = replica.state.renewals.by_account, replica.log_time_ms
        self._refusals.prune(renewals)
        due = [id for id, renewal in renewals.items() if renewal.token.due_ms <= now_ms and id not in self._retry_s]
        due = [id for id in due if id not in self._postponed]

        async def work() -> None:
            while due and leads(self._services):
                with self._postponed.on_error(account := due.pop()):
                    await self._try(account)

        await asyncio.gather(*(work() for _ in due[:_AT_ONCE]))
        with suppress(Problem):  # The next round finds it again.
            while self._provider and leads(self._services) and (account := next_unvouched(self._services)):
                await lapse(self._services, account)

    def _is_watched(self, account: int) -> bool:
        """Whether the account is to be disabled when its person leaves."""
        state = self._services.replica.state
        return state.renewals.can_outlast_logins(state, account)

    async def _try(self, account: int) -> None:
        services, is_repeat = self._services, False
        try:
            # A leader that is cut off must not spend a token whose successor it cannot store.
            await services.wait_current()
            state, now_ms = services.replica.state, int(services.replica.log_time_ms)
            if (renewal := state.renewals.by_account.get(account)) is None:
                return
            is_repeat = self._refusals.has(account, renewal)
            has_login = bool(state.renewals.live_logins(state, account, now_ms))
            if not has_login and not self._is_watched(account):
                await self._commit(Drop(account, renewal.revision))
            elif leads(self._services):
                await self._refresh(account, renewal, has_login)
        except Problem as problem:
            self._retry_s[account] = services.clock_s() + min(_RETRY_S, services.config.oidc_login_age_ms / 10_000)
            known = services.replica.state.accounts.by_id.get(account)
            if problem.code in _FINAL and is_repeat:
                return
            if known and (problem.code in _FINAL or not self._warnings.take(None, services.clock_s())):
                reason = problem.reason if isinstance(problem, Failed) else problem.detail
                log.warning("A sign-on was not renewed: %s", reason, extra={"user": known.name, "code": problem.code})

    async def _refresh(self, account: int, renewal: Renewal, has_login: bool) -> None:
        services, provider, revision = self._services, self._provider, renewal.revision
        # Decided before the request: an outage may end, and another person be confirmed, while its answer is under way.
        is_singled_out = self._refusals.is_singled_out(account, renewal)
        is_alone = len(services.replica.state.renewals.by_account) == 1 and self._refusals.has(account, renewal)
        claims: Claims | None = None
        if provider is None:
            raise unavailable("this node leads, and has no --oidc-issuer")
        with self._reporting_outage():
            vault = await Vault.open(services, provider)
        if not has_login and not self._is_of_linked_person(account, vault, renewal):
            await self._commit(Drop(account, revision))
            return
        secret = vault.unseal(renewal.token)
        until_ms = int(services.replica.log_time_ms) + services.config.oidc_login_age_ms
        try:
            with self._reporting_outage():
                tokens = await provider.refresh(secret.refresh_token)
            # The old token may be spent, so the new one is stored before anything else can fail.
            secret = secret._replace(refresh_token=refresh_token_in(tokens) or secret.refresh_token)
            revision = await self._commit(Rotate(account, revision, vault.seal(secret, tokens)))
            with self._reporting_outage():
                claims = await provider.refreshed_claims(tokens, secret.subject)
            JobFailures.of(services).succeeded(Work.SIGN_ON)
            person = self._admitted(claims, secret)
        except Failed as failed:
            is_first = not self._refusals.has(account, renewal)
            is_out, is_strict = failed.code == "sign_on_not_admitted", services.config.oidc_disable_leavers
            if is_certain := is_out and claims is not None and Person(claims, services.config).has_claims_of_rule:
                await lapse(services, account)
            if self._is_watched(account) and (is_out or is_strict) and failed.code != "sign_on_unavailable":
                # With nobody else to compare, an error that may be the client's or the provider's must not count.
                is_about_person = is_certain or (is_strict and (failed.code in _FINAL or claims is not None))
                await self._follow_refusal(account, revision, failed, is_singled_out or (is_alone and is_about_person))
            elif failed.code in _FINAL or not (has_login or failed.code == "sign_on_unavailable"):
                await self._commit(Drop(account, revision))
            if is_out and is_first:  # A refused token may merely have expired.
                await tell_of_leaver(services, account, revision)
            raise
        self._refusals.note_confirmation(until_ms)
        known = services.replica.state.accounts.by_id.get(account)
        if known and known.is_admin and person.role and not (tokens.get("id_token") or person.has_groups_claim):
            raise invalid("the role cannot be checked: there is no ID token, and UserInfo has no groups")
        await self._commit(Confirm(account, revision, until_ms, person.name, person.email, person.role))
        await note_verified(services, account, person.verified_email)

    def _is_of_linked_person(self, account: int, vault: Vault, renewal: Renewal) -> bool:
        """False if the token cannot be opened, or the account was linked to somebody else since."""
        identity = self._services.replica.state.sign_on.identities.get(account)
        try:
            return identity is not None and vault.unseal(renewal.token).subject == identity.subject
        except Failed:
            return False

    async def _follow_refusal(self, account: int, revision: int, failed: Failed, is_singled_out: bool) -> None:
        """Disable the account if its person has left. Otherwise keep the token for another try."""
        services, state = self._services, self._services.replica.state
        renewal = state.renewals.by_account.get(account)
        if renewal is None or renewal.revision != revision:
            return
        self._refusals.note_refusal(account, renewal)
        if failed.code == "sign_on_refused" and state.renewals.is_outdated(state, account):
            await self._commit(Drop(account, revision))
        elif is_singled_out and renewal.until_ms <= services.replica.log_time_ms:
            await self._commit(Suspend(account, revision))
            await tell_of_leaver(services, account, revision)  # The last administrator is still enabled.
        elif failed.code in _FINAL and self._refusals.has_everybody(state.renewals.by_account):
            JobFailures.of(services).failed(Work.SIGN_ON, "the provider refuses everybody; its directory may be down")

    @contextmanager
    def _reporting_outage(self) -> Iterator[None]:
        """Tell the cluster's health if the provider is down or misconfigured. One person's refusal is no outage."""
        try:
            yield
        except Failed as failed:
            if failed.code not in _FINAL:
                JobFailures.of(self._services).failed(Work.SIGN_ON, failed.reason)
            raise

    def _admitted(self, claims: Claims, secret: Secret) -> Person:
        # Authelia refreshes the token of a person whom it cannot find any more, and only leaves the profile out.
        if secret.had_profile and not claims.has_profile:
            raise invalid("UserInfo no longer has the person's name or address")
        person = Person(claims, self._services.config)
        person.require_admitted()
        return person

    async def _commit(self, act: OfRenewal) -> int:
        """Returns the entry's index. It keeps trying, also through another leader: nobody else has a new token."""
        while True:
            try:
                return (await commit_change(self._services, act.command())).id
            except Problem as problem:
                if not self._warnings.take(None, self._services.clock_s()):
                    log.warning("The renewal of sign-ons waits: %s", problem.code)
                await asyncio.sleep(_POLL_S)
