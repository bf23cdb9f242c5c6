"""Imports and exports work in batches. These tests count their operations, and check the batches' boundaries."""

import json
import math
import os
import sqlite3
from collections import Counter
from contextlib import closing
from pathlib import Path
from unittest import mock

import pytest

from raftchat.backup import spill
from raftchat.chat import state
from raftchat.chat.conversation.commands import KIND_REACTION
from raftchat.chat.messages.message import encode_post
from raftchat.config import Config
from raftchat.datadir.file_store import FileStore
from raftchat.import_export import exporting, staging
from raftchat.import_export.exporting import export
from raftchat.import_export.new_log import NewLog
from tests.support.storage.exports import SEGMENT_SIZE_BYTES, Outcome, exported, imported, lines
from tests.unit.import_export.outcomes import replace_command, reported

REACTIONS = [{"Emoji": "🎉", "Users": ["ada"]}]


def team(folder, count, rooms="a", **more):
    post = {"PostedAt": "2020-01-01", "User": "ada", **more}
    posts = ({"RoomName": rooms[n % len(rooms)], "Message": str(n), **post} for n in range(count))
    return "jsonl", lines(folder / "team.jsonl", {"Account": "ada"}, *posts)


def test_import_applies_reactions_in_batches_and_each_only_once(tmp_path, monkeypatch):
    row = state.COMMANDS[KIND_REACTION]
    monkeypatch.setitem(state.COMMANDS, KIND_REACTION, row._replace(apply=(apply := mock.Mock(wraps=row.apply))))
    monkeypatch.setattr(spill, "advance", advance := mock.Mock(wraps=spill.advance))
    imported(tmp_path / "data", team(tmp_path, 50, Reactions=REACTIONS))
    assert apply.call_count == 50
    assert advance.call_count < 15


def test_report_names_a_reaction_that_the_state_refuses(tmp_path, monkeypatch):
    replace_command(monkeypatch, KIND_REACTION, "planted")
    out = Outcome(tmp_path, team(tmp_path, 1, Reactions=REACTIONS))
    assert reported(out, "reaction: planted") == ["🎉 by ada to a, 2020-01-01T00:00:00.000Z, ada"]


@pytest.mark.parametrize("exports", [1, 2])
def test_import_does_not_compare_each_pair_of_messages_that_have_the_same_time(tmp_path, monkeypatch, exports):
    steps, connect = Counter(), sqlite3.connect

    def counting(path):
        (database := connect(path)).set_progress_handler(lambda: steps.update([count]), 100)
        return database

    monkeypatch.setattr(sqlite3, "connect", counting)
    for count in (50, 200):
        assert imported(tmp_path / str(count), *[team(tmp_path, count)] * exports).counts.messages == count
    assert 0 < steps[200] < 5 * steps[50]


def files_in(folder, names):
    for name in names:
        (folder / name).write_text(name)
    return [{"Path": name} for name in names]


def test_import_flushes_the_names_of_its_files_once_before_it_commits_their_rows(tmp_path, monkeypatch):
    events, connect = [], sqlite3.connect

    def tracing(path):
        (database := connect(path)).set_trace_callback(lambda statement: events.append(statement[:17]))
        return database

    monkeypatch.setattr(sqlite3, "connect", tracing)
    monkeypatch.setattr(staging, "_COMMIT_EVERY_S", math.inf)
    monkeypatch.setattr(FileStore, "sync", lambda self: events.append("sync"))
    imported(tmp_path / "data", team(tmp_path, 1, Files=files_in(tmp_path, "xy")))
    wanted = ["INSERT INTO files", "INSERT INTO files", "sync", "COMMIT"]
    assert [each for each in events if each in wanted][: len(wanted)] == wanted


def test_import_that_is_interrupted_before_it_commits_its_files_stores_them_the_next_time(tmp_path, monkeypatch):
    monkeypatch.setattr(staging, "_COMMIT_EVERY_S", math.inf)
    source = team(tmp_path, 1, Files=files_in(tmp_path, "xyz"))
    with pytest.raises(KeyboardInterrupt):
        imported(tmp_path / "data", source, on_progress=mock.Mock(side_effect=[None, KeyboardInterrupt]))
    assert {path.read_text() for path in (tmp_path / "data/files").rglob("*") if path.is_file()} == {"x", "y", "z"}
    out = Outcome(tmp_path, source)
    assert [out.bytes_of(file) for file in out.messages[0]["Files"]] == [b"x", b"y", b"z"]


@pytest.mark.parametrize(("is_same", "kept"), [(True, ["x"]), (False, [])], ids=["same export", "other export"])
def test_import_neither_keeps_nor_counts_the_leftover_files_of_a_killed_import(tmp_path, is_same, kept):
    data, source = tmp_path / "data", team(tmp_path, 1, Files=files_in(tmp_path, "x"))
    with pytest.raises(KeyboardInterrupt), mock.patch.object(staging.Staging, "finish", side_effect=KeyboardInterrupt):
        imported(data, source)
    (data / "files/incoming/unflushed.tmp").write_text("y")
    imported(data, source if is_same else team(tmp_path, 2), on_found=(on_found := mock.Mock()))
    assert [path.read_text() for path in (data / "files").rglob("*") if path.is_file()] == kept
    assert on_found.call_args.args[0].files == len(kept)


def test_import_keeps_only_the_last_segment_mapped_for_reading(tmp_path):
    with closing(NewLog(str(tmp_path), Config(segment_size_bytes=SEGMENT_SIZE_BYTES), 1, mock.Mock())) as log:
        for _ in range(100):
            log.append_post(b"a", encode_post("ada", "x" * (SEGMENT_SIZE_BYTES // 40)))
            log.apply()
        assert (log.state.rooms.message_count, len(log._reader.mapped(log.last_index))) == (100, 1)


def test_room_is_made_although_the_first_line_that_names_it_is_malformed(tmp_path):
    post = {"RoomName": "a", "PostedAt": "2020-01-01", "User": "ada", "Message": "hello"}
    source = lines(tmp_path / "team.jsonl", {"Account": "ada"}, post | {"FirstMessage": 1}, post)
    assert Outcome(tmp_path, ("jsonl", source)).rooms["a"]["Kind"] == "public"


@pytest.mark.parametrize(("entries", "renderings"), [(1, 9), (4, 7), (100, 3)])
def test_export_renders_a_rooms_messages_together_and_keeps_their_order(tmp_path, monkeypatch, entries, renderings):
    first_id = Outcome(tmp_path, team(tmp_path, 12, rooms="aabc")).messages[0]["ID"]
    monkeypatch.setattr(exporting, "_BATCH_ENTRIES_MAX", entries)
    monkeypatch.setattr(exporting, "render_messages", render := mock.Mock(wraps=exporting.render_messages))
    export(str(tmp_path / "data"), str(path := tmp_path / "later.jsonl"), lambda done, total: None, after=first_id + 2)
    head, *found = map(json.loads, path.read_text().splitlines())
    assert [line["Message"] for line in found if "Message" in line] == [str(n) for n in range(3, 12)]
    assert (head["Messages"], render.call_count) == (9, renderings)


def test_export_flushes_its_files_before_the_export_gets_its_final_name(tmp_path, monkeypatch):
    imported(tmp_path / "data", team(tmp_path, 1, Files=files_in(tmp_path, "xyz")))
    flushed = []

    def fsync(file):
        if not isinstance(file, int) and (path := Path(file.name)).parent.name == "team.files":
            flushed.append((path.read_text(), path.parent.with_suffix(".jsonl").exists()))

    monkeypatch.setattr(os, "fsync", fsync)
    exported(tmp_path / "data")
    assert flushed == [("x", False), ("y", False), ("z", False)]


@pytest.mark.parametrize("rooms", ["a", "abcde"])
def test_export_holds_few_messages_at_once_where_they_are_far_larger_than_most(tmp_path, monkeypatch, rooms):
    texts = [str(n).ljust(4000 if 100 <= n < 120 else 0, "x") for n in range(300)]
    post = {"PostedAt": "2020-01-01", "User": "ada"}
    posts = ({"RoomName": rooms[n % len(rooms)], "Message": text, **post} for n, text in enumerate(texts))
    imported(tmp_path / "data", ("jsonl", lines(tmp_path / "team.jsonl", {"Account": "ada"}, *posts)))
    sizes_bytes, render = [0], exporting.render_messages

    def rendering(*arguments):
        sizes_bytes[-1] += len(page := render(*arguments))
        return page

    monkeypatch.setattr(exporting, "_BATCH_BYTES", 10_000)
    monkeypatch.setattr(exporting, "render_messages", rendering)
    export(str(tmp_path / "data"), str(path := tmp_path / "out.jsonl"), lambda done, total: sizes_bytes.append(0))
    assert [line["Message"] for line in map(json.loads, path.read_text().splitlines()) if "Message" in line] == texts
    assert max(sizes_bytes) < 20_000
    assert len(sizes_bytes) < 30, "the batches grow again after the large messages"
