"""Changes the OpenAPI document for the generators of typed languages.

Only `/openapi.json?portable=true` has all changes: programs import the plain document's names from the clients that
they generate.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from raftchat.common.steps import Steps
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.shape import REFERENCE

RENAMED = {
    # In Go, `NewX` is the constructor of `X`.
    "NewAccount": "AccountInput",
    "NewBot": "BotInput",
    "NewHint": "HintInput",
    "NewHook": "HookInput",
    "NewInvite": "CreatedInvite",
    "NewMessage": "MessageInput",
    "NewPasskey": "PasskeyInput",
    "NewPassword": "PasswordInput",
    "NewProfile": "ProfileInput",
    "NewResetLink": "ResetLinkInput",
    "NewRetention": "RetentionInput",
    "NewRoomMember": "RoomMemberInput",
    "NewRoomRetention": "RoomRetentionInput",
    "NewScheduled": "ScheduledInput",
    # In typescript-fetch, `XRequest` holds the parameters of the operation `x`.
    "LoginRequest": "SocketLoginRequest",
    # typescript-fetch takes it for the browser's `File`, and makes it `any`.
    "File": "StoredFile",
}
"""The schemas of 0.4.0 whose names clash. A new schema gets a name that is free in both documents."""
_REFERENCES = {REFERENCE.format(name=old): REFERENCE.format(name=new) for old, new in RENAMED.items()}


def with_wide_numbers(document: Json) -> Steps[Json]:
    """Return a copy whose numbers have 64 bits. Generators would take 32, which is too little for IDs and sizes."""
    return _changed(document, _widen)


def portable(document: Json) -> Steps[Json]:
    """Return a copy without clashing names and patterns, with 64-bit numbers, and with one media type for each body."""
    copy: Json = yield from _changed((yield from with_wide_numbers(document)), _make_portable)
    components = copy["components"]
    components["schemas"] = {RENAMED.get(name, name): schema for name, schema in components["schemas"].items()}
    return copy


def _changed(value: Any, change: Callable[[Json], None]) -> Steps[Any]:
    """Return a deep copy of a list or a dict, with `change` applied to each dict in it."""
    copy = value.copy()
    for key, each in value.items() if isinstance(value, dict) else enumerate(value):
        if isinstance(each, (list, dict)):
            copy[key] = yield from _changed(each, change)
    if isinstance(copy, dict):
        change(copy)
        yield
    return copy


def _types_of(schema: Json) -> list[Any]:
    return schema["type"] if isinstance(schema.get("type"), list) else [schema.get("type")]


def _widen(schema: Json) -> None:
    if "number" in _types_of(schema):
        schema.setdefault("format", "double")
    elif "integer" in _types_of(schema):
        schema.setdefault("format", "int64")


def _make_portable(part: Json) -> None:
    if "$ref" in part:
        part["$ref"] = _REFERENCES.get(part["$ref"], part["$ref"])
    if body := part.get("requestBody"):
        # OpenAPI Generator sends only the first type, but imports the model of a form, which it does not write.
        body["content"] = dict([next(iter(body["content"].items()))])
    if isinstance(part.get("pattern"), str):
        # Go cannot compile `\u0000` or a lookahead, and then refuses a valid answer.
        del part["pattern"]
    if len([each for each in _types_of(part) if each != "null"]) > 1:
        # In Go, a union is a struct, and the generator would assign the bare default to it.
        part.pop("default", None)
