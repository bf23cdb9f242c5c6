"""Whatever happens to messages, rooms and accounts, the saved messages equal a plain set that is filtered after it."""

from __future__ import annotations

from collections import Counter

from raftchat.chat.messages.saved import KIND_SAVE, save
from raftchat.chat.state import ChatState
from tests.support.chat.random_story import ROOMS, Story
from tests.support.chat.table_story import TableStory


def saved_in(state: ChatState) -> set[tuple[int, bytes, int]]:
    accounts = state.accounts.by_id
    return {(account, key, message) for account in accounts for message, key in state.saved.below(account, 2**63)}


def follow(seed: int, dropped_by: Counter[int]) -> None:
    story, model = TableStory(seed), set()
    log, random = story.log, story.random
    for _ in range(600):
        state = story.state
        key, on = random.choice(ROOMS), random.random() < 0.9
        row = (
            random.choice([*state.accounts.by_id, 1]),
            key,
            random.choice([1, *(e.index for e in log.posts(key)[-4:])]),
        )
        is_save = row[2] > 1 and random.random() < 0.4
        command = save(key, row[2], row[0], on=on) if is_save else Story.next(story)
        index = story.apply(command)
        if is_save:
            (model.add if on else model.discard)(row)
        left = {
            (account, key, message)
            for account, key, message in model
            if account in state.accounts.by_id and state.may_read(account, key) and state.may_be_live(key, message)
        }
        dropped_by[command.kind] += left != model
        model = left
        assert saved_in(state) == model, (seed, index)
        assert sorted(state.saved.messages()) == sorted((message, key) for _, key, message in model)
        assert state.saved.in_room(row[0], key) == sorted(each[2] for each in model if each[:2] == row[:2])
        if index % 100 == 0:
            assert saved_in(ChatState.decode(state.encode())) == model


def test_a_saved_message_goes_with_its_account_its_room_and_the_right_to_read_it() -> None:
    dropped_by: Counter[int] = Counter()
    for seed in range(8):
        follow(seed, dropped_by)
    trim, removal, account, deletion, access = 17, 18, 20, 22, 23
    assert set(+dropped_by) == {trim, removal, account, deletion, access, KIND_SAVE}
