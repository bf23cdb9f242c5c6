"""Decides whether a hook may act now. It acts with the rights of the account that created it."""

from __future__ import annotations

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.addresses import target_of
from raftchat.chat.hooks.registry import Hook
from raftchat.server.core.services.services import Services

STATUSES = {
    "active": "it works",
    "suspended": "its creator is disabled or external, cannot see the room, or must confirm it or sign on again",
    "off": "hooks are off after a restore, or outgoing ones were turned off",
    "not_allowed": "its origin was taken off the allow list",
    "stopped": "its receiver answered 410 or failed for days, or it was handed over",
}


def session_for(services: Services, hook: Hook) -> Session | None:
    """A stand-in for the checks that take a session. None if a loopback client created the hook."""
    account = services.replica.state.accounts.by_id.get(hook.by)
    if account is None:
        return None
    return Session(hook.id, account, b"", SessionKind.LOGIN, "", frozenset((hook.key,)), hook.created_ms, 0)


def hook_status(services: Services, hook: Hook) -> str:
    """One of STATUSES. A hook works only while it is `active`."""
    hooks, session = services.replica.state.hooks, session_for(services, hook)
    is_out = session is not None and (session.account.disabled or session.account.is_external)
    is_out = is_out or services.replica.state.suspensions.has(GrantKind.HOOK, hook.id)
    if is_out or services.visibility.is_hidden(session, hook.key):
        return "suspended"
    if not hook.url:
        return "off" if hook.stopped else "active"
    if hook.by in services.replica.state.lapses.lapsed:
        return "suspended"
    if hooks.epoch != services.replica.epoch:
        return "off"
    if target_of(hook.url).origin not in hooks.allowed:
        return "not_allowed"
    return "stopped" if hook.stopped else "active"
