"""Decides who may administer: administrators, local clients, and owners for their own room.

Does not know the administrative actions (`server/drivers/routes/`), nor their effects (`chat/`).
"""

from __future__ import annotations

from typing import NamedTuple

from raftchat.chat import principals
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, LOOPBACK, By, record
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.audit.record import Values
from raftchat.chat.rooms.access_commands import note
from raftchat.chat.team import member_rights
from raftchat.server.core.access.caller import Caller, Place
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.rights import login_required, refuse_api_token
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import Query
from raftchat.server.core.services.services import Services

_ACCOUNTS = b"/users/"
_ADMINISTRATIVE = frozenset(
    (
        b"/audit",
        b"/raft",
        b"/retention",
        b"/team/bucket",
        b"/team/bucket/claim",
        b"/team/bucket/move-out",
        b"/team/dns",
        b"/team/health",
        b"/team/health/dismiss",
        b"/team/time/set-back",
        b"/team/trash",
        b"/team/certificates",
        b"/team/certificates/order",
        b"/team/certificates/replace",
    )
)
"""Paths whose handlers call `administrator` themselves. So do all under the prefixes in `administers_as_guest`."""


def _may_set_up(services: Services, caller: Caller) -> bool:
    """Whether the caller administers while there is no administrator.

    Over HTTP that must be asked for: the visitors of a tunnel look exactly like the user who runs it.
    """
    trusts_http = services.config.local_setup or services.config.local_admin
    return caller.place is Place.ADMIN_SOCKET or (trusts_http and caller.place is not Place.ELSEWHERE)


def _is_local_admin(services: Services, caller: Caller) -> bool:
    """Whether `Config.local_admin` lets this guest administer, although there are administrators."""
    return services.config.local_admin and caller.session is None and caller.place is Place.LOCAL_BY_NAME


def administers_by_socket(services: Services, caller: Caller) -> bool:
    """Whether this is root or the node's user on the admin socket, without a token, in a team with administrators."""
    return caller.place is Place.ADMIN_SOCKET and caller.session is None and services.replica.state.accounts.admins > 0


def administers_as_guest(services: Services, caller: Caller, path: bytes) -> bool:
    """Whether this request is exempt from `--auth required`, because `administrator` accepts it as a local guest.

    Until there is an administrator, this lets the operator set up members and accounts. Rooms still need a login.
    Raises Problem `loopback_only` for a local guest who may not.
    """
    if caller.place is Place.ADMIN_SOCKET:
        return True
    is_administrative = path in _ADMINISTRATIVE or path.startswith((_ACCOUNTS, b"/raft/", b"/team/former-domains"))
    if services.replica.state.accounts.admins:
        return is_administrative and _is_local_admin(services, caller)
    if not is_administrative or caller.place is Place.ELSEWHERE:
        return False
    administrator(services, caller)
    return True


def administrator(services: Services, caller: Caller) -> By:
    """The administrator who sent the request. The right is checked again when the command is applied.

    Raises Problem `login_required`, `admin_only`; `loopback_only` while there is no administrator.
    """
    if not services.replica.state.accounts.admins:
        if not _may_set_up(services, caller):
            raise Problem(
                "loopback_only",
                "There is no administrator yet. Create one with the setup link in the node's log, or use a command on "
                "the node's machine, such as `raft-chat user add NAME --admin`. For a script there that sends HTTP to "
                "127.0.0.1, start the node with --local-setup.",
            )
        return caller.acting_as(LOOPBACK)
    session = caller.session
    if session is None:
        if administers_by_socket(services, caller) or _is_local_admin(services, caller):
            return caller.acting_as(LOCAL_ADMIN)
        raise login_required()
    if not session.account.is_admin or session.rooms is not None:
        raise Problem("admin_only")
    return caller.acting_as(session.account.id)


async def settled_administrator(services: Services, caller: Caller, query: Query) -> By:
    """`administrator` for a read. Catches up first, so that outdated rights never reveal newer data. Raises Problem as
    `administrator` and `wait_current` do."""
    await services.wait_readable(query.local(), query.min_index())
    return administrator(services, caller)


def administrator_or_member(services: Services, caller: Caller, right: member_rights.Right) -> tuple[By, bool]:
    """Require an administrator, or a member to whom the team gives this right. Raises Problem as `administrator` does.

    Returns who acts, and whether they act as a member. Catch up first: the switch may just have been turned on.
    """
    try:
        return administrator(services, caller), False
    except Problem:
        state, session = services.replica.state, caller.session
        if session and session.rooms is None and state.member_rights.allows(state, session.account.id, right):
            return caller.acting_as(session.account.id), True
        raise


def require_password_login(by: By, caller: Caller) -> None:
    """Guards actions that would extend the life or rights of an administrator's API token. Raises Problem `api_token`.

    Loopback clients pass: their right comes from their connection, not from a token.
    """
    if by.account not in (LOOPBACK, LOCAL_ADMIN):
        refuse_api_token(caller.session)


def require_administrator_if_any(services: Services, caller: Caller) -> None:
    """Guards data that is public until there is an administrator. Raises Problem `login_required`, `admin_only`."""
    if services.replica.state.accounts.admins:
        administrator(services, caller)


class Manager(NamedTuple):
    """The administrator or room owner who sent a request."""

    by: By
    owner_of: bytes | None
    """The key of the owner's room; None for an administrator."""
    session: Session | None

    async def audit(self, services: Services, what: str, of: str, values: Values | None = None) -> None:
        """Commit an audit record before an action. Account commands need none: they write their own.

        `values`: what the action sets. They are kept for good: `chat/audit/record.py` says what they must not hold.
        Raises Problem as `commit_account_change` does, also if the right was lost meanwhile. Then do not act.
        """
        by, room = self.by, self.owner_of
        command = record(what, of, by, values) if room is None else note(room, what, of, by, values)
        await commit_account_change(services, self.session, command)

    def principal(self) -> bytes:
        """Return the principal for the command that follows the audit record, as the right may end between the two."""
        if self.session is None or self.by.account != self.session.account.id:
            return b""  # A local client's right comes from its connection.
        return principals.encode(principals.Kind.MANAGER, self.session.id)


def cluster_manager(services: Services, caller: Caller) -> Manager:
    """Raises Problem as `administrator` does."""
    return Manager(administrator(services, caller), None, caller.session)


def is_trying_out(services: Services, caller: Caller) -> bool:
    """Whether a local guest uses a chat that nobody has set up or closed, as in the README's tour of a cluster."""
    is_new = not services.replica.state.accounts.admins and services.auth != "required"
    return is_new and caller.place is not Place.ELSEWHERE and not _may_set_up(services, caller)


async def room_manager(services: Services, caller: Caller, key: bytes, *, erases: bool = False) -> Manager:
    """Require an owner of the room or an administrator. Raises Problem `owner_only` for a private room's other members,
    and as `administrator` does for everybody else, whether or not the room exists.

    `erases`: the action removes what others wrote. In a public room, only administrators may do that.
    """
    session = caller.session
    if session is not None and session.rooms is None and not session.account.is_admin:
        if not services.visibility.owns(session, key):
            # The account may just have got the role through another node.
            await services.wait_current()
        is_barred = erases and key not in services.replica.state.access.rooms
        if services.visibility.owns(session, key) and not (is_barred or session.account.is_admin):
            return Manager(caller.acting_as(session.account.id), key, session)
    try:
        return cluster_manager(services, caller)
    except Problem as problem:
        if problem.code != "login_required" and services.visibility.role(session, key) is not None:
            raise owner_only() from None
        raise


def owner_only() -> Problem:
    return Problem("owner_only")
