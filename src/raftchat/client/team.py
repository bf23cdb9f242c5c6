"""The client's hand-written calls about the team: its profile, invite links, groups and emoji."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime
from typing import Any

from raftchat.client.generated.calls import PlainCalls
from raftchat.client.json_values import code_in, names, null_if_none, only_given
from raftchat.client.lazy import answers
from raftchat.client.paths import segment


class TeamCalls(PlainCalls):
    async def rename_team(self, name: str) -> None:
        """Give the team a name. For administrators."""
        await self._request("PUT", "/team/profile", json={"Name": name})

    async def set_closed(self, closed: bool) -> None:
        """In a closed team, only accounts read and post, and only administrators create or invite them."""
        await self._request("PUT", "/team/profile", json={"Closed": closed})

    async def register(
        self,
        user: str,
        password: str,
        *,
        invite: str | None = None,
        setup: str | None = None,
        closed: bool | None = None,
    ) -> None:
        """Create an account. `invite`, `setup`: such a link, or the code at its end.

        `closed`, with `setup`: false leaves the team open. Otherwise the setup closes it.
        """
        if closed is not None and setup is None:
            raise ValueError("closed needs a setup link; an administrator calls set_closed")
        body = {"User": user, "Password": password, **_codes(invite, setup), "Closed": closed}
        await self._request("POST", "/users", json=only_given(body))

    async def check_link(self, *, invite: str | None = None, setup: str | None = None) -> Mapping[str, Any]:
        """Who invites and to which rooms, as JSON has it. Raises Refused if `register` would not take the link."""
        return dict((await self._request("POST", "/team/check", json=_codes(invite, setup))).json())

    async def set_up_team(self, setup: str, *, closed: bool | None = None) -> None:
        """Make the account that is logged in the first administrator. `setup`: the setup link, or its code.

        That closes the team, unless `closed` is false.
        """
        await self._request("POST", "/team/setup", json=only_given({**_codes(None, setup), "Closed": closed}))

    async def create_invite(
        self,
        *,
        expires_in: str | int | None = None,
        uses: int | None = None,
        rooms: Sequence[str] = (),
        external: bool = False,
        until: datetime | None = None,
    ) -> answers.Invite:
        """Create an invite link. A retry may leave another invite whose link nobody has.

        `expires_in`: seconds, or a text such as "30d".
        `external`: its accounts see only `rooms`, and are disabled at `until`. Without `uses`, an invite for external
        people or a private room works once.
        """
        body = _invite_body(expires_in, uses, rooms, external, until)
        return answers.Invite.from_json(await self._call("POST", "/invites", body=body))

    async def mail_invites(
        self,
        addresses: Sequence[str],
        *,
        expires_in: str | int | None = None,
        rooms: Sequence[str] = (),
        external: bool = False,
        until: datetime | None = None,
        language: str | None = None,
    ) -> answers.MailedInvites:
        """Mail each of at most 100 addresses an invite for one person. The options are those of `create_invite`.

        Look at `unsent`: the call raises Refused only if no address gets an invite.
        """
        body = _invite_body(expires_in, 1, rooms, external, until) | {"Mail": names(addresses), "Language": language}
        return answers.MailedInvites.from_json(
            await self._call("POST", "/invites", body=body, idempotent=False, is_slow=True)
        )

    async def invites(self) -> tuple[answers.Invite, ...]:
        """The invite links, newest first."""
        return tuple(
            map(answers.Invite.from_json, (await self._request("GET", "/invites", params={"list": True})).json())
        )

    async def groups(self) -> dict[str, tuple[str, ...]]:
        """The accounts that `@name` mentions, by that name."""
        return {group["Name"]: tuple(group["Users"]) for group in await self._get("/team/groups")}

    async def group_owners(self) -> dict[str, tuple[str, ...]]:
        """The owners of each group, by its name."""
        return {group["Name"]: tuple(group.get("Owners", ())) for group in await self._get("/team/groups")}

    async def set_group(self, name: str, users: Iterable[str] | None, *, owners: Iterable[str] | None = None) -> None:
        """Create a group, or replace its people or owners. With both None, remove it, which takes an administrator."""
        path = f"/team/groups/{segment(name)}"
        if users is None and owners is None:
            await self._request("DELETE", path)
        else:
            lists = {"Users": users, "Owners": owners}
            await self._request("PUT", path, json={name: [*each] for name, each in lists.items() if each is not None})

    async def emoji(self) -> dict[str, str]:
        """The hash of each of the team's own emoji, by its name."""
        return {each["Name"]: each["Hash"] for each in await self._get("/team/emoji")}

    async def call_service(self) -> str:
        """The `url` of `call_settings`: the template of the URLs of meetings."""
        return (await self.call_settings()).url

    async def set_call_service(self, url: str) -> None:
        """Set the meeting service, such as `https://meet.example.org/{id}`. For administrators."""
        await self.set_calls(url=url)


def _invite_body(
    expires_in: str | int | None, uses: int | None, rooms: Sequence[str], external: bool, until: datetime | None
) -> dict[str, Any]:
    body = {"ExpiresIn": null_if_none(expires_in), "Uses": null_if_none(uses), "Rooms": names(rooms)}
    return body | {"Role": "external" if external else None, "Until": until and until.isoformat()}


def _codes(invite: str | None, setup: str | None) -> dict[str, str]:
    return {member: code_in(link) for member, link in only_given({"Invite": invite, "Setup": setup}).items()}
