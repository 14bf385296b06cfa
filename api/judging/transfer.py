"""Moves trace files between `quorate ci` and workers that do not share its disk."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterable, Mapping
from dataclasses import replace
from pathlib import Path

from quorate.reports.judged import JobResult
from quorate.reports.summaries import CheckSummary
from quorate.support.files import read_text, write_whole
from quorate.traces.itf.document import document_of
from quorate.traces.itf.keeping import free_path

Texts = Mapping[Path, str]


def read_all(files: Iterable[Path]) -> Texts:
    """Read the files that can be read. The case that needs another one reports that."""
    texts = {}
    for file in files:
        with contextlib.suppress(OSError, UnicodeDecodeError):
            texts[file] = read_text(file)
    return texts


def write_all(texts: Texts) -> None:
    """Write traces with their folders. Raises OSError.

    Their results name these paths already, so another file that is there moves to a numbered one.
    """
    for file, text in texts.items():
        file.parent.mkdir(parents=True, exist_ok=True)
        if (free := free_path(file, text)) != file:
            file.replace(free)
        write_whole(file, text)


def saved_here(judged: JobResult, texts: Texts) -> JobResult:
    """Save the traces of a remote result. If that fails, the result keeps them in memory."""
    own = {name: file for name, file in judged.traces.items() if file in texts}
    try:
        write_all({file: texts[file] for file in own.values()})
    except OSError as error:
        kept = {n: document_of(json.loads(texts[file]), "(not saved)") for n, file in own.items()}
        if isinstance(judged.evidence, CheckSummary):
            judged = replace(judged, evidence=judged.evidence.saved_in({}))
        why = f"{next(iter(own.values())).parent}: {error.strerror}"
        return replace(judged, traces={}, in_memory=kept, unsaved=why)
    return judged
