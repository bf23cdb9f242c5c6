"""A bucket's address and its keys, as people write them."""

import pytest

from raftchat.bucket import address, keys
from raftchat.bucket.faults import BucketFailed

KEY_ID, SECRET = "AKIAEXAMPLE", "hush/hush+hush=="
LINES = f"AWS_ACCESS_KEY_ID={KEY_ID}\nAWS_SECRET_ACCESS_KEY={SECRET}\n"


@pytest.mark.parametrize(
    ("url", "parts"),
    [
        ("https://s3.example.org/chat", ("https://s3.example.org", "chat", "", "us-east-1")),
        ("HTTP://Store:9000/chat/Our/team/", ("http://store:9000", "chat", "Our/team/", "us-east-1")),
        ("http://[::1]:8333/chat/", ("http://[::1]:8333", "chat", "", "us-east-1")),
        ("https://s3.eu-west-1.amazonaws.com/a.b", ("https://s3.eu-west-1.amazonaws.com", "a.b", "", "eu-west-1")),
        ("https://chat.s3.fr-par.example.com/team", ("https://chat.s3.fr-par.example.com", "team", "", "fr-par")),
        ("https://s3.us-west-004.example.com/b", ("https://s3.us-west-004.example.com", "b", "", "us-west-004")),
    ],
)
def test_a_url_is_split_into_endpoint_bucket_prefix_and_region(url, parts):
    assert address.parse(url) == address.parse(str(address.parse(url))) == parts


@pytest.mark.parametrize(
    ("url", "advice"),
    [
        *((url, "write it like") for url in ("s3://chat/team", "s3.example.org/chat", "https://s3.example.org/")),
        *((f"https://store/chat/{prefix}", "write it like") for prefix in ("../other", "a//b", "a b", "a#b", "a\n")),
        ("https://store:99999/chat", "write it like"),
        ("https://chat.s3.eu-west-1.amazonaws.com", "https://bucket.s3.example.org/prefix"),
        (f"https://{KEY_ID}:{SECRET}@store/chat", "--files-bucket-keys"),
        (f"https://store/chat?secret={SECRET}", "--files-bucket-keys"),
    ],
)
def test_a_refused_address_gets_advice_and_is_not_quoted(url, advice):
    with pytest.raises(ValueError, match=advice) as raised:
        address.parse(url)
    assert "hush" not in str(raised.value)


@pytest.mark.parametrize(
    "data",
    [
        LINES.strip().encode(),
        LINES.replace("\n", " \r\n\r\n").encode("utf-8-sig"),
        LINES.encode("utf-16"),
        f"# the chat's\nexport AWS_ACCESS_KEY_ID='{KEY_ID}'\nexport AWS_SECRET_ACCESS_KEY=\"{SECRET}\"\n".encode(),
        f"[default]\naws_access_key_id = {KEY_ID}\naws_secret_access_key = {SECRET}\noutput = json\n".encode(),
    ],
)
def test_a_file_of_keys_is_read_in_each_usual_syntax_and_encoding(tmp_path, data):
    (path := tmp_path / "keys").write_bytes(data)
    assert keys.load(str(path)) == keys.Keys(KEY_ID, SECRET, "", "")
    assert "hush" not in repr(keys.load(str(path)))


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("", "has no AWS_ACCESS_KEY_ID"),
        (f"{KEY_ID}:{SECRET}", "line 1 of .* is not of the form"),
        (f"[a]\n{LINES}[b]\n{LINES}", "twice"),
        (LINES.replace(SECRET, ""), "has no AWS_SECRET_ACCESS_KEY"),
        (LINES.replace(SECRET, f"{SECRET} # ours"), "has a space"),
        (LINES.replace(SECRET, f"“{SECRET}”"), "not ASCII"),
    ],
)
def test_a_refused_file_of_keys_is_explained_and_not_quoted(text, reason):
    with pytest.raises(BucketFailed, match=reason) as raised:
        keys.parse(text, "keys")
    assert (raised.value.fault, "hush" in str(raised.value), KEY_ID in str(raised.value)) == ("no_keys", False, False)


def test_keys_come_from_the_environment_only_without_a_file_of_keys(tmp_path, monkeypatch):
    for name, value in {keys.KEY_ID: KEY_ID, keys.SECRET: SECRET, keys.TOKEN: "token", keys.REGION: "eu"}.items():
        monkeypatch.setenv(name, value)
    assert keys.load("") == keys.Keys(KEY_ID, SECRET, "token", "eu")
    (path := tmp_path / "keys").write_text(LINES)
    assert keys.load(str(path)) == keys.Keys(KEY_ID, SECRET, "", "")
    with pytest.raises(BucketFailed, match="cannot be read"):
        keys.load(str(tmp_path / "missing"))
