"""The exit code for each exception, wherever in the Raft process it is raised."""

from __future__ import annotations

import pytest

from raftchat._log import CorruptLog
from raftchat.chat.errors import EntryFailed, UnknownKind
from raftchat.console.exits import CANNOT_START, CORRUPT, RUNTIME, NodeFailed
from raftchat.node.process_exit import failure_of


@pytest.mark.parametrize(
    ("error", "code", "says"),
    [
        (CorruptLog("log/00000001.log", 4096, "the checksum does not match"), CORRUPT, "log/00000001.log, byte 4096"),
        (UnknownKind(99, 7), CANNOT_START, "kind 99"),
        (EntryFailed(22, 7, KeyError("x")), RUNTIME, "entry 7 of kind 22 cannot be applied"),
        (NodeFailed(CANNOT_START, "the port is taken"), CANNOT_START, "the port is taken"),
        (KeyError("x"), RUNTIME, "the Raft process failed: KeyError: 'x'"),
    ],
)
def test_each_kind_of_failure_has_its_exit_code(error: Exception, code: int, says: str) -> None:
    ending = failure_of(error, "the Raft process")
    assert ending.code == code
    assert says in str(ending)
