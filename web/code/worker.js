// A worker that splits code into coloured runs, with Prism. It is served as it is, so it has no static imports.

const RUNS_MAX = 4000; // the rest of a block stays plain
/** @type {Record<string, string>} Names that people type and Prism does not know. */
const ALIASES = {
  "c#": "csharp", "c++": "cpp", console: "bash", golang: "go", h: "c", jsonc: "json", make: "makefile", mjs: "js",
  patch: "diff", postgres: "sql", ps1: "powershell", rs: "rust", terraform: "hcl", tf: "hcl", zsh: "bash",
};
const TYPES = /* untranslated */ {
  comment: "comment prolog doctype cdata coord",
  keyword: "keyword atrule important tag selector directive instruction",
  string: "string char attr-value regex url template-string triple-quoted-string scalar",
  number: "number boolean constant symbol variable null datetime",
  name: "function builtin class-name property key attr-name decorator annotation macro section table",
  inserted: "inserted",
  deleted: "deleted",
  "": "interpolation",
};
const COLOURS = new Map(Object.entries(TYPES).flatMap(([colour, all]) => all.split(" ").map((type) => [type, colour])));

/** @typedef {[length: number, colour: string]} Run */
/** @typedef {string | { type: string, alias?: string | string[], content: Token | Token[] }} Token */

/**
 * The runs from the start of the text on. None for an unknown language.
 * @param {any} prism @param {string} text @param {string} language
 */
export function runsOf(prism, text, language) {
  const name = Object.hasOwn(ALIASES, language) ? ALIASES[language] : language;
  const grammar = Object.hasOwn(prism.languages, name) && prism.languages[name];
  /** @type {Run[]} */
  const runs = [];
  /** @param {Token | Token[]} token @param {string} colour */
  const add = (token, colour) => {
    const last = runs.at(-1);
    if (Array.isArray(token)) {
      for (const each of token) add(each, colour);
    } else if (typeof token !== "string") {
      const type = [token.type, token.alias ?? []].flat().find((each) => COLOURS.has(each));
      add(token.content, COLOURS.get(type ?? "") ?? colour);
    } else if (last?.[1] === colour) {
      last[0] += token.length;
    } else {
      runs.push([token.length, colour]);
    }
  };
  if (typeof grammar === "object") add(prism.tokenize(text, grammar), "");
  return runs.slice(0, RUNS_MAX);
}

// Answers "started" once Prism has arrived, and then the runs; or null if Prism does not arrive.
globalThis.onmessage = async ({ data: { library, text, language } }) => {
  const loaded = await import(library).catch(() => null);
  if (loaded) postMessage("started");
  postMessage(loaded && runsOf(loaded.Prism, text, language));
};
