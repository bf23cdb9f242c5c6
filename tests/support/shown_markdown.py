"""What the web client's own parser makes of Markdown."""

from __future__ import annotations

import json
import subprocess
from typing import NamedTuple

from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT

_SCRIPT = """
import { readFileSync } from "node:fs";
import { blocks, plainText } from "./web/text/markdown.js";
const links = (node) => (typeof node !== "object" ? [] : node.href ? [node.href] : Object.values(node).flatMap(links));
console.log(JSON.stringify(JSON.parse(readFileSync(0, "utf8")).map((text) => [links(blocks(text)), plainText(text)])));
"""


class Shown(NamedTuple):
    links: list[str]
    text: str


def shown(texts: list[str]) -> list[Shown]:
    command = [NODEJS, "--input-type=module", "--eval", _SCRIPT]
    done = subprocess.run(command, input=json.dumps(texts), capture_output=True, text=True, cwd=ROOT, check=True)
    return [Shown(*each) for each in json.loads(done.stdout)]
