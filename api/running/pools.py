"""Chooses the pool for `--workers` or `--cluster`, and the folders that its workers need."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from quorate.support.errors import UsageError
from quorate.support.installation import Owner, file_owner
from quorate.support.processes import ProcessPool
from quorate.support.ray.connection import connect
from quorate.support.ray.pool import pool_on

from ..catalog.loading import project_root
from ..catalog.manifest import Manifest
from ..catalog.model import Model
from ..observer import doing
from .instances import CORRECT


def require_one_of(cluster: str | None, *, workers_given: bool) -> None:
    """Raise UsageError if both options are given."""
    if cluster is not None and workers_given:
        raise UsageError("--workers is for this machine, and --cluster uses all cores: give one")


@contextlib.contextmanager
def pool_for_check(
    model: Model, against: str | None, cluster: str | None, workers: int
) -> Iterator[ProcessPool | None]:
    """The pool for a model's seeds; None if they run in this process. Raises UsageError."""
    if cluster is None:
        yield ProcessPool(workers) if workers > 1 else None
        return
    require_one_of(cluster, workers_given=workers > 1)
    if model.reads_inputs:
        raise UsageError(f"--cluster: {model.name} reads files or the environment of this machine")
    files = list(model.files)
    if against is not None:
        name = against.removesuffix(CORRECT)
        module = model.adapter_module(name if ":" in name else name.partition("@")[0])
        if file := getattr(module, "__file__", None):
            files.append(Path(file))
    if model.nearest:
        files.append(model.nearest.path)
    with _pool(cluster, files) as pool:
        yield pool


@contextlib.contextmanager
def pool_for_manifests(
    manifests: Sequence[Manifest], cluster: str | None
) -> Iterator[ProcessPool | None]:
    """The pool for the instances of manifests; None without a cluster. Raises UsageError."""
    if cluster is None:
        yield None
        return
    paths = [manifest.path for manifest in manifests]
    files = [path for path in paths if file_owner(os.path.abspath(path)) is not Owner.QUORATE]
    for manifest in manifests:
        if manifest.module is not None:
            folder = manifest.path.parent
            files += [manifest.module, *(folder / name / "_" for name in manifest.module_path)]
            files += [folder / entry.cfg for entry in manifest.instances if entry.cfg]
    if files:
        files.append(Path("_"))  # A manifest may name modules of the current folder.
    with _pool(cluster, files) as pool:
        yield pool


@contextlib.contextmanager
def _pool(address: str, files: Iterable[Path]) -> Iterator[ProcessPool]:
    with contextlib.ExitStack() as stack:
        with doing("joining the cluster"):
            cluster = stack.enter_context(connect(address))
            pool = stack.enter_context(pool_on(cluster, list(dict.fromkeys(_projects(files)))))
        yield pool


def _projects(files: Iterable[Path]) -> Iterator[Path]:
    """The project of each file that is not installed, with links followed and not."""
    for file in files:
        for folder in (Path(os.path.abspath(file)).parent, file.resolve().parent):
            if file_owner(folder) is not Owner.USER:
                continue
            while (folder / "__init__.py").exists() and folder != folder.parent:
                folder = folder.parent
            yield project_root(folder)
