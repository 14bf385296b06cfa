"""Finds the variables that keep growing in a search, and a condition that would stop them.

It reads plain values, so it serves any engine that can show a few states of each depth.
"""

from __future__ import annotations

import dataclasses
import math
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from enum import Enum

from quorate.language.values.core import FrozenBag
from quorate.language.values.tla import TlaRecord
from quorate.language.values.tuples import Row

from ..growing_parts import LENGTH, GrowingPart, ValuePath, ValueStep
from ..result import CheckResult

_Sample = Iterable[Mapping[str, object]]
Place = tuple[str, ValuePath]
"""A variable and a path into it."""

NONE = "NoneType"
VALUES = "{}.values()"
_NUMBER = "<number>"
_DEEPEST = 8  # parts within parts; plain objects may contain themselves
_ADMITTED = 3  # different sizes that a proposed limit admits


def is_deep_enough(depth: int, states: int) -> bool:
    """True if a search has come far enough to tell growth from its start."""
    return depth >= (3 if states > 100_000 else 6)


def growth_note(names: Iterable[str], limits: Mapping[str, str] | None = None) -> str:
    """Format a note on variables that may grow for ever. `limits` are from `limits_of`.

    A search that is under way gives none, since it may yet find a bug beyond them.
    """
    growing = f"still growing: {', '.join(sorted(names))}; unless the spec limits that"
    if limits is None:
        return f"{growing}, this search does not end. If you stop it, Quorate proposes a bound"
    if not limits:
        return f"{growing}, add a `within` that is high enough for your saved counterexamples"
    own = (limit for name, limit in limits.items() if "." not in name)
    return (
        f"{growing}, end the steps that change them with `within({' and '.join(own)})`, or return"
        " that condition from a @constraint. A bug may lie beyond it, so raise it as far as you"
        " can. `quorate review` raises it too, if you write a parameter in place of the numbers"
    )


def explanation_lines(result: CheckResult) -> Iterator[str]:
    """The reasons why a search has not ended, and the advice."""
    if known := result.search.explanation:
        yield from known.lines()
    if known and not known.sampled:
        yield "with a search of a minute or more, Quorate also says what makes the spec so large"
    elif known and not known.advice:
        yield "no smaller check was found"
    if result.bounds.growing:
        yield growth_note(result.bounds.growing, result.bounds.growth_limits)


def limits_of(parts: Iterable[GrowingPart]) -> dict[str, str]:
    """A condition such as `len(self.log) < 3` for each variable, and for each `Record.field`."""
    found: dict[str, list[str]] = defaultdict(list)
    for part in parts:
        limit = part.template.replace(_NUMBER, str(part.below))
        found[part.variable].append(limit)
        if part.field:
            found[f"{part.field.owner}.{part.field.field}"].append(limit)
    return {name: " and ".join(limits) for name, limits in found.items()}


def sizes_of(parts: Sequence[GrowingPart], states: _Sample) -> list[float]:
    """The greatest size of each part in some states."""
    names = {part.variable for part in parts}
    values = [{name: state[name] for name in names & state.keys()} for state in states]
    sizes = ValueSurvey(lambda *_: ()).sizes(values)
    return [max(sizes[part.variable, part.path], default=0) for part in parts]


def admitting(parts: Sequence[GrowingPart], states: _Sample) -> tuple[GrowingPart, ...]:
    """The parts with limits that are high enough for some states."""
    pairs = zip(parts, sizes_of(parts, states), strict=True)
    return tuple(part._replace(below=max(part.below, math.floor(size) + 1)) for part, size in pairs)


def growing_parts(
    thirds: Sequence[_Sample],
    start: _Sample = (),
    declared: Callable[[str, ValuePath], Iterable[str]] = lambda *_: (),
) -> tuple[GrowingPart, ...]:
    """The parts that reached new sizes in both later thirds of a search.

    `thirds` has a sample of the states up to a third, two thirds and all of the depth, as values
    by variable. Each limit admits the states at the `start` and some growth. `declared` names
    classes that a part may have in other states.
    """
    survey = ValueSurvey(declared)
    samples = [survey.sizes(states) for states in (start, *thirds)]
    found = []
    for place in sorted(samples[-1], key=lambda place: (len(place[1]), place)):
        initial, first, second, last = (max(seen[place], default=0) for seen in samples)
        if first < second < last:
            sizes = {size for seen in samples for size in seen[place] if size >= initial}
            below = math.floor(sorted(sizes)[:_ADMITTED][-1]) + 1
            variable, path = place
            found.append(GrowingPart(variable, path, survey.limit(place), below, last))
    return tuple(found)


class ValueSurvey:
    """Measures states, and remembers the values, classes and lengths of their parts."""

    def __init__(self, declared: Callable[[str, ValuePath], Iterable[str]]) -> None:
        self._declared = declared
        self.values: dict[Place, set[object]] = defaultdict(set)
        self.classes: dict[Place, set[str]] = defaultdict(set)
        self.lengths: dict[Place, set[float]] = defaultdict(set)

    def sizes(self, states: _Sample) -> dict[Place, set[float]]:
        """Each state's greatest length or magnitude, at paths that end with that measure."""
        sizes: dict[Place, set[float]] = defaultdict(set)
        # States often have one object for equal values.
        values = {(name, id(one)): one for state in states for name, one in state.items()}
        for (variable, _), value in values.items():
            for place, size in self.greatest(variable, value).items():
                sizes[place].add(size)
        return sizes

    def greatest(self, variable: str, value: object) -> dict[Place, float]:
        """The same for the value of one variable."""
        greatest: dict[Place, float] = {}
        for place, size in self._measures(variable, value, ()):
            greatest[place] = max(size, greatest.get(place, 0))
        return greatest

    def _measures(
        self, variable: str, value: object, path: ValuePath
    ) -> Iterator[tuple[Place, float]]:
        owner = _class_of(value)
        self.classes[variable, path].add(owner)
        self.values[variable, path].add(value if isinstance(value, Hashable) else repr(value))
        if isinstance(value, bool | Enum) or len(path) > _DEEPEST:
            return
        if type(value) is int or (type(value) is float and math.isfinite(value)):
            yield (
                (variable, (*path, ValueStep("abs({})" if value < 0 else "{}", owner))),
                abs(value),
            )
        elif isinstance(value, Mapping | Sequence | AbstractSet):
            size = sum(value.values()) if isinstance(value, FrozenBag) else len(value)
            self.lengths[variable, path].add(size)
            yield (variable, (*path, ValueStep(LENGTH, owner))), size
        for step, part in _parts(value, owner):
            yield from self._measures(variable, part, (*path, step))

    def limit(self, place: Place) -> str:
        """The condition that all sizes at a place are small. It raises in no state."""
        variable, path = place
        value = f"self.{variable}"
        names = iter("xyzuvwabc")
        excuses = ""
        clauses = ""
        for at, step in enumerate(path):
            for test, opposite in self._tests((variable, path[:at]), step, value):
                if clauses:
                    clauses += f" if {test}"
                else:
                    excuses += f"{opposite} or "
            value = step.template.replace("{}", value, 1)
            if step.each:
                name = next(names)
                clauses = f"{clauses} for {name} in {value}"
                value = name
        condition = f"all({value} < {_NUMBER}{clauses})" if clauses else f"{value} < {_NUMBER}"
        return f"({excuses}{condition})" if excuses else condition

    def _tests(self, place: Place, step: ValueStep, value: str) -> Iterator[tuple[str, str]]:
        """The tests that the value at a place allows a step, each with its negation."""
        others = {*self.classes[place], *self._declared(*place)} - {step.owner}
        if others == {NONE}:
            yield f"{value} is not None", f"{value} is None"
        elif others:
            yield f"isinstance({value}, {step.owner})", f"not isinstance({value}, {step.owner})"
        if step.field.isdigit() and len(self.lengths[place]) > 1:
            yield f"len({value}) > {step.field}", f"len({value}) <= {step.field}"


def _class_of(value: object) -> str:
    """The class of a value in the words of `isinstance`. States have frozen containers."""
    if isinstance(value, TlaRecord):
        return " ".join(sorted(value))
    if isinstance(value, Mapping):
        return "Bag" if isinstance(value, FrozenBag) else "dict"
    if isinstance(value, AbstractSet):
        return "set | frozenset"
    if isinstance(value, Sequence) and (isinstance(value, Row) or not hasattr(value, "_fields")):
        return "str" if isinstance(value, str) else "list | tuple"
    return type(value).__name__


def _parts(value: object, owner: str) -> Iterator[tuple[ValueStep, object]]:
    fields = getattr(value, "_fields", None)
    if dataclasses.is_dataclass(value):
        fields = [field.name for field in dataclasses.fields(value)]
    if isinstance(value, TlaRecord):
        yield from ((ValueStep(f"{{}}.{n}", owner, n), one) for n, one in value.items())
    elif isinstance(value, Row):
        yield from ((ValueStep(f"{{}}[{at}]", owner, str(at)), one) for at, one in enumerate(value))
    elif fields is not None:
        template = "{{}}[{!r}]" if isinstance(value, Mapping) else "{{}}.{}"  # a TypedDict
        yield from (
            (ValueStep(template.format(n), owner, n), getattr(value, n, None)) for n in fields
        )
    elif isinstance(value, Mapping | Sequence | AbstractSet) and not isinstance(value, str | bytes):
        yield from ((ValueStep("{}", owner, each=True), one) for one in value)
        if isinstance(value, Mapping) and not isinstance(value, FrozenBag):
            yield from ((ValueStep(VALUES, owner, each=True), one) for one in value.values())
    elif not callable(value):
        attributes = getattr(value, "__dict__", {}).items()
        yield from ((ValueStep(f"{{}}.{n}", owner, n), one) for n, one in attributes)
