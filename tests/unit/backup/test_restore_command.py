"""What `raft-chat restore` leaves behind on purpose: logins, tokens and invites, and on request the policies."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role, SessionKind, begin_session, register
from raftchat.chat.accounts.reset_links import create_link
from raftchat.chat.attention.push import SetKey
from raftchat.chat.bots.bots import Tokens, create_bot
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import set_retention
from raftchat.chat.hooks.commands import create_hook
from raftchat.chat.retention.policy import Policy
from raftchat.chat.state import ChatState
from raftchat.chat.team.commands import invite, set_closed
from raftchat.datadir import pings, saved_options, snapshot
from tests.support.command_line import invoke
from tests.unit.backup.edited_directory import Node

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


@pytest.mark.parametrize(
    ("options", "is_told"), [({"port": 1}, False), ({"port": 1, "ping-url": "https://m.example"}, True), (None, True)]
)
def test_restore_tells_of_paused_pings_only_if_the_node_may_have_pinged(
    tmp_path: Path, options: dict[str, object] | None, is_told: bool
) -> None:
    node = Node(tmp_path / "node", lambda node: node.post("c"))
    if options is not None:
        saved_options.store(str(node.path), options)
    result = invoke("restore", str(node.path), "--data-dir", str(tmp_path / "new"))
    assert (result.exit_code, "paused: pings" in result.output) == (0, is_told)
    assert pings.is_paused(str(tmp_path / "new"))


def test_policies_are_restored_paused_unless_no_retention_is_given(tmp_path: Path) -> None:
    """A `MaxAge` that stayed would empty an old backup at the first start."""
    policy = Policy(max_age_ms=DAY_MS)
    node = Node(tmp_path / "node", lambda node: [node.say(set_retention(key, policy)) for key in (b"", b"a")])
    for state in restored_states(node, tmp_path / "with"):
        assert (state.policies.cluster, list(state.policies.rooms)) == (policy, [b"a"])
        assert state.policies.are_paused
    for state in restored_states(node, tmp_path / "without", "--no-retention"):
        assert (state.policies.cluster, list(state.policies.rooms)) == (None, [])
        assert not state.policies.are_paused


@pytest.mark.parametrize("closed", [False, True, None])
def test_a_restored_team_is_closed_unless_it_was_opened(tmp_path: Path, closed: bool | None) -> None:
    root = By(LOCAL_ADMIN, "::1")
    commands = [raise_level(3), register("ada", "hash", Role.ADMIN, root)]
    commands += [] if closed is None else [set_closed(root, closed=closed)]
    node = Node(tmp_path / "node", lambda node: [node.say(each) for each in commands])
    said = invoke("restore", str(node.path), "--data-dir", str(tmp_path / "new")).stdout
    assert ("the team is not closed" if closed is False else "the team is closed") in said
    assert "ended" not in said


def test_it_says_what_it_ended_and_turned_off(tmp_path: Path) -> None:
    def end(node: Node) -> None:
        node.say(raise_level(3))
        ann = node.say(register("ann", "her hash", Role.ADMIN, By(LOCAL_ADMIN, "::1")))
        for number, kind in enumerate([*SessionKind, SessionKind.LOGIN]):
            node.say(begin_session(ann, bytes([number]) * 32, kind, lifetime_ms=DAY_MS))
        node.say(create_bot("ci", [], Tokens("a" * 64, "b" * 64), By(ann, "::1")))
        node.say(invite("code", DAY_MS, 0, [], By(ann, "::1")))
        node.say(invite("expired", 1, 0, [], By(ann, "::1")))
        node.say(create_link(ann, "code", 2**50, By(ann, "::1")))
        node.say(create_hook(b"a", ann, "alerts", "c" * 64))
        node.say(SetKey("key").command())

    said = invoke("restore", str(Node(tmp_path / "node", end).path), "--data-dir", str(tmp_path / "new")).stdout
    assert re.findall(r"^(?:ended|turned off): ([^;]*);", said, re.MULTILINE) == [
        *("logins (2)", "API tokens (1)", "bots' tokens (1)", "invites (1)", "reset links (1)", "hooks (1)", "pushes")
    ]
