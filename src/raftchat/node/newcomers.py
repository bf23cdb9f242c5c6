"""Passes the requests of servers that join by a token to a worker, and hands those it admits the cluster's secrets."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial
from hashlib import sha256
from pathlib import Path
from typing import Any

import msgspec
import orjson

from raftchat.ipc.join_requests import JoinAnswer, JoinRequest
from raftchat.peers.join_port import JoinPort
from raftchat.peers.key_tls import KeyTls
from raftchat.peers.security import PeerSecurity

AskWorker = Callable[[bytes, Callable[[bytes], None]], bool]
"""Takes the request and the callback for the answer, both JSON. False: no worker is connected."""


class Newcomers:
    def __init__(
        self, cluster_id: str, security: PeerSecurity, shared: Mapping[str, Any], ask_worker: AskWorker
    ) -> None:
        """`shared`: `options`, the values that must be equal on all nodes, and `files`, the paths among them."""
        self._security = security
        self._shared = shared
        self._ask_worker = ask_worker
        # Without a key, all nodes are on one machine and trust whoever connects. The id only tells clusters apart.
        self._tls = security.key_tls or KeyTls([sha256(cluster_id.encode()).digest()])
        self.port = None if security.tls else JoinPort(lambda: self._tls.accepts_newcomers, self._decide)
        """None: members need certificates, which a token cannot provide."""

    def describe(self) -> bytes:
        """What a worker needs for a new token, as JSON."""
        fingerprint = "" if self.port is None else self._tls.fingerprint.hex()
        return orjson.dumps({"Fingerprint": fingerprint, "HasKey": self._security.keys is not None})

    def _decide(self, request: JoinRequest, reply: Callable[[JoinAnswer], None]) -> None:
        if not self._ask_worker(msgspec.json.encode(request), partial(self._complete, reply)):
            reply(JoinAnswer("That node is still starting.", is_temporary=True))

    def _complete(self, reply: Callable[[JoinAnswer], None], decision: bytes) -> None:
        answer = msgspec.json.decode(decision, type=JoinAnswer)
        if not answer.refusal:
            answer.options = self._shared.get("options", {})
            try:
                answer.files = {name: Path(path).read_bytes() for name, path in self._shared.get("files", {}).items()}
            except OSError as error:
                answer = JoinAnswer(f"That node cannot read {error.filename}: {error.strerror}.", is_temporary=True)
        reply(answer)
