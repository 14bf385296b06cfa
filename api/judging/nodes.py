"""Compares the results of free nodes with what their manifest expects."""

from __future__ import annotations

from dataclasses import dataclass, replace
from pathlib import Path

from quorate.harness.nodes.events import NodeSystem
from quorate.reports.judged import JobResult
from quorate.reports.summaries import NodeSummary, NodeVerdict
from quorate.traces.itf.document import ItfDocument, read_document

from ..catalog.expectations import are_known, how_to_list
from ..catalog.manifest import ImplementationEntry
from ..catalog.model import Model
from ..catalog.named_code import replay_command
from ..running.conform import ConformRequest
from ..running.nodes import campaign
from ..running.nodes.clusters import planned
from ..running.nodes.replays import replayed
from ..running.replay_verdict import corrected


@dataclass(frozen=True)
class NodeJudge:
    """Fills in a `blank` result for an implementation. Its methods raise UsageError."""

    blank: JobResult
    model: Model
    code: ImplementationEntry
    system: NodeSystem

    def campaign(self, asked: ConformRequest, trace_dir: Path) -> JobResult:
        """Run the campaign."""
        code = self.code
        plan = planned(self.model, code.name, self.system)
        report = campaign.run(plan, asked, trace_dir, quiet=True)
        found = self._result(report.summary)
        if code.expected == "diverges" and found.verdict is NodeVerdict.PASSED:
            told = f"{code.name} passes, but its manifest says that it diverges ({code.because})"
            found = replace(found, surprises=(told,))
        return replace(found, instance=code.instance or "nodes", unsaved=report.unsaved)

    def replay(
        self, trace: Path | ItfDocument, said: str | None, seconds: float | None, trace_dir: Path
    ) -> JobResult:
        """Steer along an instance's counterexample, whose outcome the manifest may have `said`."""
        code = self.code
        document = read_document(trace) if isinstance(trace, Path) else trace
        correct = replayed(
            document,
            self.model,
            corrected(code.name),
            self.system,
            seconds=seconds,
            folder=trace_dir,
        )
        test = replace(correct.report.summary, omissions=correct.omissions)
        if isinstance(trace, Path):
            command = replay_command(trace, self.model.name, code.name)
            test = replace(test, inputs=replace(test.inputs, command=f"{command} --fixed"))
        mistake = code.mistakes.get(self.blank.instance)
        found = self._result(test, is_mistake=bool(mistake))
        surprises = list(found.surprises)
        if mistake and test.verdict is NodeVerdict.PASSED:
            surprises.append(f"{code.name} does not fail, but its manifest lists: {mistake}")
        if said is not None:
            flawed = replayed(document, self.model, code.name, self.system, seconds=seconds)
            if flawed.outcome.value != said:
                surprises.append(f"expected {said} with the flaw, got {flawed.reading.text}")
        return replace(
            found,
            surprises=tuple(surprises),
            readings=(correct.reading,),
            unsaved=correct.report.unsaved,
        )

    def _result(self, test: NodeSummary, *, is_mistake: bool = False) -> JobResult:
        found = replace(self.blank, evidence=test, verdict=test.verdict, reason=test.reason)
        if not test.failures:
            return found
        name = self.code.name
        names = [failure.name for failure in test.failures]
        is_known = is_mistake or are_known(self.code, names)
        first = min(test.failures, key=lambda failure: failure.name in self.code.divergences)
        return replace(
            found,
            surprises=() if is_known else (f"{name} fails: {first.headline}",),
            details=() if is_known else (*test.explanation(), *how_to_list(self.code, names)),
            traces={name: first.path} if first.path else {},
            in_memory={} if first.path else {name: first.document},
        )
