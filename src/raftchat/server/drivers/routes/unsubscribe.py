"""The link that ends an account's mails about what it missed (RFC 8058). It needs neither a login nor a script.

GET only shows a button, because mail scanners open every link.
"""

from __future__ import annotations

import hmac

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.mail.mailboxes import SetMissed
from raftchat.languages.catalog import load_catalog, sentences
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.respond import text_headers
from raftchat.server.core.http import api, language
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.security import PAGE_HEADERS
from raftchat.server.core.mail.document import Block, Button, Paragraph, as_html
from raftchat.server.core.mail.secret import unsubscribe_code
from raftchat.server.core.mail.texts import Texts
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import language_of

_HEADERS = text_headers(PAGE_HEADERS) | {
    "cache-control": "no-store",
    "content-security-policy": "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'",
}


@api.Route("GET /login/unsubscribe/{code}", access=api.Access.SECRET_URL)
async def _show(services: Services, request: Request) -> Response:
    """Show the page behind a mail's link to unsubscribe. It changes nothing, because scanners open links."""
    return await _page(services, request, await _account_of(services, request))


@api.Route("POST /login/unsubscribe/{code}", access=api.Access.SECRET_URL, is_lenient=True)
async def _unsubscribe(services: Services, request: Request) -> Response:
    """End an account's mails about missed messages, from that page or by a mail program's one click."""
    account = await _account_of(services, request)
    if account and services.replica.state.mailboxes.of(account).wants_missed:
        await commit_account_change(services, None, SetMissed(account, is_on=False).command())
    return await _page(services, request, account)


async def _account_of(services: Services, request: Request) -> int:
    """Return the account whose link this is, or 0."""
    await services.wait_current()
    state, code = services.replica.state, request.path_params["code"]
    account = whole_number(code.partition("-")[0]) or 0
    is_valid = hmac.compare_digest(code.encode(), unsubscribe_code(state, account).encode())
    # After an import there are addresses, but no salt yet, so anybody could work a code out.
    return account if is_valid and state.mail_settings.salt and state.mailboxes.of(account).address else 0


async def _page(services: Services, request: Request, account: int) -> Response:
    state = services.replica.state
    words = await load_catalog((account and language_of(state, account)) or language.language_of(request))
    texts, title = Texts(services, words), words.t("Stop these mails")
    settings = words.t("You can change that in the chat, under Settings › Notifications.")
    blocks: list[Block]
    if not account:
        blocks = [Paragraph(words.t("This link is incomplete, or its address gets no more mail."))]
    elif state.mailboxes.of(account).wants_missed:
        blocks = [Paragraph(words.t("You get a mail when mentions or direct messages stay unread.")), Button(title, "")]
    else:
        blocks = [Paragraph(sentences(words.t("You get no more mails about unread messages."), settings))]
        if texts.url:
            blocks.append(Button(words.t("Notification settings"), f"{texts.url}/#//notifications"))
    return Response(as_html(texts.document(title, blocks)), 200 if account else 404, _HEADERS, "text/html")
