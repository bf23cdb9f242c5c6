"""Assistants that people have connected by OAuth, and the team's switch for that (kind 83).

A consent begins an API session whose own token nobody has. So the session is listed and ended like any other, and only
`/mcp`, which looks here, can turn an access token into it. Knows only digests: `server/drivers/oauth/` makes the
secrets.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.accounts.account_commands import BeginSession, Requester, Revoke, SessionKind, requester
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.alerts import Alert, Alerting
from raftchat.chat.accounts.live_tokens import ACCESS_AGE_MS, USED_AGE_MS, Expiring, LiveTokens, Unused
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TeamExported,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Digest, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_ASSISTANT = 83
CODE_AGE_MS = 5 * 60_000
NETWORKS_MAX = 5


class Tokens(NamedTuple):
    access: Digest
    refresh: Digest
    family: Digest
    """The digest of the secret that all refresh tokens of a consent share.

    It tells a replayed token from a guessed one.
    """


class AssistantAct(Requested, tag_field="Act"):
    kind = KIND_ASSISTANT


class SetOAuth(AssistantAct, tag="switch"):
    """Turn OAuth on or off. Turning it off ends every assistant's session."""

    by: Requester
    is_on: bool


class GiveConsent(AssistantAct, tag="consent"):
    """Begin an assistant's session for the account of the login that the command is bound to."""

    digest: Digest
    """The session's token digest. It is random, so no token has it."""
    code: Digest
    resource: str
    label: str
    rooms: list[str] | None
    read_only: bool
    lifetime_ms: Positive


class IssueTokens(AssistantAct, tag="tokens"):
    """Give new tokens to the session that the command is bound to. It is safe to repeat."""

    spent: Digest
    """The code or refresh token. The command has no effect unless `Consent.accepts` it."""
    tokens: Tokens
    network: str = ""
    """The client's network, such as `192.0.2.0/24`."""


class EndReplayed(AssistantAct, tag="replayed"):
    """End the session that the command is bound to, and alert its owner: a spent code or an outdated token was used.

    Two parties may have had it, and either may be a thief (OAuth 2.1 sections 4.1.3 and 4.3.1).
    """

    address: str


class SeenNetwork(NamedTuple):
    network: str
    last_ms: int
    """The log time at which a client in this network last got tokens."""


class Consent(NamedTuple):
    code: Digest
    resource: str
    expires_ms: int
    """The log time at which the session expires, once the code is spent."""
    tokens: Tokens | None = None
    """The tokens that were issued last. None until the code is spent."""
    spent: str = ""
    """The digest of the code or refresh token that `tokens` were issued for."""
    issued_ms: int = 0
    chains: LiveTokens | None = None
    """All tokens that still work. None until the first refresh under `REFRESH_CHAINS`, so read `live` instead."""
    networks: tuple[SeenNetwork, ...] = ()
    """The networks that got tokens, the latest first. A stolen token's user must refresh hourly, and so shows here."""

    @property
    def unspent(self) -> str:
        """The digest of the newest refresh token, or of the code if there is none yet."""
        return self.tokens.refresh if self.tokens else self.code

    @property
    def live(self) -> LiveTokens:
        """The tokens that still work. Without `chains`, they follow from the last pair."""
        if self.chains is not None or self.tokens is None:
            return self.chains or LiveTokens((), (), (), ())
        access = Expiring(self.tokens.access, self.issued_ms + ACCESS_AGE_MS)
        used = () if self.spent == self.code else (Expiring(self.spent, self.issued_ms + USED_AGE_MS),)
        return LiveTokens((access,), (Unused(self.tokens.refresh, self.spent),), (), used)

    def accepts(self, spent: str, time_ms: float, state: ChatState) -> bool:
        """Whether the code or refresh token with this digest gets new tokens."""
        return spent == self.unspent or (rules.REFRESH_CHAINS.holds(state) and self.live.can_refresh(spent, time_ms))

    def to_row(self) -> tuple[object, ...]:
        """The fields for a snapshot. Version 0.5.0 does not know the last two."""
        return tuple(self) if self.chains or self.networks else self[:-2]


class Assistants(Part):
    member = "Assistants"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.is_on = False
        self.by_account: dict[int, dict[int, Consent]] = {}
        """Consents by the IDs of account and session. Those of ended sessions stay until the account's next consent."""

    def __bool__(self) -> bool:
        return self.is_on

    def of(self, session: Session) -> Consent | None:
        return self.by_account.get(session.account.id, {}).get(session.id)

    def sessions(self, state: ChatState, time_ms: float) -> Iterator[Session]:
        """All assistants' sessions that have not ended by this log time."""
        for account in self.by_account:
            own = state.accounts.by_id[account].sessions.values()
            yield from (session for session in own if self.of(session) and session.expires_ms > time_ms)

    @command(KIND_ASSISTANT)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = AssistantAct.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if isinstance(given, SetOAuth):
            return self._switch(state, entry, given)
        if given.session is None:
            return "token_invalid"
        session = state.accounts.by_id[given.session[0]].sessions[given.session[1]]
        if isinstance(given, GiveConsent):
            return self._consent(state, entry, given, session)
        if isinstance(given, EndReplayed):
            state.tell(Alerting(session.account.id, Alert.ASSISTANT_REPLAYED, entry, given.address, session.label))
            return state.accounts.apply(entry, Revoke(session.account.id, [session.id], **requester(None)))
        assert isinstance(given, IssueTokens)
        if (consent := self.of(session)) is not None and consent.accepts(given.spent, entry.time_ms, state):
            self.by_account[session.account.id][session.id] = self._issue(state, entry, given, session, consent)
        return None

    def _issue(self, state: ChatState, entry: Entry, given: IssueTokens, session: Session, consent: Consent) -> Consent:
        tokens, chains = given.tokens, None
        if consent.tokens is None:
            state.accounts.set_expiry(session, consent.expires_ms)
        elif rules.REFRESH_CHAINS.holds(state):
            if consent.live.can_refresh(tokens.refresh, entry.time_ms):  # The command is a repetition.
                return consent
            chains = consent.live.refreshed(given.spent, tokens.access, tokens.refresh, entry.time_ms)
        if given.network:
            others = [each for each in consent.networks if each.network != given.network]
            consent = consent._replace(networks=(SeenNetwork(given.network, entry.time_ms), *others)[:NETWORKS_MAX])
        return consent._replace(tokens=tokens, spent=given.spent, issued_ms=entry.time_ms, chains=chains)

    def _switch(self, state: ChatState, entry: Entry, given: SetOAuth) -> str | None:
        if not state.accounts.may_administer(given.by):
            return "forbidden"
        self.is_on = given.is_on
        if not self.is_on:
            for account, consents in self.by_account.items():
                state.accounts.apply(entry, Revoke(account, list(consents), **requester(None)))
            self.by_account.clear()
        return None

    def _consent(self, state: ChatState, entry: Entry, given: GiveConsent, login: Session) -> str | None:
        if not self.is_on:
            return "oauth_off"
        account, age_ms = login.account, min(CODE_AGE_MS, given.lifetime_ms)
        limits = given.label, given.rooms, age_ms, given.read_only
        begin = BeginSession(account.id, None, given.digest, SessionKind.API, *limits, **requester(None))
        if refusal := state.accounts.apply(entry, begin):
            return refusal
        live = {id: each for id, each in self.by_account.get(account.id, {}).items() if id in account.sessions}
        live[entry.index] = Consent(given.code, given.resource, entry.time_ms + given.lifetime_ms)
        self.by_account[account.id] = live
        return None

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self.by_account.pop(deleted.account, None)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for consents in self.by_account.values():
            for id, each in consents.items():
                consents[id] = each._replace(
                    expires_ms=back.shifted(each.expires_ms),
                    issued_ms=back.shifted(each.issued_ms),
                    chains=each.chains and each.chains.shifted(back),
                    networks=tuple(SeenNetwork(network, back.shifted(ms)) for network, ms in each.networks),
                )

    @on(Restored)
    def _forget_all(self, state: ChatState, restored: Restored) -> None:
        self.by_account.clear()

    @on(TeamExported)
    def _export(self, state: ChatState, exported: TeamExported) -> None:
        exported.line["AssistantsOAuth"] = self.is_on

    def to_json(self) -> Any:
        for account in sorted(self.by_account):
            yield (
                account,
                {str(id): msgspec.to_builtins(each.to_row()) for id, each in self.by_account[account].items()},
            )

    def load(self, value: Any, state: ChatState) -> None:
        self.is_on = True  # Only then does a snapshot have the member.
        self.by_account = dict(msgspec.convert(row, tuple[int, dict[int, Consent]], str_keys=True) for row in value)
        if not self.by_account.keys() <= state.accounts.by_id.keys():
            raise ValueError("corrupt snapshot: assistant of an unknown account")
