"""Each operator's command is given at a wrong moment: once, twice, or on two servers.

Afterwards, each acknowledged message is in the chat or was named to an administrator, and health is `ok` only if one
chat answers.
"""

from contextlib import ExitStack, suppress
from itertools import product
from random import Random

import pytest

from tests.support.fresh import fresh_seeds
from tests.support.nodes import namespaces
from tests.support.nodes.clocks import needs_faketime
from tests.support.nodes.cluster import Node
from tests.support.waiting import wait_for
from tests.sweeps.operators.commands import GRAVE, HARMLESS, INSTALLED, install, prepare
from tests.sweeps.operators.day import Day

pytestmark = [
    needs_faketime,
    pytest.mark.skipif(not namespaces.AVAILABLE, reason="network namespaces need root and iproute2"),
]
MOMENTS = ("cut_off", "behind", "full", "wrongly_dated")
MANNERS = ("once", "twice", "on two servers")
(SEED,) = fresh_seeds(1) or [0]
"""The seed of the deep cases. To repeat a failed test, put the seed from its name here."""
IN_CI = {("recover", "cut_off"), ("restore", "full"), ("trust", "behind")}
"""With seed 0, these days cost about the same, and CI runs one at a time."""


def days(seed):
    """Yield each grave command at each moment. The seed spreads the manners and the harmless commands over these."""
    random = Random(seed)
    harmless = random.sample(sorted(HARMLESS), len(HARMLESS))
    for number, (grave, moment) in enumerate(product(GRAVE, MOMENTS)):
        row, column = divmod(number, len(MOMENTS))
        manner, others = MANNERS[(row + column + seed) % len(MANNERS)], harmless[row % 4 :: 4]
        arguments = [*others, grave], moment, manner, random.randrange(10**6)
        name = f"{grave}-{moment}-{manner}-{seed}"
        if seed == 0 and (grave, moment) in IN_CI:
            yield pytest.param(*arguments, id=name, marks=pytest.mark.sampled(1, group="stories of three nodes"))
        elif seed == SEED:
            yield pytest.param(*arguments, id=name, marks=pytest.mark.deep)


@pytest.fixture
def day():
    with ExitStack() as stack:
        yield (day := Day(stack))
        print(day.report())


def settled_chats(day):
    """Wait until one chat answers, or health reports that several do. Return the nodes of each, the largest first."""

    def probe():
        if len(chats := day.chats()) <= 1:
            return chats
        healths = {node.id: health for node in day.cluster if (health := day.health(node))}
        # A mere `member_down` is no reason yet for the operator to stop the other chat.
        problems = [each for node in chats[0] for each in healths.get(node.id, {}).get("Problems", ())]
        remedies = [each["Remedy"] for each in problems if each["Code"] in ("two_histories", "second_chat")]
        if not remedies or any(each["Verdict"] == "ok" for each in healths.values()):
            return None
        day.remedies += remedies
        return chats

    return wait_for("one chat answers, or health tells of two", probe, 60, 0.5)


def unnamed_losses(day):
    """The acknowledged messages that are neither in the one chat that answers, nor named to its administrator."""
    first, *others = settled_chats(day)
    for node in (node for chat in others for node in chat):
        day.stop(node)  # As health advises.
    lost = day.acknowledged.keys() - {message["Message"] for message in day.messages(first[0])}
    if first[0].id in day.restored:  # The operator has chosen an older state, and the command has said which.
        return {text for text in lost if day.acknowledged[text] <= day.restored[first[0].id]}
    return lost and lost - day.named_messages(first[0])


@pytest.mark.parametrize(("commands", "moment", "manner", "seed"), [*days(0), *(days(SEED) if SEED else ())])
def test_mistimed_command_loses_no_message_unreported_and_health_stays_true(day, commands, moment, manner, seed):
    first, second = Random(seed).sample(day.cluster.nodes, 2)
    day.post_everywhere()
    prepare(day)
    if INSTALLED.keys() & commands:
        install(day)
    wait_for("all is well", lambda: day.health(first)["Verdict"] == "ok" and len(day.post_everywhere()) == 3)
    getattr(day, moment)(first)
    for name in commands:
        for node in {"once": [first], "twice": [first, first], "on two servers": [first, second]}[manner]:
            (HARMLESS | GRAVE)[name](day, node)
        day.post_everywhere()
    with suppress(TimeoutError):  # Whoever can take posts now shall have some that the others may lack.
        wait_for("all take posts", lambda: len(day.post_everywhere()) == sum(map(Node.running, day.cluster)), 8, 1)
    day.mend()
    wait_for("each message is kept or named", lambda: not unnamed_losses(day), 90, 1)
    if moment == "wrongly_dated" and first.running():
        day.type(first, "set-time-back", "--yes")
    chat = settled_chats(day)[0]
    years = [message["PostedAt"][:4] for message in day.messages(chat[0])]
    if moment == "wrongly_dated" and chat == [first]:
        # A single server has no other clock to ask. But it must date messages correctly once its own is right.
        years = [years[0], years[-1]]
    assert len(set(years)) == 1, "a wrong clock has dated a message"
