"""Tests that a bug which is planted in a Python rule is also planted in that rule's Cython twin, and found there."""

import subprocess
import sys

import pytest

from .mutants import function_at, twins
from .mutants.planted import MUTANTS


def test_each_mutant_of_a_rule_with_a_cython_twin_has_a_twin_mutant():
    of_rules_with_twins = {
        name
        for name, mutant in MUTANTS.items()
        if any("Cython twin" in (function_at(edit.place).__doc__ or "") for edit in mutant.edits)
    }
    assert twins.WITHOUT_COUNTERPART.keys() <= of_rules_with_twins
    assert of_rules_with_twins - twins.WITHOUT_COUNTERPART.keys() <= twins.TWIN_MUTANTS.keys() <= MUTANTS.keys()


def test_each_twin_mutant_still_applies_to_the_cython_source():
    assert twins.source_with_bugs().count(" if BUG == ") == len(twins.TWIN_MUTANTS)


@pytest.mark.deep
@pytest.mark.timeout(900)
def test_each_twin_mutant_is_caught_by_a_test():
    # In a process of its own, because it runs pytest.
    subprocess.run([sys.executable, "-m", twins.__name__], cwd=twins.ROOT, check=True)
