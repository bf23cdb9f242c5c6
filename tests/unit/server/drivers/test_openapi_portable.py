"""The portable OpenAPI document has nothing that keeps OpenAPI Generator's clients from compiling.

These tests repeat the generator's rules for names. `tests/packaging/test_generated_clients.py` runs the generator.
"""

from __future__ import annotations

import json
import re
import subprocess
from collections import Counter
from collections.abc import Iterator

import pytest

from raftchat.common.steps import at_once
from raftchat.config import Config
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.drivers.openapi import document
from raftchat.server.drivers.openapi_portable import RENAMED, portable
from tests.support.released import FOURTH, LATEST, Release
from tests.support.repository import ROOT
from tests.support.server.worker import Worker

PLAIN = document(Config())
PORTABLE = at_once(portable(PLAIN))
OF_THE_RUNTIMES = (
    *("APIClient", "APIKey", "APIResponse", "ApiClient", "ApiResponse", "BasicAuth", "Configuration", "DefaultApi"),
    *("Middleware", "RequestContext", "ResponseContext", "ResponseError", "ServerConfiguration", "NullableTime"),
    *("Array", "Blob", "Date", "Error", "File", "List", "Map", "Object", "Record", "Response", "Set"),
)


def pascal(name: str) -> str:
    return "".join(word[0].upper() + word[1:] for word in re.findall("[A-Za-z0-9]+", name))


def operations(spec: Json) -> list[Json]:
    return [each for item in spec["paths"].values() for method, each in item.items() if method != "parameters"]


def models(name: str, schema: Json) -> Iterator[tuple[str, list[str]]]:
    """The name and the fields of each model that the generator makes of a schema and of the objects inside it."""
    if "items" in schema:
        yield from models(f"{name}Inner", schema["items"])
    if "properties" in schema:
        yield name, list(map(pascal, schema["properties"]))
        for field, inner in schema["properties"].items():
            yield from models(name + pascal(field), inner)


def clashes(spec: Json) -> set[str]:
    """The names that a generated client would declare twice."""
    names = Counter(OF_THE_RUNTIMES)
    for schema in spec["components"]["schemas"].items():
        for model, fields in models(*schema):
            names.update([model, f"New{model}", f"Nullable{model}"])
            for form in ("{}", "Get{}", "Get{}Ok", "Has{}", "Set{}"):
                names.update(f"{model}.{form.format(field)}" for field in fields)
    for operation in operations(spec):
        name = pascal(operation["operationId"])
        names.update([f"{name}Request", f"Api{name}Request", f"{name}()", f"{name}Raw()", f"{name}Execute()"])
    return {name for name, count in names.items() if count > 1}


def released_schemas(release: Release) -> set[str]:
    page = subprocess.check_output(["git", "show", f"{release.commit}:docs/reference/bodies.md"], cwd=ROOT, text=True)
    return set(re.findall(r"^## (\w+)$", page, re.M))


def test_generated_clients_declare_no_name_twice() -> None:
    assert not clashes(PORTABLE), "give the new schema, field or operation another name, such as XInput for NewX"


@pytest.mark.parametrize(
    ("schema", "clash"),
    [
        ("NewRoom", "NewRoom"),
        ("Token", "NewToken"),
        ("RegisterRequest", "RegisterRequest"),
        ("MessageHook", "MessageHook"),
        ("Configuration", "Configuration"),
        ("Motto", "Motto.HasText"),
    ],
)
def test_a_new_clash_is_found(schema: str, clash: str) -> None:
    schemas = PORTABLE["components"]["schemas"] | {schema: api.shape({}, Text={}, HasText={})}
    assert clash in clashes(PORTABLE | {"components": {"schemas": schemas}})


def test_the_plain_document_keeps_the_released_names_of_schemas() -> None:
    assert released_schemas(LATEST) <= PLAIN["components"]["schemas"].keys()


def test_only_clashing_schemas_of_0_4_0_are_renamed_and_none_is_lost() -> None:
    assert RENAMED.keys() == clashes(PLAIN) & released_schemas(FOURTH)
    schemas = PORTABLE["components"]["schemas"]
    assert len(schemas) == len(PLAIN["components"]["schemas"])
    assert set(re.findall(r"#/components/schemas/(\w+)", json.dumps(PORTABLE))) <= schemas.keys()


def test_the_plain_document_has_only_media_types_that_openapi_python_client_can_send() -> None:
    types = {name for each in operations(PLAIN) for name in each.get("requestBody", {}).get("content", ())}
    forms = {"application/x-www-form-urlencoded", "multipart/form-data"}
    assert types <= {"application/json", "application/octet-stream", *forms}


def test_each_body_has_one_media_type() -> None:
    assert {len(each["requestBody"]["content"]) for each in operations(PORTABLE) if "requestBody" in each} == {1}


def test_a_field_of_several_types_has_no_default() -> None:
    schemas = {"Age": {"type": ["string", "number"], "default": 1}, "Name": {"type": ["string", "null"], "default": ""}}
    converted = at_once(portable({"components": {"schemas": schemas}}))["components"]["schemas"]
    assert {name: "default" in schema for name, schema in converted.items()} == {"Age": False, "Name": True}


@pytest.mark.slow
def test_a_node_serves_the_portable_document_only_on_request(worker: Worker) -> None:
    asked, plain = (worker.client.get(f"/openapi.json{query}") for query in ("?portable=true", ""))
    for text in ('"NewMessage"', '"pattern":', '"multipart/form-data":'):
        assert (text in plain.text, text in asked.text) == (True, False), text
    ids = [each.json()["components"]["schemas"]["Message"]["properties"]["ID"] for each in (asked, plain)]
    assert [each.get("format") for each in ids] == ["int64", "int64"]
    assert worker.client.get("/openapi.json?portable=yes").json()["code"] == "invalid_query"
