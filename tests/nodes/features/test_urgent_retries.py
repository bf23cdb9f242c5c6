"""An urgent post that is repeated with its key, which only a real node remembers."""

import pytest

from raftchat.chat.urgent.limits import PER_HOUR_MAX
from raftchat.client import Refused, SyncClient
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import account


def test_repeat_of_the_last_urgent_post_within_the_limit_gets_its_first_answer(node: Node) -> None:
    account(node, "bob")
    with SyncClient(node.url, token=account(node, "ada")) as chat:
        *_, last = (chat.post("ops", "@bob wake up", urgent=True) for _ in range(PER_HOUR_MAX))
        assert chat.post("ops", "@bob wake up", urgent=True, key=last.key) == last
        with pytest.raises(Refused, match="20 urgent messages an hour"):
            chat.post("ops", "@bob wake up", urgent=True)
