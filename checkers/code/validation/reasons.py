"""Explains a rejected event: a false guard, or a difference between spec and log."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice

from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label, Trap
from quorate.support.plurals import counted
from quorate.support.suggestions import brief, suggestion
from quorate.traces.claims.disabled import FalseGuard, false_guards
from quorate.traces.differences import differences
from quorate.traces.formatting import show, show_briefly, step_text

from .log import CandidateAction, LogEvent, LoggedValue
from .patterns import (
    ExactPattern,
    FieldsPattern,
    NotNonePattern,
    OneOfPattern,
    Pattern,
    SequenceEndPattern,
    SubsetPattern,
)
from .persistent import plain
from .search import LogMatchSearch
from .untyped import JsonPattern, strings_in

STATES = 8
"""Possible states that are asked for reasons, at most."""

BINDINGS = 4
"""Values of parameters that the log leaves open, at most, that are."""

FAR = 1000
"""Differences that count as much as one guard."""

LONGEST = 320
"""Characters of a value that is shown."""

_TAKEN_FOR_DELIVERY = (
    "is taken for a delivery, but `node` is not the receiver of its message; "
    'if it sends the message, give it a kind such as "request" under [kinds] in a manifest'
)


@dataclass(frozen=True)
class EventMismatch:
    """A mismatch of event and step: false `guards`, or `differences` in the next state."""

    step: str
    guards: tuple[FalseGuard, ...] = ()
    differences: tuple[str, ...] = ()

    @property
    def distance(self) -> int:
        """A rank for the mismatch. Differences count less than guards."""
        return len(self.differences) or FAR * max(1, len(self.guards))

    def lines(self) -> tuple[str, ...]:
        """The reason as text."""
        return (self.step, *(f"  {one}" for one in (*self.guards, *self.differences)))


def short(text: str) -> str:
    """A text, cut where it is too long to be read."""
    return text if len(text) <= LONGEST else f"{text[:LONGEST]}..."


def reasons(
    search: LogMatchSearch, states: tuple[State, ...], event: LogEvent
) -> tuple[EventMismatch, ...]:
    """For each action that the event may stand for, what stands in its way where it gets furthest.

    An enabled step with the wrong next state is a closer match than a disabled one.
    """
    if search.after(states[:STATES], event):
        return ()  # a limit ended the search, and not this event
    if event.before:
        states = search.closure(states, event.before)
    found: dict[str, dict[EventMismatch, int]] = {}
    for state in states[:STATES]:
        for action, reason in _in_state(search, state, event):
            found.setdefault(action, {})[reason] = reason.distance
    nearest = (reason for each in found.values() for reason in islice(_least(each), BINDINGS))
    return (*map(EventMismatch, _misspellings(event, search.steps.universe.words)), *nearest)


def _misspellings(event: LogEvent, words: Sequence[str]) -> Iterator[str]:
    """Name the strings of an event that are not in the spec's text. It may still compute them."""
    patterns: list[Pattern | None] = [told.pattern for told in event.told]
    for candidate in event.candidates:
        patterns += [*candidate.parameters, candidate.message]
    items = [pattern.item for pattern in patterns if isinstance(pattern, JsonPattern)]
    unknown = dict.fromkeys(text for text in strings_in(items) if words and text not in words)
    for text in islice(unknown, BINDINGS):
        in_other_case = [word for word in words if word.casefold() == text.casefold()]
        hint = suggestion(text, in_other_case, cutoff=0) or suggestion(text, words)
        yield f"{brief(text)!r} occurs nowhere in the spec" + (f"; {hint}" if hint else "")


def _least(distances: dict[EventMismatch, int]) -> Iterator[EventMismatch]:
    least = min(distances.values())
    return (reason for reason, distance in distances.items() if distance == least)


def _in_state(
    search: LogMatchSearch, state: State, event: LogEvent
) -> Iterator[tuple[str, EventMismatch]]:
    if not event.candidates:
        found = tuple(_told(event, state, state)) or _not_added(event)
        yield "", EventMismatch(event.name, differences=found)
    for candidate in event.candidates:
        name = candidate.action.name
        bindings = list(islice(search.bindings(state, candidate), BINDINGS))
        if not bindings:
            yield name, _without_binding(candidate, search.other_steps(state, candidate))
        for binding in bindings:
            yield name, _of_step(search, state, event, candidate, binding)


def _without_binding(candidate: CandidateAction, others: Sequence[Label] | None) -> EventMismatch:
    action = candidate.action.name
    if others is None:
        names = ", ".join(parameter.name for parameter in candidate.action.parameters)
        return EventMismatch(action, differences=(f"no {names} that the log allows is possible",))
    if not others:
        return EventMismatch(f"{action} is not enabled")
    as_sending = replace(candidate, may_deliver=False)
    if any(as_sending.admits(tuple(value for _, value in step.parameters)) for step in others):
        return EventMismatch(f"{action} {_TAKEN_FOR_DELIVERY}")
    return EventMismatch(f"{action} is enabled only as {short(', '.join(map(step_text, others)))}")


def _of_step(
    search: LogMatchSearch,
    state: State,
    event: LogEvent,
    candidate: CandidateAction,
    binding: tuple[Value, ...],
) -> EventMismatch:
    """Explain a step that is disabled, or whose next state differs from the log."""
    action = candidate.action
    steps = search.steps
    names = [one.name for one in action.parameters]
    label = Label(action.name, action.kind, tuple(zip(names, binding, strict=True)))
    taken = list(steps.taken(state, action.name, binding))
    text = f"{action.name}({', '.join(map(show_briefly, binding))})"
    if not taken:
        before = steps.plain(state)
        guards = false_guards(action, label, before, steps.ir, steps.universe, show_briefly)
        return EventMismatch(f"{text} is not enabled", guards)
    target = taken[0].target
    if isinstance(target, Trap):
        return EventMismatch(text, differences=(target.message,))
    found = tuple(_told(event, state, target)) or _not_added(event)
    failed = [one.target.message for one in taken if isinstance(one.target, Trap)]
    found += tuple(f"with another choice it fails: {message}" for message in failed[:1])
    return EventMismatch(f"{text} leads to another state", differences=found)


def _not_added(event: LogEvent) -> tuple[str, ...]:
    """Describe elements logged as added that were present, but which the step did not add."""
    additions: list[tuple[LoggedValue, Pattern]] = [*event.added, *event.untyped_additions]
    return tuple(
        f"{_name(logged)}: the step does not add {short(told_text(told))}"
        for logged, told in additions
    )


def _told(event: LogEvent, before: State, after: State) -> Iterator[str]:
    """The differences between the next state and the logged values."""
    for one in event.told:
        if not one.admits(after):
            yield from _apart(one.pattern, one.value(before), one.value(after), _name(one))


def _name(told: LoggedValue) -> str:
    return told.variable + "".join(f"[{show(key)}]" for key in told.at)


def _apart(told: Pattern, old: Value, new: Value, name: str) -> Iterator[str]:
    match told:
        case ExactPattern(value):
            for one in differences(plain(new), plain(value), name):
                yield f"{one.field}: {_side(one.left)} in the spec, {_side(one.right)} in the log"
        case SubsetPattern(elements):
            added = [one for one in new if one not in old]
            lacks = [
                f"{copies} copies of {told_text(one)}" if copies > 1 else told_text(one)
                for one, copies in Counter(elements).items()
                if not SubsetPattern((one,) * copies).admits(new)
            ] or [f"copy for each of {told_text(told)}"]
            comes = f"; the step adds {short(show(frozenset(map(plain, added))))}"
            yield f"{name}: has no {short(' and no '.join(lacks))}{comes if added else ''}"
        case SequenceEndPattern():
            last = f", the last {show_briefly(plain(new[-1]))}" if new else ""
            size = counted(len(new), "element")
            yield f"{name}: {size}{last} in the spec; {told_text(told)} in the log"
        case JsonPattern():
            yield f"{name}: {short(show(new))} in the spec, {told_text(told)} in the log"
        case _:
            yield f"{name}: {show_briefly(plain(new))} in the spec, {told_text(told)} in the log"


def _side(lines: tuple[str, ...]) -> str:
    return short(", ".join(lines)) or "nothing"


def told_text(told: Pattern) -> str:
    """Format a pattern for display."""
    match told:
        case ExactPattern(value):
            return show(plain(value))
        case FieldsPattern(parts, kind):
            inner = ", ".join(f"{show(name)}={told_text(one)}" for name, one in parts)
            return f"{kind.__name__ if kind else ''}({inner})"
        case SequenceEndPattern(length, last):
            count = "" if length is None else counted(length, "element")
            return ", ".join(filter(None, [count, f"the last {told_text(last)}" if last else ""]))
        case SubsetPattern(elements):
            return ", ".join(map(told_text, elements))
        case OneOfPattern(patterns):
            return " or ".join(map(told_text, patterns))
        case NotNonePattern(inner):
            return told_text(inner)
        case JsonPattern():
            return short(str(told))


def shown_state(names: Iterable[str], state: State) -> dict[str, str]:
    """The variables of a state as text, long ones cut."""
    return {name: show_briefly(value) for name, value in zip(names, state, strict=True)}
