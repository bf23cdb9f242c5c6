"""What health tells administrators about built-in calls."""

import pytest

from raftchat.server.jobs.health.facts import DAY_MS
from tests.support.server.calls import SECRET, STUN, TURN, office
from tests.unit.server.social_team import team

__all__ = ["office", "team"]


def told(office):
    """The details of the problems and hints about calls, by code."""
    health = office.team.ask("GET", "/team/health", office.team.zoe).json()
    found = {each["Code"]: each["Detail"] for each in (*health["Problems"], *health["Hints"])}
    return {code: found[code] for code in found.keys() & {"calls_lack_relay", "calls_failing"}}


def fail(office):
    yan = office.tab("yan").join()
    yan.send("CallFailed", ID=yan.id)
    yan.leave()


@pytest.mark.parametrize(("is_relay_only", "effect"), [(False, "without a direct"), (True, "no call can begin")])
def test_a_missing_secret_is_a_problem_while_calls_are_on(office, is_relay_only, effect):
    office.set(Servers=[TURN], Secret=SECRET, RelayOnly=is_relay_only)
    assert told(office) == {}
    office.lose_secret()
    assert effect in told(office)["calls_lack_relay"]
    office.set(BuiltIn=False)
    assert told(office) == {}
    office.set(BuiltIn=True, Secret=SECRET)
    assert told(office) == {}


def test_remedy_for_a_fixed_login_asks_for_its_password(office):
    office.set(Servers=[TURN], Username="acme", Password="pears")
    office.lose_secret()
    (problem,) = office.team.ask("GET", "/team/health", office.team.zoe).json()["Problems"]
    assert "calls set --password-file FILE" in problem["Remedy"]


@pytest.mark.slow
def test_a_failed_connection_gives_a_hint_of_what_is_missing_until_the_settings_change(office):
    for change, why in (
        ({"Servers": []}, "No STUN or TURN server is set"),
        ({"Servers": [STUN]}, "but no TURN server"),
        ({"Servers": [TURN], "Secret": SECRET}, "A TURN server may be down"),
    ):
        office.set(**change).raise_for_status()
        assert told(office) == {}
        fail(office)
        assert why in told(office)["calls_failing"]


def test_the_hint_ends_after_a_day_or_with_its_dismissal(office):
    fail(office)
    office.team.clock.now_s += DAY_MS // 1000 - 1
    assert told(office).keys() == {"calls_failing"}
    office.team.clock.now_s += 1
    assert told(office) == {}
    fail(office)
    office.team.ask("POST", "/team/health/dismiss", office.team.zoe, {"Code": "calls_failing"}).raise_for_status()
    assert told(office) == {}
