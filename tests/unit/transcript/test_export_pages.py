"""`raft-chat export` writes chosen conversations as web pages, and nothing else."""

import zipfile
from datetime import UTC
from urllib.parse import unquote

import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.profiles import set_profile
from raftchat.chat.accounts.purges import begin_purge
from raftchat.chat.accounts.renames import rename
from raftchat.chat.commands import delete_message, edit_message
from raftchat.chat.conversation.commands import react
from raftchat.chat.conversation.polls import OPTION_EMOJI, new_poll
from raftchat.chat.rooms.notes import SetNote
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.rooms.trash import TrashRoom
from raftchat.config import Config
from raftchat.datadir.file_store import FileStore
from raftchat.import_export.readable import Wanted, export_pages
from raftchat.transcript import writer
from raftchat.transcript.files import harmless_name
from raftchat.transcript.selection import BATCH
from raftchat.transcript.writer import Transcript
from tests.support.server.lived_in import ADMIN
from tests.support.storage.talk import Talk, texts_in

pytestmark = pytest.mark.slow


@pytest.fixture
def talk(tmp_path):
    return Talk(tmp_path)


def test_export_of_a_person_has_only_their_direct_rooms_and_threads(talk):
    with_bob, without = talk.direct("ada", "bob"), talk.direct("bob", "cyd")
    talk.on("2030-02-28T23:59")
    earlier = talk.say("ada", "SECRET before the period")
    talk.on("2030-03-01T00:00")
    talk.say("bob", "late answer", to=earlier)
    talk.say("bob", "hello", with_bob)
    talk.say("bob", "SECRET of others", without, Files=[talk.file("secret.txt", b"SECRET")])
    asked = talk.say("cyd", "question")
    other = talk.say("cyd", "SECRET @ada", Mentions=["ada"])
    talk.do(react(b"a", other, talk.ids["ada"], "👍"))
    talk.say("ada", "SECRET of a guest", Guest=True)
    talk.say("ada", "alone")
    talk.say("ada", "answer", to=asked)
    talk.do(delete_message(b"a", talk.say("cyd", "SECRET deleted", to=asked), 0))
    talk.do(SetNote("SECRET note").command(b"a"))
    talk.on("2030-03-31T23:59:59")
    talk.say("cyd", "thanks", to=asked)
    talk.on("2030-04-01T00:00")
    talk.say("cyd", "SECRET after the period", to=asked)
    assert "2 rooms, 6 messages, 0 files" in talk.export(
        "--person", "@Ada", "--from", "2030-03-01", "--to", "31.3.2030"
    )
    assert talk.texts() == ["late answer", "question", "answer", "thanks", "alone", "hello"]
    assert not any(b"SECRET" in path.read_bytes() for path in (talk.folder / "out").rglob("*.*"))
    first_page = talk.page().text_content()
    assert "From 2030-03-01 up to and including 2030-03-31" in first_page
    assert "each message that these people wrote, with its whole thread" in first_page
    assert "Replies to a message from outside this period" in talk.page("rooms/1-1.html").text_content()


def test_export_of_a_person_has_nothing_of_a_deleted_namesake(talk):
    talk.say("cyd", "of the first")
    talk.say("bob", "to the first", talk.direct("bob", "cyd"))
    talk.do(accounts.delete(talk.ids["cyd"], ADMIN))
    talk.register("cyd")
    talk.say("cyd", "of the second")
    talk.export("--person", "cyd")
    assert talk.texts() == ["of the second"]
    talk.export("--room", "a", name="room")
    assert [each.text for each in talk.page(name="room").find_class("tag")] == [
        "not the account that now has this name"
    ]


def test_export_says_that_it_leaves_out_rooms_in_the_trash(talk):
    talk.say("ada", "kept")
    talk.say("ada", "trashed", b"old")
    talk.do(TrashRoom(0).command(b"old"))
    assert "1 room in the trash: left out" in talk.export("--person", "ada")
    assert talk.texts() == ["kept"]
    assert "trash" not in talk.export("--room", "a", name="room") + talk.export("--html", "--public", name="public")


def test_person_is_found_by_both_names_while_their_account_is_renamed(talk):
    reply = talk.say("bob", "answer", to=(root := talk.say("cyd", "question")))
    talk.say("ada", "objection", to=root, ReplyTo=reply)
    talk.do(rename(talk.ids["bob"], "robert", ADMIN))
    for name in ("bob", "robert"):
        talk.export("--person", name, name=name)
        assert talk.texts(name) == ["question", "answer", "objection"]
        text = talk.page("rooms/1-1.html", name).text_content()
        assert ("bob" in text, "In reply to robert, 22:13" in text) == (False, True)


def test_thread_outlasts_its_expired_first_message_and_a_purge_is_honoured(talk):
    root = talk.say("bob", "expired")
    for name in ("ada", "bob", "cyd"):
        talk.say(name, f"by {name}", to=root)
    talk.expire(b"a", 1)
    talk.do(begin_purge(talk.ids["cyd"], ADMIN))
    talk.export("--person", "ada")
    assert talk.texts() == ["by ada", "by bob"]
    assert "Replies to a message that is gone" in talk.page("rooms/1-1.html").text_content()


def test_moved_message_belongs_to_the_period_in_which_it_was_written(talk):
    talk.on("2030-03-02T12:00")
    talk.say("bob", "stayed")
    talk.on("2030-04-01T12:00")
    talk.say("bob", "later")
    talk.say("ada", "moved", Moved={"PostedAt": "2030-03-01T12:00:00.000Z"})
    talk.export("--to", "2030-03")
    talk.export("--from", "2030-04", name="april")
    assert (talk.texts(), talk.texts("april")) == (["moved", "stayed"], ["later"])
    assert "moved here 2030-04-01 12:00" in talk.page().text_content()


def test_days_and_times_are_those_of_the_stated_zone(talk):
    for time in ("2030-03-01T14:59", "2030-03-01T15:00", "2030-03-02T15:00"):
        talk.on(time)
        talk.say("ada", time)
    assert "Asia/Tokyo" in talk.export("--from", "2030-03-02", "--to", "2030-03-02", "--time-zone", "Asia/Tokyo")
    assert talk.texts() == ["2030-03-01T15:00"]
    assert talk.page().xpath("//h2/time/text() | //article//time/text()") == ["2030-03-02", "00:00"]


def test_page_shows_edits_polls_reactions_lines_and_the_note(talk):
    talk.private(b"a", "ada", "bob")
    talk.do(set_profile(talk.ids["ada"], display_name="Ada <King>"))
    id = talk.say("ada", "first text")
    talk.do(edit_message(b"a", id, talk.ids["ada"], "ada", "last text", Config()))
    talk.do(react(b"a", id, talk.ids["bob"], "🎉"))
    poll = talk.say("bob", "Poll", Poll=new_poll("Lunch?", ["Pizza", "Soup"], multiple=False).to_member())
    talk.do(react(b"a", poll, talk.ids["ada"], OPTION_EMOJI[1]))
    talk.say("bob", "Approve?", Layout=[{"Type": "text", "Text": "**Release** 7"}])
    talk.do(SetNote("the status").command(b"a"))
    talk.export("--room", "#a")
    text = talk.page().find(".//main").text_content()
    for shown in ("Ada <King> ada", "edited 22:13", "last text", "🎉 bob", "Pizza0Soup1ada", "Release 7", "the status"):
        assert shown in text
    assert "added bob" in text
    assert "first text" not in text


def test_room_is_found_by_a_former_title_and_shown_with_its_present_one(talk):
    talk.say("ada", "hello")
    for title in ("Sales EMEA", "Customers"):
        talk.do(ChangeSettings(title=title).command(b"a"))
    talk.export("--room", "#sales-emea")
    assert (talk.page().findtext(".//title"), talk.texts()) == ("Customers", ["hello"])


def test_huge_room_is_several_linked_pages(talk, monkeypatch):
    monkeypatch.setattr(writer, "PAGE_MESSAGES_MAX", 2)
    root = talk.say("ada", "0")
    for number in range(1, 6):
        talk.say("bob", str(number), to=root * (number < 3))
    talk.export("--room", "a", name="out.zip")
    with zipfile.ZipFile(talk.folder / "out.zip") as archive:
        archive.extractall(talk.folder / "out")
    path, pages = ["index.html"], []
    while path:
        pages.append(texts_in((talk.folder / "out" / path[0]).read_text()))
        path = talk.page(path[0]).xpath("//a[text()='Next page']/@href")
    assert pages == [["0", "1"], ["2", "3"], ["4", "5"]]
    assert "goes on from the previous page" in talk.page("page-2.html").text_content()


def test_file_is_copied_once_and_a_missing_one_is_reported(talk):
    plan, lost = talk.file("../a plan#1?.pdf", b"%PDF"), talk.file("lost.txt", b"lost")
    talk.say("ada", "", Files=[plan, lost])
    talk.say("ada", "", b"b", Files=[plan])
    (talk.folder / FileStore("old").path(lost["Hash"])).unlink()
    assert "missing or damaged on this node: lost.txt" in talk.export("--html", code=4)
    (url,) = {url for room in (1, 2) for url in talk.page(f"rooms/{room}-1.html").xpath("//figure/a/@href")}
    assert (talk.folder / "out/rooms" / unquote(url)).read_bytes() == b"%PDF"
    assert "could not read: 1" in talk.page().text_content()
    assert (talk.folder / "out").stat().st_mode & 0o077 == 0


@pytest.mark.parametrize(
    ("name", "head", "is_renamed"),
    [
        *((name, b"x", True) for name in ("a.html", "A.HTM", "a.xhtml", "a.svg", "a.svgz", "a.mht", "a.xml", "a")),
        *(("a.feed", "\ufeff \n<svg".encode(encoding), True) for encoding in ("utf-8", "utf-16-le", "utf-16-be")),
        *((name, b"PK", False) for name in ("a.docx", "a.pdf", "a.html.zip")),
        ("a.txt", b"<html>", False),
    ],
)
def test_file_that_a_browser_would_run_becomes_text(name, head, is_renamed):
    assert harmless_name(name, head) == name + ".txt" * is_renamed


def test_export_with_a_wrong_option_names_the_mistake_and_writes_nothing(talk):
    talk.private(b"board", "ada")
    talk.do(set_profile(talk.ids["bob"], display_name="Robert Roe"))
    talk.say("ada", "hello", b"general")
    for options, code, cause in (
        ("--room genral", 3, "there is no room genral; did you mean general?"),
        ("--room @bob", 3, "give --person bob"),
        ("--person Robert", 3, "there is no account Robert; did you mean bob?"),
        ("--room board --as bob", 3, "bob may not read the room board"),
        ("--room board --public", 3, "is not public"),
        ("--from 1/2/2030", 2, "ambiguous"),
        ("--html --time-zone Berlin", 2, "there is no time zone Berlin"),
        ("--html --language xx", 2, "there is no language xx"),
        ("--html --after 5", 2, "cannot be combined"),
    ):
        assert cause in talk.export(*options.split(), code=code)
    assert "name a new folder" in talk.export("--room", "general", name="out.jsonl", code=2)
    assert [path.name for path in talk.folder.iterdir()] == ["old"]
    assert "No messages match." in talk.export("--to", "2001")
    assert "exists" in talk.export("--html", code=3)


def test_progress_rises_already_while_the_messages_are_chosen(talk, monkeypatch):
    for number in range(3 * BATCH):
        talk.say("ada", f"number {number}")
    talk.close()
    told, write = [], Transcript.write

    def note_and_write(*arguments, **options):
        told.append("writing")
        return write(*arguments, **options)

    monkeypatch.setattr(Transcript, "write", note_and_write)
    folders = str(talk.folder / "old"), str(talk.folder / "out")
    export_pages(*folders, Wanted(UTC), lambda done, total: told.append(done / total))
    assert told.index("writing") >= 3
    told.remove("writing")
    assert (told, told[-1]) == (sorted(told), 1)
