"""The kinds of grants: what an account can make that gives access. A grant is named by its kind and a number."""

from enum import StrEnum


class GrantKind(StrEnum):
    """The values are stored and shown."""

    TOKEN = "token"
    INVITE = "invite"
    RESET_LINK = "reset-link"
    HOOK = "hook"
    BOT = "bot"
    REQUEST_URLS = "request-urls"
    SIGN_ON = "sign-on"
    ACCOUNT = "account"
    PASSKEY = "passkey"
    MAIL = "mail"
    MAIL_SERVER = "mail-server"


PERSONAL_KINDS = (GrantKind.HOOK, GrantKind.SIGN_ON, GrantKind.PASSKEY, GrantKind.MAIL)
"""Those that outlast a reset, and that need no administrator."""
MAIL_SERVER_ID = 1
