"""Records which lines of free nodes run in a campaign."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing
from types import FunctionType

from quorate.harness.evidence.lines import LineRecorder, functions_of
from quorate.harness.evidence.ownership import ImplementationCode
from quorate.harness.evidence.summary import Evidence
from quorate.harness.programs import Program
from quorate.support.errors import UsageError

from ..instances import CORRECT
from .clusters import ClusterPlan


def recorded_lines(plan: ClusterPlan, campaign: Callable[[], object]) -> Evidence:
    """Run a campaign, and record the lines of the modules that are imported by now."""
    unseen = _obstacle(plan)
    with closing(LineRecorder()) as recorder:
        if not unseen and not recorder.watch(_functions(plan)):
            unseen = "no source of the nodes was found in the project"
        campaign()
        return Evidence(recorder.files(), unseen=recorder.gaps() or unseen)


def _functions(plan: ClusterPlan) -> list[FunctionType]:
    """The functions of some nodes and of their glue, which often share a class."""
    try:
        module = plan.named.adapter_module(plan.against.removesuffix(CORRECT))
    except UsageError:  # Its name is only a label.
        return []
    code = ImplementationCode(module, next(iter(plan.model.classes), None))
    own, glue = code.divided(functions_of(code.modules))
    return [*own, *glue]


def _obstacle(plan: ClusterPlan) -> str:
    if isinstance(plan.system, Program):
        return "the nodes are a separate program"
    if plan.options.updated(plan.system.options()).reimport:
        return "each node imports them anew, as `reimport` asks"
    return ""
