"""Lists the project's files and modules, and what each imports."""

from __future__ import annotations

import ast
import re
from functools import cache
from pathlib import Path

from tests.support.repository import ROOT, listed

PACKAGE = ROOT / "src" / "raftchat"
LONG_STRING = re.compile(r'"""[^"]*(?:"(?!"")[^"]*)*"""')
IMPORT = re.compile(r"^ *(from [\w.]+ import (?:\((?:[^)#]|#.*)*\)|[\w, ]+)|import [\w., ]+(?=#|$))", re.M)


def tracked(*patterns: str) -> list[Path]:
    return [path for path in listed(*patterns) if path.is_file() and not path.is_symlink()]


@cache
def modules() -> dict[str, Path]:
    """Dotted name → file, of everything importable in src."""
    found = {}
    for path in sorted([*PACKAGE.rglob("*.py"), *PACKAGE.rglob("*.pyx")]):
        parts = path.relative_to(PACKAGE.parent).with_suffix("").parts
        found[".".join(parts[:-1] if parts[-1] == "__init__" else parts)] = path
    return found


@cache
def import_statements(path: Path) -> list[ast.Import | ast.ImportFrom]:
    """Parse only the lines that import, because parsing all sources whole takes seconds."""
    return ast.parse("\n".join(IMPORT.findall(LONG_STRING.sub("", path.read_text())))).body


def imported(path: Path, module: str) -> set[str]:
    """Every module that a file names in an import, absolute. Of Cython, only what Python's grammar can read."""
    names: set[str] = set()
    if path.suffix == ".pyx":
        for line in path.read_text().splitlines():
            if match := re.match(r"\s*(?:from\s+([\w.]+)\s+)?(?:c?import)\s+([\w.]+)", line):
                names.add(match[1] or match[2])
        return names
    package = module if path.name == "__init__.py" else module.rpartition(".")[0]
    for node in import_statements(path):
        if isinstance(node, ast.Import):
            names.update(alias.name for alias in node.names)
        else:
            base = node.module or ""
            if node.level:
                parts = package.split(".")
                base = ".".join([*parts[: len(parts) - node.level + 1], *filter(None, [base])])
            names.add(base)
            names.update(f"{base}.{alias.name}" for alias in node.names)
    return names
