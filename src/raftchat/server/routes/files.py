"""Uploads and downloads: `POST /files` and `GET /files/{hash}/{name}`. `server/files/` does the work."""

from __future__ import annotations

from functools import partial
from urllib.parse import quote, unquote_to_bytes

from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from raftchat.chat.files.attachments import NAME_MAX_BYTES, UNNAMED, checked_name, is_digest
from raftchat.chat.files.commands import note_upload
from raftchat.config import Config
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import session_of
from raftchat.server.access.respond import json_response
from raftchat.server.files.download import Download
from raftchat.server.files.forms import form_boundary, read_form
from raftchat.server.files.receiving import declared_size, receiving
from raftchat.server.files.rights import readable, uploader_of
from raftchat.server.files.shapes import BYTES, FILE, HASH, NAME, RAW_BODY
from raftchat.server.files.storing import require_quota, store_on_majority
from raftchat.server.http.description import Described, answer, consistency, operation, query, ref, shape
from raftchat.server.http.problems import Problem, void_change
from raftchat.server.http.query import Query
from raftchat.server.services.services import Services
from raftchat.units import format_duration, format_size


def routes(services: Services) -> list[Route]:
    return [
        Route("/files", partial(_upload, services), methods=["POST"]),
        Route("/files/{hash}/{name}", partial(_download, services)),
    ]


def described(config: Config) -> Described:
    upload = operation(
        "uploadFile",
        "Upload a file, to name it in a post",
        answer(shape({"File": ref("File")}), "On disk on a majority of the members", status=201),
        (400, 401, 403, 408, 409, 413, 415, 422, 429, 503, 507),
        description=(
            f"The body is the file, at most {format_size(config.upload_max_bytes)} (`--max-upload`), or a form with one"
            " file. `Content-Type` is its type; without one, bytes and name decide. The request is safe to repeat, on"
            f" any node. The file goes after {format_duration(config.upload_age_ms)} unless it is posted. An account"
            f" has at most {config.unposted_max:,} unposted files, of {format_size(config.unposted_max_bytes)} in all."
            " All guests count as one account."
        ),
        parameters=[query("name", {"type": "string", "default": UNNAMED}, f"At most {NAME_MAX_BYTES} bytes.")],
        body=RAW_BODY,
    )
    download = operation(
        "getFile",
        "Download a file",
        answer(BYTES, "The file", media_type="*/*")
        | answer(BYTES, "The one `Range` that was asked for", status=206, media_type="*/*")
        | {"304": {"description": "`If-None-Match` has its `ETag`"}},
        (400, 401, 404, 416, 503),
        description=(
            "For all who may read a message that shows the file, and for the account that has not posted it yet."
            " Raster images, audio, video and plain text are inline. All else is an attachment. A node that lacks the"
            " file serves it from another member."
        ),
        parameters=[
            query("download", {"type": "boolean", "default": False}, "`true`: always as an attachment."),
            *consistency(),
        ],
    )
    path = [
        {"name": "hash", "in": "path", "required": True, "schema": HASH, "description": "The file's `Hash`."},
        {"name": "name", "in": "path", "required": True, "schema": NAME, "description": "It is saved under this name."},
    ]
    return Described(
        {"/files": {"post": upload}, "/files/{hash}/{name}": {"parameters": path, "get": download}}, {"File": FILE}
    )


async def _upload(services: Services, request: Request) -> Response:
    scope, config = request.scope, services.config
    name, uploader = Query(scope["query_string"], config).text("name"), uploader_of(services, session_of(scope))
    services.post_limit.check(scope.get("client"), session_of(scope))
    require_quota(services, uploader, declared_size(scope))
    async with receiving(services, scope, request.receive, config.upload_max_bytes) as reception:
        if (boundary := form_boundary(scope)) is None:
            await reception.whole_body(name or UNNAMED)
        else:
            await read_form(reception, boundary, 1, config.body_size_max_bytes)
        if not reception.files:
            raise Problem("invalid_form", "The form has no file.")
        (incoming,) = reception.files
        incoming.name = checked_name(name or incoming.name)
        require_quota(services, uploader, incoming.size_bytes)
        await store_on_majority(services, [incoming])
        file = incoming.described()
        try:
            await commit_account_change(services, uploader, note_upload(file, config.upload_age_ms))
        except Problem as problem:
            # Unlike a post, an upload is always safe to repeat.
            raise (void_change("file_not_stored") if problem.code == "outcome_unknown" else problem) from None
    location = f"/files/{file['Hash']}/{quote(file['Name'], safe='')}"
    return json_response(services, {"File": file}, 201, [(b"location", location.encode())])


async def _download(services: Services, request: Request) -> Response:
    query, digest = Query(request.scope["query_string"], services.config), request.path_params["hash"]
    name = unquote_to_bytes(request.path_params["name"].encode("latin-1")).decode(errors="replace")
    as_attachment = query.flag("download")
    await services.settle(query.local(), query.min_index())
    is_valid = is_digest(digest) and len(name) <= NAME_MAX_BYTES
    if not is_valid or (file := readable(services, session_of(request.scope), digest, name)) is None:
        raise void_change("file_not_found")
    return Download(services, file | {"Name": name}, as_attachment=as_attachment)
