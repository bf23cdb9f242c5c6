"""The page, its catalog and the service worker are served in the browser's language, or in the chosen one."""

import re

import orjson
import polib
import pytest

from raftchat.languages.choice import PSEUDO, path_of
from raftchat.languages.po_file import key_of, load
from raftchat.server.drivers.routes import static
from tests.support.server.worker import running

GERMAN = {"Accept-Language": "de-AT,en;q=0.5"}


def catalogs_in(page):
    return re.findall(r'src="(web/assets/catalog-[^"]+)"', page.text)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("cookie", "language", "direction"),
    [("", "de", "ltr"), ("ar", "ar", "rtl"), ("../x", "de", "ltr"), ("ja; raft-chat-language=fr", "ja", "ltr")],
)
def test_the_page_names_only_its_own_catalog(shared, cookie, language, direction):
    page = shared.client.get("/", headers=GERMAN | {"Cookie": f"a=b; raft-chat-language={cookie}"})
    assert f'<html lang="{language}" dir="{direction}">' in page.text
    assert {"Accept-Language", "Cookie"} <= set(page.headers["vary"].split(", "))
    (catalog,) = catalogs_in(page)
    assert f'"language":"{language}"' in shared.client.get(catalog).text


def test_english_has_no_catalog(shared):
    assert catalogs_in(shared.client.get("/", headers=GERMAN | {"Cookie": "raft-chat-language=en"})) == []


@pytest.mark.slow
def test_a_worker_that_did_not_serve_the_page_has_its_catalog(shared, tmp_path):
    (catalog,) = catalogs_in(shared.client.get("/", headers=GERMAN))
    with running(tmp_path) as other:
        assert "immutable" in other.client.get(catalog).raise_for_status().headers["cache-control"]
        assert other.client.get("/web/assets/catalog-de.0123456789abcdef.js").status_code == 404


@pytest.mark.slow
def test_translations_are_escaped_in_the_page_and_the_service_worker(tmp_path, monkeypatch):
    hostile = '"><img src=x>\\'
    texts = {text: [hostile] for text in ("Sidebar", "Reload", "New message")}
    monkeypatch.setattr(static, "load", lambda language: load(language)._replace(for_page=texts))
    with running(tmp_path) as worker:
        page, script = (worker.client.get(path, headers=GERMAN) for path in ("/", "/web/service-worker.js"))
    assert (page.text.count("&quot;&gt;&lt;img"), "<img src=x" in page.text) == (2, False)
    assert b"t(%b)" % orjson.dumps(hostile) in script.content


@pytest.mark.slow
def test_the_first_catalog_has_the_texts_of_the_first_load_and_names_one_with_all_others(shared):
    page = shared.client.get("/", headers=GERMAN)
    main = shared.client.get(re.search(r"web/assets/main[^\"]+", page.text)[0]).text
    modules = {f"web/{name}" for name in re.findall(r'\$modules\["([^"]+)"\]\?\?=', main)} | {"web/loading/too-old.js"}
    entries = [each for each in polib.pofile(str(path_of(PSEUDO))) if modules & dict(each.occurrences).keys()]
    script = shared.client.get(*catalogs_in(page)).text
    rest = shared.client.get("/web/assets/" + re.search(r"catalog-de[^\"]+", script)[0]).text
    catalog, others = (orjson.loads(re.search(r"\{.*\}", each)[0]) for each in (script, rest))
    texts = load("de").for_page
    assert catalog["texts"].keys() == {key_of(each.msgctxt, each.msgid) for each in entries} & texts.keys()
    assert catalog["texts"] | others == texts
