"""How a tool is declared. Its arguments are a `Shape`, so their schema and their refusals are those of a REST body."""

from __future__ import annotations

from base64 import b64encode
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Annotated, Any, NamedTuple

import msgspec

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.text import room_key
from raftchat.config import Config
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape, parse, schema_of
from raftchat.server.core.services.read_queue import Requester
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.mcp.protocol import quoted

ID_MAX = 2**53 - 1
"""Clients in JavaScript could not hold `INDEX_MAX`."""
Id = Annotated[int, msgspec.Meta(ge=1, le=ID_MAX)]
_ABOUT_ROOM = (
    "A room's Name or Title from list_rooms, a RoomName of a result, or @name for your direct messages with a person."
)
RoomKey = Annotated[bytes, Rule(_ABOUT_ROOM, sent_as=str, check=room_key)]
"""A tool's `RoomName`, not yet resolved. `room_names.py` finds the room that it means."""


class Context(NamedTuple):
    """Of one request."""

    services: Services
    caller: Caller
    session: Session
    client: Requester
    """For a `ReadQueue`."""


class WithPicture(dict[str, Any]):
    """A tool's result, and a picture that the model is shown beside it."""

    def __init__(self, result: Json, media_type: str, data: bytes) -> None:
        super().__init__(result)
        self.content = {"type": "image", "mimeType": media_type, "data": b64encode(data).decode()}


@dataclass(frozen=True, kw_only=True)
class Tool:
    name: str
    title: str
    description: str
    """A model chooses and uses the tool by this text."""
    arguments: type[Shape]
    result: Json
    """Its schema."""
    run: Callable[..., Awaitable[Json]]
    """Takes the context and the arguments, and a `Writer` if it `writes`. Raises Problem."""
    writes: bool = False
    idempotent: bool = True
    destructive: bool = False
    """Whether it can remove what somebody has written."""

    def definition(self, config: Config) -> Json:
        hints = {
            "readOnlyHint": not self.writes,
            "destructiveHint": self.destructive,
            "idempotentHint": self.idempotent,
        }
        return {
            "name": self.name,
            "title": self.title,
            "description": self.description,
            "inputSchema": schema_of(config, self.arguments) | {"additionalProperties": False},
            "outputSchema": self.result,
            # The world is open: other people write what a tool reads, and read what it writes.
            "annotations": {"title": self.title, **hints, "openWorldHint": True},
        }

    async def call(self, context: Context, given: Json) -> Json:
        """Raises Problem."""
        services = context.services
        if self.writes:
            writer = admit(services, context.caller)
            return await self.run(context, self._parse(given, services.config), writer)
        result = await self.run(context, self._parse(given, services.config))
        require_current(services, context.session)  # The token may have ended while the read waited.
        return result

    def _parse(self, given: Json, config: Config) -> Any:
        """Models guess names, so an unknown one is refused. They send null for what they leave out."""
        known = [field.encode_name for field in msgspec.structs.fields(self.arguments)]
        if (unknown := next((name for name in given if name not in known), None)) is not None:
            detail = f"{quoted(unknown)} is no argument of {self.name}. It takes {', '.join(known)}."
            raise Problem("body_unknown_member", detail, kind="invalid_body")
        return parse(self.arguments, {name: value for name, value in given.items() if value is not None}, config)
