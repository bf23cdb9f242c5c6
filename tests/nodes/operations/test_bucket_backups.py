"""Backups, plain copies and exports of a real node whose files are in a bucket."""

import io
import subprocess
import zipfile
from hashlib import sha256
from random import Random

import pytest

from raftchat.backup.failed_entries import state_in
from raftchat.datadir.file_store import FileStore
from tests.support.bots import bot_client
from tests.support.nodes.bucket import BUCKET_FLAGS, store, wait_offloaded, with_bucket
from tests.support.nodes.cluster import command
from tests.support.nodes.files import Person, stored
from tests.support.nodes.people import account
from tests.support.stand_ins.object_store import KEY_ID, SECRET
from tests.support.waiting import wait_for

__all__ = ["store"]

FILES = [Random(size).randbytes(size) for size in (10, 70_000, 1_300_000)]
DIGESTS = {sha256(data).hexdigest() for data in FILES}


def restored(new_cluster, store, copy):
    cluster = with_bucket(new_cluster(1, *BUCKET_FLAGS), store)
    said = command("restore", copy, "--cluster", cluster.peers[0], "--data-dir", cluster[1].data_dir)
    return cluster.start()[1], said


def test_oldest_backup_and_a_plain_copy_restore_with_files_that_were_deleted_since(new_cluster, store, tmp_path):
    node = with_bucket(new_cluster(1, *BUCKET_FLAGS), store, cache="1GiB", files_keep_ms=48_000).start()[1]
    folder = tmp_path / "backups"
    with Person(node) as ada:
        ids = [ada.share("hall", data) for data in FILES]
        wait_for("the copies", lambda: (state := state_in(str(node.data_dir))) and state.files.objects.count == 3)
        assert f"{store.url}: 3 (1.3 MiB)" in command("backup", folder, "--keep", 2, "--data-dir", node.data_dir)
        (oldest,) = folder.glob("2*")
        assert (stored(node), FileStore(oldest).hashes()) == (DIGESTS, [])
        assert set(command("verify", "--bucket-objects", oldest).split()) == store.files().keys()
        subprocess.run(["cp", "-a", node.data_dir, tmp_path / "plain"], check=False)  # A temporary file may vanish.
        for id in ids:
            ada.delete(f"/rooms/hall/messages/{id}").raise_for_status()
        assert not any(map(ada.sees, FILES))
    assert "bucket" not in command("backup", folder, "--keep", 2, "--data-dir", node.data_dir).replace(str(folder), "")
    period = state_in(str(node.data_dir)).bucket.period
    wait_for("the next period", lambda: (state := state_in(str(node.data_dir))) and state.bucket.period > period)

    node.stop()  # On a slow machine it would delete the objects before the drills end.

    for path in [*folder.rglob("*"), *(tmp_path / "plain").rglob("*")]:
        if path.is_file() and "ballast" not in path.name:
            assert not any(key.encode() in path.read_bytes() for key in (KEY_ID, SECRET)), path
    for copy in (oldest, tmp_path / "plain"):
        drill, said = restored(new_cluster, store, copy)
        assert "`raft-chat bucket claim`" in said
        with Person(drill) as reader:
            assert all(map(reader.sees, FILES))


@pytest.mark.deep
def test_copy_whose_state_does_not_know_that_a_file_has_left_still_serves_it(new_cluster, store, tmp_path):
    node = with_bucket(new_cluster(1, *BUCKET_FLAGS), store).start()[1]
    wait_for("the claim", lambda: (state := state_in(str(node.data_dir))) and state.bucket)
    store.fault = "full"
    with Person(node) as ada:
        ada.share("hall", FILES[1])
    subprocess.run(["cp", "-a", node.data_dir, tmp_path / "plain"], check=False)
    store.fault = ""
    wait_offloaded([node], FILES[1])
    FileStore(tmp_path / "plain").remove(sha256(FILES[1]).hexdigest())  # As if `files/` were copied only now.
    drill, said = restored(new_cluster, store, tmp_path / "plain")
    assert "looks for them there" in said
    with Person(drill) as reader:
        assert reader.sees(FILES[1])


@pytest.mark.deep
def test_export_own_download_and_slack_have_the_files_that_left_the_node(new_cluster, store, tmp_path):
    node = with_bucket(new_cluster(1, *BUCKET_FLAGS, "--local-admin"), store).start()[1]
    with Person(node) as local:
        token = account(node, "ada")
        bot = local.post("/team/bots", json={"Name": "helper"}).raise_for_status().json()
    with Person(node, token) as ada, Person(node, bot["Token"]) as helper:
        for data in FILES:
            ada.share("hall", data)
        wait_offloaded([node], *FILES)
        command("export", tmp_path / "team.jsonl", "--data-dir", node.data_dir, *store.flags)
        download = ada.get(f"/me/downloads/{ada.post('/me/downloads').json()['ID']}")
        with zipfile.ZipFile(io.BytesIO(download.content)) as archive:
            assert {archive.read(name) for name in archive.namelist() if name.startswith("files/")} == {*FILES}

        wait_offloaded([node], *FILES)
        slack = bot_client(node.url, bot["Token"])
        (hall,) = (each["id"] for each in slack.conversations_list()["channels"] if each["name"] == "hall")
        messages = slack.conversations_history(channel=hall)["messages"]
        infos = [slack.files_info(file=file["id"]) for each in messages for file in each.get("files", ())]
        assert {helper.get(each["file"]["url_private"]).content for each in infos} == {*FILES}

    imported = new_cluster(1)
    place = "--cluster", imported.peers[0], "--data-dir", imported[1].data_dir
    command("import", "jsonl", tmp_path / "team.jsonl", *place)
    with Person(imported.start()[1]) as reader:
        assert all(map(reader.sees, FILES))
