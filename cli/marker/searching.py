"""Stands in for a test in pytest's process: sets up what its runs share, searches, and reports."""

from __future__ import annotations

import os
import re
import warnings
from collections.abc import Iterable
from contextlib import nullcontext, suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from quorate.api.accepted_doubts import Acceptances
from quorate.api.judging.schedules import (
    NOTHING,
    SHORT_DELAYS,
    UNDELAYED,
    UNSCHEDULED,
    ScheduleJudgement,
    judge_schedules,
)
from quorate.checkers.code.interleaving import Interleaving
from quorate.checkers.code.interleaving.search import TIME_LIMIT
from quorate.harness.event_loop.scheduler import AbortKind
from quorate.harness.servers.leases import expecting_writes
from quorate.support.errors import UsageError
from quorate.support.escaping import plain
from quorate.support.omissions import Omission, OmissionClass, OmissionKind, Variant, doubt_lines
from quorate.support.omissions.lists import has_interrupt
from quorate.support.results import Status, status_with, stopping_doubts, stopping_reason

from ..plugin import doubt_properties, from_root
from . import kinds
from .django_databases import SET_UP, copied_databases, uses_database
from .driver import has_driver
from .fixtures import set_up_shared
from .runs import RunOutcome, TestProgram

OPTIONS = (
    "time_limit",
    "schedules",
    "seed",
    "faults",
    "max_delay",
    "workers",
    "lines",
    "libraries",
    "preemptions",
)
"""The options of `interleave` that the marker takes."""
_BRIEF = 2.0  # virtual seconds that a marked test may also take in real time
_IN_SUMMARY = OmissionKind.NO_ZEROS, OmissionKind.UNFINISHED_THREAD


class InterleavedTest:
    """A test with its marker, if it has one, and its seconds of the budget of `--interleave`."""

    def __init__(self, item: Any, mark: pytest.Mark | None, share: float | None) -> None:
        self._item = item
        self._config = item.config
        self._mark = mark
        self._share = share
        self._reports: list[pytest.TestReport] = []
        self._doubts: list[Omission] = []
        self._judged: ScheduleJudgement | None = None
        self._runs_plainly = False
        self._has_changed = False
        """True if the run without delays has changed a wider fixture."""
        self._is_only_for_fixtures = False
        """True if the plain run serves only the teardowns of wider fixtures."""
        self._offered: list[str] = []
        """The fixtures that pytest's process has set up if the runs can inherit them."""
        self._runner = item.config.pluginmanager.get_plugin("runner")

    def run(self, nextitem: pytest.Item | None) -> None:
        """Do what pytest's protocol does for a test, and log the reports of the deciding run."""
        item = self._item
        item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
        reports = self._stand_in(nextitem)
        if self._is_only_for_fixtures:
            kept = [report for report in reports if report.when != "teardown"]
            reports = [*kept, self._plainly(nextitem)[-1]]
        elif self._runs_plainly:
            reports = self._plainly(nextitem)
        main = [report for report in reports if report.when == "call"][-1:] or reports[:1]
        main[0].user_properties = [*main[0].user_properties, *doubt_properties(self._doubts)]
        judged = self._judged
        finding = judged and (judged.kind, plain(judged.reason), judged.found.schedules)
        setattr(main[0], kinds.FINDING, finding)
        notes = [str(limit) for limit in self._doubts if limit.kind in _IN_SUMMARY]
        setattr(main[0], kinds.NOTES, notes)
        for report in reports:
            item.ihook.pytest_runtest_logreport(report=report)
        item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)

    def _plainly(self, nextitem: pytest.Item | None) -> list[pytest.TestReport]:
        """Run a test without the scheduler, so that `--interleave` takes nothing from a suite."""
        reports: list[pytest.TestReport]
        with expecting_writes():
            reports = self._runner.runtestprotocol(self._item, log=False, nextitem=nextitem)
        assert self._judged is not None
        self._judged = self._judged.after_plain_run(
            passed=all(report.passed for report in reports),
            failed=any(report.failed for report in reports),
        )
        return reports

    def _stand_in(self, nextitem: pytest.Item | None) -> list[pytest.TestReport]:
        """Let pytest set up and tear down the wider scopes, with the search between."""
        item = self._item
        if not getattr(item, "_request", True):
            item._initrequest()
        self._offered = [*item.fixturenames, *([SET_UP] if uses_database(item) else ())]
        item.setup = lambda: set_up_shared(item, self._offered)
        item.teardown = lambda: None
        try:
            reports = [self._runner.call_and_report(item, "setup", log=False)]
        finally:
            del item.setup, item.teardown
        if reports[0].passed:
            stops = KeyboardInterrupt, pytest.exit.Exception
            call = pytest.CallInfo.from_call(self._search, "call", reraise=stops)
            reports = self._with_verdict(reports[0], call)
        if self._runs_plainly:
            nextitem = item.parent  # the wider scopes stay
        elif item.session.shouldfail or item.session.shouldstop:
            nextitem = None
        teardown = self._runner.call_and_report(item, "teardown", log=False, nextitem=nextitem)
        item._request = False
        item.funcargs = None
        if reports[-1].when == "teardown" and reports[-1].passed:
            teardown.sections = [*reports.pop().sections, *teardown.sections]
        return (
            reports if reports[-1].when == "teardown" and teardown.passed else [*reports, teardown]
        )

    def _with_verdict(self, setup: pytest.TestReport, call: Any) -> list[pytest.TestReport]:
        """The reports of the deciding run; or, if the search has failed, ours with its output."""
        reports = self._reports
        if call.excinfo is not None or not reports:
            failure = self._item.ihook.pytest_runtest_makereport(item=self._item, call=call)
            failure.sections += reports[-1].sections if reports else []
            return [setup, failure]
        for report in reports:
            report.duration = 0
            report.start = call.stop
            report.stop = call.stop
        reports[0].duration = setup.duration
        reports[0].start = setup.start
        reports[0].sections = [*setup.sections, *reports[0].sections]
        for report in [report for report in reports if report.when == "call"][-1:]:
            report.duration = call.duration
            report.start = call.start
        return reports

    def _options(self) -> dict[str, Any]:
        given = dict(self._mark.kwargs if self._mark else {})
        config = self._config
        if (self._mark and self._mark.args) or given.keys() - {*OPTIONS, "schedule"}:
            raise UsageError(
                f"the marker interleave takes only {'=, '.join(OPTIONS)}= and schedule="
            )
        if not isinstance(self._item, pytest.Function):
            raise UsageError("the marker interleave needs a test function")
        if (saved := given.pop("schedule", None)) is not None:
            given["schedule"] = from_root(config, saved)
        if self._share is None:
            return given
        return {
            "share": min(self._share, given.get("time_limit", self._share)),
            "seed": config.getoption("interleave_seed"),
            "max_delay": config.getoption("interleave_max_delay"),
            "workers": 1 if hasattr(config, "workerinput") else None,
            **given,
        }

    def _search(self) -> None:
        """Search. Fails with a message unless the reports of a run tell the result."""
        try:
            options = self._options()
            program, judged = self._searched(options)
            text = self._reported(judged, is_saved="schedule" in options)
            is_clean = judged.kind == NOTHING
            if is_clean and "schedule" not in options:
                self._doubts += _shortfall(judged.found, options)
            if is_clean and not self._has_changed and (name := program.changed.value):
                self._doubts.append(OmissionKind.UNSEEN_CHANGE.of(name.decode(errors="ignore")))
            stop = self._stop_by_doubts()
            if is_clean and stop:
                self._is_only_for_fixtures = self._runs_plainly
                text = stop
        except UsageError as error:
            text = str(error)
        if text:
            pytest.fail(plain(text), pytrace=False)

    def _stop_by_doubts(self) -> str:
        """Apply the acceptances, and return the message for the doubts that stop the test.

        A marked test is a gate. Any other has not asked for schedules, so it need not get them.
        """
        test = self._item.nodeid.partition("[")[0]  # An entry is not to cover all other tests.
        named = [replace(one, subject=test) if _is_general(one) else one for one in self._doubts]
        acceptances = Acceptances()
        self._doubts = list(acceptances.applied(named))
        doubts = stopping_doubts(self._doubts, is_gate=self._mark is not None)
        if self._mark is None:
            doubts = tuple(doubt for doubt in doubts if doubt.class_ is not OmissionClass.UNDONE)
        if not doubts:
            return ""
        lines = [stopping_reason(doubts), *doubt_lines(doubts)]
        if status_with(doubts) is Status.VIOLATED:
            return "failed: " + "\n".join(lines)
        return "inconclusive: " + "\n".join([*lines, acceptances.advice(doubts)])

    def _searched(self, options: dict[str, Any]) -> tuple[TestProgram, ScheduleJudgement]:
        """Search, and begin anew whenever a run has asked for a further wider fixture."""
        while True:
            program = TestProgram(self._item, is_marked=bool(self._mark), offered=self._offered)
            has_django = SET_UP in self._offered
            with copied_databases(self._item.nodeid) if has_django else nullcontext():
                judged = judge_schedules(
                    program, assumption_of=lambda found: _outcome(found).assumption, **options
                )
            wanted = program.wanted.value.decode(errors="ignore")
            if not wanted or wanted in self._offered or has_interrupt(judged.found.omissions):
                return program, judged
            self._offer(wanted)

    def _offer(self, fixture: str) -> None:
        """Set up a fixture for the runs. pytest keeps its error, and raises it in each of them."""
        self._offered.append(fixture)
        capture = self._config.pluginmanager.get_plugin("capturemanager")
        with (
            capture.item_capture("setup", self._item) if capture else nullcontext(),
            suppress(Exception, pytest.skip.Exception, pytest.fail.Exception),
        ):
            set_up_shared(self._item, [fixture])

    def _reported(self, judged: ScheduleJudgement, *, is_saved: bool) -> str:
        """Take the reports of the deciding run. Return a message if they do not show a failure."""
        found = judged.found
        outcome = _outcome(found)
        if has_interrupt(found.omissions):
            raise KeyboardInterrupt
        if outcome.exit is not None:
            pytest.exit(*outcome.exit)
        revived = self._config.hook.pytest_report_from_serializable
        self._reports = [revived(config=self._config, data=report) for report in outcome.reports]
        if found.failure and found.ending and found.ending.signature == "skipped":
            return ""
        self._judged = judged
        self._doubts = list(judged.omissions)
        has_raised = found.ending is not None and found.ending.kind is AbortKind.RAISED
        may_be_our_fault = judged.kind == UNSCHEDULED or (judged.kind == UNDELAYED and has_raised)
        self._runs_plainly = self._mark is None and may_be_our_fault
        if self._runs_plainly:
            return ""
        for text, category, file, line in outcome.warned:
            warnings.showwarning(text, category, file, line)
        if judged.kind == NOTHING:
            self._warn(found.notes if is_saved else found.hindrances)
            self._pass_on_changes(outcome)
            if self._mark and not is_saved and found.different == 1 < found.schedules:
                self._doubts.append(OmissionKind.ONE_SCHEDULE.of())
            return ""
        saved = self._saved(found, is_saved=is_saved)
        text = "\n".join((str(found), *_about_delays(judged), *saved))
        if not (found.failure and outcome.is_reported):
            return text
        for report in [report for report in self._reports if report.failed][:1]:
            if add_section := getattr(report.longrepr, "addsection", None):
                add_section("schedule", plain(text))
            else:
                report.longrepr = f"{report.longrepr}\n{plain(text)}"
        return ""

    def _pass_on_changes(self, outcome: RunOutcome) -> None:
        """Have a test that changes wider fixtures run in pytest's process too, or name them."""
        self._has_changed = bool(outcome.changed)
        needs_loop = kinds.is_async(self._item) and not has_driver(self._item)
        if self._mark and (needs_loop or outcome.virtual_seconds > _BRIEF):
            self._doubts += OmissionKind.UNSEEN_CHANGE.each(sorted(outcome.changed))
        elif outcome.changed:
            self._runs_plainly = True
            self._is_only_for_fixtures = self._mark is not None

    def _warn(self, notes: Iterable[str]) -> None:
        for note in notes if self._mark else ():
            warnings.warn(f"{self._item.nodeid}: {note}", stacklevel=1)

    def _saved(self, found: Interleaving, *, is_saved: bool) -> list[str]:
        if found.saved is None or is_saved:
            return []
        test = self._item.nodeid
        name = re.sub(r"[^\w.-]+", ".", test).strip(".")[-150:]
        path = Path("quorate-traces", f"{name}.schedule.json")
        problem = found.save(from_root(self._config, path), test)
        lines = [problem or f'again: @pytest.mark.interleave(schedule="{path}")']
        if not os.environ.get("PYTHONHASHSEED", "").isdigit():
            lines.append("note: sets of strings had a random order; set PYTHONHASHSEED to fix it")
        return lines


def _is_general(omission: Omission) -> bool:
    """True for a doubt whose words have no place for a subject."""
    return omission.is_doubt and "{}" not in omission.variant.template


def _shortfall(found: Interleaving, options: dict[str, Any]) -> list[Omission]:
    """The doubt of a search whose time was up before it had the `schedules` that were asked for."""
    wanted = options.get("schedules")
    seconds = options.get("share", options.get("time_limit", TIME_LIMIT))
    if wanted is None or found.schedules >= wanted or found.seconds < seconds:
        return []
    return [Variant.FEWER_SCHEDULES.of(f"{found.schedules:,} of {wanted:,}")]


def _about_delays(judged: ScheduleJudgement) -> list[str]:
    """The notes for a failure that may be no race, but only a test that is short of time."""
    found = judged.found
    if judged.kind != SHORT_DELAYS or found.failure is None:
        return []
    seconds = f"{found.failure.schedule.delay:.3g}"
    return [
        f"note: the test may only assume short delays: {_outcome(found).assumption}",
        f"note: if the code need not survive that, give the marker a max_delay below {seconds}",
    ]


def _outcome(found: Interleaving) -> RunOutcome:
    deciding = found.failure or found.first
    return (deciding and deciding.outcome) or RunOutcome()
