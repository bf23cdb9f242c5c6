"""Profiles and the deletion of a spammer's messages on real nodes, one of them killed."""

from __future__ import annotations

import asyncio
import shutil
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest

from raftchat.client import Client, Deleted, PeopleChanged, SyncClient
from tests.support.nodes.cluster import Cluster, command
from tests.support.nodes.people import PASSWORD, account
from tests.support.waiting import wait_for

pytestmark = pytest.mark.deep

SPAM = 2000


async def flood(url: str, token: str) -> None:
    async with Client(url, token=token) as chat:

        async def post_some() -> None:
            for _ in range(SPAM // 20):
                await chat.post("a", "cheap watches")

        await asyncio.gather(*(post_some() for _ in range(20)))


def test_a_new_leader_finishes_deleting_spam_and_profiles_survive_an_import_and_a_restore(
    new_cluster: Callable[..., Cluster], tmp_path: Path
) -> None:
    cluster = new_cluster(3, "--workers", "1").start()
    leader, (one, other) = cluster.leader(), cluster.followers()
    zoe, eve = account(leader, "zoe"), account(leader, "eve")
    asyncio.run(flood(leader.url, eve))
    with SyncClient([one.url, other.url]) as root, SyncClient(other.url, token=zoe) as chat:
        root.create_user("root", PASSWORD, role="admin")
        root.login("root", PASSWORD)
        chat.post("a", "kept")
        with chat.stream(people=True) as stream:
            events = iter(stream)
            next(event for event in events if isinstance(event, PeopleChanged))
            root.set_profile(user="zoe", display_name="Zoe Adams", email="zoe@example.org")
            changed = next(event for event in events if isinstance(event, PeopleChanged) and event.changed)
            assert [(each.shown_name, each.email) for each in changed.changed] == [("Zoe Adams", "")]
            root.set_profile(user="root", email="zoe@example.org", shared=True)
            root.delete_user_messages("eve")
            next(event for event in events if isinstance(event, Deleted))
            leader.kill()
        assert "Deleted an account's messages" not in leader.output.read_text(), "the leader died in the middle"
        wait_for("deleted", lambda: [each.text for each in chat.messages("a").messages] == ["kept"], 60, 0.3)
        assert not list(chat.search("watches"))
        chat.set_profile(title="Cook")
        chat.set_settings(time_zone="Europe/Berlin")
        before = chat.profile()
        wait_for("replicated", lambda: root.find_people("cook"), 10)
    for node in (one, other):
        node.kill()

    whole, public = tmp_path / "whole.jsonl", tmp_path / "public.jsonl"
    command("export", whole, "--data-dir", other.data_dir)
    command("export", public, "--public", "--data-dir", other.data_dir)
    assert "watches" not in whole.read_text()
    assert "zoe@example.org" not in public.read_text()
    (single,) = again = new_cluster(1, "--workers", "1")
    for source in (("import", "jsonl", whole), ("restore", other.data_dir)):
        shutil.rmtree(single.data_dir, ignore_errors=True)
        command(*source, "--cluster", again.peers[0], "--data-dir", single.data_dir)
        again.start()
        with SyncClient(single.url) as chat:
            chat.login("zoe", PASSWORD)
            assert replace(chat.profile(), id=before.id) == before
            assert [each.text for each in chat.messages("a").messages] == ["kept"]
        single.kill()
