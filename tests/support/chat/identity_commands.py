"""Random commands about external people and second factors, for the random story and the simulator."""

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts import alerts, externals, lapses, suspensions
from raftchat.chat.accounts import factor_commands as factor
from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.accounts.grant_kinds import GrantKind


def about_externals(random, state, account, by, key):
    external = random.choice([*state.externals.rooms] or [account])
    until_ms = random.choice((0, state.applied_time_ms + 50))
    ended = [each.id for each in state.externals.enabled(state) if each.has_ended(state.applied_time_ms)]
    return [
        *[accounts.set_role(account, Role.EXTERNAL, by, until_ms)] * 2,
        *[externals.AddToRoom(external, *by).command(key)] * 2,
        externals.RemoveFromRoom(external, *by).command(min(state.externals.rooms.get(external) or [key])),
        externals.EndAccess(external).command(),
        # Few stories have such an account, and it soon gets another role.
        *[externals.EndAccess(id).command() for id in ended[:1]] * 30,
    ]


def about_factors(random, state, account, by):
    pick = random.choice
    account = pick((account, *[pick([*state.factors.by_account] or [account])] * 3))
    own, who, digest = state.factors.of(account), (account, "::1"), pick("12") * 64
    recovery, passkey = ["1" * 64, "3" * 64], pick([each.id for each in own.passkeys] or [1])
    credential = factor.Credential(str(random.randrange(30)), "key", "localhost", "“label”")
    challenge = factor.Challenge(str(random.randrange(100)), state.applied_time_ms + 86_400_000)
    begun, totp = (each.id if each else 1 for each in (own.unconfirmed, own.totp))
    found = [
        *[factor.BeginTotp(*who, "SECRET"), factor.ConfirmTotp(*who, begun, 1, recovery)] * 3,
        factor.ConfirmTotp(*who, begun, 1, []),
        *[factor.AddPasskey(*who, credential, challenge, recovery)] * 2,
        factor.RemoveTotp(*who),
        factor.RemovePasskey(*who, passkey, pick((None, by.account))),
        factor.SetRecoveryCodes(*who, recovery),
        factor.SetLoginCode(*who, digest),
        factor.RemoveFactors(*who, by.account),
        *[factor.ProveTotp(*who, totp, random.randrange(4))] * 2,
        factor.ProveCode(*who, digest),
        factor.ProvePasskey(*who, passkey, challenge),
        factor.ImportFactor(*who, recovery, *pick((("SECRET",), ("", credential)))),
        factor.RequireFactor(pick([*factor.Required]), *by),
        *[alerts.AlertPosted(pick([*state.alerts.pending] or [1]))] * 2,
    ]
    return [each.command() for each in found]


def about_suspensions(random, state, account, by):
    pick = random.choice
    own = [(GrantKind.HOOK, hook.id) for hook in state.hooks.by_id.values()]
    own += [(GrantKind.SIGN_ON, id) for id in state.sign_on.identities]
    grant = pick([*state.suspensions.owners] or [(pick([*GrantKind]), account)])
    return [
        accounts.set_password(account, "reset hash", if_password=None, by=by),
        suspensions.ConfirmGrant(grant, pick((account, by.account)), "::1").command(),
        lapses.Lapse(pick([*state.lapses.vouched_ms] or [account]), pick((0, state.applied_time_ms))).command(),
        suspensions.ImportSuspension(pick(own or [grant]), account).command(),
    ]
