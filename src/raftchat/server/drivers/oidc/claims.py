"""What the provider's claims mean here: whether the person is admitted, their role, and their names."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import count
from typing import Any

from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.accounts.names import check_account_name
from raftchat.chat.accounts.profile_texts import fitted_email, fitted_name
from raftchat.chat.errors import Refused
from raftchat.config import Config
from raftchat.server.drivers.oidc.failures import Failed, quoted
from raftchat.server.drivers.oidc.provider import GOOGLE, Claims

_NAME_MAX_CHARACTERS = 40


class Person:
    """Claims come from both sources, the ID token first. Authelia has the profile only in UserInfo, and Entra has the
    groups only in the ID token."""

    def __init__(self, claims: Claims, config: Config) -> None:
        self._claims, self._config = claims, config
        self.subject: str = claims.id_token["sub"]
        self.email = fitted_email(self._text("email"))
        whole_name = self._text(config.oidc_name_claim) or f"{self._text('given_name')} {self._text('family_name')}"
        self.name = fitted_name(whole_name)
        groups = self._claim(config.oidc_groups_claim)
        self.has_groups_claim = groups is not None
        if type(groups) is dict:  # Zitadel maps each role to the organisations that gave it.
            groups = [name for name, value in groups.items() if value or value == {}]
        self._groups = [each for each in (groups if type(groups) is list else [groups]) if type(each) is str]

    @property
    def role(self) -> Role | None:
        """Return the role that the person's groups give, or None without `--oidc-admin-group`."""
        if not self._config.oidc_admin_group:
            return None
        return Role.ADMIN if self._config.oidc_admin_group in self._groups else Role.MEMBER

    @property
    def verified_email(self) -> str:
        """Return the person's address if the provider vouches for it, or else an empty string."""
        # One source must not vouch for the other's address.
        sources = (each for each in self._claims if each.get("email") == self.email)
        is_verified = any(
            each.get("email_verified") is True or each.get("email_verified") == "true" for each in sources
        )
        return self.email if is_verified else ""

    @property
    def about_groups(self) -> str:
        """For the operator who wonders why a group has no effect."""
        claim = self._config.oidc_groups_claim
        if self._claim(claim) is not None:
            return f"the claim {claim} has {quoted(self._groups)}"
        overflows = "_claim_names" in self._claims.id_token
        return f"there is no claim {claim}{', because the provider has too many groups to send' if overflows else ''}"

    @property
    def is_in_allowed_group(self) -> bool:
        return any(group in self._groups for group in self._config.oidc_allowed_groups)

    @property
    def is_admitted_by_rule(self) -> bool:
        """Whether `require_admitted` has more to go by than that the provider knows the person."""
        config = self._config
        has_rule = config.oidc_allowed_groups or config.oidc_allowed_domains or config.oidc_allow_everybody
        return bool(has_rule) or self.role is Role.ADMIN

    @property
    def has_claims_of_rule(self) -> bool:
        """Whether the claims can tell a leaver. Some providers leave the groups out when they refresh a token."""
        config = self._config
        return bool(self.has_groups_claim if config.oidc_allowed_groups else self.email)

    def require_admitted(self) -> None:
        """One group or one domain is enough. Raises Failed `sign_on_not_admitted`."""
        config, reasons = self._config, []
        if config.oidc_allowed_groups:
            if self.is_in_allowed_group:
                return
            reasons.append(self.about_groups)
        if config.oidc_allowed_domains:
            if not (reason := self._against_domain()):
                return
            reasons.append(reason)
        if reasons:
            who = f"{quoted(self.email or self.name)} (sub {quoted(self.subject)})"
            raise Failed("sign_on_not_admitted", f"{who} is not admitted: {', and '.join(reasons)}")

    def _against_domain(self) -> str:
        domain = self.email.rpartition("@")[2]
        if not domain.isascii() or domain.lower() not in (each.lower() for each in self._config.oidc_allowed_domains):
            return "the address is in no allowed domain"
        if not self.verified_email:
            return "email_verified is not true"
        # Anybody can open a private Google account with their address at work, and keep it when they leave.
        if self._config.oidc_issuer == GOOGLE and not self._claims.id_token.get("hd"):
            return "it is a private Google account, without the claim hd"
        return ""

    def wanted_names(self) -> Iterator[str]:
        """The valid account names that the claims suggest, the best first."""
        wishes = (self._text(self._config.oidc_username_claim), self.email, self.name)
        cut = (fitted_name(wish.partition("@")[0])[:_NAME_MAX_CHARACTERS] for wish in wishes)
        return filter(self._is_valid, map(fitted_name, cut))

    def account_names(self) -> Iterator[str]:
        """Names to try for a new account: the best one, then that with a number."""
        name = next(self.wanted_names(), "person")
        yield name
        yield from (f"{name}-{number}" for number in count(2))

    def _is_valid(self, name: str) -> bool:
        try:
            check_account_name(name, self._config)
            check_account_name(f"{name}-1000000", self._config)
        except Refused:
            return False
        return True

    def _text(self, name: str) -> str:
        value = self._claim(name)
        return value if type(value) is str else ""

    def _claim(self, name: str) -> Any:
        """A name that no claim has is read as a path, such as `realm_access.roles`."""
        for source in self._claims:
            value: Any = source
            for step in [name] if name in source else name.split("."):
                value = value.get(step) if type(value) is dict else None
            if value is not None:
                return value
        return None
