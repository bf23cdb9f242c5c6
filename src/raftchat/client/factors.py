"""The client's calls about second factors. Only a browser can add a passkey, or log in with one."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from raftchat.client.connection import Connection
from raftchat.client.paths import user_path


@dataclass(frozen=True, slots=True)
class Passkey:
    id: int
    label: str
    site: str
    """The host name at which it works."""
    created_at: datetime
    used_at: datetime | None

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Passkey:
        used_at = datetime.fromisoformat(value["UsedAt"]) if value["UsedAt"] else None
        return cls(value["ID"], value["Label"], value["Site"], datetime.fromisoformat(value["CreatedAt"]), used_at)


@dataclass(frozen=True, slots=True)
class Factors:
    totp: bool
    passkeys: tuple[Passkey, ...]
    recovery_codes_left: int
    required: bool
    """The team requires a factor of this account."""


@dataclass(frozen=True, slots=True)
class TotpSecret:
    secret: str = field(repr=False)
    uri: str = field(repr=False)


@dataclass(frozen=True, slots=True)
class FactorRule:
    required: str
    """`nobody`, `administrators` or `everybody`."""
    missing: tuple[str, ...]
    """The accounts that need a factor and have none."""


class FactorCalls(Connection):
    """Changes need `login`, not an API token."""

    async def factors(self) -> Factors:
        """Your second factors."""
        value = await self._get("/me/factors")
        passkeys = tuple(map(Passkey.from_json, value["Passkeys"]))
        return Factors(value["TOTP"], passkeys, value["RecoveryCodesLeft"], value["Required"])

    async def begin_totp(self, password: str) -> TotpSecret:
        """A secret for an authenticator app. Nothing changes until `confirm_totp`."""
        value = (await self._request("POST", "/me/totp", json={"Password": password})).json()
        return TotpSecret(value["Secret"], value["URI"])

    async def confirm_totp(self, code: str, *, keep_recovery_codes: bool = True) -> tuple[str, ...]:
        """Turn the app on with its first code. Returns new recovery codes, which no node shows again.

        If the account has unused ones, these stay and the result is empty, unless `keep_recovery_codes` is false.
        """
        body = {"Code": code, "KeepRecoveryCodes": keep_recovery_codes}
        answer = await self._request("PUT", "/me/totp", json=body, idempotent=False)
        return tuple(answer.json()["RecoveryCodes"])

    async def remove_totp(self, password: str) -> None:
        await self._request("DELETE", "/me/totp", json={"Password": password})

    async def remove_passkey(self, passkey_id: int, password: str) -> None:
        await self._request("DELETE", f"/me/passkeys/{int(passkey_id)}", json={"Password": password})

    async def replace_recovery_codes(self, password: str) -> tuple[str, ...]:
        """The earlier ones stop working."""
        answer = await self._request("POST", "/me/recovery-codes", json={"Password": password})
        return tuple(answer.json()["RecoveryCodes"])

    async def create_login_code(self, password: str) -> str:
        """A `code` for one `login` within ten minutes, where your passkey does not work."""
        return str((await self._request("POST", "/me/login-code", json={"Password": password})).json()["Code"])

    async def factor_rule(self) -> FactorRule:
        """For administrators."""
        value = await self._get("/team/factors")
        return FactorRule(value["Required"], tuple(value["Missing"]))

    async def require_factor(self, required: str) -> None:
        """Of `nobody`, `administrators` or `everybody`. For administrators."""
        await self._request("PUT", "/team/factors", json={"Required": required})

    async def remove_factors(self, user: str) -> None:
        """For somebody who has lost their device. Their logins end. For administrators."""
        await self._request("DELETE", f"{user_path(user)}/factors")
