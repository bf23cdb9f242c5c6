"""A team moves, renames, merges, deletes and changes members at random, with compaction, restore and import.

Nobody ever reads what their rooms do not allow, and each message keeps its true author.
"""

from contextlib import closing

import pytest

from raftchat.chat.accounts import present_names
from raftchat.server.drivers.routes import moving as routes
from raftchat.server.jobs import message_walk, renaming
from tests.support.fresh import fresh_seeds
from tests.support.sample import sample
from tests.sweeps.reorganising.checks import check
from tests.sweeps.reorganising.hosting import Site
from tests.sweeps.reorganising.model import Team

OF_OPERATORS = ("compact", "restore", "export_and_import")


@pytest.fixture
def play(tmp_path, monkeypatch):
    """Return `play(seed, rounds)`. Each round checks the model after 40 random acts, and after an operator's act."""
    teams = []
    monkeypatch.setattr(renaming, "leads", lambda _: any(team.may_amend for team in teams))
    monkeypatch.setattr(renaming, "_POLL_S", 0.005)
    monkeypatch.setattr(message_walk, "_BATCH_PAUSE_S", 0)
    monkeypatch.setattr(message_walk, "_BATCH", 4)

    def play(seed, rounds):
        with closing(Site(tmp_path)) as site:
            teams.append(team := Team(site, seed))
            try:
                for number in range(rounds):
                    for _ in range(40):
                        team.act()
                    check(team)
                    getattr(team, OF_OPERATORS[(seed + number) % 3])()
                    check(team)
                team.amend()
                check(team)
            except AssertionError as error:
                error.add_note("\n".join(team.history))
                raise

    return play


@pytest.mark.sampled
@pytest.mark.parametrize("seed", sample(range(6), 2, "reorganising"))
def test_random_reorganising_leaks_nothing_and_keeps_each_author(play, seed):
    play(seed, rounds=3)


@pytest.mark.deep
@pytest.mark.parametrize("seed", [*range(10, 22), *fresh_seeds(20)])
def test_long_random_reorganising_leaks_nothing_and_keeps_each_author(play, seed):
    """A failed test has its seed in its name. Put it here to repeat it."""
    play(seed, rounds=7)


def forget_namesakes(monkeypatch):
    """A rename takes the messages of a deleted account that had the new name."""
    begin = present_names._Names.__init__
    monkeypatch.setattr(present_names._Names, "__init__", lambda self, state, id, _: begin(self, state, id, 2**62))


def follow_every_link(monkeypatch):
    """An old link leads into a room that its reader cannot see."""
    whereabouts = routes.whereabouts

    def as_anybody(services, _, *message):
        sessions = services.replica.state.accounts.sessions.values()
        return next(filter(None, (whereabouts(services, each, *message) for each in sessions)), None)

    monkeypatch.setattr(routes, "whereabouts", as_anybody)


@pytest.mark.deep
@pytest.mark.parametrize(
    ("plant", "complaint"),
    [(forget_namesakes, "wrong author|wrong mention|owns"), (follow_every_link, "reads")],
)
def test_model_finds_a_planted_fault(play, monkeypatch, plant, complaint):
    plant(monkeypatch)
    with pytest.raises(AssertionError, match=rf"^[^\n]*({complaint})"):
        play(1, rounds=7)
