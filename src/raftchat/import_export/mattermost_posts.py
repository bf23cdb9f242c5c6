"""Reads a post of a Mattermost export, with the replies and followers that its line also holds."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import partial
from typing import Any

from raftchat.chat.addresses import URL_SIZE_MAX
from raftchat.chat.conversation.emoji_names import emoji_of, with_emoji
from raftchat.import_export.mattermost_fields import unused_fields
from raftchat.import_export.mattermost_people import file_at, read_ms
from raftchat.import_export.mattermost_teams import Teams
from raftchat.import_export.model import Item, Loss, Message, checked, text, unused_field
from raftchat.slack_text.message import markdown_of

_CODE = re.compile(r"(```.*?(?:```|\Z)|~~~.*?(?:~~~|\Z)|`[^`\n]+`)", re.DOTALL)
_YEAR_1973_MS = 94_694_400_000
_NOTICES = ("system_", "add_bot_teams_channels")
_PLAIN = ("", "me", "slack_attachment")
"""The types of posts whose text and attachments are all that they show."""


def thread(room: str, first: dict[str, Any], teams: Teams, number: int, where: str) -> Iterator[Item]:
    """Read a post and its replies. The export has no IDs, so the line's `number` identifies the thread."""
    read = partial(_post, room, teams, text(first.get("team")))
    items = checked(read(first, f"{number}.0", "post", where), where)
    for place, reply in enumerate(first.get("replies") or (), 1):
        at = f"{where}, reply {place}"
        for item in checked(read(reply, f"{number}.{place}", "post.replies", at), at):
            if isinstance(item, Message):
                item.reply_to, item.thread_only = f"{number}.0", True
            items.append(item)
    shown = [item for item in items if isinstance(item, Message) and (item.text.strip() or item.files)]
    if shown and first.get("thread_followers"):
        shown.sort(key=lambda message: message.time_ms)
        items += checked(_note_followers(shown, first["thread_followers"], where), f"{where}, thread_followers")
    yield from items


def _note_followers(messages: list[Message], followers: list[dict[str, Any]], where: str) -> Iterator[Loss]:
    """Set a thread's followers on its first message, and mark each follower's first unread reply."""
    read = {text(one["user"]): read_ms(one.get("last_viewed"), one.get("unread_mentions")) for one in followers}
    messages[0].followers = [*read]
    for name, until_ms in read.items():
        unread = (reply for reply in messages[1:] if reply.time_ms > until_ms and reply.user != name)
        if until_ms and (reply := next(unread, None)):
            reply.first_unread_for.append(name)
    for one in followers:
        yield from unused_fields("post.thread_followers", one, where)


def _post(
    room: str, teams: Teams, team: str, post: dict[str, Any], ref: str, record: str, where: str
) -> Iterator[Item]:
    kind, props = text(post.get("type")), post.get("props") or {}
    if kind.startswith(_NOTICES):
        yield Loss("notice of the old server, such as who joined", where)
        return
    if kind == "burn_on_read":
        yield Loss("burn-on-read message: not imported", where)
        return
    if kind not in _PLAIN:
        yield Loss(f"post of the type {kind}: only its text is kept", where)
    attachments = [one for one in props.get("attachments") or () if type(one) is dict]
    parts = [_with_emoji_outside_code(text(post.get("message"))), _markdown_of(attachments)]
    parts.append(props["card"] if type(props.get("card")) is str else "")
    message = Message(room, ref, int(post["create_at"]), text(post["user"]), "\n\n".join(filter(None, parts)))
    message.links, post_links = teams.links_in(message.text, team, props.get("channel_mentions"))
    if post_links:
        yield Loss("link to a post: not changed, because the export has no IDs", where)
    if 0 < message.time_ms < _YEAR_1973_MS:
        yield Loss("post dated before 1973: create_at must count milliseconds", where)
    if props.get("from_webhook") in ("true", True):  # `user` is who made the hook.
        message.user, message.hook = text(props.get("override_username")) or "webhook", _hook(props)
    else:
        message.bot = props.get("from_bot") in ("true", True)
        yield from (unused_field(f"post.props.{name}", where) for name in props if name.startswith("override_"))
    message.edited_ms = int(post.get("edit_at") or 0)
    message.pinned = bool(post.get("is_pinned"))
    if post.get("flagged_by"):
        message.others = {"SavedBy": [text(name) for name in post["flagged_by"]]}
    for reaction in post.get("reactions") or ():
        name = text(reaction["emoji_name"]).lower()
        message.reactions.append((emoji_of(name) or f":{name}:", text(reaction["user"])))
        yield from unused_fields("post.reactions", reaction, where)
        if reaction.get("create_at"):
            yield unused_field("post.reactions.create_at", "all reactions")
    for file in post.get("attachments") or ():
        message.files.append(file_at(file["path"]))
        yield from unused_fields("post.attachments", file, where)
    yield message
    yield from unused_fields(record, post, where)
    yield from unused_fields("post.props", props, where)
    for one in attachments:
        yield from unused_fields("post.props.attachments", one, where)
        for field in one.get("fields") or ():
            yield from unused_fields("post.props.attachments.fields", field, where)


def _hook(props: dict[str, Any]) -> dict[str, Any]:
    icon, url = (str(props.get(name) or "") for name in ("override_icon_emoji", "override_icon_url"))
    if char := emoji_of(icon):
        return {"ID": 0, "Icon": char}
    return (
        {"ID": 0, "IconURL": url} if url.startswith(("https://", "http://")) and len(url) <= URL_SIZE_MAX else {"ID": 0}
    )


def _markdown_of(attachments: list[dict[str, Any]]) -> str:
    """Convert message attachments, which have Slack's form, but Markdown in their texts.

    Their buttons are left out: Mattermost shows nobody the URLs and secrets behind them.
    """
    converted = []
    for one in attachments:
        fields = [{**each, "value": _as_block(each.get("value"))} for each in one.get("fields") or () if each]
        texts = {name: _as_block(one.get(name)) for name in ("pretext", "text")}
        converted.append({**one, **texts, "fields": fields, "actions": None})
    return markdown_of({"attachments": converted, "link_names": True}) if converted else ""


def _as_block(value: Any) -> Any:
    return {"type": "markdown", "text": _with_emoji_outside_code(value)} if value and type(value) is str else value


def _with_emoji_outside_code(markdown: str) -> str:
    return "".join(part if number % 2 else with_emoji(part) for number, part in enumerate(_CODE.split(markdown)))
