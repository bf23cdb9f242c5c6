"""Reading a catalog: what is used, what is left out, and what a broken file gives."""

import pytest
from babel import Locale

from raftchat.languages import po_file
from raftchat.languages.catalog import Catalog
from raftchat.languages.choice import negotiate, offered, path_of

RUSSIAN = "nplurals=3; plural=(n%10==1 && n%100!=11 ? 0 : n%10>=2 && n%10<=4 && (n%100<10 || n%100>=20) ? 1 : 2);"
GERMAN = "nplurals=2; plural=(n != 1);"


def header(plurals=GERMAN):
    return f'msgid ""\nmsgstr "Plural-Forms: {plurals}\\n"\n\n'


def days(*forms):
    translations = "".join(f'msgstr[{n}] "{form}"\n' for n, form in enumerate(forms))
    return f'msgid "{{count}} day"\nmsgid_plural "{{count}} days"\n{translations}'


@pytest.fixture
def load(tmp_path, monkeypatch):
    def load(content):
        if content is not None:
            (tmp_path / "de.po").write_bytes(content if isinstance(content, bytes) else content.encode())
        return po_file.load("de")

    monkeypatch.setattr(po_file, "path_of", lambda language: tmp_path / "de.po")
    return load


def test_plural_forms_follow_the_catalogs_rule(load):
    catalog = Catalog(load(header(RUSSIAN) + days("{count} день", "{count} дня", "{count} дней")))
    assert [catalog.tn("{count} day", "{count} days", n) for n in (21, 3, 11)] == ["21 день", "3 дня", "11 дней"]


def test_a_form_may_omit_its_count_only_if_it_serves_no_larger_number(load):
    assert load(header() + days("ein Tag", "{count} Tage")).faults == []
    assert "without {count}" in load(header(RUSSIAN) + days("день", "{count} дня", "{count} дней")).faults[0]
    assert "needs 3 forms" in load(header(RUSSIAN) + days("{count} день", "{count} дня")).faults[0]


@pytest.mark.parametrize(
    "wrong",
    ["<b>Hallo</b>", "<b>{Name}</b>", "<b>{name}", "{name}", "<b>{name}</b><img src=x>", "<b>{name}</b> {name.x}"],
)
def test_a_translation_with_other_placeholders_or_tags_is_logged_and_left_out(load, wrong, caplog):
    found = load(f'{header()}msgid "<b>{{name}}</b>"\nmsgstr "{wrong}"\n\nmsgid "Yes"\nmsgstr "Ja"\n')
    assert (found.for_page, len(found.faults)) == ({"Yes": ["Ja"]}, 1)
    assert found.faults[0] in caplog.text


def test_missing_and_fuzzy_translations_are_english_and_no_faults(load):
    found = load(f'{header()}#, fuzzy\nmsgid "Yes"\nmsgstr "Nein"\n\nmsgid "No"\nmsgstr ""\n\n{days("ein Tag", "")}')
    assert (found.for_page, found.faults, Catalog(found).t("Yes")) == ({}, [], "Yes")


def test_a_catalog_that_was_saved_on_windows_is_read(load):
    assert load(f'\ufeff{header()}msgid "Yes"\nmsgstr "Ja"\n'.replace("\n", "\r\n")).for_page == {"Yes": ["Ja"]}


@pytest.mark.parametrize(
    "content",
    [
        *(None, "", b"\xff\0", header() + "<<<<<<< HEAD", header() + 'msgid "a"\nmsgid_plural "b"\nmsgstr['),
        *(header(f"nplurals=2; plural={rule};") for rule in ("n", "1/n", "exit()")),
    ],
)
def test_a_broken_or_missing_file_is_logged_and_gives_english(load, content, caplog):
    assert load(content).language == "en"
    assert "English is shown" in caplog.text


@pytest.mark.slow
@pytest.mark.parametrize("language", offered()[1:])
def test_each_plural_form_of_a_shipped_catalog_is_one_category_of_cldr(language):
    """The server goes by the catalog's rule, and the page by the browser's CLDR data."""
    category_of = Locale.parse(language, sep="-").plural_form
    samples = po_file.read(path_of(language), language).plurals.samples
    categories = [category for counts in samples for category in {category_of(n) for n in counts if n < 1000}]
    assert len(categories) == len(set(categories)) <= len(samples)


@pytest.mark.parametrize(
    ("accepted", "language"),
    [
        ("de-CH,de;q=0.9,en;q=0.8", "de"),
        ("en-GB,de", "en"),
        ("tlh, en;q=0.5, JA;q=0.7", "ja"),
        ("pt-PT", "pt-BR"),
        *((tag, "zh-Hans") for tag in ("zh", "zh-CN", "zh-SG", "zh-Hans-HK", "zh-HK,zh-CN;q=0.9,en;q=0.8")),
        *((tag, "en") for tag in ("zh-HK", "zh-tw", "zh-MO", "zh-Hant", "zh-Hant-CN")),
        ("zh-TW,zh;q=0.9,ja;q=0.8", "ja"),
        ("de;q=0, *, ../de, fr;q=x", "en"),
        ("", "en"),
    ],
)
def test_a_browser_gets_the_language_that_it_ranks_highest(accepted, language):
    assert negotiate(accepted) == language
