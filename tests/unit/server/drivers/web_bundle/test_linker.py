"""Linking the web client: the script does what its modules do, and a name changes exactly when its content does."""

from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path

import pytest

from raftchat.server.drivers.web_bundle.bundle import bundle
from raftchat.server.drivers.web_bundle.linker import LinkError, link, minify
from tests.support.repository import ROOT

MODULES = {
    "main.js": rb"""console.log("main", two, this); // import { x } from "./none.js"; `
import {
  count as next, // a comment
  Box,
} from "./lib/a.js";
import { two, count, later } from "./b.js";
const own = /[`'/]import/.source + 4 / 2 + "/*" + `${{ import: `}` }.import}
export const inText = 1;
`;
/*
export default 1;
*/
console.log(own, next(), count(), Box.name, later.name);""",
    "lib/a.js": b'let own = 0;\nexport const count = () => ++own;\nexport class Box {}\nconsole.log("a"); // end',
    "b.js": b"""import { count } from "./lib/a.js";
export { count, own as two };
const own = count() + 1;
export async function later() {
  await own;
}
console.log("b");""",
}


@pytest.mark.slow
def test_the_linked_script_does_what_the_modules_do(tmp_path: Path) -> None:
    (tmp_path / "lib").mkdir()
    files = {**MODULES, "linked.js": link(MODULES, ["main.js"]).encode(), "package.json": b'{"type":"module"}'}
    for name, body in files.items():
        (tmp_path / name).write_bytes(body)
    native, linked = (subprocess.check_output(["node", tmp_path / name]) for name in ("main.js", "linked.js"))
    assert linked == native
    assert native.startswith(b"a\nb\nmain 2 undefined\n")


@pytest.mark.slow
def test_a_local_variable_does_not_hide_the_global_of_its_name_elsewhere() -> None:
    source = b"function a() { const structuredClone = 1; return structuredClone; }\n"
    script = link({"main.js": source + b"console.log(a(), typeof structuredClone);"}, ["main.js"])
    assert subprocess.check_output(["node", "--input-type=module", "-e", script]) == b"1 function\n"


SAME_TREES = """
import { deepStrictEqual } from "node:assert";
import { readFileSync } from "node:fs";
import { parse } from "acorn";

const withoutPlaces = (key, value) => (key === "start" || key === "end" ? undefined : value);
const tree = (text, onComment) =>
  JSON.stringify(parse(text, { ecmaVersion: "latest", sourceType: "module", onComment }), withoutPlaces);
for (const [name, source, minified] of JSON.parse(readFileSync(0))) {
  const comments = [];
  deepStrictEqual([name, tree(minified, comments) === tree(source), comments], [name, true, []]);
}
"""


@pytest.mark.slow
def test_minifying_keeps_the_syntax_tree_of_every_module() -> None:
    """The linker and rJSmin only guess what is a regular expression. ESLint's parser knows."""
    paths = [path for path in (ROOT / "web").rglob("*.js") if path.parent.name != "vendor"]
    sources = {str(path.relative_to(ROOT)): path.read_text() for path in paths}
    sources["close.js"] = "a + +b - -c, /d/ in  e; typeof/* */f; (g) => /[ ] h/; i < !--j; k ? .5 : 1"
    sources["nested.js"] = "html`<p> ${a ? html`<b>  c // d </b>` : `${ e }`}\n </p>`"
    texts = json.dumps([(name, source, minify(name, source)) for name, source in sources.items()])
    subprocess.run(["node", "--input-type=module", "-e", SAME_TREES], input=texts, text=True, cwd=ROOT, check=True)
    assert "a comment" not in link(MODULES, ["main.js"])


HIDDEN_GLOBALS = """
import { deepStrictEqual } from "node:assert";
import { readFileSync } from "node:fs";
import { parse } from "acorn";
import { analyze } from "eslint-scope";

const [globals, imported] = [new Set(), new Set()];
for (const path of process.argv.slice(1)) {
  const options = { ecmaVersion: 2024, sourceType: "module", ranges: true };
  const tree = parse(readFileSync(path, "utf8"), options);
  for (const { identifier } of analyze(tree, options).globalScope.through) globals.add(identifier.name);
  for (const { type, specifiers } of tree.body) {
    if (type === "ImportDeclaration") for (const { local } of specifiers) imported.add(local.name);
  }
}
deepStrictEqual([globals.has("document"), imported.has("html")], [true, true]);
deepStrictEqual([...imported].filter((name) => globals.has(name)), []);
"""


@pytest.mark.slow
def test_no_module_uses_a_global_with_the_name_of_an_import() -> None:
    """In the linked script, another module's import would hide that global. This also finds a forgotten import."""
    paths = [path for path in (ROOT / "web").rglob("*.js") if path.parent.name != "vendor"]
    subprocess.run(["node", "--input-type=module", "-e", HIDDEN_GLOBALS, *paths], cwd=ROOT, check=True)


@pytest.mark.slow
def test_what_is_imported_later_is_a_chunk_that_shares_the_modules(tmp_path: Path) -> None:
    modules = {
        "main.js": b"""import { count } from "./lib/a.js";
import("./c.js").then(async ({ next }) => console.log(count(), (await next()).value, (await import("./b.js")).two));""",
        "c.js": b'import { two } from "./b.js";\nexport const next = () => import("./d.js");',
        "d.js": b'import { count } from "./b.js";\nexport const value = count();',
    }

    def publish(name: str, chunk: str) -> str:
        (tmp_path / f"{name}.mjs").write_text(chunk)
        return f"./{name}.mjs"

    script = link(MODULES | modules, ["main.js"], publish)
    assert 'console.log("b")' not in script
    (tmp_path / "main.mjs").write_text(script)
    assert subprocess.check_output(["node", tmp_path / "main.mjs"]) == b"a\nb\n2 3 2\n"
    with pytest.raises(LinkError, match=r"web/c\.js:2: there is no file d\.js"):
        link({**MODULES, "main.js": modules["main.js"], "c.js": modules["c.js"]}, ["main.js"], publish)


@pytest.mark.parametrize(
    ("line", "reason"),
    [
        ('import b from "./b.js";', "cannot link 'import b"),
        ('import * as b from "./b.js";', "cannot link 'import *"),
        ('import { default as b } from "./b.js";', "cannot link the name"),
        ('import { html } from "lit";', "cannot link 'import {"),
        ('import { own } from "./b.js";', "b.js does not export own"),
        ('import { x } from "../b.js";', "there is no file ../b.js"),
        ('import { x } from "./main.js";', "cannot link the import cycle main.js -> main.js"),
        ('const b = import("./b.js");', "cannot link 'import("),
        ("const url = `${import.meta.url}`;", "cannot link 'import.meta"),
        ("export let x;", "cannot link 'export let"),
        ("export { x };\nlet y, x;", "cannot export the variable x"),
        ('export { two } from "./b.js";', "cannot link 'export {"),
        ("const x = await 1;", "cannot link top-level await"),
        ("const x = `", "this template literal does not end"),
    ],
)
def test_other_syntax_is_rejected_with_file_and_line(line: str, reason: str) -> None:
    with pytest.raises(LinkError, match=re.escape(f"web/main.js:3: {reason}")):
        link({**MODULES, "main.js": f"/*\n*/\n{line}".encode()}, ["main.js"])


def test_a_change_renames_the_assets_that_depend_on_it() -> None:
    files = {
        **MODULES,
        **{f"loading/{name}": b"" for name in ("started.js", "retry.js", "too-old.js", "notice.css", "notice.html")},
        "index.html": b'<link rel="stylesheet" href="web/a.css" /><script type="module" src="web/main.js"></script>',
        "loading/prefetch.js": b"",
        "a.css": b"a { mask: url(lock.svg) }",
        "lock.svg": b"<svg/>",
        "settings.json": b"{}",
    }
    for changed, expected in {"lib/a.js": {"main"}, "lock.svg": {"lock", "style"}, "settings.json": set()}.items():
        renamed = bundle({**files, changed: files[changed] + b"\nchanged"}).keys() - bundle(files).keys()
        assert {Path(name).name.partition(".")[0] for name in renamed} == expected
    marked = bundle({**files, "a.css": b"a{}/* On demand */b{}/* End of on demand */c{}/* On demand */d{}"})
    sheets = {Path(name).name.partition(".")[0]: body for name, body in marked.items() if name.endswith(".css")}
    assert sheets == {"style": b"a{}c{}", "views": b"b{}d{}"}
    for wrong in (b'\n@import "b.css";', b"\na { mask: url(none.svg) }"):
        with pytest.raises(LinkError, match=r"web/a\.css:2: cannot link"):
            bundle({**files, "a.css": wrong})
