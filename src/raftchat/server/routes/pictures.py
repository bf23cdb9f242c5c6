"""Avatars and the team's logo: small files that no message shows, and that retention leaves alone."""

from __future__ import annotations

from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from raftchat.chat.files.attachments import UNNAMED, picture_type
from raftchat.chat.files.commands import LEVEL, LOGO, remove_picture, set_picture
from raftchat.config import Config
from raftchat.server.access.administration import Manager, cluster_manager
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import session_of
from raftchat.server.access.origins import SAFE_METHODS
from raftchat.server.access.respond import json_response, no_content
from raftchat.server.access.rights import require_all_rooms
from raftchat.server.files.download import Download
from raftchat.server.files.receiving import receiving
from raftchat.server.files.rights import readable
from raftchat.server.files.shapes import BYTES, HASH, RAW_BODY
from raftchat.server.files.storing import store_on_majority
from raftchat.server.http.description import (
    ADMINISTRATORS,
    USER,
    Described,
    Json,
    answer,
    committed,
    consistency,
    operation,
    ref,
    shape,
)
from raftchat.server.http.problems import Problem, void_change
from raftchat.server.http.query import Query, user_of_segment
from raftchat.server.routes.own_account import own_session
from raftchat.server.services.services import Services
from raftchat.units import format_size


def routes(services: Services) -> list[Route]:
    pictures = _Pictures(services)
    return [
        Route("/me/avatar", pictures.own, methods=["DELETE", "PUT"]),
        Route("/users/{user}/avatar", pictures.of_user, methods=["DELETE"]),
        Route("/team/logo", pictures.logo, methods=["DELETE", "GET", "PUT"]),
        Route("/team/pictures", pictures.all),
    ]


def described(config: Config) -> Described:
    def put(name: str, summary: str, who: str) -> Json:
        return operation(
            name,
            summary,
            answer(shape({"Hash": HASH}), "Committed"),
            (400, 401, 403, 408, 409, 413, 415, 422, 429, 503, 507),
            description=f"{who} Send a PNG, JPEG, GIF or WebP of at most {format_size(config.picture_max_bytes)}.",
            body=RAW_BODY,
        )

    def delete(name: str, summary: str, who: str, *statuses: int) -> Json:
        return operation(name, summary, committed(), (400, 401, 403, 409, 503, 507, *statuses), description=who)

    logo = operation(
        "getLogo",
        "The team's logo",
        answer(BYTES, "The picture", media_type="image/*") | {"304": {"description": "`If-None-Match` has its `ETag`"}},
        (400, 401, 404, 503),
        description="Needs no login.",
        parameters=consistency(),
    )
    listed = operation(
        "getPictures",
        "The hashes of the logo and of all avatars",
        answer(ref("Pictures")),
        (400, 401, 503),
        description="`GET /files/{hash}/{name}` serves them, under any name.",
        parameters=consistency(),
    )
    anybody = "For every account."
    paths = {
        "/me/avatar": {
            "put": put("putMyAvatar", "Set the account's avatar", anybody),
            "delete": delete("deleteMyAvatar", "Remove the account's avatar", anybody, 429),
        },
        "/users/{user}/avatar": {
            "parameters": [USER],
            "delete": delete("deleteAvatar", "Remove an account's avatar", ADMINISTRATORS, 404),
        },
        "/team/logo": {
            "get": logo,
            "put": put("putLogo", "Set the team's logo", ADMINISTRATORS),
            "delete": delete("deleteLogo", "Remove the team's logo", ADMINISTRATORS),
        },
        "/team/pictures": {"get": listed},
    }
    members = {
        "Logo": HASH | {"type": ["string", "null"]},
        "Avatars": {"type": "object", "additionalProperties": HASH, "description": "By the account's name."},
        "MaxUpload": {"type": "integer", "description": "`--max-upload` of this node, in bytes."},
    }
    return Described(paths, {"Pictures": shape(members)})


class _Pictures:
    def __init__(self, services: Services) -> None:
        self._services = services

    async def all(self, request: Request) -> Response:
        await self._settle(request)
        return json_response(self._services, self._services.files.pictures())

    async def own(self, request: Request) -> Response:
        session = own_session(request)
        require_all_rooms(session)
        self._services.post_limit.check(request.scope.get("client"), session)
        return await (self._put if request.method == "PUT" else self._delete)(request, session.account.id)

    async def of_user(self, request: Request) -> Response:
        services = self._services
        await self._settle(request)
        manager = cluster_manager(services, request.scope)
        if (account := services.replica.state.accounts.resolve(user_of_segment(request.path_params["user"]))) is None:
            raise void_change("account_not_found")
        await manager.audit(services, "remove avatar", account.name)
        return await self._delete(request, account.id)

    async def logo(self, request: Request) -> Response:
        services = self._services
        await self._settle(request)
        if request.method in SAFE_METHODS:
            digest = services.replica.state.files.logo
            if digest is None or (file := readable(services, None, digest)) is None:
                raise Problem("file_not_found", "The team has no logo.")
            # The web client names the version, which saves it a request at each load.
            caching = b"max-age=31536000, immutable" if request.query_params.get("v") == digest else b"no-cache"
            return Download(services, file | {"Name": "logo"}, as_attachment=False, caching=caching)
        manager = cluster_manager(services, request.scope)
        if request.method == "PUT":
            return await self._put(request, LOGO, manager)
        await manager.audit(services, "remove logo", "")
        return await self._delete(request, LOGO)

    async def _settle(self, request: Request) -> None:
        query = Query(request.scope["query_string"], self._services.config)
        await self._services.settle(query.local(), query.min_index())

    async def _put(self, request: Request, owner: int, manager: Manager | None = None) -> Response:
        services, scope = self._services, request.scope
        async with receiving(services, scope, request.receive, services.config.picture_max_bytes) as reception:
            file = await reception.whole_body(UNNAMED)
            if picture_type(file.head) is None:
                raise void_change("picture_invalid")
            if manager is not None:
                await manager.audit(services, "set logo", "")
            await store_on_majority(services, [file])
            await commit_account_change(services, session_of(scope), set_picture(owner, file.digest, file.size_bytes))
        return json_response(services, {"Hash": file.digest})

    async def _delete(self, request: Request, owner: int) -> Response:
        await self._services.require_level(LEVEL)
        await commit_account_change(self._services, session_of(request.scope), remove_picture(owner))
        return no_content(self._services)
