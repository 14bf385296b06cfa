"""The function behind `quorate infer`."""

from __future__ import annotations

import dataclasses
import os
import shlex
from collections.abc import Callable, Container, Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

from quorate.language.ir.nodes import PropertyKind
from quorate.language.translated import TranslatableInstance
from quorate.reports.json_objects import Json
from quorate.support.errors import UsageError
from quorate.support.outputs import forms, require_replaceable
from quorate.traces.trace import Setting

from .. import arguments
from ..accepted_doubts import Acceptances
from ..arguments import Parameters, PathLike, SpecLike
from ..calls import api_function
from ..catalog.layers import select_layer
from ..catalog.model import Model
from ..catalog.settings import CheckSettings, instance_options
from ..folders import as_warnings, require_trace_dir, require_writable, write_or_note
from ..observer import notify, progress_meter
from ..progress import ProgressCallback
from ..results import Result
from ..running.check_verdict import check_result
from ..running.engines import INFER, CheckLimits
from ..running.instances import build, prepared
from ..running.results import CheckReport, command_line, finished
from ..running.saving import say_unsaved
from ..running.second_opinion import require_same
from .check import CheckedSpec

if TYPE_CHECKING:
    from quorate.checkers.specs.symbolic.infer.clauses import ClauseTemplate
    from quorate.checkers.specs.symbolic.infer.engine import InferenceResult
    from quorate.language.instance import Instance

LARGEST_CLAUSE = 6


@dataclass(frozen=True, kw_only=True)
class InferenceReport(CheckReport):
    """A proof with inferred invariants. `lemmas` are their names, and `source` is their text.

    `learnt` says how many states and candidates it took. `out` is their file, if one was written.
    For a module, `conjunction` names the definition that joins them with the goals and the types.
    """

    lemmas: tuple[str, ...]
    source: str
    learnt: str
    out: Path | None
    conjunction: str = ""

    @property
    def proof_command(self) -> str:
        """The command that repeats the proof, once the invariants are pasted into the spec."""
        given = dataclasses.replace(self.settings.given, properties=tuple(self.result.properties))
        if self.conjunction:
            deadlock = False if self.model.checks_deadlock else None
            given = dataclasses.replace(given, properties=(self.conjunction,), deadlock=deadlock)
        settings = dataclasses.replace(self.settings, given=given)
        return command_line(
            self.model, settings, self.parameters, CheckLimits(), self.result.engine
        )

    def document(self) -> Json:
        """The JSON object of the check, with the invariants."""
        invariants = {"learnt": self.learnt, "lemmas": list(self.lemmas), "source": self.source}
        if self.conjunction:
            invariants["conjunction"] = self.conjunction
        return super().document() | invariants


@api_function
def infer(
    spec: SpecLike,
    parameters: Parameters | None = None,
    *,
    instance: str | None = None,
    cfg: PathLike | None = None,
    properties: Iterable[str] | None = None,
    variables: int | None = None,
    literals: int | None = None,
    time_limit: float | None = None,
    out: PathLike | None = None,
    trace_dir: PathLike | None = None,
    progress: ProgressCallback | None = None,
) -> Result[InferenceReport]:
    """Find auxiliary invariants that make a claim inductive, as `quorate infer` does.

    The goal is the spec's invariant. If a class has several, choose with `properties`. For a TLA+
    module, the goals are those under `INVARIANT`, and counters or sequences that keep growing need
    a bound, such as a `CONSTRAINT`. `variables` and `literals` fix the size of the lemmas that are
    tried.

    Paste the lemmas into the spec, or have them written to `out`. For a class, name the functions
    of that file under `[[properties]]` in the manifest. For a module, the file extends yours, and
    its `InferredInvariant` joins the lemmas with the goals and the proved types. TLC can check that
    as an `INVARIANT`.
    """
    from quorate.checkers.specs.symbolic.infer.clauses import ClauseTemplate

    arguments.require_whole(0, LARGEST_CLAUSE, variables=variables)
    arguments.require_whole(1, LARGEST_CLAUSE, literals=literals)
    arguments.require_seconds(time_limit=time_limit)
    model, settings = select_layer(
        arguments.model_of(spec, cfg),
        instance,
        arguments.assignments_of(parameters),
        (),
        arguments.names_of("properties", properties),
    )
    sizes = {"variables": variables, "literals": literals}
    given: dict[str, Any] = {name: size for name, size in sizes.items() if size is not None}
    template = ClauseTemplate(**given) if given else None
    out = arguments.optional_path("out", out)
    trace_dir = arguments.optional_path("trace_dir", trace_dir)
    if out is not None:
        _require_out(out, model)
    require_trace_dir(trace_dir)
    inference = _search(model, settings, template, time_limit)
    proof = finished(
        model,
        settings,
        CheckLimits(time_limit=time_limit),
        inference.instance,
        inference.result,
        engine=INFER,
        command=_command(model, settings, template),
        trace_dir=trace_dir,
    )
    invariants = inference.found
    is_written = out is not None and _write(out, inference)
    say_unsaved(proof.unsaved, trace_dir)
    report = InferenceReport(
        **vars(proof),
        lemmas=tuple(invariants.names),
        source=invariants.text,
        learnt=inference.learnt,
        out=out if is_written else None,
        conjunction=invariants.conjunction,
    )
    result = CheckedSpec.of(check_result(report), Acceptances.of_check(model, settings))
    return cast("Result[InferenceReport]", result)


def _write(out: Path, inference: InferenceResult) -> bool:
    """Write the invariants, if there are any, and return True. A failure is only noted."""
    invariants = inference.found
    if not invariants.conjunction:
        return bool(invariants.names) and write_or_note(out, invariants.text, _form(out), "--out")
    from quorate.checkers.specs.symbolic.infer.modules import pasting

    parts = inference.instance, out.stem, invariants.text
    if why := pasting.objection_to_extension(*parts):
        notify(f"error: --out {out}: not written: outside {inference.instance.name}, {why}")
        return False
    return write_or_note(out, pasting.extension(*parts), _form(out), "--out")


def _require_out(out: Path, model: Model) -> None:
    if why := model.objection_to_file(out):
        raise UsageError(f"--out {out}: {why}")
    with as_warnings():  # The result has the invariants in any case.
        require_writable(out.parent, f"--out {out}")
    require_replaceable(out, _form(out), f"--out {out}")
    inputs = [*model.files, *(getattr(one, "__file__", "") for one in model.python_modules)]
    if any(os.path.realpath(file) == os.path.realpath(out) for file in inputs):
        raise UsageError(f"--out {out}: the model reads this file: name another")


def _form(file: Path) -> forms.OutputForm:
    return forms.TLA_LEMMAS if file.suffix == ".tla" else forms.LEMMAS


def _search(
    model: Model,
    settings: CheckSettings,
    template: ClauseTemplate | None,
    time_limit: float | None,
) -> InferenceResult:
    from quorate.checkers.specs.symbolic.infer.engine import infer as inferred

    def with_lemmas(
        sizes: Mapping[str, Setting], lemmas: Mapping[str, Callable[..., Any]]
    ) -> Instance:
        more = dataclasses.replace(model, outside={**model.outside, **lemmas})
        return build(more, {**settings.parameters, **sizes}, settings.flaws)

    instance = prepared(model, settings.parameters, settings.flaws)
    if isinstance(instance, TranslatableInstance):
        return _search_in_module(model, settings, instance, template, time_limit)
    doubts = require_same(model, instance)
    with progress_meter() as meter:
        found = inferred(
            instance,
            with_lemmas,
            goals=settings.given.properties or _only(_invariants(instance, settings), instance),
            template=template,
            command=_command(model, settings, template),
            time_limit=time_limit,
            progress=meter.say,
        )
    result = dataclasses.replace(found.result, omissions=(*found.result.omissions, *doubts))
    return dataclasses.replace(found, result=result)


def _search_in_module(
    model: Model,
    settings: CheckSettings,
    instance: Instance,
    template: ClauseTemplate | None,
    time_limit: float | None,
) -> InferenceResult:
    from quorate.checkers.specs.symbolic.infer.modules.engine import infer_for_module, predicates

    from ..running.translated.inference import ModuleChecks

    goals = settings.given.properties or _invariants(instance, settings, predicates(instance))
    checks = ModuleChecks(model, settings, goals)
    with progress_meter() as meter:
        return infer_for_module(
            instance,
            goals=goals,
            prove=checks.prove,
            search=checks.search,
            template=template,
            command=_command(model, settings, template),
            time_limit=time_limit,
            progress=meter.say,
        )


def _invariants(
    instance: Instance, settings: CheckSettings, among: Container[str] | None = None
) -> Sequence[str]:
    """The checked invariants, `among` some names. Raises UsageError if there are none."""
    found = [
        item.name
        for item in instance.ir.properties
        if item.kind is PropertyKind.ALWAYS
        and (settings.properties is None or item.name in settings.properties)
        and (among is None or item.name in among)
    ]
    if not found:
        raise UsageError(f"{instance.name} has no invariant to prove: name one with --property")
    return found


def _only(invariants: Sequence[str], instance: Instance) -> Sequence[str]:
    """The default goal of a class, which has no configuration to choose some."""
    if len(invariants) > 1:
        raise UsageError(
            f"{instance.name} has several invariants: name those to prove with --property"
            f" (invariants: {', '.join(invariants)})"
        )
    return invariants


def _command(model: Model, settings: CheckSettings, template: ClauseTemplate | None) -> str:
    """The command that repeats this run."""
    words = ["quorate", "infer", model.name, *instance_options(settings, settings.parameters)]
    command = shlex.join([*words, *arguments.option_words(property=settings.given.properties)])
    return command if template is None else f"{command} {template}"
