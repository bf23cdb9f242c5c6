"""The list of all modules with routes. The application and the OpenAPI document are both made from it."""

from raftchat.server.hooks import incoming, policy, room_hooks
from raftchat.server.routes import (
    cluster,
    conversation,
    direct,
    files,
    health,
    message_by_id,
    messages,
    my_rooms,
    own_account,
    people,
    pictures,
    post,
    presence,
    private_rooms,
    retention,
    rooms,
    search,
    sessions,
    static,
    topics,
    user_admin,
)
from raftchat.server.routes.team import invites, links, profile
from raftchat.server.websocket import route as websocket

WITH_ROUTES = (
    health,
    cluster,
    retention,
    own_account,
    my_rooms,
    people,
    user_admin,
    sessions,
    links,
    invites,
    profile,
    search,
    message_by_id,
    conversation,
    private_rooms,
    direct,
    topics,
    presence,
    room_hooks,
    policy,
    incoming,
    files,
    pictures,
    websocket,
    rooms,
)
"""Modules with `routes(services)` and `described(config)`. `rooms` is last: its `/{room}` takes any single name."""
DESCRIBED = (post, messages, *WITH_ROUTES, static)
"""`post` and `messages` bypass Starlette, and the routes of `static` need a directory."""
