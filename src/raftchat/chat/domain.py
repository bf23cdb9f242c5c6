"""The certificates of `--domain`, with their keys, the ACME account and the next attempt for each name (kind 60).

With these in the log, every node serves every name and answers a challenge, and an election uses up none of the
authority's limits. Does not know which names are wanted, nor when (`server/domain/`).
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
)
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Filled, Natural, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_DOMAIN = 60
LEVEL = 4


class Certificate(NamedTuple):
    chain: Filled
    key: Filled
    """Both are PEM."""
    begins_ms: Natural
    ends_ms: Natural
    directory: str
    """The authority's URL."""

    @property
    def lifetime_ms(self) -> int:
        return self.ends_ms - self.begins_ms


class Order(NamedTuple):
    url: Filled
    key: Filled
    """For the new certificate."""
    challenge: str
    """The key authorization that nodes answer with (RFC 8555, section 8.1). Empty: none is needed."""
    directory: str


class Name(NamedTuple):
    certificate: Certificate | None = None
    attempts: Natural = 0
    """Since the last success."""
    attempt_ms: Natural = 0
    next_ms: Natural = 0
    """No further attempt is due before then. All times are the leader's time of day."""
    was_reachable: bool = False
    """At that attempt, all addresses of the name led to this cluster."""
    order: Order | None = None
    """It may still yield a certificate."""
    is_under_way: bool = False
    """The attempt has no outcome yet, so another leader continues it at once."""
    error: str = ""
    """Of the last attempt that failed."""


class DomainAct(Value, tag_field="Act"):
    kind = KIND_DOMAIN


class SetAccount(DomainAct, tag="account"):
    key: Filled


class OrderNow(DomainAct, tag="now"):
    """Ends the pause after a restore, and those after failures."""


class OfName(DomainAct):
    name: Filled


class Attempt(OfName, tag="attempt"):
    """Committed before the authority is asked. Refused unless `after_ms` is the time of the previous one."""

    after_ms: Natural
    time_ms: Natural
    next_ms: Natural
    is_reachable: bool


class Ordered(OfName, tag="ordered"):
    order: Order


class Issued(OfName, tag="issued"):
    certificate: Certificate


class Failed(OfName, tag="failed"):
    error: Filled
    keeps_order: bool


class Forget(OfName, tag="forget"):
    pass


def node_name(domain: str, node: int) -> str:
    return f"n{node}.{domain}"


def node_of(domain: str, name: str) -> int:
    """The inverse of `node_name`; 0 for any other name."""
    found = re.fullmatch(rf"n([1-9][0-9]*)\.{re.escape(domain)}", name)
    return int(found[1]) if found else 0


class Domain(Part):
    member = "Domain"
    unaffected_by = (AccountDeleted, ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.account_key = ""
        self.is_paused = False
        self.names: dict[str, Name] = {}

    def __bool__(self) -> bool:
        return bool(self.account_key or self.names or self.is_paused)

    def certificate(self, name: str) -> Certificate | None:
        return self.names[name].certificate if name in self.names else None

    def node_urls(self, domain: str) -> list[str]:
        """Of the nodes that have a certificate for their own name, by id."""
        nodes = sorted(node_of(domain, name) for name, row in self.names.items() if row.certificate)
        return [f"https://{node_name(domain, node)}" for node in nodes if node]

    @command(KIND_DOMAIN, since_level=LEVEL)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        match given := DomainAct.parse(entry):
            case SetAccount():
                self.account_key = given.key
            case OrderNow():
                self.is_paused = False
                self.names = {
                    name: row if row.is_under_way else row._replace(next_ms=0, order=None)
                    for name, row in self.names.items()
                }
            case Forget():
                self.names.pop(given.name, None)
            case Attempt() if given.after_ms != self.names.get(given.name, Name()).attempt_ms:
                return "change_refused"
            case OfName():
                self.names[given.name] = _after(self.names.get(given.name, Name()), given)
        return None

    @on(Restored)
    def _pause(self, state: ChatState, restored: Restored) -> None:
        """The certificates stay, so that people can reach the restored chat. An import has nothing to pause."""
        self.is_paused = bool(self)
        self.names = {name: Name(row.certificate) for name, row in self.names.items()}

    def to_json(self) -> Any:
        return msgspec.json.decode(msgspec.json.encode((self.account_key, self.is_paused, sorted(self.names.items()))))

    def load(self, value: Any, state: ChatState) -> None:
        self.account_key, self.is_paused, names = msgspec.convert(value, tuple[str, bool, list[tuple[Filled, Name]]])
        self.names = dict(names)


def _after(row: Name, given: OfName) -> Name:
    match given:
        case Attempt():
            times = row._replace(attempts=row.attempts + 1, attempt_ms=given.time_ms, next_ms=given.next_ms)
            return times._replace(was_reachable=given.is_reachable, is_under_way=True)
        case Ordered():
            return row._replace(order=given.order, is_under_way=True)
        case Issued():
            # By a wrong clock, the certificate may be old at once. Ordering it again and again would use up a limit.
            next_ms = row.attempt_ms + max(0, given.certificate.lifetime_ms) // 3
            return Name(given.certificate, 0, row.attempt_ms, next_ms, was_reachable=True)
        case Failed():
            return row._replace(error=given.error, order=row.order if given.keeps_order else None, is_under_way=False)
    raise AssertionError(given)
