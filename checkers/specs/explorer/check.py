"""One check: compile, search, and make a result of what was found."""

from __future__ import annotations

import contextlib
import functools
import logging
import math
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

from ....language.base.diagnostics import Code, Diagnostic, SpecErrors
from ....language.evaluation.evaluator import Evaluator
from ....language.evaluation.traps import ASSERTIONS
from ....language.instance import Instance
from ....language.ir.bounds import bounds_of, lifted
from ....language.ir.capacity import OutOfRoom, Strings, has_built_strings, is_open
from ....language.ir.nodes import Fairness, For, Property, PropertyKind
from ....language.ir.walk import parts_of
from ....support.errors import UsageError
from ....support.memory import free_memory, peak_memory, size
from ....support.plurals import counted
from ....traces.trace import Trace
from ...errors import InternalDisagreement
from ...result import (
    BEYOND_CONSTRAINT,
    EVERY_STATE,
    INTERRUPTED,
    NO_START,
    NOT_ASKED_FOR,
    NOTHING_CLAIMED,
    CheckResult,
    PropertyVerdict,
    Verdict,
    Violation,
)
from .. import assertions
from ..capacity import roomy
from ..strings import untried_strings
from .bfs.paths import path_to
from .bfs.search import TRAPS, Found, Goals, Limits, Progress, Reason, Search, SearchHit
from .compiled import Compiled, chosen, names_of
from .crew.workers import Words
from .evidence import Witness
from .jit.functions import Functions
from .jit.native import compile_quickly
from .lowering.context import NO_ROOM
from .reduction import Doubt
from .store.space import StoreError
from .symmetry import require_held, require_symmetry
from .tiers import Upgrade

if TYPE_CHECKING:
    from .distributed.team import Team
    from .store.checkpoint import Checkpoint
    from .store.space import Space

ENGINE = "explore"

DEEPEST = 1_000_000
"""The default depth limit if a variable has no bounds: a lone counter would fill the memory."""

LOOK_AFTER = 3.0
"""Seconds of a search before it first looks for values that keep growing."""

_LONG_RUN = 16
"""Levels of a search that runs out of capacity, from which on it looks for growth."""

_ENDLESS = 1 << 24
"""States before which a search never ends for variables that keep growing."""

_GRAPH = 16
"""Bytes that the graph for claims of progress takes for each state beside its words, at least."""

_NUMPY = 112 << 20
"""Bytes that the import of NumPy maps, with one thread."""

_REASONS = {
    Reason.MAX_STATES: "the limit of {states} was reached",
    Reason.MAX_DEPTH: "the limit of depth {max_depth} was reached",
    Reason.TIME_LIMIT: "the limit of {seconds} was reached",
    Reason.MEMORY: "the memory limit was reached at {memory}",
    Reason.STORE: "{failure}",
    Reason.ENDLESS: "the search does not seem to end; --max-states lets it go on",
    Reason.INTERRUPTED: INTERRUPTED,
}


@dataclass(frozen=True)
class Options:
    """The options of a check, as `explore` takes them."""

    workers: int | None = 1
    limits: Limits = field(default_factory=Limits)
    deadlock: bool = False
    witness_traces: bool = False
    once: bool = False
    progress: Callable[[Progress], None] | None = None
    partial_order: bool = False
    checkpoint: Checkpoint | None = None
    team: Team | None = None

    def validate(self) -> None:
        """Raise UsageError for numbers that make no sense."""
        limits = self.limits
        if self.workers is not None and not 1 <= self.workers <= 64:
            raise UsageError(f"workers is {self.workers}; allowed: 1 to 64")
        for name, value in (
            ("max_states", limits.max_states),
            ("max_depth", limits.max_depth),
            ("time_limit", limits.seconds),
            ("max_memory", limits.memory_bytes),
        ):
            if value is not None and value <= 0:
                raise UsageError(f"{name} is {value}; it has to be above 0")


class Check:
    """A check under way: the search, and the verdicts as they become known."""

    def __init__(self, compiled: Compiled, options: Options, spent: float = 0.0) -> None:
        self.compiled = compiled
        self.options = options
        self.upgrade = Upgrade(compiled)
        goals = Goals(
            always=compiled.mask(PropertyKind.ALWAYS),
            sometimes=compiled.mask(PropertyKind.SOMETIMES),
            steps=compiled.mask(PropertyKind.STEP) | compiled.mask(PropertyKind.SOMETIMES_STEP),
            step_witnesses=compiled.mask(PropertyKind.SOMETIMES_STEP),
            refinements=tuple(range(len(compiled.refinements))),
            deadlock=options.deadlock,
        )
        search: Callable[..., Search] = Search
        self.unskipped = ""
        if options.partial_order:
            from .stubborn.search import searcher  # other checks do not pay for the import

            started = time.perf_counter() - spent
            deadline = started + (options.limits.seconds or math.inf)
            search, self.unskipped = searcher(compiled, options.deadlock, deadline)
            spent = time.perf_counter() - started
        functions = compiled.functions()
        self._code = [compiled.native, *compiled.abstract]
        if options.deadlock and compiled.native.bounds:
            self._code.append(compile_quickly(lifted(compiled.native.spec), once=options.once))
            functions = replace(functions, unbounded=self._code[-1].addresses["expand"])
        unbounded = functions.unbounded

        def faster() -> Functions | None:
            found = None if options.once else self.upgrade()
            return found and replace(found, unbounded=unbounded)

        self.search = search(
            functions,
            goals,
            options.limits,
            workers=options.workers,
            progress=self._progress if options.progress else None,
            faster=faster,
            spent=spent,
            space=self._on_cluster(functions),
            checkpoint=options.checkpoint,
            hopeless=self._hopeless,
        )
        self.witness = Witness(compiled, ENGINE)
        self.violations: list[Violation] = []
        self.properties: dict[str, PropertyVerdict] = {}
        self.lengths: dict[str, int] = {}
        self.traces: dict[str, Trace] = {}
        self.open: list[str] = []  # why not everything was decided
        self.remarks: list[str] = []
        self.fair_runs: dict[str, bool] = {}
        self.proposed: dict[str, str] = {}
        self.growing: dict[str, str] = {}
        self._next_look = LOOK_AFTER
        each, budget = 8 * functions.words, self.search.budget
        self._endless_from = max(_ENDLESS, budget // (each + 16))
        self._graph_up_to = budget // (each + _GRAPH) if functions.conditions else math.inf

    def _on_cluster(self, functions: Functions) -> Space | None:
        options = self.options
        if options.team is None:
            return None
        from .distributed.part import Program
        from .distributed.space import ClusterSpace

        program, folder = (
            Program.of(functions, self._code),
            options.checkpoint.folder if options.checkpoint else None,
        )
        return ClusterSpace(
            options.team, program, options.workers, options.limits.memory_bytes, folder
        )

    def _hopeless(self, states: int) -> Reason | None:
        """A reason not to go on with more states than memory would hold uncompressed."""
        options = self.options
        if states > self._graph_up_to:
            self._graph_up_to = math.inf
            kinds = [(one.name, one.kind) for one in self.compiled.properties]
            lost = [n for n, kind in kinds if kind.of_runs or kind is PropertyKind.ALWAYS_POSSIBLE]
            if len(lost) == len(kinds) and not self.compiled.refinements and not options.deadlock:
                return Reason.MEMORY
            logging.getLogger("quorate").warning(
                "warning: %s will stay undecided: that needs all states in the memory of one "
                "machine. Check a smaller instance for it; this search goes on for the others",
                ", ".join(lost),
            )
        is_meant = options.checkpoint or options.team or options.limits.max_states
        if states > self._endless_from and not is_meant:
            self._endless_from *= 2
            self._measure(complete=False)
            return Reason.ENDLESS if self.growing else None
        return None

    def run(self) -> CheckResult:
        """Search, evaluate, report."""
        try:
            reason = self.search.run()
            self._require_room()
            require_held(self.compiled, self.search)
            if reason not in (Reason.INTERRUPTED, Reason.STORE) and not self.search.findings:
                require_symmetry(self.compiled, self.search.space)
            for finding in self.search.findings:
                self._report(finding)
            self._decide(reason)
            if reason is Reason.COMPLETE and self.search.figures.generated:
                self._judge_graph()
            if reason is not Reason.FOUND:
                self._measure(complete=reason is Reason.COMPLETE)
            if reason is not Reason.INTERRUPTED:
                self.upgrade.settle()
        except OutOfRoom as short:
            if self.search.figures.seconds > LOOK_AFTER:
                told = "%s: the search has to begin anew with more room, which a bound would avoid"
                logging.getLogger("quorate").info(told, short)
            if self.search.figures.depth > _LONG_RUN:  # this may be the last attempt
                self._measure(complete=False)
            self._decide(Reason.MEMORY)
            short.so_far = self._result(Reason.MEMORY)
            raise
        except StoreError as error:
            reason, self.search.failure = Reason.STORE, self.search.failure or str(error)
            self._decide(reason)
        finally:
            self.upgrade.close()
            self.search.close()
        return self._result(reason)

    def _require_room(self) -> None:
        """Raise SpecErrors where a local set was too large for compiled code."""
        for finding in self.search.findings:
            if finding.kind not in TRAPS:
                continue
            trap = self.compiled.native.traps[finding.number - 1]
            if trap.message == NO_ROOM:
                spans = (
                    getattr(node, "span", None) for node in parts_of(self.compiled.instance.ir)
                )
                place = next((span for span in spans if span and span.line == trap.line), None)
                advice = "build it in one comprehension, or of elements with tighter bounds"
                raise SpecErrors([Diagnostic(Code.SIZE, f"a set has {NO_ROOM}", place, advice)])

    def _progress(self, figures: Progress) -> None:
        assert self.options.progress is not None
        if figures.seconds > self._next_look and not figures.stage:
            self._next_look = 2 * figures.seconds
            self._measure(complete=False)
        self.options.progress(
            replace(
                figures,
                unreduced=self._unreduced(),
                growing=tuple(sorted(self.growing)),
                growth_limits=self.growing,
            )
        )

    def _measure(self, *, complete: bool) -> None:
        """Look at the values of the variables without bounds."""
        instance = self.compiled.instance
        types = [one.type for one in instance.ir.variables]
        unbounded = any(map(is_open, types)) or (
            not complete and any(map(has_built_strings, types))
        )
        if self.options.once or instance.shape is None or not unbounded:
            return
        if "numpy" not in sys.modules and free_memory() < _NUMPY:
            return  # advice is not worth the verdict
        from .extremes import proposed, still_growing  # needs NumPy, which is slow to import

        with contextlib.suppress(MemoryError):
            self.growing = {} if complete else still_growing(self.compiled, self.search)
            if complete and not self.search.figures.skipped:
                self.proposed = proposed(self.compiled, self.search)

    def _unreduced(self) -> tuple[str, ...]:
        reduction = self.compiled.reduction
        return () if reduction is None else reduction.notes()

    def _path(self, state: Words, level: int) -> list[Words]:
        """A shortest run of representatives to a state."""
        return path_to(self.search.space, state, level)

    def _report(self, finding: SearchHit) -> None:
        """Turn a finding into a violation with its trace.

        An invariant `all(...)` may come to an element for which it is false, and in the renamed
        state first to one for which it has no value: then what the trace shows is reported.
        """
        found = [finding]
        if self.compiled.symmetric:
            found += self._renamed(finding)
        for number, one in enumerate(found, 1):
            try:
                self._confirm(one)
                return
            except InternalDisagreement:
                if number == len(found):
                    raise

    def _renamed(self, finding: SearchHit) -> Iterator[SearchHit]:
        """The forms that an invariant's failure may take in a renamed state."""
        compiled = self.compiled
        invariants = {
            Found.STATE_TRAP: (Found.PREDICATE, compiled.mask(PropertyKind.ALWAYS)),
            Found.STEP_TRAP: (Found.STEP, compiled.mask(PropertyKind.STEP)),
        }
        for trap, (false, mask) in invariants.items():
            if finding.kind is false:
                yield replace(finding, kind=trap)
            elif finding.kind is trap:
                numbers = (n for n in range(mask.bit_length()) if mask >> n & 1)
                yield from (replace(finding, kind=false, number=n) for n in numbers)

    def _confirm(self, finding: SearchHit) -> None:
        """Report a finding as it is. Raises InternalDisagreement where its trace shows another."""
        compiled, witness = self.compiled, self.witness
        match finding.kind:
            case Found.PREDICATE:
                item = compiled.predicate(finding.number)
                path = self._path(finding.after, finding.level)
                trace = witness.state(path, item, holds=False)
                self._violated(item.name, "always", trace)
            case Found.STEP:
                item = compiled.step(finding.number)
                path = self._path(finding.before, finding.level - 1)
                trace = witness.step(path, finding.after, item, holds=False)
                self._violated(item.name, "step", trace)
            case Found.REFINEMENT:
                name = compiled.refinements[finding.number].name
                path = self._path(finding.before, finding.level - 1)
                trace = witness.refinement(path, finding.after, name)
                self._violated(name, "refinement", trace)
            case Found.INITIAL_REFINEMENT:
                name = compiled.refinements[finding.number].name
                trace = witness.start(finding.before, name)
                self._violated(name, "refinement", trace)
            case Found.DEADLOCK:
                trace = witness.deadlock(self._path(finding.before, finding.level))
                self._violated("deadlock", "deadlock", trace)
            case _:
                self._trapped(finding)

    def _violated(self, name: str, kind: str, trace: Trace) -> None:
        self.properties[name] = PropertyVerdict.VIOLATED
        self._add(Violation(name, kind, trace, trace.claim))

    def _add(self, violation: Violation) -> None:
        """Two findings may show the same in renamed states: that is one violation."""
        known = {(one.property, one.message) for one in self.violations}
        if (violation.property, violation.message) not in known:
            self.violations.append(violation)

    def _trapped(self, finding: SearchHit) -> None:
        """A value outside its bound, or an expression without a value."""
        if finding.kind is Found.INITIAL_TRAP:
            trap = self.compiled.native.traps[finding.number - 1]
            self._add(assertions.start_failure(self.compiled.instance, trap))
            return
        if finding.kind is Found.TRAP:
            instance = self.compiled.instance
            if instance.provisional:  # OutOfRoom needs no trace, which is slow
                try:
                    instance.evaluator().successors(self.compiled.unpack(finding.before))
                except OutOfRoom as short:
                    if short.room.key is not Strings.JOINED:  # Otherwise CPython names the string.
                        raise
            trace, trap = self.witness.trap(self._path(finding.before, finding.level))
            self._add(assertions.failure(trace))
            return
        level = finding.level - int(finding.kind is Found.STEP_TRAP)
        path = self._path(finding.before, level)
        self._add(assertions.failure(self.witness.property_trap(path)[0]))

    def _decide(self, reason: Reason) -> None:
        """Verdicts of the properties that no finding decided."""
        complete = reason is Reason.COMPLETE and self.search.figures.generated > 0
        whole = complete and not self.search.figures.cut
        for item in self.compiled.properties:
            if item.name in self.properties:
                continue
            match item.kind:
                case PropertyKind.SOMETIMES | PropertyKind.SOMETIMES_STEP:
                    self._decide_witness(item, whole)
                case PropertyKind.ALWAYS | PropertyKind.STEP:
                    self._holds_if(item.name, complete)
                case _:
                    self.properties[item.name] = PropertyVerdict.INCONCLUSIVE
        for refinement in self.compiled.refinements:
            if refinement.name not in self.properties:
                self._holds_if(refinement.name, complete)
        ir = self.compiled.instance.ir
        self.properties |= assertions.answers(ir, self.violations, complete=complete)
        if self.options.deadlock and "deadlock" not in self.properties:
            self._holds_if("deadlock", complete)

    def _holds_if(self, name: str, complete: bool) -> None:
        verdict = PropertyVerdict.HOLDS if complete else PropertyVerdict.INCONCLUSIVE
        self.properties[name] = verdict

    def _undecided(self, name: str, whole: bool) -> None:
        self.properties[name] = PropertyVerdict.INCONCLUSIVE
        if self.search.figures.cut:
            self.open.append(f"{name}: states outside the constraint were not expanded")

    def _decide_witness(self, item: Property, whole: bool) -> None:
        name, native, search = item.name, self.compiled.native, self.search
        if item.kind.of_steps:
            finding = search.step_witnesses.get(native.step_names.index(name))
        else:
            finding = search.witnesses.get(native.predicate_names.index(name))
        if finding is not None:
            self.properties[name] = PropertyVerdict.REACHED
            self.lengths[name] = finding.level
            if self.options.witness_traces:
                self.traces[name] = self._seen(item, finding)
        elif whole:
            self.properties[name] = PropertyVerdict.UNREACHED
            where = "step" if item.kind.of_steps else "state"
            message = f"no reachable {where} is a witness of {name}"
            self.violations.append(Violation(name, "sometimes", None, message))
        else:
            self._undecided(name, whole)

    def _seen(self, item: Property, finding: SearchHit) -> Trace:
        """A shortest run to a witness."""
        if item.kind.of_steps:
            path = self._path(finding.before, finding.level - 1)
            return self.witness.step(path, finding.after, item, holds=True)
        return self.witness.state(self._path(finding.after, finding.level), item, holds=True)

    def _judge_graph(self) -> None:
        """Decide always-possible properties and claims of progress."""
        if not self.search.functions.conditions and not self._claims_progress():
            return
        from .cycles.stored import ValuelessError  # other checks do not pay for the import
        from .cycles.verdicts import answers

        try:
            for answer in answers(self.compiled, self.search, self.witness):
                name = answer.name
                self._holds_if(name, not answer.open)
                self.open += [f"{name}: {answer.open}"] if answer.open else []
                self.remarks += [f"{name}: {answer.remark}"] if answer.remark else []
                if answer.fair_run is not None:
                    self.fair_runs[name] = answer.fair_run
                if answer.violation is not None:
                    self.properties[name] = PropertyVerdict.VIOLATED
                    self._add(answer.violation)
        except ValuelessError as error:
            self.search.findings.append(error.hit)
            self._require_room()
            require_held(self.compiled, self.search)
            self._confirm(error.hit)
            self._decide(Reason.FOUND)

    def _claims_progress(self) -> bool:
        return any(item.kind.of_runs for item in self.compiled.properties)

    def _result(self, reason: Reason) -> CheckResult:
        verdict, why = self._verdict(reason)
        figures = self.search.figures
        growing = self.growing if verdict is Verdict.INCONCLUSIVE else {}
        actions = [action.name for action in self.compiled.native.spec.actions]
        order = [
            *names_of(self.compiled.properties, self.compiled.refinements),
            ASSERTIONS,
            "deadlock",
        ]
        return CheckResult(
            engine=ENGINE,
            verdict=verdict,
            reason=why,
            distinct_states=figures.distinct,
            generated_states=figures.generated,
            depth=figures.depth,
            levels=tuple(figures.levels),
            seconds=figures.seconds,
            peak_memory_bytes=peak_memory(),
            engine_bytes=figures.engine_bytes,
            properties={n: self.properties[n] for n in order if n in self.properties},
            violations=tuple(self.violations),
            coverage=dict(zip(actions, figures.coverage, strict=False)),  # room for one at least
            not_checked=self._not_checked(),
            skipped_steps=figures.skipped,
            unskipped=self.unskipped,
            witnesses=self.lengths,
            witness_traces=self.traces,
            unreduced=self._unreduced(),
            covered=self._covered(reason),
            assumptions=tuple(self.remarks),
            fair_runs=self.fair_runs,
            left_out=self._left_out,
            proposed_bounds=self.proposed,
            growing=tuple(sorted(growing)),
            growth_limits=growing,
            workers=self.search.space.workers(),
            disk_bytes=self.search.space.on_disk(),
            exchanged_bytes=self.search.space.exchanged(),
            resumable=self._resumable(verdict),
            cut_short=reason not in (Reason.COMPLETE, Reason.FOUND),
        )

    def _resumable(self, verdict: Verdict) -> str:
        checkpoint = self.options.checkpoint
        is_open = verdict is Verdict.INCONCLUSIVE and checkpoint and checkpoint.levels
        return str(checkpoint.folder) if checkpoint and is_open else ""

    def _verdict(self, reason: Reason) -> tuple[Verdict, str]:
        bounds = [v.message for v in self.violations if v.kind == "bounds"]
        if bounds:
            return Verdict.ERROR, "; ".join(bounds)
        if self.violations:
            return Verdict.VIOLATED, ""
        if reason is not Reason.COMPLETE:
            limits = self.options.limits
            return Verdict.INCONCLUSIVE, _REASONS[reason].format(
                states=counted(limits.max_states or 0, "state"),
                max_depth=limits.max_depth,
                seconds=counted(limits.seconds or 0, "second"),
                memory=": ".join(filter(None, (size(self.search.budget), self.search.failure))),
                failure=self.search.failure,
            )
        if not self.search.figures.generated:
            return Verdict.INCONCLUSIVE, NO_START
        if any(why.endswith(f": {INTERRUPTED}") for why in self.open):
            return Verdict.INCONCLUSIVE, INTERRUPTED
        if self.open:
            return Verdict.INCONCLUSIVE, "; ".join(self.open)
        return Verdict.HOLDS, ""

    def _covered(self, reason: Reason) -> str:
        """The states that the answer is about."""
        figures = self.search.figures
        if reason is not Reason.COMPLETE:
            return counted(figures.distinct, "state was visited", "states were visited")
        covered = EVERY_STATE
        if figures.skipped:
            inside = (
                "" if self.compiled.instance.ir.constraint is None else " inside the constraint"
            )
            covered = f"enough states were checked to find any violation{inside}"
        elif figures.cut and figures.distinct:
            covered = "every state inside the constraint was checked; the constraint cut the search"
        elif figures.cut:
            covered = "the initial states were checked; all are outside the constraint"
        if self.properties:
            return covered
        visited = covered.replace("checked", "visited")
        return f"{NOTHING_CLAIMED}: no property was judged ({visited})"

    @functools.cached_property
    def _left_out(self) -> dict[str, int]:
        """The bounds of the model that were felt, and how many steps each left out."""
        # There is room for one counter at least, also without any action.
        found = zip(self.compiled.native.bounds, self.search.figures.left_out, strict=False)
        left = Counter({beyond: steps for beyond, steps in found if steps})
        instance = self.compiled.instance
        if any(bounds_of(instance.ir.start)):
            # Compiled code counts nothing at the start, where there are few ways to go.
            evaluator = Evaluator(instance.ir, instance.universe)
            evaluator.initial_states()
            left += evaluator.left_out
        return dict(left)

    def _not_checked(self) -> tuple[str, ...]:
        notes = []
        ir = self.compiled.instance.ir
        asked = names_of(self.compiled.properties, self.compiled.refinements)
        left = [name for name in names_of(ir.properties, ir.refinements) if name not in asked]
        if left:
            notes.append(f"{NOT_ASKED_FOR}{', '.join(left)}")
        if not self.options.deadlock:
            notes.append("deadlock")
        skipped = self.search.figures.skipped
        if self.search.figures.cut or (skipped and ir.constraint is not None):
            notes.append(BEYOND_CONSTRAINT)
        for beyond, steps in self._left_out.items():
            told = counted(steps, "step was left out", "steps were left out")
            notes.append(f"{beyond}: {'at least ' if skipped else ''}{told}")
        if skipped:
            unmet = (one for one in self.compiled.native.bounds if one not in self._left_out)
            notes += [f"{beyond}: steps may be left out in skipped states" for beyond in unmet]
        notes += untried_strings(self.compiled.instance)
        if not self._claims_progress():
            notes.append("liveness: that something happens in the end")
        return tuple(notes)


@roomy(ENGINE)
def check(
    instance: Instance,
    *,
    properties: Sequence[str] | None,
    symmetry: bool,
    options: Options,
    time_limit: float | None,
) -> CheckResult:
    """Compile and run a check, in what is left of the time limit. See `explore`."""
    options = replace(options, limits=replace(options.limits, seconds=time_limit))
    if options.limits.max_depth is None and any(is_open(v.type) for v in instance.ir.variables):
        options = replace(options, limits=replace(options.limits, max_depth=DEEPEST))
    doubted: list[For | Fairness] = []
    spent = 0.0
    marked = options.partial_order
    if marked:
        from .stubborn.search import obstacle

        marked = not obstacle(chosen(instance.ir, properties), options.deadlock)
    while True:
        compiled = Compiled.of(
            instance, properties, symmetry, once=options.once, marked=marked, doubted=doubted
        )
        attempt = options
        if options.checkpoint is not None:
            from .identity import fits

            chosen_by = {"symmetry": symmetry, "deadlock": options.deadlock}
            chosen_by["partial order reduction"] = options.partial_order
            if not fits(options.checkpoint, compiled, chosen_by, len(doubted)):
                attempt = replace(options, checkpoint=None)
        under_way = Check(compiled, attempt, spent)
        try:
            return under_way.run()
        except Doubt as doubt:
            doubted.append(doubt.loop)
            spent = under_way.search.elapsed()
