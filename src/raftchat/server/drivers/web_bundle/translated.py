"""Makes the files that differ by language: the page, the catalog that it names, and the service worker.

The page names its catalog, so that it loads beside the main script, and the service worker keeps it with the rest.
That catalog has only the texts of the first load. It names a second one, which is loaded beside the first chunk.

The server picks the language, so the catalog costs no round trip, and English no request. The catalog runs before the
modules, so their constants can be translated. The price is a reload when the language changes.
"""

from __future__ import annotations

import ast
import html
import re
from collections.abc import Mapping

import orjson

from raftchat.languages.choice import SOURCE, direction_of
from raftchat.languages.po_file import Translations, key_of
from raftchat.server.drivers.web_bundle.bundle import ASSETS, PAGE, SERVICE_WORKER, versioned_name

CATALOG = f"{ASSETS}catalog-"
"""How the name of a catalog begins. Its language follows."""
HTML_TEXT = r'(?<=>)[A-Z][^<>]*(?=<)|(?<=aria-label=")[^"]+'
"""The texts of the HTML files. They need no mark."""
_WORKER_TEXT = r'(?<=\bt\()"([^"\\]+)"'
_STRING = r""""(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'"""
_MARKED_TEXT = rf"t(?<!\wt)(?:c\(\s*({_STRING}),|x?n?\()((?:[\s+]*(?:{_STRING}))+)"
_FIRST_SCRIPT = "<script defer"


def translated(bundled: Mapping[str, bytes], service_worker: bytes, translations: Translations) -> dict[str, bytes]:
    """Return one language's files, by their names below `web/`. `bundled` is the result of `bundle`."""
    page, language, texts = bundled[PAGE], translations.language, translations.for_page
    if language == SOURCE:
        return {PAGE: page, SERVICE_WORKER: service_worker}

    def translate(text: str) -> str:
        return texts.get(text, [text])[0]

    samples = [counts[0] if counts else None for counts in translations.plurals.samples]
    first_load = [body for name, body in bundled.items() if name.endswith(".js") and name.encode() in page]
    needed = _keys_in(b"\n".join(first_load).decode())
    first = {key: forms for key, forms in texts.items() if key in needed}
    others = {key: forms for key, forms in texts.items() if key not in needed}
    rest = b"Object.assign(raftchatCatalog.texts,%b);delete self.$prelude;\n" % orjson.dumps(others)
    rest_name = versioned_name(f"{CATALOG}{language}.js", rest)
    catalog = {"language": language, "direction": direction_of(language), "samples": samples, "texts": first}
    prelude = f"./{rest_name.removeprefix(ASSETS)}"
    script = b"self.raftchatCatalog=%b;self.$prelude=%b;\n" % (orjson.dumps(catalog), orjson.dumps(prelude))
    name = versioned_name(f"{CATALOG}{language}.js", script)
    shown = (
        re.sub(HTML_TEXT, lambda text: html.escape(translate(text[0])), page.decode())
        .replace(f'<html lang="{SOURCE}" dir="ltr"', f'<html lang="{language}" dir="{direction_of(language)}"', 1)
        .replace(_FIRST_SCRIPT, f'{_FIRST_SCRIPT} src="web/{name}"></script>\n    {_FIRST_SCRIPT}', 1)
    )
    worker = re.sub(_WORKER_TEXT, lambda text: orjson.dumps(translate(text[1])).decode(), service_worker.decode())
    return {PAGE: shown.encode(), SERVICE_WORKER: worker.encode(), name: script, rest_name: rest}


def _keys_in(script: str) -> set[str]:
    """Return the catalog's keys for the marked texts in a script."""
    calls = re.findall(_MARKED_TEXT, script)
    return {key_of(_value_of(context), _value_of(text)) for context, text in calls}


def _value_of(literals: str) -> str:
    """Return the text of JavaScript strings that are joined by `+`."""
    return "".join(map(ast.literal_eval, re.findall(_STRING, literals)))
