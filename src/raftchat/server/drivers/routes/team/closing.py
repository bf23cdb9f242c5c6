"""The member `Closed` of a request, which the first administrator's creation and `PUT /team/profile` share."""

from __future__ import annotations

from typing import Annotated, Any

from msgspec import UNSET, UnsetType

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.commands import Command
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.http.shape import Rule, Shape, parse
from raftchat.server.core.services.services import Services

Closed = Annotated[
    bool, Rule("Only invited people get in: every node acts as with `--auth required`, whatever its own `--auth`.")
]


class Closing(Shape):
    closed: Closed | UnsetType = UNSET


def closed_of(services: Services, body: dict[str, Any]) -> bool | None:
    """Return whether the body closes the team, or None if it lacks `Closed`. Raises Problem `closed_wrong_type`."""
    closed = parse(Closing, body, services.config).closed
    if closed is UNSET:
        return None
    return closed or services.config.auth == "required"


async def commit_closing(services: Services, session: Session | None, command: Command) -> int:
    """`commit_account_change` for a command with the result of `closed_of`."""
    index = await commit_account_change(services, session, command)
    # The round of a read carries the commit index to the other nodes, before the client can turn to them.
    await services.keeps_up()
    return index
