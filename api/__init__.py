"""Quorate as a library: one function for each command that gives a verdict.

A function takes the command's options as keywords and returns its result. It prints nothing and
never exits. Only the names in `__all__` are public, and each is loaded when it is first used.

An option that can be repeated takes a list, often under a plural such as `flaws`. `--set` is the
dict `parameters`, `--map` is `log_map`, and `--with` is `releases`. Each function also takes a
callback, as in `progress=print`. A call blocks its thread, and calls from several threads take
turns.

Nothing in this package imports `cli/`, Typer or Rich.
"""

from __future__ import annotations

import ast
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.support.version import VERSION as __version__  # noqa: N811

if TYPE_CHECKING:
    from quorate.checkers.code.stress.target import NodeGroup, StressTarget
    from quorate.checkers.errors import SpecProblem
    from quorate.checkers.specs.cpython.uniform_runs import RandomRuns
    from quorate.checkers.specs.review.result import ReviewResult
    from quorate.language.base.diagnostics import SpecErrors
    from quorate.reports.contents import ReportContents
    from quorate.reports.judged import JobResult
    from quorate.reports.measures import MarkovReport
    from quorate.support.errors import UsageError
    from quorate.support.limits import LimitReached
    from quorate.support.results import Status

    from .catalog.configuration import CiConfiguration
    from .functions.bisect import BisectReport, bisect
    from .functions.check import check
    from .functions.ci import ci
    from .functions.conform import conform
    from .functions.export import ExportReport, export
    from .functions.histories import JudgedHistory, histories
    from .functions.import_trace import ImportReport, import_trace
    from .functions.infer import InferenceReport, infer
    from .functions.interleave import InterleavingReport, interleave
    from .functions.measure import measure
    from .functions.mutate import MutationReport, mutate
    from .functions.replay import replay
    from .functions.report import ReportResult, report
    from .functions.resolve import ResolutionReport, resolve
    from .functions.review import review
    from .functions.run_module import parse_module, run_module
    from .functions.stress import StressReport, stress
    from .functions.translate import TranslationReport, translate
    from .functions.validate import LogCheckReport, validate
    from .progress import Progress
    from .results import Counterexample, Result
    from .running.conform import ConformanceReport
    from .running.modules.report import (
        FailureKind,
        ModuleFailure,
        ModuleReport,
        ModuleRun,
        ParseReport,
    )
    from .running.nodes.replays import NodeReplay
    from .running.nodes.verdict import NodeReport
    from .running.replay_verdict import FinishedReplay, ReplayedFile
    from .running.results import CheckReport

__all__ = [
    "check",
    "validate",
    "stress",
    "replay",
    "conform",
    "ci",
    "resolve",
    "import_trace",
    "export",
    "histories",
    "interleave",
    "review",
    "mutate",
    "infer",
    "measure",
    "bisect",
    "report",
    "run_module",
    "parse_module",
    "translate",
    "Result",
    "Status",
    "Counterexample",
    "Progress",
    "CheckReport",
    "LogCheckReport",
    "StressReport",
    "NodeGroup",
    "StressTarget",
    "ReplayedFile",
    "FinishedReplay",
    "ConformanceReport",
    "NodeReplay",
    "NodeReport",
    "JobResult",
    "CiConfiguration",
    "ResolutionReport",
    "ImportReport",
    "ExportReport",
    "JudgedHistory",
    "InterleavingReport",
    "ReviewResult",
    "MutationReport",
    "InferenceReport",
    "MarkovReport",
    "BisectReport",
    "ReportResult",
    "ReportContents",
    "ModuleReport",
    "ModuleFailure",
    "FailureKind",
    "ModuleRun",
    "ParseReport",
    "RandomRuns",
    "TranslationReport",
    "UsageError",
    "SpecErrors",
    "SpecProblem",
    "LimitReached",
    "__version__",
]

_HOMES = {
    alias.name: f"{'.' * statement.level}{statement.module}"
    for statement in ast.walk(ast.parse(Path(__file__).read_bytes()))
    if isinstance(statement, ast.ImportFrom)
    for alias in statement.names
}
"""The module of each name, as the imports for type checkers above give it."""

if not TYPE_CHECKING:  # A type checker would accept any misspelled name.

    def __getattr__(name: str) -> object:
        if name not in _HOMES:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return getattr(import_module(_HOMES[name], __name__), name)

    def __dir__() -> list[str]:
        return __all__
