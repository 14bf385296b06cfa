"""Turns the findings of a search into violations, each with a confirmed trace."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace

from quorate.checkers.errors import InternalDisagreement
from quorate.language.base.diagnostics import Code, Diagnostic, SpecErrors
from quorate.language.ir.capacity import OutOfCapacity, StringFact
from quorate.language.ir.nodes import PropertyKind
from quorate.language.ir.walk import parts_of
from quorate.language.translated import TranslatedInstance
from quorate.traces.claims.verification import trapping_property

from ... import assertions
from ..bfs.search import TRAPS, BreadthFirstSearch, HitKind, SearchHit
from ..compiled import CompiledCheck, TooNarrow
from ..counterexamples import TraceBuilder
from .verdicts import PropertyVerdicts


def require_set_capacity(compiled: CompiledCheck, search: BreadthFirstSearch) -> None:
    """Raise TooNarrow, or SpecErrors where a local set was too large for compiled code."""
    for finding in search.findings:
        if finding.number < 0:
            raise TooNarrow(finding)
    for finding in search.findings:
        if finding.kind not in TRAPS:
            continue
        trap = compiled.native.traps[finding.number - 1]
        if trap.is_overflow:
            spans = (getattr(node, "span", None) for node in parts_of(compiled.instance.ir))
            place = next((span for span in spans if span and span.line == trap.line), None)
            advice = "build it in one comprehension, or of elements with tighter bounds"
            raise SpecErrors([Diagnostic(Code.SIZE, f"a set has {trap.message}", place, advice)])


@dataclass
class ViolationReporter:
    """Adds findings to `verdicts` as violations."""

    compiled: CompiledCheck
    search: BreadthFirstSearch
    witness: TraceBuilder
    verdicts: PropertyVerdicts

    def report(self, finding: SearchHit) -> None:
        """Turn a finding into a violation with its trace.

        An invariant `all(...)` may come to an element for which it is false, and in the renamed
        state first to one for which it has no value: then what the trace shows is reported.
        """
        found = [finding]
        if self.compiled.symmetric:
            found += self._renamed(finding)
        for number, one in enumerate(found, 1):
            try:
                self.confirm(one)
                return
            except InternalDisagreement:
                if number == len(found):
                    raise

    def _renamed(self, finding: SearchHit) -> Iterator[SearchHit]:
        """The forms that an invariant's failure may take in a renamed state."""
        compiled = self.compiled
        invariants = {
            HitKind.STATE_TRAP: (HitKind.PREDICATE, compiled.mask(PropertyKind.ALWAYS)),
            HitKind.STEP_TRAP: (HitKind.STEP, compiled.mask(PropertyKind.STEP)),
        }
        for trap, (false, mask) in invariants.items():
            if finding.kind is false:
                yield replace(finding, kind=trap)
            elif finding.kind is trap:
                numbers = (n for n in range(mask.bit_length()) if mask >> n & 1)
                yield from (replace(finding, kind=false, number=n) for n in numbers)

    def confirm(self, finding: SearchHit) -> None:
        """Report a finding as it is. Raises InternalDisagreement where its trace shows another."""
        if finding.kind in TRAPS:
            self._trapped(finding)
            return
        compiled = self.compiled
        witness = self.witness
        path = finding.path(self.search.space)
        match finding.kind:
            case HitKind.PREDICATE:
                trace = witness.state(path, compiled.predicate(finding.number), holds=False)
            case HitKind.STEP:
                item = compiled.step(finding.number)
                trace = witness.step(path, finding.after, item, holds=False)
            case HitKind.REFINEMENT:
                name = compiled.refinements[finding.number].name
                trace = witness.refinement(path, finding.after, name)
            case HitKind.INITIAL_REFINEMENT:
                trace = witness.start(finding.before, compiled.refinements[finding.number].name)
            case _:
                trace = witness.deadlock(path)
        self.verdicts.violated(trace)

    def _trapped(self, finding: SearchHit) -> None:
        """A value outside its bound, or an expression without a value."""
        if finding.kind is HitKind.INITIAL_TRAP:
            if isinstance(self.compiled.instance, TranslatedInstance):
                self.compiled.instance.require_failing_start()
            trap = self.compiled.native.traps[finding.number - 1]
            self.verdicts.add(assertions.start_failure(self.compiled.instance, trap))
            return
        if finding.kind is HitKind.TRAP:
            instance = self.compiled.instance
            if instance.provisional:  # OutOfCapacity needs no trace, which is slow
                try:
                    instance.evaluator().successors(self.compiled.unpack(finding.before))
                except OutOfCapacity as short:
                    # For a joined string, CPython goes on to name it.
                    if short.capacity.key is not StringFact.JOINED:
                        raise
            trace = self.witness.trap(finding.path(self.search.space))
            self.verdicts.add(assertions.failure(trace))
            return
        if self.compiled.instance.is_translation:
            self._evaluate_properties(finding)
        trace, cause = self.witness.property_trap(finding.path(self.search.space))
        self.verdicts.add(assertions.failure(trace, cause))

    def _evaluate_properties(self, finding: SearchHit) -> None:
        """Raise OutOfCapacity if that is why a property has no value."""
        compiled = self.compiled
        instance = compiled.instance
        state = compiled.unpack(finding.before)
        after = compiled.unpack(finding.after) if finding.kind is HitKind.STEP_TRAP else None
        trapping_property(
            instance.evaluator(), instance.universe, compiled.properties, (), state, after
        )
