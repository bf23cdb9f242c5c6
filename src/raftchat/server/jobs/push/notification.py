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
from raftchat.chat.team.built_in_calls import call_state, is_ringing
from raftchat.languages.catalog import Catalog, sentences
from raftchat.languages.choice import SOURCE
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import catalog_for
from raftchat.server.core.views.directory import shown_name
from raftchat.server.jobs.outgoing.request import Headers
from raftchat.server.jobs.push import protocol

_BODY_MAX = 300
"""Characters. No phone shows more."""
_READ_MAX = 10 * _BODY_MAX
"""Characters of a message that are parsed for its push. The longest message would stall the worker for 0.2 s."""
_one_line = lru_cache(maxsize=16)(one_line)
"""`one_line` with a cache, because one message is pushed to many devices."""
_INTERNAL = (".local", ".localhost", ".internal", ".lan", ".test", ".invalid", ".home.arpa")
_NOBODY = "mailto:raft-chat@example.org"


def of_message(
    services: Services,
    device: Device,
    key: bytes,
    message_id: int,
    fields: Fields,
    reason: Reason,
    badge: int | None,
    *,
    is_ring: bool = False,
) -> bytes:
    """`badge`: the number of unread messages in the inbox, if it is known. `is_ring`: of an urgent message."""
    state = services.replica.state
    words = catalog_for(state, device.account)
    title, body = title_of(services, words, key, message_id, fields, reason), excerpt_of(words, fields, _BODY_MAX)
    options = {"silent": True} if state.person_settings.of(device.account).sound == "none" else {}
    if rings := is_ringing(state, key, fields) or ("Call" in fields and key in state.directs.people):
        author = _author(services, words, message_id, fields)
        title, body = words.t("{author} is calling", author=author), words.t("Open the chat to join.")
        options = {"requireInteraction": True}
    # A repeated push replaces the first by its tag, and so does the page's own notification.
    fragment = f"#/{quote(key, safe='')}/{message_id}"
    # The page withdraws read notifications by `data`, and Safari runs no service worker that would add it.
    tag, data = f"message-{message_id}", dict[str, object](fragment=fragment)
    if "BuiltInCall" in fields and key in state.directs.people:
        # "Missed call" replaces "is calling", and the next call must ring although that is still shown.
        tag, options["renotify"] = f"call-{key.decode()}", rings
        data |= {"ring": True} if rings else {}
    if is_ring:
        # Translators: the title of a notification. {title} says who wrote where.
        title, options = words.t("Urgent: {title}", title=title), {"requireInteraction": True, "renotify": True}
    return _declared(words, title, words.isolated(body), device.page + fragment, tag, badge, data=data, **options)


def title_of(services: Services, words: Catalog, key: bytes, message_id: int, fields: Fields, reason: Reason) -> str:
    """Say who wrote a message, and where."""
    state = services.replica.state
    author, room = _author(services, words, message_id, fields), _room(state, key)
    if key in state.directs.people:
        # Translators: the title of a notification. The group is a direct conversation of several people.
        return author if len(state.directs.people[key]) == 2 else words.t("{author} in a group", author=author)
    if reason is Reason.REPLY:
        return words.t("{author} replied in {room}", author=author, room=room)
    return words.t("{author} in {room}", author=author, room=room)


def excerpt_of(words: Catalog, fields: Fields, length_max: int) -> str:
    """Return the beginning of a message as one line of plain text, or else the names of its files."""
    message = fields["Message"]
    text = _one_line(message[:_READ_MAX]) or ", ".join(file["Name"] for file in fields.get("Files", ()))
    # The stored texts of polls and calls are English, because programs read them.
    if "Poll" in fields:
        text = words.t("Poll: {question}", question=text.removeprefix("Poll: "))
    elif "Call" in fields:
        # Translators: a noun. The link to a video meeting follows.
        text = text.replace("Call:", words.t("Call:"), 1)
    elif "BuiltInCall" in fields:
        text = "📞 " + (words.t("Missed call") if call_state(fields) == "missed" else words.t("Started a call"))
    return text if len(text) <= length_max and len(message) <= _READ_MAX else text[:length_max] + "…"


def of_test(state: ChatState, device: Device) -> bytes:
    words = catalog_for(state, device.account)
    body = words.t("Notifications work on this device.")
    return _declared(words, state.team.name or "raft-chat", body, device.page, "test", None)


def of_expiry(state: ChatState, device: Device, time_ms: int, *, is_renewable: bool) -> bytes:
    """In a quiet time it makes no sound. It cannot wait, because the login may end first."""
    words = catalog_for(state, device.account)
    body = sentences(
        words.t("Your login to {team} is about to expire here.", team=state.team.name or "raft-chat"),
        # Translators: "it" is the login that is about to expire.
        words.t("Open the chat to renew it.") if is_renewable else words.t("Log out and in again."),
    )
    options = {"silent": True} if is_quiet(state, device.account, time_ms) else {}
    return _declared(words, words.t("Notifications end soon"), body, device.page, "login", None, **options)


def of_outage(
    state: ChatState, words: Catalog, device: Device, time_ms: int, since_ms: int, title: str, body: str
) -> bytes:
    """Return the push that tells an administrator of an outage. In a quiet time it makes no sound."""
    options = {"silent": True} if is_quiet(state, device.account, time_ms) else {}
    # A push with the tag of one that is still shown makes no sound, so a later outage needs another tag.
    title, tag = f"{words.isolated(state.team.name or 'raft-chat')}: {title}", f"outage-{since_ms}"
    return _declared(words, title, body, device.page, tag, None, requireInteraction=True, **options)


def _declared(
    words: Catalog, title: str, body: str, link: str, tag: str, badge: int | None, **options: object
) -> bytes:
    if words.language != SOURCE:
        options |= {"lang": words.language, "dir": words.direction}
    while True:
        shown = {"title": title, "body": body, "navigate": link, "tag": tag, **options}
        counted = {} if badge is None else {"app_badge": badge}
        # Safari 18 reads the number inside the notification; the standard has it outside.
        text = orjson.dumps({"web_push": 8030, "notification": shown | counted, **counted})
        if len(text) <= protocol.TEXT_MAX_BYTES:
            return text
        assert body or title, "the address of a page and a room always fits"
        title, body = (title, body[: len(body) // 2]) if body else (title[: len(title) // 2], "")


def _author(services: Services, words: Catalog, message_id: int, fields: Fields) -> str:
    """Return the author's name as the page shows it, so that nobody can pass for somebody else."""
    user: str = fields["User"]
    if "Hook" in fields:
        return words.t("{name} (bot)", name=user)
    if (account := services.replica.state.accounts.author_of(message_id, fields)) is None:
        return words.t("{name} (guest)", name=user)
    name = shown_name(services, words, account)
    return words.t("{name} (via assistant)", name=name) if "ByAssistant" in fields and not account.is_bot else name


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
