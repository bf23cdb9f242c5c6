"""Deleted accounts: all access ends, the name is free again, and the account's messages have no owner."""

from __future__ import annotations

import httpx2

from raftchat import _log
from raftchat.chat.accounts import account_commands as commands
from raftchat.chat.accounts.account_commands import By
from tests.support.rest import bearer, problem
from tests.support.server.fake_raft import TIME_MS
from tests.support.server.people import login, member, register, who
from tests.support.server.worker import Worker
from tests.unit.server.posting import delete, edit, page, posted


def remove(worker: Worker, name: str, token: str) -> httpx2.Response:
    return worker.client.delete(f"/users/{name}?delete_rooms=true", headers=bearer(token))


def test_whoever_registers_the_name_later_does_not_own_what_was_said_under_it(worker: Worker) -> None:
    root, anna = member(worker, "root", Role="admin"), member(worker, "anna")
    made = worker.client.post("/me/tokens", json={}, headers=bearer(anna)).json()["Token"]
    first = posted(worker, anna, text="annas")
    assert remove(worker, "ANNA", root).status_code == 204
    assert [who(worker, token).status_code for token in (anna, made)] == [401, 401]
    problem(worker.client.get("/users/anna", headers=bearer(root)), 404, "account_not_found", retryable=False)
    # Until somebody has it, the name is any guest's.
    guests = posted(worker, User="anna")
    other = member(worker, "anna")
    for number in (first, guests):
        problem(edit(worker, number, "mine", other), 403, "not_author", retryable=False)
        problem(delete(worker, number, other), 403, "not_author", retryable=False)
    assert [message["Message"] for message in page(worker)] == ["annas", "hello"]
    assert edit(worker, posted(worker, other), "better", other).status_code == 200
    (*_, last) = worker.client.get("/audit", headers=bearer(root)).json()
    assert (last["By"], last["What"], last["Of"]) == ("root", "delete", "anna")


def test_only_administrators_delete_and_never_the_last_of_them(worker: Worker) -> None:
    root, anna = member(worker, "root", Role="admin"), member(worker, "anna")
    problem(remove(worker, "anna", ""), 401, "login_required", retryable=False)
    problem(remove(worker, "anna", anna), 403, "admin_only", retryable=False)
    problem(remove(worker, "nobody", root), 404, "account_not_found", retryable=False)
    problem(remove(worker, "root", root), 409, "last_admin", retryable=False)
    assert register(worker, "deputy", token=root, Role="admin").status_code == 201
    bot = worker.client.post("/me/tokens", json={}, headers=bearer(root)).json()["Token"]
    problem(remove(worker, "deputy", bot), 403, "api_token", retryable=False)
    assert remove(worker, "anna", bot).status_code == 204
    assert remove(worker, "root", root).status_code == 204, "there is another one"
    assert who(worker, root).status_code == 401
    assert remove(worker, "deputy", login(worker, "deputy")).status_code == 409


def test_private_rooms_go_on_without_it_but_for_those_that_nobody_else_is_in(worker: Worker) -> None:
    root, anna, ben = member(worker, "root", Role="admin"), member(worker, "anna"), member(worker, "ben")
    for room in ("shared", "own"):
        made = worker.client.put(f"/rooms/{room}", json={"Private": True}, headers=bearer(anna))
        assert made.status_code == 201
        posted(worker, anna, room, f"in {room}")
    assert worker.client.put("/rooms/shared/members/ben", json={}, headers=bearer(anna)).status_code == 200
    assert remove(worker, "anna", root).status_code == 204
    members = worker.client.get("/rooms/shared/members", headers=bearer(ben)).json()
    assert [each["User"] for each in members] == ["ben"]
    (message,) = worker.client.get("/rooms/shared", headers=bearer(ben)).json()
    assert message["Message"] == "in shared"
    # Who has the name now is in neither, and finds nothing in the one that he makes anew.
    other = member(worker, "anna")
    assert worker.client.get("/rooms/shared", headers=bearer(other)).json() == []
    assert worker.client.put("/rooms/own", json={"Private": True}, headers=bearer(other)).status_code == 201
    assert worker.client.get("/rooms/own", headers=bearer(other)).json() == []
    # There is no owner left: administrators name one.
    named = worker.client.put("/rooms/shared/members/ben", json={"Role": "owner"}, headers=bearer(root))
    assert named.status_code == 200


def test_who_registers_and_is_deleted_in_the_same_breath_is_told_so(worker: Worker) -> None:
    root = who(worker, member(worker, "root", Role="admin")).json()["ID"]
    append = worker.raft.append

    def append_and_delete(records: bytes, time_ms: int = TIME_MS) -> tuple[int, int]:
        """Both are committed at once."""
        made = append(records, time_ms)
        append(_log.pack(*commands.delete(made[0], By(root, ""))), time_ms)
        return made

    worker.raft.append = append_and_delete  # type: ignore[method-assign]
    problem(register(worker, "anna"), 404, "account_not_found", retryable=False)


def test_other_methods_are_told_which_there_are(worker: Worker) -> None:
    answer = worker.client.put("/users/anna", json={})
    problem(answer, 405, "method_not_allowed", retryable=False)
    assert answer.headers["allow"] == "DELETE, GET, HEAD"
