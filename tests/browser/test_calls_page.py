"""Built-in calls as people use them: starting, ringing, the bar, the large view, the line and the settings."""

import socket
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta

import pytest
from playwright.sync_api import expect

from tests.browser.callers import FAKE_DEVICES, on_the_list
from tests.browser.looks import AT_REST, PHONE, assert_accessible, looks_right, photograph
from tests.support.browser.page import enter, open_page, open_room, room_link, visit, visit_as
from tests.support.nodes.files import Person
from tests.support.nodes.people import PASSWORD, device, register, setup_link
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

WATCHED = """if (location.protocol !== "about:") {
  Object.assign(window, { streams: [], asked: 0, sounds: [] });
  const ask = MediaDevices.prototype.getUserMedia;
  MediaDevices.prototype.getUserMedia = async function (wish) {
    asked += 1;
    if (window.refuses) throw new DOMException("Permission denied", "NotAllowedError");
    return streams[streams.push(await ask.call(this, wish)) - 1];
  };
  window.OscillatorNode = class extends OscillatorNode {
    constructor(audio, options) { super(audio, options); sounds.push([audio, options.frequency]); }
  };
  window.plays = (hertz) => sounds.some(([audio, frequency]) => frequency === hertz && audio.state !== "closed");
  window.captures = () => streams.some((stream) => stream.getTracks().some((track) => track.readyState === "live"));
}"""
RINGS, RINGS_BACK = "plays(880)", "plays(425)"
WAKE_LOCKS = """{
  window.locks = 0;
  navigator.wakeLock.request = async () => ((locks += 1), { release: () => (locks -= 1) });
}"""
TAKE_MICROPHONE = """() => {
  const [track] = streams[0].getTracks();
  Object.defineProperty(track, "muted", { value: true });
  track.dispatchEvent(new Event("mute"));
}"""
BANNER_STYLES = """() => [...document.querySelectorAll("#call-ringing *")].flatMap((part) => {
  const style = getComputedStyle(part);
  const visible = /^(color|background|border|font|line|margin|padding|text|width|height)/;
  const names = [...style].filter((name) => visible.test(name));
  return names.map((name) => `${part.id || part.localName} ${name}: ${style.getPropertyValue(name)}`);
})"""
HIDDEN = """{
  window.notes = [];
  localStorage.setItem("raft-chat.notify", "true");
  Object.defineProperty(document, "hidden", { get: () => true });
  window.Notification = class extends EventTarget {
    static permission = "granted";
    constructor(title, { body, tag }) { super(); notes.push(Object.assign(this, { title, body, tag, open: true })); }
    close() { this.open = false; }
  };
}"""


class Team:
    """Ada, the administrator, and Ben, with their direct room and calls turned on."""

    def __init__(self, node, new_context):
        self.node, self._new_context = node, new_context
        register(node, "ada", Role="admin")
        register(node, "ben")
        self.ada = device(node, "ada")
        self.ada("PUT", "/team/calls", BuiltIn=True)
        self.ada("PUT", "/me/profile", DisplayName="Ada Byron")
        self.ada("POST", "/rooms/general", Message="hello")
        self.direct = self.ada("POST", "/direct", Users=["ben"]).json()["Name"]
        self.ada("POST", f"/rooms/{self.direct}", Message="got five minutes?")

    def browser(self, user, room="general", script="", **options):
        context = self._new_context(arguments=FAKE_DEVICES, **options)
        context.add_init_script(WATCHED + script)
        expect(context.request.post(f"{self.node.url}/login", data={"User": user, "Password": PASSWORD})).to_be_ok()
        page = visit(context.pages[0], self.node, f"/#/{room}")
        expect(page.locator("#to-call.built-in")).to_be_visible()
        return page


@pytest.fixture
def team(node, new_context):
    return Team(node, new_context)


def expect_connected(page, user):
    expect(page.locator(f"#call-bar [data-peer={user}]")).to_have_attribute("data-connection", "connected")


def test_two_who_call_at_once_talk_and_see_each_other_until_one_hangs_up(team):
    ada, ben = (team.browser(user, team.direct) for user in ("ada", "ben"))
    for page in (ada, ben):
        page.dispatch_event("#to-call", "click")
    expect_connected(ada, "ben")
    expect_connected(ben, "ada")
    for page in (ada, ben):
        expect(page.locator("#call-answer")).to_have_count(0)
        expect(page.locator("#log [data-call=live]")).to_contain_text("Ada Byron")
    enter(ben, "still writing")
    expect(ada.locator("#log")).to_contain_text("still writing")

    ada.click("#call-camera")
    expect(ada.locator(".call-tile.own video")).to_be_visible()
    ben.get_by_role("button", name="Watch video").click()
    video = ben.locator("#call-stage [data-peer=ada] video").element_handle()
    ben.wait_for_function("video => video.videoWidth > 0", arg=video)
    video.evaluate("video => { video.onemptied = () => (video.wasReloaded = true); }")
    ada.click("#call-mute")
    expect(ben.locator("#call-stage [data-peer=ada]").get_by_label("Microphone off")).to_be_visible()
    assert video.evaluate("video => video.isConnected && !video.paused && !video.wasReloaded")
    ada.click("#call-camera")
    assert_accessible(ben)

    ada.click("#call-leave")
    expect(ben.locator("#call-ended")).to_contain_text("Ada Byron has ended the call.")
    for page in (ada, ben):
        expect(page.locator("#log [data-call=ended]")).to_contain_text("Ada Byron")
        expect(page.locator("#log .call")).to_have_count(1)
        assert not page.evaluate("captures()")


def test_two_tabs_ring_with_one_sound_until_one_answers_and_only_that_click_opens_a_microphone(team):
    first = team.browser("ben")
    second = visit(first.context.new_page(), team.node, "/#//inbox")
    for tab in (first, second):
        tab.click("#title")
    with on_the_list(team.node, "ada", team.direct):
        for tab in (first, second):
            expect(tab.locator("#call-ringing")).to_contain_text("Ada Byron is calling")
        wait_for("the sound", lambda: first.evaluate(RINGS) or second.evaluate(RINGS))
        assert [first.evaluate(RINGS), second.evaluate(RINGS)].count(True) == 1
        assert_accessible(first)
        # This is where a push or a link leads.
        first.goto("about:blank")
        visit(first, team.node, f"/#/{team.direct}")
        expect(first.locator("#call-answer")).to_be_visible()
        second.wait_for_function(f"() => {RINGS}")
        assert [first.evaluate("asked"), second.evaluate("asked")] == [0, 0]

        second.click("#call-answer")
        expect(second.locator("#call-bar [data-peer=ada]")).to_be_visible()
        expect(first.locator("#call-strip button")).to_have_text("Continue here")
        for tab in (first, second):
            expect(tab.locator("#call-ringing")).to_be_empty()
            tab.wait_for_function(f"() => !{RINGS}")
        assert [first.evaluate("asked"), second.evaluate("asked")] == [0, 1]


def test_call_rings_above_each_dialog_and_is_answered_there(team):
    with Person(team.node) as guest:
        for file in (("icon.png", (ROOT / "web/push/icon-192.png").read_bytes()), ("notes.txt", b"pears")):
            guest.post("/rooms/general", files={"file": file}).raise_for_status()
    ben = team.browser("ben", **PHONE)
    ben.get_by_alt_text("icon.png").tap()
    expect(ben.locator("#viewer")).to_be_visible()
    answer = ben.locator("#call-answer")
    with on_the_list(team.node, "ada", team.direct):
        answer.tap(trial=True)
        expect(ben.locator(".viewer-stage")).to_be_focused()
        ben.keyboard.press("Escape")
        for opener in ("#to-settings", "#emoji", "#to-create"):
            ben.dispatch_event(opener, "click")
            expect(ben.locator("dialog:modal #call-answer")).to_be_in_viewport(ratio=1)
            answer.tap(trial=True)
            ben.keyboard.press("Escape")
            expect(ben.locator("dialog:modal")).to_have_count(0)
        ben.locator(".file-document a").first.dispatch_event("click")
        ben.get_by_role("dialog", name="notes.txt").get_by_role("button", name="Answer").tap()
        ben.locator("#call-leave").tap(trial=True)
        expect(ben.locator("#call-bar")).to_have_attribute("data-state", "joined")


@pytest.mark.sampled(group="medium")
@pytest.mark.parametrize(
    "options", [{**PHONE, "color_scheme": "light"}, {"color_scheme": "dark"}], ids=["phone", "wide"]
)
def test_ringing_call_looks_the_same_above_each_dialog(team, options):
    with Person(team.node) as guest:
        for file in (("icon.png", (ROOT / "web/push/icon-192.png").read_bytes()), ("notes.txt", b"pears")):
            guest.post("/rooms/general", files={"file": file}).raise_for_status()
    ben = team.browser("ben", **options)
    with on_the_list(team.node, "ada", team.direct):
        expect(ben.locator("#call-answer")).to_be_visible()
        usual = set(ben.evaluate(BANNER_STYLES))
        openers = "#log img[alt='icon.png']", ".file-document a", "#to-settings", "#emoji", "#to-create"
        for n, opener in enumerate(openers):
            ben.dispatch_event(opener, "click")
            expect(ben.locator("dialog:modal #call-answer")).to_be_visible()
            ben.evaluate(AT_REST)
            photograph(ben, f"ringing-{options['color_scheme']}-{n}")
            assert set(ben.evaluate(BANNER_STYLES)) - usual == set(), opener
            ben.keyboard.press("Escape")
            expect(ben.locator("dialog:modal")).to_have_count(0)


@pytest.mark.sampled(group="short")
def test_answering_a_call_keeps_what_was_typed_into_a_dialog(team):
    ben = team.browser("ben")
    ben.click("#to-create")
    ben.fill("#create-name", "har")
    with on_the_list(team.node, "ada", team.direct):
        ben.locator("#call-answer").click(trial=True)
        ben.keyboard.type("vest")
        ben.click("#call-answer")
        expect(ben.locator("#call-bar")).to_have_attribute("data-state", "joined")
        expect(ben.locator("dialog:modal #create-name")).to_have_value("harvest")


@pytest.mark.sampled(group="medium")
def test_call_holds_the_screen_awake_and_both_see_a_microphone_that_is_taken_away(team):
    ada, ben = team.browser("ada", team.direct, WAKE_LOCKS, **PHONE), team.browser("ben", team.direct)
    for page in (ada, ben):
        page.dispatch_event("#to-call", "click")
    expect_connected(ben, "ada")
    assert ada.evaluate("locks") == 1
    ada.evaluate(TAKE_MICROPHONE)
    expect(ada.locator("#call-notes")).to_contain_text("Your device has paused the microphone")
    expect(ben.locator("#call-notes")).to_contain_text("The microphone of Ada Byron has stopped.")
    ada.locator("#call-notes").get_by_role("button", name="Try again").tap()
    for page in (ada, ben):
        expect(page.locator("#call-notes .call-note")).to_have_count(0)
    ada.tap("#call-leave")
    ada.wait_for_function("() => locks === 0")


def test_the_caller_hears_it_ring_and_is_told_of_a_decline(team):
    ada, ben = team.browser("ada", team.direct), team.browser("ben", **PHONE)
    ada.click("#to-call")
    expect(ada.locator("#call-status")).to_have_text("Ringing…")
    assert ada.evaluate(RINGS_BACK)
    ben.tap("#call-decline")
    expect(ada.locator("#call-ended")).to_contain_text("Your call was declined.")
    expect(ada.locator("#log .call")).to_have_text("Call declined")
    ada.wait_for_function(f"() => !{RINGS_BACK} && !captures()")
    assert ben.evaluate("asked") == 0
    ada.click("#call-again")
    expect(ben.locator("#call-answer")).to_be_visible()


def test_a_hidden_tab_notifies_once_of_the_ringing_and_then_of_the_missed_call(team):
    ben = team.browser("ben", script=HIDDEN)
    with on_the_list(team.node, "ada", team.direct):
        ben.wait_for_function("() => notes.some(({ title }) => title === 'Ada Byron is calling')")
        wait_for("the line", lambda: "BuiltInCall" in team.ada("GET", f"/rooms/{team.direct}").text)
    expect(ben.locator("#call-ringing")).to_be_empty()
    ben.wait_for_function("() => notes.length > 1")
    assert ben.evaluate("notes.map(({ title, body, tag, open }) => [title, body, tag, open])") == [
        ["Ada Byron is calling", "", f"call-{team.direct}", False],
        ["Ada Byron", "📞 Missed call", f"call-{team.direct}", True],
    ]
    room_link(ben, team.direct).click()
    expect(ben.locator("#log .call")).to_have_text("Missed call")


def test_a_room_shows_its_call_and_the_ninth_is_told_that_it_is_full(team):
    ben = team.browser("ben", **PHONE)
    with ExitStack() as eight:
        for number in range(8):
            register(team.node, f"p{number}")
            eight.enter_context(on_the_list(team.node, f"p{number}", "general"))
        expect(ben.locator("#call-strip")).to_contain_text("p6 and p7")
        expect(room_link(ben, "general")).to_have_attribute("aria-label", "general, Call in progress")
        expect(ben.locator("#call-ringing")).to_be_empty()
        ben.locator("#log .call").get_by_role("button", name="Join").tap()
        expect(ben.locator("#call-ended")).to_contain_text("at most eight people")
        assert not ben.evaluate("captures()")
        looks_right(ben)
    expect(ben.locator("#call-strip")).to_have_count(0)
    expect(ben.locator("#log [data-call=ended]")).to_contain_text("p6 and p7")


def test_after_a_refused_microphone_the_keyboard_alone_joins_mutes_and_leaves(team):
    ben = team.browser("ben", script="window.refuses = true;")
    press = ben.keyboard.press

    def tab_to(selector, key="Tab"):
        for _ in range(30):
            if ben.evaluate("selector => document.activeElement.matches(selector)", selector):
                return
            press(key)
        pytest.fail(f"{key} does not reach {selector}")

    tab_to("#to-call", "Shift+Tab")
    press("Enter")
    expect(ben.locator("#call-ended")).to_contain_text("does not let this page use your microphone")
    expect(ben.locator("#message")).to_be_focused()
    assert team.ada("GET", "/rooms/general/call").json()["Participants"] == []
    ben.evaluate("refuses = false")
    with on_the_list(team.node, "ada", team.direct):
        expect(ben.locator("#call-answer")).to_be_visible()
        expect(ben.locator("#message")).to_be_focused()
        tab_to("#call-answer")
        press("Enter")
        expect(ben.locator("#call-aloud")).to_contain_text("Ada Byron is in the call.")
        expect(ben.locator("#call-mute")).to_be_focused()
        press("Space")
        expect(ben.locator("#call-mute")).to_have_attribute("aria-pressed", "true")
        ben.focus("#message")
        press("Control+Shift+Space")
        expect(ben.locator("#call-mute")).to_have_attribute("aria-pressed", "false")
        tab_to("#call-devices", "Shift+Tab")
        press("Enter")
        expect(ben.get_by_role("menuitemradio", checked=True).first).to_be_focused()
        press("Escape")
        assert_accessible(ben)
        tab_to("#call-resize")
        press("Enter")
        expect(ben.locator("#call-stage .call-tile")).to_have_count(2)
        tab_to("#call-leave", "Shift+Tab")
        press("Enter")
        expect(ben.locator("#call-bar")).to_have_count(0)
        expect(ben.locator("#message")).to_be_focused()


@pytest.mark.sampled(group="short")
def test_calls_cost_no_request_until_they_are_turned_on_in_the_settings(new_context, node):
    register(node, "ada", Role="admin")
    ada = device(node, "ada")
    ada("POST", "/rooms/general", Message="hello")
    page, fetched = new_context().pages[0], []
    page.on("request", lambda request: fetched.append(request.url))
    visit_as(page, node, "ada").click("#title")
    expect(page.locator("#to-call")).to_be_hidden()
    open_page(page, "calls")
    page.check("#calls-on")
    assert not [url for url in fetched if "/built-in." in url or "/ongoing." in url]
    page.fill("#calls-servers", "turn:127.0.0.1:3478")
    page.check("#calls-relay")
    save = page.locator("#calls").get_by_role("button", name="Save")
    save.click()
    expect(page.locator("#calls-secret")).to_be_focused()
    page.keyboard.type("0123456789abcdef\n")
    expect(page.locator("#calls-secret-note")).to_contain_text("A secret is stored")
    expect(page.locator("#calls-secret")).to_have_value("")
    page.locator("#calls-url").press_sequentially("https://meet.example.org/{id}\n")
    expect(page.locator("#calls-status")).to_contain_text("Saved.")
    assert ada("GET", "/team/calls").json() == {
        "URL": "https://meet.example.org/{id}",
        "BuiltIn": True,
        "Servers": ["turn:127.0.0.1:3478"],
        "HasSecret": True,
        "RelayOnly": True,
    }
    assert_accessible(page)
    open_room(page, "general")
    page.click("#to-settings")
    for label in ("Start a call", "Post a meeting link"):
        expect(page.get_by_role("menuitem", name=label)).to_be_visible()
    wait_for(
        "the call's code, before any call", lambda: page.title() and [url for url in fetched if "/ongoing." in url]
    )


@pytest.mark.sampled(group="short")
def test_saving_the_settings_of_calls_leaves_no_change_on_the_page_unsaved(team):
    open_page(page := team.browser("ada"), "calls")
    page.fill("#calls-url", "https://meet.example.org/{id}")
    page.get_by_label("STUN and TURN servers").fill("stun:127.0.0.1:3478")
    page.get_by_role("button", name="Save").first.click()
    expect(page.locator("#calls-page")).to_contain_text("Saved.")
    saved = {"URL": "https://meet.example.org/{id}", "BuiltIn": True, "Servers": ["stun:127.0.0.1:3478"]}
    assert team.ada("GET", "/team/calls").json() == saved


@pytest.mark.sampled(group="short")
def test_administrator_changes_between_a_shared_secret_and_a_fixed_login(team):
    team.ada("PUT", "/team/calls", Servers=["turn:127.0.0.1:3478"], Secret="0123456789abcdef")
    open_page(page := team.browser("ada"), "calls")
    page.fill("#calls-secret", "a-secret-that-was-typed")
    page.select_option("#calls-login", "fixed")
    expect(page.locator("#calls").get_by_label("Password", exact=True)).to_have_value("")
    page.locator("#calls-username").press_sequentially("acme\n")
    expect(page.locator("#calls-secret")).to_be_focused()
    page.keyboard.type("pears\n")
    expect(page.locator("#calls-secret-note")).to_contain_text("A password is stored")
    (turn,) = team.ada("POST", "/team/calls/credentials").json()["IceServers"]
    assert (turn["Username"], turn["Credential"]) == ("acme", "pears")
    assert_accessible(page)

    page.select_option("#calls-login", "shared")
    page.locator("#calls-secret").press_sequentially("0123456789abcdef\n")
    expect(page.locator("#calls-secret-note")).to_contain_text("A secret is stored")
    assert "Username" not in team.ada("GET", "/team/calls").json()


@pytest.mark.deep
def test_setup_asks_whether_the_team_has_calls(new_context, new_cluster):
    node, page = new_cluster(1).start()[1], new_context().pages[0]
    page.goto(setup_link(node))
    page.check("#setup-calls")
    for name, value in {"team": "Acme", "user": "ada", "password": PASSWORD, "again": PASSWORD}.items():
        page.fill(f"#setup-page [name={name}]", value)
    page.keyboard.press("Enter")
    expect(page.locator("#to-call.built-in")).to_be_visible()


@pytest.mark.deep
def test_the_check_names_a_server_that_does_not_answer(team):
    with socket.socket(type=socket.SOCK_DGRAM) as deaf:
        deaf.bind(("127.0.0.1", 0))
        team.ada("PUT", "/team/calls", Servers=[url := f"stun:127.0.0.1:{deaf.getsockname()[1]}"])
        open_page(ada := team.browser("ada"), "calls")
        ada.click("#call-check")
        expect(ada.locator("[data-result=unreachable]")).to_contain_text(f"{url}No answer was seen.")
    expect(ada.locator("#call-check-results")).to_contain_text("There is no TURN server")
    assert ada.evaluate("asked") == 0
    assert_accessible(ada)


@pytest.mark.deep
def test_a_call_that_nobody_answers_ends_by_itself(team):
    ada, ben = team.browser("ada", team.direct), team.browser("ben")
    ada.click("#to-call")
    expect(ben.locator("#call-answer")).to_be_visible()
    expect(ada.locator("#call-ended")).to_contain_text("Nobody answered.", timeout=70_000)
    expect(ada.locator("#log .call")).to_have_text("Call not answered")
    open_page(ben, "inbox")
    expect(ben.locator("#inbox")).to_contain_text("Missed call")
    expect(ben.locator("#call-ringing")).to_be_empty()


@pytest.mark.deep
def test_after_a_reload_the_other_waits_and_only_a_click_rejoins(team):
    ada, ben = (team.browser(user, team.direct, confirms_leaving=True) for user in ("ada", "ben"))
    ada.click("#to-call")
    ben.click("#call-answer")
    expect_connected(ada, "ben")
    assert not ben.evaluate("dispatchEvent(new Event('beforeunload', { cancelable: true }))")
    ben.reload()
    expect(ada.locator("#call-status")).to_have_text("Waiting for ben…")
    expect(ben.locator("#call-strip button")).to_have_text("Join")
    assert ben.evaluate("asked") == 0
    ben.click("#call-strip button")
    expect_connected(ada, "ben")


@pytest.mark.deep
def test_a_call_rings_softly_during_another_and_answering_changes_over(team):
    ben = team.browser("ben")
    ben.click("#to-call")
    expect(ben.locator("#call-status")).to_have_text("Waiting for others…")
    open_page(ben, "appearance")
    with on_the_list(team.node, "ada", team.direct):
        expect(ben.locator("#call-ringing")).to_contain_text("Answering ends your current call.")
        ben.wait_for_function(f"() => plays(440) && !{RINGS}")
        ben.click("#call-answer")
        expect(ben.locator("#call-bar [data-peer=ada]")).to_be_visible()
        expect(room_link(ben, "general")).to_have_attribute("aria-label", "general")


@pytest.mark.deep
def test_a_double_click_joins_or_leaves_and_does_not_undo_that(team):
    ben = team.browser("ben")
    with on_the_list(team.node, "ada", "general"):
        for button, successor in (("#call-strip button", "#call-leave"), ("#call-leave", "#call-strip button")):
            ben.click(button)
            ben.dispatch_event(successor, "click", {"detail": 2})
            expect(ben.locator(successor)).to_be_visible()
        assert ben.evaluate("asked") == 1


@pytest.mark.deep
def test_a_quiet_time_has_no_sound_and_a_muted_room_no_banner(team):
    own = device(team.node, "ben")
    own("PUT", "/me/settings", PausedUntil=(datetime.now(UTC) + timedelta(hours=1)).isoformat())
    ben = team.browser("ben")
    ben.click("#title")
    expect(ben.locator(".foot .quiet")).to_be_visible()
    with on_the_list(team.node, "ada", team.direct):
        expect(ben.locator("#call-answer")).to_be_visible()
        own("PUT", f"/me/rooms/{team.direct}", Notify="nothing")
        expect(ben.locator("#call-ringing")).to_be_empty()
        expect(room_link(ben, team.direct).locator(".room-sign")).to_be_visible()
    assert ben.evaluate("sounds.length") == 0


@pytest.mark.deep
def test_a_tab_that_nobody_has_used_knows_of_a_quiet_time(team):
    unused = "addEventListener('pointermove', (event) => event.stopImmediatePropagation(), true);"
    ben, own = team.browser("ben", script=HIDDEN + unused), device(team.node, "ben")
    # A first visit reports its time zone, and so gets all settings.
    wait_for("the time zone", lambda: own("GET", "/me/settings").json().get("TimeZone"))
    ben.goto(f"{team.node.url}/healthz")
    own("PUT", "/me/settings", PausedUntil=(datetime.now(UTC) + timedelta(hours=1)).isoformat())
    visit(ben, team.node, "/#/general")
    expect(ben.locator(".foot")).to_contain_text("Paused until")
    with on_the_list(team.node, "ada", team.direct):
        expect(ben.locator("#call-answer")).to_be_visible()
    expect(ben.locator("#call-ringing")).to_be_empty()
    assert ben.evaluate("[notes.length, sounds.length]") == [0, 0]


@pytest.mark.deep
def test_a_declined_call_leaves_nothing_unread(team):
    ben = team.browser("ben")
    link = room_link(ben, team.direct)
    link.click(button="right")
    ben.get_by_role("menuitem", name="Mark as read").click()
    expect(link).to_have_attribute("data-unread", "0")
    with on_the_list(team.node, "ada", team.direct):
        expect(link).to_have_attribute("data-unread", "1")
        ben.click("#call-decline")
        expect(link).to_have_attribute("data-unread", "0")


@pytest.mark.deep
def test_an_answer_rings_nobody_if_the_caller_gives_up_while_the_browser_asks(team):
    ben = team.browser("ben", script="MediaDevices.prototype.getUserMedia = () => new Promise(() => {});")
    with on_the_list(team.node, "ada", team.direct):
        ben.click("#call-answer")
        expect(ben.locator("#call-status")).to_have_text("Joining…")
    expect(ben.locator("#call-ended")).to_have_text("The call ended before you could join.")


@pytest.mark.deep
def test_after_a_call_neither_the_focus_nor_a_stale_button_offers_the_microphone(team):
    ben = team.browser("ben", script="window.refuses = true;", **PHONE)
    ben.tap("#to-call")
    expect(ben.locator("#call-again")).to_be_visible()
    expect(ben.locator("#scroll")).to_be_focused()
    team.ada("PUT", "/team/calls", BuiltIn=False)
    expect(ben.locator("#call-again")).to_have_count(0)


@pytest.mark.deep
def test_ringing_stops_when_the_socket_stays_lost(new_context, new_cluster):
    team = Team(new_cluster(1).start()[1], new_context)
    ben = team.browser("ben")
    with on_the_list(team.node, "ada", team.direct):
        expect(ben.locator("#call-answer")).to_be_visible()
        team.node.kill()
        expect(ben.locator("#call-ringing")).to_be_empty()
    ben.wait_for_function(f"() => !{RINGS}")


@pytest.mark.deep
def test_a_screen_is_offered_and_fills_the_display(team):
    ada, ben = team.browser("ada"), team.browser("ben", script="delete MediaDevices.prototype.getDisplayMedia;")
    for page in (ada, ben):
        page.click("#to-call")
    expect_connected(ben, "ada")
    expect(ben.locator("#call-screen")).to_have_count(0)
    ada.click("#call-screen")
    ben.get_by_role("button", name="Watch screen").click()
    ben.get_by_role("button", name="Full screen").click()
    ben.wait_for_function("() => document.fullscreenElement?.querySelector('video').videoWidth > 0")
    ada.click("#call-screen")
    ben.wait_for_function("() => !document.fullscreenElement")
    ben.go_back()
    expect(ben.locator("#title")).to_have_text("general")
    expect_connected(ben, "ada")
