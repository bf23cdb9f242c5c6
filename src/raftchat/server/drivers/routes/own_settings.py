"""`/me/settings`: what an account has chosen for all its devices."""

from __future__ import annotations

import re
from contextlib import suppress
from datetime import UTC, datetime
from typing import Annotated

from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.profiles import set_profile
from raftchat.chat.accounts.settings import ChangePersonSettings
from raftchat.chat.attention.quiet import DAYS, TIME_OF_DAY, SetQuiet, day_bits
from raftchat.chat.commands import Command
from raftchat.chat.errors import Refused
from raftchat.chat.settings.declared import PersonSettings
from raftchat.chat.settings.texts import KEYWORDS_MAX, LANGUAGE_TAG
from raftchat.common.units import TIME_MAX_MS
from raftchat.config import Config
from raftchat.search.keywords import checked_keywords
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions.settings import storable
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Kind, declare, refused_body
from raftchat.server.core.http.setting_shapes import settings_in, with_settings
from raftchat.server.core.http.shape import Rule, Shape, given
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.accounts import settings_json
from raftchat.server.drivers.routes.request import account_session, admit_to_account, settle_read

declare("language_invalid", Kind(422, False, "A language is a BCP 47 tag such as `de` or `pt-BR`, or empty."))

_TIME_OF_DAY = f"^({TIME_OF_DAY})?$"


def _checked_time_of_day(text: str, config: Config) -> None:
    if not re.fullmatch(_TIME_OF_DAY, text):
        raise Refused("quiet_invalid", "QuietFrom and QuietTo must be times of day such as 19:00, or empty.")


def _checked_days(days: list[str], config: Config) -> None:
    if not set(days) <= set(DAYS):
        raise Refused("quiet_days_invalid", "QuietDays must be names of days in lower case, such as saturday.")


def _checked_time(text: str, config: Config) -> str:
    with suppress(ValueError, OverflowError):
        time = datetime.fromisoformat(text.upper())
        # As a float, the last microseconds of the year 9999 are the year 10000.
        if time.tzinfo is not None and int(time.timestamp()) * 1000 <= TIME_MAX_MS:
            return time.astimezone(UTC).isoformat()
    raise Refused(
        "paused_until_invalid",
        "PausedUntil must be null, or a time such as 2026-12-01T09:00:00Z, at the latest 9999-12-31T23:59:59Z.",
    )


_RULES = {
    "Keywords": Rule(
        check=lambda keywords, _: checked_keywords(keywords), sent_as=list[str], schema={"maxItems": KEYWORDS_MAX}
    ),
    **dict.fromkeys(("Language", "BrowserLanguage"), Rule(schema={"pattern": f"^{LANGUAGE_TAG}$"})),
}
_TimeOfDay = Annotated[str | UnsetType, Rule(check=_checked_time_of_day, schema={"pattern": _TIME_OF_DAY})]


@with_settings(PersonSettings.fields().values(), is_partial=True, rules=_RULES)
class OwnSettings(Shape):
    time_zone: Annotated[str | UnsetType, Rule("An IANA name, such as Europe/Berlin. Empty: none.")] = UNSET
    quiet_from: Annotated[
        _TimeOfDay, Rule("Such as `19:00`, in `TimeZone` or else UTC. From then until `QuietTo`, nothing rings.")
    ] = UNSET
    quiet_to: Annotated[
        _TimeOfDay, Rule("When the quiet hours end. If it or `QuietFrom` is empty, there are none.")
    ] = UNSET
    paused_until: Annotated[
        str | UnsetType | None,
        Rule("Nothing rings before this time. null: no pause.", check=_checked_time, schema={"format": "date-time"}),
    ] = UNSET
    quiet_days: Annotated[
        list[str] | UnsetType,
        Rule(
            "Nothing rings on these days, in `TimeZone`. Answers leave it out if there are none.",
            check=_checked_days,
            schema={"items": {"enum": list(DAYS)}},
        ),
    ] = UNSET


def _commands(account: int, new: OwnSettings) -> list[Command]:
    """Return the commands for the time zone and the quiet times. Raises Problem."""
    until_ms = None if new.paused_until is UNSET else 0
    if isinstance(new.paused_until, str):
        until_ms = max(0, int(datetime.fromisoformat(new.paused_until).timestamp()) * 1000)
    days = None if new.quiet_days is UNSET else day_bits(new.quiet_days)
    quiet = given(new.quiet_from), given(new.quiet_to), until_ms, days
    commands = [] if set(quiet) == {None} else [SetQuiet(account, *quiet).command()]
    try:
        if new.time_zone is not UNSET:
            commands.insert(0, set_profile(account, time_zone=new.time_zone))
    except Refused as refused:
        raise refused_body(refused) from None
    return commands


@api.Route(
    "GET /me/settings",
    "getMySettings",
    "The account's settings",
    call=api.Call("settings()"),
    answers=api.answer(OwnSettings),
    errors=(400, 401, 403, 503),
    description="`Keywords` and each field after it is left out while it has its default, unless that is `true`.",
    parameters=api.CONSISTENCY,
)
async def _get_settings(services: Services, request: Request) -> Response:
    session = account_session(request)
    await settle_read(services, request)
    return json_response(services, settings_json(services, session.account.id))


@api.Route(
    "PUT /me/settings",
    "putMySettings",
    "Change the account's settings",
    call=api.Call("set_settings()"),
    answers=api.answer(OwnSettings, "Committed"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 429, 503, 507),
    description="Fields that are left out keep their values. Other accounts see only the time zone.",
    body=api.json_body(OwnSettings),
)
async def _put_settings(services: Services, request: Request) -> Response:
    session = admit_to_account(services, request)
    new = await read_shape(request, services.config, OwnSettings)
    commands = _commands(session.account.id, new)
    if values := await storable(services, PersonSettings, settings_in(new, PersonSettings)):
        commands.insert(0, ChangePersonSettings.of(values, by=session.account.id).command())
    for command in commands:
        await commit_account_change(services, session, command)
    return json_response(services, settings_json(services, session.account.id))
