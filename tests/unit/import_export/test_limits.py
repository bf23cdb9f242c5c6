"""Small archives that would take much memory or time."""

import struct
import tracemalloc
import zipfile

import pytest

from raftchat.import_export import archive, staging
from raftchat.import_export.model import BadExport
from tests.support.storage.exports import Outcome, imported, said, slack
from tests.support.storage.table import little_memory

MIB = 1 << 20


def packed(folder, files, method=zipfile.ZIP_DEFLATED):
    with zipfile.ZipFile(folder / "a.zip", "w", method) as made:
        lists = {} if "a.jsonl" in files else {"channels.json": b'[{"id":"C1"}]'}
        for name, content in (lists | files).items():
            made.writestr(name, content)
    return folder / "a.zip"


def refused(folder, path, why, kind="slack"):
    """Returns the most memory that the import used."""
    tracemalloc.start()
    try:
        with pytest.raises(BadExport, match=why):
            imported(folder / "data", (kind, str(path)))
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "name"), [("slack", "C1/1.json"), ("jsonl", "a.jsonl")])
def test_json_that_is_packed_too_well_is_refused_unread(tmp_path, kind, name):
    assert refused(tmp_path, packed(tmp_path, {name: b"{}," * 7 * MIB}), "100 times its size", kind) < 4 * MIB


@pytest.mark.slow
def test_many_small_files_count_together(tmp_path):
    days = {f"C1/{day}.json": b"[]" + b" " * MIB for day in range(20)}
    refused(tmp_path, packed(tmp_path, days), "100 times its size")


@pytest.mark.slow
def test_an_attached_file_may_be_packed_well(tmp_path):
    day = b'[{"ts":"1","files":[{"id":"F1"}]}]'
    path = packed(tmp_path, {"C1/1.json": day, "__uploads/F1/zeros.json": bytes(20 * MIB)})
    assert imported(tmp_path / "data", ("slack", str(path))).counts.files == 1


@pytest.mark.slow
@pytest.mark.parametrize(("offset", "size", "why"), [(24, 100, "damaged"), (20, 1 << 30, "overlap")])
def test_false_sizes_are_refused(tmp_path, offset, size, why):
    path = packed(tmp_path, {"C1/1.json": b" " * 20 * MIB})
    data = bytearray(path.read_bytes())
    struct.pack_into("<I", data, data.rfind(b"PK\1\2") + offset, size)
    path.write_bytes(data)
    assert refused(tmp_path, path, why) < 4 * MIB


@pytest.mark.parametrize("method", [zipfile.ZIP_BZIP2, zipfile.ZIP_LZMA])
def test_methods_without_a_bound_are_refused(tmp_path, method):
    refused(tmp_path, packed(tmp_path, {}, method), "not packed with Deflate; unpack it")


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "name", "value"), [("slack", "C1/1.json", b"{},"), ("jsonl", "a.jsonl", b"[],")])
def test_too_many_objects_are_refused_before_they_are_built(tmp_path, kind, name, value):
    path = packed(tmp_path, {name: b"[" + value * archive.CONTAINERS_MAX + b"0]"})
    assert refused(tmp_path, path, "objects and lists", kind) < 40 * MIB


def test_an_export_of_unreadable_records_is_given_up(tmp_path, monkeypatch):
    monkeypatch.setattr(staging, "UNREADABLE_MAX", 10)
    refused(tmp_path, packed(tmp_path, {"C1/1.json": b"[" + b"{}," * 11 + b"{}]"}), "more than 10 records")


@pytest.mark.slow
def test_the_rows_of_a_large_import_wait_on_the_disk(tmp_path, monkeypatch):
    held = little_memory(monkeypatch)
    reactions = [{"name": "tada", "users": ["U1", "U2"]}]
    made = Outcome(tmp_path, slack(tmp_path, *(said(second, "hello", reactions=reactions) for second in range(200))))
    assert [sum(one["Count"] for one in reacted) for reacted in made.column("Reactions")] == [2] * 200
    assert 0 < max(held) < 3000
    assert len(list((tmp_path / "data").rglob("*.table*"))) == 1
