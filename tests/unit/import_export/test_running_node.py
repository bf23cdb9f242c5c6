"""An export outlasts a node that deletes replaced files at once, as on a full disk or with `--delete-grace 0s`."""

import os
from pathlib import Path

import orjson
import pytest

from raftchat._log import CorruptLog
from raftchat.backup.backup import ATTEMPTS
from raftchat.datadir import snapshot
from raftchat.import_export import exporting
from tests.support.storage.data_dir import DataDir, flip


@pytest.fixture
def node(tmp_path):
    node = DataDir(tmp_path / "node")
    node.post("hall", 3)
    node.seal()
    yield node
    node.close()


def compact(node):
    """Compact the node's log and delete the replaced files at once. Adds a segment first, so there is always work."""
    node.post("hall")
    node.seal()
    for path in node.compact(0, len(node.log.segments()) - 2):
        os.unlink(path)
    snapshot.prune(str(node.path / "snapshots"))


def exported(node, monkeypatch, disturb, times):
    """Export the node's directory and return the texts of the exported messages.

    In the first `times` attempts, `disturb(node)` runs after the export has listed the files and before it reads them.
    """
    disturbances, copy_of = [disturb] * times, exporting.Copy

    def disturbed_copy(directory):
        copy = copy_of(directory)
        if disturbances:
            disturbances.pop()(node)
        return copy

    monkeypatch.setattr(exporting, "Copy", disturbed_copy)
    exporting.export(str(node.path), str(path := node.path.with_name("team.jsonl")), lambda done, total: None)
    return [line["Message"] for line in map(orjson.loads, path.read_bytes().splitlines()) if "Message" in line]


@pytest.mark.parametrize("times", [1, ATTEMPTS - 1])
def test_export_starts_again_if_the_node_deletes_files_that_it_has_listed(node, monkeypatch, caplog, times):
    caplog.set_level("INFO")
    assert exported(node, monkeypatch, compact, times) == list(node.posts["hall"].values())
    assert caplog.text.count("the export starts again") == times


def test_export_starts_again_if_the_node_deletes_files_while_it_lists_them(node, monkeypatch):
    def fail(node):
        compact(node)
        raise exporting.CorruptFile("log", "a listed file is gone")

    assert exported(node, monkeypatch, fail, 3) == list(node.posts["hall"].values())


def test_export_names_a_missing_folder_of_its_destination(node, tmp_path):
    with pytest.raises(FileNotFoundError) as refusal:
        exporting.export(str(node.path), str(tmp_path / "typo/team.jsonl"), lambda done, total: None)
    assert refusal.value.filename == str(tmp_path / "typo")


@pytest.mark.parametrize(("prunes", "retries"), [(False, 0), (True, 1)])
def test_export_reports_lasting_damage_also_beside_a_busy_node(node, monkeypatch, caplog, prunes, retries):
    def go_on(node):
        node.post("hall")
        node.seal()
        if prunes:
            snapshot.prune(str(node.path / "snapshots"))

    caplog.set_level("INFO")
    for _ in range(3):
        go_on(node)
    segment = Path(node.log.segments()[0].path)
    flip(segment, segment.read_bytes().index(next(iter(node.posts["hall"].values())).encode()))
    with pytest.raises(CorruptLog, match="the checksum does not match"):
        exported(node, monkeypatch, go_on, ATTEMPTS)
    assert caplog.text.count("the export starts again") == retries


def test_export_gives_up_and_leaves_no_file_if_the_node_disturbs_every_attempt(node, monkeypatch):
    with pytest.raises(exporting.StorageError, match=r"the node kept replacing its files \(.*No such file"):
        exported(node, monkeypatch, compact, ATTEMPTS)
    assert os.listdir(node.path.parent) == ["node"]


def test_export_names_the_fault_if_a_segment_stays_missing(node, monkeypatch):
    with pytest.raises(exporting.CorruptFile, match="log: it holds 0 of 3 messages; `raft-chat verify` tells more"):
        exported(node, monkeypatch, lambda node: os.unlink(node.log.segments()[0].path), 1)
