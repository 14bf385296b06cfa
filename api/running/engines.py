"""Starts the engines of `quorate check`, and validates the options of each."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from functools import partial
from math import ceil
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from quorate.checkers.result import PYTHON, SWARM, CheckResult, SymmetryObstacle
from quorate.checkers.specs.second_opinion.entry_points import engine_alone
from quorate.language.base.diagnostics import CompilerObstacle
from quorate.language.instance import Instance
from quorate.language.ir.capacity import Key
from quorate.language.ir.nodes import PropertyKind, TrapKind
from quorate.language.machine import SearchFigures
from quorate.language.obstacles import obstacle_lines
from quorate.language.outline import SLOWER, SpecOutline
from quorate.language.translated import TranslatableInstance
from quorate.support.errors import UsageError
from quorate.support.limits import (
    Deadline,
    leave_limit_to_searches,
    lift_overall_limit,
    overall_limit,
)
from quorate.support.suggestions import unknown

from ..catalog.manifest import DEADLOCK
from ..catalog.model import Model
from ..catalog.settings import CheckSettings
from ..observer import (
    ProgressMeter,
    current_observer,
    doing,
    notify,
    progress_meter,
    running_user_code,
    show_with_advice,
)
from .instances import build, implementation, prepared, under_python

if TYPE_CHECKING:
    from quorate.checkers.specs.cpython.search import CPythonStateSearch

_LONG_SEARCH = 3.0  # seconds
_UNASKED = 60.0
"""Seconds of the plain engine in place of an engine that does not have to visit all states."""

EXPLORE = "explore"
INDUCTION = "induction"
PROVE = "prove"
INFER = "infer"
SOLVERS = "bmc", INDUCTION
"""The engines that give a solver the formulas of one instance."""
_RANDOM = SWARM, "stateful", "simulate"


@dataclass(frozen=True)
class CheckLimits:
    """The budget of a check; None means no limit.

    `k` is for k-induction. `runs`, `seed`, `seeds` (their number) and `against` (an
    implementation) are for random runs.
    `memory_bytes` limits the explorer's data and defaults to a share of the machine's memory.
    `confirm` has the seconds of the second opinion; see `second_opinion.budget`.
    `cluster` is the address of a Ray cluster; see `connection.joined`. With `all_cores` the
    explorer chooses its workers. The other fields are parameters of `explore`.
    """

    workers: int = 1
    max_states: int | None = None
    max_depth: int | None = None
    time_limit: float | None = None
    k: int | None = None
    runs: int | None = None
    seed: int | None = None
    against: str | None = None
    memory_bytes: int | None = None
    confirm: float | None = None
    cluster: str | None = None
    seeds: int | None = None
    all_cores: bool = False
    actors: int | None = None
    checkpoint: Path | None = None
    checkpoint_every: float | None = None
    resume: Path | None = None
    shortest_runs: float = 0
    proposals_up_to: float = 1 << 20  # which take a tenth of a second
    operator: bool = False
    at_random: bool = False
    """If CPython has to take over, it takes random runs too."""
    blanked: tuple[tuple[str, str], ...] = ()
    """Unread fields, with their records, that the explorer keeps constant."""

    def within(self, deadline: Deadline) -> CheckLimits:
        """The limits of a further search, which gets the time that is left."""
        if self.time_limit is None or overall_limit():
            return self
        return replace(self, time_limit=min(self.time_limit, max(1, ceil(deadline.remaining))))

    def given(self, *names: str) -> dict[str, object]:
        """The values of those of these fields that are set, by the names of their options."""
        values = {f"--{name.replace('_', '-')}": getattr(self, name) for name in names}
        return {option: value for option, value in values.items() if value is not None}


OF_SEARCH = "max_states", "max_depth", "time_limit", "k", "runs", "seed", "seeds", "against"
"""The limits on which a verdict depends."""
OF_STORES = "actors", "checkpoint", "checkpoint_every", "resume"
"""The limits that only the native explorer's stores can follow."""


def require_options(
    engine: str, settings: CheckSettings, limits: CheckLimits, model: Model | None = None
) -> None:
    """Raise UsageError for an unknown engine, or an option that the engine does not accept."""
    if engine not in ENGINES:
        raise unknown("engine", engine, ENGINES)
    accepted = _ENGINES[engine].options.split()
    if engine == PYTHON and model is not None:
        accepted += model.language.plain_options
    if limits.seed is not None and model is not None and model.seed_parameter:
        accepted.append("--seed")
    asked = settings.given
    switches = {"--symmetry": asked.symmetry, "--partial-order": asked.partial_order}
    switches["--reduce"] = asked.reduce
    given = []
    if limits.workers > 1:
        given.append("--workers")
    given += [option for option, value in switches.items() if value is not None]
    given += limits.given(*OF_SEARCH, "cluster")
    if limits.memory_bytes is not None:
        given.append("--max-memory")
    given += limits.given(*OF_STORES)
    if limits.operator:
        given.append("--operator")
    for option in given:
        if option not in accepted:
            shown = f"--no-{option[2:]}" if switches.get(option) is False else option
            there = ", ".join(accepted)
            raise UsageError(f"--engine {engine} has no {shown}; it has: {there}")
    finding = (EXPLORE, PYTHON) if model is None else model.deadlock_engines
    if engine not in finding and (asked.deadlock or DEADLOCK in asked.properties):
        raise UsageError(f"--engine {engine} does not look for deadlocks: --engine {EXPLORE} does")


def in_place_of(engine: str, limits: CheckLimits) -> CheckLimits:
    """The limits of the plain engine when it takes over from another."""
    if limits.time_limit or engine in (EXPLORE, PYTHON, SWARM):
        return limits
    return replace(limits, time_limit=_UNASKED)


def answer(
    engine: str,
    model: Model,
    instance: Instance,
    settings: CheckSettings,
    limits: CheckLimits,
    *,
    quiet: bool,
    obstacles: tuple[CompilerObstacle, ...] = (),
) -> CheckResult:
    """Run an engine. `obstacles` have left the spec to CPython. Raises UsageError, SpecErrors."""
    if engine in _RANDOM or limits.at_random:
        lift_overall_limit()  # Their limit is a budget, and may be that of each seed.
    elif engine not in (EXPLORE, PYTHON) or limits.cluster:
        leave_limit_to_searches()  # Neither Z3 nor Ray survives an interrupt at any point.
    with progress_meter(quiet=quiet) as meter:
        progress = _ObstacleMeter(meter, obstacles) if obstacles else meter
        job = _EngineInputs(model, instance, settings, limits, progress)
        result = _ENGINES[engine].start(job)
    return replace(result, compilation=replace(result.compilation, obstacles=obstacles))


def plain_answer(
    model: Model,
    instance: Instance,
    settings: CheckSettings,
    limits: CheckLimits,
    meter: ProgressMeter,
    watch: Callable[[CPythonStateSearch], None] | None,
) -> CheckResult:
    """Run the plain engine on a meter that is in use. It shows its search to `watch`."""
    if limits.at_random:
        lift_overall_limit()
    return _python(_EngineInputs(model, instance, settings, limits, meter, watch))


class _ObstacleMeter(ProgressMeter):
    """Lists the obstacles once a search is long: rewriting them may be quicker than waiting."""

    def __init__(self, meter: ProgressMeter, obstacles: tuple[CompilerObstacle, ...]) -> None:
        self._meter = meter
        self._untold = [SLOWER, *obstacle_lines(obstacles)]
        self._due = Deadline(_LONG_SEARCH)

    def say(self, text: str) -> None:
        while self._untold and self._due.is_over:
            self.tell(self._untold.pop(0))
        self._meter.say(text)

    def tell(self, text: str) -> None:
        self._meter.tell(text)


@dataclass(frozen=True)
class _EngineInputs:
    """The inputs of an engine."""

    model: Model
    instance: Instance
    settings: CheckSettings
    limits: CheckLimits
    progress: ProgressMeter
    watch: Callable[[CPythonStateSearch], None] | None = None

    @property
    def named(self) -> tuple[str, ...]:
        """The properties that the command names, without `assertions`: those are always checked."""
        return tuple(n for n in self.settings.given.properties if n in self.model.properties)

    @property
    def watched(self) -> TrapKind | None:
        """The trap of the instance's unsafe stores, which other builds of it need too."""
        return self.instance.shape.watched if self.instance.shape else None


_Engine = Callable[[_EngineInputs], CheckResult]


def _explore(job: _EngineInputs) -> CheckResult:
    from quorate.checkers.specs.explorer import explore_compiled

    if job.limits.blanked:
        return _explore_blanked(job)
    stage = "compiling the spec"
    if job.limits.cluster:
        stage = f"joining the cluster and {stage}"
    with doing(stage):
        return explore_compiled(
            job.instance,
            properties=job.settings.properties,
            symmetry=job.settings.symmetry,
            partial_order=job.settings.partial_order,
            workers=None if job.limits.all_cores else job.limits.workers,
            max_states=job.limits.max_states,
            max_depth=job.limits.max_depth,
            time_limit=job.limits.time_limit,
            max_memory=job.limits.memory_bytes,
            deadlock=job.settings.deadlock,
            checkpoint=job.limits.checkpoint,
            checkpoint_every=job.limits.checkpoint_every,
            resume=job.limits.resume,
            cluster=job.limits.cluster,
            actors=job.limits.actors,
            shortest_runs=job.limits.shortest_runs,
            proposals_up_to=job.limits.proposals_up_to,
            progress=partial(show_with_advice, job.progress),
        )


def _explore_blanked(job: _EngineInputs) -> CheckResult:
    from quorate.checkers.specs.explorer.blanked import with_real_fields
    from quorate.language.ir.analysis.unread_fields import blanked

    edited = job.instance.edited(partial(blanked, job.limits.blanked))
    limits = replace(job.limits, blanked=(), shortest_runs=0)  # CPython would not know those runs.
    result = _explore(replace(job, instance=edited, limits=limits))
    job.instance.grow_like(edited)
    plain = under_python(job.model, job.settings.parameters, job.settings.flaws)
    return with_real_fields(result, plain)


def _python(job: _EngineInputs) -> CheckResult:
    from quorate.checkers.specs.cpython.search import PythonSearchLimits as Budget
    from quorate.checkers.specs.second_opinion.plain_search import search_under_cpython

    limits = job.limits
    if limits.at_random:
        return _for_each_seed(job, _swarm)
    settings = job.settings
    result = search_under_cpython(
        job.instance,
        properties=settings.properties,
        limits=Budget(limits.max_states, limits.max_depth, limits.time_limit, limits.memory_bytes),
        deadlock=settings.deadlock,
        symmetry=bool(settings.symmetry),
        progress=job.progress.say,
        announce=job.progress.tell,
        count=partial(_count_with_advice, job.progress),
        watch=job.watch,
        ends_early=True,
    )
    assert isinstance(job.instance.ir, SpecOutline)
    reduction = job.instance.ir.semantics.machine.reduction(symmetry=True)
    is_reduced = reduction is not None and reduction.is_symmetric
    why = f"the spec runs under {job.instance.interpreter}"
    obstacle = SymmetryObstacle(job.model.language.no_symmetry)
    return replace(
        result,
        search=replace(
            result.search,
            symmetry_obstacles=(obstacle,) if settings.symmetry and not is_reduced else (),
            partial_order_obstacle=why if settings.partial_order else "",
        ),
    )


def _count_with_advice(meter: ProgressMeter, figures: SearchFigures) -> None:
    meter.count(figures)
    for line in current_observer().adviser(None):
        meter.tell(line)


def _swarm(job: _EngineInputs) -> CheckResult:
    from quorate.checkers.specs.stateful.swarm.limits import DEPTH, SECONDS, SwarmLimits
    from quorate.checkers.specs.stateful.swarm.plain import swarm_under_cpython
    from quorate.checkers.specs.stateful.swarm.search import swarm

    limits = job.limits
    budget = SwarmLimits(
        runs=limits.runs,
        time_limit=limits.time_limit or (None if limits.runs else SECONDS),
        depth=limits.max_depth or DEPTH,
        seed=limits.seed or 0,
    )
    search = swarm if job.instance.compiled else swarm_under_cpython
    properties = job.settings.properties
    return search(job.instance, properties=properties, budget=budget, progress=job.progress.say)


def _stateful(job: _EngineInputs) -> CheckResult:
    from quorate.checkers.specs.stateful.findings import ImplementationUnderTest
    from quorate.checkers.specs.stateful.search import RandomSearchLimits, search

    limits = job.limits
    against = None
    if limits.against is not None:
        adapter, flaws = implementation(job.model, limits.against, job.settings.flaws)
        against = ImplementationUnderTest(adapter, flaws)
    budget = RandomSearchLimits(limits.runs, limits.max_depth, limits.time_limit, limits.seed or 0)
    with running_user_code():
        return engine_alone(search)(
            job.instance,
            properties=job.settings.properties,
            named=job.named,
            budget=budget,
            against=against,
            progress=job.progress.say,
        )


def _simulate(job: _EngineInputs) -> CheckResult:
    """Simulate the implementation if one is named, otherwise the spec."""
    limits = job.limits
    if limits.against is None:
        if limits.operator:
            raise UsageError("--operator: an operator runs an implementation, so give --against")
        return _for_each_seed(job, _walk)
    from .pools import pool_for_check
    from .simulate import SimulationRunner

    pooled = pool_for_check(job.model, limits.against, limits.cluster, limits.workers)
    with pooled as pool, running_user_code():
        runner = SimulationRunner(
            job.model, job.settings, job.instance, limits.against, operator=limits.operator
        )
        return runner.check(
            seed=limits.seed or 0,
            count=limits.seeds,
            events=limits.max_depth,
            time_limit=limits.time_limit,
            pool=pool,
            progress=job.progress.say,
        )


def _walk(job: _EngineInputs) -> CheckResult:
    from quorate.checkers.code.simulation import walk

    return engine_alone(walk)(
        job.instance,
        properties=job.settings.properties,
        seed=job.limits.seed or 0,
        max_depth=job.limits.max_depth,
        time_limit=job.limits.time_limit,
    )


def _for_each_seed(job: _EngineInputs, search: _Engine) -> CheckResult:
    """Run a random search once for each seed. A search is sequential: its runs depend on others."""
    limits = job.limits
    if limits.seeds is None and limits.cluster is None:
        if limits.workers > 1:
            simulation = "parallel simulation needs --against or --seeds"
            raise UsageError(f"--workers: {simulation if search is _walk else 'give --seeds too'}")
        return search(job)
    from quorate.support.processes import ProcessPool

    from .pools import pool_for_check
    from .searches import MultiSeedSearch

    if limits.seeds is None:
        notify(
            "note: one seed keeps one core of the cluster busy; --seeds N searches with N of them"
        )

    def search_here(seed: int, seconds: float | None) -> CheckResult:
        seeded = replace(limits, seed=seed, time_limit=seconds)
        return search(replace(job, limits=seeded))

    search_in_worker = partial(
        _with_seed,
        search=search,
        model=job.model,
        settings=job.settings,
        limits=limits,
        watched=job.watched,
        compiled=job.instance.compiled,
        capacities=job.instance.capacities,
    )
    first = limits.seed or 0
    searches = MultiSeedSearch(
        range(first, first + (limits.seeds or 1)),
        search_in_worker,
        search_here,
        wanted=None if limits.against else job.settings.properties or job.model.properties,
    )
    with pool_for_check(job.model, limits.against, limits.cluster, limits.workers) as pool:
        return searches.run(pool or ProcessPool(), job.progress.say)


def _with_seed(
    seed: int,
    *,
    search: _Engine,
    model: Model,
    settings: CheckSettings,
    limits: CheckLimits,
    watched: TrapKind | None,
    compiled: bool,
    capacities: Mapping[Key, int],
) -> CheckResult:
    if compiled:
        instance = prepared(model, settings.parameters, settings.flaws).watched(watched)
    else:
        instance = under_python(model, settings.parameters, settings.flaws)
    if compiled and isinstance(instance, TranslatableInstance):
        instance = instance.translator(settings.properties).restored(capacities)
    limits = replace(limits, seed=seed)
    with progress_meter(quiet=True) as progress:
        return search(_EngineInputs(model, instance, settings, limits, progress))


def _bmc(job: _EngineInputs) -> CheckResult:
    from quorate.checkers.specs.symbolic.bmc import search

    return engine_alone(search)(
        job.instance,
        properties=job.settings.properties,
        named=job.named,
        max_depth=job.limits.max_depth,
        time_limit=job.limits.time_limit,
        progress=job.progress.say,
    )


def _induction(job: _EngineInputs) -> CheckResult:
    from quorate.checkers.specs.symbolic import reach
    from quorate.checkers.specs.symbolic.induction import prove

    if warning := reach.warning(job.instance):
        job.progress.tell(warning)
    named = job.named
    properties = job.settings.properties  # A translation has just those that are to be proved.
    if not job.instance.is_translation:
        properties = named or job.model.inductive or properties
    return engine_alone(prove)(
        job.instance,
        properties=properties,
        named=named,
        deadlock=job.settings.deadlock,
        k=job.limits.k or 1,
        time_limit=job.limits.time_limit,
        progress=job.progress.say,
    )


def _prove(job: _EngineInputs) -> CheckResult:
    """The prover compares instances of several sizes to find the terms that depend on a size."""
    from quorate.checkers.specs.assertions import asserts
    from quorate.checkers.specs.symbolic.prove.engine import prove

    model = job.model
    settings = job.settings
    properties = job.instance.ir.properties
    invariants = [claim.name for claim in properties if claim.kind is PropertyKind.ALWAYS]
    claims = {claim.name: claim for claim in properties if claim.kind.of_runs}
    names = job.named or tuple(name for name, claim in claims.items() if claim.ranking)
    if all(name in claims for name in names):  # their proofs use the invariants
        names = (*(model.inductive or invariants), *names)
    if not names and not asserts(job.instance.ir):
        names = tuple(claims)  # for the advice to give them a ranking

    def resized(sizes: Mapping[str, int]) -> Instance:
        parameters = {**settings.parameters, **sizes}
        return build(model, parameters, settings.flaws).watched(job.watched)

    return engine_alone(prove)(
        job.instance,
        resized,
        properties=names,
        time_limit=job.limits.time_limit,
        progress=job.progress.say,
        announce=job.progress.tell,
    )


class _EngineEntry(NamedTuple):
    """An engine's entry point and the options that it accepts."""

    start: _Engine
    options: str


_SEEDS = "--seed --seeds --workers --cluster"
_RUNS = f"--runs --max-depth --time-limit {_SEEDS}"
_SEARCH = "--max-states --max-depth --time-limit --max-memory"
_REDUCTIONS = "--symmetry --partial-order --reduce"
_STORES = "--checkpoint --checkpoint-every --resume --cluster --actors"
_ENGINES = {
    EXPLORE: _EngineEntry(_explore, f"--workers {_REDUCTIONS} {_SEARCH} {_STORES}"),
    PYTHON: _EngineEntry(_python, _SEARCH),
    "simulate": _EngineEntry(_simulate, f"--against {_SEEDS} --max-depth --time-limit --operator"),
    "stateful": _EngineEntry(partial(_for_each_seed, search=_stateful), f"{_RUNS} --against"),
    SWARM: _EngineEntry(partial(_for_each_seed, search=_swarm), _RUNS),
    "bmc": _EngineEntry(_bmc, "--max-depth --time-limit"),
    INDUCTION: _EngineEntry(_induction, "--k --time-limit"),
    PROVE: _EngineEntry(_prove, "--time-limit"),
}
ENGINES = tuple(_ENGINES)
