"""The conversation with the provider: its metadata and keys, the address that logs in, tokens, and their claims.

Nothing is fetched before somebody signs on, so a provider that is down stops no node from starting.
"""

from __future__ import annotations

import asyncio
import base64
import math
import re
from collections.abc import Callable
from typing import Any, NamedTuple
from urllib.parse import quote, urlencode

import msgspec

from raftchat.chat.addresses import Target, target_of
from raftchat.chat.rate_limit import RateLimit
from raftchat.common import text_files
from raftchat.config import Config
from raftchat.server.drivers.oidc.attempt import Attempt, Purpose
from raftchat.server.drivers.oidc.failures import Failed, invalid, quoted, unavailable
from raftchat.server.drivers.oidc.fetch import Fetcher

GOOGLE = "https://accounts.google.com"
_CACHE_S = 3600
"""Metadata and keys are used for this long, so a key that the provider withdrew stops working."""
_UP_S = 2
"""A browser is sent only to a provider that answered within this time. A failure is remembered for as long."""
_KEY_FETCHES_PER_S, _KEY_FETCHES_BURST = 0.1, 3
_ACCESS_TOKEN = re.compile("[!-~]+")
_REFRESH_TOKEN_MAX_CHARACTERS = 16_384
_REFUSALS = ("invalid_grant", "invalid_request", "access_denied", "interaction_required")
"""A refresh token has ended. Dex says `invalid_request`. Other errors concern the client or the provider."""


class _Metadata(msgspec.Struct):
    """OpenID Connect Discovery, section 3."""

    issuer: str
    authorization_endpoint: str
    token_endpoint: str
    jwks_uri: str
    userinfo_endpoint: str | None = None
    token_endpoint_auth_methods_supported: list[str] | None = None
    scopes_supported: list[str] | None = None
    claims_supported: list[str] | None = None
    authorization_response_iss_parameter_supported: bool = False


class Claims(NamedTuple):
    id_token: dict[str, Any]
    user_info: dict[str, Any]

    @property
    def has_profile(self) -> bool:
        return any(self.user_info.get(name) for name in ("preferred_username", "name", "email"))


def refresh_token_in(tokens: dict[str, Any]) -> str:
    """Empty if the provider's answer has none."""
    token = tokens.get("refresh_token")
    return token if type(token) is str and len(token) <= _REFRESH_TOKEN_MAX_CHARACTERS else ""


class Provider:
    def __init__(self, config: Config, clock_s: Callable[[], float], time_ms: Callable[[], int]) -> None:
        self._config, self._clock_s, self._time_ms = config, clock_s, time_ms
        self._issuer = target_of(config.oidc_issuer)
        self._fetcher = Fetcher(config)
        self._metadata: _Metadata | None = None
        self._keys: list[Any] = []
        self._metadata_s = self._keys_s = self._failed_s = -math.inf
        self._failure = ""
        self._key_fetches = RateLimit(_KEY_FETCHES_PER_S, _KEY_FETCHES_BURST)
        # Many people sign on at the same time, and share one request.
        self._discovering, self._fetching_keys = asyncio.Lock(), asyncio.Lock()

    def client_secret(self) -> str:
        """Read at each use, so that a new secret needs no restart. Raises Failed."""
        try:
            return text_files.read(self._config.oidc_client_secret_file).strip()
        except text_files.Unreadable as error:
            raise unavailable(f"--oidc-client-secret-file: {error}") from None

    async def offers_offline_access(self) -> bool:
        """A provider need not list all its scopes, so `--oidc-scopes` counts too. Raises Failed."""
        metadata = await self._discovered(_UP_S)
        scopes = (*(metadata.scopes_supported or ()), *self._config.oidc_scopes)
        return metadata.issuer == GOOGLE or "offline_access" in scopes

    async def authorization_url(self, attempt: Attempt) -> str:
        """Raises Failed."""
        metadata = await self._discovered(_UP_S)
        endpoint = metadata.authorization_endpoint
        query = {
            "response_type": "code",
            "client_id": self._config.oidc_client_id,
            "redirect_uri": attempt.redirect_uri,
            "scope": " ".join(dict.fromkeys(("openid", *self._config.oidc_scopes))),
            "state": attempt.state,
            "nonce": attempt.nonce,
            "code_challenge": attempt.challenge,
            "code_challenge_method": "S256",
        }
        if attempt.purpose is Purpose.RENEW:
            query["prompt"] = "none"
        elif attempt.purpose is Purpose.LINK:
            # Somebody else may still be logged in at the provider in this browser. Google documents no `login`.
            query["prompt"] = "select_account" if self._config.oidc_issuer == GOOGLE else "login"
        if attempt.offline:
            if metadata.issuer == GOOGLE:
                query["access_type"] = "offline"
            elif "offline_access" not in self._config.oidc_scopes:
                query["scope"] += " offline_access"
            # The standard requires this prompt. Entra, known by this claim, does not, and may forbid people to consent.
            if "cloud_instance_name" not in (metadata.claims_supported or ()):
                query["prompt"] = f"{query.get('prompt', '')} consent".strip()
        return f"{endpoint}{'&' if '?' in endpoint else '?'}{urlencode(query, quote_via=quote)}"

    async def redeem(self, attempt: Attempt, code: str, issuer: str | None) -> dict[str, Any]:
        """The tokens. `code`, `issuer`: as the browser brought them back. Raises Failed."""
        metadata = await self._discovered(_CACHE_S)
        if issuer != metadata.issuer and (issuer or metadata.authorization_response_iss_parameter_supported):
            raise invalid(f"the browser came back from the issuer {quoted(issuer)}")  # RFC 9207
        form = {"code": code, "redirect_uri": attempt.redirect_uri, "code_verifier": attempt.verifier}
        # Keycloak says `not_allowed` if the person lacks its role offline_access.
        return await self._tokens(metadata, "authorization_code", form, ("not_allowed", "invalid_scope"))

    async def refresh(self, token: str) -> dict[str, Any]:
        """New tokens. Raises Failed, with `sign_on_refused` if the refresh token has ended."""
        # A request that times out may have spent the token, so it goes only to a provider that has just answered.
        return await self._tokens(await self._discovered(_UP_S), "refresh_token", {"refresh_token": token}, _REFUSALS)

    async def claims(self, tokens: dict[str, Any], nonce: str) -> Claims:
        """Raises Failed."""
        metadata = await self._discovered(_CACHE_S)
        if type(tokens.get("id_token")) is not str:
            raise invalid("the provider gave no ID token; it must allow the scope openid")
        id_token = await self._verified(metadata, tokens["id_token"], nonce)
        return Claims(id_token, await self._user_info(metadata, tokens, id_token["sub"]))

    async def refreshed_claims(self, tokens: dict[str, Any], subject: str) -> Claims:
        """The ID token is optional here, and may repeat the claims of the sign-on, so UserInfo wins. Raises Failed."""
        metadata, id_token = await self._discovered(_CACHE_S), {"sub": subject}
        if type(tokens.get("id_token")) is str:
            id_token = await self._verified(metadata, tokens["id_token"], None)
        if id_token["sub"] != subject:
            raise invalid("the ID token is about another sub than the sign-on")
        user_info = await self._user_info(metadata, tokens, subject)
        # One source's `email_verified` must not vouch for the other's address.
        newer = {name: value for name, value in user_info.items() if name not in ("email", "email_verified")}
        return Claims(id_token | newer, user_info)

    async def _user_info(self, metadata: _Metadata, tokens: dict[str, Any], subject: str) -> dict[str, Any]:
        if not metadata.userinfo_endpoint:
            return {}
        if type(access := tokens.get("access_token")) is not str or not _ACCESS_TOKEN.fullmatch(access):
            raise invalid("the provider gave no access token")
        # Going on without it would take a role from somebody whose groups are only there.
        user_info = await self._get(metadata.userinfo_endpoint, [("Authorization", f"Bearer {access}")])
        if user_info.get("sub") != subject:
            raise invalid("UserInfo is about another sub than the ID token")
        return user_info

    async def _tokens(
        self, metadata: _Metadata, grant_type: str, form: dict[str, str], refusals: tuple[str, ...]
    ) -> dict[str, Any]:
        """`refusals`: the errors that raise Failed `sign_on_refused`."""
        client_id, secret = self._config.oidc_client_id, self.client_secret()
        form = {"grant_type": grant_type, **form}
        headers = []
        if "client_secret_basic" in (metadata.token_endpoint_auth_methods_supported or ["client_secret_basic"]):
            pair = f"{quote(client_id, safe='')}:{quote(secret, safe='')}"  # RFC 6749, 2.3.1
            headers.append(("Authorization", f"Basic {base64.b64encode(pair.encode()).decode()}"))
        else:
            form |= {"client_id": client_id, "client_secret": secret}
        answer = await self._fetcher.ask(self._target(metadata.token_endpoint), headers, urlencode(form).encode())
        if answer.status != 200 or answer.members.get("error"):
            error, description = answer.members.get("error"), answer.members.get("error_description", "")
            what = "code" if "code" in form else "refresh token"
            reason = f"the provider refused the {what}: {quoted(error)} {quoted(description)}"
            if error in refusals:
                raise Failed("sign_on_refused", reason)
            hint = "; check --oidc-client-id and the client secret" if error != "invalid_grant" else ""
            raise invalid(reason + hint)
        return answer.members

    async def _verified(self, metadata: _Metadata, token: str, nonce: str | None) -> dict[str, Any]:
        # Imported late: it is rarely needed, and would delay every start.
        from raftchat.server.drivers.oidc.id_token import UnknownKey, verified_claims

        expected: dict[str, Any] = {"issuer": metadata.issuer, "client_id": self._config.oidc_client_id, "nonce": nonce}
        expected["now_s"], keys = self._time_ms() / 1000, self._keys
        try:
            return verified_claims(token, keys if self._are_keys_fresh else [], **expected)
        except UnknownKey:
            await self._fetch_keys(metadata, keys)
        try:
            return verified_claims(token, self._keys, **expected)
        except UnknownKey as error:
            raise invalid(str(error)) from None

    @property
    def _are_keys_fresh(self) -> bool:
        return self._clock_s() - self._keys_s < _CACHE_S

    async def _fetch_keys(self, metadata: _Metadata, tried: list[Any]) -> None:
        async with self._fetching_keys:
            if self._keys is not tried:
                return
            if not self._key_fetches.take(None, self._clock_s()):
                keys = (await self._get(metadata.jwks_uri)).get("keys")
                self._keys, self._keys_s = keys if type(keys) is list else [], self._clock_s()
            elif not self._are_keys_fresh:
                raise unavailable(f"{metadata.jwks_uri} has failed several times, and is not asked again yet")

    async def _discovered(self, age_max_s: float) -> _Metadata:
        if self._metadata is not None and self._clock_s() - self._metadata_s < age_max_s:
            return self._metadata
        async with self._discovering:
            if self._clock_s() - self._failed_s < _UP_S:
                raise unavailable(self._failure)
            if self._metadata is None or self._clock_s() - self._metadata_s >= age_max_s:
                try:
                    self._metadata, self._metadata_s = await self._discover(), self._clock_s()
                except Failed as failed:
                    self._failure, self._failed_s = failed.reason, self._clock_s()
                    raise
            return self._metadata

    async def _discover(self) -> _Metadata:
        issuer = self._config.oidc_issuer
        url = f"{issuer.rstrip('/')}/.well-known/openid-configuration"
        try:
            metadata = msgspec.convert(await self._get(url), _Metadata)
        except msgspec.ValidationError as error:
            raise unavailable(f"{url}: {error}") from None
        if metadata.issuer != issuer:
            raise unavailable(f"the provider's issuer is {quoted(metadata.issuer)}; --oidc-issuer must be exactly that")
        self._target(metadata.authorization_endpoint)
        return metadata

    async def _get(self, url: str, headers: list[tuple[str, str]] | None = None) -> dict[str, Any]:
        answer = await self._fetcher.ask(self._target(url), headers)
        if answer.status != 200:
            raise unavailable(f"{url}: it answered {answer.status} {quoted(answer.members.get('error', ''))}")
        return answer.members

    def _target(self, url: str) -> Target:
        try:
            target = target_of(url)
        except ValueError:
            target = None
        if target is None or target.scheme not in ("https", self._issuer.scheme):
            raise unavailable(f"the provider names the endpoint {quoted(url)}, which is no https:// URL")
        return target
