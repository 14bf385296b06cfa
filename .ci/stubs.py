"""Shows type checkers what only import hooks know: the checkout, and the names of `moved.txt`.

A module that is or was public gets a stub if it has moved or has lost names. The stub is the
module's source, if it still has one, followed by an import of each old name from its present home.

`python .ci/stubs.py [FOLDER]` renews the `quorate-stubs` of an editable install, and the links of
`checkout_links.py`.
"""

import ast
import hashlib
import os
import runpy
import shutil
import sys
from functools import cache
from pathlib import Path
from types import SimpleNamespace

from checkout_links import ROOT, TYPING, make_links

moved = SimpleNamespace(**runpy.run_path(str(ROOT / "support" / "compatibility" / "moved.py")))
table = SimpleNamespace(**runpy.run_path(str(ROOT / "tools" / "public_modules.py")))


def stubs() -> dict[Path, str]:
    """The text of each stub, by its path below `quorate`."""
    paths = [module.path for group in table.PUBLIC.values() for module in group]
    modules = {f"quorate.{path}" for path in (*paths, *table.FORMERLY_PUBLIC)}
    packages = {name.rsplit(".", up)[0] for name in modules for up in range(1, name.count("."))}
    found = {Path("__init__.pyi"): "", Path("py.typed"): ""}
    for module in sorted(modules | packages):
        if source := _source(module):
            if module in modules and (names := _old_names(module)):
                text = source.read_text(encoding="utf-8") + _imports(module, names)
                found[source.relative_to(ROOT).with_suffix(".pyi")] = text
        else:
            path = _path(module) / "__init__" if module in packages else _path(module)
            today = moved.current(module)
            found[path.with_suffix(".pyi")] = _imports(module, _offered(today) | _old_names(today))
    return found


def _path(module: str) -> Path:
    return Path(*module.split(".")[1:])


def _source(module: str) -> Path | None:
    path = ROOT / _path(module)
    return next(filter(Path.is_file, [path / "__init__.py", path.with_suffix(".py")]), None)


@cache
def _definitions(module: str) -> dict[str, ast.stmt]:
    """The statement that defines each global of a module, imports left out."""
    source = _source(module)
    found = {}
    for node in ast.parse(source.read_bytes() if source else "").body:
        match node:
            case (
                ast.FunctionDef(name)
                | ast.AsyncFunctionDef(name)
                | ast.ClassDef(name)
                | ast.AnnAssign(ast.Name(name))
                | ast.Assign([ast.Name(name)])
            ):
                found[name] = node
    return found


def _offered(module: str) -> set[str]:
    """The names that a module defines or lists in `__all__`."""
    definitions = _definitions(module)
    names = {name for name in definitions if not name.startswith("_")}
    if "__all__" in definitions:
        names.update(ast.literal_eval(definitions["__all__"].value))
    return names


def _moved_names(module: str) -> dict[str, str]:
    """The `module:name` to which `moved.txt` leads each name that a module has lost."""
    found = {}
    for heir, listed in moved.SPLIT.get(module, ()):
        for name in listed.split(",") if listed else _offered(heir) | _old_names(heir):
            found.setdefault(name, f"{heir}:{name}")
    return found | moved.NAMES.get(module, {})


@cache
def _old_names(module: str) -> set[str]:
    return _moved_names(module).keys() - _offered(module)


def _home(module: str, name: str) -> tuple[str, str]:
    """Follow a name to the module that has it now, and to its name there."""
    module = moved.current(module)
    first, dot, rest = name.partition(".")
    if first not in _old_names(module):
        return module, name
    module, first = _moved_names(module)[first].split(":")
    return _home(module, first + dot + rest)


def _imports(module: str, names: set[str]) -> str:
    """The statements with which the stub of a module exports these names."""
    lines = ["", "# Names of earlier releases, from moved.txt."]
    for name in sorted(names):
        home, path = _home(module, name)
        first, dot, rest = path.partition(".")
        if home == module:
            lines.append(f"{name} = {path}")
        elif path == name:
            lines.append(f"from {home} import {name} as {name}")
        else:  # A stub does not export what it imports under another name.
            lines.append(f"from {home} import {first} as _old_{name}")
            lines.append(f"{name} = _old_{name}{dot}{rest}")
    if "__all__" in _definitions(module):
        lines.append(f"__all__ += {sorted(names)}")
    return "\n".join([*lines, ""])


def write_editable(folder: Path = TYPING) -> None:
    """Write `quorate-stubs` into a folder: the stubs, and links to the sources around them."""
    make_links()
    package = folder.resolve() / "quorate-stubs"
    texts = stubs()
    linked = [sorted(map(str, (ROOT / path.parent).glob("[a-z]*"))) for path in texts]
    digest = hashlib.sha256(repr((texts, linked)).encode()).hexdigest()
    stamp = package / ".digest"
    if stamp.exists() and stamp.read_text(encoding="utf-8") == digest:
        return  # Several `make` share the folder, and a type checker may be reading it.
    if package.exists():
        shutil.rmtree(package)
    for path, text in texts.items():
        (package / path).parent.mkdir(parents=True, exist_ok=True)
        (package / path).write_text(text, encoding="utf-8")
    for source in (ROOT / "moved.py", *(mark.parent for mark in ROOT.glob("*/py.typed"))):
        _link(source, package / source.name)
    stamp.write_text(digest, encoding="utf-8")


def _link(source: Path, link: Path) -> None:
    if link.is_dir():
        for entry in source.iterdir():
            _link(entry, link / entry.name)
    else:
        link.symlink_to(os.path.relpath(source, link.parent), source.is_dir())


if __name__ == "__main__":
    write_editable(*map(Path, sys.argv[1:]))
