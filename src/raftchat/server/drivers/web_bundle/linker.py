"""Links JavaScript modules into one script. Each becomes a function that runs once, in the order a browser would use.

It takes these forms, at the start of a line, and rejects other module syntax with file and line:

    import { a, b as c } from "./x.js";
    export const | function | async function | class NAME
    export { a, b as c };

`import("./x.js")` may stand anywhere. What only it needs goes into a *chunk*, a script that is loaded at that call.
While the global `$prelude` names a module, that is loaded too, and runs before the chunk.

Exports are copied, not bound, so there is no `export let` and there are no cycles. An imported name is declared for
the whole script, so no module may use a global of that name. Comments and spare white space go; nothing is renamed.
"""

from __future__ import annotations

import json
import posixpath
import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping

from rjsmin import jsmin

# Patterns are compiled at first use, not while a worker starts.
_NAME = r"[\w$]+"
_IMPORT = r'import \{([^{}]*)\} from "(\.\.?/[^"\n]+)";'
_DYNAMIC_IMPORT = r'import\("(\.\.?/[^"\n]+)"\)'
_EXPORT_LIST = r"export \{([^{}]*)\};"
_EXPORT = rf"export (?=(?:const|class|(?:async )?function\*?) ({_NAME}))"
_KEYWORD = r"(?:import|export)(?<![\w$.#]......)(?![\w$:])"
_TOP_LEVEL_AWAIT = r"(?m)^(?=\S)(?:(?!\basync\b).)*?(?<![\w$.])await\b"
# The alternatives of each repeat exclude each other, so a text that does not match fails in linear time.
_TOKEN = r"""//.*|/\*[\s\S]*?\*/|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|/|`|\{|\}"""
_TEMPLATE_TEXT = r"(?s)(?:[^`\\$]|\\.|\$(?!\{))*(`|\$\{)"
_REGEX_TEXT = r"(?:[^/\\\[\n]|\\.|\[(?:[^\]\\\n]|\\.)*\])+/"
_BEFORE_REGEX = (*"(,=:[!&|?{;>", "return", "case")
"""After anything else, a slash divides."""
_MASK = "\uffff"
"""Stands for a literal while rJSmin runs. It would take a nested template, or `/a b/` after an arrow, for code."""
_LOADER = """\
let $failures = 0;
let $styled;
function $style() {
  return ($styled ??= $styles && new Promise((onload, reject) => {
    const onerror = () => {
      link.remove();
      $styled = null;
      reject(new Error(`cannot load ${$styles}`));
    };
    const link = Object.assign(document.createElement("link"), { rel: "stylesheet", href: $styles, onload, onerror });
    document.head.append(link);
  }));
}
async function $load(name) {
  // A browser remembers an address that has failed, so the next try needs another.
  const failed = (error) => {
    $failures += 1;
    throw error;
  };
  if ($modules[name]) return $modules[name];
  const load = (address) => address && import(address + ($failures ? `?${$failures}` : ""));
  const [chunk] = await Promise.all([...[$chunks[name], globalThis.$prelude].map(load), $style()]).catch(failed);
  chunk.default($modules, $load);
  return $modules[name];
}
"""


class LinkError(Exception):
    def __init__(self, file: str, source: str, offset: int, reason: str) -> None:
        line = source.count("\n", 0, offset) + 1
        super().__init__(f"web/{file}:{line}: {reason}")


def link(
    files: Mapping[str, bytes],
    entries: Iterable[str],
    publish: Callable[[str, str], str] | None = None,
    styles: str = "",
) -> str:
    """One script that runs `entries` in order, each after the modules it imports. Raises LinkError.

    `publish(name, chunk)` returns a chunk's address, relative to the script. Without it, `import()` is rejected.
    `styles` is the address of a style sheet that each chunk waits for.
    """
    wanted: list[str] = []
    main = _Linker(files, {}, wanted if publish else None)
    for entry in entries:
        main.add(entry, ())
    chunks: dict[str, str] = {}
    while publish and wanted:
        if (name := wanted.pop()) not in chunks and name not in main.linked:
            linker = _Linker(files, dict(main.linked), wanted)
            linker.add(name, ())
            chunks[name] = publish(name, f"export default ($modules, $load) => {{\n{linker.script()}}};\n")
    tables = f"const $modules = {{}};\nconst $chunks = {json.dumps(chunks)};\nconst $styles = {json.dumps(styles)};\n"
    return minify("", tables + _LOADER) + main.script()


def minify(name: str, source: str) -> str:
    """Return a script without its comments and spare white space. Raises LinkError."""
    return _Module(name, source).minified()


def resolve(file: str, reference: str) -> str:
    """The name of the file that a relative `reference` inside `file` means."""
    return posixpath.normpath(posixpath.join(posixpath.dirname(file), reference))


class _Module:
    def __init__(self, name: str, source: str) -> None:
        self.name = name
        self.source = source
        self._literals: list[tuple[int, int]] = []
        """The start and end of each regular expression, and of each piece of a template that is no code."""
        self.code = self._without_text()
        self.exports: dict[str, str] = {}
        """Exported name → local name."""

    def error(self, offset: int, reason: str) -> LinkError:
        return LinkError(self.name, self.source, offset, reason)

    def names(self, statement: re.Match[str]) -> list[tuple[str, str]]:
        """`{ a, b as c }` → [(a, a), (b, c)]."""
        pairs = []
        for item in filter(str.strip, self.code[statement.start(1) : statement.end(1)].split(",")):
            found = re.fullmatch(rf"({_NAME})(?: as ({_NAME}))?", item.strip())
            if not found or "default" in found.groups():
                raise self.error(statement.start(), f"cannot link the name '{item.strip()}'")
            pairs.append((found[1], found[2] or found[1]))
        return pairs

    def minified(self, edits: Iterable[tuple[int, int, str]] = ()) -> str:
        """Return the module's source without its comments and spare white space, and with these edits made.

        Each edit replaces the source between a start and an end offset by a text.
        """
        masks = [(start, end, _MASK) for start, end in self._literals]
        code: list[str] = []
        copied = 0
        for start, end, text in sorted((*edits, *masks)):
            code += self.source[copied:start], text
            copied = end
        parts = jsmin("".join(code) + self.source[copied:]).split(_MASK)
        texts = [self.source[start:end] for start, end in self._literals]
        return "".join(part + text for part, text in zip(parts, [*texts, ""], strict=True))

    def _without_text(self) -> str:
        """The source with spaces in place of comments, strings, template text and regular expressions."""
        source = self.source
        tokens, template_text, regex_text = map(re.compile, (_TOKEN, _TEMPLATE_TEXT, _REGEX_TEXT))
        parts: list[str] = []
        braces: list[str] = []
        position = copied = 0
        while token := tokens.search(source, position):
            (start, position), text = token.span(), token[0]
            if text == "{":
                braces.append(text)
            elif text == "`" or (text == "}" and braces and braces.pop() == "${"):
                rest = template_text.match(source, position)
                if not rest:
                    raise self.error(start, "this template literal does not end")
                if rest[1] == "${":
                    braces.append(rest[1])
                position = rest.end()
                self._literals.append((start, position))
            elif text == "/":
                before = source[source.rfind("\n", 0, start) + 1 : start].rstrip()
                if (not before or before.endswith(_BEFORE_REGEX)) and (rest := regex_text.match(source, position)):
                    position = rest.end()
                    self._literals.append((start, position))
            if position - start > 1:
                parts += source[copied:start], " " * (position - start)
                copied = position
        return "".join(parts) + source[copied:]


class _Linker:
    def __init__(self, files: Mapping[str, bytes], linked: dict[str, _Module], wanted: list[str] | None) -> None:
        """`wanted` gets the modules that `import()` names."""
        self._files = files
        self._wanted = wanted
        self._shared: dict[str, tuple[str, str]] = {}
        """The imports that are declared once for the whole script: local name → module and exported name."""
        self.linked = linked
        self._definitions: dict[str, str] = {}
        """For each module of this script, the expression that runs it once and gives its exports."""

    def script(self) -> str:
        """Return the modules in order. Each declares its shared imports itself, which spares repeating its name."""
        shared: defaultdict[str, list[tuple[str, str]]] = defaultdict(list)
        for local, (module, public) in self._shared.items():
            shared[module].append((public, local))
        for module, names in shared.items():  # In the order of the exports, they compress best.
            order = list(self.linked[module].exports)
            shared[module] = [pair for public in order for pair in names if pair[0] == public]
        earlier = [_declaration(names, module) for module, names in shared.items() if module not in self._definitions]
        return "".join(earlier + [f"{_binding(shared[name])}{code};\n" for name, code in self._definitions.items()])

    def add(self, name: str, importers: tuple[str, ...]) -> _Module:
        if name in self.linked:
            return self.linked[name]
        module = _Module(name, self._files[name].decode())
        source = module.source
        # Only on lines without indentation. Elsewhere the browser reports it, as a syntax error.
        if found := re.search(_TOP_LEVEL_AWAIT, module.code):
            raise module.error(found.end(), "cannot link top-level await")
        imports, edits = [], []
        for keyword in re.finditer(_KEYWORD, module.code):
            start, call = keyword.start(), ""
            if self._wanted is not None and (statement := re.compile(_DYNAMIC_IMPORT).match(source, start)):
                self._wanted.append(self._target(module, statement.start(), statement[1]))
                call = f'$load("{self._wanted[-1]}")'
            elif statement := _statement(_IMPORT, source, start):
                imports.append(self._import(module, statement, (*importers, name)))
            else:
                statement = _export(module, start)
            edits.append((start, statement.end(), call))
        exports = ",".join(_property(public, local) for public, local in module.exports.items())
        # Two chunks may have the same module.
        body = f"{''.join(imports)}{module.minified(edits)}\nreturn{{{exports}}}"
        self._definitions[name] = f'$modules["{name}"]??=(()=>{{{body}}})()'
        self.linked[name] = module
        return module

    def _target(self, module: _Module, offset: int, reference: str) -> str:
        target = resolve(module.name, reference)
        if target not in self._files:
            raise module.error(offset, f"there is no file {target}")
        return target

    def _import(self, module: _Module, statement: re.Match[str], importers: tuple[str, ...]) -> str:
        target = self._target(module, statement.start(), statement[2])
        if target in importers:
            cycle = " -> ".join((*importers[importers.index(target) :], target))
            raise module.error(statement.start(), f"cannot link the import cycle {cycle}")
        exports = self.add(target, importers).exports
        names = module.names(statement)
        for public, _ in names:
            if public not in exports:
                raise module.error(statement.start(), f"{target} does not export {public}")
        # Only a name that another module has imported from elsewhere is declared inside this one.
        self._shared |= {local: (target, public) for public, local in names if local not in self._shared}
        return _declaration([pair for pair in names if self._shared[pair[1]] != (target, pair[0])], target)


def _declaration(names: list[tuple[str, str]], module: str) -> str:
    return f'{_binding(names)}$modules["{module}"];' if names else ""


def _binding(names: list[tuple[str, str]]) -> str:
    return f"const{{{','.join(_property(*pair) for pair in names)}}}=" if names else ""


def _export(module: _Module, start: int) -> re.Match[str]:
    """Record the export at `start`. Returns the part of the source to drop."""
    if statement := _statement(_EXPORT, module.source, start):
        module.exports[statement[1]] = statement[1]
    elif statement := _statement(_EXPORT_LIST, module.source, start):
        for local, public in module.names(statement):
            if re.search(rf"(?m)^(?:let|var) (?:.*[,{{\[] ?)?{re.escape(local)}(?![\w$])", module.code):
                raise module.error(start, f"cannot export the variable {local}: importers would miss its changes")
            module.exports[public] = local
    else:
        raise module.error(start, f"cannot link '{module.source[start:].splitlines()[0]}'")
    return statement


def _statement(pattern: str, source: str, start: int) -> re.Match[str] | None:
    return re.compile(f"(?m)^{pattern}").match(source, start)


def _property(key: str, value: str) -> str:
    return key if key == value else f"{key}:{value}"
