"""The shape of a WebSocket frame. Its bytes, its schema, its row in the reference and its TypeScript type follow."""

from __future__ import annotations

from collections.abc import Collection
from typing import Annotated, Any, ClassVar

import msgspec

from raftchat.config import Config
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.http.unknown_names import unknown_member
from raftchat.server.core.services.fanout.hub import text_frame

Message = Annotated[Any, Rule(schema=api.ref("Message"))]


class Frame(Shape):
    meaning: ClassVar[str]
    """For the reference. In a feed, it continues the words "With `flag`:"."""
    is_compact: ClassVar[bool] = False
    """Only sockets with `compact=true` get it."""

    @classmethod
    def name(cls) -> str:
        """Its first field that is not `RoomName`."""
        return next(field for field in cls.__struct_encode_fields__ if field != "RoomName")

    @classmethod
    def meaning_for(cls, config: Config) -> str:
        """Override it if the meaning names a setting."""
        return cls.meaning

    def encoded(self) -> bytes:
        """With its WebSocket head."""
        return text_frame(msgspec.json.encode(self))


def refuse_unknown_fields(frame: dict[str, Any], name: str, known: Collection[str]) -> None:
    """For a client's frame `{name:{…}}` whose object may have the `known` fields. Raises Problem, as a write does."""
    if (written := next((each for each in frame if each not in (name, "Key")), None)) is not None:
        raise unknown_member(written, (name,), of="The frame")
    if (written := next((each for each in frame[name] if each not in known), None)) is not None:
        raise unknown_member(written, known, of=name)
