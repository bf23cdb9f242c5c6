"""The shape of a WebSocket frame. Its bytes, its schema, its row in the reference and its TypeScript type follow."""

from __future__ import annotations

from typing import Annotated, Any, ClassVar

import msgspec

from raftchat.config import Config
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule, Shape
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
