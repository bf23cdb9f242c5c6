"""Confusable names share a skeleton; distinct names do not."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftchat.chat.accounts.names import check_account_name, guards, looks, skeletons
from raftchat.chat.errors import Refused
from raftchat.config import Config

CONFIG = Config()


def collide(one, other):
    return bool(set(skeletons(one)) & set(skeletons(other)))


def keep_apart(one, other):
    """Whether an account of the one name keeps others from registering the other."""
    return bool(set(guards(one)) & set(guards(other)))


@pytest.mark.parametrize("typed", ["O'Neil", "Jean-Pierre", 'Joe "Doc" Smith', "d'Arc-Noël"])
def test_what_phones_make_of_quotes_and_hyphens_is_taken_for_the_same(typed):
    """Also between two that both came from a phone. Skeletons stay as they are: those of accounts are in the log."""
    marks = {"'": "‘’‛′`´ʹʻʼ＇", '"': "“”„″＂", "-": "‐‑‒–—−－"}
    forms = {typed.replace(mark, other) for mark in marks for other in marks[mark]} | {typed}
    assert len(forms) > 5
    for form in forms:
        assert all(keep_apart(form, other) for other in forms)
        assert guards(form)[: len(skeletons(form))] == skeletons(form)
        check_account_name(form, CONFIG)
    assert skeletons("O’Neil") == ("o’neil",)


@pytest.mark.parametrize(
    ("room", "other", "same"),
    [
        ("café", "cafe\u0301", True),
        ("board", "board\u00a0", True),
        ("General", "general", True),
        ("q1–q2", "q1-q2", True),
        ("team 1", "team\u202f1", True),
        ("café", "cafe", False),
        ("team1", "teaml", False),
        ("x2", "x²", False),
        ("❤️", "❤", True),
        ("👩‍💻", "👩💻", False),
        ("ops", "ορs", False),
        ("q1 q2", "q1-q2", False),
    ],
)
def test_names_of_rooms_look_the_same_if_people_write_them_the_same(room, other, same):
    assert (looks(room) == looks(other)) == same


@pytest.mark.parametrize(
    ("one", "other"),
    [
        ("Alice", "alice"),
        ("Alice", "ALICE"),
        ("Alice", "AIice"),  # capital i
        ("Alice", "A1ice"),
        ("Alice", "Аlice"),  # Cyrillic
        ("Alice", "Αlice"),  # Greek
        ("Alice", "Ａｌｉｃｅ"),
        ("Alice", "𝓐𝓵𝓲𝓬𝓮"),
        ("Alice", "Alıce"),
        ("Alice", " Alice "),
        ("scope", "ѕсоре"),
        ("nina", "Νina"),  # capital nu
        ("vina", "νina"),
        ("Bob", "B0b"),
        ("jean paul", "jean\u00a0paul"),
        ("jean paul", "jean  paul"),
        ("straße", "STRASSE"),
        ("Ångström", "A\u030angstro\u0308m"),
        ("вера", "ВЕРА"),
        ("VERA", "ѴЕRА"),
        ("soup", "ѕоսр"),
        ("clara", "ϲlara"),
    ],
)
def test_names_that_could_be_taken_for_one_another_collide(one, other):
    assert collide(one, other)


@pytest.mark.parametrize(
    ("one", "other"),
    [
        ("alice", "alicia"),
        ("alice", "alicé"),
        ("jeanpaul", "jean paul"),
        ("user1", "user2"),
        ("anna", "hanna"),
        ("вера", "вара"),
        ("名前", "名後"),
        ("a_b", "a-b"),
    ],
)
def test_names_that_are_told_apart_do_not(one, other):
    assert not collide(one, other)


def test_what_is_too_long_for_a_name_is_neither_normalised_nor_remembered():
    remembered = skeletons.cache_info().currsize
    for name in ("x" * 256, "é" * 128, "\ufdfa" * 86, "\u0301\u0316" * 64):
        with pytest.raises(Refused) as refused:
            skeletons(name)
        assert refused.value.code == "user_too_long"
    assert skeletons.cache_info().currsize == remembered
    assert skeletons("x" * 255) == ("x" * 255,)


@pytest.mark.slow
@given(st.text(st.characters(exclude_categories=["Cs", "Cc"]), min_size=1, max_size=63))
def test_case_never_makes_another_name(name):
    assert collide(name, name)
    if name.casefold() == name.lower():
        assert collide(name, name.lower())


@pytest.mark.parametrize(
    "name",
    ["alice", "Jean Paul", "Марʼяна", "Keʻala", "größe", "вера", "ひらがなカナ漢字", "김철수", "a.b", "x1", "😀", "Ω"],
)
def test_names_that_may_be_registered(name):
    check_account_name(name, CONFIG)


@pytest.mark.parametrize(
    ("name", "code"),
    [
        ("", "user_empty"),
        (".", "user_dot"),
        ("..", "user_dot"),
        (" alice", "user_space"),
        ("alice\u3000", "user_space"),
        ("jean  paul", "user_space"),
        ("alicе", "user_mixed_scripts"),  # the last one is Cyrillic
        ("Νina", "user_mixed_scripts"),
        ("a\u200bb", "user_invisible_character"),
        ("a\nb", "user_control_character"),
        ("x" * 256, "user_too_long"),
    ],
)
def test_names_that_may_not(name, code):
    with pytest.raises(Refused) as caught:
        check_account_name(name, CONFIG)
    assert caught.value.code == code
