"""Runs the examples of docs/programs/webhooks.md as they stand, on a free port."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path

from tests.support.nodes.cluster import Node, free_port, raft_chat
from tests.support.repository import ROOT
from tests.support.waiting import wait_for


def test_the_alert_the_bot_and_the_bridge(node: Node) -> None:
    page = (ROOT / "docs/programs/webhooks.md").read_text().replace("8000", str(free_port()))
    alert, setup, bot, bridge = re.findall(r"^```\w+\n(.*?)^```$", page, flags=re.M | re.S)[:4]
    path = f"{Path(raft_chat()[0]).parent}:{os.environ['PATH']}"
    env = os.environ | {"RAFTCHAT_URL": node.url, "PATH": path, "no_proxy": "*"}
    script = f"{alert}{setup}echo $HOOK $SECRET; raft-chat hook create far"
    said = subprocess.check_output(["bash", "-ec", script], env=env, text=True)
    assert node.texts("ops") == ["**Disk full** on [db1](https://example.org/db1)"]
    env |= dict(zip(("HOOK", "SECRET", "REMOTE"), said.split()[-3:], strict=True))
    with ExitStack() as stack:
        for code in (bot, bridge):
            process = stack.enter_context(
                subprocess.Popen([sys.executable, "-c", code], env=env, stdout=subprocess.PIPE)
            )
            stack.callback(process.kill)
        assert process.stdout.readline() == b"Connected\n"
        ping = node.must_post("ops", "ping")
        wait_for("the bot", lambda: "pong" in node.texts("ops"), 60)
        assert node.history("ops")[-1]["ReplyTo"] == ping
        node.must_post("ops", "a <b> & c")
        wait_for("the bridge", lambda: node.texts("far") == ["tester: ping", "tester: a <b> & c"], 30)
