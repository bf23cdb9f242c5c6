"""`--out` replaces no file in silence."""

from pathlib import Path

import pytest

from raftchat.cli.secrets import write_token


@pytest.mark.parametrize(
    ("old", "is_kept"),
    [("rct_old\n", False), ("SLACK_BOT_TOKEN=a\nSLACK_APP_TOKEN=b\n", False), ("SLACK_BOT_TOKEN=a\nKEY=b\n", True)],
)
def test_all_but_old_tokens_is_kept(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], old: str, is_kept: bool
) -> None:
    (path := tmp_path / "env").write_text(old)
    write_token("rct_new", str(path))
    assert [each.read_text() for each in sorted(tmp_path.iterdir())] == ["rct_new\n", *[old] * is_kept]
    assert ("env.old-1" if is_kept else "replaced") in capsys.readouterr().err
