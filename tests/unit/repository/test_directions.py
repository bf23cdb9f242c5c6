"""Where the program or the manual sends a reader to a menu or to a section of the manual, that place exists."""

import ast
import re

import pytest

from tests.support.repository import ROOT


@pytest.fixture(scope="module")
def texts():
    """The string constants of the program, the web client's sources and the manual, each with its file."""
    found = []
    for path in (ROOT / "src").rglob("*.py"):
        source = path.read_text()
        if "›" in source or "docs/" in source:
            constants = (node.value for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Constant))
            found += [(path, value) for value in constants if isinstance(value, str)]
    found += [(path, path.read_text()) for path in [*ROOT.glob("*.md"), *ROOT.glob("docs/*/*.md"), *scripts()]]
    return [(path.relative_to(ROOT), " ".join(text.split())) for path, text in found if path.name != "CHANGELOG.md"]


def scripts():
    return (ROOT / "web").rglob("*.js")


def test_menu_paths_name_a_page_of_the_web_client(texts):
    marked = r'\btitle: (?:/\*.*?\*/ )?(?:t\(|tc\("[^"]+", )"([A-Z][^"]+)"'
    titles = tuple(title for path in scripts() for title in re.findall(marked, path.read_text()))
    paths = [(path, rest) for path, text in texts for rest in re.findall(r"[Ss]ettings › (?=(.{1,30}))", text)]
    assert paths
    assert [f"{path}: {rest}" for path, rest in paths if not rest.startswith(titles)] == []


def test_sections_that_messages_name_are_in_the_manual(texts):
    quoted = r"[“\"']([A-Z][^“”\"']+)[”\"']"
    page = r"(docs/[\w/-]+\.md)"
    named = [(path, *found) for path, text in texts for found in re.findall(f"{quoted} (?:in|of) {page}", text)]
    named += [(path, *found[::-1]) for path, text in texts for found in re.findall(f"{page}, {quoted}", text)]
    assert named
    missing = [
        f"{path}: {section} in {document}"
        for path, section, document in named
        if f"# {section}\n" not in (ROOT / document).read_text()
    ]
    assert missing == []
