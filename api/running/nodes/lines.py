"""Records which lines of free nodes run in a campaign."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing, contextmanager

from quorate.harness.evidence.lines import LineRecorder, functions_of
from quorate.harness.evidence.ownership import ImplementationCode
from quorate.harness.evidence.summary import Evidence
from quorate.harness.programs import Program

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
        plan = self._plan
        module = plan.named.adapter_module(plan.against.removesuffix(CORRECT))
        code = ImplementationCode(module, next(iter(plan.model.classes), None))
        unseen = self._obstacle()
        with closing(LineRecorder()) as recorder:
            if not unseen:
                own, glue = code.divided(functions_of(code.modules))
                if not recorder.watch([*own, *glue]):
                    unseen = "the nodes have no source in the project"
            yield
            self.evidence = Evidence(recorder.files(), unseen=unseen)

    def _obstacle(self) -> str:
        system = self._plan.system
        if isinstance(system, Program):
            return "the nodes are a separate program"
        if self._plan.options.updated(system.options()).reimport:
            return "each node imports them anew, as `reimport` asks"
        return ""
