"""`raft-chat note` against a worker."""

from __future__ import annotations

import json

import pytest

from tests.support.server.operator import Operator
from tests.support.server.operator import operator as operator
from tests.support.server.people import member


@pytest.mark.slow
def test_note_command_merges_a_file_and_overwrites_only_if_asked(operator: Operator) -> None:
    operator.environment["RAFTCHAT_TOKEN"] = member(operator.worker, "zoe")
    operator.done("post", "ops", "hello")
    assert operator.run("note", "ops", "--file", "-", stdin="up\nowner\n").exit_code == 0
    (base := operator.directory / "base.md").write_text(operator.done("note", "#ops"))
    operator.done("note", "ops", "--add", "- [ ] renew")
    assert "--overwrite" in operator.run("note", "ops", "--file", "-", stdin="lost").stderr
    operator.run("note", "ops", "--file", "-", "--base", str(base), stdin="down\nowner")
    assert operator.done("note", "ops") == "down\nowner\n- [ ] renew\n"
    refused = operator.run("note", "ops", "--file", "-", "--base", str(base), stdin="slow\nowner")
    assert refused.exit_code == 1
    assert refused.stderr.startswith("Now in the note:\n  down\nYours:\n  slow\n")
    assert operator.done("search", "renew", "--notes").startswith("note  ")
    shown = json.loads(operator.run("note", "ops", "--file", "-", "--overwrite", "--json", stdin="new").stdout)
    assert (shown["Text"], shown["User"]) == ("new", "zoe")
