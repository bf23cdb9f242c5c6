"""The commands about second factors (kind 68). `factors.py` applies them.

Recovery codes appear only as their SHA-256. The secret of TOTP cannot be hashed, since a node computes codes from it.
"""

from __future__ import annotations

from enum import StrEnum
from typing import NamedTuple

from msgspec import field

from raftchat.chat.accounts.account_commands import Requester
from raftchat.chat.values import Digest, Filled, Natural, Omittable, Positive, Requested, Value

KIND_FACTOR = 68


class Required(StrEnum):
    """Of whom the team requires a second factor beside a password."""

    NOBODY = "nobody"
    ADMINISTRATORS = "administrators"
    EVERYBODY = "everybody"


class Challenge(NamedTuple):
    """One that a passkey has signed. The log accepts each once."""

    nonce: Filled
    expires_ms: Positive


class Credential(Value):
    """What WebAuthn needs of a passkey. Its ID and its COSE key are in base64url."""

    id: Filled
    public_key: Filled
    site: Filled
    """The relying party's ID: the host name that the passkey belongs to."""
    label: str


class FactorAct(Requested, tag_field="Act"):
    kind = KIND_FACTOR


class OfAccount(FactorAct):
    account: Positive
    address: str = field(name="From")


class BeginTotp(OfAccount, tag="begin totp"):
    secret: Filled
    """In base32."""


class ConfirmTotp(OfAccount, tag="totp"):
    """Replaces the account's TOTP and its recovery codes. An empty list keeps the codes."""

    begun: Positive
    """Index of its `BeginTotp`."""
    step: Positive
    recovery: list[Digest]


class RemoveTotp(OfAccount, tag="remove totp"): ...


class AddPasskey(OfAccount, tag="passkey"):
    credential: Credential
    challenge: Challenge
    recovery: list[Digest]
    """Taken only with the account's first factor."""


class RemovePasskey(OfAccount, tag="remove passkey"):
    passkey: Positive
    by: Omittable[Requester] = None
    """An administrator, who thereby also ends the account's logins. None: the account itself."""


class SetRecoveryCodes(OfAccount, tag="recovery"):
    recovery: list[Digest]


class SetLoginCode(OfAccount, tag="login code"):
    """A code for one login where passkeys do not work, such as in a terminal."""

    digest: Digest


class RemoveFactors(OfAccount, tag="remove all"):
    """For somebody who has lost their device. It also ends the account's logins, which that device may have."""

    by: Requester


class ProveTotp(OfAccount, tag="prove totp"):
    """Every guess is an entry. So the log limits them on all nodes together, also those of one moment."""

    begun: Positive
    """Which secret the code was compared with."""
    step: Natural
    """RFC 6238's time step of the code. 0: it was wrong."""


class ProveCode(OfAccount, tag="prove code"):
    digest: Digest
    """Of a recovery code or a login code."""


class ProvePasskey(OfAccount, tag="prove passkey"):
    passkey: Positive
    challenge: Challenge


class ImportFactor(OfAccount, tag="import"):
    """One factor of an export, and the account's recovery codes."""

    recovery: list[Digest]
    secret: str = ""
    credential: Omittable[Credential] = None


class RequireFactor(FactorAct, tag="require"):
    required: Required
    by: Requester
    address: str = field(name="From")
