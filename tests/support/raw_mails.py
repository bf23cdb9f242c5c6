"""Raw mails, as a mail server hands them to an incoming hook."""

from __future__ import annotations

from email.message import EmailMessage
from email.policy import SMTP

from raftchat.chat.accounts.reset_links import link_url
from raftchat.chat.mail.settings import Settings
from raftchat.chat.state import ChatState
from raftchat.languages.catalog import ENGLISH
from raftchat.server.core.mail import mime
from raftchat.server.core.mail.document import Button, Document, Excerpt, Quote
from tests.support.repository import ROOT

ANN = "Ann Lee <ann@customer.example>"
AS_MAIL = {"Content-Type": "message/rfc822"}
PHOTO = (ROOT / "tests/browser/photo-gps.jpg").read_bytes()
CHAT_URL, CODE, PRIVATE = "https://chat.example.org", "k7qf2mzxaw4npd6t" * 2, "Bob leaves in May"
RESET_URL = link_url(CHAT_URL, CODE)


def mail(text: str = "Help!", id: str = "1", subtype: str = "plain", **fields: str) -> EmailMessage:
    """A mail from Ann. An underscore in a field's name stands for a hyphen."""
    made = EmailMessage(SMTP)
    usual = {"From": ANN, "To": "support@example.org", "Subject": "Printer", "Message_ID": f"<{id}@x>"}
    for name, value in (usual | fields).items():
        if value:
            made[name.replace("_", "-")] = value
    made.set_content(text, subtype)
    return made


def answer(text: str, id: str, *to: str, **fields: str) -> EmailMessage:
    """A mail that answers those with the IDs in `to`, the oldest first."""
    references = {"In_Reply_To": f"<{to[-1]}@x>", "References": " ".join(f"<{each}@x>" for each in to)}
    return mail(text, id, **{"Subject": "Re: Printer"} | references | fields)


def own_mail() -> bytes:
    """A mail that the chat has sent, with a private message and a reset link."""
    state = ChatState()
    state.mail_settings.current = Settings(sender="support@example.org")
    missed = Quote("zoe in #layoffs", "2027-01-09 10:00 UTC", Excerpt(PRIVATE, PRIVATE), f"{CHAT_URL}/#/layoffs/7")
    blocks = missed, Button("Choose a new password", RESET_URL)
    document = Document(ENGLISH, "Acme", f"Acme: 1 unread message · {missed.heading}", blocks)
    return mime.encode(state, document, "ann@customer.example", "key", 0)
