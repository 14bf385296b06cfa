"""Gives an instance as an `ObservableSemantics`, which is all that the judge of code sees of it.

CPython runs a class, whether it is compiled or not, so no verdict on code depends on the compiler.
"""

from __future__ import annotations

from ..cpython_fallback import machine_of
from ..instance import Instance
from ..semantics import SAFETY, ObservableSemantics
from .of_class import ObservableClass
from .of_ir import ObservableIR

__all__ = ["observable"]


def observable(instance: Instance) -> ObservableSemantics:
    """The semantics of an instance. Raises UsageError, SpecErrors."""
    if (own := instance.own_observable()) is not None:
        return own
    if instance.spec is None:
        return ObservableIR(instance.ir, instance.universe)
    machine = getattr(instance.reference(), "machine", None)
    if machine is None:
        machine = machine_of(instance.spec, instance.parameters, instance.flaws)
    claims = (claim.name for claim in instance.ir.properties if claim.kind in SAFETY)
    return ObservableClass(machine, [name for name in claims if name in machine.rules.claims])
