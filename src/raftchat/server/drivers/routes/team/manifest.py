"""`/team/manifest`: what a browser needs to install the web client as an app.

Its URLs are relative to itself, so they hold behind a proxy with a path prefix.
"""

from __future__ import annotations

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.files.attachments import picture_type
from raftchat.chat.files.dimensions import dimensions
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.files.reading import FileReader
from raftchat.server.core.files.rights import readable_file
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import settle_read

_MEDIA_TYPE = "application/manifest+json"
_LOGO_MIN_PX = 192
"""Browsers do not install an app whose icons are all smaller."""
_OWN_ICONS = [
    {"src": f"../web/push/icon-{side}.png", "sizes": f"{side}x{side}", "type": "image/png", "purpose": purpose}
    for side in (192, 512)
    for purpose in ("any", "maskable")
]


class _Manifest:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._examined: tuple[str, list[Json]] = "", []
        """The last logo's digest and icons. Anybody may ask, so the file is read only once."""

    @api.Route(
        "GET /team/manifest",
        "getManifest",
        "The web client's manifest, by which browsers install it",
        call=None,
        answers=api.answer({"type": "object"}, media_type=_MEDIA_TYPE),
        errors=(400, 401, 503),
        description=f"Needs no login. The icon is the team's logo, if that is a square of {_LOGO_MIN_PX} px or more.",
        parameters=api.CONSISTENCY,
        access=api.Access.GUESTS,
    )
    async def get(self, request: Request) -> Response:
        await settle_read(self._services, request)
        name = self._services.replica.state.team.name or "raft-chat"
        manifest = {
            "name": name,
            "short_name": name,
            "start_url": "../",
            "scope": "../",
            "display": "standalone",
            "background_color": "#f4f4f7",
            "theme_color": "#f4f4f7",
            # Never both: a launcher would prefer ours, which it may cut to any shape.
            "icons": await self._logo_icons() or _OWN_ICONS,
        }
        return json_response(self._services, manifest, media_type=_MEDIA_TYPE.encode())

    async def _logo_icons(self) -> list[Json]:
        digest = self._services.replica.state.files.logo
        if digest is None or (file := readable_file(self._services, None, digest)) is None:
            return []
        if digest != self._examined[0]:
            try:
                head = await FileReader(self._services, file).read(range(file["Size"]))
            except Problem:
                return []
            size = dimensions(head)
            side = size.get("Width", 0)
            icon = {"src": f"logo?v={digest}", "sizes": f"{side}x{side}", "type": picture_type(head)}
            self._examined = digest, [icon] if size.get("Height") == side >= _LOGO_MIN_PX else []
        return self._examined[1]
