"""WebAuthn's two ceremonies, by the library `webauthn`: registering a passkey, and logging in with one.

A challenge is signed instead of stored, so any node can finish what another began, and a stranger's requests cost the
log nothing. Signature counters are ignored: synced passkeys do not count upwards, and a challenge works only once.
"""

from __future__ import annotations

import asyncio
import hmac
from hashlib import sha256
from typing import Any, NamedTuple

import orjson

from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.accounts.factor_commands import Challenge, Credential
from raftchat.chat.accounts.factors import Passkey
from raftchat.server.core.factors.site import Site
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.services import Services

declare(
    "passkey_invalid",
    Kind(401, False, "This passkey is not known here, or its answer is for another page, has expired or was used."),
)

CHALLENGE_AGE_MS = 300_000
_TIME_SIZE_BYTES, _NONCE_SIZE_BYTES = 8, 16
_CREDENTIAL_MAX_BYTES = 4096
"""Of its ID and its key together. An ID has at most 1,023 bytes, and an RSA key a little more than its modulus."""
_LOGIN = b"login"
_LOOK_S = 0.05

Json = dict[str, Any]


class Assertion(NamedTuple):
    account: Account
    passkey: Passkey
    challenge: Challenge


async def wait_for_key(services: Services) -> None:
    """An imported cluster gets the key of its challenges just after its first start. Raises Problem `not_ready`."""
    until_s = services.clock_s() + services.config.leader_wait_max_ms / 1000
    while not services.replica.state.team.setup_code:
        if services.clock_s() >= until_s:
            raise Problem("not_ready", "This cluster is still starting.")
        await asyncio.sleep(_LOOK_S)


def registration_options(services: Services, site: Site, login: Session) -> Json:
    """Only this login can finish it."""
    import webauthn
    from webauthn.helpers import structs

    state, account = services.replica.state, login.account
    known = (webauthn.base64url_to_bytes(each.credential.id) for each in state.factors.of(account.id).passkeys)
    options = webauthn.generate_registration_options(
        rp_id=site.name,
        rp_name=state.team.name or "raft-chat",
        # A passkey replaces one with the same site and user ID. Clusters on one host share the site.
        user_id=sha256(f"{services.replica.cluster_id} {account.id}".encode()).digest(),
        user_name=account.name,
        user_display_name=state.profiles.of(account.id).display_name or account.name,
        challenge=_new_challenge(services, b"%d" % login.id),
        timeout=CHALLENGE_AGE_MS,
        authenticator_selection=structs.AuthenticatorSelectionCriteria(
            resident_key=structs.ResidentKeyRequirement.REQUIRED,
            user_verification=structs.UserVerificationRequirement.REQUIRED,
        ),
        exclude_credentials=[structs.PublicKeyCredentialDescriptor(id) for id in known],
    )
    return dict(orjson.loads(webauthn.options_to_json(options)))


def login_options(services: Services, site: Site) -> Json:
    """They name no account: the passkey does."""
    import webauthn
    from webauthn.helpers import structs

    options = webauthn.generate_authentication_options(
        rp_id=site.name,
        challenge=_new_challenge(services, _LOGIN),
        timeout=CHALLENGE_AGE_MS,
        user_verification=structs.UserVerificationRequirement.REQUIRED,
    )
    return dict(orjson.loads(webauthn.options_to_json(options)))


def verify_registration(
    services: Services, site: Site, login: Session, answer: Json, label: str
) -> tuple[Credential, Challenge]:
    """Raises Problem `passkey_invalid`."""
    import webauthn
    from webauthn.helpers import bytes_to_base64url

    signed, challenge = _challenge_in(services, answer, b"%d" % login.id)
    try:
        made = webauthn.verify_registration_response(
            credential=answer,
            expected_challenge=signed,
            expected_rp_id=site.name,
            expected_origin=site.origin,
            require_user_verification=True,
        )
    except Exception as error:  # Malformed CBOR and keys raise many kinds.
        raise _invalid(error) from None
    if len(made.credential_id) + len(made.credential_public_key) > _CREDENTIAL_MAX_BYTES:
        raise Problem("passkey_invalid", "This passkey is too large.")
    id, public_key = bytes_to_base64url(made.credential_id), bytes_to_base64url(made.credential_public_key)
    return Credential(id, public_key, site.name, label), challenge


def verify_login(services: Services, site: Site, answer: Json) -> Assertion:
    """The worker must have caught up with the leader. Raises Problem `passkey_invalid`."""
    import webauthn

    state, id = services.replica.state, answer.get("id")
    signed, challenge = _challenge_in(services, answer, _LOGIN)
    if type(id) is not str or (owner := state.factors.owners.get(id)) is None:
        raise Problem(
            "passkey_invalid",
            "This passkey belongs to no account here. Perhaps it was removed.",
            cause="foreign_passkey",
        )
    passkey = next(each for each in state.factors.of(owner).passkeys if each.credential.id == id)
    if passkey.credential.site != site.name:
        raise Problem("passkey_invalid", f"This passkey is not for {site.name}.")
    try:
        webauthn.verify_authentication_response(
            credential=answer,
            expected_challenge=signed,
            expected_rp_id=site.name,
            expected_origin=site.origin,
            credential_public_key=webauthn.base64url_to_bytes(passkey.credential.public_key),
            credential_current_sign_count=0,
            require_user_verification=True,
        )
    except Exception as error:
        raise _invalid(error) from None
    return Assertion(state.accounts.by_id[owner], passkey, challenge)


def _invalid(error: Exception) -> Problem:
    return Problem("passkey_invalid", f"The passkey's answer is not valid: {str(error)[:200].rstrip('.')}.")


def _new_challenge(services: Services, purpose: bytes) -> bytes:
    expires_ms = int(max(services.replica.log_time_ms, services.time_ms())) + CHALLENGE_AGE_MS
    return _signed(services, expires_ms.to_bytes(_TIME_SIZE_BYTES) + services.random_bytes(_NONCE_SIZE_BYTES), purpose)


def _signed(services: Services, body: bytes, purpose: bytes) -> bytes:
    """The setup code is a secret that all nodes have."""
    key = f"passkey challenge {services.replica.cluster_id} {services.replica.state.team.setup_code}".encode()
    return body + hmac.digest(key, body + purpose, "sha256")


def _challenge_in(services: Services, answer: Json, purpose: bytes) -> tuple[bytes, Challenge]:
    """The challenge that the answer names, if this cluster made it for that purpose. Raises Problem."""
    from webauthn.helpers import base64url_to_bytes, parse_client_data_json

    try:
        signed = parse_client_data_json(base64url_to_bytes(answer["response"]["clientDataJSON"])).challenge
    except Exception:
        raise Problem("passkey_invalid", "This is not the JSON of a browser's PublicKeyCredential.") from None
    body = signed[: _TIME_SIZE_BYTES + _NONCE_SIZE_BYTES]
    if not hmac.compare_digest(signed, _signed(services, body, purpose)):
        raise Problem("passkey_invalid", "The passkey has answered another request.")
    expires_ms = int.from_bytes(body[:_TIME_SIZE_BYTES])
    if services.replica.is_from_wrong_clock(expires_ms, CHALLENGE_AGE_MS):
        raise Problem("passkey_invalid", "The passkey has answered another request.")
    return signed, Challenge(body[_TIME_SIZE_BYTES:].hex(), expires_ms)
