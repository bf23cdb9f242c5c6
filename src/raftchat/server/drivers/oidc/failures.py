"""Why a sign-on fails: a code for the person, and a reason for the operator's log."""

from __future__ import annotations

from raftchat.server.core.http.problems import Kind, Problem, declare

declare("sign_on_off", Kind(404, False, "This node has no single sign-on: see `--oidc-issuer`."))
declare("sign_on_return_invalid", Kind(400, False, "The address to return to is not this chat's web client."))
declare("sign_on_expired", Kind(403, False, "This sign-on took too long, is finished, or began in another browser."))
declare("sign_on_refused", Kind(403, False, "The provider did not log the person in. The node's log has its reason."))
declare("sign_on_invalid", Kind(403, False, "The provider's answer was not accepted. The node's log says why."))
declare("sign_on_not_admitted", Kind(403, False, "The person is in no admitted group or domain."))
declare(
    "sign_on_invite_required",
    Kind(403, False, "The team is closed. Sign on from an invite link, or admit people with `--oidc-allowed-groups`."),
)
declare("sign_on_other_person", Kind(403, False, "The person at the provider does not belong to this account."))
declare("sign_on_external", Kind(403, False, "The person seems to be an external one, and gets no member's account."))
declare(
    "sign_on_has_account",
    Kind(403, False, "The person seems to have an account already. Connect it from its login, or by a reset link."),
)
declare(
    "sign_on_suspended",
    Kind(403, False, "The password was reset. Log in with the new one or a reset link, and confirm the sign-on."),
)
declare("sign_on_unavailable", Kind(503, True, "The provider is down, slow or misconfigured. The node's log says why."))

_QUOTED_MAX_CHARACTERS = 200


class Failed(Problem):
    def __init__(self, code: str, reason: str) -> None:
        """`reason` has no secret, but may name internal hosts, so clients do not get it."""
        super().__init__(code)
        self.reason = reason


def unavailable(reason: str) -> Failed:
    return Failed("sign_on_unavailable", reason)


def invalid(reason: str) -> Failed:
    return Failed("sign_on_invalid", reason)


def quoted(foreign: object) -> str:
    """A value that somebody else chose, for a log line."""
    return repr(foreign)[:_QUOTED_MAX_CHARACTERS]
