"""Previews of links: fetching one for a message that is being written, and removing one from a posted message."""

from __future__ import annotations

import math
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Annotated

import msgspec
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.files.dimensions import dimensions
from raftchat.chat.links.preview import PICTURE_MAX_BYTES, Picture, Preview
from raftchat.chat.links.requests import may_read_intranet
from raftchat.common.units import format_duration, format_size
from raftchat.config import Config
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions.editing import remove_link_preview
from raftchat.server.core.actions.link_previews import token_of
from raftchat.server.core.actions.uploading import upload
from raftchat.server.core.actions.writers import Writer, admit, admit_piece
from raftchat.server.core.files.receiving import IncomingFile, receiving
from raftchat.server.core.files.shapes import HASH
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Kind, Problem, as_problem, declare
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.links.fetch import PAGE_MAX_BYTES, PAGE_TIMEOUT_S, REDIRECTS_MAX
from raftchat.server.core.links.fetches import OWN_AT_ONCE_MAX, PER_MINUTE_MAX, Fetches
from raftchat.server.core.links.urls import NoPreview
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.message_by_id import MESSAGE_ID, message_in_path
from raftchat.server.drivers.routes.request import own_session

declare("link_previews_off", Kind(409, False, "No administrator has turned on previews of links."))
declare("no_link_preview", Kind(422, False, "The link may not be fetched, or its site gave nothing to show."))
declare("too_many_link_previews", Kind(429, True, "Too many previews of links were asked for. Try again shortly."))


class Link(Shape):
    url: Annotated[str, Rule("The link, exactly as the message's text has it.")]


@api.Route(
    "POST /me/link-previews",
    "fetchLinkPreview",
    "Fetch the preview of a link, to post it with a message",
    call=api.Call(only="javascript"),
    answers=api.answer(api.shape({"Preview": api.ref("LinkPreview"), "Token": {"type": "string"}})),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 429, 503),
    description=lambda config: (
        f"For accounts. Post `Token` as `LinkPreview` within {format_duration(config.upload_age_ms)}, through any node."
        f" The node waits {PAGE_TIMEOUT_S:g} s for the page, follows {REDIRECTS_MAX} redirects or refreshes, and reads"
        f" the first {format_size(PAGE_MAX_BYTES)}. A picture above {format_size(PICTURE_MAX_BYTES)} is left out."
        f" Each worker fetches {PER_MINUTE_MAX} links a minute for an account, {OWN_AT_ONCE_MAX} of them at once."
    ),
    body=api.json_body(Link),
)
async def _fetch_preview(services: Services, request: Request) -> Response:
    # Fetching has its own rate limit, so that previews do not use up `--post-rate`.
    session, writer = own_session(request), admit_piece(caller_of(request.scope))
    url, fetches = (await read_shape(request, services.config, Link)).url, Fetches.of(services)
    await services.wait_current()
    require_current(services, session)
    if not (key := services.replica.state.link_previews.key):
        raise Problem("link_previews_off")
    host = request.headers.get("host", "")
    if wait_s := fetches.take_slot(session.account.id):
        raise Problem("too_many_link_previews", headers=[(b"retry-after", b"%d" % math.ceil(wait_s))])
    try:
        found = await fetches.fetch(url, session.account.id, may_read_intranet=may_read_intranet(session), host=host)
        picture = await _stored(services, request, writer, found.picture) if found.picture else None
    except NoPreview as why:
        raise as_problem(why) from None
    finally:
        fetches.release_slot(session.account.id)
    require_current(services, session)
    if key != services.replica.state.link_previews.key:
        raise Problem("no_link_preview", "An administrator has just changed the settings of previews.")
    preview = Preview(url, found.host, found.title, found.description, picture)
    token = token_of(services, session, preview, key)
    return json_response(services, {"Preview": msgspec.to_builtins(preview), "Token": token})


async def _stored(services: Services, request: Request, writer: Writer, picture: bytes) -> Picture | None:
    """Store the picture as an upload of the writer. Return None if that is refused, as on a full disk."""

    @asynccontextmanager
    async def arriving() -> AsyncIterator[IncomingFile]:
        async with receiving(services, request.scope, request.receive, len(picture)) as incoming:
            file = incoming.begin_file("preview", "")
            await file.add(picture)
            await file.finish()
            yield file

    if len(picture) > services.config.upload_max_bytes:
        return None
    try:
        stored = await upload(services, writer, len(picture), arriving())
    except Problem:
        return None
    return Picture(stored["Hash"], stored["Size"], *dimensions(picture).values())


@api.Route(
    "DELETE /rooms/{room}/messages/{id}/link-preview",
    "removeLinkPreview",
    "Remove the preview of a link from a message",
    call=api.Call("remove_link_preview(room, message_id: id)", takes_address=True),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 409, 422, 429, 503, 507),
    description=(
        "Only the author may. It counts as an edit, unless the preview has not come yet. The answer is 204 also if"
        " there was no preview."
    ),
    parameters=[MESSAGE_ID],
)
async def _remove_preview(services: Services, request: Request) -> Response:
    await remove_link_preview(services, admit(services, caller_of(request.scope)), *message_in_path(services, request))
    return no_content(services)


@api.schemas
def _schemas(config: Config) -> Json:
    def text(description: str) -> Json:
        return {"type": "string", "description": description}

    number = {"type": "integer"}
    return {
        "LinkPreview": api.shape(
            {
                "URL": text("The link, as the message's text has it. An edit that removes it removes the preview."),
                "Host": text("The host that served the page, after redirects. An international name is in Punycode."),
                "Title": text("Plain text from the page."),
            },
            Description=text("Plain text from the page."),
            Picture=api.shape({"Hash": HASH, "Size": number, "Width": number, "Height": number})
            | {"description": "At `/files/{Hash}/preview`. It is not among `Files`, but counts for `MaxFileBytes`."},
        )
    }
