"""`/openapi.json?portable=true`: the OpenAPI document, changed so that generators for typed languages can use it.

The plain document cannot have these changes: programs import its names and types from the clients that they generate.
"""

from __future__ import annotations

from typing import Any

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


def portable(document: Json) -> Json:
    """Return a copy without clashing names and patterns, with 64-bit numbers, and with one media type for each body."""
    copy: Json = _converted(document)
    components = copy["components"]
    components["schemas"] = {RENAMED.get(name, name): schema for name, schema in components["schemas"].items()}
    return copy


def _converted(value: Any) -> Any:
    if isinstance(value, list):
        return [_converted(each) for each in value]
    if not isinstance(value, dict):
        return value
    copy = {key: _converted(each) for key, each in value.items()}
    if "$ref" in copy:
        copy["$ref"] = _REFERENCES.get(copy["$ref"], copy["$ref"])
    if body := copy.get("requestBody"):
        # OpenAPI Generator sends only the first type, but imports the model of a form, which it does not write.
        body["content"] = dict([next(iter(body["content"].items()))])
    if isinstance(copy.get("pattern"), str):
        # Go cannot compile `\u0000` or a lookahead, and then refuses a valid answer.
        del copy["pattern"]
    types = copy["type"] if isinstance(copy.get("type"), list) else [copy.get("type")]
    if len([each for each in types if each != "null"]) > 1:
        # In Go, a union is a struct, and the generator would assign the bare default to it.
        copy.pop("default", None)
    # Without a format, generators take 32 bits, which is too little for IDs and sizes.
    if "number" in types:
        copy.setdefault("format", "double")
    elif "integer" in types:
        copy.setdefault("format", "int64")
    return copy
