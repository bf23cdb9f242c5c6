"""A data directory with chosen conversations, and its export as web pages."""

import io
from datetime import datetime

from lxml import html

from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.files.attachments import attachment
from raftchat.chat.messages.message import encode_post
from raftchat.chat.rooms.direct import open_direct
from raftchat.datadir.file_store import FileStore
from tests.support.command_line import invoke
from tests.support.server.lived_in import Team


class Talk(Team):
    def on(self, time):
        self.time_ms = int(datetime.fromisoformat(f"{time}Z").timestamp() * 1000) - 1

    def say(self, name, text, room=b"a", *, to=0, **members):
        return self.do(Command(KIND_POST, room, encode_post(name, text, {"ReplyTo": to, "Thread": to, **members})))

    def direct(self, *names):
        self.do(open_direct(key := f"dm-{'-'.join(names)}".encode(), [self.ids[name] for name in names]))
        return key

    def file(self, name, content):
        digest, size_bytes = FileStore(str(self.folder / "old")).add(io.BytesIO(content))
        return attachment(digest, name, size_bytes)

    def export(self, *options, name="out", code=0):
        """Close the log, run the command in UTC unless told otherwise, and return its output."""
        if not hasattr(self, "is_closed"):
            self.is_closed = self.close() or True
        zone = () if "--time-zone" in options else ("--time-zone", "UTC")
        result = invoke("export", str(self.folder / name), "--data-dir", str(self.folder / "old"), *options, *zone)
        assert result.exit_code == code, result.output
        return " ".join(result.output.split())

    def page(self, path="index.html", name="out"):
        return html.fromstring((self.folder / name / path).read_text())

    def texts(self, name="out"):
        """Return the texts of the messages in all pages of an export."""
        paths = sorted((self.folder / name).rglob("*.html"))
        return [text for path in paths for text in texts_in(path.read_text())]


def texts_in(page):
    return [each.text_content() for each in html.fromstring(page).xpath("//article/*[@class='text']")]
