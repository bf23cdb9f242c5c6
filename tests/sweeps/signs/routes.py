"""Every route, by whether an administrator can come to read a private or direct room with it.

A new route that does belongs to no list here: give it a story in `test_ways_to_read.py`, and name it in `OPENING`.
"""

ADDING_A_SERVER = {"POST /raft/{id}", "POST /raft/join-tokens"}
"""The promise ends here. The walk does not send these."""

OPENING = {
    "PATCH /team/bots/{user}",
    "POST /invites",
    "POST /login/forgot",
    "POST /rooms/{room}/hooks",
    "POST /rooms/{room}/merge",
    "POST /rooms/{room}/people",
    "POST /team/bots/{user}/tokens",
    "POST /team/mail/links",
    "POST /users/{user}/reset-link",
    "POST /users/{user}/tokens",
    "PUT /rooms/{room}/members/{user}",
    "PUT /team/mail",
    "PUT /users/{user}/password",
}
"""Each of these must leave a sign."""

_HARMLESS = {
    "DELETE": """
        /invites/{id} /me/avatar /me/devices/{id} /me/mail/address /me/passkeys/{id} /me/saved/{room}/{id}
        /me/scheduled/{id} /me/sections/{id} /me/sessions /me/sessions/{id} /me/totp /raft/{id} /retention
        /rooms/{room} /rooms/{room}/aliases/{title} /rooms/{room}/hooks/{id} /rooms/{room}/members/{user}
        /rooms/{room}/messages/{id} /rooms/{room}/messages/{id}/link-preview
        /rooms/{room}/messages/{id}/reactions/{emoji} /rooms/{room}/messages/{id}/task /rooms/{room}/people/{user}
        /rooms/{room}/pins/{id} /rooms/{room}/reminders/{id} /rooms/{room}/retention /team/bots/{user}
        /team/emoji/{name} /team/former-domains/{domain} /team/grants/{id} /team/groups/{name} /team/logo /team/mail
        /users/{user} /users/{user}/avatar /users/{user}/factors /users/{user}/messages /users/{user}/sessions
        /users/{user}/sessions/{id} /users/{user}/sign-on
    """,
    "GET": """
        / /audit /files/{hash}/{name} /hooks/outgoing /invites /livez /login/oidc /login/oidc/callback
        /login/unsubscribe/{code} /mcp /me /me/devices /me/downloads/{id} /me/factors /me/grants /me/inbox
        /me/inbox/count /me/inbox/rooms /me/lines /me/mail /me/mentions /me/pages /me/people /me/presence
        /me/profile /me/rights /me/rooms /me/saved /me/saved/{room} /me/scheduled /me/sections /me/sessions
        /me/settings /me/sign-on /me/start /me/tasks /me/threads/{room} /me/writing /metrics /raft /raft/{id}
        /readyz /retention /rooms /rooms/{room} /rooms/{room}/at /rooms/{room}/call /rooms/{room}/commands
        /rooms/{room}/files /rooms/{room}/hooks /rooms/{room}/lines /rooms/{room}/members
        /rooms/{room}/members/{user} /rooms/{room}/messages/{id} /rooms/{room}/messages/{id}/missing
        /rooms/{room}/messages/{id}/moved /rooms/{room}/messages/{id}/urgent /rooms/{room}/note /rooms/{room}/people
        /rooms/{room}/pins /rooms/{room}/reminders /rooms/{room}/retention /rooms/{room}/settings
        /rooms/{room}/tasks /rooms/{room}/topic /rooms/{room}/transcript /search /slack/api/{method}
        /team/assistants /team/audit-limit /team/bots /team/bots/{user}/status /team/bucket /team/calls
        /team/certificates /team/check /team/default-rooms /team/dns /team/emoji /team/factors /team/file-texts
        /team/former-domains /team/groups /team/health /team/link-previews /team/logo /team/mail /team/manifest
        /team/member-rights /team/nodes /team/people /team/pictures /team/profile /team/push /team/rooms
        /team/settings /team/trash /team/usage /users /users/{user} /users/{user}/availability /users/{user}/grants
        /users/{user}/holdings /users/{user}/hooks /users/{user}/sessions /users/{user}/sole-rooms
        /web/libraries/{path:path} /web/{path:path} /ws /{room}
    """,
    "PATCH": """
        /me/scheduled/{id} /me/sections/{id} /rooms/{room}/messages/{id}
    """,
    "POST": """
        /api/{method} /direct /files /hooks/{id}/{secret} /hooks/{id}/{secret}/{format} /login /login/oidc
        /login/passkey /login/passkey/options /login/reset /login/reset/check /login/share /login/shared
        /login/unsubscribe/{code} /logout /mcp /me/assistants /me/assistants/check /me/bots/{user}/home
        /me/bots/{user}/shortcuts /me/bots/{user}/threads /me/devices /me/devices/{id}/test /me/downloads
        /me/link-previews /me/login-code /me/mail/address /me/notifications /me/offers /me/page-token /me/passkeys
        /me/passkeys/options /me/read /me/recovery-codes /me/reminders /me/renew /me/scheduled /me/tokens /me/totp
        /raft/transfer /raft/turn /raft/turn/release /raft/turn/retry /raft/{id}/demote /raft/{id}/promote
        /rooms/{room} /rooms/{room}/answers /rooms/{room}/answers/{id} /rooms/{room}/calls /rooms/{room}/commands
        /rooms/{room}/ephemeral /rooms/{room}/hints /rooms/{room}/hooks/{id}/retry
        /rooms/{room}/messages/{id}/clicks /rooms/{room}/messages/{id}/missing/remind
        /rooms/{room}/messages/{id}/move /rooms/{room}/polls /rooms/{room}/reminders /rooms/{room}/restore
        /rooms/{room}/trash /rooms/{room}/typing /slack/api/{method} /slack/commands/{secret} /slack/upload/{secret}
        /team/bots /team/bucket/claim /team/bucket/move-out /team/calls/credentials /team/certificates/order
        /team/certificates/replace /team/check /team/grants/{id}/confirm /team/health/dismiss /team/mail/test
        /team/setup /team/time/set-back /users /users/{user}/disable /users/{user}/enable /users/{user}/handover
        /users/{user}/hooks/{id}/take-over /users/{user}/rename
    """,
    "PUT": """
        /hooks/outgoing /me/activity /me/avatar /me/mail /me/mail/address /me/password /me/profile /me/rooms/{room}
        /me/rooms/{room}/done /me/saved/{room}/{id} /me/section-order /me/settings /me/threads/{room}/{id} /me/totp
        /me/writing /retention /rooms/{room} /rooms/{room}/hooks/{id}/urgent
        /rooms/{room}/messages/{id}/reactions/{emoji} /rooms/{room}/messages/{id}/task /rooms/{room}/note
        /rooms/{room}/people/{user} /rooms/{room}/pins/{id} /rooms/{room}/polls/{id} /rooms/{room}/retention
        /rooms/{room}/settings /rooms/{room}/topic /team/assistants /team/audit-limit /team/calls
        /team/default-rooms /team/devices /team/emoji/{name} /team/factors /team/groups/{name} /team/link-previews
        /team/logo /team/member-rights /team/profile /team/push /team/settings /users/{user}/profile
        /users/{user}/role
    """,
}
HARMLESS = {f"{method} {path}" for method, paths in _HARMLESS.items() for path in paths.split()}
"""These show nothing of such a room, and give nobody a way into one."""
