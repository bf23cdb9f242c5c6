"""A table says what a dictionary would, however its rows are spread over files."""

from __future__ import annotations

import random

import pytest

from raftchat._log import CorruptLog
from raftchat.table.keyspace import Keyspace
from raftchat.table.layers import Run
from raftchat.table.table import Table
from tests.support.storage.table import file_of, flush

NAMES = (b"a", b"b", b"ab", b"x" * 255)
NUMBERS = (*range(40), 223, 224, 255, 256, 65_535, 65_536, 2**48, 2**64 - 1)


def in_order(model):
    return [(*key, *model[key]) for key in sorted(model, key=lambda key: (len(key[0]), key))]


def change(chance, model, keyspaces):
    name, number, other = chance.choice(NAMES), chance.choice(NUMBERS), chance.choice(NUMBERS[:8])
    what = chance.random()
    if what < 0.7:
        model[name, number, other] = value = (chance.choice(NUMBERS), chance.randbytes(chance.choice((0, 3, 200))))
        for rows in keyspaces:
            rows.put((name, number, other), value)
    elif what < 0.9:
        had = model.pop((name, number, other), None) is not None
        assert [rows.remove(name, number, other) for rows in keyspaces] == [had] * len(keyspaces)
    else:
        start, stop = (number, other), (min(number + chance.choice((0, 1, 3, 20)), 2**64 - 1), chance.randrange(8))
        for key in [key for key in model if key[0] == name and start <= key[1:] < stop]:
            del model[key]
        for rows in keyspaces:
            rows.cut(name, start=start, stop=stop)


def compare(chance, model, rows):
    name, (low, high) = chance.choice(NAMES), sorted(chance.sample(NUMBERS, 2))
    part = [row[1:] for row in in_order(model) if row[0] == name and low <= row[1] < high]
    assert list(rows.scan(name, start=(low,), stop=(high,))) == part
    assert list(rows.scan(name, start=(low,), stop=(high,), reverse=True)) == part[::-1]
    assert rows.count(name, start=(low,), stop=(high,)) == len(part)
    others = sorted(chance.sample(range(9), 4))
    assert [rows.get(name, low, other) for other in others] == [model.get((name, low, other)) for other in others]
    assert rows.get_many((name, low), others) == {o: model[name, low, o] for o in others if (name, low, o) in model}


@pytest.mark.slow
@pytest.mark.parametrize("seed", [*range(6), *(pytest.param(seed, marks=pytest.mark.deep) for seed in range(6, 60))])
def test_writer_and_late_reader_agree_with_a_dictionary(seed):
    """The reader adopts the writer's files late and not all of them, as a worker does."""
    chance, model, writer, reader, snapshots = random.Random(seed), {}, Table(), Table(), []
    keyspaces = Keyspace(writer, 7), Keyspace(reader, 7)
    for index in range(1, 1500):
        writer.index = reader.index = index
        change(chance, model, keyspaces)
        if chance.random() < 0.03:
            if chance.random() < 0.7 and len(writer.runs) < 8:
                flush(writer)
            snapshots.append((writer.runs, index))
        if chance.random() < 0.02 and (runs := writer.runs):
            start = chance.randrange(len(runs))
            stop = chance.randrange(start, len(runs)) + 1
            writer.use([*runs[:start], file_of(writer, start, stop, runs[stop - 1].last_index), *runs[stop:]])
        if chance.random() < 0.03 and snapshots:
            del snapshots[: chance.randrange(len(snapshots))]
            reader.adopt(*snapshots.pop(0))
        if index % 10 == 0:
            compare(chance, model, chance.choice(keyspaces))
        if index % 100 == 0:
            started = Table(writer.runs)
            started.load(b"".join(writer.packed(whole=False)))
            for table in (writer, reader, started):
                assert list(Keyspace(table, 7).scan()) == in_order(model)
                assert list(Keyspace(table, 7).scan(reverse=True)) == in_order(model)[::-1]
            assert len({b"".join(table.packed(whole=True)) for table in (writer, reader, started)}) == 1


def filled(count):
    table = Table()
    table.index, rows = 1, Keyspace(table, 1)
    for number in range(count):
        rows.put((number,), (number,))
    return table, rows


def test_a_file_takes_the_rows_out_of_memory_and_a_copy_stays_as_it_was():
    table, rows = filled(20_000)
    before = table.copy()
    flush(table)
    assert table.memory_bytes == 0
    table.index = 2
    rows.cut(start=(5,))
    assert table.memory_bytes < 100
    assert (rows.count(), Keyspace(before, 1).count()) == (5, 20_000)
    assert table.hides_rows
    flush(table)
    table.use([file_of(table, 0, 2, 2)])
    assert (rows.count(), table.runs[0].size_bytes, table.hides_rows) == (5, 8192, False)


def test_sparse_numbers_are_found_among_many_rows():
    _, rows = filled(1000)
    assert rows.get_many((), [3, 4, 500, 999, 1000]) == {number: (number,) for number in (3, 4, 500, 999)}


def test_each_damaged_page_is_refused_and_never_merged():
    table, _ = filled(1500)
    data = b"".join(table.file(0, 1, 1, 0))
    for offset in range(0, len(data), 509):
        damaged = data[:offset] + bytes([data[offset] ^ 1]) + data[offset + 1 :]
        for read in (lambda table: Keyspace(table, 1).count(), lambda table: list(table.file(0, 1, 1, 0))):
            with pytest.raises(CorruptLog) as raised:
                read(Table([Run(damaged, "some.table", 1)]))
            assert (raised.value.path, raised.value.offset) == ("some.table", offset // 4096 * 4096)


def test_swapped_pages_are_refused():
    data = b"".join(filled(1500)[0].file(0, 1, 1, 0))
    run = Run(data[:4096] + data[8192:12288] + data[4096:8192] + data[12288:], "some.table", 1)
    with pytest.raises(CorruptLog):
        run.check(0, len(data))


def test_a_bit_that_flips_after_its_page_was_read_gives_no_wrong_row():
    """A flip in a page's first key also misleads the search for other pages."""
    chance, data = random.Random(1), bytearray(b"".join(filled(3000)[0].file(0, 1, 1, 0)))
    rows, refused = Keyspace(Table([Run(data, "some.table", 1)]), 1), 0
    assert rows.count() == 3000
    for page in range(4096, len(data), 4096):
        first_entry = page + int.from_bytes(data[page + 2 : page + 4], "little")
        for offset in (page, page + 2, page + 4, *range(first_entry, first_entry + 9), page + chance.randrange(4096)):
            data[offset] ^= (bit := 1 << chance.randrange(8))
            for number in chance.sample(range(1, 2999), 40):
                try:
                    assert rows.get(number) == (number,)
                    assert next(rows.scan(start=(number,))) == (number, number)
                    assert next(rows.scan(stop=(number,), reverse=True)) == (number - 1, number - 1)
                except CorruptLog as error:
                    refused += error.offset == page
            data[offset] ^= bit
    assert refused > 100


def test_a_bit_that_flips_while_a_merge_pauses_gets_no_new_checksum():
    data = bytearray(b"".join(filled(10_000)[0].file(0, 1, 1, 0)))
    pieces = Table([Run(data, "some.table", 1)]).file(0, 1, 1, 0)
    written = len(next(pieces) + next(pieces))
    data[written + 4080] ^= 1
    with pytest.raises(CorruptLog):
        list(pieces)


def test_a_bit_that_flips_while_packing_pauses_is_found():
    data = bytearray(b"".join(filled(40_000)[0].file(0, 1, 1, 0)))
    pieces = Table([Run(data, "some.table", 1)]).packed(whole=True)
    data[data.index(next(pieces)[-7:])] ^= 1
    with pytest.raises(CorruptLog):
        list(pieces)


def test_malformed_packed_rows_are_refused():
    data = b"".join(filled(3)[0].packed(whole=True))
    for bad in (data[:-1], data + data, data + b"\0", b"\xff\x7f\0\0" + bytes(40_000)):
        with pytest.raises(ValueError, match="row"):
            Table().load(bad)
