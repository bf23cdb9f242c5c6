"""People connect assistants by OAuth: the official MCP clients, the consent page, and the team's switch."""

import contextlib
import re
from urllib.parse import urlencode

import httpx2
import pytest
from playwright.sync_api import expect

from tests.browser.looks import PHONE, looks_right
from tests.support.browser.page import open_page, visit_as
from tests.support.nodes.people import PASSWORD, ask, register, token_of
from tests.support.nodes.round_robin import round_robin
from tests.support.server.mcp import request
from tests.support.server.oauth import CALLBACK, Assistant, parameters_of
from tests.support.stand_ins.assistants import PROGRAMS, assistant, tell
from tests.support.stand_ins.authenticator import app_code
from tests.support.stand_ins.oidc_provider import SECRET, serving


def submit_login(page, user):
    page.locator("#login").get_by_label("Name").fill(user)
    page.locator("#login").get_by_label("Password").fill(PASSWORD)
    page.keyboard.press("Enter")


def answer(page, button):
    """Click it, and return the parameters with which the browser reaches the assistant."""
    page.get_by_role("button", name=button).click()
    page.wait_for_url(f"{CALLBACK}?*")
    return parameters_of(page.url)


def popup_of(context, url):
    """Open the URL as an assistant in a web page does."""
    context.route("https://assistant.example/**", lambda route: route.fulfill(content_type="text/html", body="Helper"))
    (page := context.pages[0]).goto("https://assistant.example/")
    with page.expect_popup() as opened:
        page.evaluate("(url) => void (window.popup = open(url, 'login', 'popup,width=500,height=700'))", url)
    return opened.value


def has_opener(page):
    return page.evaluate("window.opener !== null")


def test_a_logins_popup_keeps_its_opener_but_loses_it_when_it_shows_the_chat(node, new_context):
    register(node, "ada", Role="admin")
    ask(node, token_of(node, "ada"), "PUT", "/team/assistants", {"OAuth": True})
    with httpx2.Client(base_url=node.url, timeout=30) as http:
        url, editor = f"{node.url}/login/oauth/authorize?", Assistant(http, callback="editor://maker.editor/back")
        page = popup_of(new_context(service_workers="allow"), url + Assistant(http).query())
    submit_login(page, "ada")
    assert "code" in answer(page, "Allow")
    assert has_opener(page)

    page.evaluate("(url) => location.assign(url)", url + editor.query())
    expect(page.locator("#connect-who")).to_contain_text("A program on this computer (editor://maker.editor)")
    looks_right(page)
    assert has_opener(page)
    page.evaluate("location.hash = '#/general'")
    page.wait_for_url(f"{node.url}/#/general")
    assert not has_opener(page)


PRESS_ALLOW = """async (name) => {
  while (document.querySelector("#connect-name")?.textContent !== name) await new Promise(requestAnimationFrame);
  document.querySelector("#connect [type=submit]").click();
}"""
"""Presses it as soon as the page names this assistant. Playwright's own click would wait until it is enabled."""


def test_allow_ignores_a_click_just_after_the_request_was_swapped_or_the_window_got_the_focus(node, new_context):
    register(node, "ada", Role="admin")
    ask(node, ada := token_of(node, "ada"), "PUT", "/team/assistants", {"OAuth": True})
    with httpx2.Client(base_url=node.url, timeout=30) as http:
        first, second = (f"{node.url}/?connect#//connect/{Assistant(http, name).query()}" for name in ("One", "Two"))
    page = popup_of(context := new_context(), first)
    submit_login(page, "ada")
    expect(allow := page.get_by_role("button", name="Allow")).to_be_enabled()
    context.pages[0].evaluate("(url) => void (window.popup.location = url)", second)
    page.evaluate(PRESS_ALLOW, "Two")
    expect(allow).to_be_enabled()
    page.evaluate(f"dispatchEvent(new Event('focus')), ({PRESS_ALLOW})('Two')")
    assert "code" in answer(page, "Allow")
    assert ask(node, ada, "GET", "/team/assistants")["Connected"] == 1


def test_an_assistants_post_has_a_byline_of_its_own_with_a_tag(node, new_context):
    register(node, "ada", Role="admin")
    ask(node, ada := token_of(node, "ada"), "POST", "/rooms/general", {"Message": "I write this myself."})
    arguments = {"RoomName": "general", "Message": "Here is the summary."}
    ask(node, ada, "POST", "/mcp", request("tools/call", name="post", arguments=arguments))
    page = visit_as(new_context().pages[0], node, "ada")
    expect(page.locator(".byline")).to_have_text(
        [re.compile(r"ada(?!.*via)", re.S), re.compile(r"ada\s*via assistant")]
    )
    looks_right(page)


@pytest.mark.sampled(group="long")
@pytest.mark.parametrize("prefix", ["", pytest.param("/chat", marks=pytest.mark.deep)])
def test_official_clients_connect_through_a_second_factor_and_refresh_in_a_failover(three_nodes, new_context, prefix):
    node, programs = three_nodes[1], []
    register(node, "ada", Role="admin")
    ask(node, ada := token_of(node, "ada"), "PUT", "/team/profile", {"Closed": True})
    ask(node, ada, "PUT", "/team/assistants", {"OAuth": True})
    ask(node, ada, "POST", "/rooms/general", {"Message": "hello"})
    with round_robin(three_nodes) as url, contextlib.ExitStack() as stack:
        for name in PROGRAMS:
            programs.append(program := stack.enter_context(assistant(name, f"{url}{prefix}/mcp")))
            register(node, name, token=ada)
            secret = ask(node, login := token_of(node, name), "POST", "/me/totp", {"Password": PASSWORD})["Secret"]
            ask(node, login, "PUT", "/me/totp", {"Code": app_code(secret)})

            page = new_context().pages[0]
            page.goto(program.stdout.readline())
            submit_login(page, name)
            page.get_by_label("Code", exact=True).fill(app_code(secret, 1))
            page.keyboard.press("Enter")
            expect(page.locator("#connect-name")).to_have_text(f"{name} helper")
            expect(page.locator("#connect-who")).to_contain_text("A program on this computer")
            page.get_by_label("It may also post").check()
            page.get_by_role("button", name="Allow").click()
            assert tell([program], "before") == ["posted"]
            page.close()

        three_nodes[node.get("/readyz").json()["Leader"]].kill()
        assert tell(programs, "refresh") == ["refreshed"] * 2
        assert tell(programs, "after") == ["posted"] * 2
    survivor = next(each for each in three_nodes if each.running())
    posts = [(each["User"], each["Message"]) for each in ask(survivor, ada, "GET", "/rooms/general")[1:]]
    assert sorted(posts) == [(name, text) for name in PROGRAMS for text in ("after", "before")]


def test_person_sets_up_a_second_factor_then_denies_allows_and_revokes_an_assistant(node, new_context):
    register(node, "ada", Role="admin")
    register(node, "bob")
    for room in ("general", "plans"):
        node.must_post(room, "hello")
    admin = visit_as(new_context().pages[0], node, "ada")
    open_page(admin, "assistants")
    admin.get_by_role("button", name="Turn on").click()
    expect(admin.locator("#assistants-url-value")).to_have_value(f"{node.url}/mcp")
    expect(admin.locator("#assistants-warning")).to_have_count(0)
    looks_right(admin)
    secret = ask(node, ada := token_of(node, "ada"), "POST", "/me/totp", {"Password": PASSWORD})["Secret"]
    ask(node, ada, "PUT", "/me/totp", {"Code": app_code(secret)})
    ask(node, ada, "PUT", "/team/factors", {"Required": "everybody"})

    with httpx2.Client(base_url=node.url, timeout=30) as http:
        helper = Assistant(http, name := f"<img src=x onerror=alert(1)>{'W' * 50}")
        page, url = new_context(**PHONE).pages[0], f"{node.url}/login/oauth/authorize?{helper.query()}"
        page.route(
            f"{CALLBACK}?*", lambda route: route.fulfill(content_type="text/html", body=f'<a href="{url}">Again</a>')
        )
        page.goto(url)
        submit_login(page, "bob")
        page.click("#add-app")
        page.get_by_label("Your password").fill(PASSWORD)
        page.keyboard.press("Enter")
        page.get_by_label("The app’s code").fill(app_code(page.locator("#totp-secret-value").input_value()))
        page.keyboard.press("Enter")
        page.get_by_role("button", name="I have saved them").click()
        expect(page.locator("#connect-name")).to_have_text(name)
        assert answer(page, "Deny") == {"error": "access_denied", "iss": node.url, "state": "a b&ü"}

        page.get_by_role("link", name="Again").click()  # From another site, so this request lacks the cookie.
        expect(page.locator("#connect-who")).to_have_text("assistant.example wants to read the chat as bob.")
        page.get_by_label("Only the rooms that I choose").check()
        page.get_by_role("button", name="Allow").click()
        expect(page.locator("#connect-status")).to_have_text("Choose at least one room.")
        page.locator("#connect").get_by_label("plans").check()
        page.locator("#connect").get_by_label("raft-chat (direct)").check()  # It has the alert about the new factor.
        looks_right(page)
        page.set_viewport_size({"width": 1280, "height": 900})
        assert helper.works(tokens := helper.redeem(answer(page, "Allow")["code"]))

        page.goto(f"{node.url}/#//account")
        row = page.locator("#own-sessions li", has_text=f"{name} (assistant.example)")
        expect(row).to_contain_text(re.compile(r"Read-only API token for direct messages \(.*raft-chat.*\), plans"))
        expect(row).to_contain_text("Last seen in the network 127.0.0.0/24")
        row.get_by_role("button").click()
        page.locator("dialog[open]").get_by_role("button", name="Revoke").click()
        expect(row).to_have_count(0)
        assert not helper.works(tokens)

        # The end of a host's name says whose it is, so it must not lie beyond the screen.
        lookalike = Assistant(http, name, f"https://assistant.example{'.w' * 60}.test/")
        page.goto(f"{node.url}/login/oauth/authorize?{lookalike.query()}")
        expect(page.locator("#connect-who")).to_contain_text(".w.test wants")
        assert page.locator("#connect-page").evaluate("(page) => page.scrollWidth <= page.clientWidth")
        ask(node, ada, "PUT", "/team/assistants", {"OAuth": False})
        page.get_by_role("button", name="Allow").click()
        expect(page.locator("#connect-status")).to_contain_text("No administrator has allowed assistants")


@pytest.mark.deep
def test_single_sign_on_in_a_popup_returns_to_a_long_request_also_after_a_cancelled_attempt(
    tmp_path, new_cluster, new_context
):
    (tmp_path / "secret").write_text(SECRET)
    client = ("--oidc-client-id", "chat", "--oidc-client-secret-file", str(tmp_path / "secret"))
    with serving() as provider:
        node = new_cluster(
            1, "--auth", "required", "--oidc-issuer", provider.issuer, "--oidc-allow-everybody", *client
        ).start()[1]
        register(node, "ada", Role="admin")
        ask(node, token_of(node, "ada"), "PUT", "/team/assistants", {"OAuth": True})
        with httpx2.Client(base_url=node.url, timeout=30) as http:
            query = Assistant(http).query(state="s" * 4000)

        def sign_on(route):
            returned = urlencode(provider.authorize(route.request.url, "1", preferred_username="ann"))
            route.fulfill(content_type="text/html", body=f'<a href="{node.url}/login/oidc/callback?{returned}">Go</a>')

        context = new_context()
        context.route(f"{provider.issuer}/auth?*", sign_on)
        page = popup_of(context, f"{node.url}/login/oauth/authorize?{query}")
        page.get_by_role("button", name="Continue with single sign-on").click()
        page.wait_for_url(f"{provider.issuer}/auth?*")
        cancelled = f"{node.url}/login/oidc/callback?error=access_denied&state={parameters_of(page.url)['state']}"
        page.evaluate("(url) => location.assign(url)", cancelled)
        page.click("#sign-on-again")
        page.get_by_role("link", name="Go", exact=True).click()
        expect(page.locator("#connect-who")).to_contain_text("as ann")
        assert answer(page, "Allow")["state"] == "s" * 4000
        assert has_opener(page)
