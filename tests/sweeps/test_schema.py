"""The server conforms to `/openapi.json`, tested with requests generated from it.

Valid requests are accepted and invalid ones refused. Every response is documented, and nothing makes the server fail or
hang. `SCHEMA_CASES` sets the minimum number of requests, spread evenly over all operations. CI tests a sample of
the operations.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from functools import cache
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest
import requests
import schemathesis
from hypothesis import HealthCheck, settings
from schemathesis.config import SchemathesisConfig
from schemathesis.core.parameters import ParameterLocation
from schemathesis.specs.openapi.checks import negative_data_rejection, positive_data_acceptance

from raftchat.config import Config
from raftchat.server.core.http.query import INDEX_MAX
from raftchat.server.drivers.openapi import document
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import PASSWORD
from tests.support.sample import sample

DOCUMENT = document(Config())
OPERATIONS = [
    item[method]["operationId"]
    for item in DOCUMENT["paths"].values()
    for method in ("get", "post", "put", "patch", "delete")
    if method in item
]
MANY = "SCHEMA_CASES" in os.environ
CASES = int(os.environ.get("SCHEMA_CASES", str(10 * len(OPERATIONS))))
DEADLINE_S = 15.0
"""Of one request: what cannot be decided is answered after 10 s."""

CANNOT_BE_SAID = {
    "user_missing",  # that it may be only with a token
    "user_too_long",  # limits in bytes of UTF-8
    "room_too_long",
    "message_too_long",
    "room_invisible_character",  # which characters shape their neighbours (chat/invisible.py)
    "user_invisible_character",
    "title_invisible_character",
    "profile_character",
    "retention_out_of_range",  # of quantities with a unit
    "url_invalid",  # a port above 65535
    "call_url_invalid",
    "call_servers_invalid",
    "call_secret_invalid",  # spaces around it, and the name of coturn's option, are left out first
    "call_login_invalid",  # which of the three fields go together
    "oauth_request_invalid",
    "language_invalid",  # which spellings of a language's tag are taken
    "user_space",  # which names may be registered (chat/accounts/names.py)
    "user_dot",
    "user_mixed_scripts",
    "password_too_long",
    "label_too_long",
    "label_invisible_character",
    "emoji_name_invalid",
    "file_name_invalid",
    "picture_invalid",
    "expires_in_invalid",
    "name_too_long",
    "name_invisible_character",
    "invite_missing",  # one of Setup and Invite is needed
    "invite_wrong_type",
    "commands_invalid",  # which characters are lower-case letters
    "target_invalid",  # URLs and words of hooks
    "target_missing",
    "word_invalid",
    "body_unknown_member",  # which names count as misspellings
    "until_invalid",  # that it goes with one role
    "keep_invalid",  # that it goes with "Private":true
    "people_invalid",  # that exactly one of Users and Everybody is given
    "time_invalid",  # ISO 8601, in which the offset is optional
    "invalid_search",  # the query language, and the names of time zones
}
"""Codes of what is refused although it is as the document says: limits that JSON Schema has no words for."""
CURSORS = {"before", "after", "around"}

SCHEMA = schemathesis.openapi.from_dict(
    DOCUMENT,
    config=SchemathesisConfig.from_dict(
        {
            "checks": {"not_a_server_error": {"expected-statuses": ["2xx", "3xx", "4xx", "503", "507"]}},
            "generation": {"allow-extra-parameters": False, "database": "none"},
        }
    ),
)


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    with Cluster(1) as cluster:
        cluster.start()
        before = {process.pid for process in cluster[1].wait_processes().all()}
        yield cluster[1]
        assert cluster[1].process is not None
        assert cluster[1].process.poll() is None, f"the node ended:\n{cluster[1].tail(60)}"
        after = {process.pid for process in cluster[1].wait_processes().all()}
        assert after == before, "a process ended"
        code = cluster[1].stop()
        assert code == 0, cluster[1].tail(60)


@pytest.fixture(scope="module")
def session() -> Iterator[requests.Session]:
    with requests.Session() as session:
        yield session


@pytest.fixture(autouse=True)
def stays_open(node: Node) -> Iterator[None]:
    """Otherwise later operations would only get 401, and pass."""
    yield
    assert node.get("/rooms").status_code == 200, "the team was closed"
    assert node.get("/users").status_code == 200, "an administrator was created"


OPENS_CONNECTIONS = ["putHookPolicy", "putTeamPush", "putLinkPreviewSettings", "putTeamMail"]
"""These settings stay as they are, so that the node never connects to a generated address."""
CHOSEN = sample(OPERATIONS, 25, "schema")


@SCHEMA.include(operation_id=CHOSEN).exclude(path="/ws").exclude(operation_id=OPENS_CONNECTIONS).parametrize()
@settings(
    max_examples=max(1, CASES // len(OPERATIONS)),
    deadline=None,
    derandomize=not MANY,
    suppress_health_check=list(HealthCheck),
)
def test_every_answer_is_as_the_document_says(case: schemathesis.Case, node: Node, session: requests.Session) -> None:
    name_what_exists(case, node)
    wait_for_nothing(case)
    make_no_administrator(case)
    response = case.call(base_url=node.url, session=session, timeout=DEADLINE_S, allow_redirects=False)
    if case.method == "PUT" and response.status_code < 300:
        undo(case, node, session)
    excluded = [positive_data_acceptance]
    # What is too large to be read (413) is refused, too, which that check does not know.
    # In a form or a file, every value is bytes, whatever its type was.
    is_upload = case.media_type in ("multipart/form-data", "application/octet-stream")
    if is_upload or says_nothing(case, response) or response.status_code == 413:
        excluded.append(negative_data_rejection)
    elif case.meta.generation.mode.is_negative and response.status_code == 307:
        # The short URL of an existing room passes its query on unread. Its target must refuse that.
        excluded.append(negative_data_rejection)
        followed = case.call(base_url=node.url, session=session, timeout=DEADLINE_S, allow_redirects=True)
        case.validate_response(followed, checks=[negative_data_rejection])
    case.validate_response(response, excluded_checks=excluded)
    if case.meta.generation.mode.is_positive and 400 <= response.status_code < 500:
        # 401 and 403 are about who asks, 429 about how often.
        allowed = response.status_code in (401, 403, 404, 409, 429) or response.json()["code"] in CANNOT_BE_SAID
        allowed = allowed or len(CURSORS & set(case.query or ())) > 1
        # A change of the calls' settings needs any one of its members.
        allowed = allowed or (case.path, response.json()["code"]) == ("/team/calls", "url_missing")
        # Only a new group needs Users.
        allowed = allowed or (case.path, response.json()["code"]) == ("/team/groups/{name}", "users_missing")
        # A search's cursor is one that the server gave, for the order by relevance.
        allowed = allowed or (case.path == "/search" and "cursor" in response.json()["detail"])
        # A form needs a text or a file.
        allowed = allowed or (is_upload and response.json()["code"].startswith(("message_", "user_", "invalid_")))
        if response.json()["code"] == "email_invalid":  # Only the server knows what it can send mail to.
            allowed = "Email" not in case.body or may_be_invisible(case.body["Email"])
        assert allowed, f"{response.status_code} {response.text}: {case.as_curl_command()}"


def name_what_exists(case: schemathesis.Case, node: Node) -> None:
    """A generated path gets 404 before its body is checked, unless an earlier test happened to create what it names."""
    path = case.meta.components.get(ParameterLocation.PATH)
    if path and path.mode.is_positive and case.operation.body and case.path_parameters.keys() & {"room", "user"}:
        existing = existing_for(node.url, "for-" + case.operation.definition.raw["operationId"])
        case.path_parameters = {name: existing[name] for name in case.path_parameters}


@cache
def existing_for(url: str, name: str) -> dict[str, Any]:
    """Path parameters of a new account, and of a new room with one message."""
    requests.post(f"{url}/users", json={"User": name, "Password": PASSWORD}, timeout=DEADLINE_S).raise_for_status()
    message = {"User": f"guest-of-{name}", "Message": "hello"}
    posted = requests.post(f"{url}/rooms/room-{name}", json=message, timeout=DEADLINE_S)
    posted.raise_for_status()
    return {"user": name, "room": f"room-{name}", "id": posted.json()["ID"]}


def undo(case: schemathesis.Case, node: Node, session: requests.Session) -> None:
    """All operations share the node. A policy would refuse the uploads of later ones, and a closed team all of them."""
    url = node.url + case.formatted_path
    if case.path.endswith("/retention"):
        session.delete(url, timeout=DEADLINE_S).raise_for_status()
    elif case.path == "/team/profile":
        session.put(url, json={"Closed": False}, timeout=DEADLINE_S).raise_for_status()


def wait_for_nothing(case: schemathesis.Case) -> None:
    """An index that is not there yet is waited for, 10 s: that is no hang, but it takes long."""
    query: Any = case.query
    if query and str(index := query.get("min_index")).isdecimal() and int(index) <= INDEX_MAX:
        query["min_index"] = int(index) % 2


def make_no_administrator(case: schemathesis.Case) -> None:
    """From then on all that is for administrators would be answered with 401."""
    if isinstance(case.body, dict) and case.body.get("Role") == "admin":
        case.body["Role"] = "member"


def may_be_invisible(text: str) -> bool:
    return not (text.isascii() and text.isprintable())


def says_nothing(case: schemathesis.Case, response: schemathesis.Response) -> bool:
    """A parameter that is an empty list, or one of nothing, is wrong, and is not sent at all.

    An empty one, such as `limit=`, counts as left out, too.
    """
    sent = parse_qs(urlsplit(response.request.url or "").query, keep_blank_values=True)
    return any("" in sent.get(name, [""]) for name in case.query or {})
