"""The life of a term index: steps, damage, restarts, cut tails, compaction and a full disk."""

from __future__ import annotations

import errno
import mmap
import os
from pathlib import Path
from random import Random

import pytest
from xxhash import xxh3_64_hexdigest

from raftchat import _log
from raftchat._log import CorruptLog
from raftchat.chat.messages.message import encode_post
from raftchat.search import index_file, indexer
from raftchat.search._runs import Damaged, build_tables
from raftchat.search.index_file import IndexFile, open_index
from raftchat.search.indexer import Indexer
from raftchat.search.query import parse
from tests.support.storage.search_history import History


def fill(history: History, word: str = "needle") -> list[int]:
    """Two steps and a bit. The IDs, newest first."""
    return [history.post(f"{word} {number}" + " hay" * 100) for number in range(12)][::-1]


def test_the_active_segment_is_indexed_in_steps_and_a_restart_builds_nothing_again(history: History) -> None:
    fill(history)
    assert (history.index(), history.indexer.lag_entries(history.extent())) == (2, 2)
    history.seal()
    history.log.close()
    orphan = history.directory / f"00000009-{9:020}{_log.TERMS_SUFFIX}"
    orphan.touch()
    again = History(history.directory)
    again.state = history.state
    assert (again.index(), again.indexer.lag_entries(again.extent())) == (0, 0)
    assert not orphan.exists()


@pytest.mark.parametrize("pause", [1, 3, 12])
def test_provisional_runs_index_the_newest_messages_and_leave_the_same_index(history, tmp_path_factory, pause):
    def runs(history: History) -> list[tuple[int, int]]:
        (segment,) = history.reader.mapped(history.state.applied_index)
        return [(run.start, run.end) for run in IndexFile.of_bytes(history.files()[0].read_bytes()).runs(segment)]

    quiet, busy = History(tmp_path_factory.mktemp("quiet")), history
    for number, id in enumerate(ids := fill(busy)[::-1], 1):
        assert quiet.post(f"needle {number - 1}" + " hay" * 100) == id
        quiet.index()
        if number % pause == 0:
            quiet.indexer.write_provisional_run(quiet.extent())
            assert (quiet.indexer.lag_entries(quiet.extent()), quiet.find("needle")) == (0, ids[:number][::-1])
    busy.index()
    assert runs(quiet)[:-1] == runs(busy)


def test_provisional_run_is_not_written_again_while_only_uncommitted_entries_wait(history: History) -> None:
    history.post("needle" + " hay" * 100)
    history.log.append(_log.pack(_log.KIND_POST, b"hall", encode_post("zoe", "hay " * 100)), 1, 1)
    history.indexer.write_provisional_run(history.extent())
    (path,) = history.files()
    with path.open("rb") as first:
        history.indexer.write_provisional_run(history.extent())
        assert os.path.samestat(os.fstat(first.fileno()), path.stat())


@pytest.mark.slow
def test_indexer_catches_up_after_a_provisional_run_hits_the_word_limit(tmp_path: Path) -> None:
    history = History(tmp_path, 1 << 22, 1 << 22)
    for first in range(0, 200_000, 4000):
        history.post(" ".join(map(str, range(first, first + 4000))))
    for _ in range(3):
        history.indexer.write_provisional_run(history.extent())
    assert history.indexer.lag_entries(history.extent()) == 0


def test_search_keeps_the_provisional_run_that_is_replaced_while_it_reads(history: History) -> None:
    history.post("needle" + " hay" * 100)
    history.indexer.write_provisional_run(history.extent())
    (segment,) = history.reader.mapped(history.state.applied_index)
    with open_index(segment) as index:
        (run,) = index.runs(segment)
        fill(history)
        assert history.index() == 2
        assert index.candidates(run, parse("needle", history.state).clauses) == 1


@pytest.mark.slow
@pytest.mark.parametrize("step", [7, pytest.param(1, marks=pytest.mark.deep)])
def test_no_damaged_or_missing_byte_changes_a_result(
    step: int, history: History, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level("ERROR")
    ids = fill(history)
    history.seal()
    (path,) = history.files()
    whole = path.read_bytes()
    for at in range(0, len(whole), step):
        flipped = whole[:at] + bytes([whole[at] ^ 1 << at % 8]) + whole[at + 1 :]
        with pytest.raises(Damaged):
            IndexFile.of_bytes(flipped).verify()
        IndexFile.of_bytes(whole[:at]).verify()  # As a copy of a running node may have it.
        for damaged in (flipped, whole[:at]) if at % 5 == 0 else ():
            path.unlink()
            path.write_bytes(damaged)
            assert history.find("*eedle") == history.find("needle") == history.rank("needle hay") == ids
            history.index()
            assert path.read_bytes() == whole


def test_an_index_of_other_entries_in_the_same_segment_is_replaced(history: History, tmp_path: Path) -> None:
    """A copy has a newer index than its log, and then goes on by itself."""
    fill(history, "thread")
    history.index()
    copy = History(tmp_path / "copy")
    ids = fill(copy)
    (copy.directory / history.files()[0].name).write_bytes(history.files()[0].read_bytes())
    assert copy.find("needle") == ids
    assert copy.index() == 2
    assert b"thread" not in copy.files()[0].read_bytes()


def test_another_version_of_unicode_rebuilds(history: History, monkeypatch: pytest.MonkeyPatch) -> None:
    fill(history)
    history.index()
    monkeypatch.setattr(index_file, "_UNICODE", b"\x63\0\0\0")
    history.indexer = Indexer(history.config)
    assert history.index() == 2


@pytest.mark.parametrize("version", [2, 3, 4, 5])
def test_messages_with_an_index_of_an_earlier_version_are_scanned_until_it_is_rebuilt(
    history: History, monkeypatch: pytest.MonkeyPatch, version: int
) -> None:
    ids = fill(history)
    with monkeypatch.context() as released:
        released.setattr(index_file, "VERSION", version)
        history.index()
    assert history.find("needle") == ids
    segment = history.reader.mapped(history.state.applied_index)[0]
    with index_file.open_index(segment) as index:
        assert index.runs(segment) == []
    history.indexer = Indexer(history.config)
    assert history.index() == 2
    assert {file.read_bytes()[0] for file in history.files()} == {index_file.VERSION}


@pytest.mark.parametrize("is_indexed", [False, True])
def test_title_of_a_link_preview_finds_or_excludes_its_message(history: History, is_indexed: bool) -> None:
    card = {"URL": "https://news.test/", "Host": "news.test", "Title": "Night trains"}
    titled, both = history.post("look", LinkPreview=card), history.post("look: trains", LinkPreview=card)
    if is_indexed:
        history.seal()
    assert history.find("look trains") == [both, titled]
    assert history.find("look -trains") == []


def test_uncommitted_entries_are_neither_indexed_nor_found(history: History) -> None:
    ids = fill(history)
    history.log.append(_log.pack(_log.KIND_POST, b"hall", encode_post("zoe", "needle withdrawn")) * 100, 1, 1)
    history.seal()
    assert history.find("needle") == ids
    history.log.truncate_suffix(ids[0])
    ids = fill(history) + ids
    history.seal()
    assert history.find("needle") == ids
    assert history.indexer.lag_entries(history.extent()) == 0
    assert not [path for path in history.files() if b"withdrawn" in path.read_bytes()]


def test_words_leave_the_disk_with_their_text(history: History) -> None:
    def indexed() -> list[bytes]:
        data = b"".join(path.read_bytes() for path in history.files())
        return [word for word in (b"secret", b"typo", b"draft", b"final") if word in data]

    history.delete(history.post("secret"))
    history.edit(edited := history.post("typo"), "draft")
    history.edit(edited, "final")
    history.seal()
    assert len(indexed()) == 4
    history.compact()
    history.index()
    assert (indexed(), history.find("final")) == ([b"final"], [edited])


def test_a_segment_that_goes_during_its_indexing_leaves_none(history: History, monkeypatch: pytest.MonkeyPatch) -> None:
    fill(history)
    monkeypatch.setattr(indexer, "free_bytes", lambda _: history.compact() or 2**40)
    assert (history.index(), history.files()) == (0, [])


def test_the_last_disk_space_is_left_to_the_log(history: History, monkeypatch: pytest.MonkeyPatch) -> None:
    ids = fill(history)
    with monkeypatch.context() as patched:
        patched.setattr(indexer, "free_bytes", lambda _: 2 * history.config.segment_size_bytes)
        with pytest.raises(OSError, match="disk space") as raised:
            history.index()
    assert raised.value.errno == errno.ENOSPC
    assert (history.files(), history.find("needle")) == ([], ids)
    assert history.index() == 2


def test_a_corrupt_record_is_named_and_other_segments_are_indexed(
    history: History, caplog: pytest.LogCaptureFixture
) -> None:
    older = fill(history)
    history.log.roll()
    newer = fill(history)
    with Path(history.log.segments()[-1].path).open("r+b") as file:
        file.seek(file.read().index(b"needle"))
        file.write(b"N")
    history.index()
    assert len(history.files()) == 1
    assert "A segment cannot be indexed for search" in caplog.text
    with pytest.raises(CorruptLog) as raised:
        history.find("needle")
    assert raised.value.path == history.log.segments()[-1].path
    assert history.find("needle", before=newer[-1]) == older


@pytest.mark.parametrize("indexed", [False, True])
def test_a_search_fails_at_any_damaged_byte_of_a_message_that_it_would_find(history: History, indexed: bool) -> None:
    ids, ends = zip(*((history.post("needle"), history.log.active_used_bytes) for _ in range(5)), strict=True)
    path = Path(history.log.segments()[-1].path)
    if indexed:
        history.seal()
    with path.open("r+b") as file, mmap.mmap(file.fileno(), 0) as data:
        for number in (2, 4):
            for at in range(ends[number - 1], data.find(b"needle", ends[number - 1])):
                data[at] ^= 0x10
                with pytest.raises(CorruptLog):
                    history.find("needle")
                data[at] ^= 0x10
    assert history.find("needle") == list(reversed(ids))


def test_a_search_that_does_not_need_a_damaged_record_succeeds(history: History) -> None:
    history.post("needle spoiled")
    other = history.post("other")
    history.seal()
    newest = [history.post("needle") for _ in range(2)]
    with Path(history.log.segments()[0].path).open("r+b") as file:
        file.seek(file.read().index(b"spoiled"))
        file.write(b"S")
    assert history.find("other") == [other]
    assert history.find("needle", limit=2) == newest[::-1]
    with pytest.raises(CorruptLog):
        history.find("needle", limit=3)


@pytest.mark.slow
def test_a_run_ends_early_if_every_word_is_new(tmp_path: Path) -> None:
    history = History(tmp_path, 1 << 22, 1 << 22)
    ids = [history.post(" ".join(map(str, range(first, first + 4000)))) for first in range(0, 300_000, 4000)]
    history.log.roll()
    assert history.index() == 3
    for word in range(0, 300_000, 997):
        assert history.find(str(word)) == [ids[word // 4000]]
    assert history.find("29*") == [*ids[:71:-1], ids[7], ids[0]]


@pytest.mark.slow
def test_the_tables_of_version_6_never_change(tmp_path: Path) -> None:
    """Stored indexes stay in use after an upgrade. Other bytes need a new `index_file.VERSION`."""
    random, history = Random(1), History(tmp_path, 1 << 22, 1 << 22)
    words = [
        f"{stem}{number}," for number in range(1000) for stem in ("A", "Слово", "averyveryverylongword", "Wi-", "1,")
    ]
    for number in range(1000):
        text = " ".join(random.choices(words, [1 / rank for rank in range(1, len(words) + 1)], k=number % 50))
        history.post(text, f"room {number % 3}", f"Zoë {number % 7}")
    (segment,) = history.reader.mapped(1000)
    tables = build_tables(segment, segment.start, history.log.active_used_bytes)
    digest = xxh3_64_hexdigest(tables.directory + tables.steps + tables.blocks)
    assert (index_file.VERSION, digest) == (6, "a75d59a883400f19")
