"""What the cluster knows about its names: what is wrong in DNS, its present domain, and who uses former ones (kind 79).

A former domain is one that has a certificate in `domain.py`, but is not a node's `--domain`. So a change that an older
version has made needs no record of its own.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Literal, NamedTuple
from urllib.parse import urlsplit

import msgspec

from raftchat.chat.cluster.domain import Domain, node_of
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Filled, Natural, Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_NAMES = 79
USES_MAX = 1000
"""The most users of former domains that are remembered. Browsers are forgotten first, the oldest first."""


class DnsFault(NamedTuple):
    node: Natural
    """The node whose name is wrong. 0 stands for the shared name, and for all stale records together."""
    detail: str


class DnsVerdict(NamedTuple):
    """The outcome of the leader's last survey. It is in the log, so that no restart or election forgets a fault."""

    domain: str = ""
    faults: tuple[DnsFault, ...] = ()
    stale: tuple[tuple[str, str], ...] = ()
    """The name and the address of each record that leads to a server that is gone."""
    nodes: tuple[Positive, ...] = ()
    """The nodes whose names are watched: the members, and removed ones while they have a record."""
    lost: tuple[tuple[str, str], ...] = ()
    """Each present or former domain that has no record or leads to somebody else, with a sentence that says so."""
    urls: tuple[tuple[Positive, str], ...] = ()
    """The peer URL that each member had when its records were judged."""
    ip_versions: tuple[Positive, ...] = ()
    """The versions of IP by which a node has reached itself at the domain. They show that no NAT hides its address."""
    checksum: Natural = 0
    """The checksum of the domain's certificate at that survey. 0: it had none."""

    def moved(self, urls: Mapping[int, str]) -> list[int]:
        """Return the members that are now on another host, so that this verdict says nothing about their records."""
        return [node for node, url in self.urls if urlsplit(urls.get(node, url)).hostname != urlsplit(url).hostname]


class Use(NamedTuple):
    """Somebody who has reached the chat by a former domain."""

    domain: Filled
    kind: Literal["hook", "program", "browser"]
    id: Natural
    """The ID of the hook or of the account. 0 stands for guests."""


class NamesAct(Value, tag_field="Act"):
    kind = KIND_NAMES


class NoteDns(NamesAct, tag="dns"):
    verdict: DnsVerdict


class SetPresent(NamesAct, tag="present"):
    """Records that all running nodes have this `--domain`, and that it has a certificate."""

    domain: Filled


class NoteUses(NamesAct, tag="uses"):
    uses: list[Use]


class ForgetUses(NamesAct, tag="forget"):
    """Forgets the users of a former domain that was dropped."""

    domain: Filled


def domain_of(certificates: Domain, name: str) -> str:
    """Return the domain above a node's name, or else the name itself."""
    above = name.partition(".")[2]
    return above if above in certificates.names and node_of(above, name) else name


def former_domain_of(certificates: Domain, own: str, name: str) -> str:
    """Return the former domain that a name belongs to, for a node whose `--domain` is `own`. Empty if there is none."""
    if not own or name == own or certificates.certificate(name) is None or node_of(own, name):
        return ""
    return domain_of(certificates, name)


def former_domains(certificates: Domain, own: str) -> list[str]:
    return sorted({former_domain_of(certificates, own, name) for name in certificates.names} - {""})


class DomainNames(Part):
    member = "DomainNames"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.dns = DnsVerdict()
        self.present = ""
        """The only domain that nodes redirect to. So nodes that differ in `--domain` send no browser in a circle."""
        self.present_since_ms = 0
        self.uses: dict[Use, int] = {}
        """The log time at which each use was last noted."""

    def __bool__(self) -> bool:
        return bool(self.present or self.uses or any(self.dns))

    @command(KIND_NAMES, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        match given := NamesAct.parse(entry):
            case NoteDns():
                self.dns = given.verdict
            case SetPresent():
                self.present, self.present_since_ms = given.domain, entry.time_ms
                self._forget_uses(given.domain)
            case NoteUses():
                self._note(state, given.uses, entry.time_ms)
            case ForgetUses():
                self._forget_uses(given.domain)
        return None

    def _note(self, state: ChatState, uses: list[Use], time_ms: int) -> None:
        for use in uses:
            exists = use.id in state.hooks.by_id if use.kind == "hook" else not use.id or use.id in state.accounts.by_id
            if exists and use.domain in state.domain.names:
                self.uses[use] = time_ms
        for use in sorted(self.uses, key=lambda use: (use.kind != "browser", self.uses[use], use))[:-USES_MAX]:
            del self.uses[use]

    def _forget_uses(self, domain: str) -> None:
        self.uses = {use: time_ms for use, time_ms in self.uses.items() if use.domain != domain}

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self.uses = {use: at for use, at in self.uses.items() if use.kind == "hook" or use.id != deleted.account}

    @on(Restored)
    def _forget_servers(self, state: ChatState, restored: Restored) -> None:
        """Keep only what it takes to notice that DNS still leads to the server from before the restore."""
        self.dns = DnsVerdict(self.dns.domain, ip_versions=self.dns.ip_versions)
        self.present, self.present_since_ms, self.uses = "", 0, {}

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        self.present_since_ms = back.past(self.present_since_ms)
        self.uses = {use: back.past(time_ms) for use, time_ms in self.uses.items()}

    def to_json(self) -> Any:
        stored = self.dns, self.present, self.present_since_ms, sorted(self.uses.items())
        return msgspec.json.decode(msgspec.json.encode(stored))

    def load(self, value: Any, state: ChatState) -> None:
        stored = msgspec.convert(value, tuple[DnsVerdict, str, Natural, list[tuple[Use, Natural]]])
        self.dns, self.present, self.present_since_ms, uses = stored
        self.uses = dict(uses)
