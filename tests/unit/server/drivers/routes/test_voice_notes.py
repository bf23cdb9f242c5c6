"""The length and the waveform of a posted sound."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from raftchat.client import File
from tests.support.server.files import Archive, archive
from tests.support.storage.exports import Outcome, lines

__all__ = ["archive"]

SOUND = {"DurationMs": 7300, "Waveform": [0, 100, 35]}


def posted(archive: Archive, members: dict[str, Any]) -> dict[str, Any]:
    """Post a file with these members, and return it as the room serves it."""
    archive.name({"Hash": archive.uploaded(b"sound")} | members).raise_for_status()
    file: dict[str, Any] = archive.ask("GET", "/rooms/hall").json()[-1]["Files"][0]
    return file


def test_length_and_waveform_of_a_voice_note_are_stored(archive: Archive) -> None:
    file = posted(archive, SOUND)
    assert file.items() >= SOUND.items()
    assert File.from_json(file).to_json() == file
    assert len({File.from_json(file), File.from_json(file)}) == 1


def test_a_programs_own_members_of_these_names_are_still_ignored(archive: Archive) -> None:
    for duration, waveform in (("7 s", "AAEC"), (True, [0.5]), (-1, [101]), (1 << 60, [1] * 101), (None, [])):
        assert not posted(archive, {"DurationMs": duration, "Waveform": waveform}).keys() & SOUND.keys()


def test_length_and_waveform_are_imported_and_exported(tmp_path: Path) -> None:
    (tmp_path / "note.m4a").write_text("sound")
    post = {"RoomName": "ops", "PostedAt": "2020-09-13", "User": "ada", "Message": "hear"}
    outcome = Outcome(
        tmp_path, ("jsonl", lines(tmp_path / "a.jsonl", post | {"Files": [{"Path": "note.m4a"} | SOUND]}))
    )
    ((file,),) = outcome.column("Files")
    assert file.items() >= SOUND.items()
