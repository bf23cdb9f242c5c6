"""The style sheets name no left or right, so that a right-to-left page is mirrored.

Use a logical property, or `--start` and `--forward` from style.css. A line that is the same in both directions ends
with `/* physical: WHY */`.
"""

from __future__ import annotations

import re

import pytest

from tests.support.repository import ROOT

ONE_SIDED = [
    r"^(?!--).*\b(left|right)\b",
    r"^(margin|padding|inset|scroll-\w+|border-(width|style|color)): \S+ (?P<end>\S+) \S+ (?!(?P=end)$)\S+$",
    r"^border-radius: (?!(\S+) \1 (\S+) \2$)\S+ ",
    r"^(box-shadow: (inset )?|translate: |transform: .*translateX?\()-?(?!50%)([1-9]|0\.)",
    r"^letter-spacing",  # It tears Arabic letters apart.
]


def unmirrored(styles: str) -> list[str]:
    styles = re.sub(r"(?s)/\*.*?\*/", "", re.sub(r".*/\* physical: .*", "", styles))
    found = re.findall(r":dir\(", styles)  # Chrome has it only since 120.
    for declaration in re.findall(r"[\w-]+: [^;{}]+(?=;)", styles):
        plain, count = declaration, 1
        while count:  # A function becomes one word.
            plain, count = re.subn(
                r"\b(var|calc|min|max|clamp|env)\([^()]*\)", lambda call: f"f{call[0].encode().hex()}", plain
            )
        if any(re.search(pattern, plain) for pattern in ONE_SIDED):
            found.append(declaration)
    return found


def test_no_style_sheet_has_a_physical_property() -> None:
    found = {path.name: unmirrored(path.read_text()) for path in ROOT.glob("web/**/*.css")}
    assert "style.css" in found
    assert {name: each for name, each in found.items() if each} == {}


@pytest.mark.parametrize(
    "declaration",
    [
        "margin-left: 4px",
        "right: 0",
        "text-align: left",
        "padding: 0 var(--a) 0 calc(var(--a) + 1px)",
        "border-radius: 2px 6px 6px 2px",
        "box-shadow: inset 2px 0 red",
        "transform: translateX(-100%)",
        "letter-spacing: 1px",
    ],
)
def test_a_physical_property_is_found(declaration: str) -> None:
    assert unmirrored(f".left-tag {{ margin: 0 auto; {declaration}; }}") == [declaration]
