"""Grants: all that an account made and that gives access, whichever part of the state keeps it.

Logins are left out, and the devices that end with them: each change of the password ends them.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from enum import StrEnum
from itertools import chain
from typing import Annotated

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, LOOPBACK, Role, SessionKind
from raftchat.chat.accounts.accounts import Account, Means
from raftchat.chat.accounts.grant_kinds import MAIL_SERVER_ID, PERSONAL_KINDS, GrantKind
from raftchat.chat.accounts.grantors import Made, token_of
from raftchat.chat.migrations import rules
from raftchat.chat.state import ChatState
from raftchat.common.steps import Steps
from raftchat.common.units import rfc3339
from raftchat.languages.catalog import ENGLISH, Catalog
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.views import grant_descriptions as described


class AccountChange(StrEnum):
    RESET = "reset"
    DEMOTE = "demote"
    DISABLE = "disable"
    DELETE = "delete"


_LEAVING = (AccountChange.DISABLE, AccountChange.DELETE)


class Grant(Shape):
    id: Annotated[str, Rule("Its kind and a number, such as `token-17`.")]
    kind: GrantKind
    description: Annotated[str, Rule("What the grant is, in words for people, which may change.")]
    created_at: Annotated[api.Time | None, Rule("When it was made. null for a reset link, sign-on and mail.")]
    stopped_by: Annotated[Sequence[AccountChange], Rule("After these changes of the account it does not work.")]
    orphaned: Annotated[bool, Rule("Its maker is unknown or deleted, so it is listed with every administrator.")]
    suspended: Annotated[bool, Rule("A reset or its maker's leaving has suspended it until it is confirmed.")] = False
    suspended_by_reset: Annotated[bool, Rule("An administrator's reset suspends it, and does not end it.")] = False


def grants_of(
    state: ChatState, account: Account, now_ms: float, *, only_own: bool = False, catalog: Catalog = ENGLISH
) -> Steps[list[Grant]]:
    """List an account's grants, newest first, but those of the kind `ACCOUNT` last.

    With `only_own`, list only the grants that the account may revoke itself. An administrator may have thousands, so
    each grant is one step. The state can change between steps, so the helper generators iterate over copies.
    """
    sources = [
        _sign_on(catalog, state, account, now_ms, only_own),
        _own(catalog, state, account, now_ms),
        _mail(catalog, state, account),
        _invites(catalog, state, account, now_ms, only_own),
        _passkeys(catalog, state, account),
    ]
    if not only_own:
        sources += (
            _links(catalog, state, account, now_ms),
            _for_others(catalog, state, account, now_ms),
            _mail_server(catalog, state, account),
        )
    grants = []
    for grant in chain(*sources):
        _note_suspension(state, account, grant)
        if not only_own or grant.kind is not GrantKind.PASSKEY or grant.suspended:
            grants.append(grant)
        yield
    return sorted(grants, key=lambda grant: (grant.kind is not GrantKind.ACCOUNT, grant.created_at or ""), reverse=True)


def _note_suspension(state: ChatState, account: Account, grant: Grant) -> None:
    grant.suspended = state.suspensions.has(grant.kind, int(grant.id.rpartition("-")[2]))
    is_spared = grant.orphaned or grant.kind is GrantKind.ACCOUNT or not rules.RESET_SUSPENDS_GRANTS.holds(state)
    if not is_spared and AccountChange.RESET not in grant.stopped_by:
        grant.suspended_by_reset, grant.stopped_by = True, (AccountChange.RESET, *grant.stopped_by)
        if grant.kind not in PERSONAL_KINDS and (grant.suspended or not account.disabled):
            grant.stopped_by = (*grant.stopped_by, *_LEAVING)


def _grant(
    kind: GrantKind,
    id: int,
    text: str,
    time_ms: int | None,
    stopped_by: Sequence[AccountChange] = (),
    orphaned: bool = False,
) -> Grant:
    return Grant(
        f"{kind}-{id}", kind, text, None if time_ms is None else rfc3339(time_ms).decode(), stopped_by, orphaned
    )


def _sign_on(catalog: Catalog, state: ChatState, account: Account, now_ms: float, only_own: bool) -> Iterator[Grant]:
    """Only beside another way in: a password, or a reset link, which the person may not have received yet."""
    # The identity is what keeps a disabled or external person from signing on to a new account.
    is_kept = account.disabled or (only_own and account.is_external)
    if (identity := state.sign_on.identities.get(account.id)) is None or is_kept:
        return
    links = state.reset_links
    digests = (digest for digest, link in links.links.items() if link.account == account.id)
    has_link = not only_own and any(not links.refusal(state.accounts, digest, now_ms) for digest in digests)
    if account.password_hash or has_link or state.suspensions.has(GrantKind.SIGN_ON, account.id):
        name = identity.subject + (f" ({identity.email})" if identity.email else "")
        text = catalog.t("Sign-on as {identity}", identity=name)
        yield _grant(GrantKind.SIGN_ON, account.id, text, None, _LEAVING)


def _mail(catalog: Catalog, state: ChatState, account: Account) -> Iterator[Grant]:
    """A confirmed address gets reset links, and the messages that the account has missed."""
    is_way_in = account.password_hash or state.suspensions.has(GrantKind.MAIL, account.id)
    if (address := state.mailboxes.of(account.id).address) and is_way_in and not account.disabled:
        text = catalog.t("E-mail address {email}, which can reset the password", email=address)
        yield _grant(GrantKind.MAIL, account.id, text, None, _LEAVING)


def _mail_server(catalog: Catalog, state: ChatState, account: Account) -> Iterator[Grant]:
    """Whoever runs the mail server, or the address in its links, gets everybody's reset links."""
    settings = state.mail_settings.current
    makers = {state.mail_settings.url_by, state.mail_settings.chat_url_by} - {LOOPBACK, LOCAL_ADMIN}
    is_orphan = account.role is Role.ADMIN and not makers <= state.accounts.by_id.keys()
    if settings.url and (account.id in makers or is_orphan):
        text = catalog.t(
            "Mail server {server}, with links to {address}", server=settings.url, address=settings.chat_url
        )
        note = "" if account.id in makers else " " + catalog.t("(maker deleted)")
        yield _grant(GrantKind.MAIL_SERVER, MAIL_SERVER_ID, text + note, None, orphaned=bool(note))


def _passkeys(catalog: Catalog, state: ChatState, account: Account) -> Iterator[Grant]:
    """A passkey logs in without the password."""
    for passkey in () if account.disabled else [*state.factors.of(account.id).passkeys]:
        text = described.passkey(catalog, passkey.credential.label)
        yield _grant(GrantKind.PASSKEY, passkey.id, text, passkey.created_ms, _LEAVING)


def _own(catalog: Catalog, state: ChatState, account: Account, now_ms: float) -> Iterator[Grant]:
    for token in [*account.sessions.values()]:
        if token.kind is SessionKind.API and token.expires_ms > now_ms:
            stopped_by = (AccountChange.RESET, *_LEAVING)
            yield _grant(GrantKind.TOKEN, token.id, described.token(catalog, token), token.created_ms, stopped_by)
    for hook in state.hooks.of_account(account.id):
        text = described.hook(catalog, hook.label, hook.room, hook.url, is_suspended=account.disabled)
        yield _grant(GrantKind.HOOK, hook.id, text, hook.created_ms, _LEAVING)


def _invites(catalog: Catalog, state: ChatState, account: Account, now_ms: float, only_own: bool) -> Iterator[Grant]:
    for invite in [*state.team.invites.values()]:
        if (
            invite.by == account.id
            and (invite.by_member or not only_own)
            and not invite.refusal(state.accounts, now_ms)
        ):
            text = described.invite(catalog, ", ".join(invite.open_rooms(state)))
            stopped_by = (AccountChange.RESET, *_LEAVING) if invite.by_member else tuple(AccountChange)
            yield _grant(GrantKind.INVITE, invite.id, text, invite.created_ms, stopped_by)


def _links(catalog: Catalog, state: ChatState, account: Account, now_ms: float) -> Iterator[Grant]:
    accounts = state.accounts
    for digest, link in [*state.reset_links.links.items()]:
        if link.by == account.id and not link.is_own and not state.reset_links.refusal(accounts, digest, now_ms):
            text = catalog.t("Reset link for {name}", name=accounts.by_id[link.account].name)
            yield _grant(GrantKind.RESET_LINK, link.account, text, None, tuple(AccountChange))


def _for_others(catalog: Catalog, state: ChatState, account: Account, now_ms: float) -> Iterator[Grant]:
    by_id = state.accounts.by_id
    let_in: dict[int, list[Made]] = {}
    urls: dict[int, Grant] = {}
    for made in [*state.grantors.rows()]:
        is_gone = made.means is Means.REQUEST_URLS and made.account not in state.bot_endpoints.by_bot
        if is_gone or made.account not in by_id:
            continue
        # Tokens that nobody answers for are listed with every administrator.
        is_orphan = made.by not in by_id and made.by not in (LOOPBACK, LOCAL_ADMIN)
        if made.account == account.id or not (account.role is Role.ADMIN if is_orphan else made.by == account.id):
            continue
        note = described.orphan_note(catalog, made) if is_orphan else ""
        if made.means is Means.TOKEN:
            if (token := token_of(state, made)) is not None and token.expires_ms > now_ms:
                stopped_by = tuple(AccountChange) if made.is_bound else ()
                yield _grant(
                    GrantKind.TOKEN,
                    made.id,
                    described.token(catalog, token) + note,
                    made.time_ms,
                    stopped_by,
                    is_orphan,
                )
        elif made.means is Means.BOT_TOKENS:
            if (bot := state.bots.by_id[made.account]).tokens is not None:
                text = catalog.t("Tokens of the bot {bot}", bot=bot.account.name) + note
                yield _grant(GrantKind.BOT, bot.id, text, made.time_ms, orphaned=is_orphan)
        elif made.means is Means.REQUEST_URLS:
            id, origins = made.account, ", ".join(state.bot_endpoints.by_bot[made.account].urls.origins())
            text = catalog.t("Request URLs of the bot {bot} at {hosts}", bot=by_id[id].name, hosts=origins) + note
            if not is_orphan or id not in urls:
                urls[id] = _grant(GrantKind.REQUEST_URLS, id, text, made.time_ms, orphaned=is_orphan)
        elif not is_orphan and not by_id[made.account].disabled:
            let_in.setdefault(made.account, []).append(made)
    yield from urls.values()
    for id, rows in let_in.items():
        if id in by_id:
            yield _grant(GrantKind.ACCOUNT, id, described.admitted(catalog, by_id[id], rows), rows[-1].time_ms)
