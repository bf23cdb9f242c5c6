"""What `raft-chat recover` does to a data directory, also if it is killed at any step."""

from __future__ import annotations

import asyncio
import errno
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import closing
from itertools import count
from pathlib import Path
from unittest import mock

import pytest
import xxhash

from raftchat import _log
from raftchat.chat import principals
from raftchat.chat.accounts.account_commands import By
from raftchat.chat.accounts.renames import EndRename, rename
from raftchat.chat.cluster.feature_level import KIND_LEVEL
from raftchat.chat.cluster.takeovers import KIND_TAKEOVER
from raftchat.chat.messages.keys import meta_of
from raftchat.chat.messages.message import encode_post
from raftchat.chat.moves.moves import BeginMove
from raftchat.chat.rooms.additions import AddPeople
from raftchat.cli import systemd
from raftchat.cli.copied_directory import require_original
from raftchat.config import Config
from raftchat.datadir import identity, incarnation, ownership, removed, run_mark
from raftchat.datadir.id_gap import SKIPPED_IDS
from raftchat.datadir.lock import DirectoryLock
from raftchat.node.open_directory import open_directory
from raftchat.node.takeover.diverged_writes import Tally
from raftchat.raft import Membership
from tests.support.command_line import invoke
from tests.support.nodes.rot import flip

pytestmark = pytest.mark.usefixtures("inside")
URLS = {node: f"http://127.0.0.1:{node}2379" for node in (1, 2, 3)}
VOTERS = Membership(URLS)
CONFIG = Config(segment_size_bytes=4 << 20)
NOBODY = 65534


@pytest.fixture
def directory() -> Iterator[Path]:
    """A place that another user can reach, unlike `tmp_path`."""
    with tempfile.TemporaryDirectory(prefix="raft-chat-test-") as name:
        os.chmod(name, 0o755)
        yield Path(name, "data")


def make_node_2(directory: Path, membership: Membership = VOTERS, recovering: str = "") -> None:
    """Write a log of four entries, of which the node knows only two to be committed."""
    shutil.rmtree(directory, ignore_errors=True)
    ownership.bootstrap(str(directory), 2, list(URLS.values()))
    incarnation.begin(str(directory), recovering)
    opened = open_directory(CONFIG, str(directory))
    with closing(opened.log) as log:
        for second in (1, 2, 3):
            log.append(_log.pack(_log.KIND_POST, b"ops", b'"User":"u","Message":"hi"'), 7, second * 1000)
        log.append(_log.pack(_log.KIND_MEMBERSHIP, b"", membership.encode()), 7, 4000)
    opened.hard_state_file.write(9, 3, 2)


def arguments(directory: Path) -> list[str]:
    return ["recover", "--data-dir", str(directory), "--wait", "0", "--yes"]


def recover(directory: Path, code: int = 0) -> str:
    result = invoke(*arguments(directory))
    assert result.exit_code == code, result.output
    return " ".join(result.output.split())


def starts_recovered(directory: Path) -> bool:
    """Open it as a node does. Fails unless it is wholly the old member, or wholly recovered."""
    opened = open_directory(CONFIG, str(directory))
    with closing(opened.log) as log:
        if opened.identity.epoch == 1:
            assert len(log.find_kind(_log.KIND_POST)) == 3
            commit = 0 if opened.life.recovering else 2  # A recovering node does not rely on its stored commit index.
            assert (log.last_index, opened.hard_state.term, opened.hard_state.commit) == (4, 9, commit)
            return False
        assert (opened.identity.ended_epochs, opened.identity.takeover, opened.life.recovering) == ((1,), None, "")
        assert opened.history[-1] == (7 + SKIPPED_IDS, Membership({2: URLS[2]}))
        assert opened.hard_state.commit == log.last_index == 7 + SKIPPED_IDS
        assert [entry.index for entry in log.find_kind(KIND_TAKEOVER)] == [7 + SKIPPED_IDS]
        assert (opened.start.state.rooms[b"ops"].count, opened.start.state.level) == (3, 6)
        assert opened.start.state.takeovers.ends[1][0] == 7
        assert [each.index for each in opened.start.snapshots] == [4 + SKIPPED_IDS, 7 + SKIPPED_IDS]
    verified = invoke("verify", str(directory))
    assert verified.exit_code == 0, verified.output
    return True


@pytest.mark.slow
def test_directory_that_was_moved_before_its_recovery_counts_as_the_original(directory: Path) -> None:
    make_node_2(old := directory.with_name("on the dead server"))
    run_mark.renew(str(old))
    time.sleep(0.02)  # Birth times have the resolution of the kernel's tick.
    shutil.copytree(old, directory)
    recover(directory)
    require_original(str(directory))
    assert starts_recovered(directory)


@pytest.mark.slow
@pytest.mark.parametrize(
    "membership", [VOTERS, VOTERS.demote(2), VOTERS.remove(2)], ids=["voter", "learner", "leaving"]
)
def test_keeps_uncommitted_entries_and_a_repeat_changes_nothing(directory: Path, membership: Membership) -> None:
    make_node_2(directory, membership)
    assert "has everything up to 1970-01-01 00:00:02 UTC" in recover(directory)
    own = identity.load(str(directory))
    assert "recovered already" in recover(directory)
    assert identity.load(str(directory)) == own
    assert starts_recovered(directory)


@pytest.mark.slow
def test_gap_in_the_ids_takes_no_space_and_survives_a_restore_and_an_export(directory: Path, tmp_path: Path) -> None:
    make_node_2(directory)
    recover(directory)
    with closing(open_directory(CONFIG, str(directory)).log) as log:
        assert [each.size_bytes for each in log.segments() if each.revision] == [104]
        log.append(_log.pack(_log.KIND_POST, b"ops", b'"User":"u","Message":"new"'), log.last_term, 0)
    assert invoke("restore", str(directory), "--data-dir", str(tmp_path / "restored")).exit_code == 0
    assert invoke("export", str(tmp_path / "all.jsonl"), "--data-dir", str(tmp_path / "restored")).exit_code == 0
    lines = map(json.loads, (tmp_path / "all.jsonl").read_text().splitlines())
    assert [line["ID"] for line in lines if "Message" in line] == [1, 2, 3, 8 + SKIPPED_IDS]


def test_idempotency_key_of_a_kept_post_survives_a_takeover(directory: Path) -> None:
    make_node_2(directory)
    meta = meta_of(b"key", b"ops", value := b'"User":"u","Message":"once"')
    with closing(open_directory(CONFIG, str(directory)).log) as log:
        log.append(_log.pack(_log.KIND_POST, b"ops", value, meta), 7, 5000)
    recover(directory)
    with closing((opened := open_directory(CONFIG, str(directory))).log):
        assert opened.start.keys.find(meta, 5000).post_id == 5


def test_holdings_count_posts_before_and_after_the_id_gap(directory: Path) -> None:
    make_node_2(directory)
    recover(directory)
    with closing(open_directory(CONFIG, str(directory)).log) as log:
        log.append(_log.pack(_log.KIND_POST, b"ops", b'"User":"u","Message":"new"'), log.last_term, 0)
        held = asyncio.run(Tally(log, 1).holdings(log.last_index, "raft-chat"))
    assert (held.counts, held.is_partial) == ({"posts": 3}, False)


def test_holdings_count_a_move_a_rename_and_added_people_as_changes_and_a_copy_as_no_post(directory: Path) -> None:
    make_node_2(directory)
    copy = encode_post("u", "moved", {"Moved": {"ID": 3, "PostedAt": "2020-01-01T00:00:00.000Z"}})
    commands = BeginMove(3, 1, "b").command(b"ops"), rename(1, "noor", By(1, "::1")), EndRename(1).command()
    records = [_log.pack(*each) for each in (*commands, AddPeople(1, [2]).command(b"ops"))]
    records.append(_log.pack(_log.KIND_POST, b"b", copy, principals.encode(principals.Kind.MOVE, 3)))
    with closing(open_directory(CONFIG, str(directory)).log) as log:
        before = log.last_index
        log.append(b"".join(records), log.last_term, 0)
        held = asyncio.run(Tally(log, before).holdings(log.last_index, "raft-chat"))
    assert held.counts == {"other": 3}


def test_recovered_node_starts_from_its_older_snapshot_if_the_newer_is_damaged(directory: Path) -> None:
    make_node_2(directory)
    recover(directory)
    flip(max(directory.glob("snapshots/*.snapshot")), 100)
    opened = open_directory(CONFIG, str(directory))
    with closing(opened.log):
        assert opened.start.state.rooms[b"ops"].count == 3
        assert opened.history[-1] == (5 + SKIPPED_IDS, Membership({2: URLS[2]}))


def test_interrupted_takeover_by_0_5_0_is_finished_with_its_original_plan(directory: Path) -> None:
    make_node_2(directory)
    body = (directory / "identity").read_bytes().splitlines()[1].replace(b'"Epoch":1', b'"Epoch":2')
    body = body[:-1] + b',"EndedEpochs":[1],"Takeover":[4,2000,10,5000,100]}'
    checksum = xxhash.xxh3_64_hexdigest(b"2 " + body).encode()
    (directory / "identity").write_bytes(b"raft-chat identity 2 %b\n%b\n" % (checksum, body))
    with closing(open_directory(CONFIG, str(directory)).log) as log:
        assert (log.first_index, log.last_index) == (1, 107)
        assert [json.loads(entry.value)["Level"] for entry in log.find_kind(KIND_LEVEL)] == [5]


def test_node_that_was_catching_up_takes_over_with_a_warning(directory: Path) -> None:
    make_node_2(directory, recovering=incarnation.JOINED)
    assert "had not caught up yet" in recover(directory)
    assert starts_recovered(directory)


@pytest.mark.slow
def test_repeat_on_a_full_disk_succeeds_only_once_there_is_room(directory: Path) -> None:
    make_node_2(directory)
    with mock.patch("raftchat.node.takeover.entries.append", side_effect=OSError(errno.ENOSPC, "No space left")):
        for _ in range(2):
            assert "No space left" in recover(directory, 3)
    assert "can now run alone" in recover(directory)
    assert identity.load(str(directory)).takeover is None
    assert starts_recovered(directory)


def test_warns_that_a_stopped_node_on_a_live_machine_may_have_more(directory: Path) -> None:
    make_node_2(directory)
    assert "Warning: the machine of node 1 and of node 3 answers" in recover(directory)


def test_empty_or_damaged_directory_and_backup_are_refused(directory: Path, tmp_path: Path) -> None:
    assert "not the data directory of a node" in recover(directory, 3)
    ownership.bootstrap(str(directory), 2, list(URLS.values()))
    assert "has no data" in recover(directory, 1)
    make_node_2(directory)
    assert invoke("backup", str(tmp_path / "copy"), "--data-dir", str(directory)).exit_code == 0
    assert "is a backup" in recover(tmp_path / "copy", 3)
    flip(next(directory.glob("log/*.log")), 120)
    assert "--up-to-fault" in recover(directory, 4)
    assert identity.load(str(directory)).epoch == 1


def test_verify_says_that_a_former_member_lacks_the_recovered_history(directory: Path) -> None:
    make_node_2(directory)
    removed.store_ended(str(directory), removed.Ended(URLS[3]))
    said = invoke("verify", str(directory)).output
    assert f"goes on without this node at {URLS[3]}" in said
    assert "entry 0" not in said


@pytest.mark.slow
def test_rotation_after_recover_keeps_a_backup_with_entries_that_the_survivor_lacks(
    directory: Path, tmp_path: Path
) -> None:
    def back_up(source: Path, keep: int) -> str:
        result = invoke("backup", str(folder), "--keep", str(keep), "--data-dir", str(source))
        assert result.exit_code == 0, result.output
        return result.output

    folder, former = tmp_path / "backups", tmp_path / "former"
    make_node_2(directory)
    back_up(directory, 2)
    make_node_2(former)
    with closing(open_directory(CONFIG, str(former)).log) as log:
        log.append(_log.pack(_log.KIND_POST, b"ops", b'"User":"u","Message":"lost"'), 7, 5000)
    back_up(former, 2)
    own, longer = sorted(folder.glob("2*"))
    recover(directory)
    said = back_up(directory, 1)
    assert f"{own}: removed" in said
    assert f"{longer}: kept until you delete it" in said
    assert longer.exists()


def test_root_leaves_all_files_to_their_owner(directory: Path) -> None:
    make_node_2(directory)
    subprocess.run(["chown", "-R", f"{NOBODY}:{NOBODY}", directory], check=True)
    recover(directory)
    assert {(path.stat().st_uid, path.stat().st_gid) for path in directory.rglob("*")} == {(NOBODY, NOBODY)}


def is_killed_at(directory: Path, call: str, step: int) -> bool:
    """Run the command in a child that is killed before its `step`th call of that function of `os`."""
    if (child := os.fork()) == 0:
        steps, original = count(1), getattr(os, call)
        setattr(os, call, lambda *given: os.kill(os.getpid(), 9) if next(steps) == step else original(*given))
        try:
            recover(directory)
            os._exit(0)
        finally:
            os._exit(1)
    code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    assert code in (0, -signal.SIGKILL)
    return code != 0


@pytest.mark.deep
@pytest.mark.parametrize("call", ["rename", "unlink", "fsync", "fdatasync", "pwrite", "posix_fallocate"])
def test_recover_killed_at_any_write_is_all_or_nothing_and_can_be_repeated(directory: Path, call: str) -> None:
    for step in count(1):
        for starts_first in (True, False):
            make_node_2(directory, recovering=incarnation.JOINED * (step % 2))
            if not is_killed_at(directory, call, step):
                assert step > 1
                return
            if starts_first:
                starts_recovered(directory)
            recover(directory)
            assert starts_recovered(directory)


class Service:
    """Stands in for systemctl, and notes what the unit is told to do."""

    def __init__(self) -> None:
        self.python = sys.executable
        self.told: list[str] = []

    def run(self, systemctl: str, verb: str, *rest: str) -> str:
        self.told += [verb] * (verb in ("stop", "start"))
        return f"argv[]={self.python} -P -m raftchat serve" if "--property=ExecStart" in rest else "running"


@pytest.fixture
def service(directory: Path, monkeypatch: pytest.MonkeyPatch) -> Service:
    make_node_2(directory)
    (config := directory.with_name("raft-chat.toml")).write_text(f'data-dir = "{directory}"')
    directory.with_name(systemd.NODE).touch()
    made = Service()
    for name, value in {"CONFIG": config, "UNIT_DIRECTORY": config.parent, "run": made.run}.items():
        monkeypatch.setattr(systemd, name, value)
    monkeypatch.setattr(systemd, "is_running", lambda: True)
    return made


def test_service_is_started_again_if_the_recovery_fails(directory: Path, service: Service) -> None:
    with closing(DirectoryLock(str(directory))):
        recover(directory, 3)
    assert service.told == ["stop", "start"]
    assert "The chat is back on node 2" in recover(directory)
    assert service.told == ["stop", "start"] * 2


def test_service_of_an_older_version_is_left_alone(directory: Path, service: Service) -> None:
    service.python = "/bin/false"
    assert "still runs an older version" in recover(directory, 1)
    assert not service.told
    assert not starts_recovered(directory)
