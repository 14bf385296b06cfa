"""Gives a new spec class the actions and variables of its processes.

Every subclass gets its own, since it may override a helper. Errors are kept until somebody checks
the class: a base may well await a helper that only its subclasses have.
"""

from __future__ import annotations

import ast
import contextlib
import inspect
import re
import sys
import typing
from collections.abc import Iterator
from functools import cached_property
from typing import Any

from quorate.support.annotations import annotations_of

from ..base.diagnostics import syntax_nodes
from ..base.kinds import Kind
from ..base.sources import module_syntax, names_in
from ..declare.declarations import InitialValue, MethodRole, marker
from ..declare.flaws import GENERATED
from ..declare.members import spec_classes, type_variables, value_of
from ..declare.processes import (
    ALL_ENDED,
    ENDED,
    EXPANSIONS,
    ProcessExpansion,
    WaitingLoop,
    expansion_of,
)
from ..values.core import Node
from .call_graph import reached
from .calls import require_right_calls
from .declaration import ProcessMethod
from .generated_source import compiled
from .graph import ControlFlowGraph
from .places import Mentions
from .source import (
    MEMBERS,
    MissingSourceError,
    ParsedFunction,
    Untranslatable,
    code,
    expression,
    name_of,
    origin,
)
from .translation import ProcessTranslator

HOOK = "crash_processes"
"""The method that `CrashRestart` calls in a crash. In a named part, it has the part's prefix."""


def expand(spec: type) -> None:
    """Translate the processes of a class."""
    made = _ProcessClassExpander(spec)
    setattr(spec, EXPANSIONS, made.expansion)
    try:
        made.install()
    except Untranslatable as error:
        made.expansion.errors.append(error.diagnostic)


class _ProcessClassExpander:
    def __init__(self, spec: type) -> None:
        self.spec = spec
        self.expansion = ProcessExpansion()
        self.classes = spec_classes(spec)
        self.inherited = [expansion_of(one) for one in self.classes[:-1]]
        self._points: dict[str, set[str]] = {}

    @cached_property
    def syntax(self) -> list[ast.AST]:
        """Every node of the modules of the class and its bases, and of what they call elsewhere."""
        found: list[ast.AST] = []
        for name in dict.fromkeys(one.__module__ for one in self.classes):
            found += syntax_nodes(module_syntax(sys.modules.get(name)))
        modules = {one.__module__ for one in self.classes}
        members = (member for one in self.classes for member in vars(one).values())
        for function in reached(members, self.spec):
            if function.__module__ not in modules:
                with contextlib.suppress(MissingSourceError):
                    found += ast.walk(ParsedFunction.read(function, None).node)
        return found

    def _moves_itself(self, name: str, declared: ProcessMethod[Any]) -> bool:
        """True if a step of a process may stop or reset its own instance."""
        names = {n for one in reached([declared], self.spec) for n in names_in(one.__code__)}
        direct = any(one.endswith((HOOK, f"{name}_stop", f"{name}_reset")) for one in names)
        return direct or (bool(names & {"stop", "reset"}) and any(map(name.endswith, names)))

    def is_rebound(self, name: str) -> bool:
        """True if some step may give an attribute another object."""
        stores = (one for one in self.syntax if type(getattr(one, "ctx", 0)) is ast.Store)
        written = {getattr(one, "attr", "") for one in stores}
        hidden = not self.syntax or "setattr" in map(name_of, self.syntax)
        generated = any(name.startswith(f"{one}_") or name == one for one in self.processes)
        lost = isinstance(value_of(self.spec, name), InitialValue)
        assigned = any(name == one or name.endswith(f"_{one}") for one in written)
        return hidden or generated or lost or assigned

    @cached_property
    def processes(self) -> dict[str, type]:
        """The processes, each with the last class that defines its name."""
        members = (item for one in self.classes for item in vars(one).items())
        names = (name for name, value in members if isinstance(value, ProcessMethod))
        return {n: next(one for one in self.spec.__mro__ if n in vars(one)) for n in names}

    def install(self) -> None:
        """Add all members."""
        for owner in (one for one in self.spec.__mro__ if one not in self.classes):
            for lost in (one for one in vars(owner).values() if isinstance(one, ProcessMethod)):
                message = f"{lost.__name__} would be ignored: {owner.__name__} is not a Spec"
                node = ParsedFunction.read(lost.function, owner).node
                raise Untranslatable(node, message, f"write {owner.__name__}(Spec)")
        mentions = Mentions(self.syntax)
        made: list[ProcessTranslator] = []
        for name, owner in self.processes.items():
            declared = vars(owner)[name]
            if inspect.isfunction(declared):
                is_async = inspect.iscoroutinefunction(declared)
                place = ParsedFunction.read(declared, owner).node if is_async else None
                message = f"{owner.__name__}.{name} overrides a process"
                raise Untranslatable(place, message, "write `@process` above it")
            if not isinstance(declared, ProcessMethod):
                message = f"{owner.__name__}.{name} hides a process"
                raise Untranslatable(None, message, "use another name")
            main = ParsedFunction.read(declared.function, owner)
            graph = ControlFlowGraph(self.spec, main, self.is_rebound, mentions)
            made.append(ProcessTranslator(name, graph, self._watched(name), self._initial(name)))
            made[-1].moves_itself = self._moves_itself(name, declared)
            self.expansion.owners[name] = owner
        for one in made:
            self._add_process(one)
        self._add_crashes(made)
        self._add_ending(made)
        require_right_calls(self.spec, self._points)

    def _watched(self, name: str) -> set[str]:
        """The names in `self.worker.NAME`, outside other classes. A part gives it a prefix."""
        own = {one.__name__ for one in self.classes}
        classes = (one for one in self.syntax if isinstance(one, ast.ClassDef))
        others = {part for one in classes if one.name not in own for part in ast.walk(one)}
        members = (o for o in self.syntax if isinstance(o, ast.Attribute) and o not in others)
        return {o.attr for o in members if f"_{name}".endswith(f"_{getattr(o.value, 'attr', ' ')}")}

    def _initial(self, name: str) -> str:
        """A spec shares its variables, and so their initial values, with its class of flaws."""
        own = (one for one in self.classes if GENERATED not in vars(one))
        plain = [one for one in own if one.__qualname__ == self.spec.__qualname__]
        with_flaws = plain and GENERATED in vars(self.spec)
        table = expansion_of(plain[-1]).tables.get(name) if with_flaws else None
        return table.initial if table else ""

    def _add_process(self, one: ProcessTranslator) -> None:
        expansion = self.expansion
        table = one.table
        expansion.tables[one.name] = table
        expansion.members |= {(one.name, member) for member in (*MEMBERS, *one.watched)}
        expansion.loops |= set(map(table.variable, one.graph.loops))
        expansion.inlined += one.graph.inlined
        expansion.primed |= {one.name} if one.is_primed else set()
        expansion.has_finally |= one.graph.has_finally
        expansion.has_limits |= one.graph.has_limits
        expansion.unwinding |= {*table.actions} if one.graph.waits_in_finally else set()
        tables = (old.tables[one.name] for old in self.inherited if one.name in old.tables)
        former = [pair for old in tables for pair in old.places.items()]
        self._points[one.name] = {place.name for _, place in (*former, *table.places.items())}
        for name, hint, value in one.variables([counter for counter, _ in former]):
            self._set(name, value, one)
            self.spec.__annotations__ = annotations_of(self.spec) | {name: hint}
            if Any in (hint, *typing.get_args(hint)[1:]):
                expansion.untyped.add(name)
        key = one.graph.parameters
        hosts = [(f"{p}up", at) for p in self._crashing for at in self._hosts(one, p)]
        expansion.hosts[one.name] = hosts
        alive = [f"{one.own}.{variable}[{key[at]}]" for variable, at in hosts]
        actions = list(one.actions(vars(expansion.owners[one.name])[one.name].kind, alive))
        methods = [*dict(actions), *one.helpers(place for _, place in former)]
        self._add_methods(one, methods, {action.name: kind for action, kind in actions})
        expansion.waiting += self._waiting_loops(one)

    def _waiting_loops(self, one: ProcessTranslator) -> Iterator[WaitingLoop]:
        calls = (o for o in self.syntax if isinstance(o, ast.Call) and (o.args[1:] or o.keywords))
        may_overflow = bool(one.noted) and any("deque" in ast.unparse(o.func) for o in calls)
        for noted in {o.keys: o for o in one.noted}.values():
            keys = one.table.variable(noted.keys)
            at = origin(noted.loop.iter)
            methods = compiled(one.loop_methods(noted), one.main, one.graph.names.enclosed)
            variables = noted.variables | ({keys} if noted.is_edited else set())
            place = at.line if at else 0, ast.unparse(noted.loop.iter)
            yield WaitingLoop(one.table, keys, variables, *place, may_overflow, **methods)

    def _add_methods(
        self, one: ProcessTranslator, methods: list[Any], kinds: dict[str, Kind]
    ) -> None:
        for name, function in compiled(methods, one.main, one.graph.names.enclosed).items():
            function.__qualname__ = f"{self.spec.__qualname__}.{name}"
            if name in kinds:
                marker(MethodRole("action", kinds[name]))(function)
            self._set(name, function, one)
        self.expansion.actions |= kinds.keys()

    def _set(self, name: str, value: object, one: ProcessTranslator) -> None:
        owners = [o for o in self.spec.__mro__ if name in (*vars(o), *annotations_of(o))]
        theirs = [o for o in owners if name not in expansion_of(o).generated]
        if name in self.expansion.generated or len(theirs) > name.endswith(HOOK):
            message = f"the process {one.name} needs the name {name}, which is taken"
            advice = "rename the attribute, the local or the point"
            raise Untranslatable(one.main.node, message, advice)
        self.expansion.generated.add(name)
        setattr(self.spec, name, value)

    @cached_property
    def _crashing(self) -> dict[str, Any]:
        """The prefix of each `CrashRestart`, with the class of the nodes that it crashes."""
        bound = type_variables(self.spec)
        found = {}
        for owner in self.classes:
            for name in vars(owner).keys() - expansion_of(owner).generated:
                if named := re.fullmatch(rf"(\w*){HOOK}", name):
                    found[named[1]] = next(iter(bound.get(owner, {}).values()), Node)
        return found

    def _hosts(self, one: ProcessTranslator, prefix: str) -> list[int]:
        """The position of the parameter that is the node on which a process runs, if it has one."""
        bound = type_variables(self.spec).get(self.expansion.owners[one.name], {})
        types = [bound.get(hint, hint) for hint in one.key_types()]
        *types, crashing = (
            Node if isinstance(t, typing.TypeVar) else t for t in (*types, self._crashing[prefix])
        )
        nodes = [at for at, t in enumerate(types) if isinstance(t, type) and issubclass(t, Node)]
        return [at for at in nodes[:1] if issubclass(types[at], crashing) or types[at] is Node]

    def _add_crashes(self, made: list[ProcessTranslator]) -> None:
        for prefix in self._crashing:
            hosted = [(one, at) for one in made for at in self._hosts(one, prefix)]
            body = [line for one, at in hosted for line in self._crashed(one, at, prefix)]
            crash = getattr(self.spec, f"{prefix}crash_node")
            if body and {"super", "crash_node", prefix + HOOK}.isdisjoint(crash.__code__.co_names):
                advice = f"call `super().{prefix}crash_node(node)`, or `self.{prefix}{HOOK}(node)`"
                message = "this crash would leave the node's processes as they are"
                raise Untranslatable(ParsedFunction.read(crash, None).node, message, advice)
            if body:
                hook: Any = code(f"def {prefix}{HOOK}(self, node): pass")[0]
                hook.body = body
                self._add_methods(hosted[0][0], [hook], {})

    def _crashed(self, one: ProcessTranslator, at: int, prefix: str) -> Iterator[ast.stmt]:
        count = len(one.graph.parameters)
        given = "node" if count == 1 else ", ".join(f"key[{n}]" for n in range(count))
        text = stop = f"self.{one.name}_stop({given})"
        if vars(self.expansion.owners[one.name])[one.name].on_crash == "restart":
            text = f"if self.{prefix}crash_stop: {stop}\nelse: self.{one.name}_reset({given})"
        if count == 1:
            yield from code(text)
            return
        loop: Any = code(f"for key in self.{one.name}_pc:\n if key[{at}] == node: pass")[0]
        loop.body[0].body = code(text)
        yield loop

    def _add_ending(self, made: list[ProcessTranslator]) -> None:
        """Add the step that PlusCal calls `Terminating`, unless some process can never end."""
        stopped = {one.name for one in made if "stop" in self._watched(one.name)}
        stopped |= {one.name for one in made for p in self._crashing if self._hosts(one, p)}
        if not made or not all(one.can_end or one.name in stopped for one in made):
            return
        every = made[0].graph.names.constant("all", all)
        tests = (
            f"{every}(self.{one.name}_pc[key] == {ENDED!r} for key in self.{one.name}_pc)"
            if one.graph.parameters
            else f"self.{one.name}_pc == {ENDED!r}"
            for one in made
        )
        action: Any = code(f"def {ALL_ENDED}(self): 'Every process has ended.'")[0]
        action.body += [made[0].guard(expression(one)) for one in tests]
        self._add_methods(made[0], [action], {ALL_ENDED: Kind.INTERNAL})
