"""Finds the people whose shown name could be mistaken for another's, or for a program's or the system's.

Such a name is allowed, because real people share names. Clients show the account's name beside it. A false alarm costs
only that, so the comparison is much coarser than that of `names.py`: accents, punctuation, emoji and the order of words
do not count. A name with characters whose looks are not known here is always marked (UTS 39, sections 3.1 and 5.2).

Nothing here is stored, so the rules may change.
"""

from __future__ import annotations

import re
import unicodedata
from collections import Counter
from collections.abc import Iterable, Mapping
from functools import lru_cache

from raftchat.chat.accounts import names
from raftchat.chat.patterns import lazy_pattern

_CACHED = 2**15
_IN_SIGHT = 16
"""Letters of a name that a narrow sidebar still shows."""
_PAIRS = (
    # Cyrillic
    "АA БB ВB ЕE ЅS ІI ЈJ КK МM НH ОO РP СC ТT УY ХX ЬB З3 ҮY ҺH Ӏl ӏl аa бb вb гr еe ѕs іi јj кk мm нh оo пn рp сc тt"
    " уy хx шw ьb үy һh иu"
    # Greek
    " ΑA ΒB ΕE ΖZ ΗH ΙI ΚK ΜM ΝN ΟO ΡP ΤT ΥY ΧX αa βb γy εe ηn ιi κk μu νv οo ρp σo ςc τt υu χx ωw"
    # Armenian
    " ՍU ՏS ՕO ԼL հh ոn ռn սu օo ցg քf ղn յj աw գq զq"
    # Latin, digits and signs
    " ıi ðd þp ÞP əe ƏE 0o 1l |l 5s"
    # Between Greek and Cyrillic
    " ΓГ ΠП πn ΦФ φф ՓФ єe ЄE ӘE ĸk ßb ӌҷ ӋҶ"
    # Rings and strokes of other scripts
    " וl ןl סo טv اl هo ہo ھo ەo ഠo ဝo ዐo ଠo ሀu ყy"
    # Persian and Urdu beside Arabic; katakana beside Han
    " یي ىي کك カ力 エ工 ロ口 ニ二 タ夕 ト卜 ハ八 ー一 へヘ"
)
_LOOKS = str.maketrans({pair[0]: pair[1] for pair in _PAIRS.split()} | {"æ": "ae", "Æ": "AE", "œ": "oe", "Œ": "OE"})
_BEFORE_NORMALISING = str.maketrans("ſ˛ͺϹʋᶌꞓꞒ", "fiiCuyeE")
_RUNS = (("i", "l"), ("rn", "m"), ("vv", "w"), ("cl", "d"))
_WITH_STROKE = lazy_pattern(r"LATIN \w+ LETTER (\w) WITH ")
# The letters of today's languages, after `_plain`. Other blocks are full of look-alikes, such as small capitals.
_FAMILIAR = lazy_pattern(
    "[A-Za-z\u00c0-\u017f\u018f\u0259\u02bb\u02bc\u0391-\u03c9\u0400-\u045f\u0490-\u04a3\u04ae-\u04bb"
    "\u04d8\u04d9\u04e8\u04e9"
    "\u0531-\u0586\u05d0-\u05ea\u0621-\u06d5\u0780-\u07b1\u0900-\u0eff\u0f40-\u0fbc\u1000-\u103f\u10d0-\u10f0"
    "\u1100-\u11ff\u1200-\u135a\u1780-\u17d3\u3005\u3041-\u30ff\u3400-\u9fff\U00020000-\U000323af]"
)
_PUNCTUATION = frozenset("·・–—«»。、「」،")
_ADDITION = lazy_pattern(r"[(\[{<,/|·:]| - ")
"""Begins what people add to their name: pronouns, a team, a place."""
_ROLES = "admin admins administrator moderator system bot hook webhook guest deactivated raftchat slackbot"
_WHOLE_NAMES = ("you", "me", "all", "here", "channel", "everyone", "raft-chat", "deleted account", "your notes")


class Namesakes:
    """Finds the people whose shown name could be mistaken for another's, and keeps that result current.

    A *key* is a simplified form of a name (`_keys`), and two names that share a key look alike. After a change, only
    the people who share a key with the old or the new name are examined.
    """

    def __init__(self) -> None:
        self.marked: set[int] = set()
        """The IDs of the accounts whose shown name is ambiguous, so that their account name must be shown beside it."""
        self._names: dict[int, tuple[str, str]] = {}
        self._known_as: dict[str, list[int]] = {}
        """Maps a name's key to the IDs of the accounts whose account name or display name has that key."""
        self._displayed = Counter[str]()
        """Maps a name's key to the number of display names that have that key."""
        self._reserved: set[str] = set()

    def update(self, people: Mapping[int, tuple[str, str] | None], others: Iterable[str] = ()) -> set[int]:
        """Apply the changes of some accounts, and return the IDs that were added to or removed from `marked`.

        `people` maps an ID to the account's name and display name, which may be empty, or to None for a removed
        account. `others` has all names of the team and of programs.
        """
        reserved = {key for name in (*_WHOLE_NAMES, *others) for key in _keys(name)}
        keys, self._reserved = reserved ^ self._reserved, reserved
        changed = {id for id, both in people.items() if both != self._names.get(id)}
        for id in changed:
            if id in self._names:
                keys |= self._remove(id)
            if (both := people[id]) is not None:
                keys |= self._add(id, *both)
        affected = changed.union(*(self._known_as.get(key, ()) for key in keys))
        flipped = {id for id in affected if self._is_mistakable(id) != (id in self.marked)}
        self.marked ^= flipped
        return flipped

    def _add(self, id: int, user: str, display_name: str) -> frozenset[str]:
        self._names[id] = user, display_name
        self._displayed.update(_keys(display_name))
        for key in (keys := _keys(user) | _keys(display_name)):
            self._known_as.setdefault(key, []).append(id)
        return keys

    def _remove(self, id: int) -> frozenset[str]:
        user, display_name = self._names.pop(id)
        self._displayed.subtract(_keys(display_name))
        for key in (keys := _keys(user) | _keys(display_name)):
            self._known_as[key].remove(id)
            if not self._known_as[key]:
                del self._known_as[key], self._displayed[key]
        return keys

    def _is_mistakable(self, id: int) -> bool:
        if id not in self._names:
            return False
        user, display_name = self._names[id]
        if not display_name:
            # Only display names matter here: registration refuses account names that look alike (`names.guards`).
            return any(self._displayed[key] for key in _keys(user))
        keys = _keys(display_name)
        return _is_doubtful(display_name) or any(key in self._reserved or len(self._known_as[key]) > 1 for key in keys)


@lru_cache(maxsize=_CACHED)
def _keys(name: str) -> frozenset[str]:
    """Two names that share a key look alike."""
    plain = _plain(name)
    found = set()
    for text in {plain, _ADDITION.split(plain, maxsplit=1)[0]}:
        # A letter may resemble another in one case only.
        for words in (_words(text), _words(text.casefold())):
            found |= {_joined(words)[:_IN_SIGHT], _joined(sorted(words))}
    return frozenset(found - {""})


def _plain(name: str) -> str:
    """Without accents and compatibility forms."""
    if name.isascii():
        return name
    letters = unicodedata.normalize("NFKD", names.typed(name).translate(_BEFORE_NORMALISING))
    return "".join(_without_stroke(char) for char in letters if unicodedata.category(char) not in ("Mn", "Me", "Cf"))


def _without_stroke(char: str) -> str:
    found = None if char.isascii() else _WITH_STROKE.match(unicodedata.name(char, ""))
    return char if found is None else found[1] if char.isupper() else found[1].lower()


def _words(text: str) -> list[str]:
    return re.findall(r"[^\W_]+", text.translate(_LOOKS).casefold().replace("i", "l"))


def _joined(words: Iterable[str]) -> str:
    key = "".join(words)
    for run, letter in _RUNS:
        key = key.replace(run, letter)
    return key


_ROLE_KEYS = frozenset(_joined(_words(word)) for word in _ROLES.split())


@lru_cache(maxsize=_CACHED)
def _is_doubtful(name: str) -> bool:
    """Whether it claims a role or an account, or has characters that `_keys` may not see through."""
    plain = _plain(name)
    words = _words(plain)
    if not words or "@" in plain or not _ROLE_KEYS.isdisjoint(_joined([word]) for word in (*words, "".join(words))):
        return True
    if any(unicodedata.category(word[0]) == "Mc" for word in plain.split()):
        return True
    # A sign in a word may stand for a letter, as in Ann L€e.
    if re.search(r"[^\W_][^\w\s'.,·・()/-]+[^\W_]|(?:^|\s)[$!]\w", "".join(map(_unless_vowel, plain))):
        return True
    return not plain.isascii() and (_mixes_scripts(plain) or not all(map(_is_familiar, plain)))


def _mixes_scripts(name: str) -> bool:
    """Latin may stand beside Han, but not in one word: 丅 would pass for T, and a Telugu vowel sign for o."""
    words = re.split(r"[\s()·・–—\U0001f300-\U0001faff]+", name)
    return bool(names.mixed_scripts(name)) or any(
        re.search("[A-Za-z]", word) and max(word) >= "\u0900" for word in words
    )


def _unless_vowel(char: str) -> str:
    """The vowel signs of Indian scripts are parts of words, but no letters to `re`."""
    return "" if unicodedata.category(char) == "Mc" else char


def _is_familiar(char: str) -> bool:
    category = unicodedata.category(char)
    if char.isascii() or char in _PUNCTUATION:
        return True
    if category[0] in "LM":
        return _FAMILIAR.match(char) is not None
    is_emoji = "\U0001f300" <= char <= "\U0001f64f" or "\U0001f680" <= char <= "\U0001f6ff"
    return is_emoji or "\U0001f90c" <= char <= "\U0001faff"
