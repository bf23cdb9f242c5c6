"""`/rooms/{room}/merge`: brings a room's people and hooks to another, and archives it."""

from __future__ import annotations

from itertools import batched
from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.account_commands import requester
from raftchat.chat.rooms import merging
from raftchat.chat.rooms.merging import KIND_MERGE, PEOPLE_PER_ENTRY, BringPeople, FinishMerge
from raftchat.chat.rooms.visibility import is_in_room
from raftchat.chat.state import COMMANDS, ChatState
from raftchat.chat.text import room_key
from raftchat.server.core.access.administration import room_manager
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.access.rights import require_all_rooms
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.room_addresses import room_called
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import query_of, room_of

declare("merge_into_itself", Kind(409, False, "A room cannot be merged into itself."))
declare(
    "merge_from_outside",
    Kind(403, False, "Only a member can merge a private room into another. Add yourself to it first."),
)
declare(
    "merge_shows_more",
    Kind(409, False, "The merge would show a private room, or what its hooks post, to more people."),
)


class Merge(Shape):
    into: Annotated[bytes, Rule("The room that remains.", sent_as=str, check=room_key, schema=api.room_shape)]
    show_to_more: Annotated[bool, Rule("Merge although there are `NewReaders`.")] = False


class Merged(Shape):
    room_name: Annotated[str, Rule("The room that remains.")]
    people: Annotated[int, Rule("How many join it.")]
    new_readers: Annotated[
        int,
        Rule(
            "How many can read the remaining room only by the merge, or will read what a private room's incoming hooks"
            " post."
        ),
    ]
    people_left: Annotated[int, Rule("External people whom only an administrator can add to a public room.")]
    hooks: Annotated[int, Rule("How many hooks move. Their URLs stay.")]
    hooks_left: Annotated[int, Rule("Hooks that stay: their creator cannot read the other room.")]
    hooks_refused: Annotated[
        int, Rule("Hooks that move to an announcement room, and cannot post until their creator owns it.")
    ]
    tokens_left: Annotated[int, Rule("Tokens that are limited to the archived room, and do not cover the other.")]
    scheduled_left: Annotated[
        int, Rule("Scheduled messages and room reminders. They fail, and their writers are told.")
    ]


@api.Route(
    "POST /rooms/{room}/merge",
    "mergeRoom",
    "Merge a room into another",
    call=api.Call("merge_room(room, into)"),
    answers=api.answer(Merged, "What the merge did, or with `dry_run` would do"),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "For who owns or administers both rooms, and is a member of this one if it is private. Its people and bots join"
        " the other room, with their stars and sections. Its hooks move, and so does its place among the default rooms."
        " Its invites follow as far as their creators may grant that, and to a private room only from a private one."
        " It keeps its messages, name and titles, and is archived with a line that leads on. If more people would read"
        " something private, it needs `ShowToMore` (409 `merge_shows_more`). After an interruption,"
        " repeat the request."
    ),
    parameters=[api.flag("dry_run", "`true`: change nothing.")],
    body=api.json_body(Merge),
)
async def _merge(services: Services, request: Request) -> Response:
    key, writer = room_of(services, request), admit(services, caller_of(request.scope))
    require_all_rooms(session := writer.session)
    is_dry_run = query_of(services, request).flag("dry_run", strict=True)
    wish = await read_shape(request, services.config, Merge)
    await services.wait_current()
    by = (await room_manager(services, writer, key)).by
    await services.require_level(COMMANDS[KIND_MERGE].since_level)
    require_current(services, session)
    state, into = services.replica.state, room_called(services, session, wish.into)
    if why := merging.refusal(state, key, into, by.account):
        raise Problem(why)
    with reading():
        coming, plan = _plan(state, key, into, by.account)
        is_done = not (plan.people or plan.hooks) and merging.merged_into(state, key) == into
    if is_dry_run or is_done:
        return json_response(services, plan)
    if plan.new_readers and not wish.show_to_more:
        detail = "New readers of a private room or its hooks: {count}. Confirm with ShowToMore (--show-to-more)."
        raise Problem("merge_shows_more", detail, count=plan.new_readers)
    # The accounts are named, so that nobody who joins meanwhile gets in without being counted.
    for accounts in batched(coming, PEOPLE_PER_ENTRY, strict=False):
        bring = BringPeople(list(accounts), into=into.decode(), **requester(by))
        await commit_account_change(services, session, bring.command(key))
    await commit_account_change(services, session, FinishMerge(into=into.decode(), **requester(by)).command(key))
    return json_response(services, plan)


def _plan(state: ChatState, key: bytes, into: bytes, by: int) -> tuple[list[int], Merged]:
    """Return the accounts that come along, and the numbers of the merge."""
    accounts, private = state.accounts.by_id, state.access.rooms.get(key)
    people = [id for id in (private.members if private else accounts) if merging.is_among_people(state, id, key)]
    coming = {id for id in people if merging.may_come(state, id, into, by)}
    new_readers = {id for id in coming if not state.may_read(id, into)}
    all_hooks = state.hooks.of_room(key)
    hooks = [hook for hook in all_hooks if hook.by in coming or state.may_read(hook.by, into)]
    if private and any(not hook.url for hook in hooks):
        enabled = (id for id, account in accounts.items() if not account.disabled)
        new_readers.update(id for id in enabled if state.may_read(id, into) and not state.may_read(id, key))
    limits = (each.rooms for each in state.accounts.sessions_by_id.values() if each.rooms)
    return sorted(coming), Merged(
        into.decode(),
        people=sum(not is_in_room(state, id, into) for id in coming),
        new_readers=len(new_readers),
        people_left=len(people) - len(coming),
        hooks=len(hooks),
        hooks_left=len(all_hooks) - len(hooks),
        hooks_refused=sum(
            state.room_settings.post_refusal(state, into, "", {"Hook": {"ID": hook.id}}) is not None
            for hook in hooks
            if not hook.url
        ),
        tokens_left=sum(key in rooms and into not in rooms for rooms in limits),
        scheduled_left=sum(not (each.failure or each.is_reminder) for each in state.schedule.rows.messages_for(key)),
    )
