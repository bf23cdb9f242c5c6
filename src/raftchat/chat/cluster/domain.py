"""The certificates of `--domain`, with their keys, the ACME account and the next attempt for each name.

With these in the log, every node serves every name and answers a challenge, and an election uses up none of the
authority's limits. Does not know which names are wanted, nor when (`server/jobs/domain/`).
"""

from __future__ import annotations

import re
import zlib
from typing import TYPE_CHECKING, Any, Literal, NamedTuple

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
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Filled, Natural, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_DOMAIN = 60
KIND_RENEWAL = 76
KIND_DNS_CHALLENGE = 107
_ACCOUNT_RISK_MS = 30 * 86_400_000
"""How long Let's Encrypt at most issues certificates to an account without a new challenge."""
RETIRED_MAX = 100
"""The most replaced certificates that are kept, so that they can still be revoked."""
_TXT_RECORDS_MAX = 100
"""The most records whose removal is still tried."""
_FIELDS_OF_LEVEL_4 = 8
"""How many fields of `Name` version 0.4 knows."""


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

    @property
    def checksum(self) -> int:
        """32 bits that tell this certificate from its successor."""
        return zlib.crc32(self.chain.encode())


class Order(NamedTuple):
    url: Filled
    key: Filled
    """For the new certificate."""
    challenge: str
    """The key authorization that nodes answer with (RFC 8555, section 8.1). Empty: none is needed."""
    directory: str


class Advice(NamedTuple):
    """What follows from the authority's latest renewal information (ARI) about a certificate."""

    renewal_ms: Natural
    """The chosen moment in the window that the authority suggests."""
    deadline_ms: Natural
    """The end of that window if the authority has moved it forward, as it does for a revocation. Otherwise 0."""
    next_ms: Natural
    """When to ask again."""


class Revocation(NamedTuple):
    """What it takes to revoke a certificate or an ACME account that is out of use, but still valid."""

    name: str
    chain: str
    """The name and the chain are empty for an account."""
    key: Filled
    directory: str
    ends_ms: Natural
    """When the key becomes useless by itself."""
    next_ms: Natural = 0
    error: str = ""
    cause: str = ""

    @property
    def subject(self) -> str:
        return f"the old certificate of {self.name}" if self.name else "the old ACME account"


class TxtRecord(NamedTuple):
    """A record for the challenge DNS-01 that may exist in DNS."""

    name: Filled
    """The name that it proves."""
    fqdn: Filled
    next_ms: Natural = 0
    error: str = ""
    """Why its removal has failed. That is tried again at `next_ms`."""
    is_last_try: bool = False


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
    cause: str = ""
    """The kind of that error (`server/jobs/domain/failures.py`). This field and those below need feature level 5."""
    repeats: Natural = 0
    """How many attempts in a row have failed with that cause."""
    advice: Advice | None = None
    early_renewals: Natural = 0
    """How many certificates in a row were replaced in the first half of their lifetime, on the authority's advice."""
    forced: Literal["", "replace", "revoke"] = ""
    """What an administrator has asked for: to replace the certificate, or also to revoke it afterwards."""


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


class RenewalAct(Value, tag_field="Act"):
    kind = KIND_RENEWAL


class Postponed(RenewalAct, tag="postponed"):
    """An attempt has failed. Unlike `Failed`, this has the cause and the time of the next attempt."""

    name: Filled
    error: Filled
    cause: Filled
    keeps_order: bool
    next_ms: Natural
    is_passing: bool
    """The failure does not lengthen the pauses after later ones, and a mended DNS record does not end its pause."""


class Advised(RenewalAct, tag="advised"):
    """Stores the authority's advice, unless the certificate with this checksum was replaced meanwhile."""

    name: Filled
    checksum: Natural
    advice: Advice


class Replace(RenewalAct, tag="replace"):
    """Has all certificates replaced now, and ends the pauses as `OrderNow` does."""


class ReplaceStolen(RenewalAct, tag="stolen"):
    """Like `Replace`, but changes to a new account, and has the old account and certificates revoked."""

    account_key: Filled
    directory: str


class RevocationFailed(RenewalAct, tag="unrevoked"):
    id: Natural
    error: Filled
    cause: Filled
    next_ms: Natural


class RevocationEnded(RenewalAct, tag="revoked"):
    id: Natural


class ChallengeAct(Value, tag_field="Act"):
    kind = KIND_DNS_CHALLENGE


class SetChallenge(ChallengeAct, tag="challenge"):
    uses_dns: bool


class Presenting(ChallengeAct, tag="presenting"):
    """Committed before the TXT record with this value is added."""

    value: Filled
    name: Filled
    fqdn: Filled


class RecordKept(ChallengeAct, tag="kept"):
    """The removal of a TXT record has failed."""

    value: Filled
    error: Filled
    next_ms: Natural


class RecordRemoved(ChallengeAct, tag="removed"):
    value: Filled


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
        self.revocations: dict[int, Revocation] = {}
        """What is still to be revoked, by the index of the entry that took it out of use."""
        self.retired: dict[int, Revocation] = {}
        """Replaced certificates with their keys, by that index too. They are kept in case a theft is noticed later."""
        self.uses_dns = False
        """Whether names are proved by DNS-01. A leader that lacks the program then orders nothing."""
        self.txt_records: dict[str, TxtRecord] = {}
        """The records that are still to be removed, by their values."""

    def __bool__(self) -> bool:
        is_used = self.account_key or self.names or self.is_paused or self.revocations or self.retired
        return bool(is_used or self.uses_dns or self.txt_records)

    def certificate(self, name: str) -> Certificate | None:
        return self.names[name].certificate if name in self.names else None

    def node_urls(self, domain: str) -> list[str]:
        """Of the nodes that have a certificate for their own name, by id."""
        nodes = sorted(node_of(domain, name) for name, row in self.names.items() if row.certificate)
        return [f"https://{node_name(domain, node)}" for node in nodes if node]

    @command(KIND_DOMAIN)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        match given := DomainAct.parse(entry):
            case SetAccount():
                self.account_key = given.key
            case OrderNow():
                self._end_pauses()
            case Forget():
                self._retire(state, given.name, entry)
                self.names.pop(given.name, None)
            case Ordered() if (row := self.names.get(given.name)) and row.forced == "revoke" and not row.is_under_way:
                return "change_refused"  # The stolen account has placed it.
            case Attempt() if given.after_ms != self.names.get(given.name, Name()).attempt_ms:
                return "change_refused"
            case OfName():
                if isinstance(given, Issued):
                    self._retire(state, given.name, entry)
                self.names[given.name] = _after(self.names.get(given.name, Name()), given)
        return None

    @command(KIND_RENEWAL)
    def _apply_renewal(self, state: ChatState, entry: Entry) -> str | None:
        match given := RenewalAct.parse(entry):
            case Postponed():
                self.names[given.name] = _after(self.names.get(given.name, Name()), given)
            case Advised() if (held := self.certificate(given.name)) and held.checksum == given.checksum:
                self.names[given.name] = self.names[given.name]._replace(advice=given.advice)
            case Replace():
                self._end_pauses()
                for name, row in self.names.items():
                    self.names[name] = row._replace(forced=row.forced or "replace", error="")
            case ReplaceStolen():
                self._end_pauses()
                if self.account_key:
                    ends_ms = entry.time_ms + _ACCOUNT_RISK_MS
                    self.revocations[entry.index] = Revocation("", "", self.account_key, given.directory, ends_ms)
                self.account_key = given.account_key
                self.revocations, self.retired = dict(sorted((self.revocations | self.retired).items())), {}
                # The keys of the open orders were in the same place as the stolen ones.
                for name, row in self.names.items():
                    self.names[name] = Name(row.certificate, attempt_ms=row.attempt_ms, forced="revoke")
            case RevocationFailed() if old := self.revocations.get(given.id):
                self.revocations[given.id] = old._replace(error=given.error, cause=given.cause, next_ms=given.next_ms)
            case RevocationEnded():
                self.revocations.pop(given.id, None)
        return None

    @command(KIND_DNS_CHALLENGE)
    def _apply_challenge(self, state: ChatState, entry: Entry) -> str | None:
        match given := ChallengeAct.parse(entry):
            case SetChallenge():
                self.uses_dns = given.uses_dns
                if not given.uses_dns:
                    self.txt_records = {}  # No node could remove them.
            case Presenting():
                self.txt_records[given.value] = TxtRecord(given.name, given.fqdn)
                self.txt_records = dict([*self.txt_records.items()][-_TXT_RECORDS_MAX:])
            case RecordKept() if old := self.txt_records.get(given.value):
                self.txt_records[given.value] = old._replace(error=given.error, next_ms=given.next_ms)
            case RecordRemoved():
                self.txt_records.pop(given.value, None)
        return None

    def _end_pauses(self) -> None:
        self.is_paused = False
        for name, row in self.names.items():
            if not row.is_under_way:
                # The order may have a certificate already. Without a cause, it must go as it does in version 0.4.
                self.names[name] = row._replace(next_ms=0, order=row.order if row.cause else None)
        self.revocations = {id: each._replace(next_ms=0, error="") for id, each in self.revocations.items()}
        for value, record in self.txt_records.items():
            self.txt_records[value] = record._replace(next_ms=0, is_last_try=bool(record.error))

    def _retire(self, state: ChatState, name: str, entry: Entry) -> None:
        """Keep the certificate that this entry takes out of use, for its revocation now or later."""
        if rules.RETIRED_CERTIFICATES.holds(state) and (old := self.certificate(name)):
            kept = self.revocations if self.names[name].forced == "revoke" else self.retired
            kept[entry.index] = Revocation(name, old.chain, old.key, old.directory, old.ends_ms)
            valid = [(id, each) for id, each in self.retired.items() if each.ends_ms > entry.time_ms]
            self.retired = dict(valid[-RETIRED_MAX:])

    @on(Restored)
    def _pause(self, state: ChatState, restored: Restored) -> None:
        """The certificates stay, so that people can reach the restored chat. An import has nothing to pause."""
        self.is_paused = bool(self)
        self.names = {name: Name(row.certificate, forced=row.forced) for name, row in self.names.items()}
        self.txt_records = {}  # The cluster that made them has removed them long ago.

    def to_json(self) -> Any:
        names = [(name, _stored(row)) for name, row in sorted(self.names.items())]
        unused = [sorted(self.revocations.items()), sorted(self.retired.items())]
        of_dns = [self.uses_dns, [*self.txt_records.items()]]
        later = [*unused, *of_dns] if any(of_dns) else unused if any(unused) else []
        value = (self.account_key, self.is_paused, names, *later)
        return msgspec.json.decode(msgspec.json.encode(value))

    def load(self, value: Any, state: ChatState) -> None:
        stored = msgspec.convert(value, _Snapshot)
        self.account_key, self.is_paused, names, revocations, retired, self.uses_dns, txt_records = stored
        self.txt_records = dict(txt_records)
        self.names, self.revocations, self.retired = dict(names), dict(revocations), dict(retired)


class _Snapshot(NamedTuple):
    account_key: str
    is_paused: bool
    names: list[tuple[Filled, Name]]
    revocations: tuple[tuple[Natural, Revocation], ...] = ()
    retired: tuple[tuple[Natural, Revocation], ...] = ()
    uses_dns: bool = False
    txt_records: tuple[tuple[Filled, TxtRecord], ...] = ()


def _stored(row: Name) -> tuple[Any, ...]:
    """Leave out the fields of feature level 5 while they are unused, so that the bytes are those of version 0.4."""
    return row if any(row[_FIELDS_OF_LEVEL_4:]) else row[:_FIELDS_OF_LEVEL_4]


def _after(row: Name, given: OfName | Postponed) -> Name:
    match given:
        case Attempt():
            times = row._replace(attempts=row.attempts + 1, attempt_ms=given.time_ms, next_ms=given.next_ms)
            return times._replace(was_reachable=given.is_reachable, is_under_way=True)
        case Ordered():
            return row._replace(order=given.order, is_under_way=True)
        case Issued() if row.forced == "revoke" and row.order is None:
            # Its order is older than the administrator's request, so its key counts as stolen too.
            return row._replace(certificate=given.certificate, advice=None)
        case Issued():
            # By a wrong clock, the certificate may be old at once. Ordering it again and again would use up a limit.
            next_ms = row.attempt_ms + max(0, given.certificate.lifetime_ms) // 3
            old = row.certificate
            is_early = old is not None and given.certificate.begins_ms - old.begins_ms < old.lifetime_ms // 2
            early = row.early_renewals + 1 if is_early and row.advice and not row.forced else 0
            return Name(given.certificate, 0, row.attempt_ms, next_ms, was_reachable=True, early_renewals=early)
        case Postponed():
            if given.is_passing and row.is_under_way:
                row = row._replace(attempts=max(1, row.attempts - 1), was_reachable=True)
            repeats = row.repeats + 1 if given.cause == row.cause else 1
            row = row._replace(cause=given.cause, repeats=repeats, next_ms=given.next_ms)
            return _after(row, Failed(given.name, given.error, given.keeps_order))
        case Failed():
            return row._replace(error=given.error, order=row.order if given.keeps_order else None, is_under_way=False)
    raise AssertionError(given)
