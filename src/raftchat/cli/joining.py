"""Joins a cluster by a token, for `serve` and `service install`, and keeps the outcome (`datadir/joined.py`).

The newcomer stores a secret of its own before it asks the cluster. So a join that is killed at any step can be repeated
with the same token.
"""

from __future__ import annotations

import logging
import secrets
import socket
import time
from contextlib import closing
from pathlib import Path
from urllib.parse import urlsplit

from raftchat.common.units import format_cluster, parse_peer_url
from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.datadir import joined
from raftchat.datadir.joined import COPIES, JoinState
from raftchat.ipc.join_requests import JoinAnswer, JoinRequest, OptionValue
from raftchat.net import dial_back
from raftchat.net.dialling import create_connection
from raftchat.net.join_token import JoinToken
from raftchat.peers import join_port, peer_port
from raftchat.peers.handshake_messages import HandshakeFailed
from raftchat.peers.listen import address_text, is_loopback

log = logging.getLogger(__name__)

PATIENCE_S = 20.0
_CONNECT_TIMEOUT_S = 3.0
_PAUSE_S = 0.5
_NEW_TOKEN = "`raft-chat member invite` makes a new token"


class Join:
    """One attempt. `run`, store the `files`, then `finish`. Each may raise NodeFailed or OSError."""

    def __init__(self, directory: Path, token: JoinToken, peer_url: str | None) -> None:
        self._directory = directory
        self._token = token
        self._peer_url = peer_url
        earlier = joined.load(directory)
        is_repeated = earlier is not None and earlier.token == token.digest and earlier.claim
        self._state = earlier if earlier and is_repeated else JoinState(token.digest, secrets.token_bytes(16))
        self.files: dict[Path, bytes] = {}
        self.notes: list[str] = []
        """What the caller should show to the user after `run`."""

    def run(self) -> dict[str, OptionValue]:
        """Become a member. Returns this node's options."""
        answer = self._ask_until(time.monotonic() + PATIENCE_S)
        names = {option: COPIES[option] for option in answer.files if option in COPIES}
        self.files = {self._directory / name: answer.files[option] for option, name in names.items()}
        own: dict[str, OptionValue] = {"id": answer.node, "cluster": format_cluster(answer.members), "join": True}
        if self._peer_url not in (None, url := answer.members[answer.node]):
            remedy = f"leave out --peer-url, or run `raft-chat member remove {answer.node}`; then {_NEW_TOKEN}"
            raise NodeFailed(CANNOT_START, f"an earlier attempt has made this server a member at {url}: {remedy}")
        shared = {**answer.options, **answer.optional, **answer.bucket}
        self._state = JoinState(self._token.digest, options={**shared, **names, **own})
        self.notes = answer.notes or []
        log.info("This server is node %d of the cluster, at %s", answer.node, url)
        return self._state.options_in(self._directory)

    def finish(self) -> None:
        self._state.store(self._directory)

    def _ask_until(self, deadline_s: float) -> JoinAnswer:
        while True:
            reasons, foreign = [], 0
            for url in self._token.urls:
                try:
                    answer = self._ask(url)
                except join_port.ForeignCluster:
                    foreign += 1
                    reasons.append(f"{url} is of another cluster")
                except (OSError, HandshakeFailed) as error:
                    reasons.append(f"{url}: {getattr(error, 'strerror', None) or error}")
                else:
                    if not answer.refusal:
                        return answer
                    if not answer.is_temporary:
                        self._store_url("")  # The next attempt must not inherit a wrong --peer-url.
                        raise NodeFailed(CANNOT_START, f"The cluster refuses this server. {answer.refusal}")
                    reasons.append(f"{url}: {answer.refusal.rstrip('.')}")
            if foreign == len(reasons):
                raise NodeFailed(
                    CANNOT_START,
                    f"This token is not of the cluster at {self._token.urls[0]}, or that cluster's key was changed. "
                    f"Its secret was not sent. There, {_NEW_TOKEN}",
                )
            if time.monotonic() >= deadline_s:
                raise NodeFailed(CANNOT_START, f"No member took the token: {'; '.join(reasons)}. {self._advice()}")
            time.sleep(_PAUSE_S)

    def _advice(self) -> str:
        first = urlsplit(self._token.urls[0])
        if is_loopback(str(first.hostname)):
            return "Only a node on the same machine reaches that address: see what `raft-chat member invite` says"
        return (
            f"Check `raft-chat status` there, that {first.hostname} is that node's address, and that port {first.port} "
            "is open to this server. Then repeat this"
        )

    def _ask(self, url: str) -> JoinAnswer:
        member = urlsplit(url)
        assert member.hostname is not None
        assert member.port is not None
        with closing(create_connection(member.hostname, member.port, _CONNECT_TIMEOUT_S)) as sock:
            own, claim = self._peer_url or self._state.url or _own_url(sock), self._state.claim
            remedy = "stop that, or choose another port with --peer-url"
            with dial_back.answering(peer_port.listen(own, (), authenticates=True, joins=True, remedy=remedy), claim):
                self._store_url(own)
                request = JoinRequest(self._token.secret, claim, own, is_url_guessed=not self._peer_url)
                return join_port.ask(sock, member.netloc, self._token.fingerprint, request)

    def _store_url(self, url: str) -> None:
        if url != self._state.url:
            self._state.url = url
            try:
                self.finish()
            except OSError as error:
                raise NodeFailed(CANNOT_START, f"cannot write to {self._directory}: {error.strerror}") from None


def _own_url(sock: socket.socket) -> str:
    """The address by which this server has reached a member, with that member's port if it is on another machine."""
    host, (remote, port) = sock.getsockname()[0], sock.getpeername()[:2]
    if host == remote or is_loopback(remote):
        port = _free_port(sock.family, host)
    return parse_peer_url(f"http://{address_text((host, port))}")


def _free_port(family: int, host: str) -> int:
    """Below the range from which Linux gives ports to outgoing connections, which could take it at a restart."""
    while True:
        with socket.socket(family) as probe:
            if probe.connect_ex((host, port := 20_000 + secrets.randbelow(12_000))):
                return port
