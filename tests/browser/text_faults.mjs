// An init script that finds texts which are unmarked or do not fit. It takes Greek letters for users' content.
/* global document, getComputedStyle, NodeFilter, OffscreenCanvas, Range */
{
  const USERS_CONTENT = /\p{sc=Greek}/u;
  const OWN_LETTER = /(?!\p{sc=Greek})\p{L}/u;
  const SPACED_WORD = /(?<!\S)[⟦⟧\p{sc=Latin}\p{sc=Cyrillic}\p{sc=Arabic}]+(?=[.,:?]?(\s|$))/gu;
  // The pseudo-language replaces these letters. So English is also found in a placeholder of a marked text.
  const ENGLISH = /[aceinouy]/i;
  // Addresses, file names, commands with their flags, filters, and the names of emoji.
  const SYNTAX = /raft-chat( [a-z-]+)*|has::\w+:|[!-~]*(\w[_:]\w|[./][\w{]|--\w)[!-~]*|:[\w-]+:|@[\w-]+|\{id\}|\b(after|on):/g;
  // The inbox shortens any message to a line on purpose, also a translated notice of the chat's own.
  const EXCERPT = "#inbox .lead bdi";
  const NOT_TRANSLATED = 'code, kbd, pre, script, style, noscript, .avatar, [data-secret], [name="zone"] [value*="/"], body [lang]';
  const ATTRIBUTES = ["title", "aria-label", "aria-description", "placeholder", "alt", "label"];
  const SCROLLS_SIDEWAYS = "pre, input, textarea, .table, .reader-stage";

  /** What Intl has formatted. A list of months and units would also excuse an unmarked "3 days". */
  const formatted = new Set([" and ", " or "]);
  const recording = (format) => function (...given) {
    const text = format.apply(this, given);
    if (ENGLISH.test(text)) formatted.add(text);
    return text;
  };
  for (const { prototype } of [Intl.DateTimeFormat, Intl.NumberFormat, Intl.RelativeTimeFormat]) {
    const { get, value } = Object.getOwnPropertyDescriptor(prototype, "format");
    Object.defineProperty(prototype, "format", { get() { return recording(value ?? get.call(this)); } });
  }
  for (const { prototype } of [Date, Number]) {
    for (const name of Object.getOwnPropertyNames(prototype)) if (name.startsWith("toLocale")) prototype[name] = recording(prototype[name]);
  }

  const placeOf = (element) => `#${element.closest("[id]")?.id ?? ""} ${[element.localName, ...element.classList].join(".")}`;
  const ownTexts = (element) => [...element.childNodes].filter((node) => node.nodeType === node.TEXT_NODE);

  function* shownElements() {
    const filter = (element) => (element.matches("[hidden], svg, dialog:not([open])") ? NodeFilter.FILTER_REJECT : NodeFilter.FILTER_ACCEPT);
    const dialogs = document.querySelectorAll("dialog[open]"); // What lies behind them has been checked.
    for (const root of dialogs.length ? dialogs : [document.documentElement]) {
      const walker = document.createTreeWalker(root, NodeFilter.SHOW_ELEMENT, filter);
      do yield walker.currentNode;
      while (walker.nextNode());
    }
  }

  function textsOf(element) {
    if (element.matches('.emoji-grid [role="option"]')) return []; // CLDR names them, but not in the pseudo-language.
    const drawn = ["::before", "::after"].flatMap((part) => getComputedStyle(element, part).content.replaceAll("\\a", "").match(/".*"/) ?? []);
    const texts = element.closest(NOT_TRANSLATED) ? [] : [...ownTexts(element).map((node) => node.data), ...drawn];
    return [...texts, ...ATTRIBUTES.map((name) => element.getAttribute(name) ?? "")];
  }

  /** `excused` is a pattern of the names that no language translates. */
  globalThis.unmarkedTexts = (excused) => {
    const names = new RegExp(excused, "g");
    const withoutNames = (text) => text.replace(names, " ").toLowerCase();
    // A formatted text may hold such a name too, as in "9:00 AM UTC".
    const known = [...formatted].map(withoutNames).sort((a, b) => b.length - a.length);
    const rest = (text) => known.reduce((left, each) => left.replaceAll(each, " "), withoutNames(text)).replace(SYNTAX, "");
    return [...shownElements()].flatMap((element) =>
      textsOf(element).filter((text) => ENGLISH.test(text) && ENGLISH.test(rest(text))).map((text) => `unmarked in ${placeOf(element)}: ${text.trim()}`));
  };

  /** Finds translations in attributes that are meant for styles and scripts. */
  globalThis.misplacedTexts = () =>
    [...document.querySelectorAll(["class", "id", "for", "name", "role", "type", "href"].map((name) => `[${name}*="⟦"]`).join())]
      .map((element) => `translated name in ${placeOf(element)}`);

  /** Whether a text reaches out of a box around it. A line with users' content may end in an ellipsis. */
  function sticksOut(node) {
    // Under `pre-wrap`, the space at a line's end hangs out of the box, so the words decide.
    const words = () => [...node.data.matchAll(/\S+/g)].some(({ 0: word, index }) => partSticksOut(node, index, index + word.length));
    return partSticksOut(node, 0, node.length) && words();
  }

  function partSticksOut(node, start, end) {
    const range = new Range();
    range.setStart(node, start);
    range.setEnd(node, end);
    const text = range.getBoundingClientRect();
    const slack = (range.getClientRects()[0]?.height ?? 0) / 3; // A font is higher than a tight line.
    let [floats, scrolls, isOut] = [false, false, false];
    for (let box = node.parentElement; box && text.width; box = box.parentElement) {
      const style = getComputedStyle(box);
      if (style.clipPath !== "none" || box.matches(`${SCROLLS_SIDEWAYS}, .barred .head`)) return false;
      if (style.textOverflow === "ellipsis" && USERS_CONTENT.test(box.textContent)) return false;
      if (["inline", "contents"].includes(style.display)) continue;
      scrolls ||= style.overflowY === "auto";
      if (!floats || style.overflowX !== "visible") {
        const { left, right, top, bottom } = box.getBoundingClientRect();
        isOut ||= text.left < left - 1 || text.right > right + 1 || (!scrolls && (text.top < top - slack || text.bottom > bottom + slack));
      }
      floats ||= ["absolute", "fixed"].includes(style.position) || parseFloat(style.marginTop) < 0;
    }
    return isOut;
  }

  function rectanglesOf(node, start, end) {
    const range = new Range();
    range.setStart(node, start);
    range.setEnd(node, end);
    return [...range.getClientRects()].filter(({ width }) => width);
  }

  /** Whether a box is so narrow that a line ends inside a word. */
  const breaksWord = (node) =>
    !node.parentElement.closest(NOT_TRANSLATED) &&
    [...node.data.matchAll(SPACED_WORD)].some(({ 0: word, index }) => {
      const parts = rectanglesOf(node, index, index + word.length);
      return parts.at(-1)?.top > parts[0]?.top + parts[0]?.height / 2;
    });

  /** Finds marked texts that touch the word beside them. A template drops white space that is only a line break. */
  globalThis.gluedTexts = () => {
    const [walker, found] = [document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), []];
    for (let before = walker.nextNode(), node; (node = walker.nextNode()); before = node) {
      if (!/⟧[⟦\p{L}\d·]|[\p{L}\d·]⟦/u.test(before.data.at(-1) + node.data[0])) continue;
      const [[end], [start]] = [rectanglesOf(before, before.length - 1, before.length), rectanglesOf(node, 0, 1)];
      const touch = Math.abs(end?.right - start?.left) < 0.5 && Math.abs(end.bottom - start.bottom) < 6;
      if (touch && !node.parentElement.closest(".hidden")) found.push(`glued in ${placeOf(node.parentElement)}: ${before.data.slice(-30)}${node.data}`);
    }
    return found;
  };

  const pen = new OffscreenCanvas(1, 1).getContext("2d");
  const ARROW_PX = 16;

  /** Returns a field's placeholder or chosen option, if that is wider than the field. One with a room's name may be. */
  function cutInField(field) {
    const text = field.selectedOptions?.[0]?.text ?? (field.matches(":placeholder-shown") ? field.placeholder : "");
    if (!text || USERS_CONTENT.test(text) || text.includes("general") || field.rows > 1) return "";
    const { fontFamily, paddingLeft, paddingRight } = getComputedStyle(field);
    pen.font = `${getComputedStyle(field, field.options ? null : "::placeholder").fontSize} ${fontFamily}`;
    const width = pen.measureText(text).width + (field.options ? ARROW_PX : 0);
    return width > field.clientWidth - parseFloat(paddingLeft) - parseFloat(paddingRight) + 1 ? text : "";
  }

  globalThis.cutTexts = () =>
    [...shownElements()].filter((element) => element.checkVisibility({ visibilityProperty: true }) && !element.matches("#skip")).flatMap((element) => {
      const texts = ownTexts(element).filter((node) => OWN_LETTER.test(node.data) && !element.matches(EXCERPT) && (sticksOut(node) || breaksWord(node))).map((node) => node.data.trim());
      const found = [...texts, cutInField(element)].filter(Boolean).map((text) => `cut off in ${placeOf(element)}: ${text}`);
      const isFrame = element.matches("body") || (getComputedStyle(element).overflowY === "auto" && !element.matches(SCROLLS_SIDEWAYS));
      return isFrame && element.scrollWidth > element.clientWidth + 1 ? [...found, `too wide: ${placeOf(element)}`] : found;
    });
}
