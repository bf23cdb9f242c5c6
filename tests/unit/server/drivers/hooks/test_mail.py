"""Mails to an incoming hook: their posts, threads and tasks, redeliveries, limits and erasure."""

from __future__ import annotations

import io
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from email.message import EmailMessage
from hashlib import sha256
from pathlib import Path
from typing import Any

import httpx2
import pytest

from raftchat.chat import vacuum
from raftchat.chat.commands import delete_message, remove_room
from raftchat.chat.events import Budget, VacuumMessages
from raftchat.chat.files.attachments import BINARY
from raftchat.chat.keyspaces import Space
from raftchat.ipc.file_requests import Holding
from raftchat.mail_text.message import read_mail
from raftchat.server.core.services.link.raft_link import RaftLink
from raftchat.server.drivers.hooks import mail_reader
from raftchat.table.keyspace import Keyspace
from tests.support.raw_mails import ANN, AS_MAIL, CODE, PHOTO, PRIVATE, answer, mail, own_mail
from tests.support.server.files import Archive
from tests.support.server.hooks import Office
from tests.support.server.people import FAST, member
from tests.support.server.worker import running
from tests.support.storage.exports import Outcome, lines
from tests.support.waiting import wait_for

LIMITS = {"mail_size_max_bytes": 2**20, "mail_read_cpu_max_s": 2, "mail_read_memory_max_bytes": 150 * 2**20}


class Support(Office, Archive):
    url: str

    def deliver(self, raw: EmailMessage | bytes, url: str = "") -> httpx2.Response:
        return self.worker.client.post(url or self.url, content=bytes(raw), headers=AS_MAIL, timeout=60)

    def posts(self, room: str = "ops") -> list[dict[str, Any]]:
        return self.ask("GET", f"/rooms/{room}", self.yan).json()

    def posted(self, raw: EmailMessage | bytes) -> dict[str, Any]:
        assert self.deliver(raw).text == "ok"
        return self.posts()[-1]

    def content(self, file: dict[str, Any]) -> bytes:
        return self.ask("GET", f"/files/{file['Hash']}/{file['Name']}", self.yan).content

    def rows(self) -> list[int]:
        spaces = Space.MAIL_BY_DIGEST, Space.DIGESTS_OF_MAIL
        return self.worker.call(lambda: [Keyspace(self.state.table, space).count() for space in spaces])


@pytest.fixture
def real(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Support]:
    with running(tmp_path, config=replace(FAST, **LIMITS)) as worker:
        root = member(worker, "root", Role="admin")
        support = Support(worker)
        monkeypatch.setattr(RaftLink, "files", support.answer)
        support.root = root
        assert support.create("ops", support.yan).is_success
        support.url = support.hook(Label="Support")["URL"]
        yield support


@pytest.fixture
def support(real: Support, monkeypatch: pytest.MonkeyPatch) -> Support:
    """Reads mails without a child process, each of which costs 0.15 s. They get no files but their original."""

    async def read(self: Any, upload: Any, original: Any, order: Any) -> Any:
        return read_mail(io.BytesIO(Path(original.path).read_bytes()), order)[0]  # noqa: ASYNC240

    monkeypatch.setattr(mail_reader.MailReader, "read", read)
    return real


@pytest.mark.slow
def test_mail_is_posted_with_its_attachments_and_its_original(real: Support) -> None:
    sent = mail("It burns.")
    sent.add_attachment(PHOTO, "application", "octet-stream", filename="fire.jpg")
    sent.add_attachment(b"", "text", "plain", filename="empty.txt")
    post = real.posted(raw := bytes(sent))
    assert post["Message"] == f"**Printer**\nFrom: {ANN}\n\nIt burns."
    assert [(file["Name"], file["Type"], real.content(file)) for file in post["Files"]] == [
        ("fire.jpg", "image/jpeg", PHOTO),
        ("empty.txt", "text/plain", b""),
        ("original.eml", "message/rfc822", raw),
    ]


@pytest.mark.slow
def test_picture_that_could_stall_the_page_is_only_a_download(real: Support) -> None:
    sent = mail()
    for side in (8000, 20_000):
        head = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR" + side.to_bytes(4) * 2 + bytes(9)
        sent.add_attachment(head, "image", "png", filename="a.png")
    sent.add_attachment(b"BM", "image", "bmp", filename="of unknown size.bmp")
    assert [file["Type"] for file in real.posted(sent)["Files"][:-1]] == ["image/png", BINARY, BINARY]


def test_mail_in_a_members_name_is_the_hooks_and_mentions_nobody(support: Support) -> None:
    post = support.posted(mail("@yan @all <!channel>", From="zoe <zoe@example.org>", Subject="@yan"))
    assert (post["User"], post.get("Mentions"), post["Hook"]["Mail"]["From"]) == ("Support", None, "zoe@example.org")
    assert support.ask("GET", "/me/inbox", support.yan).json() == []


def test_answers_join_their_thread_only_in_the_hooks_room(support: Support) -> None:
    first = support.posted(mail())["ID"]
    second = support.posted(answer("Any news?", "2", "1", "from-the-team", From="bo@customer.example"))
    third = support.posted(answer("Still burning", "3", "2"))
    assert [(post["ReplyTo"], post["Thread"]) for post in (second, third)] == [(first, first), (second["ID"], first)]
    elsewhere = support.hook("sales")["URL"]
    for each in (answer("Still burning", "3", "2"), mail("Other", "4")):
        support.deliver(each, elsewhere)
    assert [post.get("Thread") for post in support.posts("sales")] == [None, None]


def test_mails_that_answer_an_unknown_one_share_a_thread_only_with_their_own_sender(support: Support) -> None:
    away = support.posted(answer("Away", "1", "news", Auto_Submitted="auto-replied"))
    first = support.posted(answer("A question", "2", "news"))
    other = support.posted(answer("Another", "3", "news", From="bo@customer.example"))
    assert [post.get("Thread") for post in (away, first, other)] == [None] * 3
    assert support.posted(answer("And more", "4", "news"))["Thread"] == first["ID"]
    early = support.posted(answer("Overtook its question", "6", "5"))
    assert support.posted(mail("The question", "5"))["Thread"] == early["ID"]


def test_mail_with_another_senders_id_neither_draws_their_answers_nor_suppresses_their_mail(support: Support) -> None:
    eve = "eve@evil.example"
    before, first = (support.posted(each)["ID"] for each in (mail(From=eve), mail()))
    after = support.posted(mail("Again", From=eve))
    assert (before < first, "Thread" in after) == (True, False)
    assert support.posted(answer("Any news?", "2", "1"))["Thread"] == first


def test_answer_with_the_most_digests_is_found_again(support: Support) -> None:
    deep = support.posted(answer("Still burning", "3", "1", "2"))["ID"]
    assert support.posted(answer("Here too", "4", "3", From="bo@customer.example"))["Thread"] == deep


def test_automatic_mail_opens_and_reopens_no_task_but_the_senders_next_mail_does(support: Support) -> None:
    assert support.ask("PUT", "/rooms/ops/settings", support.root, {"TaskPerThread": True}).is_success
    first = support.posted(mail())["ID"]
    assert support.ask("PUT", f"/rooms/ops/messages/{first}/task", support.yan, {"State": "done"}).is_success
    support.posted(answer("Away", "2", "1", Auto_Submitted="auto-replied"))
    support.posted(mail("Undeliverable", "3", Return_Path="<>"))
    assert [post.get("Task") for post in support.posts()] == [{"State": "done"}, None, None]
    support.posted(answer("Again", "4", "1"))
    assert support.posts()[0]["Task"] == {"State": "open"}


def test_mail_is_not_posted_unless_a_majority_has_its_files(support: Support) -> None:
    support.not_kept[sha256(raw := bytes(mail())).hexdigest()] = Holding.FAILED
    assert (support.deliver(raw).json()["code"], support.posts()) == ("file_not_stored", [])
    support.not_kept.clear()
    assert support.content(support.posted(raw)["Files"][0]) == raw


def test_redelivery_is_posted_once_but_a_reused_id_loses_no_mail(support: Support) -> None:
    support.worker.call(support.worker.raft.know_keys)
    with ThreadPoolExecutor(3) as pool:
        assert [each.text for each in pool.map(support.deliver, [bytes(mail())] * 3)] == ["ok"] * 3
    relayed = b"Received: by another\n" + bytes(mail()).replace(b"\r\n", b"\n")
    assert support.deliver(relayed, support.hook()["URL"]).text == "ok"
    assert len(support.posts()) == 1
    for each in (mail("Another text"), mail(id="2"), mail("a", Message_ID=""), mail("b", Message_ID="")):
        support.deliver(each)
    assert len(support.posts()) == 5


def test_redelivery_does_not_bring_back_a_deleted_mail(support: Support) -> None:
    support.worker.call(support.worker.raft.know_keys)
    support.commit(delete_message(b"ops", support.posted(mail())["ID"], 0))
    assert (support.deliver(mail()).text, support.posts()) == ("ok", [])


def test_deleted_mail_leaves_no_digest_and_its_answer_begins_a_new_thread(support: Support) -> None:
    first = support.posted(mail())["ID"]
    support.posted(answer("More", "2", "1"))
    assert support.rows() == [7, 7]
    support.commit(delete_message(b"ops", first, 0))
    assert support.rows() == [4, 4]
    assert "Thread" not in support.posted(answer("Hello?", "3", "1", "2"))
    support.commit(remove_room(b"ops"))
    assert support.rows() == [0, 0]


def test_rows_that_wait_for_the_vacuum_suppress_no_mail(support: Support, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(vacuum, "FIRST_STEP_ROWS", 0)
    support.posted(mail())
    support.commit(remove_room(b"ops"))
    assert support.create("ops", support.yan).is_success
    assert support.rows() == [3, 3]
    support.deliver(mail(), support.hook()["URL"])
    assert len(support.posts()) == 1


def test_vacuum_removes_no_more_rows_than_its_budget(support: Support) -> None:
    below = support.posted(mail())["ID"] + 1
    step = VacuumMessages(b"ops", below, Budget(2))
    support.worker.call(lambda: support.state.mail_threads._vacuum_messages(support.state, step))
    assert support.rows() == [1, 1]


def test_answer_finds_a_mail_that_was_posted_while_it_was_read(
    support: Support, monkeypatch: pytest.MonkeyPatch
) -> None:
    raft, read = support.worker.raft, mail_reader.MailReader.read
    raft.commit_at_once, before = False, len(raft.proposals)

    async def read_and_fall_behind(*arguments: Any) -> Any:
        raft.answer_reads = False
        return await read(*arguments)

    def catch_up() -> None:
        raft.commit_at_once = raft.answer_reads = True
        raft.commit()
        raft.end_reads(raft.committed)

    with ThreadPoolExecutor(2) as pool:
        pool.submit(support.deliver, mail())
        wait_for("the question is in the log", lambda: len(raft.proposals) > before)
        monkeypatch.setattr(mail_reader.MailReader, "read", read_and_fall_behind)
        pool.submit(support.deliver, answer("Any news?", "2", "1"))
        wait_for("the answer waits", lambda: raft.unanswered_reads or len(raft.proposals) > before + 1)
        support.worker.call(catch_up)
    question, reply = support.posts()
    assert reply.get("Thread") == question["ID"]


def test_imported_mail_keeps_its_marks_and_digests(support: Support, tmp_path: Path) -> None:
    post = support.posted(answer("Away\n> old", "2", "1", Auto_Submitted="auto-replied"))
    assert post["Hook"]["Mail"].keys() == {"From", "Keys", "Automatic", "QuotedLines"}
    line = {"RoomName": "ops", **post, "Files": []}
    (tmp_path / "import").mkdir()
    outcome = Outcome(
        tmp_path / "import", ("jsonl", lines(tmp_path / "team.jsonl", {"Room": "ops", "Kind": "public"}, line))
    )
    assert (outcome.column("Hook"), outcome.made.losses) == ([post["Hook"] | {"ID": 0}], {})


def test_only_an_empty_or_too_large_mail_is_refused_for_itself(support: Support) -> None:
    codes = [support.deliver(raw).json()["code"] for raw in (b"", b"x" * (2**20 + 1))]
    assert codes == ["message_empty", "file_too_large"]
    assert support.deliver(mail(), support.url + "x").json()["code"] == "hook_not_found"
    assert support.posts() == []
    assert support.posted(b"\xff\x00 no header")["Message"] == "**(no subject)**\nFrom: (unknown)\n\nÿ no header"


def test_attachments_give_way_to_the_original_where_retention_keeps_few_files(support: Support) -> None:
    assert support.ask("PUT", "/rooms/ops/retention", support.root, {"MaxFileBytes": 3000}).is_success
    sent = mail()
    sent.add_attachment(b"x" * 1200, "application", "zip", filename="a.zip")
    assert support.posted(sent)["Message"].endswith("(Only in original.eml: a.zip)")
    assert support.deliver(mail("x\n" * 3000, "2")).json()["code"] == "file_too_large"


def test_mail_waits_for_the_upgrade(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, leader_wait_max_ms=50), level=6) as worker:
        support = Support(worker)
        assert support.deliver(mail(), support.hook()["URL"]).json()["code"] == "upgrade_pending"


_PARTS = b"Content-Type: multipart/mixed; boundary=%d\n\n--%d\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    "rest",
    [
        pytest.param(b"".join(_PARTS % (n, n) for n in range(1200)), id="nested"),
        pytest.param(_PARTS % (0, 0) + b"--0\n\n" * 200_000, id="memory", marks=pytest.mark.deep),
        pytest.param(
            b"".join(_PARTS % (n, n) for n in range(400)) + b"\n" * 900_000, id="time", marks=pytest.mark.deep
        ),
    ],
)
def test_mail_beyond_the_parsers_limits_is_posted_with_its_header_and_original(real: Support, rest: bytes) -> None:
    post = real.posted(raw := b"Subject: Deep\nFrom: a@b.example\n" + rest)
    assert post["Message"].startswith("**Deep**\nFrom: a@b.example\n\n(This mail is too large")
    assert [real.content(file) for file in post["Files"]] == [raw]


@pytest.mark.slow
def test_mail_beyond_the_limits_keeps_the_text_at_its_beginning(real: Support) -> None:
    first = _PARTS % (0, 0) + b"\nIt burns.\n--0\nContent-Type: application/pdf\n\n" + b"%PDF" * 100_000 + b"\n--0\n"
    post = real.posted(b"Subject: Deep\n" + first + b"".join(_PARTS % (n, n) for n in range(1, 1200)))
    assert "It burns.\n\n(This mail is too large" in post["Message"]
    assert [file["Name"] for file in post["Files"]] == ["original.eml"]


@pytest.mark.slow
@pytest.mark.parametrize("depth", [1, 1200], ids=["readable", "beyond the parser"])
def test_bounce_of_the_chats_own_mail_is_posted_without_it_and_without_its_original(real: Support, depth: int) -> None:
    parts = b"".join(_PARTS % (n, n) for n in range(depth))
    raw = b"Return-Path: <>\n" + parts + b"Content-Type: message/rfc822\n\n" + own_mail()
    post = real.posted(raw)
    assert ("Files" in post, CODE in str(post), PRIVATE in str(post)) == (False, False, False)
    assert "original are left out" in post["Message"]
    assert real.ask("GET", f"/files/{sha256(raw).hexdigest()}/original.eml", real.yan).status_code == 404
    assert real.posted(raw) == post


@pytest.mark.slow
def test_reader_takes_only_free_memory_and_is_the_first_that_the_kernel_ends(tmp_path: Path) -> None:
    (meminfo := tmp_path / "meminfo").write_text("MemTotal: 480000 kB\nMemAvailable: 204800 kB\n")
    program = f"""
import pathlib, resource, raftchat.common.confinement as reader
reader._MEMINFO = pathlib.Path("{meminfo}")
reader.confine(10, 2**29)
print(resource.getrlimit(resource.RLIMIT_AS)[0] // 2**20, open("/proc/self/oom_score_adj").read())
"""
    assert subprocess.check_output([sys.executable, "-c", program], text=True).split() == ["150", "1000"]


def test_mail_that_gets_no_turn_is_to_be_sent_again(real: Support, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(mail_reader, "_WAIT_MAX_S", 0)
    refused = real.deliver(mail())
    assert (refused.status_code, refused.json()["code"], real.posts()) == (503, "mail_not_read", [])


def test_an_answer_to_a_moved_mail_joins_its_thread_in_the_new_room(support: Support) -> None:
    first = support.posted(mail())["ID"]
    assert support.create("sales", support.yan).is_success
    copy = support.ask("POST", f"/rooms/ops/messages/{first}/move", support.root, {"Room": "sales"}).json()["ID"]
    assert support.deliver(answer("Any news?", "2", "1")).text == "ok"
    assert [(each.get("Thread"), "Moved" in each) for each in support.posts("sales")] == [(None, True), (copy, False)]
    assert support.posts() == []
    for each in support.posts("sales"):
        assert support.ask("DELETE", f"/rooms/sales/messages/{each['ID']}", support.root).is_success
    assert support.rows() == [0, 0]
