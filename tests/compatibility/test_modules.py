"""Checkpoints and traces of TLA+ modules that earlier releases have saved."""

import tarfile
from pathlib import Path

import pytest

from quorate.checkers.specs.explorer.bfs.search import BreadthFirstSearch
from quorate.tests.cli.conftest import own_imports, quorate

__all__ = ["own_imports", "quorate"]


@pytest.fixture
def kept(quorate):
    """The archive's files in the current folder. Each checkpoint has the name of its module."""
    with tarfile.open(Path(__file__).parent / "saved-of-modules.tar.xz") as archive:
        files = {one.name: archive.extractfile(one).read() for one in archive if one.isfile()}
    for name, content in files.items():
        Path(name).parent.mkdir(exist_ok=True)
        Path(name).write_bytes(content)
    return files


def resumed(quorate, name, *options):
    return quorate("check", f"{name}.tla", "--resume", name, "--confirm", "none", *options)


def edit(name, old, new):
    path = Path(name)
    path.write_text(path.read_text(encoding="utf-8").replace(old, new), encoding="utf-8")


@pytest.mark.slow
@pytest.mark.parametrize(("name", "states"), [("Plain", "6,205"), ("Nested", 400), ("Viewed", 400)])
def test_a_checkpoint_is_resumed_with_its_counts(quorate, kept, name, states):
    """The formulas of `Nested` and `Viewed` were not compiled then."""
    ran = resumed(quorate, name)
    assert (ran.status, f"{states} distinct states" in ran.out) == (0, True), ran


@pytest.mark.slow
def test_saved_levels_serve_a_formula_that_was_not_compiled(quorate, kept, monkeypatch):
    saving = "--checkpoint", "saved", "--max-depth", 6, "--confirm", "none"
    edit("Nested.cfg", "PROPERTY Good", "")
    assert quorate("check", "Nested.tla", *saving).status == 3
    edit("Nested.cfg", "Small", "Small PROPERTY Bad")
    monkeypatch.delattr(BreadthFirstSearch, "_start")
    ran = quorate("check", "Nested.tla", "--resume", "saved", "--confirm", "none")
    assert (ran.status, "violated: Bad" in ran.out) == (1, True), ran


@pytest.mark.slow
def test_a_module_that_is_compiled_differently_is_searched_again(quorate, kept):
    ran = resumed(quorate, "Joined", "--max-depth", 3)
    assert (ran.status, "the search begins again" in " ".join(ran.err.split())) == (3, True), ran
    for name in ("checkpoint.json", "states"):
        assert Path("Joined/earlier-1", name).read_bytes() == kept[f"Joined/{name}"]
    ran = resumed(quorate, "Joined")
    assert (ran.status, "76 distinct states" in ran.out) == (0, True), ran
    edit("Joined.tla", "x < 10", "x # 1")
    assert "its code has changed" in " ".join(resumed(quorate, "Joined").err.split())


def test_the_levels_of_an_earlier_release_hide_no_violation_of_an_edited_claim(quorate, kept):
    edit("Nested.tla", "x < 20", "<<x, y>> # <<1, 1>>")
    ran = resumed(quorate, "Nested", "--json", "-")
    assert (ran.status, ran.violations) == (1, {"Small": 3}), ran


def test_other_options_leave_the_checkpoint_where_it_is(quorate, kept):
    assert resumed(quorate, "Joined", "--no-deadlock").status == 2
    assert Path("Joined/states").read_bytes() == kept["Joined/states"]


@pytest.mark.parametrize("name", ["Nested-l.Nested", "Finite-l.Finite", "S.Simple"])
def test_a_trace_of_a_formula_is_reproduced(quorate, kept, name):
    ran = quorate("replay", f"Lasso.{name}.itf.json")
    assert (ran.status, "reproduced on spec" in ran.out) == (0, True), ran
