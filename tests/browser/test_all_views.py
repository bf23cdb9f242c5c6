"""In all views, each text is marked for translation and fits: wide and on a phone.

The lane takes one part of the walk on one screen. A fault names its screenshot in test-output/web.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from raftchat.languages.choice import PSEUDO, offered
from tests.browser.all_views import PARTS, Team, scenes
from tests.browser.callers import FAKE_DEVICES
from tests.browser.looks import PHONE, ROOT
from tests.browser.walker import Walker
from tests.support.browser.fixtures import NewContext
from tests.support.browser.page import visit
from tests.support.nodes.cluster import Cluster, Node
from tests.support.sample import sample
from tests.support.stand_ins.oidc_provider import SECRET, serving

SCREENS = {"wide": {"viewport": {"width": 1280, "height": 720}}, "phone": PHONE}
DIALOG = r'new (?:FormDialog|Dialog|Host)\(\{[^{}]*?\b(?:name|id): "([\w-]+)"(?!,\s+id:)|addDialog\([\w.]+, "([\w-]+)"'


def walker_on(screen: str, language: str, new_context: NewContext) -> Walker:
    options = {"locale": language, "timezone_id": "UTC", "reduced_motion": "reduce", **SCREENS[screen]}
    return Walker(new_context(arguments=FAKE_DEVICES, **options).pages[0], language, screen)


def missed_views(walker: Walker) -> set[str]:
    """Return the document's pages, and the source's dialogs, that the walker has not checked."""
    source = "".join(path.read_text() for path in ROOT.glob("web/**/*.js"))
    views = walker.page.locator(".page, dialog[id]").evaluate_all("all => all.map((view) => view.id)")
    views += map("".join, re.findall(DIALOG, source))
    return {view for view in views if not {view, f"{view}-dialog"} & walker.seen}


@pytest.fixture
def team(new_cluster: Callable[..., Cluster], tmp_path: Path, language: str) -> Iterator[Team]:
    (tmp_path / "secret").write_text(SECRET)
    client = ("--oidc-client-id", "chat", "--oidc-client-secret-file", str(tmp_path / "secret"), "--oidc-label", "Φως")
    with serving() as provider:
        yield Team(new_cluster(1, "--oidc-issuer", provider.issuer, *client).start()[1], language)


@pytest.mark.sampled
@pytest.mark.timeout(900)
@pytest.mark.parametrize("language", [PSEUDO, *(pytest.param(each, marks=pytest.mark.deep) for each in offered())])
def test_no_view_has_an_unmarked_or_cut_off_text(new_context: NewContext, team: Team, language: str) -> None:
    walkers = [walker_on(screen, language, new_context) for screen in sample(SCREENS, 1, "screen of the walk")]
    left_out = set().union(*PARTS).difference(*sample(PARTS, 1, "part of the walk"))
    for scene in (each for each in scenes(team) if each not in left_out):
        for walker in walkers:
            scene(walker, team)
    faults = [f"{picture}: {fault}" for walker in walkers for fault, picture in walker.faults.items()]
    assert not faults, "\n".join(faults)
    for walker in walkers:
        assert walker.page.get_attribute("html", "lang") == language
        assert left_out or not missed_views(walker), "add a step to all_views.py"


LONG = "⟦Sààvéé ààll çhààñgéés⟧"
PLANTED = [
    ("unmarked", "p", {"textContent": "owner"}),
    ("unmarked", "p", {"textContent": "⟦Fööř 3 days⟧"}),
    ("unmarked", "p", {"title": "Close"}),
    ("unmarked", "p", {"ariaLabel": "Close"}),
    ("unmarked", "input", {"placeholder": "Name"}),
    ("unmarked", "img", {"alt": "Logo"}),
    ("unmarked", "p", {"className": "drawn"}),
    ("cut off", "p", {"textContent": LONG, "style": "width: 30px; overflow: hidden; white-space: nowrap"}),
    ("cut off", "button", {"textContent": LONG, "style": "width: 130px; height: 20px"}),
    ("cut off", "p", {"textContent": LONG, "style": "margin-left: -99vw; width: 200px"}),
    ("cut off", "input", {"placeholder": LONG, "style": "width: 60px"}),
    ("cut off", "p", {"textContent": LONG, "style": "width: 30px"}),
    ("too wide", "p", {"textContent": "λ" * 99, "style": "width: 60px; overflow: auto; overflow-wrap: normal"}),
    ("translated name", "p", {"className": "⟦bööt⟧"}),
    ("glued", "p", {"textContent": "⟦Öñéé.⟧"}),
]
PLANT = """(planted) => {
  document.styleSheets[0].insertRule('.drawn::after { content: "edited" }');
  const made = planted.map(([, tag, given], n) => Object.assign(document.createElement(tag), given, { id: `p${n}` }));
  document.querySelector(".empty").append(...made);
  made.at(-1).append("⟦Twöö.⟧");
}"""


def test_planted_faults_and_missed_views_are_found(new_context: NewContext, node: Node) -> None:
    walker = walker_on("wide", PSEUDO, new_context)
    visit(walker.page, node)
    walker.look(".empty h2")
    assert not walker.faults
    walker.page.evaluate(PLANT, PLANTED)
    walker.look()
    found = [re.findall(r"^(.*?)(?: in|:) #(\S*)", fault)[0] for fault in walker.faults]
    assert sorted(found) == sorted((kind, f"p{n}") for n, (kind, *_) in enumerate(PLANTED))
    assert missed_views(walker) > {"audit-page", "bot-urls", "browse-dialog"}
