"""Makes the files that differ by language: the page, the catalog that it names, and the service worker.

The page names its catalog, so that it loads beside the main script, and the service worker keeps it with the rest.
"""

from __future__ import annotations

import html
import re

import orjson

from raftchat.languages.choice import SOURCE, direction_of
from raftchat.languages.po_file import Translations
from raftchat.server.web_bundle.bundle import ASSETS, PAGE, SERVICE_WORKER, versioned_name

CATALOG = f"{ASSETS}catalog-"
"""How the name of a catalog begins. Its language follows."""
HTML_TEXT = r'(?<=>)[A-Z][^<>]*(?=<)|(?<=aria-label=")[^"]+'
"""The texts of the HTML files. They need no mark."""
_WORKER_TEXT = r'(?<=\bt\()"([^"\\]+)"'
_FIRST_SCRIPT = "<script defer"


def translated(page: bytes, service_worker: bytes, translations: Translations) -> dict[str, bytes]:
    """Return one language's files, by their names below `web/`."""
    language, texts = translations.language, translations.for_page
    if language == SOURCE:
        return {PAGE: page, SERVICE_WORKER: service_worker}

    def translate(text: str) -> str:
        return texts.get(text, [text])[0]

    samples = [counts[0] if counts else None for counts in translations.plurals.samples]
    catalog = {"language": language, "direction": direction_of(language), "samples": samples, "texts": texts}
    script = b"self.raftchatCatalog=%b;\n" % orjson.dumps(catalog)
    name = versioned_name(f"{CATALOG}{language}.js", script)
    shown = (
        re.sub(HTML_TEXT, lambda text: html.escape(translate(text[0])), page.decode())
        .replace(f'<html lang="{SOURCE}" dir="ltr"', f'<html lang="{language}" dir="{direction_of(language)}"', 1)
        .replace(_FIRST_SCRIPT, f'{_FIRST_SCRIPT} src="web/{name}"></script>\n    {_FIRST_SCRIPT}', 1)
    )
    worker = re.sub(_WORKER_TEXT, lambda text: orjson.dumps(translate(text[1])).decode(), service_worker.decode())
    return {PAGE: shown.encode(), SERVICE_WORKER: worker.encode(), name: script}
