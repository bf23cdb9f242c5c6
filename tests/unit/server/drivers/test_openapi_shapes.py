"""The shapes in the OpenAPI document allow what the server takes and answers."""

from __future__ import annotations

import json
import re
from types import NoneType, UnionType
from typing import Annotated, Union, get_args, get_origin

import jsonschema_rs
import msgspec
import pytest

from raftchat.config import Config
from raftchat.server.core.http import api
from raftchat.server.drivers.openapi import document
from tests.support.rest import bearer
from tests.support.server.people import member
from tests.support.server.worker import Worker

SHAPES = document(Config())["components"]["schemas"]


def test_what_is_left_out_of_a_post_with_a_token_is_not_required(worker: Worker) -> None:
    response = worker.client.post("/rooms/a", json={"Message": "m"}, headers=bearer(member(worker, "zoe")))
    assert response.status_code == 201
    assert SHAPES["NewMessage"]["required"] == ["Message"]


def test_a_private_room_that_nobody_posted_to_has_a_last_id_that_is_allowed(worker: Worker) -> None:
    headers = bearer(member(worker, "zoe"))
    assert worker.client.put("/rooms/own", json={"Private": True}, headers=headers).status_code == 201
    (room,) = worker.client.get("/rooms?details=true", headers=headers).json()
    assert room["LastID"] == SHAPES["Room"]["properties"]["LastID"]["minimum"] == 0


def test_a_whole_number_is_one_however_it_is_written(worker: Worker) -> None:
    headers = bearer(member(worker, "zoe"))
    for seconds, status in (("3600.0", 201), ("3.6e3", 201), ("0.5", 422), ("1e300", 422)):
        made = worker.client.post("/me/tokens", content=f'{{"ExpiresIn":{seconds}}}', headers=headers)
        assert made.status_code == status, seconds


@pytest.mark.slow
def test_every_schema_that_the_document_refers_to_is_in_it() -> None:
    assert set(re.findall(r"#/components/schemas/(\w+)", json.dumps(document(Config())))) == SHAPES.keys()


def takes_none(annotation) -> bool:
    if get_origin(annotation) is Annotated:
        return takes_none(get_args(annotation)[0])
    return get_origin(annotation) in (Union, UnionType) and any(
        each is NoneType or takes_none(each) for each in get_args(annotation)
    )


@pytest.mark.slow
def test_schema_allows_null_in_every_member_that_may_be_none() -> None:
    nullable = {
        f"{name}.{field.encode_name}": SHAPES[name]["properties"][field.encode_name]
        for name, shapes in api.SHAPES.items()
        for shape in shapes
        for field in msgspec.structs.fields(shape)
        if takes_none(field.type)
    }
    assert "Passkey.UsedAt" in nullable
    named = {"components": {"schemas": SHAPES}}
    assert [name for name, schema in nullable.items() if not jsonschema_rs.is_valid(schema | named, None)] == []
