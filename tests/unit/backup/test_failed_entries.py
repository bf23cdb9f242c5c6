"""The tools work beside a committed entry that raises when it is applied, and a restore can leave it out."""

from __future__ import annotations

import re
import shlex

import orjson
import pytest

from raftchat.backup import failed_entries
from raftchat.chat import state as chat_state
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import KIND_DELETE, KIND_POST, Command, delete_message
from raftchat.chat.messages.message import encode_post
from raftchat.chat.rooms.rooms import RichPost, RoomAppeared
from tests.support.command_line import invoke
from tests.unit.backup.edited_directory import Node, shown

BY_BUG = 666
"""A deletion by this account meets the planted bug."""
THREE = "http://127.0.0.1:1,http://127.0.0.1:2,http://127.0.0.1:3"


@pytest.fixture
def plant(monkeypatch):
    """Call it once the directory is written. Each bug raises after its entry has changed the state."""

    def planted(error=KeyError):
        row = chat_state.COMMANDS[KIND_DELETE]

        def delete(part, state, entry):
            refusal = row.apply(part, state, entry)
            if orjson.loads(entry.value)["By"] == BY_BUG:
                raise error("planted")
            return refusal

        def rich(part, state, event):
            if b"poison" in event.entry.value:
                raise error("planted")

        def appeared(part, state, event):
            if event.key == b"poison":
                raise error("planted")

        monkeypatch.setitem(chat_state.COMMANDS, KIND_DELETE, row._replace(apply=delete))
        for event, handle in ((RichPost, rich), (RoomAppeared, appeared)):
            monkeypatch.setitem(chat_state._HANDLERS, event, [*chat_state._HANDLERS[event], ("rooms", handle)])

    return planted


def deletion(node):
    return node.say(delete_message(b"a", 58, BY_BUG))


def reply(node):
    index = node.say(Command(KIND_POST, b"a", encode_post("u", "poison", {"ReplyTo": 58})))
    node.posts["a"][index] = ""
    return index


def first_post(node):
    return node.say(Command(KIND_POST, b"poison", encode_post("u", "hello", {})))


def with_entries(tmp_path, *makers, level=4):
    """A directory that goes on after each of these entries, and their indexes."""
    indexes = []

    def end(node):
        node.say(raise_level(level))
        for make in makers:
            indexes.append(make(node))
            node.post("a", 3)
        node.delete("a", 59)

    return Node(tmp_path / "node", end), indexes


def restore(node, target, *flags):
    return invoke("restore", str(node.path), "--data-dir", str(target), *flags)


@pytest.mark.parametrize(("make", "kind"), [(deletion, "22"), (reply, "16"), (first_post, "16")])
@pytest.mark.parametrize("level", [2, 4])
def test_restore_refuses_and_its_advice_leaves_out_just_that_entry(tmp_path, plant, make, kind, level):
    node, (index,) = with_entries(tmp_path, make, level=level)
    plant()
    refused = restore(node, tmp_path / "new")
    assert refused.exit_code == 3
    assert re.search(rf"entry {index} of kind {kind} .*KeyError: 'planted'", refused.output)
    advice = re.search(r"--without-entry \d+", refused.output)[0]
    done = restore(node, tmp_path / "new", *advice.split())
    assert done.exit_code == 0, done.output
    assert f"left out: entry {index} of kind {kind} " in done.output
    assert shown(tmp_path / "new") == node.expected()
    assert invoke("verify", str(tmp_path / "new")).exit_code == 0


def test_up_to_fault_leaves_out_each_and_also_skips_damage(tmp_path, plant):
    node, indexes = with_entries(tmp_path, reply, deletion, first_post)
    node.spoil(indexes[0] + 1)
    del node.posts["a"][indexes[0] + 1]
    plant()
    done = restore(node, tmp_path / "new", "--up-to-fault")
    assert done.exit_code == 0, done.output
    assert re.findall(r"left out: entry (\d+)", done.output) == [str(index) for index in indexes]
    assert "messages known to be missing: 1" in done.output
    assert shown(tmp_path / "new") == node.expected()


@pytest.mark.slow
def test_the_other_servers_get_the_same_cluster_also_without_the_bug(tmp_path, plant, monkeypatch):
    node, _ = with_entries(tmp_path, deletion)
    plant()
    first = restore(node, tmp_path / "1", "--cluster", THREE, "--up-to-fault")
    monkeypatch.undo()
    command = shlex.split(re.search(r"^node 2: raft-chat (.*) DIR$", first.output, re.M)[1])
    second = invoke(*command, str(tmp_path / "2"))
    at = command.index("--without-entry")
    whole = invoke(*command[:at], *command[at + 2 :], str(tmp_path / "3"))
    ids = [re.search(r"; cluster (\w+), epoch", each.output)[1] for each in (first, second, whole)]
    assert ids[0] == ids[1] != ids[2]
    assert shown(tmp_path / "1") == shown(tmp_path / "2") != shown(tmp_path / "3")


@pytest.mark.parametrize("index", [50, 10_000])
@pytest.mark.parametrize("flags", [(), ("--up-to-fault",)])
def test_an_entry_before_the_snapshot_or_after_the_end_is_refused(tmp_path, index, flags):
    done = restore(Node(tmp_path / "node"), tmp_path / "new", "--without-entry", str(index), *flags)
    assert done.exit_code == 3
    assert f"entry {index} cannot be left out" in done.output


def test_verify_names_each_and_reads_on(tmp_path, plant):
    node, indexes = with_entries(tmp_path, deletion, reply)
    plant()
    done = invoke("verify", "--json", str(node.path))
    report = orjson.loads(done.stdout)
    assert (done.exit_code, report["Corrupt"], report["LastIndex"]) == (3, [], node.log_last_index)
    assert [int(finding["Reason"].split()[1]) for finding in report["Unreadable"]] == indexes
    assert f"--without-entry {indexes[1]}" in report["Unreadable"][1]["Remedy"]


def test_export_writes_the_rest_and_says_what_it_left_out(tmp_path, plant):
    node, indexes = with_entries(tmp_path, deletion, reply)
    plant()
    done = invoke("export", str(tmp_path / "team.jsonl"), "--data-dir", str(node.path))
    assert done.exit_code == 4
    assert re.findall(r"left out: entry (\d+)", done.output) == [str(index) for index in indexes]
    lines = map(orjson.loads, (tmp_path / "team.jsonl").read_bytes().splitlines())
    texts = sorted(line["Message"].rstrip("m") for line in lines if line.get("Message"))
    assert texts == sorted(text for room in node.expected().values() for text in room.values() if text)


def test_a_backup_is_made_but_pushes_out_no_good_one(tmp_path, plant):
    node, (index,) = with_entries(tmp_path, deletion)
    plant()
    single = invoke("backup", str(tmp_path / "one"), "--data-dir", str(node.path))
    assert (single.exit_code, "The backup is kept, but damaged" in single.output) == (3, True)
    assert any((tmp_path / "one" / "log").iterdir())
    nightly = invoke("backup", str(tmp_path / "nightly"), "--keep", "1", "--data-dir", str(node.path))
    assert nightly.exit_code == 3
    assert f"entry {index} of kind 22" in nightly.output


def test_an_entry_that_a_newer_version_may_understand_is_left_out_only_by_its_number(tmp_path, plant):
    node, (index,) = with_entries(tmp_path, deletion)
    plant(ValueError)
    for done in (invoke("verify", str(node.path)), restore(node, tmp_path / "new", "--up-to-fault")):
        assert done.exit_code == 3
        assert f"entry {index} of kind 22 cannot be interpreted" in done.output
        assert f"--without-entry {index}" in done.output
    assert restore(node, tmp_path / "new", "--without-entry", str(index)).exit_code == 0
    assert shown(tmp_path / "new") == node.expected()


def test_too_many_failures_end_the_search(tmp_path, plant, monkeypatch):
    node, indexes = with_entries(tmp_path, deletion, deletion, deletion)
    plant()
    monkeypatch.setattr(failed_entries, "FAILURES_MAX", 2)
    for done in (
        invoke("verify", str(node.path)),
        invoke("export", str(tmp_path / "team.jsonl"), "--data-dir", str(node.path)),
        restore(node, tmp_path / "new", "--up-to-fault"),
    ):
        assert done.exit_code == 3
        assert "more than 2 entries cannot be applied" in done.output
        assert f"--up-to-entry {indexes[0] - 1}" in done.output
    assert restore(node, tmp_path / "new", "--up-to-entry", str(indexes[0] - 1)).exit_code == 0
