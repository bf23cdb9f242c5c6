"""Decides which queued mails may be tried now, and in which order. It reads only the state, so any leader agrees."""

from __future__ import annotations

import zlib

from raftchat.chat.attention.rule import is_quiet
from raftchat.chat.mail.commands import Result
from raftchat.chat.mail.queue import LINK_LIFETIME_MS, REFUSED, Mail, Purpose
from raftchat.chat.mail.quotas import DAY_MS
from raftchat.chat.state import ChatState
from raftchat.config import Config

AGE_MAX_MS = 3 * DAY_MS
_DOUBLINGS_MAX = 5
_BLOCKED_ADDRESSES_MIN = 3
"""Fewer refusals may be the fault of their addresses."""
_PAUSES = (1 / 12, 1 / 4, 1, 2, 5)
"""While the server is unavailable, in units of `mail_retry_ms`. Servers ban a client whose logins fail in a row."""
_RESET_SPREAD_MS = 2000
"""The longest random delay of a password reset. Without it, the moment at which the public log index rises would tell
whether the mail server was asked, and so whether the account exists."""
_RANKS = {purpose: rank for rank, purpose in enumerate(Purpose)}


def is_server_down(state: ChatState) -> bool:
    return (trouble := state.mail_queue.trouble) is not None and trouble.result is Result.UNAVAILABLE


def is_delayed(state: ChatState, config: Config, now_ms: float) -> bool:
    """Whether a new mail would have to wait for the server. An old failure may be over, since nothing has tried."""
    trouble = state.mail_queue.trouble
    recent_ms = now_ms - 2 * _PAUSES[-1] * config.mail_retry_ms
    if trouble is None:
        return False
    return trouble.tried_ms > recent_ms if is_server_down(state) else seems_blocked(state)


def seems_blocked(state: ChatState) -> bool:
    """Whether mails to several addresses were refused since the server last took one.

    Resets do not count, or else a stranger would learn from the next answer whether the account exists.
    """
    queue = state.mail_queue
    addresses = {
        mail.to
        for mail in queue.mails.values()
        if mail.error.startswith(REFUSED) and mail.tried_ms >= queue.sent_ms and mail.purpose is not Purpose.RESET
    }
    return len(addresses) >= _BLOCKED_ADDRESSES_MIN


def is_pausing(state: ChatState, config: Config, now_ms: float) -> bool:
    """Whether all mails wait, because the server has just been unavailable."""
    trouble = state.mail_queue.trouble
    if trouble is None or not is_server_down(state):
        return False
    return now_ms < trouble.tried_ms + config.mail_retry_ms * _PAUSES[min(trouble.attempts, len(_PAUSES)) - 1]


def last_refused(state: ChatState) -> Mail | None:
    """Return the waiting mail that the server has refused last, even if it takes others."""
    refused = (mail for mail in state.mail_queue.mails.values() if mail.error.startswith(REFUSED))
    return max(refused, key=lambda mail: mail.tried_ms, default=None)


def is_overdue(state: ChatState, mail: Mail, now_ms: float) -> bool:
    """Whether a mail is given up. Missed messages outlast an outage of the server: an account has one such mail."""
    if (
        mail.purpose is Purpose.INVITE
        and (invite := state.team.invites.get(mail.digest))
        and invite.expires_ms <= now_ms
    ):
        return True
    if mail.purpose in (Purpose.RESET, Purpose.CONFIRMATION) and mail.queued_ms + LINK_LIFETIME_MS <= now_ms:
        return True
    is_failing = bool(mail.error) or (is_server_down(state) and mail.purpose is not Purpose.MISSED)
    return is_failing and mail.queued_ms + AGE_MAX_MS <= now_ms


def is_due(state: ChatState, config: Config, mail: Mail, now_ms: float) -> bool:
    if mail.deferrals and now_ms < mail.tried_ms + (config.mail_retry_ms << min(mail.deferrals - 1, _DOUBLINGS_MAX)):
        return False
    # A blocked sender must not repeat its whole queue. New mails are still tried, since the fault may be one address's.
    trouble = state.mail_queue.trouble
    refused_ms = trouble.tried_ms if trouble and trouble.result is Result.REJECTED else None
    if refused_ms and mail.error.startswith(REFUSED) and now_ms < refused_ms + config.mail_retry_ms:
        return False
    if mail.purpose is Purpose.RESET:
        return now_ms >= mail.queued_ms + _RESET_SPREAD_MS * zlib.crc32(mail.key.encode()) / 2**32
    return mail.purpose is not Purpose.MISSED or not is_quiet(state, mail.account, int(now_ms))


def due_mails(state: ChatState, config: Config, now_ms: float) -> list[Mail]:
    """Return the mails that may be tried, the most urgent first. Overdue ones need not wait for the server."""
    due = (mail for mail in state.mail_queue.mails.values() if is_due(state, config, mail, now_ms))
    return sorted(due, key=lambda mail: (not is_overdue(state, mail, now_ms), _RANKS[mail.purpose], mail.deferrals))
