"""Declarations of a spec: parameters, flaws, initial values, bounds and method decorators.

The functions return what they are given, or a marker typed as `Any`, so that a spec is clean under
a type checker and its methods stay ordinary functions.
"""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import sys
import threading
import types
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from typing import Any, Protocol, TypeVar, cast, dataclass_transform, overload

from quorate.support.annotations import annotations_of
from quorate.support.errors import UsageError

from ..base.attributes import replaced
from ..base.failures import ActionDisabled, BeyondBound
from ..base.kinds import Durability, Kind, PropertyKind
from ..collections.frozen import EmptyCollection, FrozenSeq, MutableCollection, UniformMap, freeze
from ..values.core import order_key
from .parameter_arithmetic import ParamDefaultProxy

F = TypeVar("F", bound=Callable[..., Any])
T = TypeVar("T")

_ACTOR = "__quorate_actor__"

Condition = str | Callable[..., Any]
"""A predicate on states: a method of the spec, its name, or a function that takes the spec."""


@dataclasses.dataclass(frozen=True)
class ParameterDeclaration(ParamDefaultProxy):
    """A parameter of the spec; `default` is None where it must be given."""

    default: Any
    at_least: int | None
    at_most: int | None
    is_data: bool = False


@dataclasses.dataclass(frozen=True)
class FlawDeclaration:
    """A named departure from the correct protocol."""

    text: str


@dataclasses.dataclass(frozen=True)
class InitialValue:
    """An initial value together with what a crash leaves of the variable."""

    value: Any
    durability: Durability


@dataclasses.dataclass(frozen=True)
class IntBounds:
    """Bounds of an integer, both included."""

    low: int | str
    high: int | str


@dataclasses.dataclass(frozen=True)
class SizeBound:
    """Bounds of a collection."""

    count: int | str | None
    copies: int | str


@dataclasses.dataclass(frozen=True)
class MethodRole:
    """The role that a decorator gives to a method or to a property function."""

    role: str  # "action", "property", "refinement", "constraint", "assumption" or "start"
    kind: Kind | PropertyKind | None = None
    by: tuple[str, ...] | None = None
    repairs: bool = True
    abstract: Any = None
    when: Condition | None = None
    once: Condition | None = None
    assuming: tuple[object, ...] | None = None
    faults_stop: bool = False
    ranking: tuple[Condition, ...] = ()


def parameter(
    default: Any = None,
    *,
    at_least: int | None = None,
    at_most: int | None = None,
    data: bool = False,
) -> Any:
    """A parameter of the spec: a node set (given by its size), an int, a bool or an enumeration.

    Without a default it must be given. The bounds apply to ints and to sizes of node sets.
    `data=True` says that the members of a node set, such as keys, take no part in diagrams.
    """
    return ParameterDeclaration(default, at_least, at_most, data)


def flaw(text: str) -> Any:
    """A named flaw: False in the correct protocol. `text` says what is done wrong."""
    return FlawDeclaration(text)


def between(low: int | str, high: int | str) -> IntBounds:
    """Bound an int, both ends included.

    As in `Annotated[int, between(0, "ballots - 1")]`: a string is an expression over the int
    parameters, `len(...)` of the node sets, and `.value` of enumerations whose values are ints.

    A declared size is not enforced on the locals and helpers of a step.
    """
    return IntBounds(low, high)


def at_most(count: int | str | None = None, *, copies: int | str = 1) -> SizeBound:
    """The bounds of a collection: its elements; of a bag the distinct ones, and the copies.

    Write `Annotated[list[Job], at_most(3)]`, or an expression such as `at_most("len(nodes)")`.
    """
    return SizeBound(count, copies)


def each(value: Any) -> Any:
    """A map with the same value at every key.

    The keys are the values of their declared type. For `str`, those are all strings that the spec
    names, and an `int` needs a declared size. For other keys, write a comprehension.
    """
    return UniformMap(value)


def empty() -> Any:
    """The empty set, sequence or bag."""
    return EmptyCollection()


def durable(value: T) -> T:
    """Mark a variable as one that survives a crash; `value` is what it starts with."""
    return InitialValue(value, Durability.DURABLE)  # type: ignore[return-value]


def volatile(value: T) -> T:
    """Mark a variable as lost in a crash: `lose_volatile` sets it back to this initial value.

    `CrashRestart` resets only the crashed node's entry in a dict whose keys are nodes. For any
    other variable, call `self.lose_volatile()` in a `@crash` step of your own.
    """
    return InitialValue(value, Durability.VOLATILE)  # type: ignore[return-value]


def marker(mark: MethodRole, text: str = "") -> Callable[[F], F]:
    """A decorator that leaves a mark; `text` is its documentation."""

    def decorate(function: F | None = None, **options: object) -> F:
        if options or not isinstance(function, types.FunctionType):
            message = "the decorator of a step or claim stands alone, right above a `def`"
            raise UsageError(f"{message}: @action, say, without parentheses")
        if mark_of(function) is not None:
            message = f"{function.__name__} has two decorators of the language"
            raise UsageError(f"{message}: write a method for each")
        function.__quorate__ = mark  # type: ignore[attr-defined]
        return function

    decorate.__doc__ = text
    vars(decorate)["mark"] = mark
    return decorate


class StepDecorator(Protocol):
    """A decorator of steps: `@request`, or `@request(by="client")`."""

    @overload
    def __call__(self, function: F, /) -> F: ...

    @overload
    def __call__(self, *, by: str) -> Callable[[F], F]: ...


def _step_marker(kind: Kind, text: str) -> StepDecorator:
    """The decorator of a kind of step. `by` names a parameter or a role, for diagrams."""
    plain: Any = marker(MethodRole("action", kind), text)

    def taken_by(actor: str, function: F) -> F:
        vars(plain(function))[_ACTOR] = actor
        return function

    @functools.wraps(plain)
    def decorate(function: F | None = None, *, by: object = None, **options: object) -> Any:
        if by is None or function is not None or options:
            return plain(function, **options)
        if not (isinstance(by, str) and by.strip()):
            raise UsageError('`by` names a parameter or a role, as in @action(by="coordinator")')
        return functools.partial(taken_by, by)

    return cast("StepDecorator", decorate)


def actor_of(function: object) -> str | None:
    """The parameter or the role that takes a step, if its decorator says so."""
    return getattr(function, _ACTOR, None)


action = _step_marker(
    Kind.INTERNAL,
    "A step that a node takes by itself. Its parameters take all values of their types."
    '\n\nEach decorator of steps takes `by`, as in `@action(by="coordinator")`. That is the role or'
    " the parameter on whose lifeline diagrams draw the step, and it can also name a field of the"
    " step's message. It does not change what the spec means. Without `by`, a step is drawn at its"
    ' node, or at the subject of its docstring, as in "The coordinator tells a participant".'
    "\n\nThe arrow of a message takes its ends from fields such as `sender` and `receiver`. To"
    " choose them yourself, give the message a method `route()` that returns the two nodes.",
)
request = _step_marker(
    Kind.REQUEST,
    "A step that a client, or whoever runs the system, asks for.",
)
deliver = _step_marker(Kind.DELIVER, "A step in which a message arrives.")
drop = _step_marker(Kind.DROP, "The network loses a message.")
duplicate = _step_marker(Kind.DUPLICATE, "The network makes a copy of a message.")
timeout = _step_marker(
    Kind.TIMEOUT,
    "A timer runs out. It may at any moment, unless a guard says otherwise.",
)
crash = _step_marker(Kind.CRASH, "A node crashes: see `volatile`.")
restart = _step_marker(Kind.RESTART, "A node starts again, from what is durable.")
partition = _step_marker(Kind.PARTITION, "Nodes are cut off from others.")
heal = _step_marker(Kind.HEAL, "Nodes that were cut off are back.")

invariant = marker(
    MethodRole("property", PropertyKind.ALWAYS),
    "A method that has to be true in every reachable state.",
)
witness = marker(
    MethodRole("property", PropertyKind.SOMETIMES),
    "A method that has to be true in some reachable state, which shows that it can happen.",
)
step_property = marker(
    MethodRole("property", PropertyKind.STEP),
    "A method `(self, after)` that has to be true of every step, from `self` to `after`.",
)
step_witness = marker(
    MethodRole("property", PropertyKind.SOMETIMES_STEP),
    "A method `(self, after)` that has to be true of some step.",
)
constraint = marker(
    MethodRole("constraint"),
    "A method that bounds the search: no step is taken from a state in which it is false.",
)
start = marker(
    MethodRole("start"),
    "A method that runs on the initial values; with `choose`, there are several initial states.",
)
assume = marker(
    MethodRole("assumption"),
    "A method that says which parameters go together, in its docstring too. It reads no state.",
)


def always_possible(
    by: Iterable[str] | None = None, *, repairs: bool = True, when: str | None = None
) -> Callable[[F], F]:
    """From every reachable state, a state satisfying this stays in reach of the actions `by`.

    `when` names a method of the spec: only from states in which it is True.

    `by` names the fault-free actions; None means every action whose kind is not a fault (crash,
    drop, duplicate, partition) and, without `repairs`, not a repair either (restart, heal).
    """
    if callable(by) or isinstance(by, str):
        raise UsageError('write @always_possible(), or @always_possible(by=("deliver", ...))')
    names = None if by is None else tuple(by)
    kind = PropertyKind.ALWAYS_POSSIBLE
    return marker(MethodRole("property", kind, names, repairs=repairs, when=when))


def is_spec(cls: object) -> bool:
    """True for `Spec`, and for the classes that derive from it."""
    return isinstance(cls, type) and hasattr(cls, "__quorate_spec__")


def is_spec_itself(cls: type) -> bool:
    """True for `Spec`."""
    return "__quorate_spec__" in vars(cls)


def refines(abstract: type) -> Callable[[F], F]:
    """The method maps this spec's state to a state of `abstract`; each step must be one of its.

    If this spec has fairness, it also inherits the abstract spec's liveness properties. With a
    method `as_queue`, the claim `gets_done` is checked on the mapped state as `as_queue.gets_done`.
    It keeps its `faults_stop` and `once`, but assumes this spec's fairness. `@always_possible` and
    `@temporal` are never inherited.
    """
    if not is_spec(abstract):
        raise UsageError("write @refines(AbstractSpec)")
    return marker(MethodRole("refinement", abstract=abstract))


def named(name: str) -> Callable[[F], F]:
    """Give a claim outside a spec's class the name that commands and reports use."""
    if not isinstance(name, str) or not name.strip():
        raise UsageError('write @named("ElectionSafety")')

    def give(function: F) -> F:
        if "." in function.__qualname__.rpartition("<locals>.")[2]:
            raise UsageError(f"@named is for functions: rename the method {function.__qualname__}")
        vars(function)["__quorate_name__"] = name
        return function

    return give


def given_name(function: object) -> str | None:
    """Return the name given with `@named`, if any."""
    return getattr(function, "__quorate_name__", None)


def mark_of(function: object) -> MethodRole | None:
    """The mark of a decorated function, or None."""
    mark = getattr(function, "__quorate__", None)
    return mark if isinstance(mark, MethodRole) else None


def mark_given_by(decorator: object) -> MethodRole | None:
    """The mark that a decorator such as `deliver` leaves, or None."""
    mark = getattr(decorator, "mark", None)
    return mark if isinstance(mark, MethodRole) else None


def condition_of(spec: type, given: Condition) -> tuple[types.FunctionType, type | None] | None:
    """The function behind a condition and, for a method, its class. Overrides count."""
    name = str(getattr(given, "__name__", given))
    defined = [(vars(owner)[name], owner) for owner in spec.__mro__ if name in vars(owner)]
    if isinstance(given, types.FunctionType) and all(one is not given for one, _ in defined):
        return (given, None) if name.isidentifier() else None
    return defined[0] if defined and isinstance(defined[0][0], types.FunctionType) else None


class StepContext:
    """The context of a method while an engine runs it, or a person steps it by hand."""

    lifted = False
    """True if `within` does nothing."""
    stopped: object = None
    """The exception of the last guard that was false. A spec's `except` cannot take it back."""
    passes_guard: Callable[[types.FrameType], bool] | None = None
    """Decides if the step goes on although the `require` that a frame calls is false."""

    def __init__(self, choose: Callable[[list[Any]], Any]) -> None:
        self.choose = choose

    def pick(self, options: Iterable[Any]) -> Any:
        """The element that `choose` returns."""
        choices = list(options)
        if not isinstance(options, MutableCollection | list | tuple):
            with contextlib.suppress(TypeError):  # Python's other objects have no order.
                choices = sorted(choices, key=lambda x: order_key(freeze(x)))
        if not choices:
            raise ActionDisabled
        return self.choose(choices)

    def complete(self, made: Any, names: Sequence[str]) -> None:
        """Freeze the fields of a new `@record`."""
        for name in names:
            value = freeze(getattr(made, name))
            if isinstance(value, FrozenSeq):
                value = FrozenSeq(value)
                value.subject = name
            object.__setattr__(made, name, value)


BY_HAND = StepContext(lambda choices: choices[0])
"""The run of a spec that no engine runs."""


class _CurrentStep(threading.local):
    """The run of each thread. Code under test may use the spec's records in other threads."""

    run: StepContext = BY_HAND


_thread = _CurrentStep()


def running(run: StepContext) -> contextlib.AbstractContextManager[None]:
    """Within it, `require`, `choose` and the bounds of records belong to this run."""
    return replaced(_thread, "run", run)


def require(condition: object, reason: str = "") -> None:
    """A guard: the action is not enabled unless the condition holds. `reason` is for readers.

    A guard can also supply the values of a parameter that has too many to try. Its form is then
    `p in ...`, `p == ...`, `low <= p < high`, `self.owner.get(p) == n` or
    `Vote(n, p) in self.network`. Without one, a `str` takes all strings that the spec names.

    Write the guards first. If a parameter's type is finite, the code ahead of them may run with all
    its values, such as a message that nobody has sent.
    """
    if not condition:
        run = _thread.run
        if run.passes_guard is None or not run.passes_guard(sys._getframe(1)):
            run.stopped = ActionDisabled
            raise ActionDisabled


def within(condition: object, beyond: str = "") -> None:
    """A bound of the model: a guard that is there to keep the number of states small.

    Steps beyond it are omitted and reported; `beyond` describes them ("more crashes"). Put it after
    the protocol's guards, so that only enabled steps are counted.
    """
    if type(condition) is types.FunctionType:  # It would count as true.
        raise UsageError("`within` is no decorator: call it in an action, or write @constraint")
    if not condition and not _thread.run.lifted:
        _thread.run.stopped = BeyondBound(beyond)
        raise BeyondBound


def choose(options: Iterable[T]) -> T:
    """Any element: one successor for each. With no element the action is not enabled.

    Outside a check, when a spec is stepped by hand, the first element is taken.
    """
    chosen: T = _thread.run.pick(options)
    return chosen


@contextlib.contextmanager
def choosing(*values: Any) -> Iterator[None]:
    """Within it, when a spec is stepped by hand, `choose` takes these values, in order.

    Raises UsageError where one of them cannot be chosen, or no value is left.
    """
    left = list(values)

    def next_value(options: list[Any]) -> Any:
        if not left or left[0] not in options:
            given = repr(left[0]) if left else "nothing more"
            raise UsageError(f"choosing {given}, where there is {options}")
        return options[options.index(left.pop(0))]

    with running(StepContext(next_value)):
        yield


def is_quorum(subset: Collection[Any], nodes: Collection[Any]) -> bool:
    """True if `subset` holds a majority of `nodes`, so that any two quorums share a node."""
    return 2 * len(subset) > len(nodes)


@dataclass_transform(frozen_default=True)
def record(cls: type[T]) -> type[T]:
    """A frozen dataclass whose fields keep to their bounds; a message, a log entry."""
    fixed = "__post_init__", "__eq__", "__ne__", "__hash__", "__init__", "__new__", "__match_args__"
    for name in fixed:
        if name in cls.__dict__:
            raise UsageError(
                f"the record {cls.__name__} defines {name}: a record holds only plain values"
            )
    if any(is_record(base) for base in cls.__mro__):
        message = f"the record {cls.__name__} derives from a record: write its fields out"
        raise UsageError(message)

    names: tuple[str, ...] = ()

    def keep_to_bounds(self: Any) -> None:
        _thread.run.complete(self, names)

    cls.__post_init__ = keep_to_bounds  # type: ignore[attr-defined]
    cls.__quorate_record__ = True  # type: ignore[attr-defined]
    made = dataclasses.dataclass(frozen=True)(cls)
    fields = dataclasses.fields(made)  # type: ignore[arg-type]
    for field in fields:
        if field.kw_only or not (field.compare and field.init):
            message = f"the field {field.name} of the record {cls.__name__} has options"
            raise UsageError(f"{message}: a record holds only plain values")
    names = tuple(field.name for field in fields)
    return made


def is_record(cls: type) -> bool:
    """True for a class declared with @record."""
    return "__quorate_record__" in cls.__dict__


def property_mark(function: Callable[..., Any]) -> MethodRole:
    """The mark of a property function; TypeError for any other function."""
    mark = mark_of(function)
    if mark is None or mark.role != "property":
        raise TypeError(f"{getattr(function, '__name__', function)!r} is not a claim")
    return mark


def subject_of(function: Callable[..., Any]) -> str:
    """Return the name of the type that a property function is about."""
    annotation = next(iter(annotations_of(function).values()), function)
    return str(getattr(annotation, "__name__", annotation))
