"""The manual, the template of `init` and the examples import only what is public."""

import pkgutil
import re

import pytest

from quorate.cli.manual import PAGES
from quorate.cli.manual.public import PUBLIC, public_names
from quorate.support.installation import ROOT

NAMES = {
    f"quorate.{module.path}": public_names(module) for group in PUBLIC.values() for module in group
}


def imported(text):
    """Yield the full name of everything that a text imports, or shows in a reference."""
    for module, names in re.findall(r"from (quorate[\w.]*) import (\([^)]*\)|[\w, *]+)", text):
        for name in re.findall(r"[\w*]+", re.sub(r" as \w+|#.*", "", names)):
            yield f"{module}.{name}"
    yield from re.findall(r"\bimport (quorate\.[\w.]*\w)", text)
    for module, names in re.findall(r"<!-- reference: (\S+)(.*?)-->", text):
        yield module
        yield from (f"{module}.{name.partition(':')[0]}" for name in names.split())


def internal(text):
    public = {f"{module}.{name}" for module, names in NAMES.items() for name in (*names, "*")}
    return sorted(set(imported(text)) - public - NAMES.keys())


@pytest.mark.slow
@pytest.mark.parametrize(
    "pattern",
    [*PAGES, "examples/**/*", "tests/docs/projects/**/*", "cli/scaffolding/template/**/*"],
)
def test_readers_are_shown_only_public_imports(pattern):
    files = [file for file in ROOT.glob(pattern) if file.suffix in (".md", ".py")]
    files = [file for file in files if "site-packages" not in file.parts]
    assert files
    found = [f"{file}: {name}" for file in files for name in internal(file.read_text("utf-8"))]
    assert not found, "\n".join(found)


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("from quorate.traces import Trace as Run, Control", "traces.Control"),
        ("from quorate.harness import (\n    sessions,\n    lockstep,\n)", "harness.lockstep"),
        ("import quorate.language.ir", "language.ir"),
        ("<!-- reference: quorate.traces Label:action Adapter -->", "traces.Adapter"),
    ],
)
def test_an_internal_or_old_name_is_found(text, name):
    assert internal(text) == [f"quorate.{name}"]


def test_the_codecs_of_the_cores_exist():
    codecs = [
        f"{module}.{name}"
        for module, names in NAMES.items()
        for name in names
        if name in ("persist", "load", "RaftJournal", "CODEC", "STORE_CODEC")
    ]
    assert "quorate.implementations.gfs.CODEC" in codecs
    for codec in codecs:
        assert pkgutil.resolve_name(codec)
