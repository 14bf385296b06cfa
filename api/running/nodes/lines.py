"""Records which lines of free nodes run in a campaign."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing, contextmanager
from types import FunctionType

from quorate.harness.evidence.lines import LineRecorder, functions_of
from quorate.harness.evidence.ownership import ImplementationCode
from quorate.harness.evidence.summary import Evidence
from quorate.harness.programs import Program
from quorate.support.errors import UsageError

from ..instances import CORRECT
from .clusters import ClusterPlan


class NodeLines:
    """The lines of some nodes and of their glue, which often share a class."""

    def __init__(self, plan: ClusterPlan) -> None:
        self._plan = plan
        self.evidence = Evidence()

    @contextmanager
    def recording(self) -> Iterator[None]:
        """Record the modules that are imported by now, and keep the `evidence` of the block."""
        unseen = self._obstacle()
        with closing(LineRecorder()) as recorder:
            if not unseen and not recorder.watch(self._functions()):
                unseen = "no source of the nodes was found in the project"
            yield
            self.evidence = Evidence(recorder.files(), unseen=recorder.gaps() or unseen)

    def _functions(self) -> list[FunctionType]:
        plan = self._plan
        try:
            module = plan.named.adapter_module(plan.against.removesuffix(CORRECT))
        except UsageError:  # Its name is only a label.
            return []
        code = ImplementationCode(module, next(iter(plan.model.classes), None))
        own, glue = code.divided(functions_of(code.modules))
        return [*own, *glue]

    def _obstacle(self) -> str:
        system = self._plan.system
        if isinstance(system, Program):
            return "the nodes are a separate program"
        if self._plan.options.updated(system.options()).reimport:
            return "each node imports them anew, as `reimport` asks"
        return ""
