"""Stand-ins for the modules `answers`, `events` and `stream`, which import the real one when it is first needed.

Creating their dataclasses would take a fifth of the start-up time of `raft-chat post`, which needs none of them.
"""

from __future__ import annotations

from importlib import import_module
from typing import TYPE_CHECKING, Any

__all__ = ["answers", "events", "streams"]


class _LazyModule:
    def __init__(self, name: str) -> None:
        self._name = name

    def __getattr__(self, name: str) -> Any:
        vars(self)[name] = value = getattr(import_module(self._name), name)
        return value


if TYPE_CHECKING:
    from raftchat.client import events
    from raftchat.client import stream as streams
    from raftchat.client.generated import answers
else:
    answers, events = _LazyModule("raftchat.client.generated.answers"), _LazyModule("raftchat.client.events")
    streams = _LazyModule("raftchat.client.stream")  # It imports `websockets`, which most programs do not need.
