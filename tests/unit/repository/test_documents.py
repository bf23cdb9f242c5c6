"""The links, files and tests that documents name exist."""

from __future__ import annotations

import re
from collections.abc import Iterator

from tests.sim.mutants.planted import MUTANTS
from tests.support import known_faults
from tests.support.repository import ROOT
from tests.unit.repository.sources import PACKAGE, tracked


def links(text: str) -> Iterator[str]:
    prose = re.sub(r"```.*?```", "", text, flags=re.S)
    yield from re.findall(r"\[[^\]]*\]\(([^)#\s]+)", prose)


def test_links_in_documents_lead_somewhere() -> None:
    broken = [
        f"{document.relative_to(ROOT)}: {link}"
        for document in tracked("*.md")
        for link in links(document.read_text())
        if not re.match(r"\w+:", link) and not (document.parent / link).exists()
    ]
    assert not broken, broken


def sections(text: str) -> set[str]:
    """The anchors that GitHub gives the headings of a document."""
    headings = re.findall(r"^#+ (.*)$", re.sub(r"```.*?```", "", text, flags=re.S), flags=re.M)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def test_sections_that_documents_link_to_exist() -> None:
    broken = []
    for document in tracked("*.md"):
        for path, section in re.findall(r"\]\(([^)#\s:]*)#([^)\s]+)\)", document.read_text()):
            target = document.parent / path if path else document
            if not target.exists() or section not in sections(target.read_text()):
                broken.append(f"{document.relative_to(ROOT)}: {path}#{section}")
    assert not broken, broken


def test_files_that_documents_name_exist() -> None:
    """`path/name.ext` in backquotes, from the root, from src/raftchat or from the document's own folder."""
    name = re.compile(r"`((?:[\w.-]+/)+[\w.-]*|[\w-]+\.(?:py|pyx|pyi|md|toml))`")
    broken = []
    for document in tracked("*.md"):
        for mentioned in name.findall(re.sub(r"```.*?```", "", document.read_text(), flags=re.S)):
            if mentioned.startswith(("./raft-chat-", "log/", "snapshots/", "incoming/")):  # in a data directory
                continue
            if mentioned == "multipart/form-data" or mentioned.endswith("options.toml"):
                continue
            places = [ROOT, PACKAGE, document.parent]
            if not any((place / mentioned).exists() for place in places):
                broken.append(f"{document.relative_to(ROOT)}: {mentioned}")
    assert not broken, broken


def test_tests_and_planted_bugs_that_documents_name_exist() -> None:
    """Those that `tests/support/known_faults.py` names, too."""
    tests = {name for path in tracked("tests/**/*.py") for name in re.findall(r"def (test_\w+)", path.read_text())}
    tests |= {"test_device", "test_mail"}  # Calls of the client.
    known = {name for fault in known_faults.ALL for name in fault.found_by}
    broken = sorted(
        known - tests - {f"sim:{name}" for name in MUTANTS} - {name for name in known if (ROOT / name).is_file()}
    )
    for document in tracked("*.md"):
        text = document.read_text()
        unknown = {name for name in re.findall(r"`(test_\w+)`", text) if name not in tests}
        unknown |= {name for name in re.findall(r"`sim:([\w-]+)`", text) if name not in MUTANTS}
        broken += [f"{document.relative_to(ROOT)}: {name}" for name in sorted(unknown)]
    assert not broken, broken
