"""People who use the page's calls in Chromium or Firefox, with fake devices, each on a machine of a `Network`."""

import contextlib
import itertools
import math
import shutil
import signal
import struct
import tempfile
import wave
from pathlib import Path

import psutil

from tests.browser.call_network import HUB, NAME, page_url
from tests.browser.webdriver import display, firefox
from tests.support.browser.fixtures import ARGUMENTS
from tests.support.nodes.people import PASSWORD
from tests.support.waiting import wait_for

PROBE = Path(__file__).with_name("call_probe.js").read_text()
RATE = 48_000
AUDIBLE = 1e-5
"""Energy for each second of sound: -50 dB. Comfort noise stays below it."""
FIREFOX = {
    "dom.securecontext.allowlist": f"{HUB},{NAME}",
    "media.navigator.streams.fake": True,
    "media.navigator.permission.disabled": True,
    "media.peerconnection.ice.obfuscate_host_addresses": False,  # as with a real microphone
    "network.proxy.type": 0,
}
FIREFOX_BY_NAME = {"network.proxy.allow_hijacking_localhost": True, "network.dns.forceResolve": HUB}
"""To fail over, it must use the nodes' public URLs. But then it looks for a TURN server's TCP port at the hub too."""
_LOG_IN = "return fetch('/login', { method: 'POST', body: JSON.stringify(arguments[0]) }).then(({ ok }) => ok)"
_PEERS = """return [...document.querySelectorAll("#call-bar [data-peer]")]
  .map(({ dataset }) => [dataset.peer, dataset.connection])"""


def write_voice(path):
    """A second of a siren. Chromium's own fake microphone only beeps, and its noise filter removes a steady tone."""
    phases = itertools.accumulate(
        2 * math.pi * (300 + 150 * math.sin(6 * math.pi * n / RATE)) / RATE for n in range(RATE)
    )
    with wave.open(str(path), "wb") as file:
        file.setparams((1, 2, RATE, 0, "NONE", ""))
        file.writeframes(b"".join(struct.pack("<h", int(6000 * (math.sin(at) + math.sin(2 * at)))) for at in phases))


class Caller:
    """Logged in at a node, and in a room. Subclasses have `run`, `click`, `_visit` and `_reload`."""

    _url_of = staticmethod(page_url)

    def __init__(self, net, machine, user, node, room):
        self.net, self.machine, self.user, self.room = net, machine, user, room
        self._visit(f"{self._url_of(node)}/")
        assert self.run(_LOG_IN, {"User": user, "Password": PASSWORD})
        self.load(node)

    def load(self, node):
        self._visit(f"{self._url_of(node)}/#/{self.room}")
        self._watch()

    def reload(self):
        self._reload()
        self._watch()

    def _watch(self):
        self.until("the page", "return document.querySelector('#to-call')?.getClientRects().length")
        self.run(PROBE)

    def until(self, what, script, *arguments):
        return self.wait(what, lambda: self.run(script, *arguments))

    def wait(self, what, probe, timeout_s=40):
        try:
            return wait_for(f"{self.user}: {what}", probe, timeout_s, 0.2)
        except TimeoutError as error:
            error.add_note(f"Received: {self.readings()}\nThe page says: {self.text()!r}")
            error.add_note(
                "\n".join(frame[:300] for frame in self.run("return window.probe?.received.slice(-8) ?? []"))
            )
            raise

    def text(self):
        return self.run("return document.body.innerText")

    def join(self):
        self.click("#to-call")
        self.until("joined", "return probe.received.some((frame) => frame.includes('CallJoined'))")
        return self

    def peers(self):
        return sorted(map(tuple, self.run(_PEERS)))

    def shows(self, **connections):
        """Wait until exactly these peers are shown, each once."""
        self.wait(f"shows {connections}", lambda: self.peers() == sorted(connections.items()))

    def readings(self):
        """For each open connection, what `probe.read` tells."""
        return self.run("return window.probe ? Promise.all(probe.open().map(probe.read)) : []")

    def receives(self, what, peers=1):
        """Wait until more "sound", or ten more frames of "camera" or "screen", have come from that many peers."""
        first = {}

        def has_grown(now):
            before = first.setdefault(now["number"], now)
            if what != "sound":
                return now[what] >= before[what] + 10
            heard_s = (now["samples"] - now["concealed"] - before["samples"] + before["concealed"]) / RATE
            return heard_s >= 0.5 and now["sound"] - before["sound"] > AUDIBLE * heard_s

        self.wait(f"{what} of {peers}", lambda: sum(map(has_grown, self.readings())) == peers)

    def hears_nothing(self):
        """Wait for a second in which the only peer is silent."""
        readings = []

        def is_silent():
            readings.extend(self.readings())
            earlier = [each for each in readings if each["at"] <= readings[-1]["at"] - 1000]
            return earlier and readings[-1]["sound"] - earlier[-1]["sound"] < AUDIBLE

        self.wait("silence", is_silent)

    def record(self):
        self.run("probe.record()")

    def recording(self):
        """Of the first connection, since `record`."""
        return Recording(self.run("return probe.connections[0].samples"))

    def live_devices(self):
        return self.run("return probe.tracks.filter((each) => each.readyState === 'live').map(({ kind }) => kind)")

    def processes(self):
        """The browser's: all that run on its machine."""
        space, found = Path(f"/run/netns/{self.machine.space}").stat().st_ino, set()
        for process in psutil.Process().children(recursive=True):
            with contextlib.suppress(OSError, psutil.NoSuchProcess):
                if Path(f"/proc/{process.pid}/ns/net").stat().st_ino == space:
                    found |= {process, *process.children(recursive=True)}  # A sandbox has a namespace of its own.
        return found

    @contextlib.contextmanager
    def asleep(self):
        """As with a closed lid: nothing runs, and no packet is answered."""
        processes = self.processes()

        def tell(number):
            for process in processes:
                with contextlib.suppress(psutil.NoSuchProcess):
                    process.send_signal(number)

        try:
            with self.net.dropping(self.machine):
                tell(signal.SIGSTOP)
                yield
        finally:
            tell(signal.SIGCONT)


class Recording:
    """Times are by the sound's own clock, so a pause of the whole machine is no gap."""

    def __init__(self, samples):
        first, last = samples[0], samples[-1]
        self.seconds = (last["samples"] - first["samples"]) / RATE
        self.concealed_s = (last["concealed"] - first["concealed"]) / RATE
        self.lost = last["lost"] - first["lost"]
        self.states = last["states"][len(first["states"]) :]
        self.longest_gap_s = gap_s = 0
        for before, after in itertools.pairwise(samples):
            played_s = (after["samples"] - before["samples"]) / RATE
            is_heard = after["packets"] > before["packets"] and after["sound"] - before["sound"] > AUDIBLE * played_s
            gap_s = 0 if is_heard else gap_s + played_s
            self.longest_gap_s = max(self.longest_gap_s, gap_s)

    def __repr__(self):
        gaps = f"longest gap {self.longest_gap_s:.2f} s, {self.concealed_s:.2f} s concealed, {self.lost} packets lost"
        return f"{self.seconds:.1f} s of sound, {gaps}"


class InChromium(Caller):
    def __init__(self, net, playwright, machine, user, node, room="general", has_screen=True):
        """It always has a fake screen."""
        home = Path(tempfile.mkdtemp(dir=net.directory))
        program = shutil.which("chromium-headless-shell") or shutil.which("chromium")
        (wrapper := home / "chromium").write_text(f'#!/bin/sh\nexec {" ".join(machine.inside)} {program} "$@"\n')
        wrapper.chmod(0o755)
        write_voice(home / "voice.wav")
        arguments = [
            *ARGUMENTS,
            "--no-proxy-server",
            "--use-fake-device-for-media-stream",
            "--use-fake-ui-for-media-stream",
            f"--use-file-for-fake-audio-capture={home / 'voice.wav'}",
            f"--host-resolver-rules=MAP {NAME} {HUB}",
        ]
        browser = playwright.chromium.launch(executable_path=wrapper, args=arguments)
        net.callback(browser.close)
        self.page = browser.new_page(service_workers="block", reduced_motion="reduce", permissions=["microphone"])
        self.page.on("dialog", lambda dialog: dialog.accept())
        self.errors = []
        self.page.on("pageerror", lambda error: self.errors.append(error.stack))
        net.push(lambda kind, *_: None if kind else self._check_errors())
        super().__init__(net, machine, user, node, room)

    def _check_errors(self):
        assert not self.errors, self.errors

    def run(self, script, *arguments):
        return self.page.evaluate(f"(all) => (function () {{ {script} }})(...all)", arguments)

    def click(self, selector):
        self.page.click(selector)

    def _visit(self, url):
        self.page.goto("about:blank")
        self.page.goto(url)

    def _reload(self):
        self.page.reload()


class InFirefox(Caller):
    def __init__(self, net, playwright, machine, user, node, room="general", has_screen=False):
        home = Path(tempfile.mkdtemp(dir=net.directory))
        shown_on = net.enter_context(display(home, machine.inside)) if has_screen else ""
        is_alone = len(net.cluster.nodes) == 1
        self._url_of = (lambda node: node.url) if is_alone else page_url
        preferences = FIREFOX if is_alone else FIREFOX | FIREFOX_BY_NAME
        with machine.entered():
            self.browser = net.enter_context(firefox(home, machine.inside, preferences, shown_on))
        self.run, self.click, self._visit = self.browser.run, self.browser.click, self.browser.visit
        net.push(lambda kind, *_: None if kind else self._check_errors())
        super().__init__(net, machine, user, node, room)

    def _check_errors(self):
        assert not (errors := self.browser.errors()), errors

    def _reload(self):
        self.browser.send("Refresh")
        self.browser.watch()


def talk(*callers):
    """Wait until each is shown to all others as connected, and is heard by them."""
    for caller in callers:
        caller.shows(**{other.user: "connected" for other in callers if other is not caller})
    for caller in callers:
        caller.receives("sound", len(callers) - 1)
