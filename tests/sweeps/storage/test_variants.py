"""Searches for other forms of a word, compounds and typos, by a scan and by the index."""

from __future__ import annotations

from itertools import count, pairwise, product
from pathlib import Path
from random import Random

import pytest
from xxhash import xxh3_64_intdigest

from raftchat.search import index_file, variants
from raftchat.search.indexer import Indexer
from raftchat.search.query import MATCHES, corrections, marks, parse
from tests.support.storage.search_history import History

CASES = [
    ("maschine", "Maschinen Kaffeemaschine Geschirrspülmaschinen Maschinenraum", "Masche"),
    ("maschi*", "Maschine Kaffeemaschine", "Maske"),
    ("Rechnungen", "Rechnung Nebenkostenabrechnung", "Recht"),
    ("Haus", "Häuser Hauses", "Haut"),
    ("Ueberweisung", "Überweisung Überweisungen Auslandsüberweisung", "über"),
    ("Überweisung", "Ueberweisung Ueberweisungen Auslandsueberweisung", "ueber"),
    ("Steuererklaerung", "Steuererklärung", "Steuer"),
    ("Manuellpruefung", "Manuellprüfung", "manuell"),
    ("groesse", "Größe", "Gruß"),
    ("invoices", "invoice invoiced invoicing", "invoke"),
    ("PDFs", "PDF", "PDT"),
    ("pdf", "PDFs", "pdfx"),
    ("*.log", "log", "catalog"),
    ("policies", "policy", "polite"),
    ("make", "making makes", "makeup"),
    ("stopped", "stop stopping", "stopwatch"),
    ("reunión", "reuniones", "unión"),
    ("pagamos", "pagar pagado pagó", "página"),
    ("envoyer", "envoyé envoyées", "envie"),
    ("l\u2019école", "école écoles", "colle"),
    ("informacao", "informação informações", "formação"),
    ("reunião", "reuniões", "união"),
    ("mensagem", "mensagens", "mensal"),
    ("отчёт", "отчет отчёты отчетами", "отчество"),
    ("новый", "новая новой новыми", "ноябрь"),
    ("обновление", "обновления обновлений", "обнять"),
    ("فاتورة", "الفاتورة والفاتورة بالفاتورة للفاتورة الْفَاتُورَةُ ٱلفاتورة بفاتورة الفاتوره فاتورتك", "فات"),
    ("بالفاتورة", "فاتورة الفاتورة", "بال"),
    ("اجتماع", "الإجتماع الاجتماعات للاجتماع", "جماعة"),
    ("والدة", "الوالدة", "مدة"),
    ("حل", "الحل والحل للحل", "محل وحل"),
    ("りんご", "リンゴ ﾘﾝｺﾞ", "リンク"),
    ("サーバー", "サーバ ｻｰﾊﾞｰ", "サービス"),
    ("发票", "发票", "票据"),
    ("ring", "rings", "during monitoring"),
    ("car", "cars", "care cara card scar"),
    ("offer", "offers", "off"),
    ("cuenta", "cuentas", "frecuente"),
    ("neue", "neuen", "neun"),
    ("does", "does", "dos"),
    ("true*", "true", "trust"),
    ("in", "in", "ins inn main"),
    ("*plan", "Zeitplan Zeitpläne", "Planet"),
    ("*станция", "электростанции", "стакан"),
    ("*123*", "a1234", "a124"),
    ('"maschine"', "Maschine", "Maschinen Kaffeemaschine"),
    ("« facture »", "facture", "factures"),
    ("invoice -invoices", "invoice", "invoices"),
    ("--force", "--force", "--forced"),
    ("*hall", "Widerhall", "room"),
]


@pytest.mark.parametrize(("query", "wanted", "unwanted"), CASES, ids=range(len(CASES)))
def test_similar_words_are_found_and_marked(history: History, query: str, wanted: str, unwanted: str) -> None:
    words = {history.post(f"1 {word} 2"): word for word in f"{wanted} {unwanted}".split()}
    for _ in ("scanned", "indexed"):
        assert [words[number] for number in reversed(history.find(query, match="similar"))] == wanted.split()
        history.seal()
    clauses = parse(query, history.state, match="similar").clauses
    for word in wanted.split():
        assert marks(f"1 {word} 2", clauses) == [[2, 2 + len(word)]]


@pytest.mark.parametrize("word", ["plans", "Budget", "Geschirrspülmaschine", "обновление", "الفاتورة"])
def test_every_single_typo_is_found(history: History, word: str) -> None:
    number = history.post(word)
    history.seal()
    for at in range(len(word)):
        start, rest = word[:at], word[at:]
        for typo in (rest[1:], word[2] + rest, word[2] + rest[1:], rest[1::-1] + rest[2:]):
            assert history.find(start + typo, match="fuzzy") == [number]
    assert history.find(f"xx{word[2:]}", match="fuzzy") == []


def test_a_typo_in_the_first_of_four_letters_is_found_beside_many_other_words(history: History) -> None:
    ids = [history.post(f"first second third fourth {word}") for word in ("plan", "lan", "clan", "plank")]
    history.seal()
    for query in ("xlan", "first second third fourth xlan"):
        assert history.find(query, match="fuzzy") == ids[2::-1]


def test_only_words_that_match_in_no_other_way_are_corrected(history: History) -> None:
    clauses = parse("notes Pürfung*", history.state, match="fuzzy").clauses
    assert corrections("votes, note, Prüfung", clauses) == {"Pürfung": "Prüfung"}


@pytest.mark.sampled(1)
@pytest.mark.parametrize("seed", range(2))
def test_index_agrees_with_scan_and_a_wider_search_loses_nothing(tmp_path: Path, seed: int) -> None:
    random, history = Random(seed), History(tmp_path, 1 << 15)
    words = [word for _, *texts in CASES for text in texts for word in text.split() if word.isalnum()]
    for _ in range(600):
        history.post(" ".join("".join(random.choices(words, k=random.randint(1, 2))) for _ in range(12)))

    def part(*shapes: str) -> str:
        return random.choice(shapes).format(random.choice(words)[random.choice((0, 0, 1)) :])

    queries = [part("{}", "{}*", "*{}", "*{}*", '"{}"') + part("", "", " {}", " -{}", " -*{}") for _ in range(80)]
    scanned = [[set(history.find(query, match=match)) for match in MATCHES] for query in queries]
    history.seal()
    for query, (exact, similar, fuzzy) in zip(queries, scanned, strict=True):
        assert [set(history.find(query, match=match)) for match in MATCHES] == [exact, similar, fuzzy], query
        released = query.lstrip("*").replace("-*", "-")  # To 0.4.0, a leading star was punctuation.
        assert not any(clause.variants for clause in parse(released, history.state).clauses)
        assert set(history.find(released)) <= exact <= similar <= fuzzy, query
    assert any(exact < similar < fuzzy for exact, similar, fuzzy in scanned)


def test_thousands_of_different_compounds_are_all_found(tmp_path: Path) -> None:
    history, wanted = History(tmp_path, 1 << 20, 1 << 20), []
    for letters in map("".join, product("abcdefghijk", repeat=3)):
        wanted.insert(0, history.post(f"{letters}maschine"))
        history.post(f"{letters}maschinx")
    history.seal()
    assert history.find("maschine", match="similar") == wanted


@pytest.mark.parametrize("words_in_message", [40, 2400])
def test_no_step_judges_many_words_although_all_look_like_forms(tmp_path, monkeypatch, words_in_message):
    history, judged = History(tmp_path, 1 << 20, 1 << 20), []
    monkeypatch.setattr(variants._Rule, "accepts", lambda rule, word: judged.append(word) or word == "invoices")
    words = ["invoic" + "".join(letters) for letters in product("bdfghjk", repeat=4)]
    texts = [" ".join(words[at : at + words_in_message]) + " invoices" for at in range(0, 2400, words_in_message)]
    for text in texts:
        history.post(text)
    query = " ".join("*invoice" + "!" * number for number in range(16))
    steps = [len(judged) for _ in history.begin(query).steps()]
    marks(texts[0], parse(query, history.state).clauses)
    assert 0 < max(after - before for before, after in pairwise([0, *steps, len(judged)])) <= 16 * variants.JUDGED_MAX


def test_long_words_that_share_a_key_are_both_found_by_their_ends(history: History) -> None:
    seen: dict[int, str] = {}
    for word in (f"averylongstart{number:06}" for number in count()):
        if (other := seen.setdefault(xxh3_64_intdigest(word.encode()) & 0x7F7F7F, word)) != word:
            break
    ids = [[history.post(each)] for each in (word, other)]
    history.seal()
    assert [history.find(f"*{each[-6:]}") for each in (word, other)] == ids


def test_a_search_in_an_outdated_index_survives_its_rebuild(
    history: History, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    ids = [history.post(f"Geschirrspülmaschine {number}") for number in range(100)]
    with monkeypatch.context() as released:
        released.setattr(index_file, "VERSION", 3)
        history.seal()
    search, indexer = history.begin("*maschine"), Indexer(history.config)
    for _ in search.steps():
        indexer.step(history.extent())
    assert [found.id for found in search.found()] == ids[::-1]
    assert {file.read_bytes()[0] for file in history.files()} == {index_file.VERSION}
    assert not caplog.records
