"""The late afternoon, by mail: fay confirms her address, misses a mention, and forgets her password."""

from urllib.parse import urlsplit

from tests.nodes.releases.day.rest import PASSWORD, join
from tests.support.stand_ins.mail_server import MailServer

FAY = "fay@example.org"


def play(day):
    day.mail = day.stack.enter_context(MailServer())
    day.name_port(day.mail.settings()["URL"], "mail server")
    join(day, "fay")
    set_up(day)
    get_mail(day)


def arrives(day, address):
    """Record the next mail to the address, and wait until the node has noted that it was sent."""
    mail = day.mail.take(address)
    day.wait("ada", "/team/mail", lambda status: not status["Waiting"])
    day.note(f"{address} gets a mail", {"subject": mail.subject, "text": mail.text})
    return mail


def set_up(day):
    day.refuse("guest", "POST /login/forgot", User="fay")
    day.refuse("bob", "PUT /team/mail", day.mail.settings())
    day.ask("ada", "PUT /team/mail", day.mail.settings() | {"PerMinute": 6000})
    day.ask("ada", "POST /team/mail/test", To="ada@example.org", varies="x-raft-index")
    arrives(day, "ada@example.org")
    day.ask("ada", "POST /team/mail/links", DryRun=True)
    day.ask("ada", "POST /invites", Address=day.url, Mail=["gus@example.org"], varies="MailWaits")
    day.ask("guest", "POST /team/check", Invite=arrives(day, "gus@example.org").code)
    day.ask("ada", "GET /team/mail")


def get_mail(day):
    day.ask("fay", "POST /me/mail/address", Email=FAY, Password=PASSWORD)
    day.ask("fay", "PUT /me/mail/address", Code=arrives(day, FAY).code, varies="x-raft-index")
    day.wait("fay", "/me/inbox", bool)  # The security alert, which no later step may overtake.
    day.ask("fay", "PUT /me/mail", Missed=True)
    day.ask("bob", "POST /rooms/hall", Message="@fay your train leaves")
    unsubscribe = urlsplit(arrives(day, FAY).message["List-Unsubscribe"].strip("<>")).path
    for method in ("GET", "POST"):
        day.record(f"fay: {method} /login/unsubscribe/…", day.request("guest", f"{method} {unsubscribe}"))
    day.read("fay", "/me/mail")
    day.ask("guest", "POST /login/forgot", User=FAY, varies="x-raft-index")
    day.ask("guest", "POST /login/reset/check", Code=arrives(day, FAY).code)
    day.ask("fay", "DELETE /me/mail/address")
    arrives(day, FAY)
