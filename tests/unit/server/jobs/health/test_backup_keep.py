"""The health problem that backups are kept for longer than the bucket keeps deleted files."""

from dataclasses import replace

from raftchat.chat.files.bucket import BeginPeriod, Claim, MoveOut
from tests.support.server.health import DAY_MS, MINUTE_S, Watched, now_ms
from tests.support.server.people import FAST
from tests.support.server.worker import running

CODE = "backups_outlive_files"


def test_problem_holds_while_a_bucket_is_used_that_keeps_files_too_briefly(tmp_path):
    def remedies(kept_days):
        backup = {"TimeMs": now_ms(), "Index": 1, "OldestMs": now_ms() - 12 * DAY_MS, "KeptMs": kept_days * DAY_MS}
        team.reports[2] = {"Backup": backup}
        return "".join(each["Remedy"] for each in team.health()["Problems"] if each["Code"] == CODE)

    with running(tmp_path, config=replace(FAST, health_interval_ms=DAY_MS)) as worker:
        team = Watched(worker)
        assert not remedies(30)
        team.commit(claim := Claim("url", "team", 1, "a", "", 0, 8 * DAY_MS).command())
        assert not remedies(7)
        assert "`--files-keep 31d`" in remedies(30)
        team.commit(BeginPeriod(2, "b", 0, "url", 31 * DAY_MS).command())
        assert not remedies(30)
        team.commit(MoveOut().command())
        assert not remedies(60)
        team.commit(claim)
        assert remedies(60)
        team.ask("POST", "/team/health/dismiss", team.ada, {"Code": CODE}).raise_for_status()
        assert not remedies(60)


def test_administrators_get_one_notice_with_the_remedy_even_if_the_node_is_down_for_a_while(tmp_path):
    def notices(after_s):
        return [each for each in team.check(after_s, times=4) if "keeps its backups" in each]

    with running(tmp_path, config=replace(FAST, health_interval_ms=DAY_MS)) as worker:
        team = Watched(worker)
        team.commit(Claim("url", "team", 1, "a", "", 0, 8 * DAY_MS).command())
        team.reports[2] = report = {"Backup": {"TimeMs": now_ms(), "Index": 1, "OldestMs": 1, "KeptMs": 30 * DAY_MS}}
        assert "`--files-keep 31d`" in team.announce()
        team.reports[2] = None
        assert not notices(MINUTE_S)
        team.reports[2] = report
        assert not notices(MINUTE_S) + notices(10 * MINUTE_S)
        team.reports[3] = {"Bucket": {"URL": "url", "KeepMs": 31 * DAY_MS}}
        assert (CODE, 0) not in team.problems()
