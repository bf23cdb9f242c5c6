"""Who is who at the provider of single sign-on survives an export."""

import json

from tests.support.storage.exports import exported, imported, lines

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
