"""Backups, copies, `verify`, `restore` and a start, with a table in files that may be missing or damaged."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from pathlib import Path
from random import Random

import pytest

from raftchat import _log
from raftchat.backup import lost_rows
from raftchat.backup.backup import backup
from raftchat.backup.table_repair import LostKeys
from raftchat.backup.verify import verify
from raftchat.chat.accounts.account_commands import SessionKind, begin_session, register
from raftchat.chat.cluster import feature_level
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.conversation.commands import pin, react
from raftchat.chat.keyspaces import Space
from raftchat.chat.messages.message import encode_post
from raftchat.chat.messages.saved import save
from raftchat.chat.part import TablePart
from raftchat.chat.rooms.my_rooms import Mark, set_marks
from raftchat.chat.state import ChatState
from raftchat.chat.tasks.commands import SetTask
from raftchat.cli.verify import oldest_message
from raftchat.config import Config
from raftchat.console.exits import CORRUPT, NodeFailed
from raftchat.datadir import snapshot, table_files
from raftchat.datadir.errors import CorruptFile
from raftchat.node.open_directory import open_directory
from raftchat.table.keyspace import Keyspace
from tests.support.storage.data_dir import DataDir, as_copy, flip, restored
from tests.support.storage.table import little_memory
from tests.unit.backup.edited_directory import Node, shown

PAGE_BYTES = 4096


class TableNode(Node):
    """Three files: both snapshots name the first two, and the log no longer has what the first holds."""

    def __init__(self, path: Path, *, erased: bool = True) -> None:
        """`erased`: the old texts are gone too. Otherwise only the table knows what was deleted."""
        DataDir.__init__(self, path, segment_size_bytes=1 << 20)
        self.say(feature_level.raise_level(3))
        ann = self.say(register("ann", "x"))
        self.post("a", 900, size=20)
        self.post("quiet", 5)
        ids = sorted(self.posts["a"])
        self.seal()
        for number in ids[:600]:
            self.edit("a", number)
        for number in ids[500:700]:
            self.delete("a", number)
        for number in ids[::2]:
            self.say(react(b"a", number, ann, "👍"))
        for number in ids[:40]:
            reply = self.say(Command(KIND_POST, b"a", encode_post("u", "reply", {"ReplyTo": number, "Thread": number})))
            self.posts["a"][reply] = "reply"
            self.say(pin(b"a", reply, ann))
        self.seal()
        self.delete("a", ids[0])
        self.edit("a", ids[800])
        self.seal()
        self.replace(0 if erased else 1, 1)
        self.edit("a", ids[801])
        self.seal()
        self.delete("a", ids[802])
        self.close()
        snapshot.prune(str(path / "snapshots"))

    def sync(self) -> None:
        """Sealing flushes."""


def tables(directory: Path) -> list[Path]:
    return sorted((directory / "snapshots").glob("*.table"))


def state_of(directory: Path) -> ChatState:
    return ChatState.decode(*snapshot.load_state(snapshot.paths(str(directory / "snapshots"))[0]))


def rows(state: ChatState) -> bytes:
    return b"".join(state.table.packed(whole=True))


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> TableNode:
    return TableNode(tmp_path_factory.mktemp("table") / "node")


@pytest.fixture
def original(node: TableNode, tmp_path: Path) -> Path:
    return Path(shutil.copytree(node.path, tmp_path / "original", copy_function=shutil.copy))


def cut(path: Path) -> None:
    path.write_bytes(path.read_bytes()[:-100])


DAMAGES: list[Callable[[Path], object]] = [
    Path.unlink,
    cut,
    lambda path: flip(path, 9),
    lambda path: flip(path, path.stat().st_size - 20),
]


@pytest.mark.slow
def test_a_backup_has_the_named_files_and_is_restored_into_one(node: TableNode, original: Path, tmp_path: Path) -> None:
    (original / "snapshots" / f"{7:020}-merged.table.tmp").write_bytes(b"half a merge")
    backup(str(original), str(tmp_path / "backup"))
    assert len(list((tmp_path / "backup/snapshots").iterdir())) == 2 + len(tables(original)) == 5
    report = verify(str(tmp_path / "backup"), oldest_message=oldest_message)
    assert report.corrupt == report.warnings == report.notes == []
    assert restored(tmp_path / "backup", tmp_path / "new").lost == []
    assert len(tables(tmp_path / "new")) == 1
    assert rows(state_of(tmp_path / "new")) == rows(node.final_state)
    assert shown(tmp_path / "new") == node.expected()


def test_a_backup_fails_without_a_file(original: Path, tmp_path: Path) -> None:
    (gone := tables(original)[0]).unlink()
    with pytest.raises(_log.CorruptLog, match=gone.name):
        backup(str(original), str(tmp_path / "backup"))


@pytest.mark.slow
def test_a_long_log_is_restored_with_few_rows_in_memory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    made = DataDir(tmp_path / "node", segment_size_bytes=1 << 20)
    made.log.append(_log.pack(*feature_level.raise_level(3)), 3, 1)
    made.log.append(_log.pack(*register("ann", "x")), 3, 1)
    made.post("a", 1000)
    made.log.append(b"".join(_log.pack(*react(b"a", n, 2, "👍")) for n in made.posts["a"]), 3, made.log.last_time_ms)
    made.sync()
    made.close()
    held = little_memory(monkeypatch)
    restored(made.path, tmp_path / "new")
    assert 0 < max(held) < made.final_state.table.memory_bytes / 10
    assert len(tables(tmp_path / "new")) == 1
    assert rows(state_of(tmp_path / "new")) == rows(made.final_state)


@pytest.mark.parametrize("damage", DAMAGES)
def test_the_older_snapshot_does_without_the_newest_file(
    node: TableNode, original: Path, tmp_path: Path, damage: Callable[[Path], object]
) -> None:
    damage(newest := tables(original)[-1])
    (finding,) = verify(str(original), oldest_message=oldest_message).corrupt
    assert (finding.path, bool(finding.remedy)) == (str(newest), True)
    made = restored(original, tmp_path / "new")
    assert (made.lost, newest.name in made.faults[0]) == ([], True)
    assert rows(state_of(tmp_path / "new")) == rows(node.final_state)
    opened = open_directory(Config(), str(original))
    opened.log.close()
    assert len(opened.start.state.table.runs) == len(tables(original)) == 2


@pytest.mark.slow
def test_a_hot_copy_may_lack_the_newest_file(tmp_path: Path) -> None:
    node = TableNode(tmp_path / "node")
    copy = as_copy(node, tmp_path)
    tables(copy)[-1].unlink()
    report = verify(str(copy), oldest_message=oldest_message)
    assert (report.corrupt, report.last_index, len(report.notes)) == ([], node.log_last_index, 1)
    restored(copy, tmp_path / "new")
    assert rows(state_of(tmp_path / "new")) == rows(node.final_state)
    (oldest := tables(copy)[0]).unlink()
    assert str(oldest) in [finding.path for finding in verify(str(copy)).corrupt]


@pytest.mark.parametrize("damage", DAMAGES)
def test_a_file_that_both_snapshots_need_is_refused_and_salvaged(
    node: TableNode, original: Path, tmp_path: Path, damage: Callable[[Path], object]
) -> None:
    damage(oldest := tables(original)[0])
    with pytest.raises(NodeFailed, match=f"{oldest.name}.*restore") as failed:
        open_directory(Config(), str(original))
    assert failed.value.code == CORRUPT
    with pytest.raises(CorruptFile, match=f"{oldest.name}.*--up-to-fault"):
        restored(original, tmp_path / "new")
    restored(original, tmp_path / "new", up_to_fault=True)
    assert shown(tmp_path / "new") == node.expected()
    assert verify(str(tmp_path / "new")).corrupt == []


@pytest.mark.slow
def test_where_only_a_lost_file_knew_of_deletions_the_doubted_messages_are_hidden(tmp_path: Path) -> None:
    node = TableNode(tmp_path / "node", erased=False)
    tables(node.path)[0].unlink()
    made = restored(node.path, tmp_path / "new", up_to_fault=True)
    found, expected = shown(tmp_path / "new"), node.expected()
    assert any("shown as deleted" in loss for loss in made.lost)
    assert found["quiet"] == expected["quiet"]
    assert all(text in (None, expected["a"][number]) for number, text in found["a"].items())
    assert sum(text is not None for text in found["a"].values()) == 2, "newer files have these edits"


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(1, 2), pytest.param(range(2, 32), marks=pytest.mark.deep)])
@pytest.mark.parametrize("erased", [False, True])
def test_no_lost_page_brings_back_a_deleted_message_or_an_old_text(tmp_path: Path, erased: bool, seeds: range) -> None:
    node = TableNode(tmp_path / "node", erased=erased)
    expected, intact = node.expected(), {path: path.read_bytes() for path in tables(node.path)}
    for seed in seeds:
        random = Random(seed)
        pages = [(path, at) for path, data in intact.items() for at in range(0, len(data), PAGE_BYTES)]
        count = (1, 4, 9)[seed % 3]
        for path, at in random.sample(pages, count):
            flip(path, at + random.randrange(PAGE_BYTES))
        new = tmp_path / f"new-{seed}"
        restored(node.path, new, up_to_fault=True)
        found = shown(new)
        assert all(text in (None, expected["a"][number]) for number, text in found["a"].items()), seed
        assert found == expected or (count > 1 and not erased), seed
        state = state_of(new)
        conversation, live = state.conversation, {number for number, text in found["a"].items() if text}
        assert len(conversation.rows) == Keyspace(state.table, Space.CONVERSATION).count()
        assert live >= set(conversation.pins(b"a"))
        for root in list(found["a"])[:40]:
            assert all(conversation.root_of(b"a", reply) == root for reply in conversation.replies(b"a", root))
        for path, data in intact.items():
            path.write_bytes(data)


def test_each_part_is_refilled_from_its_remaining_rows(tmp_path: Path) -> None:
    def end(node: Node) -> None:
        node.say(feature_level.raise_level(3))
        ann = node.say(register("ann", "x"))
        session = node.say(begin_session(ann, b"d" * 32, SessionKind.LOGIN, lifetime_ms=10**6))
        file = {"Hash": "ab" * 32, "Name": "a.txt", "Type": "text/plain", "Size": 3}
        node.say(Command(KIND_POST, b"a", encode_post("ann", "m", {"ReplyTo": 40, "Thread": 40, "Files": [file]})))
        node.say(set_marks([Mark(ann, session, "a", joined=True, notify="all", read_id=40)]))
        node.say(save(b"a", 40, ann))
        node.say(feature_level.raise_level(7))
        node.say(SetTask(40, ann, assignee=ann).command(b"a"))
        mail = {"Hook": {"ID": 0, "Mail": {"From": "", "Keys": ["ab" * 16]}}}
        node.say(Command(KIND_POST, b"a", encode_post("Mail", "m", mail | {"Files": [file]})))

    state = Node(tmp_path / "node", end).final_state
    before = state.encode()
    derived = [Space.CONVERSATION_BY_STAMP, Space.USES_OF_FILE, Space.THREADS_OF_ACCOUNT, Space.HEARS_ALL]
    derived += [Space.CHANGE_BY_ENTRY, Space.SAVED_IN_ROOM, Space.MAIL_BY_DIGEST, Space.FILE_TEXT_BY_ENTRY]
    derived += [Space.TASKS_IN_ROOM, Space.TASKS_OF_ACCOUNT, Space.TASKS_ASSIGNED_IN_ROOM]
    for space in derived:
        assert Keyspace(state.table, space).count(), space
        Keyspace(state.table, space).cut()
    lost = [LostKeys(bytes([space]), bytes([space + 1])) for space in derived]
    reader = _log.LogReader(str(tmp_path))
    assert lost_rows.salvage_rows(state, lost, reader, [], has_gaps=False, spill=lambda: None) == []
    assert state.encode() == before

    lost = [LostKeys(bytes([Space.TEXT_OF_FILE]), bytes([Space.TEXT_OF_FILE + 1]))]
    lost_rows.salvage_rows(state, lost, reader, [], has_gaps=False, spill=lambda: None)
    assert state.files.texts.unlisted_below > state.applied_index, "lost texts of files must be read again"


def test_salvage_knows_every_keyspace() -> None:
    parts = [part for part in ChatState().parts() if isinstance(part, TablePart)]
    assert [sum(space in part.spaces for part in parts) for space in Space] == [1] * len(Space)
    assert all(type(part).salvage is not TablePart.salvage for part in parts)


def test_a_start_removes_the_files_that_no_snapshot_names(original: Path) -> None:
    before = sorted((original / "snapshots").iterdir())
    (original / "snapshots" / f"{7:020}-merged.table.tmp").write_bytes(b"half a merge")
    (original / "snapshots" / table_files.TableName(7, 1, 1).name).write_bytes(b"a merge that came too late")
    open_directory(Config(), str(original)).log.close()
    assert sorted((original / "snapshots").iterdir()) == before
