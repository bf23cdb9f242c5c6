"""Gives a worker the past of an old release, for tests of what an upgrade makes of it."""

from contextlib import contextmanager
from unittest.mock import AsyncMock, patch

from raftchat.chat.cluster.feature_level import raise_level
from raftchat.config import FEATURE_LEVEL
from raftchat.server.core.services.services import Services


@contextmanager
def before_upgrade(worker, level, to=FEATURE_LEVEL):
    """Apply the block's requests by the rules of an older feature level, 3 or above, and then raise it.

    No worker serves below level 6, so this sets back the state of one that runs.
    """
    raft, part = worker.raft, worker.server._replica.state.feature_level
    part.value, part.fourth_ms = level, part.fourth_ms if level >= 4 else None
    with patch.object(Services, "require_level", AsyncMock()):
        yield
    raised = worker.server._services.pack(*raise_level(to))
    worker.call(lambda: (raft.append(raised, raft.time_ms), raft.commit()))
    worker.client.get("/team/profile")  # It waits until the worker has applied that.
