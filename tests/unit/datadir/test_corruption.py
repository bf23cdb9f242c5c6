"""A flipped bit in any file of a data directory: `verify` names the file, and opening repairs, rebuilds or refuses it.

A refusal names the file. A node never serves data other than what was written, and never prints a traceback.
"""

from __future__ import annotations

import shutil
from collections.abc import Callable
from pathlib import Path
from random import Random

import orjson
import pytest

from raftchat import _log
from raftchat.backup.verify import verify
from raftchat.chat.apply import advance
from raftchat.config import Config
from raftchat.console.exits import CANNOT_START, CORRUPT, NodeFailed
from raftchat.datadir import incarnation, ownership
from raftchat.datadir.errors import StorageError
from raftchat.node.open_directory import open_directory
from tests.support.nodes.rot import flip
from tests.support.storage.data_dir import URLS, DataDir

FLIPS_OF_EACH_FILE = 20
CONFIG = Config(segment_size_bytes=512 * 1024)
SEED = 7


@pytest.fixture(scope="module")
def written(tmp_path_factory: pytest.TempPathFactory) -> DataDir:
    """All kinds of files there are; nothing of it is changed by a test."""
    made = DataDir(tmp_path_factory.mktemp("rot") / "node")
    made.post("a", 60)
    made.post("gone", 30)
    made.seal()
    made.post("b", 40)
    made.remove("gone")
    made.seal()
    made.compact(0, 1)
    made.post("a", 20)
    made.post("c", 25)
    made.close()
    incarnation.begin(str(made.path), incarnation.NOT_RECOVERING)
    return made


def files(path: Path) -> list[str]:
    return sorted(str(file.relative_to(path)) for file in path.rglob("*") if file.is_file())


def read_back(path: Path) -> dict[str, dict[int, str]]:
    """Everything as a node opens and serves it: room → texts by ID. Raises NodeFailed, LogError."""
    ownership.examine(str(path), 1, URLS)
    opened = open_directory(CONFIG, str(path))
    try:
        reader = _log.LogReader(str(path / "log"))
        segments = opened.log.segments()
        for segment in segments:
            reader.add_segment(segment.sequence, segment.base_index, segment.revision)
        for segment in segments[:-1]:
            if not (_log.has_index(segment) and reader.use_index(segment.sequence)):
                _log.write_index(segment)
                assert reader.use_index(segment.sequence), "an index that was just made"
        state = opened.start.state
        if state.applied_index < opened.log.last_index:
            advance(state, reader, state.applied_index + 1, opened.log.last_index)
        found = {}
        for room in state.rooms.after(1000)[0]:
            ids = reader.above(room.name.encode(), 0, 10_000, opened.log.last_index)
            live = [id for id in ids if id >= room.floor]
            assert len(live) == room.count, room.name
            found[room.name] = {message["ID"]: message["Message"] for message in orjson.loads(reader.page(live))}
        return found
    finally:
        opened.log.close()


def refuses(path: Path, written: DataDir) -> str | None:
    """Why it is not opened, or not read; None: it holds exactly what was written."""
    try:
        found = read_back(path)
    except NodeFailed as failure:
        return str(failure) if failure.code in (CANNOT_START, CORRUPT) else ""
    except _log.LogError as error:
        return str(error)
    assert found == written.posts
    return None


@pytest.mark.deep
def test_without_rot(written: DataDir, tmp_path: Path) -> None:
    shutil.copytree(written.path, tmp_path / "node")
    assert read_back(tmp_path / "node") == written.posts
    names = files(written.path)
    for ending in (".log", "-0001.log", ".idx", ".snapshot", "identity", "hard-state", "life", "LOCK"):
        assert [name for name in names if name.endswith(ending)], ending


@pytest.mark.deep
def test_a_flipped_bit_in_any_file(written: DataDir, tmp_path: Path, figure: Callable[[str], None]) -> None:
    random = Random(SEED)
    copy = tmp_path / "node"
    total = found = refused = mended = 0
    for name in files(written.path):
        size = (written.path / name).stat().st_size
        used = len((written.path / name).read_bytes().rstrip(b"\0"))
        for number in range(FLIPS_OF_EACH_FILE):
            # Most of it where something is.
            offset, bit = random.randrange(size if number % 6 == 0 else used), random.randrange(8)
            where = f"{name}, byte {offset}, bit {bit}"
            shutil.copytree(written.path, copy)
            flip(copy / name, offset, bit)
            report = verify(str(copy))
            named = {finding.path for finding in report.corrupt + report.unreadable}
            total += 1
            if named:
                assert str(copy / name) in named, where
                found += 1
            refusal = refuses(copy, written)
            if refusal is None:
                mended += bool(named)
            else:
                refused += 1
                assert named, f"{where}: {refusal}"
                assert str(copy) in refusal, where
            shutil.rmtree(copy)
    assert total > 400
    assert refused > 50
    assert mended > 50
    assert found > total * 3 // 5
    figure(f"{total} flipped bits: {found} named by verify, {refused} refused by name, {mended} of those named mended")


@pytest.mark.deep
def test_a_file_of_nothing_but_zeros_or_gone(written: DataDir, tmp_path: Path) -> None:
    """As an unlucky file system leaves it."""
    copy = tmp_path / "node"
    for name in files(written.path):
        for content in (b"", bytes((written.path / name).stat().st_size), None):
            shutil.copytree(written.path, copy)
            if content is None:
                (copy / name).unlink()
            else:
                (copy / name).write_bytes(content)
            try:
                report = verify(str(copy))
                well = not (report.corrupt or report.unreadable)
            except StorageError:
                well = False
            if refuses(copy, written) is not None:
                assert not well or content is None, name
            shutil.rmtree(copy)
