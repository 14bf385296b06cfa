"""Gives the author's coroutines the last word in the check of a spec with processes."""

from __future__ import annotations

import contextlib
from dataclasses import replace
from functools import partial

from ...checkers.result import PYTHON, CheckResult, CoroutineOpinion, PropertyVerdict, Violation
from ...language.declare.processes import UNWINDING, expansion_of, variables_of
from ...language.instance import Instance
from ...language.outline import SLOWER, SpecOutline
from ...support.limits import Limit
from ...support.omissions import OmissionKind
from ...support.processes import BackgroundTask
from ...traces.trace import TraceMeta, stored
from ..catalog.registry import Model
from ..catalog.settings import CheckSettings
from .engines import CheckLimits
from .instances import under_python
from .second_opinion import budget, decided

_GRACE = 10.0
"""Times its budget that a comparison is waited for: a busy machine gives it a part of a core."""
_UNWINDS = f"not compiled: an uncaught exception leads into a `finally`; {SLOWER}"


def decided_with_coroutines(
    engine: str,
    model: Model,
    instance: Instance,
    settings: CheckSettings,
    limits: CheckLimits,
    *,
    quiet: bool,
) -> tuple[Instance, CheckResult]:
    """Run an engine as `decided` does, and step the real coroutines beside it."""
    run = partial(decided, engine, model, instance, settings, limits, quiet=quiet)
    if not instance.processes or limits.against is not None:
        return run()
    seconds, compared = budget(limits.confirm), partial(_compared, model, settings)
    has_finally = expansion_of(model.flawed).has_finally and not hasattr(model.spec, UNWINDING)
    with contextlib.ExitStack() as stack:
        search = BackgroundTask(partial(compared, seconds)) if seconds else None
        stack.callback(search.close if search else bool)
        instance, result = run()
        shown = [one for one in result.violations if _is_run_of(one, instance)]
        if result.interrupted or not (search or (has_finally and any(map(_fails, shown)))):
            return instance, result
        tasks = [BackgroundTask(partial(compared, one)) for one in shown]
        opinions = [_awaited(one, seconds) for one in tasks or filter(None, [search])]
    opinion = next((one for one in opinions if one.difference or one.obstacle), opinions[0])
    if opinion.difference and has_finally and any(map(_fails, shown)):
        model = _unwinding(model)
        instance = under_python(model, settings.parameters, settings.flaws)
        instance, own = decided_with_coroutines(
            PYTHON, model, instance, settings, limits, quiet=quiet
        )
        return instance, replace(own, not_compiled=_UNWINDS)
    return instance, _held_against(result, opinion)


def model_of_trace(model: Model, meta: TraceMeta) -> Model:
    """The model or, for a run through the `finally` of an uncaught exception, its variant."""
    own = variables_of(model.flawed) if meta.processes else frozenset()
    more = any(not own.issuperset(table.variables) for table in meta.processes)
    return _unwinding(model) if more and expansion_of(model.flawed).has_finally else model


def _unwinding(model: Model) -> Model:
    from ...language.process.unwinding import unwinding

    return replace(model, spec=unwinding(model.spec))


def _is_run_of(violation: Violation, instance: Instance) -> bool:
    if violation.trace is None or violation.kind == "inductive":
        return False
    return violation.trace.meta.parameters == stored(instance.parameters)


def _fails(violation: Violation) -> bool:
    return violation.kind in ("assertion", "bounds")


def _compared(model: Model, settings: CheckSettings, what: float | Violation) -> CoroutineOpinion:
    """Compare along a counterexample, or for some seconds."""
    from ...checkers.specs.second_opinion.coroutines import CoroutineCrossCheck

    outline = under_python(model, settings.parameters, settings.flaws).ir
    assert isinstance(outline, SpecOutline)
    check = CoroutineCrossCheck(outline.semantics.machine)
    if not isinstance(what, Violation):
        return check.searched(what)
    assert what.trace is not None
    return check.followed(what.trace, fails=_fails(what))


def _awaited(task: BackgroundTask[CoroutineOpinion], seconds: float) -> CoroutineOpinion:
    try:
        return task.result(_GRACE * max(seconds, 1))
    except Limit.TIME.reached():
        return CoroutineOpinion(obstacle="a step takes too long")
    except Exception as error:  # noqa: BLE001 - a missing opinion is said, and is no verdict
        return CoroutineOpinion(obstacle=f"the comparison has failed: {error!r}")
    finally:
        task.close()


def _held_against(result: CheckResult, opinion: CoroutineOpinion) -> CheckResult:
    result = replace(result, coroutines=opinion)
    if opinion.obstacle:
        return result.omitting(OmissionKind.UNCONFIRMED.of(opinion.summary))
    if not opinion.difference:
        return result
    open_ = dict.fromkeys(result.properties, PropertyVerdict.INCONCLUSIVE)
    return replace(result.stopped(opinion.summary), properties=open_, violations=())
