"""Writes `server/drivers/web_bundle/libraries/NAME-VERSION.zip` from an unpacked package of npm that `FILES` names.

npm pack pdfjs-dist@latest && tar xzf pdfjs-dist-*.tgz && python scripts/vendor_readers.py package

The files are unchanged, and their licences are in the archive. The new version goes into `web/reader/libraries.js`.
The archive of pdf.js also gets `web/reader/polyfills.js`, and a script that starts its worker with them.

The page draws PDFs itself, because Chrome on Android shows none inside a page. It uses pdf.js (Apache-2.0) without the
part that runs a document's scripts, Papa Parse (MIT) for CSV, and jschardet (0BSD) for text that is not Unicode. pdf.js
supports fewer browsers than the page, so try a new version in the oldest ones, and extend the polyfills.
"""

from __future__ import annotations

import json
import re
import sys
from hashlib import sha256
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

ROOT = Path(__file__).resolve().parents[1]
ARCHIVES = ROOT / "src/raftchat/server/drivers/web_bundle/libraries"
FILES = {
    "jschardet": ("LICENSE", "dist/jschardet.min.js"),
    "papaparse": ("LICENSE", "papaparse.min.js"),
    # Not the sandbox, which runs a PDF's scripts, and no WebAssembly, which the page's policy forbids.
    "pdfjs-dist": (
        *("LICENSE", "legacy/build/pdf.min.mjs", "legacy/build/pdf.worker.min.mjs", "cmaps/*"),
        *("wasm/*_nowasm_fallback.js", "wasm/LICENSE*JBIG2", "wasm/LICENSE*OPENJPEG"),
        *("standard_fonts/FoxitSymbol.pfb", "standard_fonts/FoxitDingbats.pfb", "standard_fonts/LICENSE_FOXIT"),
    ),
}


def polyfilled_worker() -> dict[str, bytes]:
    """Return the worker's script and its polyfills. Their names have a hash, because browsers keep them for ever."""
    polyfills = (ROOT / "web/reader/polyfills.js").read_bytes() + b"addPolyfills();\n"
    tag = sha256(polyfills).hexdigest()[:8]
    script = f'import "./polyfills-{tag}.mjs";\nimport "./legacy/build/pdf.worker.min.mjs";\n'
    return {f"worker-{tag}.mjs": script.encode(), f"polyfills-{tag}.mjs": polyfills}


def main(package: Path) -> None:
    about = json.loads((package / "package.json").read_text())
    name, versioned = about["name"], f"{about['name']}-{about['version']}"
    if missing := [pattern for pattern in FILES[name] if not any(package.glob(pattern))]:
        sys.exit(f"{versioned} has no {', '.join(missing)}")
    for old in ARCHIVES.glob(f"{name}-*.zip"):
        old.unlink()
    paths = sorted(path for pattern in FILES[name] for path in package.glob(pattern))
    files = {path.relative_to(package).as_posix(): path.read_bytes() for path in paths}
    added = polyfilled_worker() if name == "pdfjs-dist" else {}
    with ZipFile(ARCHIVES / f"{versioned}.zip", "w") as archive:
        for member, body in (files | added).items():
            # A ZipInfo has a fixed date, so the same package gives the same archive.
            archive.writestr(ZipInfo(member), body, ZIP_DEFLATED, 9)
    names = ROOT / "web/reader/libraries.js"
    text = re.sub(rf"{name}-[\d.]+/", f"{versioned}/", names.read_text())
    names.write_text(re.sub(r"worker-\w+\.mjs", next(iter(added)), text) if added else text)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
