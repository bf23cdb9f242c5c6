"""Declares a route: `@api.Route` above its handler, and builders for its answers, parameters and schemas.

    class Motto(Shape):
        text: str

    @api.Route("PUT /team/motto", "putMotto", "Set the motto", body=api.json_body(Motto), answers=api.answer(Motto))
    async def _put(services: Services, request: Request) -> Response:
        motto = await read_shape(request, services.config, Motto)
        ...
        return json_response(services, motto)

That is all for a route in any module of `server/drivers/routes/`. `server/drivers/routing.py` finds and serves it, and
`server/drivers/openapi.py` documents it. `make reference` gives both clients its call: `set_motto(text)`. `shape.py`
explains shapes. JSON that is not made from a shape, such as a stored message, is described by a function with
`@api.schemas`.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import KW_ONLY, dataclass, field
from enum import Enum, auto
from typing import Annotated, Any, Literal

from msgspec import Meta

from raftchat.config import Config
from raftchat.server.core.http.query import INDEX_MAX
from raftchat.server.core.http.shape import REFERENCE, SUFFIX, Rule, Shape

Json = dict[str, Any]
Handler = Callable[..., Any]

METHODS = ("DELETE", "GET", "PATCH", "POST", "PUT")
"""HEAD comes with GET."""
ROUTES: dict[str, tuple[Route, Handler]] = {}
"""The routes of all imported modules, by `Route.request`."""
SCHEMAS: list[Callable[[Config], Json]] = []
SHAPES: dict[str, tuple[type[Shape], ...]] = {}
"""The shapes that routes refer to, by the name of their schema."""


class Access(Enum):
    """What the application checks before it calls a handler. All methods of a path have the same."""

    USUAL = auto()
    """Origin and token. With `--auth required`, guests are refused."""
    GUESTS = auto()
    """Origin and token. The handler decides what guests may do, whatever `--auth` says."""
    LOGIN = auto()
    """Only the origin. The handler authenticates the client."""
    SECRET_URL = auto()
    """Nothing: the path is the credential."""
    STATELESS = auto()
    """Nothing. The handler needs no chat state, so a starting node answers too."""


@dataclass(frozen=True)
class Call:
    """How the clients offer a route. `scripts/clients/` generates their code; most new routes need no declaration.

    The call's name is the operation ID, without `get`, and with `set` for `put`. Its arguments are the parameters and
    the body's fields; the required ones are positional. A route with pages or files gets no call.
    """

    form: str = ""
    """Another name, the first arguments, and perhaps the result: `close_poll(room, message_id: id, *, closed=True)`.

    After a colon stands the API's name of a renamed argument. Those that are not listed follow as keywords. With
    `-> Topic`, Python returns only that field of the answer, with `-> None` nothing, and with `-> list` a list in
    place of a tuple. JavaScript returns the JSON.
    """
    _: KW_ONLY
    takes_address: bool = False
    """Its `room` may be `@bob` or `#general`. For calls about messages, not for those that change a room."""
    is_repeatable: bool | None = None
    """Whether Python sends it again if an attempt may have had an effect. By default, a POST needs a key for that."""
    is_slow: bool = False
    """A healthy node may take longer than `timeout_s` to answer, so Python waits for its whole `patience_s`."""
    only: Literal["python", "javascript"] | None = None
    """The only client for which the call is generated. The other has a hand-written one, or none."""


@dataclass(frozen=True)
class Route:
    """Decorates `async def handler(services, request)`, which returns a Response or raises Problem.

    A handler with state is a method, `(self, request)`. Each worker creates its class once, with `services`.
    `description` and `parameters` can be functions of the Config, to name its limits.
    """

    request: str
    """Method and path: `GET /rooms/{room}/topic`."""
    operation_id: str = ""
    """Empty: the route is not in the OpenAPI document."""
    summary: str = ""
    _: KW_ONLY
    answers: Json = field(default_factory=dict)
    """By status: see `answer`."""
    errors: Sequence[int] = ()
    """The statuses of its problems."""
    description: str | Callable[[Config], str] = ""
    parameters: Sequence[Json] | Callable[[Config], Sequence[Json]] = ()
    """Of path, query and headers, but for `{room}` and `{user}`. A write refuses other query parameters."""
    body: Json | None = None
    call: Call | None = Call()
    """How the clients offer the route. None: no call is generated, so they have a hand-written one, or none."""
    access: Access = Access.USUAL
    also_reads: bool = False
    """A POST that may read or write, as the calls of another protocol do. Only such a route is open to a
    read-only token, and its handler must begin each write with `admit`."""
    before_factor: bool = False
    """It is open to a login that has yet to set up the second factor which the team requires."""
    exclusive: bool = False
    """Other methods of this path get 405, even if a route such as `GET /{room}` matches."""
    extra_slashes: bool = False
    """The path is also served with redundant slashes. Then a proxy cannot block it by its exact path."""
    is_lenient: bool = False
    """A write that ignores unknown fields and parameters unless they restrict (`unknown_names.py`). For posts, and
    for the formats of other products. A handler that does not call `read_object` must check its body itself."""
    restrictions: Sequence[str] = ()
    """Of a lenient write: its own fields that restrict, which it refuses in the query, in any spelling."""
    is_frequent: bool = False
    """Whether the route's usual requests skip ASGI.

    This is for a small PUT, PATCH or DELETE whose handler returns a response with its whole body
    (`server/drivers/fast_path/commands.py`), and for the GET of a file (`downloads.py`).
    """

    def __call__[H: Handler](self, handler: H) -> H:
        if self.method not in METHODS or not self.path.startswith("/"):
            raise ValueError(f"{self.request!r} is not a method and a path, such as 'GET /rooms'")
        if self.request in ROUTES:
            raise ValueError(f"{self.request} is declared in {ROUTES[self.request][1].__module__} already")
        ROUTES[self.request] = self, handler
        return handler

    @property
    def method(self) -> str:
        return self.request.partition(" ")[0]

    @property
    def path(self) -> str:
        return self.request.partition(" ")[2]

    def description_for(self, config: Config) -> str:
        return self.description(config) if callable(self.description) else self.description

    def parameters_for(self, config: Config) -> Sequence[Json]:
        return self.parameters(config) if callable(self.parameters) else self.parameters


def schemas(by_name: Callable[[Config], Json]) -> Callable[[Config], Json]:
    """Decorates a function that returns body schemas by name. Any module can `ref` them."""
    SCHEMAS.append(by_name)
    return by_name


ADMINISTRATORS = "For administrators."
"""`server/drivers/openapi.py` explains who may act before the first administrator exists."""
INDEX: Json = {"type": "integer", "minimum": 0, "maximum": INDEX_MAX}
LIMIT: Json = INDEX | {"minimum": 1}
ID: Json = {
    "type": "integer",
    "minimum": 1,
    "description": "An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes.",
}
TIME: Json = {"type": "string", "format": "date-time"}
INDEX_HEADER: Json = {"X-Raft-Index": {"$ref": "#/components/headers/RaftIndex"}}
LINK_HEADER: Json = {"Link": {"$ref": "#/components/headers/Link"}}
COMMITTED: Json = {"204": {"description": "Committed", "headers": INDEX_HEADER}}
"""An answer without a body."""

# Patterns are ECMA-262's, as JSON Schema has them (RFC 9485 names what regular expressions have in common).
_CONTROL = r"\u0000-\u001f\u007f-\u009f"
NAME_PATTERN = rf"^[^{_CONTROL}]*[^\s{_CONTROL}][^{_CONTROL}]*$"
LABEL_PATTERN = rf"^[^{_CONTROL}]*$"
_ROOM_PATTERN = rf"^(?!\.{{1,2}}$)[^/{_CONTROL}]*[^/\s{_CONTROL}][^/{_CONTROL}]*$"


def name_shape(config: Config) -> Json:
    """The schema of room and user names."""
    return {
        "type": "string",
        "maxLength": config.name_size_max_bytes,
        "pattern": NAME_PATTERN,
        "description": f"1 to {config.name_size_max_bytes} bytes of UTF-8, without control or invisible characters.",
    }


def room_shape(config: Config) -> Json:
    name = name_shape(config)
    return name | {"pattern": _ROOM_PATTERN, "description": f"{name['description']} Neither `.` nor `..`, and no `/`."}


Id = Annotated[int, Meta(ge=1), Rule(ID["description"])]
Time = Annotated[str, Rule(schema={"format": "date-time"})]  # No `type`: it would replace that of `Time | None`.
Label = Annotated[
    str,
    Rule(
        lambda config: f"At most {config.name_size_max_bytes} bytes of UTF-8, without control or invisible characters.",
        schema=lambda config: {"maxLength": config.name_size_max_bytes, "pattern": LABEL_PATTERN},
    ),
]


def ref(schema: str | type[Shape], *more: type[Shape]) -> Json:
    """Refers to a shape, or by name to one of `@api.schemas`. `more`: shapes whose members the object has too."""
    if isinstance(schema, str):
        return {"$ref": REFERENCE.format(name=schema)}
    name = schema.__name__.removesuffix(SUFFIX)
    if SHAPES.setdefault(name, (schema, *more)) != (schema, *more):
        raise ValueError(f"{schema.__module__} declares a shape that exists already: {name}")
    return ref(name)


def array(schema: str | type[Shape]) -> Json:
    return {"type": "array", "items": ref(schema)}


def shape(properties: Json, **optional: Json) -> Json:
    """An object that has all `properties`, and perhaps `optional` ones."""
    return {"type": "object", "required": list(properties), "properties": {**properties, **optional}}


def path(name: str, schema: Json, description: str = "") -> Json:
    """The parameter `{name}` of a path."""
    parameter = {"name": name, "in": "path", "required": True, "schema": schema}
    return parameter | ({"description": description} if description else {})


def query(name: str, schema: Json, description: str) -> Json:
    return {"name": name, "in": "query", "schema": schema, "description": description}


def flag(name: str, description: str) -> Json:
    return query(name, {"type": "boolean", "default": False}, description)


def limit(default: int, most: int) -> Json:
    return query("limit", LIMIT | {"default": default}, f"How many at most. More than {most} means {most}.")


def json_body(schema: str | type[Shape], *later: type[Shape]) -> Json:
    """`later`: more members, which the handler parses only after other checks."""
    return {"required": True, "content": {"application/json": {"schema": ref(schema, *later)}}}


def answer(
    schema: Json | type[Shape],
    description: str = "Done",
    *,
    status: int = 200,
    headers: Json = INDEX_HEADER,
    media_type: str = "application/json",
) -> Json:
    schema = schema if isinstance(schema, dict) else ref(schema)
    response: Json = {"description": description, "content": {media_type: {"schema": schema}}}
    return {str(status): response | ({"headers": headers} if headers else {})}


CONSISTENCY = [
    query(
        "consistency",
        {"enum": ["linearizable", "local"], "default": "linearizable"},
        "`linearizable`: the answer shows everything that was acknowledged before the request was sent, on every"
        " node. The leader confirms that it still leads; waiting reads share one confirmation. `local`: the answer"
        " is what this node has applied, at once and without a leader.",
    ),
    query(
        "min_index",
        INDEX,
        "The node answers only when it has applied this index. Give the `ID` of a post, or `X-Raft-Index`, to read on"
        " another node what was written or read here. After `--request-timeout`, the answer is 503 `not_applied`. A"
        " node that has been behind for longer than that answers so at once.",
    ),
]
"""The parameters of reads."""
