"""PDFs, tables and logs that are read without leaving the chat."""

from __future__ import annotations

import re

import pytest
from playwright.sync_api import Locator, Page, Route, expect

from tests.browser import axe
from tests.browser.looks import looks_right
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import open_page, visit
from tests.support.nodes.cluster import Node
from tests.support.nodes.files import Person
from tests.support.waiting import wait_for

CELLS = "rows => rows.map(row => [...row.cells].map(cell => cell.textContent))"
IS_RED = "canvas => canvas.getContext('2d').getImageData(5, canvas.height - 5, 1, 1).data.join() === '255,0,0,255'"
SCAN = "BI/W 8/H 8/IM true/F[/AHx/CCF]/DP[null<</K -1/Columns 8/BlackIs1 true>>] ID FF001001> EI\n"
"""A square in the fax coding of scanners, for which pdf.js loads a decoder."""
OLD_BROWSER = """
  delete Promise.withResolvers, delete Promise.try, delete AbortSignal.any, delete URL.parse, delete Object.groupBy;
  delete Map.groupBy, delete Array.fromAsync, delete Response.prototype.bytes, delete Blob.prototype.bytes;
  delete ArrayBuffer.prototype.transfer, delete ArrayBuffer.prototype.transferToFixedLength;
  delete ReadableStream.prototype[Symbol.asyncIterator], delete globalThis.Float16Array, delete globalThis.Iterator;
"""


def pdf(pages: int, *, catalog: str = "", on_page: str = "", trailer: str = "", padding: int = 0) -> bytes:
    """A document whose pages each have a line of text, and a red square at the bottom left."""
    kids = " ".join(f"{3 + n} 0 R" for n in range(pages))
    font = "/Resources<</Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>>>>>"
    objects = [f"<</Type/Catalog/Pages 2 0 R{catalog}>>", f"<</Type/Pages/Count {pages}/Kids[{kids}]>>"]
    for n in range(pages):
        objects.append(f"<</Type/Page/Parent 2 0 R/MediaBox[0 0 595 842]{font}/Contents {3 + pages + n} 0 R{on_page}>>")
    for n in range(pages):
        content = f"BT/F 24 Tf 70 760 Td(Chapter {n + 1}.)Tj ET 1 0 0 rg 50 0 0 50 0 0 cm {SCAN}" + " " * padding
        objects.append(f"<</Length {len(content)}>>stream\n{content}\nendstream")
    body, table = "%PDF-1.4\n", f"xref\n0 {len(objects) + 1}\n0000000000 65535 f \n"
    for number, each in enumerate(objects, 1):
        table += f"{len(body):010} 00000 n \n"
        body += f"{number} 0 obj\n{each}\nendobj\n"
    end = f"trailer<</Size {len(objects) + 1}/Root 1 0 R{trailer}>>\nstartxref\n{len(body)}\n%%EOF"
    return (body + table + end).encode()


def opened(page: Page, node: Node, name: str, data: bytes) -> Locator:
    page.keyboard.press("Escape")
    with Person(node) as guest:
        posted = guest.post("/rooms/general", files={"file": (name, data)}).json()["ID"]
    page.locator(f'[data-id="{posted}"] .file-document a').first.press("Enter")
    reader = page.get_by_role("dialog", name=name)
    expect(reader).not_to_contain_text("Loading…")
    return reader


def requests_of(page: Page) -> list[str]:
    urls: list[str] = []
    page.context.on("request", lambda request: urls.append(request.url))
    return urls


@pytest.mark.sampled(group="short")
def test_long_pdf_is_fetched_and_drawn_only_near_the_screen(page: Page, node: Node) -> None:
    page.set_viewport_size({"width": 390, "height": 844})
    requested = requests_of(page)
    reader = opened(page, node, "plan.pdf", pdf(40, padding=70_000))
    expect(reader).to_contain_text("Chapter 1.")
    wait_for("a drawn page", lambda: reader.locator("canvas").first.evaluate(IS_RED), 20)
    assert sum("/files/" in url for url in requested) < 15
    looks_right(page)
    reader.get_by_text("Page 40 of 40").scroll_into_view_if_needed()
    expect(reader).to_contain_text("Chapter 40.")
    expect(reader).not_to_contain_text("Chapter 1.")
    assert page.request.delete(f"{node.url}/rooms/general/messages/{node.history('general')[0]['ID']}").ok
    expect(reader).to_be_hidden()


@pytest.mark.sampled(group="medium")
def test_unreadable_files_say_why(page: Page, node: Node) -> None:
    page.route("**/pdf.min.mjs", lambda route: route.abort())
    reader = opened(page, node, "cut.pdf", pdf(1)[:40])
    expect(reader.get_by_role("alert")).to_contain_text("could not be loaded")
    reader.get_by_role("button", name="Try again").click()
    expect(reader.get_by_role("alert")).to_contain_text("This PDF cannot be read")
    locked = pdf(1, trailer=f"/ID[(a)(a)]/Encrypt<</Filter/Standard/V 1/R 2/P -4/O({'o' * 32})/U({'u' * 32})>>")
    expect(opened(page, node, "locked.pdf", locked)).to_contain_text("protected by a password")
    expect(opened(page, node, "empty.log", b"")).to_contain_text("This file is empty")
    expect(opened(page, node, "binary.log", bytes(range(256)))).to_contain_text("This is not text")
    expect(opened(page, node, "quotes.csv", b'a,b\n"1,2\n3,4')).to_contain_text("quotes do not match")


def test_shown_files_run_no_script_and_request_nothing_that_they_name(page: Page, node: Node) -> None:
    """An alert, or a request that the page's policy refuses, fails every browser test."""
    requested, elsewhere = requests_of(page), node.url.replace("127.0.0.1", "localhost") + "/livez"
    actions = f"/AA<</O<</S/URI/URI({elsewhere})>>>>/Annots[<</Subtype/Link/Rect[0 0 595 842]"
    actions += "/A<</S/URI/URI(javascript:alert(1))>>>>]"
    document = pdf(1, catalog="/OpenAction<</S/JavaScript/JS(app.alert(1))>>", on_page=actions)
    opened(page, node, "a.pdf", document).get_by_text("Chapter 1.").click()
    markup = f"<script>alert(1)</script><img src={elsewhere} onerror=alert(1)>"
    for name in ("a.html", "a.csv"):
        expect(opened(page, node, name, markup.encode())).to_contain_text(markup)
    assert [url for url in requested if not url.startswith(node.url)] == []


@pytest.mark.sampled(group="short")
def test_tables_are_read_as_spreadsheets_save_them(page: Page, node: Node) -> None:
    text = 'Name;Price, net\r\n"Müller; Zoë";1,50\r\n;\r\n"two\nlines";2,00\r\n'
    rows = [["Name", "Price, net"], ["Müller; Zoë", "1,50"], ["two\nlines", "2,00"]]
    for data in (f"sep=;\n{text}".encode("utf-8-sig"), text.encode("utf-16"), f"Costs;\n\n{text}".encode("cp1252")):
        assert opened(page, node, "costs.csv", data).locator("tr").evaluate_all(CELLS) == rows
    looks_right(page)
    reader = opened(page, node, "towns.csv", "город\tкод\nОмск\t1".encode("cp1251"))
    expect(reader.locator("td")).to_have_text(["Омск", "1"])
    expect(reader.get_by_label("Encoding")).to_have_value("windows-1251")
    reader.get_by_label("Encoding").select_option(label="Western")
    expect(reader.locator("td")).to_have_text(["Îìñê", "1"])
    page.go_back()
    expect(reader).to_be_hidden()


@pytest.mark.sampled(group="short")
def test_old_table_is_legible_on_a_japanese_page_without_the_detector(new_context: NewContext, node: Node) -> None:
    page = visit(new_context(locale="ja-JP").pages[0], node)
    page.route("**/jschardet.min.js", lambda route: route.abort())
    reader = opened(page, node, "stock.csv", "果物,箱\r\n桃,3\r\nみかん,8\r\n".encode("shift_jis"))
    expect(reader.locator("td")).to_have_text(["桃", "3", "みかん", "8"])


def found(reader: Locator, query: str, status: str) -> Locator:
    reader.page.keyboard.press("Control+f")
    reader.page.keyboard.insert_text(query)
    reader.page.keyboard.press("Enter")
    expect(reader.get_by_role("search").get_by_role("status")).to_have_text(status)
    return reader.locator(".reader-hits button")


@pytest.mark.sampled(group="medium")
def test_search_ignores_accents_and_numbers_rows_as_a_spreadsheet_does(page: Page, node: Node) -> None:
    filler = f"Bern;{'x' * 200}\n\n" * 400
    table = f'sep=;\nOffices in Zürich\n\ncity;near Zürich\n;\nZürich;"two\nlines"\n{filler}ZÜRICH;last\n'
    reader = opened(page, node, "offices.csv", table.encode())
    hits = found(reader, "Zurich", "4 matches")
    expect(hits.locator("small")).to_have_text(["Row 1", "Row 3", "Row 5", "Row 806"])
    hits.last.click()
    expect(reader.locator(".reader-hit")).to_have_text("ZÜRICHlast")
    reader.get_by_role("button", name="All matches").click()
    hits.nth(2).click()
    expect(reader.locator(".reader-hit mark")).to_have_text("Zürich")


@pytest.mark.sampled(group="medium")
def test_search_finds_lines_rows_and_pages_in_all_parts(page: Page, node: Node) -> None:
    lines = [f"{n:099}" for n in range(1, 20_001)]
    lines[2], lines[14_999] = "Disk (a) is full", "the disk (a) is still full"
    reader = opened(page, node, "app.log", "\n".join(lines).encode())
    expect(reader).to_contain_text("Part 1 of 4")
    hits = found(reader, "disk (A)", "2 matches")
    expect(hits).to_have_text(["Line 3 Disk (a) is full", "Line 15,000 the disk (a) is still full"])
    looks_right(page)
    hits.last.click()
    expect(reader.locator("pre mark")).to_be_in_viewport()
    expect(reader.locator(".reader-hit")).to_have_text(lines[14_999])
    reader.get_by_role("button", name="All matches").click()
    expect(hits.last).to_be_focused()
    found(reader, "000", "First 200 matches")
    reader.get_by_role("button", name="Show more").click()
    expect(hits).to_have_count(400)

    table = "n,note\n" + "".join(f'{n},"{"word " * 40}\nend of {n}."\n' for n in range(2, 500))
    reader = opened(page, node, "notes.csv", table.encode())
    found(reader, "end of 480.", "1 match").filter(has_text="Row 480").click()
    expect(reader.locator(".reader-hit td").first).to_have_text("480")

    reader = opened(page, node, "plan.pdf", pdf(12))
    found(reader, "no such words", "Nothing found.")
    page.keyboard.press("Tab")
    found(reader, "chapter 11", "1 match").filter(has_text="Page 11").click()
    expect(reader.locator(".pdf-match")).to_have_text("Chapter 11.")
    expect(reader.locator(".pdf-match")).to_be_in_viewport()


@pytest.mark.sampled(group="short")
def test_pdf_is_drawn_without_the_functions_that_the_oldest_supported_browsers_lack(page: Page, node: Node) -> None:
    def with_old_functions(route: Route) -> None:
        answer = route.fetch()
        route.fulfill(response=answer, body=OLD_BROWSER + answer.text())

    page.context.route("**/polyfills-*.mjs", with_old_functions)
    page.add_init_script(OLD_BROWSER)
    page.reload()
    reader = opened(page, node, "plan.pdf", pdf(1))
    expect(reader).to_contain_text("Chapter 1.")
    wait_for("a drawn page", lambda: reader.locator("canvas").first.evaluate(IS_RED), 20)
    assert "native" not in page.workers[-1].evaluate("String(Promise.withResolvers)")


@pytest.mark.deep
def test_large_files_are_read_in_parts(page: Page, node: Node) -> None:
    requested = requests_of(page)
    reader = opened(page, node, "app.log.1", b"".join(b"%099d\n" % n for n in range(20_000)) + b"\x1b[31mthe\x1b[m end")
    reader.get_by_role("button", name="End").press("Enter")
    expect(reader).to_contain_text("the end")
    assert sum("/files/" in url for url in requested) == 3
    rows = [[str(n), ("word " * 40 + "\n") * 9] for n in range(50)]
    reader = opened(page, node, "notes.csv", ("n,note\n" + "".join(f'{n},"{note}"\n' for n, note in rows)).encode())
    first = reader.locator("tbody tr").evaluate_all(CELLS)
    reader.get_by_role("button", name="Next part").click()
    expect(reader.locator("table")).to_contain_text("49")
    assert first + reader.locator("tbody tr").evaluate_all(CELLS) == rows


@pytest.mark.sampled(group="medium")
def test_a_search_result_quotes_a_file_and_opens_it_at_that_place(page: Page, node: Node) -> None:
    lines = [f"line {n}" for n in range(500)]
    lines[300] = "the depot moves to Zürich in May"
    with Person(node) as guest:
        for name, data in (("minutes.txt", "\n".join(lines).encode()), ("book.pdf", pdf(3))):
            guest.post("/rooms/general", files={"file": (name, data)})
        wait_for("both are read", lambda: all(guest.get(f"/search?q={q}").json() for q in ("depot", "chapter")), 60)
    open_page(page, "search")
    page.fill("#search-text", "zurich")
    quote, reader = page.locator("#search-results .found-in-file"), page.locator("#reader")
    expect(quote).to_have_text(re.compile(r"minutes\.txt.*the depot moves to Zürich in May", re.S))
    assert not axe.is_there() or axe.complaints(page) == []
    quote.press("Enter")
    expect(reader.locator(".reader-hit mark")).to_have_text("Zürich")
    expect(reader.locator(".reader-hit")).to_be_in_viewport()
    page.keyboard.press("Escape")
    expect(quote).to_be_focused()

    page.fill("#search-text", '"chapter 3"')
    quote.filter(has_text="book.pdf").click()
    expect(reader.locator('[data-page="3"] .pdf-match')).to_be_in_viewport()
