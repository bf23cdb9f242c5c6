"""Lists the fuzzers. Each takes a seed, raises at a difference, and counts its cases by what became of them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable

from tests.sweeps.differential import authors, bodies, frames, link, phrases, records, replication, replies, requests

FUZZERS: dict[str, Callable[[int], Counter[str]]] = {
    "bodies": bodies.fuzz,
    "requests": requests.fuzz_beside_asgi,
    "streams": requests.fuzz_beside_parser,
    "batches": records.fuzz_batches,
    "link": link.fuzz,
    "frames": frames.fuzz,
    "replication": replication.fuzz,
    "keys": records.fuzz_keys,
    "values": records.fuzz_values,
    "replies": replies.fuzz,
    "phrases": phrases.fuzz,
    "authors": authors.fuzz,
}
