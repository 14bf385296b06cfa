"""Takes the pictures of a design from a short search of one instance, and caches them."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from quorate.checkers.result import PYTHON, Verdict
from quorate.checkers.specs.sampling.graph import SampledGraph
from quorate.checkers.specs.sampling.machines import state_machines
from quorate.checkers.specs.sampling.runs import is_ordinary, typical_run
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.language.ir.capacity import CapacityLimitReached
from quorate.language.retries import with_capacity
from quorate.reports.contents import ReportedInstance, states
from quorate.reports.pictures.design import DesignPictures, sequence_picture
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, LimitReached
from quorate.traces.trace import Trace, TraceMeta

from ...cache.entries import entry_key, read_entry, source_digest, write_entry
from ...catalog.model import Model
from ...catalog.settings import resolve_settings
from ...running.instances import runnable, under_python

MOST_STEPS = 12_000
"""The steps of the search. It is bounded by a count, so that the same spec gives the same page."""
MOST_MACHINES = 4


def pictures_of(
    model: Model, cases: Sequence[ReportedInstance], seconds: float, *, cache: bool
) -> DesignPictures | None:
    """The pictures of the first instance without flaws that holds, or else of another one."""
    usable = [case for case in cases if _is_usable(case)]
    if not (usable and seconds):
        return None
    judged = next((case for case in usable if case.holds), usable[0]).judged
    name = judged.instance
    is_interpreted = judged.result.engine == PYTHON  # Compiled code may have failed on it.
    model = model.for_instance(name)
    parameters = resolve_settings(model, instance=name).parameters
    source = source_digest(model) if cache else None
    asked = name, sorted(parameters.items()), sorted(model.roles.items()), list(model.properties)
    key = source and entry_key("pictures", source, asked, is_interpreted)
    if key and (known := read_entry(key, DesignPictures)):
        return known
    instance = (under_python if is_interpreted else runnable)(model, parameters, ())
    deadline = Deadline(seconds)
    try:
        pictures = with_capacity(instance, partial(_taken, model, name, instance, deadline))
    except (CapacityLimitReached, LimitReached, SpecErrors, UsageError):
        # The rest of the page does not need the pictures, and the verdicts have any error.
        return None
    if key and not deadline.is_over and source == source_digest(model):
        write_entry(key, pictures)
    return pictures


def _is_usable(case: ReportedInstance) -> bool:
    """True for an instance without flaws that has neither very many starts nor such choices."""
    result = case.judged.result
    count = states(case)
    if case.flaws or case.is_proof or not count:
        return False
    if result.verdict is Verdict.INCONCLUSIVE and result.depth < 2:
        return False
    choices = (result.generated_states or 0) / count
    return max(sum(result.search.levels[:1]), choices) < MOST_STEPS // 2


def _taken(model: Model, name: str, instance: Instance, deadline: Deadline) -> DesignPictures:
    semantics = instance.evaluator()
    graph = SampledGraph(semantics)
    graph.search(is_ordinary, MOST_STEPS // 2, deadline)
    graph.search(lambda _: True, MOST_STEPS, deadline)
    variables = tuple(variable.name for variable in instance.ir.variables)
    machines = tuple(state_machines(graph, variables)[:MOST_MACHINES])
    diagram = None
    if run := typical_run(graph, instance.ir.properties):
        meta = TraceMeta(
            model.name, property=run.witness, processes=instance.processes, roles=model.roles
        )
        trace = Trace(variables, run.states, run.labels, meta)
        diagram = sequence_picture(trace, semantics, machines)
    return DesignPictures(name, len(graph.states), graph.is_complete, diagram, machines)
