"""The libraries with which the web client reads files."""

from __future__ import annotations

import re

from tests.support.server.worker import Worker
from tests.support.web_layers import WEB


def test_libraries_that_the_page_names_are_served_with_their_licences_and_nothing_else(worker: Worker) -> None:
    pdfjs, papa, detector = re.findall(r'"(web/libraries/.+)/"', (WEB / "reader/libraries.js").read_text())
    licences = ((pdfjs, "Apache", "gzip"), (papa, "MIT", "identity"), (detector, "with or without fee", "gzip"))
    for folder, licence, encoding in licences:
        answer = worker.client.get(f"/{folder}/LICENSE", headers={"Accept-Encoding": encoding})
        assert licence in answer.text
        assert answer.headers.get("content-encoding", "identity") == encoding
    for path in (f"{pdfjs}/legacy/build/pdf.sandbox.min.mjs", f"{papa}.zip", "web/libraries/..%2Fbundle.py"):
        assert worker.client.get(f"/{path}").status_code == 404


def test_pdf_worker_starts_with_the_pages_polyfills(worker: Worker) -> None:
    """If this fails after a change of the polyfills, run scripts/vendor_readers.py."""
    names = (WEB / "reader/libraries.js").read_text()
    (folder,), (script,) = re.findall(r"web/libraries/pdfjs.+/", names), re.findall(r"worker-\w+\.mjs", names)
    polyfills, _ = re.findall(r'import "\./(.+)"', worker.client.get(f"/{folder}{script}").text)
    assert worker.client.get(f"/{folder}{polyfills}").text.startswith((WEB / "reader/polyfills.js").read_text())
