"""Judges the spec's claims in the state in which code has diverged."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum

from ...harness.replay import ReplayResult
from ...language.cpython.semantics import CPythonSemantics
from ...language.instance import Instance
from ...language.ir import types
from ...language.ir.types import Type
from ...language.values.core import FrozenBag, FrozenMap, State, Value
from ...language.values.domains import is_value
from ...language.values.frozen_dicts import FrozenDict
from ...language.values.tuples import field_value
from ...language.values.universe import Universe
from ...reports.findings import code_violates
from ...reports.json_objects import Json
from ...support.plurals import counted
from ...traces.claims.verification import variables_read
from ...traces.differences import filled, hides_anything, state_differences
from ...traces.display.glossary import summary
from ...traces.partial_states import IGNORE, Named
from ...traces.trace import Outcome, Trace
from ..catalog.registry import Model


class ClaimsVerdict(Enum):
    """The answer to the question whether a claim is false in the code's own state."""

    BROKEN = "broken"
    HOLD = "hold"
    PARTLY_JUDGED = "partly_judged"
    NOT_JUDGED = "not_judged"


@dataclass(frozen=True)
class ClaimBrokenByCode:
    """A claim that is false of the code's state.

    `assumed` are the variables that it reads and the adapter hides, wholly or in part. What is
    hidden has the spec's values, so with any of them the claim may well be true of the code.
    """

    name: str
    text: str
    assumed: tuple[str, ...] = ()


@dataclass(frozen=True)
class ClaimsInCode:
    """The invariants and claims on steps, in the code's state. All is empty without such a state.

    `unjudged` has the claims that read hidden variables, each with those, and the claims that have
    no value in that state, each with none.
    """

    has_state: bool = False
    broken: tuple[ClaimBrokenByCode, ...] = ()
    holding: tuple[str, ...] = ()
    unjudged: Mapping[str, tuple[str, ...]] = field(default_factory=dict)

    @property
    def verdict(self) -> ClaimsVerdict:
        """The answer, which rests only on what the adapter shows."""
        if any(not claim.assumed for claim in self.broken):
            return ClaimsVerdict.BROKEN
        if self.has_state and not self.unjudged:
            return ClaimsVerdict.HOLD
        return ClaimsVerdict.PARTLY_JUDGED if self.holding else ClaimsVerdict.NOT_JUDGED

    def document(self) -> Json:
        """The JSON object."""
        return {
            "verdict": self.verdict.value,
            "broken": [claim.name for claim in self.broken if not claim.assumed],
            "may_be_broken": [claim.name for claim in self.broken if claim.assumed],
            "hold": list(self.holding),
            "not_judged": {name: list(hidden) for name, hidden in self.unjudged.items()},
        }

    def lines(self) -> Iterator[str]:
        """The claims that are false, or else the words for code that only differs."""
        for claim in self.broken:
            told = code_violates(claim.name, claim.assumed)
            yield f"{told}: {claim.text}" if claim.text else told
        if self.broken or not self.has_state:
            return
        if not self.unjudged:
            yield "the code only differs from the spec: no invariant is false in its state"
            return
        hidden = ", ".join(sorted({name for read in self.unjudged.values() for name in read}))
        without = f"without {hidden}" if hidden else "on these values"
        if not self.holding:
            yield f"no invariant can be judged in the code's state {without}"
            return
        holding = counted(len(self.holding), "claim holds", "claims hold")
        yield (
            f"the code may only differ from the spec: {holding} in its state, and "
            f"{len(self.unjudged):,} cannot be judged {without}"
        )


def claims_after(
    model: Model, instance: Instance, trace: Trace, result: ReplayResult
) -> ClaimsInCode:
    """Judge the claims in the state in which a replay on code has stopped."""
    shown = result.stopped_in
    if shown is None or result.lifted is not None:
        return ClaimsInCode()
    if trace.meta.overlap is not None:
        return claims_at_end(model, instance, trace, shown)
    if result.outcome is Outcome.STEP_REFUSED:
        return _judged(model, instance, trace, [trace.states[max(0, result.step - 1)]], shown)
    agrees = not state_differences(trace.named(min(result.step, len(trace) - 1)), shown)
    if agrees and result.outcome is Outcome.UNEXPECTED_EFFECT:
        return ClaimsInCode()  # The fault is not in this state, as with a crash inside the step.
    return claims_at(model, instance, trace, result.step, shown)


def claims_at(
    model: Model, instance: Instance, trace: Trace, step: int, shown: Named
) -> ClaimsInCode:
    """Judge the claims in the state that code shows after a step, which may be a forbidden one."""
    states = [trace.states[step - 1]] if step else []
    states.append(trace.states[min(step, len(trace) - 1)])
    return _judged(model, instance, trace, states, shown)


def claims_at_end(model: Model, instance: Instance, trace: Trace, shown: Named) -> ClaimsInCode:
    """Judge the invariants after a race or a crash, whose steps the spec cannot tell apart."""
    return _judged(model, instance, trace, [trace.states[-1]], shown)


def _judged(
    model: Model, instance: Instance, trace: Trace, states: Sequence[State], shown: Named
) -> ClaimsInCode:
    """Judge the claims with `shown` in place of the last of one or two states of the spec."""
    expected = dict(zip(trace.variables, states[-1], strict=True))
    visible = {n for n, value in expected.items() if not _is_partial(value, shown.get(n, IGNORE))}
    broken: list[ClaimBrokenByCode] = []
    holding: list[str] = []
    unjudged: dict[str, tuple[str, ...]] = {}
    for claim in instance.ir.properties:
        span = 2 if claim.kind.of_steps else 1
        if claim.kind.value not in ("always", "step") or len(states) < span:
            continue
        try:
            holds, read = _value(instance, claim.name, states[-span:], expected, shown)
        except Exception:  # noqa: BLE001 - the code's values need not fit the spec's types
            unjudged[claim.name] = ()
            continue
        hidden = tuple(sorted(read - visible))
        if not holds:
            text = summary(model.definition(claim.name).__doc__ or "")
            broken.append(ClaimBrokenByCode(claim.name, text, hidden))
        if hidden:
            unjudged[claim.name] = hidden
        elif holds:
            holding.append(claim.name)
    return ClaimsInCode(True, tuple(broken), tuple(holding), unjudged)


def _value(
    instance: Instance, name: str, states: Sequence[State], expected: Named, shown: Named
) -> tuple[bool, frozenset[str]]:
    """The value of a claim, with the spec's values for what is hidden, and the variables it reads.

    Raises any exception if the claim has no value.
    """
    semantics = instance.evaluator()
    if isinstance(semantics, CPythonSemantics):
        state = semantics.with_values(states[-1], _changed(expected, shown, expected))
        if state is None:
            raise TypeError("the code's values cannot be put into the spec's objects")
        theirs = [*states[:-1], state]
        return semantics.holds(name, *theirs), frozenset(semantics.variables_read(name, theirs))
    read = variables_read(name, instance.ir)
    changed = _changed(expected, shown, read)
    for variable in instance.ir.variables:
        if variable.name in changed and not _has_form(
            changed[variable.name], variable.type, instance.universe
        ):
            raise TypeError(f"{variable.name} has another type in the code")
    own = tuple({**expected, **changed}.values())
    if len(states) == 1:
        return semantics.holds(name, own), read
    return semantics.holds(name, states[0], own), read


def _changed(expected: Named, shown: Named, names: Iterable[str]) -> dict[str, Value]:
    """The code's values of those variables that differ from the spec's."""
    values = {name: filled(expected[name], shown.get(name, IGNORE)) for name in names}
    return {name: value for name, value in values.items() if value is not expected[name]}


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
