"""The retention policies in force (kind 19). `retention.py` enforces them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Any, NamedTuple

from raftchat.chat.commands import KIND_RETENTION, parse_retention
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Dismissed,
    EntriesLost,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomExported,
    RoomRemoved,
    TeamExported,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.retention.policy import Policy

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState


class PolicyChanged(NamedTuple):
    """An event: a policy was set or removed."""

    key: bytes
    """Of the room. Empty: the cluster's."""


class Policies(Part):
    unaffected_by = (AccountDeleted, MessageDeleted, MessagesRemoved)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.cluster: Policy | None = None
        self.cluster_was_set = False
        """A cluster policy was set or removed at some time, so the bootstrap flags no longer apply."""
        self.rooms: dict[bytes, Policy] = {}
        """By room key; the room need not exist."""
        self.are_paused = False
        """Whether retention is paused: a takeover may have lost a policy change, and a restore or an import may be for
        the very messages that a policy removes. An administrator resumes it by setting all of the cluster's limits that
        are in force, or by dismissing the health problem."""

    @command(KIND_RETENTION)
    def _set(self, state: ChatState, entry: Entry) -> None:
        policy, if_unset, keep, keeps_pause = parse_retention(entry.key, entry.value)
        if if_unset and self.cluster_was_set:
            return
        keeps_a_limit = Policy().keeping(self.cluster, keep).removes_messages
        if policy is not None and keep:
            policy = policy.keeping(self.rooms.get(entry.key) if entry.key else self.cluster, keep)
        if not entry.key:
            self.cluster, self.cluster_was_set = policy, True
            if not (keeps_a_limit or keeps_pause):  # Nobody has confirmed that one.
                self._resume(state)
        elif policy is not None:
            self.rooms[entry.key] = policy
        else:
            self.rooms.pop(entry.key, None)
        self._journal.note(changed := PolicyChanged(entry.key))
        state.tell(changed)

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        if not removed.by_retention:
            self.rooms.pop(removed.key, None)

    @on(ReadersChanged)
    def _drop_owners_if_public(self, state: ChatState, changed: ReadersChanged) -> None:
        """A public room has no owner. The limits by which one has emptied it must not remove everybody's messages."""
        is_opened = changed.was_private and changed.members is None and rules.OPENING_DROPS_OWNERS_POLICY.holds(state)
        if is_opened and self.rooms.get(changed.key, Policy()).by_owner:
            del self.rooms[changed.key]
            self._journal.note(dropped := PolicyChanged(changed.key))
            state.tell(dropped)

    @on(Restored)
    def _pause_or_drop(self, state: ChatState, restored: Restored) -> None:
        if not restored.keeps_retention:
            # Explicitly set to none: otherwise the flags of the first start would apply.
            self.cluster, self.cluster_was_set, self.rooms = None, True, {}
        self._pause()

    @on(EntriesLost)
    def _follow_takeover(self, state: ChatState, lost: EntriesLost) -> None:
        self._pause()

    def _pause(self) -> None:
        policies = [self.cluster or Policy(), *self.rooms.values()]
        self.are_paused = any(policy.removes_messages for policy in policies)

    @on(Dismissed)
    def _resume_if_dismissed(self, state: ChatState, dismissed: Dismissed) -> None:
        if dismissed.code == "paused_since_recover":
            self._resume(state)

    def _resume(self, state: ChatState) -> None:
        if self.are_paused:
            self.are_paused = False
            for key in [*in_order(self.rooms), b""]:
                state.tell(PolicyChanged(key))

    @on(TeamExported)
    def _export_cluster(self, state: ChatState, exported: TeamExported) -> None:
        exported.line["Retention"] = self.cluster and self.cluster.to_json(cluster=True)

    @on(RoomExported)
    def _export_room(self, state: ChatState, exported: RoomExported) -> None:
        policy = self.rooms.get(exported.key)
        exported.line["Retention"] = policy and policy.to_json(cluster=False)
        exported.line["RetentionByOwner"] = policy and policy.by_owner

    def members(self) -> dict[str, Any]:
        return {
            "ClusterPolicy": None if self.cluster is None else self.cluster.to_json(cluster=True),
            "ClusterPolicyWasSet": self.cluster_was_set,
            "RoomPolicies": (
                (key.decode(), self.rooms[key].to_json(cluster=False), self.rooms[key].by_owner)
                for key in in_order(self.rooms)
            ),
        } | ({"PoliciesPaused": True} if self.are_paused else {})

    def load_members(self, document: Mapping[str, Any], state: ChatState) -> None:
        cluster = document["ClusterPolicy"]
        self.cluster = None if cluster is None else Policy.from_json(cluster, cluster=True)
        self.cluster_was_set = _true_or_false(document["ClusterPolicyWasSet"])
        self.are_paused = _true_or_false(document.get("PoliciesPaused", False))
        self.rooms = {
            name.encode(): replace(Policy.from_json(policy, cluster=False), by_owner=_true_or_false(by_owner))
            for name, policy, by_owner in document["RoomPolicies"]
        }


def _true_or_false(value: Any) -> bool:
    if type(value) is not bool:
        raise ValueError("not a chat state: expected true or false")
    return value
