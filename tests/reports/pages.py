"""Pages for tests: a lock that is stolen, judged for real, and a protocol with messages."""

from __future__ import annotations

import math
from html.parser import HTMLParser
from pathlib import Path

from quorate.api.catalog.built_in import CORPUS
from quorate.api.catalog.manifest import load
from quorate.api.catalog.registry import find
from quorate.api.catalog.settings import resolve_settings
from quorate.api.judging.implementations import code_cases, judge_code
from quorate.api.judging.opening.pictures import pictures_of
from quorate.api.judging.report_data import CORRECT, FLAWED, ReportLimits, protocol_of
from quorate.api.judging.specs import cases_of, judge
from quorate.api.running import replay
from quorate.api.running.engines import CheckLimits
from quorate.api.running.instances import runnable
from quorate.checkers.result import EVERY_STATE, CheckResult, PropertyVerdict, Verdict
from quorate.harness.judgement import judge_replay, of_correct
from quorate.reports.contents import (
    FlawDescription,
    ProtocolReport,
    ReportContents,
    ReportedInstance,
)
from quorate.reports.counterexample import counterexample
from quorate.reports.judged import JobResult
from quorate.reports.summaries import CheckSummary, RunInputs
from quorate.tests.cli.specs import ADAPTER, LOCK, MANIFEST, write

IMPLEMENTED = """
implementation = "real"

[[implementations]]
name = "real"
adapter = "adapter:Adapter"
"""


def lock(
    folder: Path, spec: str = LOCK, manifest: str = MANIFEST, code: str = ADAPTER
) -> ProtocolReport:
    """A lock of one's own and its code, with everything that a report shows of them."""
    write(folder, "lock.py", spec)
    write(folder, "adapter.py", code)
    described = load(write(folder, "manifest.toml", manifest + IMPLEMENTED))
    judged = [
        judge(case, CheckLimits(), folder / "traces", cache=False) for case in cases_of([described])
    ]
    judged += [
        judge_code(one, CheckLimits(), folder / "traces") for one in code_cases([described], judged)
    ]
    return protocol_of(described, judged, ReportLimits(trials=0))


def job_result(model, instance, verdict, answers, covered=EVERY_STATE, violates=None):
    """The result of a check that has not run."""
    properties = {name: PropertyVerdict(answer) for name, answer in answers.items()}
    result = CheckResult("explore", verdict, "", 1, 0.0, 0, properties, (), 90, covered=covered)
    about = model, model.title(), "", instance, "explore", verdict.value, violates, ()
    return JobResult(*about, CheckSummary(RunInputs(model), result, ()), verdict)


def commit() -> ProtocolReport:
    """Two-phase commit with a crash, messages, and code that parts from the flawed design."""
    loaded = replay.load(CORPUS / "two-phase-commit-system" / "C07-yes-not-forced.itf.json")
    against = "two-phase-commit"
    flawed = replay.run(loaded, against)
    correct = replay.run(loaded, against + replay.CORRECT)
    about = loaded.trace.meta
    readings = {FLAWED: judge_replay(about, flawed, correct), CORRECT: of_correct(about, correct)}
    instance = loaded.instance
    shown = counterexample(loaded.trace, instance, {FLAWED: flawed, CORRECT: correct}, readings)
    judged = job_result("commit", "C07", Verdict.VIOLATED, {"AC1": "violated"}, violates="AC1")
    flaw = FlawDescription("C07", "yes_not_forced", "YES is sent too early", "")
    case = ReportedInstance(judged, (flaw,), shown=shown)
    glossary = loaded.model.glossary(instance)
    return ProtocolReport("commit", "Commit", "", (), (case,), glossary=glossary)


def pictured(name: str) -> ProtocolReport:
    """A model with its real pictures, as if its first instance had been found to hold."""
    model = find(name)
    entry = model.instances[0].name
    cases = (ReportedInstance(job_result(name, entry, Verdict.HOLDS, {"safe": "holds"})),)
    pictures = pictures_of(model, cases, math.inf, cache=True)
    glossary = model.glossary(runnable(model, resolve_settings(model).parameters, ()))
    return ProtocolReport("design", "A design", "", (), cases, glossary=glossary, pictures=pictures)


def contents(*protocols: ProtocolReport) -> ReportContents:
    """A report of them."""
    return ReportContents("2026-01-01 00:00", "1", "quorate report", protocols)


class Page(HTMLParser):
    """A parsed page: ids, links, and elements with their attributes."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.elements: list[tuple[str, dict[str, str | None]]] = []
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.elements.append((tag, dict(attrs)))

    def having(self, name: str) -> list[dict[str, str | None]]:
        """The attributes of each element that has a class."""
        return [of for _, of in self.elements if name in (of.get("class") or "").split()]

    def dead_links(self) -> set[str]:
        """The addresses on the page that name nothing on it."""
        named = {link.removeprefix("#").partition("/step-")[0] for link in self.values("href")}
        return named - set(self.values("id"))

    def values(self, attribute: str) -> list[str]:
        """All values of an attribute."""
        return [found for _, of in self.elements if (found := of.get(attribute)) is not None]
