"""What the texts of a profile may be. `check` refuses what a person types; `fitted_…` mend what another system gives.

These rules depend on the Unicode version, so they are asked before a command is proposed, never when it is applied.
"""

from __future__ import annotations

import re
import unicodedata
from datetime import UTC

from raftchat.chat import invisible
from raftchat.chat.errors import Refused
from raftchat.chat.patterns import lazy_pattern
from raftchat.chat.time_zones import zone_named

DISPLAY_NAME_MAX = 80
TITLE_MAX = 100
STATUS_MAX = 100
EMAIL_MAX = 254
TIME_ZONE_MAX = 64
"""All in characters."""
_MARKS_MAX = 4
"""On one letter. More pile up over the neighbouring lines."""
# Controls, lone surrogates, and blanks that `str.split` and `invisible.find` do not know: the empty Braille pattern,
# the object replacement, the null note head, the Khitan filler and what else is Default_Ignorable_Code_Point.
_UNSEEN = lazy_pattern(
    "[\x00-\x1f\x7f-\x9f\ud800-\udfff\u2800\ufff0-\ufff8\ufffc\U00016fe4\U0001bca0-\U0001bca3\U0001d159"
    "\U000e0080-\U000e00ff\U000e01f0-\U000e0fff]"
)
EMAIL_PATTERN = r"[^@\s<>,;]+@[^@\s<>,;]+"
_EMAIL = lazy_pattern(EMAIL_PATTERN)
_TIME_ZONE = lazy_pattern(r"[A-Za-z][\w+-]*(/[\w+-]+){0,2}", re.ASCII)


def checked(text: str, member: str, length_max: int) -> str:
    """The text with single spaces between its words. Raises Refused `profile_too_long`, `profile_character`."""
    if len(text) > length_max:
        raise Refused(
            "profile_too_long",
            f"{member} has {len(text)} characters; at most {{max_characters}} are allowed.",
            max_characters=length_max,
        )
    text = " ".join(text.split())
    if (at := _fault(text)) is not None:
        detail = f"{member} contains {{character}}, which is invisible, reorders text or covers other text."
        raise Refused("profile_character", detail, character=f"U+{ord(text[at]):04X}")
    return text


def fitted_name(text: str) -> str:
    """Any text as a valid display name, perhaps empty."""
    return _fitted(text, DISPLAY_NAME_MAX)


def fitted_title(text: str) -> str:
    """Any text as a valid title or status, perhaps empty."""
    return _fitted(text, min(TITLE_MAX, STATUS_MAX))


def fitted_email(text: str) -> str:
    """The address, or an empty text if it is none."""
    text = text.strip()
    return text if len(text) <= EMAIL_MAX and _EMAIL.fullmatch(text) and _fault(text) is None else ""


def fitted_time_zone(text: str) -> str:
    """The name of an IANA time zone, or an empty text if it is none."""
    if len(text) > TIME_ZONE_MAX or not _TIME_ZONE.fullmatch(text) or text in ("localtime", "posixrules", "Factory"):
        return ""
    return "" if zone_named(text) is UTC else text


def _fitted(text: str, length_max: int) -> str:
    text = text[: 4 * length_max]
    while True:
        text = " ".join(text.split())
        if (at := _fault(text)) is not None:
            text = text[:at] + text[at + 1 :]
        elif len(text) > length_max:
            text = text[:length_max]
        else:
            return text


def _fault(text: str) -> int | None:
    """The position of a character that must not be there."""
    if (unseen := _UNSEEN.search(text)) is not None:
        return unseen.start()
    if (char := invisible.find(text)) is not None:
        return text.index(char)
    marks = 0
    for at, char in enumerate(text):
        marks = marks + 1 if unicodedata.category(char) in ("Mn", "Me") else 0
        if marks > _MARKS_MAX or marks > at:
            return at
    return None
