"""Judges what claims about steps say of the initial states, where those are too many to list."""

from __future__ import annotations

from collections.abc import Sequence

from quorate.checkers.result import INTERRUPTED, CheckResult
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.language.machine import MachineState
from quorate.language.translated import TranslatedInstance
from quorate.support.limits import Deadline, LimitReached
from quorate.support.watchdog import deferring_interrupts

from ...translated import results
from .. import bits
from ..queries import SmtSolver, SolverGaveUp, without_flattening
from ..shapes import TooLargeForFormulas
from ..steps import with_value
from ..system import SmtTransitionSystem


def with_initial_conditions(
    result: CheckResult,
    original: Instance,
    compiled: TranslatedInstance,
    names: Sequence[str],
    deadline: Deadline,
) -> CheckResult:
    """A solver's result in which a claim holds only if no initial state refutes it.

    That solver has seen to it that all initial states fit the types, if anything holds.
    """
    claims = compiled.machine.rules.claims
    for name in (name for name in names if claims[name].initially):
        if result.violations or result.interrupted:
            break
        try:
            state = _refuting_state(compiled, name, deadline)
        except KeyboardInterrupt:
            return results.left_open(result, names, INTERRUPTED).stopped(INTERRUPTED)
        except (SpecErrors, SolverGaveUp, TooLargeForFormulas, LimitReached):
            result = results.left_open(result, [name], "its initial condition is not proved")
            continue
        if state is not None:
            result = results.refuted_at_start(result, original, name, state)
    return result


@deferring_interrupts()
def _refuting_state(
    compiled: TranslatedInstance, name: str, deadline: Deadline
) -> MachineState | None:
    condition = compiled.proof_terms().initial_condition(name)
    with without_flattening():
        system = SmtTransitionSystem.of(compiled, deadline)
        start = system.start()
        state = system.snapshot("x")
        solver = SmtSolver(deadline, [])
        solver.add(bits.every((state.fits, start.enabled, system.is_state(start.target, state))))
        solver.add(bits.negation(with_value(system.predicate(condition, state))))
        if not solver.finds(f"the start: {name}"):
            return None
    model = solver.model()
    found = compiled.decoded(system.read_state(state.variables, model))
    if not compiled.is_surely_initial(found, system.chosen_numbers(start, model)):
        raise SolverGaveUp(f"{compiled.interpreter} does not confirm its initial state")
    return found
