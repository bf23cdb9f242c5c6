import math
import socket

import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.net import dialling
from raftchat.server.core import http_client
from raftchat.server.core.links import fetch
from tests.support.server.files import running_archive
from tests.support.server.team import ADMIN
from tests.support.stand_ins.website import Website
from tests.unit.server.core.links.support import ADDRESSES


@pytest.fixture
def site(monkeypatch):
    """The whole network of this process: names resolve by `ADDRESSES`, and every connection goes to this one site.

    `site.dialled` has the addresses that were meant. A fetch has no time limit, unless the test sets one: on a busy
    machine, one pause of this process can outlast the node's limits.
    """
    real_open = http_client._open

    def resolve(host, port):
        if host not in ADDRESSES:
            raise socket.gaierror(socket.EAI_NONAME, "unknown")
        return ADDRESSES[host]

    async def open_site(address, target, tls=None):
        site.dialled.append(address)
        return await real_open("127.0.0.1", target._replace(port=site.server_port))

    monkeypatch.setattr(dialling, "resolve_blocking", resolve)
    monkeypatch.setattr(http_client, "_open", open_site)
    monkeypatch.setattr(http_client, "_CONNECT_TIMEOUT_S", math.inf)
    for limit in ("PAGE_TIMEOUT_S", "PICTURE_TIMEOUT_S", "_OEMBED_TIMEOUT_S"):
        monkeypatch.setattr(fetch, limit, math.inf)
    with Website() as site:
        site.dialled = []
        yield site


@pytest.fixture
def team_without_previews(tmp_path, site):
    """A team without link previews, whose administrator is bob."""
    with running_archive(tmp_path) as team:
        team.commit(accounts.set_role(team.account("bob"), accounts.Role.ADMIN, ADMIN))
        yield team
