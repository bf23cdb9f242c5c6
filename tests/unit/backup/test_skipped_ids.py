"""A restored chat reuses no ID that the original may have assigned after its backup."""

import asyncio
import re
from contextlib import closing

import pytest

from raftchat._log import pack
from raftchat.backup.emptiness import is_empty
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.config import FEATURE_LEVEL, Config
from raftchat.datadir import identity
from raftchat.datadir.id_gap import SKIPPED_IDS, gap_after
from raftchat.node.open_directory import open_directory
from raftchat.node.takeover.diverged_writes import Tally
from raftchat.server.core.views.tails import NAME_BITS
from tests.support.command_line import invoke
from tests.support.storage.data_dir import DataDir
from tests.unit.backup.edited_directory import Node


def restored(source, target, *flags):
    """Return the last index of the restored log, and the first and last ID of each room."""
    for command in (("restore", source, "--data-dir", target, *flags), ("verify", target)):
        result = invoke(*map(str, command))
        assert result.exit_code == 0, result.output
    opened = open_directory(Config(), str(target))
    with closing(opened.log):
        return opened.log.last_index, {
            key: (room.floor, room.last_id) for key, room in opened.start.state.rooms.items()
        }


@pytest.mark.parametrize(("level", "skipped"), [(5, 0), (6, SKIPPED_IDS)])
def test_each_restore_skips_ids_from_feature_level_6_on(tmp_path, level, skipped):
    ends = []
    node = Node(tmp_path / "original", lambda node: ends.append(node.say(raise_level(level))))
    once, rooms = restored(node.path, tmp_path / "once")
    assert once == ends[0] + skipped + 1
    assert {key.decode(): last_id for key, (_, last_id) in rooms.items()} == {
        room: max(posts) for room, posts in node.posts.items() if posts
    }
    assert restored(tmp_path / "once", tmp_path / "twice") == (once + skipped + 1, rooms)


@pytest.mark.parametrize("gaps", [1, 3])
def test_skipped_ids_count_neither_as_use_of_the_chat_nor_as_missing_entries(tmp_path, gaps):
    with closing(node := DataDir(tmp_path / "original")):
        node.log.append(pack(*raise_level(FEATURE_LEVEL)), node.term, 1)
        node.sync()
    assert restored(node.path, tmp_path / "new", "--ids-above", gaps * SKIPPED_IDS - 1)[0] // SKIPPED_IDS == gaps
    assert is_empty(str(tmp_path / "new"))
    with closing(open_directory(Config(), str(tmp_path / "new")).log) as log:
        assert not asyncio.run(Tally(log, 1).holdings(log.last_index, "raft-chat")).is_partial


def test_id_gaps_stop_before_ids_overflow_the_unread_counts():
    index = 0
    while gap := gap_after(index):
        index += gap
    assert 500 * SKIPPED_IDS < index <= (1 << 64 - NAME_BITS) // 2


@pytest.mark.parametrize(
    ("last_index", "used_id", "gaps"),
    [
        (1000, 5000, 1),
        (1000, SKIPPED_IDS + 5000, 2),
        (1000, SKIPPED_IDS + 150, 2),  # Another member may have got past ID SKIPPED_IDS + 1000.
        (3 * SKIPPED_IDS + 1000, 5, 1),
        (3 * SKIPPED_IDS + 1000, 7 * SKIPPED_IDS + 5, 5),
        (1000, 2**43, 879),
    ],
)
def test_gap_passes_the_whole_range_of_a_used_id(last_index, used_id, gaps):
    assert gap_after(last_index, used_id) == gaps * SKIPPED_IDS


@pytest.mark.slow
def test_flag_that_a_restore_prints_keeps_the_next_restore_off_its_ids(tmp_path):
    node = Node(tmp_path / "original", lambda node: node.say(raise_level(FEATURE_LEVEL)))
    said = invoke("restore", str(node.path), "--data-dir", str(tmp_path / "first")).output
    (flag,) = re.findall(r"--ids-above \d+", said)
    once, rooms = restored(node.path, tmp_path / "once", "--epoch", 7)
    assert restored(node.path, tmp_path / "twice", "--epoch", 7, *flag.split()) == (once + SKIPPED_IDS, rooms)
    ids = {identity.load(str(tmp_path / name)).cluster_id for name in ("once", "twice")}
    assert len(ids) == 2, "members with different gaps must refuse each other"


def test_restore_of_an_older_backup_says_that_it_cannot_skip_the_used_ids(tmp_path):
    node = Node(tmp_path / "original")
    said = invoke("restore", str(node.path), "--data-dir", str(tmp_path / "new"), "--ids-above", "5000").output
    assert "IDs up to 5000 may be given again" in said


@pytest.mark.parametrize("level", [5, FEATURE_LEVEL])
def test_each_restore_records_where_the_epoch_of_its_backup_ended(tmp_path, level):
    ends = []
    node = Node(tmp_path / "original", lambda node: ends.append(node.say(raise_level(level))))
    once, _ = restored(node.path, tmp_path / "once", "--epoch", 7)
    restored(tmp_path / "once", tmp_path / "twice")
    opened = open_directory(Config(), str(tmp_path / "twice"))
    with closing(opened.log):
        assert opened.start.state.restores.kept == ({1: ends[0], 7: once} if level >= 6 else {})
