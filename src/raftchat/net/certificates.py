"""Loads PEM certificates into TLS contexts, reads their validity period, and checks renewed certificates."""

from __future__ import annotations

import contextlib
import os
import ssl
import stat
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime
from typing import Any

from raftchat.common import permissions, text_files
from raftchat.datadir.errors import StorageError
from raftchat.datadir.files import memory_file
from raftchat.net.dialling import client_context

_SEQUENCE, _UTC_TIME, _GENERALIZED_TIME, _VERSION = 0x30, 0x17, 0x18, 0xA0
_BEGIN, _KEY = "-----BEGIN CERTIFICATE-----", "PRIVATE KEY-----"


class BadCertificate(StorageError):
    """The files cannot be used. The message names flag, path and remedy."""


def server_context(cert: str, key: str) -> ssl.SSLContext:
    """A server context that requests no client certificate. Raises BadCertificate."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    load_chain(context, cert, key, "--tls-cert", "--tls-key")
    return context


def renewed_server_context(cert: str, key: str, now: datetime) -> ssl.SSLContext:
    """A server context from replaced files. Raises BadCertificate if the old certificate should stay in use."""
    context = server_context(cert, key)
    check_renewal(cert, "--tls-cert", now)
    return context


def outgoing_context(ca_file: str) -> ssl.SSLContext:
    """A client context that trusts the system's authorities, and those of --ca-file if set. Raises BadCertificate."""
    context = client_context()
    if ca_file:
        with pem_file("--ca-file", ca_file) as (file, _):
            try:
                context.load_verify_locations(cafile=file)
            except OSError:
                raise BadCertificate(f"--ca-file: {ca_file} holds no PEM certificate, or a damaged one") from None
    return context


class Renewable(ssl.SSLContext):
    """A context that delegates each new connection to `current`, for servers whose context cannot be replaced.

    A context keeps one certificate per key type, and would keep serving an old one of another type. So each renewal
    needs a new context.
    """

    current: ssl.SSLContext

    @classmethod
    def of(cls, current: ssl.SSLContext) -> Renewable:
        made = cls(ssl.PROTOCOL_TLS_SERVER)
        made.current = current
        return made

    def wrap_bio(self, *arguments: Any, **named: Any) -> ssl.SSLObject:
        return self.current.wrap_bio(*arguments, **named)

    def wrap_socket(self, *arguments: Any, **named: Any) -> ssl.SSLSocket:
        return self.current.wrap_socket(*arguments, **named)


def load_chain(context: ssl.SSLContext, cert: str, key: str, cert_flag: str, key_flag: str) -> None:
    """Load a certificate and its key into a new context. Raises BadCertificate."""
    with pem_file(cert_flag, cert) as (cert_file, cert_text), pem_file(key_flag, key) as (key_file, key_text):
        if _KEY in key_text and stat.S_IMODE(os.stat(key).st_mode) & 0o007:
            raise BadCertificate(f"{key_flag}: {key} can be read by all users: {permissions.to_close(key)}")
        try:
            context.load_cert_chain(cert_file, key_file, password=lambda: b"")
        except (OSError, ValueError) as error:
            reason = _why_not(cert_text, key_text, error)
            what = f"{cert} and {key} are no certificate and its key, both as PEM and without a pass phrase"
            raise BadCertificate(f"{cert_flag}: {what} ({reason})") from None


def load_pem(context: ssl.SSLContext, text: str) -> None:
    """Load a certificate chain and its key from one text, which touches no disk. Raises SSLError."""
    with _in_memory(text) as path:
        context.load_cert_chain(path)


def _why_not(cert: str, key: str, error: Exception) -> str:
    """Explain from the two files' texts why OpenSSL refused them."""
    if _BEGIN not in cert:
        return "the first holds a key: are they swapped?" if _KEY in cert else "the first holds no certificate"
    if _KEY not in key:
        return "the second holds no key"
    if "ENCRYPTED" in key:
        return "the key has a pass phrase; `openssl pkey -in KEY -out NEW` writes it without"
    reason = getattr(error, "reason", None)
    if reason in ("KEY_VALUES_MISMATCH", "NO_CERTIFICATE_ASSIGNED"):  # The latter: keys of two types.
        return "the key is that of another certificate, or the server's own certificate is not the first in its file"
    return str(reason or error)


@contextlib.contextmanager
def pem_file(flag: str, path: str) -> Iterator[tuple[str, str]]:
    """Yield a path that OpenSSL can load, and the file's text. Raises BadCertificate.

    If OpenSSL cannot read the file's encoding, the path leads to a converted copy in memory.
    """
    data, text = _read(flag, path)
    if text.encode() == data.replace(b"\r\n", b"\n"):
        yield path, text
        return
    with _in_memory(text) as copy:
        yield copy, text


@contextlib.contextmanager
def _in_memory(text: str) -> Iterator[str]:
    """Yield a path with this content, because `ssl` loads keys only from paths."""
    fd = memory_file("pem")
    try:
        with open(fd, "w", encoding="utf-8", closefd=False) as file:
            file.write(text)
        yield f"/proc/self/fd/{fd}"
    finally:
        os.close(fd)


def _read(flag: str, path: str) -> tuple[bytes, str]:
    """The bytes and the text of a PEM file. Raises BadCertificate."""
    try:
        with open(path, "rb") as file:
            data = file.read()
    except OSError as error:
        raise BadCertificate(f"{flag}: {text_files.explain(path, error)}") from None
    if data[:1] == b"0" and data[1:2] >= b"\x80":  # A sequence of more than 127 bytes (X.690, 8.1).
        raise BadCertificate(
            f"{flag}: {path} is binary, and PEM is needed: `openssl x509 -inform der` converts a DER file, "
            "`openssl pkcs12 -nodes` a PKCS #12 file (.pfx, .p12)"
        )
    try:
        return data, text_files.decode(data, path, any_comments=True)
    except text_files.Unreadable as error:
        raise BadCertificate(f"{flag}: {error}") from None


def check_renewal(cert: str, flag: str, now: datetime) -> None:
    """Raise BadCertificate if clients would refuse a renewed certificate: expired, not yet valid, or cut off."""
    _, text = _read(flag, cert)
    begins, until = _validity(cert, text)
    if until <= now:
        raise BadCertificate(f"{flag}: {cert} expired on {until.isoformat()}: replace it with a valid one")
    if begins > now:
        raise BadCertificate(f"{flag}: {cert} is not valid before {begins.isoformat()}: check this machine's clock")
    rest = text.rpartition("-----END ")[2].partition("-----")[2].strip()
    if rest and _BEGIN.startswith(rest):  # OpenSSL would silently ignore the incomplete rest.
        raise BadCertificate(f"{flag}: {cert} ends in the middle of a certificate: it may still be being written")


def expiry(path: str) -> datetime:
    """When the first certificate of a file expires. Raises BadCertificate."""
    return _validity(path, _read("certificate", path)[1])[1]


def latest_expiry(path: str) -> datetime:
    """The latest expiry in a file of authorities, of which one valid one is enough. Raises BadCertificate."""
    _, text = _read("certificate", path)
    begins = [_BEGIN + part for part in text.split(_BEGIN)[1:]] or [text]
    return max(_validity(path, part)[1] for part in begins)


def expiries(paths: Mapping[str, str]) -> Iterator[tuple[str, datetime]]:
    """Each option with the expiry of its file, such as `peer-ca`. Files that cannot be read are left out."""
    for option, path in paths.items():
        with contextlib.suppress(BadCertificate):
            yield option, (latest_expiry if option == "peer-ca" else expiry)(path)


def _validity(path: str, text: str) -> tuple[datetime, datetime]:
    """The first certificate's notBefore and notAfter (RFC 5280, 4.1.2.5)."""
    try:
        begin = text.index(_BEGIN)
        return _times(ssl.PEM_cert_to_DER_cert(text[begin : text.index("-----END", begin)] + ssl.PEM_FOOTER))
    except (ValueError, IndexError) as error:
        raise BadCertificate(f"{path} is no certificate: {error}") from None


def _times(der: bytes) -> tuple[datetime, datetime]:
    """Certificate → tbsCertificate → [version], serial, algorithm, issuer, validity → the two times in it."""
    signed, _ = _inside(der, 0, _SEQUENCE)
    at, _ = _inside(der, signed, _SEQUENCE)
    if der[at] == _VERSION:
        at = _after(der, at)
    for _ in range(3):
        at = _after(der, at)
    begin, _ = _inside(der, at, _SEQUENCE)
    return _time(der, begin), _time(der, _after(der, begin))


def _time(der: bytes, at: int) -> datetime:
    tag = der[at]
    start, end = _inside(der, at, tag)
    text = der[start:end].decode("ascii")
    if tag == _UTC_TIME:
        text = ("19" if int(text[:2]) >= 50 else "20") + text
    elif tag != _GENERALIZED_TIME:
        raise ValueError("no time where one belongs")
    return datetime.strptime(text, "%Y%m%d%H%M%SZ").replace(tzinfo=UTC)


def _inside(der: bytes, at: int, tag: int) -> tuple[int, int]:
    """Start and end of the content of the DER value at offset `at` (X.690, 8.1)."""
    if der[at] != tag:
        raise ValueError(f"expected DER tag {tag:#x}, found {der[at]:#x}")
    size = der[at + 1]
    start = at + 2
    if size >= 0x80:
        count = size & 0x7F
        size = int.from_bytes(der[start : start + count], "big")
        start += count
    if start + size > len(der):
        raise ValueError("it ends too early")
    return start, start + size


def _after(der: bytes, at: int) -> int:
    return _inside(der, at, der[at])[1]
