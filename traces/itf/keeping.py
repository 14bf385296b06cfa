"""Finds the file for a new counterexample, so that none of an earlier design is lost.

No search finds a trace again that the spec no longer allows, although the code may still follow it.
"""

from __future__ import annotations

import json
import os
from collections.abc import Callable
from pathlib import Path

from quorate.support.errors import UsageError
from quorate.support.outputs import forms, numbered, objection

from .document import ItfDocument, document_of, read_document

SUFFIX = ".itf.json"


def free_path(
    path: Path, text: str, is_dispensable: Callable[[ItfDocument], bool] = lambda _: False
) -> Path:
    """The path for the text of a trace, with a number if the file there has to stay.

    Only a trace of the same run gives way, or one that `is_dispensable`.
    """

    def is_free(path: Path) -> bool:
        if objection(path, forms.TRACE):
            return False
        if not (os.path.isfile(path) and os.path.getsize(path)):
            return True
        try:
            old = read_document(path)
        except UsageError:
            return False
        new = document_of(json.loads(text), str(path))
        return _run_of(old) == _run_of(new) or is_dispensable(old)

    return next(filter(is_free, numbered(path, SUFFIX)))


def _run_of(document: ItfDocument) -> object:
    ends = [document.meta.get(key) for key in ("trap", "forbidden")]
    return document.states, document.state_meta, document.loop, ends
