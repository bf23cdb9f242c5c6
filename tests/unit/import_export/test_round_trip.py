"""Imports as a whole: interrupted, merged, exported again, and started as a cluster."""

import json
import os
import time
from datetime import datetime
from hashlib import sha256

import pytest

from raftchat.datadir import identity
from raftchat.datadir.errors import StorageError
from raftchat.import_export import staging
from raftchat.import_export.archive import Archive
from raftchat.import_export.exporting import export
from tests.support.storage.exports import Outcome, exported, imported, lines, said, slack, ts, write_zip

MESSAGES = int(os.environ.get("IMPORT_MESSAGES", "1000"))
PEOPLE, ROOMS, BLOCK = min(500, MESSAGES // 100), 20, 100
BOARD = {"groups.json": [{"id": "G1", "name": "board", "members": ["U1"]}], "board/1.json": [said(9, "secret")]}


def workspace():
    yield "users.json", [{"id": f"U{n}", "name": f"p{n}"} for n in range(PEOPLE)]
    everybody = [f"U{n}" for n in range(PEOPLE)]
    yield "channels.json", [{"id": f"C{n}", "name": f"r{n}", "members": everybody} for n in range(ROOMS)]
    for start in range(0, MESSAGES, BLOCK):
        day = [
            said(n, f"message {n} with *some* words &amp; more", f"U{n % PEOPLE}") for n in range(start, start + BLOCK)
        ]
        for event in day[9::10]:
            event["thread_ts"] = ts(start)
        for event in day[::5]:
            event["reactions"] = [{"name": "tada", "users": [event["user"]]}]
        if start % 1000 == 0:
            day[0]["files"] = [{"id": f"F{start}", "name": "f.bin"}]
            yield f"__uploads/F{start}/f.bin", b"%10d" % start * 10_000
        yield f"r{start // BLOCK % ROOMS}/{start}.json", day


def renumbered(path):
    """The lines of an export, with IDs counted from 0."""
    numbers = {}
    with path.open("rb") as file:
        for line in map(json.loads, file):
            if "ID" in line:
                numbers[line["ID"]] = len(numbers)
            line.pop("LastReplyID", None)
            yield line | {name: numbers[line[name]] for name in ("ID", "ReplyTo", "Thread") if name in line}


@pytest.mark.slow
def test_a_generated_workspace_comes_in_and_out_unchanged(tmp_path, figure):
    source = "slack", write_zip(tmp_path / "slack.zip", workspace())
    began, cpu = time.monotonic(), time.process_time()
    made = imported(tmp_path / "a", source)
    figure(f"{made.counts} in {time.monotonic() - began:.0f} s, {time.process_time() - cpu:.0f} s of CPU")
    assert (made.counts, made.losses) == ((PEOPLE, ROOMS, MESSAGES, MESSAGES // 1000), {})
    first = exported(tmp_path / "a")
    assert imported(tmp_path / "b", ("jsonl", str(first))).counts == made.counts
    for one, other in zip(renumbered(first), renumbered(exported(tmp_path / "b")), strict=True):
        assert one == other
        if (n := one.get("ID")) is not None:
            assert (one["User"], one["Message"]) == (f"p{n % PEOPLE}", f"message {n} with **some** words & more")
            assert round(datetime.fromisoformat(one["PostedAt"]).timestamp() * 1000) == 1_600_000_000_123 + n * 1000
            assert one.get("Thread") == (n - n % BLOCK if n % 10 == 9 else None)
            assert one.get("Reactions") == (None if n % 5 else [{"Emoji": "🎉", "Count": 1, "Users": [one["User"]]}])


def test_an_import_that_is_interrupted_at_every_step_goes_on(tmp_path, monkeypatch):
    source = slack(tmp_path, said(1, "a"), more=BOARD)
    whole = imported(tmp_path / "whole", source)
    monkeypatch.setattr(staging, "_COMMIT_EVERY_S", 0)
    read, document, seen = [], Archive.document, set()
    monkeypatch.setattr(Archive, "document", lambda self, name: read.append(name) or document(self, name))

    def interrupt(*progress):
        if progress not in seen:
            seen.add(progress)
            raise KeyboardInterrupt

    while True:
        try:
            assert imported(tmp_path / "data", source, on_progress=interrupt) == whole
            break
        except KeyboardInterrupt:
            with pytest.raises(StorageError, match="was broken off"):
                identity.load(str(tmp_path / "data"))
    assert (len(seen) > 5, read.count("board/1.json")) == (True, 1)
    with pytest.raises(StorageError, match="holds a node's data"):
        imported(tmp_path / "data", source)


def test_two_exports_are_merged_by_time(tmp_path):
    own = lines(
        tmp_path / "own.jsonl",
        {"Export": 1, "Retention": {"MaxAge": "30d"}},
        {"Account": "zoe", "Role": "admin", "PasswordHash": "kept"},
        {"Room": "general"},
        {"Room": "board"},
        {"RoomName": "general", "PostedAt": "2020-09-13T14:26:42+02:00", "User": "zoe", "Message": "b"},
        {"RoomName": "undescribed", "PostedAt": "2020-09-13", "User": "zoe", "Message": "may be private"},
    )
    out = Outcome(tmp_path, slack(tmp_path, said(1, "a"), said(3, "c"), more=BOARD), ("jsonl", own))
    assert out.column("Message") == ["may be private", "a", "b", "c", "secret"]
    assert out.rooms["undescribed"]["Kind"] == "private"
    assert (out.rooms["board"]["Kind"], out.rooms["board-2"]["Kind"]) == ("private", "public")
    assert out.accounts["zoe"] == {"Account": "zoe", "Role": "admin", "PasswordHash": "kept"}
    assert "one account reads all its private rooms\tzoe\n" in out.report
    assert "Retention" not in out.path.read_text()
    for name in ("zoe", "yan", ""):
        text = exported(tmp_path / "data", seen_by=name).read_text()
        assert ("secret" in text, "kept" in text) == (name == "zoe", False)


def test_an_export_names_a_damaged_file(tmp_path):
    files = [{"id": name, "name": name} for name in "ab"]
    more = {"__uploads/a/a": b"rots", "__uploads/b/b": b"stays"}
    imported(tmp_path / "data", slack(tmp_path, said(1, "", files=files), more=more))
    (tmp_path / "data/files" / sha256(b"rots").hexdigest()).write_bytes(b"rats")
    counts, missing, *_ = export(str(tmp_path / "data"), str(tmp_path / "team.jsonl"), lambda done, total: None)
    assert (counts.files, [what.split(",")[0] for what in missing]) == (1, ["a in general"])
    assert [path.read_bytes() for path in (tmp_path / "team.files").iterdir()] == [b"stays"]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
def test_progress_counts_bytes(tmp_path, encoding):
    path = lines(tmp_path / "a.jsonl", {"Room": "上海"}, encoding=encoding, end="\r\n")
    assert sum(part.size_bytes for part in Archive(path).line_parts("a.jsonl", lambda *_: ())) == os.path.getsize(path)


def test_a_hook_keeps_its_icons(tmp_path):
    hook = {"ID": 0, "Icon": "🔥", "IconURL": "https://example.org/a.png"}
    post = {"RoomName": "ops", "PostedAt": "2020-09-13", "Hook": hook, "User": "ci", "Message": "up"}
    assert Outcome(tmp_path, ("jsonl", lines(tmp_path / "a.jsonl", post))).column("Hook") == [hook]


@pytest.mark.parametrize(
    ("kind", "name", "content", "cause"),
    [
        ("slack", "a.zip", b"PK\3\4cut", "not a whole ZIP"),
        ("slack", "a.jsonl", b"{}", "no channels.json"),
        ("mattermost", "a.jsonl", b'{"kind":1}', "line 1: 'type' is missing"),
        ("jsonl", "a.jsonl", b"", "it is empty"),
        ("jsonl", "a.jsonl", b'{"Export":2}', "newer raft-chat"),
        ("jsonl", "a.jsonl", '{"Account":"zoë"}'.encode("latin-1"), "UTF-8"),
    ],
)
def test_a_wrong_file_is_refused_with_the_cause(tmp_path, kind, name, content, cause):
    (tmp_path / name).write_bytes(content)
    with pytest.raises(StorageError, match=cause):
        imported(tmp_path / "data", (kind, str(tmp_path / name)))
