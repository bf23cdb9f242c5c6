"""One worker whose health is checked against members' reports that the test writes."""

import asyncio
import time

from raftchat import __version__
from raftchat.server.jobs.health.watch import HealthWatch
from tests.support.server.clock import time_passes
from tests.support.server.replay import administrator
from tests.support.server.team import Office

DAY_MS = 86_400_000
MINUTE_S = 60


def now_ms():
    return int(time.time() * 1000)


class Watched(Office):
    """Three healthy members, with the administrator ada. `reports` overrides a member's report; None: it is down."""

    def __init__(self, worker):
        self.ada = administrator(worker, "ada")
        super().__init__(worker)
        self.reports = {1: {}, 2: {}, 3: {}}
        self.leader = 1
        usual = worker.raft.status
        worker.raft.status = lambda: usual() | {"Leader": self.leader, "Members": [*map(self._member, self.reports)]}
        self.elect()

    def _member(self, node):
        known = {"ID": node, "Role": "voter", "URL": f"http://node{node}:12379"}
        if self.reports[node] is None:
            return known | {"Connected": False}
        return (
            known | {"Version": __version__, "TimeMs": now_ms(), "Options": {"Auth": "optional"}} | self.reports[node]
        )

    def elect(self):
        self.watch = HealthWatch(self.worker.server._services)

    def check(self, after_s=0, times=1):
        """Let time pass, run the health check, and return the new notices to the administrator ada."""
        before = len(self.notices())
        time_passes(self.worker, after_s)
        self.worker.raft.time_ms = int(self.worker.server._replica.log_time_ms)
        for _ in range(times):
            asyncio.run_coroutine_threadsafe(self.watch.check(), self.worker._loop).result(30)
        return self.notices()[before:]

    def announce(self):
        assert self.check() == []
        (notice,) = self.check(5 * MINUTE_S + 10)  # The estimate of the log's time may stand still for a moment.
        return notice

    def notices(self, token=""):
        return [item["Post"]["Message"] for item in reversed(self.ask("GET", "/me/inbox", token or self.ada).json())]

    def health(self):
        return self.ask("GET", "/team/health", self.ada).json()

    def problems(self):
        return [(problem["Code"], problem["Node"]) for problem in self.health()["Problems"]]
