"""Encodes a document as a mail, with text and HTML. Only a worker that sends mail imports this."""

from __future__ import annotations

from datetime import UTC, datetime
from email import policy
from email.header import Header
from email.message import EmailMessage
from email.utils import format_datetime, formataddr
from hashlib import sha256

from raftchat.chat.state import ChatState
from raftchat.mail_text.result import OWN_ID_PREFIX
from raftchat.net.mail_addresses import on_the_wire
from raftchat.server.core.mail.document import Document, as_html, as_plain_text, single_line

_POLICY = policy.SMTP.clone(refold_source="none")
"""Refolding would turn a long URL or ID into encoded words, which mail programs do not decode there."""
_SUBJECT_MAX = 150
_NAME_MAX = 60


def encode(state: ChatState, document: Document, to: str, key: str, time_ms: int) -> bytes:
    """Return the mail's bytes. Mails with the same `key` have the same `Message-ID`."""
    sender = on_the_wire(state.mail_settings.current.sender)
    id = sha256(f"{state.mail_settings.salt} {key}".encode()).hexdigest()[:32]
    name = _header_text(document.team, _NAME_MAX, "From")
    headers = {
        "From": f"{name}\n <{sender}>" if name.startswith("=?") else formataddr((name, sender)),
        "To": on_the_wire(to),
        "Subject": _header_text(document.subject, _SUBJECT_MAX, "Subject"),
        "Date": format_datetime(datetime.fromtimestamp(time_ms // 1000, UTC)),
        "Message-ID": f"<{OWN_ID_PREFIX}{id}@{sender.rpartition('@')[2]}>",
        "Auto-Submitted": "auto-generated",
        "X-Auto-Response-Suppress": "OOF, AutoReply",
    }
    if url := document.unsubscribe_url:
        headers |= {"List-Unsubscribe": f"<{url}>", "List-Unsubscribe-Post": "List-Unsubscribe=One-Click"}
    message = EmailMessage(_POLICY)
    for header, value in headers.items():
        message.set_raw(header, value)
    message.set_content(as_plain_text(document), cte="quoted-printable")
    message.add_alternative(as_html(document), subtype="html", cte="quoted-printable")
    return message.as_bytes()


def _header_text(text: str, length_max: int, header: str) -> str:
    """Return a text as one header's value. One that looks like encoded words is encoded, so that it stays as it is."""
    text = single_line(text)
    text = text if len(text) <= length_max else f"{text[: length_max - 1]}…"
    return text if text.isascii() and "=?" not in text else Header(text, "utf-8", header_name=header).encode()
