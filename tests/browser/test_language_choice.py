"""Choosing a language, and how other browsers and other people's logins follow."""

import pytest
from playwright.sync_api import expect

from raftchat.languages.po_file import load
from tests.support.browser.page import visit, visit_as
from tests.support.nodes.people import PASSWORD, device, register
from tests.support.waiting import wait_for

ON_DEMAND = "/assets/language."


def expect_language(page, language, state="live"):
    page.wait_for_selector(f"html[lang={language}] #state[data-state={state}]", state="attached", timeout=40_000)


def choose(page, language):
    page.check(f"#language [value='{language}']")
    page.click("#language [type=submit]")


def submit_login(page, user):
    page.fill("#login-user", user)
    page.fill("#login-password", PASSWORD)
    page.keyboard.press("Enter")


def requests_of_next_load(page, ask):
    """Load the page again, and return its requests until it shows a later message."""
    page.goto("about:blank")
    urls = []
    page.on("request", lambda request: urls.append(request.url))
    page.go_back()
    page.wait_for_selector("#state[data-state=live]")
    id = ask("POST", "/rooms/general", Message="later").json()["ID"]
    page.wait_for_selector(f".message[data-id='{id}']")
    return " ".join(urls)


@pytest.mark.sampled(group="long")
def test_second_browser_follows_the_choice_and_the_next_person_does_not_inherit_it(new_context, node):
    for name in ("ada", "bob"):
        register(node, name)
    first = visit_as(new_context().pages[0], node, "ada", "/#//language")
    expect(first.get_by_label("日本語")).to_be_visible()
    choose(first, "de")
    expect_language(first, "de")
    expect(first.get_by_label("Deutsch")).to_be_checked()

    second = visit(new_context().pages[0], node, "/#//account")
    submit_login(second, "ada")
    expect_language(second, "de")
    assert ON_DEMAND not in requests_of_next_load(second, device(node, "ada"))
    second.fill("#message", "half a thought")
    choose(first, "ja")
    second.click("#language-reload")
    expect_language(second, "ja")
    expect(second.locator("#message")).to_have_value("half a thought")

    second.goto(f"{node.url}/#//account")
    second.click("#logout")
    second.click("#confirm-yes")  # It has a draft.
    second.wait_for_url("**/#/general")
    assert '<html lang="en"' in second.request.get(node.url).text()
    second.goto(f"{node.url}/#//account")
    submit_login(second, "bob")
    expect_language(second, "en")
    assert "Language" not in device(node, "bob")("GET", "/me/settings").text
    choose(first, "")
    expect_language(first, "en")


def test_a_reported_language_stays_until_a_browser_does_not_list_it(new_context, node):
    register(node, "ada")
    ada = device(node, "ada")
    japanese = new_context(locale="ja-JP").pages[0]
    with japanese.expect_request(lambda request: ON_DEMAND in request.url):
        visit_as(japanese, node, "ada")
    wait_for("the report", lambda: ada("GET", "/me/settings").json().get("BrowserLanguage") == "ja")
    german = new_context(locale="de-DE").pages[0]
    german.add_init_script("Object.defineProperty(navigator, 'languages', { value: ['de-DE', 'ja'] })")
    visit_as(german, node, "ada")
    assert ON_DEMAND not in requests_of_next_load(german, ada)
    assert ada("GET", "/me/settings").json()["BrowserLanguage"] == "ja"
    german.goto(f"{node.url}/#//language")
    choose(german, "")
    wait_for("the correction", lambda: ada("GET", "/me/settings").json()["BrowserLanguage"] == "de")
    visit_as(new_context().pages[0], node, "ada")
    wait_for("English", lambda: ada("GET", "/me/settings").json()["BrowserLanguage"] == "en")


@pytest.mark.sampled(group="short")
def test_browser_for_traditional_chinese_gets_english_and_corrects_the_reported_language(new_context, node):
    register(node, "ada")
    (ada := device(node, "ada"))("PUT", "/me/settings", BrowserLanguage="zh-Hans")
    page = new_context(locale="zh-HK").pages[0]
    page.add_init_script("Object.defineProperty(navigator, 'languages', { value: ['zh-HK', 'zh'] })")
    expect_language(visit_as(page, node, "ada"), "en")
    wait_for("English", lambda: ada("GET", "/me/settings").json()["BrowserLanguage"] == "en")


@pytest.mark.sampled(group="short")
@pytest.mark.parametrize("obstacle", ["the cookie is lost at each load", "text is typed"])
def test_reload_is_only_offered_if_it_could_loop_or_lose_something(new_context, node, obstacle):
    register(node, "ada")
    page = visit_as(new_context().pages[0], node, "ada")
    if obstacle == "text is typed":
        page.fill("#message", "a draft")
    else:
        english = page.request.get(node.url).text()
        page.add_init_script("if (location.host) document.cookie = 'raft-chat-language=;max-age=0'")
        page.route(
            f"{node.url}/",
            lambda route: (
                route.fulfill(body=english, content_type="text/html")
                if route.request.is_navigation_request()
                else route.continue_()
            ),
        )
        page.context.grant_permissions(["local-network-access"])
    page.goto("about:blank")
    device(node, "ada")("PUT", "/me/settings", Language="de")
    page.goto(node.url, wait_until="commit")
    expect(page.locator("#language-reload")).to_be_visible()
    expect_language(page, "en")


@pytest.mark.sampled(group="long")
def test_language_chosen_at_the_login_outlasts_a_reload_while_the_host_is_dead(new_context, new_cluster):
    cluster = new_cluster(3, "--auth", "required")
    for node in cluster:
        node.command = [*node.command, "--public-urls", ",".join(each.url for each in cluster)]
    home, other = cluster.start().followers()
    register(home, "ada", Role="admin")
    page = new_context(service_workers="allow").pages[0]
    page.goto(home.url)
    page.click("#account-guest [href='#//language']")
    choose(page, "de")
    expect_language(page, "de", "login")
    kept = "caches.match('/', { ignoreVary: true }).then((page) => page?.text() ?? '')"
    wait_for("the German page is kept", lambda: '<html lang="de"' in page.evaluate(kept), 30)
    home.kill()
    page.context.new_cdp_session(page).send("Network.clearBrowserCache")
    page.reload()
    (german,) = load("de").for_page["Language"]
    assert german != "Language"
    expect(page.locator("#account-guest [href='#//language']")).to_have_text(german)

    # This login lives only in memory, so another language must not reload the page.
    device(other, "ada")("PUT", "/me/settings", Language="ja")
    with page.expect_event("requestfailed", lambda request: request.url == f"{home.url}/"):
        submit_login(page, "ada")
    expect_language(page, "de")
    expect(page.locator("#to-account")).to_have_text("ada")
