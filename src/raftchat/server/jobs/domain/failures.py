"""Why a request to the authority can fail: each cause in plain words, with the remedy that fits it."""

from __future__ import annotations

from typing import NamedTuple

_RAW_MAX = 400
"""The most characters of another program's text that an error quotes."""
_THEN_ORDER = "Then run `raft-chat certificate order`."
_OR_BY_DNS = "In an intranet, use `--acme-dns-command` instead."
_WAIT = "The cluster keeps trying by itself. If this lasts, look at the authority's status page."


class Cause(NamedTuple):
    words: str
    remedy: str
    is_passing: bool = False
    """Whether the cause tends to end by itself and uses up no rate limit, so that a retry comes soon."""
    patience: int = 0
    """The number of such failures in a row after which a kept order is given up. 0: it never is."""


CAUSES = {
    "unreachable": Cause(
        "The certificate authority cannot be reached",
        "Check that each node can resolve the authority's name and connect to it, or set `--outgoing-proxy`. The "
        "cluster keeps trying by itself.",
        is_passing=True,
    ),
    "untrusted": Cause(
        "The certificate authority's own certificate is not accepted",
        "Check the nodes' clocks and their package `ca-certificates`. Name a private authority in `--ca-file`.",
        is_passing=True,
    ),
    "file": Cause(
        "The leader cannot use a file that it needs to call the certificate authority",
        "Correct that file on each node. The cluster keeps trying by itself.",
        is_passing=True,
    ),
    "down": Cause("The certificate authority is out of order or busy", _WAIT, is_passing=True),
    "lost": Cause("The certificate authority does not go on with the order", _WAIT, is_passing=True, patience=6),
    "undelivered": Cause(
        "The certificate authority has accepted the order, but not delivered it", _WAIT, is_passing=True, patience=100
    ),
    "unusable": Cause(
        "The certificate authority's answer is not usable",
        "Check that `--acme-directory` is the URL of an ACME directory, and that no firewall answers in its place.",
        is_passing=True,
        patience=100,
    ),
    "limit": Cause(
        "A rate limit of the certificate authority is reached",
        "Wait: the cluster tries again by itself, and ordering earlier does not help.",
        is_passing=True,
    ),
    "account": Cause(
        "The certificate authority no longer accepts the cluster's account",
        "The cluster tries again with a new account. If this lasts, ask the authority why.",
        is_passing=True,
    ),
    "caa": Cause(
        "A CAA record in DNS does not allow this certificate authority",
        "At your DNS provider, allow it in the CAA records of the domain or its parent. For Let's Encrypt, the value "
        f'is `0 issue "letsencrypt.org"`. {_THEN_ORDER}',
    ),
    "dns": Cause(
        "The certificate authority cannot look up the name in DNS",
        "At your DNS provider, check that the name has a public address, and that the name servers and DNSSEC work. "
        f"{_THEN_ORDER} {_OR_BY_DNS}",
    ),
    "port": Cause(
        "The certificate authority cannot connect to port 80",
        "At each address of the name, a node must run, and the firewall must leave port 80 open to the whole internet. "
        f"{_THEN_ORDER} {_OR_BY_DNS}",
    ),
    "stranger": Cause(
        "The certificate authority reaches something other than this cluster",
        "Point all A and AAAA records of the name at the nodes, with no proxy or other web server in between. "
        f"{_THEN_ORDER}",
    ),
    "command": Cause(
        "The program of --acme-dns-command fails",
        "Correct the program or its token on that server. The cluster keeps trying by itself, and `raft-chat "
        "certificate order` tries at once.",
        is_passing=True,
    ),
    "record": Cause(
        "The certificate authority does not find the TXT record that --acme-dns-command should add",
        "Check that the program changes the zone that the authority sees, and that a CNAME of `_acme-challenge` is in "
        f"the internal zone too. If your DNS provider is slow, raise `--acme-dns-timeout`. {_THEN_ORDER}",
    ),
    "refused": Cause(
        "The certificate authority refuses the request",
        f"Remove the reason that it gives, or choose another authority with `--acme-directory`. {_THEN_ORDER}",
    ),
}
"""The causes by the names that the log stores."""
OF_ADDRESSES = ("dns", "port", "stranger")
"""The causes that lie in where one name leads. All others tend to concern every name alike."""


def remedy_of(cause: str) -> str:
    """Return the remedy for a cause. A failure from before feature level 5 has none stored, and gets a general one."""
    return CAUSES[cause].remedy if cause in CAUSES else f"Remove that cause. {_THEN_ORDER}"


class AuthorityFailed(Exception):
    def __init__(self, cause: str, raw: str, *, wait_s: float = 0, ends_order: bool = False, code: str = "") -> None:
        super().__init__(cause)
        self.cause = cause
        """A key of `CAUSES`."""
        self.raw = " ".join(raw.encode(errors="replace").decode().split())[:_RAW_MAX].rstrip(".")
        """What the authority or the system said."""
        self.wait_s = wait_s
        """The pause that the authority asks for with Retry-After."""
        self.ends_order = ends_order
        """Whether it is certain that the order yields no certificate."""
        self.code = code
        """The type of the ACME error, such as `badNonce`. Empty if the answer was not such an error."""
        self.diagnosis = ""
        """What the leader itself finds at the name's addresses."""

    @property
    def is_passing(self) -> bool:
        return CAUSES[self.cause].is_passing

    def __str__(self) -> str:
        return " ".join(filter(None, (f"{CAUSES[self.cause].words}.", self.diagnosis, f"Details: {self.raw}.")))
