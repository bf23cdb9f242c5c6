"""What the tests of previews in messages ask of a team's worker, and what they expect of the site's article."""

from hashlib import sha256

from tests.support.server.team import NAME
from tests.support.stand_ins.website import DESCRIPTION, PICTURE, TITLE
from tests.unit.server.core.links.support import NEWS

HASH = sha256(PICTURE).hexdigest()
TEXT_ONLY = {"URL": NEWS, "Host": "news.test", "Title": TITLE, "Description": DESCRIPTION}
PREVIEW = TEXT_ONLY | {"Picture": {"Hash": HASH, "Size": len(PICTURE), "Width": 120, "Height": 63}}


def put_settings(team, **change):
    return team.ask("PUT", "/team/link-previews", team.bob, change).json()


def fetch(team, url=NEWS, login=None):
    return team.ask("POST", "/me/link-previews", team.yan if login is None else login, {"URL": url}).json()


def last(team):
    return team.ask("GET", f"/rooms/{NAME}", team.zoe).json()[-1]


def post(team, token, text=NEWS, login="", headers=None, **more):
    body = {"Message": text, "LinkPreview": token, **more}
    team.ask("POST", f"/rooms/{NAME}", login or team.yan, body, **headers or {}).raise_for_status()
    return last(team)


def sees_picture(team, login):
    return team.ask("GET", f"/files/{HASH}/preview", login).content == PICTURE


def is_kept(team, digest=HASH):
    return team.worker.call(lambda: team.state.files.kept_until_ms(digest)) > 0
