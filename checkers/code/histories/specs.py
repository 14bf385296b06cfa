"""A spec as a model: its actions are the operations. CPython runs them, so any spec will do."""

from __future__ import annotations

import dataclasses
import inspect
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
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
from quorate.language.machine import MachineStep
from quorate.language.spec import Spec
from quorate.language.spellings import table
from quorate.language.spellings.ambiguities import are_same
from quorate.language.spellings.declared import DeclaredReader, Unfit, is_of_nodes
from quorate.language.spellings.places import Place
from quorate.language.values.core import Node
from quorate.language.values.labels import Trap
from quorate.support.annotations import signature_of
from quorate.support.errors import UsageError
from quorate.support.omissions import Omission

from .history import NEVER, Operation
from .limits import HistoryBudget
from .models import NOTHING, BadOperation, Outcome, SequentialModel
from .signatures import ANY_VALUE, Signature, answers_otherwise, is_acknowledged
from .values import FALSE, SCALARS, TRUE, HashableMap, frozen, named, shown, thawed

_START = "any initial state"
_COST = 600
"""The time of an action, in steps of the kernel."""


class SpecModel(SequentialModel):
    """A spec with its parameters and flaws. Its `unlogged` actions may happen at any time.

    An event's `value` is the action's one argument, or a list or a map of several. A parameter
    `key` takes the event's key. If no action has one, each key is an instance of its own. A
    parameter `process`, or a first node that the value lacks, takes the event's process. A value
    that names no node of the spec takes an unused one, in an answer only if the return type is
    declared.

    The action's result is compared with the answer. An operation cannot take effect where a
    `require` is false, and any outcome of a `choose` may explain it. `within` and invariants are
    ignored. If an action fails or leaves a declared bound in some order, and no other order fits,
    the history is not decided.
    """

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
        self.spec = spec
        self.name = spec.__name__
        self.signatures = dict.fromkeys(
            self._rules, Signature(ANY_VALUE, ANY_VALUE)
        )  # See `admit`.
        for name in set(unlogged) - set(self.names):
            raise UsageError(f"{self.name} has no action {name} (allowed: {', '.join(self.names)})")
        self.unlogged = tuple(unlogged)
        self._keyed = any("key" in one.parameters for one in self._rules.values())
        self._silent = {name for name, one in self._rules.items() if one.is_silent}
        self._begin_history(HistoryBudget())
        self._returned: Any = None
        self._telling = {name: self._with_result(one) for name, one in self._rules.items()}
        program = self._machine.program
        self._returns = {name: rule.declared_result(program) for name, rule in self._rules.items()}
        spec_place = Place.within(program)
        self._places = {name: spec_place.of(kind) for name, kind in self._returns.items()}

    def _with_result(self, rule: ActionRule) -> ActionRule:
        def function(*arguments: Any) -> None:
            self._returned = self._machine.objects.view(plain_result(rule.function(*arguments)))

        return dataclasses.replace(rule, function=function)

    def running(self, budget: HistoryBudget) -> AbstractContextManager[object]:
        """Forget the last history. Within the context, the spec prints nothing."""
        self._begin_history(budget)
        return self._machine.entered()

    def _begin_history(self, budget: HistoryBudget) -> None:
        self._budget = budget
        self.failure = ""
        self._values = DeclaredReader()
        self._answers: dict[int, tuple[Any, Any]] = {}
        self._typed_answers: dict[tuple[str, Any], Any] = {}
        self._calls: dict[Hashable, tuple[ActionRule, Any]] = {}
        self._closures: dict[Any, list[Snapshot]] = {}
        self._known: dict[Hashable, list[Outcome]] = {}

    @contextmanager
    def admitting(self, operations: Sequence[Operation]) -> Iterator[None]:
        """Nodes go to their own names first, then to arguments, and what is left to answers."""
        nodes = {one.name: one for one in self._machine.program.hints.nodes}
        for one in self._budget.each(operations) if nodes else ():
            for text in _texts((one.process, one.key, one.value, one.result)):
                name = text if text in nodes or "_" not in text else table.model_value(text)
                if name in nodes:
                    self._values.aliases[nodes[name]] = name
        if any(node.sort.ordered for node in nodes.values()):
            self._order_nodes(operations, [node for node in nodes.values() if node.sort.ordered])
        yield
        for one in self._budget.each(operations):
            self._read_answer(one)

    def _order_nodes(self, operations: Sequence[Operation], ordered: Sequence[Node]) -> None:
        """Give ordered nodes to the history's names by their numbers. This needs all names."""
        own = self._values
        self._values = scout = DeclaredReader()
        scout.aliases.update(own.aliases)
        for step in (self.admit, self._read_answer):
            for one in self._budget.each(operations):
                with suppress(BadOperation):  # It is raised again, and then has its line.
                    step(one)
        self._values = own
        self._calls = {}
        self._typed_answers = {}
        for sort in dict.fromkeys(node.sort for node in ordered):
            own.order_aliases([node for node in ordered if node.sort == sort], scout.aliases)

    def _read_answer(self, one: Operation) -> None:
        """Read an answer by the return type, for its nodes and the spellings that need a type."""
        name = self._action(one)
        kind = self._returns.get(name, ANYTHING)
        if kind is ANYTHING or one.answered == NEVER or (name, one.result) in self._typed_answers:
            return
        if type(one.result) in SCALARS and type(kind) is not DeclaredUnion and kind.has(one.result):
            return
        self._typed_answers[name, one.result] = NOTHING
        item = self._item(one.result)
        with suppress(Exception):  # No record can be made of it, so it fits no result.
            made = self._values.read(item, kind, f"the answer of {name}")
            result = self._machine.objects.view(plain_result(made))
            if not self._values.stands_for(item, result):
                self._typed_answers[name, one.result] = result

    def _item(self, answer: Any) -> Any:
        """An answer as Python's data. A search compares it with many results."""
        if type(answer) in SCALARS:
            return answer
        if id(answer) not in self._answers:
            self._answers[id(answer)] = answer, _python(answer)  # kept, so the id stays
        return self._answers[id(answer)][1]

    def doubts(self) -> list[Omission]:
        """The values with two readings."""
        return self._values.ambiguities.omissions()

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
                item = _python(given[parameter])
                where = f"{parameter} of {name}"
                try:
                    values.append(self._values.read(item, kind, where, is_argument=True))
                except Unfit as error:
                    given_text = shown(given[parameter])
                    problem = f"{parameter} of {self.name}.{name} cannot be {given_text}"
                    reason = f": {error}" if error.args else _allowed(kind)
                    raise BadOperation(problem + reason) from None
            (binding,) = self._machine.arguments(rule).binding_of(values)
            self._calls[self.identity(one)] = self._telling[name], binding

    def require_type(self, one: Operation) -> None:
        """Only a conflict is held to the declared type: the language does not enforce it."""
        name = self._action(one)
        if one.answered == NEVER or name in self._silent or self.fits(one, True):
            return
        if self._typed_answers.get((name, one.result), NOTHING) is not NOTHING:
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
        return names[0] if lacks and is_of_nodes(parameters[names[0]]) else None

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
        if result is NOTHING:
            return True
        name = self._action(one)
        where = f"the answer of {name}"
        if self._values.stands_for(self._item(one.result), result, self._places[name], where):
            return True
        if not self._typed_answers:
            return False
        return are_same(self._typed_answers.get((name, one.result), NOTHING), result)

    def answer(self, ours: Any) -> Any:
        """A result as a value of the history."""
        if ours is NOTHING:
            return ours
        if isinstance(ours, Node):
            return frozen(self._values.aliases.get(ours, ours.name))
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
    if isinstance(value, tuple):
        return value if SCALARS.issuperset(map(type, value)) else tuple(map(_python, value))
    if isinstance(value, HashableMap):
        pairs = [_python(pair) for pair in sorted(value.pairs, key=shown)]
        return _gathered(dict, pairs, "#map")
    if isinstance(value, frozenset):
        return _gathered(frozenset, list(map(_python, value)), "#set")
    return thawed(value)


def _gathered(cls: type, items: list[Any], tag: str) -> Any:
    """A dict or a set. ITF's form stands in if Python cannot hash its keys or keep them apart."""
    with suppress(TypeError):
        if len(made := cls(items)) == len(items):
            return made
    return {tag: items}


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
    if isinstance(value, HashableMap) and table.integer(_python(value)) is not None:
        value = table.integer(_python(value))
    if isinstance(kind, DeclaredUnion):
        return any(_has_form(one, value) for one in kind.variants)
    if isinstance(kind, DeclaredRecord | DeclaredCollection | DeclaredMap):
        return isinstance(value, tuple | frozenset | HashableMap)
    if isinstance(kind, DeclaredEnum):
        forms = {type(one) for one in kind.members}
        return type(_python(value)) in forms or not forms <= {bool, type(None), int, str}
    return type(value) is int if isinstance(kind, DeclaredInt) else kind.has(_python(value))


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
