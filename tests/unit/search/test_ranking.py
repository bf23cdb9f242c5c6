"""What makes a conversation relevant, what stays strict, and which of its messages a result shows."""

from __future__ import annotations

from hashlib import sha256
from pathlib import Path
from random import Random
from string import ascii_lowercase
from typing import Any

import pytest

from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import edit_message
from raftchat.chat.files.attachments import attachment
from raftchat.chat.files.texts import NoteFileText
from raftchat.config import FEATURE_LEVEL
from raftchat.search import combinations, passage_search, ranking
from raftchat.search.index_file import IndexFile, build_run, open_index
from raftchat.search.passage_search import MessageSearch, Source
from raftchat.search.query import PARTS_MAX, BadQuery, parse
from raftchat.search.ranked_words import RankedWords
from tests.support.storage.search_history import History

DAY_MS = 24 * 3600 * 1000


@pytest.fixture(params=["scanned", "indexed"])
def rank(request: pytest.FixtureRequest, history: History):
    def rank(text: str, **how: Any) -> list[int]:
        if request.param == "indexed":
            history.post("filler", "elsewhere")
            history.seal()
        return history.rank(text, **how)

    return rank


def thread(history: History, first: str, *replies: str, user: str = "yan") -> list[int]:
    root = history.post(first)
    return [root, *(history.post(each, user=user, ReplyTo=root, Thread=root) for each in replies)]


def shown(history: History, text: str) -> list[int]:
    search = history.ranking(text)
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
def test_more_relevant_conversation_comes_before_a_newer_one(history, rank, query, better, worse):
    for _ in range(5):
        history.post("the weather")
    expected = [thread(history, *better)[0], thread(history, *worse)[0]]
    found = rank(query)
    assert (found[0], expected[1] in found) == (expected[0], True)


def test_of_equal_messages_the_one_in_the_searchers_own_room_comes_first(history, rank):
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


def test_words_count_only_in_messages_that_satisfy_the_filters(history, rank):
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
def test_question_finds_a_message_that_has_only_one_of_its_words(history, rank, question):
    known = history.post("toner 新的打印机")
    assert rank(question) == [known]


def test_ranked_query_with_too_many_quoted_words_is_refused(history):
    with pytest.raises(BadQuery, match=f"at most {PARTS_MAX}"):
        history.ranking(" ".join(f'"w{number}"' for number in range(PARTS_MAX + 1)))


def test_old_messages_are_found_by_a_rare_word_or_by_all_words_after_common_ones_used_their_quotas(
    history, rank, monkeypatch
):
    monkeypatch.setattr(ranking, "QUOTA", 16)
    both, rare, passed_over = history.post("printer paper"), thread(history, "paper", "toner")[0], history.post("paper")
    for word in ["printer", "paper"] * 10:
        history.post(word)
    assert (rank("printer paper")[0], rank('"paper" toner')[0]) == (both, rare)
    assert passed_over in rank("printer paper")[10:]


@pytest.mark.parametrize("limit", [1, 7, 100])
def test_pages_go_on_beyond_a_words_quota_and_have_each_conversation_once(history, monkeypatch, limit):
    for name, value in {"QUOTA": 16, "TIER": 5}.items():
        monkeypatch.setattr(ranking, name, value)
    ids = [history.post("toner" + " x" * (number % 5)) for number in range(60)]
    found, place = [], 0
    while place is not None:
        page = history.ranking("toner")
        list(page.steps(place, limit))
        found, place = found + [root for _, root in page.found], page.next_place
    assert sorted(found) == ids


def test_posts_between_the_rounds_of_the_first_page_do_not_shift_the_next_page(history, monkeypatch):
    monkeypatch.setattr(ranking, "QUOTA", 16)
    ids = [history.post("toner") for _ in range(24)]
    first = history.ranking("toner")
    for _ in first.steps(0, 12):
        if first.found:
            history.post("toner" + " x" * 25)
    second = history.ranking("toner", before=first.newest_id + 1)
    list(second.steps(first.next_place, 1000))
    assert sorted(root for _, root in first.found + second.found if root in ids) == ids


def test_older_conversation_is_found_if_an_excluded_word_rules_out_the_newest(history, rank, monkeypatch):
    monkeypatch.setattr(ranking, "QUOTA", 16)
    old = history.post("toner")
    for _ in range(20):
        thread(history, "toner", "paper")
    assert rank("toner -paper") == [old]


@pytest.mark.parametrize(
    ("query", "messages"),
    [
        ("printer paper", ["printer", "paper"]),
        ("printer paper", ["printer", *["yes"] * 60, "paper paper"]),
        ("printer paper jam", ["printer paper"]),
        ("printer paper unheard", ["printer paper"]),
    ],
    ids=["question and answer", "late reply", "one word missing", "one word unknown"],
)
def test_old_thread_is_found_by_words_that_are_each_common_but_rare_together(
    history, rank, monkeypatch, query, messages
):
    monkeypatch.setattr(ranking, "QUOTA", 16)
    old = thread(history, *messages)[0]
    for word in ["printer", "paper", "jam"] * 100:
        history.post(word)
    assert rank(query)[0] == old


@pytest.mark.parametrize("seed", range(3))
def test_combinations_are_the_heaviest_of_all_history_also_after_edits_and_compaction(history, monkeypatch, seed):
    monkeypatch.setattr(passage_search, "COMBINATIONS", 6)
    monkeypatch.setattr(combinations, "BATCH_HITS", 10)
    random, weights = Random(seed), {"red": 1, "blue": 2, "green": 4, "pink": 8}
    threads: dict[int, list[set[str]]] = {}
    for _ in range(150):
        root = random.choice([0, 0, *list(threads)[-3:], *random.choices([0, *threads])])
        members = {"ReplyTo": root, "Thread": root} if root else {}
        old, new = (random.choices([*weights, "x"], [4, 3, 2, 1, 20], k=3) for _ in range(2))
        id, fate = history.post(" ".join(old), **members), random.random()
        if fate < 0.2:
            history.commit(edit_message(b"hall", id, 1, "zoe", " ".join(new), history.config, members))
        elif fate < 0.3:
            history.delete(id)
            continue
        threads.setdefault(root or id, []).append(set(new if fate < 0.2 else old) - {"x"})

    def weight_of(words: set[str]) -> int:
        return sum(weights[word] for word in words)

    def combined() -> set[int]:
        source = Source(history.reader, history.state, open_index, 2**62, {b"hall": 0}, None)
        query = parse(" ".join(weights), history.state, is_ranked=True)
        search = MessageSearch(source, query, RankedWords.of(query), {}, dict(enumerate(weights.values())))
        list(search.steps())
        return {each.root for each in search.passages}

    together = {root: words for root, texts in threads.items() if len(words := set().union(*texts)) > 1}
    heaviest = sorted((weight_of(together[root]) + max(map(weight_of, threads[root])), root) for root in together)
    expected = {root for _, root in heaviest[-6:]}
    assert combined() == expected
    history.seal()
    assert combined() == expected
    history.compact()
    history.index()
    assert combined() == expected


def test_result_shows_the_best_message_the_first_message_and_one_with_a_further_word(history):
    history.post("paper")
    root, _, paper, _, toner = thread(history, "printer", "printer", "paper", "no", "toner jam")
    assert shown(history, "printer paper toner jam") == [toner, root, paper]


def test_matching_question_is_shown_with_the_first_longer_reply_of_somebody_else(history):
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
    before = history.rank("toner x", 300)
    (file,) = history.files()
    data = bytearray(file.read_bytes())
    data[len(data) // 2 :: 97] = bytes(len(data[len(data) // 2 :: 97]))
    file.write_bytes(data)

    assert (history.rank("toner x", 300), len(before)) == (before, 200)


def damage(history: History, text: bytes) -> None:
    """Damage the record with this text, so that a search fails if it reads it."""
    with Path(history.log.segments()[0].path).open("r+b") as file:
        file.seek(file.read().index(text))
        file.write(b"?")


@pytest.mark.parametrize("hidden", [1, 30], ids=["most rooms are readable", "few are"])
def test_index_leads_past_the_messages_of_hidden_rooms(history, hidden):
    readable = [history.post("printer toner", f"room {number}") for number in range(3)]
    for number in range(hidden):
        history.post("printer toner secret", f"vault {number}")
    history.seal()
    damage(history, b"secret")
    assert history.rank("printer toner", rooms=[b"room 0", b"room 1", b"room 2"]) == readable[::-1]


def test_index_leads_past_the_messages_that_a_filter_does_not_list(history, monkeypatch):
    monkeypatch.setattr(ranking, "SAMPLE", 1)
    answered = thread(history, "printer", "toner")[0]
    history.post("printer toner unanswered")
    history.post("filler " * 400)
    history.seal()
    history.post("the sample")
    damage(history, b"unanswered")
    assert history.rank("printer toner has:replies") == [answered]


def test_search_ends_when_enough_newer_conversations_have_all_words(history, monkeypatch):
    for module, name in (ranking, "QUOTA"), (ranking, "SAMPLE"), (combinations, "BATCH_HITS"):
        monkeypatch.setattr(module, name, 16)
    history.post("printer toner long ago")
    history.log.roll()
    newer = [history.post("printer toner") for _ in range(passage_search.COMBINATIONS + 1000)]
    damage(history, b"long ago")
    assert history.rank("printer toner", 3) == newer[:-4:-1]


def test_index_proposes_no_long_cyrillic_words_for_a_latin_one(history):
    random = Random(1)
    for _ in range(10):
        history.post(" ".join("".join(random.choices("абвгдежзиклмнопрстуфхцчшщ", k=12)) for _ in range(10)))
    (segment,) = history.reader.mapped(history.state.applied_index)
    index = IndexFile.of_bytes(build_run(segment, segment.start, history.log.active_used_bytes))
    (run,) = index.runs(segment)
    words = [parse(f"{letter}inks", history.state, match="similar") for letter in ascii_lowercase]
    assert not any(index.candidates(run, each.clauses) for each in words)


def test_posts_after_the_first_page_change_no_weight(history, monkeypatch):
    monkeypatch.setattr(ranking, "QUOTA", 16)
    random = Random(1)
    for _ in range(60):
        last = history.post(" ".join(random.choices(["printer", "toner", "jam", "x"], [9, 5, 1, 30], k=8)))
    first = history.ranking("printer toner jam")
    list(first.steps(0, 100))
    for _ in range(200):
        history.post("later")
    history.delete(history.post("later"))
    later = history.ranking("printer toner jam", before=last + 1)
    list(later.steps(0, 100))
    assert all(later._scorer.weight_of(word) == first._scorer.weight_of(word) for word in (1, 2, 4))
