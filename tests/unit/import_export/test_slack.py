"""Importing Slack exports.

The shapes are those of Slack's "How to read Slack data exports", and of the sample export in Mattermost's tests.
"""

import io
import logging
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from raftchat.console import logs
from raftchat.import_export import slack as reader
from raftchat.import_export.model import BadExport
from tests.support.storage.exports import GENERAL, USERS, Outcome, imported, said, slack, ts, write_zip


def test_texts_authors_and_times(tmp_path):
    events = [
        said(2, "<@U2|old> &amp; <@U3> in <#C1>: *see* <https://example.org|this> :tada: :our-logo:"),
        said(1, "bye", "U3", edited={"user": "U3", "ts": ts(60)}),
        said(3, "joined", subtype="channel_join"),
        said(4, None, None, subtype="bot_message", bot_id="B1", username="zoe", attachments=[{"text": "built"}]),
        said(5, "from outside", "W9", user_profile={"name": "yan"}),
        said(6, "link", attachments=[{"from_url": "https://example.org", "text": "preview"}]),
        said(7, "cut \ud83d", "U4"),
    ]
    out = Outcome(tmp_path, slack(tmp_path, *events))
    assert out.column("User") == ["gone", "zoe", "zoe (hook)", "yan-W9", "zoe", "deploys"]
    first, second, bot, _, link, cut = out.messages
    assert (first["PostedAt"], first["EditedAt"]) == ("2020-09-13T12:26:41.123Z", "2020-09-13T12:27:40.123Z")
    assert second["Message"] == "@yan & @gone in #general: **see** [this](https://example.org) 🎉 :our-logo:"
    assert second["Mentions"] == ["yan", "gone"]
    assert ("built" in bot["Message"], "Hook" in bot, link["Message"], cut["Message"]) == (True, True, "link", "cut ?")
    assert {name: "Disabled" in one for name, one in out.accounts.items()} == {"gone": True, "yan": False, "zoe": False}
    assert out.rooms["general"]["Topic"] == "Q&A"
    assert "who joined\tgeneral/2020-09-13.json, message 3" in out.report


def test_threads_reactions_pins_edits_and_deletions(tmp_path):
    reactions = [{"name": "+1::skin-tone-2", "users": ["U2", "U3"], "count": 2}, {"name": "our-logo", "users": ["U1"]}]
    events = [
        said(1, "root", thread_ts=ts(1), reactions=reactions, pinned_to=["C1"]),
        said(2, "tpyo", thread_ts=ts(1)),
        said(3, "secret", thread_ts=ts(3)),
        said(4, "orphan", thread_ts=ts(3)),
        said(5, "sibling", thread_ts=ts(3)),
        said(6, "typo", subtype="message_changed", original_ts=ts(2)),
        said(7, "", subtype="message_deleted", original_ts=ts(3)),
    ]
    out = Outcome(tmp_path, slack(tmp_path, *events))
    root, _, orphan, _ = out.messages
    assert out.column("Message") == ["root", "typo", "orphan", "sibling"]
    assert out.column("Thread") == [None, root["ID"], None, orphan["ID"]]
    reactions = [(each["Emoji"], each["Users"]) for each in root["Reactions"]]
    assert (root["Pinned"], reactions) == (True, [("👍🏻", ["yan", "gone"]), (":our-logo:", ["zoe"])])
    assert "its reactions show its name\t:our-logo:" in out.report


def test_private_conversations_stay_private(tmp_path):
    more = {
        "groups.json": [{"id": "G1", "name": "board", "members": ["U1"]}, {"id": "G2", "name": "left"}],
        "dms.json": [{"id": "D1", "members": ["U1", "U2"]}, {"id": "D2", "members": ["U2", "USLACKBOT"]}],
        "board/1.json": [said(1, "a", reactions=[{"name": "tada", "users": ["U2"]}])],
        "D1/1.json": [said(2, "b")],
        "D2/1.json": [said(3, "c", "USLACKBOT")],
        "left/1.json": [said(4, "for its author")],
        "unlisted/1.json": [said(5, "this too", "U2")],
    }
    out = Outcome(tmp_path, slack(tmp_path, more=more))
    private = [("private", name) for name in ("yan", "yan", "zoe", "zoe")]
    assert out.access() == [("direct", "yan", "zoe"), *private, ("public", "yan", "zoe")]
    assert out.column("Message") == ["a", "b", "c", "for its author", "this too"]
    assert out.messages[2]["RoomName"] == "yan,slackbot"
    assert out.messages[0]["Reactions"][0]["Users"] == ["yan"]
    assert "private for its last author\tunlisted, for yan" in out.report


def test_what_does_not_fit_is_split_or_named(tmp_path):
    events = [said(1, "ü" * 20_000), said(2, " "), said(10**10, "future"), {"text": "no time"}, 7]
    out = Outcome(tmp_path, slack(tmp_path, *events, more={"general/broken.json": b"[{"}))
    assert out.column("Message") == ["ü" * 16_384, "ü" * 3_616]
    for words in ("empty message", "in the future", "message 4: 'ts' is missing", "message 5", "general/broken.json"):
        assert words in out.report


def test_an_export_that_a_mac_packed_again(tmp_path):
    files = {
        "x/users.json": USERS,
        "x/channels.json": [GENERAL | {"name": "büro"}],
        "x/bu\u0308ro/1.json": [said(1, "hallo")],
        "__MACOSX/x/._channels.json": b"\0",
    }
    assert Outcome(tmp_path, ("slack", write_zip(tmp_path / "x.zip", files.items()))).column("RoomName") == ["büro"]


def test_files_come_from_the_zip_or_are_downloaded_or_named(tmp_path, monkeypatch):
    statuses = {"/b": [*[500] * reader.ATTEMPTS, 429, 200], "/c": [451]}
    pauses = []
    monkeypatch.setattr(reader, "sleep", pauses.append)

    class Files(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(status := statuses[self.path].pop(0))
            self.send_header("Retry-After", "30" if status == 429 else "")
            self.end_headers()
            self.wfile.write(b"fetched")

    with HTTPServer(("127.0.0.1", 0), Files) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        monkeypatch.setattr(reader, "FILES_URL", f"http://127.0.0.1:{server.server_port}/")
        files = [{"id": name, "name": f"{name}.txt", "url_private": reader.FILES_URL + name} for name in "abc"]
        source = slack(tmp_path, said(1, "", files=files), more={"__uploads/a/a.txt": b"packed"})
        assert imported(tmp_path / "offline", source).counts.files == 1
        with pytest.raises(BadExport, match="answers 500"):
            imported(tmp_path / "data", source, download=True)
        out = Outcome(tmp_path, source, download=True)
        server.shutdown()
    assert [out.bytes_of(file) for file in out.messages[0]["Files"]] == [b"packed", b"fetched"]
    assert out.column("Message") == ["(file not imported: c.txt)"]
    assert "Slack answers 451\tc.txt" in out.report
    assert pauses == [1, 2, 4, 8, 30]


@pytest.fixture
def file_server(monkeypatch):
    """Slack's file server, which is also a proxy for any other. Yields the targets of its requests."""
    asked = []

    class Files(BaseHTTPRequestHandler):
        def do_GET(self):
            asked.append(self.path)
            name = self.path.rpartition("/")[2].partition("?")[0]
            self.send_response(302 if name in ("moved", "revoked") else 200)
            self.send_header("Location", "/login" if name == "revoked" else "/file")
            self.send_header("Content-Type", "text/html; charset=utf-8" if name == "login" else "text/plain")
            self.send_header("Content-Length", "100" if name == "cut" else "7")
            self.end_headers()
            self.wfile.write(b"fetched")

    with HTTPServer(("127.0.0.1", 0), Files) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        monkeypatch.setattr(reader, "FILES_URL", f"http://127.0.0.1:{server.server_port}/")
        monkeypatch.setattr(reader, "sleep", lambda _: None)
        yield asked
        server.shutdown()


def with_links(tmp_path, *names):
    files = [{"id": name, "name": name, "url_private": f"{reader.FILES_URL}{name}?t=xoxe-secret"} for name in names]
    return slack(tmp_path, said(1, "", files=files))


@pytest.mark.usefixtures("file_server")
def test_download_follows_a_redirect_but_not_to_the_login_page_and_logs_no_token(tmp_path, monkeypatch):
    logged, root = io.StringIO(), logging.getLogger()
    monkeypatch.setattr(root, "handlers", [])
    monkeypatch.setattr(root, "level", root.level)
    logs.setup("import", log_format="text", level="debug", stream=logged)
    out = Outcome(tmp_path, with_links(tmp_path, "moved", "revoked"), download=True)
    assert [out.bytes_of(file) for file in out.messages[0]["Files"]] == [b"fetched"]
    assert "its link is not valid any more\trevoked" in out.report
    assert "xoxe-secret" not in logged.getvalue()


@pytest.mark.usefixtures("file_server")
def test_download_that_ends_early_stops_the_import(tmp_path):
    with pytest.raises(BadExport, match="cannot download"):
        imported(tmp_path / "data", with_links(tmp_path, "cut"), download=True)


@pytest.mark.parametrize("download", [False, True])
def test_a_link_to_another_host_is_not_fetched_and_the_report_says_so(tmp_path, file_server, download):
    link = reader.FILES_URL.replace("127.0.0.1", "localhost") + "a"
    source = slack(tmp_path, said(1, "", files=[{"id": "a", "name": "a.txt", "url_private": link}]))
    report = Outcome(tmp_path, source, download=download).report
    assert f"only links to {reader.FILES_URL} can be fetched\ta.txt" in report
    assert file_server == []


def test_download_uses_the_proxy_of_the_environment_or_names_it(tmp_path, monkeypatch, file_server):
    for name in ("no_proxy", "NO_PROXY"):
        monkeypatch.delenv(name, raising=False)
    source = with_links(tmp_path, "file")
    monkeypatch.setenv("http_proxy", reader.FILES_URL.replace("http:", "ftp:"))
    with pytest.raises(BadExport, match="HTTP_PROXY"):
        imported(tmp_path / "data", source, download=True)
    monkeypatch.setenv("http_proxy", reader.FILES_URL)
    assert imported(tmp_path / "data", source, download=True).counts.files == 1
    assert file_server == [f"{reader.FILES_URL}file?t=xoxe-secret"]


def test_a_download_without_a_temporary_folder_stops_the_import_instead_of_losing_the_file(tmp_path, monkeypatch):
    monkeypatch.setattr(reader, "FILES_URL", "http://127.0.0.1:0/")
    source = slack(tmp_path, said(1, "", files=[{"id": "a", "name": "a.txt", "url_private": reader.FILES_URL + "a"}]))
    monkeypatch.setattr(reader.tempfile, "tempdir", str(tmp_path / "missing"))
    monkeypatch.setattr(reader, "sleep", lambda _: None)
    with pytest.raises(BadExport, match="TMPDIR"):
        imported(tmp_path / "data", source, download=True)


def test_canvases_and_lists_come_as_files_or_are_named(tmp_path):
    plan = {"id": "F1", "name": "Untitled", "title": "Plan", "mimetype": "application/vnd.slack-docs"}
    more = {
        "__uploads/F1/canvas": b"<h1>Plan</h1>",
        "canvases.json": [plan, {"id": "F2", "title": "Handbook"}],
        "lists.json": [{"id": "F3", "name": "Tasks"}],
        "huddle_transcripts.json": [""],
    }
    out = Outcome(tmp_path, slack(tmp_path, said(1, "", files=[plan]), more=more))
    assert [(file["Name"], file["Type"]) for file in out.messages[0]["Files"]] == [("Plan.html", "text/html")]
    named = [line.split("\t")[1] for line in out.report.splitlines() if "unless a message has it" in line]
    assert named == ["Plan (F1)", "Handbook (F2)", "Tasks (F3)"]


def test_audio_clip_becomes_a_voice_note_and_an_uploaded_song_does_not(tmp_path):
    song = {"id": "F1", "name": "a.m4a", "duration_ms": 3000, "audio_wave_samples": [4, 90]}
    files = [song, song | {"subtype": "slack_audio"}]
    out = Outcome(tmp_path, slack(tmp_path, said(1, "", files=files), more={"__uploads/F1/a.m4a": b"sound"}))
    sounds = [(file.get("DurationMs"), file.get("Waveform")) for file in out.messages[0]["Files"]]
    assert sounds == [(None, None), (3000, [4, 90])]


def test_the_token_of_the_export_reaches_no_message(tmp_path):
    file = {"name": "plan", "is_external": True, "url_private": "https://example.org/a?b=c&t=xoxe-1-2f"}
    out = Outcome(tmp_path, slack(tmp_path, said(1, "", files=[file])))
    assert out.column("Message") == ["plan: https://example.org/a?b=c"]


def test_links_stay_whole(tmp_path):
    url = "https://a.example/item?size=9&colour=red"
    span = {"type": "link", "url": url.replace("&", "&amp;"), "text": url}
    blocks = [{"type": "rich_text", "elements": [{"type": "rich_text_section", "elements": [span]}]}]
    events = [
        said(1, "", blocks=blocks),
        said(2, "<https://a.example/f?t=xoxe-1-2f&amp;page=2>"),
        said(3, "", files=[{"name": "plan", "is_external": True, "url_private": "https://a.example/Ada's plan"}]),
        said(4, "", attachments=[{"from_url": url, "title": "Shoes", "title_link": url}]),
        said(5, "x" * 32_740 + f" <{url}|the shoes>"),
    ]
    assert Outcome(tmp_path, slack(tmp_path, *events)).column("Message") == [
        url,
        "https://a.example/f?page=2",
        "plan: <https://a.example/Ada's%20plan>",
        f"> **[Shoes]({url})**",
        "x" * 32_740 + " ",
        f"[the shoes]({url})",
    ]


def test_a_stranger_does_not_take_the_name_of_a_colleague(tmp_path):
    more = {"users.json": [{"id": "W9", "name": "zoe", "is_stranger": True}, *USERS]}
    out = Outcome(tmp_path, slack(tmp_path, said(1, "a"), said(2, "b", "W9"), more=more))
    assert out.column("User") == ["zoe", "zoe-W9"]
