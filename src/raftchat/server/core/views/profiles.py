"""People as clients get them."""

from __future__ import annotations

from collections.abc import Callable

from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.accounts.accounts import Account
from raftchat.config import Config
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.directory import Directory


def sees_email(reader: Account) -> Callable[[Account], bool]:
    """Whose e-mail addresses this account may see."""
    return lambda account: reader.is_admin or account is reader


def people_json(services: Services, accounts: list[Account], sees_email: Callable[[Account], bool]) -> list[Json]:
    profiles = services.replica.state.profiles
    return [
        row | {"Email": email} if (email := profiles.of(account.id).email) and sees_email(account) else row
        for account, row in zip(accounts, Directory.of(services).rows(accounts), strict=True)
    ]


@api.schemas
def _schemas(config: Config) -> Json:
    def member(kind: str, description: str) -> Json:
        return {"type": kind, "description": description}

    members = {
        "ID": member("integer", "The account's ID. A message with a lower one is of an earlier holder of the name."),
        "User": member("string", "The name that logs in, is mentioned and signs a message."),
        "Role": {"enum": list(Role)},
        "DisplayName": member("string", "Show it in place of `User`, but not for a message with `Hook` or `Guest`."),
        "Title": member("string", "What the person does."),
        "Status": member("string", "A short note, perhaps after an emoji."),
        "StatusUntil": api.TIME | {"description": "When the status ends."},
        "TimeZone": member("string", "The person's time zone, as an IANA name."),
        "Email": member("string", "The mail address. Only its owner and administrators get it."),
        "Mailed": {
            "enum": ["confirmation", "personal link", "not yet", "failed"],
            "description": (
                "Only in the answer to a change of `Email`: the mail that is queued for the new address. `not yet`: the"
                " account waits for `POST /team/mail/links`."
            ),
        },
        "Disabled": member("boolean", "The person has left."),
        "Bot": member("boolean", "A program uses the account."),
        "Ambiguous": member("boolean", "The name could pass for another's, or for a program's: show `User` beside it."),
    }
    described = {"type": "object", "description": "What is empty or false is left out."}
    return {"Profile": described | {"required": ["ID", "User", "Role"], "properties": members}}
