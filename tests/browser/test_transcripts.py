"""Transcripts open from a disk in a browser, and a member downloads them in the page."""

import zipfile
from concurrent.futures import ThreadPoolExecutor

import pytest
from playwright.sync_api import expect

from raftchat.chat.accounts.profiles import set_profile
from tests.browser.looks import PHONE, looks_right, photograph
from tests.support.browser.page import choose_for_room, visit_as
from tests.support.nodes.people import ask, register, token_of
from tests.support.storage.talk import Talk, texts_in

SCRIPT = "<script>document.title='ran'</script>"
ATTACK = """"'><img src=x onerror="document.title='ran'">"""
PIXEL = bytes.fromhex("47494638396101000100800000000000ffffff21f90401000000002c00000000010001000002024401003b")


def test_exported_pages_load_nothing_from_elsewhere_and_run_no_script(new_context, tmp_path):
    talk = Talk(tmp_path)
    talk.do(set_profile(talk.ids["bob"], display_name=ATTACK))
    svg = f'<svg xmlns="http://www.w3.org/2000/svg">{SCRIPT}</svg>'
    contents = {"page.html": SCRIPT, "logo.svg": svg, "feed.rss": f" {svg}", "README": f"x{SCRIPT}"}
    files = [talk.file(name, content.encode()) for name, content in contents.items()]
    root = talk.say("ada", f"{SCRIPT} [x](javascript:alert(1)) https://example.org/{'long' * 50}")
    talk.say("bob", ATTACK, to=root, Files=[*files, talk.file(f"{ATTACK}.gif", PIXEL) | {"Alt": ATTACK}])
    with ThreadPoolExecutor() as thread:  # Run it in another thread, because Playwright's event loop occupies this one.
        thread.submit(talk.export, "--person", "ada", "--from", "2023", "--to", "today").result()

    context, asked = new_context(offline=True, **PHONE), []
    context.on("request", lambda request: asked.append(request.url))
    page = context.pages[0]
    page.goto((tmp_path / "out/index.html").as_uri())
    looks_right(page)
    page.get_by_role("link", name="#a").click()
    expect(page.locator(".replies .text")).to_have_text(ATTACK)
    expect(page.locator("img")).to_have_js_property("naturalWidth", 1)
    assert (page.title(), page.locator("script, [onerror], [href^=javascript]").count()) == ("#a", 0)
    looks_right(page)
    for name, content in contents.items():
        page.get_by_role("link", name=name).click()
        expect(page.locator("body > pre")).to_have_text(content)
        page.go_back()
    assert {url.startswith((tmp_path / "out").as_uri()) for url in asked} == {True}


@pytest.mark.sampled(group="medium")
def test_member_downloads_a_period_and_a_thread(node, new_context):
    register(node, "ada")
    token = token_of(node, "ada")
    root = node.must_post("general", "question")
    ask(node, token, "POST", "/rooms/general", {"Message": "aside"})
    ask(node, token, "POST", "/rooms/general", {"Message": "answer", "ReplyTo": root, "ThreadOnly": True})
    page = visit_as(new_context(timezone_id="Asia/Tokyo").pages[0], node, "ada")

    def downloaded(button):
        with page.expect_download() as download:
            button.click()
        index = zipfile.ZipFile(download.value.path()).read("index.html").decode()
        assert "Asia/Tokyo" in index
        return texts_in(index)

    choose_for_room(page, "general", "More…", "Download messages")
    dialog = page.get_by_role("dialog", name="Download messages")
    button = dialog.get_by_role("button", name="Download")
    photograph(page, "transcript-dialog")
    dialog.get_by_label("From").fill("2999-01-01T00:00")
    button.click()
    expect(dialog).to_contain_text("The period ends before it begins.")
    dialog.get_by_label("Until").fill("")
    button.click()
    expect(dialog).to_contain_text("There are no messages in this period.")
    wide = page.viewport_size
    page.set_viewport_size(PHONE["viewport"])
    looks_right(page)
    photograph(page, "transcript-dialog-phone")
    page.set_viewport_size(wide)
    dialog.get_by_label("From").fill("")
    assert downloaded(button) == ["question", "answer", "aside"]
    (question := page.locator("#log .message", has_text="question")).hover()
    question.get_by_role("button", name="More actions").click()
    assert downloaded(page.get_by_role("menuitem", name="Download thread")) == ["question", "answer"]
    expect(page.locator("#snackbar")).to_contain_text("The download is ready.")
