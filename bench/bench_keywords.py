"""What 2,000 people with 20 keywords each add to the CPU time of a message, beside the same team without keywords.

Everybody has a phone, so the leader searches every message. Each team has one node, and wrk posts in full batches,
because a message is then at its cheapest. Both teams post at the same time, so that whatever else the machine does
slows them alike.
"""

from __future__ import annotations

import contextlib
import statistics
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from itertools import islice
from random import Random
from typing import Any

import httpx2
import orjson
import pytest
import uvloop

from bench import wrk
from bench.corpus import Corpus
from bench.team.page import Page
from bench.team.team import POSTERS, Team, each, name_of, nodes_with_accounts
from raftchat.search._phrases import Phrases
from raftchat.search._terms import words_of
from raftchat.search.keyword_patterns import patterns_for
from tests.support.stand_ins.push_service import Phone, PushService

PEOPLE, KEYWORDS, ROOMS, TEXTS = 2_000, 20, 50, 2_000
ROUNDS = 10
SHORT, LONG, COUNTED, PUSHED = "short", "long", "counted as unread", "one in 1,000 pushed"


def _phrases_of(keyword: str) -> set[bytes]:
    return {phrase for pattern in patterns_for(keyword) for phrase in pattern.phrases()}


class Talk:
    """Rare words of ten languages as keywords, a fifth of them behind a common word, and texts that have none."""

    def __init__(self) -> None:
        corpus, random, phrases = Corpus(), Random(1), Phrases()
        rare = [word for words in corpus.words.values() for word in words[10_000:] if word.isalpha() and len(word) > 2]
        common = [word for word in corpus.words["en"][:500] if word.isalpha()]
        drawn = enumerate(random.sample(rare, PEOPLE * KEYWORDS))
        keywords = [word if at % 5 else f"{random.choice(common)} {word}" for at, word in drawn]
        for keyword in keywords:
            phrases.add(keyword, _phrases_of(keyword))
        self._phrases = phrases
        self.keywords = {name_of(number): keywords[number * KEYWORDS :][:KEYWORDS] for number in range(PEOPLE)}
        self.short = list(islice((text for text in corpus.texts() if not phrases.find(words_of(text))), TEXTS))
        self.long = [" 0 ".join(random.sample(self.short, 12)) for _ in range(TEXTS)]

    def with_keyword(self, text: str, name: str) -> str:
        """Add a keyword that notifies only this person, as a mention does. Some contain another person's keyword."""
        mine = set(self.keywords[name])
        texts = (f"{text} {keyword}" for keyword in self.keywords[name])
        return next(longer for longer in texts if self._phrases.find(words_of(longer)) <= mine)


@pytest.fixture(scope="module")
def talk() -> Talk:
    return Talk()


async def _prepare(team: Team, service: PushService, keywords: dict[str, list[str]]) -> None:
    async def equip(page: Page) -> None:
        await page.http.insist("POST", "/me/devices", Phone(service).subscription)
        if keywords:
            await page.http.insist("PUT", "/me/settings", {"Keywords": keywords[page.name]})
        page.http.close()

    with contextlib.closing(team):
        await team.log_in()
        for number in range(ROOMS):
            await team.administrator.insist("PUT", f"/rooms/room-{number}", {"Create": True})
        await team.administrator.insist("PUT", "/team/push", {"Allowed": [service.url]})
        await team.gather(PEOPLE, compact=True)
        await each(team.pages, equip, POSTERS)


@pytest.fixture(scope="module")
def service() -> Iterator[PushService]:
    with PushService() as service:
        yield service


@pytest.fixture(scope="module")
def teams(talk: Talk, service: PushService) -> Iterator[list[Team]]:
    """Two running teams: the first with keywords, the second without."""
    with nodes_with_accounts(1, PEOPLE) as one, nodes_with_accounts(1, PEOPLE) as other:
        teams = [Team(one), Team(other)]
        for team, keywords in zip(teams, (talk.keywords, {}), strict=True):
            uvloop.run(_prepare(team, service, keywords))
        yield teams


def _cost_s(team: Team, texts: list[str], kind: str) -> float:
    """Post for two seconds, and return the CPU time of a message."""
    url, (author, reader) = team.cluster[1].url, (f"Bearer {page.http.token}" for page in team.pages[:2])
    requests = [
        f"POST /rooms/room-{number % ROOMS} HTTP/1.1\r\nHost: {url.removeprefix('http://')}\r\n"
        f"Authorization: {author}\r\nIdempotency-Key: {wrk.KEY}\r\nContent-Type: application/json\r\n"
        f"Content-Length: {len(body)}\r\n\r\n{body.decode()}"
        for number, body in enumerate(orjson.dumps({"Message": text}) for text in texts)
    ]
    began_s = spent_s = sum(team.cpu_s().values())
    rate = wrk.run([url], seconds=2, requests=requests)
    assert not rate.errors, rate
    if kind == COUNTED:
        httpx2.get(f"{url}/me/rooms", headers={"Authorization": reader}, timeout=60).raise_for_status()
    # The leader searches and pushes after it has answered.
    while (now_s := sum(team.cpu_s().values())) > spent_s + 0.01:
        spent_s = now_s
        time.sleep(0.3)
    return (now_s - began_s) / (rate.per_s * rate.seconds)


@pytest.mark.parametrize("kind", [SHORT, COUNTED, PUSHED, LONG])
def test_keywords(benchmark: Any, talk: Talk, service: PushService, teams: list[Team], kind: str) -> None:
    """A message that is pushed for its keyword has a mention instead in the reference."""
    ours, theirs = (list(talk.long if kind == LONG else talk.short) for _ in teams)
    for number in range(5, TEXTS, 1000) if kind == PUSHED else ():
        ours[number] = talk.with_keyword(ours[number], name_of(number))
        theirs[number] += f" @{name_of(number)}"
    pairs: list[list[float]] = []
    pushes = len(service.got)
    with ThreadPoolExecutor(2) as pool:
        benchmark.pedantic(
            lambda: pairs.append(list(pool.map(_cost_s, teams, (ours, theirs), (kind, kind)))),
            rounds=ROUNDS,
            warmup_rounds=1,
        )
    assert kind != PUSHED or len(service.got) > pushes
    ours_us, theirs_us = (statistics.fmean(costs) * 1e6 for costs in zip(*pairs[1:], strict=True))
    error = statistics.stdev(one / other for one, other in pairs[1:]) / ROUNDS**0.5
    benchmark.extra_info.update(
        name=f"CPU time of a message among {PEOPLE * KEYWORDS:,} keywords, {kind}",
        figure=round(ours_us, 1),
        unit="µs",
        reference=f"no keywords ({theirs_us:.1f} µs; the ratio's standard error is {error:.2f})",
        ratio=round(ours_us / theirs_us, 2),
        floor="ratio <= 1.1",
    )
    print("\n{name}: {figure} {unit}, {ratio} × {reference}".format(**benchmark.extra_info))
