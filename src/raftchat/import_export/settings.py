"""Reads declared settings (`chat/settings/`) from an export's lines, and merges those of several exports."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import msgspec

from raftchat.chat.errors import Refused
from raftchat.chat.settings.declared import PersonSettings
from raftchat.chat.settings.setting import Field, Json, Settings
from raftchat.import_export.model import Lose


def settings_in(line: Mapping[str, Any], scope: type[Settings]) -> Json:
    """Return a line's settings, whose limits are not checked yet. Raises ValueError if one has the wrong type."""
    values = {}
    for name, field in scope.fields().items():
        try:
            if line.get(name) is not None:
                values[name] = msgspec.convert(line[name], field.plain_type, strict=False)
        except msgspec.ValidationError as error:
            raise ValueError(f"{name}: {error}") from None
    return values


def merged(scope: type[Settings], exports: Sequence[Json], lose: Lose, owner: str) -> Json:
    """Merge the settings of several exports, and return those that differ from their defaults.

    `owner` names their team, room or person in the report of losses.
    """
    values = {}
    for name, field in scope.fields().items():
        chosen = [each for each in _valid(field, exports, lose, owner) if each != field.default]
        # A person's settings give no right, so no export needs the consent of the others.
        if field.setting.first_export_wins or scope is PersonSettings:
            if len(set(chosen)) > 1:
                lose("setting: the exports disagree, and the first wins", f"{owner}: {name}")
        elif chosen and chosen != [chosen[0]] * len(exports):
            lose("setting: the exports disagree, so it has its default", f"{owner}: {name}")
            continue
        if chosen:
            values[name] = chosen[0]
    return values


def _valid(field: Field, exports: Sequence[Json], lose: Lose, owner: str) -> Iterator[Any]:
    for given in (each[field.name] for each in exports if field.name in each):
        try:
            value = msgspec.convert(given, field.type)
            yield value if field.setting.check is None else field.setting.check(value)
        except msgspec.ValidationError, Refused:
            lose("setting: not valid", f"{owner}: {field.name}")
