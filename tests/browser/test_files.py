"""Files on the page: attached, kept, uploaded and shown. Also avatars and the logo."""

from __future__ import annotations

import base64
import io
import re
import wave
from collections.abc import Callable

import pytest
from playwright.sync_api import FilePayload, JSHandle, Locator, Page, Route, WebSocketRoute, expect

from tests.browser.looks import PHONE, looks_right
from tests.browser.messages import as_ada
from tests.browser.signing_up import ELSEWHERE
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, log_in, open_page, open_room, visit
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import device, register
from tests.support.waiting import wait_for

UPLOADS = re.compile(r"/files\?")
DOWNLOADS = re.compile(r"/files/[0-9a-f]{64}/")
PAINT = """async ([width, height, type]) => {
  const canvas = Object.assign(document.createElement("canvas"), { width, height });
  const paint = () => ["teal", "gold", "tomato"].forEach((fillStyle, n) =>
    Object.assign(canvas.getContext("2d"), { fillStyle }).fillRect(0, 0, width / (n + 1), height / (n + 1)));
  paint();
  if (type.startsWith("image")) return canvas.toDataURL(type).split(",")[1];
  const [recorder, parts] = [new MediaRecorder(canvas.captureStream(), { mimeType: type }), []];
  const painter = setInterval(paint, 30);
  recorder.ondataavailable = ({ data }) => data.size && parts.push(data) === 4 && recorder.stop();
  recorder.start(60);
  await new Promise((resolve) => (recorder.onstop = resolve));
  clearInterval(painter);
  return btoa(String.fromCharCode(...new Uint8Array(await new Blob(parts).arrayBuffer())));
}"""
STORED = "import('./web/files/blobs.js').then(({ StoredBlobs }) => new StoredBlobs().ids()).then(ids => ids.length)"
# An Exif block that says "turn by 90 degrees", followed by what stands for a location.
EXIF = b"Exif\0\0MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0my-home"


def file(name: str, data: bytes = b"some text", kind: str = "text/plain") -> FilePayload:
    return {"name": name, "mimeType": kind, "buffer": data}


def painted(page: Page, name: str, width: int, height: int, kind: str = "image/png") -> FilePayload:
    data = base64.b64decode(page.evaluate(PAINT, [width, height, kind]))
    if kind == "image/jpeg":
        data = data[:2] + b"\xff\xe1" + (len(EXIF) + 2).to_bytes(2) + EXIF + data[2:]
    return file(name, data, kind)


def silence(seconds: float = 0.5) -> FilePayload:
    with wave.open(data := io.BytesIO(), "wb") as sound:
        sound.setparams((1, 2, 8000, 0, "NONE", ""))
        sound.writeframes(bytes(int(16_000 * seconds)))
    return file("note.wav", data.getvalue(), "audio/wav")


def choose(page: Page, *files: FilePayload, button: str = "Attach files") -> None:
    with page.expect_file_chooser() as chooser:
        page.get_by_role("button", name=button).click()
    chooser.value.set_files(list(files))


def downloaded(link: Locator) -> tuple[str, bytes]:
    with link.page.expect_download() as download:
        link.click()
    return download.value.suggested_filename, download.value.path().read_bytes()


def test_files_are_shown_in_place_and_nothing_moves(new_context: NewContext, node: Node) -> None:
    page = new_context(arguments=ELSEWHERE, viewport={"width": 1440, "height": 900}).pages[0]
    page.goto(node.url.replace("127.0.0.1", "chat.test"))
    pictures = painted(page, "office.jpg", 2000, 1000, "image/jpeg"), painted(page, "plan.png", 600, 200)
    script = file("a&b #1.svg", b'<svg xmlns="http://www.w3.org/2000/svg" onload="alert(1)"/>', "image/svg+xml")
    choose(page, *pictures, painted(page, "clip.webm", 320, 180, "video/webm"), silence(), script)
    page.get_by_role("button", name="Alt text of office.jpg").click()
    page.keyboard.type("The new office\n")
    expect(page.locator('[data-upload="done"]')).to_have_count(5)
    looks_right(page)
    enter(page, "", "Ada")
    expect(page.locator("[data-id]").get_by_alt_text("The new office")).to_have_js_property("naturalHeight", 1600)
    photo = node.history("general")[0]["Files"][0]
    assert (photo["Width"], photo["Height"]) == (1000, 2000)
    assert b"my-home" not in node.get(f"/files/{photo['Preview']}/preview").raise_for_status().content
    for player in ("audio", "video"):
        page.locator(player).evaluate("player => { player.muted = true; return player.play(); }")
    assert downloaded(page.get_by_role("link", name=script["name"])) == (script["name"], script["buffer"])
    looks_right(page)

    page.get_by_role("link", name="plan.png").press("Enter")
    page.keyboard.press("ArrowLeft")
    expect(page.locator("#viewer")).to_contain_text("office.jpg1 of 2")
    looks_right(page)
    page.get_by_role("button", name="Show in full size").click()
    expect(page.locator("#viewer img")).to_have_js_property("naturalHeight", 2000)

    phone = new_context(arguments=ELSEWHERE, **PHONE).pages[0]
    held: list[Route] = []
    phone.route(DOWNLOADS, lambda route: held.append(route))
    phone.route("**/plan.png", lambda route: route.fulfill(status=404))
    phone.goto(node.url, wait_until="commit")
    before = phone.locator("file-list").bounding_box()
    phone.route("**/preview", lambda route: route.continue_())
    for route in held:
        route.continue_()
    expect(phone.get_by_alt_text("The new office")).to_have_js_property("naturalHeight", 1600)
    expect(phone.get_by_role("link", name="plan.png")).to_contain_text("was removed")
    assert phone.locator("file-list").bounding_box()["height"] == before["height"]
    choose(phone, pictures[1])
    expect(phone.locator('[data-upload="done"]')).to_be_visible()
    looks_right(phone)
    assert phone.request.delete(f"{node.url}/rooms/general/messages/{node.history('general')[0]['ID']}").ok
    expect(page.locator("#viewer")).to_be_hidden()

    for count, picture in enumerate(pictures, 1):
        choose(page, picture)
        enter(page, "", "Ada")
        expect(page.locator("[data-id] .file-picture")).to_have_count(count)
    page.get_by_role("link", name="plan.png").press("Enter")
    page.keyboard.press("ArrowLeft")
    expect(page.locator("#viewer")).to_contain_text("office.jpg1 of 2")


@pytest.mark.sampled(group="short")
def test_picture_that_fails_just_before_a_connection_is_loaded_again(new_context: NewContext, node: Node) -> None:
    page, streams, held = new_context().pages[0], list[WebSocketRoute](), list[Route]()
    page.route_web_socket("**/ws*", lambda stream: (stream.connect_to_server(), streams.append(stream)))
    page.route(DOWNLOADS, lambda route: held.append(route))
    visit(page, node)
    choose(page, painted(page, "plan.png", 600, 200))
    enter(page, "", "Ada")
    wait_for("its download", lambda: page.title() and held)  # Routes are served only during a call of Playwright.
    page.evaluate("late = []; draw = requestAnimationFrame; requestAnimationFrame = (run) => late.push(run); 0")
    page.route(DOWNLOADS, lambda route: route.fulfill(status=404), times=1)
    with page.expect_response(lambda answer: answer.request.method == "HEAD"):
        held[0].fulfill(status=404)
    page.route(DOWNLOADS, lambda route: route.continue_())
    streams[0].close()
    wait_for("a new connection", lambda: page.title() and streams[1:])
    expect(page.locator("#state")).to_have_attribute("data-state", "live")
    page.evaluate("requestAnimationFrame = draw; late.forEach((run) => run())")
    expect(page.locator("[data-id]").get_by_alt_text("plan.png")).to_have_js_property("naturalWidth", 600)


@pytest.mark.sampled(group="long")
def test_unsent_files_survive_reloads(new_context: NewContext, new_cluster: Callable[..., Cluster]) -> None:
    node = new_cluster(1, "--max-upload", "1MiB").start()[1]
    page = new_context(arguments=ELSEWHERE).pages[0]
    page.goto(node.url.replace("127.0.0.1", "chat.test"))
    node.must_post("general", "first")
    page.route(UPLOADS, lambda route: None)
    page.wait_for_selector('#state[data-state="live"]')
    enter(page, "second", "Ada")
    expect(page.locator("[data-id]")).to_have_count(2)
    choose(page, file("kept.txt"), file("cancelled.txt"), file("large.bin", bytes(2**20 + 1)))
    expect(page.locator("#error")).to_contain_text("large.bin is larger than 1.0")
    expect(page.get_by_role("progressbar")).to_have_count(2)
    page.get_by_role("button", name="Remove cancelled.txt").click()
    wait_for("one stored file", lambda: page.evaluate(STORED) == 1, 20)
    open_room(page, "other")
    expect(page.locator(".tray")).to_be_hidden()
    open_room(page, "general")
    page.reload()
    expect(page.locator(".tray bdi")).to_have_text(["kept.txt"])
    enter(page, "with a file")
    page.locator(".pending").get_by_role("button", name="Edit").click()
    expect(page.locator(".tray bdi")).to_have_text(["kept.txt"])
    page.click("#send")
    enter(page, "text does not wait")
    expect(page.locator("[data-id]")).to_have_count(3)

    page.route(UPLOADS, lambda route: route.fulfill(status=409, json={"detail": "Too many uploads."}))
    page.reload()
    expect(page.locator(".pending").get_by_role("alert")).to_have_text("Too many uploads.")
    looks_right(page)
    page.route(UPLOADS, lambda route: route.continue_())
    page.route("**/rooms/general", lambda route: route.fulfill(status=422, json={"code": "file_unknown"}), times=1)
    page.get_by_role("button", name="Upload kept.txt again").click()
    expect(page.locator(".pending")).to_contain_text("The upload has expired")
    with page.expect_request(UPLOADS):
        page.get_by_role("button", name="Try again").click()
    assert downloaded(page.get_by_role("link", name="Download kept.txt")) == ("kept.txt", b"some text")
    assert node.texts("general")[2:] == ["text does not wait", "with a file"]
    wait_for("no stored file", lambda: page.evaluate(STORED) == 0, 20)


@pytest.mark.sampled(group="long")
def test_avatar_logo_and_files_after_a_failover(new_context: NewContext, new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, "--auth", "required")
    for node in cluster:
        node.command = [*node.command, "--public-urls", ",".join(each.url for each in cluster)]
    home, other, _ = cluster.start()
    register(home, "Ada", Role="admin")
    page, guest = (new_context(arguments=ELSEWHERE).pages[0] for _ in range(2))
    log_in(page, home, "Ada")
    open_page(page, "profile")
    with page.expect_response(DOWNLOADS) as avatar:
        choose(page, painted(page, "me.png", 300, 400), button="Add picture")
    assert avatar.value.ok
    expect(page.locator("#account-facts .avatar")).to_have_css("background-color", "rgb(154, 160, 172)")
    open_page(page, "team")
    choose(page, painted(page, "logo.png", 400, 300), button="Add logo")
    expect(page.locator(".brand img")).to_have_js_property("naturalWidth", 256)
    guest.goto(other.url)
    expect(guest.locator(".brand img")).to_have_js_property("naturalWidth", 256)

    open_room(page, "general")
    home.kill()
    choose(page, painted(page, "plan.png", 600, 200), file("notes.txt"))
    enter(page, "from another node")
    picture = page.locator("[data-id]").get_by_alt_text("plan.png")
    expect(picture).to_have_js_property("naturalWidth", 600, timeout=60_000)
    assert downloaded(page.get_by_role("link", name="Download notes.txt")) == ("notes.txt", b"some text")
    page.get_by_role("link", name="notes.txt").first.click()
    expect(page.locator("#reader")).to_contain_text("some text")
    page.keyboard.press("Escape")
    looks_right(page)
    open_page(page, "profile")
    page.get_by_role("button", name="Remove picture").click()
    page.click("#confirm-yes")
    expect(page.locator("#account-facts .avatar")).to_have_css("background-image", "none")


@pytest.mark.sampled(group="medium")
def test_messages_that_were_written_offline_keep_their_order_around_a_photo(
    new_context: NewContext, node: Node
) -> None:
    page = as_ada(new_context().pages[0], node)
    photo, held = painted(page, "a.png", 40, 30), list[Route]()
    page.context.set_offline(True)
    enter(page, "before")
    choose(page, photo)
    for text in "photo", "after", "urgent":
        enter(page, text)
    expect(page.get_by_role("button", name="Send now")).to_have_count(2)
    page.route(UPLOADS, lambda route: held.append(route))
    page.context.set_offline(False)
    expect(page.locator("[data-id]")).to_have_count(1)
    page.get_by_role("button", name="Send now").last.click()
    expect(page.locator("[data-id]")).to_have_count(2)
    page.unroute(UPLOADS)
    expect(page.locator("[data-id]")).to_have_count(4)
    assert node.texts("general") == ["before", "urgent", "photo", "after"]


@pytest.mark.sampled(group="medium")
def test_sound_plays_on_in_another_room_until_it_is_closed_or_deleted(new_context: NewContext, node: Node) -> None:
    node.must_post("ops", "hello")
    page = as_ada(new_context(**PHONE).pages[0], node)
    choose(page, silence(120))
    page.click("#send")
    bar = page.get_by_role("region", name="Now playing")

    def play_and_leave() -> JSHandle:
        page.locator("#log [data-id]").get_by_role("button", name="Play").click()
        audio = page.locator("#log audio").element_handle()
        page.wait_for_function("audio => audio.currentTime > 0", arg=audio)
        open_room(page, "ops")
        expect(bar).to_be_visible()
        page.wait_for_function(
            "([audio, at]) => audio.currentTime > at + 0.3", arg=[audio, audio.evaluate("a => a.currentTime")]
        )
        return audio

    audio = play_and_leave()
    looks_right(page)
    bar.get_by_role("link", name="general").click()
    bar.get_by_role("button", name="Close").click()
    expect(bar).to_be_hidden()
    assert audio.evaluate("audio => audio.paused")

    audio = play_and_leave()
    device(node, "Ada")("DELETE", f"/rooms/general/messages/{node.history('general')[0]['ID']}")
    expect(bar).to_be_hidden()
    assert audio.evaluate("audio => audio.paused")
