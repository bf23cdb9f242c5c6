"""An avatar, a logo or an emoji is stored without the place where it was taken."""

import struct
import zlib
from pathlib import Path

import pytest

from raftchat.chat.accounts.account_commands import Role, set_role
from raftchat.server.core.files.location import without_location
from tests.support.rest import bearer
from tests.support.server.files import archive
from tests.support.server.team import ADMIN

__all__ = ["archive"]

JPEG = (Path(__file__).parents[4] / "browser" / "photo-gps.jpg").read_bytes()
TIFF, GPS, PIXELS = 30, 68, 170  # where they begin in that file
CLEAN = JPEG[:GPS] + bytes(PIXELS - GPS) + JPEG[PIXELS:]
XMP = b'<r exif:GPSLatitude="%b" t:Make="m"><exif:GPSLongitude>%b</exif:GPSLongitude>'


def png(*chunks):
    packed = (struct.pack(">I", len(each) - 4) + each + struct.pack(">I", zlib.crc32(each)) for each in chunks)
    return b"\x89PNG\r\n\x1a\n" + b"".join(packed)


@pytest.mark.parametrize("path", ["/me/avatar", "/team/logo", "/team/emoji/home"])
def test_picture_is_served_without_its_location(archive, path):
    archive.commit(set_role(archive.account("zoe"), Role.ADMIN, ADMIN))
    client, headers = archive.worker.client, bearer(archive.zoe)
    digest = client.put(path, content=JPEG, headers=headers).raise_for_status().json()["Hash"]
    assert client.get(f"/files/{digest}/a", headers=headers).content == CLEAN


def test_webp_and_xmp_are_blanked_in_place():
    webp = b"RIFF....WEBPEXIF\x8c\0\0\0"
    assert without_location(webp + JPEG[TIFF:]) == webp + CLEAN[TIFF:]
    assert without_location(b"GIF89a" + XMP % (b"1,3N", b"1,5W")) == b"GIF89a" + XMP % (b"    ", b"    ")


@pytest.mark.parametrize(
    "chunk",
    [
        b"iTXtXML:com.adobe.xmp\0\1\0\0\0packed",
        b"zTXtRaw profile type exif\0packed",
        b"tEXtexif:GPSLatitude\x0048/1",
    ],
    ids=range(3),
)
def test_png_loses_a_chunk_that_cannot_be_blanked(chunk):
    assert without_location(png(b"IHDRh", chunk, b"tEXtTitle\0a", b"IEND")) == png(b"IHDRh", b"tEXtTitle\0a", b"IEND")


def test_png_keeps_its_orientation_with_a_valid_checksum():
    def made(jpeg, place):
        return png(b"eXIf" + jpeg[TIFF:PIXELS], b"iTXtXML:com.adobe.xmp\0\0\0\0\0" + XMP % (place, place))

    assert without_location(made(JPEG, b"1")) == made(CLEAN, b" ")


def test_clip_of_a_motion_photo_is_blanked():
    assert without_location(JPEG + b"\xa9xyz\0\0\0\0+1.5-1.9/") == CLEAN + b"\xa9xyz\0\0\0\0        /"


def test_pointer_that_leads_into_the_picture_changes_nothing():
    for pointer in range(PIXELS - TIFF, 4000, 97):
        stray = JPEG[: GPS - 8] + struct.pack(">I", pointer) + JPEG[GPS - 4 :]
        assert without_location(stray) == stray


def test_picture_that_is_cut_off_keeps_its_size():
    for size in range(PIXELS):
        assert len(without_location(JPEG[:size])) == size
