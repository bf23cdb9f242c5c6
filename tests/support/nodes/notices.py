"""Reads the notices to an administrator from the answer to `GET INBOX`."""

INBOX = "/me/inbox?limit=100"


def notices_in(inbox, after=0):
    """The texts of the messages whose ID is above `after`, oldest first."""
    return [item["Post"]["Message"] for item in reversed(inbox) if item["Post"]["ID"] > after]


def paragraphs_in(inbox, words, after=0):
    """The paragraphs that have these words, oldest first. A notice has one for each problem."""
    return [part for text in notices_in(inbox, after) for part in text.split("\n\n") if words in part]


def labels_in(inbox, words):
    """The labels, such as "Warning:", of the paragraphs that have these words, oldest first."""
    return [part.split("**")[1] for part in paragraphs_in(inbox, words)]
