"""Random commands about assistants, for the simulator and for random logs."""

from raftchat.chat.accounts.assistants import EndReplayed, GiveConsent, IssueTokens, SetOAuth, Tokens
from raftchat.chat.migrations import rules


def about_assistants(random, state, login, by):
    """Commands to choose from. `login`: the IDs of an account and its session. `state` may be stale."""

    def digest():
        return random.randbytes(32).hex()

    switch = SetOAuth(by, random.random() < 0.8).command()
    limits = random.choice((None, ["a"])), random.random() < 0.5, random.choice((5_000, 90 * 86_400_000))
    consent = GiveConsent(digest(), digest(), "https://chat.test/mcp", "Helper", *limits, session=login).command()
    commands = [switch, consent, consent if state.assistants.is_on else switch]
    for session in state.assistants.sessions(state, 0):
        known = state.assistants.of(session)
        earlier = [each.digest for tokens in known.live[1:] for each in tokens[:2]]
        for spent in (known.unspent, known.unspent, known.code, *earlier):
            tokens = Tokens(digest(), digest(), digest())
            network = f"10.0.{tokens.access.count('0')}.0/24" if rules.REFRESH_CHAINS.holds(state) else ""
            commands.append(IssueTokens(spent, tokens, network, session=(session.account.id, session.id)).command())
        commands.append(EndReplayed("::1", session=(session.account.id, session.id)).command())
    return commands
