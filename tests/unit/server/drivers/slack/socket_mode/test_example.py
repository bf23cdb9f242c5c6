"""Runs the bots in examples/ against one worker: slack_bot.py on the real Bolt for Python, and approve.py."""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor

import httpx2
import pytest

from raftchat.client import SyncClient
from tests.support.bolt_programs import bolt, use_when_connected
from tests.support.bots import make_bot
from tests.support.examples import finish
from tests.support.repository import ROOT
from tests.support.rest import bearer
from tests.support.server.socket_mode import Office
from tests.support.waiting import wait_for


@pytest.mark.slow
def test_the_example_rolls_dice_and_answers_a_mention(office: Office) -> None:
    url = f"http://127.0.0.1:{office.worker.port}"
    dice = make_bot(office.worker.client, "dice", "/roll", token=office.admin)
    with (
        bolt(ROOT / "examples/slack_bot.py", url, dice),
        httpx2.Client(base_url=url, headers=bearer(office.zoe)) as zoe,
    ):
        use_when_connected(zoe, "hall", "/roll")
        (rolled,) = wait_for("the dice", lambda: office.texts(office.zoe, "hall"))
        assert re.fullmatch(r"@zoe rolled a \*\*[1-6]\*\*\.", rolled)
        mention = office.write("Hi @dice")
        reactions = wait_for("a reaction", lambda: zoe.get(f"/rooms/hall/messages/{mention}").json().get("Reactions"))
        assert reactions[0]["Emoji"] == "👋"
        assert office.texts(office.zoe, "hall", f"?thread={mention}") == ["Hi @dice", "Hello, @zoe! Try `/roll`."]


@pytest.mark.slow
@pytest.mark.parametrize(("control", "code"), [("approve", 0), ("reject", 1)])
def test_the_example_with_buttons_exits_with_the_answer(office: Office, control: str, code: int) -> None:
    url, token = f"http://127.0.0.1:{office.worker.port}", make_bot(office.worker.client, token=office.admin).token
    with ThreadPoolExecutor() as pool, SyncClient(url, token=office.zoe) as zoe:
        ended = pool.submit(finish, "approve.py", "hall", "Deploy?", "--url", url, code=code, RAFTCHAT_TOKEN=token)
        (question,) = wait_for("the question", lambda: [*zoe.history("hall")], 60)
        zoe.click("hall", question.id, control)
        ended.result()
        assert [(each.text, each.layout) for each in zoe.history("hall")] == [
            (f"Deploy? **{control}**, says @zoe.", ())
        ]


@pytest.mark.slow
def test_the_example_with_buttons_says_that_it_needs_a_bot(office: Office) -> None:
    url = f"http://127.0.0.1:{office.worker.port}"
    assert "token of a bot" in finish("approve.py", "hall", "?", "--url", url, code=1, RAFTCHAT_TOKEN=office.zoe).stderr
