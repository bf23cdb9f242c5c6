"""A roster lists the same people as `is_in_room`, without calling that function for each account."""

import pytest

from raftchat.chat.apply import advance
from raftchat.chat.rooms.roster import Roster
from raftchat.chat.rooms.visibility import is_in_room
from raftchat.common.steps import at_once
from tests.support.chat.full_story import FullStory


def check_seed(seed):
    story = FullStory(seed)
    state = story.state
    for entry in story.entries(600):
        advance(state, story.log, entry.index, entry.index)
        accounts = [id for id in state.accounts.by_id if (id + entry.index) % 5]
        roster, prepared = Roster(state, accounts), Roster(state, accounts)
        at_once(prepared.prepare_counts())
        for key in {*state.rooms, *state.my_rooms.created, *state.access.rooms}:
            expected = {id for id in accounts if is_in_room(state, id, key)}
            assert roster.ids(key) == expected, (entry, key)
            assert roster.count(key) == prepared.count(key) == len(expected), (entry, key)


@pytest.mark.slow
@pytest.mark.parametrize("seed", [10, 20])
def test_a_roster_agrees_with_is_in_room_after_random_commands(seed):
    check_seed(seed)
