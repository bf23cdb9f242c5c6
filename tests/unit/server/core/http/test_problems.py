"""Problem responses (HTTP errors) have the titles of RFC 9110."""

from __future__ import annotations

import json

import pytest

from raftchat.chat.errors import Refused
from raftchat.server.core.http.problems import KINDS, Problem, refused_body

TITLES = {
    400: "Bad Request",
    404: "Not Found",
    413: "Content Too Large",
    422: "Unprocessable Content",
    503: "Service Unavailable",
}


@pytest.mark.parametrize("code", KINDS)
def test_titles_are_those_of_rfc_9110(code: str) -> None:
    body = json.loads(Problem(code, "why").body())
    assert body["status"] == KINDS[code].status
    assert body["title"] == TITLES.get(body["status"], body["title"])
    assert "Entity" not in body["title"]


def test_values_of_a_problem_fill_its_detail_and_are_served_beside_it() -> None:
    problem = Problem("too_many_pins", "It has {max:,} of {max}.", cause="full", max=1000)
    for served in (json.loads(problem.body()), problem.in_frame()):
        assert (served["detail"], served["values"]) == ("It has 1,000 of 1000.", {"cause": "full", "max": 1000})


def test_problem_has_the_values_of_its_code_only_with_that_codes_default_detail() -> None:
    assert Problem("too_many_tokens").values == KINDS["too_many_tokens"].values != {}
    assert "values" not in json.loads(Problem("too_many_tokens", "Too many logins.").body())


@pytest.mark.parametrize("sent", ["{option}", "{", "{0}", "{option.__class__}", "{option:9999}", "{example:,}", "\\1"])
def test_braces_that_a_client_sent_stay_in_a_problems_detail(sent: str) -> None:
    problem = refused_body(Refused("options_invalid", "“{option}” is there twice.", option=f"a {sent}"))
    assert (problem.detail, problem.values) == (f"“a {sent}” is there twice.", {"option": f"a {sent}"})
    assert Refused("allowed_invalid", f"{sent} is not {{example}}", example="a").detail == f"{sent} is not a"
