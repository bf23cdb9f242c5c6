"""What makes a conversation relevant, what stays strict, and which of its messages a result shows."""

from __future__ import annotations

from hashlib import sha256
from typing import Any

import pytest

from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.files.attachments import attachment
from raftchat.chat.files.texts import NoteFileText
from raftchat.config import FEATURE_LEVEL
from raftchat.search import ranking
from raftchat.search.query import PARTS_MAX, BadQuery, parse
from raftchat.search.ranking import Ranking
from tests.support.storage.search_history import History

DAY_MS = 24 * 3600 * 1000


def begin(history: History, text: str, own: tuple[bytes, ...] = ()) -> Ranking:
    state, query = history.state, parse(text, history.state, match="similar", is_ranked=True)
    replies = state.conversation.replies
    return Ranking(history.reader, state, query, state.rooms, own.__contains__, replies=replies, before=2**62)


@pytest.fixture(params=["scanned", "indexed"])
def rank(request: pytest.FixtureRequest, history: History):
    def rank(text: str, **how: Any) -> list[int]:
        if request.param == "indexed":
            history.post("filler", "elsewhere")
            history.seal()
        search = begin(history, text, **how)
        list(search.steps(0, 100))
        return [root for _, root in search.found]

    return rank


def thread(history: History, first: str, *replies: str, user: str = "yan") -> list[int]:
    root = history.post(first)
    return [root, *(history.post(each, user=user, ReplyTo=root, Thread=root) for each in replies)]


def shown(history: History, text: str) -> list[int]:
    search = begin(history, text)
    list(search.steps(0, 1))
    conversation = search.conversation(search.found[0][1])
    assert conversation is not None
    return search.shown(conversation)


@pytest.mark.parametrize(
    ("query", "better", "worse"),
    [
        ("printer toner", ["printer", "toner"], ["toner toner toner", "more toner"]),
        ("the toner", ["toner"], ["the"]),
        ("toner", ["toner", "yes"], ["yes", "toner"]),
        ("toner", ["toner"], ["toners"]),
        ("toner", ["toner", "yes"], ["toner"]),
        ("toner", ["toner is out"], ["toner" + " and so on" * 20]),
        ("red toner", ["red toner is not in stock now"], ["red is not in stock now toner"]),
        ("toner", ["which", "toner"], ["which", "toner", *["yes"] * 30]),
    ],
    ids=["more words", "rare", "first message", "as typed", "answered", "short text", "neighbours", "short thread"],
)
def test_better_conversation_comes_before_a_newer_one(history, rank, query, better, worse):
    for _ in range(5):
        history.post("the weather")
    expected = [thread(history, *better)[0], thread(history, *worse)[0]]
    found = rank(query)
    assert (found[0], expected[1] in found) == (expected[0], True)


def test_own_room_comes_first_among_equals(history, rank):
    own, other = history.post("toner", "lab"), history.post("toner")
    assert (rank("toner", own=(b"lab",)), rank("toner")) == ([own, other], [other, own])


def test_recent_message_beats_a_slightly_better_old_one(history, rank):
    old = history.post("toner" + " x" * 10)
    history.time_ms += 1000 * DAY_MS
    assert rank("toner") == [old]
    new = history.post("toner" + " x" * 14)
    assert rank("toner") == [new, old]


def test_quoted_words_are_needed_in_any_message_and_excluded_ones_in_none(history, rank):
    spread, lacking = thread(history, "printer", "toner", "paper")[0], history.post("printers toner toner")
    assert rank('"printer" "toner" jam') == [spread]
    assert rank("toner -paper") == [lacking]


def post_with_file(history: History, text: str, inside: str, root: int = 0) -> int:
    history.commit(raise_level(FEATURE_LEVEL))
    digest, members = sha256(inside.encode()).hexdigest(), {"ReplyTo": root, "Thread": root}
    id = history.post(text, Files=[attachment(digest, "plan.txt", len(inside))], **members)
    history.commit(NoteFileText(id, digest, root, "plan.txt", inside).command(b"hall"))
    return id


def test_words_in_a_file_count_for_its_conversation(history, rank):
    root, other = history.post("printer"), history.post("toner")
    reply = post_with_file(history, "see this", "change the toner", root)
    assert (rank("printer toner"), rank("change from:yan")) == ([root, other], [])
    assert shown(history, "change") == [reply, root]
    history.delete(reply)
    assert rank("change") == []


def test_excluded_word_in_a_late_reply_or_in_a_file_excludes_its_conversation(history, rank):
    thread(history, "toner", *["yes"] * 60, "paper")
    thread(history, "toner", *["yes " * 2000] * 6, "paper")
    post_with_file(history, "toner", "paper")
    kept = history.post("toner")
    assert (rank("toner -paper"), len(rank("toner -ink"))) == ([kept], 4)


def test_quoted_word_beyond_its_quota_is_found_in_a_late_reply_and_in_a_file(history, rank, monkeypatch):
    for name in ("QUOTA", "FILE_QUOTA"):
        monkeypatch.setattr(ranking, name, 16)
    late, in_file = thread(history, "toner", *["yes"] * 60, "paper")[0], post_with_file(history, "toner", "paper")
    lacking = history.post("toner")
    for _ in range(20):
        post_with_file(history, "paper", "paper")
    found = rank('toner "paper"')
    assert (set(found[:2]), lacking in found) == ({late, in_file}, False)


def test_only_messages_that_satisfy_the_filters_count(history, rank):
    by_zoe, by_yan = thread(history, "toner", "yes")[0], thread(history, "which", "toner")[0]
    assert (rank("toner from:zoe"), rank("toner from:yan")) == ([by_zoe], [by_yan])
    assert rank('"toner" yes from:yan') == [by_yan]


def test_edit_counts_in_place_of_the_post_and_a_deleted_message_not_at_all(history, rank):
    root, reply = thread(history, "printer", "toner")
    history.edit(other := history.post("toner"), "paper")
    history.delete(root)
    assert (rank("toner"), rank("paper"), rank("printer")) == ([root], [other], [])
    assert shown(history, "toner") == [reply]


@pytest.mark.parametrize(
    "question",
    [
        " ".join(f"w{number}" for number in range(150)) + " toner",
        'my 27" screen has no toner',
        "ink/toner",
        "is it empty?toner",
        "请问打印机在哪里",
    ],
    ids=["long", "stray quotation mark", "slash", "no space", "Chinese"],
)
def test_question_with_one_known_word_finds_it(history, rank, question):
    known = history.post("toner 新的打印机")
    assert rank(question) == [known]


def test_strict_parts_are_still_limited(history):
    with pytest.raises(BadQuery, match=f"at most {PARTS_MAX}"):
        begin(history, " ".join(f'"w{number}"' for number in range(PARTS_MAX + 1)))


def test_old_messages_are_found_by_a_rare_word_or_by_all_words_after_common_ones_used_their_quotas(
    history, rank, monkeypatch
):
    monkeypatch.setattr(ranking, "QUOTA", 16)
    both, rare, passed_over = history.post("printer paper"), thread(history, "paper", "toner")[0], history.post("paper")
    for word in ["printer", "paper"] * 10:
        history.post(word)
    assert (rank("printer paper")[0], rank('"paper" toner')[0]) == (both, rare)
    assert passed_over not in rank("printer paper")


def test_result_shows_the_best_passage_the_question_and_what_adds_a_word(history):
    history.post("paper")
    root, _, paper, _, toner = thread(history, "printer", "printer", "paper", "no", "toner jam")
    assert shown(history, "printer paper toner jam") == [toner, root, paper]


def test_question_alone_is_shown_with_the_first_real_reply_of_somebody_else(history):
    root, _ = thread(history, "printer", "does really nobody know this?", user="zoe")
    _, answer, _ = (
        history.post(text, user="yan", ReplyTo=root, Thread=root)
        for text in ("same here", "switch it off and on", "or buy a new one")
    )
    assert shown(history, "printer") == [root, answer]


def test_damaged_index_changes_no_result(history):
    for number in range(200):
        history.post(f"toner {'x ' * (number % 17)}")
    history.seal()
    before = begin(history, "toner")
    list(before.steps(0, 300))
    (file,) = history.files()
    data = bytearray(file.read_bytes())
    data[len(data) // 2 :: 97] = bytes(len(data[len(data) // 2 :: 97]))
    file.write_bytes(data)

    after = begin(history, "toner")
    list(after.steps(0, 300))
    assert (after.found, len(after.found)) == (before.found, 200)
