"""On the leader: disables external accounts whose access has ended, and posts security alerts."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from functools import partial

from raftchat.chat.accounts.alerts import Alert, AlertPosted, Pending
from raftchat.chat.accounts.externals import EndAccess
from raftchat.chat.conversation.escaping import as_mention, as_room, as_text
from raftchat.common.units import rfc3339
from raftchat.languages.catalog import sentences
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.actions.system_account import encode_notice, post_once, sender_account
from raftchat.server.core.mail.queueing import mail_notice
from raftchat.server.core.services.faults import Postponed, Waiting
from raftchat.server.core.services.services import Services, leads
from raftchat.server.core.services.translation import Markdown, load_catalog_for
from raftchat.server.core.services.trusted_time import trusted_time

log = logging.getLogger(__name__)

_LOOK_S = 0.5
_NOT_MAILED = (Alert.MAIL_CONFIRMED, Alert.MAIL_SERVER_SET)
"""Their mail would go to the very address or server that they warn of."""


def alert_text(pending: Pending, words: Markdown) -> str:
    """Write the message that tells a person of a change to their account's security."""
    detail, address = as_text(pending.detail), as_text(pending.address)
    if pending.alert is Alert.ASSISTANT_REPLAYED:
        return "🔐 " + words.t(
            "Your assistant “{name}” was disconnected, because one of its outdated tokens was used, from {address}."
            " An old copy of its login can cause that, and so can a stolen token. If you trust the assistant, connect"
            " it again.",
            name=detail,
            address=address,
        )
    if pending.alert is Alert.GRANTS_SUSPENDED:
        return "🔐 " + words.t(
            "Your password was reset. An intruder could have set up things like webhooks, passkeys or an e-mail"
            " address, so yours are suspended. Confirm those that you know under Settings › Account. If somebody else"
            " was in your account, also check Settings › Two-step login, and replace your recovery codes."
        )
    has_new_codes = pending.alert is Alert.TOTP_ADDED and detail
    return "🔐 " + sentences(
        _event_text(pending.alert, detail, words),
        words.t("Your earlier recovery codes no longer work.") if has_new_codes else "",
        address and words.t("The request came from {address}.", address=address),
        words.t(
            "If you did not expect this, change your password, check Settings › Two-step login and tell an"
            " administrator."
        ),
    )


def _event_text(alert: Alert, detail: str, words: Markdown) -> str:
    if alert is Alert.WRONG_CODES:
        return words.tn(
            "Somebody who has your password or a reset link entered {count} wrong code.",
            "Somebody who has your password or a reset link entered {count} wrong codes.",
            int(detail),
        )
    return {
        Alert.TOTP_ADDED: words.t("An authenticator app was set up for your account."),
        Alert.TOTP_REMOVED: words.t("The authenticator app was removed from your account."),
        Alert.PASSKEY_ADDED: words.t("The passkey “{name}” was added to your account.", name=detail),
        Alert.PASSKEY_REMOVED: words.t("The passkey “{name}” was removed from your account.", name=detail),
        Alert.RECOVERY_REPLACED: words.t("Your account got new recovery codes. The old ones no longer work."),
        Alert.RECOVERY_USED: words.t(
            "A recovery code of your account was used. Unused codes: {number}.", number=detail
        ),
        Alert.ALL_REMOVED: words.t("An administrator removed the second factors of your account. Set up a new one."),
        Alert.SIGN_ON_LINKED: words.t("Single sign-on as {name} was connected to your account.", name=detail),
        Alert.MAIL_CONFIRMED: words.t("Your mails, also those for a new password, now go to {email}.", email=detail),
    }[alert]


def _rename_text(name: str, words: Markdown) -> str:
    return words.t(
        "An administrator renamed your account to {name}. Your messages show the new name, and you log in with it."
        " Your password, rooms and tokens stay as they are.",
        name=as_mention(name),
    )


def _way_in_text(alert: Alert, by: str | None, words: Markdown) -> str:
    name = words.t("An administrator") if by is None else as_mention(by)
    what = {
        Alert.TOKEN_MADE: words.t("{name} made an API token for your account, and can read as you with it.", name=name),
        Alert.PASSWORD_SET: words.t("{name} set the password of your account.", name=name),
        Alert.RESET_LINK_MADE: words.t("{name} made a reset link for your account.", name=name),
    }[alert]
    return "🔐 " + sentences(what, words.t("If you did not ask for this, check Settings › Account."))


def _entry_text(by: str | None, room: str, words: Markdown) -> str:
    name = words.t("An administrator") if by is None else as_mention(by)
    return "🔐 " + words.t(
        "{name} entered your private room {room} as an administrator, and can read all its messages.",
        name=name,
        room=as_room(room),
    )


def _sign_up_text(name: str, pending: Pending, words: Markdown) -> str:
    return "🔐 " + words.t(
        "Single sign-on created the member's account {name} for the provider's user {user}. If that is one of your"
        " external people, delete it, and ask them to choose Connect in their external account. To stop these notices,"
        " set {flag}. People in those groups are reported only if they needed an invite.",
        name=as_mention(name),
        user=as_text(pending.detail),
        flag="`--oidc-allowed-groups`",
    )


def _suspension_text(name: str, words: Markdown) -> str:
    return "🔐 " + words.t(
        "The account {name} was disabled, because single sign-on no longer admits this person. What they set up for"
        " others, such as bots, may still work. The account’s menu under Users lists it.",
        name=as_mention(name),
    )


def _mail_server_text(pending: Pending, words: Markdown) -> str:
    server, _, address = pending.detail.partition(" ")
    return "🔐 " + words.t(
        "Mail now goes through {server}, with links to {address}. Both see reset links, so if you did not expect this,"
        " check the audit log.",
        server=as_text(server),
        address=as_text(address),
    )


def _loss_text(complete_time_ms: int, words: Markdown) -> str:
    time = f"{rfc3339(complete_time_ms)[:16].decode().replace('T', ' ')} UTC"
    return "⚠️ " + words.t(
        "The chat was recovered after a failure of its servers. Messages from after {time} may be missing, and those"
        " that were deleted or edited since may be back as they were. If you have since deleted something, changed your"
        " password, ended a login or removed somebody from a room, do that again.",
        time=time,
    )


class AccountDuties:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._postponed_ends = Postponed(services.faults, services.clock_s, "ending an external person's access")
        self._postponed_alerts = Postponed(services.faults, services.clock_s, "posting a security alert")

    async def run(self) -> None:
        """For one worker of each node."""
        services = self._services
        waiting = Waiting(log, "Ends of external people's access and security alerts wait")
        while True:
            await asyncio.sleep(_LOOK_S)
            if not leads(services):
                continue
            with waiting.attempt():
                await self._end_access()
                await self._post_alerts()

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
        services, (readers, write) = self._services, self._message(pending)
        sender = await sender_account(services)
        for reader in readers:
            if reader not in services.replica.state.accounts.by_id:
                continue  # The account was deleted while the other readers were notified.
            text = write(Markdown(await load_catalog_for(services.replica.state, reader)))
            if pending.alert not in _NOT_MAILED:
                await mail_notice(services, reader, text, f"alert {id}", is_alert=True)
            await post_once(services, {sender.id, reader}, encode_notice(sender, text), f"alert {id}")
        await commit_change(services, AlertPosted(id).command())

    def _message(self, pending: Pending) -> tuple[list[int], Callable[[Markdown], str]]:
        """The accounts to tell of an alert, and the function that writes its text."""
        accounts = self._services.replica.state.accounts.by_id
        if pending.alert is Alert.ENTRIES_LOST:  # Administrators have a notice of their own.
            people = [id for id, each in accounts.items() if not (each.is_admin or each.is_bot or each.disabled)]
            return people, partial(_loss_text, int(pending.detail))
        if pending.alert is Alert.ROOM_ENTERED:
            ids, _, room = pending.detail.partition(" ")
            by, *readers = map(int, ids.split(","))
            return readers, partial(_entry_text, accounts[by].name if by in accounts else None, room)
        if pending.alert in (Alert.TOKEN_MADE, Alert.PASSWORD_SET, Alert.RESET_LINK_MADE):
            admin = accounts.get(int(pending.detail))
            return [pending.account], partial(_way_in_text, pending.alert, admin.name if admin else None)
        state = self._services.replica.state
        if pending.alert is Alert.GRANTS_SUSPENDED and not state.suspensions.count_for(
            state, accounts[pending.account]
        ):
            return [], partial(alert_text, pending)
        if pending.alert is Alert.RENAMED:
            return [pending.account], partial(_rename_text, accounts[pending.account].name)
        if pending.alert not in (Alert.SIGNED_UP, Alert.SUSPENDED, Alert.MAIL_SERVER_SET):
            return [pending.account], partial(alert_text, pending)
        admins = [id for id, account in accounts.items() if account.is_admin and not account.disabled]
        if pending.alert is Alert.MAIL_SERVER_SET:
            return admins, partial(_mail_server_text, pending)
        if pending.alert is Alert.SUSPENDED:
            return admins, partial(_suspension_text, accounts[pending.account].name)
        return admins, partial(_sign_up_text, accounts[pending.account].name, pending)
