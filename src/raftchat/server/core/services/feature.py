"""How a feature keeps state in a worker, without a line outside its own module.

    class ActivePeople(Feature):
        def __init__(self, services: Services) -> None:
            super().__init__(services)
            self.until_s: dict[int, float] = {}

    ActivePeople.of(services).until_s

A worker creates all features at its start, so a constructor can subscribe to `Replica` and `Signals` and miss nothing.
"""

from __future__ import annotations

from typing import Self, cast

from raftchat.server.core.services.services import Services

FEATURES: list[type[Feature]] = []
"""Those of all imported modules."""


class Feature:
    def __init_subclass__(cls, *, abstract: bool = False) -> None:
        if not abstract:
            FEATURES.append(cls)

    def __init__(self, services: Services) -> None:
        self._services = services

    @classmethod
    def of(cls, services: Services) -> Self:
        """The worker's one instance."""
        if cls not in services.features:
            services.features[cls] = cls(services)
        return cast("Self", services.features[cls])

    def tick(self) -> None:
        """Called once a second, for the features in the order of their creation."""

    def recover(self) -> None:
        """Called after `tick` has raised. Close the sockets that may have missed something."""


def start_features(services: Services) -> list[Feature]:
    """Create those that are missing, before the first entry is applied. Returns all, in the order of their creation."""
    for feature in FEATURES:
        feature.of(services)
    return cast("list[Feature]", list(services.features.values()))
