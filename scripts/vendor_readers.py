"""Writes `server/drivers/web_bundle/libraries/NAME-VERSION.zip` from an unpacked `pdfjs-dist` or `papaparse` of npm.

npm pack pdfjs-dist@latest && tar xzf pdfjs-dist-*.tgz && python scripts/vendor_readers.py package

The files are unchanged, and their licences are in the archive. The new version goes into `web/reader/libraries.js`.
"""

from __future__ import annotations

import json
import re
import sys
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

ROOT = Path(__file__).resolve().parents[1]
ARCHIVES = ROOT / "src/raftchat/server/drivers/web_bundle/libraries"
FILES = {
    "papaparse": ("LICENSE", "papaparse.min.js"),
    # Not the sandbox, which runs a PDF's scripts, and no WebAssembly, which the page's policy forbids.
    "pdfjs-dist": (
        *("LICENSE", "legacy/build/pdf.min.mjs", "legacy/build/pdf.worker.min.mjs", "cmaps/*"),
        *("wasm/*_nowasm_fallback.js", "wasm/LICENSE*JBIG2", "wasm/LICENSE*OPENJPEG"),
        *("standard_fonts/FoxitSymbol.pfb", "standard_fonts/FoxitDingbats.pfb", "standard_fonts/LICENSE_FOXIT"),
    ),
}


def main(package: Path) -> None:
    about = json.loads((package / "package.json").read_text())
    name, versioned = about["name"], f"{about['name']}-{about['version']}"
    if missing := [pattern for pattern in FILES[name] if not any(package.glob(pattern))]:
        sys.exit(f"{versioned} has no {', '.join(missing)}")
    for old in ARCHIVES.glob(f"{name}-*.zip"):
        old.unlink()
    with ZipFile(ARCHIVES / f"{versioned}.zip", "w") as archive:
        for path in sorted(path for pattern in FILES[name] for path in package.glob(pattern)):
            # A ZipInfo has a fixed date, so the same package gives the same archive.
            archive.writestr(ZipInfo(path.relative_to(package).as_posix()), path.read_bytes(), ZIP_DEFLATED, 9)
    names = ROOT / "web/reader/libraries.js"
    names.write_text(re.sub(rf"{name}-[\d.]+/", f"{versioned}/", names.read_text()))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
