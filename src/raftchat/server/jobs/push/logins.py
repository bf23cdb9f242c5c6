"""The leader's watch over the logins of devices. It warns a device before its login expires, and then removes it."""

from __future__ import annotations

import asyncio
from contextlib import suppress

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.attention.push import NoteProgress, Outcome, WarnDevices
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.access.login_methods import may_use_password
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services, leads
from raftchat.server.core.services.trusted_time import trusted_time

_POLL_S = 5
_DEVICES_MAX = 100
"""In one entry."""
_NOTICE_MAX_MS = 3 * 86_400_000
_GRACE_MAX_MS = 300_000


async def watch(services: Services) -> None:
    """Until it is cancelled. An idle cluster writes nothing."""
    followed_s = services.clock_s()
    while True:
        await asyncio.sleep(_POLL_S)
        if not leads(services):
            followed_s = services.clock_s()
            continue
        with suppress(Problem):  # The next round finds them again.
            if await _spares_logins(services):
                continue
            await _remove_ended(services)
            await _warn_expiring(services, (services.clock_s() - followed_s) * 1000)


async def _spares_logins(services: Services) -> bool:
    """Whether a device's login has ended only by a clock that is in doubt. Raises Problem."""
    state, now_ms = services.replica.state, services.replica.log_time_ms
    logins = (state.accounts.by_id[each.account].sessions.get(each.session) for each in state.push.devices.values())
    ends_ms = [login.expires_ms for login in logins if login and state.applied_time_ms < login.expires_ms <= now_ms]
    return bool(ends_ms) and (await trusted_time(services)).spares_access(min(ends_ms), state.applied_time_ms)


async def _remove_ended(services: Services) -> None:
    """Also while pushes are off: an endpoint has a deadline of erasure."""
    state = services.replica.state
    if ended := state.push.ended(state, int(services.replica.log_time_ms))[:_DEVICES_MAX]:
        await commit_change(services, NoteProgress(0, [Outcome(each.id, 0, True, 0, "") for each in ended]).command())


async def _warn_expiring(services: Services, led_ms: float) -> None:
    state, now_ms = services.replica.state, services.replica.log_time_ms
    if not state.push.is_on:
        return
    due = []
    for device in state.push.devices.values():
        login = state.accounts.by_id[device.account].sessions.get(device.session)
        if login is not None and not state.push.is_warned(device.id, login.expires_ms):
            notice_ms = _notice_ms(services, login)
            # After an outage, the leader first gets time for the renewals that are overdue.
            if login.expires_ms - now_ms < notice_ms and led_ms >= min(notice_ms / 10, _GRACE_MAX_MS):
                due.append((device.id, login.expires_ms))
    if due:
        await commit_change(services, WarnDevices(due[:_DEVICES_MAX]).command())


def is_renewable(services: Services, login: Session) -> bool:
    """Whether the page extends the login when it is opened, or offers to."""
    sign_on, config = services.replica.state.sign_on, services.config
    if sign_on.has_login(login):
        return sign_on.identities[login.account.id].issuer in (config.oidc_issuer, config.oidc_former_issuer)
    return login.kind is SessionKind.LOGIN and may_use_password(services, login.account)


def _notice_ms(services: Services, login: Session) -> int:
    """How long before its expiry a login is warned. One that can be renewed never reaches its last quarter."""
    lifetime_ms, config = login.expires_ms - login.created_ms, services.config
    if login.kind is SessionKind.LOGIN:
        identity = services.replica.state.sign_on.identities.get(login.account.id)
        by_sign_on = identity is not None and login.id in identity.logins
        lifetime_ms = min(lifetime_ms, config.oidc_login_age_ms if by_sign_on else config.session_age_ms)
    return min(lifetime_ms // 4, _NOTICE_MAX_MS)
