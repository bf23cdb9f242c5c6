"""Finds accounts by the names under which people know them, with search's folding and spellings.

`web/text/finding.js` has the same rules, and a test compares the two.
"""

from __future__ import annotations

import unicodedata
from functools import lru_cache

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.names import typed
from raftchat.chat.patterns import lazy_pattern
from raftchat.chat.state import ChatState
from raftchat.config import NAME_SIZE_MAX_BYTES
from raftchat.search.folding import BREAK, JOIN, fold
from raftchat.search.variants import SPELL_UMLAUTS, TO_KATAKANA

_SPELLED = SPELL_UMLAUTS | str.maketrans({"ø": "oe", "å": "aa"})
_OPTIONAL = lazy_pattern(r"(?<!\w)[\u0627\u0671]\u0644(?=\w{3})|(?<=.{3})ー\Z")
"""The Arabic article, and the long vowel mark at the end of a Japanese word."""
_FINAL_HEH = str.maketrans("\u0629", "\u0647")


@lru_cache(maxsize=2**15)
def keys_of(name: str) -> tuple[str, ...]:
    """Return the keys of a name or of typed text: "Müller" has "muller" and "mueller".

    Takes quadratic time, so bound the length first.
    """
    key = unicodedata.normalize("NFC", typed(name).casefold())
    if key.isascii():
        return (key,)
    return tuple(dict.fromkeys(map(_folded, (key, _OPTIONAL.sub("", key.translate(_SPELLED))))))


def _folded(text: str) -> str:
    """Fold a name's letters and digits, and keep its signs and spaces."""
    return "".join(map(_folded_character, text.translate(TO_KATAKANA))).translate(_FINAL_HEH)


@lru_cache(maxsize=2**12)
def _folded_character(char: str) -> str:
    if unicodedata.category(char)[0] in "LMN":
        return fold(char).replace(BREAK, "").replace(JOIN, "")
    return unicodedata.normalize("NFKD", char)


def contains(name: str, part: str) -> bool:
    return any(each in key for key in keys_of(name) for each in keys_of(part))


def is_same(name: str, other: str) -> bool:
    return any(key in keys_of(other) for key in keys_of(name))


def shown_as(state: ChatState, text: str) -> list[Account]:
    """Return the accounts whose display name is the text, or else those whose display name has it as whole words."""
    if len(text) > NAME_SIZE_MAX_BYTES or not (wanted := " ".join(text.split())):
        return []
    parts = [f" {part} " for part in keys_of(wanted) if part]
    names = ((id, each.display_name) for id, each in state.profiles.items())
    found = {id: name for id, name in names if any(part in f" {key} " for key in keys_of(name) for part in parts)}
    return [state.accounts.by_id[id] for id in [id for id, name in found.items() if is_same(name, wanted)] or found]
