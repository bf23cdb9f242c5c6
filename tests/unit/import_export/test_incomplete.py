"""An import that loses messages or files is refused, unless that is allowed, and says so in its last line."""

from contextlib import closing
from functools import partial
from io import BytesIO

import pytest
from click.testing import CliRunner

from raftchat.chat.commands import set_retention
from raftchat.chat.files.attachments import attachment
from raftchat.chat.retention.policy import Policy
from raftchat.cli import output
from raftchat.cli.import_ import import_
from raftchat.datadir import identity
from raftchat.datadir.errors import StorageError
from raftchat.datadir.file_store import FileStore
from raftchat.import_export import importing
from raftchat.import_export.gaps import Incomplete
from raftchat.import_export.slack import SlackReader
from tests.support.server.lived_in import Team
from tests.support.storage.exports import SEGMENT_SIZE_BYTES, Outcome, exported, imported, lines, said, slack
from tests.unit.import_export.mattermost import bulk, channel, posted, team, user

BROKEN = {"general/2020-09-14.json": b"[{"}


@pytest.fixture
def run(tmp_path, monkeypatch):
    """Run the command. Returns its exit code and its lines."""
    monkeypatch.setattr(output, "setup_logging", lambda name: None)
    monkeypatch.setattr(importing, "Config", partial(importing.Config, segment_size_bytes=SEGMENT_SIZE_BYTES))

    def run(*arguments, data_dir="data"):
        result = CliRunner().invoke(import_, [*arguments, "--data-dir", str(tmp_path / data_dir)])
        return result.exit_code, result.output.splitlines()

    return run


def test_last_line_counts_what_an_allowed_incomplete_import_has_lost(tmp_path, run):
    files = [{"id": "F1", "name": "a"}, {"id": "F2", "name": "b"}, {"id": "F3", "mode": "tombstone"}]
    events = said(1, "kept", files=files), {"text": "no time"}, said(10**10, "future")
    code, lines = run(
        *slack(tmp_path, *events, more=BROKEN | {"general/old/2020-09-12.json": [said(0, "astray")]}),
        "--allow-incomplete",
    )
    lost = "2 files of messages, 1 unreadable record, 1 message, 2 attached files"
    assert (code, lines[-1]) == (0, f"incomplete: the import has lost {lost}; see {tmp_path}/data/import-report.txt")


def test_strict_import_passes_if_only_settings_notices_and_deleted_files_are_left_out(tmp_path, run):
    events = said(1, "joined", subtype="channel_join"), said(2, "a", files=[{"id": "F3", "mode": "tombstone"}])
    code, lines = run(*slack(tmp_path, *events), "--strict")
    assert (code, [line for line in lines if line.startswith("incomplete")]) == (0, [])


@pytest.mark.slow
def test_incomplete_import_exits_with_4_and_leaves_no_chat_until_it_is_allowed(tmp_path, run, caplog):
    caplog.set_level("INFO", importing.log.name)
    source = slack(tmp_path, said(1, "kept"), more=BROKEN)
    for _ in range(2):
        code, lines = run(*source)
        assert (code, "nothing was imported: it would lose 1 file of messages;" in lines[-1]) == (4, True)
        assert "general/2020-09-14.json" in (tmp_path / "data/import-report.txt").read_text()
        with pytest.raises(StorageError, match="was incomplete"):
            identity.load(str(tmp_path / "data"))
    code, lines = run(*source, "--allow-incomplete")
    assert (code, "imported: 3 people, 1 rooms, 1 messages, 0 files" in lines) == (0, True)
    assert ("Going on" in caplog.text, "interrupted" in caplog.text) == (True, False)


def test_strict_import_finds_a_file_that_was_put_beside_the_export_since(tmp_path):
    post = posted(1, "a", attachments=[{"path": "plan.txt"}])
    source = bulk(tmp_path, team(), channel("harvest"), user("zoe", "harvest"), post)
    with pytest.raises(Incomplete, match="1 attached file"):
        imported(tmp_path / "data", source, strict=True)
    (tmp_path / "plan.txt").write_bytes(b"pears")
    out = Outcome(tmp_path, source, strict=True)
    assert (out.bytes_of(out.messages[0]["Files"][0]), out.report) == (b"pears", "")


@pytest.fixture
def export_after_retention(tmp_path):
    """The export of a room with two attached files, of which retention has removed the older."""
    with closing(Team(tmp_path)) as team:
        for name in ("old", "new"):
            digest, size_bytes = FileStore(str(tmp_path / "old")).add(BytesIO(name.encode()))
            team.post("ada", Files=[attachment(digest, name, size_bytes)])
        team.do(set_retention(b"a", Policy(max_file_bytes=3)))
    return exported(tmp_path / "old")


@pytest.mark.slow
def test_file_that_retention_has_removed_does_not_make_an_export_incomplete(tmp_path, export_after_retention):
    out = Outcome(tmp_path, ("jsonl", str(export_after_retention)), strict=True)
    assert [out.bytes_of(file) for message in out.messages for file in message.get("Files", ())] == [b"new"]


@pytest.mark.slow
def test_file_that_was_lost_beside_an_export_makes_it_incomplete(tmp_path, export_after_retention):
    next(export_after_retention.with_suffix(".files").iterdir()).unlink()
    with pytest.raises(Incomplete, match=r"^1 attached file$"):
        imported(tmp_path / "data", ("jsonl", str(export_after_retention)), strict=True)


def test_file_without_a_path_makes_plain_lines_incomplete(tmp_path):
    line = {"RoomName": "a", "PostedAt": "2020-01-01", "User": "zoe", "Message": "", "Files": [{"Name": "plan.txt"}]}
    with pytest.raises(Incomplete, match="1 attached file"):
        imported(tmp_path / "data", ("jsonl", lines(tmp_path / "plain.jsonl", line)), strict=True)


def test_strict_import_refuses_a_line_of_an_unknown_type(tmp_path):
    with pytest.raises(Incomplete, match="1 unreadable record"):
        imported(tmp_path / "data", bulk(tmp_path, team(), posted(1, "a") | {"type": "Post"}), strict=True)


def test_import_after_a_strict_one_fetches_no_file_twice(tmp_path, monkeypatch):
    source = slack(tmp_path, said(1, "", files=[{"id": "F1", "name": "a"}]), more=BROKEN | {"__uploads/F1/a": b"x"})
    with pytest.raises(Incomplete):
        imported(tmp_path / "data", source, strict=True)
    monkeypatch.setattr(SlackReader, "open", lambda *_: pytest.fail("opened again"))
    out = Outcome(tmp_path, source)
    assert out.bytes_of(out.messages[0]["Files"][0]) == b"x"


@pytest.mark.slow
def test_without_an_address_all_nodes_write_the_same_links(tmp_path, run):
    source = slack(tmp_path, said(1, "a"), said(2, "<https://a.slack.com/archives/C1/p1600000001123456>"))
    cluster = "--cluster", "http://10.0.0.1:12379,http://10.0.0.2:12379,http://10.0.0.3:12379"
    outputs = (run(*source, *cluster, "--id", id, data_dir=id)[1] for id in "12")
    one, two = ([line for line in lines if line.startswith(("cluster", "links"))] for lines in outputs)
    assert (one == two, "links to messages begin with http://127.0.0.1:9121," in one[0]) == (True, True)
