"""An urgent post that is repeated with its key, which only a real node remembers."""

import httpx2
import pytest

from raftchat.chat.urgent.limits import PER_HOUR_MAX
from raftchat.client import Refused, SyncClient
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import account, device, register


def test_repeat_of_the_last_urgent_post_within_the_limit_gets_its_first_answer(node: Node) -> None:
    account(node, "bob")
    with SyncClient(node.url, token=account(node, "ada")) as chat:
        *_, last = (chat.post("ops", "@bob wake up", urgent=True) for _ in range(PER_HOUR_MAX))
        assert chat.post("ops", "@bob wake up", urgent=True, key=last.key) == last
        with pytest.raises(Refused, match="20 urgent messages an hour"):
            chat.post("ops", "@bob wake up", urgent=True)


def test_repeat_of_a_critical_alert_that_has_rung_gets_its_first_answer(node: Node) -> None:
    register(node, "ada", Role="admin")
    ada = device(node, "ada")
    ada("PUT", "/rooms/ops", Create=True)
    ada("PUT", "/team/groups/oncall", Users=["ada"])
    url, alert = ada("POST", "/rooms/ops/hooks", UrgentFor="oncall").json()["URL"], {"text": "Down", "Urgent": True}
    answers = [httpx2.post(url, json=alert, headers={"Idempotency-Key": "1"}, timeout=15).text for _ in range(2)]
    assert (answers, [each["Urgent"] for each in ada("GET", "/rooms/ops").json()]) == (["ok", "ok"], [True])
