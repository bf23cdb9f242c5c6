"""The tests that `make full` names exist, and read the size variables that it sets."""

from __future__ import annotations

import re

import pytest

from tests.full import FULL
from tests.support.repository import ROOT


@pytest.mark.parametrize("name", FULL)
def test_each_size_is_read_by_a_test_that_is_run(name: str) -> None:
    read = ""
    for test in FULL[name].tests:
        path, _, function = test.partition("::")
        text = (ROOT / path).read_text()
        assert f"def {function or 'test_'}" in text
        helpers = (ROOT / f"{module.replace('.', '/')}.py" for module in re.findall(r"from (tests\.\S+) import", text))
        read += text + "".join(helper.read_text() for helper in helpers if helper.exists())
    for size in FULL[name].sizes:
        assert f'os.environ.get("{size}"' in read
