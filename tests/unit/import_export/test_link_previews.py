"""Imports of messages with link previews."""

from hashlib import sha256

from tests.support.stand_ins.website import PICTURE, TITLE
from tests.support.storage.exports import Outcome, lines

HASH = sha256(PICTURE).hexdigest()


def test_import_keeps_the_message_of_a_malformed_preview_and_reports_it(tmp_path):
    good = {"URL": "http://news.test", "Host": "news.test", "Title": TITLE}
    lost = {"Picture": {"Hash": HASH, "Size": 1, "Width": 20, "Height": 20, "Path": "gone"}}
    message = {"RoomName": "a", "PostedAt": "2020-01-01T00:00:00Z", "User": "ada", "Message": good["URL"]}
    given = (good | lost, good | {"URL": "javascript:alert(1)"}, "text")
    outcome = Outcome(
        tmp_path, ("jsonl", lines(tmp_path / "a.jsonl", *(message | {"LinkPreview": one} for one in given)))
    )
    assert outcome.column("LinkPreview") == [good, None, None]
    assert "preview of a link: invalid" in outcome.report
