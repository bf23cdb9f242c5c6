"""Gives a shape of the API the fields of declared settings (`chat/settings/`)."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Annotated, Any, Literal, cast, get_origin

import msgspec
from msgspec import UNSET, UnsetType

from raftchat.chat.settings.setting import Field, Json, Settings
from raftchat.config import FEATURE_LEVEL_OLDEST
from raftchat.server.core.http.shape import Rule, Shape


def with_settings[S: Shape](
    settings: Iterable[Field], *, is_partial: bool = False, rules: Mapping[str, Rule] = {}
) -> Callable[[type[S]], type[S]]:
    """Decorates a shape, to give it a field for each of these settings after its own.

    `is_partial`: each may be left out. `rules`: by a setting's name, what only the server can check or describe.
    """

    def field(each: Field) -> tuple[str, Any, Any]:
        kind: Any = Annotated[*(each.type, _rule_of(each), rules.get(each.name, Rule()))]
        if is_partial:
            return each.attribute, kind | UnsetType, msgspec.field(name=each.name, default=UNSET)
        # A node of the last release answers without the newest settings.
        default = each.default if each.setting.level > FEATURE_LEVEL_OLDEST else msgspec.NODEFAULT
        return each.attribute, kind, msgspec.field(name=each.name, default=default)

    def extend(shape: type[S]) -> type[S]:
        fields = map(field, settings)
        extended = msgspec.defstruct(shape.__name__, fields, bases=(shape,), module=shape.__module__, kw_only=True)
        return cast("type[S]", extended)

    return extend


def settings_in(body: Shape, scope: type[Settings]) -> Json:
    """Return the values of the scope's settings that a request's body sets, by their names in the API."""
    given = {name: getattr(body, field.attribute, UNSET) for name, field in scope.fields().items()}
    return {name: value for name, value in given.items() if value is not UNSET}


def _rule_of(field: Field) -> Rule:
    description, check = field.setting.description, field.setting.check
    if get_origin(field.type) is Literal:
        return Rule(f"{description} At first `{field.default}`.", code=f"{field.attribute}_invalid")
    if check is None:
        return Rule(f"{description} At first `true`." if field.default is True else description)
    return Rule(description, check=lambda value, _: check(value), sent_as=field.plain_type)
