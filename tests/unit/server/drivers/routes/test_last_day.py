"""An external person's last day is never dropped in silence."""

from datetime import date

import pytest
from click.testing import CliRunner

from raftchat.cli import main
from tests.support.server.people import PASSWORD

YEAR = date.today().year + 2
END = f"{YEAR}-03-31T12:00:00.000Z"
EVE = {"User": "eve", "Password": PASSWORD, "Role": "external", "Until": END}


@pytest.fixture
def company(new_company):
    company = new_company()
    company.must("POST", "/users", company.ada, EVE)
    return company


def end_of_eve(company):
    return company.must("GET", "/users/eve", company.ada).get("Until")


def test_new_account_has_its_end_and_a_repeated_role_keeps_it_until_null_is_given(company):
    company.must("PUT", "/users/eve/role", company.ada, {"Role": "external"})
    assert end_of_eve(company) == END
    company.must("PUT", "/users/eve/role", company.ada, {"Role": "external", "Until": None})
    assert end_of_eve(company) is None


def test_role_command_keeps_the_last_day_until_never_is_given(company):
    runner = CliRunner(env={"RAFTCHAT_URL": company.office.url, "RAFTCHAT_TOKEN": company.ada})
    assert f"until {YEAR}-0" in runner.invoke(main, ["user", "role", "eve", "external"]).stdout
    assert "no last day" in runner.invoke(main, ["user", "role", "eve", "external", "--until", "never"]).stdout
    assert end_of_eve(company) is None


def test_end_that_a_new_account_cannot_have_is_refused(new_company):
    company = new_company(level=6, leader_wait_max_ms=50)
    code = company.must("POST", "/invites", company.ada, {"Role": "external"})["URL"].rpartition("/")[2]
    refusals = [
        company.code_of("POST", "/users", company.ada, EVE | more)
        for more in ({"Role": "member"}, {"Invite": code}, {})
    ]
    assert refusals == ["until_invalid", "until_invalid", "upgrade_pending"]
