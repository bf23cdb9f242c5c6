"""The encryption and the signature of a push."""

from __future__ import annotations

import asyncio
import os
import sys
from types import ModuleType
from unittest.mock import patch

import jwt

from raftchat.server.jobs.push import protocol
from raftchat.server.jobs.push.protocol import from_text, to_text


def test_a_push_waits_in_a_thread_only_while_the_library_is_not_fully_imported() -> None:
    with patch.object(protocol, "import_module") as import_module:
        asyncio.run(protocol.load_library())
        assert not import_module.called
        with patch.dict(sys.modules, jwt=ModuleType("jwt")):
            asyncio.run(protocol.load_library())
        assert import_module.called


def test_the_example_of_rfc_8291_is_encrypted_to_its_bytes() -> None:
    """RFC 8291, section 5 and appendix A."""
    body = protocol.encrypt(
        b"When I grow up, I want to be a watermelon",
        from_text("BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"),
        from_text("BTBZMqHH6r4Tts7J_aSIgg"),
        "yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw",
        from_text("DGv6ra1nlYgDCS1FRnbzlw"),
    )
    assert to_text(body) == (
        "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl"
        "7A_yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN"
    )


def test_the_longest_text_fills_one_record() -> None:
    point = from_text(protocol.public_key(protocol.new_key(os.urandom)))
    text = b"x" * protocol.TEXT_MAX_BYTES
    assert len(protocol.encrypt(text, point, bytes(16), protocol.new_key(os.urandom), bytes(16))) == 4096


def test_each_service_gets_a_token_for_its_own_origin_that_ends_within_a_day() -> None:
    key, now_s = protocol.new_key(os.urandom), 1_800_000_000
    for origin in "https://one.example.org", "https://other.example.org:8443":
        headers = dict(protocol.headers(key, origin, "mailto:it@example.org", now_s * 1000))
        token, public = headers["Authorization"].removeprefix("vapid t=").split(", k=")
        verifying = protocol.device_key(from_text(public))
        claims = jwt.decode(token, jwt.Key.load(verifying, "ES256"), audience=origin, options={"verify_exp": False})
        assert (public, claims["sub"]) == (protocol.public_key(key), "mailto:it@example.org")
        assert now_s + 3600 < claims["exp"] < now_s + 24 * 3600
        assert (int(headers["TTL"]) >= 3600, headers["Urgency"], "Topic" in headers) == (True, "high", False)
