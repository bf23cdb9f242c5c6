"""Steps that the tests of OAuth share."""

from tests.support.server.clock import time_passes

DAY_S = 86_400


def turn(office, is_on, token=None):
    return office.ask("PUT", "/team/assistants", token or office.root, {"OAuth": is_on})


def wait(office, seconds):
    office.worker.raft.time_ms += seconds * 1000
    time_passes(office.worker, seconds)


def listed(office, login):
    return [each for each in office.ask("GET", "/me/sessions", login).json() if each["Kind"] == "api"]


def entries(office):
    """How many entries about accounts and assistants the log has."""
    return office.worker.call(lambda: sum(len(office.worker.raft.log.find_kind(kind, 1)) for kind in (20, 83)))
