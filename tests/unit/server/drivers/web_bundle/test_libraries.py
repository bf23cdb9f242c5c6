"""The libraries with which the web client reads files."""

from __future__ import annotations

import re

from tests.support.server.worker import Worker
from tests.support.web_layers import WEB


def test_libraries_that_the_page_names_are_served_with_their_licences_and_nothing_else(worker: Worker) -> None:
    pdfjs, papa = re.findall(r'"(web/libraries/.+)/"', (WEB / "reader/libraries.js").read_text())
    for folder, licence, encoding in ((pdfjs, "Apache", "gzip"), (papa, "MIT", "identity")):
        answer = worker.client.get(f"/{folder}/LICENSE", headers={"Accept-Encoding": encoding})
        assert licence in answer.text
        assert answer.headers.get("content-encoding", "identity") == encoding
    for path in (f"{pdfjs}/legacy/build/pdf.sandbox.min.mjs", f"{papa}.zip", "web/libraries/..%2Fbundle.py"):
        assert worker.client.get(f"/{path}").status_code == 404
