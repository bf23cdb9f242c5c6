"""Signs a request and checks a URL as Slack does, and reads what Bolt's refusals mean."""

from __future__ import annotations

import hmac
from http import HTTPStatus

import orjson

from raftchat.chat.bots.bot_endpoints import Endpoint
from raftchat.server.core.bot_endpoints.secrets import SigningSecrets
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.outgoing.kind import Post
from raftchat.server.jobs.outgoing.request import Answer, Headers

JSON = "application/json"
FORM = "application/x-www-form-urlencoded"
_UNHANDLED = (b'"unhandled request"', b'"no next() calls in middleware"')
_NOT_INSTALLED = (b"your installation with this app is no longer available", b"Please install this app into the")
"""Bolt for Python answers 200 with one of these texts, and runs no listener."""
_GIVE_TOKEN = (
    "has no installation or valid token for this team. There is no OAuth installation here, so give it the present"
    " SLACK_BOT_TOKEN instead of its OAuth settings."
)
NO_INSTALLATION = f"The program accepts the signature, but {_GIVE_TOKEN}"
_MAYBE_NO_INSTALLATION = f"The program accepts the signature. If it answers 401 to everything else, it {_GIVE_TOKEN}"
_ADVICE = {401: "Does the program have the present SLACK_SIGNING_SECRET?", 404: "Is the URL's path right?"}


def signed(services: Services, endpoint: Endpoint, media_type: str, body: bytes) -> Headers:
    """The headers of a request with this body."""
    secret, time_s = SigningSecrets.of(services).get(endpoint.secret), services.time_ms() // 1000
    assert secret is not None, "a bot without a secret is not called"
    signature = hmac.digest(secret.encode(), b"v0:%d:%b" % (time_s, body), "sha256").hex()
    return [
        ("Content-Type", media_type),
        ("X-Slack-Request-Timestamp", str(time_s)),
        ("X-Slack-Signature", f"v0={signature}"),
    ]


def has_no_listener(answer: Answer) -> bool:
    """Whether Bolt for Python got the request and ignores it. A proxy whose program is down may answer 404 too."""
    return answer.status == HTTPStatus.NOT_FOUND and any(words in answer.body for words in _UNHANDLED)


def lacks_installation(answer: Answer) -> bool:
    """Whether Bolt for Python has dropped an event, because it found no token for the team."""
    return not answer.error and any(words in answer.body for words in _NOT_INSTALLED)


def explained(answer: Answer, check: Answer | None = None) -> Answer:
    """Add the usual cause to the answer's error. `check`: the answer to a URL check that was made just after it.

    Bolt for JavaScript answers an empty 401 both to a wrong signature and for a team without an installation. Only the
    first fails the URL check too.
    """
    advice = _ADVICE.get(answer.status, "")
    if answer.status == HTTPStatus.UNAUTHORIZED and check is not None and check.status != answer.status:
        advice = "" if check.error else _MAYBE_NO_INSTALLATION
    return answer._replace(error=f"{answer.error} {advice}".strip())


def check_request(services: Services, endpoint: Endpoint) -> tuple[Headers, bytes]:
    """Return the headers and the body of a new URL check."""
    body = orjson.dumps({"token": "", "challenge": services.random_bytes(24).hex(), "type": "url_verification"})
    return signed(services, endpoint, JSON, body), body


async def check_url(post: Post, headers: Headers, body: bytes) -> Answer:
    """Send a URL check. Slack takes the challenge back as text, as a form or as JSON."""
    answer = explained(await post(headers, body))
    if not answer.error and orjson.loads(body)["challenge"].encode() not in answer.body:
        return answer._replace(error="The answer to url_verification lacks the challenge.")
    return answer
