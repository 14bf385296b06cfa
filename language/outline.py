"""The declarations of a spec that runs under CPython, in the form of an IR without bodies.

Traces, replays and reports read names and kinds from it. No engine can run it.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from .evaluation.evaluator import Evaluator
from .ir.bounds import lifted
from .ir.nodes import Action, Const, Fairness, Parameter, Property, Refinement, SpecIR, Variable
from .ir.types import BOOL, RecordType, strings
from .values.core import Value
from .values.universe import Universe

if TYPE_CHECKING:  # A check that holds may never need the plain engine.
    from .cpython.machine import Machine
    from .cpython.rules import Claim
    from .cpython.semantics import CPython

OBJECT = RecordType("object", (("text", strings([])),))
"""The type of every value in an outline. It may hold anything, strings included."""

_UNSEEN = Const(BOOL, True)


@dataclass(frozen=True)
class Outline(SpecIR):
    """A spec whose meaning is `semantics`. `reason` says why the compiler refuses it."""

    semantics: CPython = field(kw_only=True, compare=False, repr=False)
    reason: str = field(kw_only=True, default="")


@dataclass(frozen=True)
class OutlinedClaim(Property):
    """A property of an outline, with all values of its parameters."""

    cases: tuple[tuple[Value, ...], ...] = ()


def outline_of(semantics: CPython, reason: str = "") -> Outline:
    """The outline of a spec under CPython."""
    machine = semantics.machine
    program, rules = machine.program, machine.rules
    variables = (program.variables[name] for name in program.names)
    return Outline(
        program.spec.__name__,
        tuple(program.sorts.values()),
        tuple(Variable(one.name, OBJECT, _UNSEEN, one.durability) for one in variables),
        tuple(
            Action(
                one.name, one.kind, tuple(Parameter(name, OBJECT) for name in one.parameters), ()
            )
            for one in rules.actions.values()
        ),
        constraint=_UNSEEN if rules.constraints else None,
        properties=tuple(map(_claim, rules.claims.values())),
        refinements=tuple(
            Refinement(name, SpecIR(name, (), (), ()), ()) for name in rules.refinements
        ),
        fairness=tuple(
            Fairness(f.name, f.strong, f.actions, f.per) for f in rules.fairness.values()
        ),
        semantics=semantics,
        reason=reason,
    )


def _claim(claim: Claim) -> OutlinedClaim:
    return OutlinedClaim(
        claim.name,
        claim.kind,
        _UNSEEN,
        claim.by,
        when=_UNSEEN if claim.when else None,
        fairness=claim.fairness,
        faults_stop=claim.faults_stop,
        once=_UNSEEN if claim.once else None,
        once_name=getattr(claim.once, "__name__", ""),
        cases=claim.cases,
    )


def universe_of(machine: Machine) -> Universe:
    """The classes and nodes that the traces of a machine may name."""
    return Universe(*machine.objects.view.tables(), machine.program.nodes, of_python=True)


def semantics_of(spec: SpecIR, universe: Universe, *, bounded: bool = True) -> Evaluator | CPython:
    """The evaluator of an IR, or CPython for an outline. Without `bounded`, no `within` counts."""
    if not isinstance(spec, Outline):
        return Evaluator(spec if bounded else lifted(spec), universe)
    own = spec.semantics
    return own if bounded else type(own)(own.machine, own.guard, own.machine.rules.actions)
