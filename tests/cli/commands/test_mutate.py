"""`quorate mutate`: what survives, and the reasons for it."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from quorate import api
from quorate.api.catalog import registry
from quorate.api.catalog.manifest import Manifest, ManifestError, SurvivorEntry, load
from quorate.api.catalog.survivors import score
from quorate.api.judging import code_mutation
from quorate.api.judging.code_mutation import code_of
from quorate.checkers.specs.mutation.judging import MutantVerdict
from quorate.checkers.specs.mutation.sites import MutationSite
from quorate.checkers.specs.mutation.sites import functions as functions_of
from quorate.cli.commands.mutate import mutate
from quorate.support.errors import UsageError
from quorate.support.results import Status
from quorate.tests.cli.conftest import Quorate
from quorate.tests.depth import when_deep

PLACE = MutationSite(
    "spec.py", 7, "Ballot.count", "not self.passed", "require(not self.passed and True)"
)
SURVIVOR = MutantVerdict("a guard is missing", PLACE, (), hint="changes nothing")
REASON = SurvivorEntry("Ballot.count", "not self.passed", "it is so", "a guard is missing")


def test_a_survivor_is_explained_by_its_piece_or_its_line() -> None:
    for text in (PLACE.text, PLACE.source):
        found = score([SURVIVOR], [replace(REASON, text=text)], whole=True)
        assert (len(found.explained), found.left, found.stale) == (1, (), ())


def test_a_reason_may_be_about_all_mistakes_in_a_piece() -> None:
    both = [SURVIVOR, replace(SURVIVOR, mistake="another")]
    found = score(both, [replace(REASON, mistake="")], whole=True)
    assert (len(found.explained), found.left, found.stale) == (2, (), ())


@pytest.mark.parametrize(
    "reason",
    [
        replace(REASON, within="Ballot.say_yes"),
        replace(REASON, text="self.passed"),
        replace(REASON, mistake="an update is left out"),
    ],
)
def test_a_reason_for_another_mistake_is_none(reason: SurvivorEntry) -> None:
    found = score([SURVIVOR], [reason], whole=True)
    assert (found.left, found.stale) == ((SURVIVOR,), (reason,))


def test_a_reason_is_out_of_date_where_somebody_notices() -> None:
    noticed = replace(SURVIVOR, noticed=("by_most",))
    assert score([noticed], [REASON], whole=True).stale == (REASON,)
    assert score([noticed], [REASON], whole=False).stale == ()


def test_a_reason_says_something(tmp_path: Path) -> None:
    file = tmp_path / "manifest.toml"
    entry = 'within = "A.b"\ntext = "c"\nmistake = "d"\nbecause = " "\n'
    file.write_text(f'[model]\nname = "m"\nspec = "m:M"\ntitle = "M"\n[[survivors]]\n{entry}')
    with pytest.raises(ManifestError, match="'because' is empty"):
        load(file)


EXPLAINED = [one for one in registry.manifests().values() if one.explained_mutants()]


@pytest.mark.slow
@pytest.mark.parametrize("manifest", EXPLAINED, ids=lambda manifest: manifest.name)
def test_what_survives_in_our_specs_is_still_written_there(manifest: Manifest) -> None:
    functions = set(_functions(manifest))
    for entry in manifest.explained_mutants():
        assert any(entry.text in text for name, text in functions if name == entry.within), entry


@pytest.mark.slow
@pytest.mark.parametrize("model", ["ring-leader-election", *when_deep("shared-counter")])
def test_our_small_specs_have_no_stale_reason(model: str) -> None:
    found = api.mutate(model).evidence.score
    assert found.explained
    assert (found.left, found.stale) == ((), ())


def _functions(manifest: Manifest) -> Iterator[tuple[str, str]]:
    """The functions of a model's folder, of the environment and of code, on one line each."""
    root = manifest.path.parent.parent.parent
    code = root / "implementations", root / "integrations"
    folders = (manifest.path.parent, root / "models" / "environment", *code)
    for file in (file for folder in folders for file in folder.rglob("*.py")):
        lines = file.read_text(encoding="utf-8").splitlines()
        for name, first, last in functions_of(str(file)):
            yield name, " ".join(" ".join(lines[first - 1 : last]).split())


def test_an_interrupt_leaves_what_is_judged(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def survey(*_: object, **__: object) -> Iterator[MutantVerdict]:
        yield SURVIVOR
        raise KeyboardInterrupt

    monkeypatch.setattr("quorate.checkers.specs.mutation.judging.judge_mutants", survey)
    file = tmp_path / "found.json"
    status = mutate(registry.find("consensus"), instances=(), of_code=None, json=str(file)).status
    found = json.loads(file.read_text())
    assert (status, found["interrupted"], found["mistakes"]) == (Status.INCONCLUSIVE, True, 1)
    assert "interrupted" in [one["text"] for one in found["limits"]]
    assert len(found["mutants"]) == 1


@pytest.mark.parametrize(("others", "doubts"), [((), 1), ((SURVIVOR,), 0)])
def test_an_undecided_mutant_is_a_doubt_unless_another_survives(others, doubts, monkeypatch):
    judged = [replace(SURVIVOR, is_undecided=True), *others]
    target = "quorate.checkers.specs.mutation.judging.judge_mutants"
    monkeypatch.setattr(target, lambda *_, **__: iter(judged))
    found = mutate(registry.find("consensus"), instances=["values-2"], of_code=None, json=None)
    assert found.status is Status.VIOLATED
    assert [one.place.line for one in found.doubts] == [PLACE.line] * doubts


def test_tests_that_are_not_there_are_named() -> None:
    with pytest.raises(UsageError, match="--tests nowhere: there is no such file"):
        code_of(registry.find("paxos-system"), "paxos", ("nowhere",))


def test_code_is_mutated_without_the_libraries_of_other_models(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    for name in [one for one in sys.modules if "pysyncobj" in one and ".models." not in one]:
        monkeypatch.delitem(sys.modules, name)
    monkeypatch.setitem(sys.modules, "pysyncobj", None)
    model = registry.find("lock-service")
    known = {name: registry.manifest_of(name) for name in ("lock-service", "pysyncobj")}
    monkeypatch.setattr(code_mutation, "manifests", lambda: known)
    assert list(code_mutation.together(model, "lock-service")) == [(model, "lock-service")]


DOOR = {
    "house/__init__.py": "",
    "house/kinds.py": "import enum\nLeaf = enum.Enum('Leaf', 'SHUT OPEN')\n",
    "house/spec.py": """
from quorate.language import Spec, action
from house.kinds import Leaf

class Door(Spec):
    leaf: Leaf = Leaf.SHUT

    @action
    def push(self) -> None:
        self.leaf = Leaf.OPEN
""",
    "hinge.py": """
import house.kinds
from quorate.harness.direct import DirectAdapter

class Hinge:
    leaf = house.kinds.Leaf.SHUT

    def push(self):
        self.leaf = house.kinds.Leaf.OPEN

adapter = DirectAdapter(Hinge)
""",
    "manifest.toml": """
model = { name = "door", spec = "house.spec:Door", title = "A door" }
instances = [{ name = "one", parameters = {} }]
implementations = [{ name = "hinge", adapter = "hinge:adapter" }]
""",
}


def test_code_may_share_an_enumeration_with_its_spec(
    quorate: Quorate, monkeypatch: pytest.MonkeyPatch
) -> None:
    Path("house").mkdir()
    for name, text in DOOR.items():
        Path(name).write_text(text)
    monkeypatch.setattr(code_mutation, "manifests", dict)  # importing all adapters is slow
    ran = quorate("mutate", "door", "--against", "hinge", "--workers", 1, "--json", "-")
    assert (ran.status, ran.err) == (0, "")
    assert (ran.json["noticed"], ran.json["mistakes"]) == (1, 1)


PICKER = {
    "parcels.py": """
from quorate.language import Spec, action, choose, require

class Parcels(Spec):
    waiting: set[int] = {0, 1, 2}

    @action
    def pick(self) -> None:
        require(self.waiting)
        self.waiting.remove(choose(self.waiting))
""",
    "picker.py": """
from quorate.harness.direct import DirectAdapter

class Picker:
    def __init__(self):
        self.waiting = {0, 1, 2}

    def pick(self):
        first = max(self.waiting)
        if len(self.waiting) == 2:
            first = min(self.waiting)
        self.waiting.remove(first)

adapter = DirectAdapter(Picker)
""",
    "manifest.toml": """
model = { name = "parcels", spec = "parcels:Parcels", title = "Parcels" }
instances = [{ name = "one", parameters = {} }]
implementations = [{ name = "picker", adapter = "picker:adapter" }]
""",
}


@pytest.mark.slow
def test_a_mutant_may_make_another_allowed_choice(
    quorate: Quorate, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name, text in PICKER.items():
        Path(name).write_text(text)
    monkeypatch.setattr(code_mutation, "manifests", dict)
    ran = quorate("mutate", "parcels", "--against", "picker", "--workers", 1)
    assert ran.status == 1, ran
    assert "len(self.waiting) == 2" in ran.out
    assert "self.waiting.remove(first)" not in ran.out


def test_a_core_is_judged_with_its_layers_but_not_with_a_core_that_is_built_on_it() -> None:
    judged = [name for _, name in code_mutation.together(registry.find("raft"), "raft")]
    assert "raft-prevote" in judged
    assert "chubby" not in judged


SWITCH = """
from quorate.language import Spec, action, parameter, witness

class Switch(Spec):
    broken: bool = parameter(False)
    on: bool = False

    @action
    def press(self) -> None:
        self.on = True

    @witness
    def lit(self) -> bool:
        return self.on

    @witness
    def works(self) -> bool:
        return not self.broken
"""


@pytest.mark.slow
@pytest.mark.parametrize("broken", [False, True])
def test_a_reached_witness_notices_mutants_without_being_listed(tmp_path: Path, broken: bool):
    file = tmp_path / f"switch_{broken}.py"
    file.write_text(SWITCH)
    result = api.mutate(file, parameters={"broken": broken})
    assert [mutant.noticed for mutant in result.evidence.mutants] == [("witness lit",)]


@pytest.mark.slow
@pytest.mark.parametrize(("text", "status"), [("self.on = True", 0), ("self.off = True", 1)])
def test_a_stale_reason_fails_only_if_its_mutant_is_gone(quorate: Quorate, text: str, status: int):
    Path("switch.py").write_text(SWITCH)
    Path("manifest.toml").write_text(
        '[model]\nname = "switch"\nspec = "switch:Switch"\ntitle = "A switch"\n'
        '[[instances]]\nname = "plain"\nparameters = {}\nexpected = "holds"\n'
        f'[[survivors]]\nwithin = "Switch.press"\ntext = "{text}"\nbecause = "harmless"\n'
    )
    ran = quorate("mutate", "switch", "--json", "out.json")
    assert ran.status == status, ran.out
    assert ("warning: 1 reason is no longer needed" in ran.err) == (status == 0)
    (stale,) = ran.json["stale"]
    assert (stale["within"], stale["text"]) == ("Switch.press", text)
    assert text in ran.out
