"""Loads a trace and replays it on its spec, then on an implementation."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import chain
from pathlib import Path

from quorate.checkers.code.conformance.clock import advice_on, still_clock
from quorate.checkers.code.lifting.engine import TraceLifter
from quorate.harness import outside
from quorate.harness.adapter import Adapter, Control, background_actions
from quorate.harness.clearing import ClearingAudit, is_clearing, with_audit_of
from quorate.harness.clock import time_behind, watching_clock
from quorate.harness.evidence.record import StepRecord, recording
from quorate.harness.flaws import STUCK, FlawTester, lacks
from quorate.harness.judgement import ReplayVerdict, has_mistake, judge_replay, of_correct
from quorate.harness.lockstep.external import can_pass_time, interface_of
from quorate.harness.repairs import RepairTester, is_repaired, shows_mistake
from quorate.harness.replay import (
    IMPLEMENTATION,
    PARTED,
    CodeReplay,
    ReplayResult,
    omitting,
    replay_on_spec,
)
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.language.retries import with_capacity
from quorate.reports.summaries import ReplaySummary
from quorate.support.errors import UsageError
from quorate.support.omissions.lists import worded_for
from quorate.support.processes import CannotFork
from quorate.support.results import Status
from quorate.traces import itf
from quorate.traces.claims.lifted import LiftedTrace
from quorate.traces.formatting import step_text
from quorate.traces.itf.document import ItfDocument, read_document
from quorate.traces.itf.keeping import SUFFIX
from quorate.traces.itf.retaking import decoded, lacks_variables, retaken
from quorate.traces.trace import Outcome, Trace, TraceError, stored

from ..catalog.built_in import CORPUS, OF_CORPUS, is_built_in
from ..catalog.locations import located
from ..catalog.model import Model
from ..catalog.named_code import model_reference
from ..catalog.registry import find, from_manifest, manifest_of
from ..observer import (
    running_user_code,
)
from .coroutines import model_of_trace
from .instances import CORRECT, implementation, runnable, under_python, with_flaws
from .lifts import RefiningImplementation, lift_of
from .saving import saved_of
from .second_opinion import doubts_along

_STATES = 1000  # in which it is tested whether the spec lets a timer's time pass


@dataclass(frozen=True)
class LoadedTrace:
    """A trace with the model and the instance that it belongs to."""

    path: Path
    model: Model
    instance: Instance
    trace: Trace
    searched: dict[str, tuple[TraceLifter, LiftedTrace | str]] = field(
        default_factory=dict, init=False, repr=False, compare=False
    )
    """Searches by the name of their lift: one serves the code with and without the flaws."""
    designs: dict[frozenset[str], Instance] = field(
        default_factory=dict, init=False, repr=False, compare=False
    )
    detours: dict[str, Trace | None] = field(
        default_factory=dict, init=False, repr=False, compare=False
    )

    def design(self, flaws: frozenset[str]) -> Instance:
        """The trace's instance with these flaws."""
        if flaws == frozenset(self.trace.meta.flaws):
            return self.instance
        if flaws not in self.designs:
            self.designs[flaws] = with_flaws(self.model, self.instance, tuple(sorted(flaws)))
        return self.designs[flaws]


def load(
    path: Path | ItfDocument,
    model: str | Model | None = None,
    *,
    anywhere: bool = False,
    compiles: bool = True,
    for_code: bool = False,
) -> LoadedTrace:
    """Read a trace and build its instance; `model` overrides the model that it names.

    Code named only by the trace must belong to this project or to Quorate, unless `anywhere` is
    set. A counterexample `for_code` may lack variables that a repair has added to the spec. Raises
    UsageError (TraceError), SpecErrors.
    """
    document = path if isinstance(path, ItfDocument) else read_document(path)
    path = Path(document.path)
    header = document.required_header()
    if document.is_of_nodes:
        raise TraceError(
            f"{path}: this is a run of free nodes, not of a spec: repeat it with `quorate "
            "replay --against NODES`, or draw it with `quorate export --to mermaid`"
        )
    known = model_of(document, model, anywhere=anywhere).without_symmetry()
    for flaw in header.flaws:
        if flaw not in known.flaws:
            raise TraceError(f"{path}: {known.name} has no flaw {flaw!r} (any more)")
    make = runnable if compiles and not itf.is_untyped(document) else under_python
    known = model_of_trace(known, header) if itf.is_untyped(document) else known
    try:
        instance = make(known, header.parameters, header.flaws)
    except UsageError as error:
        raise TraceError(f"{path}: {error}") from None
    if for_code and shows_mistake(header) and lacks_variables(document, instance):
        trace = with_capacity(instance, lambda: retaken(document, instance, completes=True))
    else:
        trace = decoded(document, instance)
    trace = replace(trace, meta=replace(trace.meta, roles=known.roles))
    return LoadedTrace(path, known, instance, trace)


def model_of(document: ItfDocument, model: str | Model | None, *, anywhere: bool) -> Model:
    """The model of a trace, with the arguments of `load`. Raises TraceError, SpecErrors."""
    header = document.required_header()
    path = Path(document.path)
    try:
        known = find(model) if isinstance(model, str) else model
        known = known or _own(header.model, path, anywhere)
        known = known.for_instance(None, (f"{n}={value}" for n, value in header.parameters.items()))
        return known.with_claims([header.property])
    except TraceError:
        raise
    except UsageError as error:
        raise TraceError(f"{path}: {error}") from None


def _own(model: str, path: Path, anywhere: bool) -> Model:
    code = model_reference(model, path)
    if not (anywhere or code.is_own):
        raise TraceError(
            f"{path}: it names code outside this project, which runs only where the command "
            f"names it, too: --model {shlex.quote(code.model)}"
        )
    return code.load()


def run(loaded: LoadedTrace, against: str | None) -> ReplayResult:
    """Replay on the spec and, where one is named, on an implementation. Raises UsageError.

    The result has a `finding` on the trace's flaws if they are switched off in the code. A failure
    that depends on the time of fired timers counts only if the spec's other steps need that time.
    """
    with watching_clock(frozenset()) as moves:
        result = run_on_this_clock(loaded, against)
    if against is None or not (moves.has_moved and symptom_of(result)):
        return result
    passed = time_behind(lambda: symptom_of(run_on_this_clock(loaded, against)), frozenset())
    if passed is None:
        return result
    with watching_clock(passed.timers):
        if passed.is_needed or _fails_in_transitions(loaded, against):
            return replace(result, notes=(*result.notes, advice_on(passed)))
        return omitting(run_on_this_clock(loaded, against), [still_clock(passed)])


def symptom_of(result: ReplayResult) -> object:
    """The way in which code has shown a trace's mistake, or left it wrongly; None if it has not."""
    is_wrong = result.outcome in PARTED
    if result.finding is not None:
        is_wrong = result.finding.only_differs or has_mistake(result)
    fields = [difference.field for difference in result.differences]
    return (result.outcome, result.step, fields) if is_wrong else None


def _fails_in_transitions(loaded: LoadedTrace, against: str) -> bool:
    from quorate.checkers.code.conformance import conform

    if lift_of(loaded.model, against):
        return True
    adapter, flaws = implementation(loaded.model, against, loaded.trace.meta.flaws)
    with running_user_code():
        design = correct_design(loaded, against) or loaded.design(frozenset(flaws))
        found = conform(design, adapter, flaws=flaws, max_states=_STATES, stages=["transitions"])
    return bool(found.groups)


def run_on_this_clock(loaded: LoadedTrace, against: str | None) -> ReplayResult:
    """Replay once, and let the caller's `watching_clock` say which timers move the clock."""
    if against is not None and (lift := lift_of(loaded.model, against)):
        return _lifted(loaded, lift, against.removeprefix(lift.entry.name))
    result = with_capacity(loaded.instance, lambda: _run(loaded, against))
    if against is not None:
        adapter, _ = implementation(loaded.model, against, ())
        return replace(result, omissions=worded_for(interface_of(adapter), result.omissions))
    doubts = doubts_along(loaded.model, loaded.instance, loaded.trace)
    return replace(result, omissions=(*result.omissions, *doubts))


def _lifted(loaded: LoadedTrace, lift: RefiningImplementation, suffix: str) -> ReplayResult:
    """Replay a trace on its spec, and a run that follows it on the code of a refining spec."""
    ended = with_capacity(loaded.instance, lambda: _run(loaded, None))
    if ended.outcome is not Outcome.REPRODUCED:
        return ended
    if lift.entry.name not in loaded.searched:
        with running_user_code():
            loaded.searched[lift.entry.name] = lift.search(loaded.trace, loaded.instance)
    lifting, found = loaded.searched[lift.entry.name]
    if isinstance(found, str):
        return ReplayResult(Outcome.INCONCLUSIVE, IMPLEMENTATION, 0, None, found, ended.expected, 0)
    concrete = LoadedTrace(loaded.path, lift.target, lifting.chain.concrete, found.run)
    result = lifting.judged(run_on_this_clock(concrete, lift.implementation + suffix))
    return replace(result, expected=ended.expected, lifted=found)


def _run(loaded: LoadedTrace, against: str | None) -> ReplayResult:
    about = loaded.trace.meta
    if against is None:
        return _replayed(loaded, None, about.flaws, None)
    adapter, flaws = implementation(loaded.model, against, about.flaws)
    if about.time_passes:
        return _with_time(loaded, against, adapter, flaws)
    if about.overlap is None and about.keys is None:
        return _audited(loaded, against, adapter, flaws)
    with (
        _recording(loaded.model, against, adapter) as record,
        running_user_code(),
        outside.recording() as contacts,
    ):
        result = _run(loaded, None)
        if result.outcome is Outcome.REPRODUCED:  # The spec still has the trace.
            result = _repeated(loaded, adapter, flaws, result)
    result = omitting(result, contacts.doubts())
    if flaws or not is_clearing(loaded.trace, result):
        return result
    return with_audit_of(_audited(loaded, against, adapter, flaws), result, record)


def _recording(model: Model, against: str, adapter: Adapter) -> AbstractContextManager[StepRecord]:
    module = None
    with suppress(UsageError):
        module = model.adapter_module(against.removesuffix(CORRECT))
    return recording(adapter, next(iter(model.classes), None), module)


def _audited(
    loaded: LoadedTrace, against: str, adapter: Adapter, flaws: tuple[str, ...]
) -> ReplayResult:
    """Take the trace's steps one at a time, and check that a pass rests on the code."""
    with running_user_code():
        correct = correct_design(loaded, against)
    if flaws:  # Code whose flaws are switched on is not to be cleared.
        return _replayed(loaded, adapter, flaws, correct)
    with _recording(loaded.model, against, adapter) as record:
        result = _replayed(loaded, adapter, flaws, correct)
    if not is_clearing(loaded.trace, result):
        return result
    with running_user_code():
        design = correct or loaded.design(frozenset())
        return with_capacity(design, ClearingAudit(loaded.trace, result, record, design).audited)


def _replayed(
    loaded: LoadedTrace, adapter: Adapter | None, flaws: tuple[str, ...], correct: Instance | None
) -> ReplayResult:
    """Replay the trace. If the code leaves it in a way that the spec allows, follow the code."""
    result = _as_written(loaded, adapter, flaws, correct)
    if adapter is None or result.on != IMPLEMENTATION:
        return result
    if result.outcome not in PARTED and not background_actions(adapter):
        return result
    from quorate.checkers.code.replays.following import ReplayFollower

    def replayed(trace: Trace) -> ReplayResult:
        return _as_written(replace(loaded, trace=trace), adapter, flaws, correct)

    with running_user_code():
        right = correct or loaded.design(frozenset(flaws))
        follower = ReplayFollower(loaded.trace, loaded.instance, right, adapter, flaws)
        if result.repair:
            return follower.after_repair(result)
        return follower.revised(result, replayed)


def _as_written(
    loaded: LoadedTrace, adapter: Adapter | None, flaws: tuple[str, ...], correct: Instance | None
) -> ReplayResult:
    with running_user_code():
        about = loaded.trace.meta
        instance = loaded.instance
        trace = loaded.trace
        if correct is not None:  # The configuration is the flaw, and the code never gets it.
            mistake = _failing_instance(loaded) or ""
            about = replace(about, flaws=(mistake,), parameters=stored(correct.parameters))
            trace = replace(trace, meta=about)
        semantics = instance.reference()
        result = replay_on_spec(trace, semantics, instance.ir, instance.universe)
        if adapter is None:
            return result
        result = CodeReplay(
            trace,
            instance.ir,
            adapter,
            flaws,
            semantics=semantics,
            universe=instance.universe,
            instance=instance,
        ).after(result)
        if is_repaired(trace, result):
            design = correct or loaded.design(frozenset(flaws))
            return RepairTester(trace, result, design, adapter, flaws).result()
        if result.on != IMPLEMENTATION or not about.flaws:
            return result
        if correct is not None:
            tester = FlawTester(lambda flawed: instance if flawed else correct, adapter)
            return tester.judged(trace, result)
        tester = FlawTester(loaded.design, adapter, flaws, loaded.detours)
        if not flaws:
            return tester.judged(loaded.trace, result)
        # Code without a switch for the flaws follows a run that gets stuck, too. If it then
        # takes a fair step that the flawed design lacks, the replay alone is inconclusive.
        may_have_followed = result.outcome in (Outcome.REPRODUCED, Outcome.INCONCLUSIVE)
        if about.property_kind in STUCK and may_have_followed:
            further = tester.judged(loaded.trace, result)
            return further if further.outcome is Outcome.NOT_REPRODUCED else result
        return result


def is_outdated(loaded: LoadedTrace) -> bool:
    """True for a counterexample that a repair has removed, in a configuration that should hold."""
    if _failing_instance(loaded) is not None:
        return False
    return is_repaired(loaded.trace, with_capacity(loaded.instance, lambda: _run(loaded, None)))


def _failing_instance(loaded: LoadedTrace) -> str | None:
    """The instance that is meant to fail as a trace does, even if its check did not name it."""
    about = loaded.trace.meta
    if accepted(loaded):
        return about.instance
    return loaded.model.failing_instance(loaded.instance, about.property)


def correct_design(loaded: LoadedTrace, against: str) -> Instance | None:
    """The design that the code is to follow, if the trace's configuration is meant to fail.

    There is none if that design has the counterexample too, which then shows a limit of it.
    """
    if _failing_instance(loaded) is None:
        return None
    trace = loaded.trace
    designs = list(loaded.model.correct_designs(loaded.instance, against.removesuffix(CORRECT)))
    starting = (x for x in designs if trace.states[0] in x.evaluator().initial_states())
    design = next(chain(starting, designs), None)
    return design if design is not None and lacks(design, trace) else None


def _with_time(
    loaded: LoadedTrace, against: str, adapter: Adapter, flaws: tuple[str, ...]
) -> ReplayResult:
    """Let time pass in the saved states, if the code follows the steps without that."""
    from quorate.checkers.code.conformance.transitions.timed_runs import replayed

    if not can_pass_time(adapter):
        needs = "`Control.SCHEDULED`, or a program's option `clock`"
        raise UsageError(f"{loaded.path}: time passes in it, which needs {needs}")
    result = _audited(loaded, against, adapter, flaws)
    if result.outcome is not Outcome.REPRODUCED:
        return result
    with _recording(loaded.model, against, adapter), running_user_code():
        return replayed(loaded.trace, loaded.instance, adapter, flaws, result)


def _repeated(
    loaded: LoadedTrace, adapter: Adapter, flaws: tuple[str, ...], ended: ReplayResult
) -> ReplayResult:
    """Take the saved steps of several keys, or those that overlapped under their schedule."""
    from quorate.checkers.code.conformance.larger.keys.search import replayed
    from quorate.checkers.code.conformance.programs.findings import repeated_in
    from quorate.checkers.code.conformance.programs.runs import ProgramSubjects
    from quorate.checkers.code.conformance.saved_cases import repeated_case
    from quorate.checkers.code.interleaving.result import SavedSchedule
    from quorate.harness.programs import Program

    if (overlap := loaded.trace.meta.overlap) is None:
        return replayed(loaded.trace, loaded.instance, adapter, flaws)
    if adapter.control is Control.SCHEDULED:
        repeated = partial(repeated_case, loaded.instance, adapter, flaws)
    elif isinstance(adapter, Program):
        repeated = partial(repeated_in, ProgramSubjects.of(loaded.instance, adapter, flaws=flaws))
    else:
        raise UsageError(f"{loaded.path}: its steps overlap, which needs `Control.SCHEDULED`")
    ended = replace(ended, on=IMPLEMENTATION, control=adapter.control)
    try:
        found, group = repeated(loaded.trace)
    except CannotFork as refusal:
        return replace(ended, outcome=Outcome.INCONCLUSIVE, reason=str(refusal))
    except ValueError as error:
        raise TraceError(f"{loaded.path}: #meta, overlap, schedule: {error}") from None
    ended = replace(ended, notes=found.notes)
    if found.obstacle is not None:
        return replace(ended, outcome=Outcome.INCONCLUSIVE, reason=found.obstacle.text)
    if group is None:
        if not SavedSchedule.of(overlap.schedule).has_our_hashes:  # so it may have been another run
            ended = replace(ended, omissions=(*ended.omissions, *found.omissions))
        what = (
            "the interrupted step now gives" if overlap.fault else "the overlapping steps now give"
        )
        return replace(ended, reason=f"{what} a result that the spec allows")
    first = group.first
    notes = tuple(filter(None, found.timeline(said=first.reason)))
    ended = replace(
        ended, outcome=first.outcome, differences=first.differences, statements=found.statements
    )
    return replace(ended, reason=first.reason, notes=notes, stopped_in=group.shown)


def read(loaded: LoadedTrace, result: ReplayResult, against: str | None) -> ReplayVerdict | None:
    """Interpret a replay as a verdict on the code; None if the code was not reached.

    A second replay without flaws distinguishes a switched-on flaw from a real bug.
    """
    about = loaded.trace.meta
    if against is None or result.on != IMPLEMENTATION:
        return None
    if about.flaws and not (against.endswith(CORRECT) or result.repair):
        return judge_replay(about, result, run(loaded, f"{against}{CORRECT}"))
    return of_correct(about, result, accepted=accepted(loaded))


def accepted(loaded: LoadedTrace) -> bool:
    """Return True if the manifest expects this violation in the design without flaws."""
    about = loaded.trace.meta
    known = [
        entry.violates
        for entry in loaded.model.instances
        if entry.name == about.instance and not entry.flaws
    ]
    known += loaded.model.parts_of(filter(None, known))
    return bool(about.property) and not about.flaws and about.property in known


def status_of(result: ReplayResult) -> Status:
    """The exit status of one replay: 0 as the trace expects, 1 diverged, 3 not decided."""
    if result.as_expected:
        return Status.HOLDS
    special = {Outcome.INCONCLUSIVE: Status.INCONCLUSIVE, Outcome.ADAPTER_ERROR: Status.USAGE}
    return special.get(result.outcome, Status.VIOLATED)


def summarise(loaded: LoadedTrace, result: ReplayResult, against: str | None) -> ReplaySummary:
    """One replay, without values of the spec."""
    meta = loaded.trace.meta
    return ReplaySummary(
        trace=str(loaded.path),
        model=meta.model,
        parameters=meta.parameters,
        flaws=meta.flaws,
        property=meta.property,
        length=len(loaded.trace),
        loop=loaded.trace.loop,
        against=against,
        outcome=result.outcome,
        expected=result.expected,
        as_expected=result.as_expected,
        on=result.on,
        step=result.step,
        label=None if result.label is None else step_text(result.label),
        reason=result.reason,
        steps=result.steps,
        diff=result.diff,
        why_not=() if result.why_not is None else tuple(result.why_not.lines()),
        control=result.control,
        notes=result.notes,
        statements=result.statements,
        lifted=result.lifted.document() if result.lifted else None,
        omissions=located(loaded.model, result.omissions),
        evidence=result.finding.evidence if result.finding else None,
    )


def files_of(given: Iterable[Path]) -> Iterator[Path]:
    """Expand folders to the traces in them. Raises UsageError for a folder without traces."""
    for path in map(_place_of, given):
        if not path.is_dir():
            yield path
            continue
        found = sorted(path.rglob(f"*{SUFFIX}"))
        if not found:
            raise UsageError(f"{path}: no traces (*{SUFFIX}) in this folder")
        yield from found


def corpus_model(place: object) -> Model | None:
    """The model that `corpus:MODEL` names; None for any other place. Raises UsageError."""
    if isinstance(place, str | Path) and str(place).startswith(OF_CORPUS):
        if Path(place).exists():
            return None
        name = str(place).removeprefix(OF_CORPUS)
        built_in = manifest_of(name)
        return find(name) if built_in is None else from_manifest(built_in)
    return None


def _place_of(path: Path) -> Path:
    if (model := corpus_model(path)) is None:
        return path
    for manifest in model.lineage:
        if is_built_in(manifest.path) and (CORPUS / manifest.name).is_dir():
            return CORPUS / manifest.name
    raise UsageError(f"{path}: Quorate comes with no counterexamples of {model.name}")


def saved_failures(
    model: Model, against: str, flaws: Sequence[str], folder: Path, glue: Sequence[Path]
) -> Iterator[tuple[Instance, Trace]]:
    """Yield the latest failures of an implementation, but for those that a stage finds by itself.

    After a change of the spec, the manifest or the `glue`, a run may no longer be a fair test.
    """
    inputs = [*model.files, *(manifest.path for manifest in model.lineage), *glue]
    changed = max(map(_written, inputs), default=0)
    fresh = [path for path in saved_of(model, folder) if _written(path) > changed]
    for path in sorted(fresh, key=_written, reverse=True):
        with suppress(UsageError, SpecErrors):  # The folder may hold the files of other tools.
            document = read_document(path)
            about = document.required_header()
            is_its = f" --against {against} " in f"{about.command} "
            is_its &= not (about.needs_result or about.time_passes or ".missing-guard" in path.name)
            if is_its and about.engine == "conform" and set(about.flaws) == set(flaws):
                loaded = load(document, model)
                yield loaded.instance, loaded.trace


def _written(path: Path) -> int:
    with suppress(OSError):
        return path.stat().st_mtime_ns
    return 0
