"""The members of a file that let a player show a sound before it is downloaded."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, TypedDict

DURATION_MAX_MS = 7 * 24 * 3600 * 1000
WAVEFORM_BARS_MAX = 100
LOUDNESS_MAX = 100


class Sound(TypedDict, total=False):
    DurationMs: int
    Waveform: list[int]
    """The loudness of each of the sound's equally long parts. A file with a waveform is shown as a voice note."""


def sound_of(given: Mapping[str, Any]) -> Sound:
    """Return the valid members. An invalid one is ignored, because a program may have sent its own of that name."""
    sound = Sound()
    if type(duration := given.get("DurationMs")) is int and 1 <= duration <= DURATION_MAX_MS:
        sound["DurationMs"] = duration
    is_list = type(bars := given.get("Waveform", [])) is list and 1 <= len(bars) <= WAVEFORM_BARS_MAX
    if is_list and all(type(bar) is int and 0 <= bar <= LOUDNESS_MAX for bar in bars):
        sound["Waveform"] = bars
    return sound
