"""The renderer, in a real document under the page's content security policy."""


def run(page, script):
    return page.evaluate(f"""async () => {{
      const {{ html, keyed, memo, render }} = await import("./web/ui/render.js");
      const box = document.body.appendChild(document.createElement("div"));
      const shown = () => box.innerHTML.replaceAll("<!---->", "");
      {script}
    }}""")


def test_values_stay_text_and_only_changes_are_written(page):
    first, writes, last, clicks = run(
        page,
        """const clicks = [];
        const view = (text, title, n) => html`
          <p class="a ${n} ${false}" title=${title} ?hidden=${!title} .tabIndex=${n} @click=${() => clicks.push(text)}>
            ${text}
          </p>`;
        render(view("<b>{{0}}", '" x="', 1), box);
        const first = shown();
        const observer = new MutationObserver(() => {});
        observer.observe(box, { subtree: true, childList: true, attributes: true, characterData: true });
        render(view("two", '" x="', 1), box);
        const writes = observer.takeRecords().map(({ type }) => type);
        box.firstElementChild.click();
        render(view([html`<i>${0}</i>`, null, "x"], null, 2), box);
        return [first, writes, shown(), clicks];""",
    )
    assert first == '<p class="a 1 " title="&quot; x=&quot;" tabindex="1">&lt;b&gt;{{0}}</p>'
    assert (writes, clicks) == (["characterData"], ["two"])
    assert last == '<p class="a 2 " tabindex="2" hidden=""><i>0</i>x</p>'
    for unsafe in ('html(["<b>"])', 'html`<p .onclick=${"x"}></p>`', 'html`<p .innerHTML=${"x"}></p>`'):
        assert run(page, f"try {{ render({unsafe}, box) }} catch (error) {{ return error.name }}") == "TypeError"


def test_keyed_items_keep_element_and_focus_in_any_order(page):
    wrong, drawn = run(
        page,
        """let [seed, drawn] = [1, 0];
        const random = () => (seed = (seed * 16807) % 2147483647) / 2147483647;
        const row = (n) => memo([n], () => ((drawn += n === 0), html`<button>${n}</button>`));
        const show = (items) => render(keyed(items, String, row), box);
        show([0]);
        const kept = box.firstElementChild;
        kept.focus();
        const wrong = [];
        for (let round = 0; round < 300; round++) {
          const items = [...Array(10).keys()].filter((n) => !n || random() < 0.7).sort(() => random() - 0.5);
          show(items);
          const isRight = box.textContent === items.join("") && box.childNodes.length === 2 + 3 * items.length;
          if (!isRight || document.activeElement !== kept) wrong.push(items);
        }
        return [wrong, drawn];""",
    )
    assert (wrong, drawn) == ([], 1)
