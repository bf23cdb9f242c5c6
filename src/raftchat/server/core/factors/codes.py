"""The codes that people type: TOTP as all authenticator apps do it (RFC 6238), and random codes for one use."""

from __future__ import annotations

import base64
import hmac
import unicodedata
from collections.abc import Callable
from hashlib import sha256
from typing import TYPE_CHECKING
from urllib.parse import quote, urlencode

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.twofactor.totp import TOTP

STEP_S, DIGITS = 30, 6
RECOVERY_CODES = 10
_SECRET_SIZE_BYTES = 20
_CODE_SIZE_BYTES = 10
"""80 bits, so that neither guesses nor a stolen hash need a limit."""

Random = Callable[[int], bytes]


def plain(typed: str) -> str:
    """Without the spaces and hyphens with which apps and lists show a code, and in ASCII for Japanese keyboards."""
    return "".join(filter(str.isalnum, unicodedata.normalize("NFKC", typed))).lower()


def is_totp(typed: str) -> bool:
    """Whether it is short enough to be guessed."""
    return len(plain(typed)) <= DIGITS


def new_secret(random_bytes: Random) -> str:
    return base64.b32encode(random_bytes(_SECRET_SIZE_BYTES)).decode()


def totp_uri(secret: str, user: str, team: str) -> str:
    """The `otpauth` URI for an app. Apps read a `+` as itself, so spaces are `%20` everywhere."""
    # A colon would end the issuer in the label.
    issuer, user = team.replace(":", " ") or "raft-chat", user.replace(":", " ")
    query = {"digits": DIGITS, "secret": secret, "algorithm": "SHA1", "issuer": issuer, "period": STEP_S}
    return f"otpauth://totp/{quote(issuer, safe='')}:{quote(user, safe='')}?{urlencode(query, quote_via=quote)}"


def step_of(secret: str, typed: str, time_ms: int) -> int:
    """The time step that has this code, or 0. A phone's clock may be one step off."""
    totp, now = _totp(secret), time_ms // 1000 // STEP_S
    code = plain(typed).encode()
    return max(step * hmac.compare_digest(totp.generate(step * STEP_S), code) for step in (now - 1, now, now + 1))


def _totp(secret: str) -> TOTP:
    from cryptography.hazmat.primitives.hashes import SHA1
    from cryptography.hazmat.primitives.twofactor.totp import TOTP

    return TOTP(base64.b32decode(secret), DIGITS, SHA1(), STEP_S)


def new_code(random_bytes: Random) -> str:
    """Such as `k7qf-2mzx-aw4n-pd6t`."""
    text = base64.b32encode(random_bytes(_CODE_SIZE_BYTES)).decode().lower()
    return "-".join(text[start : start + 4] for start in range(0, len(text), 4))


def new_recovery_codes(random_bytes: Random) -> tuple[list[str], list[str]]:
    """The codes, and their digests."""
    codes = [new_code(random_bytes) for _ in range(RECOVERY_CODES)]
    return codes, [digest_of(code) for code in codes]


def digest_of(typed: str) -> str:
    return sha256(plain(typed).encode()).hexdigest()
