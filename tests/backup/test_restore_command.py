"""What `raft-chat restore` leaves behind on purpose: logins, tokens and invites, and on request the policies."""

from __future__ import annotations

from pathlib import Path

import pytest

from raftchat.chat.account_commands import LOCAL_ADMIN, By, Role, SessionKind, begin_session, register
from raftchat.chat.commands import set_retention
from raftchat.chat.policy import Policy
from raftchat.chat.state import ChatState
from raftchat.chat.team.commands import invite
from raftchat.datadir import snapshot
from tests.backup.test_salvage import Node
from tests.cli.test_offline_commands import invoke

DAY_MS = 86_400_000


def restored_states(node: Node, target: Path, *flags: str) -> list[ChatState]:
    """Of both snapshots, because a node starts from the older one if the newer is damaged."""
    result = invoke("restore", str(node.path), "--data-dir", str(target), *flags)
    assert result.exit_code == 0, result.output
    newer, older = snapshot.paths(str(target / "snapshots"))
    return [ChatState.decode(snapshot.load(path).state) for path in (newer, older)]


@pytest.mark.parametrize("in_snapshot", [False, True])
def test_accounts_are_restored_without_logins_tokens_and_invites(tmp_path: Path, in_snapshot: bool) -> None:
    """Any of them may have been revoked after the copy was made."""

    def end(node: Node) -> None:
        ann = node.say(register("ann", "her hash", Role.ADMIN, By(LOCAL_ADMIN, "::1")))
        for number, kind in enumerate(SessionKind):
            node.say(begin_session(ann, bytes([number]) * 32, kind, lifetime_ms=DAY_MS))
        node.say(invite("code", DAY_MS, 0, [], By(ann, "::1")))
        if in_snapshot:
            node.seal()
        node.post("c")

    node = Node(tmp_path / "node", end)
    assert {session.kind for session in node.final_state.accounts.sessions.values()} == set(SessionKind)
    assert node.final_state.team.invites
    for state in restored_states(node, tmp_path / "new"):
        (ann,) = state.accounts.by_id.values()
        assert (ann.name, ann.role, ann.password_hash) == ("ann", Role.ADMIN, "her hash")
        assert not state.accounts.sessions
        assert not state.team.invites


def test_policies_are_restored_unless_no_retention_is_given(tmp_path: Path) -> None:
    """A `MaxAge` that stayed would empty an old backup at the first start."""
    policy = Policy(max_age_ms=DAY_MS)
    node = Node(tmp_path / "node", lambda node: [node.say(set_retention(key, policy)) for key in (b"", b"a")])
    for state in restored_states(node, tmp_path / "with"):
        assert (state.policies.cluster, list(state.policies.rooms)) == (policy, [b"a"])
    for state in restored_states(node, tmp_path / "without", "--no-retention"):
        assert (state.policies.cluster, list(state.policies.rooms)) == (None, [])
