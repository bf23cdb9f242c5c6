"""`/team/file-texts`: administrators see how far the reading of files for search has come."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.files.text_rows import WAITING, WITHOUT_TEXT
from raftchat.chat.migrations import rules
from raftchat.server.core.access.administration import settled_administrator
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import query_of


class FileTexts(Shape):
    searchable: Annotated[int, Rule("Documents whose text search finds.")]
    waiting: Annotated[int, Rule("Documents that are yet to be read.")]
    without_text: Annotated[int, Rule("Documents that are scans, empty, damaged or encrypted.")]
    is_listing: Annotated[bool, Rule("Older files are still being counted, so `Waiting` may grow.")]


@api.Route(
    "GET /team/file-texts",
    "getFileTexts",
    "How many files were read for search",
    call=api.Call("file_texts()"),
    answers=api.answer(FileTexts),
    errors=(400, 401, 403, 409, 503),
    description=f"{api.ADMINISTRATORS} A file counts once for each message that shows it. All numbers are 0 while"
    " `SearchInFiles` of `/team/settings` is off.",
    parameters=api.CONSISTENCY,
)
async def _get_file_texts(services: Services, request: Request) -> Response:
    await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    await services.require_level(rules.FILE_TEXTS.since_level)
    state = services.replica.state
    texts = state.files.texts
    counts = texts.count_between(0, state.applied_index), texts.count_with(WAITING), texts.count_with(WITHOUT_TEXT)
    return json_response(services, FileTexts(*counts, texts.unlisted_below > 0))
