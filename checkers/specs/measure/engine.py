"""Measures an instance: on its whole chain if that can be stored and solved, else by simulation."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from quorate.language.instance import Instance
from quorate.language.retries import with_capacity
from quorate.support.limits import Limit
from quorate.support.omissions import OmissionKind

from .answers import computed
from .chain import MarkovChain, chain_of
from .figures import MarkovQuery, MarkovResult, property_of
from .quantities import number_of
from .rates import RateTables
from .simulation import simulated
from .solving import clock
from .solving.elimination import UnsolvableChain
from .steps import AsymmetricStep, stepper_of
from .transitions import RateAssigner

MOST_STATES = 2_000_000
MOST_STATES_OF_CPYTHON = 200_000


@dataclass(frozen=True)
class MarkovAnalysisOptions:
    """`on_chain` is given the chain before it is solved."""

    symmetry: bool = True
    max_states: int | None = None
    time_limit: float | None = None
    seed: int = 0
    on_chain: Callable[[MarkovChain], None] | None = None


def measure(
    instance: Instance, rates: RateTables, question: MarkovQuery, options: MarkovAnalysisOptions
) -> MarkovResult:
    """Answer a question. The instance has each of its methods as the property `property_of(...)`.

    Raises UsageError for rates that do not fit the spec, SpecProblem for a step that fails.
    """
    methods = instance.shape.methods if instance.shape else ()
    rates.require_known(instance.ir.actions, (o.name for o in methods if o.mark.role == "action"))

    def attempt(symmetry: bool) -> MarkovResult:
        work = partial(_measured, instance, rates, question, options, symmetry)
        found = with_capacity(instance, work)
        found.omissions += rates.without_effect(instance.ir.actions)
        return found

    with clock.limited(options.time_limit):
        try:
            try:
                return attempt(options.symmetry)
            except AsymmetricStep:
                return attempt(False)
        except Limit.TIME.reached() as late:
            return MarkovResult(question, refusals=[str(late)])


def _measured(
    instance: Instance,
    rates: RateTables,
    question: MarkovQuery,
    options: MarkovAnalysisOptions,
    symmetry: bool,
) -> MarkovResult:
    methods = [property_of(one) for one in question.methods]
    numbers = {one: number_of(instance, one) for one in (*rates.methods, question.mean) if one}
    # The compiler does not see these methods, so nothing shows that they treat all nodes alike.
    stepper = stepper_of(instance, rates, methods, symmetry=symmetry and not numbers)
    mover = RateAssigner(stepper, rates, numbers)
    most = options.max_states or (MOST_STATES if instance.compiled else MOST_STATES_OF_CPYTHON)
    try:
        chain = chain_of(mover, most)
        if options.on_chain:
            options.on_chain(chain)
        found = computed(chain, instance.ir, question)
        found.omissions += mover.unchosen() + mover.uncounted()
        return found
    except Limit.STATES.reached():
        why = f"the graph is too large to store (--max-states {most})"
    except UnsolvableChain as problem:
        why = str(problem)
    found = simulated(mover, instance.ir, question, options.seed)
    found.omissions.insert(0, OmissionKind.SIMULATED.of(why))
    found.omissions += mover.uncounted()
    return found
