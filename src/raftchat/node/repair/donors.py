"""Asks the other members for what this node has lost. `donor.py` lists the requests. All calls block."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import AbstractContextManager
from typing import Any, NamedTuple, Protocol

from raftchat.datadir import segment_gaps, snapshot
from raftchat.datadir.segment_gaps import RecordBatch
from raftchat.peers.file_transfer import FAILURES, Answer
from raftchat.peers.snapshot_protocol import BadTransfer


class Members(Protocol):
    def others(self) -> list[int]: ...
    def ask(self, peer: int, request: dict[str, Any]) -> AbstractContextManager[Answer]: ...


class Unrepaired(Exception):
    """Why a repair cannot be made now, for the log. A later attempt may work."""


class Fetched(NamedTuple):
    records: bytes
    """Unsalted."""
    is_whole: bool
    commit_index: int
    """Whatever compaction has left out of the records was removed by this entry."""


class SnapshotOffer(NamedTuple):
    peer: int
    name: str | None
    """Of its newest snapshot in the range that was asked for."""
    newest_index: int
    has_whole_log: bool
    """The member has opened its log, and is not recovering."""


class Donors:
    def __init__(self, members: Members) -> None:
        self._members = members
        self.received_bytes = 0

    def entries(self, first_index: int, last_index: int) -> Fetched:
        """These committed entries, in pieces from whichever members have them intact. Raises Unrepaired."""
        pieces: list[RecordBatch] = []
        commit_index = 0
        while first_index <= last_index:
            piece, its_commit_index = self._best(first_index, last_index)
            pieces.append(piece)
            first_index, commit_index = piece.last_index + 1, max(commit_index, its_commit_index)
        return Fetched(b"".join(one.records for one in pieces), all(one.is_whole for one in pieces), commit_index)

    def _best(self, first_index: int, last_index: int) -> tuple[RecordBatch, int]:
        """A whole batch if any member has one, since that can be written in place."""
        compacted, reasons = None, []
        for peer in self._members.others():
            try:
                found = self._batch(peer, first_index, last_index)
            except FAILURES as error:
                reasons.append(f"node {peer}: {error}")
                continue
            if found is None:
                reasons.append(f"node {peer} has no intact copy")
            elif found[0].is_whole:
                return found
            else:
                compacted = compacted or found
        if compacted is None:
            raise Unrepaired(f"entry {first_index}: {'; '.join(reasons) or 'there is no other member'}")
        return compacted

    def _batch(self, peer: int, first_index: int, last_index: int) -> tuple[RecordBatch, int] | None:
        with self._members.ask(peer, {"Want": "entries", "First": first_index, "Last": last_index}) as answer:
            match answer.fields:
                case {"Last": int(last), "Whole": bool(is_whole), "Commit": int(commit_index)} if (
                    0 < last <= last_index
                ):
                    found = RecordBatch(self._body(answer), last, is_whole)
                case _:
                    return None
        if not segment_gaps.is_valid(found, first_index):
            raise BadTransfer("its records are not those that were asked for")
        return found, commit_index

    def snapshots(self, first_index: int, last_index: int, *, checked: bool = False) -> Iterator[SnapshotOffer]:
        """Asks one member after the other. One whose snapshots are all too old begins to take another.

        `checked`: it reads the whole table first, so the answer for a very large one may not come in time.
        """
        request = {"Want": "snapshot", "First": first_index, "Last": last_index, "Check": checked}
        for peer in self._members.others():
            try:
                with self._members.ask(peer, request) as answer:
                    fields = answer.fields
            except FAILURES:
                continue
            match fields:
                case {"Name": str() | None as name, "Newest": int(newest)}:
                    name = name if snapshot.NAME.fullmatch(name or "") else None
                    yield SnapshotOffer(peer, name, newest, fields.get("WholeLog") is True)

    def stored(self, peer: int, name: str) -> Iterator[bytes]:
        """The pieces of a snapshot, or of a file of its table. Raises one of `FAILURES`."""
        offset = 0
        while True:
            with self._members.ask(peer, {"Want": "stored", "Name": name, "Offset": offset}) as answer:
                if answer.fields.get("Offset") != offset:
                    raise FileNotFoundError(f"it has removed {os.path.basename(name)} meanwhile")
                piece = self._body(answer)
            if not piece:
                return
            yield piece
            offset += len(piece)

    def _body(self, answer: Answer) -> bytes:
        data = answer.piece(answer.number("Size") or 0) or b""
        self.received_bytes += len(data)
        return data
