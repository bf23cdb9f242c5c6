"""Validates account names and detects confusable ones.

A *skeleton* is a name with case and look-alike letters normalised. Two names collide if they share one. A name has two,
because a letter may resemble another in one case only (Greek Ν and ν resemble N and v). One skeleton folds case first,
the other maps look-alikes first.

The look-alikes are those of Unicode's confusables.txt (UTS 39, section 4) that Cyrillic, Greek and Armenian share with
Latin, plus I, l, 1 and |, and O and 0. Against all others, a name must use a single script (UTS 39, section 5.2,
"highly restrictive").

Phones write ’ for ' and – for -. Skeletons keep these apart, and cannot change because they are in the log. So a name's
`guards`, which it reserves and which must be free, also include its skeletons with ASCII punctuation.
"""

from __future__ import annotations

import re
import unicodedata
from functools import lru_cache

from raftchat.chat.errors import Refused
from raftchat.chat.text import check_user
from raftchat.config import NAME_SIZE_MAX_BYTES, Config

_LOOKS = str.maketrans(
    # Cyrillic
    "АВЕЅІЈКМНОРСТУХԌԚԜҮӀ" + "аеѕіјорсухһԁԛԝѵүӏ" +
    # Greek
    "ΑΒΕΖΗΙΚΜΝΟΡΤΥΧϹϜϳ" + "αγικνορσυχϲ" +
    # Armenian
    "ՍՏՕԼ" + "հոսօցքղյ" +
    # Latin itself
    "ıɑɡƖI1|0",
    "ABESlJKMHOPCTYXGQWYl" + "aesijopcyxhdqwvyl" +
    "ABEZHlKMNOPTYXCFj" + "ayikvopouxc" +
    "USOL" + "hnuogpnj" +
    "iaglll" + "lO",
)  # fmt: skip
_FOLDED_LOOKS = str.maketrans(
    "аеѕіјорсухһԁԛԝѵүӏ" + "αγικνορσυχϲϳ" + "հոսօցքղյ" + "ıɑɡ",
    "aesijopcyxhdqwvyl" + "ayikvopouxcj" + "hnuogpnj" + "iag",
)
_TYPED = str.maketrans(
    dict.fromkeys("‘’‛′`´ʹʻʼˈ՚׳ꞌ＇", "'") | dict.fromkeys("“”„‟″״＂", '"') | dict.fromkeys("‐‑‒–—―−˗⁃﹘﹣－", "-")
)
# Characters without a glyph that names may contain, because they shape their neighbours (`invisible.py`).
_SHAPING = re.compile("[\u200c\u200d\ufe00-\ufe0f\U000e0020-\U000e007f]")
_VARIANTS = re.compile("[\ufe00-\ufe0f]")
_TOGETHER = ({"LATIN", "CJK", "HIRAGANA", "KATAKANA"}, {"LATIN", "CJK", "BOPOMOFO"}, {"LATIN", "CJK", "HANGUL"})


@lru_cache(maxsize=8192)
def skeletons(name: str) -> tuple[str, ...]:
    """The name's one or two skeletons, in lower case, with white space trimmed and collapsed.

    Raises Refused `user_too_long` first: normalisation takes quadratic time (it sorts combining marks) and can make a
    text 18 times as long (U+FDFA). A refused name is not cached.
    """
    if len(name.encode(errors="replace")) > NAME_SIZE_MAX_BYTES:
        raise Refused("user_too_long", f"No name has more than {NAME_SIZE_MAX_BYTES} bytes in UTF-8.")
    name = _SHAPING.sub("", name)
    plain = unicodedata.normalize("NFKC", name)
    folded = unicodedata.normalize("NFKC", plain.casefold()).translate(_FOLDED_LOOKS)
    # Map before and after NFKC, which destroys some look-alikes (ϲ becomes ς) and creates others.
    looks = unicodedata.normalize("NFKC", name.translate(_LOOKS)).translate(_LOOKS)
    looks = unicodedata.normalize("NFKC", looks.casefold())
    first, second = " ".join(folded.split()), " ".join(looks.split())
    return (first,) if first == second else (first, second)


@lru_cache(maxsize=4096)
def guards(name: str) -> tuple[str, ...]:
    """The skeletons that an account reserves: of its name, then of the `typed` name. Raises like `skeletons`."""
    return tuple(dict.fromkeys((*skeletons(name), *skeletons(typed(name)))))


def typed(name: str) -> str:
    """The name with ASCII apostrophes, quotes and hyphens."""
    return name.translate(_TYPED)


def alike(name: str) -> str:
    """A form shared by all confusable names, across keyboards and scripts. Use it to choose whose password is tried,
    never to identify an account. Raises like `skeletons`."""
    return skeletons(typed(name))[0]


def looks(name: str) -> str:
    """A form shared by names that differ only in case, encoding of accents, or the kind of space, quote or hyphen.
    Stricter than `alike`: it keeps x2 and x² apart, and Latin and Cyrillic letters."""
    composed = unicodedata.normalize("NFC", _VARIANTS.sub("", typed(name)))
    return " ".join(unicodedata.normalize("NFC", composed.casefold()).split())


def check_account_name(name: str, config: Config) -> None:
    """Raises Refused: those of `check_user`, `user_dot`, `user_space`, `user_mixed_scripts`."""
    check_user(name, config)
    if name in (".", ".."):
        raise Refused("user_dot", "'.' and '..' cannot be names of accounts.")
    if " ".join(name.split()) != name:
        raise Refused("user_space", "The name begins or ends with white space, or has more than one space in a row.")
    if found := mixed_scripts(name):
        raise Refused("user_mixed_scripts", f"The name mixes letters of {', '.join(sorted(found))}.")


def mixed_scripts(name: str) -> set[str]:
    """The scripts of the name's letters, if no language writes them together. Else an empty set."""
    found = {
        _script(char) for char in unicodedata.normalize("NFKC", typed(name)) if unicodedata.category(char)[0] == "L"
    }
    return found if len(found) > 1 and not any(found <= together for together in _TOGETHER) else set()


def _script(char: str) -> str:
    """The first word of a letter's Unicode name. For all confusable scripts, this names the script."""
    word = unicodedata.name(char, "UNKNOWN").split(" ")[0].split("-")[0]
    return "CJK" if word == "IDEOGRAPHIC" else word  # such as the 々 of 佐々木
