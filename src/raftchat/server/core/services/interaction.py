"""What a person does with a bot's controls, on its way to the bot. None of it is stored.

Forms and ephemeral messages are not in the log. The person's page gets each with a sealed *offer*, and sends that back
with a click. So any node can tell what the bot has offered, and to whom.

The seal's key comes from the hash of the bot's token. With a backup, a person could therefore send a bot values that
its form lacks, but only in their own name. The worker with the bot's socket pings the bot and asks whether the person
still waits, so no frozen process delivers a click later.
"""

from __future__ import annotations

import zlib
from hashlib import sha256
from typing import Any, Literal

import msgspec
from msgspec import Struct, field

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.bots.bots import Bot
from raftchat.chat.bots.layout import State
from raftchat.config import KIB
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.sealing import seal, unseal
from raftchat.server.core.services.services import Services

OFFER_MS = 24 * 3_600_000
_SEALED_MAX_BYTES = 80 * KIB
"""It comes back in a request, beside what was typed."""
_CONTEXT = "offer"

declare("offer_ended", Kind(409, False, "This is older than a day, or its bot has new tokens. Ask the bot again."))
declare("offer_too_large", Kind(422, False, "The form or message is too large."))


class Offer(Struct, omit_defaults=True):
    """Controls, and where they stand."""

    kind: Literal["message", "ephemeral", "form", "home"]
    layout: list[dict[str, Any]]
    source: str = ""
    """As a message's `Source`. Of a form or a home: Slack's view."""
    id: str = ""
    """Of anything but a message."""
    room: str = ""
    thread: int = 0


class Interaction(Struct, omit_defaults=True):
    operation: Literal["click", "submit", "close", "shortcut", "home", "context"]
    index: int
    """It was checked against the state at this index."""
    person: int
    offer: Offer | None = None
    room: str = ""
    """Of the message, or where the bot may answer."""
    message: int = 0
    block: str = ""
    name: str = ""
    """Of the control or the shortcut. For `context`, of the room that the person came from."""
    values: list[str] = field(default_factory=list)
    state: State = field(default_factory=dict)
    trigger: str = ""
    """A page chooses it, and opens only a form that names it."""
    secret: str = ""
    """Of a pass for the bot's answers in `room`."""
    asker: int = 0


class Reaction(Struct):
    """What came of an interaction."""

    outcome: Literal["taken", "offline", "frozen", "silent", "refused", "failed"]
    detail: str = ""
    mistakes: dict[str, str] = field(default_factory=dict)
    closes: Literal["", "form", "all"] = ""


def sealed_offer(services: Services, bot: Session, person: int, offer: Offer) -> str:
    """Raises Problem `offer_too_large`."""
    packed = zlib.compress(msgspec.msgpack.encode((services.time_ms() + OFFER_MS, offer)))
    if len(sealed := seal(packed, _key(bot), f"{_CONTEXT} {person}", services.random_bytes)) > _SEALED_MAX_BYTES:
        raise Problem("offer_too_large")
    return f"{bot.account.id}.{sealed}"


def opened_offer(services: Services, person: int, sealed: str) -> tuple[Bot, Offer]:
    """Raises Problem `offer_ended`."""
    number, _, text = sealed.partition(".")
    bot = services.replica.state.bots.by_id.get(int(number) if number.isdecimal() and len(number) < 20 else 0)
    if bot is not None and bot.session and (packed := unseal(text, _key(bot.session), f"{_CONTEXT} {person}", bytes)):
        expires_ms, offer = msgspec.msgpack.decode(zlib.decompress(packed), type=tuple[int, Offer])
        if expires_ms > services.time_ms():
            return bot, offer
    raise Problem("offer_ended")


def _key(bot: Session) -> bytes:
    return sha256(_CONTEXT.encode() + bot.digest).digest()
