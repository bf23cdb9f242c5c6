"""Real nodes: one server's wrong clock misdates no entry, and a log that is ahead already is set back."""

import json
import time
from datetime import UTC, datetime, timedelta

import httpx2
import pytest

from tests.support import released
from tests.support.bots import bot_client, make_bot
from tests.support.nodes.administrator import QUICK, Admin
from tests.support.nodes.clocks import needs_faketime, set_clock, with_settable_clock
from tests.support.nodes.cluster import raft_chat, with_limits
from tests.support.nodes.people import ask, asked, register, token_of
from tests.support.nodes.starts import run_command
from tests.support.rest import bearer
from tests.support.server.oauth import Assistant
from tests.support.server.socket_mode import Socket
from tests.support.waiting import wait_for

pytestmark = needs_faketime
deep = pytest.mark.deep


def error_s(text):
    return datetime.fromisoformat(text).timestamp() - time.time()


def use_release(node, release=released.LATEST):
    node.command = [*release.command(), *node.command[list(node.command).index("--id") :]]


def post(node, token):
    answer = asked(node, "POST", "/rooms/hall", token, {"Message": "now"})
    assert answer.status_code == 201, answer.text
    return error_s(answer.json()["PostedAt"])


@pytest.mark.sampled(1, group="wrong clocks")
@pytest.mark.parametrize(
    ("size", "offset", "beside_release"),
    [
        (3, "+366d", False),
        pytest.param(3, "-366d", False, marks=deep),
        pytest.param(3, "+366d", True, marks=deep),
        pytest.param(2, "+366d", False, marks=deep),
        pytest.param(2, "-366d", True, marks=deep),
    ],
)
def test_leader_booted_with_a_wrong_clock_expires_no_login_and_misdates_nothing(
    new_cluster, size, offset, beside_release
):
    wrong, other, *rest = cluster = new_cluster(size)
    with_settable_clock(wrong)
    for node in (other, *rest) if beside_release else ():
        use_release(node)
    cluster.start()
    admin = Admin(cluster)
    wrong.stop()
    set_clock(wrong, offset)
    for node in rest:
        node.stop()
    wrong.start()
    wrong.wait_ready()

    def leads():
        asked(other, "POST", "/raft/transfer", admin.token, {"To": wrong.id})
        assert abs(post(wrong, admin.token)) < 30
        return asked(wrong, "GET", "/readyz").json()["Leader"] == wrong.id

    def has_handed_over():
        leads()
        return "hands leadership over: its wall clock" in wrong.said()

    wait_for("it hands over", has_handed_over, 60)
    # After one handover the node stays leader, since the other clock may be no better.
    wait_for("it leads again", leads, 60)
    assert abs(post(wrong, admin.token)) < 30
    link = admin.ask("POST", "/users/ada/reset-link", {})
    assert 0 < error_s(link["ExpiresAt"]) < 10 * 86_400
    admin.post_file()
    assert asked(other, "GET", "/me", admin.token).status_code == 200
    assert "This server's clock differs from the other servers'" in wrong.said()
    admin.problem("clocks_apart")


@deep
@pytest.mark.parametrize("size", [1, 3])
def test_log_dated_ahead_under_0_5_0_is_set_back_after_the_upgrade(new_cluster, size):
    cluster = new_cluster(size)
    for node in cluster:
        with_limits(node, **QUICK)
        with_settable_clock(node)
    commands = [node.command for node in cluster]
    for node in cluster:
        use_release(node, released.FIFTH)
    cluster.start()
    admin = Admin(cluster)
    register(admin.node, "bob", token=admin.token)
    bob = token_of(admin.node, "bob")

    def restart(offset):
        for node in cluster:
            node.stop()
            set_clock(node, offset)
        cluster.start()

    restart("+366d")
    admin.token = token_of(admin.node, "ada")
    restart("+0")
    assert post(admin.node, admin.token) > 365 * 86_400
    for node, command in zip(cluster, commands, strict=True):
        node.stop()
        node.command = command
    cluster.start()
    wait_for("the correction", lambda: admin.run("set-time-back", "--yes").returncode == 0, 60)
    wait_for("the notice", lambda: "Time corrected:" in admin.told("wrong clock"), 60)
    for _ in range(2):
        for node in cluster:
            assert abs(post(node, admin.token)) < 30
            assert asked(node, "GET", "/me", bob).status_code == 401
        admin.post_file()
        assert 0 < error_s(ask(admin.node, admin.token, "POST", "/invites", {})["ExpiresAt"]) < 10 * 86_400
        restart("+0")


@deep
def test_single_server_whose_clock_was_behind_has_all_dates_as_before(new_cluster):
    (node,) = cluster = new_cluster(1)
    with_settable_clock(node)
    with_limits(node, clock_settle_ms=1000)
    admin = Admin(cluster)

    def restart(offset):
        node.stop()
        set_clock(node, offset)
        node.start()
        node.wait_ready()

    restart("+10d")
    register(node, "bob", token=admin.token)
    admin.ask("POST", "/invites", {})
    admin.ask("POST", "/rooms/hall", {"Message": "word"})
    at = f"/rooms/hall/at?time={datetime.now(UTC) + timedelta(days=9):%Y-%m-%dT%H:%M:%SZ}"
    before = [admin.ask("GET", path) for path in ("/users/bob", "/invites", at)]
    restart("+5d")
    admin.is_told("log_time_ahead", "New messages are dated")
    time.sleep(3)
    restart("+10d")
    assert [admin.ask("GET", path) for path in ("/users/bob", "/invites", at)] == before
    admin.is_told_of_the_end("New messages are dated")


@deep
def test_single_server_works_normally_a_day_after_a_clock_correction_without_restart(new_cluster, tmp_path):
    (node,) = cluster = new_cluster(1)
    with_settable_clock(node)
    admin = Admin(cluster)
    admin.ask("PUT", "/team/assistants", {"OAuth": True})
    admin.ask("POST", "/rooms/hall", {"Message": "word before"})
    with httpx2.Client(base_url=node.url) as http:
        bot = make_bot(http, "robot", token=admin.token)
    slack = bot_client(node.url, bot.token)
    slack.conversations_join(channel=slack.conversations_list()["channels"][0]["id"])

    def restart(offset):
        node.stop()
        set_clock(node, offset)
        node.start()
        node.wait_ready()

    def post_with_key():
        headers = bearer(admin.token) | {"Idempotency-Key": "once"}
        return httpx2.post(f"{node.url}/rooms/hall", json={"Message": "word ahead"}, headers=headers).json()

    def run(*arguments):
        return run_command([*raft_chat(), *map(str, arguments)], check=True)

    restart("+366d")
    admin.token = token_of(node, "ada")
    ahead = post_with_key()
    set_clock(node, "+0")
    admin.is_told("log_time_ahead", "New messages are dated")
    assert admin.run("set-time-back").returncode == 1, "nobody has confirmed it"
    assert admin.run("set-time-back", "--yes").returncode == 0
    wait_for("the notice", lambda: "Time corrected:" in admin.told("wrong clock"))
    assert post_with_key() == ahead

    restart("+1d")
    assert abs(post(node, admin.token) - 86_400) < 30
    admin.post_file()
    with httpx2.Client(base_url=node.url) as http:
        assistant = Assistant(http)
        assert assistant.works(assistant.refresh(assistant.connect(admin.token)))
    with Socket(slack.apps_connections_open(app_token=bot.app_token)["url"]) as socket:
        admin.ask("POST", "/rooms/hall", {"Message": "word after"})
        socket.until("word after")
    soon = (datetime.now(UTC) + timedelta(days=1, seconds=3)).isoformat()
    admin.ask("POST", "/me/scheduled", {"RoomName": "hall", "Message": "soon", "At": soon})
    wait_for("it is posted", lambda: admin.ask("GET", "/rooms/hall")[-1]["Message"] == "soon")
    assert not {"log_time_ahead", "clocks_apart"} & {each["Code"] for each in admin.health()["Problems"]}

    node.stop()
    run("backup", tmp_path / "copy", "--data-dir", node.data_dir)
    run("verify", tmp_path / "copy")
    run("restore", tmp_path / "copy", "--cluster", cluster.peers[0], "--data-dir", tmp_path / "restored")
    run("export", tmp_path / "team.jsonl", "--data-dir", tmp_path / "restored")
    lines = map(json.loads, (tmp_path / "team.jsonl").read_text().splitlines())
    dates = [line["PostedAt"] for line in lines if line.get("Message", "").startswith("word")]
    assert len(dates) == 3
    assert dates == sorted(dates)
    assert abs(error_s(dates[1])) < 300
