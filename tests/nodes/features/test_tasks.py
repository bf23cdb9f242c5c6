"""A support room on real nodes: through a failover, an export with its import, and a restore."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from raftchat.client import Changed, Refused, SyncClient
from tests.support.nodes.cluster import Cluster, command
from tests.support.nodes.people import PASSWORD, account
from tests.support.waiting import wait_for

ROOM = "support"


def take(chat: SyncClient, id: int, name: str) -> str | None:
    """Try to take a task, and return who has it."""
    try:
        return chat.set_task(ROOM, id, assignee=name).assignee
    except Refused as refused:
        return str(refused.problem.values["assignee"])


def lists(chat: SyncClient) -> list[list[str]]:
    """The texts in "For me", in "Waiting for others", and of the room's open and done tasks."""
    own = ([item.message.text for item in chat.my_tasks(by=by)] for by in (None, "me"))
    return [*own, *([each.text for each in chat.room_tasks(ROOM, state=state)] for state in ("open", "done"))]


def notices(chat: SyncClient) -> list[str]:
    return [item.message.text for item in chat.inbox() if item.message.reminder]


@pytest.mark.sampled(3, group="features in a failover")
def test_tasks_survive_a_failover_an_import_and_a_restore(new_cluster: Callable[..., Cluster], tmp_path: Path) -> None:
    cluster = new_cluster(3, "--workers", "1").start()
    leader, (one, other) = cluster.leader(), cluster.followers()
    zoe, yan, bob = (
        SyncClient(node.url, token=account(leader, name)) for name, node in (("zoe", one), ("yan", one), ("bob", other))
    )
    with zoe, yan, bob, ThreadPoolExecutor(2) as pool:
        zoe.post(ROOM, "Ask here.")
        command("room", "set", ROOM, "--task-per-thread", "--url", leader.url)
        printer, mouse, _ = (zoe.post(ROOM, text).id for text in ("printer", "mouse", "chair"))
        (holder,) = set(pool.map(take, (yan, bob), (printer, printer), ("yan", "bob")))
        yan.set_task(ROOM, printer, assignee="yan", replaces=holder, state="done")
        yan.set_task(ROOM, mouse, state="done")
        zoe.post(ROOM, "Which one?", reply_to=mouse)
        zoe.set_task(ROOM, mouse, assignee="bob")
        leader.kill()  # Before it has told anybody.

        wait_for("notices", lambda: notices(zoe) and notices(bob), timeout_s=60)
        assert notices(zoe) == ["✅ yan marked a task in #support that you waited for as done."]
        assert notices(bob) == ["📋 zoe assigned a task in #support to you."]
        with bob.stream(conversation=True) as stream:
            zoe.post(ROOM, "It jams again.", reply_to=printer)
            task = next(event for event in stream if isinstance(event, Changed)).message.task
            assert (task.state, task.assignee) == ("open", "yan")
        bob.set_task(ROOM, mouse, state="done")
        before = {"zoe": lists(zoe), "yan": lists(yan)}
    in_room = [["chair", "printer"], ["mouse"]]
    assert before == {"zoe": [[], ["chair", "printer"], *in_room], "yan": [["printer"], [], *in_room]}
    for node in (one, other):
        node.kill()

    command("export", exported := tmp_path / "whole.jsonl", "--data-dir", other.data_dir)
    (single,) = again = new_cluster(1, "--workers", "1")
    for source in (("import", "jsonl", exported), ("restore", other.data_dir)):
        shutil.rmtree(single.data_dir, ignore_errors=True)
        command(*source, "--cluster", again.peers[0], "--data-dir", single.data_dir)
        again.start()
        with SyncClient(single.url) as chat:
            for name in before:
                chat.login(name, PASSWORD)
                assert lists(chat) == before[name], source[0]
            assert chat.post(ROOM, "keyboard").id == next(chat.room_tasks(ROOM)).id
        single.kill()
