"""What a raw mail becomes: its text in any encoding, its files, its quotes, and whether it is automatic."""

from __future__ import annotations

import base64
import io
import json
import subprocess
from email.message import EmailMessage
from random import Random

import pytest

from raftchat.mail_text.html_text import text_of_html
from raftchat.mail_text.markdown import line_as_markdown
from raftchat.mail_text.message import read_mail
from raftchat.mail_text.result import Order, ReadMail
from tests.support.raw_mails import ANN, answer, mail
from tests.support.repository import ROOT

TEXT_MAX_BYTES = 32 * 1024
SHORTENED = "… (shortened, see original.eml)"


def read(raw: EmailMessage | bytes, files_max_bytes: int = 10**6) -> ReadMail:
    return read_mail(io.BytesIO(bytes(raw)), Order(TEXT_MAX_BYTES, 9, files_max_bytes))[0]


def body(raw: EmailMessage | bytes) -> str:
    return read(raw).markdown.partition("\n\n")[2]


def own_and_quoted(raw: EmailMessage) -> tuple[str, str]:
    lines = body(raw).split("\n")
    at = len(lines) - read(raw).quoted_lines
    return "\n".join(lines[:at]).strip(), "\n".join(lines[at:])


@pytest.mark.parametrize(
    ("text", "codec", "label"),
    [
        ("Grüße, 5 €", "cp1252", "iso-8859-1"),
        ("Привет", "koi8-r", "KOI8-R"),
        ("すみません", "iso-2022-jp", "iso-2022-jp"),
        ("朱镕基", "gbk", "gb2312"),
        ("똠방각하", "cp949", "ks_c_5601-1987"),
        ("Grüße", "utf-7", "utf-7"),
        ("Grüße", "utf-8", "us-ascii"),
        ("Grüße", "cp1252", "x-unknown"),
        ("Grüße", "cp1252", "zlib"),
    ],
)
def test_text_subject_and_name_are_decoded_even_if_their_label_is_wrong(text: str, codec: str, label: str) -> None:
    encoded = text.encode(codec)
    word = b"=?%b?B?%b?=" % (label.encode(), base64.b64encode(encoded))
    raw = b"Subject: %b\nFrom: %b <a@b.example>\nContent-Type: text/plain; charset=%b\n\n%b"
    expected = f"**{text}**\nFrom: {text} <a@b.example>\n\n{text}"
    assert read(raw % (word, word, label.encode(), encoded)).markdown == expected


@pytest.mark.parametrize(
    "part", ["text/plain; charset={}\n\n", "text/html\n\n<meta charset={}>"], ids=["label", "meta"]
)
@pytest.mark.parametrize(("text", "codec"), [("Счёт", "cp1251"), ("許功蓋的", "big5"), ("表示ソフト", "iso-2022-jp")])
def test_raw_bytes_in_the_header_take_the_character_set_of_the_text(text: str, codec: str, part: str) -> None:
    head = f'Subject: {text}\nFrom: "{text}" <a@b.example>\nContent-Type: multipart/mixed; boundary=b\n\n'
    file = f'Content-Type: application/pdf; name="{text}.pdf"\n\n%PDF'
    made = read(f"{head}--b\nContent-Type: {part.format(codec)}{text}\n--b\n{file}\n--b--".encode(codec))
    assert made.markdown == f"**{text}**\nFrom: {text} <a@b.example>\n\n{text}"
    assert [file.name for file in made.files] == [f"{text}.pdf"]


def test_encoded_word_that_is_not_encoded_stays_legible() -> None:
    assert "Привет" in read("Subject: =?utf-8?Q?Привет?=\n\n".encode()).markdown


def test_file_name_with_a_garbled_label_is_read() -> None:
    raw = b"Content-Disposition: attachment; filename*=\xff''a.pdf\n\n%PDF"
    assert [file.name for file in read(raw).files] == ["a.pdf"]


def test_flowed_lines_are_joined() -> None:
    assert body(b"Content-Type: text/plain; format=flowed\n\none \ntwo\n> a \n> b\nend") == "one two\n> a b\nend"


@pytest.mark.parametrize(
    ("html", "text"),
    [
        ("<style>p{}</style><script>x()</script><p>a\n b<p>c<br>d &amp; e", "a b\n\nc\nd & e"),
        ("<ol><li>a<li>b</ol><ul><li><p>c</ul>", "1. a\n2. b\n\n- c"),
        ("<table><tr><td>a<td>b</tr><tr><td>c<td>d</table>", "a | b\nc | d"),
        ('<a href="https://evil.example">bank.example</a>', "bank.example (https://evil.example)"),
        ('<a href="https://a.example/">https://a.example</a> <a href="javascript:x()">b</a>', "https://a.example b"),
        ('<img src="https://t.example" width=1><img src="https://t.example" alt="Logo">', "[picture: Logo]"),
        ('<div style="display: none">a</div>b<blockquote>c<br>d</blockquote>e', "b\n\n> c\n> d\n\ne"),
        ("<pre>a\n  b</pre>", "a\n  b"),
        ("<div>" * 1000 + "deep", "deep"),
    ],
    ids=range(9),
)
def test_html_becomes_the_text_that_its_reader_sees(html: str, text: str) -> None:
    assert text_of_html(html).strip() == text


@pytest.mark.slow
def test_huge_html_is_read_only_as_far_as_a_message_needs() -> None:
    text = text_of_html("<p>word" * 1_000_000)
    assert (text.endswith(SHORTENED), len(text) < 300_000) == (True, True)


def test_plain_version_is_preferred_unless_it_is_a_stub() -> None:
    whole, stub = mail("The printer burns."), mail("Needs HTML.")
    for each in (whole, stub):
        each.add_alternative("<p>The <b>printer</b> burns brightly.", "html")
    assert (body(whole), body(stub)) == ("The printer burns.", "The printer burns brightly.")


def test_attached_mail_is_shown_with_its_files() -> None:
    inner, outer = mail("Inner", From="bo@b.example"), mail("See below")
    inner.add_attachment(b"%PDF", "application", "pdf", filename="../Übersicht\u202e.pdf")
    outer.add_attachment(inner)
    head = "From: bo@b.example\nSubject: Printer\nTo: support@example.org"
    assert body(outer) == f"See below\n\n---\nAttached mail\n{head}\n\nInner"
    assert [file.name for file in read(outer).files] == ["Übersicht.pdf"]


def test_attachment_cannot_pass_for_the_original() -> None:
    sent = mail()
    sent.add_attachment(b"From: boss@example.org", "application", "octet-stream", filename="Original.eml")
    assert [file.name for file in read(sent).files] == ["attached Original.eml"]


def test_files_beyond_the_limits_are_named_and_logos_go_first() -> None:
    many = mail()
    many.add_attachment(b"logo", "image", "png", disposition="inline", cid="<logo>")
    many.add_attachment(b"x" * 100, "application", "zip", filename="large.zip")
    for number in range(9):
        many.add_attachment(b"%d" % number, "text", "csv", filename=f"{number}.csv")
    made = read(many, files_max_bytes=50)
    assert [file.name for file in made.files] == [f"{number}.csv" for number in range(9)]
    assert made.markdown.endswith("(Only in original.eml: large.zip, picture.png)")


@pytest.mark.parametrize(
    "history",
    [
        "On 3 May 2026 Bo wrote:\n> old",
        "Am 03.05.2026 um 10:00 schrieb Bo <\nbo@b.example>:\n\n> old\n\n-- \nAnn",
        "-----Original Message-----\nFrom: Bo\nSent: Monday\nTo: Ann\n\nold",
    ],
)
def test_history_below_an_answer_is_one_quote_but_a_forward_has_none(history: str) -> None:
    own, quoted = own_and_quoted(answer(f"Thanks\n\n{history}", "2", "1"))
    assert own == "Thanks"
    assert "> old" in quoted
    assert all(line.startswith(">") for line in quoted.split("\n"))
    assert read(answer(f"Look\n\n{history}", "2", "1", Subject="Fwd: Printer")).quoted_lines == 0


def test_answer_below_a_long_quote_is_kept() -> None:
    own, quoted = own_and_quoted(answer("> old\n" * 10_000 + "No.", "2", "1"))
    assert (own, quoted) == ("> … (9994 more quoted lines are in the original)\n" + "> old\n" * 6 + "No.", "")


@pytest.mark.parametrize("piece", ["word\n", "@ü*", "a" * 1999 + "\n"], ids=range(3))
def test_long_text_and_history_fit_a_message_and_say_that_they_are_cut(piece: str) -> None:
    made = answer(piece * (40_000 // len(piece)) + "\n" + "> old\n" * 2000, "2", "1", Subject="Re: " + "*" * 400)
    assert len(read(made).markdown.encode()) <= TEXT_MAX_BYTES
    assert all(text.endswith(SHORTENED) for text in own_and_quoted(made))


@pytest.mark.parametrize(
    ("fields", "is_automatic"),
    [
        ({"Auto_Submitted": "auto-replied"}, True),
        ({"Auto_Submitted": "auto-generated", "In_Reply_To": "<0@x>"}, True),
        ({"Return_Path": "<>"}, True),
        ({"From": "MAILER-DAEMON@b.example"}, True),
        ({"X_Autoreply": "yes"}, True),
        ({"Subject": "Automatic reply: Printer"}, True),
        ({"Auto_Submitted": "auto-generated"}, False),
        ({"Auto_Submitted": "no", "In_Reply_To": "<0@x>"}, False),
        ({"Subject": "Out of office replies do not work", "Precedence": "list"}, False),
    ],
)
def test_automatic_replies_and_bounces_are_told_from_questions(fields: dict[str, str], is_automatic: bool) -> None:
    assert read(mail(**fields)).is_automatic is is_automatic


def test_heading_shows_the_real_address_and_where_answers_go() -> None:
    made = read(mail(From='"boss@example.org" <Eve@evil.example>', Reply_To=ANN))
    assert made.markdown.split("\n")[1:3] == ["From: “boss@example.org” <Eve@evil.example>", f"Reply-To: {ANN}"]
    assert made.sender == "eve@evil.example"


_SHOWN = """
import { json } from "node:stream/consumers";
import { childrenOf, parsed } from "./web/text/markdown.js";
import { markMentions } from "./web/text/mentions.js";
const textOf = (node) => typeof node === "string" ? node : node.text ?? childrenOf(node).map(textOf).join("");
const kinds = (node) => typeof node === "string" ? [] : [node.kind, ...childrenOf(node).flatMap(kinds)];
console.log(JSON.stringify((await json(process.stdin)).map((text) => {
  const tree = { kind: "text", blocks: parsed(text) };
  return [textOf(tree), kinds(tree), markMentions(parsed(text), ["bob", "all"], true)];
})));
"""


@pytest.mark.slow
def test_page_shows_any_line_as_it_was_written_without_style_or_mention() -> None:
    pieces = [*'**__~`\\[]()@#:.%|!<>"-/  aC', "@bob", "@all", "a@b.example", "https://a.example/x", "](", "~~", "ü"]
    random = Random(1)
    lines = ["x " + "".join(random.choices(pieces, k=random.randint(1, 9))) for _ in range(5000)]
    lines += ["# a", "```", "~~~a", "#bob", "|-|-|", "[bank](https://evil.example)", "![](https://evil.example)"]
    given = json.dumps([line_as_markdown(line) for line in lines])
    shown = subprocess.check_output(["node", "--input-type=module", "-e", _SHOWN], input=given, text=True, cwd=ROOT)
    for line, (text, kinds, mentions) in zip(lines, json.loads(shown), strict=True):
        assert (mentions, set(kinds) - {"text", "code", "link"}) == ([], set()), line
        # Brackets around a URL change, and its unsafe characters are encoded.
        assert "://" in line or text.replace(" ", "") == line.replace(" ", ""), line
        assert text.count("example") == line.count("example"), f"a link hides its target: {line}"
