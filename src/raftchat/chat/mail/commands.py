"""The commands that queue mails and record what came of them (kind 110). `queue.py` applies them.

A link's code is in none of them. The leader derives it from the mail's `key` and a secret that is outside the log.
"""

from __future__ import annotations

from enum import StrEnum
from typing import NamedTuple

from msgspec import field

from raftchat.chat.accounts.reset_links import CreateLink
from raftchat.chat.team.commands import CreateInvite
from raftchat.chat.values import Digest, Filled, Natural, Omittable, Positive, Requested

KIND_MAIL_QUEUE = 110


class Result(StrEnum):
    """What came of an attempt to send a mail. The values are stored."""

    SENT = "sent"
    DROPPED = "dropped"
    """There was no longer a reason to send it."""
    UNAVAILABLE = "unavailable"
    """The server takes no mail at all, so all mails wait."""
    DEFERRED = "deferred"
    """The server asks to try this mail again later, as in greylisting."""
    REJECTED = "rejected"
    """The server refuses this mail without blaming its address, as when the sender is blocked. It is tried again."""
    UNDELIVERABLE = "undeliverable"
    """Its address is refused, or it has waited too long."""


class Outcome(NamedTuple):
    mail: int
    result: Result
    error: str = ""


class QueueAct(Requested, tag_field="Act"):
    kind = KIND_MAIL_QUEUE


class QueueConfirmation(QueueAct, tag="confirmation"):
    account: Positive
    to: Filled
    key: Filled
    digest: Digest


class QueueReset(QueueAct, tag="reset"):
    """Somebody has forgotten the account's password."""

    account: Natural
    """0: the name has no account with a confirmed address."""
    key: Filled
    address: str = field(name="From")
    digest: Omittable[Digest] = None
    """None: the account gets no link, because it must use single sign-on."""


class QueueWelcome(QueueAct, tag="welcome"):
    """An administrator mails a reset link to the address in a profile."""

    link: CreateLink
    key: Filled
    language: str


class QueueInvite(QueueAct, tag="invite"):
    invite: CreateInvite
    to: Filled
    key: Filled
    language: str


class QueueNotice(QueueAct, tag="notice"):
    """Mails a message of the cluster's own account. A repeat with the same label has no effect."""

    account: Positive
    label: Filled
    text: Filled
    is_alert: bool
    """True: a security alert. False: a notice of health, which is only for an administrator."""


class QueueMissed(QueueAct, tag="missed"):
    last_ids: list[tuple[int, int]]
    """Accounts, each with the ID of the last message for its mail."""


class NoteOutcomes(QueueAct, tag="outcomes"):
    outcomes: list[Outcome]


class NoteTestPassed(QueueAct, tag="tested"):
    """The server has taken a test mail, so nothing needs to wait for it any longer."""


class FailuresTold(QueueAct, tag="told"):
    mails: list[int]
