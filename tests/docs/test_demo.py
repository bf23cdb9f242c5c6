"""`make demo`, from its link to the made-up team's inbox."""

import json
import re
import shutil

import psutil
import pytest

from demo import team
from tests.support.demo import Demo
from tests.support.documents import ONE
from tests.support.nodes.terminal import terminal
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

__all__ = ["terminal"]


def use_link(terminal, url, code):
    return terminal.curl(f"curl {url}/login/reset -d '{json.dumps({'Code': code, 'Password': 'my own choice'})}'")


def follow_link(terminal, url, code):
    """Use the link, and return a function that sends requests with its login."""
    token = use_link(terminal, url, code)["Token"]
    return lambda path, more="": terminal.curl(f"curl -f -H 'Authorization: Bearer {token}' '{url}{path}' {more}")


def test_demo_link_logs_in_to_a_team_with_unread_mentions(terminal):
    assert "demo: install\n\t@exec $(BIN)/python -m demo\n" in (ROOT / "Makefile").read_text()
    folder = terminal.directory / "raft-chat-demo"
    with Demo(terminal.directory, terminal.network, RAFTCHAT_AUTH="open", RAFTCHAT_MAX_MESSAGES="1") as demo:
        url, code = demo.link()
        processes = psutil.Process(demo.process.pid).children(recursive=True)
        assert re.search(r"Listening peers=127.0.0.1:\d+ clients=127.0.0.1:\d+\n", (folder / "node.log").read_text())
        assert terminal.curl(f"curl {url}/rooms/general")["code"] == "login_required"

        ask = follow_link(terminal, url, code)
        assert (ask("/me")["User"], ask("/me")["Role"]) == ("ben", "admin")
        rooms = ask("/me/rooms")
        assert len(rooms) == len(team.ROOMS)
        assert {"general", "engineering", "design"} <= {room["Name"] for room in rooms if room["Mentions"]}
        general = ask("/rooms/general")
        assert general[0]["PostedAt"][:10] < general[-1]["PostedAt"][:10]
        assert "made up" in general[-1]["Message"]
        assert any("Poll" in message for message in general)
        assert ask("/rooms/design")[-1]["Files"][0]["Type"] == "image/png"
        assert use_link(terminal, url, code)["code"].startswith("reset_link_")

    assert demo.end() == 0
    assert not psutil.wait_procs(processes, 10)[1]
    assert max(map(len, demo.said.splitlines())) <= 80
    assert (folder / "data/import-report.txt").read_text() == "", "the import left out a part of the team"
    assert not re.search("auth|max-messages", (folder / "data/options.toml").read_text())


@pytest.mark.deep
def test_demo_survives_interruption_and_taken_ports_and_keeps_posts(terminal):
    folder = terminal.directory / "raft-chat-demo"
    with Demo(terminal.directory, terminal.network) as interrupted:
        wait_for("the import", (folder / "data" / "log").exists, 60)
    assert interrupted.end() == 0
    assert "Traceback" not in interrupted.said

    with Demo(terminal.directory, terminal.network) as first:
        first.wait_for("making up a team")
        with Demo(terminal.directory, terminal.network) as too_early:
            too_early.wait_for("another `make demo` is starting")
            assert too_early.process.wait(30) == 1
        follow_link(terminal, *first.link())("/rooms/random", """-d '{"Message": "mine"}'""")
        with Demo(terminal.directory, terminal.network) as second:
            assert follow_link(terminal, *second.link())("/me")["User"] == "ben"
            assert second.process.wait(30) == 0
            second.wait_for(f"kill {(folder / 'lock').read_text()}")

    terminal.start(ONE.replace("12379", "12389").replace("12380", "12390"))
    terminal.wait_ready()
    with Demo(terminal.directory, terminal.network) as next_day:
        assert next_day.link()[0] != first.link()[0]
        assert follow_link(terminal, *next_day.link())("/rooms/random")[-1]["Message"] == "mine"
        shutil.rmtree(folder)
        next_day.wait_for("because ./raft-chat-demo was deleted")
    assert terminal.curl("curl http://127.0.0.1:12390/rooms") == []
