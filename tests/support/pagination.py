"""Judges a walk through pages of a list that changed meanwhile."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any


def check[T: (int, str)](met: Sequence[T], was: Sequence[T], now: Sequence[T]) -> None:
    assert list(met) == sorted(set(met)), "not in order, or not once"
    stayed = set(was) & set(now)
    assert stayed <= set(met), f"missed: {sorted(stayed - set(met))[:10]}"


def identity(message: dict[str, Any]) -> int:
    return int(message["ID"])
