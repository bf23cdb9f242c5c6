"""Saved messages on real nodes: through a failover, an export with its import, and a restore."""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

from raftchat.client import Saved, SyncClient
from tests.support.nodes.cluster import Cluster, command
from tests.support.nodes.people import PASSWORD, account


def texts(chat: SyncClient) -> list[str]:
    return [found.message.text for found in chat.saved()]


@pytest.mark.sampled(3, group="features in a failover")
def test_saved_messages_survive_a_failover_an_import_and_a_restore(
    new_cluster: Callable[..., Cluster], tmp_path: Path
) -> None:
    cluster = new_cluster(3, "--workers", "1").start()
    leader, (one, other) = cluster.leader(), cluster.followers()
    token = account(leader, "zoe")
    with SyncClient([leader.url, one.url], token=token) as chat, SyncClient(other.url, token=token) as phone:
        first, _, third = (chat.post("a", text).id for text in ("first", "second", "third"))
        with phone.stream(saved=True) as stream:
            chat.save("a", first)
            assert next(event for event in stream if isinstance(event, Saved)) == Saved("a", first, True)
        leader.kill()
        chat.save("a", third)
        assert (texts(phone), phone.saved_in("a")) == (["third", "first"], (first, third))
    for node in (one, other):
        node.kill()

    whole, public = tmp_path / "whole.jsonl", tmp_path / "public.jsonl"
    command("export", whole, "--data-dir", one.data_dir)
    command("export", public, "--public", "--data-dir", one.data_dir)
    lines = [json.loads(line) for line in whole.read_text().splitlines()]
    assert [line.get("SavedBy") for line in lines if "Message" in line] == [["zoe"], None, ["zoe"]]
    assert "SavedBy" not in public.read_text()

    (single,) = again = new_cluster(1, "--workers", "1")
    for source in (("import", "jsonl", whole), ("restore", one.data_dir)):
        shutil.rmtree(single.data_dir, ignore_errors=True)
        command(*source, "--cluster", again.peers[0], "--data-dir", single.data_dir)
        again.start()
        with SyncClient(single.url) as chat:
            chat.login("zoe", PASSWORD)
            assert texts(chat) == ["third", "first"]
        single.kill()
