"""Stands in for `pcal.trans`, the translator of PlusCal."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path

from quorate import api
from quorate.api.calls import library_call
from quorate.api.functions.translate import TranslationReport, translate_file
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.tlaplus.modules.finding import text_of
from quorate.language.tlaplus.syntax.tokens import source_text
from quorate.support.errors import UsageError
from quorate.support.files import write_whole

from .failures import OTHER_FAILURE
from .messages import Console

_OWN_LINES_END = "\\* Add statements after this line."
_NO_ALGORITHM = "Beginning of algorithm string --algorithm not found"
"""The editor translates every file that is saved, and ignores an error with these words."""


def pcal(words: Sequence[str], console: Console) -> int:
    """Translate the file that the last word names."""
    console.line(f"pcal.trans as served by Quorate {api.__version__}")
    try:
        _translate(words, console)
    except SpecErrors as errors:
        error = errors.diagnostics[0]
        text = "; ".join(filter(None, (error.message, error.advice))).replace("\n", " ")
        place = f" at line {error.span.line}, column {error.span.column}" if error.span else ""
        console.line(f"\nUnrecoverable error:\n -- {text}{place}.\n")
    except UsageError as error:
        console.line(f"\nUnrecoverable error:\n -- {error}.\n")
    else:
        return 0
    return OTHER_FAILURE


def _translate(words: Sequence[str], console: Console) -> None:
    if not words or words[-1].startswith("-"):
        raise UsageError("No input file specified")
    *options, name = words
    path = Path(name.removesuffix(".tla") + ".tla")
    text = text_of(path)
    if "--algorithm" not in text and "--fair" not in text:
        raise UsageError(_NO_ALGORITHM)
    with library_call():
        report = translate_file(path, options, _keep_as_java_does).evidence
    if "-reportLabels" in options and (labels := report.added_labels):
        console.line(f"The following {'labels were' if labels[1:] else 'label was'} added:")
        for label, line in labels:
            console.line(f"  {label} at line {line}, column 1")
    console.line(f"Parsing completed.\nTranslation completed.\nNew file {path} written.")
    if report.wants_configuration:
        _write_configuration(path.with_suffix(".cfg"), report, console)


def _keep_as_java_does(path: Path, before: bytes) -> None:
    write_whole(path.with_suffix(".old"), before)


def _write_configuration(cfg: Path, report: TranslationReport, console: Console) -> None:
    """Keep the author's lines byte for byte, unless they are in UTF-16, which TLC cannot read."""
    if cfg.exists() and not os.access(cfg, os.W_OK):
        console.line(f"File {cfg} is read only, new version not written.")
        return
    text = source_text(cfg.read_bytes(), str(cfg)) if cfg.exists() else ""
    write_whole(cfg, _configuration(text, report).encode("utf-8", "surrogateescape"))
    console.line(f"New file {cfg} written.")


def _configuration(text: str, report: TranslationReport) -> str:
    """A configuration in which the translator's lines stand before the author's."""
    _, mark, rest = text.partition(_OWN_LINES_END)
    ending = "\r\n" if "\r\n" in text else "\n"
    kept = mark + rest if mark else _OWN_LINES_END + ending + text
    lines = []
    if not any("SPECIFICATION" in line.partition("\\*")[0] for line in kept.splitlines()):
        lines.append("SPECIFICATION Spec")
    if report.claims_termination:
        lines.append("PROPERTY Termination")
    lines += [f"CONSTANT {name} = {name}" for name in report.added_constants]
    return ending.join([*lines, kept])
