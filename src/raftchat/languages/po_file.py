"""Reads a gettext catalog. What is fuzzy, incomplete or has wrong placeholders is left out, and so shows in English."""

from __future__ import annotations

import gettext
import logging
import re
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from raftchat.languages.choice import SOURCE, TEMPLATE, path_of
from raftchat.languages.pseudo import pseudo_translation

if TYPE_CHECKING:
    from polib import POEntry

log = logging.getLogger(__name__)

PLACEHOLDER = r"\{(\w+)\}"
_MARKED_PART = r"<(\w+)>([^<>]*)</\1>"
_SAMPLE_COUNTS = (*range(200), 1_000_000)


class Plurals(NamedTuple):
    """A language's plural rule."""

    form_of: Callable[[int], int]
    """Returns the index of the form for a count."""
    samples: list[list[int]]
    """Some counts of each form."""

    @classmethod
    def parse(cls, header: str) -> Plurals:
        """Read the header `Plural-Forms`. Raises ValueError, ZeroDivisionError."""
        if not (found := re.fullmatch(r"nplurals=([1-9]);\s*plural=([^;]+);?", header.strip())):
            raise ValueError("expected a header such as 'Plural-Forms: nplurals=2; plural=(n != 1);'")
        form_of = gettext.c2py(found[2])
        samples = [[count for count in _SAMPLE_COUNTS if form_of(count) == form] for form in range(int(found[1]))]
        if sum(map(len, samples)) != len(_SAMPLE_COUNTS):
            raise ValueError("the rule in Plural-Forms gives more forms than nplurals says")
        return cls(form_of, samples)


ENGLISH_PLURALS = Plurals(lambda count: int(count != 1), [[1], [0, 2, 3]])


class Translations(NamedTuple):
    """A catalog's usable translations. Each is a list of plural forms, by the key from `key_of`."""

    language: str
    plurals: Plurals
    for_page: dict[str, list[str]]
    for_server: dict[str, list[str]]
    faults: list[str]
    """Why other translations were left out."""


def key_of(context: str | None, text: str) -> str:
    return f"{context}\x04{text}" if context else text


def load(language: str) -> Translations:
    """Return a language's translations. If its file is missing or broken, log that, and return English."""
    if language != SOURCE:
        try:
            found = read(path_of(language), language)
        except (OSError, ValueError, ZeroDivisionError) as error:
            log.warning("cannot read the catalog for the language %s, so English is shown: %s", language, error)
        else:
            if found.faults:
                count, first = len(found.faults), found.faults[0]
                log.warning("English replaces %d faulty translations of %s. The first: %s", count, language, first)
            return found
    return Translations(SOURCE, ENGLISH_PLURALS, {}, {}, [])


def read(path: Path, language: str) -> Translations:
    """Parse a catalog. The template gives the pseudo-language. Raises OSError, ValueError, ZeroDivisionError."""
    import polib

    path.stat()  # polib would take the name of a missing file for the text of a catalog.
    file, is_pseudo = polib.pofile(str(path)), path.name == TEMPLATE
    plurals = ENGLISH_PLURALS if is_pseudo else Plurals.parse(file.metadata.get("Plural-Forms", ""))
    found = Translations(language, plurals, {}, {}, [])
    for entry in file if is_pseudo else file.translated_entries():
        forms = [form for _, form in sorted(entry.msgstr_plural.items())] or [entry.msgstr]
        if is_pseudo:
            forms = [pseudo_translation(text) for text in (entry.msgid, entry.msgid_plural) if text]
        if fault := _fault_of(entry, forms, plurals):
            found.faults.append(f"line {entry.linenum}: {entry.msgid!r} {fault}")
            continue
        # Some editors drop the references to the source.
        folders = {name.partition("/")[0] for name, _ in entry.occurrences} or {"web", "src"}
        for folder, texts in (("web", found.for_page), ("src", found.for_server)):
            if folder in folders:
                texts[key_of(entry.msgctxt, entry.msgid)] = forms
    return found


def _fault_of(entry: POEntry, forms: list[str], plurals: Plurals) -> str | None:
    """Say why a translation cannot be used, if it cannot."""
    if len(forms) != (needed := len(plurals.samples) if entry.msgid_plural else 1):
        return f"needs {needed} forms, but has {len(forms)}"
    wanted = _marks(entry.msgid_plural or entry.msgid)
    for form, counts in zip(forms, plurals.samples, strict=False):
        # A form for a single number may say it in words. French has one form for 0 and 1.
        may_omit = {"{count}"} if entry.msgid_plural and len(counts) <= 2 and sum(counts) <= 2 else set()
        if unknown := _marks(form) - wanted - ({"{count}"} if entry.msgid_plural else set()):
            return f"has no {' or '.join(sorted(unknown))}, but its translation has"
        if missing := wanted - _marks(form) - may_omit:
            return f"is translated without {' and '.join(sorted(missing))}"
    return None


def _marks(text: str) -> set[str]:
    """Return a text's placeholders, its pairs of tags, and the brackets that belong to neither."""
    tags = {f"<{name}>…</{name}>" for name, _ in re.findall(_MARKED_PART, text)}
    return tags | set(re.findall(r"\{\w+\}|[{}<>]", re.sub(_MARKED_PART, r"\2", text)))
