"""The language of searches: turns what a person typed into clauses, and marks what they match in a text.

It forgives what half-typed or pasted text has: an open quotation mark, stray punctuation, an unknown `word:`.
"""

from __future__ import annotations

import contextlib
from bisect import bisect_left, bisect_right
from collections.abc import Callable, Container, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, date, datetime, time, tzinfo
from itertools import islice
from typing import NamedTuple

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.errors import ErrorValue, Refused
from raftchat.chat.patterns import lazy_pattern
from raftchat.chat.state import ChatState
from raftchat.search import spelling
from raftchat.search._terms import character_ends, field_term, joined_words, words_of
from raftchat.search.filters import Assigned, Condition, Filter, HasReplies, IsTask, Pinned, reaction_named
from raftchat.search.folding import fold
from raftchat.search.names import shown_as
from raftchat.search.orthography import joined_spellings, script_spellings, spellings_across
from raftchat.search.variants import JUDGED_MAX, Variants, corrections_of, kana_spellings, similar_to

QUERY_MAX_CHARACTERS = 1_000
PARTS_MAX = 32
"""How many words, phrases and operators one query may have."""
MARKS_MAX = 50
MATCHES = ("exact", "similar", "fuzzy")
"""How a word outside quotation marks may match. Each finds all that the one before it finds."""
_NAMESAKES_MAX = 100
_JOINED_MIN = 5
"""A shorter word without its signs gets no other forms and no prefix match: `U.S.*` must not find "user"."""
_QUOTES = '"“”„'
_OTHER_QUOTATION = lazy_pattern("«[^«»]*»|»[^«»]*«|「[^「」]*」")
"""Text in guillemets or corner brackets. It is no phrase, but its words get no variants."""
# Chinese and Japanese keyboards type the signs in full width.
_MINUS, _COLON, _STARS = "-\uff0d", ":\uff1a", ("*", "\uff0a")
_VERSION = lazy_pattern(r"[vV][0-9]+\.[0-9]")
_SPACED = lazy_pattern(rf"((?ai:from|mentions|assignee))[{_COLON}]")
_PART = lazy_pattern(
    rf"([{_MINUS}]?)(?:((?ai:from|in|before|after|on|has|is|assignee|mentions|thread))[{_COLON}])?"
    rf"(?:[{_QUOTES}]([^{_QUOTES}]*)[{_QUOTES}]?([{''.join(_STARS)}]?)|([^\s{_QUOTES}]+))"
)
_OF_OTHER_CHATS = lazy_pattern(
    r"(?i)(?:to|with|by|author|sender|creator|assigned):(?:me|@[\w.-]+)|(?:channel|room):#.+|(?:hasmy|during):.+"
)
"""Filters of other chats, which are refused here. Any other `word:` may be pasted text, such as `error:timeout`."""
_STATES: dict[str, Condition] = {"pinned": Pinned(), "open": IsTask(is_done=False), "done": IsTask(is_done=True)}
_FILTERS_BY_OPERATOR = {"is": "is:pinned, is:open, is:done", "has": "has:file, has:link, has:replies, has::eyes:"}
_OPERATORS = "from:, in:, mentions:, assignee:, has:, is:, thread:, on:, before:, after:"


class BadQuery(Refused):
    def __init__(self, detail: str, /, **values: ErrorValue) -> None:
        super().__init__("invalid_search", detail, **values)


class Clause(NamedTuple):
    """A condition that a message's terms (`_terms.pyx`) contain one of the patterns, or none if it is negated."""

    patterns: tuple[bytes, ...]
    negated: bool = False
    unless: bytes = b""
    """A message with this pattern passes a negated clause anyway."""
    variants: tuple[Variants, ...] = ()
    """Words that count as much as the patterns. A negated clause has none."""
    maybe_typo: str = ""
    """The word as it was typed, if the last of `variants` has its corrections."""
    typed: str = ""
    """The plain word behind this clause, which a ranked result may lack. Empty if quoted, negated or a filter."""

    @property
    def is_text(self) -> bool:
        return self.patterns[0].startswith(spelling.SIGNED) or not self.patterns[0].startswith(b" :")


IS_EDIT = Clause((b" :edit ",))


@dataclass(slots=True)
class Query:
    clauses: list[Clause] = field(default_factory=list)
    """The conditions on a message's terms, which all must hold."""
    first_id: int = 1
    since_ms: int | None = None
    until_ms: int | None = None
    """Only messages from before this time are found."""
    not_by: str | None = None
    """The exact name of an author whose messages are left out. A clause could not tell Zoe from Zoé."""
    filters: list[Filter] = field(default_factory=list)
    """The conditions on the chat state, which all must hold too (`filters.passes`)."""
    typed: list[str] = field(default_factory=list)
    """The plain words, in the order of typing."""
    named: list[tuple[str, str]] = field(default_factory=list, compare=False)
    """Each `from` or `in` that is not negated, with the name that was typed."""
    text: str = field(default="", compare=False)
    """All that was typed, with its repetitions."""

    @property
    def words(self) -> dict[str, list[Clause]]:
        """The clauses of each plain word, in the order of typing. A word such as `--dry-run` needs several."""
        words: dict[str, list[Clause]] = {word: [] for word in self.typed}
        for clause in self.clauses:
            if clause.typed:
                words[clause.typed].append(clause)
        return {word: clauses for word, clauses in words.items() if clauses}

    @property
    def strict_clauses(self) -> list[Clause]:
        """The clauses that a ranked result must satisfy too: quoted and excluded words, and operators."""
        return [clause for clause in self.clauses if not clause.typed]


def mentions_of(account: Account) -> Query:
    """Return a query for others' mentions of the account or of everybody, since the account has existed."""
    return Query([_mentioning(account.name, *account.former, "here", "all")], account.id, not_by=account.name)


def naming(account: Account, keys: Iterable[bytes], after: int, *others: str) -> Query:
    """Return a query for others' mentions of the account, its groups or `others`, in these rooms above an ID."""
    wanted = in_rooms(keys, max(account.id, after + 1))
    return Query(
        [_mentioning(account.name, *account.former, *others), *wanted.clauses], wanted.first_id, not_by=account.name
    )


def written_by(names: Iterable[str], first_id: int) -> Query:
    """Return a query for these authors' messages from an ID on. It also finds names that differ in case or accents."""
    return Query([Clause(tuple(map(_author, names)))], first_id)


def naming_any(account: Account, names: Sequence[str], words: Sequence[str] = (), authors: Sequence[str] = ()) -> Query:
    """Return a query for the messages since the account's creation that may name it.

    Such a message is by one of `names` or `authors`, mentions one of `names`, or has one of `words`.
    """
    in_text = (pattern for pattern in map(words_of, words) if pattern.strip())
    # The words come first, because `Clause.is_text` asks only the first pattern.
    return Query([Clause((*in_text, *map(_author, (*names, *authors)), *_mentioning(*names).patterns))], account.id)


def in_rooms(keys: Iterable[bytes], first_id: int) -> Query:
    return Query([Clause(tuple(field_term(b":r", key, folds=True) for key in sorted(keys)))], first_id)


def stored_names(state: ChatState, account: Account) -> list[str]:
    """The names that messages store for an account: its present one, and the former ones during a rename."""
    return [account.name, *account.former] if account.id in state.renames.pending else [account.name]


def _mentioning(*names: str) -> Clause:
    return Clause(tuple(field_term(b":m", name.encode()) for name in names))


def _author(name: str) -> bytes:
    return field_term(b":u", name.encode(), folds=True)


def parse(
    text: str,
    state: ChatState,
    me: Account | None = None,
    zone: tzinfo = UTC,
    people: Container[int] | None = None,
    match: str = "exact",
    *,
    is_ranked: bool = False,
    room_called: Callable[[bytes], bytes] = bytes,
) -> Query:
    """Turn typed text into a query. Raises BadQuery.

    Dates are days in `zone`. `people` are the only accounts that `me` sees. `match` is one of `MATCHES`.
    A query for a ranking may be a pasted question: it may have any number of plain words, and a stray quotation mark.
    `room_called` gives the key of the room that a title leads to.
    """
    if len(text) > QUERY_MAX_CHARACTERS:
        raise BadQuery("A search has at most {max_characters:,} characters.", max_characters=QUERY_MAX_CHARACTERS)
    parts = _PART.findall(_without_open_quotation(text) if is_ranked else text)
    if sum(bool(not is_ranked or any(part[:4])) for part in parts) > PARTS_MAX:
        raise BadQuery("A search has at most {max} words, phrases and operators.", max=PARTS_MAX)
    parser = _Parser(state, me, zone, people, room_called)
    across = spellings_across(["" if any(part[:4]) else part[4] for part in parts])
    exact = set(" ".join(_OTHER_QUOTATION.findall(text)).split())
    for minus, operator, quoted, star, bare in dict.fromkeys(_with_spaced_names(parts, parser.resolve, me)):
        if operator:
            parser.operator(operator.lower(), quoted or bare, negated=bool(minus))
        elif _OF_OTHER_CHATS.fullmatch(bare):
            raise _unknown_filter(bare, _OPERATORS)
        elif minus and bare.startswith("-"):
            parser.plain_word(f"-{bare}", "exact")  # `--force` is a word to find.
        elif minus:
            parser.without(quoted + star or bare, unless=spelling.option_pattern(bare))
        elif not bare or bare in exact:
            parser.words(quoted + star or bare)
        else:
            how = "similar" if match == "exact" and _has_open_start(bare) else match
            parser.plain_word(bare, how, across.get(words_of(bare), ()))
    return replace(parser.finish(), text=text)


def _without_open_quotation(text: str) -> str:
    """Drop a quotation mark that nothing closes, as in `my 27" screen`, unless it follows an operator or a minus."""
    places = [at for at, character in enumerate(text) if character in _QUOTES]
    if len(places) % 2 == 0 or text[: places[-1]].endswith((*_MINUS, *_COLON)):
        return text
    return f"{text[: places[-1]]} {text[places[-1] + 1 :]}"


def _unknown_filter(typed: str, known: str) -> BadQuery:
    return BadQuery(
        "There is no filter {filter}. Use one of {known}, or put the text in quotation marks.",
        cause="unknown_filter",
        filter=typed,
        known=known,
    )


def _with_spaced_names(
    parts: list[tuple[str, ...]], resolve: Callable[[str], Account | None], me: Account | None
) -> list[tuple[str, ...]]:
    """Join `from: ada` to `from:ada` if there is such an account. Otherwise it may be pasted from a mail."""
    joined: list[tuple[str, ...]] = []
    for part in parts:
        minus, operator, quoted, _, bare = part
        name = (quoted or bare).removeprefix("@")
        spaced = _SPACED.fullmatch(joined[-1][4]) if joined and not (joined[-1][1] or minus or operator) else None
        if spaced and ((me and name.lower() == "me") or resolve(name) is not None):
            joined[-1] = joined[-1][0], spaced[1], *part[2:]
        else:
            joined.append(part)
    return joined


class _Parser:
    def __init__(
        self,
        state: ChatState,
        me: Account | None,
        zone: tzinfo,
        people: Container[int] | None,
        room_called: Callable[[bytes], bytes],
    ) -> None:
        self._room_called = room_called
        self._people = people
        self._state = state
        self._account = me
        self._zone = zone
        self._query = Query()
        self._alternatives: dict[str, list[bytes]] = {}
        """The patterns of `from:` and `in:`. A message has one author and one room, so any of several will do."""
        self._assignees: list[Assigned] = []
        """The conditions of `assignee:`. A task has one assignee, so any of several will do."""

    def resolve(self, name: str) -> Account | None:
        account = self._state.accounts.resolve(name)
        return account if account is not None and self._sees(account) else None

    def _sees(self, account: Account) -> bool:
        return self._people is None or account.id in self._people

    def words(self, text: str) -> None:
        self._query.clauses += _clauses_for(text)

    def plain_word(self, typed: str, match: str, with_neighbours: Sequence[bytes] = ()) -> None:
        """Add an unquoted word. `with_neighbours`: patterns of the words that it forms with those around it."""
        others = [*joined_spellings(typed), *script_spellings(typed), *with_neighbours]
        self._query.clauses += [clause._replace(typed=typed) for clause in _clauses_for(typed, match, others)]
        self._query.typed.append(typed)

    def without(self, text: str, unless: bytes) -> None:
        """Exclude a word, except from messages with the pattern `unless`: the query `rm -rf` still finds "rm -rf"."""
        if spelling.signed_words(text) == [text.lower()]:
            self._query.clauses.append(Clause((spelling.signed_pattern(text.lower()),), True))
        elif words_of(text).strip():
            self._query.clauses.append(Clause((_pattern(text),), True, unless))

    def operator(self, name: str, value: str, *, negated: bool) -> None:
        if name in ("from", "in"):
            patterns = self._authors(value) if name == "from" else self._rooms(value)
            if negated:
                self._query.clauses.append(Clause(tuple(patterns), True))
            else:
                self._alternatives.setdefault(name, []).extend(patterns)
                self._query.named.append((name, value))
        elif name == "mentions":
            self._mentions(value, negated)
        elif name == "has" and value.lower() in ("file", "link"):
            self._query.clauses.append(Clause((field_term(b":", value.lower().encode()),), negated))
        elif name == "assignee" and not negated:
            self._assignees.append(self._assigned(value))
        elif name in ("has", "is", "assignee"):
            self._query.filters.append(Filter(self._condition(name, value), negated))
        elif name == "thread":
            if not (value.isascii() and value.isdigit()):
                raise BadQuery("thread: takes the ID of a thread's first message.", example="thread:1234")
            self._query.clauses.append(Clause((field_term(b":t", value.encode()),), negated))
        elif negated:
            raise BadQuery("{operator} cannot be negated.", cause="negated_operator", operator=f"{name}:")
        else:
            self._date(name, value)

    def _condition(self, name: str, value: str) -> Condition:
        if name == "assignee":
            return self._assigned(value)
        if name == "is":
            condition = _STATES.get(value.lower())
        else:
            condition = HasReplies() if value.lower() == "replies" else reaction_named(self._state, value)
        if condition is None and name == "has" and value.startswith(":"):
            raise BadQuery("There is no emoji {name}.", cause="unknown_emoji", name=value)
        if condition is None:
            raise _unknown_filter(f"{name}:{value}", _FILTERS_BY_OPERATOR[name])
        return condition

    def _assigned(self, value: str) -> Assigned:
        """Return the condition of `assignee:`. A hidden account is refused like a missing one. Guests get no error."""
        named = self._me() if value.lower() == "me" else self.resolve(value.removeprefix("@"))
        accounts = [named] if named else self._shown_as(value)
        if not accounts and self._account is not None:
            raise BadQuery("Nobody is called {name}.", cause="unknown_assignee", name=value)
        return Assigned(frozenset(account.id for account in accounts))

    def _me(self) -> Account:
        if self._account is None:
            raise BadQuery("Log in to use from:me, mentions:me or assignee:me.", cause="login_required")
        return self._account

    def _authors(self, value: str) -> list[bytes]:
        if value.lower() == "me":
            names, accounts = set(), [self._me()]
        else:
            names, named = {value, value.removeprefix("@")}, self.resolve(value.removeprefix("@"))
            accounts = [named] if named else self._shown_as(value)
        names.update(name for account in accounts for name in stored_names(self._state, account))
        return [_author(name) for name in sorted(names)]

    def _shown_as(self, value: str) -> list[Account]:
        """Return the accounts with a display name. Guests get none, and an account's own name wins over any."""
        name = value.removeprefix("@")
        if self._account is None or self.resolve(name) is not None:
            return []
        if len(found := list(filter(self._sees, shown_as(self._state, name)))) > _NAMESAKES_MAX:
            raise BadQuery(
                "Too many people are called {name}. Give the whole name, in quotation marks.",
                cause="ambiguous_name",
                name=name,
            )
        return found

    def _rooms(self, value: str) -> list[bytes]:
        """Return the patterns of a room, typed with or without `#` or `~`. `@zoe` is also the direct room with Zoe."""
        keys = {value.encode(), value.removeprefix("#").encode(), value.removeprefix("~").encode()}
        keys |= set(map(self._room_called, keys))
        if self._account and value.startswith("@"):
            named = self._state.accounts.resolve(value[1:])
            pairs = ((self._account.id, other.id) for other in ([named] if named else self._shown_as(value)))
            keys.update(filter(None, map(self._state.directs.key_of, pairs)))
        return [field_term(b":r", key, folds=True) for key in sorted(keys)]

    def _mentions(self, value: str, negated: bool) -> None:
        if value.lower() != "me":
            name = value.removeprefix("@")
            account = self._state.accounts.named(name)
            names = (
                stored_names(self._state, account) if account else [name, *(each.name for each in self._shown_as(name))]
            )
            self._query.clauses.append(_mentioning(*names)._replace(negated=negated))
        elif negated:
            self._query.clauses.append(mentions_of(self._me()).clauses[0]._replace(negated=True))
        else:
            mine = mentions_of(self._me())
            self._query.clauses += mine.clauses
            self._query.first_id, self._query.not_by = mine.first_id, mine.not_by

    def _date(self, name: str, value: str) -> None:
        query, (start_ms, end_ms) = self._query, _day_ms(name, value, self._zone)
        if name != "before":
            query.since_ms = max(query.since_ms or 0, end_ms if name == "after" else start_ms)
        if name != "after":
            until_ms = start_ms if name == "before" else end_ms
            query.until_ms = until_ms if query.until_ms is None else min(query.until_ms, until_ms)

    def finish(self) -> Query:
        query = self._query
        query.clauses += [Clause(tuple(patterns)) for patterns in self._alternatives.values()]
        if self._assignees:
            query.filters.append(Filter(Assigned(frozenset().union(*(each.accounts for each in self._assignees)))))
        has_filter = query.filters or query.since_ms is not None or query.until_ms is not None
        if not has_filter and all(clause.negated and clause.is_text for clause in query.clauses):
            raise BadQuery("Give a word to search for, or an operator such as from: or in:.", cause="no_word")
        # The clauses that probably leave the fewest candidates come first.
        query.clauses.sort(key=lambda clause: (clause.negated, -len(clause.patterns[0])))
        return query


def _clauses_for(text: str, match: str = "exact", others: Sequence[bytes] = ()) -> list[Clause]:
    """Return what a message needs to have a word or a phrase, or one of its `others`. Punctuation needs nothing."""
    signed = spelling.signed_words(text)
    clauses = [Clause((spelling.signed_pattern(word),)) for word in signed]
    if words_of(text).strip() and signed != [text.lower()]:
        spellings = (text, text[1:]) if _VERSION.match(text) else (text,)
        others = [each[:-1] if text.endswith(_STARS) and _is_long_word(each) else each for each in others]
        clause = Clause(tuple(dict.fromkeys([*map(_pattern, spellings), *others])))
        clauses.append(clause if match == "exact" or signed else _widened(clause, text, match))
    return clauses


def _pattern(text: str) -> bytes:
    return words_of(text)[:-1] if text.endswith(_STARS) else words_of(text)


def _is_long_word(pattern: bytes) -> bool:
    return len(pattern.strip()) >= _JOINED_MIN and not pattern.strip().isdigit()


def _has_open_start(typed: str) -> bool:
    """Whether a star stands for a word's beginning. In `*.log` it does not, or that would find "catalog"."""
    return typed.startswith(_STARS) and typed[1:2].isalnum()


def _widened(clause: Clause, typed: str, match: str) -> Clause:
    """Return the clause with the variants of its word."""
    word = next((each.decode().strip() for each in joined_spellings(typed)[:1] if _is_long_word(each)), typed)
    similar = similar_to(word, open_start=_has_open_start(typed), open_end=typed.endswith(_STARS))
    corrected = corrections_of(word) if match == "fuzzy" else None
    return Clause(
        tuple(dict.fromkeys([*clause.patterns, *map(words_of, kana_spellings(typed))])),
        variants=tuple(filter(None, (similar, corrected))),
        maybe_typo=typed.strip("".join(_STARS)) if corrected else "",
    )


def _day_ms(operator: str, value: str, zone: tzinfo) -> tuple[int, int]:
    """Return the start and the exclusive end of a day. It has 23 or 25 hours when daylight saving begins or ends."""
    with contextlib.suppress(ValueError):
        day = date.fromisoformat(value)
        following = date.fromordinal(min(day.toordinal() + 1, date.max.toordinal()))
        start_s, end_s = (datetime.combine(each, time(), zone).timestamp() for each in (day, following))
        return round(start_s * 1000), round(end_s * 1000)
    raise BadQuery(f"{operator}: takes a date such as 2026-12-01.", example=f"{operator}:2026-12-01")


def marks(text: str, clauses: Sequence[Clause]) -> list[list[int]]:
    """Return [start, end] of each part of a text that the clauses ask for, in code points, ascending and disjoint."""
    asked = {each for clause in clauses if clause.is_text and not clause.negated for each in clause.patterns}
    asked |= {clause.unless for clause in clauses if clause.unless}
    signed = {pattern for pattern in asked if pattern.startswith(spelling.SIGNED)}
    places = [place for pattern in signed for place in islice(spelling.signed_places(text, pattern), MARKS_MAX)]
    if patterns := asked - signed:
        variants = [each for clause in clauses for each in clause.variants]
        places += _places(text, patterns, variants)
        for reading, sources in islice(spelling.other_readings(text), MARKS_MAX):
            places += [(sources[start], sources[end]) for start, end in _places(reading, patterns, variants)]
        places += _joined_places(text, patterns, variants, places)
    found: list[list[int]] = []
    for start, end in sorted(places)[:MARKS_MAX]:
        if found and start <= found[-1][1]:
            found[-1][1] = max(found[-1][1], end)
        else:
            found.append([start, end])
    return found


def _joined_places(
    text: str, patterns: set[bytes], variants: Sequence[Variants], marked: Sequence[tuple[int, int]]
) -> list[tuple[int, int]]:
    """Return where words match without their signs. A prefix adds none that is `marked`: `wi*` marks only "Wi"."""
    whole, starts = tuple(each for each in patterns if each.endswith(b" ")), tuple(patterns)
    places: list[tuple[int, int]] = []
    for number, (words, start, end) in enumerate(sorted(joined_words(text), key=lambda each: each[1:])):
        is_like = words.startswith(starts) or (number < JUDGED_MAX and any(any(each.among(words)) for each in variants))
        if words.startswith(whole) or (is_like and not any(start <= first < end for first, _ in (*marked, *places))):
            places.append((start, end))
        if len(places) == MARKS_MAX:
            break
    return places


def corrections(text: str, clauses: Sequence[Clause]) -> dict[str, str]:
    """Map each typed word that a text matches only as a typo to the word as the text writes it."""
    found = {}
    for clause in clauses:
        if clause.maybe_typo and not marks(text, [clause._replace(variants=clause.variants[:-1])]):
            for start, end in marks(text, [clause])[:1]:
                found[clause.maybe_typo] = text[start:end]
    return found


def _places(text: str, patterns: set[bytes], variants: Sequence[Variants]) -> Iterator[tuple[int, int]]:
    """Yield the start and end of the first words of a text that match, in code points."""
    words, places = words_of(text), []
    others = {b" %b " % word for each in variants for word in islice(each.among(words), MARKS_MAX)}
    for pattern in patterns | others:
        at = -1
        for _ in range(MARKS_MAX):
            if (at := words.find(pattern, at + 1)) < 0:
                break
            places.append((at + 1, words.index(b" ", at + len(pattern) - 1)))
    ends = character_ends(text) if places else []
    for first, last in sorted(set(places))[:MARKS_MAX]:
        start, end = bisect_right(ends, first), bisect_left(ends, last) + 1
        for following in text[end : end + 4]:  # Its last letter's accents, or an emoji's skin tone.
            if following.isascii() or fold(following):
                break
            end += 1
        yield start, end
