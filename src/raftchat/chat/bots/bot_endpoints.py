"""The bots that are called by HTTP: their request URLs, and how the last requests went (kind 85).

Their events wait at the same place as those of Socket Mode (`bot_places.py`). Knows only the hashes of signing secrets.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec import convert, to_builtins

from raftchat.chat.bots.bot_places import Delivered, Subscribed
from raftchat.chat.bots.request_urls import HttpSet, RequestUrls
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    AccountExported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
)
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Natural, Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_BOT_REQUESTS = 85


class Tried(NamedTuple):
    """The last attempt to send one event."""

    event: Natural
    """The event's number. 0: the URL check."""
    time_ms: int
    attempts: Natural
    status: int
    error: str


class Sent(NamedTuple):
    bot: Positive
    started_at: Natural
    up_to: Natural
    was_taken: bool
    """A request has succeeded since the last report."""
    last: Tried | None


class GivenUp(NamedTuple):
    """How many of a bot's events were given up in all, and the time and cause of the last."""

    bot: Positive
    total: Natural
    time_ms: Natural
    error: str


class RequestsAct(Value, tag_field="Act"):
    kind = KIND_BOT_REQUESTS


class EventsSent(RequestsAct, tag="sent"):
    """The leader's report of the events that it sent to a bot.

    It can be repeated, and may come from a former leader.
    """

    bots: list[Sent]
    given_up: tuple[GivenUp, ...] = ()


class Called(RequestsAct, tag="called"):
    """Records that slash commands or interactions at this URL began to fail, or to succeed again."""

    bot: Positive
    started_at: Natural
    url: str
    error: str


@dataclass(slots=True)
class Endpoint:
    bot: int
    urls: RequestUrls
    address: str
    secret: str
    """The SHA-256 of the signing secret. Empty after a restore or an import."""
    started_at: int
    """Index of the entry that last changed the fields above."""
    is_verified: bool = False
    """The URL for events has passed its check."""
    last: Tried | None = None
    calls: dict[str, str] = field(default_factory=dict)
    """By URL: why its last slash command or interaction failed. Empty if it was taken."""


def _looks_like_report(key_size: int, body: bytes) -> bool:
    return not key_size and body.startswith((b'{"Act":"sent","Bots":', b'{"Act":"called","Bot":'))


class BotEndpoints(Part):
    member = "BotEndpoints"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.by_bot: dict[int, Endpoint] = {}
        self._addresses: dict[int, str] = {}
        """Where the bots without request URLs reach the chat, if that was given."""
        self.given_up: dict[int, GivenUp] = {}
        """By bot. It is not in `Endpoint`, which each deploy of a manifest replaces."""

    def __len__(self) -> int:
        return len(self.by_bot)

    def address_of(self, bot: int) -> str:
        """Return the chat's base URL as the bot's program reaches it, or an empty text if none is stored."""
        return self.by_bot[bot].address if bot in self.by_bot else self._addresses.get(bot, "")

    def total_given_up(self, bot: int) -> int:
        return self.given_up[bot].total if bot in self.given_up else 0

    @on(HttpSet)
    def _set(self, state: ChatState, given: HttpSet) -> None:
        bot, http = given.bot, given.http
        address = http.address or self.address_of(bot)
        self._addresses.pop(bot, None)
        old = self.by_bot.pop(bot, None) or Endpoint(bot, RequestUrls(), "", "", 0)
        urls, secret = http.urls or old.urls, http.secret or ("" if given.has_new_tokens else old.secret)
        if urls.all():
            self.by_bot[bot] = Endpoint(bot, urls, address, secret, given.entry_index)
        elif address and rules.ADDRESS_OF_BOT_WITHOUT_URLS.holds(state):
            self._addresses[bot] = address
        if urls.events and secret:
            state.tell(Subscribed(bot, given.entry_index))

    @command(KIND_BOT_REQUESTS, may_change_rights=False, dispensable_if=_looks_like_report)
    def _apply(self, state: ChatState, entry: Entry) -> None:
        match given := RequestsAct.parse(entry):
            case Called():
                if (endpoint := self._unchanged(given)) is not None and given.url in endpoint.urls.all():
                    endpoint.calls[given.url] = given.error
            case EventsSent():
                for new in given.given_up:
                    if new.bot in state.bots.by_id and new.total > self.total_given_up(new.bot):
                        self.given_up[new.bot] = new
                for sent in given.bots:
                    state.tell(Delivered(sent.bot, sent.up_to, entry.index))
                    if (endpoint := self._unchanged(sent)) is not None:
                        endpoint.last = sent.last or endpoint.last
                        if sent.was_taken:
                            endpoint.is_verified = True
                            endpoint.calls.pop(endpoint.urls.events, None)

    def _unchanged(self, report: Sent | Called) -> Endpoint | None:
        """The bot's endpoint, unless the report is about earlier URLs or an earlier secret."""
        endpoint = self.by_bot.get(report.bot)
        return endpoint if endpoint is not None and endpoint.started_at == report.started_at else None

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self.by_bot.pop(deleted.account, None)
        self._addresses.pop(deleted.account, None)
        self.given_up.pop(deleted.account, None)

    @on(Restored)
    def _forget_secrets(self, state: ChatState, restored: Restored) -> None:
        """Clear each bot's signing secret, and the chat's address, which a restore often changes."""
        self.by_bot = {bot: Endpoint(bot, old.urls, "", "", 0) for bot, old in self.by_bot.items()}
        self._addresses = {}

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        if exported.is_whole and (endpoint := self.by_bot.get(exported.account)):  # A path may be a password.
            exported.line["Bot"]["RequestURLs"] = to_builtins(endpoint.urls)

    def members(self) -> dict[str, Any]:
        optional = {
            "BotAddresses": list(self._addresses.items()),
            "BotsGivenUp": [tuple(each) for each in self.given_up.values()],
        }
        return super().members() | {name: rows for name, rows in optional.items() if rows}

    def load_members(self, document: Mapping[str, Any], state: ChatState) -> None:
        super().load_members(document, state)
        self._addresses = dict(convert(document.get("BotAddresses", ()), list[tuple[int, str]]))
        self.given_up = {each.bot: each for each in convert(document.get("BotsGivenUp", ()), list[GivenUp])}

    def to_json(self) -> Iterable[Any]:
        return (to_builtins(endpoint) for endpoint in self.by_bot.values())

    def load(self, value: Any, state: ChatState) -> None:
        self.by_bot = {endpoint.bot: endpoint for endpoint in convert(value, list[Endpoint])}
        if not self.by_bot.keys() <= state.bots.by_id.keys():
            raise ValueError("not a chat state: request URLs have no bot")
