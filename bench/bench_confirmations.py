"""An announcement to 2,000 people whose pages are open: what their confirmations cost, and reminding the missing."""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Awaitable, Callable
from typing import Any

import pytest
import uvloop

from bench.team.page import Page
from bench.team.team import POSTERS, TEXT, Team, each, nodes_with_accounts
from raftchat.chat.conversation.confirmations import CONFIRMED

PEOPLE, NODES, ROOM = 2_000, 3, "general"
CONFIRMING = 200
"""People who have confirmed before the reminder."""
REMINDING_MAX_S = 600

Figures = list[dict[str, Any]]


def _run(benchmark: Any, scene: Callable[[Team], Awaitable[Figures]], *, compact: bool) -> None:
    async def play(team: Team) -> Figures:
        with contextlib.closing(team):
            await team.log_in()
            # People are in the rooms that are older than their first private one.
            await team.administrator.insist("POST", f"/rooms/{ROOM}", {"Message": TEXT})
            await team.gather(PEOPLE, compact=compact)
            for page in team.pages:
                page.shown["Rooms"] = [ROOM]
            await each(team.pages, Page.connect, 200)
            await team.measure_idle(5)
            return await scene(team)

    with nodes_with_accounts(NODES, PEOPLE) as cluster:
        figures = benchmark.extra_info["figures"] = benchmark.pedantic(lambda: uvloop.run(play(Team(cluster))))
    for figure in figures:
        print("\n{name}: {figure} {unit}; {reference}".format(**figure))


async def _announce(team: Team, *, confirm: bool) -> str:
    """Post as the administrator, and return the message's path."""
    posted = await team.administrator.json("POST", f"/rooms/{ROOM}", {"Message": TEXT, "Confirm": confirm})
    await team.measure(asyncio.sleep(0))
    return f"/rooms/{ROOM}/messages/{posted['ID']}"


async def _react(pages: list[Page], path: str) -> None:
    async def react(page: Page) -> None:
        await page.http.insist("PUT", f"{path}/reactions/{CONFIRMED}")
        page.http.close()

    await each(pages, react, POSTERS)


async def _confirming(team: Team) -> Figures:
    costs_us, size_bytes = {True: 0.0, False: 0.0}, 0.0
    for confirm in (False, True, True, False):  # In this order, a drift of the machine's speed favours neither.
        cost = await team.measure(_react(team.pages, await _announce(team, confirm=confirm)), PEOPLE)
        assert not cost.refusals, cost.refusals
        costs_us[confirm] += cost.cpu_s * 1e6 / 2
        size_bytes += cost.size_bytes / 2 * confirm
    sockets = "compact" if team.pages[0].compact else "other"
    return [
        {
            "name": f"CPU time of one of {PEOPLE:,} confirmations, with as many {sockets} sockets",
            "figure": round(costs_us[True]),
            "unit": "µs",
            "reference": f"a reaction ({costs_us[False]:.0f} µs). Each socket gets {size_bytes / 1000:.0f} kB in all",
            "ratio": round(costs_us[True] / costs_us[False], 2),
            "floor": "ratio <= 1.1",
        }
    ]


async def _reminders_of(page: Page) -> int:
    items = await page.http.json("GET", "/me/inbox")
    page.http.close()
    return sum("Reminder" in item["Post"] for item in items)


async def _reminding(team: Team) -> Figures:
    path, http = await _announce(team, confirm=True), team.administrator
    confirming, missing = team.pages[:CONFIRMING], team.pages[CONFIRMING:]
    await _react(confirming, path)
    began_s = time.monotonic()
    listed = await http.json("GET", f"{path}/missing")
    listing_s = time.monotonic() - began_s
    assert listed == {"Asked": PEOPLE, "Missing": sorted(page.name for page in missing)}
    waits_s = []

    async def post_at_each_node() -> None:
        for number, page in enumerate(team.pages[:NODES]):
            asked_s = time.monotonic()
            await page.post("team-0", f"{TEXT} {number}")
            waits_s.append(time.monotonic() - asked_s)

    async def remind() -> None:
        assert await http.json("POST", f"{path}/missing/remind") == {"Count": len(missing)}
        newest = max(missing, key=lambda page: page.name), missing[-1]  # Whichever order the import gave them.
        while not all([await _reminders_of(page) for page in newest]):
            assert time.monotonic() < began_s + REMINDING_MAX_S
            await post_at_each_node()
            await asyncio.sleep(0.02)

    cost = await team.measure(remind(), len(missing))

    async def check(page: Page) -> None:
        assert await _reminders_of(page) == (page not in confirming), page.name

    await each(team.pages, check, POSTERS)
    waits_s.sort()
    return [
        {
            "name": f"listing {len(missing):,} missing people",
            "figure": round(listing_s * 1e3),
            "unit": "ms",
            "reference": "",
        },
        {
            "name": f"longest wait of a post while {len(missing):,} people are reminded",
            "figure": round(waits_s[-1] * 1e3),
            "unit": "ms",
            "reference": f"the median is {waits_s[len(waits_s) // 2] * 1e3:.0f} ms. Reminding took {cost.wall_s:.1f} s,"
            f" and {cost.cpu_s * 1e3:.1f} ms of CPU time for each",
            "floor": "figure <= 250",
        },
    ]


@pytest.mark.parametrize("compact", [True, False])
def test_confirming(benchmark: Any, compact: bool) -> None:
    _run(benchmark, _confirming, compact=compact)


def test_reminding(benchmark: Any) -> None:
    _run(benchmark, _reminding, compact=True)
