"""Lets a person whom the provider has vouched for into an account: finds, creates or links it, and logs in."""

from __future__ import annotations

import logging
from contextlib import suppress
from typing import NamedTuple

from raftchat.chat.accounts import names, renewals, sign_on
from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.migrations import rules
from raftchat.chat.state import ChatState
from raftchat.chat.team.invite import Invite
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.guests import awaits_setup
from raftchat.server.core.actions.login import new_login
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.mail.queueing import note_verified
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.oidc.attempt import Attempt, Purpose
from raftchat.server.drivers.oidc.claims import Person
from raftchat.server.drivers.oidc.externals import may_be_external, refusal_for_likeness
from raftchat.server.drivers.oidc.failures import Failed, quoted, unavailable
from raftchat.server.drivers.oidc.leavers import lapse
from raftchat.server.drivers.oidc.own_accounts import refusal_for_own_account

log = logging.getLogger(__name__)

_UNIQUE_SUBJECT_MIN_CHARACTERS = 16
"""The length from which a `sub` counts as unique. Two providers may give a short one to different people."""


class Entered(NamedTuple):
    token: str
    """Empty if the login that began the attempt goes on."""
    is_name_taken: bool = False
    """The account is new, and its name has a suffix."""


async def enter(
    services: Services, caller: Caller, attempt: Attempt, person: Person, label: str, refresh: renewals.Token | None
) -> Entered:
    """Raises Problem as a commit does."""
    config = services.config
    token, login = new_login(services, label, config.oidc_login_age_ms, proved=attempt.proved)
    arrival = sign_on.Arrival(
        issuer=config.oidc_issuer,
        subject=person.subject,
        name=person.name,
        email=person.email,
        attempt=attempt.nonce,
        login=login,
        address=caller.acting_as(0).address,
        role=person.role,
        former_issuer=config.oidc_former_issuer,
    )
    # The account, the login or the link may just have been created through another node.
    await services.wait_current()
    try:
        person.require_admitted()
    except Failed:
        with suppress(Problem):  # The person is to hear of the refusal.
            await lapse(services, services.replica.state.sign_on.account_of(arrival) or 0)
        raise
    is_name_taken = False
    try:
        if attempt.reset_link:
            await commit_account_change(services, None, sign_on.LinkByCode(arrival, attempt.reset_link).command())
        elif attempt.login:
            await _continue(services, attempt, arrival)
        elif attempt.purpose is Purpose.RENEW or services.replica.state.sign_on.account_of(arrival):
            await commit_account_change(services, None, sign_on.LogIn(arrival).command())
        else:
            is_name_taken = await _register(services, arrival, person, attempt.invite)
    except Problem as problem:
        if problem.code == "sign_on_expired":
            raise Failed(problem.code, "the attempt has logged somebody in already") from None
        raise
    _log_arrival(services, arrival, person, attempt.purpose)
    await note_verified(services, services.replica.state.sign_on.account_of(arrival), person.verified_email)
    sessions = services.replica.state.accounts.sessions
    is_new = bytes.fromhex(login.digest) in sessions
    if refresh is not None and (session := sessions.get(bytes.fromhex(login.digest if is_new else attempt.login))):
        await commit_account_change(services, session, renewals.Use(cookie_age_ms(services), refresh).command())
    return Entered(token if is_new else "", is_name_taken)


def cookie_age_ms(services: Services) -> int:
    """The cookie outlasts its login, because a renewal extends the login in place."""
    return max(services.config.session_age_ms, services.config.oidc_login_age_ms)


async def _continue(services: Services, attempt: Attempt, arrival: sign_on.Arrival) -> None:
    session: Session | None = services.replica.state.accounts.sessions.get(bytes.fromhex(attempt.login))
    if session is None:
        raise Failed("sign_on_expired", "the login that began the attempt has ended")
    # Extending keeps other tabs and the login's devices.
    command = sign_on.Continue(arrival, may_link=attempt.purpose is Purpose.LINK, extend=True).command()
    await commit_account_change(services, session, command)


async def _register(services: Services, arrival: sign_on.Arrival, person: Person, invite: str) -> bool:
    """Returns whether the name got a suffix."""
    state = services.replica.state
    _require_newcomer(state, arrival)
    refusal = refusal_for_likeness(state, person)
    known = state.team.invites.get(invite)
    if refusal is not None and (not invite or (known is not None and known.by_member)):
        raise refusal
    is_namesake = _require_no_own_account(state, person, known)
    seems_external = refusal is not None or state.sign_on.is_barred(arrival)
    overrules = bool(invite) and seems_external
    uses_invite = is_namesake or (overrules if seems_external else await _uses_invite(services, person, invite))
    tells_admins = overrules or may_be_external(state, person)
    for tried, name in enumerate(person.account_names()):
        if state.accounts.is_taken(name):
            continue
        try:
            new = sign_on.NewAccount(name, names.guards(name))
            command = sign_on.LogIn(arrival, new, tells_admins, invite if uses_invite else None).command()
            await commit_account_change(services, None, command)
        except Problem as problem:
            if problem.code != "name_taken":  # Somebody else was quicker.
                raise
        else:
            return tried > 0
    raise AssertionError("there is no last name")


def _require_no_own_account(state: ChatState, person: Person, invite: Invite | None) -> bool:
    """Raise Failed if the person seems to have an account. Return whether an administrator's invite overrules that."""
    refusal = refusal_for_own_account(state, person)
    if refusal is not None and (invite is None or invite.by_member or invite.external):
        raise refusal
    return refusal is not None


async def _uses_invite(services: Services, person: Person, digest: str) -> bool:
    """Whether a newcomer comes by the invite. Raises Problem if they need one, and this is none."""
    state = services.replica.state
    invite = state.team.invites.get(digest)
    if invite is None or invite.external:
        refusal: str | None = "invite_invalid" if digest and invite is None else "sign_on_invite_required"
    else:
        refusal = invite.refusal(state.accounts, services.replica.log_time_ms)
    is_open = services.auth != "required" and not awaits_setup(services)
    if is_open or person.is_admitted_by_rule:
        return refusal is None and rules.INVITES_KNOW_THEIR_PEOPLE.holds(state)
    if refusal is not None:
        raise Failed(
            refusal,
            f"{quoted(person.email or person.name)} (sub {quoted(person.subject)}) has no account and no valid invite."
            " Invite them, or set --oidc-allowed-groups, --oidc-allowed-domains or --oidc-allow-everybody",
        )
    if invite and invite.by_member:
        await services.require_level(rules.INVITES_KNOW_THEIR_PEOPLE.since_level)
    return True


def _require_newcomer(state: ChatState, arrival: sign_on.Arrival) -> None:
    """Raise Failed if the person has an account under another issuer: the provider's URL has changed."""
    for id, identity in state.sign_on.identities.items():
        if identity.subject != arrival.subject or identity.issuer in (arrival.issuer, arrival.former_issuer):
            continue
        has_address = arrival.email and arrival.email.casefold() == state.profiles.of(id).email.casefold()
        if has_address or len(arrival.subject) >= _UNIQUE_SUBJECT_MIN_CHARACTERS:
            raise unavailable(
                f"sub {quoted(arrival.subject)} gets no second account: {quoted(state.accounts.by_id[id].name)} has it "
                f"at the issuer {quoted(identity.issuer)}. Give that URL as --oidc-former-issuer"
            )


def _log_arrival(services: Services, arrival: sign_on.Arrival, person: Person, purpose: Purpose) -> None:
    state = services.replica.state
    account = state.accounts.by_id.get(state.sign_on.account_of(arrival) or 0)
    if account is None:
        return
    fields = {"user": account.name, "sub": arrival.subject, "purpose": str(purpose), "from": arrival.address}
    if arrival.role is not None:
        fields["groups"] = person.about_groups
    log.log(logging.DEBUG if purpose is Purpose.RENEW else logging.INFO, "Signed on", extra=fields)
    if arrival.role is Role.MEMBER and account.is_admin:
        log.warning("The last administrator is not in --oidc-admin-group, and keeps the role", extra=fields)
