"""Extracts the texts of the page and the server, and keeps the gettext catalogs in step with them."""

from __future__ import annotations

import ast
import io
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import click
import polib
from babel import Locale, UnknownLocaleError
from babel.messages.extract import extract
from babel.messages.plurals import get_plural

from raftchat.languages.choice import FOLDER, TEMPLATE, offered, path_of
from raftchat.languages.po_file import PLACEHOLDER, key_of, read
from raftchat.server.drivers.web_bundle.translated import HTML_TEXT

ROOT = Path(__file__).resolve().parents[1]
_ENGLISH_SCRIPTS = ("web/vendor/", "web/raftchat")
"""Other people's code, and the client for programs. The page translates the client's errors by their codes."""
_METHODS = ("t", "tc", "tn")
_HEADERS = {
    "Project-Id-Version": "raft-chat",
    "MIME-Version": "1.0",
    "Content-Type": "text/plain; charset=UTF-8",
    "Content-Transfer-Encoding": "8bit",
}
_WIDTH = 0
"""No wrapping: a text stays on one line, where grep finds it."""


class Extraction:
    """The marked texts below `root`, and what is wrong with them."""

    def __init__(self, root: Path) -> None:
        self.faults: list[str] = []
        self._root = root
        self._entries: dict[str, polib.POEntry] = {}
        self._read_scripts()
        for file in self._files("web/**/*.html"):
            for text in re.findall(HTML_TEXT, (root / file).read_text()):
                self._add(file, text, [])
        for file in self._files("src/**/*.py"):
            self._read_python(file)

    def template(self) -> polib.POFile:
        template = polib.POFile(wrapwidth=_WIDTH)
        template.header = "The texts of raft-chat. `make catalogs` generates this file."
        template.metadata = _HEADERS
        template.extend(self._entries.values())
        return template

    def _files(self, pattern: str) -> list[str]:
        return sorted(path.relative_to(self._root).as_posix() for path in self._root.glob(pattern))

    def _read_scripts(self) -> None:
        files = [file for file in self._files("web/**/*.js") if not file.startswith(_ENGLISH_SCRIPTS)]
        command = ["node", str(ROOT / "scripts/page_texts.mjs"), "--json", *files]
        if not (output := subprocess.run(command, cwd=self._root, stdout=subprocess.PIPE).stdout):
            raise click.ClickException("cannot read the page's scripts. `make quick-tools` installs what that needs.")
        found = json.loads(output)
        self.faults += found["faults"]
        for text in found["texts"]:
            self._add(**text)

    def _read_python(self, file: str) -> None:
        source = (self._root / file).read_bytes()
        if not re.search(rb"\.t[cn]?\(", source):
            return
        self.faults += (f"{file}:{fault}" for fault in _python_faults(source))
        found = extract(
            "python",
            io.BytesIO(source),
            {"t": (1,), "tc": ((1, "c"), 2), "tn": (1, 2)},
            comment_tags=["Translators:"],
            strip_comment_tags=True,
        )
        for _, texts, notes, context in found:
            text, plural = (texts, "") if isinstance(texts, str) else texts
            self._add(file, text, [" ".join(notes)] if notes else [], plural, context)

    def _add(self, file: str, text: str, notes: list[str], plural: str = "", context: str | None = None) -> None:
        forms = {0: "", 1: ""} if plural else {}
        # By this flag, Poedit and Weblate check the placeholders.
        flags = ["python-brace-format"] if re.search(PLACEHOLDER, text + plural) else []
        new = polib.POEntry(msgctxt=context, msgid=text, msgid_plural=plural, msgstr_plural=forms, flags=flags)
        entry = self._entries.setdefault(key_of(context, text), new)
        if entry.msgid_plural != plural:
            self.faults.append(f"{file}: {text!r} has another plural in {entry.occurrences[0][0]}")
        # Without line numbers, the catalogs change only when a text does.
        entry.occurrences = list(dict.fromkeys([*entry.occurrences, (file, "")]))
        entry.comment = "\n".join(dict.fromkeys([*entry.comment.splitlines(), *notes]))


def _python_faults(source: bytes) -> Iterator[str]:
    """Yield the line and the fault of each call that Babel cannot extract, or whose values do not fit its text."""
    tree = ast.parse(source)
    in_f_strings = {inner for node in ast.walk(tree) if isinstance(node, ast.JoinedStr) for inner in ast.walk(node)}
    for call in ast.walk(tree):
        if not (isinstance(call, ast.Call) and (method := getattr(call.func, "attr", "")) in _METHODS):
            continue
        texts = [each.value if isinstance(each, ast.Constant) else "" for each in call.args[: len(method)]]
        implied = {"count"} if method == "tn" else set()
        wanted = set(re.findall(PLACEHOLDER, str(texts))) - implied
        if not all(texts) or call in in_f_strings:
            yield f"{call.lineno}: a marked text must be a string literal, and stand outside f-strings"
        elif wanted != {each.arg for each in call.keywords} - implied:
            yield f"{call.lineno}: the text needs exactly the values {{{', '.join(sorted(wanted))}}}"


def merge(catalog: polib.POFile, template: polib.POFile) -> None:
    """Give a catalog the template's texts, in its order. Translations of texts that are gone are dropped."""
    known = {(each.msgctxt, each.msgid, each.msgid_plural): each for each in catalog if not each.obsolete}
    forms = int(re.findall(r"\d", catalog.metadata["Plural-Forms"])[0])
    catalog[:] = polib.pofile(str(template))
    for entry in catalog:
        if old := known.get((entry.msgctxt, entry.msgid, entry.msgid_plural)):
            entry.msgstr, entry.msgstr_plural, entry.tcomment = old.msgstr, old.msgstr_plural, old.tcomment
            entry.flags = [*(["fuzzy"] if old.fuzzy else []), *entry.flags]
        elif entry.msgid_plural:
            entry.msgstr_plural = dict.fromkeys(range(forms), "")


def catalog_faults(path: Path) -> list[str]:
    try:
        return read(path, path.stem).faults
    except (OSError, ValueError, ZeroDivisionError) as error:
        return [str(error)]


def _merged(language: str, template: polib.POFile) -> polib.POFile:
    if faults := [each for each in catalog_faults(path_of(language)) if not each.startswith("line ")]:
        raise click.ClickException(f"cannot read the catalog of {language}: {faults[0]}")
    catalog = polib.pofile(str(path_of(language)), wrapwidth=_WIDTH)
    merge(catalog, template)
    return catalog


@click.group(help=__doc__)
def main() -> None:
    pass


@main.command()
def update() -> None:
    """Put the source's texts into the template and all catalogs."""
    template = Extraction(ROOT).template()
    template.save(str(FOLDER / TEMPLATE))
    for language in offered()[1:]:
        _merged(language, template).save()


@main.command()
def check() -> None:
    """Report unmarked texts and wrong placeholders."""
    found = Extraction(ROOT)
    if str(found.template()) != (FOLDER / TEMPLATE).read_text():
        found.faults.append("the texts have changed: run `make catalogs`")
    for path in sorted(FOLDER.glob("*.po*")):
        found.faults += (f"{path.name}: {fault}" for fault in catalog_faults(path))
    sys.exit("\n".join(found.faults) or None)


@main.command()
@click.argument("languages", nargs=-1, type=click.Choice(offered()[1:]))
def missing(languages: tuple[str, ...]) -> None:
    """List the texts without a translation."""
    template = Extraction(ROOT).template()
    for language in languages or offered()[1:]:
        lacking = [each.msgid for each in _merged(language, template) if not each.translated()]
        print(f"{language}: {len(lacking):,} of {len(template):,} texts are missing", *lacking, sep="\n  ")


@main.command()
@click.argument("language")
def new(language: str) -> None:
    """Create an empty catalog for a tag such as nl or pt-PT."""
    try:
        locale = Locale.parse(language.replace("-", "_"))
    except ValueError, UnknownLocaleError:
        raise click.BadParameter("expected a language tag that CLDR knows, such as nl or pt-PT") from None
    if (path := path_of(str(locale))).exists():
        raise click.ClickException(f"{path} exists already")
    catalog = polib.POFile(wrapwidth=_WIDTH)
    catalog.header = f"raft-chat in {locale.english_name}."
    catalog.metadata = {**_HEADERS, "Language": str(locale), "Plural-Forms": get_plural(locale).plural_forms}
    merge(catalog, Extraction(ROOT).template())
    catalog.save(str(path))
    print(f"created {path.relative_to(ROOT)}")


if __name__ == "__main__":
    main()
