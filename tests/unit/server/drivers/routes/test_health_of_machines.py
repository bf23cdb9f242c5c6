"""The hints about what a member measures on its machine: its clock, its distance to the others, its old backups."""

import os
import time
from dataclasses import replace
from types import SimpleNamespace

import pytest

from raftchat.config import Config
from raftchat.datadir import identity, last_backup
from raftchat.maintenance.interfaces import Counters
from raftchat.node import clock_sync
from raftchat.node.round_trips import RoundTrips
from raftchat.node.vitals import Vitals
from raftchat.peers.member_fields import decode_members, encode_members
from tests.support.server.health import DAY_MS, Watched
from tests.support.server.people import FAST
from tests.support.server.worker import running

MINUTE_MS = 60_000


@pytest.fixture
def team(tmp_path):
    with running(tmp_path, config=replace(FAST, health_interval_ms=DAY_MS, election_timeout_ms=1000)) as worker:
        yield Watched(worker)


def hint(team, code):
    return next((f"{each['Detail']} {each['Remedy']}" for each in team.health()["Hints"] if each["Code"] == code), "")


def as_sent(fields):
    return decode_members(memoryview(encode_members({"1": fields})))["1"]


def checked(monkeypatch, *programs):
    """Return `is_unsynchronized` after each check. The programs stand in for the one that asks the kernel."""
    clock, results = SimpleNamespace(s=0), []
    sync = clock_sync.ClockSync(600_000, lambda: clock.s)
    for program in programs:
        monkeypatch.setattr(clock_sync, "_PROGRAM", program)
        clock.s += 600
        results += [sync.is_unsynchronized(), sync.is_unsynchronized()][1:]
    return results


@pytest.mark.slow
def test_clock_counts_as_unsynchronized_from_the_sixth_check_in_a_row_until_it_is_set(monkeypatch):
    free, kept = "print(16000000)", "print(2500)"
    assert checked(monkeypatch, free, kept, *[free] * 6, kept) == [False] * 7 + [True, False]


@pytest.mark.parametrize("program", ["raise SystemExit(1)", "import os; os.kill(os.getpid(), 9)"])
def test_kernel_is_not_asked_again_after_it_has_refused_or_killed_the_asker(monkeypatch, program):
    assert not any(checked(monkeypatch, program, *["print(16000000)"] * 6))


@pytest.mark.slow
def test_hint_that_no_member_has_a_synchronized_clock_appears_and_can_be_dismissed(team):
    def dismiss():
        return team.ask("POST", "/team/health/dismiss", team.ada, {"Code": "clock_not_synchronized"})

    team.reports[1] = {"ClockUnsynchronized": True}
    assert not hint(team, "clock_not_synchronized")
    team.reports = {1: team.reports[1]}
    assert "`timedatectl set-ntp true`" in hint(team, "clock_not_synchronized")
    assert (dismiss().status_code, hint(team, "clock_not_synchronized")) == (200, "")


def test_round_trip_is_the_shortest_of_the_last_hour_and_needs_ten_minutes_of_answers():
    trips = RoundTrips()
    for _ in range(100):  # A paused member answers all requests at once.
        trips.add(2, 9000, 0)
    for minute in range(1, 70):
        assert trips.shortest_ms() == ({} if minute < 10 else {"2": 3 if minute < 62 else 400}), minute
        trips.add(2, 3 if minute == 1 else 400, minute * MINUTE_MS)
        trips.add(2, 5000, minute * MINUTE_MS + 10_000)


@pytest.mark.parametrize(
    ("second", "is_told"),
    [
        ({"RoundTripsMs": {"1": 180}}, True),
        ({}, True),
        ({"RoundTripsMs": {"1": 100}}, False),
        ({"Role": "learner"}, False),
    ],
)
def test_hint_names_an_election_timeout_that_fits_the_round_trip_between_voters(team, second, is_told):
    team.reports |= {1: as_sent({"RoundTripsMs": {"2": 180, "3": 120 * is_told, "9": 900}}), 2: second}
    text = hint(team, "election_timeout_short")
    assert bool(text) == is_told
    assert ("nodes 1 and 2 takes at least 180 ms" in text and "`--election-timeout 3s`" in text) == is_told


def test_hint_names_a_backup_from_before_an_upgrade_from_its_31st_day_until_it_is_deleted(team, tmp_path):
    def reported():
        fields = as_sent(Vitals(Config(), str(node), [], {}, Counters()).fields())
        team.reports[2] = {name: fields[name] for name in fields.keys() & {"OldUpgradeBackups"}}
        return hint(team, "old_upgrade_backup")

    node, folder = tmp_path / "second", tmp_path / "backups"
    node.mkdir()
    (node / identity.FILE_NAME).touch()
    ages = {"before-upgrade-0.4.0": 31, "before-upgrade-0.5.0": 29, "before-upgrade-by-hand": 99, "nightly": 99}
    for name, days in ages.items():
        (folder / name).mkdir(mode=0, parents=True)
        os.utime(folder / name, (0, time.time() - days * 86_400))
    last_backup.note_success(str(node), 5, str(folder / "nightly"), is_rotated=True)
    assert f"Node 2 still has {folder}/before-upgrade-0.4.0. " in reported()
    (folder / "before-upgrade-0.4.0").rmdir()
    assert reported() == ""
