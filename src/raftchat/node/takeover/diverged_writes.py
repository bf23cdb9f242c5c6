"""Counts what people have written in this node's log since its history parted from another."""

from __future__ import annotations

import asyncio
import copy
import os
from bisect import bisect_right
from collections.abc import Iterable
from contextlib import closing

import orjson

from raftchat import _log
from raftchat.chat.accounts.account_commands import AccountAct, OfAccount, Revoke
from raftchat.chat.accounts.assistants import KIND_ASSISTANT
from raftchat.chat.accounts.externals import KIND_EXTERNAL
from raftchat.chat.accounts.factor_commands import KIND_FACTOR
from raftchat.chat.accounts.profiles import KIND_PROFILE
from raftchat.chat.accounts.purges import KIND_PURGE
from raftchat.chat.accounts.renames import KIND_RENAME
from raftchat.chat.accounts.reset_links import KIND_RESET_LINK
from raftchat.chat.accounts.sign_on import KIND_SIGN_ON
from raftchat.chat.audit.limit import KIND_AUDIT_LIMIT
from raftchat.chat.bots.bots import KIND_BOT
from raftchat.chat.commands import KIND_DELETE, KIND_EDIT, KIND_POST, KIND_REMOVE_ROOM, KIND_RETENTION
from raftchat.chat.conversation.commands import KIND_PIN, KIND_REACTION
from raftchat.chat.conversation.nudges import KIND_NUDGE
from raftchat.chat.files.bucket import KIND_BUCKET
from raftchat.chat.files.commands import KIND_PICTURE
from raftchat.chat.handover.handovers import KIND_HANDOVER
from raftchat.chat.hooks.commands import KIND_HOOK
from raftchat.chat.links.state import KIND_LINK_PREVIEWS
from raftchat.chat.messages.saved import KIND_SAVE
from raftchat.chat.moves.moves import KIND_MOVE
from raftchat.chat.principals import copied_version
from raftchat.chat.rooms.access_commands import KIND_ACCESS
from raftchat.chat.rooms.additions import KIND_ADD_PEOPLE
from raftchat.chat.rooms.aliases import KIND_ALIAS
from raftchat.chat.rooms.merging import KIND_MERGE
from raftchat.chat.rooms.my_rooms import KIND_CREATE_ROOM
from raftchat.chat.rooms.notes import KIND_NOTE
from raftchat.chat.rooms.owners import KIND_OWNER
from raftchat.chat.rooms.settings import KIND_SETTINGS
from raftchat.chat.rooms.topics import KIND_TOPIC
from raftchat.chat.rooms.trash import KIND_TRASH
from raftchat.chat.schedule.commands import KIND_SCHEDULE
from raftchat.chat.tasks.commands import KIND_TASK
from raftchat.chat.team.built_in_calls import KIND_CALL_SETTINGS
from raftchat.chat.team.calls import KIND_CALLS
from raftchat.chat.team.commands import KIND_TEAM
from raftchat.chat.team.default_rooms import KIND_DEFAULT_ROOMS
from raftchat.chat.team.emoji import KIND_EMOJI
from raftchat.chat.team.groups import KIND_GROUP
from raftchat.chat.team.member_rights import KIND_MEMBER_RIGHTS
from raftchat.chat.team.settings import KIND_TEAM_SETTINGS
from raftchat.datadir.histories import NAMED_MAX, Fork, Holdings
from raftchat.datadir.id_gap import SKIPPED_IDS
from raftchat.maintenance.compaction import SPAN_MAX_ENTRIES

_OTHER_KINDS = (
    *(KIND_ADD_PEOPLE, KIND_ALIAS, KIND_MERGE, KIND_MOVE),
    *(KIND_ACCESS, KIND_BOT, KIND_CREATE_ROOM, KIND_EMOJI, KIND_EXTERNAL, KIND_FACTOR),
    *(KIND_GROUP, KIND_HOOK, KIND_MEMBER_RIGHTS, KIND_PICTURE, KIND_PIN, KIND_PROFILE),
    *(KIND_PURGE, KIND_REACTION, KIND_REMOVE_ROOM, KIND_SAVE, KIND_SCHEDULE, KIND_SETTINGS),
    *(KIND_TEAM, KIND_TOPIC, KIND_TRASH, KIND_CALLS, KIND_LINK_PREVIEWS, KIND_RETENTION),
    *(KIND_DEFAULT_ROOMS, KIND_TEAM_SETTINGS, KIND_CALL_SETTINGS, KIND_NOTE, KIND_OWNER),
)
"""The entry kinds that count as other changes. Read marks and a node's own entries do not count."""
_KEYS = {KIND_POST: "posts", KIND_EDIT: "edits", KIND_DELETE: "deletions"} | dict.fromkeys(_OTHER_KINDS, "other")
_ACTS = {act: act for act in ("register", "disable", "delete", "password", "role", "revoke")} | {"enable": "other"}
_KEYS_BY_ACT = {
    KIND_RESET_LINK: {"use": "password", "create": "other", "revoke": "other"},
    KIND_TASK: {"set": "other", "remove": "other"},
    KIND_HANDOVER: {"room": "other", "groups": "other"},
    KIND_RENAME: {"rename": "other"},
    KIND_NUDGE: {"begin": "other"},
    KIND_AUDIT_LIMIT: {"set": "other"},
    KIND_SIGN_ON: {"link": "password", "unlink": "other"},
    KIND_ASSISTANT: {"switch": "other", "consent": "other", "replayed": "revoke"},
    KIND_BUCKET: {"claim": "other", "out": "other"},
}
"""Maps an entry's kind and act to its key in `Holdings.counts`. Other acts, such as logins, are not counted."""
_STEP_BYTES = 64 * 1024
"""How many bytes of the log are counted per iteration of the event loop."""


def last_shared(log: _log.Log, forks: Iterable[Fork]) -> int:
    """Return the index of this log's last entry that is shared with the histories that began at these forks."""
    shared = log.last_index
    for fork in forks:
        shared = min(shared, fork.kept_index)
        if fork.kept_term and shared >= log.first_index:
            # The survivor may have kept a deposed leader's entries, in whose place this log has those of a later term.
            indexes = range(log.first_index, shared + 1)
            shared = log.first_index - 1 + bisect_right(indexes, fork.kept_term, key=log.term_at)
    return shared


class Tally:
    """Counts what people have written after the entry `after`. Each committed entry is read only once."""

    def __init__(self, log: _log.Log, after: int) -> None:
        self._log = log
        self.after = self._counted_index = after
        self._committed = Holdings(after)

    async def holdings(self, commit_index: int, sender: str) -> Holdings:
        """Return the counts of posts and changes, without the notices of `sender`.

        Uncommitted entries count too, because other nodes may have committed them.
        """
        notice = b'"User":%b' % orjson.dumps(sender)
        await self._count(self._committed, self._counted_index, commit_index, notice)
        self._counted_index = max(self._counted_index, commit_index)
        whole = copy.deepcopy(self._committed)
        await self._count(whole, self._counted_index, self._log.last_index, notice)
        return whole

    async def _count(self, held: Holdings, index: int, last_index: int, notice: bytes) -> None:
        log = self._log
        while index < (last_index := min(last_index, log.last_index)):
            try:
                if index < log.first_index - 1:
                    entries, index = self._read_older(held, index, last_index)
                else:
                    entries = log.entries(index + 1, last_index, _STEP_BYTES)
                    index = entries[-1].index
            except _log.LogError, OSError:  # The scrub reports the damage.
                held.is_partial = True
                return
            for entry in entries:
                if entry.kind == AccountAct.kind:
                    _count_account(held, entry)
                elif entry.kind in _KEYS_BY_ACT:
                    _count_act(held, entry)
                elif entry.kind == KIND_EDIT and b'"Amends":' in entry.value:
                    continue  # A late preview or a new name is nobody's edit.
                elif entry.kind == KIND_POST and copied_version(entry):
                    continue  # Its move is counted.
                elif entry.kind in _KEYS and not (entry.kind == KIND_POST and notice in entry.value):
                    _add(held, _KEYS[entry.kind], entry)
            await asyncio.sleep(0)

    def _read_older(self, held: Holdings, index: int, last_index: int) -> tuple[list[_log.Entry], int]:
        """Read old entries from their segment's file. A compacted segment makes the count partial, unless it is a gap.

        Returns a batch of entries after `index`, possibly empty, and the last index that the batch covers.
        """
        segment = next(each for each in self._log.segments() if each.last_index > index)
        if segment.base_index > index + 1:  # The oldest segments were dropped, and perhaps the gap with them.
            held.is_partial |= (segment.base_index - index - 1) % SKIPPED_IDS != 0
            return [], segment.base_index - 1
        if segment.revision:
            held.is_partial |= segment.last_index - segment.base_index < SPAN_MAX_ENTRIES
            return [], segment.last_index
        with closing(_log.LogReader(os.path.dirname(segment.path))) as reader:
            reader.add_segment(segment.sequence, segment.base_index)
            entries = reader.entries(index + 1, min(last_index, segment.last_index), _STEP_BYTES)
        return entries, entries[-1].index


def _count_account(held: Holdings, entry: _log.Entry) -> None:
    given = AccountAct.parse(entry)
    if isinstance(given, Revoke) and given.by is None and given.session is None:
        return  # Not counted: the leader ends expired logins this way, and a plain logout looks the same.
    if key := _ACTS.get(given.act):
        _add(held, key, entry)
        if isinstance(given, OfAccount) and key != "other" and (key, given.account) not in held.accounts:
            # Logouts are frequent, so they are sorted last and cannot push a disabled account off the list.
            named = sorted([*held.accounts, (key, given.account)], key=lambda each: each[0] == "revoke")
            held.accounts = named[:NAMED_MAX]


def _count_act(held: Holdings, entry: _log.Entry) -> None:
    fields = orjson.loads(entry.value)
    if entry.kind == KIND_BUCKET and fields.get("IsFirst"):
        return  # The leader makes that claim by itself.
    is_sign_up = entry.kind == KIND_SIGN_ON and fields.get("New")
    if key := "register" if is_sign_up else _KEYS_BY_ACT[entry.kind].get(fields.get("Act")):
        _add(held, key, entry)


def _add(held: Holdings, key: str, entry: _log.Entry) -> None:
    held.counts[key] = held.counts.get(key, 0) + 1
    held.last_time_ms = entry.time_ms
