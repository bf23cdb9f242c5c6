"""Unpacks the messages that a Slack message forwards. Slack writes each as an attachment with fields of its own."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from raftchat.slack_text.mrkdwn import parts_of, string_of

Attachment = Mapping[str, Any]


def is_forward(attachment: Any) -> bool:
    return type(attachment) is dict and bool(attachment.get("is_share") or attachment.get("is_msg_unfurl"))


def flattened(attachments: Any) -> Iterator[Any]:
    """Yield the attachments, and after each forwarded message those that it had itself."""
    waiting = attachments[::-1] if type(attachments) is list else [attachments] if attachments else []
    while waiting:
        yield (one := waiting.pop())
        if is_forward(one):
            waiting += parts_of(one.get("attachments"))[::-1]


def all_files(own: list[Any], attachments: Iterable[Any]) -> Iterator[Any]:
    """Yield a message's own files, and then the others that its forwards have."""
    yield from own
    seen = {file.get("id") for file in own}
    for file in (file for one in attachments if is_forward(one) for file in one.get("files") or ()):
        if not file.get("id") or file["id"] not in seen:
            seen.add(file.get("id"))
            yield file


def as_quote(attachment: Any) -> Any:
    """Return an attachment in the form that `markdown_of` shows whole, with a link to where it comes from."""
    if not is_forward(attachment):
        has_url = type(attachment) is dict and attachment.get("from_url") and not attachment.get("title_link")
        return attachment | {"title_link": attachment["from_url"]} if has_url else attachment
    quote = dict(attachment)
    originals = (each for one in parts_of(attachment.get("message_blocks")) for each in parts_of(one.get("message")))
    if blocks := [block for original in originals for block in parts_of(original.get("blocks"))]:
        quote |= {"blocks": blocks, "text": None, "fallback": attachment.get("text")}
    if url := _url_of_original(attachment):
        quote["footer"] = " · ".join(filter(None, (string_of(attachment.get("footer")), f"<{url}|Original message>")))
    return quote


def _url_of_original(forward: Attachment) -> str:
    channel, ts = string_of(forward.get("channel_id")), string_of(forward.get("ts"))
    made = f"https://slack.com/archives/{channel}/p{ts.replace('.', '')}" if channel and ts else ""
    return string_of(forward.get("from_url") or forward.get("original_url")) or made
