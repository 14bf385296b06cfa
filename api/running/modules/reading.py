"""Reads a module without a manifest, and tells at which stage that fails."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path

from quorate.checkers.specs.cpython.uniform_runs import RandomRuns
from quorate.language.base.diagnostics import Code, Diagnostic, SpecErrors
from quorate.language.base.kinds import SourceSpan
from quorate.language.tlaplus.core.specification import ConfiguredModule
from quorate.language.tlaplus.core.values import FALSE, TRUE, Value
from quorate.language.tlaplus.evaluation.evaluator import Evaluator
from quorate.language.tlaplus.formulas.possible import with_possible_inside
from quorate.language.tlaplus.instance import ModuleSource
from quorate.language.tlaplus.modules.finding import ModuleFinder
from quorate.language.tlaplus.modules.levels import require_levels
from quorate.language.tlaplus.modules.reading import Amendments, read_module
from quorate.language.tlaplus.modules.resolving import Resolution
from quorate.language.tlaplus.syntax.errors import UNREADABLE, deep_stack

from .report import FailureKind, ModuleFailure, ParseReport

_OF_EVALUATION = Code.DEFAULT, Code.FAILURE, Code.TYPE, Code.SIZE


def parsed(path: Path, module_path: Sequence[Path]) -> ParseReport:
    """Parse a module and those that it uses, and resolve their names.

    An algorithm without a translation is only a comment, unless the module needs its names.
    """
    module = _parsed(path, module_path, translates=False)
    return _parsed(path, module_path, translates=True) if module.errors else module


def _parsed(path: Path, module_path: Sequence[Path], *, translates: bool) -> ParseReport:
    finder = None
    try:
        finder = ModuleFinder(path, module_path, _preferred(path, module_path), translates)
        with deep_stack():
            resolution = Resolution(finder)
            require_levels(defined.definition for defined in resolution.defined)
        finder.root.require_name_of_file(Code.SOURCE)
    except SpecErrors as errors:
        found = _files_of(finder) if finder else ParseReport((path,))
        spans = filter(None, (it.span for it in errors.diagnostics))
        files = dict.fromkeys([*found.files, *(Path(span.file) for span in spans)])
        is_readable = errors.diagnostics[0].code not in UNREADABLE
        return replace(
            found, files=tuple(files), errors=errors.diagnostics, is_readable=is_readable
        )
    found = _files_of(finder)
    warnings = tuple(dict.fromkeys([*found.warnings, *resolution.warnings]))
    definitions = {name: Path(it.span.file) for name, it in resolution.definitions.items()}
    return replace(found, definitions=definitions, warnings=warnings)


def _preferred(path: Path, module_path: Sequence[Path]) -> tuple[Path, ...]:
    """The folders that are listed before the module's own."""
    return tuple(
        module_path[: module_path.index(path.parent)] if path.parent in module_path else ()
    )


def _files_of(finder: ModuleFinder) -> ParseReport:
    sources = [source for source in finder.sources.values() if not source.is_library]
    warnings = (warning for source in sources for warning in source.warnings)
    return ParseReport(
        files=tuple(dict.fromkeys(source.path for source in sources)),
        warnings=tuple(warning for warning in warnings if warning.code is not Code.TRANSLATION),
        stale={it.path: message_of(stale) for it in sources if (stale := it.translation.staleness)},
    )


@dataclass(frozen=True)
class AmendedSource(ModuleSource):
    """A module with formulas beyond its configuration, as texts by their names."""

    invariants: Mapping[str, str] = field(default_factory=dict)
    postconditions: Mapping[str, str] = field(default_factory=dict)
    seed: int = 0
    deadlock: bool | None = None
    random_runs: RandomRuns | None = None
    output: Callable[[str], object] | None = None

    @cached_property
    def _configured(self) -> ConfiguredModule:
        preferred = _preferred(self.path, self.search_path)
        amendments = Amendments(preferred, dict(self._search()), self._amended)
        module = read_module(self.path, self.cfg, {}, self.search_path, self.seed, amendments)
        return with_possible_inside(module)

    def _search(self) -> Iterator[tuple[str, Value]]:
        """Yield the fields of `TLCGet("config")` that depend on the caller."""
        if self.deadlock is not None:
            yield "deadlock", TRUE if self.deadlock else FALSE
        if (runs := self.random_runs) is not None:
            yield "mode", "simulate"
            yield "depth", -1 if runs.depth is None else runs.depth
            yield "traces", -1 if runs.count is None else runs.count

    def _amended(self, module: ConfiguredModule) -> ConfiguredModule:
        return replace(
            module,
            invariants=module.invariants + module.defined(self.invariants),
            postconditions=module.postconditions + module.defined(self.postconditions),
            output=self.output,
        )

    def failures(self, errors: SpecErrors) -> tuple[ModuleFailure, ...]:
        """The errors that have kept it from giving an instance."""
        first = errors.diagnostics[0]
        kind = FailureKind.CONFIGURATION
        if "_configured" not in vars(self):
            with_algorithms = _parsed(self.path, self.search_path, translates=True)
            if first in with_algorithms.errors:
                kind = FailureKind.MODULE
        elif first.code is Code.SUBSET:
            kind = FailureKind.UNSUPPORTED
        elif first.code in _OF_EVALUATION:
            kind = FailureKind.EVALUATION
            if span := self._failing_assumption():
                is_false = first.code is Code.DEFAULT
                kind = (
                    FailureKind.FALSE_ASSUMPTION if is_false else FailureKind.UNDEFINED_ASSUMPTION
                )
                return (ModuleFailure(kind, message=message_of(first), span=span),)
        return tuple(
            ModuleFailure(kind, message=message_of(it), span=it.span) for it in errors.diagnostics
        )

    def _failing_assumption(self) -> SourceSpan | None:
        evaluator = Evaluator(replace(self._configured, output=lambda _: None))
        with deep_stack(), evaluator.inputs.opened():
            for assumption in self._configured.assumptions:
                if evaluator.constant_or_none(assumption) is not TRUE:
                    return assumption.span
        return None


def message_of(diagnostic: Diagnostic) -> str:
    """An error with its advice, and without its place."""
    return "\n".join(filter(None, (diagnostic.message, diagnostic.advice)))
