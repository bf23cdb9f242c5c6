"""Checks that the options of single sign-on fit the accounts, and keep strangers out."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from urllib.parse import urlsplit

from raftchat.server.jobs.health.facts import Facts, Finding, counted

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
    if is_closed and host in _PUBLIC_PROVIDERS and not (config.oidc_allowed_domains or config.oidc_allowed_groups):
        yield Finding(
            "sign_on_admits_all",
            0,
            f"The chat is closed to guests, but anybody with an account at {host} gets in by single sign-on.",
            "Give all nodes `--oidc-allowed-domains` or `--oidc-allowed-groups`, and run `raft-chat restart`. Then "
            "look for strangers in `raft-chat user list`.",
        )


OF_MEMBER = ()
OF_CLUSTER = (_issuer, _strangers)
