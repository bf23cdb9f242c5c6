"""Reads the fields of an export's records in any letter case, so that no spelling makes a restriction go unnoticed."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any


def in_lower_case(record: Any) -> dict[str, Any]:
    """Return a JSON object with its own names in lower case. Raises ValueError if two differ only in case."""
    lowered = {name.lower(): value for name, value in record.items()}
    if len(lowered) < len(record):
        raise ValueError("a field is there twice, in different letter case")
    return lowered


class Fields(Mapping[str, Any]):
    """A JSON object that finds its fields in any letter case, and knows which ones nobody has asked for."""

    def __init__(self, given: dict[str, Any]) -> None:
        self._given, self._lowered = given, in_lower_case(given)
        self._asked: set[str] = set()

    def __getitem__(self, name: str) -> Any:
        if name not in self:
            raise KeyError(name)
        return self._lowered[name.lower()]

    def __contains__(self, name: object) -> bool:
        self._asked.add(lowered := str(name).lower())
        return lowered in self._lowered

    def get(self, name: str, default: Any = None) -> Any:
        return self._lowered[name.lower()] if name in self else default  # Twice as fast as catching KeyError.

    def __iter__(self) -> Iterator[str]:
        return iter(self._given)

    def __len__(self) -> int:
        return len(self._given)

    def require_all_read(self) -> None:
        """Raise ValueError for a field that the reader does not know, because it may be meant to restrict."""
        for name, value in self._given.items():
            if value is not None and name.lower() not in self._asked:
                raise ValueError(f"there is no field {name[:60]!r}; see docs/admin/export-format.md")
