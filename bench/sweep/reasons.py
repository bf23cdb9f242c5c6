"""Why the sweep leaves out some routes, commands and calls, and why others may grow or stall."""

LEFT_OUT = {
    "Needs --domain and its certificates.": (
        *("DELETE /team/former-domains/{domain}", "raft-chat domain drop", "client's drop_former_domain"),
        *("POST /team/certificates/order", "raft-chat certificate order", "client's order_certificates"),
        *("POST /team/certificates/replace", "client's replace_certificates"),
    ),
    "Needs --files-bucket.": (
        *("POST /team/bucket/claim", "raft-chat bucket claim", "client's claim_bucket"),
        *("POST /team/bucket/move-out", "raft-chat bucket move-out", "client's move_out_of_bucket"),
    ),
    "Needs a provider of single sign-on.": ("GET /login/oidc", "GET /login/oidc/callback", "POST /login/oidc"),
    "Needs a second node.": (
        *("POST /login/share", "POST /login/shared"),
        *("POST /raft/transfer", "raft-chat member transfer", "client's transfer_leadership"),
        *("POST /raft/{id}/demote", "raft-chat member demote", "client's demote_node"),
        *("POST /raft/{id}/promote", "raft-chat member promote", "client's promote_node"),
    ),
    "Needs a team without an administrator.": ("POST /team/setup", "client's set_up_team"),
    "Needs a room named mcp, to which it redirects.": ("GET /mcp",),
    "Needs a clock that was ahead.": ("POST /team/time/set-back", "raft-chat set-time-back", "client's set_time_back"),
    "Needs a code or an offer that only a person sees. Its routes are swept.": (
        *("raft-chat factor add-app", "client's remove_passkey", "client's use_offer"),
    ),
    "Stops the node.": ("raft-chat recover", "raft-chat restart"),
    "Changes the machine.": ("raft-chat service", "raft-chat service install", "raft-chat service uninstall"),
}
"""Maps a reason to the names that the sweep skips. Each name must be either measured or listed here, but not both."""

AS_THE_TEAM = {
    "Reads the whole data directory.": (
        *("raft-chat backup", "raft-chat export", "raft-chat import", "raft-chat restore", "raft-chat verify"),
    ),
    "A filter that matches little reads all names or records, with pauses.": (
        *("GET /audit", "GET /me/people", "GET /users"),
    ),
    "Looks for unread mentions in each room, with pauses.": ("GET /me/inbox", "MCP's inbox"),
    "Sums up the unread messages of rooms whose histories grow, with pauses.": (
        *("GET /me/inbox/rooms", "MCP's unread_rooms"),
    ),
    "Similar words and parts of words are looked up in a vocabulary that grows.": ("GET /search", "MCP's search"),
    "Counts the people of a room that everybody is in.": (
        *("Slack's conversations.info", "Slack's conversations.members"),
        *("Slack's conversations.list", "Slack's users.conversations"),
    ),
    "Changes each member of a room that everybody is in.": (
        *("client's add_people", "client's set_private", "client's trash_room"),
    ),
    "Begins to rewrite all of an account's messages.": ("raft-chat user rename", "client's rename_user"),
    "Looks through all tokens and invites for those that an account has made, which are kept by holder.": (
        *("GET /me/grants", "GET /users/{user}/grants", "client's confirm_grant", "client's revoke_grant"),
        *("POST /login/reset", "PUT /users/{user}/password", "client's use_reset_link"),
        *("POST /users/{user}/disable", "client's disable_user"),
    ),
    "Ends what the account has made, and takes a bounded first step through all reactions.": (
        *("DELETE /users/{user}", "client's delete_user", "DELETE /team/bots/{user}", "client's delete_bot"),
    ),
    "Compares each address with everybody's.": ("client's mail_invites",),
    "Its first use imports a library in a thread, which takes longer in a larger worker.": (
        "POST /me/passkeys/options",
    ),
}
"""Maps a reason to the names whose cost may grow faster than their answers, but no faster than the team."""

STALLING = {
    "One entry ends all tokens, invites and hooks that the account has made: here 4,500.": (
        *("client's delete_user", "client's disable_user"),
    ),
}


def by_name(reasons: dict[str, tuple[str, ...]]) -> dict[str, str]:
    return {name: reason for reason, names in reasons.items() for name in names}
