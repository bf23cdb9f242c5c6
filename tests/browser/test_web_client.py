"""The web client in a real browser against a real node: post, see, find, lose the node and come back."""

from __future__ import annotations

import http.server
import re
import threading
from collections.abc import Iterator
from typing import ClassVar

import httpx2
import pytest
from playwright.sync_api import Page, expect

from tests.browser.hostile_texts import ATTACKS
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import create_room, enter, open_room, room_link, visit
from tests.support.nodes.cluster import Node
from tests.support.nodes.posting import post_all
from tests.support.plain import NO_TLS
from tests.support.sample import sample
from tests.support.waiting import wait_for

ROOMS = ATTACKS[::7]


def say(page: Page, text: str, user: str | None = None) -> None:
    if user is not None:
        page.fill("#user", user)
    page.fill("#message", text)
    page.press("#message", "Enter")
    expect(page.locator("#message")).to_have_value("")


def texts(page: Page) -> list[str]:
    return page.locator(".message .text").all_text_contents()


def test_what_is_posted_is_shown_here_and_in_another_tab(page: Page, node: Node) -> None:
    other = visit(page.context.new_page(), node)
    say(page, "hello", "Ada")
    expect(page.locator(".message .text")).to_have_text(["hello"])
    expect(other.locator(".message .text")).to_have_text(["hello"])
    expect(other.locator(".byline strong")).to_have_text(["Ada"])
    say(other, "hello yourself", "Grace")
    expect(page.locator(".message .text")).to_have_text(["hello", "hello yourself"])
    assert node.texts("general") == ["hello", "hello yourself"]
    page.reload()
    expect(page.locator(".message .text")).to_have_text(["hello", "hello yourself"])


@pytest.mark.sampled(group="short")
def test_what_a_closed_tab_could_not_send_its_duplicate_sends(new_context: NewContext, node: Node) -> None:
    """Both had the same name, as browsers copy what a tab has stored: each took it for its own, and nobody sent it."""
    context = new_context()
    context.add_init_script("const every = setInterval; window.setInterval = (call, ms) => every(call, ms / 100)")
    page = visit(context.pages[0], node)
    with page.expect_popup() as opened:
        page.evaluate("open(location.href)")  # copies it, too
    duplicate = opened.value
    duplicate.wait_for_selector('#state[data-state="live"]')
    page.route("**/rooms/general", lambda route: route.abort() if route.request.method == "POST" else route.continue_())
    enter(page, "hello", "Ada")
    expect(page.locator(".pending.sending")).to_have_count(1)
    page.close()
    expect(duplicate.locator(".message[data-id] .text")).to_have_text(["hello"])
    assert node.texts("general") == ["hello"]


@pytest.mark.sampled(group="short")
def test_lines_spaces_and_links_are_kept(page: Page, node: Node) -> None:
    node.must_post("general", "one\n  two\n\nhttps://example.org/a?b=1&c=2, and https://example.org.")
    expect(page.locator(".message .text")).to_have_count(1)
    assert texts(page) == ["one\n  two\n\nhttps://example.org/a?b=1&c=2, and https://example.org."]
    assert page.locator(".message .text p").evaluate("p => getComputedStyle(p).whiteSpace") == "pre-wrap"
    hrefs = [link.get_attribute("href") for link in page.locator(".text a").all()]
    assert hrefs == ["https://example.org/a?b=1&c=2", "https://example.org"]
    assert page.locator(".text a").first.get_attribute("rel") == "noopener noreferrer nofollow"


FOREIGN = "main :is(iframe, img:not(.entrance > .logo), script, svg:not(.icon), style, object)"
OUTER_HTML = "found => found.map((each) => each.outerHTML)"


@pytest.mark.sampled
def test_nothing_that_is_posted_runs(page: Page, node: Node) -> None:
    """As a text and a name, live and as history, and as a room: shown as it was written, but for Markdown's marks."""
    assert len(ATTACKS) >= 200

    def segment(name: str) -> str:
        return "".join(f"%{byte:02X}" for byte in name.replace("/", "∕").encode())

    page.locator("#message").fill("x")
    post_all(node, [("general", attack, attack) for attack in ATTACKS])
    post_all(node, [(segment(attack), "u", "m") for attack in ROOMS])
    for _ in range(2):
        page.locator("#scroll").focus()
        page.keyboard.press("End")
        for count in (60, 160, len(ATTACKS)):
            page.locator("#scroll").evaluate("element => element.scrollTop = 0")
            expect(page.locator(".message[data-id]").nth(count - 1)).to_be_attached()
        marks = str.maketrans("", "", "*`")
        said = [re.sub(r"\[(\w+)\]\(https:[^()]+\)", r"\1", m["Message"]) for m in node.history("general")]
        plain = [text.removeprefix("> ").translate(marks) for text in said]
        assert [text.translate(marks) for text in texts(page)] == plain
        names = set(page.locator(".byline strong").all_text_contents())
        assert names <= set(ATTACKS)
        expect(page.locator("#rooms a")).to_have_count(1 + len(ROOMS))
        for address in page.locator(".text a").evaluate_all("all => all.map((link) => link.getAttribute('href'))"):
            assert (address or "").startswith("https://")
        assert page.eval_on_selector_all(FOREIGN, OUTER_HTML) == []
        for room in sample(page.locator("#rooms a").all(), 4, "hostile rooms"):
            room.click()
        assert page.evaluate("typeof attacked") == "undefined"
        visit(page, node, "/#general")
        page.reload()
    injected = "const s = document.createElement('script'); s.textContent = 'attacked = 1'; document.body.append(s)"
    assert page.evaluate(f"try {{ {injected} }} catch (error) {{ String(error) }}; typeof attacked") == "undefined"


@pytest.mark.sampled(group="short")
def test_rooms_are_found_made_and_counted(page: Page, node: Node) -> None:
    for n in range(12):
        node.must_post(f"room {n}", "x")
    expect(page.locator("#rooms a")).to_have_count(13)
    expect(room_link(page, "room 3")).to_have_accessible_name("room 3, 1 unread")
    page.click("#to-browse")
    page.fill("#browse-name", "room 1")
    expect(page.locator("#browse-rooms .name")).to_have_text(["room 1", "room 10", "room 11"])
    page.locator("#browse-rooms .name").first.click()
    expect(page.locator("#title")).to_have_text("room 1")
    open_room(page, "größe / ?")
    create_room(page, "new & shiny")
    expect(page.locator("#empty")).to_be_visible()
    say(page, "first", "Ada")
    assert node.get("/rooms/new%20%26%20shiny").json()[0]["Message"] == "first"
    expect(page.locator('#rooms a[aria-current="page"] .name')).to_have_text(["new & shiny"])
    page.go_back()
    expect(page.locator("#empty")).to_have_text("The room name contains '/'.")
    expect(page.locator("#rooms .name", has_text="größe")).to_have_count(0)
    page.locator("#rooms a", has_text="room 3").click()
    expect(page.locator("#title")).to_have_text("room 3")
    expect(room_link(page, "room 3")).to_have_accessible_name("room 3")


@pytest.mark.sampled(group="short")
def test_a_name_that_cannot_be_one_is_told_before_anything_is_sent(page: Page) -> None:
    page.fill("#message", "without a name")
    page.press("#message", "Enter")
    expect(page.locator("#error")).to_contain_text("Enter a name")
    page.fill("#user", "u" * 200 + "ü" * 50)
    page.press("#message", "Enter")
    expect(page.locator("#error")).to_contain_text("at most 255")
    expect(page.locator("#message")).to_have_value("without a name")
    page.fill("#user", "Ada")
    page.press("#message", "Enter")
    expect(page.locator(".message .text")).to_have_text(["without a name"])
    expect(page.locator("#error")).to_be_hidden()


@pytest.mark.sampled(group="short")
def test_when_the_node_restarts_the_page_comes_back_and_misses_nothing(page: Page, node: Node) -> None:
    say(page, "before", "Ada")
    expect(page.locator(".message[data-id]")).to_have_count(1)
    node.stop()
    expect(page.locator("#state")).to_have_attribute("data-state", "closed")
    say(page, "meanwhile")
    expect(page.locator(".pending.sending .why")).to_contain_text("cannot be reached")
    node.start()
    node.wait_ready()
    node.must_post("general", "posted while the page was away")
    expect(page.locator("#state")).to_have_attribute("data-state", "live", timeout=30_000)
    expect(page.locator(".pending")).to_have_count(0)
    assert sorted(node.texts("general")) == ["before", "meanwhile", "posted while the page was away"]
    expect(page.locator(".message .text")).to_have_text(node.texts("general"))


@pytest.mark.sampled(group="short")
def test_a_room_that_was_removed_is_not_listed_any_more_when_the_page_comes_back(page: Page, node: Node) -> None:
    for room in ("goes", "stays"):
        node.must_post(room, "x")
    expect(page.locator("#rooms .name")).to_have_text(["general", "goes", "stays"])
    assert httpx2.delete(f"{node.url}/rooms/goes", verify=NO_TLS).status_code == 204
    node.stop()
    expect(page.locator("#state")).to_have_attribute("data-state", "closed")
    node.start()
    expect(page.locator("#state")).to_have_attribute("data-state", "live", timeout=30_000)
    expect(page.locator("#rooms .name")).to_have_text(["general", "stays"])


def test_enter_sends_and_shift_enter_does_not(page: Page) -> None:
    page.fill("#user", "Ada")
    page.locator("#message").press_sequentially("one")
    page.press("#message", "Shift+Enter")
    page.locator("#message").press_sequentially("two")
    page.press("#message", "Enter")
    expect(page.locator(".message .text")).to_have_text(["one\ntwo"])


@pytest.mark.sampled(group="short")
def test_it_can_be_used_with_the_keyboard_and_is_named_for_readers(page: Page, node: Node) -> None:
    node.must_post("general", "hello")
    expect(page.get_by_role("log")).to_contain_text("hello")
    assert page.get_by_label("Message to general").count() == 1
    assert page.get_by_role("navigation", name="Rooms").count() == 1
    for field in page.locator(":is(input, textarea, button, select):visible").all():
        name = field.evaluate(
            "e => e.ariaLabel || [...(e.labels ?? [])].map(l => l.textContent).join('') || e.textContent"
        )
        assert name.strip(), field
    page.get_by_role("link", name="general").focus()
    page.keyboard.press("Enter")
    expect(page.locator("#title")).to_have_text("general")


@pytest.mark.sampled(group="short")
def test_on_a_phone_the_rooms_are_a_drawer_and_nothing_sticks_out(new_context: NewContext, node: Node) -> None:
    node.must_post("general", "a-very-long-word-" * 40)
    node.must_post("ops", "x")
    context = new_context(viewport={"width": 360, "height": 640}, has_touch=True)
    page = visit(context.pages[0], node)
    expect(page.locator(".message")).to_have_count(1)
    assert page.evaluate("document.documentElement.scrollWidth") == 360
    expect(page.locator("#side")).to_be_hidden()
    page.tap("#menu")
    expect(page.locator("#side")).to_be_visible()
    page.keyboard.press("Escape")
    expect(page.locator("#side")).to_be_hidden()
    page.tap("#menu")
    page.locator("#rooms a", has_text="ops").tap()
    expect(page.locator("#side")).to_be_hidden()
    expect(page.locator("#title")).to_have_text("ops")
    for scheme in ("light", "dark"):
        page.emulate_media(color_scheme=scheme)
        background = page.evaluate("getComputedStyle(document.body).backgroundColor")
        brightness = sum(int(part) for part in background.removeprefix("rgb(").removesuffix(")").split(","))
        assert (brightness > 382) == (scheme == "light")


@pytest.mark.sampled(group="short")
@pytest.mark.parametrize(("width", "height"), [(390, 844), (1280, 800)])
def test_long_names_and_words_push_nothing_off_the_page(
    new_context: NewContext, node: Node, width: int, height: int
) -> None:
    room = "r" * 255
    assert node.post(room, "w" * 5000, user="u" * 255).status_code == 201
    page = visit(new_context(viewport={"width": width, "height": height}).pages[0], node, f"/#{room}")
    expect(page.locator(".message")).to_have_count(1)
    assert page.evaluate("document.documentElement.scrollWidth") == width
    for part in ("#title", "#state", ".message .text", ".byline time", "#message", "#send"):
        box = page.locator(part).bounding_box()
        assert box is not None, part
        assert 0 <= box["x"] <= box["x"] + box["width"] <= width, part
    say(page, "v" * 5000, "n" * 255)
    expect(page.locator(".message")).to_have_count(2)
    assert page.evaluate("document.documentElement.scrollWidth") == width
    assert page.evaluate("document.querySelector('#scroll').scrollWidth") <= width


class _Prefix(http.server.BaseHTTPRequestHandler):
    """A proxy that strips `/chat/` from paths; of WebSockets it knows nothing."""

    target: ClassVar[str]
    protocol_version = "HTTP/1.1"

    def _pass_on(self) -> None:
        size = int(self.headers.get("Content-Length") or 0)
        path = self.path.removeprefix("/chat")
        inside = self.path.startswith("/chat/") and "upgrade" not in self.headers.get("Connection", "").lower()
        answer = (
            httpx2.request(self.command, self.target + path, content=self.rfile.read(size), verify=NO_TLS)
            if inside
            else None
        )
        self.send_response(answer.status_code if answer else 404)
        for name, value in answer.headers.items() if answer else ():
            if name not in ("content-length", "connection", "date", "content-encoding"):
                self.send_header(name, value)
        body = answer.content if answer else b""
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = _pass_on

    def log_message(self, format: str, *arguments: object) -> None:
        pass


@pytest.fixture
def behind_a_prefix(node: Node) -> Iterator[str]:
    handler = type("Handler", (_Prefix,), {"target": node.url})
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/chat/"
        server.shutdown()


@pytest.mark.sampled(group="short")
def test_it_works_behind_a_prefix(new_context: NewContext, node: Node, behind_a_prefix: str) -> None:
    node.must_post("general", "hello")
    node.must_post("ops", "hello")
    page = new_context().pages[0]
    page.goto(behind_a_prefix)
    expect(page.locator(".message .text")).to_have_text(["hello"])
    expect(page.locator("#rooms .name")).to_have_text(["general", "ops"])
    say(page, "from behind", "Ada")
    expect(page.locator(".message .text")).to_have_text(["hello", "from behind"])
    wait_for("posted", lambda: node.texts("general") == ["hello", "from behind"], 60)
