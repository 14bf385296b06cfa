"""Text edits to a user's spec that do and do not change its meaning."""

from __future__ import annotations

import linecache
import sys
from pathlib import Path

import pytest

from quorate.api.catalog import registry
from quorate.api.running.instances import build
from quorate.checkers.specs.explorer.queries.structure import SpecDigests, spec_digests
from quorate.checkers.specs.mutation.specs import mutations
from quorate.language.ir.nodes import SpecIR
from quorate.tests.cli.specs import LOCK, edited, write
from quorate.tests.generated.ir.specs import random_spec


@pytest.fixture(autouse=True)
def no_bytecode(monkeypatch: pytest.MonkeyPatch) -> None:
    """Of a file that changes within a second."""
    monkeypatch.setattr(sys, "dont_write_bytecode", True)


def ir_of(folder: Path, text: str, flaws: tuple[str, ...] = ()) -> SpecIR:
    """The IR of `LOCK` after it was edited, for a process that has not seen it before."""
    sys.modules.pop("meant", None)
    model = registry.find(f"{write(folder, 'meant.py', text)}:Lock")
    linecache.checkcache()
    return build(model, {"clients": 3}, flaws).ir


RELEASE = LOCK[LOCK.index("    @action\n    def release") : LOCK.index("    @invariant")]
SAME = {
    "a comment": [("self.holds[client] = True", "self.holds[client] = True  # taken")],
    "a docstring": [("A client takes the lock.", "A client that finds it free has it now.")],
    "lines": [("    @action\n    def take", "\n\n\n    @action\n    def take")],
    "a variable": [("holds", "has_it")],
    "a local": [("c in self.clients", "one in self.clients"), ("holds[c]", "holds[one]")],
    "a parameter of an action": [("client: Node", "who: Node"), ("[client]", "[who]")],
    "the order of actions": [(RELEASE, ""), ("    @witness", f"{RELEASE}    @witness")],
    "a guard that a flaw opens": [("self.steal or not", "(self.steal and self.limit > 7) or not")],
}
OTHER = {
    "a guard": [("        require(not self.holds[client])\n", "")],
    "a bound": [("<= 1", "<= 2")],
    "an update": [("self.holds[client] = False", "self.holds[client] = True")],
    "the name of an action": [("def release", "def give_back")],
    "the first value": [("each(False)", "each(True)")],
}


@pytest.mark.slow
@pytest.mark.parametrize("what", SAME)
def test_what_does_not_change_the_meaning(tmp_path: Path, what: str) -> None:
    before, after = (spec_digests(ir_of(tmp_path, t)) for t in (LOCK, edited(LOCK, *SAME[what])))
    assert after.structure == before.structure
    renamed = what in ("a variable", "a parameter of an action")
    assert (after.names == before.names) is not renamed
    moved = what not in ("a comment", "a docstring")
    assert (after.places == before.places) is not moved


@pytest.mark.slow
@pytest.mark.parametrize("what", OTHER)
def test_what_changes_the_meaning(tmp_path: Path, what: str) -> None:
    before, after = (spec_digests(ir_of(tmp_path, t)) for t in (LOCK, edited(LOCK, *OTHER[what])))
    assert after.structure != before.structure


def test_a_guard_that_a_flaw_opens_counts_where_the_flaw_is_on(tmp_path: Path) -> None:
    change = SAME["a guard that a flaw opens"]
    before, after = (ir_of(tmp_path, t, ("steal",)) for t in (LOCK, edited(LOCK, *change)))
    assert spec_digests(after).structure != spec_digests(before).structure


@pytest.mark.slow
def test_every_mistake_has_a_meaning_of_its_own() -> None:
    model = registry.find("lock-service")
    ir = build(model, dict(model.instances[0].parameters), ()).ir
    wrong = [one for mistake in mutations(ir) if (one := mistake.made_in(ir)) is not None]
    assert len({spec_digests(one).structure for one in (ir, *wrong)}) == len(wrong) + 1


def test_specs_that_differ_have_different_meanings() -> None:
    found: dict[SpecDigests, SpecIR] = {}
    for seed in range(12):
        ir = random_spec(seed)
        assert found.setdefault(spec_digests(ir), ir) == ir
        assert spec_digests(random_spec(seed)) == spec_digests(ir)
    assert len(found) > 10
