"""Writes a translation into the bytes of a module's file, and changes nothing else in them."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from quorate.support.errors import UsageError
from quorate.support.files import encode_like

from ..syntax.algorithms import ALGORITHM, misspelt_heading
from ..syntax.tokens import source_text
from .options import Options, effective, options_in
from .parsing import parse_algorithm
from .places import BEGIN, END, Markers, line_after_comment, markers_in
from .printing import Printer
from .translating import Translation, translation_of, within_stack

_NOTE = r"\* Written by `quorate translate`"
_NOTED = re.compile(rf"{re.escape(_NOTE)}(?: with the options (.*))?\. Edit the algorithm instead")
# Without checksums, TLA+'s own tools do not look for a divergence.
_CHECKSUMS = re.compile(r" *(?:\(chksum\(pcal\).*chksum\(tla\)[^()]*\)|- the hash of .*-[0-9a-f]+)")
_LINE = re.compile(r"[^\r\n]*(?:\r\n|\r|\n)|[^\r\n]+")


class TranslatedFile(NamedTuple):
    """The bytes of a file with a new translation."""

    data: bytes
    translation: Translation


def noted_options(text: str, markers: Markers) -> list[str] | None:
    """The options that a translation of ours names; None for that of another translator."""
    note = _NOTED.match(text.split("\n")[markers.begin])
    if note is None:
        return None
    words = (note[1] or "").split()
    try:
        Options().with_words(words)
    except UsageError:
        return None
    return words


def lines_of_translation(translation: Translation, options: Options) -> list[str]:
    """The text of a translation, with an empty line before each unit."""
    printer = Printer(options.line_width)
    boxes = [printer.unit(unit) for unit in translation.declarations]
    if translation.algorithm.defined_text:
        boxes.append(translation.algorithm.defined_text.split("\n"))
    boxes += map(printer.unit, translation.definitions)
    lines = [
        rf"\* The {old.name} of line {old.span.line} is called {new} here."
        for old, new in translation.renamings
    ]
    for box in boxes:
        lines += ["", *box]
    return lines


def translated_file(data: bytes, file: str, words: Sequence[str]) -> TranslatedFile:
    """Translate a file with the options of a command line. Raises UsageError, SpecErrors."""
    lines = _LINE.findall(source_text(data, file))
    text = "\n".join(line.rstrip("\r\n") for line in lines) + "\n"
    found = ALGORITHM.search(text)
    if found is None:
        advice = misspelt_heading(text) or "one begins with `--algorithm Name`"
        raise UsageError(f"{file} has no algorithm: {advice}")
    options = options_in(text, file).with_words(words)
    with within_stack(text, file, found.start()):
        translation = translation_of(parse_algorithm(text, file, found.start()), options)
        body = [_note(words), *lines_of_translation(translation, options), ""]
    markers = markers_in(text, file)
    if markers is None:
        first = end = line_after_comment(text, file, found.start()) - 1
        _require_comment_last(text.split("\n")[first - 1], file, first)
        body = [BEGIN, *body, END]
    else:
        first = markers.begin
        end = markers.end - 1
        _require_outside(translation, markers, file)
        _require_one_beginning(text, markers, file)
        for index in (first - 1, end):
            lines[index] = _CHECKSUMS.sub("", lines[index])
    before = lines[first - 1]
    ending = before[len(before.rstrip("\r\n")) :] or "\n"
    lines[first:end] = [line + ending for line in body]
    return TranslatedFile(encode_like("".join(lines), data), translation)


def _note(words: Sequence[str]) -> str:
    named = f" with the options {' '.join(effective(words))}" if effective(words) else ""
    return f"{_NOTE}{named}. Edit the algorithm instead."


def _require_comment_last(line: str, file: str, number: int) -> None:
    """Raise UsageError if a definition may begin before the translation, and end after it."""
    if line.rpartition("*)")[2].partition("\\*")[0].strip():
        raise UsageError(f"{file}:{number}: move what follows the algorithm to a line of its own")


def _require_one_beginning(text: str, markers: Markers, file: str) -> None:
    """Raise UsageError if the lines to replace may hold more than a translation."""
    later = markers_in(text, file, markers.begin + 1)
    if later is not None and later.begin < markers.end:
        lines = f"in lines {markers.begin} and {later.begin}"
        raise UsageError(f"{file}: the translation begins twice, {lines}: remove one of them")


def _require_outside(translation: Translation, markers: Markers, file: str) -> None:
    if markers.begin <= translation.algorithm.heading.line <= markers.end:
        raise UsageError(f"{file}: the algorithm is between `{BEGIN}` and `{END}`: move it out")
