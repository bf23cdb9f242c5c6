"""The audit log's filters, and its file."""

import csv
import io
from datetime import UTC, datetime, timedelta

import pytest


def subjects(company, query):
    return [act["Of"] for act in company.must("GET", f"/audit?{query}", company.ada)]


def test_filters_apply_before_the_limit_and_a_cursor_reaches_older_records(company):
    company.office.wait(7200)
    for name in ("Zoë", "yan", "zoey"):
        company.account(name, company.ada)
    company.must("PUT", "/rooms/board", company.bob, {"Private": True})
    company.must("PUT", "/rooms/board/members/yan", company.bob, {})
    assert subjects(company, "contains=ZOE&limit=2") == ["Zoë", "zoey"]
    assert subjects(company, "by=Bob") == ["board", "board yan"]
    assert subjects(company, "by=bob&contains=yan") == ["board yan"]
    newest = company.must("GET", "/audit?limit=3", company.ada)
    assert subjects(company, f"before={newest[0]['ID']}&limit=2") == ["Zoë", "yan"]
    between = (datetime.now(UTC) + timedelta(hours=1)).strftime("%FT%T")
    assert (subjects(company, f"until={between}"), len(subjects(company, f"since={between}Z"))) == (["ada", "bob"], 5)


@pytest.mark.parametrize("query", ["since=yesterday", "format=xml", f"contains={'a' * 300}", "before=x"])
def test_a_wrong_filter_is_refused(company, query):
    assert company.code_of("GET", f"/audit?{query}", company.ada) == "invalid_query"


def test_the_file_has_all_that_match_and_keeps_names_as_text(company):
    names = ["=1+1", '@SUM(A1),"x"', "田中"]
    for name in names:
        company.account(name, company.ada)
    answer = company.ask("GET", "/audit?format=csv&by=ada&limit=1", company.ada)
    assert answer.headers["content-disposition"] == 'attachment; filename="audit.csv"'
    rows = list(csv.DictReader(io.StringIO(answer.content.decode("utf-8-sig"))))
    assert [row["Of"] for row in rows] == ["bob", "'=1+1", '\'@SUM(A1),"x"', "田中"]
    assert company.code_of("GET", "/audit?format=csv", company.bob) == "admin_only"
