"""Short names in the page's script: each one still means the variable or member that the long one meant."""

from __future__ import annotations

import json
import re
import subprocess

import pytest

from raftchat.server.drivers.web_bundle.linker import link, minify
from tests.support.repository import ROOT

SAME_MEANING = """
import { deepStrictEqual } from "node:assert";
import { readFileSync } from "node:fs";
import { parse } from "acorn";
import { analyze } from "eslint-scope";

// The syntax tree, with numbers in place of the names of variables and private members.
function meaning(text) {
  const options = { ecmaVersion: 2024, sourceType: "module", ranges: true };
  const tree = parse(text, options);
  const [numbers, members] = [new Map(), new Map()];
  analyze(tree, options).scopes.flatMap(({ variables }) => variables).forEach(({ identifiers, references }, n) => {
    for (const node of [...identifiers, ...references.map(({ identifier }) => identifier)]) numbers.set(node, n);
  });
  return JSON.stringify(tree, function (key, value) {
    if (["start", "end", "range"].includes(key)) return undefined;
    if (value?.type === "PrivateIdentifier") return members.getOrInsert(value.name, members.size);
    if (this.type === "ExportNamedDeclaration" && key === "declaration" && value) {
      return [(value.id ?? value.declarations[0].id).name, value];
    }
    const isPublic = ["imported", "exported"].includes(key) || (key === "key" && !this.computed);
    return isPublic ? value.name ?? value : numbers.get(value) ?? value;
  });
}
const differing = JSON.parse(readFileSync(0)).filter(([, source, short]) => meaning(source) !== meaning(short));
deepStrictEqual(differing.map(([name]) => name), []);
"""

CASES = {
    "const long = 1; f(long, a.long, a?.long, ...long, `${long} long`, 'long');": (
        "const A=1;f(A,a.long,a?.long,...A,`${A} long`,'long');"
    ),
    "function long(a) { const [one, two] = a; long(two, one); }": "function A(a){const[B,C]=a;A(C,B);}",
    "class Box { #long; has(o) { return #long in o && '#long'; } }": "class Box{#A;has(o){return#A in o&&'#long';}}",
    "const long = A + 1;": "const B=A+1;",
    "{ const name = 1; } f(name);": "{const A=1;}f(name);",
    "const long = 1; f((long) => long);": "const A=1;f((A)=>A);",
    "const long = 1; f({ key: long, other: long(1) });": "const A=1;f({key:A,other:A(1)});",
}
KEPT = [
    "export const long = 1;",
    "export function long() {}",
    "const long = 1; export { long as other };",
    "const long = 1; f({ long });",
    "const long = 1; f({ a, long: 2 });",
    "const long = 1; f({ async long() {} });",
    "const long = 1; class Box { a() {} long = 2; }",
    "const long = 1; { const { long = 2 } = a; }",
    'import { a } from "./a.js"; const from = 1;',
    "for (const name of a) f(); f(name);",
    "f(function name() {}, name);",
]


@pytest.mark.parametrize(("source", "short"), CASES.items())
def test_names_that_only_their_module_sees_are_shortened(source: str, short: str) -> None:
    assert minify("a.js", source, is_module=True) == short


@pytest.mark.parametrize("source", KEPT)
def test_exports_globals_and_possible_keys_keep_their_names(source: str) -> None:
    assert minify("a.js", source, is_module=True) == minify("a.js", source)


def test_the_linked_script_has_short_names() -> None:
    assert "const A=1;f(A);" in link({"main.js": b"const long = 1; f(long);"}, ["main.js"])


@pytest.mark.slow
def test_short_names_keep_the_meaning_of_each_module_in_the_first_load() -> None:
    """The bundler finds scopes and keys by patterns. ESLint's parser knows them."""
    files = {str(path.relative_to(ROOT / "web")): path.read_bytes() for path in (ROOT / "web").rglob("*.js")}
    script = link(files, ["main.js"], lambda name, _: name)
    sources = {name: files[name].decode() for name in re.findall(r'\$modules\["([^"]+)"\]\?\?=', script)}
    assert "room/composer.js" in sources
    texts = json.dumps([(name, source, minify(name, source, is_module=True)) for name, source in sources.items()])
    subprocess.run(["node", "--input-type=module", "-e", SAME_MEANING], input=texts, text=True, cwd=ROOT, check=True)
