"""Does an adapter follow its spec? Random walks of the spec, replayed; for tests of adapters."""

from __future__ import annotations

import random
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from functools import lru_cache, partial

from quorate.language.ir.nodes import SpecIR
from quorate.language.semantics import Semantics
from quorate.language.values.labels import Label, Trap
from quorate.traces.trace import Outcome, Setting, Trace, TraceMeta

from .adapter import AnyAdapter
from .lockstep.external import semantics_for
from .lockstep.torn_steps import steps_from
from .replay import NOTHING_SHOWN, ReplayResult, follow, omitting, reference_doubts


def walk(semantics: Semantics, ir: SpecIR, meta: TraceMeta, *, steps: int, seed: int) -> Trace:
    """Draw a run of at most `steps` steps from any semantics, determined by the seed.

    It makes no claim, and stops early where no step has a next state.
    """
    return next(_walks(semantics, ir, meta, steps, [seed]))


def _walks(
    semantics: Semantics, ir: SpecIR, meta: TraceMeta, steps: int, seeds: Iterable[int]
) -> Iterator[Trace]:
    # Walks share their first states, and return to recent ones.
    enabled = lru_cache(maxsize=512)(partial(steps_from, semantics=semantics))
    names = tuple(variable.name for variable in ir.variables)
    initial = [state for state in semantics.initial_states() if not isinstance(state, Trap)]
    for chance in map(random.Random, seeds):
        states = [chance.choice(initial)]
        labels: list[Label] = []
        while len(labels) < steps and (options := enabled(states[-1])):
            label, target = chance.choice(options)
            labels.append(label)
            states.append(target)
        yield Trace(names, tuple(states), tuple(labels), meta)


def check_adapter(
    adapter: AnyAdapter,
    semantics: Semantics,
    *,
    ir: SpecIR,
    parameters: Mapping[str, Setting] | None = None,
    flaws: tuple[str, ...] = (),
    walks: int = 20,
    steps: int = 20,
    seed: int = 0,
    step_limit: float = 10.0,
) -> tuple[Trace, ReplayResult] | None:
    """Take the code through random runs of the spec, one after the other.

    Return the first run that the code does not follow or that leaves a doubt, or else None.
    """
    meta = TraceMeta(model=ir.name, parameters=dict(parameters or {}), flaws=flaws)
    needed = semantics_for(adapter, semantics)
    for trace in _walks(semantics, ir, meta, steps, range(seed, seed + walks)):
        result = follow(trace, adapter, ir=ir, step_limit=step_limit, semantics=needed)
        result = omitting(result, reference_doubts(semantics))
        if result.outcome is not Outcome.REPRODUCED or result.notes:
            return trace, result
        if trace.labels and not result.compared.times:
            return trace, replace(result, outcome=Outcome.INCONCLUSIVE, reason=NOTHING_SHOWN)
    return None
