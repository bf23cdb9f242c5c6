"""A join token works for one newcomer, within an hour."""

from raftchat.chat.apply import apply_command
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.cluster.join_tokens import KEPT_MS, TOKENS_MAX, VALID_MS, ClaimToken, CreateToken
from raftchat.chat.events import Restored
from raftchat.chat.state import ChatState
from tests.support.reference_log.log import Entry

TOKEN, OTHER, MINE, THEIRS = (letter * 64 for letter in "abcd")


def refusal(state, command, time_ms=0):
    index = state.applied_index + 1
    apply_command(state, Entry(index, 1, time_ms, command.kind, command.key, b"", command.value))
    return state.refusal(index)


def with_tokens(*tokens):
    state = ChatState()
    for command in (raise_level(4), *(CreateToken(token, 0).command() for token in tokens)):
        refusal(state, command)
    return state


def test_only_its_first_claimant_may_use_it_after_the_hour():
    state = with_tokens(TOKEN, OTHER)
    claims = [(TOKEN, MINE, VALID_MS - 1), (TOKEN, THEIRS, VALID_MS - 1), (OTHER, MINE, VALID_MS)]
    claims += [(TOKEN, MINE, KEPT_MS - 1), (TOKEN, MINE, KEPT_MS)]
    found = [refusal(state, ClaimToken(token, claim).command(), time_ms) for token, claim, time_ms in claims]
    assert found == [None, "join_token_used", "join_token_expired", None, "join_token_expired"]


def test_old_tokens_are_dropped_and_a_restore_ends_all():
    state = with_tokens(*(f"{number:064}" for number in range(TOKENS_MAX + 1)))
    assert (len(state.join_tokens), f"{0:064}" in state.join_tokens.tokens) == (TOKENS_MAX, False)
    refusal(state, CreateToken(TOKEN, 0).command(), KEPT_MS)
    assert list(state.join_tokens.tokens) == [TOKEN]
    state.tell(Restored(True))
    assert refusal(state, ClaimToken(TOKEN, MINE).command(), KEPT_MS) == "join_token_unknown"


def test_snapshot_has_the_replaced_member_only_for_a_token_that_names_one():
    state = with_tokens(TOKEN)
    for command in (raise_level(5), CreateToken(OTHER, 0, 3, "url").command()):
        refusal(state, command)
    assert state.join_tokens.to_json() == [[TOKEN, [0, 0, "", 0, ""]], [OTHER, [0, 0, "", 0, "url", 3]]]
    (loaded := ChatState()).join_tokens.load(state.join_tokens.to_json(), loaded)
    assert loaded.join_tokens.tokens == state.join_tokens.tokens
