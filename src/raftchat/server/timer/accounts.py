"""On the leader: disables external accounts whose access has ended, and posts security alerts."""

from __future__ import annotations

import asyncio
import logging

from raftchat.chat.accounts.alerts import Alert, AlertPosted, Pending
from raftchat.chat.accounts.externals import EndAccess
from raftchat.chat.conversation.escaping import as_text
from raftchat.chat.messages.message import encode_post
from raftchat.server.access.commits import commit_change
from raftchat.server.actions.telling import post_once, sender_account
from raftchat.server.http.problems import Problem
from raftchat.server.services.faults import Postponed
from raftchat.server.services.services import Services
from raftchat.server.services.trusted_time import trusted_time

log = logging.getLogger(__name__)

_LOOK_S = 0.5
_TEXTS = {
    Alert.TOTP_ADDED: "An authenticator app was set up for your account.",
    Alert.TOTP_REMOVED: "The authenticator app was removed from your account.",
    Alert.PASSKEY_ADDED: "The passkey “{}” was added to your account.",
    Alert.PASSKEY_REMOVED: "The passkey “{}” was removed from your account.",
    Alert.RECOVERY_REPLACED: "Your account got new recovery codes. The old ones no longer work.",
    Alert.RECOVERY_USED: "A recovery code of your account was used. Unused codes: {}.",
    Alert.ALL_REMOVED: "An administrator removed the second factors of your account. Set up a new one.",
    Alert.WRONG_CODES: "Somebody who has your password or a reset link entered {} wrong codes.",
    Alert.SIGN_ON_LINKED: "Single sign-on as {} was connected to your account.",
}
_ADVICE = "If you did not expect this, change your password, check Settings › Two-step login and tell an administrator."
_REPLAYED = (
    "🔐 Your assistant “{}” was disconnected, because one of its single-use tokens came again, from {}. A lost"
    " connection can cause that, and so can a stolen token. If you trust the assistant, connect it again."
)
_SIGNED_UP = (
    "🔐 Single sign-on created the member's account {} for the provider's user {}. If that is one of your external"
    " people, delete it, and ask them to choose Connect in their external account. To stop these notices, set"
    " `--oidc-allowed-groups`. People in those groups are reported only if they needed an invite."
)


def alert_text(pending: Pending) -> str:
    if pending.alert is Alert.ASSISTANT_REPLAYED:
        return _REPLAYED.format(as_text(pending.detail), as_text(pending.address))
    origin = f" The request came from {as_text(pending.address)}." if pending.address else ""
    if pending.alert is Alert.TOTP_ADDED and pending.detail:
        origin = f" Your earlier recovery codes no longer work.{origin}"
    return f"🔐 {_TEXTS[pending.alert].format(as_text(pending.detail))}{origin} {_ADVICE}"


class AccountDuties:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._postponed_ends = Postponed(services.faults, services.clock_s, "ending an external person's access")
        self._postponed_alerts = Postponed(services.faults, services.clock_s, "posting a security alert")

    async def run(self) -> None:
        """For one worker of each node."""
        services, failure = self._services, ""
        while True:
            await asyncio.sleep(_LOOK_S)
            if not (services.replica.replayed and services.is_ready and services.link.leads):
                continue
            try:
                await self._end_access()
                await self._post_alerts()
                failure = ""
            except Problem as problem:
                if problem.code != failure:
                    log.warning("Ends of external people's access and security alerts wait: %s", problem.code)
                failure = problem.code

    async def _end_access(self) -> None:
        services, state = self._services, self._services.replica.state
        # The estimate of the log's time stands still while the machine is suspended.
        now_ms = max(services.replica.log_time_ms, services.time_ms())
        for account in [each for each in state.externals.enabled(state) if each.has_ended(now_ms)]:
            if account.id not in self._postponed_ends:
                with self._postponed_ends.on_error(account.id):
                    if not (await trusted_time(services)).spares_access(account.until_ms, state.applied_time_ms):
                        await commit_change(services, EndAccess(account.id).command())

    async def _post_alerts(self) -> None:
        alerts, postponed = self._services.replica.state.alerts, self._postponed_alerts
        while (id := next((id for id in alerts.pending if id not in postponed), None)) is not None:
            with postponed.on_error(id):
                await self._post_alert(id, alerts.pending[id])

    async def _post_alert(self, id: int, pending: Pending) -> None:
        services, (readers, text) = self._services, self._message(pending)
        sender = await sender_account(services)
        for reader in readers:
            await post_once(services, {sender.id, reader}, encode_post(sender.name, text), f"alert {id}")
        await commit_change(services, AlertPosted(id).command())

    def _message(self, pending: Pending) -> tuple[list[int], str]:
        """The accounts to tell of an alert, and its text."""
        accounts = self._services.replica.state.accounts.by_id
        if pending.alert is not Alert.SIGNED_UP:
            return [pending.account], alert_text(pending)
        admins = [id for id, account in accounts.items() if account.is_admin and not account.disabled]
        return admins, _SIGNED_UP.format(as_text(accounts[pending.account].name), as_text(pending.detail))
