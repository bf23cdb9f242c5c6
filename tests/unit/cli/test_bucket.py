"""`raft-chat bucket`."""

import json
from types import SimpleNamespace

import pytest

from raftchat.chat.files.marker import ABSENT, Marker
from raftchat.cli import api, bucket
from tests.support.server.bucket import TEAM, URL, team
from tests.support.server.health import now_ms
from tests.support.server.operator import Operator

__all__ = ["team"]


@pytest.fixture
def ada(team, tmp_path, monkeypatch):
    def sleep(seconds):
        slept_s.append(seconds)
        assert sum(slept_s) < 5, "--wait does not end"

    slept_s = []
    monkeypatch.setattr(bucket, "time", SimpleNamespace(monotonic=lambda: sum(slept_s), sleep=sleep))
    monkeypatch.setattr(bucket, "_PROBLEM_GRACE_S", 1)
    operator = Operator(team.worker, tmp_path)
    operator.environment["RAFTCHAT_TOKEN"] = team.ada
    return operator


def said(result):
    return result.exit_code, " ".join(result.output.split())


def test_waiting_ends_with_the_remedy_if_the_bucket_keeps_failing(team, ada):
    team.move_in()
    team.share(b"abc")
    team.marker, team.reports[3] = None, None
    result = ada.run("bucket", "--wait")
    told = ["waiting: 0 % of 3 B copied, 1 file to go", "The move has not ended. Stopped waiting because of a problem."]
    assert (result.exit_code, result.stderr.splitlines()) == (1, told)
    assert all(each in result.stdout for each in ("fails: unreachable", "does not answer", "Start the store"))
    assert max(map(len, result.stdout.splitlines())) < 80


def test_a_claim_says_what_it_means_for_the_original_and_needs_a_yes(team, ada):
    team.move_in(is_copy=True)
    code, text = said(ada.run("bucket", "claim", "--force", stdin="n\n"))
    assert (code, "can only read there, and after 8d" in text) == (1, True)
    code, text = said(ada.run("bucket", "claim", stdin="y\n"))
    assert (code, "Or add --force" in text) == (1, True)
    assert json.loads(ada.run("bucket", "--json").stdout)["State"] == "unclaimed"
    ada.done("bucket", "claim", "--force", "--yes")
    assert json.loads(ada.done("bucket", "--json"))["State"] == "in_use"


@pytest.mark.parametrize("owner_runs", [False, True])
def test_claim_waits_for_an_idle_owner_to_answer(team, ada, monkeypatch, owner_runs):
    def sleep(_):
        team.inquiry["TimeMs"] -= 60_000
        if owner_runs:
            team.marker = fresh

    team.move_in(is_copy=True)
    fresh, team.marker = team.marker, Marker(TEAM, "claim1", 1, 0)
    monkeypatch.setattr(bucket.time, "sleep", sleep)
    code, text = said(ada.run("bucket", "claim", "--yes"))
    assert (code, text.count("has 3m to answer"), "so it may still run" in text) == (owner_runs, 1, owner_runs)


def test_a_claim_of_a_prefix_without_a_marker_warns_of_a_mistyped_url(team, ada):
    team.move_in()
    team.commit(team.share(b"abc"))
    ada.done("bucket", "claim")
    team.marker = ABSENT
    code, text = said(ada.run("bucket", "claim"))
    assert (code, "1 file (3 B) should be there. A mistyped URL" in text) == (1, True)


def test_a_move_out_names_the_members_that_it_waits_for(team, ada):
    team.move_in()
    ada.done("bucket", "move-out")
    team.reports = {1: {"Files": {"CompleteIndex": team.use.left_index}}, 2: {"Files": {"Missing": 7}}, 3: None}
    code, text = said(ada.run("bucket"))
    assert (code, "node 2 lacks 7 files; node 3 does not answer" in text, "You can remove" in text) == (0, True, False)


@pytest.mark.parametrize("gone", [0, 2])
def test_the_prefix_may_go_only_if_the_move_out_has_brought_all_files(team, ada, gone):
    team.move_in()
    ada.done("bucket", "move-out")
    files = {"CompleteIndex": team.use.left_index, "Missing": gone, "Gone": gone}
    team.reports = {node: {"Files": files} for node in team.reports}
    code, text = said(ada.run("bucket", "--wait"))
    assert (code, "Keep --files-bucket" in text, f"Delete {URL}" in text) == (bool(gone), bool(gone), not gone)
    team.reports = {node: {"Files": files, "Bucket": None} for node in team.reports}
    assert "You can remove" not in said(ada.run("bucket"))[1]


def after_the_grace(monkeypatch, change):
    """Call `change` once `bucket --wait` has waited longer than it does for a blocked move."""

    def sleep(seconds, sleep=bucket.time.sleep):
        sleep(seconds)
        if bucket.time.monotonic() > bucket._PROBLEM_GRACE_S:
            change()

    monkeypatch.setattr(bucket.time, "sleep", sleep)


def move_out_but_for_a_lost_file(team, ada):
    """Let every member report a finished move out with one lost file. Returns that report."""
    team.move_in()
    ada.done("bucket", "move-out")
    done = {"Files": {"CompleteIndex": team.use.left_index, "Missing": 1, "Gone": 1}}
    team.reports = dict.fromkeys(team.reports, done)
    return done


@pytest.mark.parametrize("pending", [{"Files": {"Missing": 7}}, None], ids=["fetching", "down"])
def test_waiting_follows_a_move_out_to_its_end_although_a_file_is_lost(team, ada, monkeypatch, pending):
    done = move_out_but_for_a_lost_file(team, ada)
    team.reports[2] = {"Bucket": None, "Files": {"CompleteIndex": team.use.left_index}}
    team.reports[3] = pending
    after_the_grace(monkeypatch, lambda: team.reports.update({3: done}))
    code, text = said(ada.run("bucket", "--wait"))
    assert (code, "State moved out" in text, "No node has an intact copy" in text) == (1, True, True)


@pytest.mark.parametrize(
    ("blocked", "told"),
    [
        ({"Bucket": None}, "give all nodes `--files-bucket` again"),
        ({"Files": {"Missing": 7, "Error": "the disk is full"}}, "up to date: the disk is full. Check its disk"),
    ],
    ids=["without the option", "full disk"],
)
def test_waiting_ends_with_the_remedy_if_one_node_cannot_finish_its_move_out(team, ada, blocked, told):
    team.reports[3] = move_out_but_for_a_lost_file(team, ada) | blocked
    code, text = said(ada.run("bucket", "--wait"))
    assert (code, "The move has not ended" in text, told in text) == (1, True, True)


def test_a_member_with_a_mistyped_prefix_stands_out(team, ada):
    team.move_in()
    team.reports[2] = {"Bucket": {"URL": f"{URL}m", "Team": "", "Claim": ""}}
    code, text = said(ada.run("bucket", "--wait"))
    assert (code, "0 has no marker 3" in text, f"Node 2 uses {URL}m" in text) == (1, True, True)


def test_a_member_with_the_prefix_of_another_team_stands_out(team, ada):
    team.move_in()
    team.reports[2] = {"Bucket": {"Team": "other"}}
    code, text = said(ada.run("bucket"))
    assert (code, "0 answers 2" in text, "0 belongs to another team 3" in text) == (1, True, True)


@pytest.mark.parametrize(("marker_team", "shown"), [(None, "not asked yet"), ("", "has no marker")])
def test_before_the_first_claim_a_prefix_without_a_marker_is_not_shown_as_this_teams(team, ada, marker_team, shown):
    team.reports[2] = {"Bucket": {"Team": marker_team}}
    assert f"0 {shown} 3" in said(ada.run("bucket"))[1]


@pytest.mark.parametrize(
    ("gone", "shown"),
    [
        (0, ("State moving in", "Waiting 2 files (8 B) Deleted", "2 files to go")),
        (1, ("State moving in", "Waiting 2 files (8 B), 1 of them lost", "1 file to go")),
        (2, ("State in use", "Waiting 2 files (8 B), 2 of them lost")),
        (3, ("State in use", "Waiting 2 files (8 B), 2 of them lost")),
    ],
)
def test_move_in_ends_when_only_lost_files_are_left(team, ada, gone, shown):
    team.move_in()
    team.share(b"abc")
    team.share(b"defgh")
    team.reports[1] = team.reports[2] = {"Files": {"Missing": 5, "Gone": 4, "GoneOfMessages": gone}}
    code, text = said(ada.run("bucket"))
    assert (code, [each for each in (*shown, "No node has an intact copy") if each not in text]) == (1, [])


@pytest.mark.parametrize("is_copy", [False, True])
def test_another_teams_prefix_is_reported_as_foreign_and_cannot_be_claimed(team, ada, is_copy):
    team.move_in(is_copy=is_copy)
    team.marker = Marker("other", "claim9", 1, 0)
    assert [each["Code"] for each in team.bucket()["Problems"]] == ["bucket_foreign"]
    assert "read-only: the prefix lacks this team's marker" in ada.run("bucket").stdout
    code, text = said(ada.run("bucket", "claim"))
    assert (code, "belongs to another team" in text, "writes and deletes" in text) == (1, True, False)
    refusal = team.ask("POST", "/team/bucket/claim", team.ada).json()["detail"]
    assert refusal == "The prefix belongs to another team. Correct --files-bucket."


@pytest.mark.parametrize("reported_team", [None, "other"])
def test_a_copy_cannot_claim_without_a_yes_even_if_its_node_reports_an_outdated_marker(team, ada, reported_team):
    team.move_in(is_copy=True)
    team.marker, team.reports[1] = ABSENT, {"Bucket": {"Team": reported_team}}
    assert (ada.run("bucket", "claim").exit_code, team.use.claim) == (1, "claim1")


@pytest.mark.parametrize(
    ("is_copy", "marker"),
    [(True, ABSENT), (False, Marker("other", "claim9", 1, 0)), (False, Marker(TEAM, "ofthecopy", 7, 0))],
)
def test_after_a_move_out_nobody_is_advised_to_delete_a_prefix_that_others_may_use(team, ada, is_copy, marker):
    team.move_in(is_copy=is_copy)
    ada.done("bucket", "move-out")
    team.marker = marker
    team.reports = {node: {"Files": {"CompleteIndex": team.use.left_index}} for node in team.reports}
    text = said(ada.run("bucket"))[1]
    assert ("Do not delete the prefix" in text, "Delete " in text) == (True, False)


def test_after_a_move_out_the_advice_to_delete_names_the_prefix_that_the_team_used(team, ada):
    team.move_in()
    team.use.url = f"{URL}-before"
    ada.done("bucket", "move-out")
    team.reports = {node: {"Files": {"CompleteIndex": team.use.left_index}} for node in team.reports}
    assert f"Delete {URL}-before once" in said(ada.run("bucket"))[1]


@pytest.mark.parametrize("gone", [0, 1])
def test_just_after_a_claim_a_missing_marker_is_shown_as_progress(team, ada, gone):
    team.move_in()
    team.reports[2] = {"Files": {"Missing": gone, "Gone": gone}}
    team.use.starts_ms = [(team.use.spared, now_ms())]
    team.reports[1] = {"Bucket": {"Team": "", "Claim": ""}}  # The leader's report is from before it wrote the marker.
    code, text = said(ada.run("bucket"))
    assert (code, "State in use" in text, "Progress node 1 has not found the marker" in text) == (gone, True, True)


def test_a_lost_marker_is_not_shown_as_a_missing_claim(team, ada):
    team.move_in()
    team.marker = ABSENT
    assert "read-only: the prefix lacks this team's marker" in ada.run("bucket").stdout


@pytest.mark.parametrize("has_bucket", [False, True])
def test_an_invitation_says_that_the_new_server_needs_keys(team, ada, monkeypatch, has_bucket):
    made = {"Token": "rcjoin-1", "LocalOnly": False, "Node": 4, "Voters": 3, "Down": [], "DnsSteps": []}
    monkeypatch.setattr(api, "send", lambda *_: made)
    team.reports[1] = {"Bucket": {} if has_bucket else None}
    result = ada.run("member", "invite")
    assert result.stdout == "raft-chat service install --join-token rcjoin-1\n"
    assert ("--files-bucket-keys FILE" in result.stderr) == has_bucket
