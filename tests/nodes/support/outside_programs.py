"""Programs that reach a cluster by its shared name while a node fails. Tests and the benchmark share them."""

import contextlib
import os
import shutil
import subprocess
import sys
import time
from math import inf

import pytest

from tests.support.nodes.internet import DOMAIN, FLOATING
from tests.support.repository import ROOT
from tests.support.waiting import later, wait_for

URL = f"https://{DOMAIN}"
PATIENCE_S = 90
_CLIENT = """
import asyncio, os
from raftchat.client import Arrival, Client

async def main():
    async with Client(os.environ["URL"], token=os.environ["TOKEN"]) as chat, chat.stream(["general"]) as stream:
        async for event in stream:
            if isinstance(event, Arrival) and event.message.text.startswith("ping"):
                await chat.post("answers", f"client {event.message.text}")

asyncio.run(main())
"""
_BOLT = """
import os
from slack_bolt import App
from slack_bolt.adapter.socket_mode import SocketModeHandler
from slack_sdk import WebClient

app = App(client=WebClient(os.environ["TOKEN"], base_url=os.environ["URL"] + "/slack/api/"))
app.message("ping")(lambda message, say: say(f"bolt {message['text']}", channel="answers"))
app.event("message")(lambda: None)
SocketModeHandler(app, os.environ["APP_TOKEN"], ping_interval=int(os.environ["PING_S"])).start()
"""


@contextlib.contextmanager
def _running(command, **environment):
    with subprocess.Popen(command, env={"PATH": os.environ["PATH"], **environment}) as process:
        try:
            yield
        finally:
            process.terminate()


@contextlib.contextmanager
def answering(net, name, ping_s=2):
    """The program `client` or `bolt`, which answers each "ping" of the room general in the room answers.

    `ping_s`: Bolt's `ping_interval`. Its default is 10.
    """
    first = net.machines[0]
    tokens = {"TOKEN": net.token}
    for room in ("general", "answers"):
        net.request(first, "PUT", f"/rooms/{room}", json={"Create": True}).raise_for_status()
    if name == "bolt":
        bot = net.request(first, "POST", "/team/bots", json={"Name": f"robot{time.time_ns()}"}).json()
        tokens = {"TOKEN": bot["Token"], "APP_TOKEN": bot["AppToken"]}
    command = [*net.hub.inside, sys.executable, "-c", {"client": _CLIENT, "bolt": _BOLT}[name]]
    with _running(command, URL=URL, PING_S=str(ping_s), SSL_CERT_FILE=str(net.roots), **tokens):
        seconds_to_answer(net, first, name)
        yield


def seconds_to_answer(net, machine, name):
    """Pings through that machine each half second, until one of these pings is answered."""
    began_s = time.monotonic()

    def is_answered():
        net.request(machine, "POST", "/rooms/general", json={"Message": f"ping {began_s}"})
        return f"{name} ping {began_s}" in net.request(machine, "GET", "/rooms/answers").text

    wait_for(f"an answer of {name}", is_answered, PATIENCE_S, interval_s=0.5)
    return time.monotonic() - began_s


def seconds_to_fetch(net, *arguments):
    """Until a new `curl` succeeds. One that has waited for a second gives up."""
    command = [*net.hub.inside, "curl", "-fs", "--noproxy", "*", "-m1", "--cacert", net.roots, *arguments]
    began_s = time.monotonic()
    wait_for("curl", lambda: not subprocess.run(command, capture_output=True).returncode, PATIENCE_S, interval_s=0.1)
    return time.monotonic() - began_s


def holder(net):
    """The one machine that has the floating address."""

    def holders():
        shown = ((each, subprocess.run([*each.inside, "ip", "a"], capture_output=True)) for each in net.machines)
        found = [machine for machine, done in shown if FLOATING.encode() in done.stdout]
        return found[0] if len(found) == 1 else None

    return wait_for("one holder of the address", holders, 30, interval_s=0.2)


@contextlib.contextmanager
def floating_address(net):
    """By the manual's file."""
    program = shutil.which("keepalived") or pytest.skip("keepalived is not installed")
    with contextlib.ExitStack() as stack:
        for machine in net.machines:
            pids = [f"--{what}pid={net.directory}/{what}{machine.number}.pid" for what in ("", "vrrp_")]
            command = [program, "--dont-fork", "--vrrp", *pids, "--use-file", ROOT / "deploy/keepalived.conf"]
            stack.enter_context(_running([*machine.inside, *command]))
        holder(net)
        net.dns.records[DOMAIN] = [FLOATING]
        yield


def get_through(net, fault, victim, hook):
    """The seconds until a first visit, a hook and the Bolt program get through. inf: not within `PATIENCE_S`."""
    other = next(each for each in net.machines if each is not victim)
    with net.fault(fault, victim):
        waits = {
            "first visit": later(lambda: seconds_to_fetch(net, "--fail-early", URL, f"{URL}/team/profile")),
            "hook": later(lambda: seconds_to_fetch(net, hook, "-d", '{"text": "alert"}')),
            "Bolt": later(lambda: seconds_to_answer(net, other, "bolt")),
        }
        return {name: inf if type(each.exception()) is TimeoutError else each.result() for name, each in waits.items()}


def new_hook(net):
    return net.request(net.machines[0], "POST", "/rooms/general/hooks", json={}).json()["URL"]
