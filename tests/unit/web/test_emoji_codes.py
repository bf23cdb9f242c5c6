"""The composer converts the emoji codes that hooks convert."""

from __future__ import annotations

import json
import subprocess

import pytest

from raftchat.chat.conversation.emoji_names import all_names, with_emoji
from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT

SCRIPT = """import { readFileSync } from "node:fs";
import { emojiEdit } from "../../web/writing/emoji-codes.js";
const [names, texts] = JSON.parse(readFileSync(0, "utf8"));
const known = new Map(Object.entries(names));
const converted = (text) => {
  const edit = emojiEdit(text, 0, text.length, (name) => known.get(name));
  return edit ? text.slice(0, edit.start) + edit.text + text.slice(edit.end) : text;
};
console.log(JSON.stringify(texts.map(converted)));"""


@pytest.mark.slow
def test_the_page_and_hooks_convert_the_same_codes() -> None:
    names = all_names()
    texts = [f":{name}:" for name in names]
    texts += [":-1: :flag-de: :male-technologist: :large_blue_circle: :white_check_mark: :simple_smile: :our_logo:"]
    texts += [":+1::skin-tone-2::tada: :v::skin-tone-6: :tada::skin-tone-3: :wave_medium_dark_skin_tone:"]
    texts += ["12:30:45 fe80::a:b: a:tada: :tada:x (:tada:) :TADA: :constructor:"]
    addresses = "acme.sharepoint.example/:x:/r/plan rows[:100:] 10:100:5"
    assert with_emoji(f"{addresses} :+1:/:-1:") == f"{addresses} 👍/👎"
    texts += [f"{addresses} :+1:/:-1:"]
    command = [NODEJS, "--input-type=module", "-e", SCRIPT]
    shown = subprocess.check_output(command, cwd=ROOT / "tests/web", input=json.dumps([names, texts]).encode())
    assert len(names) > 3000
    assert json.loads(shown) == [with_emoji(text) for text in texts]
