"""Explains a divergence: the user's line behind it, and the claims that the code's state breaks."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial

from ...checkers.code.places.locating import DivergenceLocator, entered, path_like
from ...checkers.code.places.ownership import ImplementationCode
from ...harness.coroutines import strict_awaiting
from ...harness.lockstep.line_tracing import LineTrace
from ...language.base.diagnostics import SpecErrors
from ...language.instance import Instance
from ...language.ir import types
from ...language.ir.types import Type
from ...language.retries import with_capacity
from ...language.values.core import FrozenBag, FrozenMap, Value
from ...language.values.domains import is_value
from ...language.values.frozen_dicts import FrozenDict
from ...language.values.labels import Trap
from ...language.values.tuples import field_value
from ...language.values.universe import Universe
from ...support.errors import UsageError
from ...support.omissions import CodeLine as CodeLine
from ...traces.claims.verification import variables_read
from ...traces.differences import filled, hides_anything
from ...traces.display.glossary import summary
from ...traces.partial_states import IGNORE
from ...traces.trace import Trace, stored
from ..catalog.registry import Model
from ..terminal.outputs import stdout_is_ours
from .instances import CORRECT, implementation, runnable, without_flaws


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
    """The `lines` to look at, best first, the claims that break, and each step's functions."""

    lines: tuple[CodeLine, ...] = ()
    broken: tuple[ClaimBrokenByCode, ...] = ()
    steps: tuple[tuple[CodeLine, ...], ...] = ()

    @property
    def line(self) -> CodeLine | None:
        """The line to look at first."""
        return next(iter(self.lines), None)


def cause_of(
    model: Model, against: str, instance: Instance, trace: Trace, flaws: tuple[str, ...] = ()
) -> DivergenceCause:
    """Run a trace again, up to the step at which the code leaves it, and watch that step.

    `against` and `flaws` are as on the command line. No line is found for code that runs in another
    process, or for a run with several keys.
    """
    if trace.meta.keys or (locator := locator_of(model, against, instance, flaws)) is None:
        return DivergenceCause()
    if (overlap := trace.meta.overlap) is not None:
        if overlap.lanes[1:] or overlap.moment or trace.meta.processes:
            return DivergenceCause(locator.suspects(trace, ()))
        trace = replace(trace, meta=replace(trace.meta, overlap=None))  # One step ran by itself.
    with stdout_is_ours(), strict_awaiting(locator.adapter):
        seen, right = locator.traced(trace), instance
        if trace.meta.flaws and seen.agrees:
            right = without_flaws(model, instance)
            trace = with_capacity(right, partial(_up_to_the_flaw, trace, right))
        lines = locator.suspects(trace, _references(model, right))
    broken = tuple(_broken(model, instance, seen))
    return DivergenceCause(lines, broken, tuple(map(entered, seen.visits)))


def locator_of(
    model: Model, against: str, instance: Instance, flaws: tuple[str, ...]
) -> DivergenceLocator | None:
    """The locator for an implementation; None if that cannot be loaded."""
    try:
        adapter, flaws = implementation(model, against, flaws)
        module = model.adapter_module(against.removesuffix(CORRECT))
    except UsageError:
        return None
    return DivergenceLocator(instance, adapter, flaws, ImplementationCode(module, model.spec))


def _references(model: Model, instance: Instance) -> Iterator[Instance]:
    """Yield the instances in which to look for agreeing steps: this one, then a small one."""
    yield instance
    for entry in [one for one in model.instances if not one.flaws][:1]:
        if not entry.parameters.items() <= stored(instance.parameters).items():
            with suppress(UsageError, SpecErrors):
                yield runnable(model, entry.parameters, instance.flaws)


def _up_to_the_flaw(trace: Trace, correct: Instance) -> Trace:
    """End a trace with the first step that differs without the flaws, as it should have been."""
    semantics = correct.evaluator()
    for at, label in enumerate(trace.labels, start=1):
        before = trace.states[at - 1]
        targets = [one.target for one in semantics.taken(before, label)]
        if trace.states[at] not in targets:
            right = next((one for one in targets if not isinstance(one, Trap)), before)
            return path_like(trace, (*trace.states[:at], right), trace.labels[:at])
    return trace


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
            theirs = tuple(filled(v, shown.get(n, IGNORE)) for n, v in seen.expected.items())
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
