"""What the steps of scripts/release leave in dist/. Stand-ins take the place of the compiler and the downloads."""

import runpy
import sys
import tarfile

import pytest

from scripts.release import building, image, wheels

OTHER = "raft_chat-1.0-cp314-cp314-manylinux_2_28_aarch64.whl"
OWN = "raft_chat-1.0-cp314-cp314-manylinux_2_28_x86_64.whl"


class Builder:
    def sdist(self, directory):
        directory.mkdir()
        tarfile.open(made := directory / "raft_chat-1.0.tar.gz", "w:gz").close()
        return made

    def wheel(self, sources, machine):
        (made := sources / OWN).touch()
        return made


@pytest.mark.parametrize(("step", "left"), [("image", [OTHER, OWN]), ("wheels", [OWN])])
def test_only_make_wheels_removes_other_wheels_and_each_step_renews_the_checksums(monkeypatch, tmp_path, step, left):
    (dist := tmp_path / "dist").mkdir()
    (dist / OTHER).touch()
    (dist / "SHA256SUMS").write_text("of an earlier release")
    for module in (building, wheels):
        for name, path in {"ROOT": tmp_path, "DIST": dist, "KEPT": tmp_path}.items():
            monkeypatch.setattr(module, name, path)
    monkeypatch.setattr(image, "pack", lambda *arguments, **named: None)
    monkeypatch.setattr(wheels, "Builder", Builder)
    monkeypatch.setattr(wheels, "_audit", lambda wheel, machine: None)
    monkeypatch.setattr("os.umask", lambda mask: None)
    monkeypatch.setattr(sys, "argv", ["release", step, "--machines", "x86_64"])
    runpy.run_module("scripts.release")
    assert sorted(each.name for each in dist.glob("*.whl")) == left
    listed = {line.split()[1] for line in (dist / "SHA256SUMS").read_text().splitlines()}
    assert listed == {each.name for each in dist.iterdir()} - {"SHA256SUMS"}
