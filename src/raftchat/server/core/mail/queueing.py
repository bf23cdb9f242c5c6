"""Proposes the mails and confirmations that other features cause. While mail is off, it proposes none."""

from __future__ import annotations

from contextlib import suppress

from raftchat.chat.mail.commands import QueueNotice
from raftchat.chat.mail.mailboxes import NoteVerified
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services


async def mail_notice(services: Services, account: int, text: str, label: str, *, is_alert: bool = False) -> None:
    """Queue a notice in Markdown for the account's confirmed address, once for each `label`. Raises Problem.

    An alert also waits for a suspended mail server. A notice of health would be out of date by then.
    """
    state = services.replica.state
    is_kept = state.mail_settings.is_on or (is_alert and state.mail_settings.is_suspended(state))
    if is_kept and state.mailboxes.reachable(state, account):
        await commit_change(services, QueueNotice(account, label, text, is_alert).command())


async def note_verified(services: Services, account: int | None, email: str) -> None:
    """Take the address that the provider of single sign-on vouches for as confirmed, unless the account has one."""
    state = services.replica.state
    if account is not None and state.mailboxes.takes_verified(state, account, email):
        with suppress(Problem):  # The login must not fail for it, and its next renewal tries again.
            await commit_change(services, NoteVerified(account, email).command())
