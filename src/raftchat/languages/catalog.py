"""Translates the server's own texts. `scripts/catalogs.py` finds them by the names of these methods.

Nodes read the `.po` files themselves, at a language's first use, so there is no compiled copy that could be stale.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import Callable, Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from functools import cache

from raftchat.languages.choice import SOURCE, closest, direction_of
from raftchat.languages.po_file import PLACEHOLDER, Translations, key_of, load

_RIGHT_TO_LEFT = r"[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc]"


def isolate(text: str) -> str:
    """Enclose a text in Unicode's invisible bidi isolates."""
    return f"\u2068{text}\u2069"


class Catalog:
    """The server's texts in one language. A text without a translation stays English."""

    def __init__(self, translations: Translations) -> None:
        self.translations = translations
        self.language = translations.language
        self.direction = direction_of(self.language)
        self._texts = translations.for_server
        self._form_of = translations.plurals.form_of

    def t(self, text: str, /, **values: object) -> str:
        """Translate a text, and fill its named placeholders."""
        return self._fill(self._texts.get(text, [text])[0], values)

    def tc(self, context: str, text: str, /, **values: object) -> str:
        """Translate a text that has another meaning elsewhere."""
        return self._fill(self._texts.get(key_of(context, text), [text])[0], values)

    def tn(self, one: str, other: str, count: int, /, **values: object) -> str:
        """Translate a text in the plural form for `count`, which also fills `{count}`."""
        forms = self._texts.get(one)
        text = forms[min(self._form_of(count), len(forms) - 1)] if forms else one if count == 1 else other
        return self._fill(text, {"count": count, **values})

    def isolated(self, value: str) -> str:
        """Keep a name from reordering the text around it. English gets no isolates, because programs read it."""
        may_reorder = self.language != SOURCE and (self.direction == "rtl" or re.search(_RIGHT_TO_LEFT, value))
        return isolate(value) if value and may_reorder else value

    def _fill(self, text: str, values: Mapping[str, object]) -> str:
        shown = {name: self.isolated(value) if isinstance(value, str) else str(value) for name, value in values.items()}
        return re.sub(PLACEHOLDER, lambda found: shown.get(found[1], found[0]), text)


ENGLISH = Catalog(load(SOURCE))
Phrase = Callable[[Catalog], str]
"""A text whose reader is not known yet."""


def sentences(*each: str) -> str:
    """Join whole sentences, and skip empty ones. Full-width punctuation brings its own space."""
    return "".join(text if text[-1] in "\u3002\uff01\uff1f" else f"{text} " for text in each if text).removesuffix(" ")


def catalog_of(tag: str) -> Catalog:
    """Return the closest catalog, or English. The first call for a language blocks for 0.1 s, to read its file."""
    language = closest(tag) or SOURCE
    return ENGLISH if language == SOURCE else _loaded(language).result()


async def load_catalog(tag: str) -> Catalog:
    """Return the closest catalog, or English. It yields to the event loop only while the file is being read."""
    language = closest(tag) or SOURCE
    if language != SOURCE and not (loading := _loaded(language)).done():
        await asyncio.shield(asyncio.wrap_future(loading))
    return catalog_of(language)


@cache
def _loaded(language: str) -> Future[Catalog]:
    # It gets its own thread: during an outage, the loop's threads may all wait for a disk.
    thread = ThreadPoolExecutor(1, "catalog")
    loading = thread.submit(lambda: Catalog(load(language)._replace(for_page={})))
    thread.shutdown(wait=False)
    return loading
