"""Grants: all that an account made and that gives access, whichever part of the state keeps it.

Logins are left out, and the devices that end with them: each change of the password ends them.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from enum import StrEnum
from typing import Annotated

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, LOOPBACK, MAKERS_LEVEL, Role, SessionKind
from raftchat.chat.accounts.accounts import Account, Means, Session
from raftchat.chat.accounts.makers import UNKNOWN, Made, token_of
from raftchat.chat.addresses import target_of
from raftchat.chat.state import ChatState
from raftchat.server.http import api
from raftchat.server.http.shape import Rule, Shape
from raftchat.units import rfc3339


class GrantKind(StrEnum):
    TOKEN = "token"
    INVITE = "invite"
    RESET_LINK = "reset-link"
    HOOK = "hook"
    BOT = "bot"
    REQUEST_URLS = "request-urls"
    SIGN_ON = "sign-on"
    ACCOUNT = "account"
    PASSKEY = "passkey"


class AccountChange(StrEnum):
    RESET = "reset"
    DEMOTE = "demote"
    DISABLE = "disable"
    DELETE = "delete"


_LEAVING = (AccountChange.DISABLE, AccountChange.DELETE)


class Grant(Shape):
    id: Annotated[str, Rule("Its kind and a number, such as `token-17`.")]
    kind: GrantKind
    description: Annotated[str, Rule("For people. Its wording may change.")]
    created_at: Annotated[api.Time | None, Rule("null for a reset link and for sign-on.")]
    stopped_by: Annotated[Sequence[AccountChange], Rule("After these changes of the account it does not work.")]
    orphaned: Annotated[bool, Rule("Its maker is unknown or deleted, so it is listed with every administrator.")]


def grants_of(state: ChatState, account: Account, now_ms: float, *, only_own: bool = False) -> list[Grant]:
    """Newest first, and accounts last. `only_own`: without what only an administrator may revoke."""
    grants = [*_sign_on(state, account, now_ms, only_own), *_own(state, account, now_ms)]
    grants += _invites(state, account, now_ms, only_own)
    if not only_own:
        grants += (*_links(state, account, now_ms), *_for_others(state, account, now_ms), *_passkeys(state, account))
    return sorted(grants, key=lambda grant: (grant.kind is not GrantKind.ACCOUNT, grant.created_at or ""), reverse=True)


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


def _labelled(noun: str, label: str) -> str:
    return f'{noun} "{label}"' if label else noun


def _token_text(token: Session) -> str:
    rooms = "" if token.rooms is None else f" for {b', '.join(sorted(token.rooms)).decode()}"
    return f"{_labelled('API token', token.label)} of {token.account.name}{rooms}"


def _sign_on(state: ChatState, account: Account, now_ms: float, only_own: bool) -> Iterator[Grant]:
    """Only beside another way in: a password, or a reset link, which the person may not have received yet."""
    # The identity is what keeps a disabled or external person from signing on to a new account.
    is_kept = account.disabled or (only_own and account.is_external)
    if (identity := state.sign_on.identities.get(account.id)) is None or is_kept:
        return
    links = state.reset_links
    digests = (digest for digest, link in links.links.items() if link.account == account.id)
    if account.password_hash or (not only_own and any(not links.refusal(state.accounts, d, now_ms) for d in digests)):
        text = f"Sign-on as {identity.subject}" + (f" ({identity.email})" if identity.email else "")
        yield _grant(GrantKind.SIGN_ON, account.id, text, None, _LEAVING)


def _passkeys(state: ChatState, account: Account) -> Iterator[Grant]:
    """A passkey logs in without the password, so a thief's outlasts a reset."""
    for passkey in () if account.disabled else state.factors.of(account.id).passkeys:
        text = _labelled("Passkey", passkey.credential.label)
        yield _grant(GrantKind.PASSKEY, passkey.id, text, passkey.created_ms, _LEAVING)


def _own(state: ChatState, account: Account, now_ms: float) -> Iterator[Grant]:
    for token in account.sessions.values():
        if token.kind is SessionKind.API and token.expires_ms > now_ms:
            stopped_by = (AccountChange.RESET, *_LEAVING)
            yield _grant(GrantKind.TOKEN, token.id, _token_text(token), token.created_ms, stopped_by)
    for hook in state.hooks.of_account(account.id):
        text = f"{_labelled('Outgoing hook' if hook.url else 'Incoming hook', hook.label)} in {hook.room}"
        text += f" to {target_of(hook.url).origin}" if hook.url else ""
        yield _grant(GrantKind.HOOK, hook.id, text + " (suspended)" * account.disabled, hook.created_ms, _LEAVING)


def _ends_of_admin_links(state: ChatState) -> Sequence[AccountChange]:
    """Return the changes of an administrator's account that end their invites and reset links."""
    return tuple(AccountChange) if state.level >= MAKERS_LEVEL else (AccountChange.DEMOTE, *_LEAVING)


def _invites(state: ChatState, account: Account, now_ms: float, only_own: bool) -> Iterator[Grant]:
    for invite in state.team.invites.values():
        if (
            invite.by == account.id
            and (invite.by_member or not only_own)
            and not invite.refusal(state.accounts, now_ms)
        ):
            text = f"Invite to {', '.join(invite.open_rooms(state)) or 'the team'}"
            stopped_by = (AccountChange.RESET, *_LEAVING) if invite.by_member else _ends_of_admin_links(state)
            yield _grant(GrantKind.INVITE, invite.id, text, invite.created_ms, stopped_by)


def _links(state: ChatState, account: Account, now_ms: float) -> Iterator[Grant]:
    accounts = state.accounts
    for digest, link in state.reset_links.links.items():
        if link.by == account.id and not state.reset_links.refusal(accounts, digest, now_ms):
            text = f"Reset link for {accounts.by_id[link.account].name}"
            yield _grant(GrantKind.RESET_LINK, link.account, text, None, _ends_of_admin_links(state))


def _for_others(state: ChatState, account: Account, now_ms: float) -> Iterator[Grant]:
    by_id = state.accounts.by_id
    let_in: dict[int, list[Made]] = {}
    urls: dict[int, Grant] = {}
    for made in state.makers.known(state).rows():
        # Tokens that nobody answers for are listed with every administrator.
        is_orphan = made.by not in by_id and made.by not in (LOOPBACK, LOCAL_ADMIN)
        if made.account == account.id or not (account.role is Role.ADMIN if is_orphan else made.by == account.id):
            continue
        note = f" (maker {'unknown' if made.by == UNKNOWN else 'deleted'})" * is_orphan
        if made.means is Means.TOKEN:
            if (token := token_of(state, made)) is not None and token.expires_ms > now_ms:
                stopped_by = tuple(AccountChange) if made.is_bound else ()
                yield _grant(GrantKind.TOKEN, made.id, _token_text(token) + note, made.time_ms, stopped_by, is_orphan)
        elif made.means is Means.BOT_TOKENS:
            if (bot := state.bots.by_id[made.account]).tokens is not None:
                text = f"Tokens of the bot {bot.account.name}{note}"
                yield _grant(GrantKind.BOT, bot.id, text, made.time_ms, orphaned=is_orphan)
        elif made.means is Means.REQUEST_URLS:
            id, origins = made.account, ", ".join(state.bot_endpoints.by_bot[made.account].urls.origins())
            text = f"Request URLs of the bot {by_id[id].name} at {origins}{note}"
            if not is_orphan or id not in urls:
                urls[id] = _grant(GrantKind.REQUEST_URLS, id, text, made.time_ms, orphaned=is_orphan)
        elif not is_orphan and not by_id[made.account].disabled:
            let_in.setdefault(made.account, []).append(made)
    yield from urls.values()
    for id, rows in let_in.items():
        noun = "Administrator" if by_id[id].is_admin else "Account"
        means = ", ".join(made.means + " by a deleted account" * made.is_inherited for made in rows)
        yield _grant(GrantKind.ACCOUNT, id, f"{noun} {by_id[id].name}: {means}", rows[-1].time_ms)
