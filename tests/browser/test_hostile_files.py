"""Files with scripts, wrong types and odd names in a real browser: nothing runs, and each keeps its name."""

from __future__ import annotations

from playwright.sync_api import Page

from tests.support.nodes.cluster import Node
from tests.support.nodes.files import Person, path_of

SCRIPT = b"localStorage.ran = 1"
HTML = b"<html><script>%b</script>" % SCRIPT
SVG = b'<svg xmlns="http://www.w3.org/2000/svg" onload="%b"/>' % SCRIPT
PDF = b"%PDF-1.4\n1 0 obj<</Type/Catalog/OpenAction<</S/JavaScript/JS(app.alert(1))>>>>endobj\ntrailer<</Root 1 0 R>>"


def test_no_file_runs_in_the_origin_of_the_page(page: Page, node: Node) -> None:
    def shared(name: str, data: bytes, kind: str) -> str:
        with Person(node) as guest:
            assert guest.post("/rooms/a", files={"file": (name, data, kind)}).status_code == 201
        return node.url + path_of(data, name)

    page.goto(f"{node.url}/livez")  # The same origin, without the protection of the page's own policy.
    for name, data, kind, saved_as in (
        ("grün; it's 100%.html", HTML, "text/html", None),
        ("שלום.svg", SVG, "image/svg+xml", None),
        ("a.pdf", HTML + PDF, "application/pdf", None),
        ('a"b\nc\u202ed.xml', SVG, "video/a+xml", "a_b_c_d.xml"),  # The browser replaces what misleads.
    ):
        with page.expect_download() as download:
            page.evaluate("url => { location = url }", shared(name, data, kind))
        assert (download.value.suggested_filename, download.value.path().read_bytes()) == (saved_as or name, data)
    assert (
        page.evaluate("url => import(url).catch(() => 'refused')", shared("a.js", SCRIPT, "text/javascript"))
        == "refused"
    )
    for name, kind in (("a.txt", "text/plain"), ("b.html", "image/png")):
        page.goto(shared(name, HTML, kind))
        assert page.evaluate("[window.origin, document.contentType]") == ["null", kind]
    page.goto(f"{node.url}/livez")
    assert page.evaluate("localStorage.ran") is None
