"""Compares the rows of authors and mentions, read from records and from author indexes, with what orjson reads."""

from __future__ import annotations

import itertools
from array import array
from collections import Counter
from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory

import orjson
from xxhash import xxh3_64_intdigest

from raftchat import _log
from raftchat.chat.commands import KIND_EDIT
from raftchat.chat.messages.message import encode_post
from raftchat.log.author_index import author_index_path, build_author_index
from raftchat.log.authors import EVERYONE, NAME_BITS, SKIPPED, STRANGER, Names
from tests.support.fuzz import Mutator

_NAMES = ("yan", "yann", "Zoë", 'o"brien', "all", "", "n" * 70, *(f"person {number}" for number in range(9)))
_ROOMS = (b"hall", b"hall2", b"a")
_HOOK = {"Name": '},"User":"yan\\', "User": ["]", {"Mentions": ["yan"]}]}


class _History:
    def __init__(self, directory: str, seed: int) -> None:
        self.mutator = Mutator(seed)
        self.random = self.mutator.random
        self.log = _log.Log(directory, new_segment_id=itertools.count(1).__next__, segment_size_bytes=1 << 15)
        self.values: dict[bytes, dict[int, bytes | None]] = {key: {} for key in _ROOMS}
        """By room and ID: a message's present value, or None if it is malformed."""
        self.changes: dict[int, tuple[int, int, bool]] = {}
        self.names, self.numbers = Names(frozenset((b"all",))), dict[str, int]()

    def write(self) -> None:
        """Append a post, an edit or a deletion."""
        random, key = self.random, self.random.choice(_ROOMS)
        mentions = random.sample(_NAMES, random.choice((0, 0, 0, 1, 5)))
        members = {"ThreadOnly": random.random() < 0.1, "Mentions": mentions, "Hook": random.choice(({}, {}, _HOOK))}
        good = encode_post(random.choice(_NAMES), '"User":"yan"', members)
        value = self.mutator.one_of([good]) if random.random() < 0.1 else good
        if self.values[key] and random.random() < 0.2:
            number = random.choice([*self.values[key]][-100:])
            entry, _ = self.log.append(_log.pack(KIND_EDIT, key, b'{"ID":%d,%b}' % (number, value)), 1, 1)
            self.changes[number] = number, entry, random.random() < 0.2
        else:
            number, _ = self.log.append(_log.pack(_log.KIND_POST, key, value), 1, 1)
        self.values[key][number] = good if value == good else None

    def changes_between(self, key: bytes, first: int, last: int) -> array[int]:
        ids = (each for each in self.values[key] if first <= each <= last)
        return array("Q", [field for each in ids for field in self.changes.get(each, ())])

    def read(self, reader: _log.LogReader, key: bytes, floor: int) -> dict[int, list[int] | None]:
        """By ID: the numbers of its author and of those it mentions, or None if it is left to Python."""
        found, index = {}, self.log.last_index + 1
        while index > floor:
            wanted, max_bytes = self.random.choice((1, 30, 1000)), self.random.choice((1, 1000, 10**6))
            index, authors, mentions, unknown = reader.authors(
                key, index, wanted, floor, max_bytes, self.changes_between, self.names
            )
            for number, name in (divmod(row, 1 << NAME_BITS) for row in authors + mentions):
                found.setdefault(number, []).append(name)
            found |= dict.fromkeys(unknown)
        return found

    def expected(self, number: int, value: bytes) -> list[int] | None:
        fields = orjson.loads(b"{%b}" % value)
        names = fields.get("Mentions", [])
        if "ThreadOnly" in fields or (number in self.changes and self.changes[number][2]):
            return [SKIPPED]
        if 'o"brien' in (fields["User"], *names):
            return None
        mentioned = sorted(self.numbers[name] for name in names if name in self.numbers)
        return [self.numbers.get(fields["User"], STRANGER), *[EVERYONE] * ("all" in names), *mentioned]


def fuzz(seed: int) -> Counter[str]:
    cases = Counter[str]()
    with TemporaryDirectory() as directory, closing((history := _History(directory, seed)).log) as log:
        random, plain, indexed = history.random, _log.LogReader(directory), _log.LogReader(directory)
        for _ in range(1000):
            history.write()
        for reader, segment in itertools.product((plain, indexed), log.segments()):
            reader.add_segment(segment.sequence, segment.base_index)
        for segment in random.sample(log.segments()[:-1], 3):
            _log.write_index(segment)
            assert indexed.use_index(segment.sequence)
            path = Path(author_index_path(segment.path))
            path.write_bytes(build_author_index(segment.path, segment.last_index))
        for name in random.choices(_NAMES, k=12):
            history.names.add(name.encode())
            history.numbers.setdefault(name, STRANGER + 1 + len(history.numbers))
            key, floor = random.choice(_ROOMS), random.choice((1, random.randint(1, 1000)))
            found = history.read(indexed, key, floor)
            assert found == history.read(plain, key, floor)
            assert sorted(found) == [each for each in history.values[key] if each >= floor]
            for number, rows in found.items():
                assert not (value := history.values[key][number]) or rows == history.expected(number, value), value
                cases["in C" if rows else "in Python"] += 1
            ids = sorted(random.sample(range(1, 1001), 50))
            assert indexed.posts(key, ids) == [plain.entries(id, id)[0] for id in ids if id in history.values[key]]
        # A file that rots after its check may give wrong names, but no read may leave it.
        whole = path.read_bytes()[:-8]
        for _ in range(10):
            indexed.expire_checks()
            rotten = whole[:32] + history.mutator.one_of([whole[32:]]).ljust(len(whole) - 32)[: len(whole) - 32]
            path.write_bytes(rotten + xxh3_64_intdigest(rotten).to_bytes(8, "little"))
            assert history.read(indexed, key, 1).keys() == history.values[key].keys()
    return cases
