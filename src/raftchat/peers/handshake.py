"""The peer handshake: an HTTP/1.1 Upgrade (RFC 9110, 7.8), so that any HTTP client gets a readable refusal.

    GET /raft HTTP/1.1                      HTTP/1.1 101 Switching Protocols          (or GET /raft/snapshot)
    Host: …                                 Connection: Upgrade
    Connection: Upgrade                     Upgrade: raft-chat/1
    Upgrade: raft-chat/1                    Raft-Chat-Cluster: <cluster id>
    Raft-Chat-Cluster: <cluster id>         Raft-Chat-Node: 2
    Raft-Chat-Node: 1
    Raft-Chat-To: 2
    Raft-Chat-URL: http://…                 the dialler's own URL
    Raft-Chat-Members-At: 12                entry of the last membership that it knows to be committed
    Raft-Chat-Epoch: 1                      Raft-Chat-Epoch: 1         changes when the cluster is restored
    Raft-Chat-New: 1                        Raft-Chat-New: 1           only if it has no term and no entry
    Raft-Chat-Level: 7                      Raft-Chat-Level: 6         highest feature level that it understands
    Raft-Chat-Process: 4711                 Raft-Chat-Process: 4712    random; so two nodes with one id are told apart

Both sides refuse a level below `FEATURE_LEVEL_OLDEST`.

With a cluster key (`key_proof.py`) a challenge comes first. A client that fails it learns and changes nothing:

    GET /raft HTTP/1.1                      HTTP/1.1 401 Unauthorized
    …                                       WWW-Authenticate: Raft-Chat-Key
    Raft-Chat-Nonce: <of the dialler>       Raft-Chat-Nonce: <of this connection>

    GET /raft HTTP/1.1                      HTTP/1.1 101 Switching Protocols          (or a refusal, proved as well)
    …                                       …
    Raft-Chat-Challenge: <the answer's>     Raft-Chat-Proof: <over request and answer>
    Raft-Chat-Proof: <over the request>
    Raft-Chat-TLS: 2                        Raft-Chat-TLS: 2

All that follows is encrypted (`key_tls.py`). With certificates it is so already, and neither sends `Raft-Chat-TLS`. The
proofs cover that header, so nobody in between can remove or change it.

A node that is in no configuration that may be in force here is refused. `Raft-Chat-Not-Member-At` gives the index of
the membership entry. But if it knows a later configuration, this node is behind or new, and accepts it as a *guest*
until its own log has caught up. Until then, the URL in the request also overrides the log's (`address_book.py`).

A node of an epoch that `raft-chat recover` has ended is refused with `Raft-Chat-Epoch-Ended`, whoever has its id or the
dialled address by now. It then compares the two histories (`node/takeover/histories.py`).

A node that has run in another cluster is refused with `Raft-Chat-Other-Cluster`.

`GET /raft/cluster` without an upgrade returns the cluster's id and members (`cluster_info.py`). If the cluster has a
key, this requires the proof too. A node of another epoch describes itself in the request's `Raft-Chat-History`.

Both sides are fed bytes and say what to write; sockets, timers and randomness are the caller's. h11 does the HTTP.
"""

from __future__ import annotations

import base64
import contextlib
import re
import socket
import ssl
from collections.abc import Callable, Container

import h11
import msgspec

from raftchat.config import FEATURE_LEVEL_OLDEST
from raftchat.datadir.histories import History
from raftchat.peers.address_book import Announcement
from raftchat.peers.handshake_messages import (
    ABANDONED,
    CHALLENGE,
    CLUSTER,
    EPOCH_ENDED,
    FILES,
    HISTORY,
    JOIN,
    LOOKS_FOR_ITS_CLUSTER,
    NONCE,
    NOT_MEMBER_AT,
    OTHER_CLUSTER,
    PROOF,
    PROTOCOL,
    RAFT,
    REFUSAL_TEXT_MAX_BYTES,
    SNAPSHOT,
    TLS,
    TLS_VERSION,
    UNPROVED_MAX_BYTES,
    Answered,
    Call,
    ClusterInfo,
    Continue,
    HandshakeFailed,
    Headers,
    Refused,
    Welcome,
    fields,
    hung_up,
    is_peer_url,
    level_of,
    node_headers,
    number,
    other_epoch,
    proof_transcript,
    raw,
    too_old,
)
from raftchat.peers.key_proof import ACCEPTED, DIALLED, NONCE_SIZE_BYTES, ClusterKey, ClusterKeys
from raftchat.peers.local_users import OTHER_USER, is_abandoned, is_from_stranger

__all__ = ["CLUSTER", "RAFT", "SNAPSHOT", "Accepted", "Answered", "Continue", "Dialled", "HandshakeFailed", "Refused"]
__all__ += ["FILES", "JOIN", "ClusterInfo", "Welcome"]

ANSWER_SIZE_MAX_BYTES = 1 << 20
_NOT_ENCRYPTED = "Only one of the two nodes offers to encrypt with the cluster key."
_PLAIN_URL = re.compile(r"https?://[\w.:%\[\]-]{1,270}", re.ASCII)
"""A caller's URL must match this, because it is shown to the operator."""


class Dialled:
    """The side that opened the connection: send `request`, feed the answer."""

    def __init__(
        self,
        cluster_id: str,
        node_id: int,
        to: int,
        host: str,
        target: str = RAFT,
        *,
        url: str = "",
        members_at: int = 0,
        epoch: int = 0,
        is_new: bool = False,
        keys: ClusterKeys | None = None,
        nonce: bytes = b"",
        process: int = 0,
        history: History | None = None,
    ) -> None:
        """`url` is this node's. `members_at`: index of the last membership known to be committed. `epoch`: the
        cluster's, 0 skips the comparison. `is_new`: this node has no term and no entry. `nonce`: random bytes, required
        with `keys`. `process`: a random number that identifies this process."""
        assert keys is None or len(nonce) == NONCE_SIZE_BYTES
        self._epoch = epoch
        self._cluster_id = cluster_id
        self._to = to
        self._target = target
        self._key = keys.first if keys is not None else None
        self._tls = keys.tls if keys is not None else None
        self._http = h11.Connection(h11.CLIENT, max_incomplete_event_size=4096)
        self._answer: h11.Response | None = None
        self._body = b""
        self._request_transcript = self._answer_transcript = b""
        """The transcripts that this side's proof and the peer's proof cover."""
        upgrade = [("Connection", "Upgrade"), ("Upgrade", PROTOCOL)] if target != CLUSTER else []
        whom = [("Raft-Chat-Cluster", cluster_id), ("Raft-Chat-To", str(to))] if target != CLUSTER else []
        self._headers = raw(
            [
                ("Host", host),
                *upgrade,
                *whom,
                ("Raft-Chat-Node", str(node_id)),
                ("Raft-Chat-Members-At", str(members_at)),
                *([("Raft-Chat-URL", url)] if url else []),
                *node_headers(epoch, is_new, process),
                *([(NONCE.decode(), nonce.hex())] if self._key is not None else []),
                *([(TLS.decode(), TLS_VERSION)] if self._tls is not None else []),
                *([(HISTORY.decode(), base64.b64encode(msgspec.json.encode(history)).decode())] if history else []),
            ]
        )
        self.request = self._send(self._headers)

    def _send(self, headers: Headers) -> bytes:
        request = h11.Request(method="GET", target=self._target, headers=headers)
        return (self._http.send(request) or b"") + (self._http.send(h11.EndOfMessage()) or b"")

    def feed(self, data: bytes) -> Welcome | ClusterInfo | Continue | None:
        """Empty `data`: the connection was closed. None: more is needed. Raises HandshakeFailed."""
        if not data and self._answer is None:
            raise hung_up()
        try:
            self._http.receive_data(data)
            while True:
                event = self._http.next_event()
                if event is h11.NEED_DATA:
                    return None
                if isinstance(event, h11.InformationalResponse) and event.status_code == 101:
                    return self._welcome(event)
                if isinstance(event, h11.Response):
                    self._answer = event
                elif isinstance(event, h11.Data):
                    self._body += event.data
                    if len(self._body) > ANSWER_SIZE_MAX_BYTES:
                        raise HandshakeFailed("the answer is not a node's: it is too long")
                elif isinstance(event, h11.EndOfMessage):
                    assert self._answer is not None
                    return self._answered(self._answer)
                elif isinstance(event, h11.ConnectionClosed) or event is h11.PAUSED:
                    raise hung_up()
        except HandshakeFailed:
            raise
        except Exception as error:
            # Any program may listen at a member's address. Its answer must not crash this node.
            raise HandshakeFailed(f"the answer is not a node's: {error}") from error

    def _answered(self, answer: h11.Response) -> ClusterInfo | Continue:
        body, self._body, self._answer = self._body, b"", None
        challenge = fields(answer).get(NONCE)
        if answer.status_code == 401 and challenge and self._key is not None and not self._request_transcript:
            return self._prove(self._key, challenge)
        proved = self._key is None or self._is_proved(answer, body)
        if answer.status_code == 200 and self._target == CLUSTER:
            if not proved:
                raise HandshakeFailed("it did not prove the cluster key: is it of this cluster, and has it a key?")
            return ClusterInfo(body)
        text = body[:REFUSAL_TEXT_MAX_BYTES].decode("utf-8", "replace").strip()
        # Anybody could claim that this node was removed. Believe it only with a proof of the key.
        at = number(fields(answer).get(NOT_MEMBER_AT)) if proved else None
        text = text or answer.reason.decode("ascii", "replace")
        has_other_key = answer.status_code == 401 and bool(self._request_transcript)  # It has refused our proof.
        raise HandshakeFailed(
            f"{answer.status_code} {text}",
            closed=answer.status_code == 503,
            status=answer.status_code,
            differs_in="key" if has_other_key else "cluster" if OTHER_CLUSTER in fields(answer) else "",
            not_member_at=at,
            has_epoch_ended=proved and EPOCH_ENDED in fields(answer),
        )

    def _prove(self, key: ClusterKey, challenge: bytes) -> Continue:
        try:
            self._http.start_next_cycle()
        except h11.LocalProtocolError:
            raise hung_up() from None
        headers = [*self._headers, (CHALLENGE, challenge)]
        self._request_transcript = proof_transcript(self._target.encode(), headers)
        return Continue(self._send([*headers, (PROOF, key.prove(DIALLED, self._request_transcript))]))

    def _is_proved(self, event: h11.Response | h11.InformationalResponse, body: bytes = b"") -> bool:
        """Whether the answer proves our key, for exactly this answer to our request."""
        if self._key is None or not self._request_transcript:
            return False
        self._answer_transcript = proof_transcript(
            b"%d" % event.status_code, list(event.headers), body, self._request_transcript
        )
        proof = fields(event).get(PROOF, b"")
        return self._key.is_proved(proof, ACCEPTED, self._answer_transcript)

    def _welcome(self, event: h11.InformationalResponse) -> Welcome:
        headers = fields(event)
        if headers.get(b"upgrade") != PROTOCOL.encode():
            raise HandshakeFailed("101 for another protocol")
        if self._key is not None and not self._is_proved(event):
            raise HandshakeFailed("answered by a node that did not prove the cluster key")
        if headers.get(b"raft-chat-cluster") != self._cluster_id.encode():
            raise HandshakeFailed("answered by a node of another cluster")
        if headers.get(b"raft-chat-node") != str(self._to).encode():
            raise HandshakeFailed(f"answered by another node than {self._to}")
        if (problem := other_epoch(self._epoch, headers)) is not None:
            raise HandshakeFailed(problem)
        is_new = headers.get(b"raft-chat-new") == b"1"
        session = self._key.session(self._answer_transcript) if self._key is not None else None
        process = number(headers.get(b"raft-chat-process")) or 0
        trailing, level = bytes(self._http.trailing_data[0]), level_of(headers)
        if level < FEATURE_LEVEL_OLDEST:
            raise HandshakeFailed(too_old(f"Node {self._to}"))
        if self._tls is not None and TLS not in headers:
            raise HandshakeFailed(_NOT_ENCRYPTED)
        tls = self._tls.dials if self._tls is not None else None
        return Welcome(self._to, b"", trailing, RAFT, None, is_new, level, process, session, tls)


class Accepted:
    """The side that was dialled: feed what arrives, write the reply."""

    def __init__(
        self,
        cluster_id: str,
        node_id: int,
        members: Callable[[], Container[int]],
        members_at: Callable[[], int] = lambda: 0,
        describe: Callable[[], bytes] = lambda: b"{}",
        epoch: int = 0,
        is_new: Callable[[], bool] = lambda: False,
        keys: ClusterKeys | None = None,
        nonce: bytes = b"",
        process: int = 0,
        process_at: Callable[[int, Announcement | None], int] = lambda node, announcement: 0,
        for_newcomers: Callable[[], ssl.SSLContext] | None = None,
        on_call: Callable[[Call], None] = lambda call: None,
        url_of: Callable[[int], str | None] = lambda node: None,
        ended_epochs: Container[int] = (),
        on_history: Callable[[History], None] = lambda history: None,
    ) -> None:
        """`members()`: the nodes of every configuration that may be in force. `describe()`: the answer to `GET
        /raft/cluster`. `process_at(node, announcement)`: the process that answers at that member's URL, 0 if unknown.
        `for_newcomers()`: the context for servers with a join token. `on_call` is told of a call from another cluster.
        `url_of(node)`: that member's URL in the log. `ended_epochs`: those that `raft-chat recover` has ended.
        `on_history` is told how a caller describes itself. The other arguments are as in `Dialled`."""
        self._on_history = on_history
        self._ended_epochs = ended_epochs
        self._on_call = on_call
        self._url_of = url_of
        self._for_newcomers = for_newcomers
        self._process = process
        self._process_at = process_at
        assert keys is None or len(nonce) == NONCE_SIZE_BYTES
        self._epoch = epoch
        self._is_new = is_new
        self._cluster_id = cluster_id
        self._node_id = node_id
        self._members = members
        self._members_at = members_at
        self._describe = describe
        self._keys = keys
        self._tls = keys.tls if keys is not None else None
        self._nonce = nonce.hex().encode()
        self._is_stranger = self._is_abandoned = False
        self._challenged = False
        self._fed_bytes = 0
        self._key: ClusterKey | None = None
        """The key that the peer has proved."""
        self._request_transcript = b""
        """The transcript that its proof covers."""
        self._http = h11.Connection(h11.SERVER, max_incomplete_event_size=4096)
        self._wants_body = True

    def examine(self, sock: socket.socket) -> None:
        """Call before `feed`, unless the peer must show a certificate."""
        self._is_stranger = self._keys is None and is_from_stranger(sock)
        self._is_abandoned = self._is_stranger and is_abandoned(sock)

    def feed(self, data: bytes) -> Welcome | Refused | Answered | Continue | None:
        """Take received bytes, and return the handshake's next step, or None if more bytes are needed.

        Raises HandshakeFailed when the connection ended without a request.
        """
        try:
            return self._feed(data)
        except HandshakeFailed:
            raise
        except Exception as error:
            # Anybody can connect, and must not be able to end this node.
            return Refused(b"", f"it cannot be answered: {type(error).__name__}: {error}"[:200], "fault")

    def _feed(self, data: bytes) -> Welcome | Refused | Answered | Continue | None:
        self._fed_bytes += len(data)
        if self._keys is not None and self._fed_bytes > UNPROVED_MAX_BYTES:
            return self._refuse(431, "Too much was sent before the handshake was over.", "too much")
        try:
            self._http.receive_data(data)
            event = self._http.next_event()
        except h11.RemoteProtocolError as error:
            return self._refuse(error.error_status_hint, f"not a request of HTTP/1.1: {str(error)[:100]}", "no HTTP")
        if event is h11.NEED_DATA:
            return None
        if not isinstance(event, h11.Request):
            raise HandshakeFailed("the connection was closed before a request")
        headers, target = fields(event), event.target.decode("ascii", "replace")
        self._wants_body = event.method != b"HEAD"
        # The HTTP API has a /raft too, for which `raft-chat status` asks.
        is_for_api = target == RAFT and not any(name.startswith(b"raft-chat-") for name in headers)
        if is_for_api or target not in (RAFT, SNAPSHOT, CLUSTER, FILES, JOIN):
            text = "This is the peer port, for the members of the cluster; the HTTP API is on --port."
            return self._refuse(404, text, "path")
        if event.method != b"GET":
            return self._refuse(405, "Use GET with an upgrade to raft-chat/1.", "method", [("Allow", "GET")])
        if self._is_abandoned:
            return self._refuse(403, "The caller closed it before this node could answer.", ABANDONED)
        if self._is_stranger:
            return self._refuse(403, OTHER_USER, "another user")
        if target != JOIN and (unproved := self._authenticate(event, target)) is not None:
            if isinstance(unproved, Refused) and unproved.kind in ("another key", "no key here"):
                self._report_call(headers, is_proved=False)
            return unproved
        sender = number(headers.get(b"raft-chat-node"))
        if sender is not None and level_of(headers) < FEATURE_LEVEL_OLDEST:
            return self._refuse(403, too_old(f"Node {sender}" if sender else "The new node"), "too old")
        if target == CLUSTER:
            if HISTORY in headers:
                with contextlib.suppress(ValueError):
                    self._on_history(msgspec.json.decode(base64.b64decode(headers[HISTORY]), type=History))
            return Answered(self._answer(200, self._describe(), "application/json"))
        if headers.get(b"upgrade") != PROTOCOL.encode() or event.http_version != b"1.1":
            return self._refuse(426, "This port speaks raft-chat/1 only.", "upgrade", [("Upgrade", PROTOCOL)])
        if target == JOIN:
            return self._welcome_newcomer()
        return self._refusal_of(headers, target) or self._welcome(headers, target)

    # Authentication

    def _authenticate(self, request: h11.Request, target: str) -> Continue | Refused | None:
        """Challenge or refuse the peer. Return None if it has proved the cluster key, or neither side has one."""
        headers = fields(request)
        if self._keys is None:
            if NONCE not in headers:
                return None
            text = "This node has no cluster key: start it with the --cluster-key-file of the others."
            return self._refuse(403, text, "no key here")
        if len(headers.get(NONCE, b"")) < len(self._nonce):
            text = "This cluster has a key: start your node with its --cluster-key-file."
            return self._refuse(401, text, "no key there", [("WWW-Authenticate", "Raft-Chat-Key")])
        if not self._challenged and PROOF not in headers:
            return self._challenge()
        transcript = proof_transcript(target.encode(), list(request.headers))
        key = self._keys.proved(headers.get(PROOF, b""), DIALLED, transcript)
        if key is None or headers.get(CHALLENGE) != self._nonce:
            # A valid proof for another challenge is a replay.
            refusal = ("This proves another key than this cluster's.", "another key")
            if key is not None:
                refusal = ("This proof was made for another connection.", "replayed")
            return self._refuse(401, *refusal, [("WWW-Authenticate", "Raft-Chat-Key")])
        self._key, self._request_transcript = key, transcript
        return None

    def _challenge(self) -> Continue | Refused:
        self._challenged = True
        headers = [("WWW-Authenticate", "Raft-Chat-Key"), (NONCE.decode(), self._nonce.decode())]
        try:
            ends_here = isinstance(self._http.next_event(), h11.EndOfMessage)
        except h11.RemoteProtocolError:
            ends_here = False
        if not ends_here:
            return self._refuse(400, "The request must not have a body.", "body")
        reply = self._answer(401, b"Prove the cluster key.\n", "text/plain; charset=utf-8", headers, ends=False)
        if self._http.our_state is not h11.DONE:
            return Refused(reply, "The client did not wait for the challenge.", "no HTTP")
        self._http.start_next_cycle()
        return Continue(reply)

    def _proof(self, status: int, headers: Headers, body: bytes = b"") -> tuple[Headers, bytes]:
        """Return our proof header and its transcript. Both are empty unless the peer has proved the key."""
        if self._key is None:
            return [], b""
        transcript = proof_transcript(b"%d" % status, headers, body, self._request_transcript)
        return [(PROOF, self._key.prove(ACCEPTED, transcript))], transcript

    # Identity and membership

    def _announcement(self, headers: dict[bytes, bytes]) -> Announcement | None:
        url = headers.get(b"raft-chat-url", b"").decode("ascii", "replace")
        theirs = number(headers.get(b"raft-chat-members-at")) or 0
        return Announcement(url, theirs) if theirs > self._members_at() and is_peer_url(url) else None

    def _report_call(self, headers: dict[bytes, bytes], *, is_proved: bool) -> None:
        sender, to = number(headers.get(b"raft-chat-node")), number(headers.get(b"raft-chat-to"))
        url = headers.get(b"raft-chat-url", b"").decode("ascii", "replace")
        is_other_cluster = headers.get(b"raft-chat-cluster") != self._cluster_id.encode()
        # An empty node derives the id from --cluster. After a takeover that id is still right, but the epoch is not.
        is_other_epoch = self._is_new() and other_epoch(self._epoch, headers) is not None
        is_foreign = (is_other_cluster or is_other_epoch) and b"raft-chat-new" not in headers
        # A copy that was restored alone at a member's address may have another id than that member.
        is_meant = to == self._node_id or (is_proved and not self._is_new())
        if sender and is_meant and is_foreign and _PLAIN_URL.fullmatch(url) and is_peer_url(url):
            self._on_call(Call(sender, url, is_proved))

    def _was_replaced(self, sender: int, headers: dict[bytes, bytes]) -> bool:
        """Whether the sender's id has gone to a node at another URL, by an entry that the sender has missed."""
        url = headers.get(b"raft-chat-url", b"").decode("ascii", "replace")
        is_behind = (number(headers.get(b"raft-chat-members-at")) or 0) < self._members_at()
        return bool(url) and is_behind and self._url_of(sender) not in (None, url)

    def _refusal_of(self, headers: dict[bytes, bytes], target: str) -> Refused | None:
        sender, to = number(headers.get(b"raft-chat-node")), number(headers.get(b"raft-chat-to"))
        cluster = headers.get(b"raft-chat-cluster", b"").decode("ascii", "replace")
        if sender is None or to is None or not cluster:
            return self._refuse(400, "Raft-Chat-Cluster, Raft-Chat-Node and Raft-Chat-To are needed.", "headers")
        self._report_call(headers, is_proved=True)
        if cluster != self._cluster_id:
            return self._refuse_other_cluster(cluster[:64], headers.get(b"raft-chat-new") == b"1")
        if number(headers.get(b"raft-chat-epoch")) in self._ended_epochs:
            return self._refuse_former_member(sender, headers)
        if (problem := other_epoch(self._epoch, headers)) is not None:
            return self._refuse(403, problem, "epoch")
        if to != self._node_id:
            text = f"This is node {self._node_id}, not {to}: compare --id and --cluster of both."
            return self._refuse(421, text, "to")
        if sender == self._node_id:
            text = f"This is node {self._node_id} too: two nodes were started with the same --id."
            return self._refuse(409, text, "same id")
        members_at, announcement = self._members_at(), self._announcement(headers)
        if target == RAFT and self._was_replaced(sender, headers):
            text = f"Node {sender} was replaced: as of entry {members_at}, it is at {self._url_of(sender)}."
            return self._refuse(403, text, "replaced", [(NOT_MEMBER_AT.decode(), str(members_at))])
        process, known_process = number(headers.get(b"raft-chat-process")) or 0, self._process_at(sender, announcement)
        if target == RAFT and process and known_process and process != known_process:
            text = f"Node {sender} runs already, at its URL. Two were started with --id {sender}: stop the one refused."
            return self._refuse(409, text, "two processes")
        if sender not in self._members() and announcement is None:
            text = f"Node {sender} is not a member of this cluster as of entry {members_at}."
            # The peer would take the header as its removal. A node that has yet to learn the members cannot know that.
            removal = [(NOT_MEMBER_AT.decode(), str(members_at))] if self._members() else []
            return self._refuse(403, text, "no member", removal)
        if self._tls is not None and TLS not in headers:
            return self._refuse(403, _NOT_ENCRYPTED, "not encrypted")
        return None

    def _refuse_former_member(self, sender: int, headers: dict[bytes, bytes]) -> Refused:
        text = f"This cluster was recovered without node {sender}"
        if b"raft-chat-new" in headers:  # It has nothing of that epoch, and joins this one if it is added.
            advised = f"{text}, which can join again by `raft-chat member invite`."
            return self._refuse(503, advised, LOOKS_FOR_ITS_CLUSTER)
        return self._refuse(403, f"{text}.", "former member", [(EPOCH_ENDED.decode(), "1")])

    def _welcome(self, headers: dict[bytes, bytes], target: str) -> Welcome:
        tls = self._tls.accepts if self._tls is not None else None
        ours = raw(
            [
                ("Connection", "Upgrade"),
                ("Upgrade", PROTOCOL),
                ("Raft-Chat-Cluster", self._cluster_id),
                ("Raft-Chat-Node", str(self._node_id)),
                *node_headers(self._epoch, self._is_new(), self._process),
                *([(TLS.decode(), TLS_VERSION)] if tls is not None else []),
            ]
        )
        proof, transcript = self._proof(101, ours)
        reply = self._http.send(
            h11.InformationalResponse(status_code=101, headers=[*ours, *proof], reason="Switching Protocols")
        )
        return Welcome(
            int(headers[b"raft-chat-node"]),
            reply or b"",
            bytes(self._http.trailing_data[0]),
            target,
            self._announcement(headers),
            headers.get(b"raft-chat-new") == b"1",
            level_of(headers),
            number(headers.get(b"raft-chat-process")) or 0,
            self._key.session(transcript) if self._key is not None else None,
            tls,
        )

    def _welcome_newcomer(self) -> Welcome | Refused:
        """Its token is checked inside TLS."""
        if self._for_newcomers is None:
            return self._refuse(403, "This node takes no join tokens.", "join")
        headers = [("Connection", "Upgrade"), ("Upgrade", PROTOCOL)]
        reply = self._http.send(h11.InformationalResponse(status_code=101, headers=headers))
        return Welcome(0, reply or b"", b"", JOIN, tls=self._for_newcomers())

    def _refuse_other_cluster(self, theirs: str, is_new: bool) -> Refused:
        """Refuse a node with another cluster id. A new node finds its cluster by itself."""
        if is_new != self._is_new():
            text = f"This node is of cluster {self._cluster_id}, and yours is new: it joins once it is a member here."
            if not is_new:
                text = "This node is new, and looks for its cluster."
            return self._refuse(503, text, LOOKS_FOR_ITS_CLUSTER)
        if is_new:
            text = "This node was started with another --cluster list than yours: give both the same."
            return self._refuse(403, text, "cluster")
        return self._refuse(
            403,
            f"This node is of cluster {self._cluster_id}, not {theirs}: "
            "the nodes were first started with different --cluster lists, or one of the clusters was restored. "
            "Correct the URLs of the one that is at a wrong address. One that is to belong here starts with an "
            "empty --data-dir; nodes that are restored together need the same copy, flags and --epoch.",
            "cluster",
            [(OTHER_CLUSTER.decode(), "1")],
        )

    def _refuse(self, status: int, text: str, kind: str, headers: list[tuple[str, str]] | None = None) -> Refused:
        return Refused(self._answer(status, (text + "\n").encode(), "text/plain; charset=utf-8", headers), text, kind)

    def _answer(
        self,
        status: int,
        body: bytes,
        content_type: str,
        headers: list[tuple[str, str]] | None = None,
        *,
        ends: bool = True,
    ) -> bytes:
        ours = raw(
            [
                *(headers or []),
                ("Content-Type", content_type),
                ("Content-Length", str(len(body))),
                *([("Connection", "close")] if ends else []),
            ]
        )
        events: list[h11.Event] = [
            h11.Response(status_code=status, headers=[*ours, *self._proof(status, ours, body)[0]]),
            h11.Data(data=body if self._wants_body else b""),
            h11.EndOfMessage(),
        ]
        return b"".join(self._http.send(event) or b"" for event in events)
