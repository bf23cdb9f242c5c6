"""Lists what an account made that gives access (`views/grants.py`), and confirms or revokes one of these."""

from __future__ import annotations

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts import account_commands as commands
from raftchat.chat.accounts.account_commands import By, SessionKind
from raftchat.chat.accounts.factor_commands import RemovePasskey
from raftchat.chat.accounts.grant_kinds import MAIL_SERVER_ID, GrantKind
from raftchat.chat.accounts.reset_links import RevokeLink
from raftchat.chat.accounts.sign_on import unlink
from raftchat.chat.accounts.suspensions import ConfirmGrant
from raftchat.chat.bots.bots import ChangeBot
from raftchat.chat.bots.request_urls import Http, RequestUrls
from raftchat.chat.commands import Command
from raftchat.chat.hooks.commands import remove_hook
from raftchat.chat.mail.mailboxes import RemoveAddress
from raftchat.chat.mail.settings import RemoveMail
from raftchat.chat.team import commands as team
from raftchat.common.steps import at_once
from raftchat.languages.catalog import load_catalog
from raftchat.server.core.access.administration import administrator, cluster_manager
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.login_methods import may_use_password
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.access.rights import refuse_api_token, require_all_rooms
from raftchat.server.core.http import api
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.grants import Grant, grants_of
from raftchat.server.drivers.routes.request import own_session, settle_read
from raftchat.server.drivers.routes.user_admin import admin_and_account

declare("grant_not_found", Kind(404, False, "There is no grant with this ID. It may have ended already."))

_GRANTS = api.answer(api.array(Grant), "Newest first, and accounts last")
_ID = api.path("id", {"type": "string"}, "The grant's ID.")
_LANGUAGE = api.query("language", {"type": "string"}, "The language of `Description`, such as `de`. Else English.")


@api.Route(
    "GET /me/grants",
    "getMyGrants",
    "The grants that your account has created",
    call=None,
    answers=_GRANTS,
    parameters=[_LANGUAGE],
    errors=(400, 401, 403, 503),
    description="Only what you may revoke. Not for a token that is limited to rooms.",
)
async def _get_own(services: Services, request: Request) -> Response:
    session, replica = own_session(request), services.replica
    require_all_rooms(session)
    catalog = await load_catalog(request.query_params.get("language", ""))
    await settle_read(services, request)
    only_own = not session.account.is_admin
    steps = grants_of(replica.state, session.account, replica.log_time_ms, only_own=only_own, catalog=catalog)
    grants = await TimeSlices(services.clock_s).complete(steps)
    require_current(services, session)
    if not only_own and not session.account.is_admin:
        return await _get_own(services, request)  # The account was demoted meanwhile.
    kept = {GrantKind.PASSKEY}  # Removing one's own passkey takes the password, unless it may be a thief's.
    if only_own and services.config.oidc_disable_leavers:
        kept.add(GrantKind.SIGN_ON)
    return json_response(services, [grant for grant in grants if grant.kind not in kept or grant.suspended])


@api.Route(
    "GET /users/{user}/grants",
    "getUserGrants",
    "The grants that an account has created",
    call=None,
    answers=_GRANTS,
    parameters=[_LANGUAGE],
    errors=(400, 401, 403, 404, 503),
    description=(
        f"{api.ADMINISTRATORS} Tokens, invites, reset links, hooks, bots' tokens, its sign-on and passkeys, and"
        " the accounts that it let in. An administrator's list also has the tokens whose maker is unknown or deleted."
    ),
)
async def _get_grants(services: Services, request: Request) -> Response:
    catalog = await load_catalog(request.query_params.get("language", ""))
    _, account = await admin_and_account(services, request)
    replica, caller = services.replica, caller_of(request.scope)
    steps = grants_of(replica.state, account, replica.log_time_ms, catalog=catalog)
    grants = await TimeSlices(services.clock_s).complete(steps)
    require_current(services, caller.session)
    administrator(services, caller)
    return json_response(services, grants)


@api.Route(
    "DELETE /team/grants/{id}",
    "revokeGrant",
    "Revoke a grant",
    call=api.Call("revoke_grant(grant_id: id)"),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 409, 503, 507),
    description=(
        "An API token may not do this. Members revoke their own tokens, hooks, invites and sign-on. Administrators"
        " revoke any grant, also after its maker was deleted. A bot loses its tokens or its request URLs, and an"
        " account is disabled."
    ),
    parameters=[_ID],
)
async def _revoke(services: Services, request: Request) -> Response:
    caller = caller_of(request.scope)
    command = await _revocation(services, caller, *await _asked_for(services, request))
    await commit_account_change(services, caller.session, command)
    return no_content(services)


@api.Route(
    "POST /team/grants/{id}/confirm",
    "confirmGrant",
    "Confirm a suspended grant",
    call=api.Call("confirm_grant(grant_id: id)", is_repeatable=True),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 409, 503, 507),
    description=(
        "It then works again. An API token may not do this. Members confirm their own hooks, passkeys, mail address and"
        " sign-on, and administrators any grant."
    ),
    parameters=[_ID],
)
async def _confirm(services: Services, request: Request) -> Response:
    caller = caller_of(request.scope)
    by, kind, id = await _asked_for(services, request)
    if by is None:
        by = caller.acting_as(own_session(request).account.id)
    await commit_account_change(services, caller.session, ConfirmGrant((kind, id), *by).command())
    return no_content(services)


async def _asked_for(services: Services, request: Request) -> tuple[By | None, GrantKind, int]:
    """Return the administrator, or None if the path's grant is the caller's own, and the grant. Raises Problem."""
    caller, id, replica = caller_of(request.scope), request.path_params["id"], services.replica
    refuse_api_token(session := caller.session)
    await services.wait_current()
    now_ms = replica.log_time_ms
    own = [] if session is None else at_once(grants_of(replica.state, session.account, now_ms, only_own=True))
    kind, _, number = id.rpartition("-")
    # A passkey is listed only while it is suspended, and its confirmation may be repeated.
    passkeys = () if session is None else replica.state.factors.of(session.account.id).passkeys
    is_own = any(grant.id == id for grant in own) or (
        request.method == "POST" and any(id == f"{GrantKind.PASSKEY}-{each.id}" for each in passkeys)
    )
    by = None if is_own else administrator(services, caller)
    if kind not in tuple(GrantKind):
        raise Problem("grant_not_found")
    return by, GrantKind(kind), whole_number(number) or 0


async def _revocation(services: Services, caller: Caller, by: By | None, kind: GrantKind, id: int) -> Command:
    """`by`: None if the grant is the caller's own. Raises Problem."""
    state = services.replica.state
    match kind:
        case GrantKind.TOKEN:
            for session in state.accounts.sessions.values():
                if session.id == id and session.kind is SessionKind.API:
                    return commands.revoke(session.account.id, [id], by)
        case GrantKind.HOOK if hook := state.hooks.by_id.get(id):
            if by is not None:
                manager = cluster_manager(services, caller)
                await manager.audit(services, "remove hook", f"{hook.room} {id}", hook.audited(state))
            return remove_hook(hook.key, id)
        case GrantKind.SIGN_ON if id in state.sign_on.identities:
            if by is None and not (account := state.accounts.by_id[id]).is_admin:
                if not may_use_password(services, account):
                    raise Problem(
                        "passwords_off",
                        "Sign-on is your only way in. Ask an administrator for a link.",
                        cause="only_sign_on",
                    )
                if services.config.oidc_disable_leavers:  # Or a leaver could keep the account, with its password.
                    raise Problem("admin_only", "With --oidc-disable-leavers, only administrators unlink a sign-on.")
                if id in state.lapses.lapsed:
                    raise Problem("admin_only", "Single sign-on no longer admits you. Ask an administrator.")
            return unlink(id, by or caller.acting_as(id))
        case GrantKind.INVITE if invite := next((each for each in state.team.invites.values() if each.id == id), None):
            return team.revoke(id, by or caller.acting_as(invite.by))
        case GrantKind.RESET_LINK if by and any(link.account == id for link in state.reset_links.links.values()):
            return RevokeLink(id, *by).command()
        case GrantKind.MAIL if state.mailboxes.of(id).address:
            return RemoveAddress(id, *(by or caller.acting_as(id))).command()
        case GrantKind.MAIL_SERVER if by and id == MAIL_SERVER_ID and state.mail_settings.current.url:
            return RemoveMail(**commands.requester(by)).command()
        case GrantKind.PASSKEY:
            for owner, own in state.factors.by_account.items():
                if any(passkey.id == id for passkey in own.passkeys):
                    if by is None:
                        return RemovePasskey(owner, caller.host, id).command()
                    if owner == by.account:
                        raise Problem("own_factors")
                    return RemovePasskey(owner, by.address, id, by.account).command()
        case GrantKind.BOT if by and id in state.bots.by_id:
            return commands.revoke(id, None, by)
        case GrantKind.REQUEST_URLS if by and id in state.bot_endpoints.by_bot:
            return ChangeBot(id, http=Http(RequestUrls()), **commands.requester(by)).command()
        case GrantKind.ACCOUNT if by and id in state.accounts.by_id:
            return commands.disable(id, by)
    raise Problem("grant_not_found")
