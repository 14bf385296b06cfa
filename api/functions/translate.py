"""The function behind `quorate translate`."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.language.tlaplus.modules.finding import bytes_of
from quorate.language.tlaplus.pluscal.writing import translated_file
from quorate.support.errors import UsageError
from quorate.support.files import write_whole
from quorate.support.outputs import write_backup
from quorate.support.plurals import counted
from quorate.support.results import CommandResult, Status

from .. import arguments
from ..arguments import PathLike
from ..calls import api_function
from ..observer import notify
from ..progress import ProgressCallback
from ..results import Result


@dataclass(frozen=True)
class TranslationReport:
    """A translated module. `added_labels` has the name and the line of each added label.

    A configuration must give the `added_constants` values. The algorithm `claims_termination` if it
    has the option `termination`, and `wants_configuration` unless it has `nocfg`.
    """

    path: Path
    changed: bool
    added_labels: tuple[tuple[str, int], ...]
    added_constants: tuple[str, ...] = ()
    claims_termination: bool = False
    wants_configuration: bool = True


class TranslatedModule(Result[TranslationReport]):
    """The result of `translate`."""

    def _document(self) -> dict[str, Any]:
        report = self.evidence
        labels = [{"name": name, "line": line} for name, line in report.added_labels]
        return {"path": str(report.path), "changed": report.changed, "added_labels": labels}


@api_function
def translate(
    module: PathLike,
    *,
    options: Iterable[str] | str = (),
    progress: ProgressCallback | None = None,
) -> Result[TranslationReport]:
    """Write the translation of a PlusCal algorithm into its module, as `quorate translate` does.

    `options` are those of PlusCal, such as `"-wf -label"`. After an error the file is unchanged.
    If it changes, its former text is kept with the suffix `.old`.
    """
    path = arguments.path_of("module", module)
    if path.suffix != ".tla" and not os.path.isfile(path):
        path = Path(f"{path}.tla")
    if not os.path.isfile(path):
        raise UsageError(f"{path}: no such file")
    return translate_file(path, arguments.names_of("options", options), _keep)


def translate_file(
    path: Path, options: Iterable[str], keep: Callable[[Path, bytes], object]
) -> Result[TranslationReport]:
    """Translate a module. If it changes, `keep` first gets its path and its former bytes."""
    words = " ".join(options).replace(",", " ").split()
    before = bytes_of(path)
    after, translation = translated_file(before, str(path), words)
    if after != before:
        if not os.access(path, os.W_OK):
            raise UsageError(f"cannot write {path}: it is read-only")
        try:
            keep(path, before)
            write_whole(path, after)
        except OSError as failure:
            raise UsageError(f"cannot write {path}: {failure.strerror}") from None
    labels = tuple((label.name, label.span.line) for label in translation.added_labels)
    steps = sum(len(routine.labels) for routine in translation.algorithm.routines)
    verdict = CommandResult(
        status=Status.HOLDS,
        outcome="translated" if after != before else "up to date",
        reason=str(path),
        evidence=TranslationReport(
            path=path,
            changed=after != before,
            added_labels=labels,
            added_constants=tuple(translation.added_constants),
            claims_termination=translation.options.termination,
            wants_configuration=translation.options.wants_configuration,
        ),
        covered=counted(steps, "label"),
    )
    return TranslatedModule.of(verdict)


def _keep(path: Path, before: bytes) -> None:
    """Keep the former file, since its translation may have been edited."""
    if (backup := write_backup(path, before)).stem != path.stem:
        notify(f"note: the former module is in {backup}, since {path.stem}.old has to stay")
