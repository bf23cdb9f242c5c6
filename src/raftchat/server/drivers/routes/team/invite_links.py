"""Setup and invite links: prints the setup link, checks a link's code, and creates an account with it."""

from __future__ import annotations

import asyncio
import hmac
import logging
from collections.abc import Sequence
from typing import Annotated, Any

from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response
from starlette.types import Scope

from raftchat.chat.accounts.account_commands import LOOPBACK, Role, register
from raftchat.chat.team.commands import accept, code_digest, set_up
from raftchat.chat.team.invite import Invite
from raftchat.server.core.access.address_owners import owners
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions.login import name_taken
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_object
from raftchat.server.core.http.problems import Kind, Problem, declare, refused_command
from raftchat.server.core.http.shape import Rule, Shape, missing, parse
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.accounts import EndOfAccess, end_of_access
from raftchat.server.drivers.routes.team.closing import closed_of, commit_closing

log = logging.getLogger(__name__)
log.setLevel(logging.INFO)  # The setup link is the way in, so no --log-level hides it.

_POLL_MIN_S, _POLL_MAX_S = 0.02, 1.0

declare(
    "invite_has_account",
    Kind(403, False, "The invited address has an account already. If you cannot log in, ask an administrator."),
)


class LinkCode(Shape):
    setup: Annotated[str | None, Rule("The end of the setup link. It creates the first administrator.")] = None
    invite: Annotated[str | None, Rule("The end of an invite link. It creates a member.")] = None


class LinkFacts(Shape):
    invited_by: str
    rooms: Sequence[str]
    may_close: Annotated[
        bool | UnsetType, Rule("`true` for a setup link, with which the team can be closed. Otherwise left out.")
    ] = UNSET
    external: Annotated[bool | UnsetType, Rule("Only if the invite creates external accounts.")] = UNSET
    until: EndOfAccess = UNSET
    default_rooms: Annotated[
        list[str] | UnsetType,
        Rule("Only if the team has chosen some: the rooms that a new member joins besides `Rooms`."),
    ] = UNSET


async def announce_setup(services: Services, url: str) -> None:
    """Log the setup link once the cluster has a code, unless it has an administrator. `url`: of this node."""
    replica, pause_s = services.replica, _POLL_MIN_S
    while not replica.state.accounts.admins:
        # A node that is behind may not know of the administrator yet.
        if replica.state.team.setup_code and await services.keeps_up() and not replica.state.accounts.admins:
            public = services.config.public_urls
            link = f"{public[0] if public else url}/#//setup/{replica.state.team.setup_code}"
            hint = "" if public else ". The link works with any address that reaches a node"
            log.info("No administrator yet. Open %s to set up your team%s", link, hint)
            return
        await asyncio.sleep(pause_s)
        pause_s = min(pause_s * 1.1, _POLL_MAX_S)


def has_code(body: dict[str, Any]) -> bool:
    return body.get("Setup") is not None or body.get("Invite") is not None


def inviter(services: Services, invite: Invite) -> str:
    """Empty for a client on a node's own machine, and for a deleted account."""
    account = services.replica.state.accounts.by_id.get(invite.by)
    return "" if account is None else account.name


async def require_valid(services: Services, body: dict[str, Any]) -> Invite | None:
    """The invite that the body names; None for the setup code. Raises Problem `setup_…`, `invite_…`."""
    link = parse(LinkCode, body, services.config)
    code = link.invite if link.setup is None else link.setup
    if code is None and "Invite" not in body:
        raise missing("Invite", body)
    if code is None:
        raise Problem("invite_wrong_type", "Invite must be a string.", kind="invalid_body")
    # The link may just have been created through another node.
    await services.wait_current()
    state = services.replica.state
    if link.setup is not None:
        if state.accounts.admins:
            raise Problem("setup_done")
        if not code or not hmac.compare_digest(code.encode(), state.team.setup_code.encode()):
            raise Problem("setup_invalid")
        return None
    invite = state.team.invites.get(code_digest(code))
    if refusal := "invite_invalid" if invite is None else invite.refusal(state.accounts, services.replica.log_time_ms):
        raise refused_command(refusal)
    # Only the address's owner has this link, and may know.
    if invite is not None and invite.mailed_to and owners(state, invite.mailed_to):
        raise Problem("invite_has_account")
    return invite


@api.Route(
    "POST /team/check",
    "checkLink",
    "Check a setup or invite link without using it",
    call=api.Call(only="javascript"),
    answers=api.answer(LinkFacts, "The link is valid"),
    errors=(400, 401, 403, 413, 415, 422, 503),
    description="Also for guests with `--auth required`. It refuses a code as `POST /users` would.",
    body=api.json_body(LinkCode),
    access=api.Access.GUESTS,
)
async def _check_link(services: Services, request: Request) -> Response:
    invite = await require_valid(services, await read_object(request, services.config))
    if invite is None:
        return json_response(services, LinkFacts("", [], may_close=True))
    by, until = inviter(services, invite), end_of_access(invite.until_ms)
    state = services.replica.state
    facts = LinkFacts(by, invite.open_rooms(state), external=invite.external or UNSET, until=until)
    if state.default_rooms and not invite.external:
        facts.default_rooms = state.default_rooms.in_effect(state)
    return json_response(services, facts)


async def register_by_link(
    services: Services, scope: Scope, body: dict[str, Any], invite: Invite | None, name: str, password: str
) -> int:
    """Create an account and return its ID. `invite` is what `require_valid` returned for `body`. Raises Problem."""
    if invite is not None and services.config.oidc_only and not invite.external:
        raise Problem("passwords_off")
    if invite is not None and body.get("Role") == Role.ADMIN:
        raise Problem("admin_only", "An invite creates a member. An administrator can change the role afterwards.")
    if body.get("Role") == Role.EXTERNAL and not (invite and invite.external):
        raise Problem("admin_only", "This link does not create an external account.")
    if services.replica.state.accounts.is_taken(name):
        raise name_taken(services, name)
    closed = closed_of(services, body) if invite is None else None
    password_hash, by = await services.passwords.hash(password), caller_of(scope).acting_as(LOOPBACK)
    if invite is not None:
        return await commit_account_change(services, None, accept(body["Invite"], name, password_hash, by.address))
    try:
        # LOOPBACK loses its right with the first administrator, so only one of several requests succeeds.
        if closed is not None:
            return await commit_closing(services, None, set_up(name, password_hash, by, closed=closed))
        return await commit_account_change(services, None, register(name, password_hash, Role.ADMIN, by))
    except Problem as problem:
        raise Problem("setup_done") if problem.code == "admin_only" else problem from None
