"""The client's hand-written calls about accounts, logins and tokens."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Literal

from raftchat.client.connection import authorization
from raftchat.client.generated.calls import PlainCalls
from raftchat.client.json_values import code_in, names, only_given
from raftchat.client.lazy import answers
from raftchat.client.paging import Pages, paged
from raftchat.client.paths import user_path


@dataclass(frozen=True, slots=True)
class NewToken:
    token: str = field(repr=False)
    """The secret, for `Client(token=…)`. No node shows it again."""
    session: answers.Session


class AccountCalls(PlainCalls):
    async def login(self, user: str, password: str, *, code: str | None = None) -> None:
        """Use this account until `logout`, also in new streams.

        `user`: its name or mail address. `code`: of its second factor, if it has one.
        """
        body = only_given({"User": user, "Password": password, "Code": code})
        # A code works only once, so a repeated request would be refused for the wrong reason.
        answer = await self._request("POST", "/login", json=body, idempotent=code is None)
        self._headers.update(authorization(answer.json()["Token"]))
        self._http.cookies.clear()  # The login cookie is for browsers.

    async def use_reset_link(self, link: str, password: str, *, code: str | None = None) -> None:
        """Choose a password with a reset link, or the code at its end, and log in. All other sessions end."""
        body = only_given({"Code": code_in(link), "Password": password, "FactorCode": code})
        answer = await self._request("POST", "/login/reset", json=body, idempotent=False)
        self._headers.update(authorization(answer.json()["Token"]))
        self._http.cookies.clear()

    async def check_reset_link(self, link: str) -> str:
        """The name of the link's account. Raises Refused if the link lets nobody in."""
        answer = await self._request("POST", "/login/reset/check", json={"Code": code_in(link)})
        return str(answer.json()["User"])

    async def logout(self) -> None:
        """End the login and invalidate its token."""
        await self._request("POST", "/logout")
        self._headers.pop("Authorization", None)

    async def people(self, contains: str = "", *, limit: int = 100) -> tuple[str, ...]:
        """The account names of `find_people`."""
        return tuple(each.user for each in await self.find_people(contains, limit))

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
            "Rooms": names(rooms),
            "ExpiresIn": expires_in,
            "ReadOnly": read_only or None,
        }
        value = await self._call("POST", f"{_account_path(user)}/tokens", body=body, idempotent=False)
        return NewToken(value["Token"], answers.Session.from_json(value))

    async def sessions(self, *, user: str | None = None) -> tuple[answers.Session, ...]:
        """Your logins and API tokens. Administrators may name another `user`."""
        return tuple(map(answers.Session.from_json, await self._get(f"{_account_path(user)}/sessions")))

    async def revoke_session(self, session_id: int, *, user: str | None = None) -> None:
        """End one login or API token."""
        await self._request("DELETE", f"{_account_path(user)}/sessions/{int(session_id)}")

    async def revoke_sessions(self, *, user: str | None = None) -> None:
        """End all your sessions but this one, or all sessions of `user`."""
        await self._request("DELETE", f"{_account_path(user)}/sessions")

    @paged
    async def users(self, contains: str = "") -> Pages[answers.Account]:
        """Every account whose name contains this text. For administrators; others have `people`."""
        async for page in self._pages("/users", only_given({"contains": contains or None})):
            yield map(answers.Account.from_json, page)

    async def create_user(
        self, user: str, password: str, *, role: str | None = None, until: datetime | None = None
    ) -> answers.Account:
        """Create an account for somebody else, who would use `register`. The rest is as for `set_role`."""
        body = only_given({"User": user, "Password": password, "Role": role, "Until": until and until.isoformat()})
        return answers.Account.from_json((await self._request("POST", "/users", json=body)).json())

    async def set_role(self, user: str, role: str, *, until: datetime | Literal["never"] | None = None) -> None:
        """Give an account the role `admin`, `member` or `external`. For administrators.

        An external account is disabled at `until`. Without that, it keeps the end that it has.
        """
        body: dict[str, str | None] = {"Role": role}
        if until is not None:
            body["Until"] = None if until == "never" else until.isoformat()
        await self._request("PUT", f"{user_path(user)}/role", json=body)

    async def set_profile(
        self,
        *,
        display_name: str | None = None,
        title: str | None = None,
        status: str | None = None,
        email: str | None = None,
        user: str | None = None,
        status_until: datetime | None = None,
        shared: bool = False,
    ) -> answers.Profile:
        """Change a profile. None leaves a text as it is, and an empty one removes it.

        `user` and `email` are for administrators. `shared` allows an `email` that another account has.
        Your own status is removed at `status_until`. A new one without that has no end.
        """
        if status_until is not None and user is not None:
            raise ValueError("only your own status can have an end")
        if email is not None and user is None:
            raise ValueError("only an administrator sets an e-mail address: name the user")
        texts = {"DisplayName": display_name, "Title": title, "Status": status, "Email": email}
        body = {**texts, "StatusUntil": status_until}
        path = f"{_account_path(user)}/profile"
        return answers.Profile.from_json(await self._call("PUT", path, query={"shared": shared or None}, body=body))

    async def all_people(self) -> tuple[answers.Profile, ...]:
        """Everybody, without e-mail addresses. `stream(people=True)` tells of changes."""
        return tuple(map(answers.Profile.from_json, (await self._get("/team/people"))["People"]))

    async def grants(self, *, user: str | None = None, language: str | None = None) -> tuple[answers.Grant, ...]:
        """What you made that gives access. Administrators may name another `user`. Descriptions are in `language`."""
        path = f"{_account_path(user)}/grants"
        return tuple(map(answers.Grant.from_json, await self._get(path, **only_given({"language": language}))))

    async def confirm_mail_address(self, link: str) -> None:
        """Confirm your address with the link from its mail, or the code at its end."""
        await self._request("PUT", "/me/mail/address", json={"Code": code_in(link)})

    async def add_device(self, subscription: Mapping[str, Any], *, page: str | None = None) -> answers.Device:
        """Have your pushes sent to a browser, whose `PushSubscription` is given as JSON.

        `page`: the web client's address, which a tap opens.
        The device ends with this client's login or token.
        """
        body = {**subscription, **only_given({"Page": page})}
        return answers.Device.from_json((await self._request("POST", "/me/devices", json=body)).json())


def _account_path(user: str | None) -> str:
    return "/me" if user is None else user_path(user)
