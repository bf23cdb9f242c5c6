"""Sections, keywords, previews, thumbnails, polls and repeating reminders on a cluster with a past."""

from dataclasses import replace

import pytest

from raftchat.client import Repeat, SyncClient
from tests.support.nodes import aged
from tests.support.nodes.cluster import command
from tests.support.nodes.people import account
from tests.support.stand_ins.website import PICTURE, Website
from tests.support.waiting import wait_for

pytestmark = pytest.mark.deep


def test_choices_previews_polls_and_reminders_outlast_compaction_a_new_disk_and_the_leader(new_cluster):
    cluster = aged.age(new_cluster(1))
    ada, bob = (account(cluster[1], name) for name in ("ada", "bob"))
    with (
        Website() as site,
        SyncClient(cluster[1].url, token=ada) as own,
        SyncClient(cluster[2].url, token=bob) as other,
    ):
        command("previews", "--on", "--allow", site.url, "--url", cluster[3].url)
        own.set_my_room(aged.ROOM, joined=True, section="Past")
        own.set_settings(keywords=["relic"])
        reminder = own.remind("dust it", Repeat("month", "09:00", "Europe/Berlin", day=1), room=aged.ROOM)
        own.mark_done(aged.ROOM, other.post(aged.ROOM, "a relic that is done").id)
        fetched = other.fetch_link_preview(url := f"{site.url}/news")
        photo = replace(other.upload(b"large", name="a.jpg"), thumbnail=other.upload(b"small", name="thumbnail").hash)
        posted = other.post(aged.ROOM, url, link_preview=fetched.token, files=[photo]).id
        other.edit(aged.ROOM, posted, f"a RELIC: {url}")
        poll = own.post_poll("polls", "Keep it?", ["yes", "no"])
        for voter in (own, other):
            voter.react("polls", poll, "1️⃣")
    aged.compact(cluster, cluster[1].must_post("filler", "only snapshots have all this"))
    cluster.replace_disk(node := cluster[2])
    command("member", "transfer", 3, "--url", node.url)
    cluster[3].kill()

    with SyncClient(node.url, token=ada) as chat:
        assert [(each.name, each.rooms) for each in chat.sections()] == [("Past", (aged.ROOM,))]
        (item,) = chat.inbox(unread=True)
        assert (item.message.id, item.reason, item.message.link_preview) == (posted, "keyword", fetched.preview)
        for digest, content in (fetched.preview["Picture"]["Hash"], PICTURE), (photo.thumbnail, b"small"):
            assert node.get(f"/files/{digest}/picture").content == content
        assert [found.message.text for found in chat.search("relic", oldest_first=True)] == node.texts(aged.ROOM)
        chat.react("polls", poll, "2️⃣")
        assert chat.message("polls", poll).votes == {"yes": ("bob",), "no": ("ada",)}
        (planned,) = chat.room_reminders(aged.ROOM)
        chat.change_scheduled(reminder, at="now")
        wait_for("the reminder", lambda: "dust it" in node.texts(aged.ROOM)[-1])
        assert chat.room_reminders(aged.ROOM) == [planned]
