"""One declaration of a shape gives its parser, its refusals and its schema."""

from __future__ import annotations

from typing import Annotated, Any, Literal

import pytest
from msgspec import UNSET, Meta, UnsetType

from raftchat.chat.errors import Refused
from raftchat.config import Config
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape, parse, schema_of


def stripped(name: str, config: Config) -> str:
    if not name.strip():
        raise Refused("name_empty", "The name is empty.")
    return name.strip()


class Animal(Shape):
    name: Annotated[str, Rule(lambda config: f"With --auth {config.auth}.", check=stripped, schema={"minLength": 1})]
    legs: Annotated[int, Meta(ge=0, le=8)] = 4
    keeper_id: Annotated[int | UnsetType, Rule(code="keeper_unknown")] = UNSET
    diet: Literal["meat", "plants"] | None = None
    visitors: Annotated[list[str], Meta(max_length=2)] | None = None


def test_missing_members_get_their_defaults_and_unknown_ones_are_ignored() -> None:
    assert parse(Animal, {"Name": " Rex ", "Colour": "red"}, Config()) == Animal("Rex", 4, UNSET, None, None)


def test_a_whole_number_may_be_written_with_a_point() -> None:
    assert repr(parse(Animal, {"Name": "Rex", "Legs": 2.0}, Config()).legs) == "2"


@pytest.mark.parametrize(
    ("body", "code", "detail"),
    [
        (
            {"name": "Rex"},
            "name_missing",
            "The body has no member Name. It has 'name', but the spelling must be exact.",
        ),
        ({"Name": None}, "name_wrong_type", "Name must be a string."),
        ({"Legs": "many", "Name": " "}, "name_empty", "The name is empty."),
        ({"Name": "Rex", "Legs": True}, "legs_wrong_type", "Legs must be a whole number (0 to 8)."),
        ({"Name": "Rex", "Legs": 1e300}, "legs_invalid", "Legs must be a whole number (0 to 8)."),
        ({"Name": "Rex", "KeeperID": 2.5}, "keeper_unknown", "KeeperID must be a whole number."),
        ({"Name": "Rex", "Diet": "fish"}, "diet_invalid", "Diet must be meat, plants or null."),
        (
            {"Name": "Rex", "Visitors": [1]},
            "visitors_invalid",
            "Visitors must be an array of at most 2 strings or null.",
        ),
    ],
)
def test_the_first_declared_member_that_is_wrong_is_named(body: dict[str, Any], code: str, detail: str) -> None:
    with pytest.raises(Problem) as refusal:
        parse(Animal, body, Config())
    assert (refusal.value.status, refusal.value.code, refusal.value.detail) == (422, code, detail)


def test_the_schema_has_types_bounds_defaults_and_rules() -> None:
    assert schema_of(Config(auth="required"), Animal) == {
        "type": "object",
        "required": ["Name"],
        "properties": {
            "Name": {"type": "string", "minLength": 1, "description": "With --auth required."},
            "Legs": {"type": "integer", "minimum": 0, "maximum": 8, "default": 4},
            "KeeperID": {"type": "integer"},
            "Diet": {"type": ["string", "null"], "enum": ["meat", "plants", None]},
            "Visitors": {"type": ["array", "null"], "items": {"type": "string"}, "maxItems": 2},
        },
    }
