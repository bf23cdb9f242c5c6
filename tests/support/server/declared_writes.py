"""The routes that write, and the fields and parameters that each one takes."""

from raftchat.config import Config
from raftchat.server.drivers.openapi import document
from raftchat.server.drivers.routing import declared_routes

SCHEMAS = document(Config())["components"]["schemas"]
WRITES = {route.request: route for route, _ in declared_routes() if route.method != "GET"}


def resolved(schema):
    return SCHEMAS[schema["$ref"].rpartition("/")[2]] if "$ref" in schema else schema


def body_of(request):
    """The schema of a route's JSON body; empty if it has none."""
    content = (WRITES[request].body or {}).get("content", {})
    return resolved(content.get("application/json", {}).get("schema", {}))


def fields_of(request):
    return body_of(request).get("properties", {})


def parameters_of(request):
    return [each["name"] for each in WRITES[request].parameters_for(Config()) if each["in"] == "query"]
