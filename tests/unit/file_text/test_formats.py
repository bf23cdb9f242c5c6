"""The readers find the words of each format, and the cap keeps a long text findable."""

from __future__ import annotations

import io

import pytest

from raftchat.file_text import office, output, pdf, plain
from tests.support import sample_files
from tests.support.sample_files import zipped


def text_of(reader, data: bytes, max_bytes: int = 3000) -> output.Text:
    return output.parse(output.BEGUN + b"".join(output.capped(reader.pieces(io.BytesIO(data)), max_bytes)))


def test_pdf_gives_the_text_of_each_page() -> None:
    assert text_of(pdf, sample_files.pdf("Größe first", b"", "second")).beginning == "Größe first\nsecond"


def test_word_joins_the_runs_of_a_word_and_leaves_out_deleted_text_and_fields() -> None:
    body = (
        "<p><r><t>bud</t></r><r><t>get</t><tab/><t>e</t><noBreakHyphen/><t>mail</t></r>"
        "<del><r><delText>withdrawn</delText></r></del><r><instrText>PAGEREF</instrText></r></p>"
        "<Choice><p><t>box</t></p></Choice><Fallback><p><t>box</t></p></Fallback>"
    )
    members = {"word/footer1.xml": "<p><t>footer</t></p>", "word/document.xml": f"<d>{body}</d>"}
    data = zipped(members | {"word/styles.xml": "<p><t>style</t></p>"})
    assert text_of(office, data).beginning == "budget e-mail\nbox\nfooter"


def test_excel_gives_texts_and_numbers_but_no_formulas_or_numbers_of_shared_texts() -> None:
    cells = '<c t="s"><v>0</v></c><c><f>SUM(A1)</f><v>4711</v></c><c t="inlineStr"><is><t>inline</t></is></c>'
    strings = "<sst><si><t>東京</t><rPh><t>トウキョウ</t></rPh></si></sst>"
    data = zipped({"xl/worksheets/sheet1.xml": f"<w><row>{cells}</row></w>", "xl/sharedStrings.xml": strings})
    assert text_of(office, data).beginning == "東京\n4711 inline"


def test_powerpoint_gives_its_slides_in_order_and_then_their_notes() -> None:
    names = "notesSlides/notesSlide1", "slides/slide10", "slides/slide9", "slideLayouts/slideLayout1"
    data = zipped({f"ppt/{name}.xml": f"<a:p><a:t>{name.partition('/')[2]}</a:t></a:p>" for name in names})
    assert text_of(office, data).beginning == "slide9\nslide10\nnotesSlide1"


def test_open_document_gives_its_paragraphs_without_deleted_ones() -> None:
    deleted = "<text:tracked-changes><text:p>withdrawn</text:p></text:tracked-changes>"
    body = "<text:h>Title</text:h><text:p>bud<text:span>get</text:span><text:s/>plan</text:p>"
    assert text_of(office, zipped({"content.xml": f"<d>{deleted}{body}</d>"})).beginning == "Title\nbudget plan"


@pytest.mark.parametrize(
    ("inserted", "words"),
    [
        (
            "<office:annotation><dc:creator>Zoe</dc:creator><dc:date>2026-12-01T09:00:00</dc:date>"
            "<text:p>agreed</text:p></office:annotation>",
            ["agreed"],
        ),
        ("<draw:frame><svg:title>logo</svg:title><svg:desc>blue</svg:desc></draw:frame>", ["logo", "blue"]),
    ],
    ids=["comment", "picture"],
)
def test_open_document_keeps_a_word_apart_from_a_comment_or_picture_beside_it(inserted: str, words: list[str]) -> None:
    data = zipped({"content.xml": f"<text:p>budget{inserted}<text:date>today</text:date></text:p>"})
    assert text_of(office, data).beginning.split() == ["budget", *words, "today"]


@pytest.mark.parametrize(
    ("text", "encoding"),
    [
        *(("Müller;Größe;12 €", each) for each in ("utf-8", "utf-8-sig", "utf-16", "cp1252")),
        ("Société;Échéance;Crème brûlée à emporter", "cp1252"),
        ("Imię;Miejscowość;Łódź;Gdańsk;Zamówienie złożone", "cp1250"),
        ("Фамилия;Город;Иванов;Москва;Договор поставки оборудования", "cp1251"),
        ("名前,住所,電話番号,山田太郎,東京都の会議室を予約しました", "cp932"),
    ],
)
def test_text_is_decoded_as_spreadsheets_save_it(text: str, encoding: str) -> None:
    assert text_of(plain, text.encode(encoding)).beginning == text


@pytest.mark.parametrize("shift", range(3))
def test_long_text_in_utf_8_is_recognised_wherever_its_sample_ends(shift: int) -> None:
    assert text_of(plain, (" " * shift + "日本語" * 30_000).encode()).beginning.startswith("日本語日本語")


def test_binary_file_has_no_text() -> None:
    assert text_of(plain, b"\x7fELF\0\0word") == output.Text()


@pytest.mark.parametrize("max_bytes", range(300, 312))
def test_long_text_keeps_its_beginning_and_each_further_word_once(max_bytes: int) -> None:
    words = [f"größe{number}" for number in range(24)]
    text = text_of(office, sample_files.docx(*words, *["Größe1, (needle)."] * 500), max_bytes)
    assert ([*text.beginning.split(), *text.words], text.is_cut) == ([*words, "needle"], False)
    assert 180 < len(text.beginning.encode()) <= max_bytes * 2 // 3


def test_endless_text_is_read_only_up_to_the_cap() -> None:
    endless = (f"word{number}" for number in range(10**12))
    data = b"".join(output.capped(endless, 3000))
    assert 2000 < len(data) <= 3000
    assert output.parse(output.BEGUN + data).is_cut
