"""Certificate files: problems are reported, and expiry dates are read correctly."""

from __future__ import annotations

import datetime
import random
import ssl
from pathlib import Path

import pytest

from raftchat.net.certificates import BadCertificate, _times, expiry, latest_expiry, server_context
from raftchat.peers.tls import peer_contexts
from raftchat.supervisor.certificate_watch import CertificateWatch, WatchedCertificate
from tests.support.certificates import Authority

NOW = datetime.datetime(2026, 11, 23, 12, 0, 0, tzinfo=datetime.UTC)


@pytest.fixture
def authority(tmp_path: Path) -> Authority:
    return Authority(tmp_path)


@pytest.mark.parametrize("years", [-1, 0, 1, 22, 23, 24, 30, 200])
def test_the_end_of_a_certificate_is_read_in_both_ways_to_write_a_time(authority: Authority, years: int) -> None:
    """From 2050 on a year has four digits (RFC 5280, 4.1.2.5)."""
    end = NOW.replace(year=NOW.year + years)
    assert expiry(authority.issue(ends=end).cert) == end


def test_what_is_no_certificate_is_told_and_nothing_else_happens(authority: Authority, tmp_path: Path) -> None:
    der = ssl.PEM_cert_to_DER_cert(Path(authority.issue().cert).read_text().partition("-----END")[0] + ssl.PEM_FOOTER)
    rng = random.Random(2)
    for number in range(2000):
        bad = bytearray(der[: rng.randrange(len(der))] if number % 2 else der)
        for _ in range(rng.randrange(1, 9)):
            if bad:
                bad[rng.randrange(len(bad))] = rng.randrange(256)
        try:
            _times(bytes(bad))
        except ValueError, IndexError:
            continue
    for text in (
        "",
        "rubbish",
        "-----BEGIN CERTIFICATE-----\n",
        "-----BEGIN CERTIFICATE-----\n!!\n-----END CERTIFICATE-----\n",
    ):
        (tmp_path / "x.pem").write_text(text)
        with pytest.raises(BadCertificate, match=r"x\.pem is no certificate"):
            expiry(str(tmp_path / "x.pem"))
    with pytest.raises(BadCertificate, match="No such file"):
        expiry(str(tmp_path / "nowhere.pem"))


def watch(*paths: str, now: datetime.datetime = NOW) -> CertificateWatch:
    return CertificateWatch([WatchedCertificate(path, lambda now: None, lambda: None) for path in paths], lambda: now)


def test_a_certificate_that_runs_out_is_told_in_time(authority: Authority, caplog: pytest.LogCaptureFixture) -> None:
    issued = {
        days: authority.issue(f"in {days}", ends=NOW + datetime.timedelta(days=days)).cert for days in (-1, 3, 20, 40)
    }
    watch(*issued.values(), "nowhere.pem").warn_of_expiry()
    told = [(record.levelname, record.getMessage(), vars(record).get("path")) for record in caplog.records]
    assert "nowhere.pem" in told[0][1]
    assert told[1] == ("ERROR", "A certificate has expired: replace the file, then send SIGHUP", issued[-1])
    assert [(level, path) for level, _, path in told[2:4]] == [("WARNING", issued[3]), ("WARNING", issued[20])]
    assert vars(caplog.records[2])["days_left"] == 3
    assert len(told) == 4


def test_a_certificate_that_was_replaced_runs_out_until_the_new_one_is_used(
    authority: Authority, caplog: pytest.LogCaptureFixture
) -> None:
    own = authority.issue(ends=NOW + datetime.timedelta(days=3))
    watched = watch(own.cert)
    authority.issue(ends=NOW + datetime.timedelta(days=90))
    watched.warn_of_expiry()
    assert "A certificate expires soon: its file was replaced; send SIGHUP" in caplog.text
    caplog.clear()
    watched.reload()
    assert "expires" not in caplog.text


def test_an_authority_is_good_as_long_as_one_in_its_file_is(tmp_path: Path) -> None:
    authorities = tmp_path / "authorities.pem"
    certificates = [
        Authority(tmp_path).issue(f"{days}", ends=NOW + datetime.timedelta(days=days)) for days in (3, 9, 5)
    ]
    authorities.write_text("# several\n" + "".join(Path(one.cert).read_text() for one in certificates))
    assert latest_expiry(str(authorities)) == NOW + datetime.timedelta(days=9)
    assert expiry(str(authorities)) == NOW + datetime.timedelta(days=3)
    authorities.write_text("")
    with pytest.raises(BadCertificate, match="is no certificate"):
        latest_expiry(str(authorities))


def test_only_what_is_good_is_taken_up(authority: Authority, caplog: pytest.LogCaptureFixture) -> None:
    taken = []

    def refuse(now: datetime.datetime) -> None:
        raise BadCertificate("no good")

    paths = [authority.issue(name).cert for name in ("bad", "good")]
    shown = [
        WatchedCertificate(path, check, lambda path=path: taken.append(path))  # type: ignore[misc]
        for path, check in zip(paths, (refuse, lambda now: None), strict=True)
    ]
    CertificateWatch(shown).reload()
    assert taken == paths[1:]
    assert "The certificate stays as it was: no good" in caplog.text


def test_files_for_clients_are_tried_before_they_are_used(authority: Authority) -> None:
    own = authority.issue()
    assert server_context(own.cert, own.key).minimum_version == ssl.TLSVersion.TLSv1_2
    with pytest.raises(BadCertificate, match=r"--tls-cert: .* are no certificate and its key"):
        server_context(own.cert, authority.issue("other").key)
    for wrong, words in (
        ((own.key, own.cert), "are they swapped"),
        ((own.cert, own.cert), "the second holds no key"),
        ((own.cert, authority.issue("other").key), "the key is that of another certificate"),
    ):
        with pytest.raises(BadCertificate, match=words):
            server_context(*wrong)
    Path(own.key).chmod(0o604)
    with pytest.raises(BadCertificate, match=r"--tls-key: .* can be read by all users"):
        server_context(own.cert, own.key)


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_files_that_windows_saved_are_used_like_others(authority: Authority, encoding: str) -> None:
    own = authority.issue()
    end = expiry(own.cert)
    for path in (own.cert, own.key, own.ca):
        text = "# für alle\n" + Path(path).read_text()
        Path(path).write_bytes(text.replace("\n", "\r\n").encode(encoding))
    assert expiry(own.cert) == end
    server_context(own.cert, own.key)
    assert len(peer_contexts(own.cert, own.key, own.ca).dials.get_ca_certs()) == 1


def test_a_comment_may_be_of_any_encoding(authority: Authority) -> None:
    own = authority.issue()
    Path(own.cert).write_bytes("Aussteller: Müller\n".encode("cp1252") + Path(own.cert).read_bytes())
    server_context(own.cert, own.key)


def test_a_binary_certificate_says_how_to_make_a_text_of_it(authority: Authority) -> None:
    own = authority.issue()
    text = Path(own.cert).read_text()
    first = text[: text.index(ssl.PEM_FOOTER) + len(ssl.PEM_FOOTER)]
    Path(own.cert).write_bytes(ssl.PEM_cert_to_DER_cert(first))
    with pytest.raises(BadCertificate, match=r"is binary.*openssl x509 -inform der"):
        server_context(own.cert, own.key)
