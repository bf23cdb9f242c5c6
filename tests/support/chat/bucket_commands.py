"""Random commands about the bucket, for the simulator and for random logs."""

from raftchat.chat.files.bucket import (
    RENEWALS_LEVEL,
    BeginPeriod,
    Claim,
    GiveUp,
    MoveOut,
    NoteLost,
    NoteMarked,
    NoteObjects,
    NoteRenewed,
    NoteSwept,
)

_URL, _KEEP_MS = "https://s3.example.org/chat", 1000


def about_bucket(random, state):
    """Commands to choose from, as leaders write them. `state` may be stale."""
    pick, use, period = random.choice, state.bucket.use, state.bucket.period
    token, team = random.randbytes(4).hex(), pick(("one", "one", "one", "two"))
    claim = Claim(_URL, team, pick((0, 1)), token, pick(("", "other")), pick((0, 3)), _KEEP_MS, pick((True, False)))
    if not state.bucket:
        return [claim.command()] * 4 + [MoveOut().command()]
    digests = [*state.files.references.digests(), "f" * 64]
    stored = [(pick(digests), pick((period, period, 1)), 10, pick((0, 1))) for _ in range(3)]
    lost = pick([*state.files.objects.each(), *stored[:1]])
    acts = [
        claim,
        NoteMarked(pick([use.claim or "none", "other"])),
        *[BeginPeriod(period + 1, token, random.randrange(period + 1), _URL, _KEEP_MS)] * 2,
        NoteSwept(pick((1, period))),
        *[NoteObjects(stored)] * 4,
        *[NoteLost([lost[:2]])] * 2,
        MoveOut(),
        GiveUp(),
        *[NoteRenewed(period)] * (state.level >= RENEWALS_LEVEL),
    ]
    return [each.command() for each in acts]
