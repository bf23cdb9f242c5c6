"""`scripts/catalogs.py` extracts marked texts, and reports those that cannot be translated."""

import polib
import pytest

from scripts.catalogs import Extraction, merge

IMPORT = 'import { t, tc, tn, tx } from "./i18n.js";\n'
WRONG_SCRIPTS = [
    'notice("Not sent.");',
    'const hint = "A program’s URL.";',
    'const label = on ? "Mute" : t("Unmute");',
    "html`<b>${name}</b> joined`;",
    'html`<a title="more"></a>`;',
    'html`<b>${isOn ? "on" : ""}</b>`;',
    "const line = `${count} unread`;",
    't("Hello {name}", { user });',
    't("Hello {name}");',
    "t(`Hello ${name}`);",
    't("See <b>this</b>", { b });',
    "date.toLocaleString();",
    'html`${t("One.")}\n${t("Two.")}`;',
]
WRONG_PYTHON = ['c.t("Hi {name}", user=1)', "c.t(text)", """f"{c.t('Hi')}" """]


def extract(root, script, python):
    for name, text in {"web/a.js": IMPORT + script, "src/a.py": python}.items():
        (root / name).parent.mkdir()
        (root / name).write_text(text)
    return Extraction(root)


@pytest.mark.slow
def test_each_unmarked_text_and_wrong_placeholder_is_reported_with_its_line(tmp_path):
    found = extract(tmp_path, "\n".join(WRONG_SCRIPTS), "\n".join(WRONG_PYTHON))
    assert [fault.partition(": ")[0] for fault in found.faults] == [
        *(f"web/a.js:{n}" for n, _ in enumerate(WRONG_SCRIPTS, 2)),
        *(f"src/a.py:{n}" for n, _ in enumerate(WRONG_PYTHON, 1)),
    ]


@pytest.mark.slow
def test_texts_reach_a_catalog_with_their_notes_and_keep_their_translations(tmp_path):
    script = """html`<p class="help bad">${on && html`<b>${/* Translators: A button. */ tc("verb", "Pin")}</b>`}</p>`;
        if (key === "Escape") send(/* untranslated */ "Bearer token");"""
    found = extract(tmp_path, script, '# Translators: An age.\nc.tn("{count} day", "{count} days", n)')
    catalog = polib.pofile('msgctxt "verb"\nmsgid "Pin"\nmsgstr "固定"\n\nmsgid "Gone"\nmsgstr "x"')
    catalog.metadata["Plural-Forms"] = "nplurals=1; plural=0;"
    merge(catalog, found.template())
    assert found.faults == []
    assert [(each.comment, each.msgid, each.msgstr_plural or each.msgstr) for each in catalog] == [
        ("A button.", "Pin", "固定"),
        ("An age.", "{count} day", {0: ""}),
    ]
