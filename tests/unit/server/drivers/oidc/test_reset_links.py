"""Reset links over REST, and what somebody is told whose name waits for them."""

from __future__ import annotations

from raftchat.chat.accounts import account_commands as accounts
from tests.support.rest import bearer
from tests.support.server.people import PASSWORD, login, member, register
from tests.support.server.sign_on import Office, code_of, who

NEW = "a new password"


def test_link_logs_in_once_and_ends_the_old_password_and_logins(office: Office) -> None:
    client, browser = office.worker.client, office.browser()
    root, bob = member(office.worker, "root", Role="admin"), member(office.worker, "bob")
    made = client.post("/users/bob/reset-link", headers=bearer(root) | {"X-Forwarded-Prefix": "/chat"})
    address, _, code = made.json()["URL"].rpartition("/")
    assert (made.status_code, address) == (201, f"{office.url}/chat/#//reset")
    assert made.json()["ExpiresAt"].startswith("2023-11-21")
    assert browser.post("/login/reset/check", json={"Code": code}).json()["User"] == "bob"
    login(office.worker, "bob")
    assert code_of(browser.post("/login/reset", json={"Code": code, "Password": "short"})) == "password_too_short"

    used = browser.post("/login/reset", json={"Code": code, "Password": NEW})
    assert (used.status_code, used.json()["User"], who(browser)) == (200, "bob", "bob")
    assert client.get("/me", headers=bearer(used.json()["Token"])).status_code == 200
    assert code_of(client.get("/me", headers=bearer(bob))) == "token_invalid"
    assert code_of(client.post("/login", json={"User": "bob", "Password": PASSWORD})) == "login_failed"
    login(office.worker, "bob", NEW)
    assert code_of(browser.post("/login/reset", json={"Code": code, "Password": NEW})) == "reset_link_invalid"
    stored = b"".join(path.read_bytes() for path in office.worker.directory.rglob("*") if path.is_file())
    assert (b'"User":"bob"' in stored, code.encode() in stored, NEW.encode() in stored) == (True, False, False)


def test_only_an_administrators_login_creates_a_link_and_it_expires(office: Office) -> None:
    client, path = office.worker.client, "/users/bob/reset-link"
    root, bob = member(office.worker, "root", Role="admin"), member(office.worker, "bob")
    token = client.post("/me/tokens", json={}, headers=bearer(root)).json()["Token"]
    refusals = [code_of(client.post(path, headers=bearer(each))) for each in ("", bob, token)]
    assert refusals == ["login_required", "admin_only", "api_token"]
    code = client.post(path, json={"ExpiresIn": "1h"}, headers=bearer(root)).json()["URL"][-32:]
    office.wait(3601)
    assert code_of(client.post("/login/reset", json={"Code": code, "Password": NEW})) == "reset_link_expired"


def test_name_taken_error_says_how_to_log_in(office: Office) -> None:
    root = member(office.worker, "root", Role="admin")
    invite = office.worker.client.post("/invites", json={}, headers=bearer(root)).json()["URL"][-32:]
    office.commit(accounts.register("ann", ""))
    for link in ({}, {"Invite": invite}):
        waiting, used = (register(office.worker, name, **link).json() for name in ("Ann", "root"))
        assert waiting["code"] == used["code"] == "name_taken"
        assert "your account is waiting: open your personal link" in waiting["detail"]
        assert "log in, or ask an administrator" in used["detail"]
