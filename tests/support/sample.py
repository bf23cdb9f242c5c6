"""Chooses the part of a long sweep that one run of CI takes. The choice changes with the commit.

The variable `SAMPLE` is the seed of all choices. CI's lanes set it to the hash of the commit's files, so one commit
always gets the same tests. Without it, as in `make test-deep` and when you call pytest yourself, nothing is left out.
"""

import os
from collections import defaultdict
from random import Random

SEED = os.environ.get("SAMPLE", "")


def sample(items, count, name):
    """Return `count` of the items, in their order. `name` tells this choice from the others of a run.

    A test that calls this needs `@pytest.mark.sampled`, so that `make test-deep` runs it with all items.
    """
    items = list(items)
    if not SEED or count >= len(items):
        return items
    return [items[index] for index in sorted(Random(f"{SEED} {name}").sample(range(len(items)), count))]


def left_out(tests):
    """Return the collected tests that `@pytest.mark.sampled(COUNT, group=NAME)` excludes from this run.

    COUNT tests of each group stay. Without `group`, the cases of one test function are a group.
    """
    groups = defaultdict(list)
    for test in tests:
        if (mark := test.get_closest_marker("sampled")) and mark.args:
            groups[mark.kwargs.get("group") or test.nodeid.partition("[")[0], *mark.args].append(test)
    chosen = {test for (name, count), members in groups.items() for test in sample(members, count, name)}
    return {test for members in groups.values() for test in members} - chosen
