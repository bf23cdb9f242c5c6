"""The filters that ask the chat state, compared with a plain model, in both orders and page by page."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from random import Random

import pytest

from raftchat.chat.accounts.account_commands import register
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import remove_room
from raftchat.chat.conversation.commands import pin, react
from raftchat.chat.state import ChatState
from raftchat.chat.tasks.commands import ImportTask
from raftchat.config import FEATURE_LEVEL
from raftchat.search import listed, passage_search
from raftchat.search.filters import passes
from raftchat.search.find import Search
from raftchat.search.query import BadQuery, parse
from tests.support.storage.search_history import History

ROOMS = "hall", "yard", "vault"


def pages(history: History, text: str, limit: int = 100, *, oldest_first: bool = False) -> Iterator[Search]:
    """Yield the searches of all pages. Each is cut short as early as possible, and none sees the vault."""
    cursor: int | None = 0 if oldest_first else 2**62
    while cursor is not None:
        query = parse(text, history.state)
        query.first_id, before = (cursor + 1, 2**62) if oldest_first else (1, cursor)
        kind = listed.search_class(query, oldest_first=oldest_first)
        search = kind(history.reader, history.state, query, b"vault".__ne__, before=before, limit=limit)
        any(search.has_advanced and number >= 3 * limit for number, _ in enumerate(search.steps()))
        yield search
        cursor = found[-1].id if len(found := search.found()) == limit else search.cursor


def find(history: History, text: str, limit: int = 100, *, oldest_first: bool = False) -> list[int]:
    return [one.id for search in pages(history, text, limit, oldest_first=oldest_first) for one in search.found()]


def account(history: History, name: str) -> int:
    return history.commit(register(name, "hash"))


class Model:
    """Makes random messages, and notes for each the parts of a query that hold for it."""

    def __init__(self, history: History, random: Random) -> None:
        self._history, self._random = history, random
        self._people = {name: account(history, name) for name in ("ada", "bob")}
        self.rooms: dict[int, str] = {}
        self._facts: dict[int, dict[str, str]] = {}
        self._roots: dict[int, int] = {}

    def holds(self, id: int, part: str) -> bool:
        facts = {*self._facts[id].values(), f"in:{self.rooms[id]}", "has:replies" * (id in self._roots.values())}
        return (part.removeprefix("-") in facts) != part.startswith("-")

    def post(self, root: int = 0) -> None:
        word, room = self._random.choice(("red", "blue")), self.rooms.get(root) or self._random.choice(ROOMS)
        id = self._history.post(word, room, **({"ReplyTo": root, "Thread": root} if root else {}))
        self.rooms[id], self._facts[id] = room, {"word": word}
        if root:
            self._roots[id] = root

    def change(self) -> None:
        changes: list[Callable[[int], object]] = [self._reply, self._pin, self._react, self._task, self._edit]
        self._random.choice([*changes, *changes, self._delete])(self._random.choice(list(self.rooms)))

    def _reply(self, id: int) -> None:
        self.post(id if id not in self._roots else 0)

    def _pin(self, id: int) -> None:
        on = self._random.random() < 0.8
        self._history.commit(pin(self.rooms[id].encode(), id, self._people["ada"], on))
        self._facts[id]["pin"] = "is:pinned" * on

    def _react(self, id: int) -> None:
        emoji, on = self._random.choice("👀🎉"), self._random.random() < 0.8
        self._history.commit(react(self.rooms[id].encode(), id, self._people["ada"], emoji, on))
        self._facts[id][emoji] = f"has:{emoji}" * on

    def _task(self, id: int) -> None:
        if id not in self._roots:
            state, name = self._random.choice(("open", "done")), self._random.choice(("ada", "bob", ""))
            self._history.commit(ImportTask(id, state, self._people.get(name, 0)).command(self.rooms[id].encode()))
            self._facts[id] |= {"state": f"is:{state}", "assignee": f"assignee:{name}"}

    def _edit(self, id: int) -> None:
        if id not in self._roots:
            self._facts[id]["word"] = word = self._random.choice(("red", "blue"))
            self._history.edit(id, word, self.rooms[id])

    def _delete(self, id: int) -> None:
        self._history.delete(id, self.rooms.pop(id))
        self._roots.pop(id, None)


@pytest.mark.slow
@pytest.mark.parametrize("compared_max", [2, pytest.param(listed.COMPARED_MAX, marks=pytest.mark.deep)])
def test_filters_find_what_a_plain_model_finds(history: History, monkeypatch, compared_max: int) -> None:
    monkeypatch.setattr(listed, "COMPARED_MAX", compared_max)
    history.commit(raise_level(FEATURE_LEVEL))
    random, count = Random(compared_max), 0
    model = Model(history, random)
    filters = "is:pinned", "is:open", "is:done", "has:replies", "has:👀", "assignee:ada"
    for number in range(100):
        model.post()
        model.post()
        for _ in range(2 if number < 10 else 5):
            model.change()
        if number == 50:
            history.seal()
        parts = [
            *random.sample(filters, random.randint(1, 2)),
            *random.sample(("red", "in:hall"), random.randint(0, 2)),
        ]
        parts = [random.choice(("", "", "-")) + part for part in parts]
        wanted = [id for id, room in model.rooms.items() if room != "vault" and all(model.holds(id, p) for p in parts)]
        query, limit = " ".join(parts), random.randint(1, 6)
        assert (find(history, query, limit, oldest_first=True), find(history, query, limit)[::-1]) == (wanted, wanted)
        count += len(wanted)
    assert count > 300


def test_ranking_is_the_same_with_and_without_the_list_of_a_filters_messages(history: History, monkeypatch) -> None:
    history.commit(raise_level(FEATURE_LEVEL))
    model = Model(history, Random(1))
    for number in range(60):
        model.post()
        for _ in range(3 if number > 10 else 0):
            model.change()

    history.seal()

    def ranked(text: str, listed_max: int) -> list[int]:
        monkeypatch.setattr(passage_search, "LISTED_MAX", listed_max)
        return history.rank(text, rooms=[b"hall", b"yard"])

    for text in ("is:pinned red blue", "is:open red", "has:replies red -blue", "has:👀 blue", "assignee:ada red blue"):
        assert ranked(text, 1000) == ranked(text, 0) != [], text


@pytest.mark.parametrize("oldest_first", [False, True])
def test_filter_alone_reads_only_its_results_and_no_cursor_is_a_hidden_message(
    history: History, oldest_first: bool
) -> None:
    history.commit(raise_level(FEATURE_LEVEL))
    ada, wanted, hidden = account(history, "ada"), [], set()
    for number in range(400):
        history.commit(react(b"hall", history.post("other"), ada, "🎉"))
        for room in ("hall", "vault") if number % 100 == 99 else ():
            id, key = history.post("question", room), room.encode()
            history.post("answer", room, ReplyTo=id, Thread=id)
            for command in (react(key, id, ada, "👀"), pin(key, id, ada), ImportTask(id, "open", ada).command(key)):
                history.commit(command)
            (wanted.append if room == "hall" else hidden.add)(id)
    reader, read = history.reader, []

    class Counting:
        def entries(self, first: int, last: int) -> object:
            read.append(first)
            return reader.entries(first, last)

    history.reader = Counting()
    for query in ("has::eyes:", "has:replies", "is:pinned", "is:open", "assignee:ada"):
        assert sorted(find(history, query, 1, oldest_first=oldest_first)) == wanted
        assert not hidden & {search.cursor for search in pages(history, query, 1, oldest_first=oldest_first)}
    assert set(read) == set(wanted)


def test_pins_and_reactions_of_a_removed_room_are_not_found_in_a_new_one_of_its_name(history: History) -> None:
    ada, old = account(history, "ada"), history.post("old")
    for command in (pin(b"hall", old, ada), react(b"hall", old, ada, "👀"), remove_room(b"hall")):
        history.commit(command)
    new = history.post("new")
    assert [find(history, query) for query in ("is:pinned", "has:👀", "-is:pinned")] == [[], [], [new]]


def test_emoji_without_a_skin_tone_stands_for_all_tones(history: History) -> None:
    ada = account(history, "ada")
    ids = {
        emoji: history.post("👍 text does not count") for emoji in ("👍", "👍🏽", "👍🏿", "❤\ufe0f", "❤\ufe0f\u200d🔥")
    }
    for emoji, id in ids.items():
        history.commit(react(b"hall", id, ada, emoji))
    expected = {
        "has:👍 has::+1: HAS::ThumbsUp:": ["👍", "👍🏽", "👍🏿"],
        "has:👍🏽 has::+1::skin-tone-4:": ["👍🏽"],
        "has:❤ has:❤\ufe0f has::heart:": ["❤\ufe0f"],
        "has::eyes:": [],
    }
    for queries, found in expected.items():
        for query in queries.split():
            assert find(history, query, oldest_first=True) == [ids[emoji] for emoji in found], query


def test_reply_shares_the_task_of_its_thread_only_if_the_root_is_given(history: History) -> None:
    history.commit(raise_level(FEATURE_LEVEL))
    ada, root = account(history, "ada"), history.post("question")
    reply = history.post("answer", ReplyTo=root, Thread=root)
    history.commit(ImportTask(root, "open", ada).command(b"hall"))
    history.commit(pin(b"hall", root, ada))
    filters = parse("is:open assignee:ada has:replies -is:pinned", history.state).filters
    assert [passes(history.state, filters, b"hall", reply, given) for given in (0, root)] == [False, True]


@pytest.mark.parametrize(
    ("query", "cause", "values"),
    [
        ("budget is:unread", "unknown_filter", {"filter": "is:unread", "known": "is:pinned, is:open, is:done"}),
        ("-IS:saved", "unknown_filter", {"filter": "is:saved"}),
        ("has:eyes", "unknown_filter", {"filter": "has:eyes"}),
        ("to:me", "unknown_filter", {"filter": "to:me"}),
        ("-with:@ada", "unknown_filter", {"filter": "with:@ada"}),
        ("during:march", "unknown_filter", {"filter": "during:march"}),
        ("has::no_such_emoji:", "unknown_emoji", {"name": ":no_such_emoji:"}),
        ("has::", "unknown_emoji", {"name": ":"}),
        ("assignee:me", "login_required", {}),
    ],
)
def test_filter_that_cannot_work_is_refused_with_its_cause(query: str, cause: str, values: dict[str, str]) -> None:
    with pytest.raises(BadQuery) as refused:
        parse(query, ChatState())
    assert refused.value.values.items() >= {"cause": cause, **values}.items()


@pytest.mark.parametrize(
    "text",
    [
        "error:timeout",
        "https://a.example/is:unread",
        "it is: broken",
        "analysis:open",
        "to:ann@example.org",
        "color:#fff",
    ],
)
def test_pasted_text_with_a_colon_is_searched_for(history: History, text: str) -> None:
    posted, quoted = history.post(text), history.post("is:unread")
    assert find(history, text) == [posted]
    assert quoted in find(history, '"is:unread"')
