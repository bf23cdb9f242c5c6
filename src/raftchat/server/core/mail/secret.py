"""The mail server's password, and the key from which the codes of mailed links follow.

Both are one signing secret (`server/core/bot_endpoints/secrets.py`), so each node has them, and no log or backup does.
The log has the secret's hash. The random key keeps anybody from guessing the password by that.
"""

from __future__ import annotations

import base64
import hmac
from typing import NamedTuple

from raftchat.chat.state import ChatState
from raftchat.chat.team.commands import code_digest
from raftchat.server.core.bot_endpoints.secrets import SigningSecrets
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.services import Services

declare("mail_off", Kind(409, False, "This chat sends no mail. An administrator can set that up, or turn it on."))
declare("mail_secret_missing", Kind(503, True, "This node has not got the mail server's password from the others."))

NO_SECRET = "No running node has the mail server's password. Set the server again, with its password."
_KEY_SIZE_BYTES = 32
_CODE_SIZE_BYTES = 20


class MailSecret(NamedTuple):
    key: str
    password: str

    def code_for(self, mail_key: str) -> str:
        """Return the code of a mail's link. Any leader finds the same one."""
        digest = hmac.digest(self.key.encode(), mail_key.encode(), "sha256")
        return base64.b32encode(digest[:_CODE_SIZE_BYTES]).decode().lower()


def secret_of(services: Services) -> MailSecret | None:
    """Return the team's mail secret, or None if this node lacks it."""
    stored = SigningSecrets.of(services).get(services.replica.state.mail_settings.current.secret)
    return None if stored is None else MailSecret(*stored.split(":", 1))


async def store_password(services: Services, password: str) -> str:
    """Store the password on all nodes, and return the new secret's digest. Raises Problem.

    The key stays, so that the links of waiting mails remain valid.
    """
    key = known.key if (known := secret_of(services)) else services.random_bytes(_KEY_SIZE_BYTES).hex()
    return await SigningSecrets.of(services).store(f"{key}:{password}")


def require_mail(services: Services) -> MailSecret:
    """Return the secret of a team whose mail is on. Raises Problem `mail_off`, `mail_secret_missing`."""
    if not services.replica.state.mail_settings.is_on:
        raise Problem("mail_off")
    if (secret := secret_of(services)) is None:
        raise Problem("mail_secret_missing")
    return secret


def new_link(services: Services) -> tuple[str, str]:
    """Return the key for a new mail, and the digest of its link's code. Raises Problem as `require_mail` does."""
    key = services.random_bytes(16).hex()
    return key, code_digest(require_mail(services).code_for(key))


def unsubscribe_code(state: ChatState, account: int) -> str:
    """Return the code that ends the mails about what an account missed. It lasts as long as the account's address."""
    about = f"{account} {state.mailboxes.of(account).address}"
    return f"{account}-{MailSecret(state.mail_settings.salt, '').code_for(about)}"
