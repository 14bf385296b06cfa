"""The reference interpreter: a spec's meaning is what CPython does with the author's own class.

Every other engine is tested against this one. Nondeterminism is by re-execution: an action is run
once for each sequence of choices.
"""

from __future__ import annotations

import inspect
import math
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import product
from typing import Any, TypeVar

from ..base.failures import Disabled, LeftOut
from ..declare.declarations import (
    Condition,
    Mark,
    Run,
    choose,
    condition_of,
    is_record,
    mark_of,
    running,
)
from ..declare.members import Method
from ..evaluation.traps import unbound
from ..ir.capacity import is_open
from ..ir.nodes import Kind, TrapKind
from ..ir.types import Type, cardinality
from ..runtime.collections import Set
from ..runtime.conversion import check, freeze
from ..runtime.frozen import NoSuchIndexError
from ..schema.annotations import evaluated
from ..schema.payloads import all_facts
from ..schema.shape import Shape
from ..values.core import State, Value
from ..values.domains import is_value, values_of
from ..values.labels import Label, Transition, Trap, Trapped
from ..values.tuples import is_record_class
from . import instrumented

R = TypeVar("R")

_OF_KEYWORDS = (
    "required positional argument",
    "required keyword-only argument",
    "unexpected keyword argument",
    "got multiple values for",
    "after ** must be a mapping",
)
_OF_WRONG_KINDS = (
    "NoneType",
    ": None is not a",
    "unexpected keyword argument",
    "replace() should be called",
)
_OF_SEQUENCES = (
    "not in ",
    "be zero",
    "zip() argument",
    "extended slice",
    "must be non-negative",
    "__len__() should",
)
"""Parts of the messages with which CPython refuses an operation on a list or an iterator."""

TRIED = 1024
"""Values of an action's parameters, at most, that are all tried, whatever its guards say."""


class Reference:
    """The semantics of a shaped spec class (`semantics.Semantics`).

    `actions` gives the types of each action's parameters; `properties` and `refinements` the
    functions by name. `bindings` gives the values of an action's parameters in a state for which
    it may be enabled: asked only where there are too many to try them all. `left_out` counts the
    steps that ended at a bound of the model.
    """

    def __init__(
        self,
        shape: Shape,
        actions: Mapping[str, tuple[tuple[str, Type], ...]],
        properties: Mapping[str, Callable[..., Any]],
        refinements: Mapping[str, Callable[..., Any]],
        bindings: Callable[[str, State], Sequence[tuple[Value, ...]]],
    ) -> None:
        self._shape = shape
        self._bindings = bindings
        self._actions = actions
        self._properties = properties
        self._refinements = refinements
        self._recent: list[tuple[State, Any]] = []
        self._last_cut: tuple[State | None, list[Label]] = None, []
        self.left_out = 0

    def initial_states(self) -> list[State | Trap]:
        """The initial states: the declared values, after `start` where the spec has one."""
        return [outcome for _, outcome in self._outcomes(self._begin)]

    def _begin(self) -> State:
        live = self._shape.spec(**self._shape.parameters)
        for method in self._with_role("start"):
            method.function(live, *map(choose, self._start_values(method)))
        if all_facts(self._shape.resolver):  # Only this shape knows the variants of mixed values.
            places = map(self._shape.place, self._shape.variables)
            return tuple(map(check, live._state(), places))
        return live._state()

    def printed(self, state: State, label: Label | None) -> str:
        """The output of `print` in a step from a state or, without a label, in the start to it."""
        if self._shape.spec not in instrumented.printing:
            return ""
        with instrumented.listening() as heard:
            if label is None:
                found = any(outcome == state for _, outcome in self._outcomes(self._begin))
            else:
                found = any(step.label.is_told_as(label) for step in self._told(state, label))
            return heard.getvalue() if found else ""

    def _start_values(self, method: Method) -> Iterator[list[Value]]:
        """All values of each parameter of a `start` method."""
        resolver = self._shape.resolver.within(method.owner)
        for one in list(inspect.signature(method.function).parameters.values())[1:]:
            kind = resolver.resolve(evaluated(one.annotation, method.function.__globals__, {}))
            yield list(values_of(kind, self._shape.universe))

    def successors(self, state: State) -> list[Transition]:
        """Every enabled transition, in the order of `semantics.Semantics.successors`."""
        found: list[Transition] = []
        live, cut = self._live(state), []
        for method in self._with_role("action"):
            assert isinstance(method.mark.kind, Kind)
            for binding in self._tried(method.name, state) if method.name in self._actions else ():
                before = self.left_out
                found.extend(self._taken(method, live, [binding]))
                if self.left_out > before:
                    named = zip(dict(self._actions[method.name]), binding, strict=True)
                    cut.append(Label(method.name, method.mark.kind, tuple(named)))
        self._last_cut = state, cut
        return found

    def taken(self, state: State, label: Label) -> list[Transition]:
        """The successors with the label's action and parameters."""
        return list(self._told(state, label))

    def _told(self, state: State, label: Label) -> Iterable[Transition]:
        parameters = self._actions.get(label.action)
        if parameters is None or [n for n, _ in parameters] != [n for n, _ in label.parameters]:
            return []
        binding = tuple(value for _, value in label.parameters)
        kinds = [kind for _, kind in parameters]
        universe = self._shape.universe
        if not all(is_value(v, k, universe) for v, k in zip(binding, kinds, strict=True)):
            return []
        method = next(m for m in self._with_role("action") if m.name == label.action)
        return self._taken(method, self._live(state), [binding])

    def _taken(
        self, method: Method, before: Any, bindings: Iterable[tuple[Value, ...]]
    ) -> Iterator[Transition]:
        """The steps of an action for some bindings; `before` is a live object in the state."""
        assert isinstance(method.mark.kind, Kind)
        parameters = self._actions[method.name]
        listed = self._shape.resolver.listed.items()
        for binding in bindings:
            if any(f is method.function and binding[at] not in ints for (f, at), ints in listed):
                continue

            def step(binding: tuple[Value, ...] = binding) -> State:
                live = before._copied()
                method.function(live, *(self._thawed(value) for value in binding))
                return live._state()  # type: ignore[no-any-return]

            named = tuple((n, v) for (n, _), v in zip(parameters, binding, strict=True))
            for choices, outcome in self._outcomes(step):
                yield Transition(Label(method.name, method.mark.kind, named, choices), outcome)

    def _tried(self, action: str, state: State) -> Iterable[tuple[Value, ...]]:
        kinds = [kind for _, kind in self._actions[action]]
        if math.prod(map(cardinality, kinds)) > TRIED or any(map(is_open, kinds)):
            return self._bindings(action, state)
        return product(*(list(values_of(kind, self._shape.universe)) for kind in kinds))

    def _thawed(self, value: Value) -> Any:
        if (place := self._shape.record_place(type(value).__name__)) and not is_record(type(value)):
            return check(value, place)
        return Set(value) if isinstance(value, frozenset) else value

    def _outcomes(
        self, run: Callable[[], State]
    ) -> Iterator[tuple[tuple[Value, ...], State | Trap]]:
        """Run once for each sequence of choices, in order; disabled runs give nothing."""
        script: list[int] = []
        while True:
            chooser = _Chooser(script)
            instrumented.discard_output()
            try:
                with running(
                    Run(chooser.choose, self._shape.record_place, self._shape.while_limits)
                ):
                    outcome: State | Trap = _trapping(run)
            except Trapped as error:
                yield tuple(chooser.chosen), error.trap
            except LeftOut:
                self.left_out += 1
            except Disabled:
                pass
            else:
                yield tuple(chooser.chosen), outcome
            if not chooser.advance():
                return
            script = chooser.script

    def cut(self, state: State) -> list[Label]:
        """The steps that end at a bound of the model; free right after `successors(state)`."""
        if self._last_cut[0] is not state:
            self.successors(state)
        return list(self._last_cut[1])

    def holds(
        self,
        property_name: str,
        state: State,
        after: State | None = None,
        *,
        arguments: tuple[Value, ...] = (),
    ) -> bool:
        """The predicate of a property; `after` for step properties."""
        function = self._properties[property_name]
        states = [state] if after is None else [state, after]
        value = self._evaluated(lambda: function(*map(self._live, states), *arguments))
        return bool(value) or hasattr(function, "only_asserts")  # set by the front end

    def demands(
        self, property_name: str, state: State, *, arguments: tuple[Value, ...] = ()
    ) -> bool:
        """The `when` of a property."""
        function = self._properties[property_name]
        given = dict(zip(_parameter_names(function), arguments, strict=False))
        return self._met(property_mark(function).when, state, given)

    def settled(self, property_name: str, state: State) -> bool:
        """The `once` of a claim of progress."""
        return self._met(property_mark(self._properties[property_name]).once, state, {})

    def _met(self, condition: Condition | None, state: State, given: Mapping[str, Value]) -> bool:
        found = None if condition is None else condition_of(self._shape.spec, condition)
        if found is None:
            return True
        function, _ = found
        arguments = [given[name] for name in _parameter_names(function)]
        return self._evaluated(lambda: bool(function(self._live(state), *arguments)))

    def allowed(self, state: State) -> bool:
        """The state constraint; True where there is none."""
        methods = self._with_role("constraint")
        return self._evaluated(lambda: all(m.function(self._live(state)) for m in methods))

    def abstract(self, refinement_name: str, state: State) -> State:
        """The abstract spec's state that a state is mapped to."""
        function = self._refinements[refinement_name]
        live = self._evaluated(lambda: function(self._live(state)))
        return live._state()  # type: ignore[no-any-return]

    def _evaluated(self, run: Callable[[], R]) -> R:
        return _without_choices(self._shape, run)

    def _live(self, state: State) -> Any:
        """A new live object. Copying one is faster than checking the same state's bounds again."""
        live = next((made for known, made in self._recent if known is state), None)
        if live is None:
            live = self._shape.spec._from_state(self._shape, state)
            self._recent = [(state, live), *self._recent[:3]]
        return live._copied()

    def _with_role(self, role: str) -> list[Method]:
        return [method for method in self._shape.methods if method.mark.role == role]


def mapped(shape: Shape, refinement_name: str, state: State) -> tuple[Shape, State]:
    """Apply a refinement mapping; return the abstract spec's shape and state. Raises `Trapped`."""
    function = next(one.function for one in shape.methods if one.name == refinement_name)
    live = _without_choices(shape, lambda: function(shape.spec._from_state(shape, state)))
    return live._Spec__shape, live._state()


def _without_choices(shape: Shape, run: Callable[[], R]) -> R:
    def no_choice(options: list[Any]) -> Any:
        raise TypeError("choose() belongs in an action or in start")

    with running(Run(no_choice, shape.record_place, shape.while_limits)):
        return _trapping(run)


def _parameter_names(function: Callable[..., Any]) -> tuple[str, ...]:
    """The parameters after the spec."""
    return function.__code__.co_varnames[1 : function.__code__.co_argcount]


class _Chooser:
    """Follows a script of choices, then takes first options, and knows the next script."""

    def __init__(self, script: list[int]) -> None:
        self.script = list(script)
        self.sizes: list[int] = []
        self.chosen: list[Value] = []

    def choose(self, options: list[Any]) -> Any:
        position = len(self.sizes)
        if position == len(self.script):
            self.script.append(0)
        self.sizes.append(len(options))
        picked = options[self.script[position]]
        self.chosen.append(freeze(picked))
        return picked

    def advance(self) -> bool:
        """Move to the next script in order; False after the last."""
        del self.script[len(self.sizes) :]
        while self.script:
            self.script[-1] += 1
            if self.script[-1] < self.sizes[len(self.script) - 1]:
                return True
            self.script.pop()
        return False


def _trapping(run: Callable[[], R]) -> R:
    """Run, with CPython's own failures of partial operations turned into traps."""
    try:
        return run()
    except Trapped:
        raise
    except ZeroDivisionError:
        raise Trapped(Trap(TrapKind.DIVISION, "division", "division by zero")) from None
    except NoSuchIndexError as error:
        raise Trapped(Trap(TrapKind.INDEX, error.subject, str(error))) from None
    except KeyError as error:  # of a built-in dict or set
        message = f"there is no key {error} (KeyError)"
        raise Trapped(Trap(TrapKind.MISSING, "key", message)) from None
    except IndexError as error:  # of a built-in tuple or list
        raise Trapped(Trap(TrapKind.INDEX, str(error).split()[0], str(error))) from None
    except TypeError as error:
        if any(text in str(error) for text in (*_OF_WRONG_KINDS, *_OF_KEYWORDS)):
            raise Trapped(Trap(TrapKind.NARROW, "None", str(error))) from None
        if not str(error).startswith("reduce() of empty"):
            raise
        raise Trapped(Trap(TrapKind.INDEX, "list", str(error))) from None
    except NameError as error:
        if "not associated with a value" not in str(error):
            raise
        raise Trapped(unbound(str(error).split("'")[1])) from None
    except StopIteration:
        raise Trapped(Trap(TrapKind.INDEX, "next", "next() finds no element")) from None
    except ValueError as error:
        if any(text in str(error) for text in _OF_SEQUENCES):
            raise Trapped(Trap(TrapKind.INDEX, "list", str(error))) from None
        if str(error).startswith(("invalid literal", "substring")):
            raise Trapped(Trap(TrapKind.INDEX, "string", str(error))) from None
        if " is not a valid " in str(error):  # of an enumeration
            raise Trapped(Trap(TrapKind.INDEX, str(error).split()[-1], str(error))) from None
        if "values to unpack" in str(error):
            raise Trapped(Trap(TrapKind.INDEX, "unpacking", str(error))) from None
        if "empty" not in str(error):
            raise
        fold = str(error).partition("(")[0]
        raise Trapped(Trap(TrapKind.EMPTY, fold, f"the {fold}imum of nothing")) from None
    except AttributeError as error:
        if is_record_class(type(error.obj)):  # another variant of a union
            raise Trapped(Trap(TrapKind.NARROW, "None", str(error))) from None
        if "'NoneType'" not in str(error):
            raise
        raise Trapped(Trap(TrapKind.NARROW, "None", f"None has no value here: {error}")) from None


def property_mark(function: Callable[..., Any]) -> Mark:
    """The mark of a property function; TypeError for any other function."""
    mark = mark_of(function)
    if mark is None or mark.role != "property":
        raise TypeError(f"{getattr(function, '__name__', function)!r} is not a property")
    return mark
