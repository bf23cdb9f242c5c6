"""Which texts have a keyword: for one account, in the index of everybody's, and in the web client."""

import gc
import json
import subprocess
import unicodedata
from random import Random
from types import SimpleNamespace

import pytest
from msgspec import to_builtins

from raftchat.chat.accounts.settings import SettingsOfPeople
from raftchat.chat.errors import Refused
from raftchat.chat.journal import Journal
from raftchat.chat.messages.message import encode_post
from raftchat.search._phrases import Phrases
from raftchat.search._terms import words_of
from raftchat.search.folding import fold
from raftchat.search.keyword_patterns import Pattern, patterns_for
from raftchat.search.keywords import KeywordIndex, checked_keywords
from raftchat.search.variants import similar_to
from raftchat.server.core.feeds.notifications import patterns_sent
from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT


def load(index, keywords_by_account):
    defaults = "mentions", False, "system", "", ""
    index.settings.load([(account, own, *defaults) for account, own in keywords_by_account.items()], None)


EXAMPLES = [
    ("deploy", "Did the **DEPLOY** work?", True),
    ("deploy", "redeploy the deployment", False),
    ("café", "CAFE", True),
    ("Straße", "strasse", True),
    ("on call", "who is\non-call?", True),
    ("on call", "on a call", False),
    ("timeout", "```\nerror: timeout\n```", True),
    ("障害", "本番で障害が発生", True),
    ("障害", "障子に害", False),
    ("배포", "배포가 끝났다", True),
    ("배포", "배폭", False),
    ("релиз", "Релиз!", True),
    ("🔥", "prod🔥", True),
    ("C++", "in c++20", True),
    ("C++", "plan C", False),
    ("#42", "42 of them", False),
]
"""These hold at every feature level."""
FORMS = {
    # A keyword, the texts that ring for it, and those that do not.
    "invoice": ("Invoices|invoiced|invoicing", "voice|invoicer"),
    "invoices": ("an invoice", "voices"),
    "policy": ("policies", "police"),
    "ship": ("shipped|shipping", "shipment"),
    "plan": ("plans|planned", "plane|planes|planet"),
    "car": ("cars", "care|cared|caring"),
    "new": ("new", "news"),
    "news": ("news", "new"),
    "http": ("HTTP", "https://example.org"),
    "Paul": ("Paul's", "Paula"),
    "Andreas": ("andreas", "Andrea"),
    "andrea": ("Andrea", "Andreas"),
    "Christian": ("Christians Buch", "Christiane"),
    "Mark": ("Mark's", "marked|marking"),
    "Ted": ("ted", "tedded"),
    "Петр": ("Петра", "Петров"),
    "guests": ("a guest", "gusts"),
    "pull request": ("two pull requests", "pull the request"),
    '"bill"': ("the bill", "bills|billing"),
    '"C++"': ("c++", "plan C"),
    "Rechnung": ("Rechnungen", "Berechnung|Rechner"),
    "Rechnungen": ("die Rechnung", "rechnen"),
    "Vertrag": ("Verträge|des Vertrags", "Vertrauen"),
    "Prüfung": ("Pruefungen", "Prüfer"),
    "Mueller": ("Müller", "Müll"),
    "reunión": ("reuniones", "reunir"),
    "reunião": ("reuniões", "reunir"),
    "journal": ("journaux", "journée"),
    "équipe": ("l'équipe|équipes", "équipement"),
    "ошибка": ("ошибки|ошибок|ошибками", "ошибаться"),
    "почта": ("почты", "почти"),
    "فاتورة": ("الفاتورة|بالفاتورة|الفاتوره|فاتورتك", "فاتر"),
    "الفاتورة": ("فاتورة", "فاتر"),
    "طلب": ("الطلبات", "مطلب"),
    "Wi-Fi": ("wi-fi|WiFi", "wife"),
    "e-mail": ("E-Mails|emails", "mail"),
    '"e-mail"': ("e-mail", "email"),
    "U.S.": ("the U.S.", "with us"),
    "हिंदी": ("हिन्दी में", "हद"),
    "पाँच": ("पांच बजे", "पाच"),
    "نرم\u200cافزار": ("نرم افزار|نرمافزار", "نرم"),
    "サーバー": ("サーバが落ちた", "サーブ"),
    "トマト": ("トマトを", "ちょっとまとめ"),
    ":fire:": ("prod🔥|a bot's :fire:", "fire drill"),
    ":+1:": ("👍🏽", "1 of them"),
    ":our_own:": (":our_own:", "our own"),
    "deploy*": ("deploy|the **Deployment**|first\ndeployments|C:\\deployer", "redeploy|deplo"),
    "*deploy": ("a redeploy.|deploy", "redeployment"),
    "*deploy*": ("redeployment", "de ploy"),
    "policy*": ("policymaker|policies", "police"),
    "Prüf*": ("Prüfer|Pruefung", "geprüft"),
    "pull req*": ("a pull-request", "pull the request"),
    "#ops*": ("#ops-night|#opsec", "opsec"),
    "релиз*": ("Релизный", "пререлиз"),
    "障害*": ("本番で障害が発生", "障子に害"),
    '"deploy*"': ("deploy", "deployment"),
    "a*": ("A* search", "all"),
    "får": ("Får vi?|FÅR|fa\u030ar", "far|fär|so far, få"),
    "fa\u030ar": ("får", "far"),
    "Får": ("får", "far"),
    "får*": ("fårhund", "farmor"),
    "far": ("far|får", "fair"),
    "schön": ("schön|schoen", "schon"),
    "süß": ("süß|so SÜSS|so suess", "suss"),
    "señal": ("las señales", "senal"),
    "søt": ("søt", "sot"),
    "thé": ("des thés", "the"),
    "bán": ("bán", "bạn|ban"),
    "ёж": ("один еж", "уж"),
    "Zoë": ("Zoe", "Zoo"),
    "Björn": ("Bjorn|Bjoern", "born"),
    "zürich": ("Zurich", "rich"),
    '"fördern"': ("Fördern", "fordern"),
    '"un café"': ("un\nCAFÉ", "un cafe"),
}
WITH_FORMS = EXAMPLES + [
    (keyword, text, rings)
    for keyword, both in FORMS.items()
    for texts, rings in zip(both, (True, False), strict=True)
    for text in texts.split("|")
]


def in_the_page(expression, given):
    script = f"""import {{ readFileSync }} from "node:fs";
    import {{ wordsOf }} from "./web/text/folding.js";
    import {{ keywordTest }} from "./web/text/keywords.js";
    console.log(JSON.stringify(JSON.parse(readFileSync(0)).map({expression})));"""
    command = [NODEJS, "--input-type=module", "-e", script]
    return json.loads(subprocess.check_output(command, cwd=ROOT, input=json.dumps(given).encode()))


@pytest.mark.parametrize(("keyword", "text", "is_found"), WITH_FORMS)
def test_keyword_matches_its_forms_and_no_other_words(keyword, text, is_found):
    index = KeywordIndex(SettingsOfPeople(Journal()))
    load(index, {1: [(keyword, 5)]})
    list(index.catch_up())
    is_candidate = index.candidates([SimpleNamespace(index=6, value=encode_post("zoe", text))]) == [6]
    found = index.patterns_in(text) if is_candidate else []
    assert (index.matches(1, 6, text), any(each in found for each in patterns_for(keyword))) == (is_found, is_found)
    assert not index.matches(1, 4, text), "it does not reach back"


def test_search_finds_each_form_of_a_word_that_rings():
    single = [(keyword, text) for keyword, text, rings in WITH_FORMS if rings and (keyword + text).isalpha()]
    spaced = [(keyword, words_of(text).strip()) for keyword, text in single if keyword < "\u0e00"]
    assert len(spaced) > 25
    missed = [pair for pair in spaced if not similar_to(pair[0], open_start=False, open_end=False).accepts(pair[1])]
    assert missed == [("ошибка", "ошибок".encode())], "the stemmer knows no inserted vowel"


def test_quoted_keyword_and_emoji_code_are_no_duplicates_of_the_word():
    typed = "fire", '"fire"', ":fire:", "Prüfungs"
    assert checked_keywords([*typed, "FIRE", "“Fire”", "prufungs"]) == typed


def test_star_and_accent_that_matter_make_another_keyword():
    typed = "far", "får", "far*", "*far"
    assert checked_keywords([*typed, "FÅR", "Far**"]) == typed


@pytest.mark.parametrize("keyword", ["de*ploy", "de*", "*a*", "pull* request"])
def test_star_that_cannot_match_is_refused_outside_quotation_marks(keyword):
    with pytest.raises(Refused, match="three letters"):
        checked_keywords([keyword])
    assert checked_keywords([f'"{keyword}"'])


def test_starred_keyword_ends_only_for_the_account_that_removes_it():
    index = index_of(["deploy*"], ["deploy*"])
    load(index, {1: [("tea", 0)]})
    list(index.catch_up())
    assert index.owners_in("deployment") == [2]
    load(index, {2: [("tea", 0)]})
    list(index.catch_up())
    assert not index.patterns_in("deployment")


def test_starred_keyword_stays_when_another_is_removed():
    index = index_of(["deploy*", "*build"])
    load(index, {1: [("*build", 0)]})
    list(index.catch_up())
    assert (index.owners_in("rebuild"), index.owners_in("deployment")) == ([1], [])


def test_starred_keyword_makes_candidates_of_edits_and_damaged_posts_in_order():
    values = (
        b'{"ID":1,"Message":"deployment"}',
        encode_post("deployer", "no"),
        b'"Message":"cut',
        encode_post("a", "tea"),
    )
    entries = (SimpleNamespace(index=number, value=value) for number, value in enumerate(values))
    assert index_of(["deploy*", "tea"]).candidates(entries) == [0, 2, 3]


def test_form_that_two_keywords_share_stays_when_one_is_removed():
    index = index_of(["invoice"], ["invoices", '"invoice"'])
    assert sorted(index.owners_in("invoices")) == [1, 2]
    load(index, {2: [(f"word{number}", 0) for number in range(2000)]})
    list(index.catch_up())
    assert (index.owners_in("invoices"), index.owners_in("word1999")) == ([1], [2])


def test_page_matches_the_forms_that_the_server_sends():
    sent = [(to_builtins(patterns_sent(keyword)), text) for keyword, text, _ in WITH_FORMS]
    found = in_the_page("([Patterns, Message]) => keywordTest([{ Patterns, After: 5 }])({ ID: 6, Message })", sent)
    assert found == [is_found for _, _, is_found in WITH_FORMS]


@pytest.mark.slow
def test_page_folds_each_character_as_the_server_does():
    """Not Cherokee, which the server folds to upper case, nor the few ligatures that it leaves as they are."""
    characters = map(chr, (*range(0x4F00), *range(0xAC00, 0xAD00), *range(0xF900, 0x10000), *range(0x1F300, 0x1F700)))
    named = [each for each in characters if "CHEROKEE" not in unicodedata.name(each, "CHEROKEE")]
    texts = [f"a{each}b {each}" for each in named if len(fold(each).encode()) <= 14]
    folded = zip(texts, in_the_page("wordsOf", texts), strict=True)
    assert [(text, words) for text, words in folded if words != words_of(text).decode()] == []


@pytest.mark.slow
def test_post_is_a_candidate_for_its_own_words_whatever_its_characters():
    phrases = Phrases()
    for each in map(chr, (*range(0x3400), *range(0xF900, 0x10000), *range(0x1F100, 0x1F700))):
        phrases.add(words := words_of(text := f"{each}a{each}{each}b {each} 障{each}c"))
        assert phrases.candidates([SimpleNamespace(index=1, value=encode_post("zoe", text))]) == [1], text
        phrases.discard(words)


@pytest.mark.slow
def test_phrases_equal_a_plain_search_while_they_come_and_go():
    random, phrases, known = Random(1), Phrases(), set()

    def words(count):
        return words_of(" ".join("w" * random.randint(1, 40) for _ in range(count)))

    for _ in range(20):
        for phrase in (words(random.randint(1, 4)) for _ in range(300)):
            (phrases.discard if phrase in known else phrases.add)(phrase)
            known ^= {phrase}
        for text in map(words, (0, 1, 5, 60)):
            assert phrases.find(text) == {each for each in known if each in text}


def index_of(*keywords_by_account):
    index = KeywordIndex(SettingsOfPeople(Journal()))
    load(index, {id: [(each, 0) for each in own] for id, own in enumerate(keywords_by_account, 1)})
    list(index.catch_up())
    return index


@pytest.mark.slow
def test_overlapping_keywords_match_like_a_naive_search_in_server_and_web_client():
    random = Random(1)

    def text(length):
        return "".join(random.choices(("a ", "a ", "B ", "a#", "#"), k=length)).strip()

    cases, expected = [], []
    for _ in range(150):
        keywords = [[f"{text(random.randrange(6))} a{random.choice('# ')}".strip() for _ in range(3)] for _ in range(3)]
        index = index_of(*keywords)
        for message in map(text, (3, 10, 30)):
            for account, own in enumerate(keywords, 1):
                patterns = map(Pattern.exact, own)
                is_found = any(each.words in words_of(message) and each.literal in message.lower() for each in patterns)
                assert index.matches(account, 1, message) == is_found, (own, message)
                assert account in index.owners_in(message) or not is_found
                cases.append(([to_builtins(patterns_sent(each)) for each in own], message))
                expected.append(is_found)
    assert 0.2 < sum(expected) / len(expected) < 0.8
    test = "([own, Message]) => keywordTest(own.map((Patterns) => ({ Patterns, After: 0 })))({ ID: 1, Message })"
    assert in_the_page(test, cases) == expected


def test_each_phrase_is_reported_once_however_often_a_text_has_it():
    reported = []

    class Counted(tuple):
        def __iter__(self):
            reported.append(self)
            return super().__iter__()

    phrases, nested = Phrases(), [words_of("a " * count) for count in range(1, 26)]
    for phrase in nested:
        phrases.add(phrase)
    (labels,) = [each for each in gc.get_referents(phrases) if type(each) is list]
    labels[:] = map(Counted, labels)
    assert phrases.find(words_of("a " * 8000)) == set(nested)
    assert len(reported) == len(nested)
