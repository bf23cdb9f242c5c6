"""The fields that carry a second factor in the bodies of several ways to log in."""

from __future__ import annotations

from typing import Annotated, Any

from starlette.requests import Request

from raftchat.server.core.actions.credential_checks import SecondFactor, TypedCode
from raftchat.server.core.factors.site import site_of
from raftchat.server.core.http.shape import Rule
from raftchat.server.core.services.services import Services

FactorCode = Annotated[
    TypedCode | None, Rule("If the account has a second factor: a code of its authenticator app, or a recovery code.")
]
PasskeyAnswer = Annotated[dict[str, Any], Rule("The browser's `PublicKeyCredential`, as its `toJSON()` gives it.")]
OptionalPasskey = Annotated[
    dict[str, Any] | None, Rule("In place of a code: the answer to `POST /login/passkey/options`.")
]


def second_factor(
    services: Services, request: Request, code: str | None, passkey: dict[str, Any] | None = None
) -> SecondFactor:
    """Raises Problem as `site_of`."""
    return SecondFactor(code or "", None if passkey is None else (site_of(services, request.scope), passkey))
