"""Tells a bad address from a blocked sender. Servers refuse both at `RCPT`, often with the same code.

Only an answer that names a fault of the address ends a mail. Keeping one by mistake costs some attempts, whereas ending
them by mistake would lose all of the team's mail, and look healthy.
"""

from __future__ import annotations

import re

_OF_SENDER = r"\b(sender|sending|outgoing|outbound|client|helo|auth|relay(?! recipient)|try again later)"
_OF_RECIPIENT = (
    r"^#?5\.(1\.([0-46]|10)|2\.[12])\b",  # RFC 3463 and RFC 7505
    r"\b(unknown|invalid|illegal|malformed|bad|no such|unroute?able) (user|person|recipient|mailbox|address|domain)",
    r"\b(user|recipient|mailbox|address|domain)\W+(is )?(unknown|invalid|not found|does not exist)",
    r"\bfully-qualified address|\binvalid DNS MX",
    r"^(requested action not taken: )?mailbox unavailable\W*$",  # RFC 5321's text, if the server adds no other reason
)


def blames_recipient(answer: str, sender: str) -> bool:
    """Whether a permanent refusal of `RCPT`, without its three digits, says that the address takes no mail."""
    if re.search(rf"{_OF_SENDER}|{re.escape(sender)}", answer, re.IGNORECASE):
        return False
    return re.search("|".join(_OF_RECIPIENT), answer, re.IGNORECASE) is not None
