"""A spec as a model: its actions are the operations. CPython runs them, so any spec will do."""

from __future__ import annotations

import dataclasses
import inspect
import json
from collections import defaultdict
from collections.abc import (
    Callable,
    Collection,
    Hashable,
    Iterable,
    Iterator,
    Mapping,
    Sequence,
)
from contextlib import AbstractContextManager, contextmanager, suppress
from enum import Enum
from typing import Any

from quorate.language.cpython.declared_types import (
    ANYTHING,
    DeclaredCollection,
    DeclaredEnum,
    DeclaredInt,
    DeclaredMap,
    DeclaredRecord,
    DeclaredType,
    DeclaredUnion,
)
from quorate.language.cpython.machine import SpecMachine
from quorate.language.cpython.rules import ActionRule
from quorate.language.cpython.snapshots import Snapshot
from quorate.language.cpython.views import plain_result
from quorate.language.cpython_fallback import machine_of
from quorate.language.declare.members import evaluated
from quorate.language.machine import MachineStep
from quorate.language.spec import Spec
from quorate.language.values.core import Node
from quorate.language.values.labels import Trap
from quorate.support.annotations import annotations_of, signature_of
from quorate.support.errors import UsageError

from .history import NEVER, Operation
from .limits import HistoryBudget
from .models import NOTHING, BadOperation, Outcome, SequentialModel
from .signatures import ANY_VALUE, Signature, answers_otherwise, is_acknowledged
from .values import FALSE, TRUE, HashableMap, StrictEqualityValue, frozen, named, shown, thawed

Pairs = Collection[tuple[Any, Any]]

_START = "any initial state"
_COST = 600
"""The time of an action, in steps of the kernel."""


class SpecModel(SequentialModel):
    """A spec with its parameters and flaws. Its `unlogged` actions may happen at any time."""

    initial = _START

    def __init__(
        self,
        spec: type[Spec],
        parameters: Mapping[str, Any] | None = None,
        flaws: Sequence[str] = (),
        unlogged: Sequence[str] = (),
    ) -> None:
        """Raises UsageError, SpecErrors."""
        self._machine: SpecMachine = machine_of(spec, parameters or {}, tuple(flaws))
        self._rules = self._machine.rules.actions
        self.name = spec.__name__
        self.signatures = dict.fromkeys(
            self._rules, Signature(ANY_VALUE, ANY_VALUE)
        )  # See `admit`.
        for name in set(unlogged) - set(self.names):
            raise UsageError(f"{self.name} has no action {name} (allowed: {', '.join(self.names)})")
        self.unlogged = tuple(unlogged)
        self._keyed = any("key" in one.parameters for one in self._rules.values())
        self._silent = {name for name, one in self._rules.items() if one.is_silent}
        self._budget = HistoryBudget()
        self._nodes: dict[Node, Any] = {}
        self._calls: dict[Hashable, tuple[ActionRule, Any]] = {}
        self._closures: dict[Any, list[Snapshot]] = {}
        self._known: dict[Hashable, list[Outcome]] = {}
        self._returned: Any = None
        self._telling = {name: self._with_result(one) for name, one in self._rules.items()}
        self._returns = {name: self._declared_result(one) for name, one in self._rules.items()}

    def _declared_result(self, rule: ActionRule) -> DeclaredType:
        written = inspect.unwrap(rule.function)
        with suppress(Exception):  # It may be missing or wrong: the language does not read it.
            hint = annotations_of(written)["return"]
            hint = evaluated(hint, written.__globals__, vars(rule.owner))
            return self._machine.program.hints.read(hint, rule.owner)
        return ANYTHING

    def _with_result(self, rule: ActionRule) -> ActionRule:
        def function(*arguments: Any) -> None:
            self._returned = self._machine.objects.view(plain_result(rule.function(*arguments)))

        return dataclasses.replace(rule, function=function)

    def running(self, budget: HistoryBudget) -> AbstractContextManager[object]:
        """Forget the last history. Within the context, the spec prints nothing."""
        self._budget = budget
        self.failure = ""
        self._nodes = {}
        self._calls = {}
        self._closures = {}
        self._known = {}
        return self._machine.entered()

    @contextmanager
    def admitting(self, operations: Sequence[Operation]) -> Iterator[None]:
        """Nodes go to their own names first, then to arguments, and what is left to answers."""
        nodes = {one.name: one for one in self._machine.program.hints.nodes}
        for one in self._budget.each(operations) if nodes else ():
            for text in _texts((one.process, one.key, one.value, one.result)):
                if text in nodes:
                    self._nodes[nodes[text]] = text
        yield
        for one in self._budget.each(operations):
            if len(self._nodes) < len(nodes) and one.answered != NEVER:
                with suppress(Exception):  # No record can be made of it, so it fits no result.
                    self._converted(one.result, self._returns[self._action(one)])

    def _action(self, one: Operation) -> str:
        return one.f if one.f in self._rules else one.f.replace("-", "_")

    def admit(self, one: Operation) -> None:
        """Also convert the arguments."""
        name = self._action(one)
        if name not in self._rules:
            super().admit(one)
        if name in self._silent and not is_acknowledged(one):
            problem = f"the answer is {shown(one.result)}, but {self.name}.{name} returns nothing"
            raise BadOperation(f"{problem}: let it return what clients see", answer=True)
        if self.identity(one) not in self._calls:
            rule = self._rules[name]
            given = self._arguments(self._rules[name], one)
            values = []
            for parameter, kind in rule.parameters.items():
                values.append(self._converted(given[parameter], kind))
                if values[-1] is NOTHING:
                    given_text = shown(given[parameter])
                    problem = f"{parameter} of {self.name}.{name} cannot be {given_text}"
                    raise BadOperation(problem + _allowed(kind))
            (binding,) = self._machine.arguments(rule).binding_of(values)
            self._calls[self.identity(one)] = self._telling[name], binding

    def require_type(self, one: Operation) -> None:
        """Only a conflict is held to the declared type: the language does not enforce it."""
        name = self._action(one)
        if one.answered == NEVER or name in self._silent or self.fits(one, True):
            return
        if not _has_form(self._returns[name], one.result):
            raise answers_otherwise(one, f"the return type of {self.name}.{name}")

    def unread(self, operations: Iterable[Operation]) -> Iterator[tuple[str, Operation]]:
        """The values and keys for which an action has no parameter."""
        for one in operations:
            parameters = self._rules[self._action(one)].parameters
            if self._keyed and one.key is not None and "key" not in parameters:
                yield "key", one
            taken = {self._caller(one), "key" if one.key is not None else None}
            if one.value not in (None, one.key, one.result) and parameters.keys() <= taken:
                yield "value", one

    def _caller(self, one: Operation) -> str | None:
        """The parameter that takes the process: `process`, or a first node that the value lacks."""
        parameters = self._rules[self._action(one)].parameters
        names = [name for name in parameters if name != "key"]
        if "process" in names or not names:
            return "process" if names else None
        if isinstance(one.value, HashableMap) and names[0] in dict(one.value.pairs):
            return None
        many = isinstance(one.value, tuple) and len(one.value) >= len(names)
        lacks = one.value is None if len(names) == 1 else not many
        return names[0] if lacks and _is_node(parameters[names[0]]) else None

    def _arguments(self, rule: ActionRule, one: Operation) -> dict[str, Any]:
        found = {self._caller(one) or "": one.process}
        if one.key is not None and self._keyed:
            found["key"] = one.key
        names = [name for name in rule.parameters if name not in found]
        value = one.value
        written = signature_of(rule.function).parameters
        if isinstance(value, HashableMap) and {name for name, _ in value.pairs} == {*names}:
            return found | dict(value.pairs)
        if len(names) == 1:
            lacks = value is None and written[names[0]].default is not inspect.Parameter.empty
            return found | {names[0]: frozen(written[names[0]].default) if lacks else value}
        if isinstance(value, tuple) and len(value) == len(names):
            return found | dict(zip(names, value, strict=True))
        if not names and (value is None or rule.name not in self._silent):
            return found  # Jepsen's reads may be called with any value.
        wanted = f"[{', '.join(names)}]" if names else "null"
        raise BadOperation(f"the value of {named(one.f)} is {wanted}, not {shown(value)}")

    def _converted(self, value: Any, kind: DeclaredType) -> Any:
        """The spec's value for one of the history; NOTHING if the type has none."""
        found = _python(value)
        if isinstance(kind, DeclaredUnion):
            variants = sorted(kind.variants, key=lambda one: (not one.has(found), _is_node(one)))
            tried = (self._converted(value, one) for one in variants)
            return next((one for one in tried if one is not NOTHING), NOTHING)
        if isinstance(kind, DeclaredEnum) and not kind.has(found):
            return self._member(value, kind.members)
        if isinstance(kind, DeclaredRecord) and isinstance(value, tuple | HashableMap):
            given = dict(value.pairs) if isinstance(value, HashableMap) else None
            items = [given.get(name) for name in kind.fields] if given is not None else value
            assert not isinstance(items, HashableMap)
            if len(items) != len(kind.fields):
                return NOTHING
            parts = tuple(map(self._converted, items, kind.fields.values()))
            found = NOTHING if any(one is NOTHING for one in parts) else kind.made(parts)
        elif isinstance(kind, DeclaredCollection) and isinstance(value, tuple | frozenset):
            parts = tuple(self._converted(one, kind.element) for one in value)
            found = NOTHING if any(one is NOTHING for one in parts) else kind.cls(parts)
        elif isinstance(kind, DeclaredMap) and isinstance(value, HashableMap):
            pairs = sorted(value.pairs, key=shown)
            found = {self._key(k, kind.key): self._converted(v, kind.value) for k, v in pairs}
            found = NOTHING if NOTHING in (*found, *found.values()) else found
        return found if found is not NOTHING and kind.has(found) else NOTHING

    def _key(self, key: Any, kind: DeclaredType) -> Any:
        """The spec's value for the key of a map, which JSON has made a text."""
        parsed = _parsed(key)
        found = self._converted(parsed if parsed in self._nodes.values() else key, kind)
        return self._converted(parsed, kind) if found is NOTHING else found

    def _member(self, value: Any, members: Sequence[Any]) -> Any:
        """A member by its name or value. A node stands for its name, or for any one value."""
        found = self._enumerated(value, [one for one in members if isinstance(one, Enum)])
        if found is not NOTHING or value is None or isinstance(value, StrictEqualityValue):
            return found
        nodes = [one for one in members if isinstance(one, Node)]
        own = [one for one in nodes if self._nodes.get(one, one.name) == value]
        for one in own or [one for one in nodes if one not in self._nodes]:
            self._nodes[one] = value
            return one
        return NOTHING

    def _enumerated(self, value: Any, members: Sequence[Enum]) -> Any:
        """The one member that a value names: exactly, else by its value, else in another case."""
        text = value.lower() if isinstance(value, str) else NOTHING
        found = (
            [one for one in members if one.name == value]
            or [one for one in members if self._same(one.value, value)]
            or [one for one in members if str(one.name).lower() == text]
        )
        return found[0] if found else NOTHING

    def identity(self, one: Operation) -> Hashable:
        """The process counts only for an action that takes it."""
        return one.f, one.key if self._keyed else None, one.value, self._caller(one) and one.process

    def parts(self, operations: Sequence[Operation]) -> Mapping[Any, Sequence[Operation]] | None:
        """By key, unless an action takes the key."""
        return None if self._keyed else super().parts(operations)

    def whole(self) -> SequentialModel:
        """The spec itself, if it knows of keys."""
        return self if self._keyed else super().whole()

    def outcomes(self, state: Any, one: Operation) -> list[Outcome]:
        """The steps of the action, after any unlogged ones."""
        call = self.identity(one)
        if (state, call) not in self._known:
            rule, binding = self._calls[call]
            sources = self._closure(state)
            found = [each for source in sources for each in self._taken(rule, source, binding)]
            self._known[state, call] = found
        return self._known[state, call]

    def _taken(self, rule: ActionRule, state: Snapshot, binding: Any) -> list[Outcome]:
        self._budget.spend(_COST)
        machine = self._machine
        ends = list[tuple[Any, MachineStep]]()
        machine.on_end = lambda step: ends.append((self._returned, step))
        trials = machine.objects.trials
        sampled = trials.sampled
        trials.sampled = False
        try:
            with machine.unbounded():
                fine = [self._is_state(step.target) for step in machine.taken(rule, state, binding)]
            if trials.sampled and len({(step, x) for x, step in ends}) > len({x for _, x in ends}):
                problem = f"the result of {self.name}.{rule.name} depends on the order of a set"
                self.failure = self.failure or f"{problem}: return a set, or `sorted(...)`"
        finally:
            machine.on_end = None
            trials.sampled = sampled or trials.sampled
        silent = rule.name in self._silent
        return [
            (NOTHING if silent else result, step.target)
            for result, step in ends
            if fine and self._is_state(step.target)
        ]

    def _is_state(self, target: Snapshot | Trap) -> bool:
        if isinstance(target, Trap):
            self.failure = self.failure or f"{self.name} fails in some order: {target.message}"
        return not isinstance(target, Trap)

    def _closure(self, state: Any) -> list[Snapshot]:
        """A state, and all that unlogged steps lead to."""
        if state not in self._closures:
            machine = self._machine
            rules = [self._rules[name] for name in self.unlogged]
            first = machine.initial_states() if state == _START else [state]
            found: list[Any] = list(filter(self._is_state, first))
            seen = set(found)
            for one in found if rules else ():
                self._budget.spend(_COST)
                for step in machine.steps(one, rules, lifted=self.unlogged):
                    if self._is_state(step.target) and step.target not in seen:
                        seen.add(step.target)
                        found.append(step.target)
            self._closures[state] = found
        return self._closures[state]

    def fits(self, one: Operation, result: Any) -> bool:
        """Jepsen repeats the value of a call that has succeeded: that stands for True.

        It does not if the action declares that it can return such a value itself.
        """
        if result is True and one.result == one.value and one.value not in (None, TRUE, FALSE):
            kind = self._returns[self._action(one)]
            return kind is ANYTHING or not kind.has(_python(one.result))
        return result is NOTHING or self._same(result, one.result)

    def _same(self, ours: Any, theirs: Any) -> bool:
        """True if a value of the spec is one of the history, which may lack sets and enums."""
        if isinstance(ours, Enum):
            return self._enumerated(theirs, [*type(ours).__members__.values(), ours]) is ours
        items = ours._asdict() if hasattr(ours, "_asdict") else _fields(ours)
        if items is not None and isinstance(theirs, HashableMap):
            return self._paired(items.items(), theirs.pairs, self._same_key)
        if isinstance(ours, frozenset) and isinstance(theirs, tuple | frozenset):
            return self.answer(ours) == frozenset(theirs) or self._paired(
                [(one, None) for one in ours], [(one, None) for one in theirs], self._same
            )
        if items is not None and not isinstance(ours, Mapping):
            ours = tuple(items.values())  # A record may be a list, as it may in a call.
        if isinstance(ours, tuple) and isinstance(theirs, tuple):
            return len(ours) == len(theirs) and all(map(self._same, ours, theirs))
        return bool(self.answer(ours) == theirs)

    def _same_key(self, ours: Any, theirs: Any) -> bool:
        return self._same(ours, theirs) or self._same(ours, _parsed(theirs))

    def _paired(self, ours: Pairs, theirs: Pairs, same_key: Callable[[Any, Any], bool]) -> bool:
        """True if each of our keys, with its value, has one of theirs to itself."""
        if len(ours) != len(theirs):
            return False
        left: dict[Any, list[tuple[Any, Any]]] = defaultdict(list)
        for pair in theirs:
            left[_parsed(pair[0])].append(pair)
        for key, value in ours:
            plain = isinstance(key, int | str | Node) and not isinstance(key, Enum)
            groups = [left[_parsed(self.answer(key))]] if plain else left.values()
            for group, pair in ((some, one) for some in groups for one in some):
                if same_key(key, pair[0]) and self._same(value, pair[1]):
                    group.remove(pair)
                    break
            else:
                return False
        return True

    def answer(self, ours: Any) -> Any:
        """A result as a value of the history."""
        if ours is NOTHING:
            return ours
        if isinstance(ours, Node):
            return self._nodes.get(ours, ours.name)
        if (items := _fields(ours)) is not None:
            pairs = (tuple(self.answer(x) for x in pair) for pair in items.items())
            return HashableMap(frozenset(pairs))
        if isinstance(ours, tuple | frozenset):
            parts = (self.answer(one) for one in ours)
            return tuple(parts) if isinstance(ours, tuple) else frozenset(parts)
        return frozen(ours) if isinstance(ours, int | float | str | Enum | None) else str(ours)

    def reads(self, one: Operation) -> bool:
        """Not known of an action."""
        return False

    def claim(self, one: Operation) -> str:
        """The same call with the same answer."""
        given = "" if one.value is None else f" with {shown(one.value)}"
        told = "succeeded" if is_acknowledged(one) else f"answered {shown(one.result)}"
        return f"{told}{given}"

    def describe(self, state: Any) -> str:
        """The variables."""
        if state == _START:
            return "the initial one"
        values = zip(self._machine.program.names, self._machine.objects.state(state), strict=True)
        return f"({', '.join(f'{n}={shown(self.answer(one))}' for n, one in values)})"

    def remarks(self, operations: Sequence[Operation]) -> Iterator[str]:
        """The actions that were taken not to happen."""
        called = {self._action(one) for one in operations}
        if never := [name for name in self.names if name not in (*called, *self.unlogged)]:
            yield f"never taken: {', '.join(never)}; --unlogged ACTION lets one happen unseen"


def _python(value: Any) -> Any:
    """A value of the history as a spec takes it, if no type says more."""
    if isinstance(value, HashableMap):
        return {_python(key): _python(one) for key, one in sorted(value.pairs, key=shown)}
    if isinstance(value, tuple | frozenset):
        return type(value)(map(_python, value))
    return thawed(value)


def _parsed(key: Any) -> Any:
    """The value that a key stands for, if JSON has had to write it as text."""
    with suppress(ValueError, RecursionError):
        return frozen(json.loads(key)) if isinstance(key, str) else key
    return key


def _texts(values: Iterable[Any]) -> Iterator[str]:
    """The texts among some values of the history, at any depth."""
    for one in values:
        if isinstance(one, str):
            yield one
        elif isinstance(one, tuple | frozenset | HashableMap):
            yield from _texts(one.pairs if isinstance(one, HashableMap) else one)


def _has_form(kind: DeclaredType, value: Any) -> bool:
    """False if a value is a number, text, truth value, null or collection, and the type has none.

    A value beyond a bound has the form: it is a wrong answer, and not wrong input.
    """
    if isinstance(kind, DeclaredUnion):
        return any(_has_form(one, value) for one in kind.variants)
    if isinstance(kind, DeclaredRecord | DeclaredCollection | DeclaredMap):
        return isinstance(value, tuple | frozenset | HashableMap)
    if isinstance(kind, DeclaredEnum):
        forms = {type(one) for one in kind.members}
        return type(_python(value)) in forms or not forms <= {bool, type(None), int, str}
    return type(value) is int if isinstance(kind, DeclaredInt) else kind.has(_python(value))


def _is_node(kind: DeclaredType) -> bool:
    return isinstance(kind, DeclaredEnum) and all(isinstance(one, Node) for one in kind.members)


def _fields(value: Any) -> Mapping[Any, Any] | None:
    if isinstance(value, Mapping):
        return value
    if dataclasses.is_dataclass(value) and not isinstance(value, tuple):
        return {one.name: getattr(value, one.name) for one in dataclasses.fields(value)}
    return None


def _allowed(kind: DeclaredType) -> str:
    if isinstance(kind, DeclaredInt) and kind.count < NEVER:
        return f" (allowed: {kind.low} to {kind.high}; --set changes the spec's parameters)"
    if kind.count <= 100:
        names = ", ".join(getattr(one, "name", None) or repr(one) for one in kind.values())
        return f" (allowed: {names}; --set changes the spec's parameters)"
    return ": its type is another"
