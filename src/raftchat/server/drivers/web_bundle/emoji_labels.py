"""The names of emoji in the page's languages, for its picker.

They are those of Unicode's CLDR (© Unicode, Inc., Unicode License v3), as the `emoji` package has them. Its files are
read directly, because the package keeps each language that it has loaded in memory for good.
"""

from __future__ import annotations

import re
from importlib.util import find_spec
from pathlib import Path

import orjson


def labels_path(language: str) -> Path | None:
    """Return the package's file for a language code such as `pt`, or None if it has none."""
    package = find_spec("emoji") if re.fullmatch("[a-z]{2,3}", language) else None
    if package is None or package.origin is None:
        return None
    path = Path(package.origin).with_name("unicode_codes") / f"emoji_{language}.json"
    return path if path.is_file() else None


def read_labels(path: Path) -> dict[str, str]:
    """Return each emoji's name by its characters without U+FE0F. Forms with a skin tone are left out."""
    return {
        char.replace("\ufe0f", ""): code.strip(":").replace("_", " ")
        for char, code in orjson.loads(path.read_bytes()).items()
        if not re.search("[\U0001f3fb-\U0001f3ff]", char)
    }
