"""Reconciles a parsed module with its algorithm: adds a missing translation, or judges its own."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any, NamedTuple

from quorate.support.errors import UsageError
from quorate.support.files import from_here

from ...base.diagnostics import Code, Diagnostic, SpecErrors
from ...base.kinds import SourceSpan
from ..syntax import tree
from ..syntax.algorithms import TranslationStatus
from ..syntax.parsing import ParsedModule
from ..syntax.tokens import tokenize
from .algorithm import Algorithm
from .comparing import Comparison
from .options import Options, options_in
from .parsing import parse_algorithm
from .places import Markers, line_after_comment, markers_in, span_at
from .translating import Translation, translation_of, within_stack
from .writing import lines_of_translation, noted_options

_MOST_NAMES = 3
_UNFAIR_CALL = (
    "the translation is that of the TLA+ tools, which give no fairness to a procedure "
    "that is called only through a macro; Quorate's does"
)


def reconciled(
    parsed: ParsedModule, text: str, file: str, start: int, translates: bool
) -> tuple[ParsedModule, TranslationStatus]:
    """A module whose file has an algorithm at `start`. Raises SpecErrors only if it `translates`.

    A translation in the file keeps its meaning, but what is current points to the algorithm.
    """
    units = parsed.module.units
    try:
        markers = markers_in(text, file, parsed.tokens[0].line)
    except SpecErrors as errors:
        parsed.warnings.append(replace(errors.diagnostics[0], code=Code.TRANSLATION))
        markers = None
    first, end = (_units_before(units, line) for line in markers or (0, 0))
    if markers and first < end:
        written, status = _judged(units[first:end], text, file, start, markers)
        module = parsed.module._replace(units=(*units[:first], *written, *units[end:]))
        if status.staleness:
            parsed.warnings.append(status.staleness)
        return parsed._replace(module=module), status
    defines_next = any(isinstance(it, tree.Definition) and it.head.name == "Next" for it in units)
    is_outside = span_at(text, file, start, start).line > parsed.tokens[-1].line
    if defines_next or (is_outside and not (markers and markers.end < parsed.tokens[-1].line)):
        return parsed, TranslationStatus(is_ignored=True)
    if translates:
        with within_stack(text, file, start):
            parsed = _completed(parsed, text, file, start)
    return parsed, TranslationStatus(is_missing=True)


def renewing_command(file: str, words: Sequence[str]) -> str:
    """The command that translates a file again, with some options."""
    options = [f"--options={' '.join(words)}"] if words else []
    return shlex.join(["quorate", "translate", from_here(file), *options])


def _units_before(units: Sequence[tree.Unit], line: int) -> int:
    return sum(next(_spans_in(unit)).line < line for unit in units)


def _spans_in(node: Any) -> Iterator[SourceSpan]:
    for part in node:
        if isinstance(part, SourceSpan):
            yield part
        elif isinstance(part, tuple):
            yield from _spans_in(part)


def _completed(parsed: ParsedModule, text: str, file: str, start: int) -> ParsedModule:
    options = options_in(text, file)
    algorithm = parse_algorithm(text, file, start)
    translation = translation_of(algorithm, options)
    markers = markers_in(text, file, parsed.tokens[0].line)
    line = markers.end if markers else line_after_comment(text, file, start)
    units = parsed.module.units
    index = _units_before(units, line)
    module = parsed.module._replace(units=(*units[:index], *translation.units, *units[index:]))
    # The order of strings is that of the tokens, so it must not change when the file is translated.
    added = tokenize("\n".join(lines_of_translation(translation, options)), file)[:-1]
    index = sum(token.line < line for token in parsed.tokens)
    tokens = [*parsed.tokens[:index], *added, *parsed.tokens[index:]]
    return ParsedModule(module, tokens, [*parsed.warnings, *algorithm.warnings])


def _judged(
    written: Sequence[tree.Unit], text: str, file: str, start: int, markers: Markers
) -> tuple[Sequence[tree.Unit], TranslationStatus]:
    words = noted_options(text, markers)
    renewal = f"renew the translation with `{renewing_command(file, words or ())}`"
    try:
        with within_stack(text, file, start):
            named = options_in(text, file)
            with suppress(UsageError):  # The module names another fairness by now.
                named = named.with_words(words or ())
            algorithm = parse_algorithm(text, file, start)
            comparison = Comparison(written)
            if words is None:
                closest = _closest(algorithm, replace(named, adds_labels=True), comparison)
            else:
                closest = _attempt(algorithm, named, comparison)
            if not closest.differences and closest.options.is_fair_through_macros:
                is_unnamed = closest.options.fairness != named.fairness
                moved = comparison.moved_to(closest.translation.units)
                options = tuple(_guessed_words(closest, named) if words is None else words)
                return moved, TranslationStatus(has_unnamed_fairness=is_unnamed, options=options)
    except SpecErrors as errors:
        message = f"the algorithm cannot be translated: {errors.diagnostics[0].message}"
        renewal = f"correct it, and {renewal}"
        span = errors.diagnostics[0].span
    else:
        names = closest.differences
        listed = ", ".join(names if len(names) <= _MOST_NAMES else [*names[:_MOST_NAMES], "..."])
        message = f"the algorithm and its translation differ in {listed}"
        span = algorithm.heading
        if not names:
            message = _UNFAIR_CALL
        if names == ["Spec"] and words is None:
            renewal += ", or name its option of fairness, as in `PlusCal options (wf)`"
    staleness = Diagnostic(Code.TRANSLATION, message, span, renewal)
    return written, TranslationStatus(staleness=staleness)


class _Attempt(NamedTuple):
    options: Options
    translation: Translation
    differences: list[str]


def _attempt(algorithm: Algorithm, options: Options, comparison: Comparison) -> _Attempt:
    translation = translation_of(algorithm, options)
    return _Attempt(options, translation, comparison.differences(translation.units))


def _guessed_words(attempt: _Attempt, named: Options) -> Iterator[str]:
    """The options of an attempt that the file does not name, as on a command line."""
    options = attempt.options
    if options.fairness != named.fairness:
        yield f"-{options.fairness}"
    if attempt.translation.added_labels and not named.adds_labels:
        yield "-label"
    if options.label_root != named.label_root:
        yield from ("-labelRoot", options.label_root)
    if options.has_done_disjunct != named.has_done_disjunct:
        yield "-noDoneDisjunct"
    if options.is_simplified != named.is_simplified:
        yield from ("-version", "1.4")


def _closest(algorithm: Algorithm, options: Options, comparison: Comparison) -> _Attempt:
    """The best guess at the options of a translator that has not noted them."""
    best = _attempt(algorithm, options, comparison)
    for changes in _other_options(algorithm, best):
        if not best.differences:
            break
        other = _attempt(algorithm, replace(best.options, **changes), comparison)
        if len(other.differences) < len(best.differences):
            best = other
    return best


def _other_options(algorithm: Algorithm, first: _Attempt) -> Iterator[dict[str, Any]]:
    names = first.differences
    if first.translation.added_labels:
        roots = [name[:-1] for name in names if name.endswith("1")]
        yield from ({"label_root": root} for root in roots[:_MOST_NAMES])
    if "Termination" in names:
        yield {"is_simplified": False}
    if "Next" in names:
        yield {"has_done_disjunct": False}
    if "Spec" in names and algorithm.macros:
        yield {"is_fair_through_macros": False}
    # Where the author writes `fair`, a difference is far more likely an edit than an option.
    is_fair = algorithm.is_fair or any(process.fairness for process in algorithm.processes)
    if "Spec" in names and not (is_fair or first.options.fairness):
        yield from ({"fairness": fairness} for fairness in ("wf", "sf", "wfNext"))
