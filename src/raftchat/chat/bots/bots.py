"""Bots: accounts of the team that a program uses, with their tokens and slash commands (kind 48).

A bot is an `Account` with `is_bot`, so rooms, messages and rights treat it like anybody. Its token is its only session.
Its app token opens Slack's Socket Mode, and is valid exactly as long as that session. Disabling a bot suspends both;
revoking the session or a restore ends them. Knows only the hashes of tokens.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Annotated, Any, NamedTuple

from msgspec import Meta, convert, field, to_builtins
from msgspec.structs import replace

from raftchat.chat.accounts.account_commands import (
    By,
    Disable,
    Enable,
    Register,
    Requester,
    Role,
    SessionKind,
    requester,
)
from raftchat.chat.accounts.accounts import (
    Account,
    AccountDisabled,
    AccountEnabled,
    Granted,
    Means,
    Session,
    SessionsRevoked,
)
from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.accounts.names import guards
from raftchat.chat.audit.record import AuditRecord, Values
from raftchat.chat.bots.options import OptionName, Options, OptionsSet
from raftchat.chat.bots.request_urls import Http, HttpSet, RequestUrls, UrlName
from raftchat.chat.bots.subscriptions import EVENT_NAMES, SubscriptionsAdded
from raftchat.chat.commands import Command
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
from raftchat.chat.values import Digest, Filled, Omittable, Positive, Requested, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_BOT = 48
CHANGED_OPTIONS_LEVEL = 7
BOTS_MAX = 1000
COMMANDS_MAX = 50
"""Slash commands of one bot."""
NEVER_MS = 253_402_214_400_000
"""The last day of the year 9999, when a bot's session expires. Clients expect a time for every session."""

Commands = Annotated[tuple[Filled, ...], Meta(max_length=COMMANDS_MAX)]
_DEFAULTS = Options()


class Tokens(Value):
    """The SHA-256 of each."""

    token: Digest
    app_token: Digest


class BotAct(Requested, tag_field="Act", kw_only=True):
    kind = KIND_BOT
    by: Requester
    address: str = field(name="From")


class CreateBot(BotAct, tag="create"):
    user: Filled
    guards: Annotated[tuple[str, ...], Meta(min_length=1)]
    commands: Commands
    tokens: Omittable[Tokens] = None
    options: Omittable[Options] = None
    http: Omittable[Http] = None


class ChangeBot(BotAct, tag="change"):
    """What is None stays as it is."""

    account: Positive
    commands: Omittable[Commands] = None
    disabled: Omittable[bool] = None
    tokens: Omittable[Tokens] = None
    options: Omittable[Options] = None
    http: Omittable[Http] = None
    changed_options: Omittable[tuple[OptionName, ...]] = None
    """From `CHANGED_OPTIONS_LEVEL` on: only these of `options` count, so a concurrent change of others stays."""
    kept_urls: Omittable[tuple[UrlName, ...]] = None
    """From `CHANGED_OPTIONS_LEVEL` on: these of `http.urls` do not count, for the same reason."""


def create_bot(
    name: str,
    commands: Iterable[str],
    tokens: Tokens | None,
    by: By,
    options: Options | None = None,
    http: Http | None = None,
) -> Command:
    given = None if options == Options() else options
    return CreateBot(name, tuple(guards(name)), tuple(commands), tokens, given, http, **requester(by)).command()


class BotChanged(NamedTuple):
    """An event: a bot was created, or got other commands or tokens."""

    account: int


class Bot:
    __slots__ = ("account", "commands", "options", "tokens")

    def __init__(self, account: Account) -> None:
        self.account = account
        self.commands: tuple[str, ...] = ()
        """Sorted, each with its slash."""
        self.tokens: Tokens | None = None
        """None after a restore, an import or a revocation."""
        self.options = Options()

    @property
    def id(self) -> int:
        """Of its account."""
        return self.account.id

    @property
    def session(self) -> Session | None:
        """That of its token. None while it is disabled or suspended, or has no tokens. Each return begins another."""
        return next(iter(self.account.sessions.values()), None)


class Bots(Part):
    member = "Bots"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.by_id: dict[int, Bot] = {}
        """By the ID of the account, oldest first."""
        self._by_command: dict[str, Bot] = {}
        self._by_app_token: dict[str, Bot] = {}

    def __len__(self) -> int:
        return len(self.by_id)

    def by_app_token(self, digest: bytes) -> Bot | None:
        """The enabled bot whose `xapp-` token has this SHA-256."""
        bot = self._by_app_token.get(digest.hex())
        return None if bot is None or bot.session is None else bot

    def options_of(self, account: int) -> Options:
        """The defaults for a person."""
        return bot.options if (bot := self.by_id.get(account)) else _DEFAULTS

    def reads_attachments_as_text(self, state: ChatState, account: Account, since_ms: int) -> bool:
        """Whether Slack's API gives this reader a message's attachments as its `text`, if it has no other.

        Programs from before feature level 4 rely on that. `since_ms`: when the bot, or a person's token, was made.
        """
        is_older = not rules.ATTACHMENTS_APART.holds(state) or since_ms < (state.feature_level.fourth_ms or 0)
        return is_older or self.options_of(account.id).attachments_as_text

    def by_command(self, name: str) -> Bot | None:
        """The enabled bot that serves a command such as `/deploy`."""
        bot = self._by_command.get(name)
        return None if bot is None or bot.account.disabled else bot

    @command(KIND_BOT)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given, accounts = BotAct.parse(entry), state.accounts
        assert isinstance(given, CreateBot | ChangeBot)
        if accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if not accounts.may_administer(given.by):
            return "forbidden"
        bot = self.by_id.get(given.account) if isinstance(given, ChangeBot) else None
        if isinstance(given, ChangeBot) and bot is None:
            return "bot_not_found"
        if any(self._by_command.get(name, bot) is not bot for name in given.commands or ()):
            return "command_taken"
        if given.tokens is not None and (
            bytes.fromhex(given.tokens.token) in accounts.sessions or given.tokens.app_token in self._by_app_token
        ):
            return "token_in_use"
        if isinstance(given, CreateBot):
            return self._create(state, entry, given)
        assert bot is not None
        self._change(state, entry, given, bot)
        return None

    def _create(self, state: ChatState, entry: Entry, given: CreateBot) -> str | None:
        if len(self.by_id) >= BOTS_MAX:
            return "too_many_bots"
        if refusal := state.accounts.apply(
            entry, Register(given.user, given.guards, "", Role.MEMBER, **requester(None))
        ):
            return refusal
        bot = self._add(state.accounts.by_id[entry.index], given.commands, given.tokens)
        if given.options is not None:
            self._set_options(state, bot, given.options)
        if given.http is not None:
            state.tell(HttpSet(bot.id, entry.index, given.http, has_new_tokens=True))
        self.begin_session(state, entry, bot)
        self._record(state, entry, given, bot, "create bot")
        return None

    def _change(self, state: ChatState, entry: Entry, given: ChangeBot, bot: Bot) -> None:
        accounts, done = state.accounts, []
        if given.commands is not None:
            self._set_commands(bot, given.commands)
            done.append("set commands")
        if given.options is not None:
            old, new = bot.options, given.options
            if given.changed_options is not None:
                new = replace(old, **{name: getattr(new, name) for name in given.changed_options})
            self._set_options(state, bot, new)
            if added := [name for name in EVENT_NAMES if new.subscribes_to(name) > old.subscribes_to(name)]:
                state.tell(SubscriptionsAdded(bot.id, added, entry.index))
            done.append("allow e-mail addresses" if new.reads_emails > old.reads_emails else "set options")
        if given.tokens is not None:
            accounts.end_sessions(bot.account)
            self._set_tokens(bot, given.tokens)
            state.suspensions.lift(GrantKind.BOT, bot.id)
            done.append("new tokens")
        elif given.http is not None:
            done.append("set request URLs")
        if given.kept_urls and given.http is not None and given.http.urls is not None:
            endpoint = state.bot_endpoints.by_bot.get(bot.id)
            urls = RequestUrls() if endpoint is None else endpoint.urls
            given.http.urls = replace(given.http.urls, **{name: getattr(urls, name) for name in given.kept_urls})
        if given.tokens is not None or given.http is not None:
            state.tell(HttpSet(bot.id, entry.index, given.http or Http(), given.tokens is not None))
        if given.disabled not in (None, bot.account.disabled):
            act = (Disable if given.disabled else Enable)(bot.id, by=given.by, address=given.address)
            accounts.apply(entry, act)
            state.audit.pop()  # An entry has one record, and the one below says more.
            done.append(act.act)
            if given.disabled:
                state.tell(AccountDisabled(bot.id))
        self.begin_session(state, entry, bot)
        if done:
            self._record(state, entry, given, bot, " and ".join(done))

    def _record(self, state: ChatState, entry: Entry, given: CreateBot | ChangeBot, bot: Bot, what: str) -> None:
        if given.tokens is not None:
            state.tell(Granted(bot.id, Means.BOT_TOKENS, given.by, entry))
        # The address counts too, since the program sends its answers there. New tokens only repeat it.
        if given.http and (given.http.urls or given.tokens is None) and bot.id in state.bot_endpoints.by_bot:
            state.tell(Granted(bot.id, Means.REQUEST_URLS, given.by, entry))
        by = state.accounts.by_id[given.by].name if given.by in state.accounts.by_id else ""
        values: Values = {} if given.commands is None else {"Commands": list(bot.commands)}
        if given.options is not None:
            values |= bot.options.audit_values()
        if given.http is not None and given.http.urls is not None:
            values["Origins"] = given.http.urls.origins()  # A path may be a password.
        state.audit.append(AuditRecord(entry.index, entry.time_ms, by, given.address, what, bot.account.name, values))
        self._journal.note(BotChanged(bot.id))

    def begin_session(self, state: ChatState, entry: Entry, bot: Bot) -> None:
        """If it should have one, and has none."""
        is_out = bot.account.disabled or state.suspensions.has(GrantKind.BOT, bot.id)
        if bot.tokens is None or is_out or bot.session is not None:
            return
        if (digest := bytes.fromhex(bot.tokens.token)) not in state.accounts.sessions:
            session = Session(entry.index, bot.account, digest, SessionKind.API, "bot", None, entry.time_ms, NEVER_MS)
            state.accounts.begin(session)

    def _add(self, account: Account, commands: Iterable[str], tokens: Tokens | None) -> Bot:
        account.is_bot = True
        bot = self.by_id[account.id] = Bot(account)
        self._set_commands(bot, commands)
        self._set_tokens(bot, tokens)
        return bot

    def _set_commands(self, bot: Bot, commands: Iterable[str]) -> None:
        for name in bot.commands:
            del self._by_command[name]
        bot.commands = tuple(sorted(set(commands)))
        self._by_command.update(dict.fromkeys(bot.commands, bot))

    def _set_options(self, state: ChatState, bot: Bot, options: Options) -> None:
        bot.options = options
        state.tell(OptionsSet(bot.id, options))

    def _set_tokens(self, bot: Bot, tokens: Tokens | None) -> None:
        if bot.tokens is not None:
            del self._by_app_token[bot.tokens.app_token]
        bot.tokens = tokens
        if tokens is not None:
            self._by_app_token[tokens.app_token] = bot

    @on(AccountEnabled)
    def _resume(self, state: ChatState, enabled: AccountEnabled) -> None:
        if (bot := self.by_id.get(enabled.account)) is not None:
            self.begin_session(state, enabled.entry, bot)

    @on(SessionsRevoked)
    def _forget_revoked(self, state: ChatState, revoked: SessionsRevoked) -> None:
        if (bot := self.by_id.get(revoked.account)) is not None and bot.session is None:
            self._set_tokens(bot, None)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        if (bot := self.by_id.pop(deleted.account, None)) is not None:
            self._set_commands(bot, ())
            self._set_tokens(bot, None)

    @on(Restored)
    def _forget_tokens(self, state: ChatState, restored: Restored) -> None:
        for bot in self.by_id.values():
            self._set_tokens(bot, None)

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        if (bot := self.by_id.get(exported.account)) is not None:
            exported.line["Bot"] = {"Commands": list(bot.commands), **to_builtins(bot.options)}
            if self.reads_attachments_as_text(state, bot.account, bot.account.created_ms):
                exported.line["Bot"]["AttachmentsAsText"] = True

    def members(self) -> dict[str, Any]:
        """The options stand apart, so that older versions can read the rest."""
        options = [(bot.id, to_builtins(bot.options)) for bot in self.by_id.values() if bot.options != Options()]
        return super().members() | ({"BotOptions": options} if options else {})

    def load_members(self, document: Mapping[str, Any], state: ChatState) -> None:
        super().load_members(document, state)
        for id, options in convert(document.get("BotOptions", ()), list[tuple[int, Options]]):
            self.by_id[id].options = options

    def to_json(self) -> Iterable[Any]:
        return (
            (bot.id, bot.commands, bot.tokens and (bot.tokens.token, bot.tokens.app_token))
            for bot in self.by_id.values()
        )

    def load(self, value: Any, state: ChatState) -> None:
        for id, commands, digests in convert(value, list[tuple[int, Commands, tuple[Digest, Digest] | None]]):
            tokens = None if digests is None else Tokens(*digests)
            is_shared = any(name in self._by_command for name in commands) or (
                tokens is not None and tokens.app_token in self._by_app_token
            )
            if id not in state.accounts.by_id or id in self.by_id or is_shared:
                raise ValueError("not a chat state: a bot has no account, or has what another bot has")
            self._add(state.accounts.by_id[id], commands, tokens)
