"""QR codes in answers, for a client that has no library to make them."""

from __future__ import annotations

import asyncio
from typing import Annotated

from msgspec import UNSET, UnsetType

from raftchat.server.core.http.shape import Rule

QrRows = Annotated[
    list[str] | UnsetType, Rule("With `qr=true`: the link as a QR code with its margin, in rows of `0` and `1` (dark).")
]


async def qr_rows(text: str, *, is_wanted: bool) -> list[str] | UnsetType:
    return await asyncio.to_thread(_rows, text) if is_wanted else UNSET


def _rows(text: str) -> list[str]:
    # Imported late: it is rarely needed, and would delay every start.
    import segno

    return ["".join(map(str, row)) for row in segno.make_qr(text, error="m").matrix_iter()]
