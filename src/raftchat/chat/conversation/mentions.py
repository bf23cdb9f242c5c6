"""Finds the mentions in a message. Does not know accounts or who may read a room.

web/text/mentions.js has the same rules. tests/unit/chat/mention_examples.json has examples for both.
"""

from __future__ import annotations

import unicodedata
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from itertools import accumulate, islice, pairwise

import orjson

from raftchat.chat.conversation.markdown import texts_with_at
from raftchat.chat.patterns import lazy_pattern
from raftchat.config import NAME_SIZE_MAX_BYTES

EVERYBODY = ("here", "all")
_GROUPS = {"here": "here", "all": "all", "channel": "all", "everyone": "all"}
"""Slack's words are reported as `all`, which every client knows."""
MENTIONS_MAX = 100
"""Per message. Further ones stay plain text."""
MENTIONS_MAX_BYTES = 48 * 1024
"""Of a message's names in JSON, so that the longest text still fits into a record. Only groups reach it."""
_TRIED_MAX_CHARACTERS = 32_000
"""Of all names tried for one message, once normalised: that makes some 18 times as long, and comparing them is slow."""

_MAY_START = lazy_pattern(r"@(?<![A-Za-z0-9\\@]@)(?=\S)")
_PATH_BEFORE = lazy_pattern(r"[/\\][A-Za-z0-9_.~%+=&?#-]{0,100}\Z")
_PATH_AFTER = lazy_pattern("/(?! ?@)")
_ONE_WORD = lazy_pattern(r"[^\s/\\]+")
_NEVER_IN_NAME = lazy_pattern("[\n\u00ad\u061c\u200b\u200e\u200f\u202a-\u202e\u2060-\u2069]")
_QUOTATION_MARKS = frozenset("\"'“”„‘’‚«»‹›「」『』")
_VARIATION_SELECTORS = "".join(map(chr, range(0xFE00, 0xFE10)))
_MARKS_MAX = 32
"""On one letter."""

_LETTER = "A-Za-z0-9À-ÖØ-öø-žА-я"
_SIMPLE = lazy_pattern(
    rf"@(?<![^ \n]@)([{_LETTER}]{{1,24}})(?=\Z|\n| @|([,.:!?](?![^ \n])| [{_LETTER}](?![^\n -~{_LETTER}])))"
)
"""Matches a free-standing `@word`. Group 2 has the next characters, if they could continue a longer name."""

_UNSPACED = (
    (0x0E00, 0x0EFF), (0x1000, 0x109F), (0x1780, 0x17FF), (0x3005, 0x9FFF), (0xAC00, 0xD7A3), (0xF900, 0xFAFF),
    (0xFF66, 0xFF9F), (0x20000, 0x3FFFF),
)  # fmt: skip
"""Thai, Lao, Burmese, Khmer, Japanese, Chinese and Korean put no space beside a name."""


@lru_cache(maxsize=4096)
def _kind(char: str) -> str:
    """One letter for the part that a character plays in a word. Python's patterns know no Unicode properties."""
    code = ord(char)
    if char.isspace():
        return " "
    if char in "\ufe0f\u20e3" or 0x1F3FB <= code <= 0x1F3FF or 0xE0020 <= code <= 0xE007F:
        return "e"  # makes an emoji of the character before, or changes one
    if unicodedata.category(char)[0] == "M" or char in "ะาำๅະາຳゃゅょ々":
        return "m"  # a mark, or a letter that cannot begin a syllable
    if char == "\u200d":
        return "j"  # joins its neighbours
    if char in "\u00ad\u061c\u200c\u200e\u200f" or 0x202A <= code <= 0x202E or 0x2060 <= code <= 0x2069:
        return "i"  # invisible
    if char in ".@-‐‑·・־׳״":
        return "-"  # may stand inside a name
    if 0x30A1 <= code <= 0x30FF or 0xFF66 <= code <= 0xFF9F:
        return "k"  # katakana, in which a word goes on until the script changes
    if char.isalnum() or char == "_":
        return "u" if any(first <= code <= last for first, last in _UNSPACED) else "w"  # unspaced, or in a word
    return "?"


_END = lazy_pattern("(?<=[^ ])(?![ij]{0,4}(?:[me]|-?w)|j[^ ]|(?<=k)-?k)")
"""Matches kinds. `@yan.li`, `@all-hands`, `@रामू` and `@アンナ` do not end after `yan`, `all`, `राम` and `アン`."""


def fitting(names: Iterable[str]) -> list[str]:
    """Each once, and only those within `MENTIONS_MAX_BYTES`."""
    distinct = dict.fromkeys(names)
    sizes = accumulate(len(orjson.dumps(name)) + 1 for name in distinct)
    return [name for name, size_bytes in zip(distinct, sizes, strict=True) if size_bytes < MENTIONS_MAX_BYTES]


def means_everybody(typed: str) -> bool:
    return typed.lower() in _GROUPS


def may_mention(text: str) -> bool:
    """False is certain, and cheap.

    Cython twin: `server/drivers/fast_path/_post_parser.pyx::_silences_at`.
    """
    return "@" in text and _MAY_START.search(text) is not None


def mentions_in(
    message: str,
    name_of: Callable[[str], str | None],
    begins_name: Callable[[str], bool] = lambda _: True,
    *,
    quotes_too: bool = False,
) -> list[str]:
    """The mentioned names in order, each once.

    `name_of` gives the exact name for a typed one, if there is any. `begins_name` is false only if no name is or begins
    with a typed text, which saves many tries in Chinese or Thai.
    `quotes_too` is for the messages of hooks, whose attachments are shown as quotes.
    """
    if not may_mention(message):
        return []
    texts = list(texts_with_at(message, quotes_too=quotes_too))
    if len(texts) == 1 and (names := _simple_mentions(texts[0], name_of, begins_name)) is not None:
        return names
    finder = Finder(name_of, begins_name)
    return list(dict.fromkeys(name for text in texts for _, _, name in finder.spans_in(text)))


def _simple_mentions(
    text: str, name_of: Callable[[str], str | None], begins_name: Callable[[str], bool]
) -> list[str] | None:
    """Return the mentioned names faster than `Finder`, or None if an `@` may mean several words or a whole room."""
    if (count := text.count("@")) > MENTIONS_MAX or len(found := _SIMPLE.findall(text)) != count:
        return None
    names = []
    for word, more in found:
        if word.lower() in _GROUPS or (more and begins_name(word + more)):
            return None
        if (name := name_of(word)) is not None and name not in names:
            names.append(name)
    return names


def _starts(text: str) -> Iterator[int]:
    """The index of each `@` that is not part of a word, as that of a mail address is."""
    for found in _MAY_START.finditer(text):
        at = found.start()
        if not _follows_word(text, at):
            yield at


def _follows_word(text: str, at: int) -> bool:
    for char in reversed(text[max(0, at - _MARKS_MAX - 1) : at]):
        if (kind := _kind(char)) not in "mij":
            return kind == "w"
    return False


def _typed_names(rest: str) -> Iterator[str]:
    """The beginnings of `rest` that could be a whole name, the shortest first."""
    longest = min(len(_NEVER_IN_NAME.split(rest, maxsplit=1)[0]), NAME_SIZE_MAX_BYTES)
    for end in _END.finditer("".join(map(_kind, rest))):
        if end.start() > longest:
            return
        # Names are compared without variation selectors, so a space before one would pass as the name's end.
        if not (typed := rest[: end.start()]).rstrip(_VARIATION_SELECTORS)[-1:].isspace():
            yield typed


class Finder:
    """Bounds the work for one message."""

    def __init__(self, name_of: Callable[[str], str | None], begins_name: Callable[[str], bool]) -> None:
        self._name_of, self._begins_name = name_of, begins_name
        self._starts_left, self._characters_left = MENTIONS_MAX, _TRIED_MAX_CHARACTERS

    def spans_in(self, text: str) -> Iterator[tuple[int, int, str]]:
        """Start, end and name of each mention in a run of ordinary text."""
        if not self._starts_left:
            return
        # The start after the last one still ends a name.
        starts = [*islice(_starts(text), self._starts_left + 1), len(text)]
        listed_at = -1  # A slash here separates two mentions, as in @ann/@bob.
        for at, following in islice(pairwise(starts), self._starts_left):
            self._starts_left -= 1
            path = _PATH_BEFORE.search(text, max(0, at - 101), at)
            if path and not (path[0] == "/" and path.start() == listed_at):
                continue
            typed, name = self._longest(text[at + 1 : min(following, at + NAME_SIZE_MAX_BYTES + 8)])
            end = at + 1 + len(typed)
            listed_at = following - 1 if _ONE_WORD.fullmatch(text, end, following - 1) and not typed else end
            if _PATH_AFTER.match(text, end):
                continue
            # Who writes "@all" speaks of the word.
            is_cited = {text[at - 1 : at], text[end : end + 1]} <= _QUOTATION_MARKS
            if typed.lower() in _GROUPS and not is_cited:
                yield at, end, _GROUPS[typed.lower()]
            if name is not None:
                yield at, end, name

    def _longest(self, rest: str) -> tuple[str, str | None]:
        """The longest name or group at the beginning of `rest`, as typed, and the name. Empty and None without one.

        An account named `channel` is found beside the group, so a program that looks for its own name goes on working.
        """
        found: tuple[str, str | None] = "", None
        for typed in _typed_names(rest):
            if typed.lower() in _GROUPS:
                found = typed, None
            if self._characters_left > 0:
                self._characters_left -= len(unicodedata.normalize("NFKC", typed))
            if self._characters_left <= 0:
                # A longer name may be meant, so only a group is certain enough.
                return found if found[0].lower() in _GROUPS else ("", None)
            if not self._begins_name(typed):
                break
            if typed.lower() not in EVERYBODY and (name := self._name_of(typed)) is not None:
                found = typed, name
        return found
