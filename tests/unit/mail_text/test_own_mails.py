"""Mails that answer, bounce or contain one of the chat's own: nothing of that one is shown."""

from __future__ import annotations

import base64
import io
from email import message_from_bytes, policy
from email.message import EmailMessage
from typing import get_args
from urllib.parse import quote

import pytest

from raftchat.mail_text import own_mails
from raftchat.mail_text.message import read_mail
from raftchat.mail_text.result import Extent, Order
from tests.support.raw_mails import ANN, CHAT_URL, CODE, PRIVATE, RESET_URL, mail, own_mail

OWN = message_from_bytes(own_mail(), policy=policy.default)
TEXT, HTML = (OWN.get_body(kind).get_content() for kind in ("plain", "html"))
HEADING = f"**About a mail from this chat**\nFrom: {ANN}"
ANSWERING = {"In_Reply_To": OWN["Message-ID"], "Subject": f"Re: {OWN['Subject']}"}


def shown(raw: EmailMessage | bytes, extent: Extent = "whole") -> str:
    """Return the text between the heading and the note of a mail that must be recognised."""
    made, contents = read_mail(io.BytesIO(bytes(raw)), Order(32 * 1024, 9, 10**7, extent))
    assert (made.keeps_original, made.files, contents, made.quoted_lines) == (False, [], [], 0)
    assert not [each for each in (CODE, PRIVATE, "layoffs") if each in made.markdown]
    heading, *text, note = made.markdown.split("\n\n")
    assert (heading.startswith(HEADING), "original are left out" in note) == (True, True)
    return "\n\n".join(text)


def encoded(text: str, encoding: str, subtype: str = "plain", **fields: str) -> EmailMessage:
    made = mail(**fields)
    made.set_content(text, subtype, cte=encoding)
    return made


@pytest.mark.parametrize("encoding", ["8bit", "base64", "quoted-printable"])
@pytest.mark.parametrize("fields", [ANSWERING, {}], ids=["by its header", "by its link"])
@pytest.mark.parametrize(
    ("subtype", "quoted"),
    [
        ("plain", "On 9 Jan 2027 at 10:00, Acme wrote:\n" + "".join(f"> {line}\n" for line in TEXT.split("\n"))),
        ("plain", f"Feladó: Acme\nTárgy: {OWN['Subject']}\n\n{TEXT}"),
        ("plain", TEXT),
        ("plain", own_mail().decode()),
        ("html", f"<blockquote>{HTML}</blockquote>"),
        ("html", HTML.replace(">Acme<", "><")),
    ],
    ids=["marked", "copied", "bare", "source", "marked HTML", "bare HTML"],
)
def test_answer_keeps_only_the_words_above_its_quote(subtype: str, quoted: str, fields: dict, encoding: str) -> None:
    assert shown(encoded(f"I cannot log in.\n\n{quoted}", encoding, subtype, **fields)) == "I cannot log in."


def test_automatic_reply_loses_the_subject_which_names_a_private_room() -> None:
    text = f"I am away.\nYour mail {OWN['Subject']} is not read."
    assert shown(mail(text, Auto_Submitted="auto-replied", **ANSWERING)) == "I am away."


def test_own_mail_that_is_led_to_the_hook_shows_no_text() -> None:
    assert shown(mail("Something needs your attention.", Message_ID=OWN["Message-ID"])) == ""


@pytest.mark.parametrize("extent", get_args(Extent))
@pytest.mark.parametrize("encoding", ["8bit", "base64", "quoted-printable"])
@pytest.mark.parametrize("kind", ["message/rfc822", "text/rfc822-headers", "application/octet-stream"])
def test_attached_mail_is_found_also_where_the_parser_is_not_used(kind: str, encoding: str, extent: Extent) -> None:
    sent = mail("Undeliverable")
    sent.add_attachment(bytes(300_000), "application", "pdf")
    sent.add_attachment(own_mail(), "x", "y", cte=encoding, disposition="inline")
    assert shown(bytes(sent).replace(b"x/y", kind.encode()), extent) == "Undeliverable" * (extent != "header")


@pytest.mark.parametrize("encoding", ["base64", "quoted-printable"])
@pytest.mark.parametrize(
    "link",
    [
        RESET_URL,
        f"{CHAT_URL}/#//invite/{CODE}",
        f"{CHAT_URL}/#//confirm-mail/{CODE}",
        f"{CHAT_URL}/login/unsubscribe/7-{CODE}",
        f"https://scanner.example/?url={quote(RESET_URL, safe='')}",
        f"> {CHAT_URL}/#//re\n> set/{CODE[:9]}\n> {CODE[9:]}",
    ],
)
def test_secret_link_is_found_wherever_a_line_or_a_piece_ends(
    link: str, encoding: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(own_mails, "_PIECE_BYTES", 100)
    for indent in range(0, 80, 7):
        assert shown(encoded(f"Look\n{' ' * indent}{link}", encoding)) == "Look"


def test_link_is_found_in_utf_16_and_in_base64_within_base64() -> None:
    for content in (RESET_URL.encode("utf-16"), b"\n" + base64.encodebytes(RESET_URL.encode())):
        sent = mail("Look")
        sent.add_attachment(content, "application", "octet-stream", filename="a.msg")
        assert shown(sent) == "Look"


def test_similar_ids_and_links_of_other_programs_change_nothing() -> None:
    text = f"https://shop.example/reset/{CODE} https://shop.example/unsubscribe/7-{CODE} {CHAT_URL}/#/general/7"
    sent = mail(text, In_Reply_To=f"<{'0f' * 16}@example.org>")  # As Roundcube makes them.
    assert read_mail(io.BytesIO(bytes(sent)), Order(1000, 9, 0))[0].keeps_original
