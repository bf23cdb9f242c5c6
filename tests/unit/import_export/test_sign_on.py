"""Who is who at the provider of single sign-on survives an export."""

import csv
import json

import pytest

from tests.support.storage.exports import Outcome, exported, imported, lines
from tests.unit.import_export.outcomes import reported

ANN = {"Issuer": "https://login.example.org", "Subject": "1"}


def test_identity_is_imported_once_and_exported_only_in_a_whole_export(tmp_path):
    accounts = {"ann": ANN, "twin": ANN, "nobody": ANN | {"Subject": ""}}
    source = lines(tmp_path / "team.jsonl", {"Export": 1}, *({"Account": n, "SignOn": s} for n, s in accounts.items()))
    done = imported(tmp_path / "team", ("jsonl", source))
    assert done.losses["single sign-on: invalid, or the account or the person has another"] == 2
    whole = map(json.loads, exported(tmp_path / "team").read_text().splitlines())
    assert [(line["Account"], line["SignOn"]) for line in whole if "SignOn" in line] == [("ann", ANN)]
    assert "SignOn" not in exported(tmp_path / "team", seen_by="ann").read_text()


def test_barred_identities_stay_barred_and_only_a_whole_export_has_them(tmp_path):
    source = lines(tmp_path / "team.jsonl", {"Export": 1, "BarredSignOns": ["a" * 64]}, {"Account": "ann"})
    imported(tmp_path / "team", ("jsonl", source))
    assert json.loads(exported(tmp_path / "team").read_text().splitlines()[0])["BarredSignOns"] == ["a" * 64]
    assert "Barred" not in exported(tmp_path / "team", seen_by="ann").read_text()


def with_provider(folder):
    """ann and bob can only sign on. cyd also has a password, and dan has neither."""
    accounts = (
        {"Account": "ann", "Role": "admin", "SignOn": ANN},
        {"Account": "bob", "SignOn": ANN | {"Subject": "2"}},
        {"Account": "cyd", "SignOn": ANN | {"Subject": "3"}, "PasswordHash": "hash"},
        {"Account": "dan"},
    )
    return "jsonl", lines(folder / "team.jsonl", {"Export": 1}, *accounts)


def test_import_gives_a_sign_on_only_account_no_password_link(tmp_path):
    people = tmp_path / "people.csv"
    out = Outcome(tmp_path, with_provider(tmp_path), people=str(people), address="https://chat.example.org")
    rows = csv.DictReader(people.read_text("utf-8-sig").splitlines())
    assert {row["User"]: bool(row["Link"]) for row in rows} == {"ann": False, "bob": False, "cyd": True, "dan": True}
    assert (reported(out, "only single sign-on"), out.made.admins, out.made.without_password) == (["ann", "bob"], 1, 1)


@pytest.mark.slow
def test_import_gives_a_sign_on_only_account_a_password_only_from_the_passwords_file(tmp_path):
    (passwords := tmp_path / "first.csv").write_text("bob,correct horse\n")
    out = Outcome(tmp_path, with_provider(tmp_path), passwords=str(passwords))
    assert [name for name, line in out.accounts.items() if "PasswordHash" in line] == ["bob", "cyd", "dan"]
    assert (out.accounts["ann"]["Role"], reported(out, "only single sign-on")) == ("admin", ["ann"])
