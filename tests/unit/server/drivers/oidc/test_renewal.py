"""A login that is used goes on, the leader renews sign-ons while no page is open, and a leaver's login ends."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import httpx2
import pytest

from raftchat.chat.accounts import account_commands, renewals
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role
from raftchat.chat.events import Restored
from raftchat.server.core.services.job_failures import JobFailures
from raftchat.server.drivers.oidc import refreshing
from tests.support.server.sign_on import Office, code_of, who
from tests.support.stand_ins.oidc_provider import DISCOVERY, SECRET, answer

NewOffice = Callable[..., Office]
HOUR_S, DAY_S = 3600, 86_400
OFFLINE = {"scopes_supported": ["openid", "offline_access"]}
CALLBACK = "/login/oidc/callback"


@pytest.fixture
def new_office(new_office: NewOffice, monkeypatch: pytest.MonkeyPatch) -> NewOffice:
    monkeypatch.setattr(refreshing, "_POLL_S", DAY_S)  # `go_by` runs the rounds.

    def opened(**settings: Any) -> Office:
        office = new_office(**settings)
        office.provider.metadata |= OFFLINE
        return office

    return opened


def go_by(office: Office, hours: float, times: int = 1) -> None:
    """After each step, a leader that knows only the log does what is due."""
    server = office.worker.server
    for _ in range(times):
        office.wait(hours * HOUR_S)
        asyncio.run_coroutine_threadsafe(refreshing.Refreshing(server._services).round(), server._loop).result(30)


def staff(office: Office, name: str, *groups: str) -> httpx2.Client:
    return office.person(name, user_info={"preferred_username": name, "groups": ["staff", *groups]})


def by_password(office: Office, name: str, **more: str) -> httpx2.Client:
    browser, body = office.browser(), {"User": name, "Password": "correct horse"}
    browser.post("/users", json=body | more)
    browser.post("/login", json=body).raise_for_status()
    return browser


def asked(url: str) -> dict[str, str]:
    return dict(parse_qsl(urlsplit(url).query))


def test_used_password_login_goes_on_with_its_cookie(office: Office) -> None:
    used, abandoned = by_password(office, "ann"), by_password(office, "ann")
    for _ in range(3):
        office.wait(20 * DAY_S)
        assert f"Max-Age={30 * DAY_S};" in used.post("/me/renew").headers["set-cookie"]
    index = office.state.applied_index
    assert (used.post("/me/renew").status_code, office.state.applied_index) == (204, index)
    assert (who(used), who(abandoned)) == ("ann", None)
    bearer = {"Authorization": f"Bearer {used.cookies['raftchat']}"}
    assert code_of(office.browser().post("/me/renew", headers=bearer)) == "origin_forbidden"


@pytest.mark.slow
def test_forbidden_password_login_is_not_extended(new_office: NewOffice) -> None:
    office = new_office(oidc_only=True, oidc_admin_group="admins")
    bob = by_password(office, "bob", Setup="setup")
    staff(office, "root", "admins")
    office.commit(account_commands.set_role(who(bob, "ID"), Role.MEMBER, By(LOCAL_ADMIN, "")))
    office.wait(20 * DAY_S)
    assert code_of(bob.post("/me/renew")) == "passwords_off"


@pytest.mark.slow
def test_sign_ons_outlast_a_weekend_without_a_page(office: Office) -> None:
    phone, laptop = staff(office, "ann"), staff(office, "ann")
    go_by(office, 11, times=7)
    assert (who(phone), who(laptop)) == ("ann", "ann")
    assert phone.get("/me/sign-on").json()["RenewIn"] > 0


@pytest.mark.slow
def test_abandoned_sign_on_ends_and_its_token_stays_to_find_leavers(new_office: NewOffice) -> None:
    office = new_office(session_age_ms=2 * DAY_S * 1000)
    used, abandoned = staff(office, "ann"), staff(office, "ann")
    for _ in range(3):
        go_by(office, 20)
        used.post("/me/renew")
    assert (who(used), who(abandoned)) == ("ann", None)
    go_by(office, 20, times=3)
    assert (who(used), len(office.state.renewals.by_account)) == (None, 1)


LEAVING: dict[str, Callable[[Any], object]] = {
    "token revoked": lambda provider: provider.refresh_tokens.clear(),
    "left the group": lambda provider: provider.people["ann"].update(groups=[]),
    "no profile, as at Authelia": lambda provider: provider.people["ann"].pop("preferred_username"),
    "another sub": lambda provider: provider.people["ann"].update(sub="bob"),
    "forged ID token": lambda provider: provider.refreshed.update(id_token="a.b.c"),
}


@pytest.mark.parametrize("how", LEAVING)
def test_leaver_is_out_within_a_day(new_office: NewOffice, how: str, caplog: pytest.LogCaptureFixture) -> None:
    office = new_office(oidc_allowed_groups=["staff"], session_age_ms=2 * DAY_S * 1000)
    ann = staff(office, "ann")
    LEAVING[how](office.provider)
    go_by(office, 13)
    assert (ann.post("/me/renew").status_code, ann.get("/me/sign-on").json()["RenewIn"]) == (204, 0)
    go_by(office, 11.1)
    assert who(ann) is None
    assert "A sign-on was not renewed" in caplog.text


@pytest.mark.parametrize(
    ("how", "has_token", "is_told"),
    [("left the group", True, True), ("left the group", False, False), ("token revoked", True, False)],
)
def test_administrators_are_told_if_a_person_no_longer_admitted_has_an_api_token(
    new_office: NewOffice, how: str, has_token: bool, is_told: bool
) -> None:
    office = new_office(level=6, oidc_allowed_groups=["staff"])  # From level 7 on, the token is suspended instead.
    ada, ann = by_password(office, "ada", Role="admin"), staff(office, "ann")
    if has_token:
        ann.post("/me/tokens", json={"Label": "script"}).raise_for_status()
    LEAVING[how](office.provider)
    go_by(office, 1)
    told = [each["Post"]["Message"] for each in ada.get("/me/inbox").json()]
    assert sum("no longer admits @ann" in each for each in told) == is_told


@pytest.mark.slow
def test_new_sign_on_does_not_renew_a_revoked_one(office: Office) -> None:
    stolen = staff(office, "ann")
    office.provider.refresh_tokens.clear()
    go_by(office, 1)
    new = staff(office, "ann")
    go_by(office, 13, times=2)
    assert (who(stolen), who(new)) == (None, "ann")


@pytest.mark.parametrize(
    ("path", "status", "body"),
    [(DISCOVERY, 503, b""), ("/token", 500, b""), ("/token", 400, b'{"error":"invalid_client"}'), ("/me", 502, b"")],
)
def test_outage_is_no_refusal(office: Office, path: str, status: int, body: bytes) -> None:
    """When UserInfo fails, the token has been replaced already."""
    ann = staff(office, "ann")
    office.provider.faults[path] = lambda handler: answer(handler, status, body)
    go_by(office, 10)
    job_failures = JobFailures.of(office.worker.server._services)
    assert [each.work for each in job_failures.current()] == ["sign-on"]
    office.provider.faults.clear()
    go_by(office, 10, times=2)
    assert (who(ann), job_failures.current()) == ("ann", [])


def test_revoked_token_is_no_health_problem(office: Office) -> None:
    staff(office, "ann")
    office.provider.refresh_tokens.clear()
    go_by(office, 13)
    assert JobFailures.of(office.worker.server._services).current() == []


@pytest.mark.parametrize("refreshed", [{}, {"id_token": None}])
def test_role_and_profile_follow(new_office: NewOffice, refreshed: dict[str, Any]) -> None:
    office = new_office(oidc_admin_group="admins")
    root, ann = staff(office, "root", "admins"), staff(office, "ann", "admins")
    office.provider.refreshed = refreshed
    office.provider.people["ann"].update(groups=[], name="Ann Berg")
    go_by(office, 1)
    assert (who(root, "Role"), who(ann, "Role")) == ("admin", "member")
    assert office.state.profiles.of(who(ann, "ID")).display_name == "Ann Berg"
    assert office.worker.call(office.state.audit.records)[-1].what == "role member by sign-on"


def test_token_is_used_before_it_expires(office: Office) -> None:
    """Authelia's lasts 90 minutes, and it does not say so. Keycloak's may last 30, and it does."""
    staff(office, "ann")
    office.provider.refreshed = {"refresh_expires_in": 1800}
    for minutes, requests in ((25, 1), (6, 2), (5, 2), (6, 3)):
        go_by(office, minutes / 60)
        assert office.provider.requests["/token"] == requests


def test_late_commands_leave_a_newer_token_alone(office: Office) -> None:
    account = who(ann := staff(office, "ann"), "ID")
    old = office.state.renewals.by_account[account]
    late = renewals.Drop(account, old.revision), renewals.Rotate(account, old.revision, old.token)
    go_by(office, 1)
    for act in late:
        office.commit(act.command(), office.worker.raft.time_ms)
    go_by(office, 13, times=2)
    assert who(ann) == "ann"


@pytest.mark.slow
def test_backup_has_no_usable_token(office: Office, caplog: pytest.LogCaptureFixture) -> None:
    ann = staff(office, "ann")
    assert office.provider.refresh_tokens["ann"].encode() not in office.state.encode()
    restored = office.state.copy()
    restored.tell(Restored(keeps_retention=True))
    assert not restored.renewals
    office.secret_file.write_text("another secret")
    go_by(office, 10)
    assert "sealed with another client secret" in caplog.text
    office.secret_file.write_text(SECRET)
    go_by(office, 10, times=2)
    assert who(ann) == "ann"


@pytest.mark.parametrize("refusal", [{"error": "invalid_scope"}, {"code": "1"}], ids=["Authelia", "Keycloak"])
def test_refused_offline_access_still_signs_on(
    new_office: NewOffice, refusal: dict[str, str], caplog: pytest.LogCaptureFixture
) -> None:
    office = new_office(oidc_admin_group="admins")
    first = asked(office.begin(root := office.browser(), Return="#/ops"))
    office.provider.faults["/token"] = lambda handler: answer(handler, 400, b'{"error":"not_allowed"}')
    url = root.get(CALLBACK, params={"state": first["state"], **refusal}).headers["location"]
    office.provider.faults.clear()
    assert (asked(url)["scope"], "prompt" in asked(url)) == ("openid profile email", False)
    back = root.get(CALLBACK, params=office.provider.authorize(url, "root", groups=["admins"]))
    assert back.headers["location"] == "../../#/ops"
    assert [each.get("/me/sign-on").json()["NotRenewed"] for each in (staff(office, "ann"), root)] == [None, 1]
    assert "gave no refresh token" in caplog.text


@pytest.mark.parametrize(
    ("settings", "metadata", "expected"),
    [
        ({}, {}, (True, "consent")),
        ({}, {"claims_supported": ["cloud_instance_name"]}, (True, None)),
        ({}, {"scopes_supported": ["openid"]}, (False, None)),
        # LemonLDAP::NG has the scope, and leaves it out of `scopes_supported`.
        ({"oidc_scopes": ("offline_access",)}, {"scopes_supported": ["openid"]}, (True, "consent")),
        ({"oidc_no_offline_access": True}, {}, (False, None)),
    ],
)
def test_when_offline_access_is_requested(new_office: NewOffice, settings: Any, metadata: Any, expected: Any) -> None:
    office = new_office(**settings)
    office.provider.metadata |= metadata
    query = asked(office.begin(office.browser()))
    assert ("offline_access" in query["scope"], query.get("prompt")) == expected


def test_person_renews_the_same_login(new_office: NewOffice) -> None:
    office = new_office()
    session = who(ann := staff(office, "ann"), "Session")["ID"]
    office.wait(13 * HOUR_S)
    for sub, status in (("bob", 403), ("ann", 303)):
        url = ann.get("/login/oidc?extend=true").headers["location"]
        assert ann.get(CALLBACK, params=office.provider.authorize(url, sub)).status_code == status
    office.wait(13 * HOUR_S)
    assert (who(ann, "Session")["ID"], bool(office.state.renewals)) == (session, True)


@pytest.mark.slow
def test_page_token_follows_a_short_login(new_office: NewOffice) -> None:
    office = new_office(oidc_login_age_ms=HOUR_S * 1000)
    ann = staff(office, "ann")
    for _ in range(3):
        bearer = {"Authorization": f"Bearer {ann.post('/me/page-token').json()['Token']}"}
        go_by(office, 0.6)
        assert office.browser().get("/me", headers=bearer).status_code == 200


def test_refresh_without_groups_neither_demotes_nor_renews(new_office: NewOffice) -> None:
    """The groups are only in the ID token, which a refresh need not bring."""
    office = new_office(oidc_admin_group="admins")
    admins = [office.person(sub, groups=["admins"]) for sub in "12"]
    office.provider.refreshed = {"id_token": None}
    go_by(office, 13)
    assert {(who(each, "Role"), each.get("/me/sign-on").json()["RenewIn"]) for each in admins} == {("admin", 0)}
