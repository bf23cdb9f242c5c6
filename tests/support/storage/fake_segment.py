"""What the Raft process tells workers of a segment, without a log."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass
class Segment:
    sequence: int
    base_index: int
    revision: int = 0
