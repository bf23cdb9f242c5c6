"""Accounts are a function of the entries: races end alike everywhere, and a snapshot holds all of it."""

import orjson
import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftchat.chat.accounts import account_commands as commands
from raftchat.chat.accounts import accounts as accounts_module
from raftchat.chat.accounts.account_commands import KIND_ACCOUNT, LOCAL_ADMIN, By, Role, SessionKind
from raftchat.chat.accounts.accounts import SESSIONS_MAX
from raftchat.chat.apply import advance
from raftchat.chat.audit.audit import LISTED_MAX
from raftchat.chat.errors import NewerState, UnknownKind
from raftchat.chat.events import Restored
from raftchat.chat.state import VERSION, ChatState
from tests.support.chat.account_story import DAY_MS, HERE, Story, digest
from tests.support.chat.memory_log import MemoryLog


@pytest.mark.parametrize(("first", "second"), [("O'Neil", "O’Neil"), ("O’Neil", "O'Neil"), ("O’Neil", "O‘Neil")])
def test_of_two_who_register_a_name_at_once_on_two_keyboards_the_earlier_entry_wins(first, second):
    story = Story()
    story.register(first)
    assert story.do(commands.register(second, "hash"))[1] == "name_taken"


def test_names_that_were_registered_before_are_guarded_too_and_all_of_them_are_found():
    story = Story()
    phone = story.registered_before("O’Neil")
    assert story.accounts.guards("O'Neil").id == phone
    assert story.accounts.guards("O‘NEIL").id == phone
    assert story.accounts.guards("ONeil") is None
    assert story.accounts.named("O'Neil") is None
    assert story.accounts.resolve("o'neil").id == phone
    # An entry means what it always did.
    desk = story.registered_before("O'Neil")
    assert story.accounts.resolve("O’Neil").id == phone
    assert story.accounts.resolve("O'Neil").id == desk
    assert story.accounts.resolve("O‘Neil") is None
    restored = ChatState.decode(story.state.encode()).accounts
    assert (restored.resolve("O’Neil").id, restored.guards("O‘Neil").name) == (phone, "O'Neil")
    story.done(commands.delete(desk, HERE))
    assert story.accounts.resolve("O'Neil").id == phone
    story.done(commands.delete(phone, HERE))
    assert story.accounts.guards("O’Neil") is None
    story.register("O'Neil")


@pytest.mark.parametrize("name", ["\ua7cbo", "\U0001ccd6nn"], ids=["new capital", "new compatibility form"])
def test_an_account_keeps_its_name_when_a_newer_python_folds_it_differently(name):
    """Unicode 14, which Python 3.11 has, lacks these letters, and so left them in the skeleton."""
    story, command = Story(), commands.register(name, "hash")
    id = story.done(command._replace(value=orjson.dumps(orjson.loads(command.value) | {"Guards": [name]})))
    for accounts in (story.accounts, ChatState.decode(story.state.encode()).accounts):
        account = accounts.by_id[id]
        assert accounts.named(name) is accounts.resolve_for_login(name) is accounts.guards(name) is account
        assert accounts.begins_name(name[:1])
    story.done(commands.delete(id, HERE))
    assert story.accounts.named(name) is story.accounts.guards(name) is None


def test_a_name_that_only_looks_like_it_in_some_letters_is_not_meant():
    story = Story()
    story.register("O’Neil")
    assert story.accounts.resolve("O'NeiI") is None
    assert story.accounts.resolve("x" * 300) is None


@pytest.mark.parametrize(("name", "lookalike"), [("coco", "сосо"), ("zoe", "ｚｏｅ"), ("x2", "x²")])
def test_a_lookalike_is_found_by_its_password_alone(name, lookalike):
    story = Story()
    account = story.register(lookalike)
    assert story.accounts.named(name) is story.accounts.resolve(name) is None
    assert story.accounts.named(lookalike).id == story.accounts.resolve(lookalike).id == account
    assert story.accounts.resolve_for_login(name).id == account


def test_a_lookalike_does_not_hide_the_account_that_is_meant():
    """Both could be registered when quotes were not guarded."""
    story = Story()
    story.registered_before("со'со")
    latin = story.registered_before("co’co")
    assert story.accounts.resolve("co'co").id == story.accounts.resolve_for_login("co'co").id == latin


def test_a_name_belongs_to_the_first_entry_that_asks_for_it():
    story = Story()
    first = story.register("Alice")
    for name in ("Alice", "alice", "AIice"):
        index, refusal = story.do(commands.register(name, "another hash"))
        assert refusal == "name_taken"
        assert index not in story.accounts.by_id
    assert story.accounts.by_id[first].password_hash == "hash of Alice"
    assert story.accounts.guards("ALICE").id == first
    assert story.accounts.guards("bob") is None
    assert story.accounts.named("alice").id == first
    # It only looks like it: nobody logs in by it.
    assert story.accounts.named("AIice") is None


def test_who_registers_oneself_is_no_administrator():
    assert Story().do(commands.register("mallory", "hash", Role.ADMIN))[1] == "forbidden"


def test_a_token_ends_with_its_time_by_the_log():
    story = Story()
    alice = story.register("alice")
    story.login(alice, 1, lifetime_ms=1000)
    story.login(alice, 2, lifetime_ms=5000)
    until = story.accounts.sessions[digest(1)].expires_ms
    story.done(commands.record("nothing", "", HERE), until - 1)
    assert digest(1) in story.accounts.sessions
    story.done(commands.record("nothing", "", HERE), until)
    assert set(story.accounts.sessions) == {digest(2)}
    assert [s.digest for s in story.accounts.by_id[alice].sessions.values()] == [digest(2)]


def test_a_login_is_void_if_the_password_was_changed_before_it():
    story = Story()
    alice = story.register("alice")
    changed = story.done(commands.set_password(alice, "new", if_password=alice))
    login = commands.begin_session(alice, digest(1), SessionKind.LOGIN, lifetime_ms=1, if_password=alice)
    assert story.do(login)[1] == "password_changed"
    assert story.do(commands.set_password(alice, "newer", if_password=alice))[1] == "password_changed"
    story.login(alice, 1, if_password=changed)
    assert story.do(commands.begin_session(alice, digest(1), SessionKind.LOGIN, lifetime_ms=1))[1] == "token_in_use"
    assert story.do(commands.begin_session(99, digest(2), SessionKind.LOGIN, lifetime_ms=1))[1] == "account_not_found"


def test_a_new_password_ends_the_other_logins_and_a_reset_ends_all():
    story = Story()
    alice = story.register("alice")
    own = story.login(alice, 1)
    story.login(alice, 2)
    story.login(alice, 3, kind=SessionKind.API)
    story.done(commands.set_password(alice, "new", if_password=alice, keep=own))
    assert set(story.accounts.sessions) == {digest(1), digest(3)}
    revision = story.accounts.revision
    story.done(commands.set_password(alice, "reset", if_password=None, by=HERE))
    assert not story.accounts.sessions
    assert story.accounts.revision > revision


def test_revoking_ends_what_is_named_and_only_of_that_account():
    story = Story()
    alice, bob = story.register("alice"), story.register("bob")
    first = story.login(alice, 1)
    story.login(alice, 2)
    others = story.login(bob, 3)
    story.done(commands.revoke(alice, [first, others, 12345]))
    assert set(story.accounts.sessions) == {digest(2), digest(3)}
    story.done(commands.revoke(alice, None))
    assert set(story.accounts.sessions) == {digest(3)}
    assert story.do(commands.revoke(99, None))[1] == "account_not_found"


def test_what_was_asked_for_in_a_session_that_is_over_by_then_is_void():
    story = Story()
    root, bob = story.register("root", Role.ADMIN, HERE), story.register("bob")
    own, short = story.login(root, 1), story.login(root, 2, lifetime_ms=1000)
    by = By(root, "")

    def asks(session, account=root):
        return commands.bind_to_session(commands.set_role(bob, Role.ADMIN, by), account, session)

    story.done(asks(own))
    story.done(asks(short))
    until = story.accounts.by_id[root].sessions[short].expires_ms
    audit = len(story.state.audit.of_admins)
    assert story.do(asks(short), until)[1] == "token_invalid"
    for session, account in ((own, bob), (99, root), (own, 99)):
        assert story.do(asks(session, account))[1] == "token_invalid"
    story.done(commands.revoke(root, [own]))
    token = commands.begin_session(root, digest(3), SessionKind.API, lifetime_ms=1)
    for command in (
        token,
        commands.register("mallory", "hash", Role.ADMIN, by),
        commands.set_password(root, "new", if_password=root, keep=own),
        commands.record("remove room", "r", by),
    ):
        assert story.do(commands.bind_to_session(command, root, own))[1] == "token_invalid"
    assert len(story.state.audit.of_admins) == audit
    story.done(token)


def test_who_is_disabled_has_no_sessions_and_gets_none():
    story = Story()
    alice = story.register("alice")
    story.login(alice, 1)
    story.done(commands.disable(alice, HERE))
    assert not story.accounts.sessions
    login = commands.begin_session(alice, digest(2), SessionKind.LOGIN, lifetime_ms=1)
    assert story.do(login)[1] == "account_disabled"
    # The name stays what it is.
    assert story.do(commands.register("alice", "hash"))[1] == "name_taken"
    story.done(commands.enable(alice, HERE))
    story.login(alice, 2)


def test_a_deleted_accounts_name_is_free_for_an_account_of_its_own():
    story = Story()
    root, alice = story.register("root", Role.ADMIN, HERE), story.register("Alice")
    story.login(alice, 1)
    story.login(alice, 2, kind=SessionKind.API)
    assert story.do(commands.delete(alice, By(alice, "")))[1] == "forbidden"
    revision, held = story.accounts.revision, story.accounts.by_id[alice]
    story.done(commands.delete(alice, By(root, "")))
    assert (len(story.accounts), len(story.accounts.sessions)) == (1, 0)
    assert story.accounts.revision > revision
    assert held.disabled, "for whoever still has it"
    assert story.accounts.guards("AIice") is None
    assert [account.name for account in story.accounts.after(None, 9)[0]] == ["root"]
    for command in (commands.delete(alice, By(root, "")), commands.enable(alice, By(root, ""))):
        assert story.do(command)[1] == "account_not_found"
    assert story.register("alice") > alice
    assert story.state.audit.of_admins[-1][2:6] == ("root", "", "delete", "Alice")


def test_the_last_administrator_is_not_deleted_and_others_may_delete_themselves():
    story = Story()
    root = story.register("root", Role.ADMIN, HERE)
    assert story.do(commands.delete(root, By(root, "")))[1] == "last_admin"
    deputy = story.register("deputy", Role.ADMIN, By(root, ""))
    story.done(commands.delete(root, By(root, "")))
    assert story.accounts.admins == 1
    assert story.state.audit.of_admins[-1][2:6] == ("root", "", "delete", "root")
    assert story.do(commands.delete(deputy, By(root, "")))[1] == "forbidden"


def test_loopback_administers_until_there_is_an_administrator():
    story = Story()
    alice = story.register("alice")
    story.done(commands.set_role(alice, Role.ADMIN, HERE))
    bob = story.register("bob")
    for command in (
        commands.set_role(bob, Role.ADMIN, HERE),
        commands.disable(bob, HERE),
        commands.register("eve", "hash", by=HERE),
        commands.set_password(bob, "hash", if_password=None, by=HERE),
        commands.record("remove room", "a", HERE),
        commands.disable(bob, By(bob, "10.0.0.1")),
        commands.disable(bob, By(99, "10.0.0.1")),
    ):
        assert story.do(command)[1] == "forbidden"
    story.done(commands.disable(bob, By(alice, "10.0.0.1")))


def test_a_nodes_machine_administers_beside_administrators_if_the_node_was_told_so():
    story = Story()
    alice = story.register("alice", Role.ADMIN, HERE)
    there = By(LOCAL_ADMIN, "::1")
    story.login(alice, 1)
    story.done(commands.set_password(alice, "new", if_password=None, by=there))
    assert story.accounts.by_id[alice].password_hash == "new"
    assert not story.accounts.sessions
    assert story.do(commands.disable(alice, there))[1] == "last_admin"
    assert story.do(commands.set_password(alice, "newer", if_password=None, by=HERE))[1] == "forbidden"
    assert story.state.audit.of_admins[-1][2:6] == ("", "::1", "password", "alice")


def test_the_last_administrator_stays_one():
    story = Story()
    alice = story.register("alice", Role.ADMIN, HERE)
    by = By(alice, "")
    assert story.do(commands.disable(alice, by))[1] == "last_admin"
    assert story.do(commands.set_role(alice, Role.MEMBER, by))[1] == "last_admin"
    bob = story.register("bob", Role.ADMIN, by)
    story.done(commands.set_role(alice, Role.MEMBER, by))
    # The right went an entry before.
    assert story.do(commands.disable(bob, by))[1] == "forbidden"
    assert story.accounts.admins == 1
    story.done(commands.set_role(bob, Role.ADMIN, By(bob, "")))
    assert story.accounts.admins == 1


def test_what_administrators_do_is_remembered_with_who_did_it():
    story = Story()
    alice = story.register("alice", Role.ADMIN, HERE)
    by = By(alice, "10.0.0.7")
    bob = story.register("bob")
    story.done(commands.set_role(bob, Role.ADMIN, by))
    story.done(commands.record("remove room", "general", by))
    story.do(commands.disable(99, by))
    assert [(r.by, r.address, r.what, r.of) for r in story.state.audit.of_admins] == [
        ("", "127.0.0.1", "register admin", "alice"),
        ("alice", "10.0.0.7", "role admin", "bob"),
        ("alice", "10.0.0.7", "remove room", "general"),
    ]
    for _ in range(LISTED_MAX):
        index = story.log.command(commands.record("more", "", by))
        advance(story.state, story.log, index, index)
    assert len(story.state.audit.of_admins) == LISTED_MAX
    assert {r.what for r in story.state.audit.of_admins} == {"more"}


@pytest.mark.slow
def test_one_account_has_a_bounded_number_of_sessions():
    story = Story()
    alice = story.register("alice")
    for number in range(SESSIONS_MAX):
        story.login(alice, number, lifetime_ms=DAY_MS - 2 * number)
    story.login(alice, 1000)
    assert len(story.accounts.sessions) == SESSIONS_MAX
    # In order of their ends, the first makes room.
    assert digest(0) in story.accounts.sessions
    assert (
        min(s.expires_ms for s in story.accounts.sessions.values())
        > story.log.all[1].time_ms + DAY_MS - 2 * SESSIONS_MAX
    )


def test_logins_end_no_api_tokens_and_api_tokens_no_logins(monkeypatch):
    monkeypatch.setattr(accounts_module, "SESSIONS_MAX", 5)
    story = Story()
    alice, bob = story.register("alice"), story.register("bob")
    for number in range(5):
        story.login(alice, number, kind=SessionKind.API, lifetime_ms=DAY_MS)
    for number in range(8):
        story.login(alice, 1000 + number, lifetime_ms=9 * DAY_MS)
    kinds = [session.kind for session in story.accounts.by_id[alice].sessions.values()]
    assert (kinds.count(SessionKind.API), kinds.count(SessionKind.LOGIN)) == (5, 5)
    token = commands.begin_session(alice, digest(5000), SessionKind.API, lifetime_ms=DAY_MS)
    assert story.do(token)[1] == "too_many_tokens"
    story.login(bob, 5001, kind=SessionKind.API)
    story.done(commands.revoke(alice, [story.accounts.sessions[digest(3)].id]))
    story.done(token)


def test_accounts_are_listed_in_order_of_name():
    story = Story()
    for name in ("bob", "alice", "carol"):
        story.register(name)
    found, more = story.accounts.after(None, 2)
    assert ([a.name for a in found], more) == (["alice", "bob"], True)
    found, more = story.accounts.after("bob", 2)
    assert ([a.name for a in found], more) == (["carol"], False)


def test_a_state_without_accounts_is_as_before_there_were_any():
    state = ChatState()
    assert orjson.loads(state.encode())["Version"] == 1
    assert "Accounts" not in orjson.loads(state.encode())
    story = Story()
    story.done(commands.record("remove room", "a", HERE))
    assert orjson.loads(story.state.encode())["Version"] == 2
    assert len(ChatState.decode(story.state.encode()).audit.of_admins) == 1


def test_a_restored_cluster_knows_the_accounts_and_none_of_the_tokens():
    story = Story()
    alice = story.register("alice")
    story.login(alice, 1)
    story.login(alice, 2, kind=SessionKind.API, rooms=["a"])
    story.state.tell(Restored(keeps_retention=True))
    accounts = ChatState.decode(story.state.encode()).accounts
    assert (len(accounts), len(accounts.sessions)) == (1, 0)


def test_what_is_no_state_is_refused():
    story = Story()
    alice = story.register("alice")
    story.login(alice, 1)
    document = orjson.loads(story.state.encode())
    with pytest.raises(NewerState):
        ChatState.decode(orjson.dumps({**document, "Version": VERSION + 1}))
    for broken in (
        {},
        {"Accounts": [], "Sessions": document["Accounts"]["Sessions"], "Audit": []},
        {**document["Accounts"], "Accounts": document["Accounts"]["Accounts"] * 2},
        {**document["Accounts"], "Sessions": document["Accounts"]["Sessions"] * 2},
        {**document["Accounts"], "Sessions": [[1]]},
    ):
        with pytest.raises(ValueError, match=r"not a chat state|session|account|unpack"):
            ChatState.decode(orjson.dumps({**document, "Accounts": broken}))


@pytest.mark.parametrize(
    ("key", "value"),
    [
        (b"", b""),
        (b"", b"[]"),
        (b"", b'{"Act":"fly"}'),
        (b"", b'{"User":"a"}'),
        (b"", commands.record("a", "b", HERE).value.replace(b'"Of"', b'"Off"')),
        (b"", commands.register("a", "b").value.replace(b'"member"', b'"king"')),
        (b"", commands.register("a", "b").value.replace(b'["a"]', b"[]")),
        (b"", commands.register("a", "b").value.replace(b'["a"]', b"[1]")),
        (b"", commands.disable(1, HERE).value.replace(b"1,", b"-1,")),
        (b"", commands.disable(1, By(LOCAL_ADMIN - 1, "")).value),
        (b"", commands.disable(1, HERE).value.replace(b"1,", b"true,")),
        (b"", commands.revoke(1, [2]).value.replace(b"[2]", b'["2"]')),
        (b"", commands.begin_session(1, b"short", SessionKind.LOGIN, lifetime_ms=1).value),
        (b"", commands.begin_session(1, digest(1), SessionKind.LOGIN, lifetime_ms=0).value),
        (b"", commands.bind_to_session(commands.disable(1, HERE), 1, 2).value.replace(b"[1,2]", b"2")),
        (b"", commands.bind_to_session(commands.disable(1, HERE), 1, 2).value.replace(b"[1,2]", b"[1,null]")),
        (b"general", commands.record("a", "b", HERE).value),
    ],
)
def test_what_cannot_be_interpreted_halts_before_it(key, value):
    story = Story()
    story.register("a")
    before = story.state.encode()
    index = story.log.append(KIND_ACCOUNT, key, value)
    with pytest.raises(UnknownKind, match=f"entry {index} of kind 20"):
        advance(story.state, story.log, index, index)
    assert story.state.encode() == before


NAMES = st.sampled_from(["alice", "ALICE", "AIice", "bob", "Bоb", "carol"])
IDS = st.integers(1, 12)
BY = st.sampled_from([None, HERE, By(1, ""), By(2, ""), By(5, "")])
ADMIN = BY.filter(bool)
ANYWHERE = st.one_of(
    st.builds(commands.register, NAMES, st.just("hash"), st.sampled_from(Role), BY),
    st.builds(commands.set_password, IDS, st.just("new"), if_password=st.none() | IDS, keep=IDS, by=BY),
    st.builds(commands.disable, IDS, ADMIN),
    st.builds(commands.enable, IDS, ADMIN),
    st.builds(commands.delete, IDS, ADMIN),
    st.builds(commands.set_role, IDS, st.sampled_from(Role), ADMIN),
    st.builds(
        commands.begin_session,
        IDS,
        st.integers(0, 8).map(digest),
        st.sampled_from(SessionKind),
        lifetime_ms=st.integers(1, 10),
        if_password=st.none() | IDS,
    ),
    st.builds(commands.revoke, IDS, st.none() | st.lists(IDS)),
    st.builds(commands.record, st.just("x"), st.just("y"), ADMIN),
)
COMMANDS = ANYWHERE | st.builds(commands.bind_to_session, ANYWHERE, IDS, IDS)


@pytest.mark.slow
@given(st.lists(COMMANDS, max_size=40), st.lists(st.integers(1, 40), max_size=5))
def test_in_whatever_slices_and_from_whatever_snapshot_the_state_is_the_same(made, cuts):
    log = MemoryLog()
    for command in made:
        log.command(command)
        log.post(b"room")
    at_once = ChatState()
    advance(at_once, log, 1, log.last_index) if log.last_index else None
    replayed, had_admin = ChatState(), False
    for index in range(1, log.last_index + 1):
        advance(replayed, log, index, index)
        had_admin = had_admin or bool(replayed.accounts.admins)
        assert bool(replayed.accounts.admins) == had_admin
    state = ChatState()
    for cut in sorted({min(cut, log.last_index) for cut in cuts} | {log.last_index}):
        if cut > state.applied_index:
            advance(state, log, state.applied_index + 1, cut)
            state = ChatState.decode(state.encode())
    assert state.encode() == at_once.encode()
    accounts = at_once.accounts
    assert accounts.admins == sum(account.is_admin for account in accounts.by_id.values())
    guards = [guard for account in accounts.by_id.values() for guard in account.guards]
    assert len(guards) == len(set(guards))
    for session in accounts.sessions.values():
        assert session.account.sessions[session.id] is session
        assert not session.account.disabled
