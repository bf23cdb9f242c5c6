"""Which folder of the web client may import which."""

import re

from raftchat.server.drivers.web_bundle.linker import resolve
from tests.support.web_layers import CORE, WEB, features

UNLINKED = ("loading/", "vendor/", "service-worker.js", "code/worker.js")
"""The browser loads these by their addresses."""


def imports(*, with_types):
    """Return the files that each module imports, at its start or later."""
    found = {}
    for path in (*WEB.rglob("*.js"), *(WEB.glob("*.d.ts") if with_types else ())):
        if not (name := path.relative_to(WEB).as_posix()).startswith(UNLINKED):
            source = path.read_text() if with_types else re.sub(r"(?s)/\*\*\s.*?\*/", "", path.read_text())
            found[name] = {resolve(name, each) for each in re.findall(r'(?:from |import\()"(\.[^"]+)"', source)}
    return found


def layer_of(name):
    return "raftchat" if name.startswith("raftchat") else re.split("[/.]", name)[0]


def test_folders_import_only_lower_layers_and_so_have_no_cycle():
    order, found = [*CORE, *features(), "main"], imports(with_types=False)
    assert sorted({*map(layer_of, found)}) == sorted(order), "a new folder is a feature in main.js, or a layer of CORE"
    rank = {name: order.index(layer_of(name)) for name in found}
    assert [(name, target) for name in found for target in found[name] if rank[target] > rank[name]] == []


def test_only_main_imports_a_feature_and_only_its_entry_module():
    folders = features()
    from_outside = {
        (name, target)
        for name, targets in imports(with_types=True).items()
        for target in targets
        if layer_of(target) in folders and layer_of(target) != layer_of(name)
    }
    assert from_outside == {("main.js", f"{folder}/index.js") for folder in folders}


def test_every_module_is_imported_so_no_page_lacks_its_entry():
    found = imports(with_types=False)
    assert found.keys() - set().union(*found.values()) == {"main.js"}
