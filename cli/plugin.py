"""The pytest plugin: runs specs, instances and traces as tests.

pytest loads it wherever Quorate is installed, so all imports are deferred until a test needs them.
Paths are relative to pytest's root folder. Counterexamples go to the test's `tmp_path`.
"""

from __future__ import annotations

import os
import sys
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import nullcontext
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, ParamSpec, TypeVar

import pytest

if TYPE_CHECKING:
    from quorate.api.arguments import AdapterLike
    from quorate.api.judging.specs import SpecCheckJob
    from quorate.api.progress import Progress, ProgressCallback
    from quorate.checkers.code.conformance import Conformance
    from quorate.checkers.code.histories import HistoryResult, Recorder
    from quorate.checkers.code.nodes.results import NodeResult
    from quorate.checkers.result import CheckResult
    from quorate.language.spec import Spec
    from quorate.reports.judged import JobResult
    from quorate.support.omissions import Omission
    from quorate.traces.trace import Setting

P = ParamSpec("P")
T = TypeVar("T")

_MARKER = "quorate"
_CASE = "check_instance"
_DOUBT = "quorate doubt"
_LIMIT = "quorate not checked"
_EVIDENCE = "quorate evidence"
_LISTED = 5  # tests with the same doubt; more get one line, so that they hide no other doubt
_SILENCE = 10.0  # seconds between lines of progress

pytest_plugins = ["quorate.cli.marker.hooks"]


def pytest_configure(config: pytest.Config) -> None:
    """Register the marker."""
    config.addinivalue_line(
        "markers",
        f"{_MARKER}(manifest, ..., slow=False): a test for each instance of the manifests, "
        f"which it checks with the fixture {_CASE}",
    )


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Let pytest end even if the code under test has left a thread in a call that never returns."""

    def leave() -> None:
        if stalls := sys.modules.get("quorate.support.stalls"):
            stalls.exit_despite_threads(int(session.exitstatus))

    session.config.add_cleanup(leave)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_logreport(report: pytest.TestReport | pytest.CollectReport) -> None:
    """Mask passwords in tracebacks and captured output, once Quorate has been told one."""
    passwords = sys.modules.get("quorate.support.passwords")
    if passwords is None or not passwords.known():
        return
    masked = passwords.without_passwords
    report.sections = [(title, masked(text)) for title, text in report.sections]
    if report.failed:
        report.longrepr = _with_texts(report.longrepr, masked)


def _with_texts(part: Any, change: Callable[[str], str]) -> Any:
    """Change each string in a part of a report."""
    if isinstance(part, str):
        return change(part)
    if type(part) in (list, tuple):
        return type(part)(_with_texts(item, change) for item in part)
    if hasattr(part, "toterminal"):
        vars(part).update({name: _with_texts(item, change) for name, item in vars(part).items()})
    return part


@pytest.hookimpl(tryfirst=True)
def pytest_collectreport(report: pytest.CollectReport) -> None:
    """Do the same for a module that fails when it is imported."""
    pytest_runtest_logreport(report)


def _record(item: pytest.Item, omissions: Iterable[Omission]) -> None:
    """Keep doubts as properties of a test. A warning would fail it under `-W error`."""
    item.user_properties += doubt_properties(omissions)


def doubt_properties(omissions: Iterable[Omission]) -> list[tuple[str, object]]:
    """The doubts and the things that were not checked, as properties of a report."""
    from quorate.support.escaping import plain
    from quorate.support.omissions import doubt_lines, limit_lines

    omissions = tuple(omissions)
    found: list[tuple[str, object]] = [(_DOUBT, plain(line)) for line in doubt_lines(omissions)]
    found += [(_LIMIT, plain(line)) for line in limit_lines(omissions)]
    return found


def _record_evidence(item: pytest.Item, result: Conformance | NodeResult) -> None:
    from quorate.reports.evidence.words import evidence_lines
    from quorate.support.escaping import plain

    lines = evidence_lines(result.evidence, brief=item.config.get_verbosity() <= 0)
    item.user_properties += [(_EVIDENCE, plain(line)) for line in lines]


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """List evidence and doubts above the summary, and under `-v` what was not checked."""
    if lines := _summary_lines(terminalreporter, _EVIDENCE):
        terminalreporter.section("code that Quorate ran")
        terminalreporter.line("\n".join(lines))
    if terminalreporter.verbosity > 0 and (lines := _summary_lines(terminalreporter, _LIMIT)):
        terminalreporter.section("not checked by Quorate")
        terminalreporter.line("\n".join(lines))
    if lines := _summary_lines(terminalreporter, _DOUBT):
        terminalreporter.section("doubts of Quorate", yellow=True)
        terminalreporter.line("\n".join(lines))


def _summary_lines(terminalreporter: pytest.TerminalReporter, wanted: str) -> list[str]:
    """A line for each value of a property, in all tests."""
    reports = (report for group in terminalreporter.stats.values() for report in group)
    found = dict.fromkeys(
        (report.outcome.upper(), report.nodeid, text)
        for report in reports
        if isinstance(report, pytest.TestReport) and report.when == "call"
        for name, text in report.user_properties
        if name == wanted
    )
    counts = Counter((outcome, text) for outcome, _, text in found)
    lines = []
    for outcome, test, text in found:
        count = counts[outcome, text]
        is_folded = count > _LISTED and terminalreporter.verbosity <= 0
        tests = f"{count:,} tests, which -v lists" if is_folded else test
        lines.append(f"{outcome} {tests} - {text}")
    return list(dict.fromkeys(lines))


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Generate a test for each instance selected by a marker."""
    if _CASE not in metafunc.fixturenames:
        return
    from quorate.support.errors import UsageError

    cases: list[SpecCheckJob] = []
    marks = list(metafunc.definition.iter_markers(_MARKER))
    try:
        if not any(mark.args for mark in marks):
            raise UsageError(f"{_CASE} needs @pytest.mark.{_MARKER}(MANIFEST) at the test")
        for mark in marks:
            cases += _cases(metafunc.config, *mark.args, **mark.kwargs)
    except (UsageError, TypeError) as error:  # TypeError: an unknown option
        place = metafunc.definition.nodeid
        raise pytest.Collector.CollectError(f"{place}: {error}") from None
    metafunc.parametrize(_CASE, cases, indirect=True, ids=[case.name for case in cases])


def _cases(config: pytest.Config, *places: str | Path, slow: bool = False) -> list[SpecCheckJob]:
    """The instances that a marker's arguments select. Raises UsageError."""
    from quorate.api.catalog.manifest import load
    from quorate.api.judging.specs import cases_of

    return cases_of([load(from_root(config, place)) for place in places], slow=slow)


@pytest.fixture
def check_instance(request: pytest.FixtureRequest, tmp_path: Path) -> Callable[..., JobResult]:
    """`check_instance()` fails unless this test's instance behaves as its manifest expects.

    Cached verdicts are reused if their inputs are unchanged.
    """
    from quorate.api.running.engines import CheckLimits

    from .testing import finite_limit, judged_as_expected

    def check(*, time_limit: float | None = None) -> JobResult:
        limits = CheckLimits(time_limit=finite_limit(time_limit))
        doubted = partial(_record, request.node)
        return judged_as_expected(request.param, limits, tmp_path, doubted)

    return _failing_plainly(check)


@pytest.fixture
def check_spec(request: pytest.FixtureRequest, tmp_path: Path) -> Callable[..., CheckResult]:
    """`check_spec(SPEC, ...)` explores every reachable state and fails with a counterexample.

    `SPEC` is a class or what the command line takes for a MODEL. See `cli/testing.py`.

    With `violates`, that claim must be violated instead. Unlike `check --flaw`, `flaws` selects no
    other instance.
    """
    from .testing import checked

    def check(
        spec: type[Spec] | str,
        *,
        cfg: str | Path | None = None,
        instance: str | None = None,
        parameters: Mapping[str, Setting] | None = None,
        flaws: Sequence[str] = (),
        properties: Sequence[str] = (),
        violates: str | None = None,
        time_limit: float | None = None,
        deadlock: bool | None = None,
    ) -> CheckResult:
        return checked(
            _configured(request.config, spec, cfg),
            instance=instance,
            parameters=parameters or {},
            flaws=flaws,
            properties=properties,
            violates=violates,
            deadlock=deadlock,
            time_limit=time_limit,
            trace_dir=tmp_path,
            doubted=partial(_record, request.node),
        )

    return _failing_plainly(check)


@pytest.fixture
def check_code(
    request: pytest.FixtureRequest, tmp_path: Path
) -> Callable[..., Conformance | NodeResult]:
    """`check_code(SPEC, against=NAME, ...)` fails if the code diverges from the spec on any
    step, or if free nodes do not pass. A model with one implementation needs no `against`.

    It has no overall time limit, unless you give one or the project sets `code_time`. With free
    nodes, it takes `runs` in place of `stages`.
    """
    from .testing import conformed

    def check(
        spec: type[Spec] | str,
        *,
        against: AdapterLike | None = None,
        cfg: str | Path | None = None,
        instance: str | None = None,
        parameters: Mapping[str, Setting] | None = None,
        flaws: Sequence[str] = (),
        time_limit: float | None = None,
        stages: Sequence[str] | None = None,
        seed: int = 0,
        runs: int | None = None,
        fail_fast: bool = False,
        quick: bool = False,
        soak: bool = False,
    ) -> Conformance | NodeResult:
        result = conformed(
            _configured(request.config, spec, cfg),
            against=_found(request.config, against),
            instance=instance,
            parameters=parameters or {},
            flaws=flaws,
            time_limit=time_limit,
            trace_dir=tmp_path,
            doubted=partial(_record, request.node),
            stages=stages,
            seed=seed,
            runs=runs,
            fail_fast=fail_fast,
            quick=quick,
            soak=soak,
            progress=_progress_lines(request),
        )
        _record_evidence(request.node, result)
        return result

    return _failing_plainly(check)


def _progress_lines(request: pytest.FixtureRequest) -> ProgressCallback:
    """Show the status of a long check now and then, past pytest's capture."""
    from quorate.support.escaping import plain
    from quorate.support.limits import Deadline

    capture = request.config.pluginmanager.getplugin("capturemanager")
    silence = Deadline(_SILENCE)

    def show(progress: Progress) -> None:
        nonlocal silence
        if progress.kind != "note" and silence.is_over:
            silence = Deadline(_SILENCE)
            with capture.global_and_fixture_disabled() if capture else nullcontext():
                sys.stderr.write(plain(f"\n{request.node.name}: {progress} "))
                sys.stderr.flush()

    return show


@pytest.fixture
def replay_corpus(request: pytest.FixtureRequest, tmp_path: Path) -> Callable[..., int]:
    """`replay_corpus(PATH, ..., against=NAME)` fails unless each trace has its recorded outcome.

    With `fixed=True`, the implementation must reproduce none of the bugs. Returns the number of
    traces.
    """
    from quorate.api.catalog.built_in import OF_CORPUS

    from .testing import replayed

    def replay(*paths: str | Path, against: AdapterLike | None = None, fixed: bool = False) -> int:
        places = [
            Path(path) if str(path).startswith(OF_CORPUS) else from_root(request.config, path)
            for path in paths
        ]
        code = _found(request.config, against)
        return replayed(
            places,
            against=code,
            fixed=fixed,
            doubted=partial(_record, request.node),
            trace_dir=tmp_path,
        )

    return _failing_plainly(replay)


@pytest.fixture
def history_recorder() -> Recorder:
    """A new `Recorder`, which wraps a client and records its history."""
    from quorate.checkers.code.histories import Recorder

    return Recorder()


@pytest.fixture
def check_history(request: pytest.FixtureRequest, tmp_path: Path) -> Callable[..., HistoryResult]:
    """`check_history(HISTORY, MODEL, ...)` fails unless the history is shown to be linearizable.

    It takes what the function of that name takes, and also `path/to/file.py:Class` as the model.
    """
    from .testing import linearized

    def check(history: Any, model: Any = None, **options: Any) -> HistoryResult:
        history = from_root(request.config, history) if isinstance(history, str | Path) else history
        if isinstance(history, list | tuple) and all(isinstance(x, str | Path) for x in history):
            history = [from_root(request.config, file) for file in history]
        if isinstance(model, str) and model.endswith(".py"):
            model = str(from_root(request.config, model))
        model = _found(request.config, model)
        return linearized(history, model, tmp_path, options, partial(_record, request.node))

    return _failing_plainly(check)


def _found(config: pytest.Config, name: T) -> T | str:
    """Resolve `path/to/file.py:Name` against pytest's root folder; leave all else unchanged."""
    if not isinstance(name, str) or name.startswith("exec:"):
        return name
    if name.endswith((".toml", ".tla", ".launch")):
        return str(from_root(config, name))
    if name.endswith(".py"):  # One that only the current folder has is found too.
        rooted = from_root(config, name)
        return str(rooted) if rooted.is_file() else name
    place, _, member = name.rpartition(":")
    is_file = place.endswith(".py") or (place.endswith(".tla") and not member.isidentifier())
    return f"{from_root(config, place)}:{member}" if is_file else name


def _configured(
    config: pytest.Config, spec: type[Spec] | str, cfg: str | Path | None
) -> type[Spec] | str:
    """A spec with its configuration, which is in pytest's root folder or beside the module."""
    from quorate.api.arguments import model_name

    if cfg is None:
        return _found(config, spec)
    rooted = from_root(config, cfg)
    return model_name(_found(config, spec), rooted if rooted.is_file() else cfg)


def from_root(config: pytest.Config, place: str | Path) -> Path:
    """Make a root-relative path relative to the current folder, for printed commands."""
    return Path(os.path.relpath(config.rootpath / place))


def _failing_plainly(check: Callable[P, T]) -> Callable[P, T]:
    """Wrap a check so that it fails with its message and no traceback."""
    from quorate.checkers.errors import SpecProblem
    from quorate.language.base.diagnostics import SpecErrors
    from quorate.support.errors import UsageError
    from quorate.support.escaping import plain
    from quorate.support.limits import LimitReached

    from .testing import UnexpectedResult

    def run(*args: P.args, **kwargs: P.kwargs) -> T:
        __tracebackhide__ = True
        try:
            return check(*args, **kwargs)
        except (
            UnexpectedResult,
            UsageError,
            SpecErrors,
            SpecProblem,
            LimitReached,
        ) as failure:
            told = str(failure)
        pytest.fail(plain(told), pytrace=False)  # here, or pytest shows the first exception too

    return run
