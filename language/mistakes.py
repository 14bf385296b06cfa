"""Ordinary mistakes in the body of a spec class, each told at the author's line with its cure.

Some leave a spec that runs, but not as it was meant: `require_no_mistakes` refuses these. Others
make a later stage fail with an error about something else: `with_causes` replaces that error.
"""

from __future__ import annotations

import ast
import inspect
import re
import sys
import typing
from collections.abc import Iterator
from dataclasses import dataclass
from functools import lru_cache
from itertools import combinations
from pathlib import Path
from typing import Any

from quorate.support.annotations import annotations_of
from quorate.support.files import lines_of
from quorate.support.suggestions import suggestion

from .base.caches import depends_on_globals
from .base.diagnostics import Code, Diagnostic, SpecErrors, read_source, syntax_tree
from .base.kinds import SourceSpan
from .base.sources import class_file
from .collections.collections import Nodes
from .declare.declarations import mark_of, require, within
from .declare.flaws import with_flaws
from .declare.parts import NamedMixin
from .declare.processes import expansion_of
from .declare.temporal import FairnessDeclaration, strong_fairness, weak_fairness
from .spec import Spec

_MODELS = Path(__file__).parent.parent / "models"
_MODULE = f"{__name__.rsplit('.', 2)[0]}.models."
_MIXINS = f"{_MODULE}environment"
_EMPTY: dict[type, str] = {set: "set()", list: "[]", dict: "{}"}


class SpecMistakes(SpecErrors):
    """Errors that are plain mistakes, so that CPython does not take the spec over."""


def require_no_mistakes(spec: type) -> None:
    """Raise SpecErrors for declarations that Python would drop or ignore in silence."""
    if found := _silent(typing.cast(Any, spec)):
        raise SpecErrors(list(found))


def with_causes(spec: type, errors: SpecErrors) -> SpecErrors:
    """The mistakes that have caused a spec's errors, if any are known; else these errors."""
    ours = [one for one in errors.diagnostics if one.span and str(_MODELS) in one.span.file]
    found: list[Diagnostic] = []
    for written in _written(spec):
        found += [*_wrong_values(spec, written), *_wrong_calls(spec, written)]
        found += [*_without_types(written), *_redeclared(spec, written)] if ours else []
    return SpecMistakes(found) if found else errors


@dataclass(frozen=True)
class _ClassSource:
    """A class of the author's, with its syntax and that of its module."""

    owner: type
    path: str
    text: str
    module: ast.Module
    node: ast.ClassDef

    def error(self, node: ast.stmt | ast.expr, message: str, advice: str) -> Diagnostic:
        line = lines_of(self.text)[node.lineno - 1].encode()
        end = node.end_col_offset if node.end_lineno == node.lineno else None
        first, last = (len(line[:offset].decode()) + 1 for offset in (node.col_offset, end))
        span = SourceSpan(self.path, node.lineno, first, node.lineno, last)
        return Diagnostic(Code.DECLARATION, message, span, advice)

    def declarations(self) -> Iterator[tuple[str, ast.Assign | ast.AnnAssign]]:
        for one in self.node.body:
            match one:
                case ast.Assign([ast.Name(name)]) | ast.AnnAssign(ast.Name(name)):
                    yield name, one

    def uses(self, name: str) -> Iterator[ast.Attribute]:
        """Each `self.name.member`."""
        for one in ast.walk(self.node):
            if isinstance(one, ast.Attribute) and ast.unparse(one.value) == f"self.{name}":
                yield one

    def value(self, node: ast.expr | None) -> object:
        """The object that a dotted name stands for in the module, whatever its type arguments."""
        match node:
            case ast.Name(name):
                return getattr(sys.modules[self.owner.__module__], name, None)
            case ast.Attribute(inner, name):
                return getattr(self.value(inner), name, None)
            case ast.Subscript(inner):
                return self.value(inner)
        return None

    def is_fairness(self, node: ast.expr | None) -> bool:
        called = self.value(node.func) if isinstance(node, ast.Call) else None
        return called is weak_fairness or called is strong_fairness


def _written(spec: type) -> Iterator[_ClassSource]:
    """The classes of a spec that are not Quorate's, and stand at the top of a file."""
    for owner in spec.__mro__:
        if not _is_spec(owner) or owner.__module__.startswith(_MODULE):
            continue
        try:
            path = class_file(owner)
            module = syntax_tree(path, text := read_source(path))
        except (OSError, TypeError, ValueError, SyntaxError):
            continue
        classes = (one for one in module.body if isinstance(one, ast.ClassDef))
        found = [one for one in classes if one.name == owner.__qualname__]
        if len(found) == 1 and getattr(sys.modules[owner.__module__], found[0].name, 0) is owner:
            yield _ClassSource(owner, path, text, module, found[0])


def _is_spec(value: object) -> bool:
    value = typing.get_origin(value) or value
    return isinstance(value, type) and issubclass(value, Spec) and value is not Spec


# Mistakes that leave a spec that runs


@depends_on_globals
@lru_cache(maxsize=64)
def _silent(spec: type) -> tuple[Diagnostic, ...]:
    marks = [mark_of(one) for owner in spec.__mro__ for one in vars(owner).values()]
    progress = any(getattr(mark.kind, "of_runs", False) for mark in marks if mark)
    found = list(_of_processes(spec))
    for written in _written(spec):
        found += [*_replaced_fairness(written), *_hidden_mixins(spec, written)]
        found += _always_true(spec, written)
        found += [*_nodes_as_value(written), *(_stray_fairness(written) if progress else ())]
    return tuple(dict.fromkeys(found))


def _of_processes(spec: type) -> Iterator[Diagnostic]:
    """Processes that cannot be translated, with or without the flaws."""
    if expansion_of(spec).tables or expansion_of(spec).errors:
        from .inference.variables import shared_locals

        for one in dict.fromkeys((spec, with_flaws(spec))):
            made = expansion_of(one)
            yield from made.errors or made.replaced_helpers() or shared_locals(one)


def _replaced_fairness(written: _ClassSource) -> Iterator[Diagnostic]:
    earlier: dict[str, ast.stmt] = {}
    for name, one in written.declarations():
        if (lost := earlier.pop(name, None)) and ast.dump(lost) != ast.dump(one):
            message = f"{name} is assigned again, so the fairness in line {lost.lineno} is lost"
            yield written.error(one, message, "give each fairness its own name")
        if written.is_fairness(one.value):
            earlier[name] = one


def _stray_fairness(written: _ClassSource) -> Iterator[Diagnostic]:
    """Fairness at the top of a module that nothing there takes up."""
    for one in written.module.body:
        if not isinstance(one, ast.Assign | ast.AnnAssign | ast.Expr):
            continue
        targets = one.targets if isinstance(one, ast.Assign) else [getattr(one, "target", None)]
        if not written.is_fairness(one.value) or isinstance(targets[0], ast.Attribute):
            continue
        names = (found for found in ast.walk(written.module) if isinstance(found, ast.Name))
        read = {found.id for found in names if isinstance(found.ctx, ast.Load)}
        if read.isdisjoint(getattr(target, "id", "") for target in targets):
            advice = f'move it into the body of {written.node.name}: `name = weak_fairness("step")`'
            yield written.error(one, "a fairness outside the class has no effect", advice)


def _hidden_mixins(spec: type, written: _ClassSource) -> Iterator[Diagnostic]:
    """Two mixins of the environment with a method of one name, such as two networks."""
    mixins = [one for one in written.owner.__mro__ if one.__module__.startswith(_MIXINS)]
    for first, second in combinations(mixins, 2):
        if any({first, second} <= {*base.__mro__} for base in written.owner.__bases__):
            continue  # They meet in another class.
        for name, step in vars(first).items():
            clash = inspect.isfunction(step) and name in vars(second)
            clash = clash and getattr(spec, name) is step and not name.startswith("_")
            if clash and "super" not in step.__code__.co_names:
                message = f"{first.__name__} hides {name}() of {second.__name__}"
                advice = f"make one a part, as in `other = part({second.__name__}[...])`"
                yield written.error(written.node, message, advice)
                return


def _nodes_as_value(written: _ClassSource) -> Iterator[Diagnostic]:
    for name, one in written.declarations():
        kind = written.value(one.value)
        nodes = isinstance(kind, type) and issubclass(kind, Nodes)
        if nodes and one.value and name.islower():
            advice = f"write `{name}: {ast.unparse(one.value)}`, with a colon"
            yield written.error(one, f"{name} is the class {ast.unparse(one.value)} itself", advice)


def _always_true(spec: type, written: _ClassSource) -> Iterator[Diagnostic]:
    """The conditions of assertions, guards and bounds that are a tuple, or a method not called."""
    methods = {name for name in dir(spec) if inspect.isfunction(inspect.getattr_static(spec, name))}
    for one in ast.walk(written.node):
        match one:
            case ast.Assert(test):
                pass
            case ast.Call(called, [test, *_]) if written.value(called) in (require, within):
                pass
            case _:
                continue
        match test:
            case ast.Tuple([_, *_]):
                yield written.error(test, "a tuple is always true", "leave out its parentheses")
            case ast.Attribute(ast.Name("self"), name) if name in methods:
                yield written.error(test, "a method is always true", f"call it: `self.{name}()`")


# Mistakes that make a later stage fail


def _wrong_values(spec: type, written: _ClassSource) -> Iterator[Diagnostic]:
    for name, one in written.declarations():
        value = getattr(spec, name, None)
        if isinstance(one, ast.AnnAssign) and isinstance(value, FairnessDeclaration):
            if not re.search(r"ClassVar|Final", ast.unparse(one.annotation)):
                message = f"the annotation makes a variable of the fairness {name}"
                yield written.error(one, message, f"write `{name} = ...`, without an annotation")
            continue
        given = one.value or getattr(one, "annotation", None)
        members = vars(mixin) if _is_spec(mixin := written.value(given)) else {}
        if given and any(inspect.isfunction(members.get(use.attr)) for use in written.uses(name)):
            advice = f"write `{name} = part({ast.unparse(given)})`"
            yield written.error(one, f"{name} names a mixin, but is no part", advice)


def _wrong_calls(spec: type, written: _ClassSource) -> Iterator[Diagnostic]:
    """Members that a part, or a collection without an annotation, does not have."""
    annotated = {name for owner in spec.__mro__ for name in annotations_of(owner)}
    for name in dir(spec):
        value = inspect.getattr_static(spec, name, None)
        if isinstance(value, NamedMixin):
            for use in (use for use in written.uses(name) if use.attr not in value.members):
                if hasattr(spec, value.prefix + use.attr):
                    continue
                known = ", ".join(sorted(value.members))
                advice = suggestion(use.attr, value.members) or f"it has {known}"
                yield written.error(use, f"the part {name} has no {use.attr!r}", advice)
        elif type(value) in _EMPTY and not value and name not in annotated:
            if re.search(rf"\.{name}\s*=[^=]", written.text):
                continue  # It may hold something else later.
            for use in (use for use in written.uses(name) if not hasattr(value, use.attr)):
                if intended := next((one for one in _EMPTY if hasattr(one, use.attr)), None):
                    kind = type(value).__name__
                    empty = _EMPTY[type(value)]
                    message = f"{name} starts as `{empty}`, a {kind}, which has no {use.attr!r}"
                    advice = f"for a {intended.__name__}, write `{name} = {_EMPTY[intended]}`"
                    yield written.error(use, message, advice)


def _without_types(written: _ClassSource) -> Iterator[Diagnostic]:
    """Generic mixins whose type of message, say, is not given."""
    given = [*written.node.bases]
    for name, one in written.declarations():
        is_part = isinstance(vars(written.owner).get(name), NamedMixin)
        if is_part and isinstance(one.value, ast.Call):
            given += one.value.args
    for node in (one for one in given if not isinstance(one, ast.Subscript)):
        variables = getattr(written.value(node), "__parameters__", ())
        if any(getattr(one, "__bound__", None) is None for one in variables):
            types = ", ".join(getattr(one.__bound__, "__name__", "YourType") for one in variables)
            message = f"{ast.unparse(node)} needs the type of what it holds"
            yield written.error(node, message, f"write `{ast.unparse(node)}[{types}]`")


def _redeclared(spec: type, written: _ClassSource) -> Iterator[Diagnostic]:
    """Variables of Quorate's classes that the author declares again, as another kind."""
    for name, one in written.declarations():
        for base in (base for base in spec.__mro__ if base.__module__.startswith(_MODULE)):
            theirs = annotations_of(base).get(name)
            own = annotations_of(written.owner).get(name, type(getattr(spec, name, None)))
            if theirs is not None and _family(theirs) not in (_family(own), None) and _family(own):
                message = f"{base.__name__} already has a variable {name}, of another type"
                yield written.error(one, message, f"use its {name}, or give yours another name")


def _family(annotation: object) -> str | None:
    """The outermost kind of a type, which may be written as text; None for a rare one."""
    text = annotation.__name__ if isinstance(annotation, type) else str(annotation)
    found = re.match(r"(?:[\w.]*Annotated\[)?(?:\w+\.)*(\w+)", text)
    word = found[1].lower() if found else ""
    word = {"map": "dict", "seq": "list"}.get(word, word)
    return word if word in ("dict", "list", "set", "bag", "int", "bool") else None
