"""Outgoing hooks, as a kind of receivers for the leader's sender (`server/jobs/outgoing/`).

Requests are signed as the Standard Webhooks specification has it. Their `webhook-id` follows from the log, so it is the
same when a new leader repeats a message.
"""

from __future__ import annotations

import base64
import hmac
import re
from collections.abc import Mapping, Sequence
from hashlib import sha256
from http import HTTPStatus

import orjson

from raftchat.chat.commands import Command
from raftchat.chat.hooks.commands import Delivery, Progress, report_progress
from raftchat.chat.hooks.registry import OUTGOING_MAX, Hook
from raftchat.server.core.services.answer_tails import AnswerTails
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.outgoing.hook_status import hook_status
from raftchat.server.jobs.outgoing.kind import Attempt, Kind, Report, Verdict
from raftchat.server.jobs.outgoing.request import Answer, Headers

SECRET_PREFIX = "whsec_"
_SEARCHED_MAX = 100
"""Messages in one step."""
_UNCONVERTED = re.compile("[:<&]")
"""In an answer through Slack's API, what follows may still become an emoji or a name."""


def begins_with(text: str, word: str) -> bool:
    """Ignores case. `!roll` does not match `!rollback`, but `!` matches both."""
    end = r"(?!\w)" if word[-1:].isalnum() else ""
    return re.match(re.escape(word) + end, text.lstrip(), re.IGNORECASE) is not None


def awaited_answer(services: Services, hook: Hook) -> int | None:
    """A streamed answer is sent when it has its whole text. Later messages wait for it, to keep the order."""
    for id, answer in services.replica.state.answers.open.items():
        if answer.key == hook.key and id > hook.cursor:
            text = AnswerTails.of(services).text(id).lstrip()
            if hook.word.lower().startswith(_UNCONVERTED.split(text, 1)[0].lower()) or begins_with(text, hook.word):
                return id
    return None


def _signed(secret: str, webhook_id: str, time_s: int, body: bytes) -> Headers:
    key = base64.b64decode(secret.removeprefix(SECRET_PREFIX))
    signature = base64.b64encode(hmac.digest(key, f"{webhook_id}.{time_s}.".encode() + body, "sha256")).decode()
    return [("webhook-id", webhook_id), ("webhook-timestamp", str(time_s)), ("webhook-signature", f"v1,{signature}")]


class OutgoingHooks(Kind[Hook]):
    name = "hook"
    connections_max = OUTGOING_MAX
    """No hook waits for another: they may share a server, but not a program."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._replica = services.replica

    def receivers(self) -> Mapping[int, Hook]:
        return self._replica.state.hooks.outgoing

    def allowed(self) -> Sequence[str]:
        return self._replica.state.hooks.allowed

    def may_send(self, hook: Hook) -> bool:
        return hook_status(self._services, hook) == "active"

    def last_attempt(self, hook: Hook) -> Attempt | None:
        return Attempt(*max(hook.deliveries)) if hook.deliveries else None

    def last_due(self, hook: Hook) -> int:
        room = self._replica.state.room(hook.key)
        return 0 if room is None else (awaited_answer(self._services, hook) or room.last_id + 1) - 1

    def search(self, hook: Hook, cursor: int) -> tuple[int, int | None]:
        """Return the hook's new cursor, and its next message to send or None.

        It skips messages that are gone, were moved here, or lack the hook's word.
        """
        replica, key = self._replica, hook.key
        if (room := replica.state.room(key)) is None:
            return cursor, None
        cursor, last_id = max(cursor, room.floor - 1), self.last_due(hook)
        ids = replica.reader.above(key, cursor, _SEARCHED_MAX, last_id)
        for message in ids:
            with self._services.faults.contained("choosing a hook's messages"):
                fields = replica.stored_fields(key, message)
                # An open answer that is not awaited lacks the word, even if its stored first piece has it.
                is_whole = message not in replica.state.answers.open
                if (
                    fields is not None
                    and is_whole
                    and "Moved" not in fields
                    and begins_with(fields["Message"], hook.word)
                ):
                    return cursor, message
            cursor = message
        return cursor if ids else max(cursor, last_id), None

    def request(self, hook: Hook, message: int, time_ms: int) -> tuple[Headers, bytes]:
        replica = self._replica
        body = b'{"RoomName":%b,"Post":%b}' % (orjson.dumps(hook.room), replica.messages(hook.key, [message])[1:-1])
        epoch = replica.state.takeovers.epoch_of(message, replica.epoch)
        # With the secret, because clusters that were started with the same flags have the same IDs.
        unique = sha256(f"{hook.secret} {epoch} {message}".encode()).hexdigest()
        signature = _signed(hook.secret, f"msg_{unique[:32]}", time_ms // 1000, body)
        return [("Content-Type", "application/json"), *signature], body

    def verdict(self, answer: Answer) -> Verdict:
        if not answer.error:
            return Verdict.NEXT
        return Verdict.STOP if answer.status == HTTPStatus.GONE else Verdict.REPEAT

    def report(self, reports: Sequence[Report]) -> Command:
        return report_progress(
            Progress(hook, started_at, cursor, stopped, [Delivery(*attempt) for attempt in attempts])
            for hook, started_at, cursor, stopped, attempts in reports
        )
