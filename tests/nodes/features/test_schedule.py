"""Scheduled messages and reminders arrive exactly once, and none early, whatever happens to the nodes."""

import time
from collections import Counter
from datetime import UTC, datetime, timedelta

import pytest

from raftchat.client import Repeat, SyncClient
from tests.support.nodes.cluster import command
from tests.support.nodes.people import account
from tests.support.waiting import wait_for


def soon(seconds):
    return datetime.now(UTC) + timedelta(seconds=seconds)


def daily():
    """A rule whose next time is twelve hours ahead."""
    return Repeat("day", f"{soon(12 * 3600):%H:%M}", "UTC")


def add(chat, number):
    """Two of five repeat, for oneself or for a room. The others are messages and single reminders."""
    if number % 5 < 2:
        return chat.remind(str(number), daily(), room=f"room{number // 100}" if number % 5 else None)
    return chat.schedule("news", str(number), soon(3600)) if number % 2 else chat.remind(str(number), soon(3600))


def arrived(chat):
    """All that the cluster has posted for the account."""
    return [each for room in chat.all_rooms() for each in chat.history(room.name) if each.scheduled]


@pytest.mark.sampled(1, group="under load")
@pytest.mark.timeout(300)
@pytest.mark.parametrize(
    ("count", "kills", "every_s"), [(100, 2, 3), pytest.param(1000, 6, 10, marks=pytest.mark.deep)]
)
def test_each_arrives_once_and_none_early_while_leaders_are_killed(new_cluster, figure, count, kills, every_s):
    cluster = new_cluster(3).start()
    with SyncClient([node.url for node in cluster], token=account(cluster[1], "ada")) as chat:
        ids = [add(chat, number) for number in range(count)]
        # Half of them are due just before a kill, so that it meets their posts on the way.
        first = soon(3 + count / 30)
        steps = [number * kills / count if number % 4 < 2 else number % kills for number in range(count)]
        times = {id: first + timedelta(seconds=every_s * step) for id, step in zip(ids, steps, strict=True)}
        for id in sorted(ids, key=times.get):
            chat.change_scheduled(id, at=max(times[id], soon(2)))
        times = {item.id: item.at for item in chat.scheduled() if item.at < soon(3600)}
        for kill in range(kills):
            leader = cluster.leader()
            time.sleep(max(0, (first - soon(0)).total_seconds() + kill * every_s + 0.004 * (kill + 1)))
            leader.kill()
            leader.start()
            leader.wait_ready()
        wait_for("all are posted", lambda: all(item.at > soon(3600) for item in chat.scheduled()), 60, 0.5)
        assert len(list(chat.scheduled())) == count * 2 // 5, "those that repeat"
        first_reminder, *others = chat.room_reminders("room0")
        chat.stop_room_reminder("room0", first_reminder.id)
        assert chat.room_reminders("room0") == others
        posts = arrived(chat)
    assert Counter(each.scheduled for each in posts) == Counter(ids)
    late_s = sorted(
        (each.posted_at - times[each.scheduled]).total_seconds() for each in posts if each.scheduled in times
    )
    assert late_s[0] >= 0
    figure(f"{count} scheduled, {kills} kills: late by {late_s[len(late_s) // 2]} s (median), {late_s[-1]} s at most")


def test_a_cluster_that_was_down_posts_late_and_a_restored_one_asks_first(new_cluster, tmp_path):
    (node,), copy = new_cluster(1).start(), new_cluster(1)
    with SyncClient(node.url, token=account(node, "ada")) as chat:
        ids = [chat.schedule("news", text, soon(3600)) for text in ("missed", "much later")]
        ids.append(chat.remind("a note", daily()))
        for id in ids[::2]:
            chat.change_scheduled(id, at=(due := soon(5)))
        node.stop()
        command("backup", tmp_path / "copy", "--data-dir", node.data_dir)
        command("restore", tmp_path / "copy", "--data-dir", copy[1].data_dir, "--cluster", copy.peers[0])
        time.sleep(max(0, (due - soon(0)).total_seconds()))
        node.start()
        wait_for("both are posted", lambda: len(arrived(chat)) == 2, 30)
        assert sorted(each.scheduled for each in arrived(chat)) == ids[::2]
    with SyncClient(copy.start()[1].url, token=account(copy[1], "ada")) as chat:
        wait_for("the reminder and the notices", lambda: len(arrived(chat)) == 3, 30)
        assert {each.user for each in arrived(chat)} == {"raft-chat"}
        assert [(item.text, item.error) for item in chat.scheduled()] == [
            ("missed", "restored"),
            ("much later", "restored"),
            ("a note", None),
        ]
