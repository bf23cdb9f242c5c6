"""Which IDs lie in the gap of a takeover or a restore. `tests/nodes/takeover/` has a real gap."""

from types import SimpleNamespace

import pytest

from raftchat.chat.state import ChatState
from raftchat.datadir.id_gap import SKIPPED_IDS
from raftchat.server.core.views.skipped_ids import kept_before


@pytest.mark.parametrize("part", ["takeovers", "restores"])
@pytest.mark.parametrize("gap", [0, SKIPPED_IDS, 2 * SKIPPED_IDS])
@pytest.mark.parametrize("compacted", [0, 50])
def test_only_the_ids_of_a_gap_count_as_skipped(part, gap, compacted):
    state = ChatState()
    getattr(state, part).kept[1], state.applied_index = 100, 200 + gap
    replica = SimpleNamespace(state=state, entries=lambda *_: [SimpleNamespace(index=101 + gap + compacted)])
    skipped = 100 if gap else None
    assert [kept_before(replica, id) for id in (100, 101, 100 + gap, 101 + gap)] == [None, skipped, skipped, None]
