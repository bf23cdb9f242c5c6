"""`raft-chat trust` decides by the other members' answers whether a copy may count."""

import os
import shutil
from types import SimpleNamespace

import pytest

from raftchat.chat.files.bucket import MoveOut
from raftchat.cli import peer_access, trust
from raftchat.datadir import incarnation, saved_options, trusted_copy
from raftchat.datadir.cluster_view import Standing
from tests.support.cluster_views import cluster_view
from tests.support.command_line import invoke
from tests.support.storage.bucket_directory import BucketTeam
from tests.support.storage.data_dir import DataDir

URLS = [f"http://127.0.0.1:{node}" for node in (1, 2, 3)]
SERVES, AHEAD, BEHIND = Standing(9, 99, False, True), Standing(9, 99, False, False), Standing(0, 0, False, False)
RECOVERS = Standing(9, 99, True, False)


@pytest.mark.parametrize(
    ("standings", "code", "said", "is_trusted"),
    [
        pytest.param([], 0, "counts as soon", True, id="all are stopped"),
        pytest.param([RECOVERS, RECOVERS], 0, "has a more recent copy", True, id="all are copies"),
        pytest.param([BEHIND, RECOVERS], 0, "counts as soon", True, id="this copy is the most recent"),
        pytest.param([SERVES, SERVES], 0, "it recovers", False, id="the others go on"),
        pytest.param([SERVES, RECOVERS], 3, "`raft-chat recover` there", False, id="a second old copy, at once"),
        pytest.param([AHEAD, RECOVERS], 3, "`raft-chat recover` there", False, id="a second old copy, later"),
    ],
)
def test_copied_directory_is_trusted_only_if_no_intact_member_has_a_newer_log(
    tmp_path, monkeypatch, standings, code, said, is_trusted
):
    check_trust(tmp_path, monkeypatch, [standings], code, said, is_trusted)


@pytest.mark.parametrize(
    ("later", "code", "said"),
    [
        pytest.param([AHEAD, RECOVERS], 3, "`raft-chat recover` there", id="the third was starting from a copy"),
        pytest.param([AHEAD], 3, "`raft-chat recover` there", id="the third is down"),
        pytest.param([], 3, "`raft-chat recover` there", id="the member that answered falls silent"),
        pytest.param([SERVES], 0, "it recovers", id="the third leads, but this machine does not reach it"),
    ],
)
def test_a_single_member_that_names_a_leader_is_asked_again_after_a_wait(tmp_path, monkeypatch, later, code, said):
    """Its leader may be the node that was just stopped for this command."""
    waits_s = []
    monkeypatch.setattr(trust, "select", SimpleNamespace(select=lambda *arguments: waits_s.append(arguments[-1])))
    check_trust(tmp_path, monkeypatch, [[SERVES], later], code, said, is_trusted=False)
    assert waits_s == [0.003], "three election timeouts"


def check_trust(tmp_path, monkeypatch, rounds, code, said, is_trusted):
    """`rounds`: the standings of the members that answer, for each time that they are asked."""
    (original := DataDir(tmp_path / "original", URLS)).post("a", 3)
    original.close()
    incarnation.begin(str(original.path), incarnation.NOT_RECOVERING)
    saved_options.store(str(original.path), {"election-timeout": "1ms"})
    copy, own = shutil.copytree(original.path, tmp_path / "copy"), original.identity
    for path in (copy, *copy.iterdir()) if os.geteuid() == 0 else ():
        os.chown(path, 65534, 65534)
    views = (
        [cluster_view(own.cluster_id, own.epoch, 1, own.members, "", standing=one) for one in each] for each in rounds
    )
    monkeypatch.setattr(peer_access, "survey", lambda places, *_: dict(zip(places, next(views), strict=False)))
    result = invoke("trust", str(copy))
    assert (result.exit_code, said in " ".join(result.output.split())) == (code, True), result.output
    assert bool(incarnation.why_recovering(str(copy))) != is_trusted
    assert (copy / incarnation.FILE_NAME).stat().st_uid == copy.stat().st_uid


@pytest.mark.slow
@pytest.mark.parametrize("has_moved_out", [False, True])
def test_a_trusted_copy_is_marked_to_give_up_the_bucket_of_its_original(tmp_path, has_moved_out):
    team = BucketTeam(tmp_path / "original")
    if has_moved_out:
        team.say(MoveOut().command())
    team.close()
    incarnation.begin(str(team.path), incarnation.NOT_RECOVERING)
    result = invoke("trust", str(shutil.copytree(team.path, tmp_path / "copy")))
    said = " ".join(result.output.split())
    assert (result.exit_code, "counts as soon" in said) == (0, True), said
    assert ("bucket claim`" in said, trusted_copy.exists(str(tmp_path / "copy"))) == (not has_moved_out,) * 2
