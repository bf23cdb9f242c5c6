"""A thumbnail has the rights and the life of its file."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from tests.support.rest import problem
from tests.support.server.files import Archive, archive
from tests.support.server.team import NAME
from tests.support.storage.exports import Outcome, lines

__all__ = ["archive"]


@pytest.fixture
def photo(archive: Archive) -> dict[str, str]:
    return {"Hash": archive.uploaded(b"photo"), "Thumbnail": archive.uploaded(b"tiny")}


def is_kept(archive: Archive, photo: dict[str, str]) -> bool:
    return archive.state.files.kept_until_ms(photo["Thumbnail"]) > 0


def test_only_readers_of_its_room_get_or_repost_a_thumbnail(archive: Archive, photo: dict[str, str]) -> None:
    archive.ask("POST", f"/rooms/{NAME}", archive.yan, {"Files": [photo]}).raise_for_status()
    assert archive.ask("GET", f"/rooms/{NAME}/files", archive.zoe).json()[0]["Files"][0]["ThumbnailSize"] == 4
    path = f"/files/{photo['Thumbnail']}/thumbnail"
    assert archive.ask("GET", path, archive.zoe).content == b"tiny"
    assert [archive.ask("GET", path, token).status_code for token in (archive.bob, "")] == [404, 404]
    own = archive.upload(b"own", archive.bob).json()["File"] | {"Thumbnail": photo["Thumbnail"]}
    problem(archive.ask("POST", "/rooms/hall", archive.bob, {"Files": [own]}), 422, "file_unknown", retryable=False)


def test_thumbnail_is_deleted_with_its_message(archive: Archive, photo: dict[str, str]) -> None:
    posted = archive.name(photo).json()["ID"]
    assert is_kept(archive, photo)
    archive.ask("DELETE", f"/rooms/hall/messages/{posted}", archive.yan).raise_for_status()
    assert not is_kept(archive, photo)


def test_retention_counts_and_removes_a_thumbnail(archive: Archive, photo: dict[str, str]) -> None:
    archive.ask("POST", f"/rooms/{NAME}", archive.yan, {"Files": [photo]}).raise_for_status()
    archive.ask("PUT", f"/rooms/{NAME}/retention", archive.zoe, {"MaxFileBytes": len(b"photo")}).raise_for_status()
    assert not is_kept(archive, photo)


def test_scheduled_message_keeps_its_thumbnail_until_it_is_deleted(archive: Archive, photo: dict[str, str]) -> None:
    body = {"RoomName": "hall", "At": (datetime.now(UTC) + timedelta(days=9)).isoformat(), "Files": [photo]}
    scheduled = archive.ask("POST", "/me/scheduled", archive.yan, body).raise_for_status().json()["ID"]
    assert photo["Thumbnail"] in archive.state.files.shown()
    archive.ask("DELETE", f"/me/scheduled/{scheduled}", archive.yan).raise_for_status()
    assert not is_kept(archive, photo)


def test_thumbnail_is_imported_and_exported(tmp_path: Path) -> None:
    for name in ("photo", "tiny"):
        (tmp_path / name).write_text(name)
    files = [{"Path": "photo", "ThumbnailPath": "tiny"}]
    post = {"RoomName": "ops", "PostedAt": "2020-09-13", "User": "ada", "Message": "look", "Files": files}
    outcome = Outcome(tmp_path, ("jsonl", lines(tmp_path / "a.jsonl", post)))
    ((file,),) = outcome.column("Files")
    assert (outcome.path.parent / file["ThumbnailPath"]).read_text() == "tiny"
