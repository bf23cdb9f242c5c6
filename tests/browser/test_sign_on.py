"""People get in by a reset link, and through a real provider (npm's oidc-provider), behind nginx with a path prefix."""

from __future__ import annotations

import csv
import json
import time
from collections.abc import Callable
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

import httpx2
import pytest
from click.testing import CliRunner
from playwright.sync_api import Page, expect

from raftchat.cli.import_ import import_
from tests.browser.looks import PHONE, looks_right
from tests.browser.signing_up import ELSEWHERE
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import enter, log_in, open_main_menu, open_page, room_link
from tests.support.nodejs import NODEJS
from tests.support.nodes.cluster import Cluster, free_port
from tests.support.nodes.people import PASSWORD, register, token_of
from tests.support.nodes.third_party import AROUND_NGINX, require, running
from tests.support.stand_ins.oidc_provider import serving
from tests.support.storage.exports import said, slack
from tests.support.waiting import wait_for

PROVIDER = Path(__file__).parents[1] / "support/stand_ins/oidc_provider.mjs"
NGINX = """
map $uri $node {{ /login/oidc {begins}; default {serves}; }}
server {{
    listen 127.0.0.1:{port};
    location /chat/ {{
        rewrite ^/chat(/.*) $1 break;
        proxy_pass http://$node;
        proxy_http_version 1.1;
        proxy_set_header Host $http_host;
        proxy_set_header X-Forwarded-Prefix /chat;
        proxy_set_header Upgrade $http_upgrade;
        proxy_set_header Connection "upgrade";
    }}
}}
"""
"""Every sign-on begins on one node, and ends on another."""


class Company:
    """Three nodes with an imported team, which is another site than its provider."""

    def __init__(
        self, directory: Path, new_cluster: Callable[..., Cluster], new_context: NewContext, *options: str
    ) -> None:
        self._directory, self._new_context = directory, new_context
        self._port, self._provider_port = free_port(), free_port()
        self.url, self.issuer = f"http://chat.test:{self._port}/chat/", f"http://127.0.0.1:{self._provider_port}"
        self.people: dict[str, dict[str, Any]] = {}
        (directory / "secret").write_text("a secret+of/the%client\n")
        self.cluster = new_cluster(
            3,
            *(
                "--auth",
                "required",
                "--oidc-issuer",
                self.issuer,
                "--oidc-client-id",
                "chat",
                "--oidc-label",
                "Acme ID",
            ),
            *("--oidc-client-secret-file", str(directory / "secret")),
            *("--oidc-allowed-groups", "staff", "--oidc-admin-group", "admins"),
            *options,
        )
        users = [{"id": "U1", "name": "maren"}, {"id": "U2", "name": "root", "is_admin": True}]
        export = slack(directory, said(1, "From the old days"), more={"users.json": users})
        for node in self.cluster:
            place = ["--id", str(node.id), "--cluster", ",".join(self.cluster.peers), "--data-dir", str(node.data_dir)]
            links = ["--people", str(directory / "people.csv"), "--address", self.url]
            done = CliRunner().invoke(import_, [*export, *place, *links])
            assert done.exit_code == 0, done.output
        with open(directory / "people.csv", encoding="utf-8-sig") as file:
            self.links = {row["User"]: row["Link"] for row in csv.DictReader(file)}

    def nginx(self) -> AbstractContextManager[None]:
        begins, serves = (self.cluster[id].url.removeprefix("http://") for id in (1, 2))
        site = NGINX.format(begins=begins, serves=serves, port=self._port)
        (self._directory / "nginx.conf").write_text(AROUND_NGINX.format(site))
        command = ["nginx", "-p", str(self._directory), "-c", "nginx.conf"]
        return running(command, self._directory, lambda: httpx2.get(f"http://127.0.0.1:{self._port}/chat/readyz"))

    def provider(self) -> AbstractContextManager[None]:
        (home := self._directory / "provider").mkdir()
        arguments = [str(self._provider_port), f"{self.url}login/oidc/callback", str(self._directory / "people.json")]
        return running([NODEJS, str(PROVIDER), *arguments], home, lambda: httpx2.get(f"{self.issuer}/jwks"))

    def know(self, sub: str, **claims: Any) -> None:
        self.people[sub] = self.people.get(sub, {"groups": ["staff"]}) | claims
        (self._directory / "people.json").write_text(json.dumps(self.people))

    def visit(self, url: str = "", **options: Any) -> Page:
        page = self._new_context(arguments=ELSEWHERE, **options).pages[0]
        page.goto(url or self.url)
        return page


def sign_on(page: Page, sub: str = "") -> Page:
    """Without `sub`, the provider must know the browser."""
    page.get_by_role("button", name="Continue with Acme ID").click()
    if sub:
        identify(page, sub)
    return page


def identify(page: Page, sub: str) -> None:
    page.get_by_label("Who", exact=True).fill(sub)
    page.keyboard.press("Enter")


def me(page: Page) -> dict[str, Any]:
    page.wait_for_selector('#state[data-state="live"]', state="attached")
    return dict(page.evaluate("fetch('me').then((answer) => answer.json())"))


def again(page: Page, sub: str = "") -> dict[str, Any]:
    open_page(page, "account")
    page.click("#logout")
    return me(sign_on(page, sub))


@pytest.mark.deep
def test_a_team_signs_on_through_a_real_provider(
    tmp_path: Path, new_cluster: Callable[..., Cluster], new_context: NewContext
) -> None:
    require("nginx")
    company = Company(tmp_path, new_cluster, new_context)
    company.cluster.start()  # The provider is not there yet.
    with company.nginx():
        ann = sign_on(company.visit(f"{company.url}#/general"))
        expect(ann.locator("#sign-on-status")).to_contain_text("Your login provider is not responding")
        looks_right(ann)
        phone = company.visit(f"{company.url}login/oidc", **PHONE)
        expect(phone.locator("#sign-on-page")).to_contain_text("Your login provider is not responding")
        looks_right(phone)
        with company.provider():
            first_and_later_logins(company, ann)
            linking(company, phone)
            renewal(company, ann)
            company.know("eve", groups=[])
            eve = sign_on(company.visit(), "eve")
            expect(eve.locator("#sign-on-page")).to_contain_text("you are not admitted")
            assert "the claim groups has []" in company.cluster[2].output.read_text()
            refusals_of_an_external_person(company, eve)
            company.know("eve", groups=["staff"], preferred_username="eve")
            eve = sign_on(company.visit())
            eve.get_by_label("Who", exact=True).wait_for()
            company.cluster[1].kill()
            wait_for("a leader", lambda: company.cluster[2].get("/readyz").json().get("Leader", 0) > 1, 30)
            identify(eve, "eve")
            assert me(eve)["User"] == "eve"
        enter(ann, "The provider is down, and I am still here")
        expect(eve.locator(".message .text").last).to_contain_text("I am still here")


def first_and_later_logins(company: Company, ann: Page) -> None:
    company.know("a1", preferred_username="ann", name="Ann Lee", email="ann@example.org")
    wait_for("the provider is asked again", lambda: company.cluster[1].get("/login/oidc").status_code == 303, 30)
    first = me(sign_on(ann, "a1"))
    assert (first["User"], first["Role"], ann.url) == ("ann", "member", f"{company.url}#/general")
    assert again(ann)["ID"] == first["ID"]
    company.know("a1", preferred_username="aberg", name="Ann Berg", groups=["staff", "admins"])
    assert again(ann)["Role"] == "admin"
    expect(ann.locator("#to-account")).to_contain_text("Ann Berg")
    company.know("a1", groups=["staff"])
    httpx2.post(f"{company.issuer}/rotate")
    last = again(ann, "a1")
    assert (last["ID"], last["User"], last["Role"]) == (first["ID"], "ann", "member")


def linking(company: Company, phone: Page) -> None:
    company.know("m1", preferred_username="maren")
    sign_on(phone, "m1")
    expect(phone.locator("#sign-on-page")).to_contain_text("You are logged in as maren-2")
    looks_right(phone)
    phone.goto(company.links["maren"])
    expect(phone.locator("#reset-about")).to_contain_text("This link is for maren")
    looks_right(phone)
    sign_on(phone, "m1")
    expect(phone.locator(".message .text")).to_have_text(["From the old days"])
    assert me(phone)["User"] == "maren"

    company.know("r1", preferred_username="boss", groups=["staff", "admins"])
    root = company.visit(company.links["root"])
    choose_password(root, PASSWORD)
    session = me(root)["Session"]["ID"]
    open_page(root, "account")
    root.get_by_role("button", name="Connect", exact=True).click()
    identify(root, "r1")
    expect(root.locator("#own-sign-on")).to_contain_text("This account is connected to Acme ID")
    looks_right(root)
    assert (me(root)["Session"]["ID"], again(root)["User"]) == (session, "root")


def refusals_of_an_external_person(company: Company, page: Page) -> None:
    """The page says what is wrong with an invite, and leads to the password instead of the provider."""
    for code, text in (
        ("invite_used_up", "is used up"),
        ("invite_expired", "has expired"),
        ("invite_invalid", "revoked"),
    ):
        page.goto(f"{company.url}#//sign-on/{code}")
        expect(page.locator("#sign-on-page").get_by_role("alert")).to_contain_text(text)
        # Another try from here would be without the invite.
        expect(page.get_by_role("button", name="Continue with Acme ID")).to_be_hidden()
    page.goto(f"{company.url}#//sign-on/sign_on_external")
    expect(page.locator("#sign-on-page")).to_contain_text("You seem to be an external person")
    expect(page.get_by_role("button", name="Continue with Acme ID")).to_be_hidden()
    page.get_by_role("link", name="Log in with a password").click()
    expect(page.locator("#login-password")).to_be_visible()


def renewal(company: Company, ann: Page) -> None:
    """The page is told that the server could not renew its login, and stays while the person does."""
    before = me(ann)["Session"]
    ann.route("**/me/sign-on", lambda route: route.fulfill(json={"RenewIn": 0, "ExpiresIn": 40_000}))
    ann.reload()
    ann.fill("#message", "a draft")
    expect(ann.locator("#renewal")).to_be_visible()
    looks_right(ann)
    ann.unroute("**/me/sign-on")
    with ann.context.expect_page() as opened:
        ann.get_by_role("link", name="Stay logged in").click()
    expect(opened.value.locator("#sign-on-page")).to_contain_text("You will stay logged in")
    opened.value.close()
    ann.get_by_role("region", name="Your login").get_by_role("button", name="Not now").click()
    expect(ann.locator("#renewal")).to_be_hidden()
    expect(ann.locator("#message")).to_have_value("a draft")
    after = me(ann)["Session"]
    assert (after["ID"], after["ExpiresAt"] > before["ExpiresAt"]) == (before["ID"], True)


@pytest.mark.deep
def test_leaders_renew_a_sign_on_without_its_page(
    tmp_path: Path, new_cluster: Callable[..., Cluster], new_context: NewContext
) -> None:
    require("nginx")
    company = Company(tmp_path, new_cluster, new_context, "--oidc-login-age", "1m")
    cluster, tokens = company.cluster.start(), {}
    with company.nginx(), company.provider():
        for name in ("ann", "leaver"):
            company.know(name, preferred_username=name)
            me(page := sign_on(company.visit(), name))
            tokens[name] = next(each["value"] for each in page.context.cookies() if each["name"] == "raftchat")
            page.close()
        company.know("leaver", groups=[])
        leader = cluster[cluster[1].get("/readyz").json()["Leader"]]
        other = next(node for node in cluster if node is not leader)

        def ask(name: str) -> httpx2.Response:
            return httpx2.get(f"{other.url}/me", headers={"Authorization": f"Bearer {tokens[name]}"})

        def await_renewal() -> None:
            before = wait_for("an answer", lambda: ask("ann").json().get("Session"), 30)
            wait_for("a renewal", lambda: ask("ann").json().get("Session", before) != before, 60, 0.2)

        await_renewal()
        leader.kill()
        await_renewal()
        wait_for("the leaver is out", lambda: ask("leaver").status_code == 401, 90, 0.5)
        assert ask("ann").status_code == 200


@pytest.mark.deep
def test_a_page_that_is_used_renews_its_login(new_cluster: Callable[..., Cluster], new_context: NewContext) -> None:
    node, page = new_cluster(1).start()[1], new_context().pages[0]
    register(node, "ann")
    log_in(page, node, "ann")
    with page.expect_response("**/me/renew") as renewed:
        page.clock.set_fixed_time(time.time() + 7200)
        page.keyboard.press("Shift")
    assert "Max-Age=2592000" in renewed.value.all_headers()["set-cookie"]


def choose_password(page: Page, password: str) -> None:
    page.fill("#reset-form-password", password)
    page.fill("#reset-form-again", password)
    page.keyboard.press("Enter")


@pytest.mark.deep
def test_a_forgotten_password_is_replaced_by_a_link_from_the_administrator(
    new_cluster: Callable[..., Cluster], new_context: NewContext
) -> None:
    node = new_cluster(1, "--auth", "required").start()[1]
    register(node, "root", Role="admin")
    register(node, "bob", token=token_of(node, "root"))
    root, bob = new_context().pages[0], new_context(**PHONE).pages[0]
    bob.goto(node.url)
    expect(bob.locator("#login-forgot")).to_be_visible()
    looks_right(bob)
    log_in(root, node, "root")
    open_page(root, "users")
    root.get_by_role("button", name="Actions for bob").click()
    root.get_by_role("menuitem", name="Create reset link").click()
    expect(root.locator("#reset-link-copy")).to_be_focused()
    looks_right(root)
    link = root.input_value("#reset-link-value")
    bob.goto(link)
    choose_password(bob, "a new password")
    assert (me(bob)["User"], bob.url) == ("bob", f"{node.url}/#/general")
    bob.goto(link)
    expect(bob.locator("#reset-page")).to_contain_text("This link does not work")


def test_without_passwords_the_login_page_has_one_button_and_a_way_for_administrators(
    tmp_path: Path, new_cluster: Callable[..., Cluster], new_context: NewContext
) -> None:
    (tmp_path / "secret").write_text("secret")
    client = ("--oidc-client-id", "chat", "--oidc-client-secret-file", str(tmp_path / "secret"))
    with serving() as provider:
        node = new_cluster(1, "--auth", "required", "--oidc-issuer", provider.issuer, *client, "--oidc-only").start()[1]
    register(node, "root", Role="admin")
    page = new_context(viewport={"width": 1440, "height": 900}, color_scheme="dark").pages[0]
    page.goto(node.url)
    expect(page.get_by_role("button", name="Continue with single sign-on")).to_be_focused()
    expect(page.locator("#login")).to_be_hidden()
    looks_right(page)
    refused = new_context().pages[0]
    for code in ("sign_on_has_account", "sign_on_external"):
        refused.goto(f"{node.url}/#//sign-on/{code}")
        refused.get_by_role("link", name="Log in with a password").click()
        expect(refused.locator("#login-password")).to_be_visible()
    for key in ("Tab", "Enter", "Tab"):
        page.keyboard.press(key)
    page.keyboard.type("root")
    page.keyboard.press("Tab")
    page.keyboard.type(f"{PASSWORD}\n")
    assert me(page)["User"] == "root"

    assert page.request.put(f"{node.url}/rooms/vault", data={"Private": True}, headers={"Origin": node.url}).ok
    expect(room_link(page, "vault")).to_be_visible()
    open_main_menu(page)
    page.click("#to-invite")
    expect(page.get_by_role("dialog")).to_contain_text("use single sign-on")
    expect(page.get_by_role("checkbox", name="vault")).to_be_visible()
