"""The outside check, the ping's request, and whom the alarm rings. tests/nodes/operations/test_outages.py has real
outages."""

import asyncio
import ssl
import time
from concurrent.futures import Future
from dataclasses import replace
from unittest.mock import AsyncMock, Mock

import msgspec
import pytest
import trustme

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.accounts.settings import ChangePersonSettings
from raftchat.chat.attention.push import SetPolicy
from raftchat.config import Config
from raftchat.datadir import outage_note
from raftchat.languages.catalog import ENGLISH
from raftchat.server.jobs.health.members import ClusterStatus
from raftchat.server.jobs.health.obstacles import Obstacle, disk_obstacle
from raftchat.server.jobs.outage.check import PostCheck
from raftchat.server.jobs.outage.ping import request_ping
from tests.support.server.people import FAST, member
from tests.support.server.pushes import Away
from tests.support.server.worker import running
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.stand_ins.push_service import PushService
from tests.support.translations import translated
from tests.support.waiting import later, wait_for

FULL, HUNG, DEAD = {"DiskFull": True}, {"FlushingMs": 11_000}, {"LastContactMs": 60_000}


@pytest.mark.parametrize(
    ("members", "title", "others_tell"),
    [
        (({}, {}, FULL), None, None),
        (({}, {}, HUNG), None, None),
        ((FULL, {}, {}), "Server 1 takes no posts", True),
        ((FULL, {}, FULL), "Nobody can post", False),
        ((FULL, {}, DEAD), "Nobody can post", False),
        (({}, HUNG, DEAD), "Nobody can post", False),
    ],
)
def test_disks_stop_the_chat_only_if_no_majority_is_left(members, title, others_tell):
    rows = [{"ID": number, "Role": "voter", "MatchIndex": 5} | each for number, each in enumerate(members, 1)]
    found = disk_obstacle(Config(), msgspec.convert({"ID": 1, "Leader": 2, "Members": rows}, ClusterStatus))
    assert (found and found.title(ENGLISH), found and found.others_tell) == (title, others_tell)


def test_check_needs_no_login_writes_nothing_and_gives_no_reason(tmp_path):
    with running(tmp_path, config=replace(FAST, auth="required")) as worker:
        before = worker.raft.log.last_index
        for status in (200, 503):
            for answer in (worker.client.get("/team/check"), worker.client.head("/team/check")):
                assert (answer.status_code, answer.headers["Cache-Control"]) == (status, "no-store")
                assert "disk" not in answer.text
            worker.raft.member |= FULL
        assert worker.raft.log.last_index == before


def test_concurrent_checks_share_their_questions_to_the_raft_process(tmp_path):
    with running(tmp_path, config=FAST) as worker:
        asked, status = [], worker.raft.status
        worker.raft.status = lambda: asked.append(1) or status()
        answers = [later(lambda: worker.client.get("/team/check")) for _ in range(40)]
        assert {each.result().status_code for each in answers} == {200}
        assert len(asked) < 30


def test_check_does_not_reuse_or_await_one_that_began_before_it_was_requested():
    async def scenario():
        asked, answered = asyncio.Event(), asyncio.Event()

        async def status(timeout_ms, view):
            if not asked.is_set():
                asked.set()
                await answered.wait()
            return {"ID": 1, "Leader": 1, "Members": [{"ID": 1, "Role": "voter", "MatchIndex": 5}]}

        check = PostCheck(Mock(config=FAST, keeps_up=AsyncMock(side_effect=[True, False]), link=Mock(status=status)))
        before_outage = asyncio.create_task(check.obstacle())
        await asked.wait()
        assert await asyncio.wait_for(check.obstacle(), 10) is not None
        answered.set()
        assert await before_outage is None

    asyncio.run(scenario())


def test_ping_trusts_the_ca_file_and_its_errors_do_not_name_the_host(tmp_path):
    authority, tls = trustme.CA(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    authority.issue_cert("127.0.0.1").configure_cert(tls)
    authority.cert_pem.write_to_path(ca_file := str(tmp_path / "ca.pem"))
    with Receiver(tls) as monitor:
        config = Config(ping_url=f"{monitor.url}/key", ca_file=ca_file)
        assert "/key" not in repr(config)
        assert asyncio.run(request_ping(config)) == ""
        error = asyncio.run(request_ping(replace(config, ping_url=f"https://localhost:{monitor.server_port}/key")))
        assert "not valid for its name" in error


@pytest.mark.parametrize(
    ("body", "error"),
    [
        (b"OK", ""),
        (b"", ""),
        (b'{"ok":true}', ""),
        (b"[false]", ""),
        (b"<html>Thank you</html>", ""),
        pytest.param(b"x" * (2 << 20), "", id="long"),
        (b"OK (not found)", "knows no check"),
        (b"OK (rate limited)\n", "too many"),
        (b'{"ok":false,"msg":"/key is unknown"}', "has not counted"),
        (b"<!DOCTYPE html><title>Uptime Kuma</title>", "a web page"),
        (b'<html><form><input type="password">', "a web page"),
    ],
)
def test_ping_fails_if_the_monitors_200_response_says_the_ping_was_ignored(body, error):
    with Receiver() as monitor:
        monitor.body = body
        said = asyncio.run(request_ping(Config(ping_url=f"{monitor.url}/key")))
    assert (bool(said), error in said, "/key" in said) == (bool(error), True, False)


@pytest.fixture
def team(tmp_path):
    """A team with a quick alarm. `phone` is the administrator ada's, and `members_phone` is a member's."""
    config = replace(FAST, health_interval_ms=10, alarm_delay_ms=1)
    with PushService() as service, running(tmp_path, config=config) as worker:
        admin = member(worker, "ada", Role="admin")
        team = Away(worker)
        team.commit(SetPolicy(LOCAL_ADMIN, allowed=[service.url]).command())
        team.phone, team.members_phone = team.subscribe(admin, service), team.subscribe(team.yan, service)
        team.service = service
        yield team


@pytest.mark.slow
@pytest.mark.parametrize("catalog_hangs", [False, True])
def test_alarm_is_in_the_administrators_language_unless_the_catalog_hangs(team, monkeypatch, catalog_hangs):
    team.commit(ChangePersonSettings(team.account("ada"), language="de").command())
    expected = translated("de", "Nobody can post")
    if catalog_hangs:
        monkeypatch.setattr("raftchat.languages.catalog._loaded", lambda _: Future())
        monkeypatch.setattr("raftchat.server.jobs.outage.alarm._CATALOG_WAIT_S", 0.01)
        expected = "Nobody can post"
    team.worker.raft.member |= FULL
    (push,) = wait_for("the alarm", lambda: team.phone.pushes)
    assert push["notification"]["title"] == f"raft-chat: {expected}"


@pytest.mark.slow
def test_alarm_is_repeated_until_the_push_service_takes_it(team, tmp_path):
    team.service.refuse(503)
    team.worker.raft.member |= FULL
    wait_for("a second attempt", lambda: len(team.phone.pushes) > 1)
    team.service.status = 201
    wait_for("its arrival", lambda: (note := outage_note.read(str(tmp_path))) and note.told)
    assert not team.members_phone.pushes


@pytest.mark.slow
@pytest.mark.parametrize("why", ["pushes are off", "the login has expired"])
def test_alarm_that_may_ring_no_device_says_so_in_the_log(team, tmp_path, caplog, why):
    if why == "pushes are off":
        team.commit(SetPolicy(LOCAL_ADMIN, on=False).command())
    else:
        (device,) = team.state.push.of[team.account("ada")]
        login = team.state.accounts.by_id[device.account].sessions[device.session]
        team.worker.call(lambda: team.state.accounts.set_expiry(login, 1))
    team.worker.raft.member |= FULL
    wait_for("the alarm", lambda: outage_note.read(str(tmp_path)))
    assert not team.service.got
    assert caplog.text.count("The alarm reaches nobody") == 1


@pytest.mark.slow
def test_second_outage_rings_although_this_node_could_not_post_between_the_two(team, monkeypatch):
    def caused_by(cause, **more):
        return Obstacle(lambda _: "No posts", lambda _: cause, lambda _: "", **more)

    first, second, own_disk = caused_by("First."), caused_by("Second."), caused_by("Full.", others_tell=True)
    checks = [first] * 3 + [own_disk] + [first] * 3 + [own_disk] * 5 + [second] * 4

    async def obstacle(_):
        return checks.pop(0) if checks else second

    monkeypatch.setattr(PostCheck, "obstacle", obstacle)
    wait_for("all checks", lambda: not checks)
    assert [text.strip() for text in team.phone.texts] == ["First.", "Second."]


@pytest.mark.parametrize("remedy", ["a phone", "pings", "dismissing"])
def test_public_chat_whose_outage_would_ring_nobody_has_a_hint(tmp_path, remedy):
    config = replace(FAST, public_urls=["https://chat.example.org"])
    with PushService() as service, running(tmp_path, config=config) as worker:
        worker.raft.time_ms = time.time_ns() // 1_000_000  # Health judges logins by the real clock.
        admin, team = member(worker, "ada", Role="admin"), Away(worker)
        team.commit(SetPolicy(LOCAL_ADMIN, allowed=[service.url]).command())
        team.subscribe(team.yan, service)
        assert "no_alarm" in team.ask("GET", "/team/health", admin).text
        if remedy == "a phone":
            team.subscribe(admin, service)
        elif remedy == "pings":
            worker.raft.member |= {"Ping": {"Configured": True}}
        else:
            team.ask("POST", "/team/health/dismiss", admin, {"Code": "no_alarm"}).raise_for_status()
        assert "no_alarm" not in team.ask("GET", "/team/health", admin).raise_for_status().text
