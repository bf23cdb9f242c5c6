"""The audit log as rows of the state's table.

A member could fill the disks with records that no retention removes. So an account that is no administrator has a daily
allowance of records that always stay. Of its *surplus* only the newest stay, and the last record of that day's
allowance counts the others. No account can push out a record of another.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import groupby, islice
from operator import itemgetter
from typing import Any

import orjson

from raftchat.chat.audit.record import AuditRecord
from raftchat.chat.keyspaces import Space
from raftchat.chat.salvage import SalvageSource
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

DAILY_MAX = 1_000
"""The allowance of one account, for each day in UTC."""
SURPLUS_MAX = 10_000
"""How many records beyond the daily allowance are kept for one account. Older ones are dropped."""
_DAY_MS = 86_400_000
_CHUNK_BYTES = 255
"""What one field of a row holds."""


class Rows:
    def __init__(self, table: Table) -> None:
        self.count = 0
        """The number of records."""
        self._records = Keyspace(table, Space.AUDIT_RECORD)
        self._allowances = Keyspace(table, Space.AUDIT_ALLOWANCE)
        self._surplus = Keyspace(table, Space.AUDIT_SURPLUS)

    def between(self, after: int, before: int, *, reverse: bool = False) -> Iterator[AuditRecord]:
        """The records between two IDs, in order. Apply no entry while it is in use."""
        return _records_in(self._records.scan(start=(after + 1,), stop=(before,), reverse=reverse))

    def add(self, record: AuditRecord) -> None:
        self._put(record)
        self.count += 1

    def charge(self, account: int, record: AuditRecord) -> None:
        """Count a new record against the account's allowance."""
        today = record.time_ms // _DAY_MS
        day, used, last_id, surplus = self._allowances.get(account) or (today, 0, 0, 0)
        if day != today:
            used = 0
        if used < DAILY_MAX:
            self._allowances.put((account,), (today, used + 1, record.id, surplus))
            return
        self._allowances.put((account,), (today, used, last_id, surplus + 1))
        # A ring: the new record takes the place of the oldest.
        if oldest := self._surplus.get(account, surplus % SURPLUS_MAX):
            self._drop(*oldest)
        self._surplus.put((account, surplus % SURPLUS_MAX), (record.id, last_id))

    def forget_allowance(self, account: int) -> None:
        """Forget how much of its allowance an account has used. Its records stay."""
        if self._allowances.remove(account):
            self._surplus.cut(account)

    def refill(self, source: SalvageSource) -> None:
        """Fill the empty keyspaces with the whole records that a damaged table has left."""
        self.count = 0
        for record in _records_in(source.rows(Space.AUDIT_RECORD)):
            self.add(record)
        for row in source.rows(Space.AUDIT_ALLOWANCE):
            self._allowances.put(row[:1], row[1:])
        for row in source.rows(Space.AUDIT_SURPLUS):
            self._surplus.put(row[:2], row[2:])

    def remove(self, id: int) -> None:
        chunks = [number for number, _ in self._records.scan(id)]
        for number in chunks:
            self._records.remove(id, number)
        self.count -= bool(chunks)

    def remove_oldest(self, last_id: int, limit: int) -> None:
        ids = [id for id, _ in islice(groupby(self._records.scan(stop=(last_id + 1,)), itemgetter(0)), limit)]
        if ids:
            # One range, or each look at the oldest record would step over all that were ever removed.
            self._records.cut(stop=(ids[-1] + 1,))
            self.count -= len(ids)

    def _drop(self, id: int, counter_id: int) -> None:
        """Remove a surplus record, and count it in another. Either may have expired, or been lost in a salvage."""
        self.remove(id)
        for counter in list(self.between(counter_id - 1, counter_id + 1)):
            self._put(counter._replace(dropped=counter.dropped + 1))

    def _put(self, record: AuditRecord) -> None:
        """Write a record in chunks. One that is written again never gets shorter, so no old chunk is left over."""
        encoded = orjson.dumps((*record.old_fields()[1:], dict(record.values), record.dropped))
        for number, start in enumerate(range(0, len(encoded), _CHUNK_BYTES)):
            self._records.put((record.id, number), (encoded[start : start + _CHUNK_BYTES],))


def _records_in(rows: Iterable[tuple[Any, ...]]) -> Iterator[AuditRecord]:
    """Decode the records in these rows. Skip one that lacks a chunk, which happens only in a damaged table."""
    for id, group in groupby(rows, itemgetter(0)):
        chunks = sorted(group)
        if chunks[-1][1] != len(chunks) - 1:
            continue
        try:
            fields = orjson.loads(b"".join(chunk for _, _, chunk in chunks))
        except orjson.JSONDecodeError:
            continue
        yield AuditRecord(id, *fields)
