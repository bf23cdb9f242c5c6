"""`/invites`: create, list and revoke invite links. A link is shown once. `invite_links.py` accepts it."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Annotated, Any, Literal, Self

from msgspec import UNSET, Meta, UnsetType, field
from msgspec.structs import replace
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.account_commands import By, Role, requester
from raftchat.chat.accounts.accounts import ACCOUNTS_MAX, Session
from raftchat.chat.errors import Refused
from raftchat.chat.mail.commands import QueueInvite
from raftchat.chat.migrations import rules
from raftchat.chat.state import ChatState
from raftchat.chat.team import commands
from raftchat.chat.team.invite import (
    INVITES_MAX,
    MEMBER_INVITES_MAX,
    MEMBER_LIFETIME_MS,
    MEMBER_USES_MAX,
    Invite,
    is_confidential,
    member_may_add_to,
)
from raftchat.common.units import format_duration
from raftchat.config import Config
from raftchat.net.mail_addresses import WEB_ADDRESS, WEB_ADDRESS_MAX, checked_address
from raftchat.server.core.access.address_owners import owners
from raftchat.server.core.access.administration import administrator_or_member, require_password_login
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, session_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_object
from raftchat.server.core.http.host_and_tls import request_origin
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.qr import QrRows, qr_rows
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.shape import Json, Rule, Shape, given, parse
from raftchat.server.core.mail.secret import new_link
from raftchat.server.core.services.link.pending import rfc3339
from raftchat.server.core.services.room_addresses import refuse_new_room, rooms_called
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import language_of
from raftchat.server.core.views.accounts import EndOfAccess, end_of_access
from raftchat.server.drivers.routes.end_of_access import Until, checked_end_ms
from raftchat.server.drivers.routes.mail_fields import MailLanguage
from raftchat.server.drivers.routes.request import query_of
from raftchat.server.drivers.routes.rooms import redirect_to_room
from raftchat.server.drivers.routes.sessions import ROOMS, LifetimeMs
from raftchat.server.drivers.routes.team.invite_links import inviter
from raftchat.server.drivers.routes.team.mailed_links import lacks_login
from raftchat.server.jobs.mail.schedule import is_delayed

_LIFETIME_DAYS = 7
_MAILS_MAX = 100
_STATES = {None: "valid", "invite_expired": "expired", "invite_used_up": "used up", "invite_invalid": "void"}
_WHO = f"{api.ADMINISTRATORS} With `Invites` of `/team/member-rights`, also for members and their own invites."
_MEMBER_BOUNDS = (
    f"A member's invite is for at most {MEMBER_USES_MAX} people, lasts at most"
    f" {format_duration(MEMBER_LIFETIME_MS)}, and brings external people only into rooms that they own."
)

declare(
    "too_many_own_invites", Kind(409, False, "You have {max} valid invites: revoke one first.", max=MEMBER_INVITES_MAX)
)
declare("email_taken", Kind(409, False, "An account has this mail address already."))


def _checked_address(address: str, config: Config) -> str:
    if not re.fullmatch(WEB_ADDRESS, address):
        detail = "Address must be like {example}, in at most {max_characters} characters of ASCII."
        raise Refused("address_invalid", detail, example="https://chat.example.org", max_characters=WEB_ADDRESS_MAX)
    return address.rstrip("/")


def _checked_addresses(addresses: list[str], config: Config) -> list[str]:
    """Return the addresses, each only once."""
    first: dict[str, str] = {}
    for address in map(checked_address, addresses):
        first.setdefault(address.casefold(), address)
    return list(first.values())


_Uses = Annotated[
    Annotated[int, Meta(ge=1, le=ACCOUNTS_MAX)] | None, Rule("How many accounts the invite may create. null: no limit.")
]
_Role = Literal["member", "external"]
_JOINED = Rule("New accounts join these, even private ones.", schema=lambda config: {"items": api.room_shape(config)})


WebAddress = Annotated[
    str | UnsetType,
    Rule(
        "The URL of the web client, with which the link begins.",
        check=_checked_address,
        schema={"pattern": WEB_ADDRESS},
    ),
]


class InviteWish(Shape):
    address: WebAddress = UNSET
    lifetime_ms: Annotated[LifetimeMs, Rule(f"Missing: {_LIFETIME_DAYS}d.")] = field(default=None, name="ExpiresIn")
    uses: Annotated[
        _Uses, Rule("Missing or null: 1 for external people or private rooms, else no limit.", code="uses_invalid")
    ] = None
    rooms: Annotated[list[str] | None, ROOMS, _JOINED] = None
    role: Annotated[_Role, Rule("`external` needs a closed team.")] = "member"
    until: Until = None
    mail: Annotated[
        Annotated[list[str], Meta(min_length=1, max_length=_MAILS_MAX)] | None,
        Rule(
            "Addresses, each of which is mailed an invite for one person. The answer is then 202.",
            check=_checked_addresses,
        ),
    ] = None
    language: MailLanguage = UNSET


class InviteShape(Shape, kw_only=True):
    id: api.Id
    by: str
    created_at: api.Time
    expires_at: api.Time
    uses: _Uses
    used: int
    rooms: Sequence[str]
    state: Annotated[str, Rule("`void`: its creator no longer administers.", schema={"enum": list(_STATES.values())})]
    role: Annotated[
        _Role | UnsetType, Rule("`external` for an invite for external people, and otherwise left out.")
    ] = UNSET
    until: EndOfAccess = UNSET
    mail: Annotated[str | UnsetType, Rule("The address to which it was mailed, until it is used.")] = UNSET
    users: Annotated[list[str] | UnsetType, Rule("The enabled accounts that came by it.")] = UNSET
    mail_waits: Annotated[bool | UnsetType, Rule("`true` until the mail server has taken the invite's mail.")] = UNSET

    @classmethod
    def of(cls, services: Services, invite: Invite, **more: Any) -> Self:
        return cls(
            id=invite.id,
            by=inviter(services, invite),
            created_at=rfc3339(invite.created_ms).decode(),
            expires_at=rfc3339(invite.expires_ms).decode(),
            uses=invite.uses or None,
            used=invite.used,
            rooms=invite.open_rooms(services.replica.state),
            state=_STATES[invite.refusal(services.replica.state.accounts, services.replica.log_time_ms)],
            role="external" if invite.external else UNSET,
            until=end_of_access(invite.until_ms),
            mail=invite.mailed_to or UNSET,
            **more,
        )


class NewInvite(InviteShape, kw_only=True):
    url: Annotated[str, Rule("The invite link, which ends with its secret code.")]
    qr: QrRows = UNSET


class UnsentInvite(Shape):
    mail: str
    code: Annotated[str, Rule("The code of the error, such as `too_many_mails`.")]
    detail: str
    values: Annotated[Json | UnsetType, Rule("What the error's `Detail` names, such as a limit.")] = UNSET


class MailedInvites(Shape):
    invites: Sequence[InviteShape]
    unsent: Sequence[UnsentInvite]
    is_delayed: Annotated[bool, Rule("The mail server takes no mail at present.")]


@api.Route(
    "GET /invites",
    "getInvites",
    "The invites, newest first, without their links",
    call=None,
    answers=api.answer(api.array(InviteShape)) | {"307": {"description": "To the room `invites`"}},
    errors=(400, 401, 403, 503),
    description=_WHO,
    parameters=[api.flag("list", "`true`: the list, even if a room is called `invites`."), *api.CONSISTENCY],
)
async def _get_invites(services: Services, request: Request) -> Response:
    query = query_of(services, request)
    wants_list = query.flag("list", strict=True)
    await services.wait_readable(query.local(), query.min_index())
    if not wants_list and services.visibility.sees(session_of(request.scope), b"invites"):
        return redirect_to_room(services, request, b"invites")
    invites = _invites_for(services, *administrator_or_member(services, caller_of(request.scope), "invites"))
    state = services.replica.state
    digests = (mail.digest for mail in state.mail_queue.mails.values())
    waiting = {state.team.invites[digest].id for digest in digests if digest in state.team.invites}
    shown = [InviteShape.of(services, each, mail_waits=each.id in waiting or UNSET) for each in reversed(invites)]
    users: dict[int, list[str]] = {}
    for account, invite in sorted(state.team.came_by.items()):
        users.setdefault(invite, []).append(state.accounts.by_id[account].name)
    for each in shown:
        each.users = users.get(each.id, UNSET)
    return json_response(services, shown)


@api.Route(
    "POST /invites",
    "createInvite",
    "Create an invite link",
    call=None,
    answers=api.answer(NewInvite, status=201) | api.answer(MailedInvites, "Queued, with `Mail`", status=202),
    errors=(400, 401, 403, 404, 409, 413, 415, 422, 429, 503, 507),
    description=(
        f"{_WHO} An API token may not do this. The link is shown only once. It begins with `Address`."
        " Without that field, it begins with the request's `Host`, or with the first of `--public-urls` if that"
        f" option lists only other hosts. A restore revokes it, and disabling or deleting an account"
        f" that it created uses it up. At most {INVITES_MAX:,} are valid at a time (409"
        f" `too_many_invites`). {_MEMBER_BOUNDS} Its private rooms must be ones that"
        " the member owns. With `Mail`, no link is shown, so using one confirms its address. You get a direct message"
        " about each address that the mail server refuses. An account's address, also a disabled one's, gets no invite"
        " (`email_taken`). A member is not told that: the link then creates no account."
    ),
    parameters=[api.flag("qr", "`true`: also the link's QR code.")],
    body=api.json_body(InviteWish),
)
async def _create_invite(services: Services, request: Request) -> Response:
    config = services.config
    by, is_member = await _inviter(services, request)
    require_password_login(by, caller_of(request.scope))
    wants_qr = query_of(services, request).flag("qr", strict=True)
    wish = parse(InviteWish, {"Address": own_address(request, config)} | await read_object(request, config), config)
    wish = replace(wish, rooms=await rooms_called(services, session_of(request.scope), wish.rooms))
    if is_member:
        admit(services, caller_of(request.scope))
        _require_member_bounds(services, by, wish)
        if wish.role == "external":
            await services.require_level(rules.OWNERS_OF_PUBLIC_ROOMS.since_level)
    await _require_joinable(services, session_of(request.scope), wish.rooms or [], must_exist=wish.role == "external")
    until_ms = checked_end_ms(services, session_of(request.scope), Role(wish.role), wish.until)
    lifetime_ms, is_external = wish.lifetime_ms or _LIFETIME_DAYS * 86_400_000, wish.role == "external"
    if wish.mail is not None:
        one = commands.CreateInvite("", lifetime_ms, 1, wish.rooms or [], is_external, until_ms, **requester(by))
        return await _mail_invites(services, request, wish, one, is_member=is_member)
    code = commands.new_code(services.random_bytes)
    url = f"{wish.address}/#//invite/{code}"
    is_for_one = is_confidential(services.replica.state, wish.rooms or (), external=is_external)
    uses = wish.uses or (1 if is_for_one else MEMBER_USES_MAX if is_member else 0)
    command = commands.invite(code, lifetime_ms, uses, wish.rooms or [], by, external=is_external, until_ms=until_ms)
    await commit_account_change(services, session_of(request.scope), command)
    invite = services.replica.state.team.invites.get(commands.code_digest(code))
    if invite is None:
        raise Problem("invite_not_found", "The invite was created, but somebody else revoked it at once.")
    qr = await qr_rows(url, is_wanted=wants_qr)
    return json_response(services, NewInvite.of(services, invite, url=url, qr=qr), 201)


async def _mail_invites(
    services: Services, request: Request, wish: InviteWish, one: commands.CreateInvite, *, is_member: bool
) -> Response:
    """Queue an invite like `one` for each address. Raises Problem if all are refused for the same reason."""
    if wish.uses not in (None, 1):
        raise Problem("uses_invalid", "A mailed invite is for one person. Leave Uses out.", kind="invalid_body")
    state, invites, refusals = services.replica.state, list[str](), dict[str, Problem]()
    language = given(wish.language) or language_of(state, one.by)
    for address in wish.mail or ():
        try:
            key, digest = new_link(services)
            if not is_member:  # Members must not learn whose address it is. Their link is refused when it is opened.
                _refuse_taken(state, address)
            command = QueueInvite(replace(one, digest=digest), address, key, language).command()
            await commit_account_change(services, session_of(request.scope), command)
        except Problem as problem:
            refusals[address] = problem
            if problem.code not in ("too_many_mails", "email_taken"):  # The others would fare no better.
                refusals |= dict.fromkeys((wish.mail or [])[len(invites) + len(refusals) :], problem)
                break
        else:
            invites.append(digest)
    if not invites and len({each.detail for each in refusals.values()}) == 1:
        raise next(iter(refusals.values()))
    present = filter(None, map(state.team.invites.get, invites))
    shown = [InviteShape.of(services, invite, mail_waits=True) for invite in present]
    unsent = [UnsentInvite(address, each.code, each.detail, each.values or UNSET) for address, each in refusals.items()]
    return json_response(
        services, MailedInvites(shown, unsent, is_delayed(state, services.config, services.replica.log_time_ms)), 202
    )


def _refuse_taken(state: ChatState, address: str) -> None:
    """Raise Problem `email_taken`, with the way back into the account, if one has this address."""
    if (owner := next(iter(owners(state, address)), None)) is None:
        return
    if owner.disabled:
        detail = "The address belongs to the disabled account {name}. Enable that, or pass on a link to somebody new."
        raise Problem("email_taken", detail, cause="address_disabled", name=owner.name)
    if lacks_login(state, owner):
        detail = "The address belongs to the account {name}, which cannot log in yet. Send it a personal link."
        raise Problem("email_taken", detail, cause="address_waiting", name=owner.name)
    raise Problem("email_taken", "The address belongs to the account {name}.", cause="address_in_use", name=owner.name)


@api.Route(
    "DELETE /invites/{id}",
    "revokeInvite",
    "Revoke an invite",
    call=api.Call("revoke_invite(invite_id: id)"),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 503, 507),
    description=_WHO,
    parameters=[api.path("id", api.INDEX | api.ID, "The invite's ID.")],
)
async def _revoke_invite(services: Services, request: Request) -> Response:
    by, is_member = await _inviter(services, request)
    wanted = whole_number(request.path_params["id"])
    await services.wait_current()
    if wanted is None or all(invite.id != wanted for invite in _invites_for(services, by, is_member)):
        raise Problem("invite_not_found")
    await commit_account_change(services, session_of(request.scope), commands.revoke(wanted, by))
    return no_content(services)


async def _inviter(services: Services, request: Request) -> tuple[By, bool]:
    """Return who sent the request, and whether they act as a member. Raises Problem unless they may invite."""
    caller = caller_of(request.scope)
    if caller.session is not None and not caller.session.account.is_admin:
        await services.wait_current()
    return administrator_or_member(services, caller, "invites")


def _invites_for(services: Services, by: By, is_member: bool) -> list[Invite]:
    """Return the invites that somebody may see and revoke, oldest first."""
    return [each for each in services.replica.state.team.invites.values() if not is_member or each.by == by.account]


def _require_member_bounds(services: Services, by: By, wish: InviteWish) -> None:
    """Refuse what only an administrator's invite may do. A hidden room gets the same answer as a missing one."""
    state, is_external = services.replica.state, wish.role == "external"
    is_too_large = (wish.uses or 0) > MEMBER_USES_MAX or (wish.lifetime_ms or 0) > MEMBER_LIFETIME_MS
    if is_too_large or (is_external and not wish.rooms):
        raise Problem("admin_only", _MEMBER_BOUNDS)
    for room in wish.rooms or ():
        if not (state.is_listed(room.encode()) and member_may_add_to(state, by.account, room, external=is_external)):
            raise Problem("room_not_found", f"There is no room {room!r} that you can add people to.")


async def _require_joinable(services: Services, session: Session | None, rooms: list[str], *, must_exist: bool) -> None:
    await services.wait_current()
    state = services.replica.state
    for room in rooms:
        key = room.encode()
        if state.access.is_vacant(key) or key in state.directs.people or (must_exist and not state.is_listed(key)):
            raise Problem("room_not_found", f"There is no room {room!r} that people can join.")
        refuse_new_room(services, session, key)


def own_address(request: Request, config: Config) -> str:
    own = request_origin(config, request.scope)
    return config.public_urls[0] if config.public_urls and own not in config.public_urls else own
