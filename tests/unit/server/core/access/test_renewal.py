"""How the leader reads the authority's refusals and advice, and what the state keeps of them."""

import json
from types import SimpleNamespace

import pytest
import requests

from raftchat.chat.cluster import domain
from raftchat.chat.cluster.domain import Attempt, Certificate, Issued, Name, Order, Ordered, _after
from raftchat.chat.journal import Journal
from raftchat.server.jobs.domain import schedule
from raftchat.server.jobs.domain.authority import _refusal
from raftchat.server.jobs.domain.failures import CAUSES, AuthorityFailed
from raftchat.server.jobs.domain.schedule import Window
from raftchat.server.jobs.health.checks import certificates

FIRST_MS, HOUR_MS, DAY_MS = 900_000, 3_600_000, 86_400_000
URL = "https://ca.example"
ORDER = Order("url", "key", "", URL)


def certificate(begins_ms=0):
    return Certificate(f"chain {begins_ms}", "key", begins_ms, begins_ms + 90 * DAY_MS, URL)


def failed(row, failure, now_ms=0):
    row = _after(row, Attempt("a", row.attempt_ms, now_ms, now_ms + schedule.pause_ms(row, FIRST_MS, now_ms), False))
    return _after(row, schedule.postponed("a", row, failure, FIRST_MS, now_ms))


def applied(*acts, level=5):
    part = domain.Domain(Journal())
    for index, act in enumerate(acts, 1):
        entry = SimpleNamespace(index=index, time_ms=0, **act.command()._asdict())
        part.kinds[act.kind].apply(part, SimpleNamespace(level=level), entry)
    return part


@pytest.mark.parametrize(
    ("status", "code", "cause"),
    [
        (503, "rateLimited", "down"),
        (429, "rateLimited", "limit"),
        (404, "malformed", "lost"),
        (403, "caa", "caa"),
        (400, "rejectedIdentifier", "refused"),
        (403, "unauthorized", "refused"),
        (403, None, "unusable"),
    ],
)
def test_refusal_has_its_cause_and_a_retry_after_of_days(status, code, cause):
    answer = requests.Response()
    body = json.dumps({"type": f"urn:ietf:params:acme:error:{code}", "detail": "a\n\ud800" * 999}) if code else "<p>"
    answer.status_code, answer._content = status, body.encode()
    answer.headers.update({"Date": "Mon, 01 Jan 2024 00:00:00 GMT", "Retry-After": "Wed, 03 Jan 2024 00:00:00 GMT"})
    failure = _refusal(answer)
    assert (failure.cause, failure.wait_s, len(str(failure).encode()) < 500) == (cause, 2 * 86_400, True)


def test_port_80_is_named_only_when_the_authority_cannot_connect():
    assert [name for name, cause in CAUSES.items() if "80" in cause.words + cause.remedy] == ["port"]


def test_retry_after_is_not_cut_short_by_a_name_that_becomes_reachable():
    row = failed(Name(), AuthorityFailed("limit", "", wait_s=86_400))
    assert [schedule.is_due(row, URL, FIRST_MS, at, is_reachable=True) for at in (DAY_MS - 1, DAY_MS)] == [False, True]


def test_outage_keeps_the_order_and_does_not_lengthen_the_pause_after_a_later_refusal():
    row, pauses = Name(order=ORDER), []
    for _ in range(200):
        pauses.append((row := failed(row, AuthorityFailed("down", ""))).next_ms)
    assert (pauses[:2], pauses[-1], row.order) == ([30_000, 60_000], FIRST_MS, ORDER)
    assert failed(row, AuthorityFailed("port", "", ends_order=True)).next_ms == 2 * FIRST_MS


def test_order_that_the_authority_has_forgotten_is_given_up_at_the_sixth_attempt():
    row = Name(order=ORDER)
    assert [(row := failed(row, AuthorityFailed("lost", ""))).order for _ in range(6)] == [*[ORDER] * 5, None]


def test_order_command_keeps_an_order_whose_certificate_may_exist():
    part = applied(Ordered("a", ORDER), domain.Postponed("a", "error", "undelivered", True, 5, True), domain.OrderNow())
    assert (part.names["a"].order, part.names["a"].next_ms) == (ORDER, 0)


def renewal_days(window):
    """The days of all renewals within 100 days. `window` gives the days of the window from the certificate's first."""
    row, days = _after(Name(), Issued("a", certificate())), []
    for now_ms in range(HOUR_MS, 100 * DAY_MS, HOUR_MS):
        if schedule.needs_advice(row, URL, now_ms):
            suggested = Window(*(row.certificate.begins_ms + day * DAY_MS for day in window), 0)
            row = row._replace(advice=schedule.advice_of(row.certificate, suggested, row.advice, now_ms))
        if schedule.is_due(row, URL, FIRST_MS, now_ms, is_reachable=True):
            row = _after(_after(row, Attempt("a", 0, now_ms, now_ms, True)), Issued("a", certificate(now_ms)))
            days.append(now_ms // DAY_MS)
    return days


@pytest.mark.parametrize(
    ("window", "days"),
    [((55, 56), [55]), ((70, 71), [70]), ((200, 201), [75]), ((-2, -1), [0, 1, 5, 18, 48, 78])],
    ids=["early", "late", "after the expiry", "always past"],
)
def test_renewals_follow_the_suggested_window_within_limits(window, days):
    assert renewal_days(window) == days


@pytest.mark.parametrize(("wait_s", "pause_ms"), [(0, 6 * HOUR_MS), (1, 60_000), (3600, HOUR_MS), (10**6, DAY_MS)])
def test_ari_polling_follows_retry_after_between_a_minute_and_a_day(wait_s, pause_ms):
    row = Name(certificate(), advice=schedule.advice_of(certificate(), Window(1, 2, wait_s), None, 0))
    assert [schedule.needs_advice(row, URL, at) for at in (pause_ms - 1, pause_ms)] == [False, True]


def test_usual_window_that_has_passed_is_not_taken_for_a_revocation():
    usual, moved, now_ms = Window(59 * DAY_MS, 61 * DAY_MS, 0), Window(61 * DAY_MS, 62 * DAY_MS, 0), 62 * DAY_MS
    earlier = schedule.advice_of(certificate(), usual, None, 0)
    rows = [Name(advice=schedule.advice_of(certificate(), each, earlier, now_ms)) for each in (usual, moved)]
    assert [schedule.is_recalled(row, now_ms) for row in rows] == [False, True]


def test_advice_about_a_replaced_certificate_is_ignored():
    late = domain.Advised("a", certificate().checksum, domain.Advice(1, 1, 1))
    assert applied(Issued("a", certificate()), Issued("a", certificate(1)), late).names["a"].advice is None


def test_theft_revokes_a_removed_nodes_certificate_and_replaces_one_that_was_being_ordered():
    removed = Issued("n3", certificate()), domain.Forget("n3")
    part = applied(*removed, Ordered("a", ORDER), domain.ReplaceStolen("new", URL), Issued("a", certificate()))
    assert ([each.name for each in part.revocations.values()], part.names["a"].forced) == (["n3"], "revoke")


@pytest.mark.parametrize("order", [1, -1], ids=["dropped before the theft", "dropped after it"])
def test_theft_revokes_the_certificate_of_a_dropped_domain(order):
    part = applied(Issued("old", certificate()), *[domain.Forget("old"), domain.ReplaceStolen("new", URL)][::order])
    assert ([each.chain for each in part.revocations.values()], part.names) == ([certificate().chain], {})


@pytest.mark.parametrize(("cause", "minutes"), [("port", [0, 1, 2, 32, 62]), ("caa", [0, 15, 45])])
def test_changing_record_is_tried_early_but_within_five_failures_an_hour(cause, minutes):
    row, tried = Name(), []
    for now_ms in range(0, 70 * 60_000, 60_000):
        if schedule.is_due(row, URL, FIRST_MS, now_ms, is_reachable=False, changed_ms=now_ms):
            row = failed(row, AuthorityFailed(cause, "raw", ends_order=True), now_ms)
            tried.append(now_ms // 60_000)
    assert tried == minutes


def test_snapshot_at_feature_level_4_has_the_shape_of_version_0_4():
    part = applied(Issued("a", certificate(1)), Issued("a", certificate()), level=4)
    assert part.to_json() == ["", False, [["a", [list(certificate()), 0, 0, 30 * DAY_MS, True, None, False, ""]]]]


@pytest.mark.parametrize(
    ("causes", "nodes"),
    [("caa caa caa caa", [0]), ("port - - port", [0]), ("- - limit port", [0, 3]), ("caa limit - -", [0])],
)
def test_health_tells_each_cause_once(monkeypatch, causes, nodes):
    part = applied()
    for name, cause in zip("abcd", causes.split(), strict=True):
        part.names[name] = Name(certificate()) if cause == "-" else failed(Name(), AuthorityFailed(cause, "raw"))
    monkeypatch.setattr(certificates, "unexplained_names", lambda facts: list(enumerate("abcd")))
    monkeypatch.setattr(certificates, "is_misdirected", lambda facts: False)
    monkeypatch.setattr(certificates, "why_no_orders", lambda facts: "")
    facts = SimpleNamespace(
        config=SimpleNamespace(domain="a"),
        state=SimpleNamespace(domain=part, domain_names=SimpleNamespace(present="a")),
        now_ms=0,
    )
    found = list(certificates._domain(facts))
    text = " ".join(each.detail + each.remedy for each in found)
    assert [each.node for each in found] == nodes
    for cause in set(causes.split()) - {"-"}:
        assert (text.count(CAUSES[cause].words), text.count(CAUSES[cause].remedy)) == (1, 1)
