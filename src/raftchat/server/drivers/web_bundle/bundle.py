"""Rewrites `index.html` to load one script, one stylesheet and its images, each named by a hash of its content.

Adds the node's settings, and the files of `web/loading/`, which request the first data early, and take over when the
script or the styles do not arrive. Only the page holds settings, so all nodes of one version make the same assets.
"""

from __future__ import annotations

import html
import posixpath
import re
from collections.abc import Mapping
from hashlib import sha256

from raftchat.server.drivers.web_bundle.linker import LinkError, link, minify, resolve

PAGE = "index.html"
ASSETS = "assets/"
SERVICE_WORKER = "service-worker.js"
"""It gets no hash in its name: browsers keep its address, and look there for a new version."""

_STYLESHEET = r'\s*<link rel="stylesheet" href="web/([^"]+)" />'
_SCRIPT = r'\s*<script type="module" src="web/([^"]+)"></script>'
_IMAGE = r'"web/([\w/.-]+\.(?:svg|png))"'
_OWN_FILE = r'"web/([\w/.-]+\.(?:svg|png|js))"'
"""In a script. A worker and what it loads are not linked, but copied as they are."""
_CSS_REFERENCE = r"""@import\b|url\(["']?([^"')#]+)["']?\)"""
_ON_DEMAND = r"(?s)/\* On demand \*/(.*?)(?:/\* End of on demand \*/|\Z)"
"""Rules that only chunks need. They go into a second style sheet, which is loaded beside the first chunk."""

# The prefetch script comes before the stylesheet, because a script after it would wait for the styles to load.
_HEAD = """\
  <meta name="settings" content="{settings}" />
    <script src="web/{prefetch}"></script>
    <link rel="modulepreload" href="web/{script}" />
    <link rel="stylesheet" href="web/{styles}" />
    <script defer src="web/{too_old}"></script>
    <script type="module" src="web/{script}"></script>
    <script type="module" src="web/{retry}"></script>
  </head>"""


def bundle(files: Mapping[str, bytes]) -> dict[str, bytes]:
    """`PAGE` and the files below `ASSETS`. All names are relative to `web/`. Raises LinkError."""
    return _Bundler(files).run()


def versioned_name(name: str, body: bytes) -> str:
    """Return the name of a file as an asset, with a hash of its content."""
    stem, suffix = posixpath.splitext(posixpath.basename(name))
    return f"{ASSETS}{stem}.{sha256(body).hexdigest()[:16]}{suffix}"


class _Bundler:
    def __init__(self, files: Mapping[str, bytes]) -> None:
        self._files = files
        self._page = files[PAGE].decode()
        self._assets: dict[str, bytes] = {}

    def run(self) -> dict[str, bytes]:
        from rcssmin import cssmin  # Its import takes 5 ms, which a worker's start is spared.

        sheets = [*self._named(_STYLESHEET), "loading/notice.css"]
        parts = [re.split(_ON_DEMAND, self._stylesheet(name)) for name in sheets]
        styles, views = (cssmin("".join(part for each in parts for part in each[n::2])) for n in (0, 1))
        views_address = f"web/{self._add('views.css', views.encode())}"
        script = link(self._files, [*self._named(_SCRIPT), "loading/started.js"], self._chunk, views_address)
        head = _HEAD.format(
            settings=html.escape(self._files["settings.json"].decode()),
            script=self._add("main.js", self._versioned(_OWN_FILE, script).encode()),
            styles=self._add("style.css", styles.encode()),
            prefetch=self._minified("loading/prefetch.js"),
            too_old=self._minified("loading/too-old.js"),
            retry=self._minified("loading/retry.js"),
        )
        page = self._versioned(_IMAGE, re.sub(f"{_SCRIPT}|{_STYLESHEET}", "", self._page))
        notice = self._files["loading/notice.html"].decode()
        page = re.sub(r"<body[^>]*>\s*", lambda body: body[0] + notice, page.replace("</head>", head))
        return {PAGE: page.encode(), **self._assets}

    def _add(self, name: str, body: bytes) -> str:
        versioned = versioned_name(name, body)
        self._assets[versioned] = body
        return versioned

    def _chunk(self, name: str, script: str) -> str:
        return "./" + self._add(name, self._versioned(_OWN_FILE, script).encode()).removeprefix(ASSETS)

    def _copy(self, name: str) -> str:
        return self._add(name, self._files[name])

    def _minified(self, name: str) -> str:
        return self._add(name, minify(name, self._files[name].decode()).encode())

    def _named(self, pattern: str) -> list[str]:
        tags = list(re.finditer(pattern, self._page))
        for tag in tags:
            if tag[1] not in self._files:
                raise LinkError(PAGE, self._page, tag.start(1), f"there is no file {tag[1]}")
        return [tag[1] for tag in tags]

    def _versioned(self, pattern: str, text: str) -> str:
        def versioned(url: re.Match[str]) -> str:
            return f'"web/{self._copy(url[1])}"' if url[1] in self._files and url[1] != SERVICE_WORKER else url[0]

        return re.sub(pattern, versioned, text)

    def _stylesheet(self, name: str) -> str:
        source = self._files[name].decode()

        def versioned(reference: re.Match[str]) -> str:
            if not reference[1] or (target := resolve(name, reference[1])) not in self._files:
                raise LinkError(name, source, reference.start(), f"cannot link '{reference[0]}'")
            return f'url("{self._copy(target).removeprefix(ASSETS)}")'

        return re.sub(_CSS_REFERENCE, versioned, source)
