"""The client's calls about mail: the team's server, your own address, and mailed invites and links."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from raftchat.client.connection import names, only_given
from raftchat.client.team import Invite, TeamCalls, invite_body
from raftchat.client.types import time_or_none

_SLOW_TIMEOUT_S = 60.0
"""For requests that wait for the mail server, or for many commits."""


@dataclass(frozen=True, slots=True)
class MailSettings:
    url: str
    """The mail server, without its password. Empty: mail is not set up."""
    needs_password: bool
    """The node lacks the server's password, as after a restore."""
    sender: str
    address: str
    """The web client's URL, with which links begin."""
    on: bool
    texts: bool
    """Mails quote the messages that people missed."""
    per_minute: int
    waiting: int
    sent_at: datetime | None
    error: str
    """Why the last attempt since `sent_at` failed."""
    failed_at: datetime | None
    confirmed: int
    """The number of accounts with a confirmed address."""
    without_link: int
    """The number of accounts to which `mail_links` would mail a link."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> MailSettings:
        return cls(
            url=value["URL"],
            needs_password=value["NeedsPassword"],
            sender=value["From"],
            address=value["Address"],
            on=value["On"],
            texts=value["Texts"],
            per_minute=value["PerMinute"],
            waiting=value["Waiting"],
            sent_at=time_or_none(value["SentAt"]),
            error=value["Error"],
            failed_at=time_or_none(value["FailedAt"]),
            confirmed=value["Confirmed"],
            without_link=value["WithoutLink"],
        )


@dataclass(frozen=True, slots=True)
class MyMail:
    on: bool
    """The chat sends mail."""
    is_delayed: bool
    """The mail server takes no mail at present."""
    confirmed: str
    """The address that gets your mails. Empty: you get none."""
    unconfirmed: str
    """The address whose link you have yet to use."""
    suggested: str
    """The address in your profile. Confirming it needs no password."""
    needs_password: bool
    missed: bool
    """Mentions and direct messages that stay unread are mailed."""
    error: str
    """Why the last mail to you was given up."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> MyMail:
        fields = "On", "IsDelayed", "Confirmed", "Unconfirmed", "Suggested", "NeedsPassword", "Missed", "Error"
        return cls(*(value[name] for name in fields))


@dataclass(frozen=True, slots=True)
class UnsentInvite:
    mail: str
    code: str
    """As a problem's, such as `too_many_mails`."""
    detail: str


@dataclass(frozen=True, slots=True)
class MailedInvites:
    invites: tuple[Invite, ...]
    unsent: tuple[UnsentInvite, ...]
    """The addresses that got no invite."""
    is_delayed: bool
    """The mail server takes no mail at present."""


@dataclass(frozen=True, slots=True)
class MailedLinks:
    users: tuple[str, ...]
    without_address: tuple[str, ...]
    """The accounts that cannot log in either, but have no address."""


class MailCalls(TeamCalls):
    async def mail_settings(self) -> MailSettings:
        """Return the mail server, and how sending goes. For administrators."""
        return MailSettings.from_json(await self._get("/team/mail"))

    async def set_mail_settings(
        self,
        *,
        url: str | None = None,
        password: str | None = None,
        sender: str | None = None,
        address: str | None = None,
        on: bool | None = None,
        texts: bool | None = None,
        per_minute: int | None = None,
    ) -> MailSettings:
        """Change what is given, with an administrator's login. The first call needs `url` and `sender`.

        `url` is like `smtp://user@mail.example.org:587`. Another server or user needs the password again.
        """
        server = {"URL": url, "Password": password, "From": sender}
        change = only_given(server | {"Address": address, "On": on, "Texts": texts, "PerMinute": per_minute})
        return MailSettings.from_json((await self._request("PUT", "/team/mail", json=change)).json())

    async def remove_mail_server(self) -> None:
        """Remove the mail server, its password and the mails that wait. People's addresses stay confirmed."""
        await self._request("DELETE", "/team/mail")

    async def test_mail(self, to: str | None = None) -> str:
        """Send a test mail, by default to yourself, and return its address.

        Raises Refused `mail_not_sent` with the mail server's answer.
        """
        body = only_given({"To": to})
        response = await self._request("POST", "/team/mail/test", json=body, idempotent=False, timeout=_SLOW_TIMEOUT_S)
        return str(response.json()["To"])

    async def mail_links(self, *, language: str | None = None, dry_run: bool = False) -> MailedLinks:
        """Mail a personal link to everybody who cannot log in yet and has no valid one. For administrators."""
        body = only_given({"Language": language, "DryRun": dry_run})
        value = (await self._request("POST", "/team/mail/links", json=body, timeout=_SLOW_TIMEOUT_S)).json()
        return MailedLinks(tuple(value["Users"]), tuple(value["WithoutAddress"]))

    async def mail_invites(
        self,
        addresses: Sequence[str],
        *,
        expires_in: str | int | None = None,
        rooms: Sequence[str] = (),
        external: bool = False,
        until: datetime | None = None,
        language: str | None = None,
    ) -> MailedInvites:
        """Mail each of at most 100 addresses an invite for one person. The options are those of `create_invite`.

        Look at `unsent`: the call raises Refused only if no address gets an invite.
        """
        body = invite_body(expires_in, 1, rooms, external, until)
        body |= only_given({"Mail": names(addresses), "Language": language})
        response = await self._request("POST", "/invites", json=body, idempotent=False, timeout=_SLOW_TIMEOUT_S)
        value = response.json()
        unsent = (UnsentInvite(each["Mail"], each["Code"], each["Detail"]) for each in value["Unsent"])
        return MailedInvites(tuple(map(Invite.from_json, value["Invites"])), tuple(unsent), value["IsDelayed"])

    async def my_mail(self) -> MyMail:
        """Return your confirmed address, and whether unread messages are mailed there."""
        return MyMail.from_json(await self._get("/me/mail"))

    async def set_my_mail(self, *, missed: bool) -> None:
        """Turn mails about unread mentions and direct messages on or off."""
        await self._request("PUT", "/me/mail", json={"Missed": missed})

    async def begin_mail_address(self, email: str, *, password: str | None = None) -> None:
        """Mail the link that confirms an address as yours. The address in your profile needs no password."""
        body = only_given({"Email": email, "Password": password})
        await self._request("POST", "/me/mail/address", json=body, idempotent=False)

    async def confirm_mail_address(self, link: str) -> None:
        """Confirm your address with the link from its mail, or the code at its end."""
        await self._request("PUT", "/me/mail/address", json={"Code": link.rpartition("/")[2]})

    async def remove_mail_address(self) -> None:
        """Remove your confirmed address, and so get no mail at all."""
        await self._request("DELETE", "/me/mail/address")

    async def forgot_password(self, user: str) -> None:
        """Ask for a reset link by mail, by name or confirmed address. Needs no login, and succeeds for any name."""
        await self._request("POST", "/login/forgot", json={"User": user})
