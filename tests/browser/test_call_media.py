"""Built-in calls in real browsers: what arrives of sound and pictures, while nodes and people come and go."""

import time

import pytest

from tests.browser.call_browsers import InChromium, InFirefox, talk
from tests.browser.call_network import Network, needs_namespaces

pytestmark = [pytest.mark.timeout(300), needs_namespaces]

GAP_S = 0.5
"""On a busy machine, a browser that waits for the processor leaves shorter ones."""
EITHER_WAY = pytest.mark.parametrize("browsers", [(InChromium, InFirefox), (InFirefox, InChromium)], ids=["CF", "FC"])
"""Whoever joins first makes the first offer."""
LAST_PACKET_MS = """
const lastOf = ({ samples }) => samples.findLast(({ packets }, index) => packets > samples[index - 1]?.packets).at;
return Math.max(...probe.connections.slice(0, 2).map(lastOf));
"""
STUBBORN = """
RTCPeerConnection.prototype.close = RTCDataChannel.prototype.send = WebSocket.prototype.send = () => {};
const { parse } = JSON;
JSON.parse = (text) => (text.includes('"Call') ? {} : parse(text));
for (const track of probe.tracks) track.stop = () => {};
"""
"""A page that neither hears the server nor hangs up."""


@pytest.fixture
def net(tmp_path, playwright):
    with Network(tmp_path) as net:
        yield net


def assert_no_gap(caller, figure):
    recording = caller.recording()
    figure(f"{caller.user} in {type(caller).__name__[2:]}: {recording}")
    assert (recording.states, recording.lost) == ([], 0)
    assert recording.seconds > 1
    assert recording.longest_gap_s < GAP_S
    assert caller.run("return probe.connections[0].connectionState") == "connected"


def test_sound_goes_on_and_a_camera_starts_after_the_node_is_killed(net, playwright, figure):
    (node,) = net.start_nodes(1, "bob")
    ada, bob = (InChromium(net, playwright, net.machine(), user, node) for user in ("ada", "bob"))
    assert ada.live_devices() == []
    talk(ada.join(), bob.join())
    assert ada.live_devices() == ["audio"]
    bob.record()
    node.kill()
    for _ in range(3):
        talk(ada, bob)
    assert_no_gap(bob, figure)
    ada.click("#call-camera")
    bob.receives("camera")
    ada.click("#call-leave")
    bob.shows()
    assert (ada.live_devices(), bob.readings()) == ([], [])


@pytest.mark.deep
@EITHER_WAY
def test_chromium_and_firefox_on_different_nodes_hear_see_and_share(net, playwright, browsers, figure):
    cluster = net.start_nodes(3, "bob")
    ada = browsers[0](net, playwright, net.machine(), "ada", cluster[1], has_screen=True)
    bob = browsers[1](net, playwright, net.machine(), "bob", cluster[2], has_screen=True)
    talk(ada.join(), bob.join())
    for caller in (ada, bob):
        caller.run("location.hash = '#//call'")
    for one, other in ((ada, bob), (bob, ada)):
        for source in ("camera", "screen"):
            one.click(f"#call-{source}")
            other.receives(source)
            other.until(
                f"the {source} is shown",
                "return [...document.querySelectorAll('video')].some((each) => each.videoWidth)",
            )
        (reading,) = other.readings()
        figure(f"from {type(one).__name__[2:]}: {reading}")
        assert reading["screenHeight"] == one.run("return probe.tracks.at(-1).getSettings().height") >= 720
        one.click("#call-screen")
        one.click("#call-camera")
        one.wait("only the microphone is on", lambda one=one: one.live_devices() == ["audio"])
        one.click("#call-mute")
        other.hears_nothing()
        one.click("#call-mute")
        other.receives("sound")
    assert ada.run("return probe.connections.length") == 1


@pytest.mark.deep
def test_no_gap_while_a_node_the_leader_and_all_are_killed_and_one_node_lets_people_join(net, playwright, figure):
    cluster = net.start_nodes(3, "bob", "cy")
    first, second = (node for node in cluster if node is not net.leader())
    ada = InChromium(net, playwright, net.machine(), "ada", first)
    bob = InFirefox(net, playwright, net.machine(), "bob", second)
    cy = InChromium(net, playwright, net.machine(), "cy", second)
    talk(ada.join(), bob.join())
    ada.record()
    bob.record()

    def talk_for(seconds):
        time.sleep(seconds)
        talk(ada, bob)

    first.kill()
    talk_for(10)
    first.start()
    first.wait_ready()
    net.leader().kill()
    talk_for(10)
    for node in cluster:
        node.kill()
    talk_for(35)  # longer than a tab waits that has neither a node nor a peer
    assert_no_gap(ada, figure)
    assert_no_gap(bob, figure)

    second.start()
    cy.until("the call is shown again", "return probe.lists.at(-1)?.length === 2")
    talk(ada, bob, cy.join())
    cy.load(second)
    talk(ada, bob)
    talk(ada, bob, cy.join())
    assert ada.run("return probe.connections[0].states") == ["connecting", "connected"]


@pytest.mark.deep
def test_two_who_call_in_the_same_moment_get_one_call(net, playwright):
    cluster = net.start_nodes(3, "bob")
    ada = InChromium(net, playwright, net.machine(), "ada", cluster[1])
    bob = InChromium(net, playwright, net.machine(), "bob", cluster[2])
    at_ms = time.time() * 1000 + 1000
    for caller in (ada, bob):
        caller.run("setTimeout(() => document.querySelector('#to-call').click(), arguments[0] - Date.now())", at_ms)
    talk(ada, bob)
    ada.wait("the line", lambda: len(net.ask("GET", "/rooms/general")) > 1)
    assert ["BuiltInCall" in message for message in net.ask("GET", "/rooms/general")] == [False, True]


@pytest.mark.deep
@EITHER_WAY
def test_a_reload_a_change_of_network_and_a_closed_lid_leave_no_ghost(net, playwright, browsers, figure):
    (node,) = net.start_nodes(1, "bob")
    ada = browsers[0](net, playwright, net.machine(), "ada", node)
    bob = browsers[1](net, playwright, net.machine(), "bob", node)

    def listed():
        return [each["User"] for each in net.ask("GET", "/rooms/general/call")["Participants"]]

    talk(ada.join(), bob.join())
    bob.reload()
    ada.shows()
    ada.wait("the list", lambda: listed() == ["ada"])
    assert bob.live_devices() == []
    talk(ada, bob.join())

    began = time.monotonic()
    net.move(bob.machine)
    ada.wait("bob's new address", lambda: bob.machine.address in str(ada.run("return probe.received")))
    talk(ada, bob)
    figure(f"{type(bob).__name__[2:]} is heard again {time.monotonic() - began:.1f} s after a change of network")
    assert listed() == ["ada", "bob"]

    with bob.asleep():
        began = time.monotonic()
        ada.shows()
        figure(f"a sleeper is gone after {time.monotonic() - began:.1f} s")
        assert (listed(), ada.readings()) == (["ada"], [])
        time.sleep(max(0, began + 32 - time.monotonic()))
    bob.wait("the microphone is off", lambda: not bob.live_devices())
    time.sleep(5)
    assert (listed(), ada.peers()) == (["ada"], [])
    talk(ada, bob.join())


@pytest.mark.deep
@EITHER_WAY
def test_both_sides_restart_ice_at_once(net, playwright, browsers):
    (node,) = net.start_nodes(1, "bob")
    ada = browsers[0](net, playwright, net.machine(), "ada", node)
    bob = browsers[1](net, playwright, net.machine(), "bob", node)
    talk(ada.join(), bob.join())
    offers = "return probe.open()[0].signalingState === 'have-local-offer'"
    for caller in (ada, bob):
        caller.run("probe.losesSignals = true")
    with net.dropping(ada.machine, "meta l4proto udp"):
        for caller in (ada, bob):
            caller.until("an offer", offers)
    for caller in (ada, bob):
        caller.run("probe.losesSignals = false")
    talk(ada, bob)


@pytest.mark.deep
def test_somebody_who_is_removed_stops_receiving_although_their_page_ignores_it(net, playwright, figure):
    cluster = net.start_nodes(3, "bob", "eve")
    net.ask("PUT", "/rooms/secret", {"Private": True})
    for user in ("bob", "eve"):
        net.ask("PUT", f"/rooms/secret/members/{user}", {})
    ada, bob, eve = (
        InChromium(net, playwright, net.machine(), user, node, "secret").join()
        for user, node in zip(("ada", "bob", "eve"), cluster, strict=True)
    )
    talk(ada, bob, eve)
    eve.run(STUBBORN)
    ada.wait("eve is off the list", lambda: len(net.ask("GET", "/rooms/secret/call")["Participants"]) == 2)
    eve.record()
    eve.receives("sound", 2)
    removed_ms = time.time() * 1000
    net.ask("DELETE", "/rooms/secret/members/eve")
    talk(ada, bob)
    time.sleep(8)  # Longer than the bound, so that packets that still came would show.
    took_s = (eve.run(LAST_PACKET_MS) - removed_ms) / 1000
    figure(f"the last packet came {took_s:.1f} s after the removal")
    assert took_s < 5
    assert len(ada.readings()) == 1
