"""A request leaves a silent node for one that is ready, and only then."""

import asyncio

import httpx2
import pytest

from raftchat.client import Client, failover
from tests.support.steady_loop import run_steadily

SHARED, FIRST, SECOND = (f"https://{name}chat.example" for name in ("", "n1.", "n2."))


@pytest.fixture(autouse=True)
def impatient(monkeypatch):
    for name in ("DOUBT_S", "_GRACE_MIN_S", "_PAUSE_MIN_S"):
        monkeypatch.setattr(failover, name, 0.02)


def nodes_asked(given, *, ready, delays_s):
    """The nodes that get one request, after the client has learned their names."""
    asked = []

    async def answer(request):
        url, path = f"https://{request.url.host}", request.url.path
        if path == "/team/trash":
            asked.append(url)
            await asyncio.sleep(delays_s.get(url, 0))
        status = 503 if path == "/readyz" and url not in ready else 200
        return httpx2.Response(status, json=[FIRST, SECOND] if path == "/team/nodes" else [])

    async def run():
        async with Client(given, transport=httpx2.MockTransport(answer)) as chat:
            await chat.health()
            await chat._learning
            await chat.trash()

    run_steadily(run())
    return asked


def test_it_goes_to_the_node_that_is_ready():
    assert nodes_asked(SHARED, ready={SHARED, SECOND}, delays_s={SHARED: 30}) == [SHARED, SECOND]
    assert nodes_asked(FIRST, ready={SECOND}, delays_s={FIRST: 30}) == [FIRST, SECOND]


def test_it_stays_at_a_slow_node_that_is_ready_and_while_none_is():
    assert nodes_asked(FIRST, ready={FIRST, SECOND}, delays_s={FIRST: 0.3}) == [FIRST]
    assert nodes_asked(SHARED, ready=set(), delays_s={SHARED: 0.3}) == [SHARED]
