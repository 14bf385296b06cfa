"""Lists the files that a test runner's cache has to know of."""

from __future__ import annotations

import os
import sys
from pathlib import Path

from quorate.api.catalog.loading import PROJECT
from quorate.api.catalog.manifest import Manifest
from quorate.api.catalog.projects import settings_file
from quorate.api.catalog.registry import from_manifest
from quorate.api.saved_runs import spec_files
from quorate.api.tested_code import files_behind


def verdict_inputs(manifest: Manifest, folder: Path) -> list[str]:
    """The files on which the verdict of `ci` depends besides the code, as seen from its folder.

    A test runner must not reuse a pass after one of them has changed. The list needs no renewal of
    its own: a further module or configuration outdates the saved runs, which fails the test.
    """
    model = from_manifest(manifest)
    files = {*spec_files(manifest), settings_file(manifest) or folder / PROJECT}
    files.update(each.path for each in (manifest, *model.lineage))
    if manifest.module is None:
        files.update(map(Path, files_behind(sys.modules[model.spec.__module__]).files))
    paths = (os.path.relpath(file.resolve(), folder.resolve()) for file in files)
    return sorted({Path(path).as_posix() for path in paths})
