"""Flips bits in the files of running nodes."""

from __future__ import annotations

import os
from pathlib import Path

from raftchat.datadir import segment_files, snapshot
from tests.support.nodes.cluster import Node


def flip(path: Path, offset: int, bit: int = 2) -> None:
    """Flip one bit in place, so that a node which has the file mapped sees it."""
    with path.open("r+b", buffering=0) as file:
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, offset)[0] ^ 1 << bit]), offset)


def live_segments(node: Node) -> list[Path]:
    files = map(segment_files.read_header, segment_files.paths(str(node.data_dir / "log")))
    return [Path(file.path) for file in segment_files.chain(list(files))[0]]


def spoil_text(node: Node, text: str) -> Path:
    path = next(path for path in live_segments(node) if text.encode() in path.read_bytes())
    flip(path, path.read_bytes().index(text.encode()))
    return path


def tables(node: Node) -> list[Path]:
    """The files of the newest snapshot."""
    directory = node.data_dir / "snapshots"
    newest = snapshot.paths(str(directory))[:1]
    return [directory / table.name for path in newest for table in snapshot.tables_of(path)]


def spoil_table(node: Node) -> None:
    for path in tables(node):
        flip(path, 4096 + 4000)
