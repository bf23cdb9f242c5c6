"""Raw mails, as a mail server hands them to an incoming hook."""

from __future__ import annotations

from email.message import EmailMessage
from email.policy import SMTP

from tests.support.repository import ROOT

ANN = "Ann Lee <ann@customer.example>"
AS_MAIL = {"Content-Type": "message/rfc822"}
PHOTO = (ROOT / "tests/browser/photo-gps.jpg").read_bytes()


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
