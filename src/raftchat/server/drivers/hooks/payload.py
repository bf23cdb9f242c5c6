"""Reads the body of a request to an incoming hook, also if a shell script has put its JSON together.

Whoever sends an alert seldom looks at the answer. So what can be read in only one way is taken, unlike elsewhere.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import suppress
from typing import Any
from urllib.parse import unquote_to_bytes

from raftchat.chat.errors import Refused
from raftchat.server.core.http.json_body import json_of
from raftchat.server.core.http.problems import Problem, refused_body
from raftchat.server.core.http.unknown_names import RESTRICTIONS, dropped_restriction
from raftchat.server.drivers.hooks.formats.discord import FILES

_FORM = re.compile(rb"(?:\w++=[^&]*+&){0,100}?payload=")
_BOUNDARY = re.compile(rb"--[^\r\n]{1,70}(?=\r\n)")
_PART_NAME = re.compile(rb'; *name=(?:"payload"|payload\b)')
_PARTS_MAX = 100
_FIELD_NAME = re.compile(rb'; *+name="?(\w{1,40})')
_FILE_NAME = re.compile(rb'; *+filename="([^"\r\n]{1,255})')
_DISCORD_FORM = re.compile(rb"(?:\w++=[^&]*+&){0,99}?(?:content|payload_json)=")
_DISCORD_FIELDS = ("content", "username", "avatar_url")
_WINDOWS_1252 = {0xDC00 + byte: bytes([byte]).decode("cp1252", "replace") for byte in range(128, 256)}
"""For bytes that are not UTF-8, as `surrogateescape` leaves them."""
_TOKEN = re.compile(
    r"""(?P<quote>["'])(?P<string>(?:(?!(?P=quote))[^\\]|\\.)*+)(?P<closed>(?P=quote))?"""
    r"|(?P<name>\w++)(?P<colon>\s*+:)?|,(?=\s*+[}\]])",
    re.DOTALL,
)
_IN_STRING = re.compile(r"""(\\["\\/bfnrt]|\\u[0-9a-fA-F]{4})|\\(')|(["\\])""")
_SETTING = r'"(?:username|channel|icon_emoji|icon_url|link_names|mrkdwn)"\s*:\s*(?:"[^"]{0,2000}"|\w{1,5})'
_BEFORE_TEXT = re.compile(rf'\s*\{{\s*(?:{_SETTING}\s*,\s*){{0,6}}"text"\s*:\s*"')
_AFTER_TEXT = re.compile(rf'"\s*+(?:,\s*+{_SETTING}\s*+){{0,6}}\}}\s*+\Z')


def payload_of(body: bytes) -> dict[str, Any]:
    """Content-Type is ignored, because curl calls every body a form. Raises Problem."""
    boundary = _BOUNDARY.match(body)
    if form := _FORM.match(body):
        body = body[form.end() :]
        # `curl -d 'payload={"text":"1+1 & more"}'` does not encode the field.
        if not (b'"' in body and body.rstrip().endswith(b"}")):
            body = unquote_to_bytes(body.partition(b"&")[0].replace(b"+", b" "))
    elif boundary:  # As of `curl -F`.
        parts = [part.partition(b"\r\n\r\n")[::2] for part in body.split(b"\r\n" + boundary[0], _PARTS_MAX)]
        if (field := next((content for head, content in parts if _PART_NAME.search(head)), None)) is not None:
            body = field
        elif message := _discord_message(*_fields_and_files(parts)):
            return message
    elif _DISCORD_FORM.match(body):
        return _discord_message(dict(_pairs(body)), [])
    try:
        return _object_of(body)
    except Problem as problem:
        if problem.code == "invalid_json" and boundary and not body.startswith(boundary[0]):  # The form has that part.
            advice = "The form needs JSON in `payload`. curl -F cuts it at a semicolon: use --form-string."
            raise Problem(problem.code, advice) from None
        raise


def _object_of(body: bytes) -> dict[str, Any]:
    """Return the body's JSON object, mended if necessary. Raises Problem."""
    try:
        payload = json_of(body)
    except Problem:
        if (payload := _mended(body)) is None:
            raise
    if type(payload) is not dict:
        raise refused_body(Refused("body_wrong_type", 'The payload must be a JSON object like {"text":"hello"}.'))
    return payload


def _fields_and_files(parts: list[tuple[bytes, bytes]]) -> tuple[dict[bytes, bytes], list[bytes]]:
    """Of a multipart form, its values by name, and the names of its files."""
    files = [found[1] for head, _ in parts if (found := _FILE_NAME.search(head))]
    return {found[1]: content for head, content in parts if (found := _FIELD_NAME.search(head))}, files


def _pairs(form: bytes) -> Iterator[tuple[bytes, bytes]]:
    for pair in form.split(b"&", _PARTS_MAX):
        name, _, value = pair.partition(b"=")
        yield name, unquote_to_bytes(value.replace(b"+", b" "))


def _discord_message(fields: dict[bytes, bytes], files: list[bytes]) -> dict[str, Any]:
    """Return the message of a form for Discord, from `payload_json` or from its fields. Empty for any other form."""
    if b"payload_json" in fields:
        message = _object_of(fields[b"payload_json"])
    elif b"content" in fields:
        message = {name: fields.get(name.encode(), b"").decode(errors="replace") for name in _DISCORD_FIELDS}
    else:
        return {}
    return message | {FILES: [{"name": name.decode(errors="replace")} for name in files]}


def _mended(body: bytes) -> Any:
    """None if it remains no JSON."""
    encoding = json.detect_encoding(body)
    text = body.decode(encoding, "surrogateescape" if "8" in encoding else "replace").translate(_WINDOWS_1252)
    for mend in (_with_usual_tokens, _with_quotes_escaped):
        with suppress(ValueError, RecursionError):
            # Unlike orjson, this takes line breaks and other control characters inside strings.
            return json.loads(mend(text), strict=False)
    return None


def _with_usual_tokens(text: str) -> str:
    """Mends single quotes, names without quotes, a comma before the end, and the backslash of `C:\\Users`."""

    def usual(token: re.Match[str]) -> str:
        if token["quote"]:
            return '"' + _escaped(token["string"]) + ('"' if token["closed"] else "")
        return f'"{token["name"]}":' if token["colon"] else token["name"] or ""

    return _TOKEN.sub(usual, text)


def _with_quotes_escaped(text: str) -> str:
    """Mends `{"text":"$OUTPUT"}`. Only with settings beside `text` is it certain where that ends."""
    before = _BEFORE_TEXT.match(text)
    after = before and _AFTER_TEXT.search(text, before.end())
    if not (before and after):
        return text
    return before[0] + _escaped(text[before.end() : after.start()]) + after[0]


def _escaped(string: str) -> str:
    return _IN_STRING.sub(lambda found: found[1] or found[2] or f"\\{found[3]}", string)


def refuse_dropped_restriction(payload: dict[str, Any]) -> None:
    """Raises Problem `body_unknown_member` if a message asks for fewer readers than a hook's post would get."""
    written = dropped_restriction(payload, ("thread_ts",), RESTRICTIONS | {"threadts"})
    if written is None and str(payload.get("response_type")).lower() == "ephemeral":
        written = "response_type"
    if written is not None:
        detail = f"The hook would ignore {written[:40]!r} and post for all. Leave it out, or check its spelling."
        raise Problem("body_unknown_member", detail, kind="invalid_body")
