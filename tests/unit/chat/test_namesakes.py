"""A display name that could pass for somebody or something else is marked, and an ordinary one is not."""

from __future__ import annotations

from collections.abc import Iterable
from random import Random

import pytest

from raftchat.chat.accounts.namesakes import Namesakes

TEAM = {"ann": "Ann Lee", "ben": "Ben Okafor", "carla": "", "max": "Max Cope", "ivan": "Иван Петров", "ali": "علي"}


def mistakable(people: dict[str, str], others: Iterable[str] = ()) -> set[str]:
    """Return the names of the accounts whose shown name is ambiguous. `people` maps account names to display names."""
    users = list(people)
    return {users[id] for id in Namesakes().update(dict(enumerate(people.items())), others)}


def test_incremental_updates_find_the_same_ambiguous_names_as_a_full_comparison() -> None:
    random, followed, people = Random(1), Namesakes(), dict[int, tuple[str, str] | None]()
    for _ in range(300):
        names = random.choice(("ann", "ben", "carla")), random.choice(("", "", "Ann", "Ann (CEO)", "Ben", "Grafana"))
        people |= (change := {random.randrange(4): random.choice((names, names, names, None))})
        before, others = set(followed.marked), random.choice(([], ["Grafana"]))
        assert followed.update(change, others) == before ^ followed.marked
        assert followed.marked == Namesakes().update(people, others)


@pytest.mark.parametrize(
    ("name", "victim"),
    [
        *((name, "ann") for name in ("ANN LEE", "Ann  Lee.", "Lee, Ann", "Ånn Łee", "Ann Lee 🌴", "Ann Lee (CEO)")),
        *((name, "ann") for name in ("Аnn Lее", "Ａｎｎ Ｌｅｅ", "𝐀𝐧𝐧 𝐋𝐞𝐞", "Ann Iee", "AnnLee", "Ann Lee - Sales")),
        ("Ben 0kafor", "ben"),
        ("МАХ СОРЕ", "max"),
        ("ИВАН ПЕТРОВ", "ivan"),
        ("علی", "ali"),
        ("Ben Okaſor", "ben"),
        ("Carla", "carla"),
    ],
)
def test_both_people_are_marked_if_their_names_look_alike(name: str, victim: str) -> None:
    assert mistakable(TEAM | {"eve": name}) == {"eve", victim}


@pytest.mark.parametrize(
    "name",
    [
        *("ben", "Eve (@ann)", "Admin", "Systern", "Deploy [bot]", "Eve guest", "You", "raft-chat", "Lumen Works"),
        *(
            "GRAFANA",
            "ᴀɴɴ ʟᴇᴇ",
            "ꓮꓠꓠ ꓡꓰꓰ",
            "ᎪNN ᏞᎬᎬ",
            "A∩n Lee",
            "Ann L€e",
            "Ann 🅻🅴🅴",
            "Ben ০kafor",
            "Ben Okafంr",
            "…",
            "Ann 乚ee",
        ),
    ],
)
def test_a_name_that_claims_an_account_a_role_or_a_program_or_has_odd_letters_is_marked(name: str) -> None:
    assert mistakable(TEAM | {"eve": name}, ["Lumen Works", "Grafana"]) == {"eve"}


def test_an_account_that_is_named_like_a_display_name_is_marked_too() -> None:
    assert mistakable(TEAM | {"Ann Lee": ""}) == {"ann", "Ann Lee"}


def test_names_that_differ_only_where_a_narrow_column_cuts_them_off_are_marked() -> None:
    assert mistakable({"a": "Alexandra Montgomery-Smith", "b": "Alexandra Montgomery-Jones"}) == {"a", "b"}


def test_ordinary_names_are_not_marked() -> None:
    names = (
        "Eve",
        "Anna Lee",
        "Seán O’Neil",
        "Nguyễn Thị Đào",
        "佐々木 希",
        "김민준",
        "Γιώργος",
        "प्रिया शर्मा",
        "דנה כהן",
    )
    names += ("Maria (she/her)", "Jean-Luc Søndergaard", "Dr. Işıl Öz 🌴", "Mei Lin 林梅", "Abbot Strauß", "สมชาย")
    assert mistakable(TEAM | {f"u{n}": name for n, name in enumerate(names)} | {"kim": "Kim"}) == set()
