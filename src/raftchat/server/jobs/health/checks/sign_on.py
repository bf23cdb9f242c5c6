"""Checks that the options of single sign-on fit the accounts, and keep strangers and leavers out."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from urllib.parse import urlsplit

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Account
from raftchat.config import Config
from raftchat.server.jobs.health.facts import Facts, Finding, counted, listed

_PUBLIC_PROVIDERS = ("accounts.google.com", "appleid.apple.com", "codeberg.org", "gitlab.com", "login.live.com")
"""The hosts of issuers at which anybody can get an account."""


def _issuer(facts: Facts) -> Iterator[Finding]:
    """Report an OIDC issuer that is not configured, but has more enabled accounts than the configured issuers."""
    config, accounts = facts.config, facts.state.accounts.by_id
    if not config.oidc_issuer:
        return
    linked = Counter(each.issuer for id, each in facts.state.sign_on.identities.items() if not accounts[id].disabled)
    known = linked.pop(config.oidc_issuer, 0) + linked.pop(config.oidc_former_issuer, 0)
    for issuer, count in linked.most_common(1):
        if count > known:
            yield Finding(
                "sign_on_issuer_changed",
                0,
                f"Single sign-on does not find {counted(count, 'account')} of the issuer {issuer}, because the nodes "
                f"have the issuer {config.oidc_issuer}.",
                "If only the provider's URL has changed, give all nodes the old one as `--oidc-former-issuer`, and run "
                "`raft-chat restart`. If it is another provider, send people a link from `raft-chat user reset-link "
                "NAME`, by which they connect their account.",
            )


def _strangers(facts: Facts) -> Iterator[Finding]:
    config = facts.config
    is_closed = facts.state.team.closed or config.auth == "required"
    host = urlsplit(config.oidc_issuer).hostname
    if is_closed and host in _PUBLIC_PROVIDERS and config.oidc_allow_everybody:
        yield Finding(
            "sign_on_admits_all",
            0,
            f"The chat is closed to guests, but anybody with an account at {host} gets in by single sign-on.",
            "On all nodes, replace `--oidc-allow-everybody` with `--oidc-allowed-domains` or `--oidc-allowed-groups`, "
            "and run `raft-chat restart`. Then look for strangers in `raft-chat user list`.",
        )


def _unchecked(facts: Facts) -> Iterator[Finding]:
    """Report linked accounts that `--oidc-disable-leavers` cannot watch, and that have a way in beside the provider."""
    config, state = facts.config, facts.state
    if not config.oidc_disable_leavers:
        return
    accounts = (state.accounts.by_id[id] for id in state.sign_on.identities if id not in state.renewals.by_account)
    if names := [each.name for each in accounts if not each.disabled and _has_other_way_in(each, config)]:
        yield Finding(
            "sign_on_unchecked",
            0,
            "Without a refresh token, the provider cannot be asked whether these people have left, so their accounts "
            f"would stay enabled: {listed(names)}",
            "Ask them to log out and sign on once, or disable those who have left. If that does not help, allow the "
            "client the scope `offline_access` at the provider.",
        )


def _has_other_way_in(account: Account, config: Config) -> bool:
    if account.password_hash and (account.is_admin or account.is_external or not config.oidc_only):
        return True
    return any(each.kind is SessionKind.API for each in account.sessions.values())


OF_MEMBER = ()
OF_CLUSTER = (_issuer, _strangers, _unchecked)
