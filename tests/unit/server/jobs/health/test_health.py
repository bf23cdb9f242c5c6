"""The checks of the cluster's health, and when administrators are told. The test writes the members' reports."""

import asyncio
import time
from dataclasses import replace
from unittest.mock import AsyncMock

import pytest

from raftchat._log import CorruptLog
from raftchat.chat.attention.push import AddDevice
from raftchat.chat.cluster.health import Announce, GoodBackup, NoteBackup
from raftchat.chat.conversation.escaping import as_sentence
from raftchat.chat.events import Restored, Restoring
from raftchat.chat.hooks.commands import Delivery, Progress, report_progress
from raftchat.chat.migrations import rules
from raftchat.chat.schedule.commands import Add, Content
from raftchat.chat.schedule.rows import Rows
from raftchat.chat.state import ChatState
from raftchat.chat.team.commands import set_closed
from raftchat.config import FEATURE_LEVEL
from raftchat.ipc.frames import Refusal
from raftchat.languages.catalog import isolate
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.job_failures import JobFailures, Work
from raftchat.server.jobs.health import notices
from raftchat.server.jobs.health.checks import CODES
from raftchat.server.jobs.health.first_seen import FirstSeen
from raftchat.server.jobs.timer.timer import Timer
from tests.support.repository import ROOT
from tests.support.server.clock import time_passes
from tests.support.server.health import DAY_MS, MINUTE_S, Watched, now_ms
from tests.support.server.people import FAST, PASSWORD, member
from tests.support.server.team import ADMIN
from tests.support.server.upgrades import before_upgrade
from tests.support.server.worker import running
from tests.support.translations import translated
from tests.support.waiting import wait_for


def disk(free_percent, percent_per_day=0):
    return {"Disk": {"FreeBytes": free_percent << 30, "SizeBytes": 100 << 30, "BytesPerDay": percent_per_day << 30}}


def failed_read(ago_ms=0):
    return {"FailedRead": {"TimeMs": now_ms() - ago_ms, "File": "a", "UntilMs": now_ms() + DAY_MS}}


@pytest.fixture
def team(tmp_path, request):
    level = getattr(request, "param", FEATURE_LEVEL)
    with running(tmp_path, config=replace(FAST, health_interval_ms=DAY_MS), level=level) as worker:
        yield (team := Watched(worker))
        assert ChatState.decode(encoded := worker.call(team.state.encode)).encode() == encoded


@pytest.mark.slow
def test_the_verdict_follows_the_reports(team):
    soon_ms, failed = now_ms() + DAY_MS, {"FailedMs": now_ms(), "Error": "no space"}
    for report, code, verdict, survives in (
        ({}, None, "ok", 1),
        (None, "member_down", "warning", 0),
        ({"Version": "", "Options": None, "LastContactMs": 5000}, "member_down", "warning", 0),
        ({"Recovering": True}, "member_recovering", "warning", 0),
        ({"Role": "learner"}, "two_voters", "warning", 0),
        ({"Damage": {"Files": 2, "Reason": "nobody has it"}}, "damage", "warning", 1),
        ({"Contradicts": "entry 5"}, "damage", "warning", 1),
        ({"RejectsLeader": "entry 5"}, "damage", "warning", 0),
        (failed_read(), "disk_failing", "warning", 1),
        ({"Stuck": "the snapshot keeps failing"}, "maintenance_stuck", "warning", 1),
        ({"Stuck": "the vacuum waits", "DiskFull": True}, "disk_full", "critical", 0),
        ({"StalledThread": "repair"}, "maintenance_stuck", "warning", 1),
        ({"Crashes": {"Count": 2}}, None, "ok", 1),
        ({"Crashes": {"Count": 3}}, "crash_loop", "warning", 1),
        ({"Files": {"Error": "no route"}}, "uploads_failing", "warning", 1),
        ({"Files": {"Gone": 1}}, "files_gone", "warning", 1),
        (disk(4), "disk_low", "warning", 1),
        (disk(50, percent_per_day=4), "disk_low", "warning", 1),
        (disk(50, percent_per_day=3), None, "ok", 1),
        ({"DiskFull": True}, "disk_full", "critical", 0),
        ({"Certificates": {"peer-ca": soon_ms}}, "certificate_ending", "warning", 1),
        ({"Certificates": {"tls-cert": 1}}, "certificate_ending", "critical", 1),
        ({"Certificates": {"peer-ca": soon_ms, "tls-cert": 1}}, "certificate_ending", "critical", 1),
        ({"Certificates": {"tls-cert": soon_ms + 14 * DAY_MS}}, None, "ok", 1),
        ({"Backup": failed}, "backup_failed", "warning", 1),
        ({"Backup": failed | {"Stale": True}}, "backup_stale", "warning", 1),
        ({"Backup": {"TimeMs": now_ms() - 3 * DAY_MS}}, "backup_overdue", "warning", 1),
        ({"Backup": {"TimeMs": now_ms() - 2 * DAY_MS}}, None, "ok", 1),
        ({"TimeMs": now_ms() - 600_000}, "clocks_apart", "warning", 1),
        ({"Version": "9.0.0"}, "versions_differ", "warning", 1),
        ({"Version": "", "FeatureLevel": 3}, "versions_differ", "warning", 1),
        ({"Options": {"Auth": "open"}}, "auth_differs", "warning", 1),
        ({"Options": {"Auth": "optional", "SignOn": "a"}}, "sign_on_differs", "warning", 1),
    ):
        team.reports[3] = report
        health = team.health()
        assert [problem["Code"] for problem in health["Problems"]] == [code] * bool(code), report
        assert (health["Verdict"], health["Survives"]) == (verdict, survives), report
        assert all(problem["Node"] in (3, None) and problem["Code"] in CODES for problem in health["Problems"])


def test_a_member_is_behind_by_the_age_of_what_it_lacks(team):
    team.reports[3] = {"MatchIndex": team.write(team.zoe, "new") - 1}
    assert team.problems() == []
    time_passes(team.worker, MINUTE_S)
    assert team.problems() == [("member_behind", 3)]
    team.reports[3] = {"MatchIndex": 0}
    assert team.problems() == [], "a new leader does not know yet"


def test_only_administrators_may_ask_and_they_need_no_leader(team):
    assert [team.ask("GET", "/team/health", token).status_code for token in ("", team.zoe)] == [401, 403]
    team.leader, team.worker.raft.leaderless_reads, team.reports = 0, True, {1: {}, 2: None, 3: None}
    assert team.problems() == [("no_leader", None), ("member_down", 2), ("member_down", 3)]
    assert "member invite" not in str(team.health()), "that command needs a leader"


@pytest.mark.slow
def test_a_problem_is_told_once_then_daily_then_at_its_end(team):
    team.reports[3] = None
    assert team.check() == team.check(4 * MINUTE_S) == []
    since = team.health()["Problems"][0]["Since"]
    (first,) = team.check(MINUTE_S)
    assert first.startswith("**Warning:** Node 3 is down")
    assert first.endswith("If one more node fails, the chat stops.")
    for _ in range(2):
        team.elect()
        assert team.check(23 * 60 * MINUTE_S) == []
        (reminder,) = team.check(60 * MINUTE_S, times=2)
        assert reminder.startswith("**Unresolved since")
    assert team.health()["Problems"][0]["Since"] == since
    team.reports[3] = {}
    assert team.check(times=3) == []
    (last,) = team.check(times=3)
    assert last.startswith("**Resolved.**")
    assert last.endswith("The cluster is healthy again.")
    assert team.check(2 * DAY_MS / 1000) == team.notices(team.zoe) == []


def test_a_full_disk_gives_one_notice_and_its_failed_backup_is_told_once_it_remains_alone(team):
    backup = {"Backup": {"FailedMs": now_ms(), "Error": "no space"}}
    team.reports[3] = disk(0) | backup | {"DiskFull": True}
    assert team.announce().count(":**") == 1
    assert team.problems() == [("disk_full", 3), ("disk_low", 3), ("backup_failed", 3)]
    team.reports[3] = backup
    assert team.check(30) == []  # The delay counts from within the last check, which takes real time.
    assert "The backup of node 3" in team.announce()


def test_a_full_disk_does_not_hide_the_problem_of_another_member(team):
    team.reports |= {2: disk(1), 3: {"DiskFull": True}}
    assert team.announce().count(":**") == 2


@pytest.mark.parametrize(
    ("report", "down"), [({"Ping": {"Configured": True, "Error": "404"}}, 3), ({"Files": {"Error": "no access"}}, 2)]
)
def test_a_member_that_goes_down_resolves_no_other_problem(team, report, down):
    team.reports[3] = report
    team.announce()
    team.reports[down] = None
    assert team.check(times=5) == []


def test_a_crash_loop_is_told_at_once_and_ends_only_without_recent_crashes(team):
    team.reports[3] = {"Crashes": {"Count": 3, "Last": "worker 1 hung"}}
    assert "worker 1 hung" in team.check()[0]
    team.reports[3] = {"Crashes": {"Count": 1}}
    assert team.check(times=5) == []
    team.reports[3] = {}
    assert team.check(times=5)[0].endswith("healthy again.")


@pytest.mark.parametrize(
    ("work", "problem"),
    [
        (Work.SIGN_ON, ("sign_on_failing", None)),
        (Work.HTTPS_PORT, ("port_closed", 1)),
        (Work.UPLOADS, ("uploads_failing", 1)),
    ],
)
def test_a_job_failure_is_a_problem_until_the_work_succeeds(team, work, problem):
    job_failures = JobFailures.of(team.worker.server._services)
    team.worker.call(lambda: job_failures.failed(work, "refused"))
    assert team.problems() == [problem]
    team.worker.call(lambda: job_failures.succeeded(work))
    assert team.problems() == []


def test_a_notice_that_is_refused_is_a_problem_until_it_is_posted(team, monkeypatch):
    async def refuse(*_):
        raise Problem("too_many_rooms")

    team.reports[3] = None
    with monkeypatch.context() as patch:
        patch.setattr(notices, "post_once", refuse)
        with pytest.raises(Problem):
            team.announce()
    assert ("notices_failing", None) in team.problems()
    assert (len(team.check()), team.problems()) == (1, [("member_down", 3)])


def test_remedy_names_the_server_whose_clock_the_majority_contradicts(team):
    team.reports[3] = {"TimeMs": now_ms() + 365 * DAY_MS}
    (problem,) = team.health()["Problems"]
    assert ("365 days ahead" in problem["Detail"], "the machine of node 3" in problem["Remedy"]) == (True, True)


def test_log_time_ahead_of_the_clocks_is_a_problem(team):
    for ahead_ms, problems in ((60_000, []), (10 * DAY_MS, [("log_time_ahead", None)]), (0, [])):
        team.reports = {node: {"TimeMs": team.state.applied_time_ms - ahead_ms} for node in team.reports}
        assert team.problems() == problems
    team.reports[3] = {"TimeMs": team.state.applied_time_ms - DAY_MS}
    assert team.problems() == [("clocks_apart", 3)]


def test_only_an_administrator_sets_the_time_back_and_only_if_the_log_is_ahead(team):
    def set_back(token):
        answer = team.ask("POST", "/team/time/set-back", token)
        return answer.json()["code"] if answer.is_error else answer.status_code

    assert set_back(team.ada) == "log_time_not_ahead"
    team.reports = {node: {"TimeMs": team.state.applied_time_ms - DAY_MS} for node in team.reports}
    assert "`raft-chat set-time-back`" in team.health()["Problems"][0]["Remedy"]
    assert (set_back(team.bob), set_back(team.ada)) == ("admin_only", 204)
    assert team.state.audit.records()[-1].what == "confirm clocks"


def test_reminder_comes_once_a_day_although_the_timestamps_of_the_log_stand_still(team):
    team.reports[3] = None
    team.announce()
    for days in (1, 2):
        time_passes(team.worker, DAY_MS / 1000 + MINUTE_S)  # The last notice came a moment after its timestamp.
        for _ in range(3):
            asyncio.run_coroutine_threadsafe(team.watch.check(), team.worker._loop).result(30)
        assert len(team.notices()) == 1 + days


def test_a_short_problem_writes_nothing_and_does_not_count_towards_a_later_one(team):
    index, services = team.state.applied_index, team.worker.server._services
    team.reports[3] = None
    team.check()
    team.reports[3] = {}
    object.__setattr__(services, "clock_s", lambda: time.monotonic() + 4 * DAY_MS / 1000)
    team.check(10 * MINUTE_S)
    team.reports[3] = None
    assert (team.check(), team.state.applied_index) == ([], index)


def test_a_problem_that_becomes_critical_is_told_again(team):
    team.reports[3] = {"Certificates": {"tls-cert": now_ms() + DAY_MS}}
    assert team.announce().startswith("**Warning:**")
    team.reports[3] = {"Certificates": {"tls-cert": 1}}
    (notice,) = team.check(times=2)
    assert notice.startswith("**Critical:**")


def test_a_hook_counts_while_it_tries_or_is_stopped(team):
    url = "https://bot.example.org"
    assert team.ask("PUT", "/hooks/outgoing", team.ada, {"Allowed": [url]}).is_success
    hook = team.state.hooks.by_id[team.ask("POST", "/rooms/ops/hooks", team.ada, {"Target": url}).json()["ID"]]
    for age_ms, is_stopped, is_problem in ((0, False, True), (DAY_MS, False, False), (DAY_MS, True, True)):
        failed = Delivery(hook.id, now_ms() - age_ms, 1, 500, "it answered 500")
        team.commit(report_progress([Progress(hook.id, hook.started_at, hook.cursor, is_stopped, [failed])]))
        assert team.problems() == [("hooks_failing", None)] * is_problem


def test_what_the_timer_does_not_post_is_a_problem(team, monkeypatch):
    monkeypatch.setattr(Timer, "_wait_s", lambda self: 1)
    state = team.worker.server._replica.state
    account = next(iter(state.accounts.by_id))
    for late_ms, is_problem in ((1000, False), (61_000, True)):
        team.commit(Add(account, state.applied_time_ms - late_ms, Content("a note")).command())
        assert team.problems() == [("schedule_stuck", None)] * is_problem


def test_a_damaged_table_stops_neither_the_report_nor_the_timers_worker(team, monkeypatch, caplog):
    """The cluster may need this node until the table is repaired."""

    def damaged(rows):
        raise CorruptLog("1.table", 4096, "the checksum of a page does not match")

    monkeypatch.setattr(Rows, "next_ms", property(damaged))
    monkeypatch.setattr(Rows, "next_time_ms", property(damaged))
    assert team.problems() == []
    wait_for("the timer says why", lambda: "Scheduled messages and reminders wait" in caplog.text)
    assert team.worker.server.error is None


def test_only_the_leader_tells_and_its_successor_goes_on_counting(team, monkeypatch):
    services, signals = team.worker.server._services, []
    monkeypatch.setattr(services.link, "send_signal", lambda payload, ordered: signals.append(payload))
    team.reports[3] = None
    team.check()
    team.worker.call(lambda: team.worker.raft.lead(2))
    assert team.check(5 * MINUTE_S + 10) == []
    FirstSeen.of(services)._seen.clear()  # It is another worker now, which has only heard the signal.
    services.signals.received(signals[0])
    team.worker.call(team.worker.raft.lead)
    assert len(team.check()) == 1


def test_a_new_problem_does_not_put_off_the_reminder_of_an_old_one(team):
    team.reports[3] = None
    team.announce()
    team.check(23 * 60 * MINUTE_S)
    team.reports[2] = disk(4)
    assert "Unresolved" not in team.announce()
    assert team.check(60 * MINUTE_S)[0].count("Unresolved") == 2


def test_a_public_room_with_the_address_of_an_account_gets_a_hint(team):
    for room in ("@Bob", "@alerts"):
        team.say(room, "your password is hunter2")
    (hint,) = [each for each in team.health()["Hints"] if each["Code"] == "room_is_person"]
    assert "write to @Bob post in a public room" in hint["Detail"]


def test_auth_open_gets_a_hint_and_a_closed_team_overrides_it(team):
    object.__setattr__(team.worker.config, "auth", "open")
    team.reports[3] = {"Options": {"Auth": "open"}}
    assert (team.problems(), team.health()["Hints"][-1]["Code"]) == ([("auth_differs", 3)], "no_notices")
    team.commit(set_closed(ADMIN, closed=True))
    assert (team.problems(), len(team.health()["Hints"])) == ([], 1)


def test_pushes_count_as_failing_only_if_most_of_the_latest_fail(team):
    session = next(iter(team.state.accounts.named("yan").sessions.values()))
    session.expires_ms = now_ms() + DAY_MS
    added = (
        AddDevice(f"https://push.example.org/{n}", "k", "s", "p", session=(session.account.id, session.id))
        for n in "123"
    )
    team.commit(*(each.command() for each in added))
    for errors, age_ms, is_problem in (
        ("..x", 0, False),
        (".xx", 0, True),
        ("xx.", 0, False),
        ("xxx", 3 * DAY_MS, False),
    ):
        for number, (device, error) in enumerate(zip(team.state.push.devices.values(), errors, strict=True)):
            device.tried_ms, device.error = now_ms() - age_ms + number, error.strip(".")
        assert team.problems() == [("pushes_failing", None)] * is_problem, errors


def test_planned_work_gets_half_an_hour(team):
    team.reports[3] = {"Version": "9.0.0"}
    assert team.check() == team.check(29 * MINUTE_S) == []
    assert "node 3 runs 9.0.0" in team.check(MINUTE_S)[0]


@pytest.mark.slow
def test_a_problem_does_not_end_while_its_member_is_silent_or_just_over_the_limit(team):
    team.reports[3] = disk(9) | {"Version": "9.0.0"}
    team.check()
    assert len(team.check(30 * MINUTE_S)) == 1
    for report in (None, disk(11) | {"Version": "9.0.0"}):
        team.reports[3] = report
        assert team.check(times=6) == []
    del team.reports[3]
    assert team.check(times=6)[0].count("**Resolved.**") == 2


@pytest.mark.slow
def test_each_administrator_gets_the_frame_of_a_notice_in_their_language(team):
    assert team.ask("PUT", "/users/zoe/role", team.ada, {"Role": "admin"}).is_success
    assert team.ask("PUT", "/me/settings", team.zoe, {"Language": "de"}).is_success
    team.reports[3] = None
    team.announce()
    (problem,) = team.ask("GET", "/team/health", team.ada).json()["Problems"]
    detail, remedy = as_sentence(problem["Detail"]), problem["Remedy"]
    assert team.notices()[-1] == f"**Warning:** {detail}\n{remedy}\n\nIf one more node fails, the chat stops."
    warning = translated("de", "<b>Warning:</b> {detail}", markdown=True, detail=detail)
    stops = translated("de", "If one more node fails, the chat stops.")
    assert team.notices(team.zoe)[-1] == f"{warning}\n{isolate(remedy)}\n\n{stops}"


@pytest.mark.parametrize("team", [rules.NOTICES_AS_PARAGRAPHS.since_level - 1], indirect=True)
def test_notice_is_stored_as_english_text_while_a_member_may_run_the_last_release(team, monkeypatch):
    monkeypatch.setattr(notices, "post_once", AsyncMock(side_effect=Problem("no_leader")))
    team.reports[3] = None
    team.check()
    with pytest.raises(Problem):
        team.check(5 * MINUTE_S + 10)
    assert team.state.health.notice.text.startswith("**Warning:** Node 3 ")


def test_a_new_leader_finishes_a_notice_without_repeating_it(team, monkeypatch):
    assert team.ask("PUT", "/users/zoe/role", team.ada, {"Role": "admin"}).is_success
    team.worker.call(team.worker.raft.know_keys)
    post = notices.post_once

    async def post_and_fail(*arguments):
        await post(*arguments)
        team.worker.raft.refuse = Refusal.NO_LEADER

    team.reports[3] = None
    team.check()
    with monkeypatch.context() as patch, pytest.raises(Problem):  # noqa: PT012
        patch.setattr(notices, "post_once", post_and_fail)
        team.check(5 * MINUTE_S + 10)
    team.worker.raft.refuse = None
    assert (len(team.notices()), team.notices(team.zoe)) == (1, [])
    team.elect()
    team.commit(Announce(0, "from a former leader", [], True).command())
    assert team.check(times=2) == []
    assert team.notices(team.zoe) == team.notices()


def test_nobody_else_can_write_as_the_sender(team):
    team.reports[3] = None
    team.announce()
    (item,) = team.ask("GET", "/me/inbox", team.ada).json()
    assert item["Post"]["User"] == "raft-chat"
    for method, path, token, body, code in (
        ("POST", "/rooms/a", "", {"User": "Raft-Chat", "Message": "m"}, "name_registered"),
        ("POST", "/users", "", {"User": "raft-chat", "Password": PASSWORD}, "name_taken"),
        ("POST", "/login", "", {"User": "raft-chat", "Password": PASSWORD}, "login_failed"),
        ("PUT", "/users/raft-chat/password", team.ada, {"Password": PASSWORD}, "not_for_bots"),
        ("POST", "/users/raft-chat/tokens", team.ada, {}, "not_for_bots"),
        ("POST", "/users/raft-chat/reset-link", team.ada, {}, "not_for_bots"),
        ("POST", "/team/bots/raft-chat/tokens", team.ada, {}, "bot_not_found"),
    ):
        assert team.ask(method, path, token, body).json()["code"] == code, path
    hook = team.ask("POST", "/rooms/a/hooks", team.zoe, {}).json()["URL"]
    assert team.ask("POST", hook, body={"text": "m", "username": "raft-chat"}).is_success
    assert team.ask("GET", "/rooms/a").json()[0]["User"] == "raft-chat (hook)"


@pytest.mark.slow
def test_notices_go_on_when_the_name_is_taken_or_the_sender_or_its_room_is_deleted(team):
    member(team.worker, "raft-chat")
    team.reports[3] = None
    team.announce()
    (item,) = team.ask("GET", "/me/inbox", team.ada).json()
    assert item["Post"]["User"] == "raft-chat 2"
    for path in (f"/rooms/{item['RoomName']}", "/users/raft-chat 2"):
        assert team.ask("DELETE", path, team.ada).is_success
        # The deletion is stamped with the time before the last check, so the worker's estimate goes back a little.
        assert len(team.check(DAY_MS / 1000 + MINUTE_S)) == 1


def test_what_other_programs_said_stays_text(team):
    team.reports[3] = {"Backup": {"FailedMs": now_ms(), "Error": "@all **now** [a](https://example.org)\n# b"}}
    notice = team.announce()
    assert "`@all` `**now**` `[a] (https://example.org)` `#` b." in notice


@pytest.mark.slow
def test_a_notice_of_very_many_problems_is_cut(team):
    team.reports |= dict.fromkeys(range(4, 100))
    notice = team.announce()
    assert len(notice.encode()) < 17_000
    assert notice.endswith("show the rest.")


def test_the_log_remembers_backups_until_a_restore(team):
    assert [hint["Code"] for hint in team.health()["Hints"]] == ["no_backup"]
    team.reports[2] = {"Backup": {"FailedMs": now_ms() - 3 * DAY_MS, "Error": "mistyped"}}
    team.reports[3] = {"Backup": {"TimeMs": now_ms(), "Index": 7}}
    team.check()
    index, team.reports[3] = team.state.applied_index, {"Version": ""}
    team.check()
    health = team.health()
    assert [(each["Node"], each["Index"]) for each in health["Backups"]] == [(3, 7)]
    assert (health["Verdict"], health["Hints"], team.state.applied_index) == ("ok", [], index)
    restored = team.worker.call(team.state.copy)
    restored.tell(Restored(keeps_retention=True))
    assert not restored.health


@pytest.mark.parametrize("is_removed", [False, True])
def test_backup_of_a_replaced_or_removed_server_is_neither_shown_nor_the_newest(team, is_removed):
    team.reports[2] = {"Backup": {"TimeMs": now_ms() - 3 * DAY_MS, "Index": 5}}
    team.reports[3] = {"Backup": {"TimeMs": now_ms(), "Index": 7}}
    team.check()
    assert team.problems() == []
    del team.reports[3]
    team.reports[4 if is_removed else 3] = {}
    assert team.problems() == [("backup_overdue", None)]
    team.check()
    team.reports[3] = None
    assert [each["Node"] for each in team.health()["Backups"]] == [2], "also while its successor is down"


def test_future_dated_backup_does_not_hide_that_backups_are_overdue(team):
    team.reports[2] = {"Backup": {"TimeMs": now_ms() + 366 * DAY_MS, "Index": 5}}
    team.check()
    assert team.state.health.backups[2].time_ms == pytest.approx(now_ms(), abs=60_000)
    assert team.problems() == []
    team.commit(NoteBackup(2, GoodBackup(now_ms() - 3 * DAY_MS, 5)).command())  # Backdate the first report.
    assert team.problems() == [("backup_overdue", None)]
    team.reports[2] = {"Backup": {"TimeMs": now_ms(), "Index": 5}}
    assert team.problems() == [("backup_overdue", None)], "also once the wrong date has come"


def test_future_dated_offsite_copy_does_not_hide_that_after_backup_never_runs(team):
    offsite = {"ExpectedMs": now_ms() - 3 * DAY_MS, "TimeMs": now_ms() + 366 * DAY_MS}
    team.reports[2] = {"Backup": {"TimeMs": now_ms(), "Index": 5}, "Offsite": offsite}
    assert team.problems() == [("offsite_failed", 2)]


def test_backup_is_still_overdue_after_the_only_server_that_made_any_was_replaced(team):
    team.reports[3] = {"Backup": {"TimeMs": now_ms() - 3 * DAY_MS, "Index": 5}}
    team.check()
    team.reports[3] = {}
    assert (team.problems(), team.health()["Backups"]) == ([("backup_overdue", None)], [])


def test_command_after_backups_that_never_runs_is_a_problem_unless_the_backups_are(team):
    old_ms, good = now_ms() - 3 * DAY_MS, {"TimeMs": now_ms(), "Index": 1}
    for offsite, backup, codes in (
        ({"ExpectedMs": now_ms()}, good, []),
        ({"ExpectedMs": old_ms}, good, ["offsite_failed"]),
        ({"ExpectedMs": old_ms}, {}, ["offsite_failed"]),
        ({"ExpectedMs": old_ms, "TimeMs": now_ms()}, good, []),
        ({"ExpectedMs": old_ms, "StartedMs": now_ms()}, good, []),
        ({"ExpectedMs": old_ms}, good | {"FailedMs": now_ms()}, ["backup_failed"]),
        ({"ExpectedMs": old_ms}, good | {"TimeMs": old_ms}, ["backup_overdue"]),
        ({"ExpectedMs": old_ms, "FailedMs": old_ms}, good, ["offsite_failed"]),
        ({"FailedMs": now_ms()}, good, ["offsite_failed"]),
        ({"FailedMs": old_ms}, good, []),
    ):
        team.reports[3] = {"Offsite": offsite, "Backup": backup}
        assert [code for code, _ in team.problems()] == codes, team.reports[3]


@pytest.mark.slow
@pytest.mark.parametrize("is_removed", [False, True], ids=["replaced", "removed"])
def test_loss_of_the_only_server_that_copies_backups_is_a_problem_until_another_does(team, is_removed):
    def codes_with(node, report):
        team.reports[node] = report
        team.check()
        return [code for code, _ in team.problems() if code != "two_voters"]

    backup, copied = {"Backup": {"TimeMs": now_ms(), "Index": 1}}, {"ExpectedMs": now_ms(), "TimeMs": now_ms()}
    assert codes_with(3, backup | {"Offsite": copied}) == []
    assert codes_with(3, backup | {"Offsite": {"TurnedOff": True}}) == []
    assert codes_with(3, backup | {"Offsite": copied}) == []
    team.reports.pop(3) if is_removed else team.reports[3].clear()
    assert codes_with(2, backup) == ["offsite_ended"]
    assert codes_with(3, backup) == ["offsite_ended"], "the new server has made a backup"
    assert team.ask("POST", "/team/health/dismiss", team.ada, {"Code": "offsite_ended"}).is_success
    assert codes_with(3, backup) == []

    assert codes_with(3, backup | {"Offsite": copied}) == []
    assert codes_with(3, backup) == ["offsite_ended"], "the new server has made a backup before the next check"
    assert codes_with(2, backup | {"Offsite": {"ExpectedMs": now_ms()}}) == []


def test_only_an_administrator_dismisses_the_hint_of_a_single_server(team):
    def dismiss(token, code="backups_on_same_disk"):
        return team.ask("POST", "/team/health/dismiss", token, {"Code": code})

    team.reports[1] = {"Backup": {"TimeMs": now_ms(), "Index": 1, "SameDisk": True}}
    assert team.health()["Hints"] == []
    del team.reports[2], team.reports[3]
    assert [dismiss(*each).status_code for each in ([""], [team.zoe], [team.ada, "disk_full"])] == [401, 403, 422]
    assert [hint["Dismissible"] for hint in team.health()["Hints"]] == [True]
    assert (dismiss(team.ada).status_code, team.health()["Hints"]) == (200, [])


def test_restore_notes_outgoing_hooks_only_if_they_were_on_and_not_below_level_5(team):
    def noted():
        state = team.worker.call(team.state.copy)
        state.tell(Restoring(team.worker.server._replica.epoch))
        state.tell(Restored(keeps_retention=True))
        return state.copy().dismissals.features_off

    url = "https://bot.example.org"
    assert team.ask("PUT", "/hooks/outgoing", team.ada, {"Allowed": [url]}).is_success
    assert team.ask("POST", "/rooms/ops/hooks", team.ada, {"Target": url}).is_success
    with before_upgrade(team.worker, 4):
        assert noted() == set()
    assert noted() == {"hooks"}
    assert team.ask("PUT", "/hooks/outgoing", team.ada, {"Enabled": False}).is_success
    assert noted() == set()


@pytest.mark.parametrize(("login_age_s", "codes"), [(MINUTE_S, ["off_since_restore"]), (2 * 86_400, [])])
def test_restore_below_level_5_is_recognised_unless_a_login_is_older_than_a_day(team, login_age_s, codes):
    assert team.ask("POST", "/rooms/ops/hooks", team.ada, {}).is_success
    with before_upgrade(team.worker, 4):
        team.worker.call(lambda: team.state.hooks._stop_incoming(team.state, Restored(keeps_retention=True)))
        team.worker.raft.time_ms = team.state.applied_time_ms + login_age_s * 1000
    assert [code for code, _ in team.problems() if code != "log_time_ahead"] == codes


def test_bad_sector_gives_one_notice_for_its_damage_backup_and_maintenance(team):
    team.reports[3] = failed_read() | {"Damage": {"Files": 1}, "Stuck": "it fails", "Backup": {"FailedMs": now_ms()}}
    notice = team.announce()
    assert (notice.count("**Warning"), "is failing" in notice, "last backup has failed" in notice) == (1, True, True)
    assert ("damage", 3) in team.problems(), "alerts on this code must still fire"
    del team.reports[3]["Damage"], team.reports[3]["Stuck"]
    assert team.check(10 * MINUTE_S, times=5) == []


def test_crash_loop_from_a_bad_sector_is_told_at_once_as_the_failing_disk(team):
    team.reports[1] = failed_read() | {"Crashes": {"Count": 3, "Last": "worker 1 was killed by SIGBUS"}}
    (notice,) = team.check()
    assert ("is failing" in notice, "keep crashing" in notice) == (True, False)
    assert team.check(10 * MINUTE_S) == []
    assert not asyncio.run_coroutine_threadsafe(team.watch._has_untold_crash_loop(), team.worker._loop).result(30)


def test_bad_sector_of_last_week_hides_no_new_problem(team):
    team.reports[3] = failed_read(7 * DAY_MS)
    team.announce()
    team.reports[3] |= {"Stuck": "it fails", "Backup": {"FailedMs": now_ms()}}
    assert team.announce().count("**Warning") == 2
    team.reports[3] |= {"Crashes": {"Count": 3, "Last": "worker 1 was killed by SIGKILL"}}
    assert "keep crashing" in team.check()[0]


def test_damage_is_not_called_resolved_because_a_bad_sector_follows(team):
    team.reports[3] = {"Damage": {"Files": 1}}
    team.announce()
    team.reports[3] |= failed_read()
    assert team.check(times=5) == []


def test_problems_of_one_restore_share_a_notice_even_if_one_is_seen_later(team):
    team.worker.call(lambda: team.state.dismissals.features_off.add("pushes"))
    team.check()
    team.reports[3] = {"Ping": {"Configured": True, "Paused": True}}  # This node was started a minute later.
    team.check(MINUTE_S)
    (notice,) = team.check(4 * MINUTE_S) + team.check(5 * MINUTE_S)
    assert ("wait for your decision" in notice, "gets no pings" in notice) == (True, True)


def test_the_cluster_is_called_healthy_only_with_the_end_of_its_last_problem(team):
    team.reports |= {2: disk(5), 3: disk(5)}
    team.announce()
    team.reports[2] = {}
    team.check()
    team.reports[3] = {}
    first, last = team.check(times=5)
    assert ("healthy again" in first, "healthy again" in last) == (False, True)


def test_reference_lists_every_code_of_a_health_problem_or_hint():
    manual = (ROOT / "docs/reference/health.md").read_text("utf-8")
    assert [code for code in CODES if f"`{code}`" not in manual] == []


def test_a_job_failure_is_forgotten_when_its_worker_stops_repeating_it(team, monkeypatch):
    team.worker.call(lambda: team.worker.server._signals.received(b'["setback","port 80",2,"it is taken"]'))
    assert team.problems() == [("port_closed", 2)]
    monkeypatch.setattr("raftchat.server.core.services.job_failures._HEARD_AGE_MAX_S", 0)
    assert team.problems() == []


def test_turn_to_restart_waits_only_for_voters_that_could_not_carry_on(team, monkeypatch):
    def take(token=team.ada):
        return team.ask("POST", "/raft/turn", token, {"Ticket": "a"}).json()

    monkeypatch.setattr("raftchat.server.jobs.restart_turns.keeper._CATCH_UP_CHECKS", 1)
    monkeypatch.setattr("raftchat.server.jobs.restart_turns.keeper._CATCH_UP_PAUSE_S", 0)
    assert take(team.zoe)["code"] == "admin_only"
    team.reports[2] = fit = {"MatchIndex": 10**6, "Files": {"CompleteIndex": 10**6}}
    for report, reason in (
        ({"Connected": False}, "is down"),
        ({"Version": ""}, "does not answer"),
        ({"Recovering": True}, "is still fetching"),
        ({"DiskFull": True}, "has a full disk"),
        ({"MatchIndex": 1}, "is catching up"),
        ({"Files": {"CompleteIndex": 1}}, "is catching up"),
    ):
        team.reports[3] = fit | report
        assert take()["detail"].startswith(f"Node 3 {reason}")
    team.reports |= {3: fit | disk(4), 4: {"Role": "learner", "Connected": False}}
    assert take() == {"UsableMs": 22_500}
    for ticket, holder in (("other", 1), ("a", None)):
        team.ask("POST", "/raft/turn/release", team.ada, {"Ticket": ticket})
        assert team.ask("GET", "/raft", team.ada).json().get("Turn", {}).get("Node") == holder


def test_upgrade_is_told_when_it_has_waited_long_or_its_backup_has_failed(team):
    upgrade = {"Version": "9.0.0", "SinceMs": now_ms(), "Stage": "waiting", "Reason": "Node 2 is catching up."}
    team.reports[3] = {"Upgrade": upgrade}
    assert team.problems() == []
    upgrade["SinceMs"] -= 21 * MINUTE_S * 1000
    assert team.problems() == [("upgrade_waiting", 3)]
    upgrade |= {"SinceMs": now_ms(), "Stage": "abandoned", "Reason": "The backup has failed."}
    team.reports[3] |= {"Backup": {"FailedMs": now_ms(), "Error": "no space"}}
    notice = team.announce()
    assert notice.count("**Warning:**") == 1
    assert "has stopped. The backup has failed." in notice


def other_history(node, presence, holds, posts=0, **fields):
    known = {"Epoch": 9, "Node": node, "URL": f"http://old{node}:1", "Presence": presence, "Holds": holds}
    return known | {"Posts": posts, "After": 7, "DataDir": "/data/a b"} | fields


def test_other_history_is_announced_at_once_and_again_when_more_posts_are_found(team):
    team.reports[2] = {"OtherHistories": [other_history(4, "running", "1 post", 1, OwnHolds="")]}
    (notice,) = team.check()
    assert ("Critical" in notice, "Only there: 1 post. Only here: nothing." in notice) == (True, True)
    team.reports[2] = {"OtherHistories": [ended := other_history(4, "ended", "2 posts", 2)]}
    team.reports[3] = {"OtherHistories": [other_history(4, "silent", "1 post", 1)]}
    (notice,) = team.check()
    assert "has ended. Only there: 2 posts." in notice
    assert "`raft-chat export lost.jsonl --epoch 9 --after 7 --data-dir '/data/a b'`" in notice
    team.reports[2] = {"OtherHistories": [ended, other_history(5, "ended", "3 posts", 3, DataDir="/`<b>")]}
    assert "<b>" not in (notice := team.check()[0])
    assert "Only there: 3 posts." in notice
    assert [(each["Code"], each["Dismissible"]) for each in team.health()["Problems"]] == [("history_ended", True)]


@pytest.mark.parametrize("holds", ["", "2 posts"])
def test_health_says_that_a_killed_historys_post_count_may_be_incomplete(team, holds):
    team.reports[2] = {"OtherHistories": [other_history(4, "stopped", holds, IsCountStale=True)]}
    assert "after its last answer is not counted" in team.health()["Problems"][0]["Detail"]


def test_empty_stopped_history_is_no_problem_despite_one_members_stale_count(team):
    team.reports[2] = {"OtherHistories": [other_history(4, "stopped", "")]}
    team.reports[3] = {"OtherHistories": [other_history(4, "stopped", "", IsCountStale=True)]}
    assert team.problems() == []


@pytest.mark.parametrize(("presence", "is_told"), [("ended", False), ("stopped", False), ("silent", True)])
def test_other_history_without_data_is_a_problem_only_while_it_may_be_running(team, presence, is_told):
    team.reports[2] = {"OtherHistories": [other_history(4, presence, "")]}
    assert team.problems() == [("history_ended", None)] * is_told


def test_remedy_for_a_stopped_member_with_another_history_is_to_move_its_directory(team):
    team.reports |= {2: {"OtherHistories": [other_history(3, "stopped", "", URL="http://node3:12379")]}, 3: None}
    (problem,) = team.health()["Problems"]
    assert (problem["Code"], "move its data directory away" in problem["Remedy"]) == ("member_down", True)
