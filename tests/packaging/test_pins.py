"""What operators install has the versions that the tests ran on."""

from __future__ import annotations

import re

import pytest

from tests.support.repository import ROOT


@pytest.mark.parametrize("name", ["Containerfile", "docs/admin/deploy.md", "docs/admin/upgrades.md"])
def test_each_download_obeys_the_pins(name: str) -> None:
    commands = re.findall(r"bin/pip .*", (ROOT / name).read_text())
    assert commands
    assert not [command for command in commands if not re.search(r"constraints\.txt|--no-index", command)]


def test_the_images_build_gets_the_pins() -> None:
    assert "!constraints.txt" in (ROOT / ".dockerignore").read_text().splitlines()
