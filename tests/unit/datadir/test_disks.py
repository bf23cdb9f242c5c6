"""Partitions and logical volumes are traced to their disks, in a stand-in for sysfs."""

import os

from raftchat.datadir import disks


def test_partitions_and_volumes_of_one_disk_share_it(tmp_path, monkeypatch):
    monkeypatch.setattr(disks, "_DEVICES", tmp_path)
    for number, name in enumerate(("sda/sda1", "sda/sda2", "dm-0", "sdb/sdb1")):
        (tmp_path / name).mkdir(parents=True)
        (tmp_path / f"8:{number}").symlink_to(name)
        if "/" in name:
            (tmp_path / name / "partition").touch()
    (tmp_path / "dm-0/slaves").mkdir()
    (tmp_path / "dm-0/slaves/sda2").symlink_to("../../sda/sda2")
    first, second, volume, other, unknown, also_unknown = (os.makedev(8, number) for number in range(6))
    assert all(disks.share_a_disk(*pair) for pair in ((first, second), (first, volume), (unknown, unknown)))
    assert not any(disks.share_a_disk(*pair) for pair in ((volume, other), (first, unknown), (unknown, also_unknown)))
