"""`/openapi.json`: the OpenAPI 3.1 document, made from the routes' declarations (`http/api.py`).

Describes only what holds for every request. Each route is described beside its handler.
"""

from __future__ import annotations

import asyncio
import re

import orjson
from starlette.requests import Request
from starlette.responses import Response

import raftchat
from raftchat.common.steps import Steps, at_once
from raftchat.common.units import format_duration
from raftchat.config import Config
from raftchat.server.core.access.respond import text_headers
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.security import API_HEADERS
from raftchat.server.core.http.shape import schema_of, shapes_in
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.drivers.openapi_portable import portable, with_wide_numbers
from raftchat.server.drivers.routes.request import query_of
from raftchat.server.drivers.routing import declared_routes

_COMMON_PATH_PARAMETERS = {
    "room": {"$ref": "#/components/parameters/Room"},
    "user": api.path("user", {"type": "string"}, "The account's name, in any case."),
}
_OF_EVERY_WRITE = (400, 413, 415, 422)
"""The statuses for a query or a body that a write does not take."""


class _Document:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._bodies: dict[bool, bytes] = {}
        """The encoded OpenAPI documents, by whether they are the portable variant."""
        self._making = asyncio.Lock()

    async def _body(self, *, is_portable: bool) -> bytes:
        """Return the OpenAPI document. The first call builds it in about 0.2 s, with pauses for other requests."""
        async with self._making:
            if is_portable not in self._bodies:
                slices = TimeSlices(self._services.clock_s)
                plain = await slices.complete(_document(self._services.config))
                shown = await slices.complete((portable if is_portable else with_wide_numbers)(plain))
                self._bodies[is_portable] = orjson.dumps(shown, option=orjson.OPT_INDENT_2)
        return self._bodies[is_portable]

    @api.Route(
        "GET /openapi.json",
        "openapi",
        "This document",
        answers=api.answer({"type": "object"}, "OK", headers={}),
        errors=(400,),
        parameters=[
            api.flag(
                "portable",
                "For OpenAPI Generator: no schema has a name that generated code needs, texts have no patterns,"
                " and posts are only JSON.",
            )
        ],
        access=api.Access.STATELESS,
    )
    async def get(self, request: Request) -> Response:
        headers = text_headers(API_HEADERS) | {"Cache-Control": "no-cache"}
        body = await self._body(is_portable=query_of(self._services, request).flag("portable"))
        return Response(body, media_type="application/json", headers=headers)


def document(config: Config) -> Json:
    return at_once(_document(config))


def _document(config: Config) -> Steps[Json]:
    routes = declared_routes()  # This imports the routes' modules, which declare the schemas.
    schemas = yield from _all_schemas(config)  # First, or `/ws` would build all frames' schemas without a pause.
    paths: dict[str, Json] = {}
    for route, _ in routes:
        yield
        if route.operation_id:
            item = paths.setdefault(route.path, {})
            if in_path := _path_parameters(route, config):
                item["parameters"] = in_path
            item[route.method.lower()] = _operation(route, config)
    facts = _requests(config) | _waiting(config) | _ADMINISTRATION | _ORIGINS | _ERRORS
    return {
        "openapi": "3.1.0",
        "info": {
            "title": "raft-chat",
            "version": raftchat.__version__,
            "summary": "A highly-available chat server that needs no database.",
            "description": "\n\n".join(f"### {subject}\n\n{text}" for subject, text in facts.items()),
            "license": {"name": "MIT", "identifier": "MIT"},
        },
        "servers": [{"url": "."}],
        "paths": paths,
        "security": [{}, {"bearer": []}, {"cookie": []}, {"cookieByTls": []}],
        "components": {
            "schemas": schemas,
            "parameters": {"Room": api.path("room", api.room_shape(config), "Its name, or one of its `Aliases`.")},
            "headers": _HEADERS,
            "responses": {str(status): _refusal(status, text) for status, text in _STATUSES.items()},
            "securitySchemes": _SECURITY,
        },
    }


def _path_parameters(route: api.Route, config: Config) -> list[Json]:
    known = _COMMON_PATH_PARAMETERS | {one["name"]: one for one in route.parameters_for(config) if one["in"] == "path"}
    names = re.findall(r"{(\w+)}", route.path)
    if missing := [name for name in names if name not in known]:
        raise ValueError(f"{route.request} needs `api.path({missing[0]!r}, …)` among its parameters")
    return [known[name] for name in names]


def _operation(route: api.Route, config: Config) -> Json:
    statuses = {*route.errors, *(() if route.method == "GET" or route.is_lenient else _OF_EVERY_WRITE)}
    errors = {str(status): {"$ref": f"#/components/responses/{status}"} for status in sorted(statuses)}
    operation = {
        "operationId": route.operation_id,
        "summary": route.summary,
        "description": route.description_for(config),
        "parameters": [parameter for parameter in route.parameters_for(config) if parameter["in"] != "path"],
        "requestBody": route.body and _request_body(route.body),
        "responses": route.answers | errors,
    }
    return {name: value for name, value in operation.items() if value}


def _request_body(body: Json) -> Json:
    """Describes plain text as bytes: openapi-python-client skips an operation whose body is `text/plain`."""
    if (text := body["content"].get("text/plain")) is None:
        return body
    return body | {"content": {"application/octet-stream": {"schema": text["schema"] | {"format": "binary"}}}}


def _all_schemas(config: Config) -> Steps[Json]:
    for shape in [shape for shapes in api.SHAPES.values() for shape in shapes]:
        for inner in shapes_in(shape):
            api.ref(inner)
        yield
    schemas = {}
    for name, shapes in list(api.SHAPES.items()):
        schemas[name] = schema_of(config, *shapes)
        yield
    for by_name in api.SCHEMAS:
        yield
        own = by_name(config)
        if taken := own.keys() & schemas.keys():
            raise ValueError(f"{by_name.__module__} declares schemas that another module has: {sorted(taken)}")
        schemas |= own
    return dict(sorted(schemas.items()))


def _requests(config: Config) -> dict[str, str]:
    """Subject → what holds for every request. The next four have the same form."""
    return {
        "Generated clients": (
            "Give OpenAPI Generator `/openapi.json?portable=true`. Its clients for Go and TypeScript compile only from"
            " that form of the document."
        ),
        "HTTP": (
            "A node speaks HTTP/1.1, and ignores an offer to upgrade to HTTP/2. A request must have exactly one"
            " `Host`. `HEAD` works wherever `GET` does."
        ),
        "JSON": (
            "The names in JSON are PascalCase, except in errors. A body is parsed as JSON in UTF-8 whatever its"
            " `Content-Type` says; a byte order mark is allowed. Forms and other encodings are refused with 400"
            " `invalid_json`, except that posts and uploads may be `multipart/form-data`. A compressed body"
            " (`Content-Encoding: gzip`) is refused with 415 `body_encoded`."
        ),
        "Names of rooms and users": (
            f"A name has 1 to {config.name_size_max_bytes} bytes of UTF-8, and is not only white space. It has no"
            " control characters, and no characters that are invisible or reorder text, such as the zero width space"
            " and bidirectional controls. Joiners are allowed where they shape letters or emoji. The name of a room"
            " also has no `/`, and is not `.` or `..`. Names are kept byte for byte, without normalisation. In paths"
            " they are percent-encoded."
        ),
        "Paths": (
            "Extra slashes are ignored in paths of rooms, messages and web files, unless a name may be missing there."
            " DELETE allows no trailing slash. Every other route has exactly one path, so that a proxy can block it:"
            " `/metrics/` is 404."
        ),
        "`Link`, `Location`": (
            "The headers `Link` and `Location` hold paths on the same host. They begin with `X-Forwarded-Prefix`, if a"
            " proxy sends it."
        ),
        "Unknown fields and parameters": (
            "A request that changes something refuses a field that it does not know with 422 `body_unknown_member`,"
            " and such a query parameter with 400 `invalid_query`. Names must be spelt exactly, and `detail` suggests"
            " the right one. A route without a body takes `{}`, but no field.\n\n"
            "PUT and PATCH take back the answer of their path's GET. They ignore what it only shows, such as a count."
            " A flag or a role that they cannot change must be as it is now.\n\n"
            "Posts, push subscriptions, incoming hooks and Slack's API ignore unknown names, unless one restricts, in"
            " any spelling: `private`, `dry_run`, `ephemeral`, `thread_only` and the like. A post also refuses a"
            " misspelt `ReplyTo`, and names of another place or time, such as `channel`, `to` and `at`.\n\n"
            "Reads ignore unknown parameters. There, an empty `limit`, `prefix` or flag counts as missing. An empty"
            " cursor (`since`, `before`, `min_index`) is refused, as is every empty parameter of a change."
        ),
        "Fields that are left out": (
            "PUT and PATCH keep the value of each field that their body leaves out. A field's description says how to"
            " clear it: with `null`, `0`, an empty text or an empty list. A message's text and `Layout` count as one"
            " value, and so do a status and its end, unless the status is the same."
        ),
    }


def _waiting(config: Config) -> dict[str, str]:
    return {
        "Waiting for a leader": (
            f"Posts and linearizable reads wait up to {format_duration(config.leader_wait_max_ms)} for a leader, and"
            f" then get 503 `no_leader`. The whole answer takes at most {format_duration(config.request_timeout_ms)}:"
            " see `--request-timeout`. With a long `--election-timeout`, the two times grow to three and six election"
            " timeouts."
        ),
        "A node that starts": (
            "Requests about rooms and accounts wait until the node has read its log. If that takes too long, they get"
            " 503 `not_ready`. `/`, `/web/…`, `/livez`, `/readyz`, `/metrics` and `/openapi.json` do not wait."
        ),
    }


_ADMINISTRATION = {
    "Administrators": (
        "A route for administrators needs an account with the role `admin`, and a token that is not limited to rooms."
        " Other accounts get 403 `admin_only`, and guests get 401 `login_required`."
    ),
    "Before the first administrator": (
        "Until there is an administrator, or somebody opens the team, the only guests are root and the node's user at a"
        " loopback address. They may add and remove members whose URLs are all on loopback. Other administration needs"
        " `--local-setup`, or gets 403 `loopback_only`. These requests never count as theirs:\n\n"
        "- those of the machine's other users, such as the user of a proxy;\n"
        "- those from the machine's other addresses, which is where the forwarded ports of containers come from;\n"
        "- those with `Forwarded`, `X-Forwarded-…`, `X-Real-IP` or `Via`;\n"
        "- those from a page whose origin is not `localhost`;\n"
        "- a GET over plain HTTP whose `Host` is neither `localhost` nor a loopback address."
    ),
    "A closed team": (
        "While `Closed` of `/team/profile` is true, everything that is said of `--auth required` holds on every node."
        " The first administrator and an import close the team, unless somebody has opened it."
        " Closing the team ends the WebSockets of guests with 1008 `login_required`."
    ),
}
_ORIGINS = {
    "TLS": (
        "A request counts as sent over TLS in three cases:\n\n"
        "- the node itself serves TLS;\n"
        "- a proxy on the node's machine or in `--trusted-proxies` says so, in `X-Forwarded-Proto` or in `proto=` of"
        " `Forwarded`;\n"
        "- `--public-urls` lists the request's `Host` with `https://`."
    ),
    "The client's address": (
        "Limits, `/audit` and the log use the address that connects. If that is in `--trusted-proxies`, they use the"
        " last address in `X-Forwarded-For` that is not in that list. `Forwarded` and `X-Real-IP` are not read. For"
        " limits, all IPv6 addresses of one /64 count as one."
    ),
    "Other origins, with `--auth open`": (
        "With `--auth open` in an open team, responses have `Access-Control-Allow-Origin: *`, and"
        " scripts may read `Link`, `Location`, `Retry-After`, `X-Raft-Index`, and the warnings `X-Layout` and"
        " `X-Link-Preview`. A preflight allows posts to rooms, as JSON and with an `Idempotency-Key`."
    ),
    "Other origins, otherwise": (
        "Pages of other origins may not read answers, change anything or open a WebSocket."
        " They get 403 `origin_forbidden`. The origins in `--public-urls` and `--allow-origins` are exceptions, and"
        " their preflights allow a token, JSON and an `Idempotency-Key`.\n\n"
        "A change that is authorised by the cookie must come from an allowed page, as `Origin` or `Sec-Fetch-Site:"
        " same-origin` shows. Its body must be declared as JSON, or it gets 415 `json_required`. An upload need not be"
        " JSON, but must come from the node's own origin. These rules do not affect programs that send a token in the"
        " header."
    ),
}
_ERRORS = {
    "Problem details": (
        "An error is answered with the problem details of RFC 9457. Its `code` is stable and meant for programs; its"
        " `detail` is for people. A 401 has the header `WWW-Authenticate: Bearer`.\n\n"
        "Some errors have `values`, so that nobody has to parse `detail`, whose wording may change. Limits are `min`"
        " and `max`, or have their unit in the name: `min_characters`, `max_characters`, `min_bytes`, `max_bytes`,"
        " `min_seconds`, `max_seconds`, `max_days`, `max_years`. `wait_seconds` is the time until the next try,"
        " `example` a valid input, `character` a refused one as `U+200B`, and `origin` an address that is not allowed."
        " Where a code has several causes, `cause` is a stable name for one. Later versions may add values and"
        " causes.\n\n"
        "`retryable` is true if the same request may succeed later and is safe to repeat. Answers of 429, 503 and 507"
        " have `Retry-After` only if they are retryable. But `curl --retry`, many HTTP libraries and some proxies"
        " repeat every 503, so give each post an `Idempotency-Key`."
    ),
}


_OWN_COPY = "A login also sets a copy of the cookie, whose name ends in a hyphen and the `ClusterID` of `GET /raft`."
_SECURITY = {
    "bearer": {
        "type": "http",
        "scheme": "bearer",
        "description": (
            "The token is that of `POST /login` or an API token, which begin with `rct_`, or a bot's, which begins with"
            " `xoxb-`. It has priority over the cookie.\n\n"
            "An unknown, expired or revoked token is refused with 401 `token_invalid` on every route. All nodes refuse"
            " a revoked token within a second. A node that is cut off learns of the revocation later, and until then"
            " answers only reads with `consistency=local`. A request is not carried out if its token ends before the"
            " body has arrived, or before the change is committed. A restored backup has the accounts, but no"
            " tokens.\n\n"
            "An API token cannot change the password of its account, or create or end the account's other tokens. An"
            " administrator's API token can manage accounts with the role `member`. It cannot create tokens for"
            " others, nor create, reset or delete administrators. Such requests get 403 `api_token`.\n\n"
            "A token that is limited to some rooms acts there as an ordinary member: it reads, streams, posts,"
            " uploads, edits, deletes, reacts, pins, saves, sets topics and notes, and may create them as public"
            " rooms. Its searches, its inbox and `/me/rooms` cover only those rooms. It has no rights of an owner or"
            " administrator. Other rooms, `GET /rooms`, creating or leaving a private room, lists of people, and the"
            " account's profile, settings, devices and sessions get 403 `room_forbidden`."
        ),
    },
    "cookie": {
        "type": "apiKey",
        "in": "cookie",
        "name": "raftchat",
        "description": (
            "This is the cookie of a login over plain HTTP. It has `HttpOnly`, `SameSite=Strict` and `Path=/`, and it"
            " expires with the login at the latest. A request over TLS ignores it. If a request also has"
            " `__Host-raftchat`, that cookie has priority. A logout, and the answer `token_invalid`, delete the"
            " cookies of the login that ended.\n\n"
            f"{_OWN_COPY} Browsers send the cookies of a host to all its ports, so without the copy, two clusters on"
            " one host would log each other out. The copy is used if the cookie `raftchat` holds no token of this"
            " cluster. The value `guest` in the copy means that there is no login. Clusters with the same `--cluster`"
            " URLs have the same ID, so they need different host names."
        ),
    },
    "cookieByTls": {
        "type": "apiKey",
        "in": "cookie",
        "name": "__Host-raftchat",
        "description": (
            "This is the cookie of a login over TLS (RFC 6265bis, section 4.1.3.2). It works like `raftchat`, and also"
            f" has `Secure`. {_OWN_COPY}"
        ),
    },
}
_HEADERS = {
    "RaftIndex": {
        "schema": {"type": "integer", "minimum": 0},
        "description": (
            "The last entry that this node has applied, in answers about rooms and members. Pass it as `min_index` to"
            " read your own writes."
        ),
    },
    "Link": {
        "schema": {"type": "string"},
        "description": (
            'The neighbouring pages, as in RFC 8288. `rel="prev"` leads to older messages, and `rel="next"` to newer'
            " messages or to the next names."
        ),
    },
    "RetryAfter": {
        "schema": {"type": "integer"},
        "description": (
            "How many seconds to wait. It is sent only if the problem is retryable. `outcome_unknown` is retryable"
            " only if the request had an `Idempotency-Key`."
        ),
    },
}
_STATUSES = {
    400: "Malformed HTTP, JSON, percent-encoding or query",
    401: "No token, or an invalid one; or a wrong name or password",
    403: "Forbidden for this address, origin or account",
    404: "Not found",
    408: "The request did not arrive in time",
    409: "The idempotency key belongs to another message, or the request conflicts with the current state",
    410: "No node has the file",
    413: "The body is too large; refused before it was read",
    415: "With a cookie, the body has to be application/json; no body may have a `Content-Encoding`",
    416: "The `Range` begins after the end of the file",
    422: "Valid JSON with invalid content, or a name that is not allowed",
    426: "Only a WebSocket is served here",
    429: "Above the limit for posts, connections, accounts or wrong passwords",
    503: "No leader, no quorum, or not in time; `code` and `retryable` say which",
    507: "The disk of this node is full, or those of a majority",
}


def _refusal(status: int, text: str) -> Json:
    headers: Json = {}
    if status == 401:
        headers["WWW-Authenticate"] = {"schema": {"const": "Bearer"}}
    if status in (429, 503, 507):
        headers["Retry-After"] = {"$ref": "#/components/headers/RetryAfter"}
    response: Json = {"description": text, "content": {"application/problem+json": {"schema": api.ref("Problem")}}}
    return response | ({"headers": headers} if headers else {})


@api.schemas
def _schemas(config: Config) -> Json:
    text = {"type": "string"}
    members = {
        "type": text,
        "title": text,
        "status": {"type": "integer"},
        "detail": text | {"description": "For people."},
        "code": text | {"description": "Stable; for programs."},
        "retryable": {"type": "boolean", "description": "Whether the same request may safely be repeated."},
    }
    values = {
        "type": "object",
        "description": "What `detail` names, such as a limit or a `cause`: strings and numbers.",
    }
    return {"Problem": api.shape(members, values=values)}
