"""Previews on real nodes, and in their backups and exports."""

from datetime import UTC, datetime, timedelta
from hashlib import sha256

import pytest

from raftchat.client import LinkPreviewSettings, Refused, SyncClient
from tests.support.nodes.cluster import command, with_limits
from tests.support.nodes.files import FLAGS, stored
from tests.support.nodes.people import account
from tests.support.stand_ins.website import PICTURE, TITLE, Website
from tests.support.storage.exports import Outcome, exported
from tests.support.waiting import wait_for

HASH = sha256(PICTURE).hexdigest()


def has_title(node):
    try:
        return any(TITLE.encode() in path.read_bytes() for path in node.data_dir.glob("*/*") if path.is_file())
    except FileNotFoundError:
        return True


def test_preview_from_one_node_is_posted_through_another_and_leaves_all_disks_with_its_message(new_cluster):
    cluster = new_cluster(3, *FLAGS, "--delete-grace", "1s")
    for node in cluster:
        with_limits(node, request_timeout_ms=6_000, retention_interval_ms=200, roll_interval_ms=100)
    login = account(cluster.start()[1], "ada")
    with (
        Website() as site,
        SyncClient(cluster[1].url, token=login) as one,
        SyncClient(cluster[2].url, token=login) as two,
    ):
        assert "are on" in command("previews", "--on", "--allow", site.url, "--url", cluster[3].url)
        fetched = one.fetch_link_preview(url := f"{site.url}/news")
        assert not any(map(has_title, cluster))
        id = two.post("news", url, link_preview=fetched.token).id
        assert one.message("news", id).link_preview == fetched.preview
        wait_for("all have it", lambda: all(has_title(node) and HASH in stored(node) for node in cluster))
        one.delete("news", id)
    wait_for("it is erased", lambda: not any(stored(node) or has_title(node) for node in cluster), 90, 0.5)


def test_new_leader_adds_the_card_that_the_old_one_was_fetching(new_cluster):
    cluster = new_cluster(3, *FLAGS).start()
    login, leader = account(cluster[1], "ada"), cluster.leader()
    others = [node for node in cluster if node is not leader]
    with Website() as site, SyncClient(others[0].url, token=login) as chat:
        command("previews", "--on", "--allow", site.url, "--url", leader.url)
        id = chat.post("news", url := f"{site.url}/hangs", link_preview=url).id
        wait_for("the leader asks the site", lambda: site.asked)
        leader.kill()
        site.released.set()
        wait_for("the card", lambda: chat.message("news", id).link_preview, 30)
        message = chat.message("news", id)
    assert (message.link_preview["Title"], message.edited_at) == (TITLE, None)
    assert all(HASH in stored(node) for node in others)
    assert site.asked == ["/hangs", "/hangs", "/cover.png"]


def test_posted_and_scheduled_previews_survive_an_import_and_a_restore_which_turn_fetching_off(new_cluster, tmp_path):
    cluster = new_cluster(1, *FLAGS).start()
    node = cluster[1]
    with Website() as site, SyncClient(node.url) as chat:
        chat.set_link_preview_settings(on=True, allowed=[site.url])
        chat.register("ada", "a long password")
        chat.login("ada", "a long password")
        fetched = chat.fetch_link_preview(url := f"{site.url}/news")
        tomorrow = datetime.now(UTC) + timedelta(days=1)
        for text in (f"see {url}", "no link"):
            chat.change_scheduled(chat.schedule("news", url, tomorrow, link_preview=fetched.token), text=text, at="now")
            wait_for("it is sent", lambda: not list(chat.scheduled()), 30)
        chat.schedule("news", url, tomorrow, link_preview=fetched.token)
    command("backup", "--data-dir", node.data_dir, tmp_path / "backup")
    node.stop()

    outcome = Outcome(tmp_path, ("jsonl", str(exported(node.data_dir))))
    for preview in (outcome.messages[0]["LinkPreview"], outcome.accounts["ada"]["Scheduled"][0]["LinkPreview"]):
        assert outcome.bytes_of(preview["Picture"]) == PICTURE
        del preview["Picture"]["Path"]
        assert preview == fetched.preview
    assert f'"LinkPreviews":{{"On":false,"Allowed":["{site.url}"]}}' in outcome.path.read_text()
    assert "raft-chat previews --on" in outcome.report

    node.data_dir.rename(tmp_path / "lost")
    said = command("restore", tmp_path / "backup", "--data-dir", node.data_dir, "--cluster", cluster.peers[0])
    assert "turned off: link previews" in said
    node.start()
    node.wait_ready()
    assert [message.get("LinkPreview") for message in node.history("news")] == [fetched.preview, None]
    assert node.get(f"/files/{HASH}/preview").content == PICTURE
    with SyncClient(node.url) as chat:
        assert chat.link_preview_settings() == LinkPreviewSettings(on=False, allowed=(site.url,))
        chat.login("ada", "a long password")
        with pytest.raises(Refused, match="turned on"):
            chat.fetch_link_preview(url)
