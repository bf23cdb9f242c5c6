"""A restored chat reuses no ID that the original may have assigned after its backup."""

from contextlib import closing

import pytest

from raftchat._log import pack
from raftchat.backup.emptiness import is_empty
from raftchat.chat.feature_level import raise_level
from raftchat.config import Config
from raftchat.datadir.id_gap import SKIPPED_IDS, gap_after
from raftchat.node.open_directory import open_directory
from raftchat.server.views.tails import NAME_BITS
from tests.backup.edited_directory import Node
from tests.support.command_line import invoke
from tests.support.storage.data_dir import DataDir


def restored(source, target):
    """Return the last index of the restored log, and the first and last ID of each room."""
    for command in (("restore", source, "--data-dir", target), ("verify", target)):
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


def test_restored_chat_that_nobody_has_used_still_counts_as_empty(tmp_path):
    with closing(node := DataDir(tmp_path / "original")):
        node.log.append(pack(*raise_level(6)), node.term, 1)
        node.sync()
    assert restored(node.path, tmp_path / "new")[0] > SKIPPED_IDS
    assert is_empty(str(tmp_path / "new"))


def test_id_gaps_stop_before_ids_overflow_the_unread_counts():
    index = 0
    while gap := gap_after(index):
        index += gap
    assert 500 * SKIPPED_IDS < index <= (1 << 64 - NAME_BITS) // 2
