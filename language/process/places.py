"""Tells how a process can hold on to an object while it waits: as a copy, by its place, or itself.

Holding the object itself is always right, but only CPython can run that if steps change it. A copy
and a place compile, so each is taken where a closed list of forms shows that it means the same.
"""

from __future__ import annotations

import ast
import contextlib
import copy
import dataclasses
import inspect
import re
import sys
import typing
from collections import Counter, defaultdict, deque
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from types import GenericAlias
from typing import Any

from quorate.support.annotations import annotations_of, signature_of, type_parameters

from ..base.kinds import Durability
from ..collections.collections import Map, Seq
from ..collections.frozen import MutableCollection, UniformMap
from ..cpython.object_structure import attributes_of
from ..declare.class_tests import VALUES, Source, fits
from ..declare.computed import ComputedDefault, parts_of
from ..declare.declarations import InitialValue
from ..declare.members import MISSING, evaluated, spec_classes, value_of
from ..syntax.templates import root_of
from ..syntax.wrappers import is_helper
from .awaits import assignment
from .call_graph import descendants, plain_classes, reached
from .source import (
    COMPREHENSIONS,
    SCOPES,
    MissingSourceError,
    ParsedFunction,
    ProcessScope,
    Untranslatable,
    expression,
    name_of,
    origin,
    rebuilt,
    standing_for,
    within,
)

_ABSTRACT = "builtins", "collections.abc", "types", "typing"
_DISPLAYS = ast.List, ast.Tuple, ast.Set, ast.Dict, ast.Constant, ast.BinOp, *COMPREHENSIONS[:3]
_COPYING = {"list", "tuple", "set", "frozenset", "dict", "sorted", "range", "deque", "Counter"}
_COPYING |= {"product", "combinations", "permutations", "nsmallest", "nlargest"}
_READING = {*_COPYING, "len", "sum", "min", "max", "any", "all", "bool", "choose", "is_quorum"}
_COPYING_METHODS = {"copy", "union", "intersection", "difference", "split", "most_common"}
VIEWS = {"items", "keys", "values"}
WRAPPERS = {"enumerate", "zip", "reversed", "chain", "islice", "pairwise", "zip_longest"}
_READING_METHODS = {*_COPYING_METHODS, *VIEWS, "get", "index", "count"}
_RESIZING = {"append", "appendleft", "extend", "extendleft", "insert", "rotate"}
_RESIZING |= {"pop", "popleft", "remove", "clear"}
"""The methods of a deque after which its iterators fail."""
_REFLECTING = {"setattr", "getattr", "vars", "__dict__", "attrgetter", "methodcaller"}
_OPERATIONS = ast.Compare, ast.BinOp, ast.UnaryOp, ast.Starred, ast.FormattedValue
_OPERATORS = "add|sub|mul|matmul|truediv|floordiv|mod|pow|and|or|xor|lshift|rshift"
_ITERATING = "__iter__", "__next__", "__getitem__"
_HEADS = ast.For, ast.comprehension, ast.If, ast.While, ast.Assert


class Mentions:
    """Some syntax, with the use that it makes of each name and attribute."""

    def __init__(self, nodes: Iterable[ast.AST]) -> None:
        self.nodes = list(nodes)

    @cached_property
    def parents(self) -> dict[ast.AST, ast.AST]:
        """The node above each node."""
        return {part: one for one in self.nodes for part in ast.iter_child_nodes(one)}

    @cached_property
    def functions(self) -> set[str]:
        """The names of the functions and methods that are defined here."""
        return {one.name for one in self.nodes if isinstance(one, ast.FunctionDef)}

    @cached_property
    def plain_functions(self) -> set[str]:
        """The names of the functions that are defined at the top of a module."""
        tops = (part for one in self.nodes if isinstance(one, ast.Module) for part in one.body)
        return {one.name for one in tops if isinstance(one, ast.FunctionDef)}

    @cached_property
    def has_operators(self) -> bool:
        """True if a class here defines an arithmetic operator, which may do anything."""
        return any(re.fullmatch(rf"__r?({_OPERATORS})__", one) for one in self.functions)

    def of_local(self, name: str) -> list[ast.AST]:
        """The nodes that read or bind a local."""
        fields = "id", "name", "rest"
        return [one for one in self.nodes if name in (getattr(one, f, None) for f in fields)]

    def of_attribute(self, name: str) -> list[ast.AST]:
        """The nodes that name an attribute of any object. A part gives it a prefix."""
        found = (one for one in self.nodes if isinstance(one, ast.Attribute))
        return [one for one in found if f"_{name}".endswith(f"_{one.attr}")]

    def assigned(self, node: ast.AST) -> ast.expr | None:
        """The value, if a node is the target of an assignment."""
        match self.parents.get(node):
            case ast.Assign([target], value) | ast.AnnAssign(target, _, value) if target is node:
                return value
            case ast.Tuple(targets) as whole if isinstance(row := self.assigned(whole), ast.Tuple):
                plain = ast.Starred not in map(type, (*targets, *row.elts))
                pairs = zip(targets, row.elts, strict=False)
                return next((value for one, value in pairs if plain and one is node), None)
        return None

    def only_reads(self, node: ast.AST, depth: int = 0) -> bool:
        """True if a mention neither changes nor passes on the objects `depth` look-ups below it."""
        if not isinstance(getattr(node, "ctx", ast.Load()), ast.Load):
            return False
        match above := self.parents.get(node):
            case ast.Subscript(whole, ast.Slice()) if whole is node and depth:
                return self.only_reads(above, depth)  # The copy has the same elements.
            case ast.Subscript(whole, _, context) if whole is node:
                return self.only_reads(above, depth - 1) if depth else type(context) is ast.Load
            case _ if depth or not isinstance(node, ast.expr):
                return False
            case ast.Attribute(_, method):
                called = getattr(self.parents.get(above), "func", None) is above
                return called and method in _READING_METHODS - self.functions
            case ast.Call(ast.Name("min" | "max" | "sum"), [_, _, *_]):  # It may be the result.
                return False
            case ast.Call(called):
                return name_of(called) in (_READING | WRAPPERS) - self.plain_functions
            case ast.BinOp() if self.has_operators:
                return False
        return isinstance(above, (*_OPERATIONS, *_HEADS))

    def constructs(self, node: ast.AST | None) -> bool:
        """True inside `__init__` or `@start`, if they only run before a process has the object."""
        return bool(name := self._constructor(node)) and self.runs_once(name)

    def runs_once(self, constructor: str) -> bool:
        """True if only other constructors call one by its name."""
        return all(map(self._constructor, self.of_attribute(constructor)))

    def _constructor(self, node: ast.AST | None) -> str:
        found = self.function_of(node)
        if not isinstance(found, ast.FunctionDef):
            return ""
        is_start = "start" in map(name_of, found.decorator_list)
        return found.name if found.name == "__init__" or is_start else ""

    def function_of(self, node: ast.AST | None) -> ast.AST | None:
        """The innermost function or class around a node."""
        while node is not None and not isinstance(node, SCOPES):
            node = self.parents.get(node)
        return node


class Places:
    """The expressions of one process. `spec_code` is all the syntax of its class."""

    def __init__(self, spec: type, names: ProcessScope, own: str, spec_code: Mentions) -> None:
        self._spec = spec
        self._names = names
        self.own = own
        self._code = spec_code
        self._held: dict[str, Any] = {}
        self._trusts_classes = True
        self._source: ast.expr | None = None  # of the loop at hand, which tests its class

    def certain(self) -> Places:
        """The same without trust in declared classes, which Python does not enforce."""
        made = copy.copy(self)
        made._trusts_classes = False
        return made

    @cached_property
    def _classes(self) -> list[type]:
        return plain_classes(self._spec)

    @cached_property
    def _is_opaque(self) -> bool:
        """True if code may reach an attribute without naming it."""
        names = set(map(name_of, self._code.nodes))
        names |= {getattr(one, "attr", "") for one in self._code.nodes} - {"vars"}
        patterns = (name_of(one.cls) for one in self._code.nodes if type(one) is ast.MatchClass)
        unpacked = not {one.__name__ for one in self._spec.__mro__[:-1]}.isdisjoint(patterns)
        hidden = unpacked or not self._code.runs_once("__init__")
        return not names or hidden or not names.isdisjoint(_REFLECTING)

    @cached_property
    def _shared_at_first(self) -> set[str]:
        """The attributes to which the class body gives an object that another place has, too."""
        names = {name for one in spec_classes(self._spec) for name in vars(one)}
        members = ((name, value_of(self._spec, name)) for name in names if name[:2] != "__")
        values = ((name, one) for name, one in members if not callable(one))
        parts = [
            (name, id(o))
            for name, one in values
            for o in _parts(one, self._classes, set())
            if isinstance(o, list | dict | set | deque)
        ]
        places = Counter(one for _, one in parts)
        return {name for name, one in parts if places[one] > 1}

    def class_of(self, node: ast.expr, body: Sequence[ast.stmt]) -> Any:
        """The class that the declarations give an expression in a body; MISSING if they do not."""
        hint = self._hint(node, _mentions(body), set())
        found = typing.get_origin(hint) or hint
        return found if isinstance(found, type) and found is not Any else MISSING

    def require_defined(self, cls: type, method: ast.Attribute) -> None:
        """Refuse a call if the spec uses a subclass that overrides it, and does not exist yet."""
        classes = [one for one in self._code.nodes if isinstance(one, ast.ClassDef)]
        specs = {one.__name__ for one in spec_classes(self._spec)}
        used = {name_of(part) for one in classes if one.name in specs for part in ast.walk(one)}
        known = {one.__name__ for one in (cls, *descendants(cls))}
        for one in classes:
            is_late = one.name in used - known and not known.isdisjoint(map(name_of, one.bases))
            if is_late and method.attr in (getattr(part, "name", "") for part in one.body):
                message = f"{one.name} overrides this, but is not defined yet"
                raise Untranslatable(method, message, "define it above the class")

    def is_of_own_class(self, node: ast.expr, body: Sequence[ast.stmt]) -> bool:
        """True for an object whose declared class has an iterator of its own."""
        return self._is_declared_other(node, body, Source.COLLECTION)

    def iteration_has_effects(self, node: ast.expr, body: Sequence[ast.stmt]) -> bool:
        """True if the declared class of an object may change something when it is iterated."""
        cls = self.class_of(node, body)
        classes = () if cls is MISSING else (cls, *descendants(cls))
        found = (getattr(one, name, None) for one in classes for name in _ITERATING)
        methods = [one for one in found if inspect.isfunction(one)]
        # Any library may subclass `list` with methods that have no file, as those of `Sequence`.
        declared = [getattr(cls, name, None) for name in _ITERATING]
        methods = [one for one in methods if one in declared or _has_source(one)]
        from ..cpython.guards import may_change, mutating_names  # Few specs need the plain engine.

        changing = mutating_names(reached(methods, self._spec))
        return any(may_change(ParsedFunction.read(one, None).node, changing) for one in methods)

    def _is_declared_other(self, node: ast.expr, body: Sequence[ast.stmt], kind: Source) -> bool:
        cls = self.class_of(node, body)
        return cls is not MISSING and cls.__module__ not in _ABSTRACT and not fits(cls, kind)

    @cached_property
    def has_ordered_dict(self) -> bool:
        """True if the spec's code names `OrderedDict`."""
        fields = (getattr(one, f, "") for one in self._code.nodes for f in ("id", "attr", "name"))
        return "OrderedDict" in fields

    def keeps_items(self, node: ast.expr) -> bool:
        """True for an attribute in whose object no code replaces an item or reverses the items."""
        code = self._code

        def is_harmless(one: ast.AST) -> bool:
            method = getattr(code.parents.get(one), "attr", "")
            return code.only_reads(one) or method in _RESIZING or code.constructs(one)

        uses = code.of_attribute(node.attr) if isinstance(node, ast.Attribute) else []
        return bool(uses) and not self._is_opaque and all(map(is_harmless, uses))

    def _hint(self, node: ast.expr | None, body: Mentions, open_: set[str]) -> Any:
        found: Any = MISSING
        match node:
            case ast.Name(self.own):
                found = self._spec
            case ast.Name(name) if name in self._held:
                found = self._held[name]
            case ast.Name(name) if name not in open_:
                bindings = filter(_binds, body.of_local(name))
                hints = [self._bound(one, body, open_ | {name}) for one in bindings]
                found = _common(hints)
            case ast.Attribute(inner, name):
                found = self._member(self._hint(inner, body, open_), name)
            case ast.Subscript(inner, key) if not isinstance(key, ast.Slice):
                found = _element(self._hint(inner, body, open_), keys=False)
            case ast.Call(ast.Attribute(inner, "pop" | "popleft" | "get"), [] | [_]):
                found = _element(self._hint(inner, body, open_), keys=False)
            case ast.Call(ast.Attribute(inner, "setdefault" | "get"), [_, default]):
                declared = _element(self._hint(inner, body, open_), keys=False)
                found = _manager(declared, self._hint(default, body, open_))
            case ast.Call(ast.Name("defaultdict"), [factory]):
                found = _of(defaultdict, _manager(self._names.value(factory)))
            case ast.Call(ast.Name("choose" | "min" | "max"), [inner]):
                found = _element(self._hint(inner, body, open_), keys=True)
            case ast.Call(called) if isinstance(made := self._names.value(called), type):
                found = list if made is Seq else made  # Only that of a variable gives a snapshot.
            case ast.Call(ast.Attribute(inner, name)):
                found = _manager(_result(getattr(self._hint(inner, body, open_), name, None)))
            case ast.List(items) | ast.Tuple(items):
                inner_hint = _common([self._hint(one, body, open_) for one in items])
                found = (
                    _of(list, inner_hint) if type(node) is ast.List else _of(tuple, inner_hint, ...)
                )
            case ast.ListComp():
                found = list
        return typing.get_args(found)[0] if typing.get_origin(found) is typing.Annotated else found

    def _bound(self, target: ast.AST, body: Mentions, open_: set[str]) -> Any:
        """The annotation of the value that an assignment, a loop or a pattern gives a name."""
        match body.parents.get(target):
            case ast.For(_, whole):
                return _element(self._hint(whole, body, open_), keys=True)
            case ast.MatchClass(cls) if hasattr(self._names.value(cls), "__quorate_record__"):
                return Seq  # Any collection in it is frozen.
            case ast.AnnAssign(_, hint) if (
                cls := _manager(self._names.value(hint))
            ) is not MISSING:
                return cls
        return self._hint(body.assigned(target), body, open_)

    def _member(self, owner: Any, name: str) -> Any:
        """The annotation of an attribute, or else that of the value which it first gets."""
        for cls in getattr(owner, "__mro__", ()):
            if name in (written := annotations_of(cls)):
                with contextlib.suppress(Exception):  # The front end reports it.
                    return evaluated(written[name], vars(sys.modules[cls.__module__]), vars(cls))
        value = value_of(owner, name) if isinstance(owner, type) else MISSING
        value = value.value if isinstance(value, InitialValue) else value
        if isinstance(value, ComputedDefault):
            return self._made(ast.parse(value.text, mode="eval").body)
        values = filter(None, map(self._code.assigned, self._code.of_attribute(name)))
        if value is not MISSING or owner is MISSING:
            if type(value) not in self._classes:
                return _hint_of(value)
            made = (self._names.value(one.func) for one in values if isinstance(one, ast.Call))
            return _common_base([type(value), *(one for one in made if one in self._classes)])
        return next(map(self._made, values), MISSING)

    def _made(self, node: ast.expr) -> Any:
        match node:
            case ast.DictComp(value=ast.expr() as item) | ast.ListComp(elt=item):
                return _of(dict if isinstance(node, ast.DictComp) else list, self._made(item))
        return self._hint(node, Mentions(()), set())

    def operands(
        self, node: ast.expr, body: Sequence[ast.stmt], *, is_source: bool = True
    ) -> Iterator[tuple[ast.expr, bool]]:
        """The expressions inside `enumerate` and its like; True for those that a loop runs over."""
        match node:
            case ast.Call(ast.Attribute(inner, name), []) if is_source and name in VIEWS:
                cls = self.class_of(inner, body)
                is_dict = cls is not MISSING and issubclass(cls, Mapping | Map)
                yield inner if is_dict or not self._gives_collection(name) else node, True
            case ast.Call(ast.Name(name) | ast.Attribute(attr=name), given) if (
                is_source and name in WRAPPERS and ast.Starred not in map(type, given)
            ):
                for at, one in enumerate(given):
                    is_option = bool(at) and name in ("enumerate", "islice")
                    yield from self.operands(one, body, is_source=not is_option)
                yield from ((one.value, False) for one in node.keywords)
            case _:
                yield node, is_source

    def _gives_collection(self, name: str) -> bool:
        """True if the spec's code has a method of this name that gives no view and no iterator."""
        defined = (one for one in self._code.nodes if isinstance(one, ast.FunctionDef))
        parts = [part for one in defined if one.name == name for part in ast.walk(one)]
        results = (one.value for one in parts if isinstance(one, ast.Return))
        lazy = any(isinstance(one, ast.Yield | ast.YieldFrom) for one in parts)
        return bool(parts) and not (lazy or any(map(_is_lazy, results)))

    def pinned(
        self, node: ast.expr, body: Sequence[ast.stmt], assigned: Collection[str], name: str
    ) -> tuple[list[ast.stmt], ast.expr]:
        """Statements to run now, and an expression that gives the same object at any later time.

        Meanwhile some locals are `assigned`. New locals are called after `name`.
        """
        first: list[ast.stmt] = []

        def kept(one: ast.expr, role: str) -> ast.expr:
            if isinstance(one, ast.Constant) or (name_of(one) and name_of(one) not in assigned):
                return one
            local = self._names.local((origin(one), type(one), role), f"{name}_{role}")
            self._held[local] = self._hint(one, _mentions(body), set())
            first.append(assignment(local, one))
            return standing_for(expression(local), one)

        def place(one: Any) -> ast.expr:
            if isinstance(one, ast.Attribute | ast.Subscript):
                one.value = place(one.value)
                if isinstance(one, ast.Subscript):
                    one.slice = kept(one.slice, "key")
                    if self._adds_keys(one.value, body):
                        kept(rebuilt(one), "entry")
            return typing.cast(ast.expr, one)

        found = place(rebuilt(node)) if self._stays(node, assigned) else kept(node, "object")
        return first, found

    def _adds_keys(self, node: ast.expr, body: Sequence[ast.stmt]) -> bool:
        """True for a `defaultdict`, however it is declared: a look-up in it cannot be put off."""
        name = getattr(node, "attr", "")
        value = value_of(self._spec, name)
        value = value.value if isinstance(value, InitialValue) else value
        stored = filter(None, map(self._code.assigned, self._code.of_attribute(name)))
        hints = self.class_of(node, body), _hint_of(value), *map(self._made, stored)
        return any((typing.get_origin(one) or one) is defaultdict for one in hints)

    def _stays(self, node: ast.expr, assigned: Collection[str], key: str = "") -> bool:
        """True for a place into which no step puts another object. `key` is looked up in it."""
        match node:
            case ast.Name(name):
                return name not in assigned
            case ast.Attribute(inner, name):
                stores = (one for one in self._code.of_attribute(name) if _binds(one))
                stays = self._is_plain(name, key) and all(map(self._code.constructs, stores))
                return stays and self._stays(inner, assigned)
            case ast.Subscript(ast.Attribute(_, name) as inner, at) if type(at) is not ast.Slice:
                return self._is_unchanged(name, 0) and self._stays(inner, assigned, name_of(at))
        return False

    def _is_plain(self, name: str, key: str) -> bool:
        """False for an attribute that is computed, or that a crash resets while the process waits.

        The crash of its own node resets the process too.
        """
        value = value_of(self._spec, name)
        lost = isinstance(value, InitialValue) and value.durability is Durability.VOLATILE
        if lost and [key] == [one.arg for one in self._names.main.node.args.args[1:2]]:
            losses = len(self._code.of_attribute("lose_volatile"))
            lost = losses > 1 or not hasattr(self._spec, "crash_processes")
        return not (self._is_opaque or lost or self._is_computed(name))

    def _is_computed(self, name: str) -> bool:
        """True if some class may give an attribute of this name by running code."""
        members = (vars(one).get(name) for one in (*self._spec.__mro__, *self._classes))
        own = (o for o in members if isinstance(o, property) or type(o) in self._classes)
        named = self._code.functions & {name, "__getattr__", "__getattribute__"}
        return bool(named) or any(hasattr(one, "__get__") for one in own)

    def _is_unchanged(self, name: str, depth: int) -> bool:
        """True if no step changes in place what lies `depth` look-ups below an attribute."""
        code = self._code
        return not (self._is_opaque or name in self._shared_at_first) and all(
            code.only_reads(one, depth) or (not depth and self._is_new(code.assigned(one)))
            for one in code.of_attribute(name)
        )

    def _is_new(self, node: ast.expr | None, depth: int = 0) -> bool:
        """True for an expression whose object nothing else has."""
        match node:
            case ast.Await(inner):
                return self._is_new(inner, depth)
            case ast.IfExp(_, first, second) | ast.BoolOp(_, [first, second]):
                return self._is_new(first, depth) and self._is_new(second, depth)
            case ast.Subscript(_, key):
                return isinstance(key, ast.Slice)
            case ast.Call(ast.Attribute(ast.Name(self.own), name)):
                return depth < 4 and self._gives_new(value_of(self._spec, name), depth + 1)
            case ast.Call(ast.Name("choose"), [ast.List(options) | ast.Tuple(options)]):
                return all(self._is_new(one, depth) for one in options)
            case ast.Call(called) if (found := self._names.value(called)) is not MISSING:
                if is_helper(found):
                    return depth < 4 and self._gives_new(found, depth + 1, is_method=False)
                return getattr(found, "__name__", "") in _COPYING or _is_value(found)
            case ast.Call(ast.Attribute(inner, name)):
                is_own = name in self._code.functions or self.is_of_own_class(inner, ())
                return name in _COPYING_METHODS and not is_own
        return isinstance(node, _DISPLAYS)

    def _gives_new(self, function: Any, depth: int, *, is_method: bool = True) -> bool:
        is_method &= not isinstance(function, staticmethod | classmethod)
        function = getattr(function, "fget", getattr(function, "__func__", function))
        if not inspect.isfunction(function) or inspect.isgeneratorfunction(function):
            return False
        try:
            parsed = ParsedFunction.read(function, None)
        except MissingSourceError:
            return False
        given = [*signature_of(function, follow_wrapped=False).parameters]
        inner = copy.copy(self)  # The names of the helper are not those of the process.
        inner._names = ProcessScope(parsed)
        inner._held = {}
        inner.own = given[0] if is_method and given else " "
        body = [*(assignment(one, expression(one)) for one in given), *parsed.node.body]
        returns = [one for part in body for one in within(part) if isinstance(one, ast.Return)]
        return all(
            one.value and inner._is_settled(one.value, body, (), {one.value}, depth)
            for one in returns
        )

    def is_settled(
        self, node: ast.expr, loop: ast.For, body: Sequence[ast.stmt], calls: Collection[object]
    ) -> bool:
        """True if a copy that is made before a loop gives the same elements as the object.

        `body` has the statements of its function, and of those whose `calls` lead there.
        """
        inside = {origin(part) for one in loop.body for part in ast.walk(one)}
        if any(isinstance(one, ast.Yield) for one in ast.walk(loop)):  # It runs the `with` block.
            inside = {*map(origin, _mentions(body).nodes)}
        nodes = (one for one in _mentions(body).nodes if isinstance(one, ast.Call))
        arguments = {one for call in nodes if origin(call) in calls for one in call.args}
        self._source = node
        return self._is_settled(node, body, inside, arguments, 0)

    def _is_settled(
        self,
        node: ast.expr,
        body: Sequence[ast.stmt],
        meanwhile: Collection[object],
        exempt: Collection[ast.AST],
        depth: int,
    ) -> bool:
        if self.is_out_of_reach(node, body, depth):
            return True
        match node:
            case ast.IfExp(_, first, second) | ast.BoolOp(_, [first, second]):
                parts = first, second
                return all(self._is_settled(one, body, meanwhile, exempt, depth) for one in parts)
            case ast.Name(name):
                return self._is_private(name, _mentions(body), meanwhile, exempt, depth)
        if self._is_declared_other(node, body, Source.PASSIVE) or self._adds_keys(node, body):
            return False  # A mention that only reads may change it.
        levels = 0
        while isinstance(node, ast.Subscript):
            node = node.value
            levels = levels + 1
        match node:
            case ast.Attribute(ast.Name(self.own), name):
                if isinstance(member := value_of(self._spec, name), property):
                    return not levels and depth < 4 and self._gives_new(member, depth + 1)
                return self._is_unchanged(name, levels)
            case ast.Attribute(_, name):
                return not levels and self._is_frozen_field(name, self._trusts(node))
        return False

    def is_out_of_reach(self, node: ast.expr, body: Sequence[ast.stmt], depth: int = 0) -> bool:
        """True for a constant, a new object or a value, whatever the other code does."""
        constant = self._names.value(node) is not MISSING  # No step may change it.
        return constant or self._is_new(node, depth) or self._holds_value(node, body)

    def _holds_value(self, node: ast.expr, body: Sequence[ast.stmt]) -> bool:
        """True for an expression whose class is a value. A variable of the library's keeps it."""
        cls = self.class_of(node, body)
        is_variable = name_of(getattr(node, "value", None)) == self.own
        converts = is_variable and _is_value(cls) and issubclass(cls, MutableCollection)
        return converts or (_is_value(cls) and self._trusts(node, cls))

    def _trusts(self, node: ast.expr, cls: type = tuple) -> bool:
        """True if another class than the declared one would be seen: by a store, or by the loop."""
        is_stored = name_of(root_of(node)) == self.own or issubclass(cls, MutableCollection)
        return self._trusts_classes and (is_stored or node is self._source)

    def _is_private(
        self,
        name: str,
        body: Mentions,
        meanwhile: Collection[object],
        exempt: Collection[ast.AST],
        depth: int,
    ) -> bool:
        """True for a local with objects of its own, which change only outside the loop."""

        def is_harmless(one: ast.AST) -> bool:
            above = body.parents.get(one)
            edits = isinstance(above, ast.Attribute | ast.Subscript | ast.AugAssign)
            # A bound method or an inner function may edit it at any time.
            called = getattr(body.parents.get(above or one), "func", None) is above
            later = body.function_of(one) or (isinstance(above, ast.Attribute) and not called)
            if edits and not later and origin(one) not in meanwhile:
                return True
            if _binds(one):
                return self._is_new(body.assigned(one), depth)
            return one in exempt or body.only_reads(one)

        found = body.of_local(name)
        return any(map(_binds, found)) and all(map(is_harmless, found))

    def _is_frozen_field(self, name: str, is_trusted: bool) -> bool:
        """True if all classes in the spec's modules that have this field keep a value in it."""
        modules = {sys.modules.get(one.__module__) for one in spec_classes(self._spec)}
        members = (one for module in modules if module for one in vars(module).values())
        classes = (*(o for o in members if isinstance(o, type)), *self._classes)
        owners = [one for one in classes if name in annotations_of(one)]
        frozen = (
            hasattr(one, "__quorate_record__")
            or (is_trusted and _is_value(self._member(one, name)))
            for one in owners
        )
        elsewhere = self._is_computed(name) or any(map(_binds, self._code.of_attribute(name)))
        return bool(owners) and all(frozen) and not elsewhere


def _mentions(body: Iterable[ast.stmt]) -> Mentions:
    return Mentions(part for one in body for part in ast.walk(one))


def _parts(value: object, classes: Collection[type], seen: set[int]) -> Iterator[object]:
    """A value and all inside it, also in the attributes of objects of some classes."""
    for one in parts_of(value):
        yield one
        if type(one) in classes and not dataclasses.is_dataclass(one) and id(one) not in seen:
            seen.add(id(one))
            yield from _parts(tuple(attributes_of(one).values()), classes, seen)


def _is_lazy(node: ast.expr | None) -> bool:
    called = getattr(node, "func", None)
    name = getattr(called, "attr", name_of(called))
    return isinstance(node, ast.GeneratorExp) or name in {*VIEWS, *WRAPPERS, "iter"}


def _binds(node: ast.AST) -> bool:
    return not isinstance(getattr(node, "ctx", None), ast.Load)


def _is_value(hint: Any) -> bool:
    cls = typing.get_origin(hint) or hint
    return isinstance(cls, type) and issubclass(cls, VALUES)


def _of(cls: type, *arguments: Any) -> Any:
    """The annotation of a collection. The keys of a dict are unknown."""
    return GenericAlias(cls, (MISSING,) * issubclass(cls, dict) + arguments)


def _manager(*hints: Any) -> Any:
    """The first class of a context manager. Of collections, only declared variables are trusted."""
    classes = (one for one in hints if isinstance(one, type))
    return next(
        (o for o in classes if hasattr(o, "__aenter__") or hasattr(o, "__enter__")), MISSING
    )


def _result(function: Any) -> Any:
    """The annotation of a function's result."""
    with contextlib.suppress(Exception):  # The front end reports it.
        written = inspect.unwrap(function)
        hint = evaluated(
            annotations_of(written)["return"], written.__globals__, type_parameters(written)
        )
        return typing.get_args(hint)[0] if typing.get_origin(hint) is typing.Annotated else hint
    return MISSING


def _common(hints: list[Any]) -> Any:
    """The annotation that all have, or `Seq` for any mixture of values."""
    if hints and hints.count(hints[0]) == len(hints):
        return hints[0]
    return Seq if hints and all(map(_is_value, hints)) else MISSING


def _common_base(hints: list[Any]) -> Any:
    """The first class that all derive from, other than `object`."""
    bases = getattr(hints[0], "__mro__", ())[:-1]
    shared = (one for one in bases if all(one in getattr(o, "__mro__", ()) for o in hints))
    return next(shared, MISSING)


def _element(hint: Any, *, keys: bool) -> Any:
    """The annotation of the items of a collection; of a dict, its values or its `keys`."""
    given = [one for one in typing.get_args(hint) if one is not ...]
    cls = typing.get_origin(hint)
    if not isinstance(cls, type) or not issubclass(cls, Iterable):
        return MISSING
    found = given[-1 + keys] if issubclass(cls, dict | Map) else _common(given)
    return typing.get_args(found)[0] if typing.get_origin(found) is typing.Annotated else found


def _hint_of(value: Any) -> Any:
    """The annotation of an initial value, as far as its elements show it."""
    if isinstance(value, UniformMap):
        return _of(dict, _hint_of(value.value))
    if isinstance(value, defaultdict):
        return _of(type(value), _manager(value.default_factory))
    if type(value) in (dict, list) and value:
        items = value.values() if isinstance(value, dict) else value
        hints = [_hint_of(one) for one in items if one is not None] or [type(None)]
        return _of(type(value), hints[0] if typing.get_origin(hints[0]) else _common_base(hints))
    return MISSING if value is MISSING or hasattr(value, "__get__") else type(value)


def _has_source(function: Any) -> bool:
    with contextlib.suppress(MissingSourceError):
        return bool(ParsedFunction.read(function, None))
    return False
