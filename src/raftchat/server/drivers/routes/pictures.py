"""Avatars and the team's logo: small files that no message shows, and that retention leaves alone."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.files.attachments import UNNAMED, picture_type
from raftchat.chat.files.commands import LOGO, remove_picture, set_picture
from raftchat.common.units import format_size
from raftchat.config import Config
from raftchat.server.core.access.administration import Manager, cluster_manager
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, session_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.access.rights import require_all_rooms
from raftchat.server.core.feeds.pictures import PictureFeed
from raftchat.server.core.files.download import Download
from raftchat.server.core.files.location import without_location
from raftchat.server.core.files.receiving import receiving
from raftchat.server.core.files.rights import readable_file
from raftchat.server.core.files.shapes import HASH, RAW_BODY, download
from raftchat.server.core.files.storing import store_on_majority
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import user_of_segment
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import own_session, query_of, settle_read

_STORED = api.answer(api.shape({"Hash": HASH}), "Committed")
_PUT_ERRORS = (400, 401, 403, 408, 409, 413, 415, 422, 429, 503, 507)
_DELETE_ERRORS = (400, 401, 403, 409, 503, 507)


def formats(config: Config) -> str:
    return f"Send a PNG, JPEG, GIF or WebP of at most {format_size(config.picture_max_bytes)}. Its location is removed."


@api.Route(
    "GET /team/pictures",
    "getPictures",
    "The hashes of the logo and of all avatars",
    answers=api.answer(api.ref("Pictures")),
    errors=(400, 401, 503),
    description="`GET /files/{hash}/{name}` serves them, under any name.",
    parameters=[api.flag("limits", "`true`: adds `Thumbnails`, and leaves `Avatars` empty."), *api.CONSISTENCY],
)
async def _get_pictures(services: Services, request: Request) -> Response:
    await settle_read(services, request)
    if query_of(services, request).flag("limits"):
        state = services.replica.state
        limits = {"MaxUpload": services.config.upload_max_bytes, "Thumbnails": True}
        return json_response(services, {"Logo": state.files.logo, "Avatars": {}, **limits})
    return json_response(services, PictureFeed.of(services).body(services.visibility.people(session_of(request.scope))))


@api.Route(
    "PUT /me/avatar",
    "putMyAvatar",
    "Set the account's avatar",
    answers=_STORED,
    errors=_PUT_ERRORS,
    description=lambda config: f"For every account. {formats(config)}",
    body=RAW_BODY,
)
@api.Route(
    "DELETE /me/avatar",
    "deleteMyAvatar",
    "Remove the account's avatar",
    call=None,
    answers=api.COMMITTED,
    errors=(*_DELETE_ERRORS, 429),
    description="For every account.",
)
async def _change_my_avatar(services: Services, request: Request) -> Response:
    session = own_session(request)
    require_all_rooms(session)
    services.post_limit.check(request.scope.get("client"), session)
    return await (_put if request.method == "PUT" else _delete)(services, request, session.account.id)


@api.Route(
    "DELETE /users/{user}/avatar",
    "deleteAvatar",
    "Remove an account's avatar",
    call=api.Call("remove_avatar(user)"),
    answers=api.COMMITTED,
    errors=(*_DELETE_ERRORS, 404),
    description=api.ADMINISTRATORS,
)
async def _delete_avatar(services: Services, request: Request) -> Response:
    await settle_read(services, request)
    manager = cluster_manager(services, caller_of(request.scope))
    if (account := services.replica.state.accounts.resolve(user_of_segment(request.path_params["user"]))) is None:
        raise Problem("account_not_found")
    await manager.audit(services, "remove avatar", account.name)
    return await _delete(services, request, account.id, manager.principal())


@api.Route(
    "GET /team/logo",
    "getLogo",
    "The team's logo",
    answers=download("The picture", "image/*") | {"304": {"description": "`If-None-Match` has its `ETag`"}},
    errors=(400, 401, 404, 410, 503),
    description="Needs no login.",
    parameters=api.CONSISTENCY,
    access=api.Access.GUESTS,
)
async def _get_logo(services: Services, request: Request) -> Response:
    await settle_read(services, request)
    digest = services.replica.state.files.logo
    if digest is None or (file := readable_file(services, None, digest)) is None:
        raise Problem("file_not_found", "The team has no logo.")
    # The web client names the version, which saves it a request at each load.
    caching = b"max-age=31536000, immutable" if request.query_params.get("v") == digest else b"no-cache"
    return Download(services, file | {"Name": "logo"}, as_attachment=False, caching=caching)


@api.Route(
    "PUT /team/logo",
    "putLogo",
    "Set the team's logo",
    answers=_STORED,
    errors=_PUT_ERRORS,
    description=lambda config: f"{api.ADMINISTRATORS} {formats(config)}",
    body=RAW_BODY,
    access=api.Access.GUESTS,
)
async def _put_logo(services: Services, request: Request) -> Response:
    await settle_read(services, request)
    return await _put(services, request, LOGO, cluster_manager(services, caller_of(request.scope)))


@api.Route(
    "DELETE /team/logo",
    "deleteLogo",
    "Remove the team's logo",
    call=None,
    answers=api.COMMITTED,
    errors=_DELETE_ERRORS,
    description=api.ADMINISTRATORS,
    access=api.Access.GUESTS,
)
async def _delete_logo(services: Services, request: Request) -> Response:
    await settle_read(services, request)
    manager = cluster_manager(services, caller_of(request.scope))
    await manager.audit(services, "remove logo", "")
    return await _delete(services, request, LOGO, manager.principal())


@asynccontextmanager
async def stored_picture(
    services: Services, request: Request, manager: Manager | None, audited: tuple[str, str]
) -> AsyncIterator[tuple[str, int]]:
    """Digest and size of the body without its location, which a majority stores.

    Commit its command inside. Raises Problem. `audited`: what the manager does, and to what.
    """
    scope = request.scope
    async with receiving(services, scope, request.receive, services.config.picture_max_bytes) as upload:
        picture = bytearray()
        async for data in upload.body():
            picture += data
        if picture_type(bytes(picture)) is None:
            raise Problem("picture_invalid")
        file = upload.begin_file(UNNAMED, upload.content_type)
        await file.add(without_location(bytes(picture)))
        await file.finish()
        if manager is not None:
            await manager.audit(services, *audited, {"Hash": file.digest})
        await store_on_majority(services, [file])
        if manager is not None:
            cluster_manager(services, caller_of(scope))  # The right may have ended meanwhile.
        yield file.digest, file.size_bytes


async def _put(services: Services, request: Request, owner: int, manager: Manager | None = None) -> Response:
    async with stored_picture(services, request, manager, ("set logo", "")) as picture:
        principal = manager.principal() if manager else b""
        await commit_account_change(
            services, session_of(request.scope), set_picture(owner, *picture), principal=principal
        )
    return json_response(services, {"Hash": picture[0]})


async def _delete(services: Services, request: Request, owner: int, principal: bytes = b"") -> Response:
    await commit_account_change(services, session_of(request.scope), remove_picture(owner), principal=principal)
    return no_content(services)


@api.schemas
def _schemas(config: Config) -> Json:
    members = {
        "Logo": HASH | {"type": ["string", "null"]},
        "Avatars": {"type": "object", "additionalProperties": HASH, "description": "By the account's name."},
        "MaxUpload": {"type": "integer", "description": "`--max-upload` of this node, in bytes."},
    }
    thumbnails = {
        "type": "boolean",
        "description": "Only with `limits`, and always `true`: files may have a `Thumbnail`.",
    }
    return {"Pictures": api.shape(members, Thumbnails=thumbnails)}
