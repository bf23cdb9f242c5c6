"""`raft-chat restore --installed`, below a temporary directory. tests/packaging/test_restore.py has a real systemd."""

from __future__ import annotations

import os
import pwd
import re
import shutil
from contextlib import closing
from pathlib import Path

import pytest

from raftchat import _log
from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.cli import installed, peer_access, systemd
from raftchat.config import FEATURE_LEVEL
from raftchat.datadir import hard_state, identity, saved_options
from raftchat.datadir.cluster_view import Standing
from raftchat.datadir.id_gap import SKIPPED_IDS
from raftchat.datadir.lock import DirectoryLock
from tests.support.cluster_views import cluster_view
from tests.support.command_line import invoke
from tests.support.server.team import ADMIN
from tests.support.storage.data_dir import DataDir
from tests.unit.backup.edited_directory import Node

URLS = {node: f"http://127.0.0.1:{node}" for node in (1, 2, 3)}
THREE = ",".join(URLS.values())
OWNER = pwd.getpwuid(os.geteuid()) if os.geteuid() else pwd.getpwnam("nobody")


@pytest.fixture(autouse=True)
def commands(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> list[str]:
    """Install node 2, whose options lack node 3, and make the backup `best`. Return the list of systemctl's calls."""
    asked: list[str] = []
    for name in ("UNIT_DIRECTORY", "CONFIG", "DATA", "BACKUPS"):
        monkeypatch.setattr(systemd, name, tmp_path / getattr(systemd, name).relative_to("/"))
    monkeypatch.setattr(systemd, "run", lambda *command: asked.append(command[1]))
    monkeypatch.setattr(systemd, "show", lambda unit, name: "")
    monkeypatch.setattr(systemd, "account", lambda: OWNER)
    monkeypatch.setattr(systemd, "is_running", lambda: True)
    monkeypatch.setattr(systemd, "node_state", lambda: "running")
    monkeypatch.setattr(os, "sync", lambda: None)
    monkeypatch.chdir(tmp_path)
    Node(tmp_path / "best", lambda node: node.post("c"))
    systemd.write(systemd.UNIT_DIRECTORY / systemd.NODE, b"")
    systemd.write(systemd.CONFIG, f'id = 2\ncluster = "{URLS[1]},{URLS[2]}"\ndata-dir = "{systemd.DATA}"\n'.encode())
    restore(f"best --id 2 --cluster {THREE} --data-dir {systemd.DATA}")
    return asked


def restore(line: str, code: int = 0) -> str:
    result = invoke("restore", *line.split())
    assert result.exit_code == code, result.output
    return result.output


def identity_of(directory: Path | str) -> identity.Identity:
    found = identity.load(str(directory))
    assert found is not None
    return found


def files_of(directory: Path) -> dict[Path, bytes]:
    return {path.relative_to(directory): path.read_bytes() for path in directory.rglob("*") if path.is_file()}


@pytest.mark.slow
def test_node_keeps_its_id_members_and_key_and_no_previous_directory_is_lost(commands: list[str]) -> None:
    (systemd.DATA / "cluster.key").write_text("secret")
    for suffix in (".old", ".old2"):
        before = files_of(systemd.DATA)
        restore("best --installed")
        assert files_of(systemd.DATA.with_suffix(suffix)) == before
    assert (identity_of(systemd.DATA).member_id, identity_of(systemd.DATA).members) == (2, URLS)
    assert (systemd.DATA / "cluster.key").read_text() == "secret"
    assert {path.stat().st_uid for path in (systemd.DATA, *systemd.DATA.rglob("*"))} == {OWNER.pw_uid}
    assert commands == ["stop", "start"] * 2


@pytest.mark.slow
def test_printed_command_restores_another_server_into_the_same_cluster() -> None:
    (line,) = re.findall("^  raft-chat restore (.*)", restore("best --installed --no-retention"), re.M)
    systemd.CONFIG.write_text(f'cluster = "{URLS[1]}"\ndata-dir = "{Path.cwd()}/other"\n')
    restore(line)
    assert (identity_of("other").member_id, identity_of("other").cluster_id) == (
        1,
        identity_of(systemd.DATA).cluster_id,
    )


def printed_command(line: str) -> str:
    return re.findall("^  raft-chat restore (.*)", restore(line), re.M)[0]


def gaps_in(directory: Path | str) -> int:
    return hard_state.commit_hint(str(directory)) // SKIPPED_IDS


def become_server(node: int) -> None:
    systemd.CONFIG.write_text(f'id = {node}\ncluster = "{THREE}"\ndata-dir = "{Path.cwd()}/server-{node}"\n')


@pytest.fixture
def new_backup() -> None:
    """Replace `best` by a backup whose restore skips IDs."""
    shutil.rmtree("best")
    Node(Path.cwd() / "best", lambda node: node.say(raise_level(FEATURE_LEVEL)))


@pytest.mark.slow
@pytest.mark.usefixtures("new_backup")
def test_each_restore_of_one_backup_gives_new_ids_and_a_new_server_follows() -> None:
    for gaps in (1, 2, 3):
        line = printed_command("best --installed")
        assert gaps_in(systemd.DATA) == gaps
    become_server(1)
    restore(line)
    assert (gaps_in("server-1"), identity_of("server-1").cluster_id) == (3, identity_of(systemd.DATA).cluster_id)


@pytest.mark.slow
@pytest.mark.usefixtures("new_backup")
@pytest.mark.parametrize("witness", ["damaged directory", "nightly backup"])
def test_used_ids_are_known_without_a_sound_directory(witness: str) -> None:
    restore("best --installed")
    if witness == "nightly backup":
        assert invoke("backup", str(systemd.BACKUPS), "--keep", "7").exit_code == 0
        shutil.rmtree(systemd.DATA)
    else:
        for name in (identity.FILE_NAME, hard_state.FILE_NAME):
            (systemd.DATA / name).write_bytes(b"damaged")
    restore("best --installed")
    assert gaps_in(systemd.DATA) == 2


@pytest.mark.slow
@pytest.mark.usefixtures("new_backup")
def test_server_that_knows_higher_ids_than_the_first_refuses_its_command() -> None:
    become_server(2)
    restore("best --installed")
    before = files_of(Path("server-2"))
    become_server(1)
    line = printed_command("best --installed")
    become_server(2)
    assert "without --epoch" in " ".join(restore(line, 3).split())
    assert files_of(Path("server-2")) == before
    line = printed_command("best --installed")
    become_server(1)
    restore(line)
    assert identity_of("server-1").cluster_id == identity_of("server-2").cluster_id


@pytest.mark.slow
@pytest.mark.usefixtures("new_backup")
@pytest.mark.parametrize(
    ("first_flags", "vote", "refusal"),
    [("", 0, "is restored already"), ("--no-retention", 0, ""), ("--no-retention", 1, "has seen ID")],
)
def test_node_that_has_run_takes_the_same_epoch_again_only_to_correct_a_restore_that_nobody_accepted(
    first_flags: str, vote: int, refusal: str
) -> None:
    line = printed_command("best --installed")
    become_server(1)
    for _ in range(2):
        restore(f"{line} {first_flags}")
    with Path("server-1", hard_state.FILE_NAME).open("r+b") as file:
        file.write(hard_state.encode(100, 9, vote, hard_state.commit_hint("server-1")))
    assert refusal in " ".join(restore(line, 3 if refusal else 0).split())


@pytest.mark.slow
def test_node_restored_alone_from_its_own_directory_is_configured_as_the_only_member() -> None:
    restore(f"{systemd.DATA} --installed --alone")
    assert identity_of(systemd.DATA).members == {2: URLS[2]}
    assert installed.options() == {"id": 2, "cluster": f",{URLS[2]}", "data-dir": str(systemd.DATA)}


def test_members_come_from_the_copy_if_the_directory_is_lost() -> None:
    systemd.DATA.rename("copy")
    restore("copy --installed")
    assert identity_of(systemd.DATA).members == URLS


@pytest.mark.slow
def test_without_the_flag_the_installation_is_ignored(commands: list[str]) -> None:
    restore("best --data-dir drill")
    restore("best")
    assert identity_of("drill").members == identity_of("raft-chat-1").members == {1: "http://127.0.0.1:9021"}
    assert not commands


def test_refused_or_failed_restore_changes_no_file(commands: list[str], tmp_path: Path) -> None:
    with closing(DirectoryLock(str(systemd.DATA))):
        before = files_of(tmp_path)
        assert "systemctl stop raft-chat" in restore("best --installed", 3)
    for options in ("--id 2", "--data-dir drill", f"--cluster {URLS[2]}", f"--alone --cluster {THREE}"):
        restore(f"best --installed {options}", 2)
    restore("best --alone", 2)
    assert not commands
    restore("best --installed --alone --up-to-entry 99999", 3)
    assert (files_of(tmp_path), commands) == (before, ["stop"])


def test_mount_point_is_only_restored_into_while_it_is_empty(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os.path, "ismount", lambda path: path == systemd.DATA)
    assert "is a mount point" in restore("best --installed", 3)
    systemd.DATA.rename("moved")
    (systemd.DATA / "lost+found").mkdir(parents=True)
    restore("moved --installed")
    assert {"lost+found", "identity"} <= set(os.listdir(systemd.DATA))


@pytest.mark.slow
def test_restore_lists_backed_up_options_that_the_service_lacks_and_hides_secrets() -> None:
    systemd.CONFIG.write_text(systemd.CONFIG.read_text() + 'auth = "required"\n')
    had = {"auth": "required", "oidc-issuer": "https://id.example.org", "oidc-only": True, "ping-url": "https://k3y"}
    saved_options.store("best", had)
    assert invoke("backup", "offsite", "--data-dir", "best").exit_code == 0
    assert not any(b"k3y" in content for content in files_of(Path("offsite")).values())
    flags = re.findall("^  (--.*)", restore("offsite --installed"), re.M)
    assert flags == ["--oidc-issuer https://id.example.org", "--oidc-only", "--ping-url …"]


@pytest.mark.parametrize("line", ["backup copy", "backup copy --id 2", "export all.jsonl", "verify"])
def test_commands_without_a_directory_read_the_installed_node(line: str) -> None:
    result = invoke(*line.split())
    assert result.exit_code == 0, result.output


def test_another_id_or_a_local_directory_is_not_taken_for_the_installed_node() -> None:
    assert "no directory raft-chat-3" in invoke("backup", "copy", "--id", "3").output
    assert f"does not use this directory, but {systemd.DATA}" in restore("best")
    refused = invoke("backup", "copy")
    assert (refused.exit_code, Path("copy").exists()) == (2, False)
    assert f"no node runs on ./raft-chat-1, and a node is installed in {systemd.DATA}" in refused.output
    assert invoke("backup", "copy", "--data-dir", "raft-chat-1").exit_code == 0
    assert identity_of("copy").member_id == 1


@pytest.mark.slow
@pytest.mark.parametrize("source", ["monday", "tuesday"])
def test_restore_lists_rights_that_were_revoked_after_the_backup(source: str) -> None:
    ids: dict[str, int] = {}

    def register(node: Node) -> None:
        for name in ("ada", "bob", "cyd", "dan", "eve"):
            ids[name] = node.say(account_commands.register(name, "hash"))
        for name in ("ada", "dan"):
            ids["last"] = node.say(account_commands.set_role(ids[name], Role.ADMIN, ADMIN))

    def end_rights(node: Node) -> None:
        register(node)
        node.say(account_commands.disable(ids["bob"], ADMIN))
        node.say(account_commands.delete(ids["cyd"], ADMIN))
        node.say(account_commands.set_role(ids["dan"], Role.MEMBER, ADMIN))

    shutil.rmtree(systemd.DATA)
    Node(Path.cwd() / "monday", register)
    for directory in (Path.cwd() / "tuesday", systemd.DATA):
        Node(directory, end_rights)
    named = re.findall("since then, (.*)", restore(f"{source} --installed --up-to-entry {ids['last']}"))
    assert named == ["bob was disabled", "cyd was deleted", "dan got the role member"]
    assert "since then" not in restore("monday --installed"), "the directory is another cluster's now"


@pytest.mark.parametrize("yes", [False, True])
def test_restore_needs_consent_while_the_majority_still_serves(monkeypatch, yes) -> None:
    own = identity_of(systemd.DATA)
    systemd.DATA.rename("copy")
    view = cluster_view(own.cluster_id, own.epoch, 1, URLS, "", standing=Standing(1, 1, False, True))
    monkeypatch.setattr(peer_access, "survey", lambda places, *_: {places[0]: view})
    assert "still serves the chat" in restore("copy --installed" + " --yes" * yes, code=int(not yes))
    assert systemd.DATA.exists() == yes


@pytest.fixture
def moved_folder(monkeypatch: pytest.MonkeyPatch) -> Path:
    """Move the service's backups to a folder whose `latest` is newer than `best`, and return that `latest`."""
    monkeypatch.setattr(systemd, "show", lambda unit, name: f"KEEP=7 FOLDER={Path.cwd()}/moved")
    Path("moved").mkdir()
    Node(latest := Path.cwd() / "moved/latest", lambda node: node.post("c", 5))
    return latest


@pytest.mark.slow
def test_outdated_latest_is_restored_only_with_consent(moved_folder: Path) -> None:
    shutil.copytree("best", systemd.BACKUPS / "latest")
    before = files_of(systemd.DATA)
    said = restore(f"{systemd.BACKUPS}/latest --installed", 1)
    assert (f"Z  {moved_folder}\n" in said, "add --yes" in said, files_of(systemd.DATA)) == (True, True, before)
    restore(f"{systemd.BACKUPS}/latest --installed --yes")
    assert "newer backup" not in restore(f"{moved_folder} --installed")


@pytest.mark.slow
@pytest.mark.usefixtures("moved_folder")
@pytest.mark.parametrize("chosen", ["monday", "before-upgrade-0.6.0/latest"])
def test_older_backup_that_was_chosen_is_restored_with_a_note(chosen: str) -> None:
    shutil.copytree("best", chosen)
    assert "The service has a newer backup" in restore(f"{chosen} --installed")


@pytest.mark.slow
def test_newer_backup_of_an_unused_chat_outdates_no_other() -> None:
    systemd.BACKUPS.mkdir(parents=True)
    unused = DataDir(systemd.BACKUPS / "latest")
    unused.log.append(_log.pack(*raise_level(FEATURE_LEVEL)), unused.term, 1_800_000_000_000)
    unused.sync()
    unused.close()
    assert "newer backup" not in restore("best --installed")


@pytest.mark.slow
def test_drill_prints_the_backups_time_and_ends_with_its_verdict() -> None:
    said = restore("best --data-dir drill")
    assert "the chat is as of 2023-11-14T22:13:20." in said
    assert said.endswith("best is good: it was restored whole\n")
    (damaged := Node(Path.cwd() / "damaged", lambda node: node.post("c", 3))).spoil(damaged.log.last_index - 5)
    assert restore("damaged --data-dir second --up-to-fault").endswith("has faults: see above\n")
