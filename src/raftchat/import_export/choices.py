"""Turns another chat's language and keywords into `Person.settings`."""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Iterable, Iterator
from typing import Any

from raftchat.chat.settings.texts import KEYWORD_MAX_CHARACTERS, KEYWORDS_MAX, LANGUAGE_TAG
from raftchat.import_export.model import Loss, Person
from raftchat.languages.choice import closest


def set_language(person: Person, locale: Any) -> Iterator[Loss]:
    """Set a person's language. An untranslated one is reported but stored, since a later version may translate it."""
    if not locale:
        return
    base, dash, rest = str(locale).replace("_", "-").partition("-")
    if re.fullmatch(LANGUAGE_TAG, tag := base.lower() + dash + rest):
        person.settings["Language"] = (known := closest(tag)) or tag
        if known:
            return
    yield Loss("language that the chat does not speak: the browser's is used", f"{person.name}: {str(locale)[:40]}")


def set_keywords(person: Person, typed: Iterable[str]) -> Iterator[Loss]:
    """Set a person's valid keywords, and report the others."""
    kept: dict[str, str] = {}
    for keyword in filter(None, (" ".join(each.split()) for each in typed)):
        has_word = any(char.isalnum() or unicodedata.category(char) == "So" for char in keyword)
        if has_word and len(keyword) <= KEYWORD_MAX_CHARACTERS and len(kept) < KEYWORDS_MAX:
            kept.setdefault(keyword.casefold(), keyword)
        elif keyword.casefold() not in kept:
            yield Loss("keyword: too long, without a word, or one too many", f"{person.name}: {keyword[:100]}")
    if kept:
        person.settings["Keywords"] = [*kept.values()]
