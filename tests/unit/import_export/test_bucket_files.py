"""An export fetches the files that are only in the bucket."""

import os
import zipfile
from pathlib import Path

import pytest

from raftchat.backup.failed_entries import state_in
from raftchat.cli import systemd
from raftchat.datadir.file_store import FileStore
from raftchat.import_export.exported_files import BucketAccess
from raftchat.import_export.exporting import export
from tests.support.command_line import invoke
from tests.support.nodes.bucket import store
from tests.support.storage.bucket_directory import CACHED, EVICTED, NEW, BucketTeam, digest_of
from tests.support.storage.data_dir import flip

__all__ = ["store"]
pytestmark = pytest.mark.slow

ALL_KINDS = pytest.mark.parametrize(
    "what", ["out/team.jsonl", "out/ann.zip --own-data ann", "out/ann.zip --person ann"]
)


@pytest.fixture(autouse=True)
def team(tmp_path, store, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(systemd, "CONFIG", tmp_path / "installed.toml")
    os.mkdir("out")
    team = BucketTeam(tmp_path / "node", store)
    team.close()
    store.requests.clear()
    return team


def run(line, *flags, code=0):
    result = invoke("export", *line.split(), "--data-dir", "node", *flags)
    assert result.exit_code == code, result.output
    return result.output


def exported():
    if Path("out/ann.zip").exists():
        with zipfile.ZipFile("out/ann.zip") as archive:
            return {archive.read(name) for name in archive.namelist() if name.startswith("files/")} - {NEW}
    return {path.read_bytes() for path in Path("out/team.files").iterdir()} - {NEW}


@ALL_KINDS
def test_evicted_and_damaged_files_come_from_the_bucket(team, store, what):
    flip(team.files.path(digest_of(CACHED)), 0)
    run(what, *store.flags)
    assert exported() == {CACHED, EVICTED}
    assert {method for method, _ in store.requests} == {"GET"}


def test_import_of_the_export_has_all_files_and_no_bucket(store):
    run("out/team.jsonl", *store.flags)
    assert invoke("import", "jsonl", "out/team.jsonl", "--data-dir", "new").exit_code == 0
    state = state_in("new")
    assert set(FileStore("new").hashes()) == set(map(digest_of, (CACHED, EVICTED, NEW)))
    assert not state.bucket
    assert not state.files.objects


@ALL_KINDS
def test_without_the_flags_it_refuses_and_does_not_call_the_recorded_bucket(store, what):
    assert f"--files-bucket {store.url} --files-bucket-keys FILE" in run(what, code=3)
    assert (os.listdir("out"), store.requests) == ([], {})
    assert "missing or damaged on this node: a.txt" in run(what, "--no-bucket", *store.flags, code=4)
    assert (exported(), store.requests) == ({CACHED}, {})


def test_export_that_needs_no_such_file_needs_no_flags(team):
    run("out/bob.zip --own-data bob")
    run(f"out/team.jsonl --after {team.last_offloaded - 1}")
    assert exported() == {CACHED}


@ALL_KINDS
@pytest.mark.parametrize(("fault", "told"), [("down", "Start the store"), ("refusing", "keys that may list")])
def test_failing_bucket_ends_the_export_with_a_remedy(store, what, fault, told):
    store.fault = fault
    assert told in run(what, *store.flags, code=3)
    assert os.listdir("out") == []


def test_other_prefix_is_refused(store):
    output = run("out/team.jsonl", *store.flags, "--files-bucket", f"{store.url}2", code=3)
    assert f"does not hold this team's files: correct --files-bucket. The team last used {store.url}." in output


@ALL_KINDS
def test_lost_object_is_listed_and_the_rest_is_exported(store, what):
    store.direct.delete(store.name_of(EVICTED))
    assert "missing or damaged on this node and in the bucket: a.txt" in run(what, *store.flags, code=4)
    assert exported() == {CACHED}


@pytest.mark.parametrize("directory", ["node", "other"])
def test_installed_options_serve_only_for_the_installed_directory(tmp_path, store, directory):
    options = {"data-dir": tmp_path / directory, "files-bucket": store.url, "files-bucket-keys": store.keys_file}
    systemd.CONFIG.write_text("".join(f'{name} = "{value}"\n' for name, value in options.items()))
    run("out/team.jsonl", code=0 if directory == "node" else 3)
    assert bool(store.requests) == (directory == "node")


def test_lost_history_beside_the_installed_directory_is_read_with_its_options(tmp_path, store, team):
    options = {"data-dir": tmp_path / "node", "files-bucket": store.url, "files-bucket-keys": store.keys_file}
    systemd.CONFIG.write_text("".join(f'{name} = "{value}"\n' for name, value in options.items()))
    os.rename("node", "node.old")
    run(f"out/team.jsonl --epoch {team.identity.epoch} --after 1")
    assert exported() == {CACHED, EVICTED}


def test_progress_counts_the_fetched_bytes(store):
    seen = []
    export("node", "out/team.jsonl", lambda *both: seen.append(both), bucket=BucketAccess(store.config()))
    total = seen[-1][1]
    assert seen == [(0, total), (len(EVICTED), total), (total, total)]
