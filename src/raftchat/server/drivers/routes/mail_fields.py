"""Fields that several routes about mail share, and the problems of the queue."""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta, UnsetType

from raftchat.chat.accounts.profile_texts import EMAIL_MAX
from raftchat.chat.errors import Refused
from raftchat.chat.mail import quotas
from raftchat.chat.mail.queue import QUEUE_MAX
from raftchat.config import Config
from raftchat.languages.choice import closest, offered
from raftchat.net.mail_addresses import checked_address
from raftchat.server.core.http.problems import Kind, declare
from raftchat.server.core.http.shape import Rule

declare(
    "too_many_mails",
    Kind(
        409,  # Clients retry after 429.
        False,
        f"Try again tomorrow. In a day, an address gets {quotas.TO_ADDRESS_MAX} invites or confirmations, and a member"
        f" can send {quotas.CONFIRMATIONS_MAX} confirmations and {quotas.MEMBER_INVITES_MAX} invites, and all members"
        f" together {quotas.OF_MEMBERS_MAX:,}.",
    ),
)
declare("mail_queue_full", Kind(409, False, f"{QUEUE_MAX:,} mails are waiting. Try again when they are sent."))


def _checked_language(tag: str, config: Config) -> str:
    if (language := closest(tag)) is None:
        raise Refused("language_invalid", f"Language must be one of {', '.join(offered())}.")
    return language


MailAddress = Annotated[str, Meta(max_length=EMAIL_MAX), Rule(check=checked_address, schema={"format": "email"})]
MailLanguage = Annotated[
    str | UnsetType, Rule("The language of the mails, such as `de`. Missing: your own.", check=_checked_language)
]
