"""On the leader, uses each refresh token periodically, so the provider confirms its person (`renewals.py`).

A failure ends no login. It only leaves the login to expire, so a mistake at the provider logs nobody out at once.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Iterator
from contextlib import contextmanager

from raftchat.chat.accounts.renewals import Confirm, Drop, OfRenewal, Rotate, Token
from raftchat.chat.rate_limit import RateLimit
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.mail.queueing import note_verified
from raftchat.server.core.services.faults import Postponed
from raftchat.server.core.services.job_failures import JobFailures, Work
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.oidc.claims import Person
from raftchat.server.drivers.oidc.failures import Failed, invalid, unavailable
from raftchat.server.drivers.oidc.leavers import tell_of_leaver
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

    async def run(self) -> None:
        """For one worker of each node."""
        while True:
            await asyncio.sleep(_POLL_S)
            await self.round()

    async def round(self) -> None:
        if not self._leads:
            return
        replica, now_s = self._services.replica, self._services.clock_s()
        self._retry_s = {account: at_s for account, at_s in self._retry_s.items() if at_s > now_s}
        renewals, now_ms = replica.state.renewals.by_account, replica.log_time_ms
        due = [id for id, renewal in renewals.items() if renewal.token.due_ms <= now_ms and id not in self._retry_s]
        due = [id for id in due if id not in self._postponed]

        async def work() -> None:
            while due and self._leads:
                with self._postponed.on_error(account := due.pop()):
                    await self._try(account)

        await asyncio.gather(*(work() for _ in due[:_AT_ONCE]))

    @property
    def _leads(self) -> bool:
        services = self._services
        return services.replica.replayed and services.is_ready and services.link.leads

    async def _try(self, account: int) -> None:
        services = self._services
        try:
            # A leader that is cut off must not spend a token whose successor it cannot store.
            await services.wait_current()
            state, now_ms = services.replica.state, int(services.replica.log_time_ms)
            if (renewal := state.renewals.by_account.get(account)) is None:
                return
            if not state.renewals.live_logins(state, account, now_ms):
                await self._commit(Drop(account, renewal.revision))
            elif self._leads:
                await self._refresh(account, renewal.revision, renewal.token)
        except Problem as problem:
            self._retry_s[account] = services.clock_s() + min(_RETRY_S, services.config.oidc_login_age_ms / 10_000)
            known = services.replica.state.accounts.by_id.get(account)
            if known and (problem.code in _FINAL or not self._warnings.take(None, services.clock_s())):
                reason = problem.reason if isinstance(problem, Failed) else problem.detail
                log.warning("A sign-on was not renewed: %s", reason, extra={"user": known.name, "code": problem.code})

    async def _refresh(self, account: int, revision: int, token: Token) -> None:
        services, provider = self._services, self._provider
        if provider is None:
            raise unavailable("this node leads, and has no --oidc-issuer")
        with self._reporting_outage():
            vault = await Vault.open(services, provider)
        secret, until_ms = vault.unseal(token), int(services.replica.log_time_ms) + services.config.oidc_login_age_ms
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
            if failed.code in _FINAL:
                await self._commit(Drop(account, revision))
            if failed.code == "sign_on_not_admitted":  # A refused token may merely have expired.
                await tell_of_leaver(services, account, revision)
            raise
        known = services.replica.state.accounts.by_id.get(account)
        if known and known.is_admin and person.role and not (tokens.get("id_token") or person.has_groups_claim):
            raise invalid("the role cannot be checked: there is no ID token, and UserInfo has no groups")
        await self._commit(Confirm(account, revision, until_ms, person.name, person.email, person.role))
        await note_verified(services, account, person.verified_email)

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
