"""Restore with `--up-to-fault`: unreadable data is left out, the rest is kept, and no removed data returns."""

from __future__ import annotations

import random
import shutil
from pathlib import Path

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role, SessionKind, begin_session, register
from raftchat.chat.commands import (
    KIND_EDIT,
    RoomTrim,
    remove_room,
    trim_json,
    trim_rooms,
)
from raftchat.chat.rooms.access_commands import make_private, open_to_all
from raftchat.chat.rooms.my_rooms import Mark, create_room, set_marks
from raftchat.config import Config
from raftchat.datadir import identity, segment_files
from raftchat.datadir.errors import CorruptFile, StorageError
from raftchat.node.open_directory import open_directory
from tests.support.storage.data_dir import flip, restored
from tests.unit.backup.edited_directory import Node, shown


@pytest.fixture
def node(tmp_path: Path) -> Node:
    return Node(tmp_path / "node")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("room", "number"),
    [("a", 30), ("a", 60), ("a", 140), ("c", 160), ("c", 219)],
    ids=["compacted", "compacted, the last", "sealed", "behind the snapshot", "the last of all"],
)
def test_one_message_that_cannot_be_read_costs_one_message(node: Node, tmp_path: Path, room: str, number: int) -> None:
    number = min(node.posts[room], key=lambda there: abs(there - number))
    node.spoil(number)
    with pytest.raises(CorruptFile, match="--up-to-fault"):
        restored(node.path, tmp_path / "new")
    made = restored(node.path, tmp_path / "new", up_to_fault=True)
    expected = node.expected()
    del expected[room][number]
    assert shown(tmp_path / "new") == expected
    if number < node.log_last_index:
        assert made.missing == 1
        assert made.last_index == node.log_last_index
    (loss, *_) = made.lost
    offset = node.offset_of(number)
    assert loss.startswith(f"{node.segment_of(number)}: byte {offset}: entry {number}")
    restored(tmp_path / "new", tmp_path / "again", epoch=9)


def test_a_command_behind_the_snapshot_that_cannot_be_read_ends_the_log(node: Node, tmp_path: Path) -> None:
    """Whatever it was: what follows may mean something else without it."""
    edit = next(
        index
        for index in range(node.log_last_index, 0, -1)
        if node.segment_of(index).read_bytes()[node.offset_of(index) + 20] == KIND_EDIT
    )
    node.spoil(edit)
    made = restored(node.path, tmp_path / "new", up_to_fault=True)
    assert made.last_index == edit - 1
    assert f"entry {edit}" in made.ends_because
    assert "may have been a command" in made.ends_because
    assert max(shown(tmp_path / "new")["c"]) < edit


def test_a_text_that_cannot_be_read_is_shown_as_deleted(node: Node, tmp_path: Path) -> None:
    """What the message said before it was edited is not to come back."""
    compacted = next((node.path / "log").glob("*-0001.log"))
    data = compacted.read_bytes()
    flip(compacted, data.index(b"edited 50"))
    made = restored(node.path, tmp_path / "new", up_to_fault=True)
    expected = node.expected()
    expected["a"][50] = None
    assert shown(tmp_path / "new") == expected
    assert "in room 'a'" in made.lost[0]


@pytest.mark.parametrize("lost", [0, 4, 9, 10], ids=["the first", "one", "the last but one", "the last"])
@pytest.mark.parametrize("left", [1, 0])
def test_what_was_trimmed_stays_away(tmp_path: Path, lost: int, left: int) -> None:
    """A trim holds for the room that the leader saw, and that had one message more."""
    ids: list[int] = []

    def end(node: Node) -> None:
        node.post("t", 11)
        ids.extend(node.posts["t"])
        size = node.state().rooms[b"t"].bytes // 11
        trims = [
            RoomTrim(b"t", ids[0], ids[10], 10, 10 * size, ids[10]),
            RoomTrim(b"t", ids[10], ids[10] + 1, 1, size, 0),
        ]
        node.say(trim_rooms(map(trim_json, trims[: 2 - left])))
        node.posts["t"] = {number: node.posts["t"][number] for number in ids[11 - left :]}
        node.post("c")

    node = Node(tmp_path / "node", end)
    node.spoil(ids[lost])
    made = restored(node.path, tmp_path / "new", up_to_fault=True)
    expected = node.expected()
    expected["t"].pop(ids[lost], None)
    assert shown(tmp_path / "new") == expected
    assert made.missing == (left and lost == 10)


@pytest.mark.parametrize("lost", [0, 4], ids=["the first", "the last"])
def test_a_room_that_retention_removed_stays_away(tmp_path: Path, lost: int) -> None:
    """It does so only if nothing was posted after the last message that the leader saw."""
    ids: list[int] = []

    def end(node: Node) -> None:
        node.post("t", 5)
        ids.extend(node.posts.pop("t"))
        node.say(remove_room(b"t", ids[-1]))
        node.post("c")

    node = Node(tmp_path / "node", end)
    node.spoil(ids[lost])
    made = restored(node.path, tmp_path / "new", up_to_fault=True)
    assert shown(tmp_path / "new") == node.expected()
    assert made.missing == 0


def test_a_room_whose_name_ends_as_a_text_is_not_taken_for_a_post(tmp_path: Path) -> None:
    """One bit makes a post of the command that removes it."""

    def end(node: Node) -> None:
        node.post('say "t"', 5)
        node.remove('say "t"')
        node.post("c")

    node = Node(tmp_path / "node", end)
    removal = node.log_last_index - 1
    flip(node.segment_of(removal), node.offset_of(removal) + 20, 1)
    made = restored(node.path, tmp_path / "new", up_to_fault=True)
    assert "may have been a command" in made.ends_because


@pytest.mark.parametrize("holds", [True, False])
def test_what_was_said_in_private_stays_private(tmp_path: Path, holds: bool) -> None:
    """To open a room to all is void while it holds a message, also if that one cannot be read any more."""

    def end(node: Node) -> None:
        by = By(node.say(register("ann", "x", Role.ADMIN, By(LOCAL_ADMIN, ""))), "")
        node.say(make_private(b"p", by))
        node.post("p" if holds else "c")
        node.say(open_to_all(b"p", by))
        node.post("p")

    node = Node(tmp_path / "node", end)
    node.spoil(node.log_last_index - 2)
    restored(node.path, tmp_path / "new", up_to_fault=True)
    opened = open_directory(Config(), str(tmp_path / "new"))
    opened.log.close()
    assert (b"p" in opened.start.state.access.rooms) == holds == (b"p" in node.final_state.access.rooms)


@pytest.mark.parametrize("damaged", [False, True])
def test_own_rooms_are_restored_and_a_damaged_mark_costs_nothing_else(tmp_path: Path, damaged: bool) -> None:
    def end(node: Node) -> None:
        ann = node.say(register("ann", "x"))
        session = node.say(begin_session(ann, b"d" * 32, SessionKind.LOGIN, lifetime_ms=10**6, label=""))
        node.say(set_marks([Mark(ann, session, "a", starred=True, read_id=40)]))
        node.say(set_marks([Mark(ann, session, "a", read_id=50)]))
        node.say(create_room(b"empty"))
        node.post("c")

    node = Node(tmp_path / "node", end)
    if damaged:
        node.spoil(node.log_last_index - 2)
    restored(node.path, tmp_path / "new", up_to_fault=damaged)
    assert shown(tmp_path / "new") == node.expected()
    opened = open_directory(Config(), str(tmp_path / "new"))
    opened.log.close()
    mine = opened.start.state.my_rooms
    (own,) = (dict(mine.of(account)) for account in mine.first_record)
    assert (own[b"a"].starred, own[b"a"].read_id, list(mine.created)) == (True, 40 if damaged else 50, [b"empty"])


def test_a_segments_header_is_known_from_the_snapshot(node: Node, tmp_path: Path) -> None:
    for path in (node.segment_of(30), node.segment_of(140)):
        data = path.read_bytes()
        path.write_bytes(bytes(64) + data[64:])
    made = restored(node.path, tmp_path / "new", up_to_fault=True)
    assert shown(tmp_path / "new") == node.expected()
    assert made.missing == 0


def test_a_segment_that_is_missing_costs_what_was_in_it(node: Node, tmp_path: Path) -> None:
    path = node.segment_of(140)
    file = segment_files.read_header(str(path))
    end = min(
        other.base_index
        for other in (segment_files.read_header(str(there)) for there in (node.path / "log").glob("*.log"))
        if other.base_index > file.base_index
    )
    path.unlink()
    made = restored(node.path, tmp_path / "new", up_to_fault=True)
    expected = {
        room: {number: text for number, text in messages.items() if not file.base_index <= number < end}
        for room, messages in node.expected().items()
    }
    assert shown(tmp_path / "new") == expected
    assert made.missing == sum(map(len, node.posts.values())) - sum(map(len, expected.values()))
    assert f"{path}: entries {file.base_index} to {end - 1}: the file is missing" in made.lost


@pytest.mark.slow
def test_members_that_lack_the_same_are_one_cluster(node: Node, tmp_path: Path) -> None:
    shutil.copytree(node.path, tmp_path / "other")
    node.spoil(140)
    shutil.copytree(node.path, tmp_path / "same")
    one = restored(node.path, tmp_path / "one", 1, up_to_fault=True)
    two = restored(tmp_path / "same", tmp_path / "two", 2, up_to_fault=True)
    three = restored(tmp_path / "other", tmp_path / "three", 2, up_to_fault=True)
    assert one.identity.cluster_id == two.identity.cluster_id != three.identity.cluster_id


def test_a_damaged_identity_decides_nothing(node: Node, tmp_path: Path) -> None:
    whole = restored(node.path, tmp_path / "whole")
    flip(node.path / identity.FILE_NAME, 100)
    made = restored(node.path, tmp_path / "new")
    assert made.faults == [f"{node.path / identity.FILE_NAME}: checksum does not match"]
    assert made.identity == whole.identity
    assert shown(tmp_path / "new") == node.expected()


def test_without_an_identity_it_may_be_half_a_backup(node: Node, tmp_path: Path) -> None:
    (node.path / identity.FILE_NAME).unlink()
    with pytest.raises(StorageError, match=r"has no identity file: .*--up-to-fault"):
        restored(node.path, tmp_path / "new")
    restored(node.path, tmp_path / "new", up_to_fault=True)
    assert shown(tmp_path / "new") == node.expected()


@pytest.mark.parametrize("seed", [*range(4), *(pytest.param(seed, marks=pytest.mark.deep) for seed in range(4, 12))])
def test_whatever_is_damaged_nothing_is_wrong(node: Node, tmp_path: Path, seed: int) -> None:
    chance = random.Random(seed)
    files = sorted([*(node.path / "log").glob("*.log"), *(node.path / "snapshots").iterdir()])
    for path in chance.sample(files, 2):
        data = bytearray(path.read_bytes())
        size = chance.choice([1, 2, 60, 512])
        at = chance.randrange(len(data) - size)
        data[at : at + size] = chance.choice([bytes(size), chance.randbytes(size)])
        path.write_bytes(data)
    made = restored(node.path, tmp_path / "new", up_to_fault=True)
    found, expected = shown(tmp_path / "new"), node.expected()
    if made.last_index == node.log_last_index:
        for room, messages in found.items():
            for number, text in messages.items():
                assert text in (None, expected[room][number])
        assert sum(map(len, expected.values())) - sum(map(len, found.values())) == made.missing
    assert sum(map(len, found.values())) > 60
