"""Which ways of logging in are open to an account: a password, or only single sign-on."""

from __future__ import annotations

from raftchat.chat.accounts.accounts import Account
from raftchat.server.core.services.services import Services


def may_use_password(services: Services, account: Account) -> bool:
    """Administrators always may, so that a provider that is down does not lock everybody out. External people have
    no account at the team's provider."""
    return account.is_admin or account.is_external or not services.config.oidc_only


def has_password_login(services: Services, account: Account) -> bool:
    """Whether the account logs in by a password, or may choose one.

    An account that has only single sign-on may not: that would let in somebody whom the provider has locked out.
    """
    has_only_sign_on = account.id in services.replica.state.sign_on.identities and not account.password_hash
    return may_use_password(services, account) and not has_only_sign_on


def is_upheld(services: Services, account: Account) -> bool:
    """Whether the account has a way in by password, or a login that the provider of single sign-on still upholds.

    Without either, or after a lapse, the person may have left the company, so mails must tell them nothing more of the
    chat.
    """
    if account.id in services.replica.state.lapses.lapsed:
        return False
    now_ms, identity = services.replica.log_time_ms, services.replica.state.sign_on.identities.get(account.id)
    logins = (account.sessions.get(id) for id in (identity.logins if identity else ()))
    return has_password_login(services, account) or any(each and each.expires_ms > now_ms for each in logins)
