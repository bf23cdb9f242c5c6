// Finds the marked texts in the web client's scripts, and what keeps a text from being translated.
//
//   node scripts/page_texts.mjs [--json] FILE...
//
// A literal that only looks like a text for people gets the comment `/* untranslated */`. It stands before the literal,
// or before an expression or statement around it.

import { readFileSync } from "node:fs";

import { Linter } from "eslint";

/** The arguments of each function of web/text/i18n.js. */
const SIGNATURES = new Map([
  ["t", ["text", "values"]],
  ["tx", ["text", "values"]],
  ["tc", ["context", "text", "values"]],
  ["tn", ["text", "plural", "count", "values"]],
  ["txn", ["text", "plural", "count", "values"]],
]);
const HOLE = "\0";
const PROSE = [
  /^[^\w/#.&?[-]*[A-Z][a-z]+(?![\w=/-])/, // a capitalised word
  /[a-zA-Z][,.:]? [a-zA-Z]{2,}(?![\w=-])|^[A-Z][\w-]* [a-z]/, // two words
  /[\0\d][,.:]? \(?[a-z]{2,}(?![\w=-])/, // a word after a value
  /(?<![\w-])[a-z]{2,}:? [“#@]?\0/, // a word before a value
  /[a-z]…|(?:^| )\([a-z]+\)|· [a-z]{2}/, // a word with punctuation
];
const SHOWN_ATTRIBUTE = /^\.?(alt|aria-(label|description|valuetext|roledescription)|label|placeholder|title|text|textContent)$/;
/** Calls, constructors and properties that take only names and syntax. */
const TAKES_CODE =
  /^(addEventListener|className|class|closest|error|get|has|includes|key|matches|matchMedia|memberMay|on|onFrame|querySelector|querySelectorAll|raw|rel|sendFrame|storedAs|startsWith|endsWith|warn|RegExp|TypeError|RangeError)$/;
const TAKES_LOCALE = /^(DateTimeFormat|NumberFormat|RelativeTimeFormat|ListFormat|DisplayNames|toLocale(Date|Time)?String)$/;

const nameOf = (node) => String(node?.property?.name ?? node?.name ?? node?.value ?? "");

/** Returns the value of a string literal or a sum of them, or else undefined. */
function constantOf(node) {
  if (node?.operator !== "+") return typeof node?.value === "string" ? node.value : undefined;
  const parts = [node.left, node.right].map(constantOf);
  return parts.includes(undefined) ? undefined : parts.join("");
}

/** Returns the attribute in which a template's value stands, or "" between tags. */
function attributeAt(template, value) {
  const before = template.quasis.slice(0, template.expressions.indexOf(value) + 1).map((each) => each.value.raw).join(HOLE);
  return /<[^>]*\s([\w.?@-]+)=("[^"]*)?$/.exec(before)?.[1] ?? "";
}

/** Tells by a literal's place whether it is "code", is "shown" to people, or could be "either". */
function useOf(node) {
  const { parent } = node;
  const byName = (name) => (TAKES_CODE.test(name) && name !== "error" ? "code" : SHOWN_ATTRIBUTE.test(name) ? "shown" : "either");
  switch (parent.type) {
    case "ImportDeclaration":
    case "ImportExpression":
    case "SwitchCase":
      return "code";
    case "BinaryExpression":
      return parent.operator === "+" ? useOf(parent) : "code";
    case "ConditionalExpression":
    case "LogicalExpression":
      return useOf(parent);
    case "ArrayExpression":
      return nameOf(parent.parent) === "includes" ? "code" : "either";
    case "MemberExpression":
      return parent.property === node ? "code" : "either";
    case "Property":
      return parent.key === node && /^[a-z]/.test(node.value) ? "code" : byName(nameOf(parent.key));
    case "AssignmentExpression":
      return parent.left.property ? byName(nameOf(parent.left)) : "either";
    case "VariableDeclarator":
      return parent.id.name === "className" ? "code" : "either";
    case "TaggedTemplateExpression":
    case "CallExpression":
    case "NewExpression": {
      const called = parent.callee ?? parent.tag;
      return SIGNATURES.has(called.name) || TAKES_CODE.test(nameOf(called)) ? "code" : "either";
    }
    case "TemplateLiteral": {
      if (parent.parent.tag?.name !== "html") return useOf(parent);
      const attribute = attributeAt(parent, node);
      return !attribute || SHOWN_ATTRIBUTE.test(attribute) ? "shown" : "code";
    }
    default:
      return "either";
  }
}

/** Returns the texts that a piece of HTML shows, apart from code. */
function shownIn(source) {
  const attributes = [...source.matchAll(/([\w-]+)="([^"]*)"/g)].filter(([, name]) => SHOWN_ATTRIBUTE.test(name)).map(([, , value]) => value);
  return [...attributes, ...source.replace(/<(code|pre|kbd)\b.*?<\/\1>|&\w+;/gs, HOLE).split(/<[^>]*>/)];
}

/** Whether an expression may give a translated text. */
function isText(node) {
  if (node?.type === "ConditionalExpression") return isText(node.consequent) || isText(node.alternate);
  if (node?.type === "LogicalExpression") return isText(node.right);
  return SIGNATURES.has(node?.callee?.name) || ["sentences", "errorText"].includes(node?.callee?.name);
}

/** Makes the ESLint rule. It gives each marked text to `take`. */
const ruleFor = (take) => ({
  create({ sourceCode, report }) {
    const isExcused = (node) =>
      node.type !== "Program" && (sourceCode.getCommentsBefore(node).some(({ value }) => /^\s*untranslated\b/.test(value)) || isExcused(node.parent));
    const notes = sourceCode.getAllComments().filter(({ value }) => /^\s*Translators:/.test(value));

    function checkLiteral(node, text, use) {
      const words = text.replace(/raft-chat|https?:\/\/\S*/g, HOLE);
      if (use === "code" || !(use === "shown" ? [/[a-z]{2}/i] : PROSE).some((pattern) => pattern.test(words)) || isExcused(node)) return;
      report({ node, message: `unmarked text: ${JSON.stringify(text.replaceAll(HOLE, "…").trim().slice(0, 70))}` });
    }

    function checkMarked(node, signature) {
      const given = Object.fromEntries(signature.map((name, n) => [name, node.arguments[n]]));
      const texts = Object.fromEntries(["context", "text", "plural"].filter((name) => name in given).map((name) => [name, constantOf(given[name])]));
      if (Object.values(texts).some((text) => !text)) return report({ node, message: "a marked text must be a string literal in quotes" });
      if (given.values && given.values.type !== "ObjectExpression") return report({ node, message: "the values must be an object literal" });
      const marks = [...`${texts.text} ${texts.plural}`.matchAll(/\{(\w+)\}|<(\w+)>/g)];
      if (marks.some(([, , tag]) => tag) && !node.callee.name.includes("x")) report({ node, message: "only tx and txn take tags" });
      const listed = (names) => [...new Set(names)].filter((name) => name !== "count" || !texts.plural).sort().join(", ");
      const wanted = listed(marks.map(([, name, tag]) => name ?? tag));
      const supplied = listed(given.values?.properties.map(({ key }) => nameOf(key)));
      if (wanted !== supplied) report({ node, message: `the text needs the values {${wanted}}, but gets {${supplied}}` });
      // A note belongs to the next marked text.
      const own = notes.splice(0, notes.findLastIndex(({ range }) => range[1] <= node.range[0]) + 1);
      take({ ...texts, notes: own.map(({ value }) => value.replace("Translators:", "").replace(/\s+/g, " ").trim()) });
    }

    return {
      Literal: (node) => typeof node.value === "string" && checkLiteral(node, node.value, useOf(node)),
      TemplateLiteral(node) {
        const source = node.quasis.map(({ value }) => value.cooked ?? value.raw).join(HOLE);
        if (node.parent.tag?.name !== "html") return checkLiteral(node, source, useOf(node));
        for (const text of shownIn(source)) checkLiteral(node, text, "shown");
        node.expressions.forEach((value, n) => {
          if (/^ *\n\s*$/.test(node.quasis[n].value.raw) && isText(node.expressions[n - 1]) && isText(value)) {
            report({ node: node.quasis[n], message: "the renderer drops this line break between two texts: join them with sentences()" });
          }
        });
      },
      "CallExpression, NewExpression"(node) {
        if (SIGNATURES.has(node.callee.name)) checkMarked(node, SIGNATURES.get(node.callee.name));
        const [first] = node.arguments;
        const hasNoLocale = !first || first.name === "undefined" || first.elements?.length === 0;
        if (TAKES_LOCALE.test(nameOf(node.callee)) && hasNoLocale && nameOf(node.parent) !== "resolvedOptions") {
          report({ node, message: "this formats in the browser's language: pass `locale` from text/i18n.js" });
        }
      },
      // The linked script shares its imports, so a missing one would show only in some modules' order.
      "Program:exit"() {
        for (const { identifier: node } of sourceCode.scopeManager.globalScope.through) {
          if (SIGNATURES.has(node.name) || ["locale", "listText", "sentences", "isolated"].includes(node.name)) report({ node, message: `${node.name} is not imported` });
        }
      },
    };
  },
});

const [texts, faults] = [[], []];
for (const file of process.argv.slice(2).filter((word) => word !== "--json")) {
  const plugins = { page: { rules: { texts: ruleFor((text) => texts.push({ file, ...text })) } } };
  const reports = new Linter().verify(readFileSync(file, "utf8"), { plugins, rules: { "page/texts": "error" } }, { allowInlineConfig: false });
  faults.push(...reports.map(({ line, message }) => `${file}:${line}: ${message}`));
}
if (process.argv.includes("--json")) console.log(JSON.stringify({ texts, faults }));
else for (const fault of faults) console.log(fault);
process.exitCode = faults.length ? 1 : 0;
