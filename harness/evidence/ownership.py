"""Tells the code of an implementation from that of its adapter, its spec and libraries."""

from __future__ import annotations

import gc
import sys
from collections.abc import Iterator
from functools import cached_property
from types import CodeType, FunctionType, ModuleType

from quorate.language.base.sources import class_file, source_files
from quorate.language.cpython.reachable_code import ReachableCode

from ..user_errors import is_own, uses_harness
from .modules import implementation_modules, imported_by


class ImplementationCode:
    """The code that the module of an adapter imports, or else the other classes of that module."""

    def __init__(self, adapter: ModuleType, spec: type | None) -> None:
        spec = spec or object
        self._spec = spec
        self.modules = [sys.modules[name] for name in implementation_modules(adapter)]
        self._files = {file for module in self.modules for file in source_files(module)}
        classes = [one for module in self.modules for one in _classes(module)]
        harness = {one for one in (*classes, *spec.__mro__) if one in spec.__mro__ or _adapts(one)}
        self._harness = {(class_file(one), one.__qualname__.partition(".")[0]) for one in harness}
        self._of_spec = {(class_file(one), one.__name__) for one in spec.__mro__}
        self._adapter_files = {*source_files(adapter), *map(class_file, filter(_adapts, classes))}
        for module in self.modules:
            if uses_harness(vars(module)):
                self._adapter_files.update(source_files(module))
        self._mixed = self._adapter_files | {file for file, _ in self._harness}
        self.adapter_modules = [x for x in self.modules if self._adapter_files & {*source_files(x)}]
        self._excluded = self._mixed if self._files - self._mixed else set()

    def owns(self, code: CodeType) -> bool:
        """True for code of the implementation itself."""
        return self.is_in_session(code) and not self.is_known_not_to_own(code)

    def is_in_session(self, code: CodeType) -> bool:
        """True for code of the implementation or its adapter, but for `project` and the spec."""
        if (code.co_filename, code.co_qualname.partition(".")[0]) in self._of_spec:
            return False
        is_known = code.co_filename in self._files or is_own(code.co_filename)
        return is_known and not (code.co_name == "project" and code.co_filename in self._mixed)

    def is_separate(self, file: str) -> bool:
        """True for a file without a session or a spec, unless only the spec has imported it."""
        return file not in self._mixed and file not in self._behind_spec

    @cached_property
    def separate_modules(self) -> list[ModuleType]:
        """The modules whose files are separate."""
        return [x for x in self.modules if all(map(self.is_separate, source_files(x)))]

    @cached_property
    def imports(self) -> set[str]:
        """The modules that those of the adapter import."""
        return {name for module in self.adapter_modules for name in imported_by(module.__name__)}

    @cached_property
    def _behind_spec(self) -> set[str]:
        module = sys.modules.get(self._spec.__module__)
        names = set(implementation_modules(module)) - self.imports if module else ()
        return {file for name in names for file in source_files(sys.modules[name])}

    def is_beside_session(self, code: CodeType) -> bool:
        """True for a function that is no part of the class of an adapter, a session or a spec."""
        return (code.co_filename, code.co_qualname.partition(".")[0]) not in self._harness

    def is_known_not_to_own(self, code: CodeType) -> bool:
        """True for code in the file of an adapter or a spec, or of their classes."""
        return code.co_filename in self._excluded or not self.is_beside_session(code)

    def is_in_spec(self, action: str) -> bool:
        """True for a method of the spec, which may be an action only with a flaw or an option."""
        return callable(getattr(self._spec, action, None))

    def defines(self, kind: type) -> bool:
        """True for a class of the implementation."""
        file = class_file(kind)
        return (file in self._files or is_own(file)) and file not in self._excluded

    def divided(self, functions: list[FunctionType]) -> tuple[list[FunctionType], ...]:
        """The functions of the implementation, and the adapter's. The spec uses none of them."""
        own = []
        adapters = []
        for function in functions:
            code = function.__code__
            if function in self._used_by_spec:
                continue
            if self.owns(code):
                own.append(function)
            elif code.co_filename in self._adapter_files and (
                self.is_in_session(code) or code.co_name == "project"
            ):
                adapters.append(function)
        return own, adapters

    @cached_property
    def functions(self) -> list[FunctionType]:
        """The functions and methods of the implementation, but for those that the spec uses."""
        return self.divided(list(reachable_functions(self.modules)))[0]

    @cached_property
    def _used_by_spec(self) -> set[FunctionType]:
        return set(ReachableCode(self._spec, ()).functions)


def reachable_functions(modules: list[ModuleType]) -> Iterator[FunctionType]:
    """Yield the functions of some modules and their classes, and what decorators have wrapped."""
    files = {file for module in modules for file in source_files(module)}
    todo = [one for module in modules for one in vars(module).values()]
    seen: dict[int, object] = {}
    while todo:
        if id(one := todo.pop()) in seen:
            continue
        seen[id(one)] = one
        kind = type(one)  # `isinstance` would run the code of a proxy
        if issubclass(kind, type):
            todo += vars(one).values() if class_file(one) in files else ()
        elif kind is FunctionType:
            yield one
            todo += gc.get_referents(*one.__closure__ or ())
        elif hasattr(kind, "__get__"):
            parts = gc.get_referents(one)
            todo += [*parts, *gc.get_referents(*(x for x in parts if type(x) is dict))]


def _classes(module: ModuleType) -> Iterator[type]:
    return (one for one in vars(module).values() if issubclass(type(one), type))


def _adapts(kind: type) -> bool:
    """True for the class of an adapter or of a session."""
    names = set(dir(kind))
    if {"control", "start"} <= names:
        return True
    if not {"project", "close"} <= names:
        return False
    # Only a session for processes can do without `apply`.
    return "apply" in names or uses_harness(vars(sys.modules.get(kind.__module__, kind)))
