"""The client's calls about accounts, logins and tokens."""

from __future__ import annotations

from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Literal

from raftchat.client.connection import Connection, authorization, names, only_given
from raftchat.client.paths import user_path


@dataclass(frozen=True, slots=True)
class Account:
    id: int
    user: str
    role: str
    """`admin`, `member` or `external`."""
    disabled: bool
    created_at: datetime
    until: datetime | None = None
    """When an external account is disabled."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Account:
        created_at = datetime.fromisoformat(value["CreatedAt"])
        until = datetime.fromisoformat(value["Until"]) if "Until" in value else None
        return cls(value["ID"], value["User"], value["Role"], value["Disabled"], created_at, until)


@dataclass(frozen=True, slots=True)
class Session:
    """A login or an API token, without its secret."""

    id: int
    kind: str
    """`login` or `api`."""
    label: str
    rooms: tuple[str, ...] | None
    """The rooms that it is limited to. None: all."""
    created_at: datetime
    expires_at: datetime | None
    current: bool
    """This client uses it."""
    read_only: bool = False
    created_by: str | None = field(default=None, compare=False)
    """In `sessions`: the administrator who made this token for the account. Empty if they have no account."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Session:
        return cls(
            value["ID"],
            value["Kind"],
            value["Label"],
            None if value["Rooms"] is None else tuple(value["Rooms"]),
            datetime.fromisoformat(value["CreatedAt"]),
            datetime.fromisoformat(value["ExpiresAt"]) if value["ExpiresAt"] else None,
            value["Current"],
            value.get("ReadOnly", False),
            value.get("CreatedBy"),
        )


@dataclass(frozen=True, slots=True)
class NewToken:
    token: str = field(repr=False)
    """The secret, for `Client(token=…)`. No node shows it again."""
    session: Session


@dataclass(frozen=True, slots=True)
class ResetLink:
    url: str = field(repr=False)
    """Whoever has it gets into the account. No node shows it again."""
    expires_at: datetime


class AccountCalls(Connection):
    async def login(self, user: str, password: str, *, code: str | None = None) -> None:
        """Use this account until `logout`, also in new streams. `code`: of its second factor, if it has one."""
        body = only_given({"User": user, "Password": password, "Code": code})
        # A code works only once, so a repeated request would be refused for the wrong reason.
        answer = await self._request("POST", "/login", json=body, idempotent=code is None)
        self._headers.update(authorization(answer.json()["Token"]))
        self._http.cookies.clear()  # The login cookie is for browsers.

    async def use_reset_link(self, link: str, password: str, *, code: str | None = None) -> None:
        """Choose a password with a reset link, or the code at its end, and log in. All other sessions end."""
        body = only_given({"Code": link.rpartition("/")[2], "Password": password, "FactorCode": code})
        answer = await self._request("POST", "/login/reset", json=body, idempotent=False)
        self._headers.update(authorization(answer.json()["Token"]))
        self._http.cookies.clear()

    async def check_reset_link(self, link: str) -> str:
        """The name of the link's account. Raises Refused if the link lets nobody in."""
        answer = await self._request("POST", "/login/reset/check", json={"Code": link.rpartition("/")[2]})
        return str(answer.json()["User"])

    async def logout(self) -> None:
        """End the login and invalidate its token."""
        await self._request("POST", "/logout")
        self._headers.pop("Authorization", None)

    async def me(self) -> Account:
        """The account of the token. Raises Refused for a guest."""
        return Account.from_json(await self._get("/me"))

    async def change_password(self, password: str, new_password: str) -> None:
        """Change your own password. Your other logins end."""
        body = {"Password": password, "NewPassword": new_password}
        await self._request("PUT", "/me/password", json=body, idempotent=False)

    async def people(self, contains: str = "", *, limit: int = 100) -> tuple[str, ...]:
        """The account names of `find_people`."""
        return tuple(value["User"] for value in await self._get("/me/people", contains=contains, limit=limit))

    async def online(self) -> tuple[str, ...]:
        """The names of the accounts that have a stream with `presence`."""
        return tuple(value["User"] for value in await self._get("/me/presence"))

    async def create_token(
        self,
        label: str = "",
        *,
        rooms: Sequence[str] | None = None,
        expires_in: str | int | None = None,
        read_only: bool = False,
        user: str | None = None,
    ) -> NewToken:
        """An API token for a program. It needs `login`. Administrators may name another `user`.

        `rooms` limits the token to these. `expires_in`: seconds, or a text such as "30d". A `read_only` token changes
        nothing.
        """
        body = {
            "Label": label,
            "Rooms": None if rooms is None else names(rooms),
            "ExpiresIn": expires_in,
            "ReadOnly": read_only or None,
        }
        response = await self._request("POST", f"{_account_path(user)}/tokens", json=only_given(body), idempotent=False)
        value = response.json()
        return NewToken(value["Token"], Session.from_json(value))

    async def sessions(self, *, user: str | None = None) -> tuple[Session, ...]:
        """Your logins and API tokens. Administrators may name another `user`."""
        return tuple(map(Session.from_json, await self._get(f"{_account_path(user)}/sessions")))

    async def revoke_session(self, session_id: int, *, user: str | None = None) -> None:
        """End one login or API token."""
        await self._request("DELETE", f"{_account_path(user)}/sessions/{int(session_id)}")

    async def revoke_sessions(self, *, user: str | None = None) -> None:
        """End all your sessions but this one, or all sessions of `user`."""
        await self._request("DELETE", f"{_account_path(user)}/sessions")

    async def users(self, contains: str = "") -> AsyncIterator[Account]:
        """Every account whose name contains this text. For administrators; others have `people`."""
        async for value in self._items("/users", only_given({"contains": contains or None})):
            yield Account.from_json(value)

    async def user(self, user: str) -> Account:
        """For administrators."""
        return Account.from_json(await self._get(user_path(user)))

    async def create_user(
        self, user: str, password: str, *, role: str | None = None, until: datetime | None = None
    ) -> Account:
        """Create an account for somebody else, who would use `register`. The rest is as for `set_role`."""
        body = only_given({"User": user, "Password": password, "Role": role, "Until": until and until.isoformat()})
        return Account.from_json((await self._request("POST", "/users", json=body)).json())

    async def delete_user(self, user: str, *, delete_rooms: bool = False) -> None:
        """For administrators. `delete_rooms`: also if that erases private rooms, which `sole_rooms` lists."""
        await self._request("DELETE", user_path(user), params=only_given({"delete_rooms": delete_rooms or None}))

    async def disable_user(self, user: str) -> None:
        """End all sessions of an account, and refuse new logins. For administrators."""
        await self._request("POST", f"{user_path(user)}/disable")

    async def enable_user(self, user: str) -> None:
        """For administrators."""
        await self._request("POST", f"{user_path(user)}/enable")

    async def set_role(self, user: str, role: str, *, until: datetime | Literal["never"] | None = None) -> None:
        """`admin`, `member` or `external`. For administrators.

        An external account is disabled at `until`. Without that, it keeps the end that it has.
        """
        body: dict[str, str | None] = {"Role": role}
        if until is not None:
            body["Until"] = None if until == "never" else until.isoformat()
        await self._request("PUT", f"{user_path(user)}/role", json=body)

    async def set_password(self, user: str, password: str) -> None:
        """Set an account's password, and end all its sessions. For administrators."""
        await self._request("PUT", f"{user_path(user)}/password", json={"Password": password})

    async def create_reset_link(
        self, user: str, *, expires_in: str | int | None = None, address: str | None = None
    ) -> ResetLink:
        """A link into the account, which replaces its earlier one. `address`: of the web client. For administrators."""
        body = only_given({"ExpiresIn": expires_in, "Address": address})
        value = (await self._request("POST", f"{user_path(user)}/reset-link", json=body)).json()
        return ResetLink(value["URL"], datetime.fromisoformat(value["ExpiresAt"]))

    async def unlink_user(self, user: str) -> None:
        """Separate an account from its person at the provider of single sign-on. For administrators."""
        await self._request("DELETE", f"{user_path(user)}/sign-on")


def _account_path(user: str | None) -> str:
    return "/me" if user is None else user_path(user)
