"""The text of a push, in the declarative form that Safari shows by itself and our service worker shows elsewhere."""

from __future__ import annotations

from functools import lru_cache
from ipaddress import ip_address
from urllib.parse import quote, urlsplit

import orjson

from raftchat.chat.attention.push import Device
from raftchat.chat.attention.rule import Fields, Reason, is_quiet
from raftchat.chat.conversation.markdown import one_line
from raftchat.chat.state import ChatState
from raftchat.server.outgoing.request import Headers
from raftchat.server.push import protocol
from raftchat.server.services.services import Services
from raftchat.server.views.directory import Directory

_BODY_MAX = 300
"""Characters. No phone shows more."""
_READ_MAX = 10 * _BODY_MAX
"""Characters of a message that are parsed for its push. The longest message would stall the worker for 0.2 s."""
_one_line = lru_cache(maxsize=16)(one_line)
"""`one_line` with a cache, because one message is pushed to many devices."""
_INTERNAL = (".local", ".localhost", ".internal", ".lan", ".test", ".invalid", ".home.arpa")
_NOBODY = "mailto:raft-chat@example.org"


def of_message(
    services: Services, device: Device, key: bytes, message_id: int, fields: Fields, reason: Reason, badge: int | None
) -> bytes:
    """`badge`: the number of unread messages in the inbox, if it is known."""
    state = services.replica.state
    author, room = _author(services, message_id, fields), _room(state, key)
    title = f"{author} replied in {room}" if reason is Reason.REPLY else f"{author} in {room}"
    if key in state.directs.people:
        title = author if len(state.directs.people[key]) == 2 else f"{author} in a group"
    message = fields["Message"]
    text = _one_line(message[:_READ_MAX]) or ", ".join(file["Name"] for file in fields.get("Files", ()))
    body = text if len(text) <= _BODY_MAX and len(message) <= _READ_MAX else text[:_BODY_MAX] + "…"
    options = {"silent": True} if state.preferences.of(device.account).sound == "none" else {}
    if "Call" in fields and key in state.directs.people:
        title, body, options = f"{author} is calling", "Open the chat to join.", {"requireInteraction": True}
    # A repeated push replaces the first by its tag, and so does the page's own notification.
    fragment = f"#/{quote(key, safe='')}/{message_id}"
    # The page withdraws read notifications by `data`, and Safari runs no service worker that would add it.
    tag, data = f"message-{message_id}", {"fragment": fragment}
    return _declared(title, body, device.page + fragment, tag, badge, data=data, **options)


def of_test(state: ChatState, device: Device) -> bytes:
    return _declared(state.team.name or "raft-chat", "Notifications work on this device.", device.page, "test", None)


def of_expiry(state: ChatState, device: Device, time_ms: int, *, is_renewable: bool) -> bytes:
    """In a quiet time it makes no sound. It cannot wait, because the login may end first."""
    advice = "Open the chat to renew it." if is_renewable else "Log out and in again."
    body = f"Your login to {state.team.name or 'raft-chat'} is about to expire here. {advice}"
    options = {"silent": True} if is_quiet(state, device.account, time_ms) else {}
    return _declared("Notifications end soon", body, device.page, "login", None, **options)


def of_outage(state: ChatState, device: Device, time_ms: int, since_ms: int, title: str, body: str) -> bytes:
    """Return the push that tells an administrator of an outage. In a quiet time it makes no sound."""
    options = {"silent": True} if is_quiet(state, device.account, time_ms) else {}
    # A push with the tag of one that is still shown makes no sound, so a later outage needs another tag.
    title, tag = f"{state.team.name or 'raft-chat'}: {title}", f"outage-{since_ms}"
    return _declared(title, body, device.page, tag, None, requireInteraction=True, **options)


def _declared(title: str, body: str, link: str, tag: str, badge: int | None, **options: object) -> bytes:
    while True:
        shown = {"title": title, "body": body, "navigate": link, "tag": tag, **options}
        counted = {} if badge is None else {"app_badge": badge}
        # Safari 18 reads the number inside the notification; the standard has it outside.
        text = orjson.dumps({"web_push": 8030, "notification": shown | counted, **counted})
        if len(text) <= protocol.TEXT_MAX_BYTES:
            return text
        assert body or title, "the address of a page and a room always fits"
        title, body = (title, body[: len(body) // 2]) if body else (title[: len(title) // 2], "")


def _author(services: Services, message_id: int, fields: Fields) -> str:
    """As the page shows it: nobody can pass for somebody else."""
    user: str = fields["User"]
    if "Hook" in fields:
        return f"{user} (bot)"
    account = services.replica.state.accounts.named(user)
    if "Guest" in fields or account is None or account.id > message_id:
        return f"{user} (guest)"
    (row,) = Directory.of(services).rows([account])
    shown = row.get("DisplayName", user)
    return f"{shown} (@{user})" if row.get("Ambiguous") else shown


def _room(state: ChatState, key: bytes) -> str:
    settings = state.room_settings.of.get(key)
    return f"#{(settings and settings.title) or key.decode()}"


def contact_for(state: ChatState, device: Device) -> str:
    """Whom a service may ask about our pushes. Apple refuses a contact whose domain cannot exist."""
    if state.push.contact:
        return state.push.contact
    host = urlsplit(device.page).hostname or ""
    try:
        ip_address(host)
    except ValueError:
        if "." in host and not host.endswith(_INTERNAL):
            return f"https://{host}"
    return _NOBODY


def request_for(
    services: Services, device: Device, origin: str, text: bytes, ttl_s: int = protocol.TTL_S
) -> tuple[Headers, bytes]:
    """`origin`: of the device's endpoint."""
    state, random_bytes = services.replica.state, services.random_bytes
    keys = protocol.from_text(device.public_key), protocol.from_text(device.secret)
    body = protocol.encrypt(text, *keys, protocol.new_key(random_bytes), random_bytes(16))
    return protocol.headers(state.push.key, origin, contact_for(state, device), services.time_ms(), ttl_s), body
