"""Uploads and downloads: `POST /files` and `GET /files/{hash}/{name}`. `server/core/files/` does the work."""

from __future__ import annotations

from urllib.parse import quote, unquote_to_bytes

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.files.attachments import NAME_MAX_BYTES, UNNAMED, is_digest, shortened_name
from raftchat.common.units import format_duration, format_size
from raftchat.config import Config
from raftchat.server.core.access.identity import caller_of, session_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions.uploading import upload
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.files.download import Download
from raftchat.server.core.files.forms import one_file
from raftchat.server.core.files.receiving import declared_size
from raftchat.server.core.files.rights import readable_file
from raftchat.server.core.files.shapes import FILE, HASH, RAW_BODY, download
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import query_of

_IN_PATH = [
    api.path("hash", HASH, "The file's `Hash`."),
    api.path("name", {"type": "string", "minLength": 1}, "It is saved under this name."),
]


@api.Route(
    "POST /files",
    "uploadFile",
    "Upload a file, to name it in a post",
    answers=api.answer(api.shape({"File": api.ref("File")}), "On disk on a majority of the members", status=201),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 429, 503, 507),
    description=lambda config: (
        f"The body is the file, at most {format_size(config.upload_max_bytes)} (`--max-upload`), or a form with one"
        " file. `Content-Type` is its type; without that header, the node infers the type from the content and the"
        " name. The request is safe to repeat, on any node. The file is deleted after"
        f" {format_duration(config.upload_age_ms)} unless it is posted. An account has at most {config.unposted_max:,}"
        f" unposted files, of {format_size(config.unposted_max_bytes)} in all. All guests count as one account."
    ),
    parameters=[api.query("name", {"type": "string", "default": UNNAMED}, f"Shortened to {NAME_MAX_BYTES} bytes.")],
    body=RAW_BODY,
)
async def _upload_file(services: Services, request: Request) -> Response:
    scope, name = request.scope, query_of(services, request).text("name")
    writer = admit(services, caller_of(scope))
    file = await upload(services, writer, declared_size(scope), one_file(services, scope, request.receive, name))
    location = f"/files/{file['Hash']}/{quote(file['Name'], safe='')}"
    return json_response(services, {"File": file}, 201, [(b"location", location.encode())])


@api.Route(
    "GET /files/{hash}/{name}",
    "getFile",
    "Download a file",
    answers=download("The file", "*/*")
    | download("The one `Range` that was asked for", "*/*", 206)
    | {"304": {"description": "`If-None-Match` has its `ETag`"}},
    errors=(400, 401, 404, 410, 416, 503),
    description=(
        "For all who may read a message that shows the file, and for the account that uploaded it and has not posted"
        " it yet. Raster images, audio, video, PDFs and plain text are served inline, and all other files as"
        " attachments. A node that lacks the file serves it from another member."
    ),
    parameters=[
        *_IN_PATH,
        api.flag("download", "`true`: always as an attachment."),
        *api.CONSISTENCY,
    ],
    is_frequent=True,
)
async def _get_file(services: Services, request: Request) -> Response:
    query, digest = query_of(services, request), request.path_params["hash"]
    name = shortened_name(unquote_to_bytes(request.path_params["name"].encode("latin-1")).decode(errors="replace"))
    as_attachment = query.flag("download")
    await services.wait_readable(query.local(), query.min_index())
    if not is_digest(digest) or (file := readable_file(services, session_of(request.scope), digest, name)) is None:
        raise Problem("file_not_found")
    return Download(services, file | {"Name": name}, as_attachment=as_attachment)


@api.schemas
def _schemas(config: Config) -> Json:
    return {"File": FILE}
