"""The tool `read_file`."""

from base64 import b64decode

import pytest

from raftchat.chat.commands import delete_message
from raftchat.server.core.services.link.raft_link import RaftLink
from raftchat.server.drivers.mcp import files
from raftchat.server.drivers.mcp.bounds import ROWS_MAX_BYTES
from tests.support.server.files import Archive
from tests.support.server.people import FAST
from tests.support.server.team import NAME
from tests.support.server.worker import running
from tests.support.stand_ins.website import png
from tests.unit.server.drivers.assistants import Office


class Library(Office, Archive):
    def share(self, *files):
        """Post them in the private room, and return the arguments that name the message."""
        given = [self.uploaded(each) if isinstance(each, bytes) else each for each in files]
        posted = self.ask("POST", f"/rooms/{NAME}", self.yan, {"Files": given}).raise_for_status()
        return {"RoomName": NAME, "ID": posted.json()["ID"]}


@pytest.fixture
def office(tmp_path, monkeypatch):
    with running(tmp_path, config=FAST) as worker:
        office = Library(worker)
        monkeypatch.setattr(RaftLink, "files", office.answer)
        yield office


def test_a_text_comes_in_bounded_pieces_that_cut_no_character(office):
    text = "語" * ROWS_MAX_BYTES
    message, pieces, offset = office.share(b"other", text.encode()) | {"Position": 2}, [], 0
    while offset is not None:
        result = office.call(office.zoe, "read_file", **message, Offset=offset)
        pieces.append(result["Text"])
        offset = result.get("Offset")
    assert ("".join(pieces), len(pieces)) == (text, 4)
    assert office.refusal(office.zoe, "read_file", **message, Offset=10**9).startswith("range_not_satisfiable")
    assert office.refusal(office.zoe, "read_file", **message | {"Position": 3}).startswith("file_not_found")


def test_a_picture_is_shown_and_a_large_one_by_its_preview(office, monkeypatch):
    small, large = png(2, 2), png(2, 2) + bytes(100)
    monkeypatch.setattr(files, "PICTURE_MAX_BYTES", len(small))
    message = office.share(small, {"Hash": office.uploaded(large), "Preview": office.uploaded(small)}, large + b"x")
    for position in (1, 2):
        answer = office.rpc(office.zoe, "tools/call", name="read_file", arguments=message | {"Position": position})
        _, picture = answer.json()["result"]["content"]
        assert (picture["type"], picture["mimeType"], b64decode(picture["data"])) == ("image", "image/png", small)
    assert "has no smaller copy" in office.refusal(office.zoe, "read_file", **message, Position=3)


def test_other_files_are_refused(office):
    for data in (b"%PDF-1.4 ASCII", b"PK\3\4\0\0", b"\xff\xfe\xfd"):
        assert office.refusal(office.zoe, "read_file", **office.share(data)).startswith("file_not_shown")


def test_only_those_who_may_read_the_message_get_its_file(office, monkeypatch):
    message, read = office.share(b"plans"), files.FileReader.read
    assert office.call(office.token(office.zoe, ReadOnly=True), "read_file", **message)["Text"] == "plans"
    for outsider in (office.bob, office.root):
        assert office.refusal(outsider, "read_file", **message).startswith("message_not_found")
    limited = office.token(office.zoe, Rooms=["hall"])
    assert office.refusal(limited, "read_file", **message).startswith("room_forbidden")

    async def read_while_deleted(reader, wanted):
        office.entries(delete_message(NAME.encode(), message["ID"], office.account("yan")))
        await office.worker.server._services.wait_current()
        return await read(reader, wanted)

    monkeypatch.setattr(files.FileReader, "read", read_while_deleted)
    assert office.refusal(office.zoe, "read_file", **message).startswith("file_not_found")
