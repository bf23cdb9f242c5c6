"""Reloads this node's certificates on SIGHUP if they are valid, and warns before one expires.

Warnings are about the certificate in use. Replacing the file has no effect until SIGHUP.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

from raftchat import certificates
from raftchat.certificates import BadCertificate

log = logging.getLogger(__name__)

WARN_DAYS = 21
INTERVAL_S = 24 * 3600.0


@dataclass(slots=True)
class WatchedCertificate:
    """A certificate that this node uses."""

    path: str
    check: Callable[[datetime], object]
    """Raises BadCertificate if the current files are not usable."""
    take_up: Callable[[], None]
    """Makes the child processes use the current files. Raises OSError."""
    in_use: str = ""
    """Path of the copy in use; "": the same as `path`."""
    whose: str = "The certificate"
    ends_of: Callable[[str], datetime] = certificates.expiry
    """Returns a file's expiry time. Raises BadCertificate."""
    ends: datetime | None = None
    """None: not known."""


class CertificateWatch:
    def __init__(
        self, shown: Sequence[WatchedCertificate], now: Callable[[], datetime] = lambda: datetime.now(UTC)
    ) -> None:
        self.shown = shown
        self._now = now
        for one in shown:
            try:
                one.ends = one.ends_of(one.in_use or one.path)
            except BadCertificate as error:
                log.error("Cannot read a certificate's expiry date: %s", error)

    def reload(self) -> None:
        """Handle SIGHUP."""
        log.info("Reading certificates again", extra={"paths": [one.path for one in self.shown]})
        for one in self.shown:
            try:
                one.check(self._now())
                one.take_up()
                one.ends = one.ends_of(one.path)
            except (BadCertificate, OSError) as error:
                log.error("%s stays as it was: %s. Fix the files, then send SIGHUP again", one.whose, error)
        self.tell()

    def tell(self) -> None:
        """Log each certificate that has expired or expires soon."""
        for one in self.shown:
            if one.ends is None:
                continue
            days = (one.ends - self._now()).total_seconds() / 86_400
            if days > WARN_DAYS:
                continue
            remedy = "replace the file, then send SIGHUP"
            with contextlib.suppress(BadCertificate):
                if one.ends_of(one.path) > one.ends:
                    remedy = "its file was replaced; send SIGHUP to have the new one used"
            extra = {"path": one.path, "ends": one.ends.isoformat()}
            if days <= 0:
                log.error("A certificate has expired: %s", remedy, extra=extra)
            else:
                log.warning("A certificate expires soon: %s", remedy, extra={**extra, "days_left": int(days)})

    async def run(self) -> None:
        """Until cancelled."""
        while self.shown:
            self.tell()
            await asyncio.sleep(INTERVAL_S)
