"""On the leader: reminds those who have not answered a message, each by a direct message.

After each batch, an entry notes how far it has come (`chat/conversation/nudges.py`). The next leader repeats at most
one batch, whose idempotency keys keep its messages from being posted twice.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Iterable
from itertools import batched

from raftchat._log import LogError
from raftchat.chat.accounts.accounts import Account
from raftchat.chat.conversation.escaping import as_room, as_text
from raftchat.chat.conversation.nudges import Nudge, Sent
from raftchat.chat.conversation.polls import poll_in
from raftchat.chat.rooms.visibility import people_seen_by
from raftchat.chat.schedule.commands import REMINDER_SIGN
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.actions.asked import Question
from raftchat.server.core.actions.read_access import Message, stored_message
from raftchat.server.core.actions.system_account import direct_room, encode_notice, post_once, sender_account
from raftchat.server.core.services.faults import Postponed, Waiting
from raftchat.server.core.services.services import Services, leads
from raftchat.server.core.services.translation import Markdown, catalog_for, load_catalog_for
from raftchat.server.core.views.directory import shown_name

log = logging.getLogger(__name__)

_LOOK_S = 0.5
BATCH = 25
"""People who are written to at once. Other requests wait while a worker applies a batch and sends it to sockets."""


class NudgeSender:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._postponed = Postponed(services.faults, services.clock_s, "reminding those who have not answered")

    async def run(self) -> None:
        """For one worker of each node."""
        waiting = Waiting(log, "Reminders to those who have not answered wait", also=(LogError,))
        while True:
            await asyncio.sleep(_LOOK_S)
            with waiting.attempt():
                await self.serve()

    async def serve(self) -> None:
        """Send all nudges that have not finished, oldest first. Raises Problem."""
        latest = self._services.replica.state.nudges.latest if leads(self._services) else {}
        for id, nudge in [(id, nudge) for id, nudge in latest.items() if not nudge.is_finished]:
            if id not in self._postponed:
                with self._postponed.on_error(id):
                    await self._send(id, nudge)

    async def _send(self, id: int, nudge: Nudge) -> None:
        services = self._services
        # A former leader may have come further than this worker knows.
        await services.wait_current()
        if (message := self._open_message(id, nudge)) is not None:
            state = services.replica.state
            question = Question(services, nudge.key, message, people_seen_by(state, nudge.by))
            up_to, missing = state.nudges.latest[id].up_to, question.missing_among(await question.asked())
            left = [each for each in missing if each.id > up_to and each.id != nudge.by]
            for batch in batched(left, BATCH, strict=False):
                if not leads(self._services):
                    return
                if not await self._write_to(batch, question, nudge):
                    break
                await commit_change(services, Sent(id, nudge.entry, batch[-1].id).command(nudge.key))
        await commit_change(services, Sent(id, nudge.entry).command(nudge.key))

    def _open_message(self, id: int, nudge: Nudge) -> Message | None:
        """Return the nudge's message. None: the nudge is over, or the message can no longer be answered."""
        state = self._services.replica.state
        now, asker = state.nudges.latest.get(id), state.accounts.by_id.get(nudge.by)
        if now is None or now.entry != nudge.entry or now.is_finished or state.room_settings.is_archived(nudge.key):
            return None
        if asker is None or asker.disabled or not state.may_read(asker.id, nudge.key):
            return None
        message = stored_message(self._services, nudge.key, id)
        poll = message and poll_in(message.members)
        return None if poll and poll.closed else message

    async def _write_to(self, people: Iterable[Account], question: Question, nudge: Nudge) -> bool:
        """Remind those of these people who are still missing. False: nobody needs to be reminded any more."""
        services, state, id = self._services, self._services.replica.state, question.message.id
        sender = await sender_account(services)
        people = question.missing_among(filter(question.is_asked, people))
        await _all(direct_room(services, {sender.id, each.id}) for each in people)
        for each in people:
            await load_catalog_for(state, each.id)
        # Checked after all waiting, so that whoever has answered meanwhile is left in peace.
        if self._open_message(id, nudge) is None:
            return False
        members = {"Reminder": {"RoomName": nudge.key.decode(), "ID": id}}
        notices = {
            each.id: encode_notice(sender, self._text(each, question, nudge), members)
            for each in question.missing_among(filter(question.is_asked, people))
        }
        await _all(post_once(services, {sender.id, to}, value, f"nudge {nudge.entry}") for to, value in notices.items())
        return True

    def _text(self, reader: Account, question: Question, nudge: Nudge) -> str:
        """Write the reminder. It does not copy the message, which may be deleted later."""
        state = self._services.replica.state
        words = Markdown(catalog := catalog_for(state, reader.id))
        name = words.isolated(as_text(shown_name(self._services, catalog, state.accounts.by_id[nudge.by])))
        is_poll, room = "Poll" in question.message.members, as_room(nudge.key.decode())
        if nudge.key in state.directs.people and is_poll:
            text = words.t("<b>Reminder</b> from {name}: please vote in a poll.", name=name)
        elif nudge.key in state.directs.people:
            text = words.t("<b>Reminder</b> from {name}: please confirm a message.", name=name)
        elif is_poll:
            text = words.t("<b>Reminder</b> from {name}: please vote in a poll in {room}", name=name, room=room)
        else:
            text = words.t("<b>Reminder</b> from {name}: please confirm a message in {room}", name=name, room=room)
        return f"{REMINDER_SIGN} {text}"


async def _all(steps: Iterable[Awaitable[object]]) -> None:
    """Run these at once. The first failure is raised only when all have ended, so none runs beside a retry."""
    for result in await asyncio.gather(*steps, return_exceptions=True):
        if isinstance(result, BaseException):
            raise result
