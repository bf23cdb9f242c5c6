"""The options for a bucket in `raft-chat service install`, in `serve`, and in a join."""

from types import SimpleNamespace

import pytest

from raftchat.bucket import faults, keys
from raftchat.cli import recorded_options, service, systemd
from raftchat.cli.join_options import shared_options
from raftchat.cli.serve import serve
from raftchat.datadir import saved_options
from tests.support.nodes.bucket import store
from tests.support.service_command import commands, invoke, options_of_the_node
from tests.support.stand_ins.object_store import KEY_ID, SECRET

__all__ = ["commands", "store"]


@pytest.fixture(autouse=True)
def no_keys_in_the_environment(monkeypatch):
    for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_REGION"):
        monkeypatch.delenv(name, raising=False)


def install(flags, code=0):
    output = invoke(f"service install {flags}", code).output
    assert SECRET not in output
    return " ".join(output.split())


def with_keys(monkeypatch, key_id=KEY_ID):
    monkeypatch.setenv("AWS_ACCESS_KEY_ID", key_id)
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", SECRET)


def test_the_keys_are_copied_for_the_service_alone_and_the_option_can_be_removed(store):
    install(" ".join(store.flags))
    assert options_of_the_node()["files_bucket_keys"] == str(systemd.BUCKET_KEYS)
    assert systemd.BUCKET_KEYS.read_text() == store.keys_file.read_text()
    assert systemd.BUCKET_KEYS.stat().st_mode & 0o777 == 0o600
    assert not store.snapshot()
    store.requests.clear()
    install("--files-cache 1GiB")
    install("--files-bucket ''")
    assert (options_of_the_node()["files_bucket"], store.requests) == ("", {})


def test_keys_of_the_environment_are_installed_but_never_replace_installed_ones(store, monkeypatch):
    assert "needs --files-bucket-keys" in install(f"--files-bucket {store.url}", 2)
    with_keys(monkeypatch)
    install(f"--files-bucket {store.url}")
    with_keys(monkeypatch, "OFANOTHERPROGRAM")
    install(f"--files-bucket {store.url}2")
    assert systemd.BUCKET_KEYS.read_text() == store.keys_file.read_text()


def test_an_install_with_a_wrong_bucket_or_wrong_keys_changes_nothing(store, tmp_path):
    install(" ".join(store.flags))
    before = systemd.CONFIG.read_text(), systemd.BUCKET_KEYS.read_text()
    assert "no such bucket" in install(f"--files-bucket {store.endpoint}/mistyped/team", 1)
    (other := tmp_path / "other.keys").write_text(f"AWS_ACCESS_KEY_ID=WRONG\nAWS_SECRET_ACCESS_KEY={SECRET}\n")
    assert "refuses the keys" in install(f"--files-bucket-keys {other}", 1)
    other.write_text(SECRET)
    assert "not of the form NAME=value" in install(f"--files-bucket-keys {other}", 2)
    assert (systemd.CONFIG.read_text(), systemd.BUCKET_KEYS.read_text()) == before


@pytest.mark.parametrize(
    ("denied", "right"),
    {"LIST": "ListBucket", "GET": "GetObject", "PUT": "PutObject", "DELETE": "DeleteObject"}.items(),
)
def test_install_names_the_right_that_the_keys_lack(store, denied, right):
    store.denied = {denied}
    assert f"Allow the keys `s3:{right}`" in install(" ".join(store.flags), 1)
    assert (systemd.CONFIG.exists(), len(store.snapshot())) == (False, denied == "DELETE")


def test_a_store_that_is_down_only_warns_and_a_dry_run_asks_none(store):
    install(f"{' '.join(store.flags)} --dry-run")
    assert (store.requests, systemd.BUCKET_KEYS.exists()) == ({}, False)
    store.fault = "down"
    assert "Warning: the bucket cannot be used now" in install(" ".join(store.flags))
    assert systemd.BUCKET_KEYS.exists()


@pytest.mark.parametrize("key_id", [KEY_ID, "WRONG", None])
def test_a_join_is_completed_whatever_the_keys_are(store, monkeypatch, key_id):
    brought = {"id": 1, "files-bucket": store.url}
    join = SimpleNamespace(run=lambda: brought, files={}, notes=[], finish=lambda: None)
    monkeypatch.setattr(service, "token_of", lambda *_: (SimpleNamespace(urls=["the cluster"]), None))
    monkeypatch.setattr(service, "_join", lambda *_, **__: join)
    if key_id:
        with_keys(monkeypatch, key_id)
    assert ("refuses the keys" in install("--join-token T")) == (key_id == "WRONG")
    assert options_of_the_node()["files_bucket_keys"] == (str(systemd.BUCKET_KEYS) if key_id else "")


def test_a_newcomer_gets_the_bucket_but_never_the_keys(store):
    shared = shared_options(serve.make_context("serve", [*store.flags, "--files-cache", "1GiB", "--files-keep", "9d"]))
    assert shared.pop("options") == {"files-bucket": store.url, "files-cache": "1GiB", "files-keep": "9d"}
    assert not any(shared.values())


@pytest.mark.parametrize("command", ["serve --check", "service install"])
@pytest.mark.parametrize(
    ("flags", "said"),
    [
        ("--files-cache 1GiB", "--files-cache needs --files-bucket"),
        ("--files-keep 9d", "--files-keep needs --files-bucket"),
        ("--files-bucket-keys /keys", "--files-bucket-keys needs --files-bucket"),
        ("{flags} --max-upload 6GiB", "lower --max-upload"),
    ],
)
def test_options_that_cannot_work_are_refused(store, command, flags, said):
    assert said in invoke(f"{command} {flags.format(flags=' '.join(store.flags))}", 2).output


@pytest.mark.parametrize("command", ["serve --check", "service install", "service install --dry-run", "export a.jsonl"])
@pytest.mark.parametrize("typed", ["AKIA:hush/hush", "AKIA hush", "'AKIA hush'", "AWS_SECRET_ACCESS_KEY=hush"])
def test_keys_in_place_of_their_file_are_refused_and_not_quoted(store, command, typed):
    said = invoke(f"{command} --files-bucket {store.url} --files-bucket-keys {typed}", 2).output
    assert "not the keys themselves" in said
    assert ("hush" in said, "AKIA" in said, systemd.CONFIG.exists()) == (False, False, False)


@pytest.mark.parametrize("typed", ["AKIA:hush", '"AKIA:hush"', '["AKIA", "hush"]', '{secret = "hush"}'])
def test_keys_in_the_configuration_file_are_not_quoted(tmp_path, typed):
    (tmp_path / "node.toml").write_text(f"files_bucket_keys = {typed}\n")
    assert "hush" not in invoke("serve --check --config node.toml", 2).output


def test_a_key_that_looks_like_an_absolute_path_is_neither_quoted_nor_recorded(store, tmp_path):
    def recorded(path):
        context = serve.make_context("serve", ["--files-bucket", store.url, "--files-bucket-keys", path])
        recorded_options.record(context, str(tmp_path))
        return saved_options.load(str(tmp_path))["files-bucket-keys"]

    assert "hush" not in install(f"--files-bucket {store.url} --files-bucket-keys /hush/hush", 2)
    with pytest.raises(faults.BucketFailed, match="not the keys themselves") as raised:
        keys.load("/hush/hush")
    assert "hush" not in str(raised.value)
    assert (recorded("/hush/hush"), recorded(str(store.keys_file))) == (saved_options.HIDDEN, str(store.keys_file))


def test_bucket_of_a_backups_options_is_installed_once_its_keys_are_given(store, tmp_path):
    saved_options.store(str(tmp_path), {"files-bucket": store.url, "files-bucket-keys": str(systemd.BUCKET_KEYS)})
    assert f"--files-bucket-keys {systemd.BUCKET_KEYS} Put the files there" in install("--options-from .", 2)
    install(f"--options-from . --files-bucket-keys {store.keys_file}")
    assert options_of_the_node()["files_bucket"] == store.url
    assert systemd.BUCKET_KEYS.read_text() == store.keys_file.read_text()
