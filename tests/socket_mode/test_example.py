"""Runs examples/slack_bot.py, on the real Bolt for Python, against one worker."""

from __future__ import annotations

import re

import httpx2

from tests.bots import make_bot
from tests.repository import ROOT
from tests.server.support import wait_for
from tests.server.test_login import bearer
from tests.socket_mode.office import Office
from tests.socket_mode.programs import bolt, use_when_connected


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
