"""`/team/bucket`: the status, the claim and the move out."""

import os
from hashlib import sha256

import pytest

from raftchat.chat.files.marker import ABSENT, ABSENT_BESIDE_FILES, Marker
from raftchat.datadir.file_store import FileStore
from raftchat.ipc.file_requests import Holding
from raftchat.server.core.services.link.raft_link import RaftLink
from tests.support.server.bucket import TEAM, URL, team, team_with_bucket
from tests.support.server.health import DAY_MS
from tests.support.server.metrics import samples

__all__ = ["team"]

STRANGER = Marker("other", "claim9", 1, 0)


def audited(team):
    return [
        (each["What"], each["Values"])
        for each in team.ask("GET", "/audit", team.ada).json()
        if "bucket" in each["What"]
    ]


def test_the_status_follows_the_files_into_the_bucket(team):
    assert team.bucket()["State"] == "unused"
    team.move_in()
    first, second = team.share(b"abc"), team.share(b"defgh")
    team.commit(first)
    found = team.bucket()
    counts = [found[name] for name in ("State", "Files", "Bytes", "WaitingFiles", "WaitingBytes", "URL", "Problems")]
    assert counts == ["moving_in", 1, 3, 1, 5, URL, []]
    names = "files", "bytes", "waiting_files", "waiting_bytes"
    assert [samples(team.worker)[f"raftchat_bucket_{name}"] for name in names] == [1, 3, 1, 5]
    team.commit(second)
    assert team.bucket()["State"] == "in_use"


def test_a_node_without_the_option_has_no_metrics_of_a_bucket(team):
    team.reports[1] = {"Bucket": None}
    assert not [name for name in samples(team.worker) if name.startswith("raftchat_bucket")]


@pytest.mark.parametrize(("method", "path"), [("GET", ""), ("POST", "/claim"), ("POST", "/move-out")])
def test_only_administrators_see_claim_or_leave_the_bucket(team, method, path):
    team.move_in(is_copy=True)
    assert team.ask(method, f"/team/bucket{path}", "").status_code == 401
    assert team.ask(method, f"/team/bucket{path}", team.bob).json()["code"] == "admin_only"
    assert (team.bucket()["State"], audited(team)) == ("unclaimed", [])


@pytest.mark.parametrize("is_forced", [False, True])
def test_a_copy_claims_once_the_original_is_silent_or_by_force(team, is_forced):
    team.move_in(is_copy=True)
    assert team.change("claim") == "bucket_owner_alive"
    team.marker = Marker(TEAM, "claim1", 1, team.marker.time_ms - (0 if is_forced else 180_000))
    if not is_forced:
        assert [team.change("claim"), team.change("claim")] == ["bucket_owner_asked"] * 2
        team.inquiry["TimeMs"] -= 180_000
    assert team.change("claim", Force=is_forced) == 204
    claim = team.use.claim
    assert (team.use.epoch, team.use.replaces, team.bucket()["State"]) == (team.epoch, "claim1", "in_use")
    assert (team.change("claim"), team.use.claim) == (204, claim)
    assert audited(team) == [("claim bucket", {"URL": URL, "Force": is_forced})]


def test_inquiry_that_the_owner_has_answered_allows_no_later_claim(team):
    team.move_in(is_copy=True)
    team.marker = Marker(TEAM, "claim1", 1, team.marker.time_ms - 900_000)
    assert team.change("claim") == "bucket_owner_asked"
    team.inquiry["TimeMs"] -= 600_000
    team.marker = Marker(TEAM, "claim1", 1, team.inquiry["TimeMs"] + 60_000)
    assert (team.change("claim"), audited(team)) == ("bucket_owner_asked", [])


def test_inquiry_from_a_clock_that_was_ahead_is_made_anew(team):
    team.move_in(is_copy=True)
    team.marker = Marker(TEAM, "claim1", 1, 0)
    team.inquiry = {"Renewal": team.marker.renewal, "TimeMs": team.worker.server._services.time_ms() + DAY_MS}
    assert team.change("claim") == "bucket_owner_asked"
    team.inquiry["TimeMs"] -= 180_000
    assert team.change("claim") == 204


@pytest.mark.parametrize("skew_ms", [-DAY_MS, DAY_MS])
@pytest.mark.parametrize("owner_runs", [False, True])
def test_answer_to_the_inquiry_decides_a_claim_although_the_owners_clock_is_wrong(team, skew_ms, owner_runs):
    team.move_in(is_copy=True)
    team.marker = Marker(TEAM, "claim1", 1, team.marker.time_ms + skew_ms)
    assert team.change("claim") == "bucket_owner_asked"
    if owner_runs:
        team.marker = Marker(TEAM, "claim1", 1, team.marker.time_ms + 60_000)
    else:
        team.inquiry["TimeMs"] -= 180_000
    assert team.change("claim") == ("bucket_owner_alive" if owner_runs else 204)


def test_the_original_learns_that_a_copy_has_claimed_and_takes_the_bucket_back_only_by_force(team):
    team.move_in()
    team.marker = Marker(TEAM, "ofthecopy", 7, team.marker.time_ms)
    assert (team.bucket()["State"], team.change("claim")) == ("claimed_by_another", "bucket_owner_alive")
    assert (team.change("claim", Force=True), team.use.starts_ms[-1][0]) == (204, 8)


def test_not_even_force_claims_what_is_not_the_teams(team):
    for team.marker in (STRANGER, ABSENT_BESIDE_FILES):
        assert team.change("claim", Force=True) == "bucket_foreign"
    team.move_in()
    for team.marker, code in ((STRANGER, "bucket_foreign"), (None, "bucket_failing")):
        assert team.change("claim", Force=True) == code
    assert audited(team) == []


@pytest.mark.parametrize("marker", [ABSENT, ABSENT_BESIDE_FILES])
def test_a_bucket_that_has_lost_its_marker_is_claimed_again(team, marker):
    team.move_in()
    team.marker = marker
    assert (team.bucket()["State"], team.change("claim")) == ("unclaimed", 204)
    assert (team.bucket()["State"], team.bucket()["Problems"]) == ("in_use", [])


def test_a_move_in_lasts_until_the_objects_are_checked_after_a_claim(team):
    team.move_in()
    team.commit(team.share(b"abc"))
    team.marker = ABSENT
    assert team.change("claim") == 204
    assert (team.bucket()["State"], team.bucket()["WaitingFiles"]) == ("moving_in", 0)


def test_a_move_out_needs_a_readable_bucket_and_room_on_each_disk(team):
    assert team.change("move-out") == "bucket_unused"
    team.move_in(is_copy=True)
    team.commit(team.share(bytes(1000)))
    own = team.marker
    for marker, code in ((None, "bucket_failing"), (ABSENT, "bucket_foreign")):
        team.marker = marker
        assert team.change("move-out") == code
    team.marker = own
    team.reports[3] = {"Disk": {"FreeBytes": 1500, "SizeBytes": 9000, "BytesPerDay": 0, "ReserveBytes": 600}}
    assert team.change("move-out") == "bucket_too_large"
    team.reports[3]["Bucket"] = {"CacheBytes": 100}
    assert [team.change("move-out"), team.change("move-out")] == [204, 204]
    assert audited(team) == [("move out of bucket", {"URL": URL, "Force": False})]


def test_a_move_out_ends_only_when_each_member_has_looked_at_it_and_has_all_files(team):
    team.move_in()
    team.marker, own = None, team.marker
    assert team.change("move-out", Force=True) == 204
    team.marker, done = own, {"Missing": 0, "CompleteIndex": team.use.left_index}
    team.reports = {node: {"Files": done} for node in team.reports}
    gone = done | {"Missing": 1, "Gone": 1}
    for report, state in (
        ({"Files": done | {"CompleteIndex": team.use.left_index - 1}}, "moving_out"),
        (None, "moving_out"),
        ({"Files": gone, "Bucket": None}, "moving_out"),
        ({"Files": gone}, "moved_out"),
        ({"Files": done, "Bucket": None}, "moved_out"),
    ):
        team.reports[3] = report
        assert team.bucket()["State"] == state
    assert (team.change("claim"), team.bucket()["State"]) == (204, "in_use")


def test_a_node_without_the_option_cannot_claim_and_moves_out_only_by_force(tmp_path):
    with team_with_bucket(tmp_path, url="") as team:
        team.move_in(is_copy=True)
        assert [team.change("claim", Force=True), team.change("move-out")] == ["bucket_not_set"] * 2
        assert (team.change("move-out", Force=True), team.bucket()["URL"]) == (204, URL)


def test_a_reader_is_not_told_of_a_damaged_file_while_the_store_is_down(team, monkeypatch):
    async def fail(*_):
        return Holding.FAILED, b""

    team.move_in()
    team.commit(team.share(b"abc"))
    os.unlink(FileStore(team.worker.directory).path(digest := sha256(b"abc").hexdigest()))
    monkeypatch.setattr(RaftLink, "files", fail)
    problem = team.ask("GET", f"/files/{digest}/a.txt", team.ada).json()
    assert (problem["code"], problem["detail"].endswith("Try again later.")) == ("file_unavailable", True)
