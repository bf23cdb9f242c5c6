"""The files of the JavaScript client's package."""

import re
import tarfile
from pathlib import Path

import pytest

from scripts import client_packages


@pytest.mark.sampled(1, group="tsc")
def test_the_npm_package_has_every_file_that_it_imports_and_no_type_is_any(tmp_path: Path) -> None:
    with tarfile.open(client_packages.build_npm_package(tmp_path)) as archive:
        files = {Path(each.name).name: archive.extractfile(each).read().decode() for each in archive}
    assert {"node.js", "client.d.ts"} < files.keys()
    assert "new RaftChat(" in files.pop("README.md")
    for name, text in files.items():
        code, suffix = re.sub(r"(?s:/\*\*.*?\*/)|// .*", "", text), "".join(Path(name).suffixes)
        assert {stem + suffix for stem in re.findall(r'(?:from |import\()"\./(.*?)\.js"', code)} <= files.keys(), name
        if suffix == ".d.ts":
            assert not re.findall(r'.*\bany\b(?!").*', code), name
