"""JSON as shell scripts make it."""

from __future__ import annotations

import httpx2
import pytest

from raftchat.server.core.http.problems import Problem
from raftchat.server.drivers.hooks.payload import payload_of


@pytest.mark.parametrize(
    ("body", "text"),
    [
        (b'{"text":"backup failed:\nno space"}', "backup failed:\nno space"),
        (b'{"text":"a\tb\r\n\x1b[31mc\\nd"}', "a\tb\r\n\x1b[31mc\nd"),
        (b'payload={"text":"a\nb"}', "a\nb"),
        (b"payload=%7B%22text%22%3A%22a%0Ab%22%7D", "a\nb"),
        (rb'{"text":"C:\Users\me \d+ it\'s \u00fc \\"}', "C:\\Users\\me \\d+ it's ü \\"),
        (b'{"text":"a, ]", "list":[1,],\n}', "a, ]"),
        (b"{'text': 'say \"hi\"'}", 'say "hi"'),
        (b'{text: "it\'s: 1", mrkdwn: false}', "it's: 1"),
        (b'{"text":"cannot open "a.txt": gone"}', 'cannot open "a.txt": gone'),
        (b'{"username":"cron","text":"got {"a":"b","c":"d"}\n", "icon_emoji":":x:"}', 'got {"a":"b","c":"d"}\n'),
        ('{"text":"größe"}'.encode("utf-16"), "größe"),
        ('\ufeff{"text":"größe\n"}'.encode(), "größe\n"),
        (b'{"text":"\xc3\xbc cut \xc3"}', "ü cut \ufffd"),
        (rb'{"text":"cut \ud83d"}', "cut \ud83d"),
    ],
)
def test_faults_of_scripts_are_mended(body: bytes, text: str) -> None:
    assert payload_of(body)["text"] == text


IN_WINDOWS_1252 = [
    b'{"text":"gr\xfcn \x80"}',
    b"payload=%7B%22text%22%3A%22gr%FCn+%80%22%7D",
    b"content=gr%FCn+%80",
    httpx2.Request("POST", "/", files={"payload": (None, b'{"text":"gr\xfcn \x80"}')}).read(),
]
SHAPES = ["JSON", "form", "form for Discord", "multipart"]


@pytest.mark.parametrize("charset", ["windows-1252", '"ISO-8859-1"'])
@pytest.mark.parametrize("body", IN_WINDOWS_1252, ids=SHAPES)
def test_payload_is_decoded_by_the_charset_that_its_request_names(body: bytes, charset: str) -> None:
    assert "grün €" in payload_of(body, f"application/json; Charset={charset}").values()


@pytest.mark.parametrize("content_type", ["", "text/plain; charset=utf-8", "text/plain; charset=zlib"])
@pytest.mark.parametrize("body", IN_WINDOWS_1252, ids=SHAPES)
def test_payload_in_an_unnamed_encoding_loses_only_its_foreign_letters(body: bytes, content_type: str) -> None:
    assert "gr\ufffdn \ufffd" in payload_of(body, content_type).values()


@pytest.mark.parametrize("text", ["grün", "grün\n"])
def test_utf8_stays_utf8_whatever_charset_the_request_names(text: str) -> None:
    assert payload_of(f'{{"text":"{text}"}}'.encode(), "text/plain; charset=ISO-8859-1") == {"text": text}


def test_utf16_needs_no_byte_order_mark_if_the_request_names_it() -> None:
    assert payload_of('{"text":"a"}'.encode("utf-16-le"), "application/json; charset=utf-16") == {"text": "a"}


@pytest.mark.parametrize("filename", [None, "alert.json"])
def test_the_payload_may_be_a_part_of_a_form(filename: str | None) -> None:
    parts = {"payload2": (None, "x"), "payload": (filename, '{"text":"1+1\r\n\r\n--ü"}'), "last": (None, "y")}
    assert payload_of(httpx2.Request("POST", "/", files=parts).read()) == {"text": "1+1\r\n\r\n--ü"}


def test_form_for_discord_may_have_letters_that_are_not_percent_encoded() -> None:
    payload = payload_of("username=J%C3%BCrg&content=grün+1%2B1&avatar_url=".encode())
    assert (payload["username"], payload["content"]) == ("Jürg", "grün 1+1")


@pytest.mark.parametrize(
    "body",
    [
        b"--- disk full\r\nsince noon",
        b"",
        b"disk full",
        b'{"text":"cut',
        b'{"text":"a"',
        b"\x1f\x8b\x08\0\0",
        b"[" * 5000,
        b'{"a":"b"c"}',
    ],
)
def test_what_could_only_be_guessed_is_refused(body: bytes) -> None:
    with pytest.raises(Problem) as refused:
        payload_of(body)
    assert refused.value.code == "invalid_json"


def test_a_part_that_curl_has_cut_at_a_semicolon_gets_advice() -> None:
    with pytest.raises(Problem) as refused:
        payload_of(httpx2.Request("POST", "/", files={"payload": (None, '{"text":"a')}).read())
    assert "--form-string" in refused.value.detail
