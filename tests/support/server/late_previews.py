"""Late previews without a website, for the tests of those who must not hear of them."""

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from unittest.mock import patch

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.links.state import SetLinkPreviews
from raftchat.server.core.links.fetch import Fetched
from raftchat.server.core.links.fetches import Fetches
from tests.support.server.team import Team
from tests.support.waiting import wait_for

LINK = "https://news.test/"


@contextmanager
def previews_after(team: Team) -> Iterator[None]:
    """Turn previews on. The messages that ask for one within the block get it when the block ends."""
    released = asyncio.Event()

    async def fetch(*_: object, **__: object) -> Fetched:
        await released.wait()
        return Fetched("news.test", "Night trains", "", b"")

    team.commit(SetLinkPreviews(LOCAL_ADMIN, "a" * 64, on=True).command())
    with patch.object(Fetches, "fetch", fetch):
        yield
        assert team.worker.call(lambda: bool(team.state.preview_requests)), "no message has asked for a preview"
        team.worker.call(released.set)
        wait_for("the previews", lambda: not team.state.preview_requests)
