"""A worker's index of everybody's keywords."""

from __future__ import annotations

from raftchat.search.keywords import KeywordIndex
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services


class _Keywords(Feature):
    index: KeywordIndex | None = None


def keywords_of(services: Services) -> KeywordIndex:
    kept, settings = _Keywords.of(services), services.replica.state.person_settings
    if kept.index is None or kept.index.settings is not settings:
        kept.index = KeywordIndex(settings)
    return kept.index
