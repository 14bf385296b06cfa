"""The result that every function of `quorate.api` returns, and that its command shows."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Any, ClassVar, Self

from quorate.support.escaping import plain
from quorate.support.omissions import OmissionClass, doubt_lines, omission_keys
from quorate.support.results import (
    CommandResult,
    Evidence,
    Status,
    status_with,
    stopping_doubts,
    stopping_reason,
)
from quorate.traces.trace import Trace

from .accepted_doubts import Acceptances
from .calls import library_call
from .figures import Figure, result_html, trace_figure
from .observer import current_observer
from .spec_errors import SpecErrorEntry, distinct_errors

if TYPE_CHECKING:
    from quorate.language.instance import Instance
    from quorate.traces.itf.document import ItfDocument

    from .catalog.model import Model
    from .running.nodes.verdict import NodeReport

_OF_PROJECT = Acceptances()


@dataclass(frozen=True)
class Counterexample:
    """A `trace` that a result rests on, and the `path` of its file if it is saved."""

    trace: Trace = field(repr=False)
    path: Path | None
    model: Model = field(repr=False)
    instance: Instance = field(repr=False)
    document: ItfDocument | None = field(default=None, repr=False)
    """For a run of free nodes, the stored form, which has its schedule."""


def failures_of(report: NodeReport) -> Iterator[Counterexample]:
    """The failed runs of free nodes."""
    for found in report.summary.failures:
        yield Counterexample(found.trace, found.path, report.model, report.instance, found.document)


@dataclass(frozen=True, repr=False, eq=False)
class Result(CommandResult[Evidence]):
    """The result of a function. It is true if its `status` is `Status.HOLDS`.

    `status` is the command's exit status, and `outcome` and `reason` are its first line. `doubts`
    could turn the outcome, `evidence` is what the engines found, and `notes` are the notes and
    warnings that the command prints on stderr. `tested_files` are those of the code under test.

    A true result can still have doubts. To accept none, write
    `assert result and not result.doubts`. `omissions` also has all that was not checked. An error
    that is found on the way, as when a step fails during `check`, gives the status `Status.USAGE`
    and raises nothing.

    A result keeps the class that it was made from. So after you edit a spec in a notebook, give the
    new class to `replay` as `model`.
    """

    notes: tuple[str, ...] = ()
    tested_files: tuple[str, ...] = field(default=(), kw_only=True)
    is_stopped_by_doubts: bool = field(default=False, kw_only=True)
    """True if the engines have found nothing wrong, and only doubts keep it from passing."""
    _acceptances: Acceptances = field(default=_OF_PROJECT, kw_only=True)
    _undecided: ClassVar[str] = "inconclusive"
    """The command's word for status 3."""

    @classmethod
    def of(cls, verdict: CommandResult[Evidence], acceptances: Acceptances = _OF_PROJECT) -> Self:
        """A verdict with the notes and the doubts of the call, which may keep it from passing."""
        observer = current_observer()
        known = {omission.subject for omission in verdict.omissions}
        tested = observer.tested.values()
        own = dict.fromkeys(
            [*observer.doubts, *(doubt for code in tested for doubt in code.doubts)]
        )
        doubts = (doubt for doubt in own if doubt.subject not in known)
        result = cls(
            status=verdict.status,
            outcome=verdict.outcome,
            reason=verdict.reason,
            evidence=verdict.evidence,
            covered=verdict.covered,
            omissions=acceptances.applied((*verdict.omissions, *doubts)),
            notes=tuple(observer.notes),
            tested_files=tuple(sorted({file for code in tested for file in code.files})),
            _acceptances=acceptances,
        )
        return result._with_doubts_judged(is_gate=False)

    def as_gate(self) -> Self:
        """The result as a fixture takes it: what the setup hides keeps it from passing too."""
        return self._with_doubts_judged(is_gate=True)

    def _with_doubts_judged(self, *, is_gate: bool) -> Self:
        doubts = stopping_doubts(self.omissions, is_gate=is_gate)
        if not (doubts and (self.status is Status.HOLDS or self.is_stopped_by_doubts)):
            return self
        status = status_with(doubts)
        is_open = status is Status.INCONCLUSIVE
        # Work that was not done is seldom to be accepted, so a command leaves out its entries.
        wanted = [doubt for doubt in doubts if is_gate or doubt.class_ is OmissionClass.FAILURE]
        return replace(
            self,
            status=status,
            outcome=self._undecided if is_open else "failed",
            reason=stopping_reason(doubts),
            advice=self._acceptances.advice(wanted) if is_open and wanted else "",
            is_stopped_by_doubts=True,
        )

    @cached_property
    def counterexamples(self) -> tuple[Counterexample, ...]:
        """The traces that show a violation or a divergence."""
        with library_call():
            return tuple(self._counterexamples())

    def document(self) -> dict[str, Any]:
        """The object that the command writes for `--json`.

        Beside the command's own keys it has `doubts` and `limits`, and `spec_errors` if the spec
        has errors. After a test of code, `tested_files` lists the adapter and all that it imports
        from the project, or the files in a program's command.
        """
        with library_call():
            document = dict(self._document())
        if self.is_stopped_by_doubts:  # The engine's own verdict is a pass.
            told = {"verdict": self.outcome, "reason": self.reason}
            document |= {key: value for key, value in told.items() if key in document}
        if errors := distinct_errors(self._spec_errors()):
            document["spec_errors"] = errors
        if self.tested_files:
            document["tested_files"] = self.tested_files
        document |= omission_keys(self.omissions)
        return dict(json.loads(json.dumps(document)))  # with lists for tuples, as a reader gets it

    def __bool__(self) -> bool:
        return self.status is Status.HOLDS

    def __str__(self) -> str:
        verdict = f"{self.outcome}: {self.reason}" if self.reason else self.outcome
        lines = dict.fromkeys([verdict, *doubt_lines(self.omissions), *self.notes])
        return plain("\n".join(filter(None, [*lines, self.advice])))

    def __repr__(self) -> str:
        return f"<Result {self}>"

    def _repr_html_(self) -> str:
        """The result as a notebook shows it."""
        with library_call():
            return result_html(self, self.notes, self._figures())

    # Each function has a subclass, which reads these from its evidence.

    def _document(self) -> dict[str, Any]:
        return {"status": int(self.status)}

    def _spec_errors(self) -> Iterable[SpecErrorEntry]:
        return ()

    def _counterexamples(self) -> Iterable[Counterexample]:
        return ()

    def _figures(self) -> Iterable[Figure]:
        for found in self.counterexamples:
            yield trace_figure(found.trace, found.model, found.instance)
