"""Explains a divergence: the user's line behind it, and the claims that the code's state breaks."""

from __future__ import annotations

import linecache
import re
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import cache, partial
from itertools import pairwise
from types import CodeType

from ...checkers.code.mutation.trials import implementation_modules
from ...harness.event_loop.frames import is_own
from ...harness.lockstep.line_tracing import (
    ExecutedLine,
    LineEventKind,
    LineTrace,
    trace_code_lines,
)
from ...language.base.source_maps import original_line
from ...language.instance import Instance
from ...language.ir import types
from ...language.ir.types import Type
from ...language.retries import with_capacity
from ...language.runtime.frozen import freeze
from ...language.values.core import FrozenBag, FrozenMap, Value
from ...language.values.domains import is_value
from ...language.values.frozen_dicts import FrozenDict
from ...language.values.labels import Trap
from ...language.values.tuples import field_value
from ...language.values.universe import Universe
from ...support.errors import UsageError
from ...support.files import from_here
from ...traces.claims.verification import variables_read
from ...traces.differences import differences, hides_anything, state_differences
from ...traces.display.glossary import summary
from ...traces.partial_states import IGNORE
from ...traces.trace import Trace
from ..catalog.registry import Model
from ..terminal.outputs import stdout_is_ours
from .instances import CORRECT, implementation, without_flaws

_CHANGES = "append|add|pop|remove|discard|clear|update|extend|insert|setdefault"
_WRITE = r"\.(?:{})\b(?:\[.*\]|\.\w+)*(?:\s*(?:[-+*|&^]?=(?!=)|\.(?:" + _CHANGES + r")\w*\())"
"""An attribute with one of some names, or a part of it, that is assigned or changed."""


@dataclass(frozen=True)
class CodeLine:
    """A line of an implementation, with its function and its text. `file` is relative if it can."""

    file: str
    line: int
    function: str
    text: str

    def __str__(self) -> str:
        return f"{self.file}:{self.line}, in {self.function}"


@dataclass(frozen=True)
class ClaimBrokenByCode:
    """A claim that is false of the code's state.

    `assumed` are the variables that it reads and the adapter hides, wholly or in part. What is
    hidden has the spec's values.
    """

    name: str
    text: str
    assumed: tuple[str, ...] = ()


@dataclass(frozen=True)
class DivergenceCause:
    """The `line` to look at first, the claims that break, and the functions that each step runs."""

    line: CodeLine | None = None
    broken: tuple[ClaimBrokenByCode, ...] = ()
    steps: tuple[tuple[CodeLine, ...], ...] = ()


def cause_of(
    model: Model, against: str, instance: Instance, trace: Trace, flaws: tuple[str, ...] = ()
) -> DivergenceCause:
    """Run a trace again, up to the step at which the code leaves it, and watch that step.

    `against` and `flaws` are as on the command line. Nothing is found for steps that overlapped,
    whose table has their lines, and no line for code that runs in another process.
    """
    if trace.meta.overlap is not None:
        return DivergenceCause()
    try:
        adapter, flaws = implementation(model, against, flaws)
        module = model.adapter_module(against.removesuffix(CORRECT))
    except UsageError:
        return DivergenceCause()
    files = {sys.modules[name].__file__ for name in implementation_modules(module)}
    is_wanted = cache(lambda file: file in files or is_own(file))
    with stdout_is_ours():
        seen = trace_code_lines(trace, adapter, instance.ir, flaws, is_wanted)
    steps = [_of_the_code(visits, module.__file__) for visits in seen.visits]
    at, wrong = len(steps), seen
    if trace.meta.flaws and not (seen.has_failed or state_differences(seen.expected, seen.shown)):
        correct = without_flaws(model, instance)
        at, wrong = with_capacity(correct, partial(_flawed_step, trace, correct)) or (at, wrong)
    line = _suspect(steps[at - 1], wrong) if 0 < at <= len(steps) else None
    broken = tuple(_broken(model, instance, seen))
    return DivergenceCause(line and _line(line), broken, tuple(map(_entered, steps)))


def _flawed_step(trace: Trace, correct: Instance) -> tuple[int, LineTrace] | None:
    """The first step that differs without the flaws: code that follows the trace errs there."""
    semantics = correct.evaluator()
    for at, label in enumerate(trace.labels, start=1):
        before = trace.states[at - 1]
        targets = [one.target for one in semantics.taken(before, label)]
        if trace.states[at] not in targets:
            right = next((one for one in targets if not isinstance(one, Trap)), before)
            expected = dict(zip(trace.variables, right, strict=True))
            return at, LineTrace(label=label, expected=expected, shown=trace.named(at))
    return None


def _of_the_code(visits: Sequence[ExecutedLine], adapter: str | None) -> Sequence[ExecutedLine]:
    """Leave out the adapter's lines, as far as that leaves any: code may be in the same file."""
    others = [one for one in visits if one.code.co_filename != adapter]
    called = [one for one in visits if one.code.co_name not in ("apply", "project")]
    return others or called or visits


def _suspect(visits: Sequence[ExecutedLine], seen: LineTrace) -> ExecutedLine | None:
    """Choose the line that raised, else the last that wrote to a name that differs.

    Else it is the line at which the step went on after an await, or the function that it called.
    """
    raised = [one for one in visits if one.how is LineEventKind.RAISED]
    if seen.has_failed and raised:
        return raised[-1]
    fields = [one.field for one in state_differences(seen.expected, seen.shown)]
    if names := {name for field in fields for name in re.findall(r"(?:^|\.)(\w+)", field)}:
        writes = re.compile(_WRITE.format("|".join(f"_?{name}" for name in sorted(names))))
        for one in reversed(visits):
            if one.how is LineEventKind.RAN and writes.search(_text(one.code, one.line)):
                return one
    entries = [one for one in visits if _is_named(one.code)]
    resumed = [one for one in entries if one.how is LineEventKind.RESUMED]
    if resumed and entries[0] is resumed[0]:
        # Coroutines resume from the outside in.
        return next((a for a, b in pairwise(entries) if b.how is not a.how), entries[-1])
    action = seen.label.action if seen.label else ""
    return next((one for one in entries if action in one.code.co_name), next(iter(entries), None))


def _is_named(code: CodeType) -> bool:
    return not code.co_name.startswith(("<", "__"))


def _entered(visits: Sequence[ExecutedLine]) -> tuple[CodeLine, ...]:
    entries = (one for one in visits if one.how in (LineEventKind.CALLED, LineEventKind.RESUMED))
    return tuple(map(_line, dict.fromkeys(one for one in entries if _is_named(one.code))))


def _line(visit: ExecutedLine) -> CodeLine:
    code, number = visit.code, visit.line
    while visit.how is LineEventKind.CALLED and _text(code, number).startswith("@"):
        number += 1
    file, line = original_line(code.co_filename, number)
    return CodeLine(from_here(file), line, code.co_name, _text(code, number))


def _text(code: CodeType, line: int) -> str:
    return linecache.getline(code.co_filename, line).strip()


def _broken(model: Model, instance: Instance, seen: LineTrace) -> Iterator[ClaimBrokenByCode]:
    """Yield the invariants and claims on steps that hold in the spec, but not in the code."""
    semantics, before = instance.evaluator(), tuple(seen.before.values())
    for item in instance.ir.properties:
        if item.kind.value not in ("always", "step") or (item.kind.of_steps and not seen.label):
            continue
        # The code's values need not fit the spec's bounds, so anything may be raised.
        with suppress(Exception):
            ours = tuple(seen.expected.values())
            read = variables_read(item.name, instance.ir)
            shown = {name: seen.shown.get(name, IGNORE) for name in seen.expected if name in read}
            theirs = tuple(_filled(v, shown.get(n, IGNORE)) for n, v in seen.expected.items())
            changed = zip(instance.ir.variables, ours, theirs, strict=True)
            if not all(a is b or _has_form(b, v.type, instance.universe) for v, a, b in changed):
                continue
            steps = [(before, one) if item.kind.of_steps else (one, None) for one in (ours, theirs)]
            if [semantics.holds(item.name, *one) for one in steps] == [True, False]:
                hidden = (n for n, one in shown.items() if _is_partial(seen.expected[n], one))
                text = summary(model.definition(item.name).__doc__ or "")
                yield ClaimBrokenByCode(item.name, text, tuple(hidden))


def _has_form(value: Value, kind: Type, universe: Universe) -> bool:
    """True for a value of a type, whatever its bounds.

    A claim is false of a list in place of a set, or of another class's member, for that alone.
    """

    def all_have(values: Iterable[Value], inner: Type) -> bool:
        return all(_has_form(one, inner, universe) for one in values)

    match kind, value:
        case (types.IntType(), int()) | (types.EnumType("str"), str()) | (types.OptionType(), None):
            return True
        case types.OptionType(inner), _:
            return all_have([value], inner)
        case types.DictType() | types.MapType(), Mapping():
            return all_have(value, kind.key) and all_have(value.values(), kind.value)
        case (
            (types.SetType(inner), frozenset())
            | (types.SeqType(inner), tuple())
            | (types.BagType(inner), Mapping())
        ):
            return all_have(value, inner)
        case types.UnionType(variants), _:
            return any(all_have([value], one) for one in variants)
        case types.RecordType(name, fields), _ if type(value) is universe.records[name]:
            return all(all_have([field_value(value, one)], inner) for one, inner in fields)
    return is_value(value, kind, universe)


def _is_partial(ours: Value, theirs: Value) -> bool:
    is_total = isinstance(ours, FrozenMap) and not isinstance(ours, FrozenDict | FrozenBag)
    return hides_anything(theirs) or (is_total and any(key not in theirs for key in ours))


def _filled(ours: Value, theirs: Value) -> Value:
    """The code's value in the spec's form, with the spec's parts where its own are hidden."""
    if not any(differences(ours, theirs, "")):
        return ours
    if isinstance(ours, Mapping) and isinstance(theirs, Mapping):
        items = {freeze(k): _filled(ours.get(k, IGNORE), v) for k, v in theirs.items()}
        if isinstance(ours, FrozenDict):
            return ours.of(items)
        return FrozenBag(items) if isinstance(ours, FrozenBag) else FrozenMap({**ours, **items})
    if hides_anything(theirs):
        raise TypeError("a part of the value is not known")
    return freeze(theirs)
