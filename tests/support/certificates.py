"""Certificates from a test authority, in files as an administrator would have them."""

from __future__ import annotations

import datetime
import ssl
import subprocess
from dataclasses import dataclass
from pathlib import Path

import trustme


@dataclass(frozen=True, slots=True)
class Certificate:
    cert: str
    key: str
    ca: str
    """Of the authority that it is of."""

    @property
    def peer_flags(self) -> list[str]:
        return ["--peer-cert", self.cert, "--peer-key", self.key, "--peer-ca", self.ca]

    @property
    def flags(self) -> list[str]:
        return ["--tls-cert", self.cert, "--tls-key", self.key]


class Authority:
    def __init__(self, directory: Path, name: str = "ca") -> None:
        self._directory = directory
        self._name = name
        self._ca = trustme.CA()
        self.path = directory / f"{name}.pem"
        self._ca.cert_pem.write_to_path(self.path)

    def issue(
        self,
        name: str = "node",
        *hosts: str,
        begins: datetime.datetime | None = None,
        ends: datetime.datetime | None = None,
        kind: trustme.KeyType = trustme.KeyType.ECDSA,
    ) -> Certificate:
        """Into files of that name, over what is there. Without hosts: for this machine."""
        issued = self._ca.issue_cert(
            *(hosts or ("127.0.0.1", "localhost")), not_before=begins, not_after=ends, key_type=kind
        )
        cert, key = (self._directory / f"{self._name}-{name}.{ending}" for ending in ("pem", "key"))
        issued.private_key_pem.write_to_path(key)
        key.chmod(0o600)
        for number, pem in enumerate(issued.cert_chain_pems):
            pem.write_to_path(cert, append=number > 0)
        return Certificate(str(cert), str(key), str(self.path))


def without_tls_13(trust: ssl.SSLContext) -> ssl.SSLContext:
    """For `websockets.sync`, which reads and writes one TLS socket from two threads. With TLS 1.3, one opening
    handshake in a thousand hangs on a busy machine, whatever the server."""
    context = ssl.create_default_context(cadata=b"".join(trust.get_ca_certs(binary_form=True)))
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    return context


def plainly_issued(directory: Path, *names: str) -> Certificate:
    """From an authority without `keyUsage`, as `openssl req -x509` makes it. It covers 127.0.0.1 too."""
    new = "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256"
    hosts = ",".join(["IP:127.0.0.1", *(f"DNS:{name}" for name in names)])
    for command in (
        f"{new} -subj /CN=authority -keyout ca.key -out ca.pem",
        f"{new} -subj /CN=own -keyout own.key -out own.pem -CA ca.pem -CAkey ca.key -addext subjectAltName={hosts}",
    ):
        subprocess.run(command.split(), cwd=directory, check=True, capture_output=True)
    return Certificate(*(str(directory / name) for name in ("own.pem", "own.key", "ca.pem")))
