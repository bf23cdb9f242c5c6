"""`POST /hooks/{id}/{secret}`: posts what a program would send to Slack, Discord or Teams, an event, or a mail."""

from __future__ import annotations

import asyncio
import hmac
import re
from collections.abc import Mapping
from itertools import chain, count
from typing import Any

import orjson
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.addresses import URL_SIZE_MAX
from raftchat.chat.conversation.emoji_names import emoji_of
from raftchat.chat.errors import Refused
from raftchat.chat.hooks.registry import Hook
from raftchat.chat.text import check_user
from raftchat.config import Config
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.former_requests import HOOK
from raftchat.server.core.access.identity import digest_of
from raftchat.server.core.access.respond import api_headers, json_response, no_content, text_headers
from raftchat.server.core.actions.new_post import Draft, NewPost, asks_to_confirm, reply_to
from raftchat.server.core.actions.posting import post_as_hook
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import MAIL_TYPE, read_body
from raftchat.server.core.http.idempotency import idempotency_key, key_parameter
from raftchat.server.core.http.problems import KINDS, Kind, Problem, declare, refused_body
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.slack_ts import parent_of
from raftchat.server.drivers.hooks.formats.cards import Rendered
from raftchat.server.drivers.hooks.formats.choice import (
    DISCORD,
    FORMATS,
    Format,
    certain_format_of,
    delivery_of,
    format_of,
    left_out_by_slack,
    sender_of,
)
from raftchat.server.drivers.hooks.formats.discord import message_object
from raftchat.server.drivers.hooks.mail import post_mail
from raftchat.server.drivers.hooks.misdirected import refuse_misdirected
from raftchat.server.drivers.hooks.payload import payload_of, refuse_dropped_restriction
from raftchat.server.drivers.hooks.request_log import RequestLogs
from raftchat.server.drivers.hooks.urgent import escalated, remember
from raftchat.server.drivers.slack.conversion import to_message
from raftchat.server.jobs.outgoing.hook_status import hook_status, session_for
from raftchat.slack_text.markdown import shortened
from raftchat.slack_text.mrkdwn import string_of

HOOK_ID = api.path("id", api.INDEX | api.ID)

declare("hook_suspended", Kind(403, False, "The hook's creator has not confirmed it since their password was reset."))

_NAME_SIZE_MAX_BYTES = 100
_SLACK_TS = re.compile(r"[0-9]{10}\.[0-9]{6}")
_SLACK = "slack"
_REASONS = {
    "message_empty": "The payload has nothing to show in a format that hooks know.",
    "body_wrong_type": "The payload is not a JSON object.",
    "invalid_json": "The body is neither JSON nor a form with JSON in `payload`.",
    "body_unknown_member": "The payload asks for what a hook cannot do, such as a private message or a dry run.",
    "message_not_found": "`thread_ts` or `thread_id` names no message of the hook's room.",
    "body_too_large": "The body is too large.",
    "file_too_large": "The mail is above the limit for mails, `--max-upload`, or retention's `MaxFileBytes`.",
    "not_found": f"After its secret, a hook's URL may have only /{', /'.join([_SLACK, *FORMATS])}.",
    "account_disabled": "The account that created this hook is disabled or external, or cannot see its room.",
}
"""The log's texts for those error codes whose general meaning would tell a hook's owner too little."""
_ANSWERS = {
    **api.answer(
        {"const": "ok"},
        "Committed, unless `wait` asks for Discord's JSON",
        headers=api.INDEX_HEADER,
        media_type="text/plain",
    ),
    **api.answer({"type": "string"}, "A forge's event that is not shown", status=202, media_type="text/plain"),
    "204": api.COMMITTED["204"] | {"description": "Committed, with Discord's format"},
}


def _route(path: str, operation_id: str, summary: str, description: str, *parameters: Json) -> api.Route:
    return api.Route(
        f"POST {path}",
        operation_id,
        summary,
        answers=_ANSWERS,
        errors=(400, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
        description=description,
        parameters=lambda config: [
            HOOK_ID,
            api.path("secret", {"type": "string"}, "Shown once, when the hook is created."),
            *parameters,
            api.flag("wait", "With Discord's format: answer with the message."),
            api.query("thread_id", {"type": "string"}, "The ID of the message to reply to. `thread_ts` comes first."),
            api.query("thread_ts", {"type": "string"}, "As in Slack's payload."),
            api.query("channel", {"type": "string"}, "As in Slack's payload."),
            key_parameter(config),
        ],
        body=api.json_body("SlackMessage"),
        access=api.Access.SECRET_URL,
        is_lenient=True,
    )


@_route(
    "/hooks/{id}/{secret}",
    "postToHook",
    "Post through an incoming hook, as to Slack",
    "Needs no token. The body is JSON, or a form with the JSON as `payload`. Faults that shell scripts make, such as a"
    " line break inside a string, are mended. It becomes one message in Markdown, shortened if it is too long. If it"
    " has nothing to show in Slack's format, it is read as a message for Discord, an event of GitHub or GitLab, or"
    " Alertmanager's alerts. A card for Teams is read as one. A payload with nothing to read: 422 `message_empty`."
    f"\n\nWith `Content-Type: {MAIL_TYPE}`, the body is a raw mail. It is posted with its attachments and its original"
    " as files, in the thread of the room's mail that it answers, and only once. One that answers or contains a mail"
    " of the chat is posted without its quote and files. The query is ignored. A mail that is too large gets 413"
    " `file_too_large`; after any other error, keep the mail and try again.",
)
@_route(
    "/hooks/{id}/{secret}/{format}",
    "postToHookInFormat",
    "Post through an incoming hook in a given format",
    "Like the hook's plain URL, but the payload is read only in this format.",
    api.path("format", {"enum": [_SLACK, *FORMATS]}, "`github` is also for Gitea and Forgejo."),
)
async def _post_to_hook(services: Services, request: Request) -> Response:
    request.scope["path"] = "/hooks/{id}/{secret}"  # A fault logs the path, which must not reveal the secret.
    try:
        return await _post(services, request)
    except Problem as problem:
        # Not without the secret, or strangers could fill the log.
        if (hook := _hook_of(services, request)) is not None:
            RequestLogs.of(services).note(hook.id, "refused", _reason(problem, request.path_params.get("format")))
        raise


async def _post(services: Services, request: Request) -> Response:
    config, logs = services.config, RequestLogs.of(services)
    key = idempotency_key(request.scope["headers"], config.key_size_max_bytes)
    # The hook may just have been created or removed through another node.
    await services.wait_current()
    # Before the body, so that no stranger makes a worker hold megabytes.
    hook = _active_hook(services, request)
    admit(services, Caller(session_for(services, hook), request.scope.get("client")))
    content_type = request.headers.get("content-type", "")
    if content_type.lower().startswith(MAIL_TYPE):
        author = _author(services, hook.label, "Mail")
        is_new = await post_mail(services, request, lambda: _active_hook(services, request), author, key)
        logs.note(hook.id, "posted" if is_new else "repeated", "Mail")
        return _text(services, "ok")
    sent = await read_body(request.scope, request.receive, config.hook_body_size_max_bytes)
    # A large one would hold up the worker's other clients.
    is_large = len(sent) > config.message_size_max_bytes
    payload = await asyncio.to_thread(payload_of, sent, content_type) if is_large else payload_of(sent, content_type)
    format, message = await _read(services, request, hook, payload, is_large=is_large)
    is_message = format is None or format.is_message
    if is_message:
        refuse_dropped_restriction(payload)
    hook = _active_hook(services, request)
    what = f"{format.name if format else 'Slack'} {message.event}".rstrip()
    if not message.markdown:
        if not message.event:
            raise refused_body(Refused("message_empty", "The payload has no text, blocks or attachments to show."))
        logs.note(hook.id, "skipped", what)
        # Forges turn a hook off that keeps failing.
        return _text(services, f"Skipped: the chat does not show {what}.", 202)
    wishes: list[Mapping[str, Any]] = [request.query_params, payload] if is_message else [request.query_params]
    for channel in (value for wish in wishes for name, value in wish.items() if name.lower() == "channel"):
        await refuse_misdirected(services, hook, channel)
    threads = (*(wish.get("thread_ts") for wish in wishes), request.query_params.get("thread_id"))
    thread = next((each for each in threads if each), None)
    author, parent = _author_of(services, request, hook, format, payload), _parent(services, hook, thread)
    if key is None and format and (delivery := delivery_of(request.headers, payload)):
        # One event goes to several hooks under one ID, and GitLab gives it to the events that it causes too.
        content = {"User": author, "ReplyTo": parent, "Message": message.markdown}
        key = digest_of(orjson.dumps([hook.secret, delivery, content])).hex().encode()
    members = {
        "Hook": _hook_member(hook, format, payload),
        "Confirm": is_message and asks_to_confirm(services, payload),
    }
    escalation = escalated(services, hook, payload, Draft(message.markdown, message.mentions, members))
    posted = await post_as_hook(services, hook.id, hook.key, NewPost(escalation.draft, reply_to(parent), author), key)
    await remember(services, escalation)
    what += escalation.remark
    if "\ufffd" in message.markdown:
        what += ", with \ufffd for bytes that were not UTF-8"
    logs.note(hook.id, "repeated" if posted.before else "posted", what)
    if format is not DISCORD:
        return _text(services, "ok")  # Senders compare the body with exactly these two bytes.
    if request.query_params.get("wait", "").lower() in ("true", "1"):
        return json_response(services, message_object(posted, hook.id, author, message.markdown))
    return no_content(services)


async def _read(
    services: Services, request: Request, hook: Hook, payload: dict[str, Any], *, is_large: bool
) -> tuple[Format | None, Rendered]:
    """Return the payload's format, which is None for Slack's, and its message. Raises Problem."""
    named, headers = request.path_params.get("format"), request.headers
    size_max_bytes = services.config.message_size_max_bytes
    format = None if named else certain_format_of(headers, payload)
    if format is None and named in (None, _SLACK):
        # Slack's comes first: Grafana's alerts resemble Alertmanager's, but hooks have always posted their `message`.
        slack = await to_message(services, None, hook.key, payload)
        if slack.markdown or named or (format := format_of(headers, payload)) is None:
            note = slack.markdown and left_out_by_slack(payload)
            markdown = shortened(f"{slack.markdown}\n\n{note}", size_max_bytes) if note else slack.markdown
            return None, Rendered(markdown, mentions=slack.mentions)
    elif (format := format or FORMATS.get(named or "")) is None:
        raise Problem("not_found", _REASONS["not_found"])
    elif not format.matches(headers, payload):
        raise refused_body(Refused("message_empty", f"The request does not have {format.name}'s format."))
    message = await asyncio.to_thread(format.render, headers, payload) if is_large else format.render(headers, payload)
    return format, message._replace(markdown=shortened(message.markdown, size_max_bytes, is_cut=message.is_cut))


def _author_of(services: Services, request: Request, hook: Hook, format: Format | None, payload: dict[str, Any]) -> str:
    if format is None or format.is_message:
        return _author(services, string_of(payload.get("username")), hook.label)
    return _author(services, hook.label, sender_of(request.headers, format))


def _text(services: Services, text: str, status: int = 200) -> Response:
    return Response(text, status, media_type="text/plain", headers=text_headers(api_headers(services)))


def _reason(problem: Problem, format: str | None) -> str:
    """Why a request was refused, for the hook's log. The problem's own detail may quote the request."""
    meaning = KINDS[problem.code if problem.code in KINDS else "invalid_body"].meaning.partition("\n")[0]
    reason = _REASONS.get(problem.code, meaning)
    if problem.code == "message_empty" and format in (_SLACK, *FORMATS):
        reason = f"The payload has nothing to show in the format /{format}. Check the end of the hook's URL."
    return f"{problem.status} {problem.code}: {reason}"


def _hook_of(services: Services, request: Request) -> Hook | None:
    """The incoming hook whose ID and secret the path has."""
    hook = services.replica.state.hooks.by_id.get(whole_number(request.path_params["id"]) or 0)
    digest = digest_of(request.path_params["secret"].encode("latin-1")).hex()
    return hook if hook is not None and not hook.url and hmac.compare_digest(hook.secret, digest) else None


def _active_hook(services: Services, request: Request) -> Hook:
    """Return the path's hook if it may post now. Raises Problem."""
    if (hook := _hook_of(services, request)) is None:
        raise Problem("hook_not_found")
    request.scope[HOOK] = hook.id
    if hook.stopped:
        advice = "An administrator can turn hooks on with `raft-chat hook outgoing --on`."
        raise Problem("hook_off", f"This hook is off, because the chat was restored from a backup. {advice}")
    if hook.key in services.replica.state.trash.rooms:
        raise Problem("room_in_trash")
    if services.replica.state.suspensions.has(GrantKind.HOOK, hook.id):
        advice = f"They can confirm it under Settings › Account, or with `raft-chat user confirm hook-{hook.id}`."
        raise Problem("hook_suspended", f"This hook is suspended, because its creator's password was reset. {advice}")
    if hook_status(services, hook) != "active":
        raise Problem("account_disabled", _REASONS["account_disabled"])
    return hook


def _parent(services: Services, hook: Hook, given: Any) -> int | None:
    """`given`: a `ts` as Slack's API gives it, or an ID, which may have a fraction. Raises Problem."""
    if given is None:
        return None
    ts = string_of(given)
    parent = parent_of(services.replica, hook.key, ts) if _SLACK_TS.fullmatch(ts) else None
    if (parent := parent or whole_number(ts.partition(".")[0])) is None:
        raise Problem("message_not_found", _REASONS["message_not_found"])
    return parent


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


def _hook_member(hook: Hook, format: Format | None, payload: dict[str, Any]) -> dict[str, Any]:
    member: dict[str, Any] = {"ID": hook.id}
    if icon := emoji_of(string_of(payload.get("icon_emoji"))):
        member["Icon"] = icon
    url = string_of(payload.get("avatar_url" if format is DISCORD else "icon_url"))
    if url.startswith(("https://", "http://")) and len(url) <= URL_SIZE_MAX:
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
        "Urgent": "Not part of Slack's format. `true`: it is a critical alert, for a hook with `UrgentFor`.",
        "Confirm": "Not part of Slack's format. `true`: the people in the room are asked to confirm the message.",
        "icon_emoji": "Becomes `Hook.Icon`.",
        "icon_url": "Becomes `Hook.IconURL`. The web client does not load it.",
        "thread_ts": "The message to reply to: its ID, or its `ts` from Slack's API. If it is gone: 404.",
        "channel": (
            "A hook posts only to its room. A person gets 422 `channel_is_person`, unless the hook is in the direct"
            " room with that person. Another private room gets 422 `channel_is_private`. Any other name is ignored."
        ),
    }
    properties = {name: {"description": text} for name, text in members.items()}
    return {"SlackMessage": {"type": "object", "properties": properties}}
