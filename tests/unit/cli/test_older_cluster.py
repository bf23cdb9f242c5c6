"""The check that keeps this version out of a cluster of 0.5.0 or older. Real ones are in `tests/nodes/releases/`."""

import orjson
import pytest

from raftchat.cli import older_cluster
from raftchat.console.exits import NodeFailed
from raftchat.datadir import ownership
from raftchat.node.takeover import survey
from raftchat.peers import blocking_connection, cluster_info
from raftchat.peers.security import PeerSecurity
from tests.support.cluster_views import cluster_view

URLS = [f"http://127.0.0.1:{port}" for port in (1, 2, 3)]
CURRENT = cluster_info.encode(cluster_view("c1", 1, 0, dict(enumerate(URLS, start=1)), "http://api"))
OLDER = orjson.dumps({name: value for name, value in orjson.loads(CURRENT).items() if name != "History"})


@pytest.fixture
def check(tmp_path, monkeypatch):
    """Runs the check for node 1, whose members give these answers. None: that one is stopped."""

    def run(*answers):
        def ask(url, *_):
            if (answer := answers[URLS.index(url)]) is None:
                raise ConnectionRefusedError
            return answer

        monkeypatch.setattr(survey, "create_connection", lambda *_: (tmp_path / "socket").open("w"))
        monkeypatch.setattr(blocking_connection, "ask", ask)
        (data_dir := tmp_path / "node").mkdir()
        ownership.bootstrap(str(data_dir), 1, URLS[: len(answers)])
        older_cluster.require_no_older_node(str(data_dir), PeerSecurity())

    return run


@pytest.mark.parametrize("answers", [(None, CURRENT, OLDER), (OLDER, None, None)])
def test_node_refuses_to_start_beside_a_too_old_member_and_names_the_remedy(check, answers):
    with pytest.raises(NodeFailed, match=rf"Node {answers.index(OLDER) + 1} at .* before 0\.6\.0.*stop all nodes"):
        check(*answers)


@pytest.mark.parametrize("answers", [(None,), (None, None, None), (None, CURRENT, b"{}")])
def test_stopped_or_upgraded_members_let_the_node_start(check, answers):
    check(*answers)
