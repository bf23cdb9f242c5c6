"""The tokens with which servers join the cluster (kind 59). Only hashes of their secrets reach the log.

A newcomer first *claims* a token, with a secret of its own. From then on the token works for nobody else, and that
newcomer can repeat a join that was interrupted. It is *admitted* once it is a member.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.accounts.account_commands import Requester
from raftchat.chat.accounts.accounts import AccountReset
from raftchat.chat.audit.record import AuditRecord
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TakenOver,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Digest, Filled, Natural, Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_JOIN_TOKEN = 59
VALID_MS = 3_600_000
"""A token can be claimed for this long, by log time."""
KEPT_MS = 86_400_000
"""Its claimant may repeat the join for this long. Others are told why it no longer works."""
TOKENS_MAX = 100
"""A further token displaces the oldest."""


class TokenAct(Value, tag_field="Act"):
    kind = KIND_JOIN_TOKEN
    token: Digest


class CreateToken(TokenAct, tag="create"):
    by: Requester
    replaces: Natural = 0
    """The member whose place the newcomer takes; 0: none."""
    url: str = ""
    """The replaced member's URL, which tells it from a later member with the same id."""


class ClaimToken(TokenAct, tag="claim"):
    claim: Digest


class Admit(TokenAct, tag="admit"):
    node: Positive
    url: Filled
    address: str
    """The newcomer's, for the audit log."""


class Token(NamedTuple):
    created_ms: Natural
    by: Requester
    claim: str = ""
    node: Natural = 0
    """The member that it has admitted."""
    url: str = ""
    """The admitted member's URL. Before the admission, the URL of the member that it replaces."""
    replaces: Natural = 0


class JoinTokens(Part):
    member = "JoinTokens"
    # The maker's right is checked at each use.
    unaffected_by = (AccountDeleted, ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.tokens: dict[str, Token] = {}
        """By the digest of their secrets, oldest first."""

    def __len__(self) -> int:
        return len(self.tokens)

    def refusal(self, state: ChatState, digest: str, claim: str, time_ms: float) -> str | None:
        """Why the newcomer with this claim cannot use that token."""
        if (token := self.tokens.get(digest)) is None:
            return "join_token_unknown"
        if token.claim not in ("", claim):
            return "join_token_used"
        if time_ms >= token.created_ms + (KEPT_MS if token.claim else VALID_MS):
            return "join_token_expired"
        # Somebody on a node's machine stays its operator, although a team is set up meanwhile.
        return "join_token_revoked" if token.by > 0 and not state.accounts.may_administer(token.by) else None

    @command(KIND_JOIN_TOKEN, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = TokenAct.parse(entry)
        token = self.tokens.get(given.token)
        match given:
            case CreateToken() if token is None:
                kept = [each for each in self.tokens.items() if entry.time_ms < each[1].created_ms + KEPT_MS]
                token = Token(entry.time_ms, given.by, url=given.url, replaces=given.replaces)
                self.tokens = dict([*kept, (given.token, token)][-TOKENS_MAX:])
            case ClaimToken():
                if refusal := self.refusal(state, given.token, given.claim, entry.time_ms):
                    return refusal
                self.tokens[given.token] = self.tokens[given.token]._replace(claim=given.claim)
            case Admit() if token is None:
                return "join_token_unknown"
            case Admit() if token is not None and not token.node:
                self.tokens[given.token] = token._replace(node=given.node, url=given.url)
                maker, of = state.accounts.by_id.get(token.by), f"{given.node} {given.url}"
                by = "" if maker is None else maker.name
                state.audit.join(AuditRecord(entry.index, entry.time_ms, by, given.address, "admit member", of))
        return None

    @on(AccountReset)
    def _forget_reset(self, state: ChatState, reset: AccountReset) -> None:
        """A thief's server would get the whole chat."""
        if rules.RESET_SUSPENDS_GRANTS.holds(state):
            self.tokens = {
                digest: each for digest, each in self.tokens.items() if each.by != reset.account or each.node
            }

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for digest, token in self.tokens.items():
            self.tokens[digest] = token._replace(created_ms=back.shifted(token.created_ms))

    @on(Restored)
    def _forget_all(self, state: ChatState, restored: Restored) -> None:
        self.tokens = {}

    @on(TakenOver)
    def _forget_possibly_used(self, state: ChatState, taken: TakenOver) -> None:
        self.tokens = {}  # A lost entry may have claimed any of them.

    def to_json(self) -> Any:
        # Snapshots of 0.4.0 lack the last field.
        return [[digest, list(token if token.replaces else token[:-1])] for digest, token in self.tokens.items()]

    def load(self, value: Any, state: ChatState) -> None:
        self.tokens = dict(msgspec.convert(value, list[tuple[Digest, Token]]))
