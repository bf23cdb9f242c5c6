"""The options of `raft-chat serve` for single sign-on, and their checks. None of them asks the provider."""

from __future__ import annotations

import logging
import os
import stat
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import click

from raftchat.cli.param_types import Age, GivenPath
from raftchat.cli.settings import option
from raftchat.common import permissions, text_files
from raftchat.common.units import format_duration
from raftchat.config import Config
from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.peers.listen import is_loopback

log = logging.getLogger(__name__)

_LOGIN_AGE_MIN_MS = 60_000


class Issuer(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    """Kept as it is written, because tokens must name exactly this text."""

    name = "url"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        # Imported late: `chat` would delay the start of every node.
        from raftchat.chat.addresses import target_of

        url = str(value).strip()
        try:
            target = target_of(url)
        except ValueError:
            target = None
        if target is None or "?" in url or "/.well-known/" in url:
            self.fail(f"{url!r} is not an issuer like https://login.example.org/realms/team", param, ctx)
        if target.scheme == "http" and not is_loopback(target.host):
            self.fail(f"{url!r} must begin with https://, unless the provider is on this machine", param, ctx)
        return url


class Names(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    """Separated by commas. A list in the TOML file may have names with commas, as LDAP's groups are."""

    name = "a,b"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> tuple[str, ...]:
        given = value if isinstance(value, list | tuple) else str(value).split(",")
        names = tuple(str(name).strip() for name in given)
        if "" in names:
            self.fail(f"{value!r} has an empty name", param, ctx)
        return names


def sign_on_options[F: Callable[..., Any]](function: F) -> F:
    """Add the options. The command receives them under the field names of `Config`, for `settings_of`."""
    defaults = Config()
    for add in reversed(
        [
            option(
                "--oidc-issuer",
                type=Issuer(),
                help="Turns single sign-on on: the OpenID Connect provider's issuer, exactly as its tokens name it."
                " Register the chat's address with /login/oidc/callback there. Give all nodes the same options.",
            ),
            option("--oidc-client-id", help="The chat's client ID at the provider."),
            option(
                "--oidc-client-secret-file",
                type=GivenPath(dir_okay=False),
                help="File with the client's secret. It is read at each sign-on, so a new one needs no restart.",
            ),
            option("--oidc-allowed-groups", type=Names(), help="Admit the people in one of these groups."),
            option(
                "--oidc-allowed-domains",
                type=Names(),
                help="Admit the people with a verified e-mail address in one of these domains.",
            ),
            option(
                "--oidc-allow-everybody",
                is_flag=True,
                help="Give an account to everybody whom the provider logs in. Without this, groups or domains, a"
                " newcomer to a closed team needs an invite.",
            ),
            option(
                "--oidc-admin-group",
                help="At each sign-on and renewal, this group's people become administrators, and all others members.",
            ),
            option(
                "--oidc-only", is_flag=True, help="Only administrators and external people may log in with a password."
            ),
            option("--oidc-label", help='The provider\'s name on the button "Continue with …".'),
            option("--oidc-scopes", type=Names(), default=",".join(defaults.oidc_scopes), help="Scopes to ask for."),
            option(
                "--oidc-no-offline-access",
                is_flag=True,
                help="Do not add the scope offline_access, with which the server renews logins while no page is open.",
            ),
            option("--oidc-username-claim", default=defaults.oidc_username_claim, help="Names a new account."),
            option("--oidc-name-claim", default=defaults.oidc_name_claim, help="Gives the display name."),
            option(
                "--oidc-groups-claim",
                default=defaults.oidc_groups_claim,
                help="Lists the groups. It may be a path, such as realm_access.roles.",
            ),
            option(
                "--oidc-login-age",
                "oidc_login_age_ms",
                type=Age(),
                default=format_duration(defaults.oidc_login_age_ms),
                help="How long a login lasts after the provider has last confirmed the person.",
            ),
            option(
                "--oidc-token-age",
                "oidc_token_age_ms",
                type=Age(),
                default=format_duration(defaults.oidc_token_age_ms),
                help="How long the API tokens, assistants and outgoing hooks of somebody without a password work after"
                " the provider has last confirmed the person. Their next sign-on resumes them.",
            ),
            option(
                "--oidc-disable-leavers",
                is_flag=True,
                help="Disable an account also if the provider refuses its refresh token until --oidc-login-age is over,"
                " and not only if its person has left the allowed groups. Refresh tokens must then not expire.",
            ),
            option(
                "--oidc-former-issuer",
                type=Issuer(),
                help="The same provider's earlier issuer, after its URL has changed. People keep their accounts.",
            ),
        ]
    ):
        function = add(function)
    return function


def settings_of(options: Mapping[str, Any]) -> dict[str, Any]:
    """The options without those for sign-on that are not set. Raises UsageError."""
    defaults = Config()
    own = {name: value for name, value in options.items() if name.startswith("oidc_")}
    given = {name: value for name, value in own.items() if value not in (None, "", getattr(defaults, name))}
    needed = ("oidc_issuer", "oidc_client_id", "oidc_client_secret_file")
    if given and (missing := [f"--{name.replace('_', '-')}" for name in needed if name not in given]):
        raise click.UsageError(f"single sign-on also needs {' and '.join(missing)}")
    if given.get("oidc_login_age_ms", _LOGIN_AGE_MIN_MS) < _LOGIN_AGE_MIN_MS:
        raise click.UsageError("--oidc-login-age must be at least 1m")
    if given.get("oidc_token_age_ms", _LOGIN_AGE_MIN_MS) < _LOGIN_AGE_MIN_MS:
        raise click.UsageError("--oidc-token-age must be at least 1m")
    if given.get("oidc_allow_everybody") and given.keys() & {"oidc_allowed_groups", "oidc_allowed_domains"}:
        raise click.UsageError("give either --oidc-allow-everybody, or allowed groups and domains")
    if given.get("oidc_disable_leavers") and given.get("oidc_no_offline_access"):
        raise click.UsageError("--oidc-disable-leavers needs refresh tokens, so leave out --oidc-no-offline-access")
    if given:
        given["oidc_client_secret_file"] = os.path.abspath(given["oidc_client_secret_file"])
    if "oidc_allowed_domains" in given:
        given["oidc_allowed_domains"] = tuple(domain.removeprefix("@") for domain in given["oidc_allowed_domains"])
    return {name: value for name, value in options.items() if name not in own} | given


def check_sign_on(config: Config) -> None:
    """Warn of a world-readable secret. Raises NodeFailed without a secret."""
    if not config.oidc_issuer:
        return
    try:
        if len(text_files.read(config.oidc_client_secret_file).strip().splitlines()) != 1:
            raise text_files.Unreadable(f"{config.oidc_client_secret_file} must have one line, the secret")
    except text_files.Unreadable as error:
        raise NodeFailed(CANNOT_START, f"--oidc-client-secret-file: {error}") from None
    secret = Path(config.oidc_client_secret_file).resolve()
    if secret.stat().st_mode & stat.S_IROTH and all(each.stat().st_mode & stat.S_IXOTH for each in secret.parents):
        log.warning(
            "Every user of this machine can read --oidc-client-secret-file: %s", permissions.to_close(str(secret))
        )
