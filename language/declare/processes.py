"""The processes of a spec class as data: their points, and the actions and variables they became.

`language/process/` makes these tables. Traces carry them, so a reader needs no spec.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from ..base.diagnostics import Diagnostic
from ..base.kinds import TrapKind
from ..values.labels import Label

# The values of a program counter before the first statement, and after the last.
START = "start"
ENDED = "ended"

ALL_ENDED = "processes_ended"
"""The action that changes nothing once every process has ended, so that this is no deadlock."""

EXPANSIONS = "__quorate_processes__"

UNWINDING = "__quorate_unwinding__"
"""The attribute of a class in which an uncaught exception waits for its `finally` blocks."""

FAILURE = "failure"
"""The local that has such an exception meanwhile, as the fields of its `Trap`."""

CURSOR = "__quorate_cursor__"
"""The attribute of such a class whose loops also keep their iterators: the class of these."""


@dataclass(frozen=True)
class ProgramPoint:
    """A value of a program counter: the name that `at` takes, and the line of the `await`.

    `action` goes on from here; it is empty for `ended`. `locals` are those that are kept here.
    """

    name: str
    file: str
    line: int
    action: str = ""
    locals: tuple[str, ...] = ()


@dataclass(frozen=True)
class ProcessTable:
    """A process, with its `places` by the value of its program counter.

    Its variables are `NAME_pc` and `NAME_LOCAL`. With one parameter they are dicts by its value,
    with several by the tuple of their values.
    """

    name: str
    parameters: tuple[str, ...]
    initial: str
    places: Mapping[str, ProgramPoint]
    locals: tuple[str, ...]

    def variable(self, local: str = "pc") -> str:
        """The variable of a local, or of the program counter."""
        return f"{self.name}_{local}"

    @property
    def variables(self) -> tuple[str, ...]:
        """All its variables."""
        return tuple(map(self.variable, ("pc", *self.locals)))

    @property
    def actions(self) -> tuple[str, ...]:
        """All its actions."""
        return tuple(one.action for one in self.places.values() if one.action)

    def read(self, state: Mapping[str, Any], arguments: tuple[Any, ...], local: str = "pc") -> Any:
        """The value of a local of one instance; None if the state does not show it."""
        found = state.get(self.variable(local))
        if not arguments:
            return found
        key = arguments[0] if len(arguments) == 1 else arguments
        pairs = found.items() if isinstance(found, Mapping) else ()
        return next((value for one, value in pairs if one == key), None)


class ProcessStep(NamedTuple):
    """A step of one instance of a process. `reached` is None if the next state is not known."""

    process: ProcessTable
    arguments: tuple[Any, ...]
    left: ProgramPoint
    reached: ProgramPoint | None
    locals: Mapping[str, Any]

    @property
    def ends(self) -> bool:
        """True if the process has ended with it."""
        return self.reached is not None and not self.reached.action


def move_of(
    tables: Iterable[ProcessTable], label: Label, after: Mapping[str, Any] | None = None
) -> ProcessStep | None:
    """The move that a label stands for, given the next state; None for any other action."""
    arguments = tuple(value for _, value in label.parameters)
    for table in tables:
        for left in (one for one in table.places.values() if one.action == label.action):
            counter = table.read(after or {}, arguments)
            reached = table.places.get(counter) if isinstance(counter, str) else None
            kept = reached.locals if reached else ()
            values = {name: table.read(after or {}, arguments, name) for name in kept}
            match values.get(FAILURE):
                case tuple([kind, str(), str(message), _]) if kind in [o.value for o in TrapKind]:
                    values[FAILURE] = message
            return ProcessStep(table, arguments, left, reached, values)
    return None


class WaitingLoop(NamedTuple):
    """A `for` with a point, whose iterator notices a change even if that is undone.

    The variable `keys` has its elements exactly while it runs. `is_running` tests if it does for
    some instance, and `is_changed` if that may have other elements now. `announce` calls
    `watch_loop` for one instance.
    """

    process: ProcessTable
    keys: str
    variables: frozenset[str]  # those with its collection, or `keys` if it changes a local's
    line: int
    text: str
    may_overflow: bool  # True if the spec may have a deque with `maxlen`
    is_running: Callable[..., bool]
    is_changed: Callable[..., bool]
    announce: Callable[..., object]


class InlinedHelper(NamedTuple):
    """A function whose code a process has got, and the error if its `name` has another later."""

    home: Mapping[str, Any]
    name: str
    function: object
    error: Diagnostic


WATCHED_LOOPS: ContextVar[dict[tuple[str, Any], Callable[[], Any]]] = ContextVar("loops")
"""In a trial of a step: the collection that each loop has now, by its `keys` and its instance."""


@dataclass
class ProcessExpansion:
    """The result of the pass for one class. It holds for that class, and not for its subclasses."""

    tables: dict[str, ProcessTable] = field(default_factory=dict)
    owners: dict[str, type] = field(default_factory=dict)  # the classes that define the processes
    members: set[tuple[str, str]] = field(default_factory=set)  # `self.worker.at`, and its like
    generated: set[str] = field(default_factory=set)  # the names that the class has got
    actions: set[str] = field(default_factory=set)
    untyped: set[str] = field(default_factory=set)  # the variables of locals without annotation
    loops: set[str] = field(default_factory=set)  # the variables with the object of a `for`
    waiting: list[WaitingLoop] = field(default_factory=list)
    primed: set[str] = field(default_factory=set)  # the processes that begin at a point
    # By process: the variables that say if its node is up, with the position of that argument.
    hosts: dict[str, list[tuple[str, int]]] = field(default_factory=dict)
    has_finally: bool = False
    has_limits: bool = False  # True if a loop may meet a change that it cannot follow
    unwinding: set[str] = field(default_factory=set)  # the actions of those whose `finally` waits
    errors: list[Diagnostic] = field(default_factory=list)
    inlined: list[InlinedHelper] = field(default_factory=list)

    def replaced_helpers(self) -> list[Diagnostic]:
        """The errors for helpers that are no longer those of the translation."""
        gone = (one for one in self.inlined if one.home.get(one.name) is not one.function)
        return list(dict.fromkeys(one.error for one in gone))


def expansion_of(spec: type) -> ProcessExpansion:
    """The processes of a class; an empty expansion if it has none."""
    return vars(spec).get(EXPANSIONS) or ProcessExpansion()


def variables_of(spec: type) -> frozenset[str]:
    """The variables that processes have brought into a class, those of its bases included."""
    tables = (one for owner in spec.__mro__ for one in expansion_of(owner).tables.values())
    return frozenset(name for table in tables for name in table.variables)


def with_actions(spec: type, steps: Iterable[Any]) -> tuple[Any, ...]:
    """Some steps, with the names of their actions in the place of each process and each point.

    A point goes by its first action, and has a further one for each other call that reaches it.
    """
    groups: dict[str, list[str]] = {}
    for table in expansion_of(spec).tables.values():
        groups[table.name] = list(table.actions)
        first = dict[str, str]()
        for place in (one for one in table.places.values() if one.action):
            groups.setdefault(first.setdefault(place.name, place.action), []).append(place.action)
    found: list[Any] = []
    for one in steps:
        name = one if isinstance(one, str) else getattr(one, "__name__", "")
        found += [step for step in groups.get(name, [one]) if step not in found]
    return tuple(found)


def has_fixed_keys(source: object) -> bool:
    """True for a collection that must keep its elements or keys while a loop runs over it."""
    if isinstance(source, Iterator):
        raise TypeError("an iterator cannot be kept across a point: loop over `list(...)` of it")
    return isinstance(source, dict | set | deque)


def watch_loop(keys: str, instance: object, elements: Callable[[], Any]) -> bool:
    """Tell a trial of the step, if this is one, what a loop runs over now. Return True."""
    WATCHED_LOOPS.get({})[keys, instance] = elements
    return True


def is_assigned(flag: bool | None, name: str) -> bool:
    """Return True if the flag of a local is set, and fail as Python does otherwise."""
    if flag is None:
        raise UnboundLocalError(f"{name} is read before it has a value")
    return True
