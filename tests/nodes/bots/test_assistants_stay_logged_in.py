"""MCP's official clients log in once, and then refresh as they do in everyday use."""

import contextlib
import shutil

import httpx2
import pytest

from raftchat.chat.cluster.feature_level import raise_level
from raftchat.config import FEATURE_LEVEL
from tests.support.nodes.clocks import needs_faketime, set_clock, with_settable_clock
from tests.support.nodes.cluster import with_limits
from tests.support.nodes.people import ask, register, token_of
from tests.support.nodes.round_robin import round_robin
from tests.support.rest import bearer
from tests.support.server.clock import time_passes
from tests.support.server.people import FAST
from tests.support.server.replay import administrator
from tests.support.server.worker import running
from tests.support.stand_ins.assistants import PROGRAMS, assistant, tell

HOUR_S = 3601
"""A little more than an access token's age."""


@contextlib.contextmanager
def logged_in(language, url, login, folder):
    """Yields an assistant to which the person has given their consent."""
    folder.mkdir()
    with assistant(language, f"{url}/mcp", folder) as program, httpx2.Client(timeout=30) as browser:
        address = program.stdout.readline().strip()
        while "#//connect/" not in address:
            address = browser.get(address).headers["location"]
        wish = {"Request": address.partition("#//connect/")[2]}
        browser.get(browser.post(f"{url}/me/assistants", json=wish, headers=bearer(login)).json()["URL"])
        assert tell([program], "calls 0") == ["unchanged"]
        yield program


@pytest.mark.parametrize(
    ("language", "hours"), [("TypeScript", 3), *(pytest.param(each, 168, marks=pytest.mark.deep) for each in PROGRAMS)]
)
def test_processes_that_share_a_login_keep_it_until_the_access_ends(tmp_path, language, hours):
    with running(tmp_path, config=FAST) as worker, contextlib.ExitStack() as stack:
        login, url = administrator(worker, "ada"), f"http://127.0.0.1:{worker.port}"
        worker.call(
            lambda: (
                worker.raft.append(worker.server._services.pack(*raise_level(FEATURE_LEVEL))),
                worker.raft.commit(),
            )
        )
        worker.client.headers.update(bearer(login))
        worker.client.put("/team/assistants", json={"OAuth": True}).raise_for_status()
        programs = [stack.enter_context(logged_in(language, url, login, tmp_path / "login"))]
        shutil.copytree(tmp_path / "login", tmp_path / "copy")
        programs.append(stack.enter_context(assistant(language, f"{url}/mcp", tmp_path / "copy")))
        assert tell(programs, "calls 0") == ["unchanged"] * 2
        for hour in range(hours):
            worker.raft.time_ms += HOUR_S * 1000
            time_passes(worker, HOUR_S)
            # The second process begins an hour late, and sleeps from Friday evening to Monday morning.
            awake = programs[:1] if hour == 0 or 100 <= hour < 164 else programs
            assert tell(awake, f"calls {HOUR_S}") == ["refreshed"] * len(awake), hour
        (session,) = [each for each in worker.client.get("/me/sessions").json() if each["Kind"] == "api"]
        worker.client.delete(f"/me/sessions/{session['ID']}").raise_for_status()
        assert all(answer.startswith("http://127.0.0.1:") for answer in tell(programs, "calls 0"))


@needs_faketime
@pytest.mark.deep
def test_five_calls_at_once_with_an_expired_token_work_twenty_times_and_through_a_failover(tmp_path, new_cluster):
    cluster = new_cluster(3)
    for node in cluster:
        with_settable_clock(node)
        with_limits(node, clock_leap_max_ms=10**9, clock_skew_max_ms=10**9)  # Otherwise they distrust the leaps.
    node = cluster.start()[1]
    register(node, "ada", Role="admin")
    ask(node, login := token_of(node, "ada"), "PUT", "/team/assistants", {"OAuth": True})
    with round_robin(cluster) as url, contextlib.ExitStack() as stack:
        programs = [stack.enter_context(logged_in(each, url, login, tmp_path / each)) for each in PROGRAMS]
        for hour in range(1, 21):
            nodes = [each for each in cluster if each.running()]
            for node in nodes:
                set_clock(node, f"+{hour * HOUR_S}")
            # The log's time, by which tokens expire, moves with the next entry.
            ask(node, login, "POST", "/rooms/general", {"Message": "An hour has passed."})
            for node in nodes:
                ask(node, login, "GET", "/rooms/general")
            if hour == 10:
                cluster[node.get("/readyz").json()["Leader"]].kill()
            assert tell(programs, f"calls {HOUR_S}") == ["refreshed"] * 2, hour
