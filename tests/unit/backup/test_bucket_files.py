"""`backup`, `verify`, `restore` and `recover` with files that are only in a bucket."""

import json
import os
from datetime import UTC, datetime, timedelta

import pytest

from raftchat.backup import backup as backup_module
from raftchat.backup.bucket_files import uses_bucket
from raftchat.backup.failed_entries import state_in
from raftchat.backup.recency import recency_of
from raftchat.chat.files.bucket import MoveOut
from raftchat.chat.files.commands import LOGO, set_picture
from raftchat.common.units import rfc3339
from raftchat.config import Config
from raftchat.datadir import last_backup, saved_options, table_files
from raftchat.datadir.file_store import FileStore
from raftchat.datadir.last_backup import Rotation, days_to_keep
from raftchat.maintenance.interfaces import Counters
from raftchat.node.vitals import Vitals
from raftchat.peers.member_fields import decode_members, encode_members
from tests.support.command_line import invoke
from tests.support.storage.bucket_directory import CACHED, DAY_MS, EVICTED, NEW, URL, BucketTeam, digest_of
from tests.support.storage.data_dir import as_copy, flip
from tests.unit.backup.edited_directory import Node

pytestmark = pytest.mark.slow

BOTH = f"files only in the bucket {URL}: 2 (6.8 KiB)"
SOUGHT = f"files neither here nor known to be in the bucket {URL}: "


@pytest.fixture
def team(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return BucketTeam(tmp_path / "node")


def run(line, code=0):
    result = invoke(*line.split())
    assert result.exit_code == code, result.output
    return result.output


def held(directory):
    return set(FileStore(directory).hashes())


def list_files(team):
    """A copy tool reads `files/` now, and so misses what comes later."""
    os.utime(team.files.directory, ns=(time_ns := (team.time_ms + 1) * 1_000_000, time_ns))


@pytest.mark.parametrize(("flags", "copy"), [("", "copy"), ("--keep 2", "copy/latest")])
def test_backup_leaves_out_what_the_bucket_has_and_each_command_says_so(team, flags, copy):
    team.close()
    until = rfc3339(team.time_ms + 8 * DAY_MS).decode()
    said = [run(f"backup copy --data-dir node {flags}"), run(f"verify {copy}"), run(f"restore {copy} --data-dir new")]
    for output in said:
        assert BOTH in output
        assert f"until {until[:16].replace('T', ' ')} UTC" in output
        assert not any(word in output for word in ("missing", "lost", "warning:"))
    assert held(copy) == held("new") == {digest_of(NEW)}
    assert f"needs --files-bucket {URL} and its keys" in said[2]
    assert "`raft-chat bucket claim`\n  never do that in a drill" in said[2]
    facts = {"URL": URL, "Files": 2, "Bytes": len(CACHED + EVICTED), "Unrecorded": 0, "Until": until}
    assert json.loads(invoke("verify", "--json", copy).stdout)["Bucket"] == facts
    names = sorted(f"files/{digest_of(data)}.1" for data in (CACHED, EVICTED))
    assert run(f"verify --bucket-objects {copy}").split() == names


def test_backup_without_any_file_of_its_own_still_names_the_bucket(team):
    team.offload(NEW)
    team.close()
    assert f"{URL}: 3 " in run("backup copy --data-dir node")
    assert not os.path.exists("copy/files")


def test_backup_keeps_an_offloaded_file_that_is_also_the_logo(team):
    team.say(set_picture(LOGO, digest_of(CACHED), len(CACHED)))
    team.close()
    run("backup copy --data-dir node")
    assert held("copy") == {digest_of(CACHED), digest_of(NEW)}


def test_without_a_bucket_no_state_is_read_and_nothing_new_is_said_or_noted(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(backup_module, "state_in", None)
    Node(tmp_path / "node", lambda node: node.post("c"))
    (tmp_path / "node/files").mkdir()
    (tmp_path / "node/files" / digest_of(NEW)).write_bytes(NEW)
    lines = "backup copy --keep 2 --data-dir node", "verify --json copy/latest", "restore copy/latest --data-dir new"
    assert "bucket" not in "".join(map(run, lines)).lower()
    assert not {"OldestMs", "KeptMs"} & json.loads((tmp_path / "node" / last_backup.FILE_NAME).read_text()).keys()


def test_copy_that_is_older_than_the_bucket_keeps_deleted_files_warns(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    BucketTeam(tmp_path / "node", age_days=9).close()
    for line in ("verify node", "restore node --data-dir new"):
        assert "warning: --files-keep has passed" in run(line)


@pytest.mark.parametrize("case", ["owner", "restored", "moving out"])
def test_files_keep_counts_from_the_backups_time_only_for_the_owner_of_a_bucket_in_use(tmp_path, monkeypatch, case):
    monkeypatch.chdir(tmp_path)
    team = BucketTeam(tmp_path / "node", age_days=9)
    if case == "moving out":
        team.say(MoveOut().command())
    team.time_ms += 9 * DAY_MS
    team.share(b"today")
    team.close()
    if case == "restored":
        run("restore node --data-dir new")
    assert ("has passed" in run("verify new" if case == "restored" else "verify node")) == (case != "owner")


def test_restore_takes_a_cached_file_along_and_leaves_a_damaged_one_to_the_bucket(team):
    team.offload(NEW)
    team.close()
    flip(team.files.path(digest_of(CACHED)), 0)
    assert BOTH in run("restore node --data-dir new")
    assert held("new") == {digest_of(NEW)}


def test_file_that_left_during_a_plain_copy_is_sought_and_costs_no_message(team, tmp_path):
    list_files(team)
    last = team.share(b"late", is_here=False)
    team.close()
    as_copy(team, tmp_path)
    for output in (run("verify copy"), run("restore copy --data-dir new")):
        assert f"{SOUGHT}1." in output
        assert f"up to entry {last}" in output
        assert not any(word in output for word in ("missing", "lost", "left out", "all is well"))
    assert f"files/{digest_of(b'late')}.*" in run("verify --bucket-objects copy")
    assert f"{SOUGHT}1." in run("backup nightly --keep 1 --data-dir node")


def test_logo_never_reaches_the_bucket_so_a_late_one_still_ends_the_restore(team, tmp_path):
    list_files(team)
    index = team.say(set_picture(LOGO, 64 * "0", 1))
    team.close()
    as_copy(team, tmp_path)
    assert f"up to entry {index - 1} " in run("restore copy --data-dir new")
    assert "files missing: 1" in run(f"restore copy --data-dir whole --up-to-entry {index}")


def test_during_a_move_out_files_are_sought_and_nobody_is_told_to_claim(team):
    assert uses_bucket("node")
    team.say(MoveOut().command())
    team.close()
    assert not uses_bucket("node")
    run("backup copy --keep 1 --data-dir node")
    assert held("copy/latest") == {digest_of(CACHED), digest_of(NEW)}
    output = run("restore copy/latest --data-dir new")
    assert f"{SOUGHT}1." in output
    assert "needs --files-bucket" in output
    assert "claim" not in output
    assert recency_of("node")[-2:] == (0, 1)

    saved_options.store("node", {"port": 1})
    assert "files missing: 1" in run("restore node --data-dir without")
    assert recency_of("node")[-2:] == (1, 0)


def test_no_damaged_page_of_the_table_makes_a_file_of_the_bucket_count_as_lost(team, tmp_path):
    files = [b"%d" % number for number in range(150)]
    for data in files:
        team.share(data, is_here=False)
    team.offload(*files)
    team.seal()
    team.post("a")
    team.seal()
    for old in sorted((tmp_path / "node/snapshots").glob("*.snapshot"))[:-2]:
        old.unlink()
    for retired in team.compact(0, len(team.log.segments()) - 2):
        os.unlink(retired)
    team.close()
    table = max((tmp_path / "node/snapshots").glob(f"*{table_files.SUFFIX}"), key=lambda path: path.stat().st_size)
    lost_rows = 0
    for offset in range(100, table.stat().st_size, 4096):
        flip(table, offset)
        output = run(f"restore node --data-dir new{offset} --up-to-fault")
        flip(table, offset)
        state = state_in(f"new{offset}")
        recorded = list(state.files.objects.each())
        assert state.files.objects
        assert state.files.objects.count == len(recorded)
        assert all(each.digest in state.files.references for each in recorded)
        assert "files missing" not in output
        lost_rows += SOUGHT in output
    assert lost_rows


@pytest.mark.parametrize(
    ("days", "keep", "advice"),
    [
        (range(7), 7, 0),
        (range(8), 8, 0),
        ([0, 1, 2, 7, 8, 11, 12], 7, 0),  # Some nights have failed.
        ([0], 30, 0),
        ([0, 3], 7, 0),
        (range(6), 30, 31),
        (range(10), 10, 11),
        ([0, 7], 4, 29),
        ([0, 7, 7.1, 14], 4, 29),  # One was made by hand.
    ],
)
def test_the_advised_files_keep_follows_the_usual_interval_of_backups(days, keep, advice):
    kept = Rotation.of([int(day * DAY_MS) for day in days], keep, 8 * DAY_MS)
    assert days_to_keep(kept.kept_ms, 8 * DAY_MS) == advice


def test_weekly_backups_that_outlive_files_keep_warn_and_are_reported_by_the_node(team, tmp_path):
    team.close()
    assert "--files-keep" not in run("backup weekly --keep 4 --data-dir node")
    (first,) = (tmp_path / "weekly").glob("2*")
    then = datetime.now(UTC).replace(microsecond=0) - timedelta(days=7)
    first.rename(first.with_name(f"{then:%Y-%m-%dT%H%M%SZ}"))
    assert "--files-keep 29d" in run("backup weekly --keep 4 --data-dir node")
    run("backup by-hand --data-dir node")
    noted = last_backup.read("node")
    assert (noted.oldest_ms, round(noted.kept_ms / DAY_MS)) == (then.timestamp() * 1000, 28)
    reported = decode_members(memoryview(encode_members({"1": Vitals(Config(), "node", [], {}, Counters()).fields()})))
    assert (reported["1"]["Backup"]["OldestMs"], reported["1"]["Backup"]["KeptMs"]) == (noted.oldest_ms, noted.kept_ms)


def test_verify_names_a_file_that_is_neither_here_nor_recorded_in_the_bucket(team):
    """Health and `status` send the administrator to `verify` for the names of files that are gone."""
    team.close()
    team.files.remove(digest_of(NEW))
    output = run("verify node")
    assert (f"files/{digest_of(NEW)}: " in output, digest_of(EVICTED) in output) == (True, False)
