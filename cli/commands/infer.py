"""`quorate infer`: finds auxiliary invariants and prints them as Python."""

from __future__ import annotations

import dataclasses
import shlex
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Any

from ...api.catalog.layers import select_layer
from ...api.catalog.registry import Model, find
from ...api.catalog.settings import CheckSettings, instance_options
from ...api.folders import as_warnings, require_trace_dir, require_writable
from ...api.running.check_verdict import check_result
from ...api.running.engines import INFER, CheckLimits
from ...api.running.instances import build
from ...api.running.results import CheckReport, command_line, finished
from ...api.running.saving import say_unsaved
from ...api.running.second_opinion import require_same
from ...api.spec_errors import failures_of
from ...checkers.result import Verdict
from ...language.ir.nodes import PropertyKind
from ...support.errors import UsageError
from ...support.files import read_text, write_whole
from ...support.results import CommandResult
from ...traces.trace import Setting
from ..rendering.checks import check_details
from ..terminal import options
from ..terminal.detail import is_quiet
from ..terminal.observer import say
from ..terminal.outputs import JsonOutput
from ..terminal.progress import ProgressDisplay
from ..terminal.screen import ScreenSection, present, to_copy
from ..terminal.spec_errors import note_spec_errors
from ..terminal.status import guarded, tell, tolerating_closed_output

if TYPE_CHECKING:
    from collections.abc import Callable

    from ...checkers.specs.symbolic.infer.clauses import ClauseTemplate
    from ...checkers.specs.symbolic.infer.engine import InferenceResult
    from ...language.instance import Instance

ENGINE = INFER
FOUND_BY = "Found by: quorate infer "
"""Marks a generated file, which may be overwritten."""


@guarded(doing="looking for invariants")
def command(
    model: options.ModelArgument,
    instance: options.InstanceOption = None,
    set_: options.SetOption = None,
    property_: Annotated[
        list[str] | None,
        options.text_option("NAME", "Invariant to prove. Default: the one checked.", "--property"),
    ] = None,
    variables: Annotated[
        int | None, options.int_option("Maximum quantified variables per clause.", 0, 6)
    ] = None,
    literals: Annotated[
        int | None, options.int_option("Maximum literals per clause.", 1, 6)
    ] = None,
    time_limit: options.TimeLimitOption = None,
    out: Annotated[
        Path | None, options.path_option("FILE.py", "Write the invariants here.")
    ] = None,
    trace_dir: options.TraceDirOption = None,
    json: options.JsonOption = None,
) -> CommandResult[CheckReport]:
    """Find auxiliary invariants that make a property inductive."""
    from ...checkers.specs.symbolic.infer.clauses import ClauseTemplate

    found, settings = select_layer(find(model), instance, set_, (), property_)
    sizes = {"variables": variables, "literals": literals}
    given = {name: size for name, size in sizes.items() if size is not None}
    return infer(
        found,
        settings,
        template=ClauseTemplate(**given) if given else None,
        time_limit=time_limit,
        out=out,
        trace_dir=trace_dir,
        json=json,
    )


def infer(
    model: Model,
    settings: CheckSettings,
    *,
    template: ClauseTemplate | None,
    time_limit: float | None,
    out: Path | None,
    trace_dir: Path | None,
    json: str | None,
) -> CommandResult[CheckReport]:
    """Infer, print, save. Raises UsageError, SpecErrors before anything is written."""
    output = JsonOutput(json)
    if out is not None:
        if out.is_dir() or out.suffix != ".py":
            raise UsageError(f"--out {out}: is not the name of a Python file (*.py)")
        with as_warnings():  # then they are printed
            require_writable(out.parent, f"--out {out}")
        if out.exists() and not _ours(out):
            raise UsageError(f"--out {out}: exists and was not generated: name another file")
    require_trace_dir(trace_dir)
    found = _asked(model, settings, template, time_limit, quiet=output.on_stdout)
    report = finished(
        model,
        settings,
        CheckLimits(time_limit=time_limit),
        found.instance,
        found.result,
        engine=ENGINE,
        command=_command(model, settings, template),
        trace_dir=trace_dir,
    )
    if out is not None and found.found.names:
        try:
            write_whole(out, found.found.text)
        except OSError as error:
            say(f"error: --out {out}: not written: {error.strerror}")
            out = None  # then they are printed
    result = check_result(report)
    if not output.on_stdout:
        present(result, lambda one: _parts(one, found, out))
        if found.found.names and out is None and not is_quiet():
            with tolerating_closed_output():  # source, which is neither wrapped nor shortened
                tell(f"\n{found.found.text}", nl=False)
    lemmas = {"learnt": found.learnt, "lemmas": list(found.found.names), "source": found.found.text}
    note_spec_errors(failures_of(report.result))
    output.write({**report.document(), **lemmas}, result.omissions)
    say_unsaved(report.unsaved, trace_dir)
    return result


def _ours(file: Path) -> bool:
    try:
        return FOUND_BY in read_text(file)
    except UnicodeDecodeError:
        return False


def _asked(
    model: Model,
    settings: CheckSettings,
    template: ClauseTemplate | None,
    time_limit: float | None,
    *,
    quiet: bool,
) -> InferenceResult:
    from ...checkers.specs.symbolic.infer.engine import infer as inferred

    def with_lemmas(
        sizes: Mapping[str, Setting], lemmas: Mapping[str, Callable[..., Any]]
    ) -> Instance:
        more = dataclasses.replace(model, outside={**model.outside, **lemmas})
        return build(more, {**settings.parameters, **sizes}, settings.flaws)

    instance = with_lemmas({}, {})
    doubts = require_same(model, instance)
    with ProgressDisplay(quiet=quiet) as progress:
        found = inferred(
            instance,
            with_lemmas,
            goals=settings.given.properties or _invariants(instance, settings),
            template=template,
            command=_command(model, settings, template),
            time_limit=time_limit,
            progress=progress.say,
        )
    result = dataclasses.replace(found.result, omissions=(*found.result.omissions, *doubts))
    return dataclasses.replace(found, result=result)


def _invariants(instance: Instance, settings: CheckSettings) -> Sequence[str]:
    """The default goal: the only checked invariant. Raises UsageError for none or several."""
    found = [
        item.name
        for item in instance.ir.properties
        if item.kind is PropertyKind.ALWAYS
        and (settings.properties is None or item.name in settings.properties)
    ]
    if not found:
        raise UsageError(f"{instance.name} has no invariant to prove: name one with --property")
    if len(found) > 1:
        raise UsageError(
            f"{instance.name} has several invariants: name those to prove with --property"
            f" (invariants: {', '.join(found)})"
        )
    return found


def _command(model: Model, settings: CheckSettings, template: ClauseTemplate | None) -> str:
    """The command that repeats this run."""
    words = ["quorate", "infer", model.name, *instance_options(settings, settings.parameters)]
    for name in settings.given.properties:
        words += ["--property", name]
    return shlex.join(words) + f" {template}" * (template is not None)


def _parts(
    report: CheckReport, found: InferenceResult, out: Path | None
) -> Iterator[ScreenSection]:
    yield from check_details(report)
    if found.learnt:
        yield f"\nlearnt from {found.learnt}"
    if found.found.names and out is not None:
        yield f"the invariants are in {out}"
    if found.found.names and report.result.verdict is Verdict.HOLDS:
        result = report.result
        given = dataclasses.replace(report.settings.given, properties=tuple(result.properties))
        settings = dataclasses.replace(report.settings, given=given)
        words = report.model, settings, report.parameters, CheckLimits(), result.engine
        yield f"paste the invariants into the class {report.model.spec.__name__}"
        yield to_copy("then check:", command_line(*words))
