"""`raft-chat search --order relevance` against a worker, and the Python client's form of its results."""

from __future__ import annotations

import json

import pytest

from raftchat.client import Found
from tests.support.rest import bearer
from tests.support.server.operator import Operator
from tests.support.server.operator import operator as operator
from tests.support.server.people import member


@pytest.mark.slow
def test_search_by_relevance_shows_the_answer_below_its_question_and_the_lacking_words(operator: Operator) -> None:
    operator.environment["RAFTCHAT_TOKEN"] = token = member(operator.worker, "zoe")
    client, headers = operator.worker.client, bearer(token)
    root = client.post("/rooms/ops", json={"Message": "printer broken"}, headers=headers).json()["ID"]
    client.post("/rooms/ops", json={"Message": "new toner", "ReplyTo": root}, headers=headers)
    asked = "search", "printers", "toner", "ink", "--order", "relevance"

    question, answer, lacks = operator.done(*asked).splitlines()
    (found,) = map(Found.from_json, json.loads(operator.done(*asked, "--json")))

    assert (question.startswith(f"{root}  "), question.endswith("zoe: printer broken")) == (True, True)
    assert (answer.startswith("    "), answer.endswith("zoe: new toner"), lacks) == (True, True, "    without: ink")
    assert found.conversation is not None
    assert ([each.message.text for each in found.conversation.posts], found.lacks) == (
        ["printer broken", "new toner"],
        ("ink",),
    )
