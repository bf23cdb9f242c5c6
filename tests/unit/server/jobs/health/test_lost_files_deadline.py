"""The advice to export an ended history says when the bucket deletes that history's files."""

from dataclasses import replace

from raftchat.chat.files.bucket import BeginPeriod, Claim
from raftchat.server.jobs.health.facts import format_time
from tests.support.server.health import DAY_MS, Watched
from tests.support.server.people import FAST
from tests.support.server.worker import running

ENDED = {"Epoch": 9, "Node": 4, "URL": "http://old:1", "Presence": "ended", "Holds": "2 posts", "Posts": 2}


def test_remedy_of_an_ended_history_names_the_deadline_of_its_files(tmp_path):
    def remedy():
        return next(each["Remedy"] for each in team.health()["Problems"] if each["Code"] == "history_ended")

    with running(tmp_path, config=replace(FAST, health_interval_ms=DAY_MS)) as worker:
        team = Watched(worker)
        team.reports[2] = {"OtherHistories": [ENDED]}
        assert "bucket" not in remedy()
        epoch = worker.raft.status().get("Epoch", 0)
        team.commit(Claim("url", "team", epoch + 1, "a", "", 0, 8 * DAY_MS).command())
        assert "within 8d of `raft-chat bucket claim`" in remedy()
        team.commit(Claim("url", "team", epoch, "b", "a", 1, 8 * DAY_MS).command())
        deadline = f"before {format_time(team.state.applied_time_ms + 8 * DAY_MS)}"
        assert deadline in remedy()
        worker.raft.time_ms += DAY_MS
        team.commit(BeginPeriod(3, "c", 0, "url", 8 * DAY_MS).command())
        assert deadline in remedy()
        team.commit(BeginPeriod(4, "d", 2, "url", 8 * DAY_MS).command())
        assert "may have deleted" in remedy()
