"""What the sweep leaves out or lists, by reason."""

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
AS_THE_TEAM = {}
STALLING = {}


def by_name(reasons: dict[str, tuple[str, ...]]) -> dict[str, str]:
    return {name: reason for reason, names in reasons.items() for name in names}
