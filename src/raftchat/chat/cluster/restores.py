"""Where restores have ended earlier epochs, so that a stream of such an epoch can resume."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec

from raftchat.chat.events import OF_EVERY_PART, Restoring
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, on
from raftchat.chat.values import Natural, Positive

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState


class Restores(Part):
    member = "Restores"
    unaffected_by = OF_EVERY_PART

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.kept: dict[int, int] = {}
        """For each epoch before the latest restore, the last of its entries that the cluster still has."""

    def __len__(self) -> int:
        return len(self.kept)

    @on(Restoring)
    def _note_end(self, state: ChatState, restoring: Restoring) -> None:
        if rules.SAFEGUARDS_AFTER_LOSS.holds(state):
            # The restore is about to forget the takeovers.
            self.kept |= state.takeovers.kept | {restoring.epoch: state.applied_index}

    def to_json(self) -> Any:
        return [list(row) for row in self.kept.items()]

    def load(self, value: Any, state: ChatState) -> None:
        self.kept = dict(msgspec.convert(value, list[tuple[Positive, Natural]]))
