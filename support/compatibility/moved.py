"""Keeps the old module paths and names of `moved.txt` working. Nothing in Quorate uses them."""

from __future__ import annotations

import importlib.util
import os
import sys
from collections.abc import Iterator, Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from operator import attrgetter
from types import CodeType, ModuleType
from typing import Any


def _rows() -> Iterator[tuple[str, str, str]]:
    """Yield what was, the sign of its row, and what is, with full names."""
    with open(os.path.join(os.path.dirname(__file__), "moved.txt"), encoding="utf-8") as file:
        lines = [line.split() for line in file if not line.startswith("#")]
    for old, sign, *new in filter(None, lines):
        old = f"quorate.{old}"
        if old.endswith(":"):
            new = [f"{old.removeprefix('quorate.')}*", sign, *new]
            old = f"{old}*"
            sign = "="
        if old.endswith("*"):
            for names in (one.split("=") for one in new[1:]):
                yield old[:-1] + names[0], sign, f"quorate.{new[0][:-1]}{names[-1]}"
        else:
            yield from ((old, sign, f"quorate.{one}") for one in new)


def current(name: str) -> str:
    """Return today's name of a module, which may have moved several times, or with its package."""
    if (known := _current.get(name)) is None:
        package, _, last = name.rpartition(".")
        known = _MODULES.get(name) or (f"{current(package)}.{last}" if package else name)
        known = _current[name] = name if known == name else current(known)
    return known


def _split(place: str) -> tuple[str, str]:
    module, _, name = place.partition(":")
    return current(module), name


_ROWS = list(_rows())
_MODULES = {old: new for old, sign, new in _ROWS if sign == "=" and ":" not in old}
_current: dict[str, str] = {}
for _old in sorted(_MODULES, key=len):  # `from package import module` uses the package's new name
    _package, _, _last = _old.rpartition(".")
    if (_asked := f"{current(_package)}.{_last}") != _MODULES[_old]:
        _MODULES.setdefault(_asked, _MODULES[_old])
_current.clear()
NAMES: dict[str, dict[str, str]] = {}
"""For each module, its old names and the `module:name` that each has now."""
SPLIT: dict[str, list[tuple[str, str]]] = {}
"""For each module, the modules that took over its names, each with the names if they are listed."""
for _old, _sign, _new in _ROWS:
    if _sign == ">":
        SPLIT.setdefault(current(_old), []).append(_split(_new))
    elif _sign == "=" and ":" in _old:
        NAMES.setdefault(_split(_old)[0], {})[_split(_old)[1]] = _new
_CLAIMS = [(*_split(old), current(new)) for old, sign, new in _ROWS if sign == "<"]
_CHANGED = {*NAMES, *SPLIT, *(one for old, _, new in _CLAIMS for one in (old, new))}
_PARENTS = {
    name.rsplit(".", up)[0] for name in (*_CHANGED, *_MODULES) for up in range(1, name.count("."))
}


def _exported(module: ModuleType) -> list[str]:
    """List the names for `import *`, which does not see those that `__getattr__` supplies."""
    names = {*vars(module), *NAMES.get(module.__name__, ())}
    for new, listed in SPLIT.get(module.__name__, ()):
        names.update(listed.split(",") if listed else _exported(importlib.import_module(new)))
    return sorted(name for name in names if not name.startswith("_"))


class _Package(ModuleType):
    def __setattr__(self, name: str, value: Any) -> None:
        # Importing an old module must not hide the old function of the same name.
        if not (isinstance(value, ModuleType) and f"{self.__name__}.{name}" in _MODULES):
            super().__setattr__(name, value)


def add_old_names(module: ModuleType) -> None:
    """Give a module the names that it had. A top folder, which loads before us, calls this."""
    own = vars(module).get("__getattr__")
    folders = vars(module).get("__path__", [])
    renamed = NAMES.get(module.__name__, {})

    def find(name: str) -> Any:
        if name == "__all__":
            return _exported(module)
        if name in renamed:
            source, _, path = renamed[name].partition(":")
            return attrgetter(path)(importlib.import_module(source))
        if (submodule := f"{module.__name__}.{name}") in _MODULES and submodule in sys.modules:
            return sys.modules[submodule]
        # `from package import module` asks for an attribute first.
        if not name.startswith("__") and not PathFinder.find_spec(name, folders):
            for new, _ in SPLIT.get(module.__name__, ()):
                if hasattr(home := importlib.import_module(new), name):
                    return getattr(home, name)
        if own is None:
            raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}")
        return own(name)

    vars(module)["__getattr__"] = find
    if "__all__" in vars(module):
        module.__all__.extend(renamed)
    if any(f"{module.__name__}.{name}" in _MODULES for name in renamed):
        module.__class__ = _Package


def _add_old_claims(loaded: str) -> None:
    """Make claims methods of their spec again, once both modules are there. Either comes first."""
    words = importlib.import_module("quorate.language.declare.declarations")
    for old, name, new in _CLAIMS:
        if loaded in (old, new) and (spec := vars(sys.modules.get(old, sys)).get(name)):
            claims = {
                words.given_name(claim) or key: claim
                for key, claim in vars(importlib.import_module(new)).items()
                if words.mark_of(claim) and words.subject_of(claim) == name
            }
            # Listings and results show the promises before the lemmas and witnesses.
            for key, claim in list(vars(spec).items()):
                if (mark := words.mark_of(claim)) and mark.role == "property":
                    delattr(spec, key)
                    claims.setdefault(key, claim)
            for key, claim in claims.items():
                setattr(spec, key, claim)


class _ChangedModuleLoader(SourceFileLoader):
    """Loads a module that has lost names."""

    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        add_old_names(module)
        if any(module.__name__ in row for row in _CLAIMS):
            _add_old_claims(module.__name__)


class _RemovedLoader:
    """Loads a module that no longer has a file."""

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        old = module.__name__
        new = current(module.__name__)
        if old == new:
            module.__file__ = None
            add_old_names(module)
        else:
            sys.modules[old] = importlib.import_module(new)

    def get_code(self, name: str) -> CodeType:
        """Serve `python -m` with an old name."""
        run = f"run_module({current(name)!r}, run_name='__main__', alter_sys=True)"
        code = f"from runpy import run_module; {run}" * (current(name) != name)
        return compile(code, name, "exec")


class _MovedModuleFinder:
    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if not name.startswith("quorate.") or name.count(".") == 1:
            return None
        loader: Any = _RemovedLoader()  # Importing its base class would take several milliseconds.
        if current(name) != name:
            return importlib.util.find_spec(current(name)) and ModuleSpec(name, loader)
        if name not in _CHANGED and name not in _PARENTS:
            return None
        found = PathFinder.find_spec(name, path)
        if found is None or found.origin is None:
            return ModuleSpec(name, loader, is_package=name in _PARENTS)
        if name in _CHANGED and isinstance(found.loader, SourceFileLoader):
            found.loader = _ChangedModuleLoader(name, found.origin)
        return found


sys.meta_path.insert(0, _MovedModuleFinder())
