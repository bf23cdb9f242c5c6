"""The file of first passwords, as people type and save it."""

import pytest
from argon2 import PasswordHasher

from raftchat.config import Config
from raftchat.import_export.model import BadExport
from raftchat.import_export.passwords import FirstPasswords
from tests.support.storage.exports import Outcome, imported, slack

CHEAP = Config(password_memory_kib=8, password_passes=1)


def read(folder, content):
    path = folder / "first.csv"
    path.write_bytes(content if isinstance(content, bytes) else content.encode())
    return FirstPasswords(str(path), CHEAP)


def has(passwords, name, password, former=None, people=()):
    return PasswordHasher().verify(passwords.hash_of(name, former or name, people, b""), password)


@pytest.mark.parametrize(
    "content",
    [
        "Bob,correct horse",
        "bob, correct horse\n",
        " @bob ,\xa0correct horse \r\n\r\n",
        "bob;correct horse;;\n;;;\n",
        "bob\t\tcorrect horse",
        "bob,\tcorrect horse",
        "\tbob,correct horse",
        '"bob", "correct horse" ',
        'user,password,note\nbob,correct horse,"on leave,\r\nuntil May"',
        "# for Monday\nbob,correct horse\nBOB,correct horse",
        '# ask "ada", "eve" too\nbob,correct horse',
        '# sizes: 5, "6\nbob,correct horse\n# or 7"',
        "# columns: team, user, password\nbob,correct horse",
        "#;\nbob;correct horse",
        "#,User,Password\n1,bob,correct horse",
        'user,password,note\nbob,correct horse,"see\n#general"',
        "sep=;\nUser name;Password\nbob;correct horse",
        "\ufeffExported:,2026-03-04,by ada\r\n\r\n NAME , Password \r\n,\r\nbob,correct horse\r",
        '"name";"password"\r"bob";"correct horse"\r',
        "Team list,,\n\nname,password,\nbob,correct horse,",
        ",Password,Name,Login\n1,correct horse,Bob Stone,bob",
        "name\tpassword\r\nbob\tcorrect horse\r\n".encode("utf-16"),
    ],
)
def test_a_line_is_read_as_meant(tmp_path, content):
    passwords = read(tmp_path, content)
    assert has(passwords, "bob", "correct horse")
    assert passwords.unused(["bob"]) == []


@pytest.mark.parametrize(
    ("typed", "password"),
    [
        ('" a, ""b"" c "', ' a, "b" c '),
        ("semi;colon", "semi;colon"),
        ('six"inches', 'six"inches'),
        ("#1234567", "#1234567"),
    ],
)
def test_a_password_keeps_its_signs(tmp_path, typed, password):
    assert has(read(tmp_path, f"bob,{typed}"), "bob", password)


@pytest.mark.parametrize(
    ("typed", "why"),
    [
        ("bob correct horse", "a comma"),
        ("bob,  horse  ", "8 characters"),
        ("bob,correct, horse", "only a name and a password"),
        ('bob,\t"correct horse"', "remove the quotes"),
        ("bob,“correct horse”", "remove the quotes"),
        ("bob," + "horse" * 300, "at most 1024 bytes"),
        ("bbo,correct horse", "nobody in the exports"),
        ("correct horse,bob-stone", "nobody in the exports"),
    ],
)
def test_unclear_lines_are_named_and_not_quoted(tmp_path, typed, why):
    with pytest.raises(BadExport, match=f"lines 1, 3: .*{why}") as raised:
        read(tmp_path, f"{typed}\n\n{typed}\n").unused(["bob"])
    assert "horse" not in str(raised.value).replace(str(tmp_path), "")


@pytest.mark.parametrize(
    ("content", "why"),
    [
        ('ada,another horse\nbob,"correct horse\neve,third horse', "line 2: a quote is not closed"),
        ('"bob" , correct horse', "line 1: a quote is not closed, or something follows it"),
        ('bob,"correct horse\neve,third horse"', "line 1: a password is one line"),
        ("bob,correct horse\nname,password\n", "line 1: it stands above the line of titles"),
        ("name;password\r\nzoë;correct horse".encode("cp1252"), "save it as UTF-8 .line 2"),
    ],
)
def test_ambiguous_file_of_passwords_is_refused_with_the_number_of_the_line(tmp_path, content, why):
    with pytest.raises(BadExport, match=why) as raised:
        read(tmp_path, content)
    assert "horse" not in str(raised.value).replace(str(tmp_path), "")


def test_two_passwords_for_one_person_are_refused(tmp_path):
    with pytest.raises(BadExport, match="lines 1, 2: different passwords for bob"):
        has(read(tmp_path, "bob,correct horse\nBob,another horse"), "bob", "")


def test_people_whose_names_differ_in_case_get_their_own_passwords(tmp_path):
    passwords, people = read(tmp_path, "bob,the small one\nBob,the large one"), {"Bob", "bob"}
    assert has(passwords, "Bob", "the large one", people=people)
    assert has(passwords, "bob-2", "the small one", "bob", people)


@pytest.mark.slow
def test_random_passwords_go_below_the_typed_ones_and_serve_the_next_node(tmp_path):
    typed = "Password;Note;User\ncorrect horse;CEO;Zoe\nnever needed;;gone"
    path, source = tmp_path / "first.csv", slack(tmp_path)
    path.write_text(typed)
    out = Outcome(tmp_path, source, passwords=str(path))
    random, _, name = path.read_text().removeprefix(typed).strip().split(";")
    for account, password in (("zoe", "correct horse"), (name, random)):
        assert PasswordHasher().verify(out.accounts[account]["PasswordHash"], password)
    assert "line 3: gone" in out.report
    assert imported(tmp_path / "second", source, passwords=str(path)).identity == out.made.identity
