"""Gives each life of a node its own copy of some packages, as a process would have."""

from __future__ import annotations

import importlib.util
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from importlib.machinery import ModuleSpec, SourceFileLoader
from operator import attrgetter
from types import CodeType, ModuleType
from typing import Any

from quorate.support.errors import UsageError

from ...event_loop.set_order import number_module
from ...event_loop.threaded.libraries import covering_names

CompiledModules = dict[str, SourceFileLoader]
"""The loaders of the modules that some life has imported, by name."""


def require_late_imports(node_class: type, packages: tuple[str, ...]) -> None:
    """Raise UsageError if the module of a class holds on to the shared copy of a package."""
    for package in packages:
        if package == "quorate" or package.partition(".")[0] in sys.stdlib_module_names:
            raise UsageError(f"`reimport` cannot name {package}, which Quorate itself uses")
    glue = sys.modules.get(node_class.__module__)
    if not packages or glue is None:
        return
    for name, value in vars(glue).items():
        is_module = isinstance(value, ModuleType)
        origin = value.__name__ if is_module else getattr(value, "__module__", "")
        if covering_names(str(origin), packages) and not covering_names(glue.__name__, packages):
            raise UsageError(
                f"all nodes would share `{name}`, which comes from a package in `reimport`: "
                "import it inside `start`"
            )


class PrivateModules:
    """The modules of one life. It is also the finder that imports them."""

    def __init__(self, packages: Sequence[str], compiled: CompiledModules) -> None:
        self._packages = tuple(packages)
        self._compiled = compiled
        self._own: dict[str, ModuleType] = {}
        similar = [name for name in list(sys.modules) if name.startswith(self._packages)]
        self._names = {name for name in similar if covering_names(name, self._packages)}

    @contextmanager
    def installed(self) -> Iterator[None]:
        """Put them into `sys.modules`, where `import` and `pickle` look."""
        shared = self._take_out()
        sys.modules.update(self._own)
        sys.meta_path.insert(0, self)
        try:
            yield
        finally:
            sys.meta_path.remove(self)
            self._own = self._take_out()
            sys.modules.update(shared)

    def _take_out(self) -> dict[str, ModuleType]:
        return {name: sys.modules.pop(name) for name in self._names if name in sys.modules}

    def own_class(self, node_class: type) -> Any:
        """The life's copy of a class. Raises UsageError if a package does not exist."""
        for package in self._packages:
            if package not in sys.modules and importlib.util.find_spec(package) is None:
                raise UsageError(f"`reimport` names {package}, which is not installed")
        if not covering_names(node_class.__module__, self._packages):
            return node_class
        return attrgetter(node_class.__qualname__)(importlib.import_module(node_class.__module__))

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Find a module as the other finders do, and note it."""
        if not covering_names(name, self._packages):
            return None
        self._names.add(name)
        if (loader := self._compiled.get(name)) is not None:
            return importlib.util.spec_from_file_location(name, loader.path, loader=loader)
        others = (finder for finder in sys.meta_path if finder is not self)
        spec = next(filter(None, (finder.find_spec(name, path, target) for finder in others)), None)
        if spec is not None and type(spec.loader) is SourceFileLoader:
            spec.loader = self._compiled[name] = _Loader(name, spec.loader.path)
        return spec


class _Loader(SourceFileLoader):
    """Compiles a file only once, and gives the objects of its classes a fixed order in sets."""

    _code: CodeType | None = None

    def get_code(self, fullname: str) -> CodeType | None:
        self._code = self._code or super().get_code(fullname)
        return self._code

    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        number_module(module)
