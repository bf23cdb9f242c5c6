"""Answers to `GET /raft/cluster` for tests that do not care about all of their fields."""

from raftchat.datadir.cluster_view import ClusterView, Standing
from raftchat.datadir.histories import History

STANDING = Standing(last_term=1, last_index=1)
HISTORY = History("c1", 1, "http://127.0.0.1:12379", (1,))


def cluster_view(*fields, standing=STANDING, history=HISTORY, **named):
    return ClusterView(*fields, standing=standing, history=history, **named)
