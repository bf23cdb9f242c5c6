"""`order` and `after` of a search."""

from tests.support.rest import problem
from tests.support.server.team import Office


def test_links_lead_through_all_results_in_the_chosen_order_and_range(worker):
    team = Office(worker)
    ids = [team.write(team.zoe, "needle") for _ in range(7)]
    team.post(team.zoe, "a private needle")

    def found(query):
        numbers, path = [], f"/search?q=needle&limit=2&{query}"
        while path:
            page = team.ask("GET", path, team.bob)
            numbers += [each["Post"]["ID"] for each in page.json()]
            path = page.links.get("next", {}).get("url")
        return numbers

    assert found("order=oldest") == found("order=newest")[::-1] == ids
    between = f"after={ids[0]}&before={ids[-1]}"
    assert found(f"order=oldest&{between}") == found(between)[::-1] == ids[1:-1]
    problem(team.ask("GET", "/search?q=a&order=best"), 400, "invalid_query", retryable=False)
