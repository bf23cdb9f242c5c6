"""Random commands about mail, for the simulator and for random logs."""

from raftchat.chat.accounts.account_commands import requester
from raftchat.chat.accounts.profiles import set_profile
from raftchat.chat.accounts.reset_links import CreateLink, NewLogin, use_link
from raftchat.chat.mail import commands, mailboxes, settings
from raftchat.chat.team import commands as team

_DAY_MS = 86_400_000
_ADDRESSES = ("a@example.org", "A+1@example.org", "ü@example.org", "b@example.org", "c@example.org")


def about_mail(random, state, account, by):
    """Commands to choose from. `by` administers, or not. `state` may be stale."""
    pick, queue, boxes = random.choice, state.mail_queue, state.mailboxes.by_account
    who, code, to = requester(by), pick("6789"), pick(_ADDRESSES)
    key, digest, owner = random.randbytes(8).hex(), team.code_digest(code), pick([*boxes] or [account])
    server = pick(("smtp://a@example.org:587", "smtps://example.org:465")), pick("12") * 64, to, "https://chat.test"
    turn_on = settings.SetMail(key, *server, is_on=True, **who).command()
    link = pick(
        [(id, each.unconfirmed.digest) for id, each in boxes.items() if each.unconfirmed] or [(account, digest)]
    )
    with_email = pick([id for id in state.accounts.by_id if state.profiles.of(id).email] or [account])
    email, ends_ms = state.profiles.of(with_email).email or to, state.applied_time_ms + pick((50, _DAY_MS))
    outcomes = [
        commands.Outcome(pick([*queue.mails, queue.last_id + 1]), pick([*commands.Result]), "550 No.")
        for _ in range(pick((1, 1, 3)))
    ]
    invite = team.CreateInvite(digest, _DAY_MS, 1, [], **who)
    last_ids = [(id, state.applied_index - pick((0, 1, 40))) for id in (owner, account, owner)]
    login = NewLogin(random.randbytes(32).hex(), "browser", _DAY_MS)
    acts = [
        settings.SetMail("", server[0], None, *server[2:], **who),  # As an import's.
        settings.SetMail(key, is_on=pick((None, True, False)), has_texts=pick((True, False)), per_minute=5, **who),
        settings.RemoveMail(**who),
        *[mailboxes.Confirm(*link, "::1")] * 2,
        mailboxes.NoteVerified(with_email, email),
        mailboxes.SetMissed(pick((owner, account)), pick((True, False))),
        mailboxes.RemoveAddress(owner, pick((owner, by.account)), "::1"),
        mailboxes.ImportMailbox(account, pick(("", to, to)), pick((True, False)), False),
        *[commands.QueueConfirmation(pick((owner, account)), to, key, digest)] * 2,
        commands.QueueReset(owner, key, "::1", pick((None, digest, digest))),
        commands.QueueWelcome(CreateLink(with_email, digest, ends_ms, *by), key, "de"),
        commands.QueueInvite(invite, to, key, ""),
        commands.QueueNotice(owner, pick("abc"), "text", pick((True, False))),
        commands.QueueMissed(last_ids),
        *[commands.NoteOutcomes(outcomes)] * 3,
        commands.NoteTestPassed(),
        commands.FailuresTold([pick([*queue.failures] or [1])]),
    ]
    return [
        *[turn_on] * (1 if state.mail_settings.is_on else 40),
        *(act.command() for act in acts),
        set_profile(pick((owner, account)), email=to),
        use_link(code, "hash", login, "::1"),
        team.accept(code, f"mailed-{key[:2]}", "hash", "::1"),
    ]
