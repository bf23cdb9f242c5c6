"""Rooms come at once from the tab's memory or the device, at their place, and lose what the server would not show."""

import re
import shutil
from random import Random

import pytest
from playwright.sync_api import expect

from tests.browser.all_views import page_names
from tests.browser.device import expect_live, stored_text, wait_until_kept, wait_until_stored
from tests.support.browser.page import enter, log_in, open_main_menu, open_page, open_room, room_link, visit, visit_as
from tests.support.nodes.cluster import command, with_limits
from tests.support.nodes.disaster import recover
from tests.support.nodes.people import PASSWORD, device, register
from tests.support.nodes.posting import post_all
from tests.support.waiting import wait_for

TEXTS = ".message[data-id] .text"
PAGES = re.compile(r"/rooms/[^/]+\?|/me/(start|pages)")


def ada_in(page, node, rooms):
    """Post `rooms[name]` messages in each room, and open `general` as Ada, who has joined and read them all."""
    register(node, "ada")
    post_all(node, [(room, f"user {n % 3}", f"{room} {n}") for room, count in rooms.items() for n in range(count)])
    ada = device(node, "ada")
    for room in rooms:
        ada("PUT", f"/me/rooms/{room}", ReadID=2**40, Joined=True)
    visit_as(page, node, "ada")
    return ada


def hold_pages(page):
    """Leave all requests for messages unanswered. Returns a function that lets them through."""
    held = []
    page.route(PAGES, lambda route: held.append(route))

    def release():
        for route in held:
            route.continue_()
        page.unroute(PAGES)

    return release


def test_back_shows_the_room_at_its_place_before_the_answer(new_context, node):
    page = new_context().pages[0]
    ada_in(page, node, {"general": 200, "ops": 3})
    rows = page.locator("#log .message")
    expect(rows).to_have_count(60)
    page.locator("#scroll").evaluate("scroll => { scroll.scrollTop = 0; }")
    expect(rows).to_have_count(160)
    page.locator("#scroll").evaluate("scroll => { scroll.scrollTop -= 333; }")
    text = page.locator(TEXTS).nth(97)
    expect(text).to_be_in_viewport()
    text, top = page.get_by_text(text.inner_text(), exact=True), text.bounding_box()["y"]
    room_link(page, "ops").click()
    expect(rows).to_have_count(3)
    node.must_post("general", "news")
    expect(room_link(page, "general")).to_have_attribute("data-unread", "1")

    release = hold_pages(page)
    page.go_back()
    expect(text).to_be_in_viewport()
    assert text.bounding_box()["y"] == pytest.approx(top, abs=1)
    before = rows.first.get_attribute("data-id")
    release()
    expect(rows.first).not_to_have_attribute("data-id", before)
    assert text.bounding_box()["y"] == pytest.approx(top, abs=1)
    expect(page.locator("#newest")).to_contain_text("1 new")
    expect(room_link(page, "general")).to_have_attribute("data-unread", "1")


@pytest.mark.sampled(group="long")
def test_thirty_rooms_can_be_read_after_a_reload_without_a_server_and_a_reply_waits(new_context, new_cluster):
    node, page = new_cluster(1).start()[1], new_context(service_workers="allow").pages[0]
    ada = ada_in(page, node, {**{f"room-{n}": 55 for n in range(29)}, "general": 55})
    ada("PUT", "/me/rooms/room-0", Section="Work")
    first = node.history("general")[0]["ID"]
    wait_until_kept(page)
    wait_for("the section is stored", lambda: '"Work"' in stored_text(page), 40, 0.3)
    wait_until_stored(page, lambda rooms: [len(texts) for texts in rooms.values()] == [55] * 30)
    assert "rct_" not in stored_text(page)
    node.stop()
    page.reload()
    expect(page.locator("#state-text")).to_contain_text("Offline")
    expect(page.locator("#to-account")).to_have_text("ada")
    expect(page.locator("#rooms h2").filter(has_text="Work")).to_be_visible()
    page.goto(f"{node.url}/#/room-1/{first}")
    expect(page.locator(".lacking")).to_contain_text("The linked message is not on this device")
    room_link(page, "room-0").click()
    expect(page.locator(".lacking")).to_have_count(0)
    expect(page.locator(TEXTS)).to_have_count(55)
    enter(page, "from the train")
    expect(page.locator(".message.pending")).to_contain_text("from the train")
    page.reload()
    expect(page.locator(".message.pending")).to_contain_text("from the train")
    node.start()
    expect(page.locator(TEXTS).last).to_have_text("from the train", timeout=60_000)
    assert [each["User"] for each in node.history("room-0")[55:]] == ["ada"]


@pytest.mark.sampled(group="medium")
def test_second_visit_shows_messages_before_any_answer_and_reads_no_missed_one(new_context, node):
    page = new_context().pages[0]
    ada = ada_in(page, node, {"general": 70})
    wait_until_stored(page, lambda rooms: "general" in rooms)
    last = page.get_by_text(node.texts("general")[-1], exact=True)
    top = last.bounding_box()["y"]
    page.goto("about:blank")
    post_all(node, [("general", "bob", f"missed {n}") for n in range(90)])
    release = hold_pages(page)
    page.goto(f"{node.url}/#/general")
    expect(last).to_be_in_viewport()
    release()
    expect_live(page)
    expect(page.locator("#newest")).to_contain_text("new")
    assert last.bounding_box()["y"] == pytest.approx(top, abs=1)
    expect(room_link(page, "general")).to_have_attribute("data-unread", "90")
    assert ada("GET", "/me/rooms").json()[0]["Unread"] == 90


@pytest.mark.sampled(group="medium")
def test_each_page_is_drawn_without_an_error_while_the_account_is_known_only_from_the_copy(new_context, node):
    page = new_context().pages[0]
    register(node, "ada", Role="admin")
    visit_as(page, node, "ada")
    wait_for("the copy", lambda: '"ada"' in stored_text(page), 40, 0.3)
    page.route("**/*", lambda route: route.abort() if route.request.resource_type == "fetch" else route.continue_())
    page.reload()
    expect(page.locator("#to-account")).to_have_text("ada")
    for name in page_names(page) * 2:  # By the second visit, the page's module is loaded.
        open_page(page, name)
    for name in ("account", "profile"):
        open_page(page, name)
        expect(page.locator(f"#{name}-facts")).to_contain_text("joined")
    expect(page.locator("#welcome"), "the copy does not say whether she has a picture").to_have_count(0)


@pytest.mark.sampled(group="medium")
@pytest.mark.parametrize("is_reload", [False, True], ids=["visit", "reload"])
def test_silent_host_leaves_the_kept_page_which_reloads_if_the_host_has_another(new_context, new_cluster, is_reload):
    node, page = new_cluster(1).start()[1], new_context(service_workers="allow").pages[0]
    ada_in(page, node, {"general": 1})
    wait_until_kept(page)
    wait_until_stored(page, lambda rooms: "general" in rooms)
    if not is_reload:
        page.goto("about:blank")
    page.context.add_cookies([{"name": "raft-chat-language", "value": "de", "url": node.url}])
    (worker,) = node.processes().workers
    worker.suspend()
    try:
        if is_reload:
            page.reload(wait_until="commit")
        else:
            page.goto(f"{node.url}/#/general", wait_until="commit")
        expect(page.locator(TEXTS)).to_have_text(["general 0"])
        assert page.evaluate("performance.getEntriesByType('navigation')[0].responseStart") < 9000
        expect(page.locator("html")).to_have_attribute("lang", "en")
    finally:
        worker.resume()
    expect(page.locator("html")).to_have_attribute("lang", "de")
    expect(page.locator(TEXTS)).to_have_text(["general 0"])


@pytest.mark.sampled(2)
@pytest.mark.parametrize("end", ["logout", "ended login", "another account", "team", "borrowed", "full"])
def test_nothing_stays_on_the_device_after(new_context, node, end):
    page = new_context().pages[0]
    register(node, "root", Role="admin")
    ada = ada_in(page, node, {"general": 1})
    ada("PUT", "/rooms/board", Private=True)
    ada("POST", "/rooms/board", Message="secret")
    open_room(page, "board")
    wait_until_stored(page, lambda rooms: rooms.get("board") == ["secret"])
    if end == "logout":
        page.evaluate("sessionStorage.setItem('raft-chat.tab/search', 'secret')")
        open_main_menu(page)
        page.get_by_role("menuitem", name="Log out").click()
        stored = "JSON.stringify([localStorage, sessionStorage])"
        wait_for("the storage is clean", lambda: not re.search("board|secret|ada", page.evaluate(stored)), 30, 0.2)
    elif end == "team":
        device(node, "root")("PUT", "/team/devices", KeepOnDevices=False)
    elif end == "borrowed":
        page.goto(f"{node.url}/#//appearance")
        page.locator("#appearance-page").get_by_label("This is not my device").check()
    elif end == "full":
        page.evaluate(
            "() => { IDBObjectStore.prototype.put = () => { throw new DOMException('', 'QuotaExceededError'); }; }"
        )
        enter(page, "more")
        expect(page.locator(TEXTS)).to_have_text(["secret", "more"])
    else:
        page.goto("about:blank")
        expect(page.request.post(f"{node.url}/logout", headers={"Origin": node.url})).to_be_ok()
        if end == "another account":
            expect(page.request.post(f"{node.url}/login", data={"User": "root", "Password": PASSWORD})).to_be_ok()
        release = hold_pages(page)
        page.goto(f"{node.url}/#/board")
        expect(page.locator(TEXTS)).to_have_text(["secret"])
        release()
    wait_for("the copy is erased", lambda: "board" not in stored_text(page), 30, 0.2)
    if end in ("logout", "ended login", "another account"):
        expect(page.locator(TEXTS).filter(has_text="secret")).to_have_count(0)
        open_room(page, "general")
        expect(room_link(page, "board")).to_have_count(0)


@pytest.mark.sampled(group="short")
def test_borrowed_browser_keeps_nothing_beyond_its_tabs(new_context, node):
    context = new_context()
    page = context.pages[0]
    page.clock.install()
    register(node, "ada")
    node.must_post("plans", "hello")
    visit(page, node, "/#//account").evaluate("localStorage.setItem('raft-chat.draft.999/general', '\"owner\"')")
    page.get_by_label("This is not my device").check()
    log_in(page, node, "ada")
    open_room(page, "plans")
    expect(page.locator(TEXTS)).to_have_text(["hello"])
    page.fill("#message", "half a thought")
    page.clock.run_for(2000)
    page.reload()
    expect(page.locator("#message")).to_have_value("half a thought")
    second = visit(context.new_page(), node, "/#/plans")
    expect(second.locator("#to-account")).to_have_text("ada")
    lasting = page.evaluate("JSON.stringify(localStorage)")
    assert re.findall("plans|thought|ada|recent|draft.999", lasting) == []
    assert not stored_text(page)
    assert {each["expires"] for each in context.cookies() if each["httpOnly"]} == {-1}

    for tab in (page, second):
        tab.close()
    later = context.new_page()
    later.goto(f"{node.url}/readyz")
    wait_for("the tabs have ended", lambda: not later.evaluate("navigator.locks.query()")["held"], 30)
    later.goto(f"{node.url}/#/plans", wait_until="commit")
    expect(later.locator(TEXTS)).to_have_text(["hello"])
    assert later.request.get(f"{node.url}/me").status == 401


class Team:
    """Changes rooms at random while Ada's device is away, and knows by asking the node what she may see."""

    ROOMS = ("general", "ops", "sales", "board", "vault")
    PRIVATE = ("board", "vault")

    def __init__(self, node, seed, folder):
        self.node, self.random, self.folder, self.count = node, Random(seed), folder, 0
        register(node, "root", Role="admin")
        register(node, "ada")
        self.log_in()
        for room in self.PRIVATE:
            self.root("PUT", f"/rooms/{room}", Private=True)
            self.root("PUT", f"/rooms/{room}/members/ada", Role="member")
        for room in self.ROOMS:
            for _ in range(6):
                self.post(room)
            self.ada("PUT", f"/me/rooms/{room}", Joined=True)

    def log_in(self):
        self.root, self.ada = device(self.node, "root"), device(self.node, "ada")

    def text(self):
        self.count += 1
        return f"text {self.count}"

    def visible(self):
        """Return the texts that Ada may see, by room."""
        rooms = [room["Name"] for room in self.ada("GET", "/me/rooms").json() if room["Name"] in self.ROOMS]
        return {room: [each["Message"] for each in self.ada("GET", f"/rooms/{room}").json()] for room in rooms}

    def is_mirrored_by(self, stored):
        """Whether these rooms are what Ada may see, apart from the server's direct message about a recovery."""
        return {room: texts for room, texts in stored.items() if room in self.ROOMS} == self.visible()

    def some_message(self, room):
        return f"/rooms/{room}/messages/{self.random.choice(self.root('GET', f'/rooms/{room}').json())['ID']}"

    def post(self, room):
        self.root("POST", f"/rooms/{room}", Message=self.text())

    def edit(self, room):
        self.root("PATCH", self.some_message(room), Message=self.text())

    def delete(self, room):
        self.root("DELETE", self.some_message(room))
        self.post(room)

    def retention(self, room):
        self.root("PUT", f"/rooms/{room}/retention", MaxMessages=3)
        wait_for("retention", lambda: len(self.root("GET", f"/rooms/{room}").json()) <= 3, 60, 0.2)
        self.root("DELETE", f"/rooms/{room}/retention")

    def remove_from_room(self, room):
        if rooms := sorted(self.visible().keys() & set(self.PRIVATE)):
            self.root("DELETE", f"/rooms/{self.random.choice(rooms)}/members/ada")

    def back_up(self):
        command("backup", self.folder / "backup", "--data-dir", self.node.data_dir)

    def restore(self, room):
        node = self.node
        node.stop()
        node.data_dir.rename(self.folder / "before")
        peers = node.command[node.command.index("--cluster") + 1]
        command("restore", self.folder / "backup", "--data-dir", node.data_dir, "--cluster", peers)
        self.start()

    def leave_a_copy_behind(self):
        """Keep the directory as a lagging member would have it, and go on for a few entries."""
        self.node.kill()
        shutil.copytree(self.node.data_dir, self.folder / "behind", ignore=shutil.ignore_patterns("*.sock"))
        self.start()
        for room in self.ROOMS:
            self.post(room)

    def recover(self, room):
        """Lose what came after `leave_a_copy_behind`, and post others in its place."""
        self.node.kill()
        shutil.rmtree(self.node.data_dir)
        (self.folder / "behind").rename(self.node.data_dir)
        recover(self.node)
        self.start()
        for each in self.ROOMS:
            self.post(each)

    def start(self):
        self.node.start()
        self.node.wait_ready()
        self.log_in()


@pytest.mark.timeout(400)
@pytest.mark.sampled(group="longest")
@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.deep) for seed in range(2, 5))])
def test_after_an_absence_page_and_device_have_only_what_the_server_shows(new_context, new_cluster, tmp_path, seed):
    cluster = new_cluster(1)
    with_limits(cluster[1], password_memory_kib=8, password_passes=1, retention_interval_ms=500, brotli_delay_ms=10**9)
    team = Team(node := cluster.start()[1], seed, tmp_path)
    page = visit_as(new_context().pages[0], node, "ada")
    team.back_up()
    events = [team.retention, team.remove_from_room, team.restore, team.recover]
    team.random.shuffle(events)
    for event in events:
        if event == team.recover:
            team.leave_a_copy_behind()
        wait_until_stored(page, team.is_mirrored_by)
        is_closed = team.random.random() < 0.6
        if is_closed:
            page.goto("about:blank")
        else:
            page.context.set_offline(True)
        for change in (*team.random.choices([team.post, team.edit, team.delete], k=5), event, team.post):
            change(team.random.choice(team.ROOMS))
        page.context.set_offline(False)
        if is_closed:
            page.goto(f"{node.url}/#/general")
        expect_live(page)
        if event == team.restore:  # It ends all logins.
            wait_until_stored(page, lambda rooms: not rooms)
            log_in(page, node, "ada")
        visible = team.visible()
        wait_until_stored(page, team.is_mirrored_by)
        # Without answers, the page shows what its memory has.
        release = hold_pages(page)
        for room in team.random.sample(team.ROOMS, len(team.ROOMS)):
            open_room(page, room)
            expect(page.locator(TEXTS)).to_have_text(visible.get(room, []))
        release()
        for room in visible:
            open_room(page, room)
            expect(page.locator(TEXTS)).to_have_text(visible[room])
