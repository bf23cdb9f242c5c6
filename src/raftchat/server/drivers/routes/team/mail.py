"""`/team/mail`: the team's mail server, its state, and a test mail. No answer has its password."""

from __future__ import annotations

from typing import Annotated
from urllib.parse import urlsplit

from msgspec import UNSET, Meta, UnsetType, field
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.account_commands import By, requester
from raftchat.chat.errors import Refused
from raftchat.chat.mail.commands import NoteTestPassed, Result
from raftchat.chat.mail.settings import DEFAULT_PER_MINUTE, PER_MINUTE_MAX, RemoveMail, SetMail
from raftchat.net.mail_addresses import QUERY_LEVEL, URL_MAX, chat_url, mails_per_minute, parse_url
from raftchat.server.core.access.administration import administrator, require_password_login, settled_administrator
from raftchat.server.core.access.commits import commit_account_change, commit_change
from raftchat.server.core.access.identity import caller_of, session_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.access.rights import require_writable
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.paths import proxy_prefix
from raftchat.server.core.http.problems import Kind, Problem, declare, refused_body
from raftchat.server.core.http.rate_limits import is_local_address
from raftchat.server.core.http.shape import Rule, Shape, given, missing
from raftchat.server.core.mail.loading import load_smtp
from raftchat.server.core.mail.secret import secret_of, store_password
from raftchat.server.core.mail.texts import Texts
from raftchat.server.core.services.link.pending import rfc3339
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import load_catalog_for
from raftchat.server.drivers.routes.mail_fields import MailAddress
from raftchat.server.drivers.routes.request import query_of
from raftchat.server.drivers.routes.team.invites import WebAddress, own_address
from raftchat.server.drivers.routes.team.mailed_links import waiting_accounts
from raftchat.server.jobs.mail.schedule import last_refused

declare("mail_not_sent", Kind(409, False, "The mail server did not take the test mail. The detail has its answer."))

_TEST_TIMEOUT_S = 20
"""So that the answer comes before a client or a proxy gives up."""
_ERRORS = (400, 401, 403, 408, 409, 413, 415, 422, 503, 507)
_WITH_LOGIN = f"{api.ADMINISTRATORS} An API token may not do this, because the mail server sees reset links."

_Sender = Annotated[MailAddress, Rule("The sender's address. Its name is the team's.", code="from_{}")]
_On = Annotated[
    bool, Rule("False after a restore. Messages from while it is off are not mailed, unless it was suspended.")
]
_Texts = Annotated[bool, Rule("False: mails name only the writer and the room of a message.")]
_PerMinute = Annotated[
    int,
    Meta(ge=1, le=PER_MINUTE_MAX),
    Rule(f"The most mails in a minute. At first {DEFAULT_PER_MINUTE}. With Microsoft 365, it is at most 30."),
]


class MailChange(Shape):
    url: Annotated[
        Annotated[str, Meta(max_length=URL_MAX)] | UnsetType,
        Rule(
            "`smtp://user:password@host:587`, which needs STARTTLS except to loopback, or `smtps://…:465`. It may"
            " end with `?tls=off` for a relay with a private address and no login, or with `?tenant=ID&client_id=ID`"
            " for OAuth at Microsoft 365, where the password is the client secret. Another URL needs the password"
            " again."
        ),
    ] = UNSET
    password: Annotated[
        Annotated[str, Meta(max_length=1000)] | UnsetType, Rule("In place of one in `URL`, and not percent-encoded.")
    ] = UNSET
    sender: _Sender | UnsetType = field(default=UNSET, name="From")
    address: Annotated[
        WebAddress,
        Rule("The web client's URL, for links. At first that of `--domain`, `--public-urls` or this request."),
    ] = UNSET
    on: _On | UnsetType = UNSET
    texts: _Texts | UnsetType = UNSET
    per_minute: _PerMinute | UnsetType = UNSET


class TeamMail(Shape, kw_only=True):
    url: Annotated[str, Rule("Without the password. Empty: mail is not set up.")]
    needs_password: Annotated[bool, Rule("The server has a user whose password this node lacks, as after a restore.")]
    sender: str = field(name="From")
    address: str
    on: _On
    suspended: Annotated[
        bool, Rule("It is off because the password of whoever set it up was reset. Mails wait until it is on again.")
    ]
    texts: _Texts
    per_minute: _PerMinute
    waiting: Annotated[int, Rule("The mails in the queue.")]
    sent_at: Annotated[api.Time | None, Rule("When the server last took a mail.")]
    error: Annotated[str, Rule("Why the last attempt since then failed, or why a waiting mail was refused.")]
    failed_at: api.Time | None
    confirmed: Annotated[int, Rule("The accounts with a confirmed address.")]
    without_link: Annotated[int, Rule("The accounts to which `POST /team/mail/links` would mail a link.")]


class MailTest(Shape):
    to: Annotated[MailAddress | UnsetType, Rule("The address that gets the test. Missing: your own.")] = UNSET


class MailTested(Shape):
    to: str


def _response(services: Services) -> Response:
    state = services.replica.state
    settings, queue = state.mail_settings.current, state.mail_queue
    trouble = queue.trouble or last_refused(state)
    shown = TeamMail(
        url=settings.url,
        needs_password="@" in settings.url and secret_of(services) is None,
        sender=settings.sender,
        address=settings.url and chat_url(services.config, settings),
        on=settings.is_on,
        suspended=state.mail_settings.is_suspended(state),
        texts=settings.has_texts,
        per_minute=mails_per_minute(settings),
        waiting=len(queue.mails),
        sent_at=rfc3339(queue.sent_ms).decode() if queue.sent_ms else None,
        error=trouble.error if trouble else "",
        failed_at=rfc3339(trouble.tried_ms).decode() if trouble else None,
        confirmed=sum(bool(each.address) for each in state.mailboxes.by_account.values()),
        without_link=len(waiting_accounts(services)),
    )
    return json_response(services, shown)


async def _logged_in_administrator(services: Services, request: Request) -> By:
    """Raises Problem, before anything is stored or sent."""
    require_password_login(by := administrator(services, caller_of(request.scope)), caller_of(request.scope))
    require_writable(session_of(request.scope))
    await services.wait_current()
    return by


@api.Route(
    "GET /team/mail",
    "getTeamMail",
    "The mail server, and how sending goes",
    call=api.Call("mail_settings()"),
    answers=api.answer(TeamMail),
    errors=(400, 401, 403, 503),
    description=api.ADMINISTRATORS,
    parameters=api.CONSISTENCY,
)
async def _get_mail(services: Services, request: Request) -> Response:
    await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    return _response(services)


@api.Route(
    "PUT /team/mail",
    "putTeamMail",
    "Set the mail server, or change how it is used",
    call=api.Call("set_mail_settings(*, sender: From)"),
    answers=api.answer(TeamMail, "Committed"),
    errors=_ERRORS,
    description=(
        f"{_WITH_LOGIN} The first request needs `URL` and `From`, and turns mail on. Later, fields that are left out"
        " keep their values. The password is kept outside the log, so no backup or export has it."
    ),
    body=api.json_body(MailChange),
)
async def _put_mail(services: Services, request: Request) -> Response:
    by = await _logged_in_administrator(services, request)
    change = await read_shape(request, services.config, MailChange)
    now = services.replica.state.mail_settings.current
    if not now.url and UNSET in (change.url, change.sender):
        raise missing("URL" if change.url is UNSET else "From", {})
    is_on = True if not now.url and change.on is UNSET else given(change.on)
    address, is_chosen = given(change.address), True if change.address is not UNSET else None
    try:
        url, password = _server_and_password(services, change, is_needed=now.is_on if is_on is None else is_on)
        if address is None and not now.url:
            address, is_chosen = _default_address(services, request, url), False
    except Refused as refused:
        raise refused_body(refused) from None
    if parse_url(url)[0].query:
        await services.require_level(QUERY_LEVEL)
    command = SetMail(
        services.random_bytes(16).hex(),
        None if password is None else url,  # Another administrator may just have set another server and its password.
        None if password is None else await store_password(services, password),
        given(change.sender),
        address,
        is_chosen,
        is_on,
        given(change.texts),
        given(change.per_minute),
        **requester(by),
    )
    await commit_account_change(services, session_of(request.scope), command.command())
    return _response(services)


def _server_and_password(services: Services, change: MailChange, *, is_needed: bool) -> tuple[str, str | None]:
    """Return the server's URL, and the password to store, or None to keep the present one. Raises Refused.

    `is_needed`: mail will be on, so a password must be known.
    """
    present = services.replica.state.mail_settings.current.url
    server, password = parse_url(present if change.url is UNSET else change.url)
    if password := given(change.password) or password:
        if not server.user:
            raise Refused(
                "url_invalid", "A password needs a user, as in {example}.", example="smtp://user@mail.example.org:587"
            )
        return server.url, password
    # Otherwise any administrator could learn the password, by naming a server of their own.
    if server.url == present and (secret_of(services) is not None or not is_needed):
        return server.url, None
    if server.tenant:
        raise Refused("password_missing", f"Give the secret of the client {server.client_id} as the password.")
    if server.user:
        raise Refused("password_missing", f"Give the password of {server.user} at {server.host}.")
    return server.url, ""


def _default_address(services: Services, request: Request, url: str) -> str:
    """Return the chat's address as this request has it. Raises Refused if that is of no use to other people."""
    address = own_address(request, services.config) + proxy_prefix(request.scope["headers"]).decode()
    host = urlsplit(address).hostname or "localhost"
    is_local = host == "localhost" or ((host[-1].isdigit() or ":" in host) and is_local_address(host))
    # A server on loopback may be one for trying things out, if a browser is there too. But it is usually a relay.
    is_trial = parse_url(url)[0].is_loopback and "origin" in request.headers
    if is_local and not is_trial:
        raise Refused("address_missing", f"Links in mails would lead to {address}. Give the address that people use.")
    return address


@api.Route(
    "DELETE /team/mail",
    "removeTeamMail",
    "Remove the mail server, with its password and the mails that wait",
    call=api.Call("remove_mail_server()"),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 409, 503, 507),
    description=f"{_WITH_LOGIN} People's addresses stay confirmed.",
)
async def _remove_mail(services: Services, request: Request) -> Response:
    by = await _logged_in_administrator(services, request)
    if services.replica.state.mail_settings.current.url:
        await commit_account_change(services, session_of(request.scope), RemoveMail(**requester(by)).command())
    return no_content(services)


@api.Route(
    "POST /team/mail/test",
    "testTeamMail",
    "Send a test mail, and wait for the mail server's answer",
    call=api.Call("test_mail(to=None) -> To", is_slow=True),
    answers=api.answer(MailTested, "The mail server took it"),
    errors=_ERRORS,
    description=f"{_WITH_LOGIN} The node that is asked sends it. A failure is 409 `mail_not_sent`, with the reason.",
    body=api.json_body(MailTest) | {"required": False},
)
async def _test_mail(services: Services, request: Request) -> Response:
    by, state = await _logged_in_administrator(services, request), services.replica.state
    test = await read_shape(request, services.config, MailTest, is_optional=True)
    if not state.mail_settings.is_on:
        raise Problem("mail_off")
    own = state.mailboxes.reachable(state, by.account) or state.profiles.of(by.account).email
    if not (to := given(test.to) or own):
        raise Problem("to_missing", "You have no address here, so say where the test mail goes.", kind="invalid_body")
    await load_smtp()
    from raftchat.server.core.mail.smtp import NotSent, send_now

    document = Texts(services, await load_catalog_for(state, by.account)).test()
    try:
        await send_now(services, document, to, f"test {services.random_bytes(8).hex()}", _TEST_TIMEOUT_S)
    except NotSent as failure:
        later = " Other mails are tried again after such an answer." if failure.result is Result.DEFERRED else ""
        raise Problem("mail_not_sent", f"{str(failure).rstrip('.')}.{later}") from None
    await commit_change(services, NoteTestPassed().command())
    return json_response(services, MailTested(to))
