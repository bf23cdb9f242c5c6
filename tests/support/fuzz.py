"""A seeded mutator for fuzz tests: nearly valid bytes, as a broken or hostile program would send.

`FUZZ_FRAMES` sets how many frames each fuzz test sends. The mutator does not know what the bytes mean.
"""

from __future__ import annotations

import gc
import os
from collections.abc import Iterator, Sequence
from random import Random

import psutil

FRAMES = int(os.environ.get("FUZZ_FRAMES", "2000"))
GROWTH_MAX_BYTES = 16 << 20
EDGES = (0, 1, 2, 127, 128, 255, 256, 2**15, 2**16 - 1, 2**16, 2**31, 2**32 - 1, 2**62, 2**63 - 1, 2**63, 2**64 - 1)


class Mutator:
    def __init__(self, seed: int) -> None:
        self.random = Random(seed)

    def one_of(self, sources: Sequence[bytes]) -> bytes:
        """One of them, changed in up to four places; now and then nothing but noise."""
        if self.random.random() < 0.05:
            return self.random.randbytes(self.random.randrange(200))
        data = bytearray(self.random.choice(sources))
        for _ in range(self.random.randrange(5)):
            self._change(data)
        return bytes(data)

    def _change(self, data: bytearray) -> None:
        random = self.random
        at = random.randrange(len(data) + 1)
        match random.randrange(6):
            case 0 if at < len(data):
                data[at] ^= 1 << random.randrange(8)
            case 1:
                data[at : at + random.randrange(8)] = random.randbytes(random.randrange(8))
            case 2:
                size = random.choice((1, 2, 4, 8))
                number = random.choice(EDGES) & (256**size - 1)
                data[at : at + size] = number.to_bytes(size, random.choice(("little", "big")))
            case 3:
                del data[at:]
            case 4:
                data[at:at] = data[random.randrange(len(data) + 1) :][: random.randrange(64)]
            case _:
                data += random.randbytes(random.randrange(16))

    def chunks(self, data: bytes) -> Iterator[bytes]:
        """As a network cuts them."""
        while data:
            size = self.random.choice((1, 3, 20, 1000, len(data)))
            yield data[:size]
            data = data[size:]


class Memory:
    """That this process does not grow while it is sent garbage. The first half may fill what is kept for ever."""

    def __init__(self) -> None:
        self._at: int | None = None

    def look(self, number: int) -> None:
        """Called with the number of each frame."""
        if number == FRAMES // 2:
            self._at = self._resident_bytes()

    def check(self) -> None:
        assert self._at is not None
        grown = self._resident_bytes() - self._at
        assert grown < GROWTH_MAX_BYTES, f"{grown} bytes more after the second half of the frames"

    @staticmethod
    def _resident_bytes() -> int:
        gc.collect()
        return int(psutil.Process().memory_info().rss)
