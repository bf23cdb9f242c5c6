"""To which feature level a leader may raise its cluster."""

import asyncio
from types import SimpleNamespace

import pytest

from raftchat.config import FEATURE_LEVEL, FEATURE_LEVEL_OLDEST
from raftchat.node.level_gate import LevelGate


def level_after_asking(*, is_new=False, understood=FEATURE_LEVEL, reaches_all=True, serves=True, others_serve=True):
    async def ask():
        tasks, asked = [], asyncio.Event()

        def may_rise():
            # The gate asks again after each pause.
            if tasks and asyncio.current_task() is tasks[0]:
                rounds.append(None)
                if len(rounds) == 2:
                    asked.set()
            return reaches_all

        rounds = []
        gate = LevelGate(
            is_new=lambda: is_new,
            understood=lambda: understood,
            may_rise=may_rise,
            is_serving=lambda: serves,
            other_urls=lambda: ["http://two:1"],
            ask=lambda url: SimpleNamespace(is_serving=others_serve),
            spawn=lambda work: tasks.append(asyncio.create_task(work)),
            on_open=asked.set,
        )
        gate.level()
        if tasks:
            await asked.wait()
        return gate.level()

    return asyncio.run(ask())


@pytest.mark.parametrize("understood", [FEATURE_LEVEL_OLDEST, FEATURE_LEVEL])
def test_new_cluster_gets_the_level_of_its_founders_without_waiting(understood):
    assert level_after_asking(is_new=True, understood=understood, reaches_all=False, serves=False) == understood


@pytest.mark.parametrize("lacking", ["reaches_all", "serves", "others_serve"])
def test_older_cluster_gets_only_the_oldest_level_until_all_members_serve(lacking):
    assert level_after_asking(**{lacking: False}) == FEATURE_LEVEL_OLDEST


def test_older_cluster_gets_the_newest_level_once_all_members_serve():
    assert level_after_asking() == FEATURE_LEVEL
