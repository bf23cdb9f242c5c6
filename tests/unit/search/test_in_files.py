"""A search finds messages by the text inside their files, with and without an index, and quotes the files."""

from __future__ import annotations

from collections.abc import Iterator
from hashlib import sha256
from random import Random
from typing import Any

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import edit_message, remove_room, set_retention
from raftchat.chat.conversation.commands import pin
from raftchat.chat.files.attachments import attachment
from raftchat.chat.files.texts import NoteFileText
from raftchat.chat.retention.policy import Policy
from raftchat.chat.team.settings import ChangeTeamSettings
from raftchat.config import FEATURE_LEVEL
from raftchat.search import in_files as listing
from raftchat.search.file_passages import PASSAGE_CHARACTERS, in_files
from raftchat.search.find import Search
from raftchat.search.in_files import InFiles
from raftchat.search.listed import search_class
from raftchat.search.oldest_first import OldestFirst
from raftchat.search.query import parse
from tests.support.storage.search_history import History

pytestmark = pytest.mark.usefixtures("newest_level")


@pytest.fixture
def newest_level(history: History) -> None:
    history.commit(raise_level(FEATURE_LEVEL))


@pytest.fixture(params=["scanned", "indexed", "compacted"])
def find(request: pytest.FixtureRequest, history: History):
    def find(text: str, match: str = "exact", oldest_first: bool = False, **how: Any) -> list[int]:
        if request.param == "compacted":
            history.post("filler", "elsewhere")
            history.compact()
        if request.param != "scanned":
            history.post("filler", "elsewhere")
            history.seal()
        query, how = parse(text, history.state, match=match), {"before": 2**62, "limit": 100, "in_files": True} | how
        kind = search_class(query, oldest_first=oldest_first)
        search = kind(history.reader, history.state, query, lambda key: key != b"hidden", **how)
        list(search.steps())
        return [found.id for found in search.found()]

    return find


def digest_of(text: str) -> str:
    return sha256(text.encode()).hexdigest()


def attach(history: History, message: str, *texts: str, room: str = "hall", **members: Any) -> int:
    files = [attachment(digest_of(text), f"report{number}.pdf", 10) for number, text in enumerate(texts)]
    return history.post(message, room, Files=files, **members)


def read(history: History, id: int, text: str, room: str = "hall", words: tuple[str, ...] = ()) -> None:
    history.commit(NoteFileText(id, digest_of(text), 0, "report.pdf", text, words).command(room.encode()))


def share(history: History, message: str, *texts: str, room: str = "hall", **members: Any) -> int:
    id = attach(history, message, *texts, room=room, **members)
    for text in texts:
        read(history, id, text, room)
    return id


def test_words_may_stand_in_the_message_and_in_any_of_its_files(history: History, find) -> None:
    both = share(history, "the contract", "signed by Acme Ltd", "annex on penalties")
    other = share(history, "a draft", "Acme again", user="yan")
    assert find("acme") == [other, both]
    assert find("contract acme penalties") == find('"by acme"') == find("penalt*") == find("report1 ltd") == [both]
    assert find("penalty", match="similar") == find("penaltes", match="fuzzy") == [both]
    assert find("draft penalties") == find('"ltd annex"') == find('"contract signed"') == []
    assert find("acme", in_files=False) == []


def test_filters_apply_to_the_message_and_excluded_words_also_to_its_files(history: History, find) -> None:
    first = share(history, "the contract", "Acme https://example.org")
    reply = share(history, "a draft", "Acme again", user="yan", Thread=first)
    assert find("acme from:yan") == find(f"acme thread:{first}") == find("acme -contract") == [reply]
    assert find("acme -again") == find("acme -from:yan") == find("acme has:replies") == [first]
    assert find("acme has:link") == find("acme in:elsewhere") == []
    assert find("acme has:file") == find("in:hall") == [reply, first]


def test_excluded_word_in_a_file_excludes_a_message_that_matches_by_its_own_text(history: History, find) -> None:
    kept, plain = share(history, "contract", "signed"), history.post("contract")
    history.commit(pin(b"hall", share(history, "contract", "signed", "only a draft"), 0))
    assert find("contract -draft") == find('in:hall -"a draft"') == [plain, kept]
    assert find("contract -draft", oldest_first=True) == find("contract -draft -is:pinned")[::-1] == [kept, plain]
    assert find("is:pinned -draft") == []


@pytest.mark.parametrize("filter", ["", "is:pinned"])
@pytest.mark.parametrize("oldest_first", [False, True])
@pytest.mark.parametrize("is_indexed", [False, True])
def test_search_can_end_after_each_file_and_its_pages_miss_nothing(
    history: History, monkeypatch: pytest.MonkeyPatch, filter: str, oldest_first: bool, is_indexed: bool
) -> None:
    wanted = []
    for number in range(12):
        id = share(history, "", "to be" if number % 5 == 1 else "be to")
        wanted += [id, history.post("to be")] if number % 5 == 1 else []
        for each in {id, *wanted[-1:]}:
            history.commit(pin(b"hall", each, 0))
    hidden = share(history, "", "be to", room="hidden")
    if is_indexed:
        history.seal()
    compared, matches = [], InFiles.matches
    monkeypatch.setattr(InFiles, "matches", lambda *given: compared.append(given) or matches(*given))
    found, cursor = [], 0 if oldest_first else 2**62
    while cursor is not None:
        query = parse(f'"to be" {filter}', history.state)
        query.first_id, before = (cursor + 1, 2**62) if oldest_first else (1, cursor)
        kind = search_class(query, oldest_first=oldest_first)
        search = kind(history.reader, history.state, query, b"hidden".__ne__, before=before, limit=9, in_files=True)
        compared.clear()
        any(search.has_advanced for _ in search.steps())
        found, cursor = found + [each.id for each in search.found()], search.cursor
        assert len(compared) <= 1
        assert cursor != hidden
    assert found == sorted(wanted, reverse=not oldest_first)


def test_file_is_judged_with_the_present_text_of_its_message(history: History, find) -> None:
    id = share(history, "draft", "Acme")
    history.edit(id, "final")
    assert (find("acme final"), find("acme draft")) == ([id], [])


def test_file_keeps_its_text_when_an_edit_removes_the_picture_of_a_link(history: History) -> None:
    card = {"URL": "https://news.test/", "Host": "news.test", "Title": "News", "Picture": attachment("ab" * 32, "a", 5)}
    id = share(history, "https://news.test/", "Acme", LinkPreview=card)
    assert len(history.state.files.references) == 2
    history.edit(id, "final")
    assert (len(history.state.files.references), len(history.state.files.texts.of_message(id))) == (1, 1)


def test_pages_follow_the_messages_however_late_their_files_were_read(history: History, find) -> None:
    ids = [attach(history, "", "acme") if number % 2 else history.post("acme") for number in range(6)]
    for id in reversed(ids[1::2]):
        read(history, id, "acme")
    assert find("acme", limit=3) == ids[:2:-1]
    assert find("acme", limit=2, before=ids[3]) == [ids[2], ids[1]]
    assert find("acme", oldest_first=True, limit=4) == ids[:4]


def test_further_words_of_a_long_file_are_found_but_make_no_phrase(history: History, find) -> None:
    read(history, id := attach(history, "", "beginning"), "beginning", words=("needle", "haystack"))
    assert (find("beginning needle haystack"), find('"needle haystack"')) == ([id], [])


REMOVALS = {
    "deleted": lambda history, id: history.delete(id),
    "room removed": lambda history, id: (history.commit(remove_room(b"hall")), history.post("again")),
    "over MaxFileBytes": lambda history, id: history.commit(set_retention(b"hall", Policy(max_file_bytes=1))),
    "turned off": lambda history, id: history.commit(
        ChangeTeamSettings.of({"SearchInFiles": False}, by=LOCAL_ADMIN).command()
    ),
}


@pytest.mark.parametrize("is_read_first", [True, False])
@pytest.mark.parametrize("removal", REMOVALS)
def test_text_is_not_found_after_its_file_is_removed_or_the_setting_is_off(
    history: History, find, removal: str, is_read_first: bool
) -> None:
    id = (share if is_read_first else attach)(history, "", "acme")
    REMOVALS[removal](history, id)
    read(history, id, "acme")
    assert (find("acme"), history.state.files.texts.of_message(id)) == ([], [])


def test_file_in_a_hidden_room_is_not_found(history: History, find) -> None:
    shown, _ = share(history, "", "acme"), share(history, "", "acme", room="hidden")
    assert find("acme") == [shown]


def test_damaged_index_does_not_hide_a_file(history: History) -> None:
    id = share(history, "", "acme")
    history.seal()
    (path,) = history.files()
    path.write_bytes(path.read_bytes()[:100] + bytes(path.stat().st_size - 100))
    search = Search(
        history.reader, history.state, parse("acme", history.state), bool, before=99, limit=9, in_files=True
    )
    list(search.steps())
    assert [found.id for found in search.found()] == [id]


def quoted(history: History, id: int, text: str, match: str = "exact") -> list[tuple[str, list[str]]]:
    files = in_files(history.reader, history.state, id, parse(text, history.state, match=match).clauses)
    return [(file["Passage"], [file["Passage"][start:end] for start, end in file["Marks"]]) for file in files]


def test_only_files_with_a_wanted_word_are_quoted(history: History) -> None:
    id = share(history, "contract", "Größe\nof Acme", "other")
    assert quoted(history, id, "contract größe acme") == [("Größe of Acme", ["Größe", "Acme"])]
    assert quoted(history, id, "contract -missing") == quoted(history, id, "report") == []


@pytest.mark.parametrize("before", [3990, 4000, 4225, 9000])
def test_passage_is_where_most_words_stand_together(history: History, before: int) -> None:
    id = share(history, "", "acme " + "filler " * (before // 7) + "Acme pays penalties " + "filler " * 900)
    ((passage, marked),) = quoted(history, id, 'acme "pays penalties"')
    assert marked == ["Acme", "pays penalties"]
    assert (passage[:7], passage[-7:]) == ("…filler", "filler…")
    assert len(passage) <= PASSAGE_CHARACTERS + 2


@pytest.mark.parametrize("query", ["the notice", "what is the notice of a contract", "is the notice of a"])
def test_passage_shows_the_word_that_is_rare_in_the_file(history: History, query: str) -> None:
    common = "What is the end of a contract? " * 300
    ((_, marked),) = quoted(history, share(history, "", f"{common}Give notice early. {'filler ' * 900}{common}"), query)
    assert "notice" in marked


@pytest.mark.parametrize("between", [100, 900])
def test_passage_prefers_more_matching_words_and_then_the_typed_form(history: History, between: int) -> None:
    id = share(history, "", f"An application to Acme. {'filler ' * between}All applications.")
    assert quoted(history, id, "applications", "similar")[0][1] == ["applications"]
    assert quoted(history, id, "applications acme", "similar")[0][1] == ["application", "Acme"]


@pytest.mark.parametrize("oldest_first", [False, True])
def test_search_among_pinned_messages_looks_into_their_files(history: History, find, oldest_first: bool) -> None:
    ids = [attach(history, text, "our Wi-Fi") for text in ("one", "wifi", "three", "not pinned")]
    for id in ids:
        read(history, id, "our Wi-Fi")
    for id in ids[:3]:
        history.commit(pin(b"hall", id, 0))
    found = find("is:pinned wifi", oldest_first=oldest_first, limit=2)
    assert found == (ids[:2] if oldest_first else ids[2:0:-1])


@pytest.mark.parametrize("kind", [Search, OldestFirst])
@pytest.mark.parametrize("few_max", [0, 1000])
def test_pages_equal_a_plain_model_whether_files_are_listed_at_once_or_in_batches(history, monkeypatch, kind, few_max):
    for name, value in {"FEW_MAX": few_max, "BATCH_MIN": 1, "BATCH_MAX": 4}.items():
        monkeypatch.setattr(listing, name, value)
    random, words, late = Random(1), {}, []

    def text() -> str:
        return " ".join(random.choices(["red", "blue", "pink", "x", "y", "z"], k=2))

    for number in range(80):
        room, message = random.choice(["hall", "hall", "hidden"]), text()
        texts = [f"{text()} {each}" for each in range(random.randrange(4))]
        id = attach(history, message, *texts, room=room)
        late += [(id, each, room) for each in texts]
        while late and random.random() < 0.6:
            read(history, *late.pop())
        if random.random() < 0.2:
            files = [attachment(digest_of(each), "report.pdf", 10) for each in texts]
            history.commit(
                edit_message(room.encode(), id, 1, "zoe", message := text(), history.config, {"Files": files})
            )
        if room == "hall":
            words[id] = set(" ".join([message, *texts]).split())
        if number == 60:
            history.seal()
    for each in reversed(late):
        read(history, *each)

    for query in ("red", "red blue", "red blue pink", "red -blue", "in:hall -pink"):
        parts = [part for part in query.split() if ":" not in part]
        wanted = [id for id, has in words.items() if all((part.lstrip("-") in has) != ("-" in part) for part in parts)]
        found = [id for page in interrupted_pages(history, kind, query) for id in page]
        assert found == (wanted if kind is OldestFirst else wanted[::-1]) != [], query


def interrupted_pages(history: History, kind: type[Search], text: str) -> Iterator[list[int]]:
    """Yield the IDs of all pages, each of which ends as early as its search allows."""
    cursor: int | None = 0 if kind is OldestFirst else 2**62
    while cursor is not None:
        query = parse(text, history.state)
        query.first_id, before = (cursor + 1, 2**62) if kind is OldestFirst else (1, cursor)
        search = kind(history.reader, history.state, query, b"hidden".__ne__, before=before, limit=3, in_files=True)
        any(search.has_advanced for _ in search.steps())
        yield (ids := [each.id for each in search.found()])
        cursor = ids[-1] if len(ids) == 3 else search.cursor


def test_page_of_a_common_word_lists_only_the_newest_files(history: History, monkeypatch) -> None:
    for name in ("FEW_MAX", "BATCH_MIN"):
        monkeypatch.setattr(listing, name, 8)
    ids = [share(history, "", "acme") for _ in range(100)]
    history.seal()
    asked, query = [], parse("acme", history.state)

    def sees(key: bytes) -> bool:
        asked.append(key)
        return True

    search = Search(history.reader, history.state, query, sees, before=2**62, limit=3, in_files=True)
    list(search.steps())
    assert ([each.id for each in search.found()], len(asked) < 30) == (ids[:-4:-1], True)


@pytest.mark.parametrize("kind", [Search, OldestFirst])
@pytest.mark.parametrize(
    ("query", "edited", "is_found"),
    [("acme", "final", True), ("acme draft", "last draft", True), ("acme draft", "final", False)],
)
def test_message_that_is_edited_during_a_search_is_judged_with_its_files(history, kind, query, edited, is_found):
    id = share(history, "draft", "Acme")
    search = kind(history.reader, history.state, parse(query, history.state), bool, before=99, limit=9, in_files=True)
    list(search.steps())
    (found,) = search.found()
    history.edit(id, edited)
    assert search.is_current(found) == is_found


def test_negated_filter_ignores_the_links_and_mentions_in_a_file(history: History, find) -> None:
    id = share(history, "the contract", "Acme https://example.org @yan")
    assert find("acme -has:link") == find("acme -mentions:yan") == find("contract -has:link -draft") == [id]
