"""Decides the properties of a check once its search has ended."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.checkers.errors import InternalDisagreement
from quorate.checkers.result import NOT_EXPANDED, PropertyVerdict, unreached
from quorate.language.ir.nodes import Property, PropertyKind
from quorate.traces.trace import Trace

from ... import assertions
from ..bfs.search import BreadthFirstSearch, HitKind, SearchEnd, SearchHit
from ..compiled import CompiledCheck
from ..counterexamples import TraceBuilder
from ..symmetry_checks import require_symmetry, require_symmetry_held
from ..symmetry_reduction import TRUST, SymmetryUnsound
from .verdicts import PropertyVerdicts
from .violations import ViolationReporter, require_set_capacity


def claims_progress(compiled: CompiledCheck) -> bool:
    """True if a liveness property is among those checked."""
    return any(item.kind.of_runs for item in compiled.properties)


@dataclass
class PropertyJudge:
    """Fills `verdicts` from the findings and the stored states of a search."""

    compiled: CompiledCheck
    search: BreadthFirstSearch
    witness: TraceBuilder
    witness_traces: bool

    def __post_init__(self) -> None:
        self.verdicts = PropertyVerdicts()
        self._reporter = ViolationReporter(self.compiled, self.search, self.witness, self.verdicts)

    def judge(self, reason: SearchEnd) -> None:
        """Decide all. Raises SpecErrors, OutOfCapacity, SymmetryUnsound, StateStoreError."""
        require_set_capacity(self.compiled, self.search)
        require_symmetry_held(self.compiled, self.search)
        if reason not in (SearchEnd.INTERRUPTED, SearchEnd.STORE) and not self.search.findings:
            require_symmetry(self.compiled, self.search.space)
        try:
            for finding in self.search.findings:
                self._reporter.report(finding)
            self.decide(reason)
        except InternalDisagreement:
            if self.compiled.symmetric and self.compiled.native.spec.trusts_symmetry:
                raise SymmetryUnsound(TRUST) from None
            raise
        if reason is SearchEnd.COMPLETE and self.search.figures.generated:
            self._decide_on_graph()

    def decide(self, reason: SearchEnd) -> None:
        """Verdicts of the properties that no finding decided."""
        verdicts = self.verdicts
        complete = reason is SearchEnd.COMPLETE and self.search.figures.generated > 0
        whole = complete and not self.search.figures.cut
        for item in self.compiled.properties:
            if item.name in verdicts.properties:
                continue
            match item.kind:
                case PropertyKind.SOMETIMES | PropertyKind.SOMETIMES_STEP:
                    self._decide_witness(item, whole)
                case PropertyKind.ALWAYS | PropertyKind.STEP:
                    verdicts.holds_if(item.name, complete)
                case _:
                    verdicts.properties[item.name] = PropertyVerdict.INCONCLUSIVE
        for refinement in self.compiled.refinements:
            if refinement.name not in verdicts.properties:
                verdicts.holds_if(refinement.name, complete)
        ir = self.compiled.instance.ir
        verdicts.properties |= assertions.answers(ir, verdicts.violations, complete=complete)
        if self.search.goals.deadlock and "deadlock" not in verdicts.properties:
            verdicts.holds_if("deadlock", complete)

    def _decide_witness(self, item: Property, whole: bool) -> None:
        name = item.name
        verdicts = self.verdicts
        native = self.compiled.native
        search = self.search
        if item.kind.of_steps:
            finding = search.witnesses.get((HitKind.STEP, native.step_names.index(name)))
        else:
            finding = search.witnesses.get((HitKind.PREDICATE, native.predicate_names.index(name)))
        if finding is not None:
            verdicts.properties[name] = PropertyVerdict.REACHED
            verdicts.witness_lengths[name] = finding.level
            if self.witness_traces:
                verdicts.witness_traces[name] = self._witness_trace(item, finding)
        elif whole:
            verdicts.properties[name] = PropertyVerdict.UNREACHED
            verdicts.violations.append(unreached(name, of_steps=item.kind.of_steps))
        else:
            verdicts.properties[name] = PropertyVerdict.INCONCLUSIVE
            if search.figures.cut:
                verdicts.open[name] = NOT_EXPANDED

    def _witness_trace(self, item: Property, finding: SearchHit) -> Trace:
        """A shortest run to a witness."""
        path = finding.path(self.search.space)
        if item.kind.of_steps:
            return self.witness.step(path, finding.after, item, holds=True)
        return self.witness.state(path, item, holds=True)

    def _decide_on_graph(self) -> None:
        """Decide always-possible properties and claims of progress."""
        if not self.search.functions.conditions and not claims_progress(self.compiled):
            return
        from ..liveness.stored_graph import UndefinedConditionError
        from ..liveness.verdicts import judge_graph_properties

        verdicts = self.verdicts
        try:
            for answer in judge_graph_properties(self.compiled, self.search, self.witness):
                name = answer.name
                verdicts.holds_if(name, not answer.open)
                if answer.open:
                    verdicts.open[name] = answer.open
                if answer.open and answer.is_unrefuted:
                    verdicts.unrefuted.append(name)
                if answer.unconfirmed is not None:
                    verdicts.unconfirmed.append(answer.unconfirmed)
                if answer.remark:
                    verdicts.empty[name] = answer.remark
                if answer.fair_run is not None:
                    verdicts.fair_runs[name] = answer.fair_run
                if answer.violation is not None:
                    verdicts.properties[name] = PropertyVerdict.VIOLATED
                    verdicts.add(answer.violation)
        except UndefinedConditionError as error:
            self.search.findings.append(error.hit)
            require_set_capacity(self.compiled, self.search)
            require_symmetry_held(self.compiled, self.search)
            self._reporter.confirm(error.hit)
            self.decide(SearchEnd.FOUND)
