"""`/rooms/{room}/transcript`: a reader downloads a room for a period, or a thread, as web pages (`transcript/`).

It writes no audit record: it holds nothing that the same token cannot read page by page, and a record would tell
administrators about private rooms. So it also works in an outage, with `consistency=local`.
"""

from __future__ import annotations

from datetime import tzinfo
from functools import partial
from typing import TYPE_CHECKING

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.profile_texts import fitted_time_zone
from raftchat.chat.time_zones import zone_named
from raftchat.config import MIB
from raftchat.languages.catalog import Catalog, load_catalog
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.actions.read_access import message_not_found, reach_room, thread_of
from raftchat.server.core.files.archives import ANSWERS, Allowance, ArchiveResponse
from raftchat.server.core.http import api, problems
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import Query
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import language_of
from raftchat.server.drivers.routes.request import own_session, query_of, room_of

if TYPE_CHECKING:
    from raftchat.common.archives import Target
    from raftchat.transcript.selection import Choice

PER_HOUR = 60
MESSAGES_MAX = 50_000
FILES_MAX_BYTES = 500 * MIB
"""web/dialogs/transcript.js states both limits."""
_TEXT = {"type": "string"}

problems.declare("transcript_too_large", problems.Kind(422, False, "The period has too many messages for a download."))
problems.declare("transcript_empty", problems.Kind(404, False, "There are no messages in this period."))


class _Transcripts:
    def __init__(self, services: Services) -> None:
        self._services, self._allowance = services, Allowance(PER_HOUR)

    @api.Route(
        "GET /rooms/{room}/transcript",
        "getTranscript",
        "A room for a period, or a thread, as web pages in a ZIP file",
        answers=ANSWERS,
        errors=(400, 401, 403, 404, 422, 429, 503),
        description=(
            "For every account that may read the room. `index.html` opens without a network, and runs no script."
            f" More than {MESSAGES_MAX:,} messages get 422 `transcript_too_large`, and none 404 `transcript_empty`."
            f" Files beyond {FILES_MAX_BYTES // MIB} MiB in all are only named, and the first page says so. Each worker"
            f" gives an account {PER_HOUR} transcripts an hour, and one at a time. If anything fails meanwhile, the"
            " connection breaks, and the part is no ZIP file."
        ),
        parameters=[
            api.query("from", _TEXT, "The first day or minute, such as `2030-03-31` or `2030-03-31T18:00`."),
            api.query("to", _TEXT, "The last day or minute, which is included."),
            api.query("thread", api.ID, "Only the thread of this message."),
            api.query("time_zone", _TEXT, "Such as Europe/Berlin. The default is the account's, or else UTC."),
            api.query("language", _TEXT, "Such as `de`. The default is the account's."),
            *api.CONSISTENCY,
        ],
    )
    async def get(self, request: Request) -> Response:
        from raftchat.transcript.period import BadPeriod, period_of
        from raftchat.transcript.selection import Choice

        services, session = self._services, own_session(request)
        query, key = query_of(services, request), room_of(services, request)
        words = await load_catalog(query.text("language") or language_of(services.replica.state, session.account.id))
        await reach_room(services, caller_of(request.scope), key, query)
        zone, root = self._zone(session, query), 0
        try:
            period = period_of(query.text("from"), query.text("to"), zone, services.time_ms())
        except BadPeriod as error:
            raise Problem("invalid_query", str(error)) from None
        if (id := query.position("thread")) is not None and not (root := thread_of(services, key, id)):
            raise message_not_found(key, id)
        choice = Choice([key], period, thread=root, messages_max=MESSAGES_MAX)
        return _Sending(services, session, self._allowance, choice, words, zone)

    def _zone(self, session: Session, query: Query) -> tzinfo:
        if (name := query.text("time_zone")) and not fitted_time_zone(name):
            raise Problem("invalid_query", "time_zone must be the name of a time zone, such as Europe/Berlin.")
        return zone_named(name or self._services.replica.state.profiles.of(session.account.id).time_zone)


class _Sending(ArchiveResponse):
    what = "a transcript"

    def __init__(
        self, services: Services, session: Session, allowance: Allowance, choice: Choice, words: Catalog, zone: tzinfo
    ) -> None:
        from raftchat.transcript.names import Audience
        from raftchat.transcript.pages import Scope
        from raftchat.transcript.selection import History
        from raftchat.transcript.writer import Transcript

        super().__init__(services, session, allowance, "transcript.zip")
        visibility, (self._key,) = services.visibility, choice.keys
        audience = Audience(words, zone, partial(visibility.sees, session), visibility.people(session))
        history = History(services.replica.state, services.replica.reader)
        self._transcript = Transcript(history, self, choice, Scope(), audience)

    async def prepare(self) -> None:
        from raftchat.transcript.selection import TooManyMessages

        try:
            await self._transcript.choose()
        except TooManyMessages:
            detail = "A download holds at most {max} messages. Choose a shorter period."
            raise Problem("transcript_too_large", detail, max=MESSAGES_MAX) from None
        self.require_right()
        if not self._transcript.rooms:
            raise Problem("transcript_empty")

    async def fill(self, target: Target) -> None:
        await self._transcript.write(target, self.services.time_ms(), files_max_bytes=FILES_MAX_BYTES)

    def require_right(self) -> None:
        super().require_right()
        if not self.services.visibility.sees(self.session, self._key):
            raise Problem("room_not_found")
        # The state was replaced, and the transcript's old one would miss later deletions.
        if self.services.replica.state is not self._transcript.history.state:
            raise problems.unreadable()
