"""On the leader, checks the cluster's health, and decides when administrators are told.

They are told once when a problem has lasted some minutes, daily while it lasts, and once when it has ended.
"""

from __future__ import annotations

import asyncio
import logging
from collections import Counter
from functools import partial
from http import HTTPStatus
from itertools import chain, repeat

import msgspec

from raftchat.chat.cluster.health import Announce, Delivered, NoteBackup, OpenProblem, ProblemID
from raftchat.config import CRASH_LOOP_MIN
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.faults import Waiting
from raftchat.server.core.services.job_failures import JobFailures, Work
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.health import news, notices, templates
from raftchat.server.jobs.health.causes import AFTER_RESTORE, is_consequence
from raftchat.server.jobs.health.checks.background import cause_of_crashes
from raftchat.server.jobs.health.checks.histories import HISTORY_ENDED
from raftchat.server.jobs.health.facts import Facts, Finding
from raftchat.server.jobs.health.first_seen import MISSED_CHECKS_MAX, FirstSeen
from raftchat.server.jobs.health.members import Crashes
from raftchat.server.jobs.health.obstacles import lacks_working_disks
from raftchat.server.jobs.health.report import Assessment, assess

log = logging.getLogger(__name__)

_DELAY_FACTORS = {"two_voters": 6, "versions_differ": 6, "internal_error": 0, "crash_loop": 0, "upgrade_failed": 0}
_DELAY_FACTORS |= {"two_histories": 0, HISTORY_ENDED: 0}
"""How many times `health_delay_ms` a problem must last before it is announced; once, if it is not listed.
Adding a server and upgrading take a while. An internal error is announced at once, because a restart clears it.
So is a crash loop, because the worker that counts the minutes may be the one that crashes. A failed upgrade has
had the time of its turn. Two histories grow apart with every post."""
_EARLY_SHARE = 1 / 8
"""A new worker looks for a crash loop after this share of the interval, in case it does not live for a whole one."""
_FROM_ALL_MEMBERS = (
    *("clocks_apart", "versions_differ", "auth_differs", "sign_on_differs", "domain_differs"),
    *("ping_failing", "pings_paused", "access_blocked"),
    *("bucket_failing", "bucket_missing", "bucket_foreign", "backups_outlive_files"),
)
"""The problems that depend on the reports of all members, and so do not end while one is silent."""
_OF_MANY_CAUSES = ("bucket_failing", "bucket_foreign")
"""These are told again if another remedy has held for `health_delay_ms`, but only once for each remedy."""


def _require_disk_space(facts: Facts) -> None:
    """Raise Problem while full disks stop all posts.

    A notice would arrive only when it is no longer true, so `outage/alarm.py` tells the administrators instead.
    """
    if any(each.disk_full for each in facts.status.voters) and lacks_working_disks(facts.config, facts.status):
        raise Problem("disk_full", "No notice can be posted.")


class HealthWatch:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._missed: Counter[ProblemID] = Counter()
        """For each announced problem, the checks in a row that did not find it."""
        self._explained_ms: dict[ProblemID, float] = {}
        """The log time at which each problem was last a consequence of another. It gets time to end after its cause."""
        self._reminded_ms = 0.0
        """The estimated log time of this worker's last reminder. Timestamps stand still while the log is ahead."""
        self._told_remedies: dict[ProblemID, set[str]] = {}
        """For each open problem of `_OF_MANY_CAUSES`. What a new leader finds first counts as told."""
        self._remedy_since_ms: dict[tuple[ProblemID, str], float] = {}

    async def run(self, *, is_deputy: bool = False) -> None:
        """Check periodically. All workers but the primary one are deputies, which only tell of their node's crashes."""
        interval_s = self._services.config.health_interval_ms / 1000
        waiting = Waiting(log, "Administrators cannot be told of the cluster's health yet")
        for pause_s, only_crashes in chain([(_EARLY_SHARE * interval_s, True)], repeat((interval_s, is_deputy))):
            await asyncio.sleep(pause_s)
            try:
                with waiting.attempt():
                    if not only_crashes or await self._has_untold_crash_loop():
                        await self.check()
            except TimeoutError, ConnectionError:
                continue  # The Raft process hangs or has ended, so another node will lead.
            except Exception as error:
                # Also damage to the table, which must not end the worker that would tell of it.
                self._services.faults.note("checking the cluster's health", error)

    async def _has_untold_crash_loop(self) -> bool:
        services, health = self._services, self._services.replica.state.health
        told = {code for code, node in health.open if node == services.link.leader.node_id and not health.notice.text}
        if "crash_loop" in told or not (services.link.leads and services.replica.state.accounts.admins):
            return False
        members = (await services.link.status(services.config.status_timeout_ms))["Members"]
        crashes = (msgspec.convert(member.get("Crashes", {}), Crashes) for member in members)
        return any(each.count >= CRASH_LOOP_MIN and cause_of_crashes(each) not in told for each in crashes)

    async def check(self) -> None:
        """Raises Problem, TimeoutError, ConnectionError."""
        services, state = self._services, self._services.replica.state
        if not (
            services.link.leads and state.accounts.admins and services.replica.replayed and await services.keeps_up()
        ):
            self._missed.clear()
            self._told_remedies.clear()
            return
        assessment = assess(services, await services.link.status(services.config.status_timeout_ms, view=True))
        FirstSeen.of(services).share(assessment.first_seen)
        await self._deliver()  # What a former leader has left, or what failed last time.
        await self._announce(assessment)
        await self._deliver()
        await news.deliver_due(services)
        for node, backup in assessment.facts.backups.items():
            if backup != state.health.backups.get(node):
                await commit_change(services, NoteBackup(node, backup).command())
        if (copies := assessment.facts.offsite) != state.offsite_copies.noted:
            await commit_change(services, copies.command())

    def _lasting(self, assessment: Assessment) -> list[Finding]:
        """The findings that have lasted long enough to be told, without another problem that explains them."""
        found, now_ms = assessment.findings, self._services.replica.log_time_ms
        self._explained_ms = {
            each.id: now_ms if is_consequence(each, found) else min(self._explained_ms.get(each.id, 0), now_ms)
            for each in found
        }

        def has_lasted(finding: Finding) -> bool:
            lasted_ms = now_ms - max(assessment.first_seen[finding.id], self._explained_ms[finding.id])
            # A cause is told in place of its consequences, so it is as urgent as they are.
            consequences = (each for each in found if is_consequence(each, [finding]))
            factor = min(_DELAY_FACTORS.get(each.code, 1) for each in (finding, *consequences))
            return lasted_ms >= factor * self._services.config.health_delay_ms

        due = [each for each in found if has_lasted(each) and not is_consequence(each, found)]
        if turn := assessment.facts.state.restart_turns.current:
            # The end of the turn shows whether there is something to tell of its node.
            due = [each for each in due if each.node != turn.claim.node]
        tells_of_restore = any(each.code in AFTER_RESTORE for each in due)
        return [each for each in found if each in due or (tells_of_restore and each.code in AFTER_RESTORE)]

    def _ended(self, assessment: Assessment) -> list[OpenProblem]:
        """A problem does not end because the member that would report it is silent."""
        status, announced = assessment.facts.status, assessment.facts.state.health.open
        silent = {member.id for member in status.members if not member.version}
        self._missed = Counter(
            {
                (code, node): self._missed[code, node] + 1
                for code, node in announced.keys() - assessment.first_seen.keys()
                if node not in silent and not (silent and code in _FROM_ALL_MEMBERS)
            }
        )
        return [problem for id, problem in announced.items() if self._missed[id] > MISSED_CHECKS_MAX]

    def _with_new_remedy(self, assessment: Assessment) -> list[Finding]:
        announced, now_ms = self._services.replica.state.health.open, self._services.replica.log_time_ms
        found = {(each.id, each.remedy): each for each in assessment.findings if each.code in _OF_MANY_CAUSES}
        self._remedy_since_ms = {key: min(self._remedy_since_ms.get(key, now_ms), now_ms) for key in found}
        told = {id: {remedy} for id, remedy in found} | self._told_remedies
        self._told_remedies = {id: remedies for id, remedies in told.items() if id in announced}
        return [
            found[id, remedy]
            for (id, remedy), since_ms in self._remedy_since_ms.items()
            if remedy not in told[id] and now_ms - since_ms >= self._services.config.health_delay_ms
        ]

    async def _announce(self, assessment: Assessment) -> None:
        services, health = self._services, self._services.replica.state.health
        changed = self._with_new_remedy(assessment)
        new = [
            finding
            for finding in self._lasting(assessment)
            if finding.id not in health.open
            or finding in changed
            or finding.is_critical > health.open[finding.id].is_critical
            # Another node of an ended history may hold more than was announced.
            or (finding.code == HISTORY_ENDED and finding.detail != health.open[finding.id].detail)
        ]
        now_ms = services.replica.log_time_ms
        self._reminded_ms = min(self._reminded_ms, now_ms)  # The log's time may have been set back.
        is_reminder_due = now_ms >= max(health.reminded_ms, self._reminded_ms) + services.config.health_reminder_ms
        known = [finding for finding in assessment.findings if finding.id in health.open and finding not in new]
        reminded = known if is_reminder_due else []
        ended = self._ended(assessment)
        if not (new or reminded or ended):
            return
        told = {
            each.id: OpenProblem(*each.id, assessment.first_seen[each.id], each.detail, each.is_critical)
            for each in new
        }
        older = [problem for id, problem in health.open.items() if problem not in ended and id not in told]
        _require_disk_space(assessment.facts)
        text = notices.notice_text(assessment, new, reminded, ended)
        announcement = Announce(health.notice.id, text, [*older, *told.values()], reminds=bool(reminded) or not older)
        await commit_change(services, announcement.command())
        if announcement.reminds:
            self._reminded_ms = now_ms
        for finding in new:
            if finding.code in _OF_MANY_CAUSES:
                self._told_remedies.setdefault(finding.id, set()).add(finding.remedy)
            log.warning("Telling the administrators: %s", finding.detail, extra={"problem": finding.code})

    async def _deliver(self) -> None:
        notice = self._services.replica.state.health.notice
        if notice.text:
            try:
                await notices.deliver(self._services, partial(templates.written, notice.text), str(notice.id))
            except Problem as problem:
                if problem.status < HTTPStatus.INTERNAL_SERVER_ERROR:  # A lost leader or a full disk has its own code.
                    JobFailures.of(self._services).failed(Work.NOTICES, problem.detail)
                raise
            await commit_change(self._services, Delivered(notice.id).command())
        JobFailures.of(self._services).succeeded(Work.NOTICES)
