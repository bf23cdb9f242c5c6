"""`POST /hooks/{id}/{secret}`: posts what a program would send to an incoming webhook of Slack."""

from __future__ import annotations

import asyncio
import hmac
import re
from itertools import chain, count
from typing import Any

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.addresses import URL_SIZE_MAX
from raftchat.chat.errors import Refused
from raftchat.chat.hooks.registry import Hook
from raftchat.chat.text import check_user
from raftchat.config import Config
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.former_requests import HOOK
from raftchat.server.core.access.identity import digest_of
from raftchat.server.core.access.respond import api_headers, text_headers
from raftchat.server.core.actions.posting import post_as_hook
from raftchat.server.core.actions.writing import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import read_body
from raftchat.server.core.http.idempotency import idempotency_key, key_parameter
from raftchat.server.core.http.problems import Problem, refused_body
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.slack_ts import parent_of
from raftchat.server.drivers.hooks.payload import payload_of
from raftchat.server.drivers.slack.conversion import to_message
from raftchat.server.jobs.outgoing.hook_status import hook_status, session_for
from raftchat.slack_text.emoji_names import emoji_of
from raftchat.slack_text.mrkdwn import string_of

HOOK_ID = api.path("id", api.INDEX | api.ID)

_NAME_SIZE_MAX_BYTES = 100
_SLACK_TS = re.compile(r"[0-9]{10}\.[0-9]{6}")


@api.Route(
    "POST /hooks/{id}/{secret}",
    "postToHook",
    "Post through an incoming hook, as to Slack",
    answers=api.answer({"const": "ok"}, "Committed", media_type="text/plain"),
    errors=(400, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "Needs no token. The body is JSON, or a form with the JSON as `payload`. Faults that shell scripts"
        " make, such as a line break inside a string, are mended. It becomes one message in Markdown,"
        " shortened if it is too long. A payload with nothing to read: 422 `message_empty`."
    ),
    parameters=lambda config: [
        HOOK_ID,
        api.path("secret", {"type": "string"}, "Shown once, when the hook is created."),
        key_parameter(config),
    ],
    body=api.json_body("SlackMessage"),
    access=api.Access.SECRET_URL,
)
async def _post_to_hook(services: Services, request: Request) -> Response:
    request.scope["path"] = "/hooks/{id}/{secret}"  # A fault logs the path, which must not reveal the secret.
    config = services.config
    key = idempotency_key(request.scope["headers"], config.key_size_max_bytes)
    # The hook may just have been created or removed through another node.
    await services.wait_current()
    # Before the body, so that no stranger makes a worker hold megabytes.
    hook = _active_hook(services, request)
    admit(services, Caller(session_for(services, hook), request.scope.get("client")))
    sent = await read_body(request.scope, request.receive, config.hook_body_size_max_bytes)
    # A large one would hold up the worker's other clients.
    is_large = len(sent) > config.message_size_max_bytes
    payload = await asyncio.to_thread(payload_of, sent) if is_large else payload_of(sent)
    message = await to_message(services, None, hook.key, payload)
    hook = _active_hook(services, request)
    if not message.markdown:
        raise refused_body(Refused("message_empty", "The payload has no text, blocks or attachments to show."))
    body = {
        "User": _author(services, string_of(payload.get("username")), hook.label),
        "Message": message.markdown,
        "ReplyTo": _parent(services, hook, string_of(payload.get("thread_ts"))),
    }
    await post_as_hook(services, hook.key, body, message.mentions, _hook_member(hook, payload), key)
    # Senders compare the body with exactly these two bytes.
    return Response(b"ok", media_type="text/plain", headers=text_headers(api_headers(services)))


def _active_hook(services: Services, request: Request) -> Hook:
    """Raises Problem."""
    hook = services.replica.state.hooks.by_id.get(whole_number(request.path_params["id"]) or 0)
    digest = digest_of(request.path_params["secret"].encode("latin-1")).hex()
    if hook is None or hook.url or not hmac.compare_digest(hook.secret, digest):
        raise Problem("hook_not_found")
    request.scope[HOOK] = hook.id
    if hook.stopped:
        advice = "An administrator can turn hooks on with `raft-chat hook outgoing --on`."
        raise Problem("hook_off", f"This hook is off, because the chat was restored from a backup. {advice}")
    if hook.key in services.replica.state.trash.rooms:
        raise Problem("room_in_trash")
    if hook_status(services, hook) != "active":
        raise Problem(
            "account_disabled", "The account that created this hook is disabled or external, or cannot see its room."
        )
    return hook


def _parent(services: Services, hook: Hook, thread_ts: str) -> int | None:
    """`thread_ts`: as Slack's API gives it, or an ID, which may have a fraction."""
    parent = parent_of(services.replica, hook.key, thread_ts) if _SLACK_TS.fullmatch(thread_ts) else None
    return parent or whole_number(thread_ts.partition(".")[0])


def _author(services: Services, *candidates: str) -> str:
    """The first valid name, changed so that nobody mistakes it for an account's."""
    names = (" ".join(_truncated(candidate, _NAME_SIZE_MAX_BYTES).split()) for candidate in candidates)
    name = next((name for name in names if _is_valid(name, services.config)), "Hook")
    variants = chain((name, f"{name} (hook)"), (f"{name} (hook {number})" for number in count(2)))
    return next(variant for variant in variants if services.replica.state.accounts.guards(variant) is None)


def _is_valid(name: str, config: Config) -> bool:
    try:
        check_user(name, config)
    except Refused:
        return False
    return True


def _truncated(text: str, size_max_bytes: int) -> str:
    return text.encode()[:size_max_bytes].decode(errors="ignore")


def _hook_member(hook: Hook, payload: dict[str, Any]) -> dict[str, Any]:
    member: dict[str, Any] = {"ID": hook.id}
    if icon := emoji_of(string_of(payload.get("icon_emoji"))):
        member["Icon"] = icon
    if (url := string_of(payload.get("icon_url"))).startswith(("https://", "http://")) and len(url) <= URL_SIZE_MAX:
        member["IconURL"] = url
    return member


@api.schemas
def _schemas(config: Config) -> Json:
    members = {
        "text": "Slack's mrkdwn. Beside `blocks`, it is shown only if one of them is unknown or has no words.",
        "blocks": "Block Kit. Pictures and buttons become links. Unknown blocks show their words.",
        "attachments": "Each becomes a quote, and its colour a dot.",
        "markdown_text": "Markdown, posted as it is.",
        "title": "Not part of Slack's format; Apprise sends it. It becomes a bold first line.",
        "message": "Not part of Slack's format; Apprise sends it. It is shown like `text`.",
        "link_names": "Whether a typed `@channel`, `@here` or `@all` is a mention. Missing: in `text` it is.",
        "username": "Missing: the hook's label. A name like an account's gets ` (hook)` appended.",
        "icon_emoji": "Becomes `Hook.Icon`.",
        "icon_url": "Becomes `Hook.IconURL`. The web client does not load it.",
        "thread_ts": "The message to reply to: its ID, or its `ts` from Slack's API.",
        "channel": "Ignored: a hook posts only to its room.",
    }
    properties = {name: {"description": text} for name, text in members.items()}
    return {"SlackMessage": {"type": "object", "properties": properties}}
