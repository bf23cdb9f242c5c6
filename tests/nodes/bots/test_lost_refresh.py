"""An assistant's refresh whose answer is lost."""

import contextlib
import socket
from urllib.parse import urlencode, urlsplit

import httpx2
import pytest

from tests.support.nodes.people import ask, register, token_of
from tests.support.nodes.round_robin import round_robin
from tests.support.server.oauth import Assistant

pytestmark = [pytest.mark.deep, pytest.mark.timeout(600)]


@contextlib.contextmanager
def connected(cluster):
    """Yields the person's login, an assistant that asks the nodes in turn, and its tokens."""
    register(cluster[1], "ada", Role="admin")
    ask(cluster[1], login := token_of(cluster[1], "ada"), "PUT", "/team/assistants", {"OAuth": True})
    with round_robin(cluster) as url, httpx2.Client(base_url=url, timeout=60) as http:
        helper = Assistant(http)
        yield login, helper, helper.connect(login)


def lose_refresh(node, helper, tokens):
    """Refresh, and close the connection after the status line of the answer."""
    form = urlencode({"grant_type": "refresh_token", "refresh_token": tokens["refresh_token"], "client_id": helper.id})
    with socket.create_connection(("127.0.0.1", urlsplit(node.url).port), timeout=60) as connection:
        head = f"POST /login/oauth/token HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: {len(form)}\r\n\r\n"
        connection.sendall((head + form).encode())
        assert connection.recv(12, socket.MSG_WAITALL) == b"HTTP/1.1 200"


def test_a_refresh_whose_answer_was_lost_can_be_repeated_after_the_leader_was_killed(three_nodes):
    with connected(three_nodes) as (_, helper, tokens):
        leader = three_nodes[three_nodes[1].get("/readyz").json()["Leader"]]
        lose_refresh(leader, helper, tokens)
        leader.kill()
        repeated = helper.refresh(tokens)
        assert helper.works(repeated)
        assert helper.works(helper.refresh(repeated))
