"""`raft-chat user profile`, and what `user disable` does with hooks and messages."""

from __future__ import annotations

from pathlib import Path

import pytest

from raftchat.chat.cluster.feature_level import raise_level
from tests.support.rest import bearer
from tests.support.server.operator import Operator
from tests.support.server.people import FAST, member
from tests.support.server.worker import running
from tests.support.waiting import wait_for


@pytest.mark.slow
def test_an_operator_edits_a_profile_takes_hooks_over_and_deletes_spam(tmp_path: Path) -> None:
    with running(tmp_path, config=FAST) as worker:
        worker.call(lambda: worker.raft.append(worker.server._services.pack(*raise_level(3))))
        worker.call(worker.raft.commit)
        bob, operator = bearer(member(worker, "bob")), Operator(worker, tmp_path)
        operator.with_password("user", "add", "root", "--admin")
        operator.login("root")
        worker.client.post("/rooms/a", json={"Message": "spam"}, headers=bob)
        hook = worker.client.post("/rooms/a/hooks", json={"Label": "CI"}, headers=bob).json()["ID"]

        shown = operator.done("user", "profile", "bob", "--name", "Bob Ng", "--email", "bob@example.org")
        assert "DisplayName  Bob Ng\nTitle        -\nStatus       -\nEmail        bob@example.org\n" in shown
        assert "bob (Bob Ng)\n" in operator.done("user", "list")
        assert f"The hook {hook} (CI) in a is suspended.\nTo keep" in operator.done("user", "disable", "bob")
        assert "in a is yours now." in operator.done("user", "disable", "bob", "--take-hooks")
        deleting = operator.done("user", "disable", "bob", "--delete-messages")
        assert deleting == "bob is disabled. The cluster is deleting the messages.\n"
        wait_for("deleted", lambda: worker.client.get("/rooms/a").json() == [])
