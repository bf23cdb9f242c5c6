"""Writing and finding on the page: the real clipboard, undo, keys, an input method, a phone, and the chips."""

from __future__ import annotations

import re

import httpx2
import pytest
from playwright.sync_api import Locator, Page, expect

from tests.browser.looks import assert_accessible
from tests.browser.messages import Colleague, as_ada
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, open_room, room_link
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import register, token_of

COPY = """(kinds) => {
  const fill = (event) => {
    event.preventDefault();
    for (const [kind, text] of Object.entries(kinds)) event.clipboardData.setData(kind, text);
  };
  addEventListener("copy", fill, { once: true });
  return document.execCommand("copy");
}"""
RICH = """<p style="color: red">See <a href="https://a.example/plan">the plan</a> :white_check_mark:</p>
<img src="fetched.png" onerror="alert(1)"><link rel="stylesheet" href="fetched.css"><style>p {color: red}</style>
<script>alert(1)</script><ul><li>one</li><li><code>:tada:</code></li></ul>"""
PLAIN = "See the plan :white_check_mark:\none\n:tada:"
MARKDOWN = "See [the plan](https://a.example/plan) ✅\n\n- one\n- `:tada:`\n"


def paste(page: Page, plain: str, html: str = "", keys: str = "Control+v") -> None:
    assert page.evaluate(COPY, {"text/plain": plain} | ({"text/html": html} if html else {}))
    page.press("#message", keys)


def last_text(page: Page) -> Locator:
    return page.locator("#log [data-id] .text").last


def test_pasted_rich_text_becomes_markdown_that_can_be_undone_and_fetches_nothing(page: Page) -> None:
    asked: list[str] = []
    page.on("request", lambda request: asked.append(request.url.rpartition("/")[2].partition(".")[0]))
    field = page.locator("#message")
    paste(page, PLAIN, RICH)
    expect(field).to_have_value(MARKDOWN)
    assert {"pasting", "emoji-names"} <= set(asked)
    assert "fetched" not in asked
    field.press("Control+z")
    expect(field).to_have_value(PLAIN)
    field.press("Control+z")
    expect(field).to_have_value("")
    field.press("Control+Shift+z")
    expect(field).to_have_value(PLAIN)
    field.fill("")
    paste(page, PLAIN, RICH)
    page.get_by_role("button", name="Use plain text").press("Enter")
    expect(field).to_have_value(PLAIN)
    field.fill("the plan")
    field.press("Control+a")
    paste(page, "https://a.example/")
    expect(field).to_have_value("[the plan](https://a.example/)")


@pytest.mark.sampled(group="short")
def test_readers_see_the_characters_that_were_pasted_or_typed(page: Page) -> None:
    field = page.locator("#message")
    page.fill("#user", "ada")
    held = []
    page.route("**/pasting.*", lambda route: held.append(route))
    with page.expect_request("**/pasting.*"):
        paste(
            page, "106 rows. Write to us.", '10<sup>6</sup> rows. Write to <a href="mailto:it@harbour.example">us</a>.'
        )
    # Neither typing on nor sending gets ahead of the conversion.
    page.keyboard.type(" Thanks\n")
    held[0].continue_()
    expect(last_text(page)).to_have_text("10⁶ rows. Write to us (it@harbour.example). Thanks")
    expect(last_text(page).get_by_role("link")).to_have_attribute("href", "mailto:it@harbour.example")

    line = "echo `date` \\* 2"
    field.fill("run `` now")
    field.evaluate("field => field.setSelectionRange(5, 5)")
    paste(page, line)
    expect(field).to_have_value(f"run `` {line} `` now")
    field.fill("")
    paste(page, "rm *tmp*")
    page.get_by_role("button", name="Keep every character").click()
    field.press("Enter")
    expect(last_text(page)).to_have_text("rm *tmp*")

    field.fill("1. März\n1. April\n01) Mai")
    field.press("Enter")
    expect(last_text(page).locator('li[value="1"]')).to_have_text(["März", "April", "Mai"])
    expect(last_text(page).locator("li").last).to_have_css("list-style-type", '"01) "')


@pytest.mark.deep
def test_plain_paste_and_code_keep_their_text_and_a_long_list_is_converted(page: Page) -> None:
    field = page.locator("#message")
    paste(page, PLAIN, RICH)
    expect(field).to_have_value(MARKDOWN)  # From here on, a conversion would not wait for the network.
    for before, keys in (("", "Control+Shift+v"), ("```\n", "Control+v")):
        field.fill(before)
        paste(page, PLAIN, RICH, keys)
        page.keyboard.type("!")
        expect(field).to_have_value(f"{before}{PLAIN}!")
    field.fill("")
    paste(page, "a\n" * 2000, "<ul>" + "<li>a" * 2000)
    expect(field).to_have_value("- a\n" * 2000)
    field.press("Control+z")
    expect(field).to_have_value("a\n" * 2000)


@pytest.mark.deep
def test_fences_lists_marks_and_their_help_work_by_keyboard(new_context: NewContext, node: Node) -> None:
    page = as_ada(new_context().pages[0], node)
    field, keyboard = page.locator("#message"), page.keyboard
    field.press_sequentially("```py\nx = 1 :tada:\n")
    expect(page.locator("#hint")).to_contain_text("Enter starts a new line")
    assert_accessible(page)
    keyboard.type("```\n")
    expect(last_text(page).locator("pre")).to_have_text("x = 1 :tada:")
    keyboard.type("```\nopen")
    keyboard.press("Control+Enter")
    expect(last_text(page).locator("pre")).to_have_text("open")

    keyboard.type("1. one")
    for key in ("Control+b", "End", "Shift+Enter", "Control+i", *"two", "Control+i", "Shift+Enter", "Shift+Enter"):
        keyboard.press(key)
    keyboard.type(":male-technologist:")
    expect(field).to_have_value("1. **one**\n2. _two_\n👨‍💻")
    keyboard.press("Control+/")
    expect(page.get_by_role("dialog", name="Formatting and shortcuts")).to_contain_text("Ctrl+B")
    assert_accessible(page)
    keyboard.press("Escape")
    expect(field).to_be_focused()


@pytest.mark.deep
def test_a_phone_continues_lists_and_an_input_method_keeps_its_text(new_context: NewContext, node: Node) -> None:
    context = new_context(viewport={"width": 390, "height": 844}, is_mobile=True, has_touch=True)
    page = as_ada(context.pages[0], node)
    field, method = page.locator("#message"), context.new_cdp_session(page)
    field.press_sequentially("- a\n")
    for composed, done in (("にほ", "日本"), (":tada:", ":tada:")):
        method.send("Input.imeSetComposition", {"text": composed, "selectionStart": 2, "selectionEnd": 2})
        expect(field).to_have_value(re.compile(f"{composed}$"))
        method.send("Input.insertText", {"text": done})
    expect(field).to_have_value("- a\n- 日本🎉")


@pytest.mark.sampled(group="short")
def test_a_typed_display_name_is_shown_once_and_a_namesake_is_offered(new_context: NewContext, node: Node) -> None:
    for user, name in (("priya", "Priya Nair"), ("ps", "Priya Shah")):
        register(node, user)
        headers = {"Authorization": f"Bearer {token_of(node, user)}"}
        httpx2.put(f"{node.url}/me/profile", json={"DisplayName": name}, headers=headers).raise_for_status()
    page = as_ada(new_context().pages[0], node)
    field = page.locator("#message")
    field.fill("@Priya Shah please look")
    expect(page.locator("#hint")).to_contain_text("@Priya Shah notifies Priya Nair.")
    page.set_viewport_size({"width": 360, "height": 700})
    expect(page.get_by_role("button", name="Mention Priya Shah")).to_be_visible()
    close_is_beside = """() => {
      const [offer, close] = [...document.querySelectorAll("#hint button")].map((each) => each.getBoundingClientRect());
      return close.top < offer.bottom;
    }"""
    page.wait_for_function(close_is_beside)
    field.fill("@Priya Nair please look")
    field.press("Enter")
    expect(last_text(page)).to_have_text("@Priya Nair please look")
    expect(last_text(page).locator(".mention")).to_have_text("@Priya Nair")


@pytest.mark.deep
def test_hints_mend_a_mention_and_send_a_log_as_a_file_and_a_draft_marks_its_room(
    new_context: NewContext, node: Node
) -> None:
    register(node, "Ben Okafor")
    page = as_ada(new_context().pages[0], node)
    field = page.locator("#message")
    field.press_sequentially("@Ben can you")
    expect(page.locator("#hint")).to_contain_text("@Ben notifies nobody.")
    assert_accessible(page)
    page.get_by_role("button", name="Mention Ben Okafor").press("Enter")
    page.keyboard.type(" look: ")
    log = "ERROR no space :x:\n" * 2300
    paste(page, log)
    page.get_by_role("button", name="Send as a file").press("Enter")
    expect(last_text(page).locator(".mention")).to_have_text("@Ben Okafor")
    expect(field).to_have_value("")
    (post,) = httpx2.get(f"{node.url}/rooms/general").json()
    assert post["Message"] == "@Ben Okafor can you look:"
    assert httpx2.get(f"{node.url}/files/{post['Files'][0]['Hash']}/message.txt").text == log

    field.fill("unsent")
    open_room(page, "other")
    expect(room_link(page, "general")).to_have_accessible_name("general, draft")
    page.reload()
    expect(room_link(page, "general")).to_have_accessible_name("general, draft")
    open_room(page, "general")
    enter(page, "sent")
    open_room(page, "other")
    expect(room_link(page, "general")).to_have_accessible_name("general")


@pytest.mark.deep
def test_people_and_rooms_become_chips_and_results_show_their_files(new_context: NewContext, node: Node) -> None:
    mei = Colleague(node, "Mei Lin")
    for text in ("never rm -rf /", "rm is fine", "the plan"):
        mei.say(text)
    node.must_post("ops", "another plan")
    page = as_ada(new_context(timezone_id="Europe/Berlin").pages[0], node)
    with page.expect_file_chooser() as chooser:
        page.get_by_role("button", name="Attach files").click()
    chooser.value.set_files({"name": "My%20Plan.pdf", "mimeType": "application/pdf", "buffer": b"%PDF-"})
    page.press("#message", "Enter")
    expect(page.locator("#log [data-id] .file-card")).to_be_visible()
    field, results = page.locator("#switcher-name"), page.locator("#switcher .result")
    page.keyboard.press("Control+k")
    with page.expect_request(re.compile("search.*time_zone=Europe%2FBerlin")):
        field.fill("plan")
    expect(results).to_have_count(3)
    expect(results.locator(".file-card")).to_have_text(re.compile(r"My%20Plan\.pdf\s*5\sB"))
    field.press_sequentially(" from:Mei L")
    expect(page.get_by_role("option", name="from Mei Lin")).to_have_attribute("aria-selected", "true")
    assert_accessible(page)
    field.press("Enter")
    expect(results.locator("p")).to_have_text(["the plan"])
    field.press_sequentially("in: ~op")
    field.press("Tab")
    expect(page.locator("#switcher .chips button")).to_have_text(["from Mei Lin", "in #ops"])
    expect(results).to_have_count(0)
    page.get_by_role("button", name="Remove the filter: from Mei Lin").press("Enter")
    expect(results.locator("p")).to_have_text(["another plan"])
    assert_accessible(page)
    field.fill("")
    field.press("Backspace")
    field.fill("from:Zed")
    expect(page.locator("#switcher-status")).to_contain_text("Nobody is called “Zed”.")
    field.fill("rm -rf")
    expect(results).to_have_count(2)
    page.get_by_role("button", name='Search for "rm -rf"').press("Enter")
    expect(results.locator("p")).to_have_text(["never rm -rf /"])


@pytest.mark.sampled(group="short")
@pytest.mark.parametrize(("arrives", "sent"), [(True, "done 🎉 and 🚀"), (False, "done :tada: and :rocket:")])
def test_sending_waits_a_limited_time_for_the_emoji_names(page: Page, arrives: bool, sent: str) -> None:
    held = []
    page.route(re.compile("emoji-(list|names)"), lambda route: held.append(route))
    page.reload()
    page.wait_for_selector('#state[data-state="live"]')
    page.fill("#user", "ada")
    page.locator("#message").press_sequentially("done :tada: and :rocket:\n")
    assert held
    for route in held if arrives else ():
        route.continue_()
    expect(last_text(page)).to_have_text(sent, timeout=20_000)
