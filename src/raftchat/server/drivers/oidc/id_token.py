"""Checks an ID token (OpenID Connect Core, 3.1.3.7) with PyJWT. Does not fetch keys."""

from __future__ import annotations

import re
import time
from typing import Any

import jwt

from raftchat.server.drivers.oidc.attempt import AGE_S
from raftchat.server.drivers.oidc.failures import invalid, quoted

ALGORITHMS = ("RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA")
"""Only asymmetric ones: with a shared secret, whoever knows it could log in as anybody."""
_LEEWAY_S = 60
"""For the difference between the provider's clock and ours."""
_KEYS_TRIED_MAX = 16
_SUBJECT = re.compile(r"[^\x00-\x1f\ud800-\udfff]{1,255}")


class UnknownKey(Exception):
    """None of these keys has signed the token. The provider may have newer ones."""


def verified_claims(
    token: str, keys: list[Any], *, issuer: str, client_id: str, nonce: str | None, now_s: float
) -> dict[str, Any]:
    """`keys`: the provider's JWKs. `nonce`: None after a refresh. Raises UnknownKey, and Failed `sign_on_invalid`."""
    try:
        # The library reads this machine's clock, which may differ from the cluster's time `now_s`.
        claims = _decoded(token, keys, issuer, client_id, _LEEWAY_S + abs(time.time() - now_s))
        if int(claims["exp"]) <= now_s - _LEEWAY_S:
            raise jwt.ExpiredSignatureError("Signature has expired")
        if max(int(claims["iat"]), int(claims.get("nbf", 0))) > now_s + _LEEWAY_S:
            raise jwt.ImmatureSignatureError("The token is not yet valid")
    except (jwt.ExpiredSignatureError, jwt.ImmatureSignatureError) as error:
        raise invalid(f"the ID token has expired or is not valid yet, or a clock is wrong: {error}") from None
    except (jwt.PyJWTError, ValueError, TypeError, OverflowError) as error:
        raise invalid(f"the ID token is not valid: {quoted(str(error))}") from None
    if nonce is not None and claims.get("nonce") != nonce:
        raise invalid("the ID token has no nonce, or the nonce of another attempt")
    if claims.get("azp", claims["aud"]) not in (client_id, [client_id]):
        raise invalid("the ID token is for several audiences, or another client, and its azp is not this client")
    if float(claims["iat"]) < now_s - AGE_S - _LEEWAY_S:
        raise invalid("the ID token is older than this attempt")
    if not _SUBJECT.fullmatch(claims["sub"]):
        raise invalid("the ID token's sub is not 1 to 255 printable characters")
    return claims


def _decoded(token: str, keys: list[Any], issuer: str, client_id: str, leeway_s: float) -> dict[str, Any]:
    header = jwt.get_unverified_header(token)
    algorithm, kid = header.get("alg"), header.get("kid")
    if algorithm not in ALGORITHMS:
        raise invalid(f"the ID token's algorithm is {quoted(algorithm)}; give the client a signing key, such as RS256")
    fitting = [
        key
        for key in keys
        if type(key) is dict
        and kid in (None, key.get("kid"))
        and key.get("use", "sig") == "sig"
        and key.get("alg", algorithm) == algorithm
    ]
    for key in fitting[:_KEYS_TRIED_MAX]:
        try:
            return jwt.decode(
                token,
                jwt.PyJWK(key, algorithm),
                algorithms=[algorithm],
                issuer=[issuer],
                audience=client_id,
                leeway=leeway_s,
                options={"require": ["iss", "sub", "aud", "exp", "iat"], "enforce_minimum_key_length": True},
            )
        except jwt.InvalidSignatureError, jwt.InvalidKeyError, jwt.PyJWKError:
            continue
    raise UnknownKey(f"the ID token's signature is from none of the provider's keys (kid {quoted(kid)})")
