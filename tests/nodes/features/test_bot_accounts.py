"""Bots on real nodes: through a failover and a restore, and beside a node of the last release."""

from __future__ import annotations

import shutil
from collections.abc import Callable

import pytest

from raftchat.client import Refused, SyncClient
from tests.support.nodes.aged import also_aged
from tests.support.nodes.cluster import Cluster, command
from tests.support.nodes.people import PASSWORD

pytestmark = pytest.mark.deep


@also_aged
def test_a_bot_survives_a_failover_and_needs_new_tokens_after_a_restore(
    three_nodes: Cluster, new_cluster: Callable[..., Cluster]
) -> None:
    leader, (one, other) = three_nodes.leader(), three_nodes.followers()
    with SyncClient(leader.url) as admin:
        admin.create_user("ada", PASSWORD, role="admin")
        admin.login("ada", PASSWORD)
        made = admin.create_bot("robot", commands=["/deploy"])
    with SyncClient([leader.url, one.url], token=made.token) as bot:
        bot.post("ops", "before")
        leader.kill()
        bot.post("ops", "after")
    for node in (one, other):
        node.kill()
    for path in (path for path in one.data_dir.rglob("*") if path.is_file() and path.name != "ballast"):
        with path.open("rb") as file:
            written = file.read(1 << 20)
        assert not any(str(token)[5:].encode() in written for token in (made.token, made.app_token)), path

    (single,) = again = new_cluster(1, "--workers", "1")
    shutil.rmtree(single.data_dir, ignore_errors=True)
    command("restore", one.data_dir, "--cluster", again.peers[0], "--data-dir", single.data_dir)
    again.start()
    with SyncClient(single.url, token=made.token) as bot, pytest.raises(Refused, match="token"):
        bot.post("ops", "with the old token")
    with SyncClient(single.url) as admin:
        admin.login("ada", PASSWORD)
        assert [(each.name, each.commands, each.has_tokens) for each in admin.bots()] == [
            ("robot", ("/deploy",), False)
        ]
        renewed = admin.renew_bot_tokens("robot")
    with SyncClient(single.url, token=renewed.token) as bot:
        bot.post("ops", "restored")
    assert single.texts("ops") == ["before", "after", "restored"]
