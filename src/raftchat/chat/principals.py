"""Principals: on whose authority an entry was proposed. That right is checked again when the entry is applied.

A worker checks a write against its own state, which may lag. So from feature level 6 on, a record's `meta` ends with
its principal (docs/dev/log-format.md). If the right has ended by then, a post is applied as deleted, a command has no
effect, and the writer gets the refusal. These rules must never be stricter than a worker's on the same state.

A round to the leader before each post would cost far more, and still leave a gap. Refusing the batches that were
checked before the last change of any right would starve a slow follower in a busy team.
"""

from __future__ import annotations

from enum import IntEnum
from math import inf
from typing import TYPE_CHECKING

import orjson

from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.accounts.logins import is_suspended, lacks_factor, login_of
from raftchat.chat.commands import KIND_POST
from raftchat.chat.entries import Entry
from raftchat.chat.messages.keys import META_SIZE_BYTES
from raftchat.chat.rooms._posts import are_rightful
from raftchat.chat.rooms.expired_rooms import is_awaited, is_missing_in_closed_team

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

_KIND_BITS = 3
_CACHED_MAX = 100_000


class Kind(IntEnum):
    """The kind of a principal, stored in its lowest bits. The other bits hold an ID."""

    GUEST = 1
    """The ID is the lowest that an account unknown to the worker can have. 0: a guest may use any name."""
    SESSION = 2
    """A session that may read the entry's room."""
    MANAGER = 3
    """A session of an administrator, or of an owner of the entry's room."""
    ACCOUNT = 4
    """An account that may read the room, logged in or not, as for a scheduled message."""
    HOOK = 5
    MOVE = 6
    """An order to move messages. The ID is the entry whose text the copy repeats. `moves/moves.py` judges it."""


def encode(kind: Kind, id: int = 0) -> bytes:
    """Return a principal as the end of a record's `meta`."""
    return (id << _KIND_BITS | kind).to_bytes(8, "little").rstrip(b"\0")


def of_guest(state: ChatState, *, may_use_any_name: bool) -> bytes:
    """Return the encoded principal of a guest whose name was checked against this state."""
    return encode(Kind.GUEST, 0 if may_use_any_name else state.accounts.newest_id + 1)


def in_meta(meta: bytes) -> int:
    """Return the principal in a record's `meta`, or 0 if it has none.

    Cython twin: `log/scan.pyx`.
    """
    rest = meta[META_SIZE_BYTES:] if len(meta) >= META_SIZE_BYTES else meta
    return int.from_bytes(rest, "little") if len(rest) <= 8 else 0


def session_of(state: ChatState, entry: Entry) -> Session | None:
    """Return the session by whose right the entry that is being applied was written, or None if it names none."""
    id, kind = divmod(in_meta(entry.meta), 1 << _KIND_BITS)
    return state.accounts.sessions_by_id.get(id) if kind == Kind.SESSION else None


def manager_of(state: ChatState, entry: Entry) -> int:
    """Return the ID of the account that wrote the entry as an administrator or an owner, or 0."""
    id, kind = divmod(in_meta(entry.meta), 1 << _KIND_BITS)
    session = state.accounts.sessions_by_id.get(id) if kind == Kind.MANAGER else None
    return session.account.id if session else 0


def hook_of(entry: Entry) -> int:
    """Return the ID of the incoming hook by whose right the entry was written, or 0."""
    id, kind = divmod(in_meta(entry.meta), 1 << _KIND_BITS)
    return id if kind == Kind.HOOK else 0


def copied_version(entry: Entry) -> int:
    """Return the entry whose text a moved message's copy repeats, or 0 for any other entry."""
    id, kind = divmod(in_meta(entry.meta), 1 << _KIND_BITS)
    return id if kind == Kind.MOVE else 0


def is_of_copy(principal: int) -> bool:
    return principal % (1 << _KIND_BITS) == Kind.MOVE


def refusal(state: ChatState, entry: Entry) -> str | None:
    """Return why the principal of the next entry may not write it, as an error code, or None."""
    if not (principal := in_meta(entry.meta)) or are_rightful(state, (principal,), entry.key, entry.time_ms):
        return None
    verdict = _judge(state, principal, entry.key, entry.time_ms)
    if verdict in ("room_private", "room_in_trash") and entry.kind != KIND_POST:
        return "message_not_found"  # A worker gives the same error for an edit or reaction in a hidden room.
    if verdict == "name_registered" and not _has_new_accounts_name(state, principal >> _KIND_BITS, entry):
        return None
    return verdict if isinstance(verdict, str) else None


class ValidPrincipals:
    """A cache of the principals that may post, each with the log time at which its right expires.

    `chat/rooms/_posts.pyx` reads it, so that a post costs one look-up.
    """

    def __init__(self) -> None:
        self.in_public: dict[int, float] = {}
        """The principals that may post in every public room."""
        self.in_room: dict[tuple[int, bytes], float] = {}

    def clear(self) -> None:
        self.in_public.clear()
        self.in_room.clear()

    def learn(self, state: ChatState, principal: int, key: bytes, time_ms: int) -> bool:
        """Return whether the principal may post in the room `key` until `time_ms`, and cache a positive answer."""
        if isinstance(verdict := _judge(state, principal, key, time_ms), str):
            return False
        if len(self.in_public) + len(self.in_room) >= _CACHED_MAX:
            self.clear()
        until_ms, is_for_all_public = verdict
        if is_for_all_public and key not in state.access.rooms:
            self.in_public[principal] = until_ms
        else:
            self.in_room[principal, key] = until_ms
        return True


_Verdict = str | tuple[float, bool]
"""An error code; or the time at which the right expires, and whether it holds in all public rooms."""


def missing_room(state: ChatState, post: Entry) -> str | None:
    """Return `room_not_found` if a session's post would begin a room in a closed team, as after that room's removal.

    So it is for any post whose name has just become another room's title. Unlike `refusal`, this depends on the posts
    before it, which must have been applied.
    """
    if state.aliases.room_behind(state, post.key):
        return "room_not_found"
    is_missing = session_of(state, post) is not None and is_missing_in_closed_team(state, post.key)
    return "room_not_found" if is_missing and not is_awaited(state, post.key) else None


def _judge(state: ChatState, principal: int, key: bytes, time_ms: int) -> _Verdict:
    id, kind = divmod(principal, 1 << _KIND_BITS)
    match kind:
        case Kind.GUEST:
            return _guest_refusal(state, id, key) or (inf, True)
        case Kind.SESSION | Kind.MANAGER:
            return _judge_session(state, state.accounts.sessions_by_id.get(id), key, time_ms, kind == Kind.MANAGER)
        case Kind.ACCOUNT:
            account = state.accounts.by_id.get(id)
            if account is None or account.disabled or account.has_ended(time_ms):
                return "account_disabled"
            return _hidden(state, account, key) or (account.until_ms or inf, not account.is_external)
        case Kind.HOOK:
            return hook_refusal(state, id, key) or (inf, False)
    return "token_invalid"  # An unknown kind is refused, since a malformed post must not halt a node.


def _judge_session(state: ChatState, session: Session | None, key: bytes, time_ms: int, manages: bool) -> _Verdict:
    if session is None or login_of(session) is None or is_suspended(state, session):
        return "token_invalid"
    account = session.account
    if state.accounts.session_ended((account.id, session.id), time_ms) or account.has_ended(time_ms):
        return "token_invalid"
    if lacks_factor(state, session):
        return "factor_required"
    until_ms = min(session.expires_ms, account.until_ms or inf)
    if not manages:
        return _hidden(state, account, key) or (until_ms, not account.is_external)
    is_manager = account.is_admin or state.owns(account.id, key)
    return (until_ms, False) if is_manager else "admin_only"


def _guest_refusal(state: ChatState, unknown_from: int, key: bytes) -> str | None:
    """Return why a guest may not write, or None. `name_registered` is tentative: `refusal` then checks the name."""
    if state.team.closed:
        return "login_required"
    has_new_account = 0 < unknown_from <= state.accounts.newest_id
    return _hidden(state, None, key) or ("name_registered" if has_new_account else None)


def _has_new_accounts_name(state: ChatState, unknown_from: int, post: Entry) -> bool:
    """Whether a guest's post has exactly the name of an account whose ID is `unknown_from` or higher.

    Look-alike names are not compared, because the result would depend on the node's version of Unicode.
    """
    try:
        user = orjson.loads(b"{%b}" % post.value).get("User")
    except ValueError:
        return False
    return any(account.name == user for account in state.accounts.newer_than(unknown_from - 1))


def hook_refusal(state: ChatState, id: int, key: bytes) -> str | None:
    if (hook := state.hooks.by_id.get(id)) is None:
        return "hook_not_found"
    if key in state.trash.rooms:
        return "room_in_trash"
    if state.suspensions.has(GrantKind.HOOK, id):
        return "account_disabled"
    creator = state.accounts.by_id.get(hook.by)
    is_out = creator is not None and (creator.disabled or creator.is_external)
    return "account_disabled" if is_out or _hidden(state, creator, key) else None


def _hidden(state: ChatState, account: Account | None, key: bytes) -> str | None:
    """Return the error code if the account, or a guest, may not read the room."""
    if key not in state.access.rooms if account is None else state.may_read(account.id, key):
        return None
    # An external person always gets `room_private`, so the error does not reveal which rooms exist.
    return "room_in_trash" if key in state.trash.rooms and not (account and account.is_external) else "room_private"
