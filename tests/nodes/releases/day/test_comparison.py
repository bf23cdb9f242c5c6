"""The comparison of two days accepts what must differ between two nodes, and names every other change."""

from datetime import UTC, datetime

import pytest

from tests.nodes.releases.day.comparison import Recording, Step, differences, unexplained


def recording(first_id, began_s, port, secret, **changes):
    """Three steps of ten seconds each. `changes` replace fields of the last answer."""

    def at(seconds):
        return datetime.fromtimestamp(began_s + seconds, UTC).isoformat(timespec="milliseconds")[:-6] + "Z"

    root, reply = first_id + 1, first_id + 5
    known = {"root": root, "reply": reply, "at": at, "secret": secret}
    last = {
        "status": 200,
        "Pinned": True,
        "ReplyTo": root,
        "IDs": [root, reply],
        "AsOf": reply + first_id // 1000,
        "PostedAt": at(5),
        "ExpiresAt": at(15 + 3600),
        "ts": f"{began_s + 15}.0{3 * reply:05}",
        "Link": f"http://127.0.0.1:{port}/rooms/a?before={reply}",
        "Token": f"rct_{secret}",
        "code": "room_not_found",
        "state": "authenticated",
        "Hash": "0a" * 32,
        "Reactions": {},
        "text": f'{{"ID":{root}}}',
        "csv": f"ID,By\n{root},ada\n",
    }
    last |= {name: change(known) if callable(change) else change for name, change in changes.items()}
    answers = {"post": {"ID": root, "Token": f"rct_{secret}"}, "reply": {"ID": reply}, "read": last}
    steps = [Step(title, answer, began_s + 10 * n) for n, (title, answer) in enumerate(answers.items(), 1)]
    return Recording(range(first_id, first_id + 900), began_s, {port: "port"}, steps)


OLD = recording(1100, 1_800_000_000, "15001", "a1" * 10)


def new(**changes):
    return recording(2100, 1_800_000_777, "16002", "B2" * 10, **changes)


def test_other_ids_times_ports_and_secrets_and_new_fields_are_no_difference():
    assert differences(OLD, new(New=1, text=lambda known: f'{{"New":1,"ID":{known["root"]}}}')) == []


def test_an_expiry_may_be_early_by_as_long_as_a_recent_step_took():
    assert differences(OLD, new(ExpiresAt=lambda known: known["at"](6 + 3600))) == []
    assert differences(OLD, new(ExpiresAt=lambda known: known["at"](-6 + 3600))) != []


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("status", 201),
        ("status", "200"),
        ("Pinned", 1),
        ("ReplyTo", lambda known: known["reply"]),
        ("ReplyTo", lambda known: known["root"] + 1),
        ("ReplyTo", None),
        ("IDs", lambda known: [known["reply"], known["root"]]),
        ("IDs", lambda known: [known["root"]]),
        ("IDs", lambda known: [known["root"], known["reply"], known["reply"]]),
        ("AsOf", lambda known: known["reply"] - 1),
        ("PostedAt", lambda known: known["at"](15)),
        ("PostedAt", lambda known: known["at"](5)[:19] + "Z"),
        ("ExpiresAt", lambda known: known["at"](15 + 7200)),
        ("ts", lambda known: f"1800000792.0{3 * known['root']:05}"),
        ("Link", lambda known: f"http://127.0.0.1:16003/rooms/a?before={known['reply']}"),
        ("Link", lambda known: f"http://127.0.0.1:16002/rooms/a?after={known['reply']}"),
        ("Token", "rct_" + "C3" * 10),
        ("Token", lambda known: f"rcx_{known['secret']}"),
        ("code", "room_not_there"),
        ("code", "room_not_utf8"),
        ("state", "AUTHENTICATED"),
        ("Hash", "1b" * 32),
        ("Reactions", {"👍": 1}),
        ("text", '{"Id":1}'),
        ("csv", lambda known: f"ID,By,From\n{known['root']},ada,::1\n"),
    ],
)
def test_a_changed_answer_is_named_by_its_step_and_field(field, value):
    found = differences(OLD, new(**{field: value}))
    assert found
    assert [line for line in found if not line.startswith(f"read → {field}")] == []


def test_a_lost_field_is_shown_with_its_former_value():
    changed = new()
    del changed.steps[-1].answer["code"]
    assert differences(OLD, changed) == ['read → code: was "room_not_found", is (nothing)']


def test_ids_must_keep_their_order():
    old, swapped = (Recording(range(first, first + 900), 0, {}, []) for first in (1100, 2100))
    old.steps, swapped.steps = [Step("list", [1101, 1102], 1)], [Step("list", [2102, 2101], 1)]
    assert differences(old, swapped) == ["list →[1]: its ID was above that of list →[0], and is below it"]


def test_a_listed_difference_passes_only_while_it_occurs():
    found, listed = differences(OLD, new(status=201, Pinned=False)), {"read → status: was 200, *": "a reason"}
    assert unexplained(found, listed) == ["read → Pinned: was true, is false"]
    assert unexplained([], listed) == ["listed, but no longer different: read → status: was 200, *"]
