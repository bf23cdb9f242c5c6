"""Which refusals of a recipient mean that its address is bad."""

import pytest

from raftchat.server.core.mail.blame import blames_recipient

SENDER = "chat@example.org"


@pytest.mark.parametrize(
    "answer",
    [
        "5.1.1 <…>: Recipient address rejected: User unknown in virtual mailbox table",
        "5.1.1 <…>: Recipient address rejected: User unknown in relay recipient table",
        "5.1.10 RecipientNotFound",
        "5.1.2 Empfänger unbekannt",
        "5.2.2 Over quota",
        "#5.1.0 Address rejected.",
        "5.5.2 <…>: Recipient address rejected: need fully-qualified address",
        "5.7.1 No such user!",
        "Invalid recipient",
        "Unrouteable address",
        "<…>: unknown user",
        "The domain does not exist",
        "Requested action not taken: mailbox unavailable",
        "Requested action not taken: mailbox unavailable\ninvalid DNS MX or A/AAAA resource record",
    ],
)
def test_answer_that_names_a_fault_of_the_address_blames_the_recipient(answer: str) -> None:
    assert blames_recipient(answer, SENDER)


@pytest.mark.parametrize(
    "answer",
    [
        "",
        "Administrative prohibition",
        "Konto gesperrt",
        'Outgoing mail from "example.org" has been suspended.',
        "Requested action not taken: mailbox unavailable\nFailure sending mail. Try again later",
        "5.1.0 <chat@example.org>: Sender address rejected: User unknown",
        "5.1.1 <Chat@example.org> does not exist",
        "5.1.8 Access denied",
        "5.2.1 Outgoing mail is disabled for this mailbox",
        "5.2.0 Submission quota exceeded",
        "5.7.1 <unknown[192.0.2.1]>: Client host rejected: unknown user",
        "5.7.1 <…>: Relay access denied",
        "5.7.1 <…>: Recipient address rejected: Access denied",
        "Unrouteable address\nSender verify failed",
    ],
)
def test_any_other_answer_does_not_blame_the_recipient(answer: str) -> None:
    assert not blames_recipient(answer, SENDER)
