"""Signs a request as Slack does, and reads what Bolt's refusals mean."""

from __future__ import annotations

import hmac
from http import HTTPStatus

from raftchat.chat.bots.bot_endpoints import Endpoint
from raftchat.server.core.bot_endpoints.secrets import SigningSecrets
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.outgoing.request import Answer, Headers

JSON = "application/json"
FORM = "application/x-www-form-urlencoded"
_UNHANDLED = (b'"unhandled request"', b'"no next() calls in middleware"')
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


def explained(answer: Answer) -> Answer:
    """Add the usual cause to the answer's error."""
    return answer._replace(error=f"{answer.error} {_ADVICE.get(answer.status, '')}".strip())
