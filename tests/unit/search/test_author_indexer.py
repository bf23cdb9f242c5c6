"""The life of an author index: its use, damage, restarts, compaction and a full disk."""

from __future__ import annotations

from pathlib import Path

import pytest

from raftchat import _log
from raftchat.log.author_index import AUTHORS_SUFFIX
from raftchat.log.authors import NAME_BITS, SKIPPED, Names
from raftchat.search import indexer
from raftchat.search.author_indexer import AuthorIndexer, remove_if_damaged
from tests.support.storage.search_history import History
from tests.support.storage.store import again, open_store


def files(history: History) -> list[Path]:
    return sorted(history.directory.glob(f"*{AUTHORS_SUFFIX}*"))


def index_rooms(history: History) -> None:
    for segment in history.log.segments()[:-1]:
        _log.write_index(segment)
        assert history.reader.use_index(segment.sequence)


def fill(history: History) -> list[str]:
    """Seal a segment, up to where its author index is due. Return what `authors` must."""
    history.delete(history.post("text", user="leaver"))
    history.edit(history.post("text", user="yan"), "text 2", user="yan")
    for _ in range(10):
        history.post("text")
    history.seal()
    index_rooms(history)
    return ["skipped", "yan", *["zoe"] * 10]


def authors(history: History, known: tuple[str, ...] = ("yan", "zoe")) -> list[str]:
    names, state = Names(frozenset()), history.state
    for name in known:
        names.add(name.encode())
    by_number = {names.number(name.encode()): name for name in known} | {SKIPPED: "skipped"}
    rows = history.reader.authors(b"hall", state.applied_index + 1, 10**6, 1, 10**9, state.changes.flat_between, names)
    return [by_number.get(row % (1 << NAME_BITS), "unknown") for row in rows[1]]


def spoil_texts(history: History) -> None:
    path = Path(history.log.segments()[0].path)
    with path.open("r+b") as file:
        file.write(path.read_bytes().replace(b"text", b"TEXT"))


@pytest.mark.parametrize("compacted", [False, True])
def test_authors_of_posts_and_edits_are_found_without_reading_their_records(history: History, compacted: bool) -> None:
    expected = fill(history)
    if compacted:
        history.post("text", "other")
        history.compact()
        index_rooms(history)
    history.index()
    spoil_texts(history)
    assert authors(history) == expected


def test_damaged_records_are_not_indexed(history: History) -> None:
    fill(history)
    spoil_texts(history)
    assert history.index() == 1
    assert set(authors(history)) == {"skipped", "unknown"}


@pytest.mark.slow
def test_damaged_index_changes_no_result_and_is_rebuilt(history: History, caplog: pytest.LogCaptureFixture) -> None:
    expected = fill(history) + fill(history)
    history.index()
    path, other = files(history)
    whole = path.read_bytes()
    flipped = [whole[:at] + bytes([whole[at] ^ 1]) + whole[at + 1 :] for at in range(len(whole))]
    for damaged in (*flipped, b"", whole[:9], whole[:-4], other.read_bytes()):
        history.reader.expire_checks()
        path.write_bytes(damaged)
        assert authors(history) == expected
        assert (history.index(), path.read_bytes()) == (1, whole)
    assert "An author index is damaged" in caplog.text


def test_reopened_log_keeps_the_index_and_deletes_an_orphan(history: History) -> None:
    fill(history)
    history.index()
    (path,) = files(history)
    history.log.close()
    (history.directory / f"00000009-{9:020}{AUTHORS_SUFFIX}").touch()
    reopened = History(history.directory)
    reopened.state = history.state
    assert (reopened.index(), files(reopened)) == (0, [path])


def test_start_of_a_node_keeps_the_index(tmp_path: Path) -> None:
    store = open_store(tmp_path)
    store.fill()
    (path := Path(store.opened.log.segments()[0].path).with_suffix(AUTHORS_SUFFIX)).touch()
    again(store).close()
    assert path.exists()


def test_author_of_a_deleted_message_leaves_disk_and_memory_with_compaction(history: History) -> None:
    expected = fill(history)
    history.index()
    (old,) = files(history)
    assert (b"leaver" in old.read_bytes(), authors(history)) == (True, expected)
    history.post("text", "other")
    history.compact()
    index_rooms(history)
    history.index()
    assert [b"leaver" in path.read_bytes() for path in files(history)] == [False]
    assert str(old) not in Path("/proc/self/maps").read_text()


def test_segment_deleted_during_its_indexing_leaves_no_index(history: History) -> None:
    fill(history)
    history.post("text", "other")
    segment = history.log.segments()[0]
    assert AuthorIndexer(lambda *_: history.compact()).write_if_missing(segment.path, segment.last_index)
    assert files(history) == []


def test_index_waits_for_its_commit_and_for_disk_space(history: History, monkeypatch: pytest.MonkeyPatch) -> None:
    expected = fill(history)
    assert not history.indexer.step(history.extent()._replace(commit_index=history.state.applied_index - 1))
    with monkeypatch.context() as patched:
        patched.setattr(indexer, "free_bytes", lambda _: 0)
        with pytest.raises(OSError, match="disk space"):
            history.index()
    assert (files(history), authors(history)) == ([], expected)
    assert history.index() == 1


@pytest.mark.slow
def test_authors_beyond_the_capacity_of_an_index_are_found(tmp_path: Path) -> None:
    """These names fill its table of authors, and then all its space for bylines."""
    history, names = History(tmp_path, 1 << 22, 1 << 21), [f"u{number}" for number in range(21_000)]
    for name in names:
        history.post("", user=name)
    history.seal()
    index_rooms(history)
    assert history.index() == 1
    assert names[-1].encode() not in files(history)[0].read_bytes()
    assert authors(history, tuple(names)) == names


def test_an_index_that_cannot_be_written_does_not_hold_up_search(history: History) -> None:
    fill(history)
    Path(history.log.segments()[0].path).with_suffix(f"{AUTHORS_SUFFIX}.tmp").mkdir()
    history.post("later")
    history.log.roll()
    with pytest.raises(IsADirectoryError):
        history.index()
    assert history.indexer.lag_entries(history.extent()) == 0


def test_damage_to_an_open_index_is_reported_when_the_checks_expire(history: History) -> None:
    expected = fill(history)
    history.index()
    assert (authors(history), history.reader.expire_checks()) == (expected, False)
    authors(history)
    (path,) = files(history)
    with path.open("r+b") as file:
        file.write(path.read_bytes().replace(b"yan", b"xan"))
    assert (history.reader.expire_checks(), authors(history)) == (True, expected)


@pytest.mark.parametrize("name", [b"yan", b"xan"])
def test_damage_to_an_open_index_is_reported_once_even_after_compaction(history: History, name: bytes) -> None:
    expected = fill(history)
    history.index()
    authors(history)
    (path,) = files(history)
    with path.open("r+b") as file:
        file.write(path.read_bytes().replace(b"yan", name))
    was_wrong = authors(history) != expected
    history.post("text", "other")
    history.compact()
    assert history.reader.expire_checks() == was_wrong == (name == b"xan")
    assert not history.reader.expire_checks()


def test_the_scrub_removes_only_a_damaged_index(history: History) -> None:
    fill(history)
    history.index()
    (path,) = files(history)
    assert remove_if_damaged(str(path)) == path.stat().st_size
    path.write_bytes(path.read_bytes().replace(b"yan", b"xan"))
    remove_if_damaged(str(path))
    assert (files(history), remove_if_damaged(str(path))) == ([], 0)
