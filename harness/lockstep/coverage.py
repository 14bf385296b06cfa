"""Records which variables were compared, since an adapter that shows nothing never diverges."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field

from quorate.language.base.kinds import Kind
from quorate.language.roles.no_value import NameReadings
from quorate.language.values.core import Value
from quorate.language.values.labels import Label
from quorate.language.values.tla import TlaVariable
from quorate.support.omissions import Omission, OmissionKind
from quorate.traces.differences import (
    FieldDiff,
    differences,
    first_text,
    is_same,
    state_differences,
    tla_differences,
)
from quorate.traces.formatting import record_fields, show
from quorate.traces.partial_states import IGNORE, AnyOf, Named
from quorate.traces.plain_values import names_in

from ..coroutines.background import by_function
from .result_record import ResultRecord

_NOTHING = frozenset[str]()


@dataclass
class ComparedVariableCounts:
    """In how many states each variable was compared, and which parts of it were hidden in all."""

    times: dict[str, int] = field(default_factory=dict)
    hidden: dict[str, frozenset[str]] = field(default_factory=dict)
    effects: dict[str, bool] = field(default_factory=dict)
    """Kinds of effect, each true if some session looked at it."""
    stepped: set[str] = field(default_factory=set)
    """The variables that were shown after a step, and not only at the start."""
    unseen: set[tuple[str, str]] = field(default_factory=set)
    """Each variable that was not shown in full, with an action that changed it or could lose it."""
    changed: bool = False
    """True once a step has changed the spec's state."""
    moved: bool = False
    """True once a step has changed something that was shown."""
    halfway: Counter[str] = field(default_factory=Counter)
    """By action, the forbidden steps that were refused after a part had changed the state."""
    pending: set[str] = field(default_factory=set)
    """The tasks, timers and threads that were unfinished at the end of a step."""
    leave_tasks: set[str] = field(default_factory=set)
    """The actions after which a task on the scheduled loop was waiting."""
    early: set[str] = field(default_factory=set)
    """The actions whose work was done only some time after they had answered."""
    can_tear: bool = False
    """True if a session reports the crashes between its effects."""
    results: ResultRecord = field(default_factory=ResultRecord)
    """The results of steps, unless a wrong one ends the run."""
    readings: NameReadings = field(default_factory=NameReadings)
    """The values of a module for which those of the code have stood."""
    _agreed: dict[str, tuple[Value, str]] = field(default_factory=dict, compare=False, repr=False)

    @property
    def idle(self) -> bool:
        """True if code that ignores every step would have agreed, too."""
        return self.changed and not self.moved

    def never_shown(self, variables: Iterable[str]) -> list[str]:
        """The variables, and the parts of others, that were hidden in every state."""
        whole = [name for name in variables if name not in self.times]
        return whole + sorted(set().union(*self.hidden.values()))

    def note_step(self, label: Label, before: Named, after: Named, shown: Named) -> None:
        """Take note of a step after which the states agree."""
        if new := shown.keys() - self.stepped:
            self.stepped.update(name for name in new if shows_anything(shown[name]))
        may_lose = label.kind in (Kind.CRASH, Kind.RESTART)
        for name, value in after.items():
            is_hidden = name not in self.times or self.hidden[name]
            if is_hidden and (may_lose or value != before[name]):
                self.unseen.add((name, label.action))
        if not self.moved and before != after:
            self.changed = True
            self.moved = bool(state_differences(before, shown))

    def note_effects(self, looked_at: Mapping[str, bool]) -> None:
        """Take note of the effects of a session."""
        for name, seen in looked_at.items():
            self.effects[name] = seen or self.effects.get(name, False)

    def differences(self, expected: Named, shown: Named) -> tuple[FieldDiff, ...]:
        """As `state_differences`, and takes note."""
        found: list[FieldDiff] = []
        for name, value in expected.items():
            theirs = shown.get(name, IGNORE)
            if theirs is IGNORE:
                continue
            untyped = type(name) is TlaVariable
            if value is theirs or (not untyped and is_same(value, theirs)):
                self.times[name] = self.times.get(name, 0) + 1
                self.hidden[name] = _NOTHING
                continue
            found += (tla_differences if untyped else differences)(value, theirs, name)
            if untyped and not found:
                self._note_names(name, value, theirs)
            if shows_anything(theirs):
                self._note(name, theirs)
        return tuple(found)

    def _note_names(self, name: str, value: Value, shown: Value) -> None:
        pair = value, repr(shown)
        if self._agreed.get(name) != pair:  # A step leaves most variables as they were.
            self._agreed[name] = pair
            for reading in names_in(shown, value):
                self.readings.note(str(name), *reading)

    def _note(self, name: str, shown: Value) -> None:
        self.times[name] = self.times.get(name, 0) + 1
        known = self.hidden.get(name)
        if known is None or known:
            hidden = frozenset(hidden_parts(shown, name))
            self.hidden[name] = hidden if known is None else known & hidden

    def add(self, other: ComparedVariableCounts) -> None:
        """Merge another record into this one."""
        self.note_effects(other.effects)
        self.stepped |= other.stepped
        self.unseen |= other.unseen
        self.changed |= other.changed
        self.moved |= other.moved
        self.can_tear |= other.can_tear
        self.halfway += other.halfway
        self.pending |= other.pending
        self.leave_tasks |= other.leave_tasks
        self.early |= other.early
        self.results.add(other.results)
        self.readings.add(other.readings)
        for name, times in other.times.items():
            self.times[name] = self.times.get(name, 0) + times
            self.hidden[name] = self.hidden.get(name, other.hidden[name]) & other.hidden[name]


def pending_work(pending: Collection[str]) -> list[Omission]:
    """The doubt about tasks, timers and threads that were unfinished, if there are any."""
    return [OmissionKind.PENDING_WORK.listing(by_function(pending))] if pending else []


def misplaced_text(expected: Named, shown: Named, texts: Collection[str]) -> str:
    """Name a string that stands in for a node, outside the variables that may hold `texts`.

    The two look alike in a diff.
    """
    for variable, value in shown.items():
        text = None if variable in texts else first_text(value)
        if text is not None and first_text(expected[variable]) is None:
            return (
                f"project gives the text {text!r} in {variable}, not a value of the spec: nodes "
                "come with the steps and with begin(initial), an enumeration has its members"
            )
    return ""


def shows_anything(value: Value) -> bool:
    """Return True if any part of a projected value is visible."""
    if isinstance(value, AnyOf):
        return all(map(shows_anything, value.values))
    if isinstance(value, Mapping) and value:
        return any(shows_anything(item) for item in value.values())
    if fields := record_fields(value):
        return any(shows_anything(item) for _, item in fields)
    return value is not IGNORE


def hidden_parts(value: Value, place: str) -> Iterator[str]:
    """The parts of a projected value that the adapter does not see."""
    if value is IGNORE:
        yield place
    elif isinstance(value, AnyOf):
        if len(value.values) > 1:
            yield f"{place} exactly"
        else:
            yield from hidden_parts(value.values[0], place)
    elif isinstance(value, tuple | list | deque):
        for position, item in enumerate(value):
            yield from hidden_parts(item, f"{place}[{position}]")
    elif isinstance(value, set | frozenset):
        for item in value:
            yield from hidden_parts(item, f"{place}[...]")
    elif isinstance(value, Mapping):
        for key, item in value.items():
            if not isinstance(item, int):  # It hides nothing, and to show its key takes time.
                yield from hidden_parts(item, f"{place}[{show(key)}]")
    else:
        for name, item in record_fields(value):
            yield from hidden_parts(item, f"{place}.{name}")
