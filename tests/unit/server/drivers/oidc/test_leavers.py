"""A person whom the provider keeps refusing loses their API tokens, and nobody else does."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import Any

import httpx2
import pytest

from raftchat.chat.accounts import account_commands, sign_on
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By
from raftchat.server.core.services.job_failures import JobFailures
from raftchat.server.drivers.oidc import refreshing
from raftchat.server.jobs.timer.accounts import AccountDuties
from tests.support.server.sign_on import Office, code_of, who
from tests.support.stand_ins.oidc_provider import answer


class Company:
    """The administrator Ada, and Ann with an API token. A login lasts for a day."""

    def __init__(self, office: Office) -> None:
        self.office, self.provider = office, office.provider
        self.provider.metadata |= {"scopes_supported": ["openid", "offline_access"]}
        self.services = office.worker.server._services
        office.worker.call(office.worker.raft.know_keys)  # `told` and the worker's own job may post an alert at once.
        self._leader = refreshing.Refreshing(self.services)
        self.ada, self.ann = self.sign_on("ada", "admins"), self.sign_on("ann")
        self.script = self.script_of(self.ann)

    def sign_on(self, name: str, *groups: str) -> httpx2.Client:
        return self.office.person(name, user_info={"preferred_username": name, "groups": ["staff", *groups]})

    def script_of(self, browser: httpx2.Client) -> httpx2.Client:
        script = self.office.browser()
        script.headers["Authorization"] = f"Bearer {browser.post('/me/tokens', json={'Label': 'a'}).json()['Token']}"
        return script

    def go_by(self, *hours: float) -> None:
        for each in hours:
            self.office.wait(each * 3600)
            self._run(self._leader.round())

    def told(self) -> list[str]:
        self._run(AccountDuties(self.services)._post_alerts())
        return [each["Post"]["Message"] for each in self.ada.get("/me/inbox").json()]

    def _run(self, work: Any) -> None:
        asyncio.run_coroutine_threadsafe(work, self.office.worker.server._loop).result(30)


NewCompany = Callable[..., Company]
pytestmark = pytest.mark.slow


@pytest.fixture
def new_company(new_office: Callable[..., Office], monkeypatch: pytest.MonkeyPatch) -> NewCompany:
    monkeypatch.setattr(refreshing, "_POLL_S", 86_400)  # `go_by` runs the rounds.
    usual = {
        "oidc_disable_leavers": True,
        "oidc_allowed_groups": ["staff"],
        "oidc_admin_group": "admins",
    }
    return lambda **settings: Company(new_office(**usual | settings))


LEAVING: dict[str, Callable[[Any], object]] = {
    "token refused": lambda provider: provider.refresh_tokens.pop("ann"),
    "left the group": lambda provider: provider.people["ann"].update(groups=[]),
    "a namesake has the entry": lambda provider: provider.people["ann"].update(sub="other"),
}


@pytest.mark.parametrize("how", LEAVING)
def test_leaver_without_a_login_loses_api_tokens_after_a_day(new_company: NewCompany, how: str) -> None:
    company = new_company()
    company.ann.post("/logout").raise_for_status()
    company.go_by(1)
    LEAVING[how](company.provider)
    company.go_by(1, 11, 11)
    assert who(company.script) == (None if how == "left the group" else "ann")
    company.go_by(1.1)
    assert (who(company.script), who(company.ada)) == (None, "ada")
    assert sum("The account @ann was disabled" in each for each in company.told()) == 1
    assert company.ada.get("/audit").json()[-1]["What"] == "disable by sign-on"


def test_leavers_account_stays_enabled_without_oidc_disable_leavers(new_company: NewCompany) -> None:
    company = new_company(oidc_disable_leavers=False)
    del company.provider.refresh_tokens["ann"]
    company.go_by(1, 12, 12)
    assert (who(company.ann), who(company.script)) == (None, "ann")


def test_person_who_left_the_group_loses_api_tokens_at_once_and_the_account_a_day_later(
    new_company: NewCompany,
) -> None:
    company = new_company(oidc_disable_leavers=False)
    company.ann.post("/logout").raise_for_status()
    company.go_by(1)
    LEAVING["left the group"](company.provider)
    company.go_by(1)
    assert "single sign-on again" in company.script.get("/me").json()["detail"]
    company.go_by(12, 12)
    assert company.ada.get("/users/ann").json()["Disabled"]


def test_tokens_and_outgoing_hooks_rest_from_a_week_without_confirmation_until_a_sign_on(
    new_company: NewCompany,
) -> None:
    company = new_company(oidc_disable_leavers=False)
    company.ada.put("/hooks/outgoing", json={"Allowed": ["http://127.0.0.1:9"]}).raise_for_status()
    company.ada.post("/rooms/ops", json={"Message": "hello"}).raise_for_status()
    for body in ({}, {"Target": "http://127.0.0.1:9"}):
        company.ann.post("/rooms/ops/hooks", json=body).raise_for_status()

    def seen() -> list[Any]:
        return [who(company.script), *(each["Status"] for each in company.ada.get("/rooms/ops/hooks").json())]

    del company.provider.refresh_tokens["ann"]
    company.go_by(*[20] * 8)
    assert seen() == ["ann", "active", "active"]
    company.go_by(9)
    assert seen() == [None, "active", "suspended"]
    company.sign_on("ann")
    assert seen() == ["ann", "active", "active"]


def test_refused_sign_on_suspends_api_tokens_and_unlinking_does_not_bring_them_back(new_company: NewCompany) -> None:
    company = new_company(oidc_disable_leavers=False)
    office = company.office
    assert code_of(office.sign_on(office.browser(), "ann", user_info={"groups": []})) == "sign_on_not_admitted"
    assert who(company.script) is None
    company.ada.delete("/users/ann/sign-on").raise_for_status()
    assert who(company.script) is None


def test_provider_that_refreshes_without_groups_costs_nobody_a_token(new_company: NewCompany) -> None:
    company = new_company(oidc_disable_leavers=False)
    for claims in company.provider.people.values():
        del claims["groups"]
    company.go_by(1, 12, 12, 12)
    assert who(company.script) == "ann"


def test_provider_that_refuses_everybody_is_a_health_problem_and_disables_nobody(new_company: NewCompany) -> None:
    company = new_company()
    tokens, company.provider.refresh_tokens = company.provider.refresh_tokens, {}
    company.go_by(1, 24, 1)
    assert "refuses everybody" in JobFailures.of(company.services).current()[0].reason
    company.provider.refresh_tokens = tokens
    company.go_by(1, 1)
    assert (who(company.script), JobFailures.of(company.services).current()) == ("ann", [])


def test_outage_that_reaches_one_person_before_the_others_disables_nobody(new_company: NewCompany) -> None:
    company = new_company()
    del company.provider.refresh_tokens["ann"]
    company.go_by(1, 1)
    company.provider.refresh_tokens.clear()
    company.go_by(1, 22)
    assert who(company.script) == "ann"


@pytest.mark.parametrize(("error", "user"), [("invalid_client", "ann"), ("invalid_grant", None)])
def test_only_person_with_a_token_is_disabled_unless_the_provider_refuses_the_client(
    new_company: NewCompany, error: str, user: str | None
) -> None:
    company = new_company()
    office = company.office
    office.commit(sign_on.unlink(who(company.ada, "ID"), By(LOCAL_ADMIN, "")), office.worker.raft.time_ms)
    company.provider.faults["/token"] = lambda handler: answer(handler, 400, b'{"error": "%b"}' % error.encode())
    company.go_by(1, 12, 12)
    assert who(company.script) == user


@pytest.mark.parametrize(("is_on", "status"), [(True, 403), (False, 204)])
def test_member_with_a_password_cannot_escape_by_unlinking(new_company: NewCompany, is_on: bool, status: int) -> None:
    company = new_company(oidc_disable_leavers=is_on)
    office, account = company.office, who(company.ann, "ID")
    office.commit(account_commands.set_password(account, "hash", if_password=None), office.worker.raft.time_ms)
    ann, grant = company.sign_on("ann"), f"sign-on-{account}"
    assert (grant in [each["ID"] for each in ann.get("/me/grants").json()]) != is_on
    assert ann.delete(f"/team/grants/{grant}").status_code == status
    assert (account in office.state.sign_on.identities) == is_on


def test_member_cannot_escape_by_unlinking_a_sign_on_that_a_reset_has_suspended(new_company: NewCompany) -> None:
    company, credentials = new_company(), {"User": "ann", "Password": "correct horse"}
    company.ada.put("/users/ann/password", json={"Password": credentials["Password"]}).raise_for_status()
    account = company.ann.post("/login", json=credentials).json()["ID"]
    assert code_of(company.ann.delete(f"/team/grants/sign-on-{account}")) == "admin_only"


def test_short_refusal_logs_nobody_out(new_company: NewCompany) -> None:
    company = new_company()
    token = company.provider.refresh_tokens.pop("ann")
    company.go_by(1, 1)
    company.provider.refresh_tokens["ann"] = token
    company.go_by(12, 12)
    assert who(company.ann) == "ann"


def test_person_whose_token_expired_but_who_signs_on_again_is_no_leaver(new_company: NewCompany) -> None:
    company = new_company()
    del company.provider.refresh_tokens["ann"]
    company.go_by(1)
    company.provider.metadata["scopes_supported"] = ["openid"]
    company.office.wait(3600)
    company.sign_on("ann")
    company.go_by(12, 13)
    assert who(company.script) == "ann"


@pytest.mark.parametrize("is_also_disabled_by_hand", [False, True])
def test_sign_on_enables_the_account_unless_an_administrator_disabled_it(
    new_company: NewCompany, is_also_disabled_by_hand: bool
) -> None:
    company = new_company()
    office, account = company.office, who(company.ann, "ID")
    del company.provider.refresh_tokens["ann"]
    company.go_by(1, 12, 12)
    if is_also_disabled_by_hand:
        office.commit(account_commands.disable(account, By(LOCAL_ADMIN, "")), office.worker.raft.time_ms)
        assert code_of(office.sign_on(office.browser(), "ann", groups=["staff"])) == "account_disabled"
    else:
        assert office.state.copy().sign_on.suspended == {account}
        assert (who(company.sign_on("ann"), "ID"), who(company.script)) == (account, None)
        assert company.sign_on("ada", "admins").get("/audit").json()[-1]["What"] == "enable by sign-on"


def test_last_administrator_stays_enabled_and_is_reported(new_company: NewCompany) -> None:
    company = new_company()
    company.ada = company.script_of(company.ada)
    del company.provider.refresh_tokens["ada"]
    company.go_by(1, 12, 12)
    assert sum("no longer admits @ada" in each for each in company.told()) == 1
