"""Writes a queued mail as things are in the moment of sending, or finds that it has lost its reason."""

from __future__ import annotations

from raftchat.chat.mail.commands import Outcome, Result
from raftchat.chat.mail.queue import OVERDUE, Mail, Purpose
from raftchat.chat.state import ChatState
from raftchat.languages.catalog import ENGLISH, load_catalog
from raftchat.server.core.mail.document import Document
from raftchat.server.core.mail.texts import Texts
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.services.translation import language_of
from raftchat.server.core.views.inbox import Item
from raftchat.server.jobs.mail.schedule import is_overdue, is_server_down
from raftchat.server.jobs.mail.unread import Unread, missed_mail, recipient


def outcome_without_sending(state: ChatState, mail: Mail, now_ms: float) -> Outcome | None:
    """Return the outcome of a mail that is overdue or has lost its reason, or None if it is to be sent."""
    if mail.id in state.mail_queue.mails and mail.to:
        if is_overdue(state, mail, now_ms):
            trouble = state.mail_queue.trouble if is_server_down(state) else None
            why = f"{OVERDUE} {mail.error or (trouble.error if trouble else '')}"
            return Outcome(mail.id, Result.UNDELIVERABLE, why.strip())
        if _has_reason(state, mail, now_ms):
            return None
    return Outcome(mail.id, Result.DROPPED)


def _has_reason(state: ChatState, mail: Mail, now_ms: float) -> bool:
    """Whether the mail's link still works, or its address is still that of somebody who should get it."""
    own = state.mailboxes.of(mail.account)
    if mail.purpose is Purpose.INVITE:
        invite = state.team.invites.get(mail.digest)
        return invite is not None and not invite.refusal(state.accounts, now_ms)
    if mail.purpose is Purpose.CONFIRMATION:
        link = own.unconfirmed
        return link is not None and link.digest == mail.digest and link.expires_ms > now_ms
    if mail.digest:
        return not state.reset_links.refusal(state.accounts, mail.digest, now_ms)
    if mail.purpose is Purpose.ADDRESS_LEFT:
        return True
    if state.mailboxes.reachable(state, mail.account) != mail.to:
        return False
    if mail.purpose is Purpose.NOTICE:
        return state.accounts.by_id[mail.account].is_admin
    return mail.purpose is not Purpose.MISSED or own.wants_missed


class Draft:
    """Its methods raise the log's read errors, or Problem `unreadable`."""

    def __init__(self, services: Services, mail: Mail) -> None:
        self._services, self._mail = services, mail
        self._words = ENGLISH
        self._unread: Unread | None = None
        self._items: list[Item] = []

    async def gather(self, slices: TimeSlices) -> bool:
        """Do the part of the work that takes time. Return False if there is nothing to send."""
        services, state, mail = self._services, self._services.replica.state, self._mail
        language = language_of(state, mail.account) if mail.account else ""
        self._words = await load_catalog(language or mail.language)
        if mail.purpose is not Purpose.MISSED:
            return True
        if (account := recipient(state, mail.account)) is not None:
            self._unread = Unread(services, account, slices)
            self._items = [each.item for each in await self._unread.up_to(mail.last_id)]
        return bool(self._items)

    def write(self, code: str) -> Document | None:
        """Return a mail that is to be sent, or None if its messages are no longer missed. `code`: that of its link."""
        services, mail = self._services, self._mail
        texts = Texts(services, self._words)
        if self._unread is None:
            return texts.of_queued(mail, code)
        missed = self._unread.still_missed(self._items)
        return missed_mail(services, texts, mail.account, missed) if missed else None
