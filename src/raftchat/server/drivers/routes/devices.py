"""`/me/devices`: the browsers that get the account's pushes; and `/me/activity`, which makes these wait."""

from __future__ import annotations

import re
from typing import Annotated, Any

from msgspec import UNSET, UnsetType, field
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.logins import login_of
from raftchat.chat.addresses import is_allowed, target_of
from raftchat.chat.attention.push import OWN_DEVICES_MAX, AddDevice, Device, NoteProgress, Outcome, RemoveDevice
from raftchat.chat.errors import Refused
from raftchat.config import Config
from raftchat.server.core.access.commits import commit_account_change, commit_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api, problems
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.link.pending import rfc3339
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import load_catalog_for
from raftchat.server.drivers.routes.request import account_session, settle_read
from raftchat.server.drivers.routes.team.invites import own_address
from raftchat.server.drivers.routes.team.push import ensure_key
from raftchat.server.jobs.outgoing import request as outgoing
from raftchat.server.jobs.push import notification, protocol
from raftchat.server.jobs.push.activity import LASTS_S, ActivePeople
from raftchat.server.jobs.push.backlog import UNREAD_FOR_S
from raftchat.server.jobs.push.devices import GONE

problems.declare("device_not_found", problems.Kind(404, False, "The account has no such device."))
problems.declare(
    "push_not_allowed",
    problems.Kind(403, False, "Pushes are off, or an administrator has not allowed the service of this endpoint."),
)

_PAGE = r"^https?://[!$-.0-;=@-~][!$-;=@-~]{0,500}$"
_TEST_PAUSE_S = 2
problems.declare("too_many_tests", problems.Kind(429, True, f"Wait {_TEST_PAUSE_S} s between two tests of pushes."))
_DEVICE_ID = api.path("id", api.ID, "The device's ID.")


def _checked_endpoint(url: str, config: Config) -> None:
    try:
        target_of(url)
    except Refused:
        raise Refused("endpoint_invalid", "endpoint must be the URL that the browser gave.") from None


def _checked_keys(keys: dict[str, Any], config: Config) -> dict[str, str]:
    try:
        point, secret = protocol.from_text(keys["p256dh"]), protocol.from_text(keys["auth"])
        protocol.device_key(point)
    except KeyError, TypeError, ValueError:
        secret = b""
    if len(secret) != protocol.SECRET_BYTES:
        raise Refused("keys_invalid", "keys must have p256dh and auth in Base64, as the browser gave them.")
    return {"p256dh": protocol.to_text(point), "auth": protocol.to_text(secret)}


def _checked_page(page: str, config: Config) -> None:
    if not re.fullmatch(_PAGE, page):
        raise Refused("page_invalid", "Page must be like https://chat.example.org/, without query or fragment.")


_KEYS = api.shape({"p256dh": {"type": "string"}, "auth": {"type": "string"}})


class Subscription(Shape):
    url: Annotated[str, Rule(check=_checked_endpoint, code="endpoint_{}")] = field(name="endpoint")
    keys: Annotated[dict[str, Any], Rule(check=_checked_keys, schema=_KEYS)] = field(name="keys")
    page: Annotated[
        str | UnsetType,
        Rule(
            "The address of the web client, which a tap opens. Missing: that of the request.",
            check=_checked_page,
            schema={"pattern": _PAGE},
        ),
    ] = UNSET


class DeviceShape(Shape):
    id: api.Id
    service: Annotated[str, Rule("The origin of its endpoint. The rest is a secret.")]
    login: Annotated[str, Rule("The label of the login with which it ends.")]
    current: Annotated[bool, Rule("It belongs to the login of this request.")]
    created_at: str
    tried_at: Annotated[str | None, Rule("When the last push was tried. null: there was none.")]
    error: Annotated[str, Rule("Why that push failed. Empty if the service took it.")]


class PushTest(Shape):
    status: Annotated[int, Rule("The HTTP status of the push service's answer. 0: it gave none.")]
    error: Annotated[str, Rule("Why the push failed. Empty if the service took it.")]


class Activity(Shape):
    active: bool


def _session(request: Request) -> Session:
    """For the short-lived token that a page shows to other nodes, its login."""
    session = account_session(request)
    if session.account.is_bot:
        raise Problem("not_for_bots")
    return login_of(session) or session


def _shown(session: Session, device: Device) -> DeviceShape:
    return DeviceShape(
        device.id,
        target_of(device.url).origin,
        session.account.sessions[device.session].label,
        device.session == session.id,
        rfc3339(device.created_ms).decode(),
        rfc3339(device.tried_ms).decode() if device.tried_ms else None,
        device.error,
    )


def _own_devices(services: Services, session: Session) -> list[Device]:
    state, now_ms = services.replica.state, services.replica.log_time_ms
    return [each for each in state.push.of.get(session.account.id, ()) if state.push.is_live(state, each, now_ms)]


def _named(services: Services, session: Session, request: Request) -> Device | None:
    number = whole_number(request.path_params["id"])
    return next((device for device in _own_devices(services, session) if device.id == number), None)


def _require_allowed(services: Services, url: str) -> None:
    if not is_allowed(services.replica.state.push.allowed, target := target_of(url)):
        raise Problem(
            "push_not_allowed", "An administrator has to allow the push service {origin}.", origin=target.origin
        )


@api.Route(
    "GET /me/devices",
    "getDevices",
    "The devices that get the account's pushes",
    answers=api.answer(api.array(DeviceShape), "The oldest first"),
    errors=(400, 401, 403, 503),
    parameters=api.CONSISTENCY,
)
async def _get_devices(services: Services, request: Request) -> Response:
    session = _session(request)
    await settle_read(services, request)
    require_current(services, session)
    return json_response(services, [_shown(session, device) for device in _own_devices(services, session)])


@api.Route(
    "POST /me/devices",
    "addDevice",
    "Send the account's pushes to a browser",
    call=None,
    answers=api.answer(DeviceShape, "Committed", status=201),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "The body is the browser's `PushSubscription` for the key of `GET /team/push`. The device ends with this login."
        " An endpoint belongs to the account that gave it last; repeating it keeps its `ID`. Beyond"
        f" {OWN_DEVICES_MAX} devices, the oldest goes."
    ),
    body=api.json_body(Subscription),
    is_lenient=True,
)
async def _add_device(services: Services, request: Request) -> Response:
    session, given = _session(request), await read_shape(request, services.config, Subscription)
    await services.wait_current()
    _require_allowed(services, given.url)
    await ensure_key(services)
    page = f"{own_address(request, services.config)}/" if given.page is UNSET else given.page
    _checked_page(page, services.config)
    wanted = session.id, given.keys["p256dh"], given.keys["auth"], page
    push = services.replica.state.push
    # A page repeats its subscription at each start.
    if (old := push.at(given.url)) is None or (old.session, old.public_key, old.secret, old.page) != wanted:
        admit(services, caller_of(request.scope))
        await commit_account_change(services, session, AddDevice(given.url, *wanted[1:]).command())
    require_current(services, session)
    if (device := push.at(given.url)) not in _own_devices(services, session):
        raise Problem("push_not_allowed", "Another account has just taken this endpoint.")
    assert device is not None
    return json_response(services, _shown(session, device), status=201)


@api.Route(
    "DELETE /me/devices/{id}",
    "deleteDevice",
    "Stop the pushes to a device",
    call=api.Call("remove_device(device_id: id)"),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 503, 507),
    description="204 also if the account has no such device.",
    parameters=[_DEVICE_ID],
)
async def _delete_device(services: Services, request: Request) -> Response:
    session = _session(request)
    await services.wait_current()
    if (device := _named(services, session, request)) is not None:
        await commit_account_change(services, session, RemoveDevice(session.account.id, device.id).command())
    return no_content(services)


class _Tests:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._next_s: dict[int, float] = {}
        """By account: when it may test again."""

    @api.Route(
        "POST /me/devices/{id}/test",
        "testDevice",
        "Push a test to a device, and tell what its service answered",
        call=api.Call("test_device(device_id: id)", is_repeatable=True, is_slow=True),
        answers=api.answer(PushTest),
        errors=(400, 401, 403, 404, 429, 503, 507),
        description=f"At most once in {_TEST_PAUSE_S} s, also in quiet hours. 404 and 410 remove the device.",
        parameters=[_DEVICE_ID],
    )
    async def test(self, request: Request) -> Response:
        services, session = self._services, _session(request)
        await protocol.load_library()
        await services.wait_current()
        await load_catalog_for(services.replica.state, session.account.id)
        require_current(services, session)
        state, now_s = services.replica.state, services.clock_s()
        if (device := _named(services, session, request)) is None:
            raise Problem("device_not_found")
        if not state.push.is_on:
            raise Problem("push_not_allowed", "Pushes are off. An administrator can turn them on.")
        _require_allowed(services, device.url)
        self._next_s = {account: next_s for account, next_s in self._next_s.items() if next_s > now_s}
        if session.account.id in self._next_s:
            raise Problem("too_many_tests", headers=[(b"retry-after", b"%d" % _TEST_PAUSE_S)])
        self._next_s[session.account.id] = now_s + _TEST_PAUSE_S
        target = target_of(device.url)
        headers, body = notification.request_for(services, device, target.origin, notification.of_test(state, device))
        answer = await outgoing.post(services.config, target, state.push.allowed, headers, body, reads_reason=True)
        outcome = Outcome(device.id, 0, answer.status in GONE, services.time_ms(), answer.error)
        await commit_change(services, NoteProgress(0, [outcome]).command())
        return json_response(services, PushTest(answer.status, answer.error))


@api.Route(
    "PUT /me/activity",
    "putActivity",
    "Report whether the person is active in this tab",
    call=api.Call("set_active(active)", only="python"),
    answers={"204": {"description": "Taken", "headers": api.INDEX_HEADER}},
    errors=(400, 401, 403, 408, 413, 415, 422, 503),
    description=(
        f"It holds for {LASTS_S} s, and is not stored. While it holds for one of the account's logins, a message is"
        f" pushed only if it stays unread for {UNREAD_FOR_S} s."
    ),
    body=api.json_body(Activity),
)
async def _put_activity(services: Services, request: Request) -> Response:
    session = _session(request)
    ActivePeople.of(services).tell(session, active=(await read_shape(request, services.config, Activity)).active)
    return no_content(services)
