"""Reads from a mail's header who wrote it, which mails it answers, and whether a program sent it by itself."""

from __future__ import annotations

import hashlib
import re
from email.message import Message
from email.utils import getaddresses
from typing import NamedTuple

from raftchat.mail_text.decoding import FIELD_MAX, field, with_8_bits, words_of
from raftchat.mail_text.result import Identity

ADDRESS_MAX = 254
_REFERENCES_MAX = 50
_MESSAGE_ID = re.compile(r"<([^<>]+)>")
_ANSWER = re.compile(r"(?:re|aw|sv|vs|antw|odp|res|r|ответ|回复|回覆|答复)(?:\[\d+\])? ?[:：]", re.IGNORECASE)
_FORWARD = re.compile(r"\[?(?:fwd?|wg|tr|rv|enc|vb|vl|doorst|pd|i|转发|轉寄|転送) ?[:：]", re.IGNORECASE)
_AUTOMATIC_SUBJECT = re.compile(
    r"(?:auto(?:matic)?[ -]?(?:reply|response)|out of (?:the )?office(?: auto-?reply)?|automatische antwort"
    r"|abwesenheitsnotiz|réponse automatique|respuesta automática|risposta automatica|resposta automática"
    r"|automatisch antwoord|автоматический ответ|自动回复|自動応答) ?[:：]",
    re.IGNORECASE,
)
_AUTOMATIC_FIELDS = ("x-autoreply", "x-autorespond", "x-failed-recipients")


class Mailbox(NamedTuple):
    name: str
    address: str


def mailboxes(mail: Message, name: str) -> list[Mailbox]:
    """Return the people in a field such as `From`. What has no address in it counts as one name."""
    value = with_8_bits(", ".join(mail.get_all(name, ()))[:FIELD_MAX], mail)  # Encoded words may have commas.
    try:
        pairs = getaddresses([value], strict=False)
    except RecursionError:  # Comments can be nested.
        pairs = []
    found = [Mailbox(words_of(name), words_of(address)) for name, address in pairs]
    if found and all("@" in each.address for each in found):
        return found
    # Such as `Lee, Ann <ann@example.org>`, which lacks its quotes.
    if bracketed := re.fullmatch(r"([^<>]*)<([^<>\s]+@[^<>\s]+)>\s*", value):
        return [Mailbox(words_of(bracketed[1]), words_of(bracketed[2]))]
    return [each for each in found if "@" in each.address] or ([Mailbox(words_of(value), "")] if value.strip() else [])


def sender_of(mail: Message) -> str:
    """Return the address in `From`, in lower case. Anybody can write any address there."""
    address = next((each.address.lower() for each in mailboxes(mail, "from")), "")
    return address if len(address) <= ADDRESS_MAX else ""


def is_answer(mail: Message) -> bool:
    """Whether the mail answers another. A forward does not: what it quotes is its content."""
    subject = field(mail, "subject")
    return not _FORWARD.match(subject) and bool(_references(mail) or _ANSWER.match(subject))


def is_automatic(mail: Message) -> bool:
    """Whether the mail is an automatic reply, a bounce or a receipt.

    A contact form's mail is `auto-generated` too, but it answers nothing, and somebody waits for an answer to it.
    """
    submitted = field(mail, "auto-submitted").lower()
    return (
        submitted.startswith("auto-replied")
        or (submitted.startswith("auto-") and bool(_references(mail)))
        or mail.get_content_type() == "multipart/report"
        or field(mail, "return-path").lower() in ("<>", "<mailer-daemon>")
        or sender_of(mail).startswith("mailer-daemon@")
        or field(mail, "precedence").lower() == "auto_reply"
        or any(field(mail, name).lower() not in ("", "no") for name in _AUTOMATIC_FIELDS)
        or _AUTOMATIC_SUBJECT.match(field(mail, "subject")) is not None
    )


def identity_of(mail: Message, body_digest: str) -> Identity:
    """Return the digests that put a mail into its thread.

    A mail joins the nearest one that it refers to. Of several with that ID it prefers its own sender's, since anybody
    can use another's ID.

    Otherwise it joins a mail *of its own sender* that refers to the same mail, or to this one: the chat may not have
    the team's answers, and a queue delivers out of order. With any sender, all answers to a newsletter would become
    one thread.
    """
    own, references, sender = _ids(mail, "message-id")[:1], _references(mail), sender_of(mail)
    # Some programs use one ID for all their mails, so the ID alone does not show a redelivery.
    names = ("message-id", "from", "date", "subject")
    fields = [mail.get(name, "") for name in names] if own else mail.values()
    writers = (sender, "") if sender else ("",)  # The empty one stands for anybody.
    return Identity(
        fingerprint=_digest("mail", body_digest, *fields),
        keys=[
            *(_digest("id", writer, id) for id in own for writer in writers),
            *(_digest("refers", sender, id) for id in dict.fromkeys(references[:1] + references[-1:])),
        ],
        related=[
            *(_digest("id", writer, id) for id in references for writer in writers),
            *(_digest("refers", sender, id) for id in references + own),
        ],
    )


def _references(mail: Message) -> list[str]:
    """The IDs of the mails that this one answers, from the nearest to the first."""
    ids = list(dict.fromkeys(_ids(mail, "in-reply-to") + _ids(mail, "references")[::-1]))
    return ids[: _REFERENCES_MAX - 1] + ids[_REFERENCES_MAX - 1 :][-1:]


def _ids(mail: Message, name: str) -> list[str]:
    value = mail.get(name, "")
    return ["".join(id.split()) for id in _MESSAGE_ID.findall(value)] or [id for id in value.split() if "@" in id]


def _digest(*texts: str) -> str:
    return hashlib.blake2b("\n".join(texts).encode(errors="surrogateescape"), digest_size=16).hexdigest()
