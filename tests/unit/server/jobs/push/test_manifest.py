"""What a browser fetches to install the web client."""

from __future__ import annotations

import struct
from pathlib import Path
from urllib.parse import urljoin

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By
from raftchat.chat.files.commands import LOGO, set_picture
from raftchat.chat.files.dimensions import dimensions
from raftchat.chat.team.commands import set_closed
from tests.support.server.files import running_archive

HOME = "https://chat.example.org/prefix/"


@pytest.mark.slow
def test_a_closed_team_is_installed_under_its_name_with_opaque_icons_and_behind_a_prefix(tmp_path: Path) -> None:
    with running_archive(tmp_path) as archive:
        client = archive.worker.client
        archive.commit(set_closed(By(LOCAL_ADMIN, ""), closed=True, name="Lumen Works"))
        assert client.get("/rooms").status_code == 401
        assert '<link rel="manifest" href="team/manifest" />' in client.get("/").text
        manifest = client.get("/team/manifest").json()
        assert (manifest["name"], manifest["display"]) == ("Lumen Works", "standalone")
        assert {urljoin(f"{HOME}team/manifest", manifest[name]) for name in ("start_url", "scope")} == {HOME}
        assert {icon["sizes"] for icon in manifest["icons"]} == {"192x192", "512x512"}
        for icon in manifest["icons"]:
            png = client.get("/" + urljoin(f"{HOME}team/manifest", icon["src"]).removeprefix(HOME)).content
            assert "{Width}x{Height}".format(**dimensions(png)) == icon["sizes"]
            has_palette = png[25] == 3
            assert has_palette
            assert b"tRNS" not in png

        worker = client.get("/web/service-worker.js")
        assert worker.headers["cache-control"] == "no-cache"
        assert urljoin(f"{HOME}web/service-worker.js", worker.headers["service-worker-allowed"]) == HOME


def test_the_logo_is_the_icon_only_if_it_is_square_and_large_enough(tmp_path: Path) -> None:
    with running_archive(tmp_path) as archive:
        for width, height, is_used in (256, 256, True), (64, 64, False), (512, 256, False):
            png = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR" + struct.pack(">II", width, height)
            archive.commit(set_picture(LOGO, digest := archive.uploaded(png), len(png)))
            icons = archive.worker.client.get("/team/manifest").json()["icons"]
            logo = {"src": f"logo?v={digest}", "sizes": f"{width}x{height}", "type": "image/png"}
            assert icons == [logo] if is_used else all("web/push/" in icon["src"] for icon in icons)
