"""Loads and reloads the peer port's credentials: the cluster key (`key_proof.py`) and certificates (`tls.py`)."""

from __future__ import annotations

import logging
import secrets
from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime

from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.net.certificates import BadCertificate, check_renewal
from raftchat.peers import key_file as cluster_key
from raftchat.peers.handshake_messages import HandshakeFailed
from raftchat.peers.key_proof import NONCE_SIZE_BYTES, ClusterKeys
from raftchat.peers.key_tls import KeyTls
from raftchat.peers.tls import PeerTls, peer_contexts

log = logging.getLogger(__name__)


def _random_nonce() -> bytes:
    return secrets.token_bytes(NONCE_SIZE_BYTES)


@dataclass(frozen=True, slots=True)
class PeerSecurity:
    keys: ClusterKeys | None = None
    nonce: Callable[[], bytes] = _random_nonce
    """Returns 32 fresh random bytes."""
    tls: PeerTls | None = None
    """For https:// peer URLs."""

    def __post_init__(self) -> None:
        if self.keys is not None and self.tls is not None:
            self.keys.tls = None

    @property
    def key_tls(self) -> KeyTls | None:
        return None if self.keys is None else self.keys.tls

    def wants_tls(self, scheme: str) -> bool:
        """Whether to dial with TLS. Raises HandshakeFailed if the scheme differs from this node's."""
        if (scheme == "https") != (self.tls is not None):
            mine = "https://" if self.tls is not None else "http://"
            raise HandshakeFailed(f"its URL uses {scheme}://, and this node connects to {mine} only")
        return self.tls is not None

    @property
    def authenticates(self) -> bool:
        """Whether peers must present a key or a certificate."""
        return self.keys is not None or self.tls is not None


@dataclass(frozen=True, slots=True, kw_only=True)
class PeerFiles:
    """The files that the command line names; absolute paths, empty: none."""

    cluster_key: str = ""
    cert: str = ""
    key: str = ""
    ca: str = ""
    """`cert`, `key` and `ca` are all there or none."""

    def load(self) -> PeerSecurity:
        """Raises NodeFailed with the remedy."""
        keys = cluster_key.load(self.cluster_key) if self.cluster_key else None
        try:
            return PeerSecurity(keys, tls=peer_contexts(self.cert, self.key, self.ca) if self.cert else None)
        except BadCertificate as error:
            raise NodeFailed(CANNOT_START, str(error)) from None

    def renewed(self, now: datetime, before: PeerTls | None = None) -> PeerTls:
        """Load the certificate files again. The authorities of `before` stay trusted, because an authority is replaced
        node by node. Raises BadCertificate."""
        made = peer_contexts(self.cert, self.key, self.ca, before)
        check_renewal(self.cert, "--peer-cert", now)
        return made

    def reload(self, security: PeerSecurity) -> None:
        """Use the current certificate files for new connections. If they are unusable, keep the old ones."""
        if security.tls is None:
            return
        try:
            made = self.renewed(datetime.now(UTC), security.tls)
        except BadCertificate as error:
            log.error("The peers' certificate stays as it was: %s", error)
        else:
            security.tls.dials, security.tls.accepts = made.dials, made.accepts
