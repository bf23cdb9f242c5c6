"""Reloads this node's certificates on SIGHUP if they are valid, and warns before one expires.

Warnings are about the certificate in use. Replacing the file has no effect until SIGHUP.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
from collections.abc import Callable, Sequence
from datetime import UTC, datetime

from msgspec import Struct

from raftchat.net import certificates
from raftchat.net.certificates import BadCertificate

log = logging.getLogger(__name__)

WARN_DAYS = 21
INTERVAL_S = 24 * 3600.0


class WatchedCertificate(Struct):
    """A certificate that this node uses."""

    path: str
    check: Callable[[datetime], object]
    """Raises BadCertificate if the current files are not usable."""
    activate: Callable[[], None]
    """Makes the child processes use the current files. Raises OSError."""
    in_use: str = ""
    """Path of the copy in use; "": the same as `path`."""
    label: str = "The certificate"
    expiry_of: Callable[[str], datetime] = certificates.expiry
    """Returns a file's expiry time. Raises BadCertificate."""
    expiry: datetime | None = None
    """None: not known."""


class CertificateWatch:
    def __init__(
        self, watched: Sequence[WatchedCertificate], now: Callable[[], datetime] = lambda: datetime.now(UTC)
    ) -> None:
        self.watched = watched
        self._now = now
        for certificate in watched:
            try:
                certificate.expiry = certificate.expiry_of(certificate.in_use or certificate.path)
            except BadCertificate as error:
                log.error("Cannot read a certificate's expiry date: %s", error)

    def reload(self) -> None:
        """Handle SIGHUP."""
        log.info("Reading certificates again", extra={"paths": [certificate.path for certificate in self.watched]})
        for certificate in self.watched:
            try:
                certificate.check(self._now())
                certificate.activate()
                certificate.expiry = certificate.expiry_of(certificate.path)
            except (BadCertificate, OSError) as error:
                log.error("%s stays as it was: %s. Fix the files, then send SIGHUP again", certificate.label, error)
        self.warn_of_expiry()

    def warn_of_expiry(self) -> None:
        """Log each certificate that has expired or expires soon."""
        for certificate in self.watched:
            if certificate.expiry is None:
                continue
            days = (certificate.expiry - self._now()).total_seconds() / 86_400
            if days > WARN_DAYS:
                continue
            remedy = "replace the file, then send SIGHUP"
            with contextlib.suppress(BadCertificate):
                if certificate.expiry_of(certificate.path) > certificate.expiry:
                    remedy = "its file was replaced; send SIGHUP to have the new one used"
            extra = {"path": certificate.path, "ends": certificate.expiry.isoformat()}
            if days <= 0:
                log.error("A certificate has expired: %s", remedy, extra=extra)
            else:
                log.warning("A certificate expires soon: %s", remedy, extra={**extra, "days_left": int(days)})

    async def run(self) -> None:
        """Until cancelled."""
        while self.watched:
            self.warn_of_expiry()
            await asyncio.sleep(INTERVAL_S)
