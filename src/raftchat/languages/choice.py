"""Lists the languages that have a catalog, and picks one of them for a browser. A language is its BCP 47 tag."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

FOLDER = Path(__file__).with_name("catalogs")
TEMPLATE = "messages.pot"
SOURCE = "en"
"""The language of the texts in the source. It has no catalog."""
PSEUDO = "en-XA"
"""The pseudo-language. It is offered to nobody, but served to whoever asks for it."""

_RIGHT_TO_LEFT = {"ar", "ckb", "dv", "fa", "he", "ps", "sd", "ug", "ur", "yi"}
_HEADER_READ_MAX = 500


@cache
def offered() -> tuple[str, ...]:
    """Return English, and each language with a catalog."""
    return (SOURCE, *sorted(path.stem.replace("_", "-") for path in FOLDER.glob("*.po")))


def path_of(language: str) -> Path:
    return FOLDER / (TEMPLATE if language == PSEUDO else f"{language.replace('-', '_')}.po")


def direction_of(language: str) -> str:
    return "rtl" if _base(language) in _RIGHT_TO_LEFT else "ltr"


def closest(tag: str) -> str | None:
    """Return the language with this tag, or else another variant of it: `de` for `de-CH`, and `pt-BR` for `pt`."""
    same = [each for each in (*offered(), PSEUDO) if each.lower() == tag.lower()]
    return next(iter(same or [each for each in offered() if _base(each) == _base(tag)]), None)


def negotiate(accept_language: str) -> str:
    """Return the best language for an `Accept-Language` header (RFC 9110, 12.5.4), or English if none fits."""
    best, best_weight = SOURCE, 0.0
    for item in accept_language[:_HEADER_READ_MAX].split(","):
        found = re.fullmatch(r"([\w-]+)(?:\s*;\s*q=([01](?:\.[0-9]*)?))?", item.strip())
        if found and (weight := float(found[2] or 1)) > best_weight and (language := closest(found[1])):
            best, best_weight = language, weight
    return best


def _base(tag: str) -> str:
    return tag.partition("-")[0].lower()
