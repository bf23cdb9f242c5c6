"""What 2,000 people with 20 keywords each add to the CPU time of a message, beside the same team without keywords.

Everybody has a phone, so the leader searches every message. Each team has one node, and wrk posts in full batches,
because a message is then at its cheapest.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator
from itertools import islice
from random import Random
from typing import Any

import httpx2
import orjson
import pytest
import uvloop

from bench import wrk
from bench.alternating import Load, compare_loads
from bench.corpus import Corpus
from bench.team.page import Page
from bench.team.team import POSTERS, Team, each, name_of, nodes_with_accounts
from raftchat.search._phrases import Phrases
from raftchat.search._terms import words_of
from tests.support.stand_ins.push_service import Phone, PushService

PEOPLE, KEYWORDS, ROOMS, TEXTS = 2_000, 20, 50, 2_000
ROUNDS = 8
SHORT, LONG, COUNTED, PUSHED = "short", "long", "counted as unread", "one in 1,000 pushed"


class Talk:
    """Rare words of ten languages as keywords, a fifth of them behind a common word, and texts that have none."""

    def __init__(self) -> None:
        corpus, random, phrases = Corpus(), Random(1), Phrases()
        rare = [word for words in corpus.words.values() for word in words[10_000:] if word.isalpha() and len(word) > 2]
        common = [word for word in corpus.words["en"][:500] if word.isalpha()]
        drawn = enumerate(random.sample(rare, PEOPLE * KEYWORDS))
        keywords = [word if at % 5 else f"{random.choice(common)} {word}" for at, word in drawn]
        for keyword in keywords:
            phrases.add(words_of(keyword))
        self.keywords = {name_of(number): keywords[number * KEYWORDS :][:KEYWORDS] for number in range(PEOPLE)}
        self.short = list(islice((text for text in corpus.texts() if not phrases.find(words_of(text))), TEXTS))
        self.long = [" 0 ".join(random.sample(self.short, 12)) for _ in range(TEXTS)]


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
    """With keywords, and without."""
    with nodes_with_accounts(1, PEOPLE) as one, nodes_with_accounts(1, PEOPLE) as other:
        teams = [Team(one), Team(other)]
        for team, keywords in zip(teams, (talk.keywords, {}), strict=True):
            uvloop.run(_prepare(team, service, keywords))
        yield teams


def _load(team: Team, service: PushService, texts: list[str], kind: str) -> Load:
    url, (author, reader) = team.cluster[1].url, (f"Bearer {page.http.token}" for page in team.pages[:2])
    requests = [
        f"POST /rooms/room-{number % ROOMS} HTTP/1.1\r\nHost: {url.removeprefix('http://')}\r\n"
        f"Authorization: {author}\r\nIdempotency-Key: {wrk.KEY}\r\nContent-Type: application/json\r\n"
        f"Content-Length: {len(body)}\r\n\r\n{body.decode()}"
        for number, body in enumerate(orjson.dumps({"Message": text}) for text in texts)
    ]

    def run() -> wrk.Rate:
        pushes = len(service.got)
        rate = wrk.run([url], seconds=1, requests=requests)
        if kind == COUNTED:
            httpx2.get(f"{url}/me/rooms", headers={"Authorization": reader}, timeout=60).raise_for_status()
        spent_s = 0.0
        while (now_s := cpu_s()) > spent_s + 0.01:  # The leader searches and pushes after it has answered.
            spent_s = now_s
            time.sleep(0.3)
        assert (len(service.got) > pushes) == (kind == PUSHED)
        return rate

    def cpu_s() -> float:
        return sum(team.cpu_s().values())

    return Load(run, cpu_s)


@pytest.mark.parametrize("kind", [SHORT, LONG, COUNTED, PUSHED])
def test_keywords(benchmark: Any, talk: Talk, service: PushService, teams: list[Team], kind: str) -> None:
    """A message that is pushed for its keyword has a mention instead in the reference."""
    ours, theirs = (list(talk.long if kind == LONG else talk.short) for _ in teams)
    for number in range(5, TEXTS, 1000) if kind == PUSHED else ():
        ours[number] += f" {talk.keywords[name_of(number)][0]}"
        theirs[number] += f" @{name_of(number)}"
    compare_loads(
        benchmark,
        _load(teams[0], service, ours, kind),
        _load(teams[1], service, theirs, kind),
        rounds=ROUNDS,
        name=f"posts among {PEOPLE * KEYWORDS:,} keywords, {kind}",
        reference_name="no keywords",
        aim="at most 1.1 × its CPU time",
    )
