"""Runs examples/slack_bot.py, on the real Bolt for Python, against one worker."""

from __future__ import annotations

import re

import httpx2

from tests.socket_mode.programs import bolt, use_when_connected
from tests.support.bots import make_bot
from tests.support.repository import ROOT
from tests.support.rest import bearer
from tests.support.server.socket_mode import Office
from tests.support.waiting import wait_for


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
