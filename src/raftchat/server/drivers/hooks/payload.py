"""Reads the body of a request to an incoming hook, also if a shell script has put its JSON together.

Whoever sends an alert seldom looks at the answer. So what can be read in only one way is taken, unlike elsewhere.
"""

from __future__ import annotations

import json
import re
from contextlib import suppress
from typing import Any
from urllib.parse import parse_qsl, unquote_to_bytes

import webencodings
from python_multipart.multipart import parse_options_header

from raftchat.chat.errors import Refused
from raftchat.chat.patterns import lazy_pattern
from raftchat.server.core.files.form_parts import whole_form
from raftchat.server.core.http.json_body import json_of
from raftchat.server.core.http.problems import Problem, refused_body
from raftchat.server.core.http.unknown_names import RESTRICTIONS, dropped_restriction
from raftchat.server.drivers.hooks.formats.discord import FILES

_FORM = re.compile(rb"(?:\w++=[^&]*+&){0,100}?payload=")
_BOUNDARY = re.compile(rb"--([^\r\n]{1,70})\r\n")
_FIELDS_MAX = 200
_DISCORD_FORM = re.compile(rb"(?:\w++=[^&]*+&){0,99}?(?:content|payload_json)=")
_DISCORD_FIELDS = ("content", "username", "avatar_url")
_TOKEN = lazy_pattern(
    r"""(?P<quote>["'])(?P<string>(?:(?!(?P=quote))[^\\]|\\.)*+)(?P<closed>(?P=quote))?"""
    r"|(?P<name>\w++)(?P<colon>\s*+:)?|,(?=\s*+[}\]])",
    re.DOTALL,
)
_IN_STRING = lazy_pattern(r"""(\\["\\/bfnrt]|\\u[0-9a-fA-F]{4})|\\(')|(["\\])""")
_SETTING = r'"(?:username|channel|icon_emoji|icon_url|link_names|mrkdwn)"\s*:\s*(?:"[^"]{0,2000}"|\w{1,5})'
_BEFORE_TEXT = lazy_pattern(rf'\s*\{{\s*(?:{_SETTING}\s*,\s*){{0,6}}"text"\s*:\s*"')
_AFTER_TEXT = lazy_pattern(rf'"\s*+(?:,\s*+{_SETTING}\s*+){{0,6}}\}}\s*+\Z')


def payload_of(body: bytes, content_type: str = "") -> dict[str, Any]:
    """Parse the body of a request to an incoming hook. Raises Problem.

    The media type in `content_type` is ignored, because curl calls every body a form. Its charset is used.
    """
    if form := _FORM.match(body):
        body = body[form.end() :]
        # `curl -d 'payload={"text":"1+1 & more"}'` does not encode the field.
        if not (b'"' in body and body.rstrip().endswith(b"}")):
            body = unquote_to_bytes(body.partition(b"&")[0].replace(b"+", b" "))
        return _object_of(body, content_type)
    fields, files = _form_of(body)
    if "payload" in fields:  # As of `curl -F`.
        try:
            return _object_of(fields["payload"], content_type)
        except Problem as problem:
            if problem.code != "invalid_json":
                raise
            advice = "The form needs JSON in `payload`. curl -F cuts it at a semicolon: use --form-string."
            raise Problem(problem.code, advice) from None
    if "payload_json" in fields:
        message = _object_of(fields["payload_json"], content_type)
    elif "content" in fields:
        message = {name: _text_of(fields.get(name, b""), content_type) for name in _DISCORD_FIELDS}
    else:
        return _object_of(body, content_type)
    return message | {FILES: [{"name": name} for name in files]}


def _form_of(body: bytes) -> tuple[dict[str, bytes], list[str]]:
    """The values by name, and the names of the files. Empty if the body is no form. Raises Problem."""
    try:
        if boundary := _BOUNDARY.match(body):
            parts = whole_form(body, boundary[1])
            files = [names.file_name for names, _ in parts if names.file_name]
            return {names.field: bytes(content) for names, content in parts}, files
        if _DISCORD_FORM.match(body):
            pairs = parse_qsl(body, keep_blank_values=True, max_num_fields=_FIELDS_MAX)
            return {name.decode(errors="replace"): value for name, value in pairs}, []
    except ValueError as error:
        raise Problem("invalid_json", f"The body is neither JSON nor a form: {str(error)[:200]}.") from None
    return {}, []


def _object_of(body: bytes, content_type: str) -> dict[str, Any]:
    """Return the body's JSON object, mended if necessary. Raises Problem."""
    try:
        payload = json_of(body)
    except Problem:
        if (payload := _mended(_text_of(body, content_type))) is None:
            raise
    if type(payload) is not dict:
        raise refused_body(Refused("body_wrong_type", 'The payload must be a JSON object like {"text":"hello"}.'))
    return payload


def _text_of(data: bytes, content_type: str) -> str:
    """Decode as UTF-8, or else by a byte order mark or the named charset."""
    # Some libraries name ISO-8859-1 for whatever bytes they are given.
    if not data.isascii():
        with suppress(UnicodeDecodeError):
            return data.decode("utf-8-sig")
    charset = parse_options_header(content_type)[1].get(b"charset", b"").decode("latin-1")
    # A log that a script has cut within a letter, or wrote in another encoding, must not cost the alert.
    text: str = webencodings.decode(data, webencodings.lookup(charset) or "utf-8", "replace")[0]
    return text


def _mended(text: str) -> Any:
    """Parse hand-written JSON after correcting its common mistakes. Returns None if it is still invalid."""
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
