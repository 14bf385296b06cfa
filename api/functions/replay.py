"""The function behind `quorate replay`."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.checkers.specs.second_opinion.aliasing import may_differ
from quorate.language.base.diagnostics import SpecErrors
from quorate.reports.json_objects import Json
from quorate.support.errors import UsageError
from quorate.support.results import Status
from quorate.support.system import require_unix
from quorate.traces.itf.document import ItfDocument, read_document
from quorate.traces.trace import Trace, TraceError

from .. import arguments
from ..accepted_doubts import Acceptances
from ..apart.calls import Arguments, apart_if, is_name
from ..arguments import AdapterLike, PathLike, SpecLike
from ..calls import api_function
from ..catalog.model import Model
from ..catalog.registry import find
from ..figures import Figure, node_figures, trace_figure
from ..folders import DEFAULT_TRACE_DIR, require_trace_dir
from ..observer import current_observer, doing, notify
from ..progress import ProgressCallback
from ..results import Counterexample, Result, failures_of
from ..running.instances import CORRECT, free_nodes, implementation, runnable, under_python
from ..running.replay import corpus_model, files_of, load, model_of
from ..running.replay_verdict import (
    FinishedReplay,
    ReplayedFile,
    corrected,
    judged_replay,
    replay_document,
    replay_result,
    unfinished,
)
from ..running.saving import in_memory, say_unsaved
from ..spec_errors import SpecErrorEntry, entries_of

if TYPE_CHECKING:
    from ..running.nodes.replays import NodeReplay
    from ..running.nodes.verdict import NodeReport

TraceLike = PathLike | Trace | Counterexample | Result[object]
"""A trace or its file, a folder of them, `corpus:MODEL`, or a result that has counterexamples."""


@dataclass(frozen=True)
class _File:
    """A stored trace, with the model that `corpus:MODEL` puts in the place of its own."""

    path: Path
    model: Model | None


class _UnusableCode(UsageError):
    """An error of free nodes or a program. Each trace would give it again, maybe after a wait."""


_Source = _File | Counterexample
_KEPT = 10  # replays that a result keeps whole, with their instances
_UNSAVED = Path("(not saved)")


@dataclass(frozen=True, repr=False, eq=False)
class ReplayedTraces(Result[list[ReplayedFile]]):
    """The result of `replay`. It keeps the first few `replays` whole, the wrong ones first."""

    against: str | None = None
    replays: tuple[FinishedReplay, ...] = ()
    failed_nodes: tuple[NodeReport, ...] = ()

    def _document(self) -> Json:
        return replay_document(self.evidence, self.against, self.status)

    def _spec_errors(self) -> Iterable[SpecErrorEntry]:
        return (entry for outcome in self.evidence for entry in outcome.spec_errors)

    def _counterexamples(self) -> Iterator[Counterexample]:
        for finished in self.replays:
            loaded = finished.loaded
            path = None if loaded.path == _UNSAVED else loaded.path
            yield Counterexample(loaded.trace, path, loaded.model, loaded.instance)
        for report in self.failed_nodes:
            yield from failures_of(report)

    def _figures(self) -> Iterator[Figure]:
        from quorate.reports.counterexample import replay_lane

        for finished in self.replays:
            loaded = finished.loaded
            lane = None
            if finished.against is not None:
                lane = replay_lane("code", finished.result.along(loaded.trace), finished.reading)
            yield trace_figure(loaded.trace, loaded.model, loaded.instance, lane)
        for report in self.failed_nodes:
            yield from node_figures(report.summary, report.model, report.instance)


def _names_code(given: Arguments) -> bool:
    return bool(given["fixed"]) if given["against"] is None else is_name(given["against"])


@api_function
@apart_if(_names_code, callbacks=("on_replay",))
def replay(
    traces: TraceLike | Iterable[TraceLike],
    *,
    against: AdapterLike | None = None,
    model: SpecLike | None = None,
    fixed: bool = False,
    trusted: bool = False,
    trace_dir: PathLike | None = None,
    on_replay: Callable[[Any], object] | None = None,
    cfg: PathLike | None = None,
    progress: ProgressCallback | None = None,
) -> Result[list[ReplayedFile]]:
    """Replay traces on their spec, and then on an implementation, as `quorate replay` does.

    A trace that cannot be used gives the result the status `USAGE`, and the others still run. Only
    `trusted` files may name a spec outside this project. `on_replay` gets each finished replay in
    full, whereas the result keeps the traces of only ten. That is a `FinishedReplay`, or for free
    nodes a `NodeReplay`. New failures of free nodes are saved in `trace_dir`.
    """
    if against is not None or fixed:
        require_unix("a replay on code")
    code = None if against is None else arguments.code_name(against)
    spec = arguments.optional_model_name(model, cfg)
    folder = arguments.optional_path("trace_dir", trace_dir)
    require_trace_dir(folder)
    sources = list(_sources(traces, spec))
    if not sources:
        raise UsageError("there is no trace to replay")
    if code is None and any(map(_is_divergence, sources)):
        raise UsageError("this trace was found in code: give that code as `against`")
    outcomes: list[ReplayedFile] = []
    kept: list[FinishedReplay] = []
    failed_nodes: list[NodeReport] = []
    about: dict[tuple[str, str], Acceptances] = {}

    def accepting(outcome: ReplayedFile, model: Model) -> ReplayedFile:
        name = ((outcome.summary and outcome.summary.against) or "").removesuffix(CORRECT)
        return _accepting(outcome, about.setdefault((model.name, name), Acceptances(model, name)))

    for number, source in enumerate(sources):
        try:
            with doing(f"replaying trace {number + 1} of {len(sources)}"):
                finished = _replayed(source, spec, code, folder, fixed=fixed, trusted=trusted)
                if on_replay is not None:
                    on_replay(finished)
                if not isinstance(finished, FinishedReplay):
                    outcomes.append(accepting(finished.judged(fixed=fixed), finished.report.model))
                    if finished.report.result.failures and len(failed_nodes) < _KEPT:
                        failed_nodes.append(finished.report)
                    continue
                outcome = accepting(ReplayedFile.of(finished), finished.loaded.model)
        except KeyboardInterrupt:
            notify("interrupted: inconclusive")
            outcomes += unfinished(map(_path_of, sources[number:]))
            break
        except _UnusableCode as error:
            outcomes += [_unusable(_path_of(left), error) for left in sources[number:]]
            break
        except (UsageError, SpecErrors) as error:
            outcomes.append(_unusable(_path_of(source), error))
        else:
            outcomes.append(outcome)
            kept = sorted([*kept, finished], key=lambda done: done.status is Status.HOLDS)[:_KEPT]
    if fixed and code:
        code = corrected(code)
    # The entries of one manifest must not cover the traces of another.
    common = next(iter(about.values())) if len(about) == 1 else Acceptances()
    result = ReplayedTraces.of(replay_result(outcomes, fixed=fixed), common)
    notes = result.notes if code else (*result.notes, *_what_has_run(outcomes))
    return replace(
        result, against=code, replays=tuple(kept), failed_nodes=tuple(failed_nodes), notes=notes
    )


def _accepting(outcome: ReplayedFile, acceptances: Acceptances) -> ReplayedFile:
    """The outcome with the manifest's reasons, also for the doubts about the code's files."""
    summary = outcome.summary
    assert summary is not None
    accept = acceptances.applied
    of_files = (doubt for code in current_observer().tested.values() for doubt in code.doubts)
    accepted = (doubt for doubt in accept(tuple(of_files)) if doubt.accepted)
    omissions = *accept(summary.omissions), *accepted
    return replace(outcome, summary=replace(summary, omissions=omissions))


def _is_divergence(source: _Source) -> bool:
    """True for a campaign's trace, which passes on its spec and maybe on the manifest's code."""
    return isinstance(source, Counterexample) and source.trace.meta.engine in ("conform", "nodes")


def _what_has_run(outcomes: Iterable[ReplayedFile]) -> Iterator[str]:
    """The notes for a caller who has named no code."""
    for code in dict.fromkeys(outcome.summary.against for outcome in outcomes if outcome.summary):
        if code is None:
            yield "note: only the spec has run; to run the code too, give `against`"
        else:
            yield f"note: the code is {code.removesuffix(CORRECT)}, from the manifest"


def _sources(traces: TraceLike | Iterable[TraceLike], spec: str | None) -> Iterator[_Source]:
    """Each trace by itself. Raises UsageError."""
    match traces:
        case str() | os.PathLike():
            path = arguments.path_of("traces", traces)
            model = corpus_model(path)
            is_attached = model and model.manifest and model.manifest.extends
            yield from (_File(file, model if is_attached else None) for file in files_of([path]))
        case Counterexample():
            yield traces
        case ReplayedTraces():  # It may not have kept all its traces.
            raise UsageError("give the traces again, not the result of their replay")
        case Result():
            if not traces.counterexamples:
                raise UsageError(f"there is no trace to replay in the result {traces.outcome!r}")
            yield from traces.counterexamples
        case Trace():
            if traces.meta.engine == "nodes":
                raise UsageError("a Trace of free nodes has no schedule: give its counterexample")
            if spec is None:
                raise UsageError("a Trace does not know its spec: give that as `model`")
            yield _with_instance(traces, find(spec))
        case Iterable():
            for item in traces:
                yield from _sources(item, spec)
        case _:
            raise arguments.refusal("traces", traces, "files, folders, traces or results")


def _with_instance(trace: Trace, model: Model) -> Counterexample:
    """A bare trace does not say if compiled code has its run, so CPython decides in doubt."""
    instance = runnable(model, trace.meta.parameters, trace.meta.flaws)
    if instance.compiled and may_differ(instance):
        instance = under_python(model, trace.meta.parameters, trace.meta.flaws)
    return Counterexample(trace, None, model, instance)


def _path_of(source: _Source) -> Path:
    return source.path or _UNSAVED


def _replayed(
    source: _Source,
    spec: str | None,
    code: str | None,
    folder: Path | None,
    *,
    fixed: bool,
    trusted: bool,
) -> FinishedReplay | NodeReplay:
    document = _document(source)
    model = model_of(document, spec or source.model, anywhere=trusted)
    if fixed and code is None:
        code = model.only_implementation()
        if model.is_program(code) and not (spec or source.model):
            raise UsageError(f"a trace alone starts no program: add --against {code}")
    try:
        if code is not None and (system := free_nodes(model, code)) is not None:
            from ..running.nodes.replays import replayed

            against = corrected(code) if fixed else code
            done = replayed(document, model, against, system, folder=folder or DEFAULT_TRACE_DIR)
            say_unsaved(done.report.unsaved, folder, "traces")
            return done
    except TraceError:
        raise
    except UsageError as error:
        raise _UnusableCode(str(error)) from None
    if code is not None and document.is_of_nodes:
        implementation(model, code, ())  # A name that is wrong has a better message.
    return judged_replay(load(document, model, for_code=code is not None), code, fixed=fixed)


def _document(source: _Source) -> ItfDocument:
    """Read a trace. One in memory goes through its stored form too, to be judged as its file is."""
    if isinstance(source, _File):
        return read_document(source.path)
    document = source.document or in_memory(source.trace, source.instance)
    return replace(document, path=str(_path_of(source)))


def _unusable(path: Path, error: UsageError | SpecErrors) -> ReplayedFile:
    notify(str(error) if isinstance(error, SpecErrors) else f"error: {error}")
    return ReplayedFile(path, Status.USAGE, str(error), "error", spec_errors=entries_of(error))
