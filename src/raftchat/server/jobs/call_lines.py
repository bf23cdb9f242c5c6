"""On the leader: posts a message for each built-in call, records its participants, and edits in the outcome.

That message is the call's *line*, which is *open* until the call ends.
The open lines are chat state (`chat/team/built_in_calls.py`), so a new leader goes on where the old one stopped.
Followers track these calls too, because one may end during an election.
"""

from __future__ import annotations

import asyncio
import logging
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

from raftchat._log import LogError
from raftchat.chat.commands import KIND_POST, Command, delete_message, edit_message
from raftchat.chat.team.built_in_calls import (
    LISTED_MAX,
    AddParticipants,
    CallSummary,
    CloseLine,
    OpenLine,
    SetBuiltInCalls,
    call_state,
)
from raftchat.ipc.outcome import Failure
from raftchat.server.core.access.commits import commit_change, outcome_of
from raftchat.server.core.actions.new_post import Draft, NewPost
from raftchat.server.core.actions.posting import check_as
from raftchat.server.core.actions.writers import propose
from raftchat.server.core.calls.participants import refusal_of
from raftchat.server.core.calls.rosters import RETURN_S, Call, Rosters
from raftchat.server.core.http.problems import Problem, failed_post
from raftchat.server.core.services.faults import Postponed, Waiting
from raftchat.server.core.services.services import Services, leads

log = logging.getLogger(__name__)

_DOING = "writing the line of a call"
_LOOK_S = 1.0


@dataclass(slots=True)
class _Followed:
    """What this node knows of the call of an open line."""

    call: Call | None
    live_s: float
    """When the call was last seen in progress, or else when this leader found the line."""
    has_gap: bool = False
    """This node got no heartbeats of the call for a while, so it may have missed a participant."""


class CallLines:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._rosters = Rosters.of(services)
        self._has_news = asyncio.Event()
        self._rosters.on_change.append(self._on_change)
        self._followed: dict[int, _Followed] = {}
        """By the ID of the line."""
        self._postponed = Postponed(services.faults, services.clock_s, _DOING)

    async def run(self) -> None:
        """For one worker of each node."""
        services, is_leader = self._services, False
        waiting = Waiting(log, "The line of a call cannot be written yet")
        while True:
            with suppress(TimeoutError):
                await asyncio.wait_for(self._has_news.wait(), _LOOK_S)
            self._has_news.clear()
            if not is_leader:
                self._stand_by()
            if not (is_leader := leads(services)):
                continue
            with waiting.attempt():
                await self.look()

    def _on_change(self, call: Call) -> None:
        self._has_news.set()
        for id, line in self._services.replica.state.built_in_calls.lines.items():
            if line.key == call.key:
                self._match(id, line)

    def _stand_by(self) -> None:
        """Restart the timeouts while this node does not lead: a partition may be why it gets no heartbeats."""
        self._match_all()
        for followed in self._followed.values():
            followed.live_s = self._services.clock_s()
            if followed.call is not None and followed.call.has_timed_out:
                followed.call, followed.has_gap = None, True

    def _match_all(self) -> None:
        lines = self._services.replica.state.built_in_calls.lines
        self._followed = {id: self._match(id, line) for id, line in lines.items()}

    def _match(self, id: int, line: OpenLine) -> _Followed:
        """Associate the line with its room's current call, unless the line's call has ended or this one is newer."""
        followed = self._followed.setdefault(id, _Followed(None, self._services.clock_s()))
        own, call = followed.call, self._rosters.calls.get(line.key)
        needs_call = own is None or own.has_timed_out or (own.is_over and not _has_all_participants(own, line))
        if needs_call and call is not None and (call.began_index < id or call.is_resumed):
            followed.call = call
            followed.has_gap |= own is not None
        return followed

    async def look(self) -> None:
        """Bring all lines up to date. Raises Problem."""
        services, part = self._services, self._services.replica.state.built_in_calls
        self._match_all()
        if part.settings.is_on and not part.key:
            await commit_change(services, SetBuiltInCalls(services.random_bytes(32).hex()).command())
        if self._rosters.calls.keys() - {line.key for line in part.lines.values()}:
            await services.wait_current()  # The last leader may have posted the line.
        first = {line.key: id for id, line in reversed(part.lines.items())}
        for id, line in list(part.lines.items()):
            with self._postponed.on_error(id):
                if id != first[line.key]:  # A post whose outcome was unknown was repeated.
                    await _change_message(services, delete_message(line.key, id, 0))
                    await commit_change(services, CloseLine(id).command())
                elif id not in self._postponed:
                    try:
                        await self._follow(id, line)
                    except (LogError, OSError) as error:  # It is tried again, and a repair may have helped by then.
                        services.faults.note(_DOING, error, item=id)
        for key, call in list(self._rosters.calls.items()):
            with self._postponed.on_error(key):
                if key not in first and key not in self._postponed:
                    await self._open(call)

    async def _open(self, call: Call) -> None:
        # The roster may be a second behind, and a post would bring back a room that was just removed.
        listed = (call.participants[id] for id in call.in_order())
        author = next((each.account for each in listed if refusal_of(self._services, each) is None), None)
        if author is not None and (id := await self._post(call.key, author, CallSummary("open"), None)):
            self._followed[id] = _Followed(call, self._services.clock_s())

    async def _follow(self, id: int, line: OpenLine) -> None:
        services, now_s = self._services, self._services.clock_s()
        followed = self._match(id, line)
        if (call := followed.call) is not None:
            known = services.replica.state.accounts.by_id
            new = [each for each in call.accounts if each in known and each not in line.accounts]
            if new and len(line.accounts) < LISTED_MAX:
                await commit_change(services, AddParticipants(id, new[:LISTED_MAX]).command())
            if not call.is_over:
                followed.live_s = now_s
                return
        # A worker that has just started may lack participants who are still talking, so it waits for their heartbeats.
        # It does not wait if a new call rings in the room, because that needs its own line.
        later = self._rosters.calls.get(line.key)
        if (
            _has_all_participants(call, line)
            or now_s >= followed.live_s + RETURN_S
            or (later is not None and later.is_ringing)
        ):
            await self._finish(id, line, followed)
            await commit_change(services, CloseLine(id).command())
            self._has_news.set()

    async def _finish(self, id: int, line: OpenLine, followed: _Followed) -> None:
        """Write the call's outcome into its message. Idempotent."""
        services, replica, call = self._services, self._services.replica, followed.call
        post, fields = replica.post(id), replica.stored_fields(line.key, id)
        if post is None or fields is None or call_state(fields) != "open":
            return
        author = replica.state.accounts.named(fields["User"])
        by, others = author.id if author else 0, len(replica.state.directs.people.get(line.key, ())) - 1
        is_alone = call is not None and others > 0 and len({*line.accounts, *call.accounts}) < 2
        if call and is_alone and len(call.declined) == others:
            summary = CallSummary("declined")
        # Somebody may have answered while this node was down or cut off.
        elif call and is_alone and not (call.is_resumed or followed.has_gap):
            summary = CallSummary("missed")
        else:
            seconds = max(0, call.heard_ms - min(call.started_ms, post.time_ms)) // 1000 if call else None
            summary = CallSummary("ended", line.names(replica.state), seconds)
        if call is not None and summary.state != "declined":
            known = replica.state.accounts.by_id
            summary.declined = [known[each].name for each in sorted(call.declined) if each in known] or None
        # Edits are not pushed, so a missed call is posted anew. No client's idempotency key has a line feed.
        if summary.state == "missed" and await self._post(line.key, by, summary, b"missed call\n%d" % id):
            command = delete_message(line.key, id, by)
        else:
            content = fields["User"], summary.text(), services.config, fields | summary.to_members()
            command = edit_message(line.key, id, by, *content)
        await _change_message(services, command)

    async def _post(self, key: bytes, author: int, summary: CallSummary, idempotency_key: bytes | None) -> int:
        """Returns its ID, or 0 if the author may no longer post there. Raises Problem."""
        services = self._services
        try:
            account = services.replica.state.accounts.by_id[author]
            value = check_as(services, account, key, NewPost(Draft(summary.text(), members=summary.to_members())))
        except KeyError, Problem:
            return 0
        outcome = await outcome_of(partial(propose, services, b"", idempotency_key), Command(KIND_POST, key, value))
        if isinstance(outcome, Failure):
            if outcome.is_refusal:
                return 0
            raise failed_post(outcome, keyed=idempotency_key is not None)
        return outcome.id


async def _change_message(services: Services, command: Command) -> None:
    """Raises Problem, unless the message is gone."""
    outcome = await outcome_of(partial(propose, services, b"", None), command)
    if isinstance(outcome, Failure) and not outcome.is_refusal:
        raise failed_post(outcome, keyed=False)


def _has_all_participants(call: Call | None, line: OpenLine) -> bool:
    """Whether this worker's roster of the call has every participant that the log records for the line."""
    return call is not None and call.accounts.keys() >= set(line.accounts)
