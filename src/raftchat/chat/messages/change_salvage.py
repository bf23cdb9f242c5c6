"""Finds the edits and deletions of messages again, after the table has lost some of their rows.

Without its row, a deleted or edited message would show its old text. But each change has three rows, the log has traces
of most, and the snapshot has their number in each room. Where these do not add up, every message whose rows may have
been lost is shown as deleted.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator

from raftchat.chat.commands import KIND_DELETE, KIND_EDIT, KIND_POST, parse_change
from raftchat.chat.keyspaces import Space
from raftchat.chat.messages.change_rows import Change, ChangeRows
from raftchat.chat.messages.message import members_in
from raftchat.chat.salvage import SalvageSource

Totals = dict[bytes, tuple[int, int]]
"""By room key: how many messages are changed, and how many of these are deleted."""


def remaining_changes(source: SalvageSource) -> Iterator[tuple[int, Change]]:
    """Message ID and change, up to three times each."""
    for number, key, entry, gone in source.rows(Space.CHANGE_OF_MESSAGE):
        yield number, Change(key, entry, bool(gone))
    for key, number, entry, gone in source.rows(Space.CHANGES_IN_ROOM):
        yield number, Change(key, entry, bool(gone))
    for entry, number, key, gone in source.rows(Space.CHANGE_BY_ENTRY):
        yield number, Change(key, entry, bool(gone))


def lost_changes(
    source: SalvageSource, rows: ChangeRows, counted: Totals, known: Totals, is_live: Callable[[bytes, int], bool]
) -> Iterator[tuple[int, Change, bool]]:
    """Message ID, change, and whether that is a deletion only because nobody knows.

    `rows`, `known`: the remaining changes. `counted`: by the snapshot. `is_live(room key, index)`: the entry is
    applied, and not below the room's floor.
    """
    short = {key for key in counted if known.get(key) != counted[key]}
    if not short:
        return
    doubted, traced = _traces(source, rows, lambda key, index: key in short and is_live(key, index))
    changed = Counter(change.key for change in traced.values())
    deleted = Counter(change.key for change in traced.values() if change.deleted)
    # With a gap in the log, the last edit that it has may not be the last one.
    explained = set() if source.has_gaps else set(short)
    for key in list(explained):
        changed_before, deleted_before = known.get(key, (0, 0))
        if (changed_before + changed[key], deleted_before + deleted[key]) != counted[key]:
            explained.remove(key)
    for number, key in doubted.items():
        change = traced.get(number)
        if key not in explained and not (change and change.deleted):
            yield number, Change(key, number, True), True
        elif change is not None:
            yield number, change, False


def _traces(
    source: SalvageSource, rows: ChangeRows, matters: Callable[[bytes, int], bool]
) -> tuple[dict[int, bytes], dict[int, Change]]:
    """The messages whose change may be lost, and the changes of them that the log shows."""
    doubted: dict[int, bytes] = {}
    traced: dict[int, Change] = {}
    for index, kind, key in source.entries():
        if not matters(key, index):
            continue
        if kind == KIND_POST and doubted and (original := _original_of(source, rows, index)) in doubted:
            traced[original] = Change(doubted[original], index, True)
        if kind == KIND_POST and _are_rows_lost(source, key, index) and rows.of(index) is None:
            doubted[index] = key
            if not source.has_text(index):
                traced[index] = Change(key, index, True)  # Unless an edit follows.
        elif kind in (KIND_EDIT, KIND_DELETE):
            given = parse_change(kind, key, source.value_of(index))
            number, before = given.id, traced.get(given.id)
            if before and 0 < given.amends < before.entry:
                continue  # An edit came first, so this amendment had no effect.
            if doubted.get(number) == key and not (before and before.deleted and before.entry != number):
                traced[number] = Change(key, index, kind == KIND_DELETE)
    return doubted, traced


def _original_of(source: SalvageSource, rows: ChangeRows, index: int) -> int:
    """Return the message that a post has deleted because it is its copy, or 0."""
    value = source.value_of(index)
    is_copy = b'"Moved":{"ID":' in value and not rows.is_void(index)
    return int(members_in(value).get("Moved", {}).get("ID", 0)) if is_copy else 0


def _are_rows_lost(source: SalvageSource, key: bytes, message_id: int) -> bool:
    """If one of the two keys that its ID gives is intact and has no row, the message was not changed."""
    prefixes = bytes([Space.CHANGE_OF_MESSAGE]), bytes([Space.CHANGES_IN_ROOM, 0xF0, len(key)]) + key
    return all(source.is_lost(prefix + _packed(message_id)) for prefix in prefixes)


def _packed(number: int) -> bytes:
    """As in a key (docs/dev/log-format.md, "Table")."""
    size = (number.bit_length() + 7) // 8
    return bytes([number]) if number < 0xE0 else bytes([0xE0 + size]) + number.to_bytes(size, "big")
