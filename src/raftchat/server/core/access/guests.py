"""Decides which guests get in before the team is set up. `rights.py` has the rule for a closed team."""

from __future__ import annotations

from starlette.types import Scope

from raftchat.server.core.access.caller import Place
from raftchat.server.core.access.local_clients import place_of
from raftchat.server.core.access.origins import is_listed
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services

NOT_SET_UP = (
    "This chat is not set up yet, so it serves only root and the node's user, at localhost and without a proxy. Open "
    "the setup link in the node's log. To let everybody in instead, run `raft-chat team open` on the node's machine."
)


def awaits_setup(services: Services) -> bool:
    """Whether the team has no administrator, and nobody has opened or closed it."""
    state = services.replica.state
    has_chosen = services.config.wants_guests or services.auth == "required" or state.openness.is_opened(state)
    return not (state.accounts.admins or has_chosen)


def is_too_early(services: Services, scope: Scope) -> bool:
    """Whether this guest must wait for the setup. A page of `--allow-origins` counts as its local user does."""
    if not awaits_setup(services):
        return False
    headers = [each for each in scope["headers"] if each[0] != b"origin" or not is_listed(services, each[1])]
    # As for a read, so that Host counts too. That stops the visitors of a tunnel who do not forge it.
    return place_of({**scope, "headers": headers, "method": "GET"}) is Place.ELSEWHERE


def refuse_before_setup(services: Services, scope: Scope) -> None:
    """Raises Problem `login_required` for a guest from elsewhere."""
    if is_too_early(services, scope):
        raise Problem("login_required", NOT_SET_UP)
